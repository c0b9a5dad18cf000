//! [`CallId`]: lets a cluster repeat a call that has no idempotency key.
//!
//! Nearly every call in a cluster has an ID, so its header and its record have fixed layouts.

use bytes::Bytes;

use super::Retrier;

/// The journal of a range with the replies to its recent calls.
pub(crate) const CALLS: &str = "calls";
/// The event with an ID, followed by the reply. The reply is left out if it is too large.
pub(crate) const CALLED: &str = "called";
/// The event with the highest expired ID of each caller.
pub(crate) const CALLS_EXPIRED: &str = "calls-expired";

/// The headers of a call with 17 bytes in place of its idempotency key. They start like
/// those of any other call, but are not valid CBOR for an [`Origin`](super::Origin).
const HEADERS: &[u8] = b"\xa1\x66origin\xa1\x64Call\x51";
/// A deadline that never passes.
const NEVER: u64 = u64::MAX;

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
    /// The work that makes the call, and may repeat it.
    pub(crate) retrier: Option<Retrier>,
}

impl CallAttempt {
    /// Returns a call that only names its retrier. It is sent once, so its ID has no meaning.
    pub(crate) fn single(retrier: Retrier) -> Self {
        Self {
            id: CallId {
                caller: 0,
                number: 0,
            },
            supersedes: false,
            is_single: true,
            deadline_ms: None,
            retrier: Some(retrier),
        }
    }

    pub(crate) fn headers(self) -> Bytes {
        let flags = [self.supersedes.into(), self.is_single.into()];
        let retrier = self.retrier.map(Retrier::to_bytes);
        // The retrier follows the deadline, so it needs one.
        let deadline = self
            .deadline_ms
            .or(retrier.map(|_| NEVER))
            .map(u64::to_be_bytes);
        let retrier = retrier.as_slice().as_flattened();
        let deadline = deadline.as_slice().as_flattened();
        [HEADERS, &self.id.to_bytes(), &flags, deadline, retrier]
            .concat()
            .into()
    }

    pub(crate) fn of_headers(headers: &[u8]) -> Option<Self> {
        let (id, rest) = CallId::split(headers.strip_prefix(HEADERS)?)?;
        let (&[supersedes, is_single], rest) = rest.split_first_chunk()?;
        let deadline_ms = rest.first_chunk().copied().map(u64::from_be_bytes);
        Some(Self {
            id,
            supersedes: supersedes != 0,
            is_single: is_single != 0,
            deadline_ms: deadline_ms.filter(|&deadline_ms| deadline_ms != NEVER),
            retrier: rest.get(8..).and_then(Retrier::of_bytes),
        })
    }
}
