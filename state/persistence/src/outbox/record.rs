//! The encoding of the events in the two journals of an outbox.
//!
//! The journal `$outbox/name` has these events:
//!
//! - `queued` has a [`Letter`]. To carry the letter forward, the event is written again with its
//!   first sequence number as `id`.
//! - `tried` has the `id` and the number of attempts so far.
//! - `done` has the `id` of a letter that was delivered or has become a dead letter.
//!
//! The journal `$dead-letters/name` has these events:
//!
//! - `dead` has a time, a reason and a [`Letter`].
//! - `taken` has the sequence number of a `dead` event whose letter was resent or discarded.
//!
//! Numbers are varints, and times are Unix milliseconds.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use crate::Event;
use crate::actor::CodecError;
use crate::common::varint;

pub const QUEUED: &str = "queued";
pub const TRIED: &str = "tried";
pub const DONE: &str = "done";
pub(super) const DEAD: &str = "dead";
pub(super) const TAKEN: &str = "taken";
/// The format version of all these events.
pub const VERSION: u32 = 1;

/// A queued message with its delivery metadata.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Letter<'a> {
    /// The sequence number of the event that first queued it, or 0 in that event itself.
    pub id: u64,
    pub key: u128,
    pub queued_ms: u64,
    pub attempts: u32,
    /// The ordering key. Letters with the same key are delivered one at a time. If it is empty, the
    /// letter is unordered.
    pub order: &'a str,
    /// The format of the payload.
    pub name: &'a str,
    pub version: u32,
    pub payload: &'a [u8],
}

impl<'a> Letter<'a> {
    pub fn put(&self, into: &mut Vec<u8>) {
        into.extend_from_slice(&self.key.to_le_bytes());
        for number in [self.id, self.queued_ms, self.attempts.into()] {
            varint::put(into, number);
        }
        varint::put_bytes(into, self.order.as_bytes());
        varint::put_bytes(into, self.name.as_bytes());
        varint::put(into, self.version.into());
        into.extend_from_slice(self.payload);
    }

    pub fn take(mut bytes: &'a [u8]) -> Option<Self> {
        let (key, rest) = bytes.split_first_chunk()?;
        bytes = rest;
        Some(Self {
            key: u128::from_le_bytes(*key),
            id: varint::take(&mut bytes)?,
            queued_ms: varint::take(&mut bytes)?,
            attempts: varint::take_u32(&mut bytes)?,
            order: std::str::from_utf8(varint::take_bytes(&mut bytes)?).ok()?,
            name: std::str::from_utf8(varint::take_bytes(&mut bytes)?).ok()?,
            version: varint::take_u32(&mut bytes)?,
            payload: bytes,
        })
    }
}

/// Returns the error for an event that this version cannot decode.
pub(super) fn unreadable(journal: &str, event: &Event<'_>) -> CodecError {
    let Event {
        sequence,
        name,
        version,
        ..
    } = event;
    format!("event {sequence} of journal {journal:?}, {name:?} version {version}, cannot be read by this program").into()
}

pub fn numbers(numbers: &[u64]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(10);
    for &number in numbers {
        varint::put(&mut bytes, number);
    }
    bytes
}

pub fn now_ms() -> u64 {
    treewarden_base::clock::wall_clock().as_millis() as u64
}

pub(super) fn time(ms: u64) -> SystemTime {
    UNIX_EPOCH + Duration::from_millis(ms)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn letter_round_trips_and_truncated_letter_is_rejected() {
        let letter = Letter {
            id: 300,
            key: u128::MAX / 3,
            queued_ms: 1 << 41,
            attempts: 7,
            order: "customer-7",
            name: "charge",
            version: 2,
            payload: b"12.50",
        };
        let mut bytes = Vec::new();
        letter.put(&mut bytes);
        assert_eq!(Letter::take(&bytes), Some(letter));
        let head = bytes.len() - letter.payload.len();
        for length in 0..head {
            assert_eq!(Letter::take(&bytes[..length]), None, "{length}");
        }
    }
}
