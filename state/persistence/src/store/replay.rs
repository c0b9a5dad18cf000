//! [`Replay`]: reads the events of a journal in batches.

use std::fmt;
use std::sync::Arc;

use super::Journal;
use crate::common::error::ReadError;
use crate::log::read::{Batch, Cursor};
use crate::pool::block_on;
use crate::rows::Span;

/// The limits of one batch, in bytes and in events.
const BATCH_BYTES: usize = 512 << 10;
const BATCH_EVENTS: usize = 8192;

/// A stored event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Event<'a> {
    /// The sequence number of the event in its journal.
    pub sequence: u64,
    /// The name of the event's format.
    pub name: &'a str,
    /// The version of the payload's format.
    pub version: u32,
    /// The encoded event.
    pub payload: &'a [u8],
}

/// A batch of consecutive events of one journal.
#[derive(Debug, Default)]
pub struct Events {
    batch: Batch,
    names: Vec<Arc<str>>,
}

impl Events {
    /// Returns the events in order.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = Event<'_>> {
        self.batch.events().map(|(sequence, record)| Event {
            sequence,
            name: &self.names[record.kind as usize],
            version: record.version,
            payload: record.payload,
        })
    }
}

/// Reads the durable events of a journal in order.
///
/// More events may be appended after the reader has reached the end. Call [`next`](Self::next)
/// again, or [`wait`](Self::wait) for them.
///
/// ```
/// # use treewarden_persistence::{Expected, NewEvent, Store, storage::SimulatedDisk};
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// # let store = Store::open(SimulatedDisk::seeded(1).storage()).await?;
/// # let cart = store.journal("cart-7");
/// # cart.append(Expected::Any, &[NewEvent::new("added", 1, b"apples")]).await?;
/// # store.close().await?;
/// let mut replay = cart.replay(1..); // the first event that was not seen yet
/// while replay.wait().await {
///     while let Some(events) = replay.next().await? {
///         for event in events.iter() {
///             println!("{}: {}", event.sequence, event.name);
///         }
///     }
/// }
/// # Ok(())
/// # }
/// ```
pub struct Replay {
    journal: Journal,
    /// The number of the journal, once it is known. A deletion gives its name to another journal.
    number: Option<u64>,
    /// The sequence number of the next event.
    next: u64,
    end: u64,
    /// `None` during a read, and after the future of a read was dropped.
    cursor: Option<Cursor>,
    memory: Events,
}

impl Replay {
    pub(super) fn new(journal: Journal, first: u64, end: u64) -> Self {
        Self {
            journal,
            number: None,
            next: first,
            end,
            cursor: None,
            memory: Events::default(),
        }
    }

    /// Moves the end of the range, so that `last` is its last event.
    #[cfg(feature = "actors")]
    pub(crate) fn end_behind(&mut self, last: u64) {
        self.end = last + 1;
    }

    /// Waits until there are events to read. Returns `false` if there will be none, because the
    /// whole range was read or the store was closed.
    ///
    /// It also returns `true` if the journal was deleted, which [`next`](Self::next) then reports.
    pub async fn wait(&self) -> bool {
        if self.journal.ensure_loaded().await.is_err() {
            // `next` returns the error.
            return true;
        }
        let mut durable = self.journal.store().durable();
        loop {
            durable.mark_unchanged();
            if self.next >= self.end {
                return false;
            }
            if self.journal.has_event(self.next) || self.is_deleted() {
                return true;
            }
            if durable.changed().await.is_err() {
                return false;
            }
        }
    }

    /// Returns the next batch of events, typically up to 512 KiB, or `None` at the end.
    ///
    /// # Errors
    ///
    /// See [`ReadError`]. No event is ever skipped.
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped, the next call starts at the same event.
    pub async fn next(&mut self) -> Result<Option<&Events>, ReadError> {
        self.journal.ensure_loaded().await?;
        let Some(mut cursor) = self.take_cursor() else {
            return Ok(None);
        };
        let mut memory = std::mem::take(&mut self.memory);
        let end = self.end;
        let journal = self.journal.clone();
        let read = async move {
            let outcome = read(&journal, &mut cursor, end, &mut memory).await;
            (outcome, cursor, memory)
        };
        let (outcome, cursor, memory) = self.journal.store().run_read(read).await;
        self.memory = memory;
        self.end_read(outcome, cursor)
    }

    /// Reads a batch like [`next`](Self::next), blocking the current thread.
    ///
    /// # Errors
    ///
    /// See [`next`](Self::next).
    pub fn next_blocking(&mut self) -> Result<Option<&Events>, ReadError> {
        block_on(self.journal.load_here())?;
        let Some(mut cursor) = self.take_cursor() else {
            return Ok(None);
        };
        let outcome = block_on(read(&self.journal, &mut cursor, self.end, &mut self.memory));
        self.end_read(outcome, cursor)
    }

    fn take_cursor(&mut self) -> Option<Cursor> {
        let cursor = self.cursor.take();
        self.number = self.number.or_else(|| self.journal.find());
        cursor.or_else(|| Some(Cursor::new(self.number?, self.next)))
    }

    fn is_deleted(&self) -> bool {
        self.number.is_some() && self.number != self.journal.find()
    }

    fn end_read(
        &mut self,
        outcome: Result<bool, ReadError>,
        cursor: Cursor,
    ) -> Result<Option<&Events>, ReadError> {
        // After an error, the position of the cursor is unknown, so it is dropped.
        if outcome? {
            // Entries are read whole, so the cursor may have passed the end.
            self.next = cursor.next().min(self.end);
            self.cursor = Some(cursor).filter(|cursor| cursor.next() == self.next);
            return Ok(Some(&self.memory));
        }
        self.cursor = Some(cursor);
        Ok(None)
    }
}

async fn read(
    journal: &Journal,
    cursor: &mut Cursor,
    end: u64,
    memory: &mut Events,
) -> Result<bool, ReadError> {
    let shared = &journal.store().inner.shared;
    memory.batch.clear();
    let left = usize::try_from(end.saturating_sub(cursor.next())).unwrap_or(usize::MAX);
    let events_max = left.min(BATCH_EVENTS);
    if let Some(table) = &shared.rows {
        let span = Span::events(cursor.journal(), cursor.next(), end.saturating_sub(1));
        for event in table.events(shared, journal.name(), span).await? {
            memory.batch.add(event.sequence, &event.record(shared));
        }
        *cursor = Cursor::new(span.journal, span.first + memory.batch.len() as u64);
    } else {
        cursor
            .read(shared, &mut memory.batch, BATCH_BYTES, events_max)
            .await?;
    }
    memory.batch.truncate_at(end);
    // Types are defined before their events are durable.
    memory.names = shared.types().names();
    Ok(memory.batch.len() > 0)
}

impl fmt::Debug for Replay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Replay").finish_non_exhaustive()
    }
}
