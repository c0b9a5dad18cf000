//! Snapshots and watches of names and groups.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use treewarden_base::sync::MutexExt;
use treewarden_cluster::groups::{Change, DirectorySnapshot, DirectoryUpdate};
use treewarden_test_support::seeds::for_seeds;

use super::cluster::{Cluster, Kind, SECOND};
use super::program::{WORKERS, Worker};

#[test]
fn snapshot_and_its_changes_add_up_to_the_directory() {
    for_seeds(2, |seed| {
        let mut cluster = Cluster::new(seed, 3, Duration::ZERO);
        (0..3).for_each(|machine| cluster.start(machine, Kind::Plain));
        let mut mirrors = Vec::new();

        for step in 0..30 {
            // Two nodes often claim a name at the same time, and one of them loses it.
            let name = ["a", "b", "~internal"][cluster.random.below(3)];
            let operation = cluster.random.below(3);
            cluster.inspect(cluster.running()[step % 3], |program| {
                let groups = program.node.groups();
                let actor = program.node.system().spawn(Worker(program.journal.clone()));
                match operation {
                    0 => drop(groups.register(name, &actor)),
                    1 => groups.join(name, &actor).unwrap(),
                    _ => drop(groups.unregister(name)),
                }
            });
            if step % 10 == 0 {
                mirrors.push(mirror(&cluster));
            }
            if step == 15 {
                cluster.kill(2);
                cluster.start(2, Kind::Plain);
            }
            if cluster.random.one_in(2) {
                cluster.run_for(SECOND / 10);
            }
        }

        cluster.run_for(5 * SECOND);
        let directory = cluster.program(1).node.groups().snapshot();
        assert_eq!(directory.groups[WORKERS].len(), 3);
        assert!(!directory.groups.contains_key("~internal"));
        assert!(!directory.names.contains_key("~internal"));
        for mirror in mirrors {
            assert_eq!(*mirror.locked(), directory);
        }
    });
}

/// Follows the directory on the first machine, and checks that each change is new.
fn mirror(cluster: &Cluster) -> Arc<Mutex<DirectorySnapshot>> {
    let mirror = Arc::<Mutex<DirectorySnapshot>>::default();
    let mut watch = cluster.program(0).node.groups().watch();
    let for_task = mirror.clone();
    drop(cluster.spawn(0, async move {
        while let Some(update) = watch.next().await {
            let mut mirror = for_task.lock().unwrap();
            match update {
                DirectoryUpdate::Snapshot(snapshot) => *mirror = snapshot,
                DirectoryUpdate::Change(change @ (Change::Joined { .. } | Change::Left { .. })) => {
                    let before = mirror.clone();
                    mirror.apply(&change);
                    assert_ne!(*mirror, before, "{change:?} is repeated");
                }
                DirectoryUpdate::Change(change) => mirror.apply(&change),
            }
        }
    }));
    mirror
}

#[test]
fn watch_that_falls_behind_gets_a_new_snapshot() {
    let mut cluster = Cluster::new(1, 1, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    cluster.on(0, async |program| {
        let groups = program.node.groups();
        let mut watch = groups.watch();
        let snapshot = || Some(DirectoryUpdate::Snapshot(groups.snapshot()));
        assert_eq!(watch.next().await, snapshot());

        let actor = program.node.system().spawn(Worker(program.journal.clone()));
        for _ in 0..1000 {
            groups.unregister("a");
            groups.register("a", &actor).unwrap();
        }
        assert_eq!(watch.next().await, snapshot());

        groups.unregister("a");
        let change = Change::Name {
            name: "a".into(),
            holder: None,
        };
        assert_eq!(watch.next().await, Some(DirectoryUpdate::Change(change)));
    });
}

#[test]
fn new_node_gets_entries_that_exceed_the_message_limit() {
    // With many removals, the names are older than the history that the first node remembers.
    for removals in [0, 1500] {
        let mut cluster = Cluster::new(1, 3, Duration::ZERO);
        cluster.links.message_bytes_max = 4096;
        (0..2).for_each(|machine| cluster.start(machine, Kind::Plain));
        cluster.inspect(0, |program| {
            let groups = program.node.groups();
            let actor = program.node.system().spawn(Worker(program.journal.clone()));
            for number in 0..500 {
                groups.register(&format!("{number:040}"), &actor).unwrap();
            }
            for _ in 0..removals {
                groups.register("brief", &actor).unwrap();
                groups.unregister("brief");
            }
        });
        let names = |cluster: &Cluster, machine| {
            let groups = cluster.program(machine).node.groups();
            groups.snapshot().names.len()
        };

        cluster.run_for(5 * SECOND);
        assert_eq!(names(&cluster, 1), 500, "{removals} removals");
        cluster.start(2, Kind::Plain);
        cluster.run_for(5 * SECOND);
        assert_eq!(names(&cluster, 2), 500, "{removals} removals");
    }
}

#[test]
fn name_that_outlasts_a_rejoin_is_not_lost_to_a_later_claim() {
    let register = |cluster: &Cluster, machine| {
        cluster.inspect(machine, |program| {
            let actor = program.node.system().spawn(Worker(program.journal.clone()));
            program.node.groups().register("desk", &actor).unwrap();
        });
    };
    let mut cluster = Cluster::new(1, 4, Duration::ZERO);
    (0..3).for_each(|machine| cluster.start(machine, Kind::Plain));
    register(&cluster, 2);
    cluster.run_for(3 * SECOND);

    let node = cluster.program(2).node.clone();
    let old_boot = node.id();
    cluster.pause(2, 60 * SECOND);
    cluster.run_until("the rejoin", |_| node.id() != old_boot);
    cluster.run_for(5 * SECOND);

    // The new node does not know the name yet.
    cluster.start(3, Kind::Plain);
    register(&cluster, 3);
    cluster.run_for(5 * SECOND);
    for machine in 0..4 {
        let holder = cluster.program(machine).node.groups().whereis("desk");
        assert_eq!(holder.unwrap().address.node, node.id());
    }
}
