//! Tests partition policies in the simulated network for split brains, in which two sides act as
//! the majority at the same time.
//!
//! `TREEWARDEN_SEED=N` runs one history. `TREEWARDEN_SEEDS=N` sets the number of histories (default
//! 10).

use std::collections::BTreeSet;
use std::time::Duration;

use treewarden_cluster::membership::{DownReason, Event, Machine, Rng, State};
use treewarden_cluster::partition::{
    DownAfter, DownAll, KeepMajority, KeepOldest, PartitionPolicy, StaticQuorum,
};
use treewarden_test_simulators::sim::formed::{
    Policy, formed_under, run_for, run_until_true, told,
};
use treewarden_test_simulators::sim::{Fault, Scenario, World, keep_majority};
use treewarden_test_support::soak;

const MS: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);
/// The time in which all sides of a partition decide, and downed nodes rejoin if they can.
const SETTLING: Duration = Duration::from_secs(20);

fn static_quorum(stable_after: Duration, nodes: usize) -> Box<dyn PartitionPolicy> {
    Box::new(StaticQuorum::new(nodes / 2 + 1, stable_after))
}

fn keep_oldest(stable_after: Duration, _nodes: usize) -> Box<dyn PartitionPolicy> {
    Box::new(KeepOldest::new(stable_after))
}

/// Returns the number of histories, and the first split brain of each history that has one.
fn two_majorities(policy: Policy) -> (u64, Vec<String>) {
    let seeds = treewarden_test_support::seeds::seeds(soak(10, 100));
    let count = seeds.end - seeds.start;
    let mut found = Vec::new();
    for seed in seeds {
        let scenario = Scenario::from_seed(seed);
        let both = scenario
            .two_majorities(policy)
            .unwrap_or_else(|report| panic!("{report}"));
        if let Some((at, one, other)) = both.first() {
            let nodes = scenario.nodes();
            found.push(format!(
                "seed {seed} ({nodes} nodes): at {at:?} {one} and {other} have each declared the other down"
            ));
        }
    }
    (count, found)
}

#[test]
fn static_quorum_never_has_a_split_brain() {
    let (_, found) = two_majorities(static_quorum);
    assert!(found.is_empty(), "{}", found.join("\n"));
}

/// This policy is documented as best effort, so split brains only have to be rare.
#[test]
fn keep_majority_rarely_has_a_split_brain() {
    let (count, found) = two_majorities(keep_majority);
    println!("{} of {count} histories\n{}", found.len(), found.join("\n"));
    assert!(found.len() as u64 * 50 <= count, "{}", found.join("\n"));
}

#[test]
fn keep_oldest_rarely_has_a_split_brain() {
    let (count, found) = two_majorities(keep_oldest);
    println!("{} of {count} histories\n{}", found.len(), found.join("\n"));
    assert!(found.len() as u64 * 50 <= count, "{}", found.join("\n"));
}

/// Replaces the current partition with one in which each node is on the side `sides[node]`. Returns
/// the sides that have a node in touch once the cluster has settled.
fn shift(world: &mut World, sides: &[usize]) -> BTreeSet<usize> {
    let nodes = 0..sides.len();
    let links = nodes
        .clone()
        .flat_map(|from| nodes.clone().map(move |to| (from, to)));
    let cut = links.filter(|(from, to)| sides[*from] != sides[*to]);
    world.commit(Fault::Heal);
    world.commit(Fault::Cut(cut.collect()));
    run_for(world, SETTLING);

    // The first check sends the pings whose responses the second one counts.
    let check = |machine: &mut Machine, now| machine.is_in_touch(now, SECOND);
    for node in nodes.clone() {
        world.ask(node, check);
    }
    run_for(world, SECOND / 4);
    let in_touch = nodes.filter(|node| world.ask(*node, check) == Some(true));
    in_touch.map(|node| sides[node]).collect()
}

fn heal(world: &mut World) {
    world.commit(Fault::Heal);
    run_until_true(world, SECOND * 60);
}

#[test]
fn at_most_one_side_is_in_touch_while_partitions_shift() {
    for seed in treewarden_test_support::seeds::seeds(soak(15, 150)) {
        let mut rng = Rng::new(seed);
        let nodes = 3 + rng.below(7);
        let policy: Policy = [keep_majority, static_quorum, keep_oldest][rng.below(3)];
        let mut world = formed_under(policy, nodes, seed);

        let mut sides = vec![0; nodes];
        for _ in 0..5 {
            for side in &mut sides {
                if rng.chance(0.4) {
                    *side = [0, 1, 1, 2][rng.below(4)];
                }
            }
            let in_touch = shift(&mut world, &sides);
            assert!(
                in_touch.len() <= 1,
                "{}\nseed {seed}: {sides:?}",
                world.trace
            );
        }
        heal(&mut world);
    }
}

/// Checks which sides run in a static partition, and that all nodes merge after the heal. The nodes
/// are ordered by age, and the first three have the role `voter`.
fn assert_running(policy: Policy, sides_by_age: &[usize], expected: &[usize]) {
    for seed in 0..soak(2, 20) {
        let mut world = formed_under(policy, sides_by_age.len(), seed);
        let mut by_age: Vec<_> = (0..sides_by_age.len()).collect();
        by_age.sort_by_key(|node| world.processes[*node].alive().unwrap().id().boot);
        for node in &by_age[..3] {
            world.ask(*node, |machine, now| {
                let mut metadata = machine.record().metadata.clone();
                metadata.roles = ["voter".into()].into();
                machine.set_metadata(now, metadata).unwrap();
            });
        }
        run_for(&mut world, SECOND * 2);

        let mut sides = vec![0; by_age.len()];
        for (node, side) in by_age.iter().zip(sides_by_age) {
            sides[*node] = *side;
        }
        let running = Vec::from_iter(shift(&mut world, &sides));
        assert_eq!(running, expected, "seed {seed}: {sides_by_age:?}");
        heal(&mut world);
    }
}

#[test]
fn majority_stays_down_while_the_oldest_side_continues() {
    assert_running(keep_oldest, &[0, 0, 1, 1, 1], &[0]);
    assert_running(keep_oldest, &[0, 0, 1, 1, 1, 1, 1, 1, 1], &[0]);
    assert_running(keep_oldest, &[0, 1, 1, 1, 1], &[1]);

    let even_if_alone: Policy = |after, _| Box::new(KeepOldest::new(after).even_if_alone());
    assert_running(even_if_alone, &[0, 1, 1], &[0]);
}

#[test]
fn majority_stays_down_while_the_side_with_the_role_continues() {
    let policies: [Policy; 3] = [
        |after, _| Box::new(KeepMajority::new(after).role("voter")),
        |after, _| Box::new(StaticQuorum::new(2, after).role("voter")),
        |after, _| Box::new(KeepOldest::new(after).role("voter")),
    ];
    for policy in policies {
        assert_running(policy, &[0, 0, 1, 1, 1], &[0]);
    }
}

#[test]
fn majority_revives_if_the_policy_downs_all_sides() {
    let policies: [Policy; 2] = [
        |after, _| Box::new(DownAll::new(after)),
        |after, nodes| Box::new(StaticQuorum::new(nodes - 1, after)),
    ];
    for policy in policies {
        assert_running(policy, &[0, 0, 1, 1, 1], &[1]);
    }
}

#[test]
fn downed_members_revive_once_the_policy_would_keep_them() {
    for policy in [keep_majority, static_quorum, keep_oldest] {
        let mut world = formed_under(policy, 5, 1);
        assert_eq!(shift(&mut world, &[0, 1, 2, 3, 4]), [].into());
        assert_eq!(shift(&mut world, &[0, 0, 0, 0, 1]), [0].into());
        heal(&mut world);
    }
}

#[test]
fn member_that_moves_to_the_losing_side_does_not_revive_it() {
    let directly = [[0, 0, 0, 1, 1], [0, 0, 1, 1, 1]];
    let after_going_down = [[0, 0, 0, 1, 1], [0, 0, 2, 1, 1], [0, 0, 1, 1, 1]];
    for policy in [keep_majority, static_quorum] {
        for history in [&directly[..], &after_going_down] {
            let mut world = formed_under(policy, 5, 1);
            for sides in history {
                assert_eq!(shift(&mut world, sides), [0].into(), "{history:?}");
            }
            heal(&mut world);
        }
    }
}

#[test]
fn member_that_restarts_on_the_losing_side_does_not_revive_it() {
    let mut world = formed_under(keep_majority, 5, 1);
    shift(&mut world, &[0, 0, 0, 1, 1]);
    world.commit(Fault::Crash(2));
    world.commit(Fault::Start(2));
    shift(&mut world, &[0, 0, 1, 1, 1]);
    for node in [3, 4] {
        assert_ne!(world.processes[node].alive().unwrap().state(), State::Alive);
    }
    heal(&mut world);
}

#[test]
fn restart_of_one_of_two_members_revives_the_other() {
    let mut world = formed_under(keep_majority, 2, 1);
    world.commit(Fault::Crash(0));
    assert_eq!(shift(&mut world, &[0, 0]), [].into());
    world.commit(Fault::Start(0));
    heal(&mut world);
}

#[test]
fn sides_that_have_declared_each_other_down_merge_again() {
    let down_after: Policy = |stable_after, _| Box::new(DownAfter::new(stable_after));
    for seed in 0..soak(4, 20) {
        for sides in [&[0, 1][..], &[0, 1, 2], &[0, 0, 1, 1, 1]] {
            let mut world = formed_under(down_after, sides.len(), seed);
            assert!(shift(&mut world, sides).len() > 1);
            heal(&mut world);
        }
    }
}

#[test]
fn group_that_moves_to_the_losing_side_does_not_revive_it() {
    let mut world = formed_under(keep_majority, 21, 1);
    for first_lost in [11, 6] {
        let sides: Vec<_> = (0..21)
            .map(|node| usize::from(node >= first_lost))
            .collect();
        assert_eq!(shift(&mut world, &sides), [0].into());
    }
    heal(&mut world);
}

#[test]
fn members_that_go_down_in_turn_keep_each_other_in_their_view() {
    for seed in 0..soak(4, 20) {
        let mut world = formed_under(keep_majority, 9, seed);
        assert_eq!(shift(&mut world, &[0, 0, 0, 0, 0, 1, 1, 1, 1]), [0].into());

        let down_all: Policy = |stable_after, _| Box::new(DownAll::new(stable_after));
        let mut world = formed_under(down_all, 5, seed);
        world.commit(Fault::Crash(4));
        run_until_true(&mut world, SECOND * 60);
    }
}

#[test]
fn restart_of_two_nodes_revives_those_outside_the_latest_view() {
    let mut world = formed_under(keep_majority, 5, 1);
    shift(&mut world, &[0, 0, 0, 1, 1]);
    world.commit(Fault::Crash(0));
    world.commit(Fault::Crash(2));
    assert_eq!(shift(&mut world, &[0; 5]), [].into());
    let survivor = world.processes[1].alive().unwrap();
    assert_ne!(survivor.state(), State::Alive);

    for node in [1, 3] {
        world.commit(Fault::Crash(node));
        world.commit(Fault::Start(node));
    }
    heal(&mut world);
}

/// Returns the first member that declares another one down in the next seconds, and its delay. A
/// second world with the same history reaches that verdict at the same time.
fn first_verdict(mut world: World) -> (usize, Duration) {
    let since = world.now();
    run_for(&mut world, SECOND * 10);
    let is_verdict = |event: &Event| match event {
        Event::MemberDown {
            id,
            reason,
            decider,
        } => *reason == DownReason::Policy && *decider != id.name,
        _ => false,
    };
    told(&world, since, is_verdict)[0]
}

/// Splits a cluster into the smallest majority and the rest. A member of the majority takes the
/// sides of `route` in turn, starting at most `leads.end` and at least `leads.start` before the
/// verdict. Side 0 is the majority, and side 1 the rest.
fn assert_one_side_runs_after_a_move(route: &[usize], leads: std::ops::Range<Duration>) {
    for seed in treewarden_test_support::seeds::seeds(soak(12, 150)) {
        let mut rng = Rng::new(seed);
        let nodes = [5, 5, 7, 9][rng.below(4)];
        let policy: Policy = [keep_majority, static_quorum][rng.below(2)];
        let (winners, losers): (Vec<_>, Vec<_>) = (0..nodes).partition(|node| *node <= nodes / 2);

        // Without this link, the mover lacks a vote, and cannot reach the verdict on its own.
        let mover = nodes / 2;
        let lacks_link = rng.chance(0.75);
        let split = || {
            let mut world = formed_under(policy, nodes, seed);
            world.commit(Fault::split(&winners, &losers));
            if lacks_link {
                world.commit(Fault::split(&[mover], &[0]));
            }
            world
        };

        // Short leads, of less than a round trip, are as likely as long ones.
        let (_, verdict_after) = first_verdict(split());
        let lead = leads.start + rng.duration_below(leads.end - leads.start) / (1 << rng.below(14));
        let mut world = split();
        run_for(&mut world, verdict_after - lead);

        let mut sides: Vec<_> = (0..nodes).map(|node| usize::from(node > mover)).collect();
        for side in route {
            sides[mover] = *side;
            let in_touch = shift(&mut world, &sides);
            assert!(
                in_touch.len() <= 1,
                "{}\nseed {seed}: {sides:?}, {lead:?} before the verdict",
                world.trace
            );
        }
        heal(&mut world);
    }
}

#[test]
fn voter_that_misses_the_verdict_does_not_revive_the_losers() {
    assert_one_side_runs_after_a_move(&[2, 1], Duration::from_nanos(1)..MS * 500);
}

/// The losers may still be up. The shortest lead is the duration of a ballot.
#[test]
fn member_that_moves_before_the_verdict_counts_for_one_side() {
    assert_one_side_runs_after_a_move(&[1], MS * 10..MS * 500);
}

#[test]
fn member_that_misses_a_refutation_declares_no_member_down() {
    for seed in treewarden_test_support::seeds::seeds(soak(12, 150)) {
        let mut rng = Rng::new(seed);
        let nodes = 5 + rng.below(8);
        let policy: Policy = [keep_majority, static_quorum, keep_oldest][rng.below(3)];
        let lost = nodes - 1;
        let all_but = |node| Vec::from_iter((0..nodes).filter(|other| *other != node));
        let paused = || {
            let mut world = formed_under(policy, nodes, seed);
            world.commit(Fault::Stop(lost));
            world
        };

        // The first decider misses the recovery, and is back soon after its verdict was due.
        let (decider, verdict_after) = first_verdict(paused());
        let mut world = paused();
        let id = world.processes[lost].alive().unwrap().id().clone();
        let lead = MS * 200 + rng.duration_below(MS * 200);
        run_for(&mut world, verdict_after - lead);
        world.commit(Fault::split(&[decider], &all_but(decider)));
        world.commit(Fault::Continue(lost));
        run_for(&mut world, lead + MS * 20);

        heal(&mut world);
        let recovered = world.processes[lost].alive().unwrap();
        assert_eq!(*recovered.id(), id, "{}\nseed {seed}", world.trace);
    }
}
