//! The senders of the letters in an outbox.
//!
//! Such a letter has no spare field, and earlier releases refuse an unknown event. So a [`Note`]
//! follows the letters in their transaction, as a `tried` event of the ID 0, which no letter has.
//! Earlier releases ignore that event. A dead letter has its sender at the start of its reason.
//!
//! No delivery depends on its sender. It is unknown if an earlier release has written the letter.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use treewarden_persistence::actor::cbor;
use treewarden_persistence::outbox::plumbing::numbers;

use super::Trace;
use super::lineage::hash;

/// A longer name is abbreviated, so that a dead letter's reason has space for the error.
const NAME_BYTES_MAX: usize = 128;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Sender {
    /// The [name](name_of) of the entity.
    pub(super) from: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) trace: Option<Trace>,
}

/// Returns the name under which the entity `type/key` is recorded as a sender.
pub(super) fn name_of(entity: &str) -> String {
    if entity.len() <= NAME_BYTES_MAX {
        return entity.into();
    }
    let start = &entity[..entity.floor_char_boundary(NAME_BYTES_MAX)];
    format!("{start}...{:08x}", hash(entity, ""))
}

impl Sender {
    /// Returns the reason to store with a dead letter.
    pub(super) fn reason(&self, error: &str) -> String {
        format!("{} {error}", serde_json::json!(self))
    }

    /// Splits the reason of a dead letter into its sender and its error.
    pub(super) fn of_reason(reason: &str) -> (Option<Self>, &str) {
        let mut values = serde_json::Deserializer::from_str(reason).into_iter();
        let sender = values.next().and_then(Result::ok);
        let rest = reason.get(values.byte_offset()..);
        match rest.and_then(|rest| rest.strip_prefix(' ')) {
            Some(error) if sender.is_some() && reason.starts_with('{') => (sender, error),
            _ => (None, reason),
        }
    }
}

/// Senders, each with the tags of its letters. A tag is the lower half of a letter's random key.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Note(pub(super) Vec<(Sender, Vec<u64>)>);

impl Note {
    /// Returns the payload of the `tried` event, unless the note is empty.
    pub(super) fn encode(&self) -> Option<Vec<u8>> {
        self.0.first()?;
        let mut bytes = numbers(&[0, 0]);
        bytes.reserve(128);
        cbor::encode(self, &mut bytes).expect("plain data can be encoded");
        Some(bytes)
    }
}

/// An entry for each pending letter of an outbox, by its tag.
#[derive(Default)]
pub(super) struct Senders(BTreeMap<u64, Option<Arc<Sender>>>);

impl Senders {
    pub(super) fn add(&mut self, tag: u64) {
        self.0.entry(tag).or_default();
    }

    pub(super) fn remove(&mut self, tag: u64) {
        self.0.remove(&tag);
    }

    pub(super) fn get(&self, tag: u64) -> Option<&Arc<Sender>> {
        self.0.get(&tag)?.as_ref()
    }

    /// Sets the sender of a letter that is about to be queued ahead of its note.
    pub(super) fn expect(&mut self, tag: u64, sender: Sender) {
        self.0.insert(tag, Some(Arc::new(sender)));
    }

    /// Applies the CBOR of a note. A note of a later format must not stop the outbox.
    pub(super) fn apply(&mut self, note: &[u8]) {
        for (sender, tags) in cbor::decode::<Note>(note).unwrap_or_default().0 {
            let sender = Arc::new(sender);
            for tag in tags {
                self.0
                    .entry(tag)
                    .and_modify(|it| *it = Some(sender.clone()));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reason_keeps_any_sender_apart_from_any_error() {
        for entity in ["orders/7", "a/\"} b", &"\u{1}".repeat(1000)] {
            let (from, trace) = (name_of(entity), None);
            let sender = Sender { from, trace };
            assert!(sender.reason("").len() < 900);
            for error in ["", "é", "400 Bad", r#"{"from":"x"}"#, r#"["x"] y"#] {
                let reason = sender.reason(error);
                assert_eq!(Sender::of_reason(&reason), (Some(sender.clone()), error));
                assert_eq!(Sender::of_reason(error), (None, error));
            }
        }
        assert_ne!(name_of(&"a".repeat(200)), name_of(&"a".repeat(201)));
    }
}
