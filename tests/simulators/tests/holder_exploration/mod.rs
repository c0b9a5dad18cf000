//! Runs every bounded sequence of starts, stops, kills and partitions through the state machines of
//! membership and of the election, with default settings. There must never be two holders, and a
//! side with a majority of the seeds must return to service.
//!
//! A step applies to any range of neighboring machines, and is followed by each of the waits. The
//! machines carry clocks and random numbers, so no two sequences reach the same state. A model
//! checker could therefore merge none, and each sequence is simply run from the start.
//!
//! # Assumptions
//!
//! - No process is paused, and all clocks run at the same rate.
//! - A name lists every running pod, and each pod can resolve it.
//! - A firewall that rejects connections hides no start that the other side relies on refusals to
//!   exclude. See [`hides_a_start`].

mod process;
mod world;

use std::ops::Range;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use treewarden_test_support::seeds::for_seeds;
use treewarden_test_support::soak;

use self::world::{SECOND, Seeds, Step, Wait, World};

/// Shorter than any detection of a silent member.
const BRIEF: Wait = Wait::For(Duration::from_millis(100));
/// Longer than a graceful stop, and about as long as the contact lasts.
const SHORT: Wait = Wait::For(Duration::from_millis(1500));
/// Longer than a failover.
const LONG: Wait = Wait::For(Duration::from_secs(15));

/// The time after the last step in which a late verdict could still cause a second holder.
const AFTERMATH: Duration = Duration::from_secs(30);
/// The time after the last step by which the service must have returned.
const RETURN_TIME_MAX: Duration = Duration::from_secs(60);

type History = Vec<(Step, Wait)>;

#[derive(Clone, Copy, Debug)]
struct Cluster {
    machines: usize,
    /// The machines that run at first.
    running: usize,
    seeds: Seeds,
}

const fn cluster(machines: usize, running: usize, seeds: Seeds) -> Cluster {
    Cluster {
        machines,
        running,
        seeds,
    }
}

const THREE: [Cluster; 2] = [cluster(3, 3, Seeds::First(3)), cluster(3, 3, Seeds::Name)];
const LARGER: [Cluster; 7] = [
    cluster(4, 4, Seeds::First(4)),
    cluster(4, 4, Seeds::First(3)),
    cluster(4, 3, Seeds::Name),
    cluster(5, 5, Seeds::First(5)),
    cluster(5, 3, Seeds::First(5)),
    cluster(5, 5, Seeds::First(3)),
    cluster(5, 3, Seeds::Name),
];

impl Cluster {
    /// Runs a history, and returns the number of states in which it has counted the holders.
    fn run(self, history: &[(Step, Wait)]) -> Result<u64, String> {
        let mut world = World::new(self.machines, self.seeds);
        world.apply(&Step::Start(0..self.running));
        world.run(Wait::For(6 * SECOND))?;

        for (step, wait) in history {
            world.apply(step);
            world.run(*wait)?;
        }

        let deadline = world.now + RETURN_TIME_MAX;
        world.run(Wait::For(AFTERMATH))?;
        while !world.serves_if_it_can() {
            if world.now >= deadline {
                return Err("a majority of the seeds does not serve".to_owned());
            }
            world.run(Wait::For(SECOND))?;
        }
        Ok(world.states)
    }

    /// Returns the steps that are possible after a history.
    fn steps_after(self, history: &[(Step, Wait)]) -> Vec<Step> {
        let mut is_running = Vec::from_iter((0..self.machines).map(|one| one < self.running));
        let mut partition = &Step::Heal;
        for (step, _) in history {
            match step {
                Step::Start(range) => is_running[range.clone()].fill(true),
                Step::Stop(range) | Step::Kill(range) => is_running[range.clone()].fill(false),
                Step::Restart(_) => {}
                Step::Cut(_) | Step::Reject(_) | Step::Heal => partition = step,
            }
        }

        let mut steps = vec![Step::Heal];
        for range in ranges(self.machines) {
            let machines = &is_running[range.clone()];
            if !machines.contains(&false) {
                steps.extend([Step::Stop, Step::Kill, Step::Restart].map(|to| to(range.clone())));
            } else if !machines.contains(&true) {
                steps.push(Step::Start(range.clone()));
            }

            // A range at the end is the other side of one at the start.
            if range.end < self.machines {
                steps.extend([Step::Cut, Step::Reject].map(|to| to(range.clone())));
            }
        }
        steps.retain(|step| step != partition);
        steps
    }

    /// Returns all histories of one to `length` steps, with one of the `waits` between two steps.
    fn histories(self, length: usize, waits: &[Wait]) -> Vec<History> {
        let mut all = Vec::new();
        let mut prefixes = vec![History::new()];
        for _ in 0..length {
            let extended = prefixes.iter().flat_map(|prefix| {
                let steps = self.steps_after(prefix).into_iter();
                steps.map(move |step| [&prefix[..], &[(step, BRIEF)]].concat())
            });
            let extended = Vec::from_iter(extended.filter(|history| !hides_a_start(self, history)));

            let with_wait = |history: &History, wait: Wait| {
                let mut history = history.clone();
                history.last_mut().unwrap().1 = wait;
                history
            };
            prefixes = extended
                .iter()
                .flat_map(|history| waits.iter().map(|wait| with_wait(history, *wait)))
                .collect();
            all.extend(extended);
        }
        all
    }

    fn explore(self, length: usize, waits: &[Wait]) {
        const SHARES: usize = 8;
        let histories = self.histories(length, waits);
        let states = AtomicU64::new(0);
        let faults = Mutex::new(Vec::new());
        for_seeds(SHARES as u64, |share| {
            for history in histories.iter().skip(share as usize).step_by(SHARES) {
                match self.run(history) {
                    Ok(count) => drop(states.fetch_add(count, Ordering::Relaxed)),
                    Err(fault) => faults.lock().unwrap().push(format!("{history:?}: {fault}")),
                }
            }
        });

        let count = histories.len();
        println!("{self:?}, {length} steps: {count} histories, {states:?} states");
        let mut faults = faults.into_inner().unwrap();
        faults.sort_by_key(String::len);
        let shown = faults[..faults.len().min(12)].join("\n");
        assert!(faults.is_empty(), "{} of {count}:\n{shown}", faults.len());
    }
}

fn ranges(machines: usize) -> impl Iterator<Item = Range<usize>> {
    (0..machines).flat_map(move |start| (start + 1..=machines).map(move |end| start..end))
}

/// Returns whether a firewall rejects connections while seeds start that the cluster takes for
/// stopped: a majority of fixed seeds after their graceful stop, or pods at new addresses.
fn hides_a_start(cluster: Cluster, history: &History) -> bool {
    let steps = || history.iter().map(|(step, _)| step);
    let has_firewall = steps().any(|step| matches!(step, Step::Reject(_)));
    let has_start = steps().any(|step| matches!(step, Step::Start(_) | Step::Restart(_)));
    let relies_on_refusals = match cluster.seeds {
        Seeds::First(count) => {
            let has_stopped = |seed: &usize| {
                let stops = |step: &Step| matches!(step, Step::Stop(range) if range.contains(seed));
                *seed >= cluster.running || steps().any(stops)
            };
            (0..count).filter(has_stopped).count() * 2 >= count
        }
        Seeds::Name => true,
    };
    has_firewall && has_start && relies_on_refusals
}

#[test]
fn three_nodes_have_one_holder_and_return_in_every_history() {
    for cluster in THREE {
        if soak(false, true) {
            cluster.explore(2, &[BRIEF, SHORT, LONG, Wait::Verdict]);
            cluster.explore(3, &[SHORT, LONG]);
        } else {
            cluster.explore(2, &[SHORT]);
        }
    }
}

#[test]
fn larger_clusters_have_one_holder_and_return_in_every_history() {
    for cluster in LARGER {
        cluster.explore(soak(1, 2), &[SHORT, LONG]);
    }
}

#[test]
fn restart_of_all_seeds_founds_no_second_cluster() {
    let cluster = cluster(5, 5, Seeds::First(3));
    for wait in [SHORT, LONG] {
        let [stop, start] = [Step::Stop(0..3), Step::Start(0..3)].map(|step| (step, wait));
        cluster.run(&[stop.clone(), start.clone()]).unwrap();
        cluster
            .run(&[stop, (Step::Cut(0..3), BRIEF), start])
            .unwrap();
    }
}

#[test]
fn node_that_returns_beside_a_partition_makes_no_second_holder() {
    for seeds in [
        Seeds::First(1),
        Seeds::First(2),
        Seeds::First(3),
        Seeds::Name,
    ] {
        let history = [
            (Step::Stop(1..2), LONG),
            (Step::Cut(0..1), BRIEF),
            (Step::Start(1..2), LONG),
        ];
        cluster(3, 3, seeds).run(&history).unwrap();
    }
}

#[test]
fn minority_that_starts_behind_a_partition_founds_no_cluster() {
    for partition in [Step::Cut, Step::Reject] {
        let history = [(partition(0..3), BRIEF), (Step::Start(3..5), LONG)];
        cluster(5, 3, Seeds::First(5)).run(&history).unwrap();
    }
}

#[test]
fn cluster_returns_after_two_of_three_pods_are_replaced() {
    for seconds in 0..=20 {
        let wait = Wait::For(seconds * SECOND);
        let history = [(Step::Kill(0..2), wait), (Step::Start(0..2), BRIEF)];
        cluster(3, 3, Seeds::Name).run(&history).unwrap();
    }
}

#[test]
fn voter_that_misses_a_verdict_gives_the_old_holder_no_contact() {
    for millis in (100..2000).step_by(100) {
        let history = [
            (Step::Reject(0..1), Wait::Verdict),
            (Step::Cut(0..2), Wait::For(Duration::from_millis(millis))),
            (Step::Cut(0..1), BRIEF),
        ];
        let mirrored = [
            history[0].clone(),
            (Step::Cut(1..2), history[1].1),
            history[2].clone(),
        ];
        for history in [history, mirrored] {
            cluster(3, 3, Seeds::First(3)).run(&history).unwrap();
        }
    }
}
