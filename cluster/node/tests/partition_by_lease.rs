//! Tests that a lease decides which of two partitioned nodes survives, on real loopback sockets.

use std::sync::Arc;
use std::time::Duration;

use treewarden_base::lease::Lease;
use treewarden_cluster::agent::AgentError;
use treewarden_cluster::membership::State;
use treewarden_cluster::node::{NodeError, Rejoin};
use treewarden_cluster::partition::{LeaseMajority, SideLease};
use treewarden_cluster::transport::Gate;
use treewarden_cluster::{Node, NodeConfig};
use treewarden_runtime::System;
use treewarden_test_node as test_node;
use treewarden_test_support::until;

use crate::server::{Fault, Server};

const LIMIT: Duration = Duration::from_secs(60);

fn config(name: &str) -> NodeConfig {
    test_node::config(name).rejoin(Rejoin::Never)
}

async fn two(server: &Arc<Server>) -> [(Node, Gate); 2] {
    let start = async |name: &str, seed: Option<&Node>| {
        let gate = Gate::new();
        let config = config(name)
            .gate(gate.clone())
            .partition_by_lease(server.clone())
            .seeds(seed.map(Node::local_addr));
        (test_node::start_with(name, config).await, gate)
    };
    let a = start("a", None).await;
    let b = start("b", Some(&a.0)).await;
    until("the expected state", || {
        sees_alive(&a.0, "b") && sees_alive(&b.0, "a")
    })
    .await;
    [a, b]
}

fn sees_alive(node: &Node, other: &str) -> bool {
    node.member(other)
        .is_some_and(|other| other.state == State::Alive)
}

fn cut([(a, gate_a), (b, gate_b)]: &[(Node, Gate); 2]) {
    gate_a.cut(b.local_addr());
    gate_b.cut(a.local_addr());
}

/// Returns whether `node` has survived: it is not down, and it sees `other` as down.
fn goes_on(node: &Node, other: &str) -> bool {
    let other = node.member(other);
    let is_rid = other.is_none_or(|other| other.state.is_down());
    is_rid && !yields(node)
}

fn yields(node: &Node) -> bool {
    node.agent().state().is_down()
}

#[tokio::test]
async fn exactly_one_of_two_partitioned_nodes_survives() {
    let server = Server::new();
    let nodes = two(&server).await;
    cut(&nodes);
    let [(a, _), (b, _)] = &nodes;
    until("the expected state", || goes_on(a, "b") || goes_on(b, "a")).await;
    until("the expected state", || yields(a) || yields(b)).await;
    assert!(goes_on(a, "b") != goes_on(b, "a"));
    assert!(yields(a) != yields(b));
    // Only the node that is down stops getting requests.
    for node in [a, b] {
        assert_eq!(node.system().health().is_ready(), !yields(node));
    }
}

#[tokio::test]
async fn neither_node_survives_if_the_provider_is_unavailable() {
    let server = Server::new();
    let nodes = two(&server).await;
    server.set(Some(Fault::Unavailable));
    cut(&nodes);
    let [(a, _), (b, _)] = &nodes;
    until("the expected state", || yields(a) && yields(b)).await;
}

#[tokio::test]
async fn remaining_node_survives_when_the_other_dies() {
    let server = Server::new();
    let [(a, _), (b, _)] = two(&server).await;
    a.agent().shutdown().await;
    until("the expected state", || goes_on(&b, "a")).await;
    let holder = server.acquire("partition/test", "somebody", LIMIT).await;
    assert!(holder.is_err(), "{holder:?}");
}

#[tokio::test]
async fn a_policy_that_needs_a_lease_is_kept_and_without_one_no_node_starts() {
    let patient = LeaseMajority::new(Duration::from_secs(3600));
    let without = Node::start(&System::new("a"), config("a").policy(patient.clone())).await;
    assert!(
        matches!(without, Err(NodeError::Agent(AgentError::LeaseNeeded))),
        "{without:?}"
    );
    let with = config("a")
        .policy(patient)
        .partition_by_lease(Server::new());
    let text = format!("{:?}", with.into_membership_alone().unwrap().policy);
    assert!(text.contains("3600s"), "{text}");
}

#[tokio::test]
async fn lease_outlasts_the_wait_of_a_patient_policy() {
    let config = config("a")
        .policy(LeaseMajority::new(Duration::from_secs(60)))
        .partition_by_lease(Server::new());
    let text = format!("{:?}", config.into_membership_alone().unwrap().lease);
    assert!(text.contains("ttl: 480s"), "{text}");
}

#[tokio::test]
async fn lease_outlasts_the_wait_of_a_minority() {
    let policy = LeaseMajority::new(Duration::from_secs(1)).minority_waits(Duration::from_secs(60));
    let config = config("a").policy(policy).partition_by_lease(Server::new());
    let text = format!("{:?}", config.into_membership_alone().unwrap().lease);
    assert!(text.contains("ttl: 240s"), "{text}");
}

#[tokio::test]
async fn explicit_lease_sets_the_name_and_the_ttl() {
    let server = Server::new();
    let mine = || SideLease::new(server.clone(), "mine", Duration::from_secs(300));
    for config in [
        config("a").partition_by_lease(server.clone()).lease(mine()),
        config("a").lease(mine()).partition_by_lease(server.clone()),
    ] {
        let agent = config.into_membership_alone().unwrap();
        assert!(agent.policy.needs_lease());
        let text = format!("{:?}", agent.lease);
        assert!(
            text.contains("mine") && text.contains("ttl: 300s"),
            "{text}"
        );
    }
}
