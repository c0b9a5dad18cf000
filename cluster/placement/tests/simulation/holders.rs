//! Which nodes are ready and hold work, under broken links, pauses, failing starts and partitions.
//!
//! Each fault is one method, which checks its own rule. The tests run each of them alone, and then in
//! random sequences. In every round, the cluster also checks that the singleton runs only once.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::agent::AgentCallError;
use treewarden_cluster::singleton::{SingletonCommand, SingletonConfig};
use treewarden_runtime::{ExitReason, HealthProblem, MonitorEvent};
use treewarden_test_support::seeds::for_seeds;

use super::cluster::{Cluster, Kind, SECOND, Stop};
use super::program::{Job, LEADER, Program, WORKERS};
use super::rooms::Rooms;

/// Longer than a link takes to fail, and then to count as broken.
const LINKS_JUDGED: Duration = Duration::from_secs(30);

struct Service {
    cluster: Cluster,
    rooms: Rooms,
    size: usize,
}

impl Service {
    /// Starts the nodes, oldest first.
    fn start(seed: u64, size: usize) -> Self {
        let cluster = Cluster::new(seed, size, Duration::ZERO);
        let mut service = Self {
            cluster,
            rooms: Rooms::default(),
            size,
        };
        for machine in 0..size {
            service.start_node(machine);
        }
        service.until_well();
        service
    }

    fn start_node(&mut self, machine: usize) {
        self.cluster.start(machine, Kind::Candidate);
        self.rooms.add_to(&mut self.cluster, machine);
    }

    fn all_but(&self, excepted: &[usize]) -> Vec<usize> {
        (0..self.size)
            .filter(|machine| !excepted.contains(machine))
            .collect()
    }

    fn terms(&self) -> usize {
        self.cluster.journal.terms.locked().len()
    }

    fn problems(&mut self, machine: usize) -> Vec<HealthProblem> {
        self.cluster.on(machine, async |program| {
            program.node.system().health().read()
        })
    }

    fn is_ready(&mut self, machine: usize) -> bool {
        !self
            .problems(machine)
            .iter()
            .any(|problem| problem.blocks_readiness)
    }

    /// Waits until all work runs once and no node reports a problem. Returns the holder.
    fn until_well(&mut self) -> usize {
        let all = self.all_but(&[]);
        let deadline = self.cluster.now + LINKS_JUDGED;
        self.cluster.run_for(4 * SECOND);
        for &machine in &all {
            while let [problem, ..] = &self.problems(machine)[..] {
                assert!(self.cluster.now < deadline, "{machine}: {problem}");
                self.cluster.run_for(SECOND);
            }
        }
        self.rooms.until_served_by(&mut self.cluster, &all);
        let holder = self.cluster.until_serving();

        // An earlier pause is no excuse for an overlap from now on.
        let mut terms = self.cluster.journal.terms.locked();
        terms.last_mut().unwrap().may_overlap = false;
        holder
    }

    /// Checks that the other nodes have all work and can call it, and that `lost` has none.
    fn check_work_has_left(&mut self, lost: &[usize]) {
        let others = self.all_but(lost);
        self.rooms.until_served_by(&mut self.cluster, &others);
        self.cluster
            .run_until("another node is the holder", |cluster| {
                cluster
                    .holder()
                    .is_some_and(|holder| others.contains(&holder))
            });
        self.cluster.run_for(SECOND);

        let term = self.terms() - 1;
        for machine in others {
            assert_eq!(
                self.cluster.on(machine, Program::call_singleton),
                Some(Ok(term))
            );
            assert!(self.is_ready(machine), "{machine}");
        }
        for &machine in lost {
            assert_eq!(self.rooms.count_on(machine), 0);
            assert!(!self.is_ready(machine), "{machine}");
        }
    }

    /// Checks that the singleton stays where it is, with its state, while the cluster recovers.
    fn check_holder_stays(&mut self, terms_before: usize) {
        self.until_well();
        self.cluster.run_for(5 * SECOND);
        assert_eq!(self.terms(), terms_before);
    }

    // Faults.

    fn lose_all_links(&mut self, machine: usize) {
        self.cluster.note(format!("stall the links of {machine}"));
        self.cluster.stall_links(machine, true);
        self.cluster.run_for(LINKS_JUDGED);
        self.check_work_has_left(&[machine]);

        let terms = self.terms();
        self.cluster.stall_links(machine, false);
        self.check_holder_stays(terms);
    }

    /// As with a wrong certificate, gossip works and no link does.
    fn restart_without_links(&mut self, machine: usize) {
        self.cluster.stop(machine, Stop::TreeFirst);
        self.cluster.stall_links(machine, true);
        self.start_node(machine);
        for _ in 0..15 {
            assert!(!self.is_ready(machine));
            self.cluster.run_for(SECOND);
        }

        // The rollout continues anyway, and makes that node the oldest.
        for other in self.all_but(&[machine]) {
            self.cluster.stop(other, Stop::TreeFirst);
            self.start_node(other);
            self.cluster.run_for(3 * SECOND);
            assert_ne!(self.cluster.holder(), Some(machine));
        }
        self.check_work_has_left(&[machine]);
        self.cluster.stall_links(machine, false);
    }

    fn cut_one_path(&mut self, ends: [usize; 2]) {
        let terms = self.terms();
        self.cluster.cut_path(ends, true);
        self.cluster.run_for(LINKS_JUDGED);
        for [machine, other] in [ends, [ends[1], ends[0]]] {
            let problems = self.problems(machine);
            let [problem] = &problems[..] else {
                panic!("{machine}: {problems:?}");
            };
            assert!(!problem.blocks_readiness, "{problem}");
            let detail = problem.detail.as_ref().unwrap();
            assert!(detail.starts_with(&format!("n{other} through")), "{detail}");
        }

        self.cluster.cut_path(ends, false);
        self.check_holder_stays(terms);
    }

    fn pause_briefly(&mut self, machine: usize, time: Duration) {
        let terms = self.terms();
        self.cluster.pause(machine, time);
        self.check_holder_stays(terms);
    }

    /// The holder wakes up behind a partition, so nothing tells it whether it was replaced.
    fn pause_into_a_partition(&mut self, holder: usize, time: Duration) {
        self.cluster.partition(&[holder]);
        self.cluster.pause(holder, time);
        self.cluster.run_for(SECOND / 3);
        let terms = self.cluster.journal.terms.locked().clone();
        assert!(
            terms
                .iter()
                .all(|term| term.machine != holder || term.ended_at.is_some())
        );
        self.cluster.partition(&[]);
    }

    /// The holder's actor can no longer start, and its node keeps trying.
    fn fail_to_start(&mut self, holder: usize) {
        self.cluster.note(format!("fail to start on {holder}"));
        self.cluster.journal.failing.locked().push(holder);
        self.cluster.on(holder, async |program| {
            let groups = program.node.groups();
            let leader = groups.whereis(LEADER).unwrap();
            assert_eq!(leader.address.node, program.node.id());
            program.tree.terminate_child(LEADER).await.unwrap();
            program.tree.restart_child(LEADER).await.unwrap();
        });

        assert_ne!(self.cluster.until_serving(), holder);
        let terms = self.terms();
        self.cluster.run_for(40 * SECOND);
        self.cluster.journal.failing.locked().clear();
        self.check_holder_stays(terms);
    }

    /// A minority is declared down and rejoins. Monitors in both directions report that.
    fn partition(&mut self, minority: &[usize]) {
        let pair = [minority[0], self.all_but(minority)[0]];
        let monitors = [pair, [pair[1], pair[0]]].map(|[machine, other]| {
            let node = self.cluster.program(machine).node.clone();
            let other = self.cluster.program(other).node.id();
            self.cluster.spawn(machine, async move {
                let mut monitor = node.remote::<Job>(&other, WORKERS).monitor();
                loop {
                    if let MonitorEvent::Gone { reason, .. } = monitor.next().await.unwrap() {
                        return reason;
                    }
                }
            })
        });
        self.cluster.run_for(SECOND);

        self.cluster.partition(minority);
        self.cluster.run_until("the minority is down", |cluster| {
            let is_down =
                |machine: &usize| cluster.program(*machine).node.agent().state().is_down();
            minority.iter().all(is_down)
        });
        self.check_work_has_left(minority);

        let terms = self.terms();
        self.cluster.partition(&[]);
        for monitor in monitors {
            assert!(matches!(self.cluster.join(monitor), ExitReason::NodeDown));
        }
        self.check_holder_stays(terms);
    }

    fn restart_behind_a_partition(&mut self, minority: &[usize]) {
        self.cluster.partition(minority);
        for &machine in minority {
            self.cluster.kill(machine);
        }
        for &machine in minority {
            self.start_node(machine);
        }
        self.cluster.run_for(20 * SECOND);
        self.check_work_has_left(minority);

        let node = self.cluster.program(minority[0]).node.clone();
        let joined = self
            .cluster
            .spawn(minority[0], async move { node.joined().await });
        self.cluster.run_for(SECOND);
        assert!(joined.is_empty());
        self.cluster.partition(&[]);
        self.cluster.join(joined).unwrap();
    }

    fn random_fault(&mut self) {
        let holder = self.until_well();
        let mut machines = self.all_but(&[]);
        self.cluster.random.shuffle(&mut machines);
        if self.cluster.random.one_in(2) {
            machines.sort_by_key(|machine| *machine != holder);
        }
        let minority = &machines[..(self.size - 1) / 2];
        let time = self.cluster.random.duration_below(3 * SECOND);

        match self.cluster.random.below(8) {
            0 => self.lose_all_links(machines[0]),
            1 => self.restart_without_links(machines[0]),
            2 => self.cut_one_path([machines[0], machines[1]]),
            3 => self.pause_briefly(machines[0], time),
            4 => self.pause_into_a_partition(holder, 2 * SECOND + 5 * time),
            5 => self.fail_to_start(holder),
            6 => self.partition(minority),
            _ => self.restart_behind_a_partition(minority),
        }
    }
}

#[test]
fn node_that_loses_its_links_is_not_ready_and_holds_nothing() {
    Service::start(0, 3).lose_all_links(0);
}

#[test]
fn node_that_never_had_a_link_is_not_ready_and_holds_nothing() {
    Service::start(0, 3).restart_without_links(2);
}

#[test]
fn one_broken_path_degrades_both_ends_and_moves_nothing() {
    Service::start(0, 3).cut_one_path([0, 2]);
}

#[test]
fn holder_keeps_its_state_through_a_pause_without_a_failover() {
    for size in [1, 2, 3] {
        let mut service = Service::start(0, size);
        for millis in [1400, 1800, 3000] {
            service.pause_briefly(0, Duration::from_millis(millis));
        }
    }
    Service::start(0, 1).pause_briefly(0, 600 * SECOND);
}

#[test]
fn holder_stops_after_a_pause_if_it_is_not_confirmed() {
    for size in [2, 3] {
        Service::start(0, size).pause_into_a_partition(0, 2 * SECOND);
    }
}

#[test]
fn holder_stops_after_a_pause_if_only_its_successor_is_silent() {
    let mut service = Service::start(0, 5);
    service.cluster.cut_path([0, 1], true);
    service.cluster.pause(0, 2 * SECOND);
    service.cluster.run_for(SECOND / 3);
    assert_eq!(service.cluster.holder(), None);
}

#[test]
fn holder_that_loses_contact_again_during_its_stop_starts_again() {
    let mut cluster = Cluster::new(0, 3, Duration::ZERO);
    (0..3).for_each(|machine| cluster.start(machine, Kind::Plain));
    let node = cluster.program(0).node.clone();
    let pause = cluster.spawn(0, async move {
        let mut election = node.singleton("work", SingletonConfig::default());
        election.next().await.unwrap();
        assert_eq!(election.next().await, Some(SingletonCommand::Stop));
        sleep(20 * SECOND).await;
        election.stopped();

        let stopped_at = Instant::now();
        election.next().await.unwrap();
        stopped_at.elapsed()
    });

    for _ in 0..2 {
        cluster.run_for(5 * SECOND);
        cluster.partition(&[0]);
        cluster.run_for(2 * SECOND);
        cluster.partition(&[]);
    }
    let pause = cluster.join(pause);
    assert!(pause < 3 * SECOND, "{pause:?}");
}

#[test]
fn node_whose_start_fails_leaves_the_singleton_with_its_holder() {
    Service::start(0, 3).fail_to_start(0);
}

#[test]
fn older_candidate_waits_for_the_margin_after_a_younger_holder() {
    let mut service = Service::start(0, 3);
    service.fail_to_start(0);

    // The holder cannot learn of the verdict, and runs until it has lost its contact.
    let holder = service.cluster.program(1).node.id();
    service.cluster.partition(&[1]);
    let declared_at = service.cluster.now;
    service.cluster.on(0, async move |program| {
        program.node.agent().down(&holder.name).await.unwrap();
    });
    service
        .cluster
        .run_until("the oldest runs", |cluster| cluster.holder() == Some(0));
    assert!(service.cluster.now - declared_at >= 2 * SECOND);
}

#[test]
fn minority_stops_its_items_and_both_sides_monitors_report_it() {
    Service::start(0, 3).partition(&[0]);
}

#[test]
fn nodes_that_start_behind_a_partition_form_no_second_cluster() {
    Service::start(0, 5).restart_behind_a_partition(&[3, 4]);
}

#[test]
fn only_node_with_seeds_joins_if_one_member_is_enough() {
    for members_min in [None, Some(1)] {
        let mut cluster = Cluster::new(0, 2, Duration::ZERO);
        cluster.members_min = members_min;
        cluster.start(0, Kind::Candidate);
        cluster.run_for(3 * SECOND);

        let outcome = cluster.on(0, async |program| {
            let has_joined = timeout(SECOND, program.node.joined()).await.is_ok();
            [has_joined, program.node.system().health().is_ready()]
        });
        assert_eq!(outcome, [members_min.is_some(); 2]);
        assert_eq!(cluster.holder().is_some(), members_min.is_some());

        let joined = cluster.on(0, async |program| {
            program.node.shutdown().await;
            program.node.joined().await
        });
        assert_eq!(joined.is_ok(), members_min.is_some());
    }
}

#[test]
fn work_stays_with_healthy_nodes_through_random_faults() {
    for_seeds(2, |seed| {
        let mut service = Service::start(seed, [3, 5][seed as usize % 2]);
        for _ in 0..4 {
            service.random_fault();
        }
        service.until_well();
    });
}

/// Starts a node without links beside an older one, and waits until it is cut off.
fn beside_an_elder_without_links() -> Cluster {
    let mut cluster = Cluster::new(0, 2, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    cluster.run_for(SECOND);
    cluster.stall_links(1, true);
    cluster.start(1, Kind::Plain);
    cluster.run_for(LINKS_JUDGED);
    cluster
}

#[test]
fn node_that_stops_without_a_link_has_not_joined() {
    let joined = beside_an_elder_without_links().on(1, async |program| {
        program.node.shutdown().await;
        sleep(SECOND).await;
        program.node.joined().await
    });
    assert_eq!(joined, Err(AgentCallError::Stopped));
}

#[test]
fn node_without_a_link_does_not_join_while_its_elder_is_unreachable() {
    let mut cluster = beside_an_elder_without_links();
    cluster.partition(&[1]);
    cluster.run_for(LINKS_JUDGED);
    cluster.partition(&[]);
    cluster.on(1, async |program| {
        let joined = timeout(LINKS_JUDGED, program.node.joined()).await;
        assert!(joined.is_err(), "{joined:?}");
        assert!(!program.node.system().health().is_ready());
    });
}

#[test]
fn election_in_a_busy_select_ends_with_its_node() {
    let mut cluster = Cluster::new(0, 1, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    cluster.on(0, async |program| {
        let mut election = program.node.singleton("work", SingletonConfig::default());
        let following = async {
            loop {
                match timeout(SECOND / 100, election.next()).await {
                    Ok(None) => break,
                    Ok(Some(SingletonCommand::Stop)) => election.stopped(),
                    Ok(Some(SingletonCommand::Begin(_))) | Err(_) => {}
                }
            }
        };
        let (ended, ()) = tokio::join!(timeout(30 * SECOND, following), program.node.shutdown());
        ended.unwrap();
    });
}

#[test]
fn node_without_a_link_has_joined_once_all_others_have_left() {
    for has_left in [true, false] {
        let mut cluster = Cluster::new(0, 2, Duration::ZERO);
        cluster.founds = true;
        cluster.start(0, Kind::Candidate);
        cluster.run_for(SECOND);
        cluster.stall_links(1, true);
        cluster.start(1, Kind::Candidate);
        cluster.run_for(3 * SECOND);
        assert_eq!(cluster.holder(), Some(0));

        // A node that has only gone silent may still run the singleton.
        if has_left {
            cluster.stop(0, Stop::TreeFirst);
        } else {
            cluster.kill(0);
        }
        cluster.run_for(LINKS_JUDGED);
        assert_eq!(cluster.holder(), has_left.then_some(1));
    }
}
