//! The health of a node shows whether it serves its keys, and recovers with it.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use crate::lab::{CounterMsg, Lab, healthy, problem, soon, start_node, until};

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
async fn stuck_ranges_and_misdirected_messages_degrade_health() {
    const STUCK: &str = "sharding_ranges_stuck";
    let lab = Lab::with_short_sessions();
    let is_cut = Arc::new(AtomicBool::new(true));
    let config = lab
        .config(&is_cut)
        .hand_over_within(Duration::from_millis(100));
    let a = lab.start_with("a", &[], config, is_cut).await;
    let other = start_node("other", Some(&a.node)).await;
    let nowhere = other.remote::<CounterMsg>(&a.node.id(), "sharding/test/unknown/0");
    let misdirect = async {
        loop {
            let _ = nowhere.tell(CounterMsg::Nap).await;
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::select! {
        () = misdirect => {}
        found = problem(&a.node, "misdirected") => assert!(!found.blocks_readiness),
    }
    let stuck = problem(&a.node, "ranges that are stuck").await;
    assert!(!stuck.blocks_readiness && stuck.to_string().contains("has no owner"));
    assert!(a.figure(STUCK, &[("sharding", "test")]) > 0);

    a.cut_off(false);
    healthy(&a.node).await;
    assert_eq!(a.figure(STUCK, &[]), 0);
    until(async || (a.logged("has cleared cause=Stuck") == 1).then_some(())).await;
    assert_eq!(a.logged("ranges that are stuck"), 1);
}
