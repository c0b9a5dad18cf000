//! [`RowWriter`]: turns many transactions into one commit. Readers see nothing before it is
//! durable.
//!
//! The *header* is the store's one row of metadata, which each commit replaces. A journal's *head*
//! summarizes its highest entries. A *segment* is a range of positions, and the *floor* is the
//! first position of the oldest retained one.

use std::borrow::Borrow;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use treewarden_base::env;
use treewarden_base::sync::MutexExt;

use super::gathered::Taken;
use super::head::Head;
use super::header::{Header, Segment};
use super::latest::Latest;
use super::old_log::OldLog;
use super::state::StoreState;
use super::totals::Change;
use super::{Commit, Entry, EntryKind, JournalRow, Table};
use crate::common::binding::Binding;
use crate::common::error::AppendError;
use crate::common::record::{Kind, Record};
use crate::common::transaction::{Committed, Ended, Outcome, Target, Transaction, Write, now_ms};
use crate::common::transaction::{Kept, check_expected};
use crate::storage::{Epoch, StorageError, StorageErrorKind};

/// A segment also ends with the first commit after this time, so that a quiet store is swept.
const SEGMENT_AGE_MAX: Duration = Duration::from_secs(600);

/// Beyond this many segments, each has at least that fraction of the retained bytes. This keeps the
/// header small.
const SEGMENTS: usize = 16;

pub(crate) struct RowWriter {
    shared: Box<dyn StoreState>,
    pub(crate) epoch: Epoch,
    pub(crate) ended: Option<Ended>,
    pub(crate) is_sweep_due: bool,
    table: Arc<Table>,
    header: Header,
    /// The header before it, whose buffers the next draft uses.
    spare: Header,
    segment_begun: Instant,
    old_log: OldLog,
}

/// The entries of a commit, in the order of their transactions.
#[derive(Default)]
pub(crate) struct NewEntries {
    pub(crate) entries: Vec<Entry>,
    pub(crate) position: u64,
    pub(crate) written_ms: u64,
}

impl NewEntries {
    /// Adds an entry without a payload.
    pub(crate) fn mark(&mut self, journal: u64, kind: EntryKind, sequence: u64) {
        self.push((journal, kind, sequence), Arc::default(), 0, &[]);
    }

    /// Adds an entry for each record. Returns `None` if the records are malformed.
    pub(crate) fn add(
        &mut self,
        shared: &dyn StoreState,
        (journal, kind, mut sequence): (u64, EntryKind, u64),
        mut records: &[u8],
    ) -> Option<()> {
        let types = shared.types();
        while !records.is_empty() {
            let record = Record::take(&mut records)?;
            let name = types.name(record.kind)?.clone();
            self.push(
                (journal, kind, sequence),
                name,
                record.version,
                record.payload,
            );
            sequence += 1;
        }
        Some(())
    }

    fn push(
        &mut self,
        (journal, kind, sequence): (u64, EntryKind, u64),
        name: Arc<str>,
        version: u32,
        payload: &[u8],
    ) {
        let previous = self
            .entries
            .last()
            .filter(|entry| entry.position == self.position);
        let mut entry = Entry {
            journal,
            kind,
            sequence,
            position: self.position,
            ordinal: previous.map_or(0, |entry| entry.ordinal + 1),
            written_ms: self.written_ms,
            name,
            version,
            checksum: 0,
            payload: payload.into(),
        };
        entry.checksum = entry.expected_checksum();
        self.entries.push(entry);
    }
}

/// A commit that is being composed.
struct Draft<'w, 't> {
    writer: &'w RowWriter,
    header: Header,
    heads: HashMap<&'t Arc<str>, Option<Head>>,
    journals: BTreeMap<u64, JournalRow>,
    new: NewEntries,
    changes: Vec<Change>,
    /// The events that their handles keep in memory, once the commit has succeeded.
    kept: Vec<Kept<'t>>,
    /// The events that leave the header, with their sequence numbers.
    joined: Vec<(&'t Binding, Write, u64)>,
}

impl RowWriter {
    pub(super) fn new(
        shared: Box<dyn StoreState>,
        table: Arc<Table>,
        epoch: Epoch,
        header: Header,
        old_log: OldLog,
    ) -> Self {
        let writer = Self {
            shared,
            epoch,
            ended: None,
            is_sweep_due: true,
            table,
            header,
            spare: Header::default(),
            segment_begun: env::now(),
            old_log,
        };
        writer.publish(HashMap::new(), Vec::new());
        writer
    }

    pub(crate) fn position(&self) -> u64 {
        self.header.position
    }

    pub(crate) fn has_old_log(&self) -> bool {
        self.ended.is_none() && !self.old_log.is_empty()
    }

    /// Removes the fencing tokens of earlier owners. The opening does not wait for that.
    pub(crate) async fn remove_old_tokens(&mut self) {
        if let Err(error) = Box::pin(self.old_log.remove_tokens()).await {
            self.ended = Some(Ended::new(error));
        }
    }

    /// Removes at least this many bytes of a converted log.
    pub(crate) async fn remove_old_log(&mut self, bytes: u64) {
        if self.has_old_log()
            && let Err(error) = Box::pin(self.old_log.remove(bytes)).await
        {
            self.ended = Some(Ended::new(error));
        }
    }

    /// Writes the transactions that pass their checks, and returns one outcome for each.
    pub(crate) async fn commit<T: Borrow<Transaction>>(&mut self, all: &[T]) -> Vec<Outcome> {
        let all: Vec<&Transaction> = all.iter().map(T::borrow).collect();
        let is_segment_requested = all
            .iter()
            .any(|transaction| matches!(transaction, Transaction::InNewSegment(_)));
        // The *old log* has the files that remain after a conversion to rows. A purge requests a
        // segment, and must leave none of them. Otherwise, the limit of 1 byte removes one file at
        // a time, so that commits are delayed only briefly.
        if is_segment_requested || self.old_log.is_due() {
            self.remove_old_log(if is_segment_requested { u64::MAX } else { 1 })
                .await;
        }

        // The checks need the heads of all journals in memory. `ended` is permanent: the writer
        // refuses all further transactions.
        if self.ended.is_none()
            && let Err(error) = self.load(&all).await
        {
            self.ended = Some(Ended::new(error));
        }
        if let Some(error) = self.ended.as_ref().map(Ended::refusal) {
            return all
                .iter()
                .map(|transaction| transaction.refuse(&error))
                .collect();
        }

        // Transactions without writes need no commit, unless an integrity pass has changed the
        // totals (the sums that reveal lost rows). An empty commit then saves them.
        if all
            .iter()
            .all(|transaction| transaction.writes().is_empty())
            && self.table.integrity.current().1 == self.header.totals
        {
            return vec![Ok(Committed::NOTHING); all.len()];
        }

        // The draft works on copies of the header and the heads, so a failed commit leaves the
        // originals intact.
        let mut header = std::mem::take(&mut self.spare);
        header.reset_to(&self.header);
        let mut draft = Draft {
            writer: self,
            header,
            heads: HashMap::with_capacity(all.len()),
            journals: BTreeMap::new(),
            new: NewEntries {
                written_ms: now_ms(),
                ..NewEntries::default()
            },
            changes: Vec::new(),
            kept: Vec::new(),
            joined: Vec::new(),
        };
        let mut outcomes: Vec<_> = all
            .iter()
            .map(|transaction| {
                draft
                    .add(transaction)
                    .or_else(|error| transaction.refuse(&error))
            })
            .collect();
        let Draft {
            mut header,
            heads,
            journals,
            new,
            changes,
            mut kept,
            joined,
            ..
        } = draft;

        // `describe` writes the new totals into the header. Each accepted write advances the
        // position, so an unchanged header means that there is nothing to commit.
        self.table.integrity.describe(&mut header, &changes);
        if header == self.header {
            return outcomes;
        }
        let ends_segment = self.extend_segment(&mut header, &new.entries, is_segment_requested);
        // This follows the comparison, so the progress of the sweep alone causes no commit.
        header.swept = self.table.swept.load(Relaxed);
        let segment_bytes = self.table.backend.options().segment_bytes;
        // These entries are kept in memory for subscribers once the commit has succeeded.
        let latest = Latest::select(&new.entries, segment_bytes);
        let commit = Commit {
            journals: journals.into_values().collect(),
            entries: new.entries,
            ..header.next_commit()
        };

        if let Err(error) = self.table.backend.write(commit).await {
            // Handles have seen the numbers of the new journals. Those numbers must not be given to
            // other journals.
            self.header.next_journal = header.next_journal;

            // Only a full disk leaves the writer usable. Transactions without writes then still
            // succeed.
            let error = self.fail(error);
            for (outcome, transaction) in outcomes.iter_mut().zip(all) {
                if outcome.is_ok() && (self.ended.is_some() || !transaction.writes().is_empty()) {
                    *outcome = transaction.refuse(&error);
                }
            }
            return outcomes;
        }

        // The age also counts if the segment was too small to end, so that the sweep still runs.
        if ends_segment || env::since(self.segment_begun) >= SEGMENT_AGE_MAX {
            self.is_sweep_due = true;
            self.segment_begun = env::now();
        }

        // A running integrity pass must learn of the commit before `publish` lets a sweep use its
        // floor.
        self.table.integrity.committed(&header, &changes);
        self.spare = std::mem::replace(&mut self.header, header);
        self.table.latest.locked().add(latest, segment_bytes);
        for (binding, write, last) in &joined {
            kept.extend(
                binding
                    .recent
                    .as_deref()
                    .map(|recent| (recent, write, *last)),
            );
        }
        self.publish(heads, kept);
        outcomes
    }

    async fn load(&self, all: &[&Transaction]) -> Result<(), StorageError> {
        if let Some(error) = self.table.fenced.get() {
            return Err(error.clone());
        }
        let bindings = all
            .iter()
            .flat_map(|transaction| named(transaction))
            .map(|(binding, _)| binding)
            .collect();
        self.table.load(bindings).await
    }

    fn fail(&mut self, error: StorageError) -> AppendError {
        if error.kind == StorageErrorKind::Full {
            return AppendError::Full(error);
        }
        match self.ended.insert(Ended::new(error.clone())) {
            Ended::Fenced(_) => AppendError::Fenced(error),
            _ => AppendError::Unknown(error),
        }
    }

    /// Counts entries toward the current segment. Returns whether a new segment follows them.
    fn extend_segment(&self, header: &mut Header, entries: &[Entry], is_requested: bool) -> bool {
        let retained: u64 = header.segments.iter().map(|segment| segment.bytes).sum();
        let bytes_min = if header.segments.len() > SEGMENTS {
            retained / SEGMENTS as u64
        } else {
            0
        };
        let current = header
            .segments
            .last_mut()
            .expect("an open store has a segment");
        current.bytes += entries.iter().map(|entry| entry.size() as u64).sum::<u64>();
        let is_due = current.bytes >= self.table.backend.options().segment_bytes
            || env::since(self.segment_begun) >= SEGMENT_AGE_MAX;
        let ends = is_requested || is_due && current.bytes > bytes_min;
        if ends {
            let number = current.number + 1;
            header.segments.push(Segment::new(number, header.position));
        }
        ends
    }

    fn publish(&self, mut changed: HashMap<&Arc<str>, Option<Head>>, kept: Vec<Kept<'_>>) {
        let mut heads = self.table.heads.locked();
        let header = &self.header;
        self.shared.publish(header, &mut || {
            heads.gathered.clone_from(&header.gathered);
            for (name, head) in changed.drain() {
                heads.set(name, head);
            }
            for &(recent, write, last) in &kept {
                recent.locked().add(write, last);
            }
        });
    }
}

/// Estimates the size of the entries that a write makes obsolete.
fn garbage_of(write: &Write, head: &Head) -> u64 {
    let events = |last: u64| {
        last.saturating_sub(head.deleted())
            .saturating_mul(Entry::OVERHEAD as u64)
    };
    match write.kind {
        Kind::State | Kind::Snapshot if head.values().next().is_some() => {
            (Entry::OVERHEAD + write.records.len()) as u64
        }
        Kind::Deleted => events(write.sequence),
        Kind::Erased => events(head.last_event) + 2 * Entry::OVERHEAD as u64,
        _ => 0,
    }
}

fn named(transaction: &Transaction) -> impl Iterator<Item = (&Binding, &Write)> {
    transaction
        .writes()
        .iter()
        .filter_map(|write| match &write.target {
            Target::Named(binding) => Some((&**binding, write)),
            _ => None,
        })
}

impl<'t> Draft<'_, 't> {
    fn head(&mut self, name: &'t Arc<str>) -> &mut Option<Head> {
        self.heads
            .entry(name)
            .or_insert_with(|| self.writer.table.head(name))
    }

    /// Adds all writes of a transaction at one position, or none of them if a check fails. The
    /// outcome holds only if the commit succeeds.
    fn add(&mut self, transaction: &'t Transaction) -> Outcome {
        // This rejects a transaction that is too large, or whose series has already failed.
        transaction.check()?;
        match transaction.writes() {
            [] => return Ok(Committed::NOTHING),
            // Retiring segments deletes no rows. It raises the floor, below which a later sweep
            // deletes the garbage. The sequence 0 comes from `Transaction::new_segment`, and
            // retires nothing. That write takes a position below, so that the header changes and
            // the commit can end the segment.
            [
                Write {
                    kind: Kind::Retired,
                    sequence: oldest @ 1..,
                    ..
                },
            ] => {
                self.header
                    .segments
                    .retain(|segment| u64::from(segment.number) >= *oldest);
                return Ok(Committed::NOTHING);
            }
            _ => {}
        }

        // All checks precede the first write, because a draft cannot undo part of a transaction.
        self.check_writes(transaction)?;

        let position = self.header.position;
        let mut sequence = 0;
        self.new.position = position;
        self.header.position = position + 1;
        for (binding, write) in named(transaction) {
            // Small events can be *gathered* in the header until they fill a row. `Joined` is the
            // write that replaces this one, and has the payloads of all of them.
            let joined = match self.header.gathered.take(&*self.writer.shared, write) {
                Taken::Unchanged => None,
                // The event waits in the header, and gets no row yet. Only events with the name
                // `GATHERED` wait here. They share the sequence number of the joined write, so the
                // head does not advance.
                Taken::Kept => continue,
                Taken::Joined(joined) => Some(joined),
            };

            // The difference between the two heads updates the totals of the journal's backup
            // range.
            let before = *self.head(&binding.name);
            sequence = self.write(binding, joined.as_ref().unwrap_or(write));
            let range = (self.writer.table.backend.options().placement)(&binding.name);
            let after = *self.head(&binding.name);
            self.changes.extend(Change::new(range, before, after));

            if let Some(joined) = joined {
                self.joined.push((binding, joined, sequence));
            } else if let (Some(recent), Kind::Events) = (&binding.recent, write.kind) {
                self.kept.push((recent, write, sequence));
            }
        }
        Ok(Committed { position, sequence })
    }

    /// Checks each write against its journal, as the earlier transactions of the draft leave it.
    fn check_writes(&mut self, transaction: &'t Transaction) -> Result<(), AppendError> {
        for (binding, write) in named(transaction) {
            let head = *self.head(&binding.name);
            check_expected(head.map(|head| (head.number, head.last)), binding, write)?;
            // The journal has lost all rows, so an event would use a sequence number again.
            if head.is_some_and(|head| !head.has_entries)
                && matches!(write.kind, Kind::Events | Kind::Snapshot)
            {
                return Err(AppendError::Conflict {
                    journal: binding.name.clone(),
                    expected: 0,
                    found: 1,
                });
            }
        }
        Ok(())
    }

    /// Adds a write that has passed its check, and returns the last sequence number of its journal.
    /// That is 0 if the write erases the journal.
    fn write(&mut self, binding: &'t Binding, write: &Write) -> u64 {
        let existing = *self.head(&binding.name);
        let mut head = existing.unwrap_or(Head::new(self.header.next_journal));
        let number = head.number;
        let position = self.new.position;
        let start = self.new.entries.len();

        let row = || JournalRow {
            number,
            name: binding.name.clone(),
            created: position,
            erased: None,
        };
        if existing.is_none() {
            self.header.next_journal += 1;
            self.journals.insert(number, row());
            // The handle remembers the number, so that it notices if the journal is replaced by
            // another with the same name.
            binding.see(number);
        }

        // The estimate needs the head from before this write.
        if let Some(current) = self.header.segments.last_mut() {
            current.garbage = current.garbage.saturating_add(garbage_of(write, &head));
        }

        let mut add = |kind, first| {
            let added = self
                .new
                .add(&*self.writer.shared, (number, kind, first), &write.records);
            added.expect("this store has encoded the records");
        };
        match write.kind {
            Kind::Events => add(EntryKind::Event, head.last + 1),
            Kind::State => add(EntryKind::State, head.last + 1),
            Kind::Snapshot => add(EntryKind::Snapshot, write.sequence),
            // These events are already deleted.
            Kind::Deleted if write.sequence <= head.deleted() => {}
            // A restore skips sequence numbers. A count of 1 also marks their events as deleted.
            Kind::Journal if write.count == 0 => {
                self.new.mark(number, EntryKind::Reached, write.sequence)
            }
            Kind::Deleted | Kind::Journal => {
                self.new.mark(number, EntryKind::Trimmed, write.sequence)
            }
            Kind::Erased => {
                self.new.mark(number, EntryKind::Erased, head.last);
                // The draft has the row already if this commit creates the journal. For a stored
                // journal, the backend uses only `erased`, so `created` does not matter.
                self.journals.entry(number).or_insert_with(row).erased = Some(position);
                // The next write to this name creates a journal with a new number.
                *self.head(&binding.name) = None;
                return 0;
            }
            Kind::Type | Kind::Retired => unreachable!("they belong to no journal"),
        }

        // A journal without entries would look damaged.
        if existing.is_none() && self.new.entries.len() == start {
            self.new.mark(number, EntryKind::Reached, 0);
        }

        self.new.entries[start..]
            .iter()
            .for_each(|entry| head.apply(entry));
        *self.head(&binding.name) = Some(head);
        head.last
    }
}
