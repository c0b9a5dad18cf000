//! Converts the log of a running store to rows.
//!
//! 1. Copy the log from its start, like a follower. Each commit records how far the copy is.
//! 2. Compare every journal, through the log's index, with its rows.
//! 3. Copy what was appended in the meantime, and read it back.
//! 4. Stop the log, copy the rest, and create the marker. Until then, only the log counts. If a
//!    backup is running, wait for it instead, and return to step 3.
//! 5. The next opening deletes the log.
//!
//! The ID, histories, positions, segments and journal numbers stay the same, so cursors stay valid.

mod verify;

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use treewarden_base::env;

use self::verify::verify;
use crate::Store;
use crate::common::error::ReadError;
use crate::common::record::Kind;
use crate::common::varint;
use crate::follow::FollowError;
use crate::follow::tail::{Frame, Tail, Visit};
use crate::log::format::entry::Entry as LogEntry;
use crate::log::index::pinned::Pinned;
use crate::pool::{race, sleep};
use crate::rows::commit::NewEntries;
use crate::rows::header::{Header, Segment};
use crate::rows::read::RESPONSE_BYTES;
use crate::rows::state::StoreState;
use crate::rows::unfinished::{discard, unfinished};
use crate::rows::{Commit, Entry, EntryKind, JournalRow, Query, Request, RowBackend, Span};
use crate::storage::{StorageError, StorageErrorKind};
use crate::store::shared::Shared;

/// Appends continue until this many positions are left.
const LAST_POSITIONS: u64 = 256;

/// The interval at which a conversion that waits for a backup checks its backlog.
const CATCH_UP_EVERY: Duration = Duration::from_secs(1);

const REPORT_EVERY: Duration = Duration::from_secs(5);

/// The reason why a conversion has not finished. No data is lost.
#[derive(Debug, thiserror::Error)]
pub enum ConvertError {
    /// A retry continues the conversion.
    #[error("{0}")]
    Interrupted(String),
    /// The log is damaged, or the rows differed from it. The rows have been deleted.
    #[error("{0}")]
    Rejected(String),
}

impl From<StorageError> for ConvertError {
    fn from(error: StorageError) -> Self {
        Self::Interrupted(error.to_string())
    }
}

impl From<ReadError> for ConvertError {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Storage(error) => error.into(),
            error => Self::Rejected(error.to_string()),
        }
    }
}

impl From<FollowError> for ConvertError {
    fn from(error: FollowError) -> Self {
        match error {
            FollowError::Read(error) => error.into(),
            error => Self::Interrupted(error.to_string()),
        }
    }
}

/// Not part of the public API.
#[doc(hidden)]
impl Store {
    /// Returns whether the journals are stored as rows.
    #[must_use]
    pub fn has_rows(&self) -> bool {
        self.inner.shared.rows.is_some()
    }

    /// Returns whether this is a log whose storage can also hold rows.
    #[must_use]
    pub fn can_convert_to_rows(&self) -> bool {
        self.inner.convertible.is_some()
    }

    /// Returns whether a running backup keeps this log from switching to rows.
    #[must_use]
    pub fn conversion_waits_for_backup(&self) -> bool {
        let shared = &self.inner.shared;
        // The conversion itself pins the index only while it holds this lock.
        self.can_convert_to_rows() && shared.compacting.try_lock().is_ok() && shared.is_pinned()
    }

    /// Converts the store while it serves, and then revokes this opening. The appends that are
    /// pending at that moment fail with `Closed`. The future may be dropped at any time.
    pub async fn convert_to_rows(&self) -> Result<(), ConvertError> {
        let store = self.clone();
        let Some(backend) = self.inner.convertible.clone() else {
            // The store has rows already, or its storage cannot hold any.
            return Ok(());
        };

        self.run_compaction(async move {
            // The inner error says what an operator must do before the tables can be created.
            backend
                .create_tables()
                .await?
                .map_err(ConvertError::Interrupted)?;

            let shared = &store.inner.shared;
            // The key of the rows that step 2 has verified. A purge between two iterations discards
            // those rows. The new ones then get another key, and are verified again.
            let mut verified_key = None;
            loop {
                // Compaction must not retire a segment that is still to be copied.
                let compacting = shared.compacting.lock().await;
                let mut conversion = Conversion::resume(&store, &*backend).await?;
                let key = conversion.header.key;
                let is_verified = verified_key.replace(key) == Some(key);
                let has_switched = conversion.run(is_verified).await;

                // A retry would otherwise continue from the rejected rows.
                if let Err(ConvertError::Rejected(_)) = has_switched {
                    discard(&*backend).await?;
                }
                if has_switched? {
                    return Ok(());
                }

                // A running backup has pinned the index, which has prevented the switch. The backup
                // may hang, so compaction and purges must not wait for it.
                let copied = conversion.header.position;
                drop((conversion, compacting));
                // The condition keeps the later iterations from repeating this message.
                if !is_verified {
                    tracing::info!(store = %shared.store, "the switch to rows waits for a running backup");
                }

                // The next backup can follow at once, so the copy must not fall behind.
                while shared.is_pinned() && store.position() <= copied + LAST_POSITIONS {
                    race(shared.unpinned.notified(), sleep(CATCH_UP_EVERY)).await;
                }
            }
        })
        .await
    }
}

/// Logs how far a long conversion is.
struct Progress(Instant);

impl Progress {
    fn report(&mut self, shared: &Shared, step: &str, done: u64, total: u64) {
        if env::since(self.0) >= REPORT_EVERY {
            self.0 = env::now();
            let percent = 100 * done / total.max(1);
            tracing::info!(store = %shared.store, step, percent, "converting a store to rows");
        }
    }
}

struct Conversion<'a> {
    store: &'a Store,
    backend: &'a dyn RowBackend,
    header: Header,
    tail: Tail,
    progress: Progress,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    Bulk,
    CatchingUp,
    /// The caller has paused the writer.
    Paused,
}

/// Ends the opening also if the outcome of the last commit is unknown.
struct RevokeOnDrop<'a> {
    backend: &'a dyn RowBackend,
    kind: StorageErrorKind,
}

impl Drop for RevokeOnDrop<'_> {
    fn drop(&mut self) {
        self.backend
            .revoke(self.kind, "the store is switching to rows");
    }
}

impl<'a> Conversion<'a> {
    async fn resume(store: &'a Store, backend: &'a dyn RowBackend) -> Result<Self, ConvertError> {
        let shared = &store.inner.shared;
        let retained = shared.floor()..=store.position();
        let header = match unfinished(backend).await? {
            Some(it) if it.store == shared.store.0 && retained.contains(&it.position) => it,
            _ => {
                let new = Header::new(shared.store, *retained.start());
                let new = new.map_err(|error| ConvertError::Interrupted(error.to_string()))?;
                Header {
                    version: discard(backend).await?,
                    ..new
                }
            }
        };
        let tail = Tail::before(shared, header.position)?;
        Ok(Self {
            store,
            backend,
            header,
            tail,
            progress: Progress(env::now()),
        })
    }

    /// Runs steps 1 to 4, or only 3 and 4 if `is_verified` is set. Returns `true` if the store has
    /// switched to its rows, and `false` if a running backup has prevented that.
    async fn run(&mut self, is_verified: bool) -> Result<bool, ConvertError> {
        let store = self.store;
        let shared = &self.store.inner.shared;
        if !is_verified {
            // A *pin* preserves the index as it is now, so that `verify` can compare it with the
            // rows while appends continue. The lock places the pin between two commits.
            let pinned = {
                let _paused = store.inner.queue.committing.lock().await;
                Pinned::new(shared)
            };
            self.copy(pinned.position, Phase::Bulk).await?;
            verify(shared, &pinned, self.backend, &mut self.progress).await?;
        }
        self.catch_up().await?;

        // The log's writer needs this lock to commit, so the log does not grow from here on.
        let _paused = store.inner.queue.committing.lock().await;
        // The pin above has been dropped, so this one belongs to a backup. Each switch would make a
        // running backup start again with a new cut.
        if shared.is_pinned() {
            return Ok(false);
        }
        // A failed log may have a commit that this opening does not know.
        if store.has_failed() || store.is_closed() {
            return Err(ConvertError::Interrupted(
                "the store has failed or was closed".into(),
            ));
        }
        self.copy(store.position(), Phase::Paused).await?;
        self.complete_header(shared);

        // Dropping this revokes the opening, whether the commit succeeds, fails or is cancelled.
        let mut revoke = RevokeOnDrop {
            backend: self.backend,
            kind: StorageErrorKind::Failed,
        };

        // The commits that are queued behind the lock must fail, or they would be written to the
        // log after the switch.
        store.stop_writing();
        // The marker is the switch: until it exists, only the log counts.
        let commit = Commit {
            creates_marker: true,
            // `next_commit` infers this from a header without segments, but `complete_header` has
            // just added them.
            is_beside_log: true,
            ..self.header.next_commit()
        };
        let written = self.backend.write(commit).await;
        // A process opens a failed store again, which would take it back from its new owner.
        if matches!(&written, Err(error) if error.kind == StorageErrorKind::Fenced) {
            revoke.kind = StorageErrorKind::Fenced;
        }
        drop(revoke);
        written?;
        Ok(true)
    }

    /// Copies until little is left. It slows the writer down if the backlog does not shrink.
    async fn catch_up(&mut self) -> Result<(), ConvertError> {
        let store = self.store;
        let mut previous = u64::MAX;
        loop {
            let backlog = store.position().saturating_sub(self.header.position);
            if backlog <= LAST_POSITIONS {
                return Ok(());
            }
            if backlog > previous / 2 {
                break;
            }
            previous = backlog;
            self.copy(store.position(), Phase::CatchingUp).await?;
        }
        let mut end = store.position();
        while self.header.position < end {
            let _paused = store.inner.queue.committing.lock().await;
            let added = store.position() - end;
            end += added;
            let target = self.header.position + 2 * added + LAST_POSITIONS;
            self.copy(target.min(end), Phase::Paused).await?;
        }
        Ok(())
    }

    /// Adds the log's segments, histories and journal counts to the header.
    fn complete_header(&mut self, shared: &Shared) {
        let index = shared.index();
        let header = &mut self.header;
        header.segments = index
            .begun()
            .iter()
            .map(|(number, first)| Segment::new(*number, *first))
            .collect::<Vec<_>>();
        header.histories.clone_from(&shared.histories);
        header.next_journal = header.next_journal.max(index.next_number);
        header.journals = index.len() as u64;
        header.position = header.position.max(1);
    }

    /// Copies the log to rows, from the position that the header records up to `end`.
    async fn copy(&mut self, end: u64, phase: Phase) -> Result<(), ConvertError> {
        let shared = &self.store.inner.shared;
        let queue = &self.store.inner.queue;
        while self.header.position < end {
            // `read` advances `header.position`, so the commit below records the progress together
            // with its rows.
            let Translated { journals, new, .. } = self.read(end).await?;
            let entries = self.without_duplicates(new.entries).await?;

            // `verify` checks the bulk copy afterwards. Later rows are read back here instead.
            let expected = (phase != Phase::Bulk).then(|| entries.clone());

            let next_journal = journals.keys().next_back().map_or(0, |last| last + 1);
            self.header.next_journal = self.header.next_journal.max(next_journal);
            let commit = Commit {
                journals: journals.into_values().collect(),
                entries,
                ..self.header.next_commit()
            };

            // The log's commits lock the same database row, and would otherwise poll for it. In a
            // pause, the caller already holds the lock.
            let turn = match phase {
                Phase::Paused => None,
                _ => Some(queue.committing.lock().await),
            };
            self.backend.write(commit).await?;
            drop(turn);

            if let Some(expected) = expected
                && self.find(&expected).await? != expected
            {
                return Err(ConvertError::Rejected(
                    "new rows differ from the log".into(),
                ));
            }

            // Nothing is swept during a conversion, so `swept` is still the position at which the
            // copy began.
            let Header {
                swept: start,
                position,
                ..
            } = self.header;
            self.progress
                .report(shared, "copying", position - start, end - start);
        }

        Ok(())
    }

    /// Translates the next frames, and advances the header past them.
    async fn read(&mut self, end: u64) -> Result<Translated, ConvertError> {
        let shared = &self.store.inner.shared;
        let start = self.header.position;
        let mut rows = Translated::default();
        let mut is_valid = true;
        let mut visit = |frame: &Frame<'_>| {
            if frame.head.position >= start {
                is_valid &= rows.add(shared, frame).is_some();
            }
            if rows.bytes + rows.new.entries.len() * Entry::OVERHEAD < RESPONSE_BYTES {
                Visit::Continue
            } else {
                Visit::Stop
            }
        };
        self.tail.read(shared, end, &mut visit).await?;
        self.header.position = self.tail.position();
        let malformed =
            || ConvertError::Rejected(format!("an entry after position {start} is malformed"));
        is_valid.then_some(rows).ok_or_else(malformed)
    }

    /// Removes the copies whose originals an unfinished compaction has left in the log.
    async fn without_duplicates(
        &self,
        mut entries: Vec<Entry>,
    ) -> Result<Vec<Entry>, StorageError> {
        let copies: Vec<_> = entries
            .iter()
            .filter(|entry| entry.position == 0)
            .cloned()
            .collect();
        let identity = |entry: &Entry| (entry.journal, entry.kind, entry.sequence);
        let mut known: BTreeSet<_> = self.find(&copies).await?.iter().map(identity).collect();
        let is_replacement =
            |entry: &Entry| entry.kind == EntryKind::Snapshot && entry.position > 0;
        entries.retain(|entry| known.insert(identity(entry)) || is_replacement(entry));
        Ok(entries)
    }

    /// Returns the stored rows with the keys of these entries. Position 0 matches any position.
    async fn find(&self, entries: &[Entry]) -> Result<Vec<Entry>, StorageError> {
        if entries.is_empty() {
            return Ok(Vec::new());
        }
        let spans: Vec<_> = entries
            .iter()
            .map(|entry| Span {
                kind: entry.kind,
                position: (entry.position > 0).then_some(entry.position),
                ..Span::events(entry.journal, entry.sequence, entry.sequence)
            })
            .collect();
        Ok(self
            .backend
            .read(Query(Request::Entries(spans, usize::MAX)))
            .await?
            .entries)
    }
}

/// The rows for some frames of a log.
#[derive(Default)]
struct Translated {
    journals: BTreeMap<u64, JournalRow>,
    new: NewEntries,
    bytes: usize,
}

impl Translated {
    /// Adds the rows for a frame. Returns `None` if an entry is malformed.
    fn add(&mut self, shared: &Shared, frame: &Frame<'_>) -> Option<()> {
        self.bytes += frame.head.length;

        let mut open_transaction = None;
        for (position, entry) in frame.entries() {
            // All rows of a transaction have the position of its first entry.
            let transaction = open_transaction.unwrap_or(position);
            open_transaction = entry.is_more.then_some(transaction);

            // A compaction copy has lost its original position and time. Position 0 marks such a
            // row, so no other row may have it.
            if entry.is_copy {
                self.new.position = 0;
                self.new.written_ms = 0;
            } else {
                self.new.position = transaction.max(1);
                self.new.written_ms = frame.head.time_ms;
            }

            self.add_entry(shared, entry)?;
        }
        Some(())
    }

    /// Translates an entry of the log to rows. Returns `None` if it is malformed.
    fn add_entry(&mut self, shared: &Shared, entry: &LogEntry<'_>) -> Option<()> {
        let new = &mut self.new;
        let number = entry.subject;
        let sequence = entry.sequence;
        let mut records = entry.records;
        let mut add_journal = |name, erased| {
            let name = str::from_utf8(name).ok()?.into();
            self.journals.insert(
                number,
                JournalRow {
                    number,
                    name,
                    // The log does not record the position at which a journal was created.
                    created: 0,
                    erased,
                },
            );
            Some(())
        };

        match entry.kind {
            // A journal without rows would look damaged, so an entry that has no data gets a
            // `Reached` row.
            Kind::Events if entry.count == 0 => new.mark(number, EntryKind::Reached, 0),
            Kind::Events => new.add(shared, (number, EntryKind::Event, sequence), records)?,
            Kind::State => new.add(shared, (number, EntryKind::State, sequence), records)?,
            Kind::Snapshot => new.add(shared, (number, EntryKind::Snapshot, sequence), records)?,
            Kind::Deleted => new.mark(number, EntryKind::Trimmed, sequence),
            // The records of this entry are the journal's name.
            Kind::Erased => {
                add_journal(records, Some(new.position))?;
                new.mark(number, EntryKind::Erased, sequence);
            }
            // This entry names a journal. Its records are the sequence number up to which events
            // are deleted, and then the name. `sequence` is the journal's last one.
            Kind::Journal => {
                let deleted = varint::take(&mut records)?;
                add_journal(records, None)?;
                if deleted > 0 {
                    new.mark(number, EntryKind::Trimmed, deleted);
                }
                // A new, empty journal needs no `Reached` row if its first write follows in the
                // same transaction.
                if sequence > 0 || !entry.is_more {
                    new.mark(number, EntryKind::Reached, sequence);
                }
            }
            // These concern only the log. A row contains the name of its type.
            Kind::Type | Kind::Retired => {}
        }

        Some(())
    }
}
