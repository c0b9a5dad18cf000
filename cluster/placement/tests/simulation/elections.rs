//! Holders whose candidacies are not published, and lease providers that panic.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use treewarden_base::lease::{Lease, LeaseFuture, Token};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::singleton::{SingletonCommand, SingletonConfig, SingletonElection};
use treewarden_test_support::lease_server::Server;
use treewarden_test_support::seeds::for_seeds;

use super::cluster::{Cluster, Kind, SECOND};
use super::program::{LEADER, Program};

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
fn holder_whose_list_does_not_fit_stops_before_an_older_node_starts() {
    // The record becomes full somewhere in this range.
    let holders = Vec::from_iter((108..=126).map(|count| {
        let mut cluster = younger_holder();
        let _elections = add_elections(&mut cluster, 1, count);
        add_older_candidate(&mut cluster).unwrap()
    }));
    assert_eq!([holders.first(), holders.last()], [Some(&1), Some(&0)]);
}

#[test]
fn older_candidate_waits_for_a_holder_whose_list_has_disappeared() {
    let mut cluster = younger_holder();
    assert_eq!(add_older_candidate(&mut cluster), Some(1));

    let _elections = add_elections(&mut cluster, 1, 130);
    cluster.run_for(5 * SECOND);
    assert_eq!(cluster.holder(), Some(0));
}

fn remove_singleton(cluster: &mut Cluster, machine: usize) {
    cluster.note(format!("remove the singleton from {machine}"));
    cluster.on(machine, async |program| {
        program.tree.terminate_child(LEADER).await.unwrap();
        program.tree.delete_child(LEADER).await.unwrap();
    });
}

/// Starts nodes without the singleton, oldest first, with this many other elections each.
fn with_elections(seed: u64, counts: &[usize]) -> (Cluster, Vec<SingletonElection>) {
    let mut cluster = Cluster::new(seed, counts.len(), SECOND / 2);
    let mut elections = Vec::new();
    for (machine, count) in counts.iter().enumerate() {
        cluster.start(machine, Kind::Plain);
        elections.extend(add_elections(&mut cluster, machine, *count));
    }
    (cluster, elections)
}

#[test]
fn older_node_whose_list_does_not_fit_blocks_no_singleton() {
    for counts in [[130, 0, 0], [130, 130, 130]] {
        let (mut cluster, _elections) = with_elections(1, &counts);
        cluster.on(2, Program::add_singleton);
        cluster.run_for(5 * SECOND);
        assert_eq!(cluster.holder(), Some(2));

        // The holder keeps the singleton until it gives it up.
        assert_eq!(add_older_candidate(&mut cluster), Some(2));
        assert_eq!(cluster.journal.terms.locked().len(), 1);
        remove_singleton(&mut cluster, 2);
        cluster.run_for(5 * SECOND);
        assert_eq!(cluster.holder(), Some(0));

        cluster.on(2, Program::add_singleton);
        cluster.run_for(5 * SECOND);
        assert_eq!(cluster.holder(), Some(0));
        remove_singleton(&mut cluster, 0);
        cluster.run_for(5 * SECOND);
        assert_eq!(cluster.holder(), Some(2));
    }
}

#[test]
fn older_node_waits_for_a_hidden_holder_until_that_is_down() {
    let (mut cluster, _elections) = with_elections(1, &[130, 0, 130]);
    cluster.on(2, Program::add_singleton);
    cluster.run_for(5 * SECOND);
    assert_eq!(cluster.holder(), Some(2));

    // Neither node can learn anything about the candidacies of the other.
    cluster.cut_path([0, 2], true);
    assert_eq!(add_older_candidate(&mut cluster), Some(2));

    cluster.kill(2);
    cluster.run_until("the failover", |cluster| cluster.holder() == Some(0));
}

#[test]
fn one_holder_runs_while_hidden_candidates_come_and_go() {
    const MACHINES: usize = 4;
    for_seeds(5, |seed| {
        let mut cluster = Cluster::new(seed, MACHINES, SECOND / 2);
        for machine in 0..MACHINES {
            cluster.publishes_candidacies = cluster.random.one_in(4);
            cluster.start(machine, Kind::Plain);
            cluster.delay_packets(machine, SECOND / 20);
            cluster.run_for(SECOND);
        }

        let mut is_candidate = [false; MACHINES];
        for step in 1..=30 {
            let machine = cluster.random.below(MACHINES);
            match cluster.random.below(5) {
                0 => cluster.stall_links_for(machine, 3 * SECOND),
                1 => cluster.reset(&cluster.sockets()),
                _ if std::mem::take(&mut is_candidate[machine]) => {
                    remove_singleton(&mut cluster, machine);
                }
                _ => {
                    cluster.note(format!("add the singleton to {machine}"));
                    cluster.on(machine, Program::add_singleton);
                    is_candidate[machine] = true;
                }
            }

            let pause = cluster.random.duration_below(3 * SECOND);
            cluster.run_for(pause);
            if step % 5 == 0 && is_candidate.contains(&true) {
                cluster.run_until("a holder runs", |cluster| cluster.holder().is_some());
            }
        }
    });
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
fn holder_whose_list_does_not_fit_is_not_reported_as_missing() {
    let mut cluster = Cluster::new(1, 3, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    cluster.run_for(SECOND);
    cluster.start(1, Kind::Candidate);
    cluster.run_until("the first term", |cluster| cluster.holder() == Some(1));
    let _elections = add_elections(&mut cluster, 1, 130);

    cluster.start(2, Kind::Candidate);
    cluster.run_for(20 * SECOND);
    assert_eq!(cluster.holder(), Some(1));
    assert_eq!(cluster.problems(2, "singleton/leader"), [""; 0]);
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
