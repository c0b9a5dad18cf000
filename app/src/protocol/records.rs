//! The journals of a range and their records. `tests/released/FORMATS.md` lists them too.
//!
//! The queues use the events of a [transactional outbox](treewarden_persistence::outbox). Everything
//! that is defined here is CBOR with named fields, so a later version can add fields.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_persistence::actor::CodecError;

use super::{Awaited, COMPACT, CauseId, Envelope, Progress, Record, Recurring, Retrier, Trace};

pub(crate) const RECEIPTS: &str = "received";
pub(crate) const IDEMPOTENCY: &str = "idempotency";

/// The event of `timers` that returns a timer. Its payload is that of a copied `queued` event.
pub(crate) const RETURNED: &str = "timer-returned";
/// The suffix gives a backup with this journal format level 2. The journal is never deleted.
pub(crate) const LANES: &str = "timer-lanes@2";

/// A message. The ordering key of its record is the receiver, as `type/key`.
#[derive(Serialize, Deserialize)]
pub(crate) struct Message {
    /// The sender, for operators.
    pub(crate) from: String,
    pub(crate) command: Bytes,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) trace: Option<Trace>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) cause: Option<CauseId>,
}

impl Record for Message {
    const NAME: &str = "message";
}

/// A timer, which replaces an earlier one of the same name. Its record has the time at which it is
/// due.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct TimerSet {
    pub(crate) entity: String,
    pub(crate) name: String,
    pub(crate) period_ms: Option<u64>,
    /// The whole delay. It limits the wait if the due time is from a wrong clock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) delay_ms: Option<u64>,
    pub(crate) command: Bytes,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) trace: Option<Trace>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) activity: Option<Awaited>,
    /// Whether it follows the wall clock.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_absolute: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) schedule: Option<Recurring>,
    /// Whether the entity had a timer of this name, which may be on disk.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) replaces: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) cause: Option<CauseId>,
}

impl TimerSet {
    /// Returns the command to run. A schedule keeps it in a field of its own.
    pub(crate) fn command(&self) -> Bytes {
        self.schedule
            .as_ref()
            .map_or(&self.command, |schedule| &schedule.command)
            .clone()
    }
}

impl Record for TimerSet {
    const NAME: &str = "timer";

    fn of_envelope(record: &Envelope<'_>) -> Result<Self, CodecError> {
        match (record.name, record.version) {
            ("", COMPACT) => Self::of_compact(record),
            (name, version) => Self::decode(name, version, record.payload),
        }
    }
}

/// A timer has fired or was cancelled.
#[derive(Serialize, Deserialize)]
pub(crate) struct TimerEnded {
    pub(crate) entity: String,
    pub(crate) name: String,
}

impl Record for TimerEnded {
    const NAME: &str = "timer-ended";
}

/// Which messages of the range `from` are finished.
#[derive(Serialize, Deserialize)]
pub(crate) struct Received {
    pub(crate) from: u16,
    pub(crate) progress: Progress,
}

impl Record for Received {
    const NAME: &str = "received";
}

/// The first reply to a call with an idempotency key.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Replied {
    pub(crate) entity: String,
    pub(crate) key: String,
    pub(crate) at_ms: u64,
    /// The digest of the command.
    pub(crate) command: Bytes,
    pub(crate) reply: Bytes,
    /// The [outline](mod@super::outline) of the command. Stored records can lack it.
    #[serde(default, skip_serializing_if = "Bytes::is_empty")]
    pub(crate) outline: Bytes,
    /// The work that has made the call. The key does not expire while that work is pending.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) retrier: Option<Retrier>,
}

impl Record for Replied {
    const NAME: &str = "replied";
}
