//! [`Retrier`]: the stored work that may repeat a call with an idempotency key.

use serde::{Deserialize, Serialize};

use super::Origin;
use crate::base::Range;

/// Work that the app retries, for any length of time. The idempotency keys of its calls do not
/// expire while it is pending.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Retrier {
    /// The range whose queues have the work.
    pub(crate) range: Range,
    pub(crate) work: RetriedWork,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) enum RetriedWork {
    /// An activity or a delivery of an outbox, by the lower half of its key.
    OutsideCall(u64),
    /// A message or a request, by its ID.
    Message(u64),
    /// A timer, by its ID.
    Timer(u64),
}

impl Retrier {
    /// Returns the work that runs a command again after a failure. `key` is that of its entity.
    pub(crate) fn of_command(origin: &Origin, key: &String) -> Option<Self> {
        let (range, work) = match origin {
            Origin::Call { retrier, .. } => return *retrier,
            Origin::Message(sent) | Origin::Pipelined(sent, _) => {
                (Range(sent.from), RetriedWork::Message(sent.id))
            }
            Origin::Timer { id, .. } => (Range::of(key), RetriedWork::Timer(*id)),
            Origin::Tick(tick) => (Range::of(key), RetriedWork::Timer(tick.id)),
            Origin::Attempt(_) | Origin::Report { .. } | Origin::Declared { .. } => return None,
        };
        Some(Self { range, work })
    }
}
