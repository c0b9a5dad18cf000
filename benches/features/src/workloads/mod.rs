//! The work of each row. A workload checks its results with assertions, and returns its measured run.
//!
//! A command has the name of a workload, the system that it runs `on`, and its input, as in
//! `pool by-key 1000`. The system can have the options of [`monitoring::system_with`].

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use crate::actors::payload::Payload;
use crate::run::Run;
use crate::worker::cluster::Cluster;
use crate::worker::timer::Timer;

mod calls;
mod handoff;
mod keys;
mod limits;
mod monitoring;
mod payloads;
mod routers;
mod servers;
mod spawns;
mod topics;

/// A timeout that is set, but never reached.
const LONG: Duration = Duration::from_secs(60);

/// With a box for each workload, the future that selects one stays small and compiles quickly.
type Workload<'a> = Pin<Box<dyn Future<Output = Run> + Send + 'a>>;

/// Runs a command that needs no other process.
pub(crate) async fn in_process(timer: Timer, has_tls: bool, command: String) -> Run {
    let words = Vec::from_iter(command.split_whitespace());
    let (on, options) = words[1].split_once('+').unwrap_or((words[1], ""));
    let number = |at: usize| words[at].parse::<u64>().unwrap();
    let system = &monitoring::system_with(options);

    let workload: Workload<'_> = match words[0] {
        "ask" => Box::pin(calls::ask(timer, system, on, number(2))),
        "tell" => Box::pin(calls::tell(timer, system, on, number(2))),
        "http" => Box::pin(servers::http(timer, system, on, number(2))),
        "serve" => Box::pin(servers::connections(timer, system, on, number(2))),
        "pool" => Box::pin(routers::pool(timer, system, on, number(2))),
        "busy-pool" => Box::pin(routers::busy_pool(timer, system, on, number(2))),
        "topic" => Box::pin(topics::local(timer, system, on, number(2), number(3))),
        "spawn" => Box::pin(spawns::tasks(timer, system, on, number(2))),
        "child" => Box::pin(spawns::children(timer, system, on)),
        "dependency" => Box::pin(limits::dependency(timer, on, number(2))),
        "admission" => Box::pin(limits::admission(timer, on, number(2))),
        "rate" => Box::pin(limits::rate(timer, on, number(2))),
        "scrape" => Box::pin(monitoring::scrape(timer, system, on, number(2))),
        "keyed" => Box::pin(timer.measure(keys::asks_of_channels(number(2)))),
        "first" => Box::pin(timer.measure(keys::new_channels(number(2)))),
        "many" => Box::pin(keys::many(timer, on, number(2))),
        "handoff" => Box::pin(handoff::leave(timer, has_tls, number(2), number(3))),
        name => panic!("no such workload in one process: {name}"),
    };
    workload.await
}

/// Runs a command on the node `near`.
pub(crate) async fn in_cluster(timer: Timer, cluster: Arc<Cluster>, command: String) -> Run {
    let words = Vec::from_iter(command.split_whitespace());
    let on = words[1];
    let number = |at: usize| words[at].parse::<u64>().unwrap();
    let payload = || Payload::new(words[2], number(3));
    let cluster = &*cluster;

    let workload: Workload<'_> = match words[0] {
        "keyed" => Box::pin(keys::ask(timer, cluster, on, number(2))),
        "keyed-tell" => Box::pin(keys::tell(timer, cluster, on)),
        "first" => Box::pin(keys::first_call(timer, cluster, on, number(2))),
        "named" => Box::pin(timer.measure(calls::asks_of(cluster.sink(on), number(2)))),
        "named-tell" => Box::pin(timer.measure(calls::tells_to(cluster.sink(on), 1))),
        "group" => Box::pin(routers::group(timer, cluster, on, number(2))),
        "fanout" => Box::pin(topics::remote(timer, cluster, number(2), number(3))),
        "presence" => Box::pin(topics::presence(timer, cluster, number(2), number(3))),
        "send" => Box::pin(payloads::tell(timer, cluster, on, payload())),
        "echo" => Box::pin(payloads::echo(timer, cluster, on, payload())),
        name => panic!("no such workload in a cluster: {name}"),
    };
    workload.await
}

fn unknown(system: &str) -> ! {
    panic!("no such system: {system}")
}

/// Waits for a state that has no notification.
async fn pause() {
    tokio::time::sleep(Duration::from_millis(1)).await;
}
