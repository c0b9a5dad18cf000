//! The senders of the records in an outbox.
//!
//! Such a record has no spare field. So a [`Note`] follows the records in their transaction, as a
//! `tried` event of the ID 0, which no record has. A dead letter has its sender at the start of its
//! reason.
//!
//! No delivery depends on its sender. It is unknown if the record was stored without a note.

use serde::{Deserialize, Serialize};
use treewarden_persistence::actor::cbor;
use treewarden_persistence::outbox::plumbing::numbers;

use super::{Trace, hash};

/// A longer name is abbreviated, so that a dead letter's reason has space for the error.
const NAME_BYTES_MAX: usize = 128;

/// Precedes the error of a dead letter without a sender, if that error could be taken for one.
const NO_SENDER: &str = "{} ";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Sender {
    /// The [name](name_of) of the entity.
    pub(crate) from: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) trace: Option<Trace>,
    /// The hash of its tenant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) tenant: Option<u32>,
}

/// Returns the name under which the entity `type/key` is recorded as a sender.
pub(crate) fn name_of(entity: &str) -> String {
    if entity.len() <= NAME_BYTES_MAX {
        return entity.into();
    }
    let start = &entity[..entity.floor_char_boundary(NAME_BYTES_MAX)];
    format!("{start}...{:08x}", hash(entity, ""))
}

impl Sender {
    /// Returns the number under which its calls compete for slots.
    pub(crate) fn share(&self) -> u32 {
        self.tenant.unwrap_or_else(|| hash(&self.from, ""))
    }

    /// Returns the reason to store with a dead letter.
    pub(crate) fn reason(sender: Option<&Self>, error: &str) -> String {
        match sender {
            Some(sender) => format!("{} {error}", serde_json::json!(sender)),
            None if error.starts_with('{') => [NO_SENDER, error].concat(),
            None => error.into(),
        }
    }

    /// Splits the reason of a dead letter into its sender and its error.
    pub(crate) fn of_reason(reason: &str) -> (Option<Self>, &str) {
        if let Some(error) = reason.strip_prefix(NO_SENDER) {
            return (None, error);
        }
        let mut values = serde_json::Deserializer::from_str(reason).into_iter();
        let sender = values.next().and_then(Result::ok);
        let rest = reason.get(values.byte_offset()..);
        match rest.and_then(|rest| rest.strip_prefix(' ')) {
            Some(error) if sender.is_some() && reason.starts_with('{') => (sender, error),
            _ => (None, reason),
        }
    }
}

/// Senders, each with the tags of its records. A tag is the lower half of a record's key.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Note(pub(crate) Vec<(Sender, Vec<u64>)>);

impl Note {
    /// Returns the payload of the `tried` event, unless the note is empty.
    pub(crate) fn encode(&self) -> Option<Vec<u8>> {
        self.0.first()?;
        let mut bytes = numbers(&[0, 0]);
        bytes.reserve(128);
        cbor::encode(self, &mut bytes).expect("plain data can be encoded");
        Some(bytes)
    }
}

/// The ordering key of an outbox's record is its sender, even if the record has no note.
pub(crate) fn sender_name(sender: Option<&Sender>, order: &str) -> Option<String> {
    let ordered = || (!order.is_empty()).then(|| name_of(order));
    sender.map(|sender| sender.from.clone()).or_else(ordered)
}
