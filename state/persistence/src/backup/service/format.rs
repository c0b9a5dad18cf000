//! The contents of a backup's files, encoded with postcard. Any change needs a new [`FORMAT`].
//!
//! ```text
//! manifest   "TWBACKUP" | CRC32C of the rest u32 | format u32 | Manifest
//! pack       blocks, each of which is a list of Change followed by a list of Body
//! ```
//!
//! A backup has a *part* for each range. A part's blocks describe how its journals differ from the
//! parent backup. The changes can be read without the bodies, so the next backup learns what it
//! builds on without reading any event.

use std::fmt;
use std::ops::Range;

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::upgraded::{NEWEST, OLDEST};

const MAGIC: &[u8; 8] = b"TWBACKUP";

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Manifest {
    pub(super) id: String,
    pub(super) parent: Option<String>,
    pub(super) service: String,
    /// The length of each pack of this backup.
    pub(super) packs: Vec<u64>,
    /// Sorted by ID. All backups of a chain have the same parts.
    pub(super) parts: Vec<Part>,
    /// The format level that its journals need. It is stored as the format of the file.
    #[serde(skip)]
    pub(super) level: u32,
}

/// One range of one set of stores.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct PartId {
    /// The name of one entity type in the stores.
    pub stores: String,
    /// The range.
    pub range: u16,
}

/// The point in a store's log at which a part was copied.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    pub(super) store: u128,
    pub(super) history: u64,
    pub(super) position: u64,
    /// The segment that was being written.
    pub(super) segment: u32,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Part {
    pub(super) id: PartId,
    pub(super) mark: Mark,
    /// The totals, including the earlier backups of the chain.
    pub(super) journals: u64,
    pub(super) events: u64,
    pub(super) blocks: Vec<Block>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Block {
    pub(super) pack: u32,
    pub(super) changes: Extent,
    pub(super) bodies: Extent,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Extent {
    pub(super) offset: u64,
    pub(super) length: u32,
    pub(super) checksum: u32,
}

/// What a backup has of one journal.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Summary {
    /// The journal has the events after `deleted`, up to `last`.
    pub(super) deleted: u64,
    pub(super) last: u64,
    pub(super) is_state: bool,
    /// The checksum of the events after `deleted`. It is unknown once some were deleted.
    pub(super) checksum: Option<u32>,
    /// The sequence number and the checksum of the state or of each snapshot, the newest first.
    pub(super) snapshots: Vec<(u64, u32)>,
}

/// A change to one journal. A block has at most one for each journal.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Change {
    pub(super) journal: String,
    /// The journal after the change, or `None` if it was deleted.
    pub(super) summary: Option<Summary>,
    /// Whether all earlier changes to the journal are void.
    pub(super) is_reset: bool,
    /// Whether the body replaces the snapshots.
    pub(super) has_snapshots: bool,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Body {
    /// The sequence number of the first event.
    pub(super) first: u64,
    pub(super) events: Vec<Value>,
    pub(super) snapshots: Vec<(u64, Value)>,
}

/// An event, a snapshot or a state.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Value {
    pub(super) name: String,
    pub(super) version: u32,
    pub(super) payload: Bytes,
}

pub(super) enum Unreadable {
    Damaged,
    Newer(u32),
}

impl Manifest {
    pub(super) fn encode(&self) -> Bytes {
        let rest = [&self.level.to_le_bytes()[..], &encode(self)].concat();
        let checksum = crc32c::crc32c(&rest).to_le_bytes();
        [&MAGIC[..], &checksum, &rest].concat().into()
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Self, Unreadable> {
        let checked = || {
            let (checksum, rest) = bytes.strip_prefix(MAGIC)?.split_first_chunk()?;
            (u32::from_le_bytes(*checksum) == crc32c::crc32c(rest))
                .then(|| rest.split_first_chunk())?
        };
        let (format, body) = checked().ok_or(Unreadable::Damaged)?;
        match u32::from_le_bytes(*format) {
            level @ OLDEST..=NEWEST => Ok(Self {
                level,
                ..decode(body).ok_or(Unreadable::Damaged)?
            }),
            other => Err(Unreadable::Newer(other)),
        }
    }

    pub(super) fn part_ids(&self) -> impl Iterator<Item = &PartId> {
        self.parts.iter().map(|part| &part.id)
    }

    pub(super) fn bytes(&self) -> u64 {
        self.packs.iter().sum()
    }
}

impl Block {
    pub(super) fn length(self) -> u64 {
        u64::from(self.changes.length) + u64::from(self.bodies.length)
    }

    /// Returns its place in the pack. The bodies follow the changes.
    pub(super) fn range(self) -> Range<u64> {
        self.changes.offset..self.changes.offset.saturating_add(self.length())
    }
}

impl Extent {
    pub(super) fn range(self) -> Range<u64> {
        self.offset..self.offset.saturating_add(self.length.into())
    }

    /// Verifies and decodes the extent. `bytes` are those of its pack from the offset `start` on.
    pub(super) fn decode<T: DeserializeOwned>(self, bytes: &[u8], start: u64) -> Option<T> {
        let skipped = usize::try_from(self.offset.checked_sub(start)?).ok()?;
        let bytes = bytes.get(skipped..)?.get(..self.length as usize)?;
        (crc32c::crc32c(bytes) == self.checksum).then(|| decode(bytes))?
    }
}

impl Summary {
    /// Returns the last sequence number of the journal, or the revision of its state.
    pub(super) fn end(&self) -> u64 {
        let newest = self.snapshots.first().map_or(0, |newest| newest.0);
        newest.max(self.last)
    }
}

impl Value {
    /// Continues a checksum with this value.
    pub(super) fn add_to(&self, checksum: u32) -> u32 {
        let head = [self.name.len(), self.version as usize, self.payload.len()];
        let head = head.map(|number| (number as u32).to_le_bytes());
        let parts = [head.as_flattened(), self.name.as_bytes(), &self.payload];
        parts.into_iter().fold(checksum, crc32c::crc32c_append)
    }

    /// Returns about as many bytes as it takes in a block or in a transaction.
    pub(super) fn size(&self) -> usize {
        self.name.len() + self.payload.len() + 16
    }
}

impl fmt::Display for PartId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "range {}", self.range)
    }
}

pub(super) fn encode(value: &impl Serialize) -> Bytes {
    let bytes = postcard::to_vec(value).expect("encoding into memory cannot fail");
    bytes.into()
}

pub(super) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    postcard::from_bytes(bytes).ok()
}
