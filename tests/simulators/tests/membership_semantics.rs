//! Tests each guarantee of the membership layer in the simulated network, mostly with several
//! seeds.

use std::time::Duration;

use treewarden_cluster::membership::{
    BootUid, Config, DownReason, Event, Identity, Machine, MemberInfo, Metadata, NodeId, NodeName,
    State,
};
use treewarden_test_simulators::sim::formed::{
    accused, formed, formed_with, run_for, run_until_true, told,
};
use treewarden_test_simulators::sim::truth::differences;
use treewarden_test_simulators::sim::{Fault, World, keep_majority};
use treewarden_test_support::soak;

const MS: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);

#[test]
fn a_member_that_no_datagram_reaches_is_not_accused_and_stays_informed() {
    for seed in 0..soak(4, 20) {
        let mut world = formed(5, seed);
        let blocked_at = world.now();
        world.commit(Fault::BlockDatagrams(3));
        run_for(&mut world, SECOND * 10);
        world.commit(Fault::ChangeMetadata(1));
        world.commit(Fault::ChangeMetadata(3));
        run_for(&mut world, SECOND * 10);
        let of = |node: usize, select: fn(&Event) -> bool| {
            let told = told(&world, blocked_at, select);
            told.iter().filter(|(by, _)| *by == node).count()
        };
        assert_eq!(
            told(&world, blocked_at, accused),
            [],
            "seed {seed}\n{}",
            world.trace
        );
        for node in 0..5 {
            let noticed = of(node, |event| {
                matches!(event, Event::AnsweredByStreamAlone { .. })
            });
            assert!(noticed > 0, "seed {seed}: n{node} did not tell");
        }
        assert_eq!(
            differences(&world.processes),
            Vec::<String>::new(),
            "seed {seed}: news travel all the same"
        );
    }
}

#[test]
fn member_that_no_datagram_reaches_is_in_touch() {
    let mut world = formed(9, 1);
    world.commit(Fault::BlockDatagrams(3));
    run_for(&mut world, SECOND * 10);

    let mut check = || {
        run_for(&mut world, MS * 50);
        world.ask(3, |machine, now| machine.is_in_touch(now, MS * 300))
    };
    check();
    assert!((0..100).all(|_| check() == Some(true)));
}

#[test]
fn stream_fallback_tells_blocked_datagrams_from_a_crash() {
    for (fallback, accusations) in [(true, false), (false, true)] {
        let mut config = Config::local();
        config.stream_fallback = fallback;
        let mut world = formed_with(config, 5, 0);
        let blocked_at = world.now();
        world.commit(Fault::BlockDatagrams(3));
        run_for(&mut world, SECOND * 10);
        let found = told(&world, blocked_at, accused);
        assert_eq!(!found.is_empty(), accusations, "fallback {fallback}");
        let killed_at = world.now();
        world.commit(Fault::Crash(3));
        world.commit(Fault::Crash(4));
        run_for(&mut world, SECOND * 3);
        let lost = told(
            &world,
            killed_at,
            |event| matches!(event, Event::MemberUnreachable { id, .. } if id.name.as_str() == "n4"),
        );
        assert!(lost.len() >= 3, "fallback {fallback}: {lost:?}");
    }
}

#[test]
fn a_killed_process_is_found_within_a_second_with_local_settings() {
    let mut times = Vec::new();
    for seed in 0..200 {
        let mut world = formed(3, seed);
        run_for(&mut world, MS * (seed as u32 % 300));
        let killed_at = world.now();
        world.commit(Fault::Crash(2));
        run_for(&mut world, SECOND * 3);
        let found = told(&world, killed_at, accused);
        let first = found
            .first()
            .unwrap_or_else(|| panic!("seed {seed}: not found\n{}", world.trace));
        times.push(first.1);
        let down = told(&world, killed_at, |event| {
            matches!(
                event,
                Event::MemberDown {
                    reason: DownReason::Policy,
                    ..
                }
            )
        });
        assert_eq!(
            down.len(),
            2,
            "seed {seed}: both survivors declare it down\n{}",
            world.trace
        );
    }
    times.sort();
    println!(
        "found unreachable after {:?} (median), {:?} (slowest of 200)",
        times[100], times[199]
    );
    assert!(times[199] <= SECOND, "slowest {:?}", times[199]);
}

#[test]
fn all_know_of_a_crash_at_about_the_same_time() {
    // A node that misses the suspicion receives the verdict, and then waits for its own suspicion,
    // which takes 0.7 s here. Gossip is random, so this can happen occasionally.
    let mut late = Vec::new();
    for seed in 0..soak(3, 10) {
        let mut world = formed(64, seed);
        let killed_at = world.now();
        world.commit(Fault::Crash(2));
        run_for(&mut world, SECOND * 5);
        let found = told(&world, killed_at, accused);
        let first = found[0].1;
        let last = found[found.len() - 1].1;
        assert!(found.len() >= 63, "seed {seed}: {} know", found.len());
        println!("seed {seed}: the first after {first:?}, the last after {last:?}");
        if last - first >= MS * 500 {
            late.push(seed);
        }
    }
    assert!(
        late.len() <= 1,
        "a suspicion did not reach all: seeds {late:?}"
    );
}

#[test]
fn flapping_member_causes_less_gossip_but_its_crash_is_detected() {
    for seed in 0..soak(1, 5) {
        let mut world = formed(40, seed);
        // Long enough to become unreachable, but too short to be declared down.
        let hang = |world: &mut World| {
            let before = world.traffic().1;
            world.commit(Fault::BlockIo(5));
            run_for(world, MS * 1300);
            world.commit(Fault::UnblockIo(5));
            run_for(world, MS * 200);
            world.traffic().1 - before
        };
        let at_first: u64 = (0..2).map(|_| hang(&mut world)).sum();
        for _ in 0..4 {
            hang(&mut world);
        }
        let later: u64 = (0..2).map(|_| hang(&mut world)).sum();
        assert!(later < at_first, "seed {seed}: {later} of {at_first} bytes");
        let killed_at = world.now();
        world.commit(Fault::Crash(5));
        run_for(&mut world, SECOND * 3);
        let found = told(&world, killed_at, accused);
        assert!(found.len() >= 39, "seed {seed}: {} know", found.len());
        assert!(found[0].1 < MS * 1500, "seed {seed}: {:?}", found[0]);
    }
}

#[test]
fn healthy_cluster_has_no_suspicions() {
    for seed in 0..soak(1, 5) {
        let mut world = formed(12, seed);
        let since = world.now();
        run_for(&mut world, SECOND * 60);
        let suspected = told(&world, since, |event| {
            matches!(event, Event::MemberSuspected { .. })
        });
        assert!(suspected.is_empty(), "seed {seed}\n{}", world.trace);
    }
}

#[test]
fn five_percent_loss_makes_no_member_unreachable() {
    for seed in 0..soak(4, 20) {
        let mut world = formed(8, seed);
        let since = world.now();
        world.commit(Fault::Loss(0.05));
        run_for(&mut world, SECOND * 30);
        assert!(
            told(&world, since, accused).is_empty(),
            "seed {seed}\n{}",
            world.trace
        );
    }
}

#[test]
fn resumed_process_accuses_no_member() {
    for seed in 0..soak(10, 50) {
        let mut world = formed(5, seed);
        world.commit(Fault::Stop(3));
        run_for(&mut world, SECOND * 5);
        let since = world.now();
        world.commit(Fault::Continue(3));
        run_for(&mut world, SECOND * 5);
        let wronged = told(&world, since, accused);
        assert!(
            wronged.iter().all(|(node, _)| *node != 3),
            "seed {seed}\n{}",
            world.trace
        );
    }
}

#[test]
fn short_pause_causes_no_accusation() {
    for seed in 0..soak(10, 50) {
        let mut world = formed(5, seed);
        let since = world.now();
        world.commit(Fault::Stop(3));
        run_for(&mut world, MS * 250);
        world.commit(Fault::Continue(3));
        run_for(&mut world, SECOND * 5);
        assert!(
            told(&world, since, accused).is_empty(),
            "seed {seed}\n{}",
            world.trace
        );
    }
}

#[test]
fn a_leave_is_known_to_all_without_suspicion() {
    for seed in 0..soak(4, 20) {
        let mut world = formed(16, seed);
        let since = world.now();
        world.commit(Fault::Leave(7));
        run_until_true(&mut world, SECOND * 5);
        let left = told(&world, since, |event| {
            matches!(
                event,
                Event::MemberDown {
                    reason: DownReason::Left,
                    ..
                }
            )
        });
        assert_eq!(left.len(), 15, "seed {seed}");
        assert!(
            told(&world, since, accused).is_empty(),
            "seed {seed}\n{}",
            world.trace
        );
    }
}

#[test]
fn last_member_learns_of_all_leaves_of_a_scale_down() {
    for seed in 0..soak(40, 200) {
        let mut world = formed(10, seed);
        world.commit(Fault::Loss(0.1));
        for node in 1..10 {
            world.commit(Fault::Leave(node));
            run_for(&mut world, MS);
        }
        run_for(&mut world, SECOND);
        let machine = world.processes[0].machine.as_ref().unwrap();
        let missed = machine.members().find(|row| !row.state.is_down());
        assert!(missed.is_none(), "seed {seed}: {missed:?}");
    }
}

#[test]
fn the_minority_of_a_partition_goes_down_and_rejoins_when_it_heals() {
    for seed in 0..soak(4, 20) {
        let mut world = formed(5, seed);
        world.commit(Fault::split(&[0, 1], &[2, 3, 4]));
        run_for(&mut world, SECOND * 10);
        for node in 0..5 {
            let state = world.processes[node].machine.as_ref().unwrap().state();
            let expected = if node < 2 {
                State::Down(DownReason::Policy)
            } else {
                State::Alive
            };
            assert_eq!(state, expected, "seed {seed}: n{node}\n{}", world.trace);
        }
        world.commit(Fault::Heal);
        run_until_true(&mut world, SECOND * 10);
    }
}

#[test]
fn health_counter_rises_in_a_partition_and_resets_on_rejoin() {
    for seed in 0..soak(4, 20) {
        let mut world = formed(5, seed);
        let doubt = |world: &World| {
            let machine = world.processes[0].machine.as_ref();
            machine.expect("it lives").health_counter()
        };
        world.commit(Fault::split(&[0], &[1, 2, 3, 4]));
        run_for(&mut world, SECOND * 30);
        assert!(doubt(&world) > 0, "seed {seed}\n{}", world.trace);
        world.commit(Fault::Heal);
        run_until_true(&mut world, SECOND * 10);
        assert_eq!(doubt(&world), 0, "seed {seed}\n{}", world.trace);
    }
}

#[test]
fn missing_nacks_of_accused_helpers_barely_affect_local_health() {
    let mut doubts = 0;
    let mut looks = 0;
    for seed in 0..soak(4, 20) {
        let mut world = formed(24, seed);
        for node in 0..8 {
            world.commit(Fault::BlockIo(node));
        }
        for _ in 0..20 {
            run_for(&mut world, MS * 50);
            for process in &world.processes[8..] {
                let machine = process.machine.as_ref();
                doubts += machine.expect("it lives").health_counter();
                looks += 1;
            }
        }
    }
    // If each missing nack counted, it would be 0.7 on average.
    assert!(doubts * 2 < looks, "{doubts} in {looks} looks");
}

#[test]
fn downed_member_rejoins_only_after_stable_contact() {
    for seed in 0..soak(4, 20) {
        let mut world = formed(5, seed);
        world.commit(Fault::BlockIo(3));
        run_for(&mut world, SECOND * 10);
        let since = world.now();
        for _ in 0..5 {
            world.commit(Fault::UnblockIo(3));
            run_for(&mut world, MS * 100);
            world.commit(Fault::BlockIo(3));
            run_for(&mut world, SECOND * 2);
        }
        let rejoined = told(&world, since, |event| {
            matches!(event, Event::Rejoined { .. })
        });
        assert_eq!(rejoined, [], "seed {seed}\n{}", world.trace);
        world.commit(Fault::UnblockIo(3));
        run_until_true(&mut world, SECOND * 10);
    }
}

#[test]
fn rejoin_delay_grows_after_each_short_membership() {
    for seed in 0..soak(4, 20) {
        let mut world = formed(5, seed);
        let mut wait = || {
            world.commit(Fault::split(&[3], &[0, 1, 2, 4]));
            run_for(&mut world, SECOND * 5);
            let healed_at = world.now();
            world.commit(Fault::Heal);
            run_until_true(&mut world, SECOND * 30);
            told(&world, healed_at, |event| {
                matches!(event, Event::Rejoined { .. })
            })[0]
                .1
        };
        let waits: Vec<Duration> = (0..4).map(|_| wait()).collect();
        assert!(waits[3] > waits[0] * 2, "seed {seed}: {waits:?}");
    }
}

#[test]
fn briefly_blocked_member_drops_its_suspicions_on_recovery() {
    for seed in 0..soak(10, 50) {
        let mut world = formed(8, seed);
        world.commit(Fault::BlockIo(3));
        run_for(&mut world, MS * 1300);
        world.commit(Fault::UnblockIo(3));
        run_for(&mut world, MS * 400);
        let machine = world.processes[3].machine.as_ref().unwrap();
        let suspects = machine.members().filter(|row| row.state != State::Alive);
        assert_eq!(suspects.count(), 0, "seed {seed}\n{}", world.trace);
    }
}

#[test]
fn suspicions_of_a_hung_member_do_not_spread() {
    for seed in 0..soak(4, 20) {
        let mut world = formed(8, seed);
        world.commit(Fault::BlockIo(3));
        run_for(&mut world, SECOND * 10);
        let since = world.now();
        world.commit(Fault::UnblockIo(3));
        run_for(&mut world, SECOND * 2);
        let convinced = told(
            &world,
            since,
            |event| matches!(event, Event::MemberSuspected { accuser, .. } if accuser.as_str() == "n3"),
        );
        assert_eq!(convinced, [], "seed {seed}\n{}", world.trace);
    }
}

#[test]
fn however_long_a_partition_lasts_it_heals() {
    let mut world = formed(5, 1);
    world.commit(Fault::split(&[0, 1], &[2, 3, 4]));
    run_for(&mut world, SECOND * soak(900, 2 * 3600));
    world.commit(Fault::Heal);
    let after = run_until_true(&mut world, SECOND * 10);
    println!("the partition healed in {after:?}");
}

#[test]
fn one_broken_link_causes_no_accusation() {
    for seed in 0..soak(4, 20) {
        let mut world = formed(6, seed);
        let since = world.now();
        world.commit(Fault::split(&[1], &[4]));
        run_for(&mut world, SECOND * 30);
        assert!(
            told(&world, since, accused).is_empty(),
            "seed {seed}\n{}",
            world.trace
        );
    }
}

#[test]
fn a_hundred_nodes_join_at_once_and_half_of_them_leave_at_once() {
    let mut world = formed(100, 1);
    for node in 50..100 {
        world.commit(Fault::Leave(node));
    }
    let after = run_until_true(&mut world, SECOND * 20);
    println!("fifty leaves were known after {after:?}");
}

#[test]
fn a_restarted_process_replaces_its_predecessor() {
    for seed in 0..soak(4, 20) {
        let mut world = formed(4, seed);
        let since = world.now();
        world.commit(Fault::Crash(1));
        run_for(&mut world, MS * 50);
        world.commit(Fault::Start(1));
        run_until_true(&mut world, SECOND * 5);
        let replaced = told(&world, since, |event| {
            matches!(
                event,
                Event::MemberDown {
                    reason: DownReason::Replaced,
                    ..
                }
            )
        });
        assert_eq!(replaced.len(), 3, "seed {seed}\n{}", world.trace);
    }
}

#[test]
fn the_packets_of_a_member_do_not_grow_in_number_with_the_cluster() {
    let packets_per_node_s = |nodes| {
        let mut world = formed(nodes, 3);
        run_for(&mut world, SECOND * 5);
        let (before, _) = world.traffic();
        run_for(&mut world, SECOND * 20);
        (world.traffic().0 - before) as f64 / 20.0 / nodes as f64
    };
    let few = packets_per_node_s(8);
    let many = packets_per_node_s(128);
    println!("{few:.1} packets for each node and second among 8, {many:.1} among 128");
    assert!(many < few * 1.1, "{few} and {many}");
}

#[test]
fn members_that_are_taken_over_are_known_to_each_other_without_a_packet() {
    let mut machines: Vec<Machine> = (0..20u8)
        .map(|index| {
            let identity = Identity {
                id: NodeId {
                    name: NodeName::new(&format!("n{index}")).unwrap(),
                    boot: BootUid(u64::from(index) + 1),
                },
                addr: ([10, 0, 0, index], 7946).into(),
                metadata: Metadata::default(),
            };
            let policy = keep_majority(SECOND, 20);
            Machine::new(SECOND, Config::local(), identity, policy, index.into()).unwrap()
        })
        .collect();
    let infos: Vec<MemberInfo> = machines.iter().map(Machine::own_info).collect();
    for machine in &mut machines {
        machine.take_over(SECOND, &infos).unwrap();
        machine.take_over(SECOND, &infos).unwrap(); // known members are unchanged
        assert_eq!(machine.live_count(), 20);
        assert_eq!(machine.members().count(), 19);
        assert!(machine.poll_event().is_none());
    }
    let digests: Vec<u64> = machines.iter().map(Machine::digest).collect();
    assert!(
        digests.windows(2).all(|pair| pair[0] == pair[1]),
        "{digests:?}"
    );
}
