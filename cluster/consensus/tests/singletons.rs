//! An exclusive singleton whose lease is in the Raft store.

use std::time::Duration;

use tokio::time::timeout;
use treewarden_base::lease::Token;
use treewarden_cluster::singleton::{SingletonCommand, SingletonConfig, SingletonElection};
use treewarden_test_support::{soon, temp_dir};

use crate::lab::{ABC, Part, start};

const LEASE: &str = "shared/work";
const TTL: Duration = Duration::from_secs(4);

fn elect(part: &Part) -> SingletonElection {
    let config = SingletonConfig::default().exclusive(part.consensus.leases());
    part.node
        .singleton("work", config.ttl(TTL).lease_name(LEASE))
}

/// Waits until a term begins, and returns its fencing token.
async fn begins(election: &mut SingletonElection) -> Token {
    match soon(election.next()).await {
        Some(SingletonCommand::Begin(term)) => term.token(),
        other => panic!("no term has begun: {other:?}"),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn successor_of_a_silent_holder_has_a_higher_token() {
    let scratch = temp_dir();
    let parts = start(&scratch, &ABC).await;
    let leases = parts[2].consensus.leases();

    // The first holder waits for the lease with the configured name, which another program has.
    let other = soon(leases.acquire(LEASE, "other", 100 * TTL))
        .await
        .unwrap();
    let mut first = elect(&parts[0]);
    let early = timeout(TTL, first.next()).await;
    assert!(early.is_err(), "{early:?}");
    soon(leases.release(LEASE, "other", other)).await.unwrap();
    let old = begins(&mut first).await;
    assert!(old > other, "{old} after {other}");

    // The holder neither confirms a stop nor leaves, like a process that is paused.
    let mut second = elect(&parts[1]);
    parts[0].node.agent().shutdown().await;
    let new = begins(&mut second).await;
    assert!(new > old, "{new} after {old}");
}
