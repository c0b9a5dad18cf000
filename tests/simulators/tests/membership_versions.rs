//! Tests clusters with two protocol versions. An old node is a state machine that is pinned to the
//! first version. Like an old build, it rejects packets of later versions.

use std::time::Duration;

use treewarden_cluster::membership::Config;
use treewarden_cluster::membership::wire::{VERSION_MAX, VERSION_MIN};
use treewarden_test_simulators::sim::formed::{
    accused, formed_with, run_for, run_until_true, told,
};
use treewarden_test_simulators::sim::trace::Entry;
use treewarden_test_simulators::sim::{Fault, World};
use treewarden_test_support::soak;

const MS: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);
const NODES: usize = 7;

/// Returns a cluster of old nodes.
fn old_ones(seed: u64) -> World {
    let config = Config {
        wire_version_max: VERSION_MIN,
        ..Config::local()
    };
    formed_with(config, NODES, seed)
}

/// Makes a node leave, and restarts it with another protocol version.
fn exchange(world: &mut World, node: usize, version: u8) {
    world.commit(Fault::Leave(node));
    run_for(world, SECOND);
    restart(world, node, version);
}

/// Kills a node, and immediately restarts it with another protocol version.
fn kill_and_exchange(world: &mut World, node: usize, version: u8) {
    world.commit(Fault::Crash(node));
    run_for(world, MS * 50);
    restart(world, node, version);
}

fn restart(world: &mut World, node: usize, version: u8) {
    world.commit(Fault::Install(node, version));
    world.commit(Fault::Start(node));
    run_until_true(world, SECOND * 5);
}

/// Returns how many packets each node has rejected, in total and because of their version.
fn refused(world: &World) -> Vec<(u64, u64)> {
    let alive = world.processes.iter().filter_map(|node| node.alive());
    alive
        .map(|machine| {
            let stats = machine.stats();
            (stats.packets_refused, stats.versions_refused)
        })
        .collect()
}

/// Returns the sorted nodes that have received a notice since `since`.
fn hearers(world: &World, since: Duration) -> Vec<usize> {
    let heard = world.trace.entries().iter().filter(|(at, _)| *at >= since);
    let mut nodes: Vec<usize> = heard
        .filter_map(|(_, entry)| match entry {
            Entry::Heard { node, .. } => Some(*node),
            _ => None,
        })
        .collect();
    nodes.sort_unstable();
    nodes
}

fn post(world: &mut World, node: usize) -> Vec<usize> {
    let since = world.now();
    world.commit(Fault::Post(node, ""));
    run_for(world, SECOND * 2);
    hearers(world, since)
}

#[test]
fn rolling_upgrade_and_one_rollback_reject_no_packets() {
    for seed in 0..soak(4, 20) {
        let mut world = old_ones(seed);
        for node in 0..NODES {
            exchange(&mut world, node, VERSION_MAX);
            let expected: Vec<usize> = (0..node).collect();
            assert_eq!(
                post(&mut world, node),
                expected,
                "seed {seed}: the new ones alone hear a notice\n{}",
                world.trace
            );
        }
        exchange(&mut world, 3, VERSION_MIN);
        assert_eq!(post(&mut world, 0), [1, 2, 4, 5, 6], "seed {seed}");
        run_for(&mut world, SECOND * 5);
        assert_eq!(
            told(&world, Duration::ZERO, accused),
            [],
            "seed {seed}: nobody is accused\n{}",
            world.trace
        );
        assert_eq!(refused(&world), [(0, 0); NODES], "seed {seed}");
    }
}

#[test]
fn version_change_after_a_crash_loses_packets_only_briefly() {
    for seed in 0..soak(4, 20) {
        let mut world = old_ones(seed);
        for node in 0..NODES {
            kill_and_exchange(&mut world, node, VERSION_MAX);
        }
        assert_eq!(
            refused(&world),
            [(0, 0); NODES],
            "seed {seed}: on the way up"
        );
        // The others keep sending the new version until they learn of the downgrade.
        kill_and_exchange(&mut world, 3, VERSION_MIN);
        let lost = refused(&world);
        run_for(&mut world, SECOND * 10);
        assert_eq!(refused(&world), lost, "seed {seed}: and then no more");
        for (node, (all, by_version)) in lost.into_iter().enumerate() {
            assert_eq!(all, by_version, "seed {seed}: n{node}");
            assert!(by_version == 0 || node == 3, "seed {seed}: n{node}");
            assert!(by_version < 20, "seed {seed}: {by_version}");
        }
        assert_eq!(told(&world, Duration::ZERO, accused), [], "seed {seed}");
    }
}

#[test]
fn downed_nodes_find_a_node_that_restarted_with_an_older_version() {
    let mut tried = 0;
    for seed in 0..soak(2, 10) {
        let mut world = formed_with(Config::local(), 4, seed);
        world.commit(Fault::Crash(0));
        world.commit(Fault::Crash(1));
        run_for(&mut world, SECOND * 10);
        let downed = [2, 3].map(|node: usize| {
            let machine = world.processes[node].alive();
            machine.is_some_and(|machine| machine.state().is_down())
        });
        // The half without the oldest member downs itself, unless the crashes were detected so far
        // apart that it had a majority each time.
        if downed != [true; 2] {
            continue;
        }
        tried += 1;
        // The restarted node knows none of the others, so they must contact it.
        world.commit(Fault::Install(0, VERSION_MIN));
        world.commit(Fault::Start(0));
        run_until_true(&mut world, SECOND * 10);
    }
    assert!(tried > 0);
}

#[test]
fn a_mixed_cluster_finds_a_crash_and_heals_after_a_partition() {
    for seed in 0..soak(2, 10) {
        let mut world = old_ones(seed);
        for node in [1, 3, 5] {
            exchange(&mut world, node, VERSION_MAX);
        }
        let killed_at = world.now();
        world.commit(Fault::Crash(6));
        run_for(&mut world, SECOND * 4);
        let found = told(&world, killed_at, accused);
        assert_eq!(found.len(), NODES - 1, "seed {seed}\n{}", world.trace);
        world.commit(Fault::split(&[0, 1], &[2, 3, 4, 5]));
        run_for(&mut world, SECOND * 10);
        world.commit(Fault::Heal);
        run_until_true(&mut world, SECOND * 10);
        assert_eq!(post(&mut world, 1), [3, 5], "seed {seed}");
        let no_version = refused(&world)
            .into_iter()
            .all(|(_, versions)| versions == 0);
        assert!(no_version, "seed {seed}");
    }
}
