//! One kind of disk damage each, in a fixed order and in virtual time.

use treewarden_persistence::{Expected, NewEvent};

use super::cases::{Case, simulate};
use super::damage::{Damage, scrub, written};
use super::*;
use crate::files::checksums::BLOCK;
use crate::group::record::Record;

/// The length of the file: two full blocks and a partial one.
const LENGTH: usize = 2 * BLOCK as usize + 1000;
const CONTENT: &[u8] = &[1; LENGTH];
const LAST_BYTE: u64 = LENGTH as u64 - 1;

impl Case {
    pub(super) fn replica(&self, id: u64) -> Replica<SimRuntime> {
        self.world.running(id).unwrap().0
    }

    pub(super) fn followers(&self) -> [u64; 2] {
        let ids = self.world.ids().into_iter().filter(|id| *id != self.leader);
        ids.collect::<Vec<_>>().try_into().unwrap()
    }

    fn files(&self, id: u64) -> SimulatedDisk {
        self.world.lock().machine(id).files.clone()
    }

    fn damage(&self, id: u64, damage: Damage, offset: u64) {
        let files = self.files(id);
        damage.apply(&files, &written(&files)[0].0, offset);
    }

    async fn read(&self, id: u64) -> Result<Vec<u8>, ReplicaError> {
        let replica = self.replica(id);
        replica
            .read((FOLDER, FILE), (0, usize::MAX), self.seen)
            .await
    }

    /// Returns whether the disk has these bytes, without going through the replica.
    fn disk_has(&self, id: u64, bytes: &[u8]) -> bool {
        let files = self.files(id).contents();
        files.len() == 1 && files[0].1.starts_with(bytes)
    }

    /// Restarts all replicas with a checkpoint as a version without checksums writes it.
    async fn forget_checksums(&self) {
        for id in self.world.ids() {
            self.world.stop(id, false);
            let log = self.world.lock().machine(id).log.storage();
            let store = StoreOptions::new().inline().open(log).await.unwrap();
            let journal = store.journal("volume");
            let mut replay = journal.replay(journal.first_sequence()..);
            let mut last = None;
            while let Some(events) = replay.next().await.unwrap() {
                let record = events
                    .iter()
                    .map(|event| postcard::from_bytes(event.payload).unwrap());
                last = record
                    .filter(|record| matches!(record, Record::Checkpoint { .. }))
                    .last()
                    .or(last);
            }
            let payload = postcard::to_vec(&last.unwrap()).unwrap();
            let event = [NewEvent::new("kept", 1, &payload)];
            journal.append(Expected::Any, &event).await.unwrap();
        }
        for id in self.world.ids() {
            self.world.start(id).await;
            assert_eq!(self.replica(id).blocks().unconfirmed(), 3);
        }
    }
}

#[test]
fn a_read_returns_the_written_bytes_and_repairs_the_replica() {
    for (damage, restarts) in Damage::ALL
        .into_iter()
        .flat_map(|one| [(one, false), (one, true)])
    {
        simulate(async move {
            let case = Case::with_checkpoint(LENGTH).await;
            case.damage(case.leader, damage, LAST_BYTE);
            if restarts {
                case.restart(&[case.leader]).await;
            }
            let read = case.read(case.leader).await.unwrap();
            assert!(read == CONTENT, "{damage:?} is served");
            assert!(case.disk_has(case.leader, CONTENT), "{damage:?} remains");
        });
    }
}

#[test]
fn the_answer_to_a_claim_contains_no_damaged_file() {
    simulate(async {
        let case = Case::with_checkpoint(20_000).await;
        case.damage(case.leader, Damage::ZeroedSector, 19_999);
        let folder = FOLDER.into();
        let floor = 0;
        let claim = crate::message::Call::Claim { folder, floor };
        let served = case.replica(case.leader).serve(claim).await;
        let Ok(crate::message::Served::Claimed(claimed)) = served else {
            panic!("{served:?}");
        };
        assert_eq!((claimed.files.len(), claimed.small.len()), (1, 0));
    });
}

#[test]
fn the_scrub_finds_damage_that_is_never_read() {
    simulate(async {
        let case = Case::with_checkpoint(LENGTH).await;
        let [follower, _] = case.followers();
        case.damage(follower, Damage::FlippedBit, BLOCK + 7);
        scrub(&case.replica(follower)).await;
        let status = case.replica(follower).status().await;
        assert_eq!(status.failed.as_deref(), Some("damaged blocks: 1"));
        SimRuntime::sleep(Duration::from_secs(3)).await;
        assert!(case.disk_has(follower, CONTENT));
        assert_eq!(case.replica(follower).status().await.failed, None);
        assert_eq!(case.world.lock().blocks_repaired, 1);
    });
}

#[test]
fn two_replicas_with_different_damaged_blocks_repair_each_other() {
    simulate(async {
        let case = Case::with_checkpoint(LENGTH).await;
        let [one, other] = case.followers();
        case.world.stop(case.leader, false);
        case.damage(one, Damage::FlippedBit, 0);
        case.damage(other, Damage::Truncated, LAST_BYTE);
        for id in [one, other] {
            assert!(case.read(id).await.unwrap() == CONTENT);
        }
    });
}

#[test]
fn a_block_that_is_damaged_on_every_replica_is_an_error() {
    simulate(async {
        let case = Case::with_checkpoint(LENGTH).await;
        for id in case.world.ids() {
            case.damage(id, Damage::ZeroedSector, 0);
        }
        for id in case.world.ids() {
            let error = case.read(id).await.unwrap_err();
            assert!(
                format!("{error:?}").contains("failed verification"),
                "{error:?}"
            );
            let replica = case.replica(id);
            let rest = replica.read((FOLDER, FILE), (BLOCK, 3), case.seen).await;
            assert_eq!(rest.unwrap(), [1; 3]);
        }
    });
}

#[test]
fn a_truncation_inside_a_damaged_block_does_not_hide_the_damage() {
    simulate(async {
        let mut case = Case::with_checkpoint(LENGTH).await;
        case.damage(case.leader, Damage::FlippedBit, 0);
        case.write(vec![cut(FILE, 2), append(FILE, 2, vec![2])])
            .await;
        case.assert_all_have(FILE, &[1, 1, 2]).await;
    });
}

/// One replica lags behind the leader's log, and a second loses its disk. The leader truncates the
/// file to `kept` bytes and appends to it in between, and then restarts twice.
async fn lose_all_but_the_truncated_replica(kept: usize) {
    let mut case = Case::with_checkpoint(20_000).await;
    let [late, lost] = case.followers();
    let leader = case.leader;

    // `false` cuts only the power. The write exceeds the size limit of the log, so the leader takes
    // a checkpoint during the pause.
    case.world.stop(late, false);
    case.write(vec![append(FILE, 20_000, vec![1; LENGTH - 20_000])])
        .await;
    SimRuntime::sleep(Duration::from_secs(2)).await;

    let end = kept as u64;
    case.write(vec![cut(FILE, end + 9), append(FILE, end + 9, vec![3])])
        .await;
    case.write(vec![cut(FILE, end), append(FILE, end, vec![2; 5])])
        .await;
    SimRuntime::sleep(Duration::from_secs(2)).await;

    // The second follower loses its disk. No other replica runs, so the leader's checksums must
    // survive the restarts without help.
    case.world.stop(lost, true);
    for _ in 0..2 {
        case.restart(&[leader]).await;
        assert_eq!(case.replica(leader).blocks().unconfirmed(), 0);
        SimRuntime::sleep(Duration::from_secs(2)).await;
    }

    let new = case.world.add();
    for id in [late, new] {
        case.world.start(id).await;
    }
    // An empty write returns once the volume can commit again.
    case.write(Vec::new()).await;
    case.becomes_whole().await;
    case.assert_all_have(FILE, &[&CONTENT[..kept], &[2; 5]].concat())
        .await;
    assert_eq!(case.world.lock().false_alarms, [0; 0]);
}

#[test]
fn the_only_complete_replica_rebuilds_the_others_after_a_truncation_and_a_crash() {
    for kept in [0, 30_000, BLOCK as usize, LENGTH - 100] {
        simulate(lose_all_but_the_truncated_replica(kept));
    }
}

#[test]
fn a_truncation_that_was_never_committed_costs_no_checksums() {
    simulate(async {
        let mut case = Case::with_checkpoint(LENGTH).await;
        for id in case.followers() {
            case.world.stop(id, false);
        }
        let replica = case.replica(case.leader);
        let write = replica.write(case.command(vec![cut(FILE, 2)]));
        let written = SimRuntime::timeout(Duration::from_millis(300), write).await;
        assert!(written.is_err(), "{written:?}");
        case.restart(&[case.leader]).await;
        assert_eq!(case.replica(case.leader).blocks().unconfirmed(), 0);
        assert!(case.read(case.leader).await.unwrap() == CONTENT);
    });
}

#[test]
fn damage_in_the_kept_part_of_a_block_is_found_after_a_crash() {
    simulate(async {
        let mut case = Case::with_checkpoint(LENGTH).await;
        case.write(vec![cut(FILE, 2), append(FILE, 2, vec![2])])
            .await;
        SimRuntime::sleep(Duration::from_secs(2)).await;
        case.damage(case.leader, Damage::FlippedBit, 1);
        case.restart(&[case.leader]).await;
        scrub(&case.replica(case.leader)).await;
        assert_eq!(case.replica(case.leader).blocks().damaged(), 1);
        case.assert_all_have(FILE, &[1, 1, 2]).await;
    });
}

#[test]
fn a_replica_keeps_writing_to_a_file_that_was_deleted() {
    simulate(async {
        let mut case = Case::with_checkpoint(LENGTH).await;
        case.damage(case.leader, Damage::Missing, 0);
        case.write(vec![append(FILE, LENGTH as u64, vec![1])]).await;
        case.assert_all_have(FILE, &[1; LENGTH + 1]).await;
    });
}

#[test]
fn a_new_replica_does_not_inherit_damage_from_the_leader() {
    simulate(async {
        let case = Case::with_checkpoint(LENGTH).await;
        case.damage(case.leader, Damage::FlippedBit, BLOCK);
        let new = case.lose_one();
        case.world.start(new).await;
        case.becomes_whole().await;
        assert!(case.disk_has(new, CONTENT));
    });
}

#[test]
fn a_replica_that_installs_a_snapshot_does_not_keep_its_own_damage() {
    simulate(async {
        let mut case = Case::with_checkpoint(LENGTH).await;
        let [late, _] = case.followers();
        case.world.stop(late, false);
        case.damage(late, Damage::FlippedBit, BLOCK);
        // The log of the others no longer reaches back to where this replica stopped.
        case.write(vec![append(FILE, LENGTH as u64, vec![1; LENGTH])])
            .await;
        SimRuntime::sleep(Duration::from_secs(2)).await;
        case.world.start(late).await;
        SimRuntime::sleep(Duration::from_secs(5)).await;
        assert!(
            case.files(late).contents()[0].0.as_str().ends_with("-1"),
            "no snapshot"
        );
        assert!(case.disk_has(late, &[1; 2 * LENGTH]));
    });
}

#[test]
fn a_snapshot_does_not_rewrite_files_that_have_not_changed() {
    simulate(async {
        let mut case = Case::with_checkpoint(LENGTH).await;
        let [late, _] = case.followers();
        case.world.stop(late, false);
        case.damage(late, Damage::FlippedBit, BLOCK);
        case.write(vec![create(SIDE), append(SIDE, 0, vec![2; LENGTH])])
            .await;
        SimRuntime::sleep(Duration::from_secs(2)).await;
        case.world.start(late).await;
        SimRuntime::sleep(Duration::from_secs(5)).await;
        let files = case.files(late).contents();
        let editions = files.iter().map(|(name, _)| name.as_str().chars().last());
        assert_eq!(editions.collect::<Vec<_>>(), [Some('0'), Some('1')]);
        // The old file still has its checksums, which find the damage.
        case.restart(&[late]).await;
        case.assert_all_have(FILE, CONTENT).await;
        case.assert_all_have(SIDE, &[2; LENGTH]).await;
    });
}

#[test]
fn a_majority_overrules_damage_in_data_without_checksums() {
    simulate(async {
        let case = Case::with_checkpoint(LENGTH).await;
        case.damage(1, Damage::ZeroedSector, LAST_BYTE);
        case.forget_checksums().await;
        assert!(case.read(1).await.unwrap() == CONTENT);
        SimRuntime::sleep(Duration::from_secs(5)).await;
        assert_eq!(case.world.lock().blocks_repaired, 1);
        case.restart(&[2, 3]).await;
        for id in [2, 3] {
            let unconfirmed = case.replica(id).blocks().unconfirmed();
            assert_eq!(unconfirmed, 0, "{id} has not stored its checksums");
        }
    });
}

#[test]
fn two_replicas_that_disagree_without_checksums_wait_for_the_third() {
    simulate(async {
        let case = Case::with_checkpoint(LENGTH).await;
        case.damage(1, Damage::FlippedBit, 0);
        case.forget_checksums().await;
        case.world.stop(3, false);
        for id in [1, 2] {
            case.read(id).await.unwrap_err();
        }
        case.world.start(3).await;
        case.assert_all_have(FILE, CONTENT).await;
    });
}

#[test]
fn a_replica_whose_log_lost_acknowledged_entries_does_not_vote() {
    for damage in Damage::ALL {
        simulate(async move {
            let mut case = Case::with_checkpoint(20_000).await;
            let [stale, forgetful] = case.followers();
            let leader = case.leader;

            case.world.stop(stale, false);
            let log = case.world.lock().machine(forgetful).log.clone();
            // This is the last file of the log, and its length before the write.
            let before = written(&log).pop().unwrap();
            // Only the leader and the replica that will lose it have this write.
            case.write(vec![append(FILE, 20_000, vec![2])]).await;
            case.world.stop(leader, false);
            case.world.kill_for_log_damage(forgetful);

            let (file, length) = written(&log).pop().unwrap();
            // A truncation removes the whole write if the log is still in the same file. All other
            // damage hits the last byte.
            let offset = match damage {
                Damage::Truncated if file == before.0 => before.1,
                _ => length - 1,
            };
            damage.apply(&log, &file, offset);

            // These two would be a majority without the write, so they must not elect a leader.
            for id in [stale, forgetful] {
                case.world.start(id).await;
            }
            SimRuntime::sleep(Duration::from_secs(10)).await;
            assert!(
                !case.replica(stale).leads(),
                "{damage:?}: a stale replica leads"
            );

            // With the old leader back, the volume commits again and must still have the write.
            case.world.start(leader).await;
            case.write(Vec::new()).await;
            case.becomes_whole().await;
            case.assert_all_have(FILE, &[&[1; 20_000][..], &[2]].concat())
                .await;
        });
    }
}
