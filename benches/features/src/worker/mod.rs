//! A process of a comparison. It reads one command from each line of its input, and prints the result
//! as a line of JSON. If a check fails, it exits with 1.
//!
//! - `job`, `timer`: repeatable work, and its measurement
//! - `cluster`, `security`: the two nodes, and their links

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;
use std::{io, panic, process};

use tokio::runtime::{Builder, Runtime};

use self::cluster::{Cluster, Hello};
use self::job::Boxed;
use self::security::Security;
use self::timer::Timer;
use crate::{THREADS, os, workloads};

pub(crate) mod cluster;
pub(crate) mod job;
pub(crate) mod security;
pub(crate) mod timer;

#[derive(Clone, Copy)]
pub(crate) enum Role {
    /// Runs the commands that need no other process.
    Alone,
    /// Reads the [`Hello`] of the other node, joins it, and runs the commands of a cluster.
    Near,
    /// Prints its [`Hello`], and serves the other node.
    Far,
}

impl Role {
    pub(crate) const ALL: [Role; 3] = [Role::Alone, Role::Near, Role::Far];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Role::Alone => "alone",
            Role::Near => "near",
            Role::Far => "far",
        }
    }
}

/// The options of a worker.
pub(crate) struct Options {
    pub(crate) role: Role,
    pub(crate) has_tls: bool,
    pub(crate) run_time: Duration,
}

/// Works until the input closes, and then ends the process.
pub(crate) fn work(options: Options) -> Result<(), Box<dyn Error>> {
    // A check is an assertion, and may be in an actor whose supervisor would restart it.
    panic::set_hook(Box::new(|panic| {
        eprintln!("{panic}");
        process::exit(1);
    }));
    os::allow_open_files()?;
    let runtime = Builder::new_multi_thread()
        .worker_threads(THREADS)
        .enable_all()
        .build()?;

    let mut lines = io::stdin().lines();
    let mut timer = Timer {
        run_time: options.run_time,
        other_process: None,
    };
    match options.role {
        Role::Alone => {
            for line in lines {
                let row = workloads::in_process(timer, options.has_tls, line?);
                let run = in_task(&runtime, Box::pin(row));
                println!("{}", serde_json::to_string(&run)?);
            }
        }
        Role::Near => {
            let hello = lines
                .next()
                .ok_or("the input has no address of the other node")??;
            let hello: Hello = serde_json::from_str(&hello)?;
            timer.other_process = Some(hello.process);
            let cluster = Arc::new(in_task(&runtime, Box::pin(Cluster::join(hello))));
            for line in lines {
                let row = workloads::in_cluster(timer, cluster.clone(), line?);
                let run = in_task(&runtime, Box::pin(row));
                println!("{}", serde_json::to_string(&run)?);
            }
        }
        Role::Far => {
            let security = Security::new(options.has_tls);
            let hello = in_task(&runtime, Box::pin(cluster::start_far(security)));
            println!("{}", serde_json::to_string(&hello)?);
            lines.for_each(drop);
        }
    }

    // Dropping the runtime would fail the calls that some workloads leave pending.
    process::exit(0)
}

/// Runs a future on a thread of the runtime, as a program's tasks do.
fn in_task<T: Send + 'static>(runtime: &Runtime, future: Boxed<T>) -> T {
    runtime
        .block_on(runtime.spawn(future))
        .expect("a panic ends the process")
}
