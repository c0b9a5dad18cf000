//! Nodes that are cut off from each other. Real sockets on loopback.

use treewarden_chaos::{Chaos, Settings};
use treewarden_cluster::{Node, membership::State};
use treewarden_runtime::System;
use treewarden_test_node as test_node;
use treewarden_test_support::until;

async fn start(name: &str, seeds: &[&Node]) -> (Chaos, Node) {
    let system = System::new(name);
    let chaos = Chaos::attach(&system, Settings::on());
    let config = test_node::config(name).seeds(seeds.iter().map(|seed| seed.local_addr()));
    let node = Node::start(&system, chaos.gated(config)).await;
    let node = node.expect("it starts");
    chaos.node(&node);
    (chaos, node)
}

#[tokio::test]
async fn partitioned_node_reconnects_when_the_fault_ends() {
    let (chaos_a, a) = start("a", &[]).await;
    let (chaos_b, b) = start("b", &[&a]).await;
    let state = |node: &Node, other| node.member(other).map(|member| member.state);
    until("they see each other", || {
        state(&a, "b") == Some(State::Alive) && state(&b, "a") == Some(State::Alive)
    })
    .await;
    let order = |text: &str| text.parse().expect("it is an order");
    let unknown = chaos_a
        .plan(&order("cut member=c for=1m"))
        .expect_err("there is none");
    assert!(unknown.to_string().contains("; b"), "{unknown}");

    chaos_a
        .begin(&order("cut member=b for=5m"), "eve")
        .expect("it begins");
    chaos_b
        .begin(&order("cut member=* for=5m"), "eve")
        .expect("it begins");
    until("they have lost each other", || {
        state(&a, "b") == Some(State::Unreachable) && state(&b, "a") == Some(State::Unreachable)
    })
    .await;
    assert_eq!((chaos_a.end_all(), chaos_b.end_all()), (1, 1));
    until("they are together again", || {
        state(&a, "b") == Some(State::Alive) && state(&b, "a") == Some(State::Alive)
    })
    .await;
}
