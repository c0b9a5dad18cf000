//! The requests of subscribers, and the pages that the owner of an entity returns.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_persistence::{Event, Snapshot};

use super::Position;
use crate::base::SubscriptionError;

/// Changes the watches of a session.
#[derive(Serialize, Deserialize)]
pub(crate) struct Changes {
    pub(crate) session: u64,
    pub(crate) is_first: bool,
    pub(crate) added: Vec<(u64, Source, Position)>,
    pub(crate) removed: Vec<u64>,
}

/// The journal of an entity.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Source {
    pub(crate) journal: Box<str>,
    /// Whether it has only the latest state.
    pub(crate) is_state: bool,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) enum Start {
    After(Position),
    /// The page has only the latest snapshot or state up to a sequence number, if there is one. The
    /// position is only checked.
    Snapshot(Position, u64),
    /// The page has only the current position.
    End,
}

/// An encoded event, state or snapshot.
#[derive(Serialize, Deserialize)]
pub(crate) struct Record {
    pub(crate) sequence: u64,
    pub(crate) name: String,
    pub(crate) version: u32,
    pub(crate) payload: Bytes,
}

/// Consecutive records.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Page {
    pub(crate) records: Vec<Record>,
    /// The position after the records.
    pub(crate) position: Position,
    /// Whether the journal had further events. Otherwise the page ends with a whole command.
    pub(crate) has_more: bool,
    /// Whether the first events of the journal have been deleted.
    pub(crate) is_trimmed: bool,
    pub(crate) end: Option<End>,
}

/// The reason why no page follows.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) enum End {
    Deleted,
    Trimmed(u64),
    HistoryLost,
    Unreadable(String),
    /// A read has failed, although the store works. Each subscriber retries by itself.
    Interrupted(String),
}

impl From<End> for SubscriptionError {
    fn from(end: End) -> Self {
        match end {
            End::Deleted => Self::Deleted,
            End::Trimmed(first) => Self::Trimmed { first },
            End::HistoryLost => Self::HistoryLost,
            End::Unreadable(cause) | End::Interrupted(cause) => Self::Unreadable(cause),
        }
    }
}

impl From<Event<'_>> for Record {
    fn from(event: Event<'_>) -> Self {
        Self {
            sequence: event.sequence,
            name: event.name.into(),
            version: event.version,
            payload: Bytes::copy_from_slice(event.payload),
        }
    }
}

impl From<Snapshot> for Record {
    fn from(snapshot: Snapshot) -> Self {
        Self {
            sequence: snapshot.sequence,
            name: snapshot.name.to_string(),
            version: snapshot.version,
            payload: snapshot.payload.into(),
        }
    }
}

impl Record {
    pub(crate) fn size(&self) -> usize {
        size_of::<Self>() + self.name.len() + self.payload.len()
    }
}

impl Page {
    pub(crate) fn ended(start: Start, end: End) -> Self {
        Self {
            position: match start {
                Start::After(position) => position,
                Start::Snapshot(..) | Start::End => Position::default(),
            },
            end: Some(end),
            ..Self::default()
        }
    }

    pub(crate) fn size(&self) -> usize {
        size_of::<Self>() + self.records.iter().map(Record::size).sum::<usize>()
    }

    /// Returns the records after a sequence number.
    pub(crate) fn after(&self, sequence: u64) -> &[Record] {
        &self.records[self
            .records
            .partition_point(|record| record.sequence <= sequence)..]
    }
}
