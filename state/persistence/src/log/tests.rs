//! Tests of the writer and compaction, in which the test chooses the order of their transactions.

use std::sync::Arc;

use treewarden_test_support::seeds;

use self::seeds::{Random, for_seeds};
use super::read::{Batch, Cursor, read_snapshot};
use super::tidy::tidy_in_pieces;
use super::{Log, OnDamage, Opening};
use crate::common::binding::Binding;
use crate::common::error::AppendError;
use crate::common::record::{Kind, Record};
use crate::common::transaction::{Outcome, Series, Target, Transaction, Write};
use crate::pool::block_on;
use crate::storage::{
    Fault, FileName, FileRange, Operation, RangeReader, Reader, SimulatedDisk, StorageError,
    StorageFuture,
};

/// A log, and the expected contents of its journals.
struct Written {
    disk: SimulatedDisk,
    log: Log,
    journals: [Known; 4],
}

#[derive(Clone, Copy, Default)]
struct Known {
    deleted: u64,
    last: u64,
    /// The sequence of the newest snapshot, and the byte that it consists of.
    snapshot: Option<(u64, u8)>,
}

fn open(disk: &SimulatedDisk) -> Log {
    let opening = Opening {
        on_damage: OnDamage::Refuse,
        reads_all: false,
        begins_history: false,
        is_restoring: false,
        is_internal: false,
        token: None,
        index_cache: None,
    };
    Log::open(Box::new(disk.storage()), opening).unwrap().0
}

/// A reader for which the log prefetches.
struct Batching(Arc<dyn Reader>);

impl Reader for Batching {
    fn read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize, StorageError> {
        self.0.read(file, offset, into)
    }

    fn as_ranges(&self) -> Option<&dyn RangeReader> {
        Some(self)
    }
}

impl RangeReader for Batching {
    fn read_ranges<'a>(&'a self, ranges: &'a [FileRange]) -> StorageFuture<'a, Vec<Vec<u8>>> {
        let read = |range: &FileRange| {
            let mut bytes = vec![0; range.length];
            let read = self.read(&range.file, range.offset, &mut bytes)?;
            Ok(bytes[..read].to_vec())
        };
        Box::pin(std::future::ready(ranges.iter().map(read).collect()))
    }
}

const NAMES: [&str; 4] = ["a", "b", "c", "d"];

fn write(journal: u32, kind: Kind, sequence: u64, payload: &[u8]) -> Write {
    let mut write = Write {
        target: Target::Named(Binding::new(NAMES[journal as usize].into())),
        ..Write::of_log(kind, sequence)
    };
    if !matches!(kind, Kind::Deleted | Kind::Erased) {
        let record = Record {
            kind: 0,
            version: 1,
            payload,
        };
        record.put(&mut write.records);
        write.count = 1;
    }
    write
}

impl Written {
    fn new(seed: u64) -> Self {
        let disk = SimulatedDisk::seeded(seed).file_length(16 << 10);
        let mut log = open(&disk);
        if seed.is_multiple_of(2) {
            let shared = Arc::get_mut(&mut log.shared).unwrap();
            shared.reader = Arc::new(Batching(shared.reader.clone()));
        }
        Self {
            disk,
            log,
            journals: Default::default(),
        }
    }

    fn event(&mut self, journal: u32, bytes: usize) -> Transaction {
        let known = &mut self.journals[journal as usize];
        known.last += 1;
        let payload = vec![known.last as u8; bytes];
        Transaction::One(write(journal, Kind::Events, 0, &payload))
    }

    fn deletion(&mut self, journal: u32, up_to: u64) -> Transaction {
        let known = &mut self.journals[journal as usize];
        known.deleted = known.deleted.max(up_to);
        Transaction::One(write(journal, Kind::Deleted, up_to, &[]))
    }

    fn erasure(&mut self, journal: u32) -> Transaction {
        self.journals[journal as usize] = Known::default();
        Transaction::One(write(journal, Kind::Erased, 0, &[]))
    }

    fn snapshot(&mut self, journal: u32, byte: u8) -> Transaction {
        let known = &mut self.journals[journal as usize];
        known.snapshot = Some((known.last, byte));
        Transaction::One(write(journal, Kind::Snapshot, known.last, &[byte]))
    }

    fn commit(&mut self, transaction: &Transaction) -> Outcome {
        block_on(self.log.commit(&[transaction])).remove(0)
    }

    fn append(&mut self, journal: u32, events: u64, bytes: usize) {
        for _ in 0..events {
            let event = self.event(journal, bytes);
            self.commit(&event).unwrap();
        }
    }

    /// Fills a few segments with garbage.
    fn waste(&mut self) {
        self.append(3, 5, 10_000);
        let deletion = self.deletion(3, self.journals[3].last);
        self.commit(&deletion).unwrap();
    }

    /// Compacts the log. The transactions that `others` returns are written before each transaction
    /// of the compaction, in the same frame.
    fn tidy(&mut self, mut others: impl FnMut(&mut Self) -> Vec<Transaction> + Send) {
        let shared = self.log.shared.clone();
        let tidied = block_on(tidy_in_pieces(
            &shared,
            500,
            &mut |transaction: Transaction| {
                let others = others(self);
                let all: Vec<_> = others.iter().chain([&transaction]).collect();
                let mut outcomes = block_on(self.log.commit(&all));
                let outcome = outcomes.pop().unwrap();
                assert!(outcomes.iter().all(Result::is_ok), "{outcomes:?}");
                outcome
            },
        ));
        tidied.unwrap();
    }

    /// Asserts that the log has the expected contents, also after a power cut.
    fn check(mut self) {
        for _ in 0..2 {
            let shared = &self.log.shared;
            let named = shared.index().len();
            assert_eq!(shared.index().journals().count(), named);
            for (known, name) in self.journals.iter().zip(NAMES) {
                let Some(journal) = shared.index().find(name) else {
                    assert_eq!(known.last, 0, "journal {name}");
                    continue;
                };
                let mut batch = Batch::default();
                let mut cursor = Cursor::new(journal, known.deleted + 1);
                let read = block_on(cursor.read(shared, &mut batch, usize::MAX, usize::MAX));
                read.unwrap();
                let found = batch.events().map(|(at, event)| (at, event.payload[0]));
                let expected = (known.deleted + 1..=known.last).map(|at| (at, at as u8));
                assert!(found.eq(expected), "journal {journal}");
                let newest = shared.index().journal(journal).and_then(|j| j.snapshots[0]);
                let newest = newest.map(|at| {
                    (
                        at.sequence,
                        block_on(read_snapshot(shared, at)).unwrap().2[0],
                    )
                });
                assert_eq!(newest, known.snapshot, "journal {journal}");
            }
            self.disk.cut_power();
            self.log = open(&self.disk);
        }
    }
}

#[test]
fn deletion_during_compaction_loses_no_other_events() {
    let mut written = Written::new(1);
    written.append(0, 1, 600);
    written.append(1, 10, 10);
    written.waste();
    // The deletion is written with the copy of the first journal. By then, the events of the second
    // journal are listed but not read yet.
    written.tidy(|written| vec![written.deletion(1, 3)]);
    assert!(written.log.shared.index().oldest > 1);
    written.check();
}

#[test]
fn compaction_does_not_overwrite_a_concurrent_snapshot() {
    let mut written = Written::new(1);
    written.append(0, 1, 10);
    let old = written.snapshot(0, 1);
    written.commit(&old).unwrap();
    written.waste();
    let mut new = Some(written.snapshot(0, 2));
    written.tidy(|_| new.take().into_iter().collect());
    written.check();
}

#[test]
fn compaction_drops_its_copy_of_a_concurrently_replaced_state() {
    let state = |byte| Transaction::One(write(0, Kind::State, 0, &[byte]));
    let mut written = Written::new(1);
    written.commit(&state(1)).unwrap();
    written.waste();
    let mut new = Some(state(2));
    written.tidy(|_| new.take().into_iter().collect());
    assert!(new.is_none());
    for _ in 0..2 {
        let index = written.log.shared.index().clone();
        let kept = index.journal(index.find("a").unwrap()).unwrap().snapshots;
        assert_eq!(
            kept.map(|snapshot| snapshot.map(|located| located.sequence)),
            [Some(2), None]
        );
        written.disk.cut_power();
        written.log = open(&written.disk);
    }
}

#[test]
fn a_segment_that_is_needed_is_not_retired() {
    let mut written = Written::new(1);
    written.append(0, 1, 10);
    written.waste();
    let refused = written.commit(&Transaction::One(Write::of_log(Kind::Retired, 2)));
    assert!(matches!(refused, Err(AppendError::Conflict { .. })));
    written.check();
}

#[test]
fn hold_that_is_taken_during_compaction_keeps_the_segment() {
    let mut written = Written::new(1);
    written.append(0, 1, 10);
    written.waste();
    let mut hold = None;
    written.tidy(|written| {
        hold.get_or_insert_with(|| written.log.shared.hold(0, u64::MAX));
        Vec::new()
    });
    assert!(hold.is_some());
    assert_eq!(written.log.shared.index().oldest, 0);

    drop(hold);
    written.tidy(|_| Vec::new());
    assert!(written.log.shared.index().oldest > 1);
    written.check();
}

#[test]
fn random_writes_during_compaction_lose_nothing() {
    for_seeds(300, |seed| {
        let mut random = Random::new(seed);
        let mut any = |written: &mut Written| {
            let journal = random.below(3) as u32;
            let Known { deleted, last, .. } = written.journals[journal as usize];
            match random.below(7) {
                0 if last > deleted => written.deletion(journal, last.min(deleted + 2)),
                1 if last > 0 => written.snapshot(journal, random.below(256) as u8),
                2 if random.below(3) == 0 => written.erasure(journal),
                _ => written.event(journal, 1 + random.below(300) as usize),
            }
        };
        let mut written = Written::new(seed);
        for _ in 0..2 {
            for _ in 0..30 {
                let transaction = any(&mut written);
                written.commit(&transaction).unwrap();
            }
            written.waste();
            written.tidy(|written| {
                let earlier = any(written);
                written.commit(&earlier).unwrap();
                vec![any(written)]
            });
        }
        assert!(written.log.shared.index().oldest > 1);
        written.check();
    });
}

#[test]
fn refusal_fails_only_its_own_series_within_a_frame() {
    let mut written = Written::new(1);
    let one = Series::default();
    let other = Series::default();
    let event = |series: &Series, expected| {
        let write = Write {
            expected,
            ..write(0, Kind::Events, 0, b"event")
        };
        Transaction::InSeries(vec![write], series.clone())
    };
    let outcomes = block_on(written.log.commit(&[
        &event(&one, Some(0)),
        &event(&other, Some(0)),
        &event(&other, Some(1)),
        &event(&other, None),
        &event(&one, Some(1)),
    ]));
    let are_written = outcomes.iter().map(Result::is_ok);
    assert!(
        are_written.eq([true, false, false, false, true]),
        "{outcomes:?}"
    );
}

#[test]
fn a_frame_that_is_not_written_deletes_and_creates_nothing() {
    let mut written = Written::new(1);
    let upgrade = written.erasure(2);
    written.commit(&upgrade).unwrap();
    written.append(0, 3, 10);
    let again = [Kind::Erased, Kind::Events].map(|kind| write(0, kind, 0, b"lost"));
    written.disk.inject(Operation::Append, 0, Fault::IsFull);
    let refused = written.commit(&Transaction::Several(again.into()));
    assert!(matches!(refused, Err(AppendError::Full(_))), "{refused:?}");
    written.append(0, 1, 10);
    written.check();
}

#[test]
fn deleted_journals_leave_nothing_in_the_index() {
    let mut written = Written::new(1);
    for kind in [Kind::Events, Kind::Erased] {
        for key in 0..2000 {
            let target = Target::Named(Binding::new(format!("key/{key}").into()));
            let write = Write {
                target,
                ..write(0, kind, 0, b"event")
            };
            written.commit(&Transaction::One(write)).unwrap();
        }
    }
    written.commit(&Transaction::new_segment()).unwrap();
    assert_eq!(written.log.shared.index().footprint(), 0);
    written.disk.cut_power();
    assert_eq!(open(&written.disk).shared.index().footprint(), 0);
}

#[test]
fn cursors_read_uneven_entries_from_any_event_while_the_log_changes() {
    for_seeds(20, |seed| {
        let mut random = Random::new(seed);
        let mut written = Written::new(seed);
        let mut cursors = Vec::new();
        for _ in 0..60 {
            let mut entry = write(0, Kind::Events, 0, &[]);
            entry.records = Vec::new();
            entry.count = 1 + random.below(4) as u32;
            for _ in 0..entry.count {
                let event = written.event(0, 1 << random.below(12));
                entry.records.extend(&event.writes()[0].records);
            }
            written.commit(&Transaction::One(entry)).unwrap();
            written.append(1, random.below(2), 1500);
            if random.below(15) == 0 {
                written.waste();
                written.tidy(|_| Vec::new());
            }
            let last = written.journals[0].last;
            cursors.push(Cursor::new(0, 1 + random.below(last)));
            for cursor in cursors.iter_mut().rev().take(8) {
                let first = cursor.next();
                let mut batch = Batch::default();
                let bytes = 1 << random.below(16);
                let events = 1 << random.below(6);
                block_on(cursor.read(&written.log.shared, &mut batch, bytes, events)).unwrap();
                let found = batch.events().map(|(at, event)| (at, event.payload[0]));
                assert!(found.eq((first..cursor.next()).map(|at| (at, at as u8))));
                assert!(batch.size() >= bytes || batch.len() >= events || cursor.next() > last);
            }
        }
    });
}
