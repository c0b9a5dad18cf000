//! Tests singletons in the simulated network, with the LAN defaults. Under any partition or crash,
//! two members never run the singleton at once, provided that no process is paused.
//!
//! `TREEWARDEN_SEED=N` runs one history. `TREEWARDEN_SEEDS=N` sets the number of histories (default
//! 20).

use std::time::Duration;

use treewarden_cluster::agent::Preset;
use treewarden_cluster::membership::{Config, NodeName, Rng};
use treewarden_cluster::singleton::{Machine, SingletonCommand, SingletonConfig, Voter};
use treewarden_test_simulators::sim::truth::differences;
use treewarden_test_simulators::sim::{Fault, Latency, Network, World, WorldConfig, keep_majority};
use treewarden_test_support::soak;

const MS: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);
/// The interval at which members check their view.
const TICK: Duration = Duration::from_millis(50);
const NODES: usize = 5;

/// A fault that affects the member that runs the singleton.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Trouble {
    /// The process dies, and its host refuses connections.
    Killed,
    /// The process dies together with its host.
    Died,
    /// The member is partitioned from the cluster, possibly with others.
    Split,
    /// Like `Split`, but a firewall refuses connections, so each side considers the other dead.
    Refused,
    /// Like `Split`, but packets are lost in only one direction.
    OneWay,
}

const TROUBLES: [Trouble; 5] = [
    Trouble::Killed,
    Trouble::Died,
    Trouble::Split,
    Trouble::Refused,
    Trouble::OneWay,
];

/// A member's singleton state, as the real driver keeps it.
struct Part {
    machine: Machine,
    in_touch: bool,
    look_at: Duration,
}

struct History {
    seed: u64,
    world: World,
    parts: Vec<Part>,
    config: SingletonConfig,
    /// The two sides of a firewall that refuses connections.
    refusing: Option<[Vec<usize>; 2]>,
    killed: Option<usize>,
    log: String,
}

impl History {
    fn new(seed: u64) -> Self {
        let config = WorldConfig {
            membership: Config::lan(),
            stable_after: Preset::Lan.stable_after(),
            policy: keep_majority,
            nodes: NODES,
            seeds: 2,
            check_every: 10,
            trace: true,
        };
        let latency = Latency {
            least: MS / 10,
            tail_mean: MS / 5,
        };
        let mut world = World::new(config, Network::new(latency), seed);
        for node in 0..NODES {
            world.schedule(SECOND + MS * 10 * node as u32, Fault::Start(node));
        }
        let config = SingletonConfig::default();
        let part = |_| Part {
            machine: Machine::new(config.clone()),
            in_touch: true,
            look_at: Duration::ZERO,
        };
        Self {
            seed,
            world,
            parts: (0..NODES).map(part).collect(),
            config,
            refusing: None,
            killed: None,
            log: String::new(),
        }
    }

    fn fail(&self, what: &str) -> ! {
        panic!(
            "seed {}: {what}\n{}\n{}\nreplay: TREEWARDEN_SEED={} cargo test --workspace --test simulators singleton_simulation",
            self.seed, self.world.trace, self.log, self.seed
        )
    }

    fn working(&self) -> Vec<usize> {
        let exists = |node: &usize| self.world.processes[*node].condition.exists();
        let all = (0..NODES).filter(exists);
        all.filter(|node| self.parts[*node].machine.is_working())
            .collect()
    }

    fn run_for(&mut self, span: Duration) {
        let end = self.world.now() + span;
        while self.world.now() < end {
            let next = self.world.now() + TICK;
            if let Err(broken) = self.world.run_until(next) {
                self.fail(&broken.to_string());
            }
            for node in 0..NODES {
                self.tell_who_is_gone(node);
                self.look(node);
            }
            if self.working().len() > 1 {
                self.fail(&format!("{:?} work at the same time", self.working()));
            }
        }
    }

    /// Returns the members to which connections from `node` are refused.
    fn seen_gone_by(&self, node: usize) -> Vec<NodeName> {
        let mut gone: Vec<usize> = self.killed.into_iter().collect();
        if let Some([one, other]) = &self.refusing {
            let there = if one.contains(&node) { other } else { one };
            gone.extend(there);
        }
        let name = |node: usize| self.world.processes[node].name.clone();
        gone.into_iter().map(name).collect()
    }

    /// Reports a refused connection for each such member, as `node` does when its link breaks.
    fn tell_who_is_gone(&mut self, node: usize) {
        for name in self.seen_gone_by(node) {
            self.world.ask(node, |machine, now| {
                let member = machine.member(&name);
                if let Some(member) = member.filter(|member| member.state.is_reachable()) {
                    machine.handle_refused(now, &member.id);
                }
            });
        }
    }

    fn look(&mut self, node: usize) {
        let contact = self.config.contact;
        let part = &mut self.parts[node];
        let looks = self.world.now() >= part.look_at;
        let look_at = &mut part.look_at;
        let seen = self.world.ask(node, |machine, now| {
            let members: Vec<Voter> = machine
                .members()
                .map(|member| Voter {
                    id: member.id,
                    state: member.state,
                })
                .collect();
            let me = machine.id().clone();
            let is_first = members
                .iter()
                .all(|other| other.state.is_down() || other.id.boot > me.boot);
            let in_touch = (is_first && looks).then(|| {
                *look_at = now + contact / 14;
                machine.is_in_touch(now, contact)
            });
            (me, machine.state(), is_first, in_touch, members)
        });
        let Some((me, state, is_first, in_touch, members)) = seen else {
            return;
        };
        part.in_touch = if is_first {
            in_touch.unwrap_or(part.in_touch)
        } else {
            true
        };
        let now = self.world.now();
        let clock_ms = now.as_millis() as u64;
        let mine = (true, part.in_touch && !members.is_empty());
        let command = part
            .machine
            .observe(now, clock_ms, (&me, state), mine, &members);
        if let Some(command) = command {
            self.log += &format!("{now:?} n{node}: {command:?}\n");
        }
        if command == Some(SingletonCommand::Stop) {
            part.machine.stopped();
        }
    }

    /// Runs until all views agree and exactly one member runs the singleton. Returns that member.
    fn run_until_whole(&mut self, when: &str) -> usize {
        for _ in 0..90 {
            self.run_for(SECOND);
            if let ([host], true) = (
                &self.working()[..],
                differences(&self.world.processes).is_empty(),
            ) {
                return *host;
            }
        }
        let found = differences(&self.world.processes).join("\n");
        self.fail(&format!("{when}: {:?} work\n{found}", self.working()))
    }

    fn commit(&mut self, trouble: Trouble, host: usize, rng: &mut Rng) {
        let mut others: Vec<usize> = (0..NODES).filter(|node| *node != host).collect();
        rng.shuffle(&mut others);
        let there = others.split_off(rng.below(NODES - 1));
        let mut here = others;
        here.push(host);
        match trouble {
            Trouble::Killed | Trouble::Died => {
                self.world.commit(Fault::Crash(host));
                self.killed = (trouble == Trouble::Killed).then_some(host);
            }
            Trouble::Split => self.world.commit(Fault::split(&here, &there)),
            Trouble::Refused => {
                self.world.commit(Fault::split(&here, &there));
                self.refusing = Some([here, there]);
            }
            Trouble::OneWay if rng.chance(0.5) => self.world.commit(Fault::one_way(&here, &there)),
            Trouble::OneWay => self.world.commit(Fault::one_way(&there, &here)),
        }
    }

    fn heal(&mut self) {
        self.world.commit(Fault::Heal);
        (self.killed, self.refusing) = (None, None);
        for node in 0..NODES {
            if !self.world.processes[node].condition.exists() {
                self.parts[node].machine = Machine::new(self.config.clone());
                self.world.commit(Fault::Start(node));
            }
        }
    }
}

#[test]
fn singleton_never_runs_twice_under_partitions_and_crashes() {
    for seed in treewarden_test_support::seeds::seeds(soak(20, 200)) {
        let mut rng = Rng::new(seed ^ 0x51e6_1e70);
        let mut history = History::new(seed);
        let host = history.run_until_whole("at the start");
        let trouble = TROUBLES[seed as usize % TROUBLES.len()];
        history.commit(trouble, host, &mut rng);
        // The fault may be brief, or last until long after the other side has taken over.
        history.run_for(rng.duration_below(SECOND * 40));
        history.heal();
        history.run_until_whole("after the heal");
    }
}

/// Returns the failover time of each history, the shortest first.
fn times_until_begun_elsewhere(trouble: Trouble) -> Vec<Duration> {
    let mut times = Vec::new();
    for seed in 0..soak(20, 100) {
        let mut history = History::new(seed);
        let host = history.run_until_whole("at the start");
        history.run_for(TICK * (seed as u32 % 40));
        history.world.commit(Fault::Crash(host));
        history.killed = (trouble == Trouble::Killed).then_some(host);
        let killed_at = history.world.now();
        while history.working().is_empty() {
            history.run_for(TICK);
            if history.world.now() - killed_at > SECOND * 60 {
                history.fail("nobody works");
            }
        }
        times.push(history.world.now() - killed_at);
    }
    times.sort();
    println!(
        "{trouble:?}: after {:?} (median), {:?} (slowest)",
        times[times.len() / 2],
        times[times.len() - 1]
    );
    times
}

#[test]
fn failover_after_a_process_crash_takes_under_five_seconds() {
    let times = times_until_begun_elsewhere(Trouble::Killed);
    assert!(times[times.len() - 1] < SECOND * 5, "{times:?}");
}

#[test]
fn failover_after_a_host_crash_takes_under_fifteen_seconds() {
    let times = times_until_begun_elsewhere(Trouble::Died);
    assert!(times[times.len() - 1] < SECOND * 15, "{times:?}");
}
