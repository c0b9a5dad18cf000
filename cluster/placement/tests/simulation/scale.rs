//! Many names, members and monitors on one node. The nightly run has 100,000.

use std::time::Duration;

use tokio::task::JoinSet;
use treewarden_cluster::groups::Change;
use treewarden_cluster::remote::LinkCount;
use treewarden_runtime::{MonitorEvent, Routing};
use treewarden_test_support::soak;

use super::cluster::{Cluster, Kind, SECOND, Stop};
use super::program::{Job, WORKERS, Worker};

const SESSIONS: &str = "sessions";

fn two_nodes() -> Cluster {
    let mut cluster = Cluster::new(0, 2, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    cluster.start(1, Kind::Plain);
    let groups = cluster.program(0).node.groups();
    cluster.run_until("both have joined", |_| groups.addresses(WORKERS).len() == 2);
    cluster
}

fn name(number: usize) -> String {
    format!("room/{number}")
}

/// Registers `count` names on machine 1, and waits until machine 0 has them.
fn register_names(cluster: &mut Cluster, count: usize) {
    cluster.on(1, async move |program| {
        let actor = program.node.system().spawn(Worker(program.journal));
        let groups = program.node.groups();
        (0..count).for_each(|number| groups.register(&name(number), &actor).unwrap());
    });
    let groups = cluster.program(0).node.groups();
    let last = name(count - 1);
    cluster.run_until("all names are known", |_| groups.whereis(&last).is_some());
}

#[test]
fn subscriber_learns_of_every_name_of_a_node_that_leaves() {
    let count = soak(3000, 100_000);
    let mut cluster = two_nodes();
    let mut changes = cluster.program(0).node.groups().changes();
    let reading = cluster.spawn(0, async move {
        let mut taken = 0;
        let mut freed = 0;
        while freed < count && changes.missed() == 0 {
            match changes.next().await.unwrap() {
                Change::Name { holder: None, .. } => freed += 1,
                Change::Name { .. } => taken += 1,
                _ => {}
            }
        }
        [taken, freed]
    });

    register_names(&mut cluster, count);
    cluster.stop(1, Stop::NodeFirst);
    assert_eq!(cluster.join(reading), [count, count]);
}

#[test]
fn all_sessions_of_a_node_can_be_called_and_monitored() {
    let count = soak(2000, 100_000);
    let mut cluster = two_nodes();
    let sessions = cluster.on(1, async move |program| {
        let spawn = |_| program.node.system().spawn(Worker(program.journal.clone()));
        let sessions: Vec<_> = (0..count).map(spawn).collect();
        for session in &sessions {
            program.node.groups().join(SESSIONS, session).unwrap();
        }
        sessions
    });
    let groups = cluster.program(0).node.groups();
    cluster.run_for(3 * SECOND);
    assert_eq!(groups.addresses(SESSIONS).len(), count);

    let exits = cluster.spawn(0, async move {
        let mut exits = JoinSet::new();
        for session in groups.members::<Job>(SESSIONS) {
            let mut monitor = session.monitor();
            exits.spawn(async move { monitor.next().await });
        }
        let router = groups.router(SESSIONS, Routing::RoundRobin);
        assert_eq!(router.broadcast(Job::Count).await.told, count);
        exits.join_all().await
    });
    cluster.until_counted(count as u64);

    cluster.run_for(SECOND);
    cluster.on(1, async move |_| sessions.iter().for_each(|one| one.stop()));
    for exit in cluster.join(exits) {
        let Some(MonitorEvent::Gone { reason, missed: 0 }) = exit else {
            panic!("{exit:?}");
        };
        assert!(reason.is_orderly(), "{reason}");
    }
    let counters = cluster.program(1).node.counters();
    assert_eq!(counters.count(LinkCount::LinksLost), 0);
}
