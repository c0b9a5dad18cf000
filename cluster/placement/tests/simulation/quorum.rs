//! The rule for founding a cluster, holding work and yielding it, with default settings.
//!
//! Each node hosts a singleton, keys and kept items. Their actors need longer to stop than the
//! margin allows, and each start checks that no other instance of the same work exists.

use std::collections::BTreeMap;
use std::future::ready;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_cluster::singleton::SingletonConfig;
use treewarden_placement::keyed::Keyed;
use treewarden_placement::singleton::Singleton;
use treewarden_placement::{Item, KeeperConfig, Kinds, host, keeper};
use treewarden_runtime::{Actor, Context, ExitReason, Failure, Reply};
use treewarden_supervisor::Child;
use treewarden_test_support::seeds::for_seeds;

use super::cluster::{Cluster, Kind, SECOND, Seeds, Stop};

const MILLISECOND: Duration = Duration::from_millis(1);
const CLEANUP: Duration = Duration::from_secs(4);
const KEYS: usize = 12;
const ITEMS: usize = 3;

/// The running instances of all work.
#[derive(Default)]
struct Instances {
    machines: BTreeMap<String, Vec<usize>>,
    starts: usize,
    overlaps: Vec<String>,
}

#[derive(Serialize, Deserialize)]
struct Locate(Reply<usize>);

impl RemoteMessage for Locate {
    const NAME: &'static str = "test/locate";
    const VERSION: u32 = 1;
}

struct Work {
    name: String,
    machine: usize,
    instances: Arc<Mutex<Instances>>,
}

impl Work {
    fn new(name: String, machine: usize, instances: &Arc<Mutex<Instances>>) -> Self {
        let mut locked = instances.locked();
        let others = locked.machines.entry(name.clone()).or_default().clone();
        if !others.is_empty() {
            let overlap = format!("{name} starts on {machine} while it runs on {others:?}");
            locked.overlaps.push(overlap);
        }
        locked.machines.get_mut(&name).unwrap().push(machine);
        locked.starts += 1;
        Self {
            name,
            machine,
            instances: instances.clone(),
        }
    }
}

impl Drop for Work {
    fn drop(&mut self) {
        let mut instances = self.instances.locked();
        let machines = instances.machines.get_mut(&self.name).unwrap();
        machines.retain(|machine| *machine != self.machine);
    }
}

impl Actor for Work {
    type Msg = Locate;
    type Error = Failure;

    async fn handle(&mut self, locate: Locate, _: &mut Context<Self>) -> Result<(), Failure> {
        locate.0.send(self.machine);
        Ok(())
    }

    async fn stopped(&mut self, _: &ExitReason, _: &mut Context<Self>) {
        sleep(CLEANUP).await;
    }
}

struct Service {
    cluster: Cluster,
    machines: usize,
    config: SingletonConfig,
    instances: Arc<Mutex<Instances>>,
}

impl Service {
    fn start(seed: u64, machines: usize, seeds: Seeds) -> Self {
        Self::start_with(seed, machines, seeds, SingletonConfig::default())
    }

    fn start_with(seed: u64, machines: usize, seeds: Seeds, config: SingletonConfig) -> Self {
        let mut cluster = Cluster::new(seed, machines, Duration::ZERO);
        cluster.seeds = seeds;
        cluster.note(format!("{seeds:?}"));
        let mut service = Self {
            cluster,
            machines,
            config,
            instances: Arc::default(),
        };
        service.start_nodes(&Vec::from_iter(0..machines));
        service.run_for(6 * SECOND);
        service.until_serving();
        service
    }

    fn start_nodes(&mut self, machines: &[usize]) {
        for &machine in machines {
            self.cluster.start(machine, Kind::Plain);
            let instances = self.instances.clone();
            let config = self.config.clone();
            let make = move |name: String| ready(Ok(Work::new(name, machine, &instances)));
            self.cluster.on(machine, async move |program| {
                let node = &program.node;
                let for_items = make.clone();
                let kinds = Kinds::new().actor::<Locate, ()>("item", move |name, ()| {
                    let (make, name) = (for_items.clone(), name.to_owned());
                    Child::actor(name.clone(), move |_| make(name.clone()))
                });
                let item = |number| Item::new(format!("item/{number}"), "item", &()).unwrap();
                let items = (0..ITEMS).map(item).collect();
                let keeper_config = KeeperConfig::new(config.margin);

                let children = [
                    host("host", node.clone(), kinds),
                    keeper("keeper", node.clone(), keeper_config, items),
                    Keyed::new("keys", node, make.clone()).config(config).into(),
                    Singleton::new("single", node, move |_| make("single".to_owned())).into(),
                ];
                for child in children {
                    program.tree.start_child(child).await.unwrap();
                }
            });
        }
    }

    fn stop_nodes(&mut self, machines: &[usize]) {
        self.cluster.stop_together(machines, Stop::TreeFirst);
    }

    fn kill_nodes(&mut self, machines: &[usize]) {
        machines
            .iter()
            .for_each(|machine| self.cluster.kill(*machine));
    }

    /// Asks each key once, and returns whether all have answered within the time.
    fn call_keys(
        &mut self,
        machine: usize,
        within: Duration,
    ) -> tokio::sync::oneshot::Receiver<bool> {
        let node = self.cluster.program(machine).node.clone();
        self.cluster.spawn(machine, async move {
            let keys = node.groups().keyed::<Locate>("keys");
            let keys = Vec::from_iter((0..KEYS).map(|key| keys.of(format!("key/{key}"))));
            let asks = keys
                .iter()
                .map(async |key| key.ask(Locate).timeout(within).await);
            join_all(asks).await.iter().all(Result::is_ok)
        })
    }

    /// Lets time pass while each node calls the keys, so that any host starts their actors.
    fn run_for(&mut self, time: Duration) {
        let end = self.cluster.now + time;
        while self.cluster.now < end {
            for machine in self.cluster.nodes() {
                drop(self.call_keys(machine, 5 * SECOND));
            }
            self.cluster
                .run_for((end - self.cluster.now).min(5 * SECOND));
            self.check();
        }
    }

    fn check(&self) {
        let overlaps = self.instances.locked().overlaps.clone();
        assert_eq!(overlaps, [""; 0]);
    }

    /// Waits until all work runs, and each of these nodes is ready and reaches all keys.
    fn until_served_on(&mut self, machines: &[usize]) {
        let deadline = self.cluster.now + 90 * SECOND;
        while !machines.iter().all(|machine| self.is_served_on(*machine)) {
            assert!(self.cluster.now < deadline, "the service does not return");
            self.cluster.run_for(SECOND);
        }
        self.check();
    }

    fn until_serving(&mut self) {
        self.until_served_on(&self.cluster.nodes());
    }

    fn is_served_on(&mut self, machine: usize) -> bool {
        let calls = self.call_keys(machine, SECOND);
        let has_keys = self.cluster.join(calls);
        let is_ready = self
            .cluster
            .inspect(machine, |program| program.node.system().health().is_ready());
        has_keys && is_ready && self.running() == KEYS + ITEMS + 1
    }

    fn running(&self) -> usize {
        self.instances.locked().machines.values().flatten().count()
    }

    fn starts(&self) -> usize {
        self.instances.locked().starts
    }

    /// Selects any machines that run, or any that do not.
    fn some_machines(&mut self, are_running: bool) -> Vec<usize> {
        let running = self.cluster.running();
        let mut machines = Vec::from_iter(0..self.machines);
        machines.retain(|machine| running.contains(machine) == are_running);
        self.cluster.random.shuffle(&mut machines);
        machines.truncate(1 + self.cluster.random.below(3));
        machines
    }

    fn random_step(&mut self) {
        let running = self.some_machines(true);
        let stopped = self.some_machines(false);
        match self.cluster.random.below(8) {
            0 => self.stop_nodes(&running),
            1 => self.kill_nodes(&running),
            2 => {
                self.kill_nodes(&running);
                self.start_nodes(&running);
            }
            3 | 4 => self.start_nodes(&stopped),
            5 => self.cluster.partition(&running),
            6 => self.cluster.partition(&stopped),
            _ => self.cluster.partition(&[]),
        }

        let limits = [SECOND / 5, 3 * SECOND, 15 * SECOND];
        let time = match self.cluster.random.below(16) {
            0 => 120 * SECOND,
            choice => self.cluster.random.duration_below(limits[choice % 3]),
        };
        self.run_for(time);
    }
}

#[test]
fn no_work_runs_twice_and_the_service_returns_in_random_histories() {
    for_seeds(6, |seed| {
        let machines = [3, 5, 4][seed as usize / 3 % 3];
        let seeds = [Seeds::First(machines), Seeds::First(3), Seeds::Name][seed as usize % 3];
        let mut service = Service::start(seed, machines, seeds);
        for _ in 0..6 {
            service.random_step();
        }

        service.cluster.partition(&[]);
        let running = service.cluster.running();
        service.start_nodes(&Vec::from_iter(
            (0..machines).filter(|one| !running.contains(one)),
        ));
        service.until_serving();
    });
}

#[test]
fn restarted_seeds_join_the_nodes_that_have_kept_the_work() {
    let mut service = Service::start(0, 5, Seeds::First(3));
    service.stop_nodes(&[0, 1, 2]);
    service.until_serving();

    let singleton = service.instances.locked().machines["single"].clone();
    service.start_nodes(&[0, 1, 2]);
    service.run_for(10 * SECOND);
    service.until_serving();
    assert_eq!(service.instances.locked().machines["single"], singleton);
}

#[test]
fn last_node_keeps_its_contact_while_the_other_seeds_return() {
    for_seeds(4, |seed| {
        let mut service = Service::start(seed, 3, Seeds::First(3));
        service.stop_nodes(&[0, 1]);
        service.until_serving();

        // A seed is known for a moment before it has responded, which a holder's check can hit.
        let agent = service.cluster.program(2).node.agent().clone();
        let contact = service.config.contact;
        let watching = service.cluster.spawn(2, async move {
            for _ in 0..1000 {
                if !agent.is_in_touch(contact).await {
                    return false;
                }
                sleep(3 * MILLISECOND).await;
            }
            true
        });
        let pause = service.cluster.random.duration_below(SECOND);
        service.cluster.run_for(pause);
        service.start_nodes(&[0, 1]);
        assert!(service.cluster.join(watching));
    });
}

#[test]
fn isolated_host_reports_the_loss_of_its_work_at_once() {
    let mut service = Service::start(0, 3, Seeds::First(3));
    service.cluster.partition(&[0]);
    service.cluster.run_for(2200 * MILLISECOND);
    let problems = service.cluster.problems(0, "membership");
    assert!(problems[0].contains("reaches no majority"), "{problems:?}");
    assert_eq!(service.cluster.problems(1, "membership"), [""; 0]);
}

#[test]
fn shrunk_cluster_yields_when_its_stopped_seeds_are_out_of_reach() {
    let mut service = Service::start(0, 5, Seeds::First(3));
    service.stop_nodes(&[0, 1, 2]);
    service.until_serving();

    service.cluster.partition(&[0, 1, 2]);
    service.start_nodes(&[0, 1, 2]);
    service.run_for(15 * SECOND);
    service.until_served_on(&[0, 1, 2]);
    let problems = service.cluster.problems(3, "membership");
    assert!(
        problems[0].contains("a majority of its seeds"),
        "{problems:?}"
    );

    service.cluster.partition(&[]);
    service.run_for(10 * SECOND);
    service.until_serving();
}

#[test]
fn node_that_returns_beside_a_partition_takes_over_alone() {
    let mut service = Service::start(0, 3, Seeds::First(3));
    service.stop_nodes(&[2]);
    service.until_serving();

    service.cluster.partition(&[0]);
    service.start_nodes(&[2]);
    service.run_for(30 * SECOND);
    service.until_served_on(&[1, 2]);
}

#[test]
fn slow_holder_behind_a_rejecting_firewall_is_killed_in_time() {
    for machine in [0, 2] {
        let mut service = Service::start(0, 3, Seeds::First(3));
        service.cluster.reject(&[machine]);
        service.run_for(5 * SECOND);
        service.until_served_on(&[1]);
    }
}

#[test]
fn two_of_three_nodes_serve_after_one_of_two_killed_nodes_returns() {
    for seeds in [Seeds::First(3), Seeds::Name] {
        let mut service = Service::start(0, 3, seeds);
        service.kill_nodes(&[1, 2]);
        service.run_for(10 * SECOND);
        assert_eq!(service.running(), 0);

        service.start_nodes(&[1]);
        service.until_serving();
    }
}

#[test]
fn keys_answer_on_both_ends_of_a_broken_path() {
    let mut service = Service::start(0, 3, Seeds::First(3));
    let starts = service.starts();
    service.cluster.cut_path([1, 2], true);
    service.run_for(30 * SECOND);
    assert!((0..3).all(|machine| service.is_served_on(machine)));
    assert_eq!(service.starts(), starts);
}

#[test]
fn silence_of_almost_one_and_a_half_seconds_stops_no_actor() {
    let mut service = Service::start(0, 3, Seeds::First(3));
    service.run_for(5 * SECOND);
    let starts = service.starts();
    for silence in 0..10 {
        service.cluster.partition(&[silence % 3]);
        service.cluster.run_for(1400 * MILLISECOND);
        service.cluster.partition(&[]);
        service.run_for(4 * SECOND + 37 * MILLISECOND * silence as u32);
    }
    service.until_serving();
    assert_eq!(service.starts(), starts);
}

#[test]
fn all_keys_answer_soon_after_a_kill() {
    for_seeds(3, |seed| {
        for (margin, limit) in [(2000, 2500), (200, 800)] {
            let config = SingletonConfig::new(margin * MILLISECOND);
            let mut service = Service::start_with(seed, 3, Seeds::First(3), config);
            let pause = service.cluster.random.duration_below(SECOND);
            service.cluster.run_for(pause);

            let victim = seed as usize % 3;
            let killed_at = service.cluster.now;
            service.kill_nodes(&[victim]);
            loop {
                let calls = service.call_keys((victim + 1) % 3, 10 * SECOND);
                if service.cluster.join(calls) {
                    break;
                }
            }
            let took = service.cluster.now - killed_at;
            assert!(
                took <= limit * MILLISECOND,
                "{took:?} with a margin of {margin} ms"
            );
            service.check();
        }
    });
}
