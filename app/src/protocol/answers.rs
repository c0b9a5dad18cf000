//! Messages that are answered: requests, and the commands of a bulk operation.
//!
//! The sender waits with the timer of an activity, and wraps its command with a [`ReturnAddress`].
//! The receiver commits an [`Answer`] as a message. The last answer to a request runs the command of
//! that timer, and any other answer changes the timer.

use std::collections::BTreeSet;
use std::fmt;
use std::ops::Bound;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_persistence::actor::cbor;

use super::encoding::{ASKING, split_request};
use super::{Horizon, PAYLOAD_BYTES_MAX, Record};

/// The function in the name of a request's timer. It has no queue.
pub(crate) const REQUEST: &str = "$request";
/// The most commands of a bulk operation that wait for their answers.
pub(crate) const BULK_WINDOW: usize = 128;

/// The CBOR of `{"$answer": ANSWER}`, up to the answer.
pub(crate) const ANSWERING: &[u8] = b"\xa1\x67$answer";

#[derive(Serialize, Deserialize)]
pub(crate) struct ReturnAddress {
    pub(crate) entity: String,
    /// The name of the timer, without its padding.
    pub(crate) timer: String,
    pub(crate) part: Part,
    /// The range of an index in which the receiver must still be.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) within: Option<IndexRange>,
    /// The command that awaits a request, before and after its outcome.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) then: Option<[Bytes; 2]>,
}

impl Record for ReturnAddress {
    const NAME: &str = "return-address";
}

/// The place of an answer in the outcome.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) enum Part {
    Whole,
    Item {
        index: usize,
        count: usize,
    },
    /// With the number of the command. It runs only if its entity exists.
    Bulk(u64),
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Answer {
    pub(crate) to: ReturnAddress,
    pub(crate) result: Answered,
}

impl Record for Answer {
    const NAME: &str = "answer";
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Answered {
    Replied(Bytes),
    /// The reply exceeds this number of bytes.
    TooLarge(usize),
    Declined,
    Skipped,
    Discarded,
}

impl ReturnAddress {
    pub(crate) fn wrap(&self, command: &[u8]) -> Bytes {
        let address = self.encode();
        let length = (address.len() as u16).to_be_bytes();
        [ASKING, &length, &address, command].concat().into()
    }

    /// Removes the address from a command that has one.
    pub(crate) fn take(command: &mut Bytes) -> Option<Box<Self>> {
        let (address, inner) = split_request(command)?;
        let address = cbor::decode(address).ok()?;
        *command = command.slice(command.len() - inner.len()..);
        Some(address)
    }

    /// Returns the answer of a handler that has returned.
    pub(crate) fn answer(self, reply: &Bytes, has_rolled_back: bool) -> Answer {
        let result = match self.part {
            Part::Bulk(_) if has_rolled_back => Answered::Declined,
            Part::Bulk(_) => Answered::Replied(Bytes::new()),
            _ if reply.len() > PAYLOAD_BYTES_MAX => Answered::TooLarge(PAYLOAD_BYTES_MAX),
            _ => Answered::Replied(reply.clone()),
        };
        Answer { to: self, result }
    }
}

impl Answer {
    pub(crate) fn command(&self) -> Bytes {
        [ANSWERING, &self.encode()].concat().into()
    }

    pub(crate) fn of_command(command: &[u8]) -> Option<Box<Self>> {
        cbor::decode(command.strip_prefix(ANSWERING)?).ok()
    }
}

/// Returns the encoded `Outcome::Done` of an encoded value.
pub(crate) fn done(value: &[u8]) -> Vec<u8> {
    [b"\xa1\x64Done", value].concat()
}

/// The progress of a request to many entities: the replies so far, in the order of the calls.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Gathered(pub(crate) Vec<Option<Bytes>>);

impl Record for Gathered {
    const NAME: &str = "gathered";
}

impl Gathered {
    /// Returns the encoded outcome once all replies have arrived.
    pub(crate) fn outcome(&self) -> Option<Vec<u8>> {
        let mut array = [&[0x99][..], &(self.0.len() as u16).to_be_bytes()].concat();
        for reply in &self.0 {
            array.extend_from_slice(reply.as_ref()?);
        }
        Some(done(&array))
    }
}

/// The input of a bulk operation.
#[derive(Serialize, Deserialize)]
pub(crate) struct Bulk {
    pub(crate) entity_type: String,
    pub(crate) selected: Selected,
    pub(crate) command: Bytes,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Selected {
    Prefix(String),
    Index(IndexRange),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct IndexRange {
    pub(crate) view: String,
    pub(crate) index: String,
    pub(crate) bounds: [Bound<Vec<u8>>; 2],
}

/// Asks the entity of a bulk operation to send the next commands. Unless it does, it replies with
/// the [`BulkProgress`].
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Batch {
    /// The number of earlier commands. A repeated batch no longer matches it.
    pub(crate) sent: u64,
    pub(crate) entity_type: String,
    pub(crate) keys: Vec<String>,
    pub(crate) command: Bytes,
    pub(crate) within: Option<IndexRange>,
    pub(crate) horizon: Option<Horizon>,
}

#[derive(Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct BulkProgress {
    pub(crate) sent: u64,
    pub(crate) last_key: Option<String>,
    /// The numbers of the commands without an answer.
    pub(crate) unanswered: BTreeSet<u64>,
    pub(crate) counts: BulkCounts,
    /// The marks that omit the entities which were created during the operation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) horizon: Option<Horizon>,
}

impl Record for BulkProgress {
    const NAME: &str = "bulk-progress";
}

impl fmt::Display for BulkProgress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let BulkCounts {
            handled,
            declined,
            skipped,
            discarded,
        } = self.counts;
        let pending = self.unanswered.len();
        write!(
            f,
            "{handled} handled, {declined} declined, {skipped} skipped, {discarded} discarded, {pending} pending"
        )
    }
}

/// The result of a [bulk operation](crate::Context::bulk). Each selected entity counts once.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct BulkCounts {
    /// The entities whose command has committed.
    pub handled: u64,
    /// The entities that have [rolled back](crate::Context::roll_back) their command.
    pub declined: u64,
    /// The entities that were deleted, or had left the range of the index, when their command arrived.
    pub skipped: u64,
    /// The entities whose command an operator has discarded.
    pub discarded: u64,
}
