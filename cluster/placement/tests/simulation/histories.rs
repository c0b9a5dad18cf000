//! Random histories: a cluster grows from one node to five, has faults, and shrinks to one.

use std::future::ready;
use std::time::Duration;

use treewarden_cluster::remote::LinkCount;
use treewarden_placement::keyed::Keyed;
use treewarden_test_support::seeds::for_seeds;

use super::cluster::{Cluster, Kind, SECOND, Stop};
use super::program::Worker;
use super::warnings::Warnings;

const MACHINES: usize = 5;
/// The last one exceeds both the default shutdown timeout and the node's wait for an election.
const CLEANUP_SECONDS: [u32; 5] = [0, 0, 0, 3, 12];
/// More tells than a mailbox holds.
const BACKLOG: u64 = 1200;

struct History {
    cluster: Cluster,
    kinds: [Kind; MACHINES],
}

impl History {
    fn new(seed: u64) -> Self {
        let cleanup = CLEANUP_SECONDS[seed as usize % CLEANUP_SECONDS.len()] * SECOND;
        let mut cluster = Cluster::new(seed, MACHINES, cleanup);

        let mut kinds = [Kind::Candidate; MACHINES];
        for kind in [Kind::Plain, Kind::Watcher] {
            if cluster.random.one_in(2) {
                kinds[cluster.random.below(MACHINES)] = kind;
            }
        }
        Self { cluster, kinds }
    }

    fn time_below(&mut self, seconds: u32) -> Duration {
        self.cluster.random.duration_below(seconds * SECOND)
    }

    fn shuffled(&mut self, mut machines: Vec<usize>) -> Vec<usize> {
        self.cluster.random.shuffle(&mut machines);
        machines
    }

    /// Makes a node a host of keys, whose protocol has further messages.
    fn host_keys(&mut self, machine: usize) {
        self.cluster.on(machine, async |program| {
            let journal = program.journal.clone();
            let factory = move |_| ready(Ok(Worker(journal.clone())));
            let keyed = Keyed::new("keys", &program.node, factory);
            program.tree.start_child(keyed).await.unwrap();
        });
    }

    /// Starts a machine. Half of the time, the next step follows in the same instant.
    fn start(&mut self, machine: usize) {
        self.cluster.start(machine, self.kinds[machine]);
        if self.cluster.random.one_in(2) {
            let time = self.time_below(3);
            self.cluster.run_for(time);
        }
    }

    fn stop(&mut self, machine: usize) {
        let order = [Stop::TreeFirst, Stop::NodeFirst][self.cluster.random.below(2)];
        self.cluster.stop(machine, order);
    }

    /// Runs one operation or fault on a cluster of at least three members.
    fn episode(&mut self) {
        let holder = self.cluster.until_serving();
        let mut machines = self.shuffled(self.cluster.running());
        if self.cluster.random.one_in(2) {
            machines.sort_by_key(|machine| *machine != holder);
        }

        match self.cluster.random.below(5) {
            0 => self.rolling_restart(&machines),
            1 => self.crash(machines[0]),
            2 => self.pause(machines[0]),
            3 => self.partition(&machines[..(machines.len() - 1) / 2]),
            _ => self.leave_with_a_backlog(),
        }

        let holder = self.cluster.until_serving();
        self.cluster.check_name_reuse(holder);
    }

    fn rolling_restart(&mut self, machines: &[usize]) {
        for &machine in machines {
            // A deployment does not restart the operator's watcher, so that becomes the oldest.
            if self.kinds[machine] != Kind::Watcher {
                self.stop(machine);
                self.start(machine);
            }
        }
    }

    fn crash(&mut self, machine: usize) {
        self.cluster.kill(machine);
        let time = self.time_below(6);
        self.cluster.run_for(time);
        self.start(machine);
    }

    fn pause(&mut self, machine: usize) {
        let time = self.time_below(25);
        self.cluster.pause(machine, time);
        // The views may still agree, although the node is about to react to its pause.
        self.cluster.run_for(3 * SECOND);
    }

    fn partition(&mut self, minority: &[usize]) {
        let time = self.time_below(25);
        self.cluster.partition(minority);
        self.cluster.run_for(time);
        self.cluster.partition(&[]);
        self.cluster.run_for(3 * SECOND);
    }

    fn leave_with_a_backlog(&mut self) {
        let nodes = self.shuffled(self.cluster.nodes());
        let busy = self.time_below(8);
        self.cluster.send_backlog(nodes[0], nodes[1], busy, BACKLOG);
        self.stop(nodes[0]);
        self.cluster.until_counted(BACKLOG);
        self.start(nodes[0]);
    }

    fn shrink_to_one_candidate(&mut self) {
        let mut machines = self.shuffled(self.cluster.running());
        let is_candidate = |machine: &usize| self.kinds[*machine] == Kind::Candidate;
        let last = machines.remove(machines.iter().position(is_candidate).unwrap());
        for machine in machines {
            self.stop(machine);
        }
        assert_eq!(self.cluster.until_serving(), last);
    }
}

#[test]
fn one_singleton_runs_and_is_found_through_random_histories() {
    for_seeds(5, |seed| {
        let mut history = History::new(seed);
        for machine in 0..MACHINES {
            history.start(machine);
            if machine >= 2 {
                history.episode();
            }
        }
        history.shrink_to_one_candidate();
    });
}

#[test]
fn rolling_restarts_report_no_lost_messages() {
    const LOSSES: [LinkCount; 6] = [
        LinkCount::MessagesUnsent,
        LinkCount::MessagesNacked,
        LinkCount::MessagesMisdirected,
        LinkCount::MessagesRefused,
        LinkCount::MessagesDiscarded,
        LinkCount::RepliesUnsent,
    ];
    for_seeds(4, |seed| {
        let warnings = Warnings::collect();
        let mut history = History::new(seed);
        (0..MACHINES).for_each(|machine| history.start(machine));
        for machine in history.cluster.nodes() {
            history.host_keys(machine);
        }
        history.cluster.until_serving();

        for machine in history.shuffled(history.cluster.nodes()) {
            let nodes = history.cluster.nodes().into_iter();
            let nodes = Vec::from_iter(nodes.map(|one| history.cluster.program(one).node.clone()));
            history.stop(machine);
            history.start(machine);
            history.host_keys(machine);
            history.cluster.until_serving();

            for node in nodes {
                for loss in LOSSES {
                    assert_eq!(node.counters().count(loss), 0, "{loss:?} of {}", node.id());
                }
            }
        }
        assert_eq!(warnings.with("were not sent"), [""; 0]);
    });
}

#[test]
fn member_that_only_gossips_is_not_dialed_and_delays_no_stop() {
    let mut cluster = Cluster::new(0, 2, Duration::ZERO);
    cluster.start(0, Kind::Candidate);
    cluster.start(1, Kind::Watcher);
    cluster.until_serving();

    let node = cluster.program(0).node.clone();
    let before = node.counters().count(LinkCount::DialsFailed);
    cluster.run_for(30 * SECOND);
    assert_eq!(node.counters().count(LinkCount::DialsFailed), before);

    let began_at = cluster.now;
    cluster.on(0, async |program| {
        let actor = program.node.system().spawn(Worker(program.journal.clone()));
        program.node.groups().join("drained", &actor).unwrap();
        actor.drain();
        actor.closed().await;
        program.tree.shutdown().await;
    });
    assert!(cluster.now - began_at < SECOND / 2);
    assert_eq!(node.counters().count(LinkCount::DialsFailed), before);
}
