//! The identity and the encoded form of a row. Both are stored and sent as CBOR arrays.

use bytes::Bytes;
use ring::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};
use treewarden_persistence::actor::{CodecError, Stored, UnknownFields};
use treewarden_runtime::Failure;

use crate::base::Range;

/// A longer key is shortened, because the name of its row's journal could exceed 1024 bytes.
const KEY_BYTES_MAX: usize = 800;

/// Identifies a row. IDs are ordered by their slots.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct RowId {
    /// The text of the key. A long one is cut, and ends with its hash.
    pub(crate) slot: String,
    pub(crate) range: Range,
}

impl AsRef<str> for RowId {
    fn as_ref(&self) -> &str {
        &self.slot
    }
}

impl RowId {
    pub(crate) fn of(key: &str) -> Self {
        Self {
            slot: shortened(key, KEY_BYTES_MAX),
            range: Range::of(&key.to_owned()),
        }
    }
}

/// Cuts a key that has more than `bytes_max` bytes, and appends its hash. The result is longer than
/// any key that is not cut, so the two cannot collide.
pub(crate) fn shortened(key: &str, bytes_max: usize) -> String {
    let mut text = key[..key.floor_char_boundary(bytes_max)].to_owned();
    if key.len() > bytes_max {
        text += &hex(digest(&SHA256, key.as_bytes()).as_ref().iter().copied());
    }
    text
}

pub(crate) fn hex(bytes: impl Iterator<Item = u8>) -> String {
    let digit = |value: u8| char::from(b"0123456789abcdef"[usize::from(value)]);
    bytes
        .flat_map(|byte| [digit(byte >> 4), digit(byte & 15)])
        .collect()
}

/// The text of a row's key, and the name, version and bytes of its [`Stored`] format.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RowData(String, String, u32, Bytes);

impl RowData {
    pub(crate) fn encode(key: &str, row: &impl Stored) -> Result<Self, Failure> {
        let (name, version) = row.format();
        let mut bytes = Vec::new();
        row.encode(&mut bytes).map_err(|error| {
            Failure::msg(format!("failed to encode the row of {key:?}: {error}"))
        })?;
        Ok(Self(key.into(), name.into(), version, bytes.into()))
    }

    /// Adds the unknown fields of the previous row, and returns those for the next one.
    pub(crate) fn keep(&mut self, unknown: &UnknownFields) -> Result<UnknownFields, Failure> {
        let Self(key, .., bytes) = self;
        let (merged, next) = unknown.add_to(bytes).map_err(|error| {
            Failure::msg(format!(
                "failed to update the row of {key:?}: {error}, or raise the view's version"
            ))
        })?;
        *bytes = merged.into();
        Ok(next)
    }

    pub(crate) fn decode<Row: Stored>(&self) -> Result<Row, Failure> {
        let Self(_, name, version, bytes) = self;
        Row::decode(name, *version, bytes).map_err(|error| self.undecodable(&error))
    }

    /// Like [`decode`](Self::decode), and also returns the fields that `Row` does not know.
    pub(crate) fn decode_keeping<Row: Stored>(
        &self,
    ) -> Result<(Row, Option<UnknownFields>), Failure> {
        let Self(_, name, version, bytes) = self;
        Row::decode_keeping(name, *version, bytes).map_err(|error| self.undecodable(&error))
    }

    fn undecodable(&self, error: &CodecError) -> Failure {
        let Self(key, name, version, _) = self;
        Failure::msg(format!(
            "the row of {key:?}, {name:?} version {version}, cannot be decoded: {error}; if the \
             type of the rows has changed, raise the view's version"
        ))
    }

    pub(crate) fn key(&self) -> &str {
        &self.0
    }

    pub(crate) fn size(&self) -> usize {
        self.0.len() + self.3.len()
    }
}
