//! [`CallId`]: lets a cluster repeat a call that has no idempotency key.
//!
//! Nearly every call in a cluster has an ID, so its header and its record have fixed layouts.

use bytes::Bytes;

/// The journal of a range with the replies to its recent calls.
pub(crate) const CALLS: &str = "calls";
/// The event with an ID, followed by the reply. The reply is left out if it is too large.
pub(crate) const CALLED: &str = "called";
/// The event with the highest expired ID of each caller.
pub(crate) const CALLS_EXPIRED: &str = "calls-expired";

/// The headers of a call with 17 bytes in place of its idempotency key. They start like
/// those of any other call, but are not valid CBOR for an [`Origin`](super::Origin).
const HEADERS: &[u8] = b"\xa1\x66origin\xa1\x64Call\x51";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct CallId {
    /// A random number that the calling app chooses at its start.
    pub(crate) caller: u64,
    /// It increases with each call.
    pub(crate) number: u64,
}

impl CallId {
    pub(crate) fn to_bytes(self) -> [u8; 16] {
        (u128::from(self.caller) << 64 | u128::from(self.number)).to_be_bytes()
    }

    /// Returns the ID at the start of `bytes`, and the rest.
    pub(crate) fn split(bytes: &[u8]) -> Option<(Self, &[u8])> {
        let (id, rest) = bytes.split_first_chunk()?;
        let id = u128::from_be_bytes(*id);
        let caller = (id >> 64) as u64;
        let number = id as u64;
        Some((Self { caller, number }, rest))
    }
}

/// One attempt of a call with an ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct CallAttempt {
    pub(crate) id: CallId,
    /// Whether an earlier attempt could still arrive and write. The reply is then stored even if
    /// this attempt changes nothing, so that a declined command cannot take effect later.
    pub(crate) supersedes: bool,
    /// Whether the call is never repeated once it may have started, so that it needs no record.
    pub(crate) is_single: bool,
    /// The deadline on the caller's wall clock.
    pub(crate) deadline_ms: Option<u64>,
}

impl CallAttempt {
    pub(crate) fn headers(self) -> Bytes {
        let flags = [self.supersedes.into(), self.is_single.into()];
        let deadline = self.deadline_ms.map(u64::to_be_bytes);
        let deadline = deadline.as_slice().as_flattened();
        [HEADERS, &self.id.to_bytes(), &flags, deadline]
            .concat()
            .into()
    }

    pub(crate) fn of_headers(headers: &[u8]) -> Option<Self> {
        let (id, rest) = CallId::split(headers.strip_prefix(HEADERS)?)?;
        let (&[supersedes, is_single], rest) = rest.split_first_chunk()?;
        Some(Self {
            id,
            supersedes: supersedes != 0,
            is_single: is_single != 0,
            deadline_ms: rest.first_chunk().copied().map(u64::from_be_bytes),
        })
    }
}
