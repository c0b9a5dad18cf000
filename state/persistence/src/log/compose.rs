//! [`Composer`]: checks transactions against the index, and puts their entries into a frame.
//!
//! Readers see a frame only when it is durable. Until then, its effects are in `Journal::tail`,
//! `Journal::is_erasing` and the composer itself.

use std::collections::HashMap;
use std::sync::Arc;

use super::format::entry::Entry;
use super::format::frame::FrameBuilder;
use super::index::{Index, Journal, Mark};
use crate::common::binding::Binding;
use crate::common::error::AppendError;
use crate::common::record::Kind;
use crate::common::transaction::{Committed, Outcome, Target, Transaction, Write};
use crate::common::transaction::{Kept, check_expected};
use crate::common::varint;

pub(super) struct Composer<'l> {
    segment: u32,
    /// The position of the frame's first entry.
    position: u64,
    frame: &'l mut FrameBuilder,
    marks: &'l mut Vec<Mark>,
    /// The journal and sequence of each new snapshot in the frame. The index does not have them
    /// yet.
    snapshots: Vec<(u64, u64)>,
    /// The journals that the frame creates. The index does not find their names yet.
    created: HashMap<Arc<str>, u64>,
}

impl<'l> Composer<'l> {
    pub(super) fn new(
        segment: u32,
        position: u64,
        frame: &'l mut FrameBuilder,
        marks: &'l mut Vec<Mark>,
    ) -> Self {
        Self {
            segment,
            position,
            frame,
            marks,
            snapshots: Vec::new(),
            created: HashMap::new(),
        }
    }

    /// Checks a transaction, and adds its entries to the frame. After an error, the frame is
    /// unchanged. A success holds only once the frame is durable.
    ///
    /// `kept` receives the appends whose events their journal's handle caches.
    pub(super) fn add<'t>(
        &mut self,
        index: &mut Index,
        transaction: &'t Transaction,
        kept: &mut Vec<Kept<'t>>,
    ) -> Outcome {
        // A transaction is atomic, so all its writes are checked before the first one is added.
        self.check(index, transaction)?;

        let mut committed = Committed::NOTHING;
        let last = transaction.writes().len().saturating_sub(1);
        for (at, write) in transaction.writes().iter().enumerate() {
            // Every write but the last is flagged as continued, which is how readers find the end
            // of a transaction. Compaction copies are never flagged.
            let is_more = at < last;
            match write.target {
                // This entry belongs to no journal, so its subject is 0.
                Target::Log => self.push(&write.entry(0, write.sequence, is_more)),
                Target::Copy { journal, segment } => self.copy(index, journal, write, segment),
                Target::Named(ref binding) => {
                    committed.sequence = self.write(index, binding, write, is_more);
                    if let (Some(recent), Kind::Events) = (&binding.recent, write.kind) {
                        kept.push((recent, write, committed.sequence));
                    }
                    // An entry that names the journal can precede that of the write, which is the
                    // last one so far.
                    if at == 0 {
                        committed.position = self.position + u64::from(self.frame.count()) - 1;
                    }
                }
            }
        }

        Ok(committed)
    }

    fn check(&self, index: &Index, transaction: &Transaction) -> Result<(), AppendError> {
        transaction.check()?;
        for write in transaction.writes() {
            match &write.target {
                Target::Named(binding) => {
                    check_expected(self.find(index, binding), binding, write)?
                }
                Target::Log => check_retirement(index, write.sequence)?,
                Target::Copy { .. } => {}
            }
        }
        Ok(())
    }

    /// Returns the number and the last sequence of the journal that has a name at this point of
    /// the frame.
    fn find(&self, index: &Index, binding: &Binding) -> Option<(u64, u64)> {
        let live = |number| {
            let journal = index.journal(number).filter(|found| !found.is_erasing)?;
            Some((number, journal.tail))
        };
        (binding.seen().and_then(live))
            .or_else(|| live(*self.created.get(&binding.name)?))
            .or_else(|| live(index.find(&binding.name)?))
    }

    /// Adds a write that has passed its check. Returns the last sequence of its journal.
    ///
    /// It creates the journal if there is none. `is_more` is set if the transaction has further
    /// writes.
    fn write(&mut self, index: &mut Index, binding: &Binding, write: &Write, is_more: bool) -> u64 {
        let number = match self.find(index, binding) {
            Some((number, _)) => number,
            None => {
                let number = index.create(binding.name.clone(), self.segment);
                self.created.insert(binding.name.clone(), number);
                binding.see(number);
                number
            }
        };
        let journal = index.mention(number, self.segment);

        // A restore uses this kind to raise a journal's last sequence number, through
        // `Journal::skip_to`. The entry that names a journal records `last` and `deleted`, so no
        // other entry is needed.
        if write.kind == Kind::Journal {
            journal.last = write.sequence;
            journal.tail = write.sequence;
            // Here `count` is a flag that marks the skipped events as deleted.
            if write.count > 0 {
                journal.deleted = write.sequence;
            }
            self.push_name(number, journal, is_more);
            return write.sequence;
        }

        // Other entries refer to the journal by its number, so the log needs one that names it.
        // `home` is the segment of that entry, or 0 if there is none. The write follows it in the
        // same transaction.
        if journal.home == 0 {
            self.push_name(number, journal, true);
        }

        // Later writes of this frame are checked against `tail`. Readers use `last`, which advances
        // only when these entries are durable.
        let sequence = match write.kind {
            Kind::Events | Kind::State => journal.tail + 1,
            // A deletion records the last sequence number that the journal had.
            Kind::Erased => journal.tail,
            _ => write.sequence,
        };
        let tail = match write.kind {
            Kind::Events => journal.tail + u64::from(write.count),
            Kind::State => journal.tail + 1,
            // The name is free again, and a successor starts from the beginning.
            Kind::Erased => 0,
            _ => journal.tail,
        };
        journal.tail = tail;
        journal.is_erasing = write.kind == Kind::Erased;
        // A compaction copy later in this frame must not replace this snapshot with an old one of
        // the same sequence number.
        if write.kind == Kind::Snapshot {
            self.snapshots.push((number, sequence));
        }

        self.push(&write.entry(number, sequence, is_more));
        tail
    }

    /// Adds a compaction copy, unless its data was deleted or replaced in the meantime.
    fn copy(&mut self, index: &mut Index, number: u64, write: &Write, segment: u32) {
        let journal = index.journal_mut(number);
        let Some(journal) = journal.filter(|journal| !journal.is_erasing) else {
            return;
        };
        let is_needed = match write.kind {
            Kind::Journal if [segment, 0].contains(&journal.home) => {
                return self.push_name(number, journal, false);
            }
            Kind::Events => journal.runs.iter().any(|run| {
                run.segment == segment && (run.first..run.end).contains(&write.sequence)
            }),
            Kind::Snapshot if self.snapshots.contains(&(number, write.sequence)) => false,
            Kind::State | Kind::Snapshot => {
                let mut snapshots = journal.snapshots.iter().flatten();
                snapshots.any(|snapshot| {
                    snapshot.segment == segment && snapshot.sequence == write.sequence
                })
            }
            _ => false,
        };
        if is_needed {
            // `is_more` is false, because the next copy of the transaction may be omitted.
            self.push(&write.entry(number, write.sequence, false));
        }
    }

    fn push_name(&mut self, number: u64, journal: &mut Journal, is_more: bool) {
        journal.home = self.segment;
        let mut records = Vec::with_capacity(journal.name.len() + 1);
        varint::put(&mut records, journal.deleted);
        records.extend_from_slice(journal.name.as_bytes());
        self.push(&Entry {
            kind: Kind::Journal,
            is_copy: false,
            is_more,
            subject: number,
            sequence: journal.last,
            count: 0,
            records: &records,
        });
    }

    pub(super) fn push(&mut self, entry: &Entry<'_>) {
        let offset = self.frame.push(entry);
        self.marks.push(Mark::new(entry, self.segment, offset));
    }
}

/// Fails if a journal needs a segment before `oldest`. Nothing could bring that data back, and the
/// check runs only once for each segment.
fn check_retirement(index: &Index, oldest: u64) -> Result<(), AppendError> {
    if oldest == 0 {
        return Ok(());
    }
    if index.paging.usage.needs_before(oldest) {
        return Err(AppendError::Conflict {
            journal: "(inactive)".into(),
            expected: 0,
            found: 0,
        });
    }
    match index
        .journals()
        .find(|journal| journal.needs_before(oldest))
    {
        None => Ok(()),
        Some(journal) => Err(AppendError::Conflict {
            journal: journal.name.clone(),
            expected: journal.deleted,
            found: journal.tail,
        }),
    }
}
