//! Notices: small application messages that are broadcast to all members through gossip.

use std::sync::Arc;

use super::identity::NodeId;

/// The maximum size of a notice's payload in bytes. A notice with the longest names then fits into
/// the smallest packet.
pub const NOTICE_BYTES_MAX: usize = 512;
/// The maximum length of a notice's name in bytes.
pub const NOTICE_NAME_BYTES_MAX: usize = 64;
/// The maximum number of a member's own notices that can be queued for sending.
pub const NOTICES_OF_ONES_OWN_MAX: usize = 64;

/// A small message that is broadcast through gossip. It is cheap to clone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// The name and boot of the member that posted the notice.
    pub origin: NodeId,
    /// The sequence number among the notices of this origin, starting at 1.
    pub number: u64,
    /// The subject of the notice. A notice replaces a queued one with the same origin and name,
    /// unless the name is empty.
    pub name: Arc<str>,
    /// The content of the notice.
    pub payload: Arc<[u8]>,
    /// Trailing bytes from a newer protocol version. They are forwarded without being parsed.
    pub unknown: Box<[u8]>,
}

/// The reason why a notice was not posted. Nothing was changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum NoticeError {
    /// The payload is longer than [`NOTICE_BYTES_MAX`].
    #[error(
        "the payload of a notice can have at most {NOTICE_BYTES_MAX} bytes, but this one has {bytes}; nothing was posted"
    )]
    PayloadTooLarge {
        /// The length of the payload in bytes.
        bytes: usize,
    },
    /// The name is longer than [`NOTICE_NAME_BYTES_MAX`].
    #[error(
        "the name of a notice can have at most {NOTICE_NAME_BYTES_MAX} bytes, but this one has {bytes}; nothing was posted"
    )]
    NameTooLong {
        /// The length of the name in bytes.
        bytes: usize,
    },
    /// [`NOTICES_OF_ONES_OWN_MAX`] earlier notices are still queued. A notice stays queued for
    /// several rounds of gossip, and for as long as there are no other members.
    #[error("{NOTICES_OF_ONES_OWN_MAX} earlier notices are still queued; nothing was posted")]
    TooManyWaiting,
}
