use std::sync::Arc;

use treewarden_base::random::Random;
use treewarden_persistence::storage::{
    DurableEnd, Epoch, Fault, FileName, Operation, SimulatedDisk, Storage,
};

use super::*;
use crate::raft::Content;

fn at(term: u64, index: u64) -> Position {
    Position {
        term,
        leader: 1,
        index,
    }
}

fn entry(term: u64, index: u64, length: usize) -> Entry {
    let command = Command::Put {
        key: format!("key {index}"),
        value: vec![term as u8; length],
        expected: crate::state::Expected::Any,
    };
    Entry {
        at: at(term, index),
        content: Content::Command(Arc::new(command)),
    }
}

fn open(disk: &SimulatedDisk) -> Result<Journal, OpenError> {
    Journal::open(Box::new(disk.storage()), 7)
}

/// Returns a random change that is valid in this state.
fn change(kept: &DurableState, random: &mut Random) -> Change {
    let next = kept.next_index();
    let first = kept.entries.front().map_or(next, |entry| entry.at.index);
    let term = kept.vote.map_or(1, |vote| vote.term);
    let covered = kept.snapshot.as_ref().and_then(|snapshot| snapshot.last);
    match random.below(12) {
        0 => Change::Vote(Vote {
            term: term + 1,
            candidate: random.up_to(3),
            is_elected: random.one_in(2),
        }),
        1 if next > first => Change::Truncate((first + random.up_to(next - first)).checked_sub(1)),
        2 if next > first => Change::Snapshot(Snapshot {
            last: Some(kept.entries[random.below(kept.entries.len())].at),
            bytes: Arc::new(vec![3; random.below(4000)]),
        }),
        3 if covered.is_some_and(|last| last.index >= first && last.index < next) => {
            Change::Purge(covered.expect("checked"))
        }
        _ => Change::Append(
            (0..1 + random.up_to(3))
                .map(|more| entry(term, next + more, random.below(700)))
                .collect(),
        ),
    }
}

#[test]
fn synced_changes_survive_any_power_cut() {
    for seed in 0..150 {
        let disk = SimulatedDisk::seeded(seed).file_length(8 << 10);
        let mut random = Random::new(seed);
        // The acknowledged state, and that state with the write that was in progress.
        let mut acked = DurableState::default();
        let mut torn = DurableState::default();
        for _ in 0..4 {
            let mut journal = match open(&disk) {
                Ok(journal) => journal,
                // The power was cut while the log was being opened.
                Err(OpenError::Storage(_)) => continue,
                Err(error) => panic!("seed {seed}: {error}"),
            };
            let found = journal.kept().clone();
            assert!(found == acked || found == torn, "seed {seed}");
            acked = found;
            disk.cut_power_after(random.up_to(60));
            loop {
                let mut changes = Vec::new();
                torn = acked.clone();
                for _ in 0..=random.up_to(2) {
                    let next = change(&torn, &mut random);
                    torn.apply(next.clone()).unwrap();
                    changes.push(next);
                }
                if journal.write(changes).is_err() {
                    break;
                }
                acked = torn.clone();
                if random.one_in(4) && journal.prove().is_err() {
                    break;
                }
            }
        }
    }
}

#[test]
fn damaged_acknowledged_data_is_never_taken_for_a_torn_write() {
    let mut found = 0;
    for seed in 0..200 {
        let disk = SimulatedDisk::seeded(seed);
        let mut random = Random::new(seed);
        let mut journal = open(&disk).unwrap();
        for index in 0..5 {
            let changes = vec![Change::Append(vec![entry(1, index, 50)])];
            journal.write(changes).unwrap();
        }
        journal.prove().unwrap();
        let kept = journal.kept().clone();
        drop(journal);
        let (file, bytes) = disk.contents().pop().unwrap();
        let end = bytes.iter().rposition(|&byte| byte != 0).unwrap();
        let offset = random.up_to(end as u64);
        assert!(disk.flip(&file, offset, 1 << random.below(8)));
        match open(&disk) {
            Err(OpenError::Damaged { .. }) => found += 1,
            // The last frame is empty and may be lost.
            Ok(journal) => assert_eq!(*journal.kept(), kept, "seed {seed}"),
            Err(error) => panic!("seed {seed}: {error}"),
        }
    }
    assert!(found > 150, "{found}");
}

/// Returns a disk with five acknowledged entries, the last of which no later frame proves.
fn disk_with_entries() -> (SimulatedDisk, FileName, u64) {
    let disk = SimulatedDisk::seeded(1).file_length(8 << 10);
    let mut journal = open(&disk).unwrap();
    for index in 0..5 {
        let changes = vec![Change::Append(vec![entry(1, index, 20)])];
        journal.write(changes).unwrap();
    }
    let end = disk.storage().recorded_end().unwrap().unwrap();
    (disk, end.file, end.length)
}

fn assert_damaged(disk: &SimulatedDisk, expected: &str) {
    let before = disk.contents();
    match open(disk).map(drop) {
        Err(error @ OpenError::Damaged { .. }) => {
            assert!(error.to_string().contains(expected), "{error}");
        }
        other => panic!("{other:?}"),
    }
    assert_eq!(disk.contents(), before);
}

#[test]
fn a_log_that_is_shortened_or_flipped_at_any_byte_is_refused() {
    let (_, file, length) = disk_with_entries();
    for offset in 0..length {
        let (disk, ..) = disk_with_entries();
        disk.truncate(&file, offset);
        assert_damaged(&disk, file.as_str());
        let (disk, ..) = disk_with_entries();
        disk.flip(&file, offset, 1);
        assert_damaged(&disk, file.as_str());
    }
}

#[test]
fn a_missing_newest_file_is_refused_although_an_older_one_remains() {
    let (disk, older, _) = disk_with_entries();
    let (_, bytes) = disk.contents().pop().unwrap();
    drop(open(&disk).unwrap());
    let (newest, _) = disk.contents().pop().unwrap();
    disk.delete(&newest);
    disk.put(older, bytes);
    assert_damaged(
        &disk,
        "raft-0000000002 is damaged at byte 0: the file is missing",
    );
}

#[test]
fn a_log_that_vanished_with_its_mark_is_refused_if_it_must_exist() {
    let (disk, file, _) = disk_with_entries();
    disk.delete(&file);
    disk.delete_end();
    let reopened = Journal::reopen(Box::new(disk.storage()), 7).map(drop);
    assert!(matches!(reopened, Err(OpenError::Damaged { .. })));
}

#[test]
fn a_mark_that_an_earlier_release_left_behind_is_no_damage() {
    let (disk, file, length) = disk_with_entries();
    // That release continues the log in a new, shorter file and does not update the mark.
    let mut journal = open(&disk).unwrap();
    journal.write(vec![Change::Truncate(None)]).unwrap();
    drop(open(&disk).unwrap());
    let mut storage = disk.storage();
    storage.claim(Epoch(0)).unwrap();
    storage.record_end(&DurableEnd::new(file, length)).unwrap();
    assert_eq!(open(&disk).unwrap().kept().next_index(), 0);
}

fn snapshot(index: u64) -> Snapshot {
    Snapshot {
        last: Some(at(1, index)),
        bytes: Arc::default(),
    }
}

#[test]
fn an_older_snapshot_that_an_earlier_release_wrote_last_is_ignored() {
    let disk = SimulatedDisk::seeded(1);
    let changes = vec![
        Change::Snapshot(snapshot(9)),
        Change::Snapshot(snapshot(3)),
        Change::Purge(at(1, 9)),
    ];
    open(&disk).unwrap().write(changes).unwrap();
    assert_eq!(open(&disk).unwrap().kept().covered(), Some(at(1, 9)));
}

#[test]
fn a_gap_between_the_snapshot_and_the_log_is_refused() {
    let disk = SimulatedDisk::seeded(1);
    let kept = DurableState {
        purged: Some(at(1, 9)),
        snapshot: Some(snapshot(3)),
        ..DurableState::default()
    };
    Journal::create(Box::new(disk.storage()), 7, kept).unwrap();
    assert_damaged(&disk, "does not cover");
}

#[test]
fn unsynced_writes_of_a_killed_process_are_synced_on_open() {
    for seed in 0..50 {
        let disk = SimulatedDisk::seeded(seed);
        let mut journal = open(&disk).unwrap();
        // The bytes are in the cache of the operating system, and never reach the disk.
        disk.inject(Operation::Sync, 0, Fault::Fails);
        let changes = vec![Change::Append(vec![entry(1, 0, 3000)])];
        assert!(journal.write(changes).is_err());
        disk.kill();
        let found = open(&disk).unwrap().kept().clone();
        disk.cut_power();
        assert_eq!(*open(&disk).unwrap().kept(), found, "seed {seed}");
    }
}

#[test]
fn changes_can_be_retried_after_a_full_disk() {
    let disk = SimulatedDisk::seeded(1);
    let mut journal = open(&disk).unwrap();
    let mut index = 0;
    disk.set_capacity(disk.used() + 5_000);
    let changes = loop {
        let changes = vec![Change::Append(vec![entry(1, index, 900)])];
        match journal.write(changes) {
            Ok(()) => index += 1,
            Err((error, changes)) => {
                assert_eq!(
                    error.kind,
                    treewarden_persistence::storage::StorageErrorKind::Full
                );
                break changes;
            }
        }
    };
    disk.set_capacity(u64::MAX);
    journal.write(changes).unwrap();
    drop(journal);
    assert_eq!(open(&disk).unwrap().kept().next_index(), index + 1);
}

#[test]
fn rotation_interrupted_by_a_full_disk_removes_the_old_file() {
    let disk = SimulatedDisk::seeded(1).file_length(8 << 10);
    let mut journal = open(&disk).unwrap();
    let append = |index, length| vec![Change::Append(vec![entry(1, index, length)])];
    journal.write(append(0, 9_000)).unwrap();

    // The first frame of the new file fits, but its proof does not.
    disk.inject(Operation::Append, 1, Fault::IsFull);
    let (_, changes) = journal.write(append(1, 20)).unwrap_err();
    assert_eq!(disk.contents().len(), 2);

    journal.write(changes).unwrap();
    assert_eq!(disk.contents().len(), 1);
    disk.cut_power();
    assert_eq!(open(&disk).unwrap().kept().next_index(), 2);
}

#[test]
fn foreign_and_newer_files_are_rejected_unchanged() {
    let disk = SimulatedDisk::seeded(1);
    drop(open(&disk).unwrap());
    let before = disk.contents();
    let other = Journal::open(Box::new(disk.storage()), 8).map(|_| ());
    assert!(matches!(
        other,
        Err(OpenError::OtherVoter {
            found: 7,
            expected: 8
        })
    ));
    assert_eq!(disk.contents(), before);

    let mut later = Vec::new();
    format::write_frame(1, 0, &mut later, |buffer| {
        let head = (format::VERSION + 1, "whatever");
        Ok(postcard::to_extend(&head, buffer)?)
    })
    .unwrap();
    let (file, _) = before.into_iter().next().unwrap();
    disk.put(file, later);
    assert!(matches!(open(&disk), Err(OpenError::Newer { .. })));
}

#[test]
fn log_file_size_is_bounded() {
    let disk = SimulatedDisk::seeded(1).file_length(16 << 10);
    let mut journal = open(&disk).unwrap();
    for index in 0..2_000 {
        let at = at(1, index);
        let snapshot = Snapshot {
            last: Some(at),
            bytes: Arc::default(),
        };
        let changes = vec![
            Change::Append(vec![entry(1, index, 100)]),
            Change::Snapshot(snapshot),
            Change::Purge(at),
        ];
        journal.write(changes).unwrap();
        assert!(disk.used() < 64 << 10, "{}", disk.used());
    }
}
