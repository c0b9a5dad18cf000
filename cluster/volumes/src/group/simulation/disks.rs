//! Full and failing disks, in virtual time. To Raft, a log that waits for space is the same as one
//! that hangs.

use treewarden_persistence::storage::{Fault, Operation};

use super::cases::{Case, simulate};
use super::*;

const LENGTH: usize = 20_000;
/// More than a simulated disk preallocates, and enough for a checkpoint.
const PIECE: usize = 70_000;
const OUTAGE_MAX: Duration = Duration::from_secs(10);

impl Case {
    fn log_of(&self, id: u64) -> SimulatedDisk {
        self.world.lock().machine(id).log.clone()
    }

    fn files_of(&self, id: u64) -> SimulatedDisk {
        self.world.lock().machine(id).files.clone()
    }

    /// Appends one piece a second, and returns the new length of the file.
    async fn keep_writing(&mut self, mut length: usize, pieces: usize) -> usize {
        for _ in 0..pieces {
            let started = Instant::now();
            self.write(vec![append(FILE, length as u64, vec![1; PIECE])])
                .await;
            assert!(started.elapsed() < OUTAGE_MAX, "{:?}", started.elapsed());
            length += PIECE;
            SimRuntime::sleep(Duration::from_secs(1)).await;
        }
        length
    }
}

const DISKS: [fn(&Case, u64) -> SimulatedDisk; 2] = [Case::log_of, Case::files_of];

#[test]
fn a_leader_with_a_full_disk_resigns_and_returns_with_the_disk() {
    for disk_of in DISKS {
        simulate(async {
            let mut case = Case::with_checkpoint(LENGTH).await;
            let full = case.leader;
            let disk = disk_of(&case, case.leader);
            disk.set_capacity(0);
            let length = case.keep_writing(LENGTH, 6).await;
            assert_ne!(case.leader, full);
            let replica = case.replica(full);
            assert!(!replica.leads());
            assert!(replica.status().await.failed.unwrap().contains("disk"));

            disk.set_capacity(u64::MAX);
            case.assert_all_have(FILE, &vec![1; length]).await;
            SimRuntime::sleep(OUTAGE_MAX).await;
            assert_eq!(replica.status().await.failed, None);
            assert!(case.replica(case.leader).transfer_leadership(full).await);
            case.keep_writing(length, 1).await;
            assert_eq!(case.leader, full);
        });
    }
}

#[test]
fn leadership_stays_and_reads_continue_while_all_disks_are_full() {
    for disk_of in DISKS {
        simulate(async {
            let mut case = Case::with_checkpoint(LENGTH).await;
            let disks = [1, 2, 3].map(|id| disk_of(&case, id));
            disks.iter().for_each(|disk| disk.set_capacity(0));
            let leader = case.replica(case.leader);
            let command = case.command(vec![append(FILE, LENGTH as u64, vec![1; PIECE])]);
            let _ =
                SimRuntime::timeout(Duration::from_secs(1), leader.write(command.clone())).await;
            for _ in 0..30 {
                SimRuntime::sleep(Duration::from_secs(1)).await;
                for replica in [1, 2, 3].map(|id| case.replica(id)) {
                    assert!(replica.leader().is_none_or(|id| id == case.leader));
                    let read = replica.read((FOLDER, FILE), (0, LENGTH), case.seen);
                    let read = SimRuntime::timeout(Duration::from_millis(10), read).await;
                    assert!(read.unwrap().unwrap() == [1; LENGTH]);
                }
            }
            disks.iter().for_each(|disk| disk.set_capacity(u64::MAX));
            let written = SimRuntime::timeout(OUTAGE_MAX / 2, case.world.write(&command)).await;
            assert!(matches!(written, Ok(Some((Outcome::Written, ..)))));
        });
    }
}

#[test]
fn a_stalled_follower_stops_collecting_entries_in_memory() {
    simulate(async {
        let mut case = Case::with_checkpoint(LENGTH).await;
        let [full, _] = case.followers();
        case.files_of(full).set_capacity(0);
        let length = case.keep_writing(LENGTH, 13).await;
        let bytes = case.replica(full).0.group.log.bytes();
        let length = case.keep_writing(length, 3).await;
        assert_eq!(case.replica(full).0.group.log.bytes(), bytes);
        case.files_of(full).set_capacity(u64::MAX);
        case.assert_all_have(FILE, &vec![1; length]).await;
    });
}

#[test]
fn a_reopened_replica_rewrites_the_bytes_of_a_failed_sync() {
    for disk_of in DISKS {
        simulate(async {
            let mut case = Case::with_checkpoint(LENGTH).await;
            let failed = case.leader;
            disk_of(&case, failed).inject(Operation::Sync, 0, Fault::Fails);
            let length = case.keep_writing(LENGTH, 1).await;
            let replica = case.replica(failed);
            assert!(replica.stopped().is_some() && !replica.leads());

            // The page cache still has the bytes, and no later sync would write them.
            replica.close().await;
            end(case.world.lock().machine(failed).running.take());
            case.world.open(failed).await.unwrap();
            let length = case.keep_writing(length, 3).await;
            case.world.stop(failed, false);
            case.world.open(failed).await.unwrap();
            case.assert_all_have(FILE, &vec![1; length]).await;
            SimRuntime::sleep(OUTAGE_MAX).await;
            assert_eq!(case.world.lock().blocks_repaired, 0);
        });
    }
}

#[test]
fn a_drained_replica_writes_nothing_when_its_disk_returns() {
    simulate(async {
        let mut case = Case::with_checkpoint(LENGTH).await;
        let [full, _] = case.followers();
        let replica = case.replica(full);
        let disk = case.log_of(full);
        disk.set_capacity(0);
        case.keep_writing(LENGTH, 3).await;
        replica.close_and_drain().await;
        let stored = replica.0.log.last_stored();
        assert!(stored < replica.0.log.last_event());
        disk.set_capacity(u64::MAX);
        SimRuntime::sleep(OUTAGE_MAX).await;
        assert_eq!(replica.0.log.last_stored(), stored);
    });
}
