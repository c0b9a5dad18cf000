//! The assignment in the cluster's Raft store.

use std::sync::Arc;

use treewarden_cluster::Node;
use treewarden_consensus::{Consensus, ConsensusConfig};
use treewarden_entities::{Entities, Kind};
use treewarden_runtime::System;
use treewarden_sharding::{Sharding, ShardingConfig};
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_test_node as test_node;
use treewarden_test_support::temp_dir;

use crate::lab::{Counter, CounterMsg, Record, soon, until};

const VOTERS: [&str; 3] = ["a", "b", "c"];

struct Part {
    node: Arc<Node>,
    sharding: Sharding,
    counters: Entities<u64, CounterMsg>,
    tree: Tree,
}

async fn start(name: &'static str, dir: &std::path::Path, seeds: &[Part], record: &Record) -> Part {
    let system = System::new(name);
    let config = test_node::config(name).seeds(seeds.iter().map(|seed| seed.node.local_addr()));
    let node = Arc::new(Node::start(&system, config).await.unwrap());
    let config = ConsensusConfig::new(VOTERS, dir.join(name));
    let consensus = Consensus::new(node.clone(), config).unwrap();
    let sharding = Sharding::new(node.clone(), ShardingConfig::new("shop", &consensus)).unwrap();
    let record = record.clone();
    let kind = Kind::new("counters", move |key: &u64| {
        Counter::new(record.clone(), name.into(), *key)
    });
    let counters = sharding.kind(kind).unwrap();
    let tree = Supervisor::one_for_one("app")
        .child(consensus.child())
        .child(sharding.child());
    Part {
        tree: tree.start(&system).await.unwrap(),
        node,
        sharding,
        counters,
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_agree_through_raft_and_survive_the_loss_of_one() {
    let dir = temp_dir();
    let record = Record::default();
    let mut parts = Vec::new();
    for name in VOTERS {
        let part = start(name, dir.path(), &parts, &record).await;
        parts.push(part);
    }
    let place = |part: &Part, key: u64| {
        let counters = part.counters.clone();
        async move { counters.ask(&key, CounterMsg::Where).await.ok() }
    };
    until(async || {
        let report = parts[0].sharding.report();
        (report.nodes.len() == 3 && report.unowned == 0).then_some(())
    })
    .await;
    for key in 0..20 {
        // Rebalancing may still move the key, so both nodes are asked in each attempt.
        until(async || {
            let first = place(&parts[0], key).await?;
            (place(&parts[2], key).await? == first).then_some(())
        })
        .await;
    }
    let a = parts.remove(0);
    let report = soon(a.tree.shutdown()).await;
    assert!(report.is_clean(), "{report}");
    soon(a.node.shutdown()).await;
    for key in 0..20 {
        let now = until(async || place(&parts[0], key).await).await;
        assert_ne!(now, "a");
    }
    for part in parts {
        soon(part.tree.shutdown()).await;
        soon(part.node.shutdown()).await;
    }
}
