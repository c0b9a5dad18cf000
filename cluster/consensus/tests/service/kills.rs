//! A voter that dies without a word, as a process that is killed.

use std::time::{Duration, Instant};

use tokio::runtime::Runtime;
use treewarden_consensus::Timing;

use crate::lab::{ABC, Part, Scratch, until};

/// Longer than an election, and shorter than the attempt to reach a machine that doesn't answer.
const WAITS_MAX: Duration = Duration::from_secs(4);

fn runtime() -> Runtime {
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    runtime.worker_threads(1).enable_all().build().unwrap()
}

#[test]
fn when_the_leader_is_killed_a_call_waits_for_the_election_and_not_for_the_dead_node() {
    let scratch = Scratch::new("killed");
    let timing = Timing {
        heartbeat: Duration::from_millis(50),
        election: (Duration::from_millis(300), Duration::from_millis(600)),
        ..Timing::default()
    };
    // Each in a runtime of its own: nothing of it goes on afterwards, and its socket stays silent.
    let mut all: Vec<(Runtime, Part)> = Vec::new();
    for name in ["a", "b", "c", "d"] {
        let runtime = runtime();
        let seeds: Vec<&Part> = all.iter().map(|(_, part)| part).collect();
        let part = runtime.block_on(Part::with(timing, name, &ABC, &scratch.of(name), &seeds));
        all.push((runtime, part));
    }
    let (runtime, client) = all.pop().unwrap();
    let took = runtime.block_on(async {
        let consensus = &client.consensus;
        until(|| async { consensus.put("k", "before").await.ok() }).await;
        let leader = until(|| async { consensus.report().await.ok()?.leader }).await;
        let named = |(_, part): &(_, Part)| part.node.id().name.as_str() == leader;
        let (leader, _part) = all.remove(all.iter().position(named).unwrap());
        leader.shutdown_background();
        let begun = Instant::now();
        // The first one may have been on its way.
        until(|| async { consensus.put("k", "after").await.ok() }).await;
        begun.elapsed()
    });
    assert!(took < WAITS_MAX, "{took:?}");
    for (runtime, _part) in all {
        runtime.shutdown_background();
    }
    runtime.shutdown_background();
}
