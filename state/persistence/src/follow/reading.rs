//! Reads one batch after the other: first what was there, then the log.

use super::batch::Batch;
use super::cursor::{Cursor, Stage};
use super::existing::Existing;
use super::selection::{Filter, Follow};
use super::tail::Tail;
use super::{BATCH_BYTES, BATCH_EVENTS, FollowError};
use crate::log::Shared;
use crate::log::format::entry::{Kind, Record};

/// So much of the log is read for one batch, if it has few events that are followed.
const READ_MAX: usize = 4 << 20;

#[derive(Debug)]
pub(super) struct Reading {
    filter: Filter,
    history: u64,
    /// Where the reader began, or the next position.
    position: u64,
    /// `None`: it is past that.
    existing: Option<Existing>,
    tail: Tail,
}

impl Reading {
    /// Finds the place of a cursor, which is of this store.
    pub(super) async fn new(
        shared: &Shared,
        follow: Follow,
        cursor: &Cursor,
    ) -> Result<Self, FollowError> {
        let mut filter = Filter::new(follow);
        let (position, existing) = match cursor.stage {
            Stage::Start => (shared.index().position, Some((0, 0))),
            Stage::Existing {
                begun,
                journal,
                sequence,
                ..
            } => (begun, Some((journal, sequence))),
            Stage::Log { position, .. } => (position, None),
        };
        let existing = match existing {
            Some(next) => Some(Existing::find(shared, &mut filter, position, next).await?),
            None => None,
        };
        Ok(Self {
            filter,
            history: shared.histories.last().map_or(0, |last| last.id),
            position,
            existing,
            tail: Tail::before(shared, position)?,
        })
    }

    /// Whether it goes on behind this cursor, with the same events.
    pub(super) fn fits(&self, follow: &Follow, cursor: &Cursor) -> bool {
        self.filter.follow == *follow && self.cursor() == *cursor
    }

    /// How many events of what was there are left.
    pub(super) fn existing(&self) -> u64 {
        self.existing.as_ref().map_or(0, |existing| existing.left)
    }

    /// The next events. There may be none that are followed, and only the cursor has moved.
    pub(super) async fn read(&mut self, shared: &Shared) -> Result<Batch, FollowError> {
        let mut batch = Batch::default();
        #[cfg(feature = "actors")]
        {
            batch.origin = self.cursor().stage;
        }
        if let Some(existing) = &mut self.existing {
            existing.read(shared, &mut self.filter, &mut batch).await?;
            if existing.next().is_none() {
                self.existing = None;
            }
        } else {
            self.read_log(shared, &mut batch).await?;
        }
        batch.cursor = self.cursor();
        batch.is_last = self.existing.is_none() && self.position >= shared.index().position;
        Ok(batch)
    }

    async fn read_log(&mut self, shared: &Shared, batch: &mut Batch) -> Result<(), FollowError> {
        let end = shared.index().position;
        let mut read = 0;
        let Self {
            filter,
            position: next,
            tail,
            ..
        } = self;
        let mut nonsense = None;
        tail.read(shared, end, &mut |frame| {
            let new = frame.entries().filter(|(position, _)| *position >= *next);
            let mut open_transaction = None;
            for (position, entry) in new {
                let transaction = open_transaction.unwrap_or(position);
                open_transaction = entry.is_more.then_some(transaction);
                if !matches!(entry.kind, Kind::Events | Kind::State) || entry.is_copy {
                    continue;
                }
                let Some(journal) = filter.journal(shared, entry.subject) else {
                    continue;
                };
                if entry.kind == Kind::State && !filter.has_states(shared) {
                    continue;
                }
                let mut records = entry.records;
                for sequence in entry.sequence..entry.sequence + u64::from(entry.count) {
                    let Some(record) = Record::take(&mut records) else {
                        nonsense = Some(position);
                        return false;
                    };
                    batch.add(shared, filter, &journal, (transaction, sequence), &record);
                }
                if batch.written_ms == 0 {
                    batch.written_ms = frame.head.time_ms;
                }
            }
            *next = frame.end().max(*next);
            read += frame.head.length;
            // Always whole frames: a transaction is in one of them.
            batch.size() < BATCH_BYTES && batch.len() < BATCH_EVENTS && read < READ_MAX
        })
        .await?;
        match nonsense {
            None => Ok(()),
            Some(position) => Err(tail.damaged(position, "an event is malformed").into()),
        }
    }

    /// Behind what was read.
    pub(super) fn cursor(&self) -> Cursor {
        let next = self.existing.as_ref().and_then(Existing::next);
        match next {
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

    /// The next position in the log, and the segment that has it.
    pub(super) fn position(&self) -> (u64, u32) {
        (self.position, self.tail.segment)
    }
}
