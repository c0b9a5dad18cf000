//! The state of one running projection that others can read.

use std::fmt;
use std::ops::Range;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use tokio::sync::{Notify, mpsc, watch};
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;

use super::handle::Command;
use super::skipped::Skip;
use crate::abbreviated::Abbreviated;
use crate::follow::Batch;
use crate::follow::lag::Progress;
use crate::log::Shared;

/// A message lists at most this many events.
const EVENTS_SHOWN: usize = 8;

/// Identifies an event in a store. It is displayed as `JOURNAL#SEQUENCE`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct EventId {
    /// The name of the journal.
    pub journal: Arc<str>,
    /// The sequence number of the event in the journal.
    pub sequence: u64,
}

impl EventId {
    /// Creates the ID of event `sequence` in `journal`.
    pub fn new(journal: impl Into<Arc<str>>, sequence: u64) -> Self {
        let journal = journal.into();
        Self { journal, sequence }
    }

    pub(super) fn at(batch: &Batch, index: usize) -> Self {
        let (journal, event) = batch.get(index);
        Self::new(journal.clone(), event.sequence)
    }
}

/// A long journal name is abbreviated.
impl fmt::Display for EventId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}#{}", Abbreviated(&self.journal), self.sequence)
    }
}

/// The reason why a projection makes no progress.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ProjectionFailure {
    /// The events that the projection could not process.
    ///
    /// After the first failure, this is a whole batch. The retries narrow it down to one event, or
    /// to the events of one transaction. It is empty if no event was involved.
    pub events: Vec<EventId>,
    /// The error, the panic message, or the operation that has stalled.
    pub error: String,
    /// Whether an operation has exceeded the
    /// [stall timeout](super::ProjectionOptions::stall_timeout) and is still running.
    pub is_stalled: bool,
}

impl fmt::Display for ProjectionFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.events[..] {
            [] => {}
            [event] => write!(f, "at event {event}: ")?,
            [first, others @ ..] => {
                write!(f, "at one of {} events ({first}", self.events.len())?;
                for event in others.iter().take(EVENTS_SHOWN - 1) {
                    write!(f, ", {event}")?;
                }
                f.write_str(if self.events.len() > EVENTS_SHOWN {
                    ", ...): "
                } else {
                    "): "
                })?;
            }
        }
        f.write_str(&self.error)
    }
}

/// Consecutive events of a batch.
#[derive(Clone)]
pub(super) struct Part {
    pub(super) batch: Arc<Batch>,
    pub(super) range: Range<usize>,
}

/// An operation that the projection is waiting for.
#[derive(Clone)]
pub(super) struct Operation {
    /// The subject of a sentence, such as `Projection::handle`.
    pub(super) name: &'static str,
    pub(super) started: Instant,
    pub(super) part: Option<Part>,
}

/// The state of one incarnation. It does not keep the store open.
pub(super) struct Status {
    pub(super) path: Arc<str>,
    /// Whether the projection runs as a child of a supervisor.
    pub(super) is_child: bool,
    pub(super) commands: mpsc::Sender<Command>,
    pub(super) store: Weak<Shared>,
    pub(super) progress: Arc<Progress>,
    /// The log position before which the current instance has processed all events.
    pub(super) reached: watch::Sender<Option<u64>>,
    /// Tells the task to read now, instead of waiting for its interval to end.
    pub(super) hurry: Notify,
    pub(super) stall_timeout: Duration,
    /// It stays set during the retries, until the projection has recovered.
    pub(super) failure: Mutex<Option<ProjectionFailure>>,
    pub(super) operation: Mutex<Option<Operation>>,
    /// The events that an operator has told the projection to skip.
    pub(super) to_skip: Mutex<super::skipped::Skipped>,
    /// The number of different events that were skipped.
    pub(super) skipped: AtomicU64,
}

impl Status {
    /// Returns the current stall, or else the current failure.
    ///
    /// A stall is computed here, so it is also noticed if the projection blocks its thread.
    pub(super) fn failure(&self) -> Option<ProjectionFailure> {
        let operation = self.operation.locked().clone();
        match operation.filter(|operation| operation.started.elapsed() >= self.stall_timeout) {
            Some(stalled) => Some(ProjectionFailure {
                events: self.events_of(&stalled),
                error: format!(
                    "{} has not returned within {:?}",
                    stalled.name, self.stall_timeout
                ),
                is_stalled: true,
            }),
            None => self.failure.locked().clone(),
        }
    }

    /// Returns the events that `operation` was given.
    pub(super) fn events_of(&self, operation: &Operation) -> Vec<EventId> {
        let Some(Part { batch, range }) = &operation.part else {
            return Vec::new();
        };
        let to_skip = self.to_skip.locked();
        let events = range.clone().map(|index| Skip::at(batch, index));
        let given = events.filter(|event| !to_skip.contains(event));
        given.map(|event| event.id).collect()
    }
}
