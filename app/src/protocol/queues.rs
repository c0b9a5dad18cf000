//! The kinds of queues, and the outcomes of their attempts.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_persistence::outbox::plumbing::take_number;
use treewarden_resilience::retry::{Class, Failed};

use super::Envelope;

/// The kind of work in a queue. The scheduler and the dispatcher do not depend on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum QueueKind {
    Messages,
    Timers,
    Outbox,
    Activity,
}

impl QueueKind {
    /// The name of each kind's queue, which is also that of its journal within a range. It ends
    /// with a slash if a program can add any number of such queues.
    const NAMES: [(Self, &str); 4] = [
        (Self::Messages, "messages"),
        (Self::Timers, "timers"),
        (Self::Outbox, "outbox/"),
        (Self::Activity, "activity/"),
    ];

    /// Splits the name of a queue that a program has added into its kind and its own name.
    pub(crate) fn parse(queue: &str) -> Option<(Self, &str)> {
        let mut prefixes = Self::NAMES
            .into_iter()
            .filter(|entry| entry.1.ends_with('/'));
        prefixes.find_map(|(kind, prefix)| Some((kind, queue.strip_prefix(prefix)?)))
    }

    /// Returns the name of a queue. `own` is empty for a kind that has only one.
    pub(crate) fn queue(self, own: &str) -> Arc<str> {
        [Self::NAMES[self as usize].1, own].concat().into()
    }

    /// Returns whether a program has added a queue with this name and kind.
    pub(crate) fn has(self, queue: &str) -> bool {
        Self::parse(queue).is_some_and(|(kind, _)| kind == self)
    }
}

const DEAD_LETTERS: &str = "dead-letters/";

/// Returns the journal with the dead letters of a queue. Only that of an outbox is ever written.
pub(crate) fn dead_letters(queue: &str) -> String {
    let outbox = QueueKind::parse(queue).filter(|parsed| parsed.0 == QueueKind::Outbox);
    format!("{DEAD_LETTERS}{}", outbox.map_or("", |parsed| parsed.1))
}

/// Returns the queue whose dead letters a journal has, if any.
pub(crate) fn outbox_of_dead_letters(journal: &str) -> Option<Arc<str>> {
    Some(QueueKind::Outbox.queue(journal.strip_prefix(DEAD_LETTERS)?))
}

/// The outcome of an attempt. It is stored in handovers, and sent between nodes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Attempted {
    Delivered,
    /// With the error, and the delay that the receiver has requested.
    Failed(Cause, String, Option<Duration>),
    /// The circuit breaker is open, for this long if it knows.
    BreakerOpen(Option<Duration>),
    Paused,
    /// The node is stopping, the range is leaving, the outbox was paused, or a pipelined message
    /// was declined.
    NotStarted,
    /// It did not finish within the drain timeout.
    Cancelled,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Cause {
    /// The receiver is unavailable or overloaded.
    Transient,
    /// There was no response, so the receiver's process may have died. For an activity, its
    /// attempt has timed out.
    Interrupted,
    /// The failure will not pass without a change.
    Certain,
    /// The message becomes a dead letter.
    Permanent,
    /// A circuit breaker's probe has failed, which says nothing about the message.
    Probe,
    /// The handler sends to a full backlog, at this distance from the cause.
    Blocked(u8),
    /// The delivery is suspect, and waits for its turn.
    Waiting,
    Quarantined,
    /// The handler would multiply a loop that has filled its share of the backlog.
    Looping,
    /// This release does not have an outbox or an activity's function, or cannot decode the
    /// activity's input, its progress or the command with its result.
    Unsupported,
}

impl Cause {
    pub(crate) fn failed(self, retry_after: Option<Duration>) -> Failed {
        let mut failed = Failed::from(match self {
            Self::Permanent => Class::Permanent,
            _ => Class::MaybeHandled,
        });
        failed.retry_after = retry_after;
        failed
    }
}

/// What decides the future of an outside call that has failed. It follows the numbers of a `tried`
/// event.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Retry {
    /// The Unix time of the next attempt.
    pub(crate) due_ms: u64,
    /// The time until then. It limits the wait if a clock is wrong.
    pub(crate) wait_ms: u64,
    /// The attempts that do not count: those with a requested delay, or before the last progress.
    pub(crate) excused: u32,
    /// The attempts that stops have interrupted since the last failure or progress.
    pub(crate) interruptions: u32,
    /// The last error of an activity since its last progress.
    pub(crate) error: Option<String>,
    /// Whether that error is a timeout of the attempt. Stored events can lack it.
    pub(crate) is_timeout: Option<bool>,
    /// Why it is reported as failing.
    pub(crate) stuck: Option<Box<str>>,
    /// Whether an operator has requested an extra attempt before the next one is due.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) has_extra_attempt: bool,
    /// The Unix time of its first attempt or its last progress. Stored events can lack it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) since_ms: Option<u64>,
}

/// The start of the error of an attempt that has timed out. A stored [`Retry`] without
/// `is_timeout` is recognized by this text, so it must not change.
pub(crate) const NO_RESULT: &str = "no result within the";

impl Retry {
    /// Returns the last error, unless it is a timeout.
    pub(crate) fn returned_error(&self) -> Option<&String> {
        let error = self.error.as_ref()?;
        let is_timeout = self
            .is_timeout
            .unwrap_or_else(|| error.starts_with(NO_RESULT));
        (!is_timeout).then_some(error)
    }
}

pub(crate) fn failure(cause: Cause, error: impl ToString) -> Attempted {
    Attempted::Failed(cause, error.to_string(), None)
}

/// Splits the payload of a `dead` event into the reason and the record.
pub(crate) fn decode_dead_letter(mut payload: &[u8]) -> Option<(&str, Envelope<'_>)> {
    let _died_ms = take_number(&mut payload)?;
    let length = take_number(&mut payload)?;
    let (reason, record) = payload.split_at_checked(length.try_into().ok()?)?;
    Some((str::from_utf8(reason).ok()?, Envelope::take(record)?))
}
