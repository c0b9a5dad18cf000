//! The health of a node shows whether it serves its keys, and recovers with it.

use std::sync::Arc;
use std::time::Duration;

use crate::lab::{Lab, SAFETY_NET, healthy, problem, soon, until};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_is_not_ready_while_it_has_ranges_but_no_session() {
    let a = Lab::with_short_sessions().start("a", &[]).await;
    healthy(&a.node).await;
    a.cut_off(true);
    assert!(problem(&a.node, "no session").await.blocks_readiness);
    a.cut_off(false);
    healthy(&a.node).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_is_not_ready_while_its_entity_hosts_are_stopped() {
    let a = Lab::calm().start("a", &[]).await;
    a.sees(&["a"]).await;
    let sharding = a.tree.supervisor("sharding-test").unwrap();
    soon(sharding.terminate_child("counters")).await.unwrap();
    let stopped = problem(&a.node, "cannot open the shards").await;
    assert!(stopped.blocks_readiness);
    soon(sharding.restart_child("counters")).await.unwrap();
    healthy(&a.node).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_with_another_entity_type_degrades_health_until_it_leaves() {
    const STUCK: &str = "sharding_ranges_stuck";
    let mut lab = Lab::calm();
    let config = lab.config(&Arc::default()).delivery_timeout(SAFETY_NET);
    let config = config.hand_over_within(Duration::from_millis(100));
    let a = lab
        .start_with("a", &[], config.clone(), Arc::default())
        .await;
    a.sees(&["a"]).await;
    assert_eq!(a.figure(STUCK, &[]), 0);
    lab.kind = "others";
    let b = lab.start_with("b", &[&a], config, Arc::default()).await;

    let cause = "node a does not run this entity type";
    problem(&b.node, &format!("of others: {cause}")).await;
    problem(
        &b.node,
        &format!("rejects the messages of this entity type: {cause}"),
    )
    .await;
    for text in ["ranges that are stuck", "misdirected"] {
        assert!(!problem(&a.node, text).await.blocks_readiness);
    }
    assert!(a.figure(STUCK, &[("sharding", "test")]) > 0);

    soon(b.tree.shutdown()).await;
    healthy(&a.node).await;
    assert_eq!(a.figure(STUCK, &[]), 0);
    until(async || (a.logged("has cleared cause=Stuck") == 1).then_some(())).await;
    assert_eq!(a.logged("ranges that are stuck"), 1);
}
