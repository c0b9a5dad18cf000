//! One test for each rule about singletons, names and a graceful leave.

use std::time::Duration;

use tokio::task::JoinSet;
use treewarden_base::sync::MutexExt;
use treewarden_test_support::seeds::for_seeds;
use treewarden_test_support::soak;

use super::cluster::{Cluster, Kind, Kind::Candidate, SECOND, Stop};
use super::program::{LEADER, Program, Worker};

const QUICK: Duration = Duration::ZERO;

/// Starts these members, oldest first, and waits until all have settled.
fn formed(seed: u64, kinds: &[Kind], cleanup: Duration) -> Cluster {
    let mut cluster = Cluster::new(seed, kinds.len(), cleanup);
    for (machine, kind) in kinds.iter().enumerate() {
        cluster.start(machine, *kind);
        cluster.run_for(SECOND / 10);
    }
    cluster.until_serving();
    cluster.run_for(3 * SECOND);
    cluster
}

#[test]
fn older_members_without_the_singleton_are_not_candidates() {
    let cluster = formed(0, &[Kind::Watcher, Kind::Plain, Candidate], QUICK);
    assert_eq!(cluster.holder(), Some(2));
}

#[test]
fn older_node_that_adds_the_singleton_waits_for_the_holder_to_stop() {
    let mut cluster = formed(0, &[Kind::Plain, Candidate, Candidate], 8 * SECOND);
    cluster.on(0, Program::add_singleton);
    cluster.run_for(20 * SECOND);
    assert_eq!(cluster.until_serving(), 1);
    assert_eq!(cluster.journal.terms.locked().len(), 1);

    cluster.stop(1, Stop::NodeFirst);
    assert_eq!(cluster.until_serving(), 0);
}

#[test]
fn singleton_moves_when_only_its_child_stops() {
    let mut cluster = formed(0, &[Candidate; 3], QUICK);
    let stopped = cluster.on(0, async |program| {
        program.tree.terminate_child(LEADER).await
    });
    stopped.unwrap();
    assert_eq!(cluster.until_serving(), 1);
}

#[test]
fn singleton_without_a_holder_is_reported_until_it_has_one() {
    let mut cluster = Cluster::new(0, 3, QUICK);
    let health = async |program: Program| program.node.system().health().read();
    cluster.start(0, Candidate);
    cluster.run_for(40 * SECOND);

    let problems = cluster.on(0, health);
    assert_eq!(problems.len(), 2, "{problems:?}");
    assert_eq!(problems[0].component, "membership");
    assert_eq!(problems[1].component, "singleton/leader");
    assert!(problems[1].detail.as_ref().unwrap().contains("seeds"));
    assert!(!problems[1].blocks_readiness);

    cluster.start(1, Candidate);
    cluster.run_for(40 * SECOND);
    assert!(cluster.on(0, health).is_empty());
    assert!(cluster.on(1, health).is_empty());
}

#[test]
fn cold_start_of_most_of_many_seeds_has_one_holder_in_three_seconds() {
    for_seeds(4, |seed| {
        let mut cluster = Cluster::new(seed, 16, QUICK);
        for machine in 0..9 {
            cluster.start(machine, Candidate);
        }
        cluster.run_for(3 * SECOND);
        assert_eq!(cluster.holder(), Some(cluster.until_serving()));
        assert_eq!(cluster.journal.terms.locked().len(), 1);
    });
}

#[test]
fn restarted_node_that_reaches_no_seed_starts_no_singleton() {
    let mut cluster = formed(0, &[Candidate; 3], QUICK);
    cluster.kill(0);
    cluster.partition(&[0]);
    cluster.start(0, Candidate);
    cluster.run_for(30 * SECOND);
    cluster.partition(&[]);
    assert_eq!(cluster.until_serving(), 1);
    assert_eq!(cluster.journal.terms.locked().len(), 2);
}

#[test]
fn holder_that_returns_from_a_pause_does_not_take_the_name() {
    let mut cluster = formed(0, &[Candidate; 3], 20 * SECOND);
    cluster.pause(0, 25 * SECOND);

    let successor = cluster.program(1).node.id();
    cluster.run_until("the old holder has stopped", |cluster| {
        let found = cluster.program(2).node.groups().whereis(LEADER);
        assert_eq!(found.unwrap().address.node, successor);
        cluster.holder().is_some()
    });
    assert_eq!(cluster.until_serving(), 1);
}

#[test]
fn successor_registers_while_the_old_entry_is_still_visible() {
    let mut cluster = formed(0, &[Candidate; 3], QUICK);
    cluster.stall_links(0, true);
    cluster.on(0, async |program| program.tree.shutdown().await);
    cluster.run_until("the successor runs", |cluster| cluster.holder() == Some(1));
    cluster.stall_links(0, false);
    assert_eq!(cluster.until_serving(), 1);
}

#[test]
fn singleton_has_its_shutdown_time_and_then_moves_at_once() {
    for order in [Stop::TreeFirst, Stop::NodeFirst] {
        for_seeds(2, |seed| {
            let mut cluster = formed(seed, &[Candidate; 5], 12 * SECOND);
            cluster.stop(0, order);
            assert_eq!(cluster.until_serving(), 1);

            let terms = cluster.journal.terms.locked().clone();
            let gap = terms[1].started_at - terms[0].ended_at.unwrap();
            assert!(gap < SECOND / 10, "{gap:?}");
        });
    }
}

#[test]
fn calls_succeed_within_four_seconds_of_a_kill() {
    for_seeds(3, |seed| {
        let mut cluster = formed(seed, &[Candidate; 3], QUICK);
        let killed_at = cluster.now;
        cluster.kill(0);
        assert_eq!(cluster.until_serving(), 1);
        assert!(cluster.now - killed_at < 4 * SECOND);
    });
}

#[test]
fn name_is_free_as_soon_as_its_actor_is_closed() {
    formed(0, &[Candidate; 2], QUICK).check_name_reuse(0);
}

#[test]
fn leave_delivers_the_backlog_of_a_busy_actor() {
    let mut cluster = formed(0, &[Candidate; 2], QUICK);
    cluster.send_backlog(0, 1, 8 * SECOND, 3000);
    cluster.stop(0, Stop::NodeFirst);
    cluster.until_counted(3000);

    // The singleton has not waited for the backlog.
    let terms = cluster.journal.terms.locked().clone();
    assert!(terms[1].started_at - terms[0].ended_at.unwrap() < SECOND);
}

#[test]
fn leave_delivers_tells_whose_link_is_still_connecting() {
    let mut cluster = formed(0, &[Candidate; 3], QUICK);
    cluster.stall_links(1, true);
    cluster.send_backlog(1, 2, QUICK, 10);

    let node = cluster.program(1).node.clone();
    let leaving = cluster.spawn(1, async move { node.shutdown().await });
    cluster.run_for(2 * SECOND);
    cluster.stall_links(1, false);
    cluster.join(leaving);
    cluster.until_counted(10);
}

#[test]
fn calls_during_a_graceful_stop_succeed_or_are_safe_to_retry() {
    for order in [Stop::TreeFirst, Stop::NodeFirst] {
        let mut cluster = formed(0, &[Candidate; 3], QUICK);
        let caller = cluster.program(2).clone();
        let calling = cluster.spawn(2, async move {
            let mut calls = JoinSet::new();
            for _ in 0..300 {
                calls.spawn(caller.clone().call_singleton());
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
            calls.join_all().await
        });
        cluster.run_for(SECOND / 10);
        cluster.stop(0, order);

        let results = Vec::from_iter(cluster.join(calling).into_iter().flatten());
        assert!(results.contains(&Ok(0)) && results.contains(&Ok(1)));
        for error in results.into_iter().filter_map(Result::err) {
            assert!(error.is_safe_to_retry(), "{error:?}");
        }
    }
}

#[test]
fn many_entries_reach_a_member_and_a_node_that_joins_after_churn() {
    let count = soak(10_000, 100_000);
    let user = |number: usize| format!("user-{number}");
    let finds_soon = |cluster: &mut Cluster, machine: usize, name: &str| {
        let groups = cluster.program(machine).node.groups();
        let since = cluster.now;
        cluster.run_until(name, |_| groups.whereis(name).is_some());
        assert!(cluster.now - since < 3 * SECOND, "{name} on {machine}");
    };
    let mut cluster = formed(0, &[Candidate; 3], QUICK);
    cluster.stop(2, Stop::TreeFirst);

    let actor = cluster.on(0, async move |program| {
        let groups = program.node.groups();
        let actor = program.node.system().spawn(Worker(program.journal));
        for number in 0..=count {
            groups.register(&user(number), &actor).unwrap();
        }
        actor
    });
    finds_soon(&mut cluster, 1, &user(count));

    // These are more removals than a node remembers, so both other nodes need the whole set.
    cluster.on(0, async move |program| {
        let groups = program.node.groups();
        groups.unregister(&user(0));
        for _ in 0..count + 10 {
            groups.register("visitor", &actor).unwrap();
            groups.unregister("visitor");
        }
        groups.register("last", &actor).unwrap();
    });
    cluster.start(2, Candidate);

    for machine in [1, 2] {
        finds_soon(&mut cluster, machine, "last");
        let groups = cluster.program(machine).node.groups();
        assert!((1..=count).all(|number| groups.whereis(&user(number)).is_some()));
        assert_eq!(groups.whereis(&user(0)), None);
        assert_eq!(groups.whereis("visitor"), None);
    }
}
