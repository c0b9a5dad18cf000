//! The journals of a range and their records. `docs/reference/compatibility.md` lists them too.
//!
//! The queues use the events of a [transactional outbox](treewarden_persistence::outbox). Everything
//! that is defined here is CBOR with named fields, so a later version can add fields.

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use treewarden_persistence::Event;
use treewarden_persistence::actor::{CodecError, cbor};
use treewarden_persistence::outbox::plumbing::Letter;

use super::Trace;
use super::activities::records::Awaited;
use super::receipts::Progress;
use super::schedules::Recurring;

pub(super) const MESSAGES: &str = "messages";
pub(super) const TIMERS: &str = "timers";
pub(super) const RECEIPTS: &str = "received";
pub(super) const KEYS: &str = "idempotency";
/// The prefixes of the two journals of an outbox.
pub(crate) const OUTBOX: &str = "outbox/";
pub(super) const DEAD_LETTERS: &str = "dead-letters/";

/// A record with a name. All of them have version 1.
pub(super) trait Record: Serialize + DeserializeOwned {
    const NAME: &str;

    fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(192);
        cbor::encode(self, &mut bytes).expect("plain data can be encoded");
        bytes
    }

    fn decode(name: &str, version: u32, payload: &[u8]) -> Result<Self, CodecError> {
        if (name, version) != (Self::NAME, 1) {
            return Err(format!("this program does not know {name:?} version {version}").into());
        }
        cbor::decode(payload)
    }

    fn of_event(event: &Event<'_>) -> Result<Self, CodecError> {
        Self::decode(event.name, event.version, event.payload)
    }

    fn of_letter(letter: &Letter<'_>) -> Result<Self, CodecError> {
        Self::decode(letter.name, letter.version, letter.payload)
    }

    /// Returns the payload of the `queued` event that carries this record.
    fn queued(&self, order: &str, queued_ms: u64) -> Vec<u8> {
        self.queued_with(0, order, queued_ms)
    }

    /// Like [`queued`](Self::queued), with the key of the letter.
    fn queued_with(&self, key: u128, order: &str, queued_ms: u64) -> Vec<u8> {
        let payload = self.encode();
        let letter = Letter {
            id: 0,
            key,
            queued_ms,
            attempts: 0,
            order,
            name: Self::NAME,
            version: 1,
            payload: &payload,
        };
        let mut bytes = Vec::with_capacity(payload.len() + order.len() + 48);
        letter.put(&mut bytes);
        bytes
    }
}

pub(super) fn letter(queued: &[u8]) -> Result<Letter<'_>, CodecError> {
    Letter::take(queued).ok_or_else(|| "the queued message is malformed".into())
}

/// A message. The ordering key of its letter is the receiver, as `type/key`.
#[derive(Serialize, Deserialize)]
pub(super) struct Message {
    /// The sender, for operators.
    pub(super) from: String,
    pub(super) command: Bytes,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) trace: Option<Trace>,
}

impl Record for Message {
    const NAME: &str = "message";
}

/// A timer, which replaces an earlier one of the same name. Its letter has the time at which it is
/// due.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct TimerSet {
    pub(super) entity: String,
    pub(super) name: String,
    pub(super) period_ms: Option<u64>,
    /// The whole delay. It limits the wait if the due time is from a wrong clock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) delay_ms: Option<u64>,
    pub(super) command: Bytes,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) trace: Option<Trace>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) activity: Option<Awaited>,
    /// Whether it follows the wall clock.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_absolute: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) schedule: Option<Recurring>,
    /// Whether the entity had a timer of this name, which may be on disk.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) replaces: bool,
}

impl TimerSet {
    /// Returns the command to run. A schedule keeps it where release 0.1.2 does not find it.
    pub(super) fn command(&self) -> Bytes {
        self.schedule
            .as_ref()
            .map_or(&self.command, |it| &it.command)
            .clone()
    }
}

impl Record for TimerSet {
    const NAME: &str = "timer";
}

/// A timer has fired or was cancelled.
#[derive(Serialize, Deserialize)]
pub(super) struct TimerEnded {
    pub(super) entity: String,
    pub(super) name: String,
}

impl Record for TimerEnded {
    const NAME: &str = "timer-ended";
}

/// Which messages of the range `from` are finished.
#[derive(Serialize, Deserialize)]
pub(super) struct Received {
    pub(super) from: u16,
    pub(super) progress: Progress,
}

impl Record for Received {
    const NAME: &str = "received";
}

/// The first reply to a call with an idempotency key.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Replied {
    pub(super) entity: String,
    pub(super) key: String,
    pub(super) at_ms: u64,
    /// The digest of the command.
    pub(super) command: Bytes,
    pub(super) reply: Bytes,
    /// The [outline](super::retries) of the command. Earlier releases wrote none.
    #[serde(default, skip_serializing_if = "Bytes::is_empty")]
    pub(super) outline: Bytes,
}

impl Record for Replied {
    const NAME: &str = "replied";
}
