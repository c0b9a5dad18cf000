//! The log and the state machine, tested through openraft's storage traits.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use openraft::StorageError;
use openraft::storage::RaftLogStorage;
use openraft::testing::log::{StoreBuilder, Suite};
use treewarden_base::sync::MutexExt;
use treewarden_persistence::storage::SimulatedDisk;

use super::Timing;
use super::applied::{Applied, Image};
use super::machine::Machine;
use crate::log::{self, Change, Disk, DurableState, Entry, Journal};
use crate::raft::TokioRuntime;
use crate::raft::{Content, LogStore, MachineAdapter, Position, Snapshot, StateMachine, Types};

type Config = Types<TokioRuntime>;

fn open(disk: &SimulatedDisk) -> Journal {
    Journal::open(Box::new(disk.storage()), 0).unwrap()
}

fn writer(disk: &SimulatedDisk) -> Disk {
    let latency = || Duration::from_millis(1);
    let (writer, task) = log::run_in_task(open(disk), tokio::time::sleep, latency);
    tokio::spawn(task);
    writer
}

fn stores(writer: &Disk) -> (LogStore, Machine, Arc<Applied>) {
    let clock = Arc::new(|| Duration::ZERO);
    let applied = Arc::new(Applied::new(Image::default(), clock, Timing::default()));
    let machine = Machine::new(applied.clone(), writer.clone(), None);
    let log = LogStore::new(None, None, DurableState::default().entries, writer.clone());
    (log, machine, applied)
}

fn at(index: u64) -> Position {
    Position {
        term: 1,
        leader: 1,
        index,
    }
}

/// The suite skips indexes and purges entries that no snapshot covers. Raft does neither, and the
/// journal rejects both. Returns the writes that make `change` valid; the suite does not see them.
fn missing_before(kept: &DurableState, change: &Change) -> Vec<Change> {
    let blank = |index| Entry {
        at: at(index),
        content: Content::Blank,
    };
    match change {
        Change::Append(entries) => {
            let skipped = kept.next_index()..entries[0].at.index;
            vec![Change::Append(skipped.map(blank).collect())]
        }
        Change::Purge(upto) => vec![Change::Snapshot(log::Snapshot {
            last: Some(*upto),
            bytes: Arc::default(),
        })],
        _ => Vec::new(),
    }
}

struct OnSimulatedDisk;

impl StoreBuilder<Config, LogStore, MachineAdapter> for OnSimulatedDisk {
    async fn build(&self) -> Result<((), LogStore, MachineAdapter), StorageError<Config>> {
        let kept = Mutex::new(DurableState::default());
        let writer = writer(&SimulatedDisk::seeded(1)).preceded_by(move |change| {
            let mut kept = kept.locked();
            let missing = missing_before(&kept, change);
            for change in missing.iter().chain([change]) {
                kept.apply(change.clone()).unwrap();
            }
            missing
        });
        let (log, machine, _) = stores(&writer);
        Ok(((), log, MachineAdapter(Box::new(machine))))
    }
}

#[tokio::test(start_paused = true)]
async fn the_storage_suite_of_openraft_passes() {
    Suite::test_all(OnSimulatedDisk).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_slow_build_does_not_replace_an_installed_snapshot() {
    for is_concurrent in [false, true] {
        let disk = SimulatedDisk::seeded(1);
        let writer = writer(&disk);
        let (mut log, machine, applied) = stores(&writer);
        applied.blank(at(3));
        let build = machine.build_snapshot();
        let newer = Image {
            last: Some(at(9)),
            ..Image::default()
        };
        let bytes = Arc::new(newer.to_bytes().unwrap());
        let install = machine.install_snapshot(Snapshot::new(newer.progress(), bytes));
        let (installed, built) = if is_concurrent {
            tokio::join!(install, build)
        } else {
            (install.await, build.await)
        };
        installed.and(built).unwrap();
        let purge = RaftLogStorage::<Config>::purge(&mut log, at(9).into());
        purge.await.unwrap();

        let current = machine.current_snapshot().unwrap();
        assert_eq!(current.progress, newer.progress());
        writer.close().await;
        let journal = open(&disk);
        assert_eq!(journal.kept().covered(), Some(at(9)));
        assert_eq!(journal.kept().purged, Some(at(9)));
    }
}
