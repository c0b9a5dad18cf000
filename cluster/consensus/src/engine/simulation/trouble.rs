//! Injects random faults.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use openraft::AsyncRuntime;
use treewarden_base::sync::MutexExt;

use super::damage::damage_a_voter;
use super::runtime::SimRuntime;
use super::world::World;
use crate::engine::{VoterChange, VoterId};

/// Injects one fault after another until the simulated time reaches `lasts`. Faults often overlap,
/// and the last ones remain until the caller heals the world.
pub(super) async fn cause(world: &World, lasts: Duration) {
    // Some voters lose power right after they have granted a vote, which tests that votes are
    // durable.
    world.lock().hits_votes = true;
    while world.now() < lasts {
        let (kind, pause) = {
            let random = &mut world.lock().random;
            (
                random.below(17),
                random.duration_below(Duration::from_secs(6)),
            )
        };

        // The number of values that select a fault is its weight.
        match kind {
            0 | 1 => cut(world),
            2 => {
                let mut inner = world.lock();

                // With a `lost_in` of 0, no message is lost.
                inner.lost_in = [0, 3, 10][inner.random.below(3)];
                inner.delay = Duration::from_millis([5, 50, 700][inner.random.below(3)]);
                let lost_in = inner.lost_in;
                let delay = inner.delay;
                drop(inner);
                world.print(format_args!(
                    "messages take up to {delay:?}, one in {lost_in} is lost"
                ));
            }
            3 => slow_disk(world),
            4 | 5 => restart(world, Some(pick(world))).await,
            6 => restart(world, world.leader()).await,
            7 => {
                world.print("all lose power");
                let cuts_power = true;
                for id in ids(world) {
                    world.kill(id, cuts_power);
                }
                for id in ids(world) {
                    world.start(id).await;
                }
            }
            8 => {
                let id = pick(world);
                world.print(format_args!("the disk of voter {id} fails"));
                world.fail_sync(id);
            }
            9 => replace(world),
            10 | 11 => {
                // Some pauses are longer than any lease.
                let time = {
                    let random = &mut world.lock().random;
                    let most = [1, 4, 12][random.below(3)];
                    random.duration_below(Duration::from_secs(most))
                };

                // Half of the pauses target the leader, if there is one.
                let leader = world.leader().filter(|_| kind == 10);
                world.pause(leader.unwrap_or_else(|| pick(world)), time);
            }
            12..=14 => damage_a_voter(world).await,
            _ => {
                world.print("all connections are back");
                world.lock().cuts.clear();
            }
        }
        SimRuntime::sleep(pause).await;

        // A voter whose disk has failed must be killed before it can start again. A stopped voter
        // may stay down, so that its absence overlaps the next fault.
        for id in ids(world) {
            if world.has_failed(id) {
                let cuts_power = false;
                world.kill(id, cuts_power);
            }
            if world.lock().random.one_in(2) {
                world.start(id).await;
            }
        }
    }
}

fn ids(world: &World) -> Vec<u64> {
    world.lock().voters.keys().copied().collect()
}

fn pick(world: &World) -> u64 {
    let ids = ids(world);
    ids[world.lock().random.below(ids.len())]
}

/// Partitions the network: completely, in one direction, or with one voter as a bridge.
fn cut(world: &World) {
    let mut ids = ids(world);
    let mut inner = world.lock();
    inner.random.shuffle(&mut ids);
    inner.cuts.clear();
    let size = 1 + inner.random.below(ids.len() - 1);
    let (some, others) = ids.split_at(size);
    let kind = inner.random.below(3);
    for (&a, &b) in some.iter().flat_map(|a| others.iter().map(move |b| (a, b))) {
        // The bridge voter can still reach all others.
        if kind == 2 && a == some[0] {
            continue;
        }
        inner.cuts.insert((a, b));
        if kind != 1 {
            inner.cuts.insert((b, a));
        }
    }
    drop(inner);
    let how = ["from", "one way, from", "but for a bridge, from"][kind];
    world.print(format_args!("{some:?} are cut off, {how} {others:?}"));
}

fn slow_disk(world: &World) {
    let id = pick(world);
    let mut inner = world.lock();
    let time = Duration::from_millis([3, 300, 5_000][inner.random.below(3)]);
    if let Some(voter) = inner.voters.get(&id) {
        *voter.sync_time.locked() = time;
    }
    drop(inner);
    world.print(format_args!("voter {id} syncs in up to {time:?}"));
}

async fn restart(world: &World, id: Option<u64>) {
    let Some(id) = id else { return };
    let (power, pause) = {
        let random = &mut world.lock().random;
        (
            random.one_in(2),
            random.duration_below(Duration::from_secs(8)),
        )
    };
    world.kill(id, power);
    let world = world.clone();
    SimRuntime::spawn(async move {
        SimRuntime::sleep(pause).await;
        world.start(id).await;
    });
}

/// Replaces a voter with a new one. The old voter may be lost permanently.
fn replace(world: &World) {
    let (Some(leader), old) = (world.leader(), pick(world)) else {
        return;
    };
    // Only one disk is lost at a time, because a majority of them must survive.
    let is_lost = world.lock().random.one_in(2);
    let new = world.add_disk();
    world.print(format_args!("voter {new} is to replace {old}"));
    let world = world.clone();
    SimRuntime::spawn(async move {
        world.start(new).await;
        let change = VoterChange {
            add: BTreeMap::from([(VoterId(new), format!("v{new}"))]),
            remove: BTreeSet::from([VoterId(old)]),
        };
        let changed = world.change_voters(leader, change).await;
        world.print(format_args!(
            "voter {new} was to replace {old}: {changed:?}"
        ));
        if changed.is_ok() && is_lost {
            world.destroy(old);
        }
    });
}
