//! The audit of services that are assembled as the book shows, with default supervisors.

use std::sync::Arc;

use axum::Router;
use treewarden::{
    entities::Kind,
    persistence::{Store, storage::SimulatedDisk},
    sharding::{Sharding, ShardingConfig, Stores},
};
use treewarden_cluster::Node;
use treewarden_consensus::{Consensus, ConsensusConfig};
use treewarden_operate::Operate;
use treewarden_runtime::System;
use treewarden_supervisor::{Child, Supervisor};
use treewarden_test_support::temp_dir;
use treewarden_volumes::{Volumes, VolumesConfig};

use crate::operate::common::{anywhere, counter::Counter, node_config};

/// Starts `child` between the usual servers, and returns the findings as `risk Name path`.
async fn findings(system: &System, children: impl IntoIterator<Item = Child>) -> Vec<String> {
    let operate = Operate::attach(system);
    let http = operate
        .edge("shop")
        .child("http", "127.0.0.1:0", async |_| Ok(Router::new()));
    let tree = Supervisor::one_for_one("shop")
        .child(treewarden_operate::child(anywhere()))
        .children(children)
        .child(http);
    let tree = tree.start(system).await.unwrap();
    let findings = operate.audit().await.findings.into_iter();
    tree.kill();
    tree.wait().await;
    findings
        .map(|finding| {
            format!(
                "{} {} {}",
                finding.rule.risk.kind(),
                finding.rule.name,
                finding.path
            )
        })
        .collect()
}

#[tokio::test]
async fn persistent_entities_in_one_process_have_no_high_finding() {
    let store = Store::open(SimulatedDisk::seeded(1).storage())
        .await
        .unwrap();
    let kind = Kind::state_stored("counters", &store, |_: String, _| async { Ok(Counter) });
    let (_counters, child) = kind.child();
    assert_eq!(
        findings(&System::new("shop"), [child]).await,
        ["medium LowIntensity /shop"]
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn durable_cluster_has_no_high_finding() {
    let system = System::new("shop");
    let dir = temp_dir();
    let node = Arc::new(Node::start(&system, node_config("a")).await.unwrap());
    let config = ConsensusConfig::new(["a", "b", "c"], dir.path().join("consensus"));
    let consensus = Consensus::new(node.clone(), config).unwrap();
    let config = VolumesConfig::new("shop", &consensus, dir.path().join("volumes"));
    let volumes = Volumes::new(node.clone(), config.volumes(1));
    let storage = volumes.clone();
    let stores = Stores::new(move |range| storage.storage(format!("counters/{range}")));
    let sharding = Sharding::new(node, ShardingConfig::new("shop", &consensus)).unwrap();
    let kind = Kind::state_stored_in("counters", stores.by_shard(), |_: String, _| async {
        Ok(Counter)
    });
    let counters = sharding.kind_with_stores(kind, &stores).unwrap();
    let _reminders =
        sharding.reminders::<_, _, crate::operate::common::counter::Count>(&counters, &stores);
    let children = [consensus.child(), volumes.child(), sharding.child()];
    assert_eq!(
        findings(&system, children).await,
        ["medium LowIntensity /shop"]
    );
}
