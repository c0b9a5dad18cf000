//! Candidacies that compete with the metadata for room, and lease providers that panic.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::time::timeout;
use treewarden_base::lease::{Lease, LeaseFuture, Token};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::singleton::{SingletonCommand, SingletonConfig, SingletonElection};
use treewarden_placement::singleton;
use treewarden_supervisor::Supervisor;
use treewarden_test_support::lease_server::Server;

use super::cluster::{Cluster, Kind, SECOND};
use super::program::Program;

/// Starts two nodes, of which only the younger is a candidate. In every round, the cluster checks
/// that the singleton runs only once.
fn younger_holder() -> Cluster {
    let mut cluster = Cluster::new(1, 2, SECOND / 2);
    cluster.start(0, Kind::Plain);
    cluster.run_for(SECOND);
    cluster.start(1, Kind::Candidate);
    cluster.run_until("the first term", |cluster| cluster.holder() == Some(1));
    cluster
}

/// Adds further elections to a machine.
fn add_elections(cluster: &mut Cluster, machine: usize, count: usize) -> Vec<SingletonElection> {
    let elections = cluster.inspect(machine, |program| {
        let config = SingletonConfig::default();
        let add = |number: usize| program.node.singleton(&number.to_string(), config.clone());
        (0..count).map(add).collect()
    });
    cluster.run_for(SECOND);
    elections
}

/// Makes the older node a candidate, and returns the holder after that.
fn add_older_candidate(cluster: &mut Cluster) -> Option<usize> {
    cluster.on(0, Program::add_singleton);
    cluster.run_for(5 * SECOND);
    cluster.holder()
}

#[test]
fn elections_that_do_not_fit_hide_no_holder() {
    let mut cluster = younger_holder();
    let mut elections = add_elections(&mut cluster, 1, 130);
    assert_eq!(add_older_candidate(&mut cluster), Some(1));

    // The last one is no candidate, and reports that.
    let mut last = elections.pop().unwrap();
    let next = async move { (timeout(20 * SECOND, last.next()).await.ok(), last) };
    let (command, _last) = cluster.on(1, |_| next);
    assert_eq!(command, None);
    let problems = cluster.problems(1, "singleton/129").concat();
    assert!(
        problems.contains("shorten the node's metadata"),
        "{problems}"
    );
}

#[test]
fn metadata_cannot_grow_into_the_room_of_a_holder() {
    let mut cluster = younger_holder();
    cluster.on(1, Program::fill_metadata);
    assert_eq!(add_older_candidate(&mut cluster), Some(1));
    assert_eq!(cluster.journal.terms.locked().len(), 1);
}

#[test]
fn full_metadata_does_not_make_a_node_a_candidate() {
    let mut cluster = younger_holder();
    cluster.on(0, Program::fill_metadata);
    cluster.run_for(5 * SECOND);
    assert_eq!(cluster.holder(), Some(1));
}

#[test]
fn singleton_that_does_not_fit_the_metadata_fails_to_start() {
    let mut cluster = younger_holder();
    let (count, error) = cluster.on(0, async |program| {
        let mut count = 0;
        loop {
            let node = program.node.clone();
            let tree = |_| Supervisor::one_for_one("empty");
            let child = singleton::child(count.to_string(), node, Default::default(), tree);
            match program.tree.start_child(child).await {
                Ok(_) => count += 1,
                Err(error) => break (count, format!("{error:?}")),
            }
        }
    });
    assert!(count >= 90, "{count}");
    assert!(error.contains("shorten the node's metadata"), "{error}");

    cluster.run_for(5 * SECOND);
    assert_eq!(cluster.holder(), Some(1));
    assert_eq!(cluster.journal.terms.locked().len(), 1);
}

#[derive(Debug, Default)]
struct PanicsOnce {
    server: Server,
    has_panicked: AtomicBool,
}

impl Lease for PanicsOnce {
    fn acquire<'l>(
        &'l self,
        name: &'l str,
        owner: &'l str,
        ttl: Duration,
    ) -> LeaseFuture<'l, Token> {
        let has_panicked = self.has_panicked.swap(true, Ordering::Relaxed);
        assert!(has_panicked, "the first request panics");
        self.server.acquire(name, owner, ttl)
    }

    fn release<'l>(&'l self, name: &'l str, owner: &'l str, token: Token) -> LeaseFuture<'l, ()> {
        self.server.release(name, owner, token)
    }
}

#[test]
fn lease_is_requested_again_after_its_provider_has_panicked() {
    let mut cluster = Cluster::new(1, 1, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    let command = cluster.on(0, async |program| {
        let options = SingletonConfig::default().exclusive(Arc::new(PanicsOnce::default()));
        program.node.singleton("work", options).next().await
    });
    assert!(matches!(command, Some(SingletonCommand::Begin(_))));
}

#[test]
fn unreachable_holder_is_reported_as_a_vacancy() {
    let mut cluster = Cluster::new(1, 2, Duration::ZERO);
    cluster.start(0, Kind::Candidate);
    cluster.run_for(SECOND);
    cluster.start(1, Kind::Candidate);
    cluster.run_until("the first term", |cluster| cluster.holder() == Some(0));
    cluster.run_for(5 * SECOND);

    // One of two members is no majority, so the holder is never declared down.
    cluster.kill(0);
    cluster.run_for(40 * SECOND);
    let problems = cluster.problems(1, "singleton/leader").concat();
    assert!(problems.contains("the holder, "), "{problems}");
    assert!(problems.contains("is unreachable"), "{problems}");
}
