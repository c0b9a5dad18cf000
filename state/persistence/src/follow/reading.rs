//! Reads consecutive batches: first the events that existed when the reader began, then the log.

use super::batch::Batch;
use super::cursor::{Cursor, Stage};
use super::existing::Existing;
use super::rows::{self, ExistingRows};
use super::selection::{Filter, Follow};
use super::tail::{Frame, Tail, Visit};
use super::{BATCH_BYTES, BATCH_EVENTS, FollowError};
use crate::common::record::{Kind, Record};
use crate::log::format::entry::Entry;
use crate::rows::Table;
use crate::store::shared::Shared;

/// The number of log bytes after which a batch ends, even if few of their events are selected.
const READ_MAX: usize = 4 << 20;

#[derive(Debug)]
pub(super) struct Reading {
    filter: Filter,
    history: u64,
    /// The position at which the reader began while it reads existing events, and afterwards the
    /// next position.
    position: u64,
    /// `None` once all existing events have been read.
    existing: Option<Existing>,
    /// Replaces `existing` if the store has rows. Only the segment of `tail` is used then.
    existing_rows: Option<Box<ExistingRows>>,
    tail: Tail,
}

impl Reading {
    /// Creates a reader at `cursor`, which must belong to this store.
    pub(super) async fn new(
        shared: &Shared,
        follow: Follow,
        cursor: &Cursor,
    ) -> Result<Self, FollowError> {
        let mut filter = Filter::new(follow);
        // `next_existing` is the journal and the sequence number of the next existing event, or
        // `None` if all of them have been read. `(0, 0)` precedes every event.
        let (position, next_existing) = match cursor.stage {
            Stage::Start => (shared.index().position, Some((0, 0))),
            Stage::Existing {
                begun,
                journal,
                sequence,
                ..
            } => (begun, Some((journal, sequence))),
            Stage::Log { position, .. } => (position, None),
        };
        // A store has either rows or a log, so at most one of these two is set.
        let existing_rows = next_existing.filter(|_| shared.rows.is_some());
        let existing = match next_existing.filter(|_| shared.rows.is_none()) {
            Some(next) => Some(Existing::find(shared, &mut filter, position, next).await?),
            None => None,
        };
        Ok(Self {
            filter,
            history: shared.opening(),
            position,
            existing,
            existing_rows: existing_rows.map(|next| Box::new(ExistingRows::new(position, next))),
            tail: Tail::before(shared, position)?,
        })
    }

    /// Returns whether this reader is at `cursor`, and has the same selection.
    pub(super) fn fits(&self, follow: &Follow, cursor: &Cursor) -> bool {
        self.filter.follow == *follow && self.cursor() == *cursor
    }

    /// Returns the number of existing events that have not been read yet.
    pub(super) fn existing(&self) -> u64 {
        let rows = self.existing_rows.as_ref().map_or(0, |rows| rows.left());
        self.existing
            .as_ref()
            .map_or(rows, |existing| existing.left)
    }

    /// Reads the next batch. If no event is selected, the batch only advances the cursor.
    pub(super) async fn read(&mut self, shared: &Shared) -> Result<Batch, FollowError> {
        let mut batch = Batch::default();
        #[cfg(feature = "actors")]
        {
            batch.origin = self.cursor().stage;
        }
        if let Some(table) = &shared.rows {
            self.read_rows(shared, table, &mut batch).await?;
        } else if let Some(existing) = &mut self.existing {
            existing.read(shared, &mut self.filter, &mut batch).await?;
            if existing.next().is_none() {
                self.existing = None;
            }
        } else {
            self.read_log(shared, &mut batch).await?;
        }
        batch.cursor = self.cursor();
        batch.is_last = batch.cursor.is_past_existing() && self.position >= shared.index().position;
        Ok(batch)
    }

    async fn read_rows(
        &mut self,
        shared: &Shared,
        table: &Table,
        batch: &mut Batch,
    ) -> Result<(), FollowError> {
        let filter = &mut self.filter;
        match &mut self.existing_rows {
            Some(existing) => existing.read(shared, table, filter, batch).await?,
            None => {
                self.position =
                    rows::read_changes(shared, table, filter, self.position, batch).await?
            }
        }
        self.existing_rows
            .take_if(|existing| existing.next().is_none());
        self.tail.segment = rows::retained(shared, self.position)?;
        Ok(())
    }

    /// Adds the followed events of the next frames to a batch, until it is full or the log ends. A
    /// *frame* is one group commit.
    async fn read_log(&mut self, shared: &Shared, batch: &mut Batch) -> Result<(), FollowError> {
        let end = shared.index().position;
        let mut bytes_read = 0;
        let Self {
            filter,
            position: next,
            tail,
            ..
        } = self;
        filter.names.trim();
        loop {
            let mut problem = None;
            tail.read(shared, end, &mut |frame| {
                problem = add_frame(shared, filter, frame, *next, batch).err();
                if problem.is_some() {
                    return Visit::Repeat;
                }
                // The tail can start at a frame well before `next`, which must not move back.
                *next = frame.end().max(*next);
                bytes_read += frame.head.length;
                // A batch ends only between frames, so a transaction is never split.
                if batch.size() < BATCH_BYTES && batch.len() < BATCH_EVENTS && bytes_read < READ_MAX
                {
                    Visit::Continue
                } else {
                    Visit::Stop
                }
            })
            .await?;

            // The visitor cannot do I/O, so missing facts are loaded here. The next iteration then
            // reads the same frame again.
            match problem {
                None => return Ok(()),
                Some(Problem::Undecided) => {
                    // The filter remembers the result.
                    filter.has_states(shared).await?;
                }
                Some(Problem::Unnamed(numbers)) => {
                    let Filter { names, follow, .. } = filter;
                    for number in numbers {
                        names.find(shared, follow, tail, number).await?;
                    }
                }
                Some(Problem::Malformed(position)) => {
                    return Err(tail.damaged(position, "an event is malformed").into());
                }
            }
        }
    }

    /// Returns the cursor after the last event that was read.
    pub(super) fn cursor(&self) -> Cursor {
        let next = self.existing.as_ref().and_then(Existing::next);
        match next.or_else(|| self.existing_rows.as_ref()?.next()) {
            Some((journal, sequence)) => Cursor {
                stage: Stage::Existing {
                    history: self.history,
                    begun: self.position,
                    journal,
                    sequence,
                },
            },
            None => Cursor::log(self.history, self.position),
        }
    }

    /// Returns the next log position, and the segment that contains it.
    pub(super) fn position(&self) -> (u64, u32) {
        (self.position, self.tail.segment)
    }
}

/// The reason why a frame was not added to a batch.
enum Problem {
    /// The names of these journals are not in memory.
    Unnamed(Vec<u64>),
    /// It is not known yet whether states are followed.
    Undecided,
    /// The entry at this position cannot be parsed.
    Malformed(u64),
}

/// Adds the followed events of a frame to a batch, from the position `next` on.
///
/// After `Unnamed` or `Undecided`, the batch is unchanged, so the caller can repeat the frame.
fn add_frame(
    shared: &Shared,
    filter: &mut Filter,
    frame: &Frame<'_>,
    next: u64,
    batch: &mut Batch,
) -> Result<(), Problem> {
    let unread = || frame.entries().filter(|(position, _)| *position >= next);

    // A copy is old data that compaction has moved, so it is not a change.
    let is_change =
        |entry: &Entry<'_>| matches!(entry.kind, Kind::Events | Kind::State) && !entry.is_copy;

    // The names come first, so that a frame is added as a whole or not at all.
    let mut journals = Vec::new();
    let mut unnamed = Vec::new();
    for (_, entry) in unread().filter(|(_, entry)| is_change(entry)) {
        match filter.journal(shared, entry.subject) {
            Ok(Some(name)) if entry.kind == Kind::State => {
                let has_states = filter.knows_states(shared).ok_or(Problem::Undecided)?;
                journals.push(has_states.then_some(name));
            }
            Ok(name) => journals.push(name),
            Err(_) => unnamed.push(entry.subject),
        }
    }
    if !unnamed.is_empty() {
        return Err(Problem::Unnamed(unnamed));
    }

    let mut journals = journals.into_iter();
    let mut open_transaction = None;
    let before = batch.len();
    let time_ms = frame.head.time_ms;
    for (position, entry) in unread() {
        // A transaction is identified by the position of its first entry. `is_more` means that the
        // next entry belongs to it too.
        let transaction = open_transaction.unwrap_or(position);
        open_transaction = entry.is_more.then_some(transaction);
        if entry.kind == Kind::Erased {
            // The whole journal is deleted, so no later entry needs its name.
            filter.names.forget(entry.subject);
            let name = str::from_utf8(entry.records).map_err(|_| Problem::Malformed(position))?;
            if filter.follow.with_deletions && filter.follow.has_journal(name) {
                // The entry has the journal's last sequence number, and the deletion is reported as
                // the event after it.
                let place = (transaction, entry.sequence + 1);
                batch.add_deletion((entry.subject, name), place, time_ms);
            }
        }
        if !is_change(entry) {
            continue;
        }

        // The first pass has added one element for each change, with `None` if it is not followed.
        let Some(journal) = journals.next().flatten() else {
            continue;
        };
        let mut records = entry.records;
        for sequence in entry.sequence..entry.sequence + u64::from(entry.count) {
            let record = Record::take(&mut records).ok_or(Problem::Malformed(position))?;
            let place = (transaction, sequence);
            batch.add(
                shared,
                filter,
                (entry.subject, &journal),
                place,
                time_ms,
                &record,
            );
        }
    }
    // A batch has the time of its first event, from which the lag is computed.
    if batch.written_ms == 0 && batch.len() > before {
        batch.written_ms = time_ms;
    }
    Ok(())
}
