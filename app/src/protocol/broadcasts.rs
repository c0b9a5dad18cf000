//! What is sent for transient broadcasts. Nothing of it is stored.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_persistence::actor::cbor;

pub(crate) const PUBLISH: &str = "broadcasts/publish";
pub(crate) const LISTEN: &str = "broadcasts/listen";
const VALUE_BYTES_MAX: usize = 64 << 10;

/// An item in the [broadcasts](crate::Subscribe::broadcasts) of an entity.
///
/// As JSON it is `{"value":…}`, `{"started":{"activity":"NAME"}}` or `"gap"`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Broadcast<T> {
    /// A value from a command or an activity.
    Value(T),
    /// An attempt of an activity is about to send its first value. Discard the values of any earlier
    /// attempt; no more of them follow.
    Started {
        /// The name that the entity has given to the activity.
        activity: String,
    },
    /// Items may be missing here, because the subscriber was too slow or has arrived during an
    /// attempt, or because the entity has moved.
    Gap,
}

pub(crate) type Item = Broadcast<Bytes>;

pub(crate) fn encode_value(value: &impl Serialize) -> Result<Item, String> {
    let mut bytes = Vec::new();
    cbor::encode(value, &mut bytes)
        .map_err(|error| format!("failed to encode a broadcast: {error}"))?;
    match bytes.len() {
        ..=VALUE_BYTES_MAX => Ok(Item::Value(bytes.into())),
        length => Err(format!(
            "a broadcast has {length} bytes; the limit is {VALUE_BYTES_MAX}"
        )),
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Publish {
    pub(crate) entity: String,
    pub(crate) from: Option<Publisher>,
    pub(crate) items: Vec<Item>,
}

/// An attempt of an activity. Both numbers are random.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Publisher {
    pub(crate) activity: u64,
    pub(crate) attempt: u64,
}

/// The place of a subscriber.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Cursor {
    /// A random number that identifies the owner's buffer.
    pub(crate) buffer: u64,
    pub(crate) next: u64,
    /// The subscriber's first place, until it has had a gap.
    pub(crate) joined: Option<u64>,
}
