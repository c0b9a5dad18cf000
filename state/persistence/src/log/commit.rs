//! Group commit: many transactions, one frame, one sync.

use std::borrow::Borrow;
use std::sync::{Arc, OnceLock};

use super::format::entry::{Entry, HEAD_MAX, Kind};
use super::format::frame::{FrameBuilder, FrameHead, HEADER, Holds};
use super::format::varint;
use super::index::{Index, Journal, Mark};
use super::{AppendError, Ended, Log};
use crate::storage::{StorageError, StorageErrorKind};

/// More bytes than this in one transaction are refused.
pub(crate) const TRANSACTION_MAX: usize = 16 << 20;

/// Writes that become durable together or not at all.
#[derive(Debug)]
pub(crate) enum Transaction {
    One(Write),
    Several(Vec<Write>),
    /// Written only if all before it in its series were.
    #[cfg_attr(
        not(any(test, feature = "actors")),
        expect(dead_code, reason = "only actors write series")
    )]
    InSeries(Vec<Write>, Series),
}

/// Transactions of which each builds on the one before, and does not wait for it. Once one is refused, all later ones are, with the same error.
#[derive(Clone, Debug, Default)]
pub(crate) struct Series(Arc<OnceLock<AppendError>>);

impl Series {
    /// One that has ended with this refusal.
    #[cfg(feature = "actors")]
    pub(crate) fn ended(error: AppendError) -> Self {
        Self(Arc::new(error.into()))
    }
}

/// What one transaction writes to one journal.
#[derive(Debug)]
pub(crate) struct Write {
    /// The number of the journal.
    pub(crate) journal: u32,
    pub(crate) kind: Kind,
    /// The last sequence that the writer knows of; `None` if it does not matter.
    pub(crate) expected: Option<u64>,
    /// It is there already, in this segment, which will go.
    pub(crate) copy_of: Option<u32>,
    /// For snapshots and deletions: up to where. For copies: where. For others it follows from the journal.
    pub(crate) sequence: u64,
    pub(crate) count: u32,
    pub(crate) records: Vec<u8>,
}

impl Write {
    /// Returns the number of bytes that count toward [`TRANSACTION_MAX`].
    pub(crate) fn size(&self) -> usize {
        self.records.len() + HEAD_MAX
    }

    fn entry(&self, sequence: u64, is_more: bool) -> Entry<'_> {
        Entry {
            kind: self.kind,
            is_copy: self.copy_of.is_some(),
            is_more,
            subject: self.journal,
            sequence,
            count: self.count,
            records: &self.records,
        }
    }

    /// About the log itself, not about a journal.
    pub(crate) fn of_log(kind: Kind, sequence: u64) -> Self {
        Self {
            journal: 0,
            kind,
            expected: None,
            copy_of: None,
            sequence,
            count: 0,
            records: Vec::new(),
        }
    }
}

/// A transaction that is durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Committed {
    /// Of its first entry in the log.
    pub(crate) position: u64,
    /// The last sequence of the journal that it wrote to last.
    pub(crate) sequence: u64,
}

impl Committed {
    /// Of a transaction without writes.
    const NOTHING: Self = Self {
        position: 0,
        sequence: 0,
    };
}

pub(crate) type Outcome = Result<Committed, AppendError>;

impl Transaction {
    pub(crate) fn writes(&self) -> &[Write] {
        match self {
            Self::One(write) => std::slice::from_ref(write),
            Self::Several(writes) | Self::InSeries(writes, _) => writes,
        }
    }

    /// Why one before it in its series was not written.
    fn refusal(&self) -> Option<&AppendError> {
        match self {
            Self::InSeries(_, series) => series.0.get(),
            _ => None,
        }
    }

    /// It is not written, and ends its series.
    fn refuse(&self, error: &AppendError) -> Outcome {
        if let Self::InSeries(_, series) = self {
            series.0.get_or_init(|| error.clone());
        }
        Err(error.clone())
    }

    /// About as many bytes as it takes on the disk.
    pub(crate) fn size(&self) -> usize {
        self.writes().iter().map(Write::size).sum()
    }
}

impl Log {
    /// Writes these transactions as one frame, and returns when it is durable, with one outcome for each.
    pub(crate) async fn commit<T: Borrow<Transaction>>(
        &mut self,
        transactions: &[T],
    ) -> Vec<Outcome> {
        let refuse_all = |error: AppendError| -> Vec<Outcome> {
            transactions
                .iter()
                .map(|one| one.borrow().refuse(&error))
                .collect()
        };
        if let Some(ended) = &self.ended {
            return refuse_all(ended.refusal());
        }
        let size: usize = transactions.iter().map(|one| one.borrow().size()).sum();
        if size == 0 {
            // They only wait for those before them, and need no room.
            return vec![Ok(Committed::NOTHING); transactions.len()];
        }
        if !self.segment.has_room((size + HEADER) as u64)
            && let Err(error) = self.roll().await
        {
            if error.kind == StorageErrorKind::Full {
                let error = AppendError::Full(error);
                let outcome = |one: &T| match one.borrow().writes() {
                    [] => Ok(Committed::NOTHING),
                    _ => one.borrow().refuse(&error),
                };
                return transactions.iter().map(outcome).collect();
            }
            return refuse_all(self.end(error).await.refusal());
        }
        let mut marks = std::mem::take(&mut self.marks);
        let mut outcomes = self.compose(transactions, &mut marks);
        if marks.is_empty() {
            return outcomes;
        }
        match self.write_frame((self.now_ms)()).await {
            Ok(()) => self.publish(&marks).await,
            Err(error) => {
                self.forget(&marks);
                let error = match &self.ended {
                    None => AppendError::Full(error),
                    Some(Ended::Fenced(_)) => AppendError::Fenced(error),
                    Some(_) => AppendError::Unknown(error),
                };
                let is_lost = |one: &Transaction| self.ended.is_some() || !one.writes().is_empty();
                for (outcome, transaction) in outcomes.iter_mut().zip(transactions) {
                    let transaction = transaction.borrow();
                    if outcome.is_ok() && is_lost(transaction) {
                        *outcome = transaction.refuse(&error);
                    }
                }
            }
        }
        marks.clear();
        self.marks = marks;
        outcomes
    }

    /// Proves the last events, if nothing else has done so: writes an empty frame.
    pub(crate) async fn seal(&mut self) {
        if self.is_unproven() {
            self.frame.begin(self.segment.place, self.segment.end);
            if let Err(error) = self.write_frame((self.now_ms)()).await {
                tracing::warn!(%error, "failed to seal the last events of the log");
                // Not again and again: the next events will do.
                self.is_unproven = false;
            }
        }
    }

    /// Whether the last frame waits for another one that proves it.
    pub(crate) fn is_unproven(&self) -> bool {
        self.is_unproven && self.ended.is_none()
    }

    /// Writes the table of the segment, so that nothing is scanned when the store is opened again. No more is written afterwards.
    pub(crate) async fn close(&mut self) -> Result<(), StorageError> {
        match &self.ended {
            Some(Ended::Closed) => return Ok(()),
            Some(Ended::Failed(error) | Ended::Fenced(error)) => return Err(error.clone()),
            None => self.ended = Some(Ended::Closed),
        }
        self.finish_segment().await?;
        self.storage.io().sync().await
    }

    /// Puts the transactions that can be written into the frame. The outcomes of the others are final.
    fn compose<T: Borrow<Transaction>>(
        &mut self,
        transactions: &[T],
        marks: &mut Vec<Mark>,
    ) -> Vec<Outcome> {
        let shared = &self.shared;
        let mut index = shared.index();
        let mut composer = Composer {
            segment: self.segment.number as u32,
            position: self.position,
            frame: &mut self.frame,
            marks,
            snapshots: Vec::new(),
        };
        composer.frame.begin(self.segment.place, self.segment.end);
        // Whoever numbers a type does so before it hands over the first event of it.
        for (number, name) in shared.types().unwritten() {
            composer.push(&Entry {
                kind: Kind::Type,
                is_copy: false,
                is_more: false,
                subject: number,
                sequence: 0,
                count: 0,
                records: name.as_bytes(),
            });
        }
        let mut outcomes = Vec::with_capacity(transactions.len());
        for transaction in transactions {
            let transaction = transaction.borrow();
            let added = composer.add(&mut index, transaction);
            outcomes.push(added.or_else(|error| transaction.refuse(&error)));
        }
        outcomes
    }

    /// Writes the frame that was composed, and syncs it.
    ///
    /// # Errors
    ///
    /// The log has ended, unless the error says that the disk is full.
    pub(super) async fn write_frame(&mut self, time_ms: u64) -> Result<(), StorageError> {
        let count = self.frame.count();
        let head = FrameHead {
            checksum: 0,
            length: 0,
            count,
            position: self.position,
            epoch: self.epoch.0,
            previous: self.segment.previous,
            holds: Holds::Entries,
            time_ms,
        };
        let (bytes, checksum) = self.frame.finish(head);
        let (file, end) = (&self.segment.file, self.segment.end);
        if let Err(error) = self.storage.io().append(file, end, bytes).await {
            // What was written of it must not stay in front of the next frame.
            let is_cut = error.kind == StorageErrorKind::Full
                && self.storage.io().truncate(file, end).await.is_ok();
            if !is_cut {
                self.end(error.clone()).await;
            }
            return Err(error);
        }
        if let Err(error) = self.storage.io().sync().await {
            // Never again: it might succeed without having written anything.
            self.ended = Some(Ended::new(error.clone()));
            return Err(error);
        }
        self.segment.end = end + bytes.len() as u64;
        let (writer, segment) = ((self.shared.store, self.epoch), &self.segment);
        self.recorder
            .record(&mut *self.storage, writer, &segment.file, segment.end)
            .await;
        self.segment.previous = checksum;
        self.segment.has_entries |= count > 0;
        self.position += u64::from(count);
        self.is_unproven = count > 0;
        Ok(())
    }

    /// The entries of the last frame are durable: readers may have them.
    async fn publish(&mut self, marks: &[Mark]) {
        let retired = {
            let mut index = self.shared.index();
            for mark in marks {
                index.apply(*mark);
            }
            index.position = self.position;
            index.take_retired()
        };
        if let Err(error) = self.remove(retired).await {
            tracing::warn!(%error, "failed to delete an obsolete log file; the next open deletes it");
        }
        // They come before all others.
        for mark in marks.iter().take_while(|mark| mark.kind == Kind::Type) {
            self.shared.types_mut().wrote(mark.subject, mark.segment);
        }
    }

    /// The entries of the last frame are not there.
    fn forget(&mut self, marks: &[Mark]) {
        let mut index = self.shared.index();
        for mark in marks.iter().filter(|mark| mark.kind.is_of_a_journal()) {
            let journal = index.journal_mut(mark.subject);
            journal.tail = journal.last;
            if mark.kind == Kind::Journal {
                journal.home = 0;
            }
        }
    }

    /// Nothing is written any more, because something else than a sync has failed.
    async fn end(&mut self, error: StorageError) -> &Ended {
        // Whoever has fenced us may have created or removed the file. A sync tells, and nothing is made of its success.
        let fenced = self.storage.io().sync().await.err();
        let fenced = fenced.filter(|other| other.kind == StorageErrorKind::Fenced);
        self.ended.insert(Ended::new(fenced.unwrap_or(error)))
    }
}

/// Puts entries into a frame.
struct Composer<'l> {
    segment: u32,
    /// Of the first entry of the frame.
    position: u64,
    frame: &'l mut FrameBuilder,
    marks: &'l mut Vec<Mark>,
    /// The journal and sequence of each new snapshot in the frame. The index does not have them yet.
    snapshots: Vec<(u32, u64)>,
}

impl Composer<'_> {
    fn add(&mut self, index: &mut Index, transaction: &Transaction) -> Outcome {
        if let Some(error) = transaction.refusal() {
            return Err(error.clone());
        }
        let bytes = transaction.size();
        if bytes > TRANSACTION_MAX {
            return Err(AppendError::TooLarge {
                bytes,
                bytes_max: TRANSACTION_MAX,
            });
        }
        // All of them before anything is changed.
        let own = transaction.writes().iter();
        for write in own.filter(|write| write.copy_of.is_none() && write.kind.is_of_a_journal()) {
            let journal = index.journal_mut(write.journal);
            let is_as_expected = match write.kind {
                // It cannot contain or delete what was never written.
                Kind::Snapshot | Kind::Deleted => write.sequence <= journal.tail,
                _ => write
                    .expected
                    .is_none_or(|expected| expected == journal.tail),
            };
            if !is_as_expected {
                return Err(AppendError::Conflict {
                    journal: journal.name.clone(),
                    expected: write.expected.unwrap_or(write.sequence),
                    found: journal.tail,
                });
            }
        }
        let writes = transaction.writes().iter();
        for write in writes.filter(|write| write.kind == Kind::Retired) {
            // Once for each segment, and nothing could bring back what goes with it.
            let mut journals = index.journals().iter();
            if let Some(journal) = journals.find(|journal| journal.needs_before(write.sequence)) {
                return Err(AppendError::Conflict {
                    journal: journal.name.clone(),
                    expected: journal.deleted,
                    found: journal.tail,
                });
            }
        }
        let mut committed = Committed::NOTHING;
        let last = transaction.writes().len().saturating_sub(1);
        for (at, write) in transaction.writes().iter().enumerate() {
            if !write.kind.is_of_a_journal() {
                self.push(&write.entry(write.sequence, at < last));
                continue;
            }
            let journal = index.journal_mut(write.journal);
            if let Some(segment) = write.copy_of {
                self.copy(journal, write, segment);
                continue;
            }
            if journal.home == 0 {
                self.name(write.journal, journal, true);
            }
            let (sequence, tail) = match write.kind {
                Kind::Events => (journal.tail + 1, journal.tail + u64::from(write.count)),
                Kind::State => (journal.tail + 1, journal.tail + 1),
                _ => (write.sequence, journal.tail),
            };
            journal.tail = tail;
            if write.kind == Kind::Snapshot {
                self.snapshots.push((write.journal, sequence));
            }
            if at == 0 {
                committed.position = self.position + u64::from(self.frame.count());
            }
            committed.sequence = tail;
            self.push(&write.entry(sequence, at < last));
        }
        Ok(committed)
    }

    /// Writes something again, unless it was deleted or replaced in the meantime.
    fn copy(&mut self, journal: &mut Journal, write: &Write, segment: u32) {
        let is_needed = match write.kind {
            Kind::Journal if [segment, 0].contains(&journal.home) => {
                return self.name(write.journal, journal, false);
            }
            Kind::Events => journal.runs.iter().any(|run| {
                run.segment == segment && (run.first..run.end).contains(&write.sequence)
            }),
            Kind::Snapshot if self.snapshots.contains(&(write.journal, write.sequence)) => false,
            Kind::State | Kind::Snapshot => {
                let mut snapshots = journal.snapshots.iter().flatten();
                snapshots.any(|snapshot| {
                    snapshot.segment == segment && snapshot.sequence == write.sequence
                })
            }
            _ => false,
        };
        if is_needed {
            // What was left out cannot follow it.
            self.push(&write.entry(write.sequence, false));
        }
    }

    fn name(&mut self, number: u32, journal: &mut Journal, is_more: bool) {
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

    fn push(&mut self, entry: &Entry<'_>) {
        let offset = self.frame.push(entry);
        self.marks.push(Mark::new(entry, self.segment, offset));
    }
}
