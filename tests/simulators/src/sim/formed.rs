//! Helpers for tests that start from a cluster that has already formed.

use std::time::Duration;

use treewarden_cluster::membership::{Config, Event, Machine, MemberInfo};
use treewarden_cluster::partition::PartitionPolicy;

use super::process::Process;
use super::trace::Entry;
use super::truth::differences;
use super::{Fault, Latency, Network, World, WorldConfig, keep_majority};

const MS: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);

/// Creates a partition policy from `stable_after` and the number of nodes.
pub type Policy = fn(Duration, usize) -> Box<dyn PartitionPolicy>;

/// Returns a cluster with the `Config::local` settings, in which all nodes know each other.
pub fn formed(nodes: usize, seed: u64) -> World {
    formed_with(Config::local(), nodes, seed)
}

/// Like `formed`, with other settings.
pub fn formed_with(membership: Config, nodes: usize, seed: u64) -> World {
    form(membership, SECOND, keep_majority, nodes, seed)
}

/// Like [`formed`], but the partition policy waits a day before it downs a member.
pub fn formed_without_downing(nodes: usize, seed: u64) -> World {
    let day = SECOND * 24 * 3600;
    form(Config::local(), day, keep_majority, nodes, seed)
}

/// Like [`formed`], with another partition policy.
pub fn formed_under(policy: Policy, nodes: usize, seed: u64) -> World {
    form(Config::local(), SECOND, policy, nodes, seed)
}

fn form(
    membership: Config,
    stable_after: Duration,
    policy: Policy,
    nodes: usize,
    seed: u64,
) -> World {
    let config = WorldConfig {
        membership,
        stable_after,
        policy,
        nodes,
        seeds: 2,
        check_every: if nodes > 20 { 50 } else { 1 },
        trace: true,
    };
    let mut world = World::new(
        config,
        Network::new(Latency {
            least: MS / 10,
            tail_mean: MS / 5,
        }),
        seed,
    );
    for node in 0..nodes {
        world.schedule(SECOND, Fault::Start(node));
    }
    run_until_true(&mut world, SECOND * 10);
    world
}

/// Runs until every node's view is correct, and returns the elapsed time. Panics if that takes
/// longer than `limit`.
pub fn run_until_true(world: &mut World, limit: Duration) -> Duration {
    let start = world.now();
    loop {
        run_for(world, MS * 50);
        let found = differences(&world.processes);
        if found.is_empty() {
            return world.now() - start;
        }
        assert!(
            world.now() - start < limit,
            "after {limit:?}: {found:#?}\n{}",
            world.trace
        );
    }
}

/// Runs for `span`. Panics with the trace if an invariant is violated.
pub fn run_for(world: &mut World, span: Duration) {
    let end = world.now() + span;
    if let Err(broken) = world.run_until(end) {
        panic!("{}\n{broken}", world.trace);
    }
}

/// Returns the node and the delay after `since` for each emitted event that `select` accepts.
pub fn told(
    world: &World,
    since: Duration,
    select: impl Fn(&Event) -> bool,
) -> Vec<(usize, Duration)> {
    let matching = world
        .trace
        .entries()
        .iter()
        .filter_map(|(at, entry)| match entry {
            Entry::Told { node, event } if *at >= since && select(event) => {
                Some((*node, *at - since))
            }
            _ => None,
        });
    matching.collect()
}

/// Returns whether the event reports a member as unreachable.
pub fn accused(event: &Event) -> bool {
    matches!(event, Event::MemberUnreachable { .. })
}

impl World {
    /// Gives all running members full knowledge of each other, without sending packets.
    pub fn introduce_all(&mut self) {
        let alive = self.processes.iter().filter_map(Process::alive);
        let infos: Vec<MemberInfo> = alive.map(Machine::own_info).collect();
        for node in 0..self.processes.len() {
            self.ask(node, |machine, now| machine.take_over(now, &infos));
        }
    }

    /// Posts a notice whose payload is the number of earlier notices.
    pub(super) fn post(&mut self, node: usize, name: &str) {
        let payload = self.truth.posted.len().to_le_bytes();
        let posted = self.ask(node, |machine, now| {
            let number = machine.post(now, name, &payload);
            (machine.id().clone(), number)
        });
        // A node rejects the post if it is down or rate limited.
        if let Some((origin, Ok(number))) = posted {
            self.truth.posted.insert((origin, number), payload.into());
        }
    }
}
