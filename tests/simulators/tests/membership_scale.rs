//! Simulates 1,000 members in the nightly run, and 300 otherwise. They start with a converged view,
//! so a few simulated seconds are enough.

use std::collections::BTreeSet;
use std::time::Duration;

use treewarden_cluster::membership::{Config, Event};
use treewarden_test_simulators::sim::formed::{run_for, told};
use treewarden_test_simulators::sim::{Fault, Latency, Network, World, WorldConfig, keep_majority};
use treewarden_test_support::soak;

const SECOND: Duration = Duration::from_secs(1);

#[test]
fn large_cluster_spreads_crash_and_notice_without_false_positives() {
    let nodes = soak(300, 1000);
    let config = WorldConfig {
        membership: Config::lan(),
        stable_after: SECOND * 30,
        policy: keep_majority,
        nodes,
        seeds: 1,
        check_every: 101,
        trace: true,
    };
    let latency = Latency {
        least: Duration::from_micros(200),
        tail_mean: Duration::from_micros(800),
    };
    let mut world = World::new(config, Network::new(latency), 1);
    for node in 0..nodes {
        world.commit(Fault::Start(node));
    }
    world.introduce_all();
    run_for(&mut world, SECOND * 2);
    let digests: BTreeSet<u64> = world
        .processes
        .iter()
        .filter_map(|node| node.alive())
        .map(|machine| machine.digest())
        .collect();
    assert_eq!(digests.len(), 1, "all have the same view");

    let killed_at = world.now();
    world.commit(Fault::Crash(150));
    world.commit(Fault::Post(3, "scale"));
    run_for(&mut world, SECOND * 20);
    let lost = told(
        &world,
        killed_at,
        |event| matches!(event, Event::MemberUnreachable { id, .. } if id.name.as_str() == "n150"),
    );
    let knows: BTreeSet<usize> = lost.iter().map(|(node, _)| *node).collect();
    assert_eq!(knows.len(), nodes - 1, "all know of the crash");
    let wronged = told(
        &world,
        Duration::ZERO,
        |event| matches!(event, Event::MemberUnreachable { id, .. } if id.name.as_str() != "n150"),
    );
    assert_eq!(wronged, []);
    let heard: u64 = world
        .processes
        .iter()
        .filter_map(|node| node.alive())
        .map(|machine| machine.stats().notices_arrived)
        .sum();
    assert_eq!(
        heard,
        nodes as u64 - 2,
        "all but its origin and the dead one heard the notice"
    );
    println!(
        "the first knows after {:?}, the last after {:?}; {} steps",
        lost[0].1,
        lost[lost.len() - 1].1,
        world.steps()
    );
}
