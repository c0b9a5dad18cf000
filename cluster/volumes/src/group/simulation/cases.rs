//! Scenarios with one fault each, in virtual time.

use futures_util::FutureExt;
use openraft::async_runtime::watch::WatchReceiver;
use treewarden_persistence::storage::{Fault, Operation};

use super::*;

/// A volume with one writer and no other activity.
pub(super) struct Case {
    pub(super) world: World,
    epoch: u64,
    number: u64,
    pub(super) seen: u64,
    pub(super) leader: u64,
}

impl Case {
    /// Creates a volume in which each replica has a checkpoint where `FILE` has `length` bytes of
    /// value 1. The entries that wrote them have been purged from the log.
    pub(super) async fn with_checkpoint(length: usize) -> Self {
        let world = World::begin(7, false).await;
        let claim = Command::Claim {
            folder: FOLDER.into(),
            floor: 0,
        };
        let Some((Outcome::Claimed { epoch }, seen, leader)) = world.write(&claim).await else {
            panic!("the folder can't be claimed");
        };
        let mut case = Self {
            world,
            epoch,
            number: 0,
            seen,
            leader,
        };
        case.write(vec![create(FILE), append(FILE, 0, vec![1; length])])
            .await;
        SimRuntime::sleep(Duration::from_secs(2)).await;
        for id in case.world.ids() {
            let (replica, _) = case.world.running(id).unwrap();
            assert_eq!(replica.0.group.log.bytes(), 0, "{id} has no checkpoint");
        }
        case
    }

    pub(super) fn command(&mut self, changes: Vec<Change>) -> Command {
        self.number += 1;
        Command::Write {
            folder: FOLDER.into(),
            epoch: self.epoch,
            number: self.number,
            changes,
        }
    }

    pub(super) async fn write(&mut self, changes: Vec<Change>) {
        let command = self.command(changes);
        let written = SimRuntime::timeout(RECOVERS, self.world.write(&command)).await;
        let Ok(Some((Outcome::Written, seen, leader))) = written else {
            panic!("{written:?}");
        };
        self.seen = seen;
        self.leader = leader;
    }

    /// Restarts replicas after a power failure that comes just after all their files were written
    /// back.
    pub(super) async fn restart(&self, ids: &[u64]) {
        for id in ids {
            if let Some((replica, _)) = self.world.running(*id) {
                // A replica that waits for its log cannot flush.
                let _ = SimRuntime::timeout(
                    Duration::from_millis(1),
                    replica.0.machine.flush::<SimRuntime>(),
                )
                .await;
            }
            let files = self.world.lock().machines[id].files.clone();
            for (file, bytes) in files.contents() {
                files.put(file, bytes);
            }
            self.world.stop(*id, false);
        }
        for id in ids {
            self.world.start(*id).await;
        }
    }

    /// Destroys a follower with its disk. Returns the ID of its replacement, which is not running
    /// yet.
    pub(super) fn lose_one(&self) -> u64 {
        let lost = self.world.ids().into_iter().rfind(|id| *id != self.leader);
        self.world.stop(lost.unwrap(), true);
        self.world.add()
    }

    pub(super) async fn becomes_whole(&self) {
        let until = Instant::now() + RECOVERS;
        while !self.world.is_whole().await {
            assert!(Instant::now() < until, "the copy is not made again");
            SimRuntime::sleep(Duration::from_millis(100)).await;
        }
    }

    pub(super) async fn assert_all_have(&self, file: &str, bytes: &[u8]) {
        for id in self.world.ids() {
            let (replica, _) = self.world.running(id).unwrap();
            let read = read_when_repaired(&replica, file, self.seen);
            let read = SimRuntime::timeout(RECOVERS, read).await;
            let read = read.unwrap_or_else(|_| panic!("{id} does not catch up"));
            assert!(read == bytes, "{id} has other bytes");
        }
    }
}

pub(super) fn simulate(case: impl Future<Output = ()> + Send) {
    run_seeded(7, case);
}

/// Returns the changes that a store makes when it takes over. The file ends up as `[1, 1, 2]`.
fn shorten() -> Vec<Change> {
    vec![cut(FILE, 2), append(FILE, 2, vec![2])]
}

#[test]
fn replicas_reopen_after_a_truncation_since_their_checkpoint() {
    simulate(async {
        let mut case = Case::with_checkpoint(20_000).await;
        case.write(shorten()).await;
        case.assert_all_have(FILE, &[1, 1, 2]).await;
        for _ in 0..2 {
            case.restart(&[1, 2, 3]).await;
            case.assert_all_have(FILE, &[1, 1, 2]).await;
        }
    });
}

#[test]
fn replica_truncates_a_file_only_after_logging_the_truncation() {
    simulate(async {
        let mut case = Case::with_checkpoint(20_000).await;
        let leader = case.leader;
        let log = case.world.lock().machines[&leader].log.clone();
        log.inject(Operation::Append, 0, Fault::IsFull);
        // The other replicas form a majority without this one.
        let (replica, _) = case.world.running(leader).unwrap();
        let write = replica.write(case.command(shorten()));
        let _ = SimRuntime::timeout(Duration::from_millis(300), write).await;
        case.restart(&[leader]).await;
        case.write(Vec::new()).await;
        case.assert_all_have(FILE, &[1, 1, 2]).await;
    });
}

#[test]
fn file_shorter_than_any_logged_truncation_is_repaired() {
    simulate(async {
        let mut case = Case::with_checkpoint(20_000).await;
        case.write(shorten()).await;
        case.assert_all_have(FILE, &[1, 1, 2]).await;
        case.replica(1).0.machine.flush::<SimRuntime>().await;
        let files = case.world.lock().machines[&1].files.clone();
        for (file, _) in files.contents() {
            files.put(file, vec![1]);
        }
        case.restart(&[1]).await;
        let (replica, _) = case.world.running(1).unwrap();
        assert_eq!(replica.blocks().damaged(), 1);
        case.assert_all_have(FILE, &[1, 1, 2]).await;
    });
}

#[test]
fn replica_is_rebuilt_after_a_truncation_since_the_checkpoint() {
    simulate(async {
        let mut case = Case::with_checkpoint(20_000).await;
        case.write(shorten()).await;
        let new = case.lose_one();
        case.world.start(new).await;
        case.becomes_whole().await;
        case.assert_all_have(FILE, &[1, 1, 2]).await;
        case.restart(&[new]).await;
        case.assert_all_have(FILE, &[1, 1, 2]).await;
    });
}

#[test]
fn replica_is_rebuilt_after_a_removal_since_the_checkpoint() {
    simulate(async {
        let mut case = Case::with_checkpoint(20_000).await;
        case.write(vec![remove(FILE), create(SIDE), append(SIDE, 0, vec![3])])
            .await;
        let new = case.lose_one();
        case.world.start(new).await;
        case.becomes_whole().await;
        case.assert_all_have(SIDE, &[3]).await;
    });
}

#[test]
fn new_replica_that_dies_is_replaced_by_another() {
    simulate(async {
        let mut case = Case::with_checkpoint(20_000).await;
        // This is more entries than a replica may lag behind.
        for _ in 0..20 {
            case.write(Vec::new()).await;
        }
        let dead = case.lose_one();
        SimRuntime::sleep(Duration::from_secs(5)).await;
        case.world.stop(dead, true);
        let new = case.world.add();
        case.world.start(new).await;
        case.becomes_whole().await;
        case.assert_all_have(FILE, &[1; 20_000]).await;
    });
}

#[test]
fn interrupted_change_is_completed_before_the_next_replica_catches_up() {
    simulate(async {
        let case = Case::with_checkpoint(20_000).await;
        let leader = case.replica(case.leader);
        let [old, next] = case.followers();
        // The test changes the membership itself, so this flag ends the world's loop that does so.
        case.world.lock().is_over = true;
        let raft = &leader.0.group.raft;
        let new = case.world.add();
        case.world.start(new).await;
        let mut wanted = case.world.lock().wanted.clone();
        let member = crate::group::member(&wanted[&new]);
        // `true` waits until the learner has caught up. Below, `false` removes the old voter
        // instead of keeping it as a learner.
        raft.add_learner(new, member, true).await.unwrap();
        wanted.remove(&old);
        let change = raft.change_membership(wanted.clone().into_keys(), false);

        // One poll proposes the joint configuration. Dropping the future then interrupts the change
        // before its second step.
        assert!(change.now_or_never().is_none());
        SimRuntime::sleep(Duration::from_secs(1)).await;
        let voter_sets = || {
            let server = raft.server_metrics().borrow_watched().clone();
            server
                .membership_config
                .membership()
                .get_joint_config()
                .len()
        };
        assert_eq!(voter_sets(), 2);

        // The next change can never finish. The joint configuration must end nevertheless, or each
        // commit would still need a majority of its old voters.
        wanted.remove(&next);
        wanted.insert(case.world.add(), "never starts".into());
        let _ = SimRuntime::timeout(Duration::from_secs(1), leader.reconfigure(&wanted)).await;
        assert_eq!(voter_sets(), 1);
    });
}

#[test]
fn old_replica_stays_until_the_new_one_has_caught_up() {
    simulate(async {
        let case = Case::with_checkpoint(20_000).await;
        let old = case
            .world
            .ids()
            .into_iter()
            .find(|id| *id != case.leader)
            .unwrap();
        case.world.lock().wanted.remove(&old);
        let new = case.world.add();
        SimRuntime::sleep(Duration::from_secs(5)).await;
        let (leader, _) = case.world.running(case.leader).unwrap();
        assert!(leader.status().await.members.contains_key(&old));
        case.world.start(new).await;
        case.becomes_whole().await;
    });
}

#[test]
fn rebuild_of_a_lost_replica_obeys_the_transfer_rate() {
    simulate(async {
        let length = 4 * RATE;
        let case = Case::with_checkpoint(length as usize).await;
        let new = case.lose_one();
        let files = case.world.lock().machines[&new].files.clone();
        let begun = Instant::now();
        case.world.start(new).await;
        while !case.world.is_whole().await {
            let seconds = (Instant::now() - begun).as_secs_f64();
            // The sender pauses after each piece, and a piece is worth half a second here.
            let allowed = (seconds + 0.5) * RATE as f64;
            assert!(
                files.used() as f64 <= allowed,
                "{} bytes in {seconds} s",
                files.used()
            );
            assert!(seconds < 6.0, "it is much slower than it may be");
            SimRuntime::sleep(Duration::from_millis(50)).await;
        }
        assert_eq!(files.used(), length);
    });
}

#[test]
fn writes_in_batches_count_toward_the_next_checkpoint() {
    simulate(async {
        let mut case = Case::with_checkpoint(20_000).await;
        let leader = case.replica(case.leader);
        let writes = (0..140).map(|_| SharedCommand(case.command(Vec::new()).into()));
        leader.write_all(writes.collect()).await.unwrap();
        assert!(leader.0.group.log.bytes() < leader.0.bounds.bytes);
        SimRuntime::sleep(Duration::from_secs(2)).await;
        assert_eq!(leader.0.machine.grown(), 0);
    });
}

#[test]
fn a_batch_is_one_entry_and_each_write_has_its_own_outcome() {
    use crate::message::{Call, Served};

    simulate(async {
        let mut case = Case::with_checkpoint(20_000).await;
        let write = |folder: &str, epoch, changes| Command::Write {
            folder: folder.into(),
            epoch,
            number: 1,
            changes,
        };

        // The second claim raises the epoch of "fenced" to 2, which fences its write below.
        for folder in ["fenced", "fenced", "invalid"] {
            let folder = folder.into();
            let floor = 0;
            case.world.write(&Command::Claim { folder, floor }).await;
        }
        SimRuntime::sleep(Duration::from_secs(1)).await;
        let batch = [
            write("fenced", 1, vec![create(FILE)]),
            // The file does not exist in this folder.
            write("invalid", 1, vec![append(FILE, 0, vec![3])]),
            case.command(vec![append(FILE, 20_000, vec![1])]),
        ];
        let batch = Call::Writes(Vec::from(batch.map(|one| SharedCommand(one.into()))));
        // Each replica stores its Raft log in a journal. These are the events of those journals.
        let events = |case: &Case| {
            let replicas = case.world.ids().into_iter().map(|id| case.replica(id));
            replicas.map(|one| one.0.log.last_event()).sum::<u64>()
        };
        let before = events(&case);
        let applied = case.replica(case.leader).applied();
        let served = case.replica(case.leader).serve(batch).await;
        let Ok(Served::AllWritten(written)) = served else {
            panic!("{served:?}");
        };
        let [
            (Outcome::Fenced { epoch: 2 }, _),
            (Outcome::Refused(_), _),
            (Outcome::Written, seen),
        ] = written[..]
        else {
            panic!("{written:?}");
        };
        case.seen = seen;
        case.assert_all_have(FILE, &[1; 20_001]).await;
        assert_eq!(events(&case) - before, 3, "one event on each replica");
        assert_eq!(seen - applied, 1, "one Raft entry");

        // The stored form of the batch must give the same result.
        case.restart(&case.world.ids()).await;
        case.assert_all_have(FILE, &[1; 20_001]).await;
    });
}

#[test]
fn a_replica_whose_files_are_full_waits_and_then_catches_up() {
    simulate(async {
        let mut case = Case::with_checkpoint(20_000).await;
        let [full, _] = case.followers();
        let files = case.world.lock().machine(full).files.clone();
        files.set_capacity(files.used());
        // The first write stays in the buffer, and the second causes a checkpoint.
        for (offset, length) in [(20_000, 10), (20_010, 30_000)] {
            case.write(vec![append(FILE, offset, vec![1; length])])
                .await;
            SimRuntime::sleep(Duration::from_secs(3)).await;
        }
        assert_eq!(case.replica(full).stopped(), None);
        files.set_capacity(u64::MAX);
        SimRuntime::sleep(Duration::from_secs(3)).await;
        assert_eq!(files.used(), 50_010);
        case.restart(&[full]).await;
        case.assert_all_have(FILE, &[1; 50_010]).await;
    });
}

#[test]
fn a_replica_rejects_a_call_that_would_stop_the_volume() {
    simulate(async {
        let mut case = Case::with_checkpoint(20_000).await;
        for (folder, floor) in [("f".repeat(20 << 20), 0), (FOLDER.into(), u64::MAX)] {
            let claim = crate::message::Call::Claim { folder, floor };
            let error = case.replica(case.leader).serve(claim).await.unwrap_err();
            assert!(format!("{error:?}").contains("the limit is"), "{error:?}");
        }
        case.write(Vec::new()).await;
    });
}
