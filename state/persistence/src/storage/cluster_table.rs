//! The table through which the replicas of an app coordinate. Not part of the public API.
//!
//! An entry is a key, or a lease that expires by the database's clock, whose backward steps are
//! skipped. Each new revision exceeds all others in the table, the highest that the caller has seen,
//! and the time in milliseconds. Revisions therefore serve as fencing tokens, even after the
//! database has lost commits.

use std::time::Duration;

/// The key of the cluster's certificate authority and gossip key.
pub const SECRETS: &str = "secrets";

/// The lease that lasts until all evicted sessions would have expired. Reading it returns the
/// remaining milliseconds as text.
pub const EVICTION: &str = "eviction";

/// How long a session must have gone without a renewal before it can be evicted.
pub const EVICTION_SILENCE: Duration = Duration::from_millis(300);

const EVICTABLE: &str = " evictable:";

/// Returns the value of a lease. It states how much of the lease an eviction may cut off.
#[must_use]
pub fn lease_value(holder: &str, ttl: Duration, is_evictable: bool) -> Vec<u8> {
    let part = if is_evictable {
        ttl.saturating_sub(EVICTION_SILENCE)
    } else {
        Duration::ZERO
    };
    format!("{holder}{EVICTABLE}{}", part.as_millis()).into()
}

/// Returns how much of a lease an eviction may cut off, or `None` if the value is not a
/// [`lease_value`].
#[must_use]
pub fn evictable_part(value: &[u8]) -> Option<Duration> {
    let (_, millis) = str::from_utf8(value).ok()?.rsplit_once(EVICTABLE)?;
    millis.parse().ok().map(Duration::from_millis)
}

/// What a [`Request`] does. A change returns its entry without the value, or nothing if it is
/// refused.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Verb {
    /// Returns a key. The value is left out if the key has the request's revision.
    #[default]
    Read,
    /// Writes a key that has the request's revision, or that does not exist for `None`.
    Write,
    /// Renews a lease that has this value and was granted in the current timeline. A request without
    /// a revision also acquires a free lease.
    Acquire,
    /// Ends a lease that has the request's revision.
    Release,
    /// Writes a lease unconditionally, and keeps its revision.
    Announce,
    /// Returns the leases of the current timeline whose names start with the request's name, until
    /// 250 ms after their expiry at most. It removes those that expired more than its TTL ago.
    List,
    /// Ends the named row of a replica, with the session and the coordinator's lease whose values
    /// start with the request's value, and extends [`EVICTION`]. The request has no revision.
    ///
    /// The session must be of the current timeline, and have only its [`evictable_part`] left.
    Evict,
}

/// One request of a batch.
#[derive(Clone, Default)]
pub struct Request {
    /// The operation.
    pub verb: Verb,
    /// The name of the entry.
    pub name: String,
    /// The value of a key, or the holder of a lease.
    pub value: Vec<u8>,
    /// The revision that the caller knows.
    pub revision: Option<u64>,
    /// How long a lease lasts.
    pub ttl: Duration,
}

/// A row of the table.
#[derive(Clone)]
pub struct Entry {
    /// The name of the key or the lease.
    pub name: String,
    /// The revision of a key, or the fencing token of a lease.
    pub revision: u64,
    /// The value of a key, or the holder of a lease.
    pub value: Vec<u8>,
}

/// Leaves out the value, which can be secret.
impl std::fmt::Debug for Request {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:?}({})", self.verb, self.name)
    }
}

/// Leaves out the value, which can be secret.
impl std::fmt::Debug for Entry {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Entry({}, {})", self.name, self.revision)
    }
}
