//! `one_shots`: the cost of `Tree::spawn_once`, compared with `tokio::spawn` into a `JoinSet`.
//!
//! Each round spawns a batch of futures, and then awaits their handles. A future yields once, as a
//! connection that waits for its request does.

use std::time::{Duration, Instant};

use tokio::runtime::Builder;
use tokio::task::{JoinSet, yield_now};
use treewarden::prelude::*;

const BATCH: u32 = 100;
const USAGE: &str =
    "usage: one_shots join-set|tree FUTURES WORKERS (0 for a current-thread runtime)";

async fn on_join_set(rounds: u32) -> Result<(), Failure> {
    let mut set = JoinSet::new();
    for _ in 0..rounds {
        for _ in 0..BATCH {
            set.spawn(yield_now());
        }
        while let Some(joined) = set.join_next().await {
            joined?;
        }
    }
    Ok(())
}

async fn in_tree(rounds: u32) -> Result<(), Failure> {
    let system = System::new("bench");
    let tree = Supervisor::dynamic("server").start(&system).await?;
    let drain = Shutdown::Timeout(Duration::from_secs(30));
    let mut handles = Vec::new();
    for _ in 0..rounds {
        for _ in 0..BATCH {
            handles.push(tree.spawn_once("connection", yield_now()).shutdown(drain));
        }
        for handle in handles.drain(..) {
            assert!(matches!(handle.await, ExitReason::Normal));
        }
    }
    Ok(())
}

fn main() -> Result<(), Failure> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let [system, futures, workers] = &arguments[..] else {
        println!("{USAGE}");
        return Ok(());
    };
    let rounds = futures.parse::<u32>()?.div_ceil(BATCH).max(1);
    let runtime = match workers.parse()? {
        0 => Builder::new_current_thread().enable_time().build()?,
        workers => Builder::new_multi_thread()
            .worker_threads(workers)
            .enable_time()
            .build()?,
    };
    let began = Instant::now();
    let task = match system.as_str() {
        "join-set" => runtime.spawn(on_join_set(rounds)),
        "tree" => runtime.spawn(in_tree(rounds)),
        _ => return Err(Failure::msg(USAGE)),
    };
    runtime.block_on(task)??;
    let each = began.elapsed() / (rounds * BATCH);
    println!("{system}: {each:?} per future");
    Ok(())
}
