//! Damage to the files of a minority of the voters, and the replacement of those voters.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use openraft::AsyncRuntime;
use treewarden_base::random::Random;
use treewarden_persistence::storage::SimulatedDisk;

use super::runtime::SimRuntime;
use super::world::World;
use crate::engine::{OpenError, VoterChange, VoterId};
use crate::log::{self, Journal};

const SECTOR: u64 = 512;

/// Kills a voter, damages its files and checks that its log detects any loss. A voter that reports
/// damage is replaced, and any other is restarted.
///
/// This does nothing if it would leave too few intact voters.
pub(super) async fn damage_a_voter(world: &World) {
    // `since` is the log index of this set of voters. Only a later set shows a replacement.
    let Some((since, voters)) = world.confirmed_voters() else {
        return;
    };
    let (id, mut random) = {
        let mut inner = world.lock();

        // A replacement commits only with a majority of the old voters, so at most a minority may
        // be damaged.
        if inner.damaged.len() >= (voters.len() - 1) / 2 {
            return;
        }
        let id = voters.iter().nth(inner.random.below(voters.len()));
        let id = *id.expect("the index is in range");
        (id, Random::new(inner.random.next_u64()))
    };

    // The high-water mark records how far the log was synced, and the loss of later data is
    // undetectable. The mark may lag if the voter is down after a power cut or its disk has failed,
    // so such a voter is spared.
    if !world.is_running(id) || world.has_failed(id) {
        return;
    }

    let cuts_power = false;
    world.kill(id, cuts_power);
    let disk = world.lock().voters[&id].disk.clone();
    let acknowledged = log::salvage(&mut disk.storage()).expect("the disk is readable");
    let how = damage(&disk, &mut random);
    world.print(format_args!("voter {id} {how}"));

    // The log must either report the damage or still hold everything that was acknowledged.
    match Journal::reopen(Box::new(disk.storage()), id) {
        Err(OpenError::Damaged { .. }) => return replace(world, id, since),
        Ok(journal) if Some(journal.kept()) != acknowledged.kept.as_ref() => {
            let why = format!("voter {id} {how}, and starts without data that it acknowledged");
            world.lock().broken.get_or_insert(why);
        }
        // The damage hit bytes that hold no data. A storage error is an injected sync failure,
        // which can strike because opening an intact log writes a new file.
        Ok(_) | Err(OpenError::Storage(_)) => {}
        Err(error) => panic!("voter {id} {how}: {error}"),
    }
    world.start(id).await;
}

/// Damages the newest log file or deletes the whole log, and returns a description for the output.
fn damage(disk: &SimulatedDisk, random: &mut Random) -> String {
    let files = disk.contents();
    let (file, bytes) = files.last().expect("a running voter has a log file");

    // The zeros at the end of a file are preallocated space, where damage would have no effect.
    let used = bytes.iter().rposition(|&byte| byte != 0).unwrap_or(0) as u64;

    // The end is where damage looks like a torn write.
    let offset = if random.one_in(2) {
        used - random.up_to(used.min(100))
    } else {
        random.up_to(used)
    };

    match random.below(5) {
        0 => {
            disk.flip(file, offset, 1 << random.below(8));
            format!("has a flipped bit at byte {offset} of {used}")
        }
        1 => {
            let start = offset / SECTOR * SECTOR;
            disk.zero(file, start..start + SECTOR);
            format!("has a zeroed sector at byte {start} of {used}")
        }
        2 => {
            disk.truncate(file, offset);
            format!("has its log shortened from {used} to {offset} bytes")
        }
        3 => {
            disk.delete(file);
            "loses its newest log file".into()
        }
        _ => {
            for (file, _) in &files {
                disk.delete(file);
            }

            // The high-water mark is stored outside the files, and would be lost with the
            // directory.
            disk.delete_end();
            "loses its log directory".into()
        }
    }
}

/// Does what a node does: starts an empty successor and asks for the replacement until it is
/// complete. Stale leaders are asked too, and the successor is subject to all other faults.
fn replace(world: &World, old: u64, since: u64) {
    world.destroy(old);
    world.lock().damaged.insert(old);
    let new = world.add_disk();
    world.print(format_args!("voter {new} is the successor of {old}"));
    let world = world.clone();
    SimRuntime::spawn(async move {
        world.start(new).await;
        let is_gone = |(at, voters): (u64, BTreeSet<u64>)| at > since && !voters.contains(&old);
        while !world.confirmed_voters().is_some_and(is_gone) {
            if world.is_over() {
                return;
            }
            for leader in world.leaders() {
                let change = VoterChange {
                    add: BTreeMap::from([(VoterId(new), format!("v{old}"))]),
                    remove: BTreeSet::from([VoterId(old)]),
                };
                let world = world.clone();
                SimRuntime::spawn(async move { drop(world.change_voters(leader, change).await) });
            }
            SimRuntime::sleep(Duration::from_secs(1)).await;
        }
        world.print(format_args!("the damaged voter {old} has been replaced"));
        let mut inner = world.lock();
        inner.damaged.remove(&old);
        inner.replaced += 1;
    });
}

/// Waits until every damaged voter has been replaced.
pub(super) async fn all_replaced(world: &World, limit: Duration) -> Result<(), String> {
    let until = world.now() + limit;
    loop {
        let Some(id) = world.lock().damaged.first().copied() else {
            return Ok(());
        };
        if world.now() > until {
            return Err(format!("the damaged voter {id} was not replaced"));
        }
        SimRuntime::sleep(Duration::from_millis(500)).await;
        world.restart_failed().await;
    }
}
