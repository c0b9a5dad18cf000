//! [`Origin`]: the header of a request that is not a plain call.

use serde::{Deserialize, Serialize};

use super::{CallAttempt, CauseId, Cron, Lineage, Progress, RetriedWork, Retrier, Trace};
use crate::base::Range;

/// Why a command must take effect only once. It travels with the request as CBOR. A later version
/// can add fields, and a node refuses a variant that it does not know.
#[derive(Serialize, Deserialize)]
pub(crate) enum Origin {
    /// A call with an idempotency key.
    Call {
        key: String,
        /// Tells apart the uses of a key before and after its expiry: see [`key_window`].
        ///
        /// [`key_window`]: super::key_window
        window: u64,
        /// The name of the operator who makes the call, for the entity's history.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        operator: Option<Box<str>>,
        /// The work that makes the call, and may repeat it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        retrier: Option<Retrier>,
        /// The deadline on the caller's wall clock. It must remain the last field.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        deadline_ms: Option<u64>,
    },
    Message(Sent),
    /// A message that may run only after the one with this ID.
    Pipelined(Sent, u64),
    Timer {
        name: String,
        id: u64,
        due_ms: u64,
        period_ms: Option<u64>,
        /// Whether an activity fires the timer of its timeout early, with its result in the command.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        is_result: bool,
        /// The timeline of the store that it was read from.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        timeline: Option<u64>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        trace: Option<Trace>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        cause: Option<CauseId>,
    },
    Tick(Box<Tick>),
    /// The request to set the timer of a schedule that the app declares.
    Declared {
        timer: String,
    },
    /// A report about the activity that has this timer.
    Report {
        timer: String,
    },
    /// A call with an ID. It has its own encoding.
    #[serde(skip)]
    Attempt(CallAttempt),
}

/// The message `id` of the range `from`.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Sent {
    pub(crate) from: u16,
    pub(crate) id: u64,
    pub(crate) progress: Progress,
    /// The timeline of the store that it was read from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) timeline: Option<u64>,
    #[serde(default, skip_serializing_if = "Lineage::is_empty")]
    pub(crate) lineage: Lineage,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) trace: Option<Trace>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) cause: Option<CauseId>,
}

/// A run of the schedule whose timer has this name and ID.
#[derive(Serialize, Deserialize)]
pub(crate) struct Tick {
    pub(crate) name: String,
    pub(crate) id: u64,
    pub(crate) due_ms: u64,
    pub(crate) cron: Cron,
    /// Before this time, the timer is from a wrong clock.
    pub(crate) valid_from_ms: u64,
    pub(crate) timeline: Option<u64>,
    pub(crate) trace: Option<Trace>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) cause: Option<CauseId>,
}

impl Origin {
    /// Returns whether the request is recorded even if its handler has no effects.
    pub(crate) fn is_always_recorded(&self) -> bool {
        !matches!(self, Self::Attempt(attempt) if !attempt.supersedes)
    }

    /// Returns the work that runs the command again after a failure. `key` is that of its entity.
    pub(crate) fn retrier(&self, key: &String) -> Option<Retrier> {
        let (range, work) = match self {
            Self::Call { retrier, .. } => return *retrier,
            Self::Attempt(attempt) => return attempt.retrier,
            Self::Message(sent) | Self::Pipelined(sent, _) => {
                (Range(sent.from), RetriedWork::Message(sent.id))
            }
            Self::Timer { id, .. } => (Range::of(key), RetriedWork::Timer(*id)),
            Self::Tick(tick) => (Range::of(key), RetriedWork::Timer(tick.id)),
            Self::Report { .. } | Self::Declared { .. } => return None,
        };
        Some(Retrier { range, work })
    }

    pub(crate) fn trace(&self) -> Option<Trace> {
        match self {
            Self::Call { .. } | Self::Attempt(_) | Self::Report { .. } | Self::Declared { .. } => {
                None
            }
            Self::Tick(tick) => tick.trace,
            Self::Message(sent) | Self::Pipelined(sent, _) => sent.trace,
            Self::Timer { trace, .. } => *trace,
        }
    }

    /// Removes the deadline of a call, and returns it.
    pub(crate) fn take_deadline_ms(&mut self) -> Option<u64> {
        match self {
            Self::Call { deadline_ms, .. } | Self::Attempt(CallAttempt { deadline_ms, .. }) => {
                deadline_ms.take()
            }
            _ => None,
        }
    }

    pub(crate) fn due_ms(&self) -> Option<u64> {
        match self {
            Self::Timer { due_ms, .. } => Some(*due_ms),
            Self::Tick(tick) => Some(tick.due_ms),
            _ => None,
        }
    }

    pub(crate) fn timeline(&self) -> Option<u64> {
        match self {
            Self::Call { .. } | Self::Attempt(_) | Self::Report { .. } | Self::Declared { .. } => {
                None
            }
            Self::Tick(tick) => tick.timeline,
            Self::Message(sent) | Self::Pipelined(sent, _) => sent.timeline,
            Self::Timer { timeline, .. } => *timeline,
        }
    }
}
