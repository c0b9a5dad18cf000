//! Keepers whose items are slow to start or stop, or fail.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_placement::{
    Item, KeeperConfig, Kinds, Refusal, StartError, drain, host, keeper, start, uncordon,
};
use treewarden_runtime::{Actor, Context, ExitReason, Failure};
use treewarden_supervisor::{Child, Shutdown};
use treewarden_test_support::lease_server::Server;

use super::cluster::{Cluster, Kind, SECOND};
use super::program::Job;
use super::warnings::Warnings;

const KIND: &str = "scripted";

/// The arguments of an item.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
struct Script {
    start_time: Duration,
    fails: bool,
    /// Whether the function of the kind panics.
    panics: bool,
    cleanup: Duration,
}

impl Script {
    fn item(self, name: impl Into<String>) -> Item {
        Item::new(name, KIND, &self).unwrap()
    }
}

/// The machine of each start and of each stop that has begun.
#[derive(Default)]
struct Log {
    starts: Vec<usize>,
    stops: Vec<usize>,
}

#[derive(Clone)]
struct Scripted {
    script: Script,
    machine: usize,
    log: Arc<Mutex<Log>>,
}

impl Scripted {
    async fn start(self) -> Result<Self, Failure> {
        self.log.locked().starts.push(self.machine);
        sleep(self.script.start_time).await;
        if self.script.fails {
            return Err(Failure::msg("its database is down"));
        }
        Ok(self)
    }
}

impl Actor for Scripted {
    type Msg = Job;
    type Error = Failure;

    async fn handle(&mut self, _: Job, _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }

    async fn stopped(&mut self, _: &ExitReason, _: &mut Context<Self>) {
        self.log.locked().stops.push(self.machine);
        sleep(self.script.cleanup).await;
    }
}

struct Service {
    cluster: Cluster,
    log: Arc<Mutex<Log>>,
}

impl Service {
    /// Starts the nodes, oldest first, and a host on those that are listed.
    fn start(machines: usize, hosts: &[usize]) -> Self {
        let mut cluster = Cluster::new(0, machines, Duration::ZERO);
        for machine in 0..machines {
            cluster.start(machine, Kind::Plain);
            cluster.run_for(SECOND);
        }
        let log = Arc::default();
        let mut service = Self { cluster, log };
        hosts.iter().for_each(|machine| service.add_host(*machine));
        service
    }

    fn add_host(&mut self, machine: usize) {
        let log = self.log.clone();
        let kinds = Kinds::new().actor::<Job, Script>(KIND, move |id, script| {
            assert!(!script.panics, "the arguments are invalid");
            let actor = Scripted {
                script,
                machine,
                log: log.clone(),
            };
            Child::actor(id, move |_| actor.clone().start()).shutdown(Shutdown::Infinity)
        });
        self.cluster.on(machine, async |program| {
            let host = host("host", program.node, kinds);
            program.tree.start_child(host).await.unwrap();
        });
        self.cluster.run_for(3 * SECOND);
    }

    fn add_keeper(&mut self, items: Vec<Item>) {
        self.cluster.on(0, async |program| {
            let config = KeeperConfig::new(2 * SECOND);
            let keeper = keeper("keeper", program.node, config, items);
            program.tree.start_child(keeper).await.unwrap();
        });
    }

    fn start_manually(&mut self, machine: usize, id: String) -> Result<(), StartError> {
        self.cluster.on(machine, async move |program| {
            let node = program.node;
            let script = Script::default();
            let started = start::<Job>(&node, &node.id(), KIND, &id, &script, 5 * SECOND).await;
            started.map(drop)
        })
    }

    fn replicas(&self, item: &str) -> usize {
        self.cluster.program(0).node.groups().addresses(item).len()
    }
}

#[test]
fn uncordon_during_a_slow_stop_keeps_the_replacement() {
    for cleanup in [4 * SECOND, 15 * SECOND, 100 * SECOND] {
        let script = Script {
            cleanup,
            ..Script::default()
        };
        let mut service = Service::start(2, &[0]);
        service.add_keeper(["x", "y", "z"].map(|name| script.item(name)).into());
        service.cluster.run_for(10 * SECOND);
        service.add_host(1);

        service.cluster.on(0, async |program| {
            drain(&program.node, 3 * SECOND).await.unwrap();
            uncordon(&program.node).await.unwrap();
        });
        service.cluster.run_for(3 * cleanup + 30 * SECOND);
        assert_eq!(service.log.locked().stops, [0, 0, 0], "{cleanup:?}");
    }
}

#[test]
fn start_that_fails_late_is_next_tried_on_another_host() {
    // The keeper's request times out after ten seconds, and is repeated shortly after that.
    for start_time in [10 * SECOND, 15 * SECOND, 25 * SECOND] {
        let script = Script {
            start_time,
            fails: true,
            ..Script::default()
        };
        let mut service = Service::start(2, &[0, 1]);
        service.add_keeper(vec![script.item("x")]);

        let starts = || service.log.locked().starts.clone();
        let cluster = &mut service.cluster;
        cluster.run_until("the second start", |_| starts().len() == 2);
        assert_ne!(starts()[0], starts()[1], "{start_time:?}");
    }
}

#[test]
fn items_that_keep_failing_do_not_starve_a_later_one() {
    let failing = Script {
        start_time: SECOND,
        fails: true,
        ..Script::default()
    };
    let mut items = Vec::from_iter((0..300).map(|number| failing.item(number.to_string())));
    items.push(Script::default().item("healthy"));
    let mut service = Service::start(1, &[0]);
    service.add_keeper(items);

    // The host needs five minutes to try each item once.
    while service.replicas("healthy") == 0 {
        assert!(service.cluster.now < 1200 * SECOND);
        service.cluster.run_for(SECOND);
    }
}

#[test]
fn item_avoids_a_host_whose_manual_child_has_its_name() {
    let names = ["a", "b", "c", "d", "e", "f"];
    let mut service = Service::start(2, &[0, 1]);
    for name in names {
        service.start_manually(0, name.to_owned()).unwrap();
    }

    service.add_keeper(names.map(|name| Script::default().item(name)).into());
    service.cluster.run_for(10 * SECOND);
    assert_eq!(names.map(|name| service.replicas(name)), [1; 6]);
}

#[test]
fn repeated_start_after_a_rejoin_returns_the_current_address() {
    let mut service = Service::start(3, &[2]);
    service.start_manually(2, "a".to_owned()).unwrap();
    let node = service.cluster.program(2).node.clone();
    let old_boot = node.id();
    service.cluster.pause(2, 60 * SECOND);
    service
        .cluster
        .run_until("the rejoin", |_| node.id() != old_boot);
    service.cluster.run_for(5 * SECOND);

    let repeated = service.start_manually(2, "a".to_owned());
    let Err(StartError::Refused(Refusal::AlreadyRunning { address })) = repeated else {
        panic!("{repeated:?}");
    };
    assert_eq!(address.node, node.id());
}

#[test]
fn one_replacement_frees_one_of_two_draining_nodes() {
    let mut service = Service::start(3, &[0, 1]);
    service.add_keeper(vec![Script::default().item("x").replicas(2)]);
    service.cluster.run_for(10 * SECOND);
    for machine in [0, 1] {
        service.cluster.on(machine, async |program| {
            drain(&program.node, SECOND).await.unwrap();
        });
    }

    service.add_host(2);
    service.cluster.run_for(10 * SECOND);
    assert_eq!(service.log.locked().starts.last(), Some(&2));
    assert_eq!(service.replicas("x"), 2);
}

#[test]
fn items_whose_kind_panics_do_not_delay_a_later_one() {
    let panicking = Script {
        panics: true,
        ..Script::default()
    };
    let mut items = Vec::from_iter((0..16).map(|number| panicking.item(number.to_string())));
    items.push(Script::default().item("healthy"));
    let mut service = Service::start(1, &[0]);
    service.add_keeper(items);

    service.cluster.run_for(10 * SECOND);
    assert_eq!(service.replicas("healthy"), 1);
}

#[test]
fn keeper_that_has_become_exclusive_stops_its_removed_items() {
    let mut service = Service::start(1, &[0]);
    service.add_keeper(["x", "y"].map(|name| Script::default().item(name)).into());
    service.cluster.run_for(10 * SECOND);

    service.cluster.on(0, async |program| {
        program.tree.terminate_child("keeper").await.unwrap();
        program.tree.delete_child("keeper").await.unwrap();
        let options = KeeperConfig::new(2 * SECOND).exclusive(Arc::new(Server::default()));
        let items = vec![Script::default().item("x")];
        let keeper = keeper("keeper", program.node, options, items);
        program.tree.start_child(keeper).await.unwrap();
    });
    service.cluster.run_for(20 * SECOND);
    assert_eq!(["x", "y"].map(|name| service.replicas(name)), [1, 0]);
}

#[test]
fn renamed_items_start_before_all_old_ones_have_stopped() {
    let script = Script {
        cleanup: 4 * SECOND,
        ..Script::default()
    };
    let names = |version: u32| (0..20).map(move |number| format!("v{version}-{number}"));
    let items = |version| names(version).map(|name| script.item(name)).collect();
    let replicas = |service: &Service, version| -> usize {
        names(version).map(|name| service.replicas(&name)).sum()
    };
    let mut service = Service::start(1, &[0]);
    service.add_keeper(items(1));
    service.cluster.run_for(10 * SECOND);

    service.cluster.on(0, async |program| {
        program.tree.terminate_child("keeper").await.unwrap();
        program.tree.delete_child("keeper").await.unwrap();
    });
    service.add_keeper(items(2));
    service.cluster.run_for(20 * SECOND);
    assert_eq!(replicas(&service, 2), 20);

    service.cluster.run_for(70 * SECOND);
    assert_eq!(replicas(&service, 1), 0);
}

#[test]
fn items_that_cannot_be_placed_are_reported_in_few_lines() {
    let warnings = Warnings::collect();
    let unknown = |number: u32| Item::new(number.to_string(), "typo", &()).unwrap();
    let mut service = Service::start(1, &[0]);
    service.add_keeper((0..100).map(unknown).collect());
    service.cluster.run_for(20 * SECOND);

    let lines = warnings.with("failed to place").len();
    assert!((1..=8).contains(&lines), "{lines}");
    let problems = service.cluster.problems(0, "keeper/keeper");
    assert!(problems[0].contains("100 of 100"), "{problems:?}");
}

#[test]
fn keeper_is_degraded_until_its_missing_replica_runs() {
    let mut service = Service::start(2, &[0]);
    service.add_keeper(vec![Script::default().item("x").replicas(2)]);
    service.cluster.run_for(20 * SECOND);
    assert_eq!(service.cluster.problems(0, "keeper/keeper").len(), 1);

    service.add_host(1);
    assert_eq!(service.cluster.problems(0, "keeper/keeper"), [""; 0]);
}
