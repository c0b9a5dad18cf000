//! Nodes that have not met their cluster, while the assignment is only in the memory of its nodes.

use std::sync::Arc;
use std::time::Duration;

use treewarden_base::lease::Lease;
use treewarden_cluster::node::Seed;
use treewarden_entities::Kind;
use treewarden_sharding::Sharding;
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_test_node as test_node;

use crate::lab::{Counter, Lab, SAFETY_NET, soon, until};

const COORDINATOR: &str = "sharding/test/planner";

/// Starts a node whose seeds lead nowhere.
async fn start_newcomer(lab: &Lab) -> (Sharding, Tree) {
    let config = test_node::config("new").seeds([Seed::File("no-seeds".into())]);
    let node = Arc::new(test_node::start_with("new", config).await);
    let sharding = Sharding::new(node.clone(), lab.config(&Arc::default())).unwrap();
    let record = lab.record.clone();
    let counter = move |key: &u64| Counter::new(record.clone(), "new".into(), *key);
    sharding.kind(Kind::new("counters", counter)).unwrap();
    let tree = Supervisor::one_for_one("app").child(sharding.child());
    (sharding, tree.start(node.system()).await.unwrap())
}

#[tokio::test]
async fn newcomer_leaves_the_free_lease_of_the_coordinator_to_the_cluster() {
    let lab = Lab::calm();
    let (sharding, tree) = start_newcomer(&lab).await;
    until(async || sharding.report().has_session.then_some(())).await;

    let acquired = lab
        .leases
        .acquire(COORDINATOR, "a member", SAFETY_NET)
        .await;
    assert!(acquired.is_ok(), "{acquired:?}");
    assert_eq!(sharding.report().unowned, 256);
    soon(tree.shutdown()).await;
}

#[tokio::test]
async fn only_running_node_coordinates_without_having_joined() {
    let lab = Lab::with_session(Duration::from_millis(500));
    let (sharding, tree) = start_newcomer(&lab).await;

    until(async || (sharding.report().unowned == 0).then_some(())).await;
    soon(tree.shutdown()).await;
}
