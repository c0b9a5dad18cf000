//! A voter that dies without notice, like a killed process.

use std::time::Duration;

use tokio::runtime::Runtime;
use treewarden_cluster::NodeConfig;
use treewarden_cluster::membership::Config;
use treewarden_cluster::remote::LinkConfig;
use treewarden_consensus::Timing;
use treewarden_test_support::{temp_dir, until_some};

use crate::lab::{ABC, Options, Part};

/// Makes a node wait for a dead node, and consider it alive, for longer than the test may take.
fn never_gives_up(config: NodeConfig) -> NodeConfig {
    let mut links = LinkConfig::default();
    links.connect_timeout = Duration::from_secs(600);
    let mut membership = Config::local();
    membership.suspicion_alpha = 10_000.0;
    config.links(links).membership(membership)
}

fn runtime() -> Runtime {
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    runtime.worker_threads(1).enable_all().build().unwrap()
}

#[test]
fn call_waits_for_the_election_and_not_for_the_killed_leader() {
    let scratch = temp_dir();
    let mut timing = Timing::default();
    timing.heartbeat = Duration::from_millis(50);
    timing.election = (Duration::from_millis(300), Duration::from_millis(600));
    let node = never_gives_up;
    let options = Options { timing, node };
    // Each node has its own runtime. Shutting that down stops all its tasks, and its socket goes
    // silent.
    let mut all: Vec<(Runtime, Part)> = Vec::new();
    for name in ["a", "b", "c", "d"] {
        let runtime = runtime();
        let seeds: Vec<&Part> = all.iter().map(|(_, part)| part).collect();
        let part = runtime.block_on(Part::with(
            options,
            name,
            &ABC,
            &scratch.path().join(name),
            &seeds,
        ));
        all.push((runtime, part));
    }
    let (runtime, client) = all.pop().unwrap();
    runtime.block_on(async {
        let consensus = &client.consensus;
        until_some("a write", || async {
            consensus.put("k", "before").await.ok()
        })
        .await;
        let leader = until_some("a leader", || async {
            consensus.report().await.ok()?.leader
        })
        .await;
        let named = |(_, part): &(_, Part)| part.node.id().name.as_str() == leader;
        let (leader, _part) = all.remove(all.iter().position(named).unwrap());
        leader.shutdown_background();
        // The first call may already be on its way to the dead node.
        let consensus = consensus.within(Duration::from_secs(2));
        until_some("a write", || async {
            consensus.put("k", "after").await.ok()
        })
        .await;
    });
    for (runtime, _part) in all {
        runtime.shutdown_background();
    }
    runtime.shutdown_background();
}
