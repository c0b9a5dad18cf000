//! [`Followed`]: an event that was decoded into a Rust value.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::SystemTime;

use treewarden_runtime::Panic;

use super::{Batch, DELETED, FollowError};
use crate::actor::{CodecError, Stored};

/// A decoded event, with its journal and sequence number.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Followed<E> {
    /// The name of the journal.
    pub journal: Arc<str>,
    /// The sequence number of the event in the journal.
    pub sequence: u64,
    /// The time on the writer's clock at which the event was committed.
    ///
    /// A log loses this time when a compaction moves the event, and has the time of the restore for
    /// a restored event. For events that existed when the reader began, see
    /// [`Follow::with_times`](super::Follow::with_times).
    pub committed_at: Option<SystemTime>,
    /// The event.
    pub event: E,
}

/// An event of a journal, or the deletion of that journal.
///
/// Use it as the event type of a reader that is created
/// [`with_deletions`](super::Follow::with_deletions).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change<E> {
    /// An event, or a new state.
    Event(E),
    /// The journal was deleted. Later events with its name belong to a new journal.
    Deleted,
}

impl<E> Followed<Change<E>> {
    /// Returns the event, or `None` for a deletion.
    pub fn into_event(self) -> Option<Followed<E>> {
        let Change::Event(event) = self.event else {
            return None;
        };
        Some(Followed {
            journal: self.journal,
            sequence: self.sequence,
            committed_at: self.committed_at,
            event,
        })
    }
}

impl<E: Stored> Stored for Change<E> {
    fn format(&self) -> (&'static str, u32) {
        match self {
            Self::Event(event) => event.format(),
            Self::Deleted => (DELETED, 0),
        }
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        match self {
            Self::Event(event) => event.encode(into),
            Self::Deleted => Ok(()),
        }
    }

    fn decode(name: &str, version: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        match (name, version) {
            (DELETED, 0) => Ok(Self::Deleted),
            _ => E::decode(name, version, bytes).map(Self::Event),
        }
    }
}

impl Batch {
    /// Decodes the events with [`Stored::decode`].
    ///
    /// # Errors
    ///
    /// Fails with [`FollowError::Unreadable`] at the first event that cannot be decoded.
    pub fn read<E: Stored>(&self) -> Result<Vec<Followed<E>>, FollowError> {
        (0..self.len()).map(|index| self.decode(index)).collect()
    }

    pub(super) fn decode<E: Stored>(&self, index: usize) -> Result<Followed<E>, FollowError> {
        let (journal, event) = self.get(index);
        let decode = || E::decode(event.name, event.version, event.payload);
        let decoded = catch_unwind(AssertUnwindSafe(decode))
            .unwrap_or_else(|panic| Err(format!("panic: {}", Panic::from_payload(panic)).into()));
        match decoded {
            Ok(decoded) => Ok(Followed {
                journal: journal.clone(),
                sequence: event.sequence,
                committed_at: self.written_at(index),
                event: decoded,
            }),
            Err(cause) => Err(FollowError::Unreadable {
                journal: journal.clone(),
                sequence: event.sequence,
                name: event.name.into(),
                version: event.version,
                cause,
            }),
        }
    }
}
