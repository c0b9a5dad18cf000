//! The size-limited data that a member publishes about itself.
//!
//! Only the member writes its record. Each change replaces the whole record and increases its
//! version, and receivers keep the greatest version. Records are never merged.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use super::wire::Versions;

/// The maximum size of a member's encoded address and metadata, in bytes. One record fits into the
/// smallest packet beside any body.
pub const RECORD_BYTES_MAX: usize = 512;

/// The data that a member publishes about itself.
///
/// Together with the address, its encoding can have at most [`RECORD_BYTES_MAX`] bytes. Each text
/// can have at most 255 bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Metadata {
    /// The TCP address for remote references, or `None` for a member that only gossips.
    pub stream_addr: Option<SocketAddr>,
    /// How much work the member wants, from 0 (draining) to 100 (full capacity). It is a hint for
    /// placement, and does not affect failure detection.
    pub health_percent: u8,
    /// The failure domain, such as a rack or an availability zone, or an empty string if it is
    /// unknown.
    pub zone: String,
    /// The roles of the member, at most 255.
    pub roles: Vec<String>,
    /// Arbitrary pairs, at most 255, such as the version of the application.
    pub values: BTreeMap<String, String>,
}

/// The key in a member's [values](Metadata::values) that marks it as cordoned. Its value is a note
/// for operators.
pub const CORDON: &str = "cordon";

/// The key in a member's [values](Metadata::values) by which it reports that its links are broken.
#[doc(hidden)]
pub const CUT_OFF: &str = "~cut-off";

impl Metadata {
    /// Returns whether the member is draining, which means that its health is 0.
    pub fn is_draining(&self) -> bool {
        self.health_percent == 0
    }

    /// Returns whether the member has [`CORDON`] in its values, so that it keeps its work but gets
    /// no new work.
    pub fn is_cordoned(&self) -> bool {
        self.values.contains_key(CORDON)
    }

    /// Returns whether the member reports that it has no links to most other nodes, although it
    /// takes part in gossip. Its singletons, names and placed items then move to other nodes.
    ///
    /// The report takes 10 bytes of the member's record. A member whose record has no room for them
    /// logs an error, and keeps its work.
    pub fn is_cut_off(&self) -> bool {
        self.values.contains_key(CUT_OFF)
    }
}

impl Default for Metadata {
    fn default() -> Self {
        Self {
            stream_addr: None,
            health_percent: 100,
            zone: String::new(),
            roles: Vec::new(),
            values: BTreeMap::new(),
        }
    }
}

/// The reason why metadata was rejected. The previous metadata stays in effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum MetadataError {
    /// The encoded record would be too large.
    #[error(
        "the metadata, the address and the list of singletons take {bytes} bytes, but the limit is {RECORD_BYTES_MAX}; the metadata was not changed"
    )]
    TooLarge {
        /// The size of the encoded record in bytes.
        bytes: usize,
    },
    /// A text has more than 255 bytes, or there are more than 255 roles or values.
    #[error(
        "the metadata has a text of more than 255 bytes, or more than 255 roles or values; it was not changed"
    )]
    TooLong,
    /// The health is above 100.
    #[error("the health must be a percentage from 0 to 100; the metadata was not changed")]
    HealthAbove100,
}

/// The address and metadata that one boot publishes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    /// A number that the member increases with each change.
    pub version: u64,
    /// The address at which the member receives datagrams.
    pub addr: SocketAddr,
    /// The metadata.
    pub metadata: Metadata,
    /// The protocol versions that the member supports.
    pub versions: Versions,
    /// Trailing bytes from a newer protocol version. They are forwarded without being parsed.
    pub unknown: Box<[u8]>,
}
