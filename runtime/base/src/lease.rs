//! Leases and fencing tokens, for work that at most one owner may do at a time.
//!
//! A lease has a name, and one owner at a time for a limited period. Each grant comes with a
//! fencing [`Token`] that is higher than all earlier ones. The guarantees are:
//!
//! - **At most one effect**, if the resource remembers the highest token that it has seen and
//!   rejects lower ones. An owner must present its token before it reads the data that it will
//!   build on, because the previous owner can write until then. A journal does this automatically,
//!   because its store takes a token.
//! - **At most one active owner**, but only if clocks run at nearly the same rate and processes are
//!   not paused. A process that is paused beyond the end of its lease does not know that the lease
//!   has expired.
//!
//! [`Lease`] is the trait for a provider, such as a database, a Raft store or Kubernetes.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

/// A fencing token: a number that increases with each grant of a lease. The holder of a lower token
/// is an earlier owner, and may no longer act.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Token(pub u64);

impl fmt::Display for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The reason why a lease request failed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum LeaseError {
    /// Another owner holds the lease. Retry later.
    Held,
    /// There was no response, and the lease may have been granted. Retry as the same owner, which
    /// returns the same token in that case.
    Unknown {
        /// What happened.
        why: String,
    },
    /// The provider could not be reached. Nothing was granted.
    Unavailable {
        /// What happened.
        why: String,
    },
}

impl fmt::Display for LeaseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Held => f.write_str("another owner holds the lease"),
            Self::Unknown { why } => {
                write!(f, "it is not known whether the lease was granted: {why}")
            }
            Self::Unavailable { why } => write!(f, "the lease provider is unavailable: {why}"),
        }
    }
}

impl std::error::Error for LeaseError {}

/// The future of a lease request.
pub type LeaseFuture<'l, T> = Pin<Box<dyn Future<Output = Result<T, LeaseError>> + Send + 'l>>;

/// Grants leases.
pub trait Lease: fmt::Debug + Send + Sync {
    /// Acquires the lease `name` for `owner`, or renews it if `owner` holds it.
    ///
    /// The lease lasts for `ttl`, counted from before the call. A renewal returns the same token. A
    /// new grant returns a higher token than all earlier ones, even if the same owner held the
    /// lease before it expired.
    ///
    /// # Errors
    ///
    /// See [`LeaseError`].
    ///
    /// # Cancel safety
    ///
    /// A dropped future may have acquired the lease, as after [`LeaseError::Unknown`].
    fn acquire<'l>(
        &'l self,
        name: &'l str,
        owner: &'l str,
        ttl: Duration,
    ) -> LeaseFuture<'l, Token>;

    /// Releases the lease after the work has stopped. It has no effect if another owner holds the
    /// lease by now.
    ///
    /// # Errors
    ///
    /// See [`LeaseError`]. The lease then expires on its own.
    fn release<'l>(&'l self, name: &'l str, owner: &'l str, token: Token) -> LeaseFuture<'l, ()>;

    /// Returns whether a holder waits for a slow request for nearly the whole TTL. That suits a
    /// provider whose repeated request would only queue behind the first, if its holders can stop at
    /// once. Not part of the public API.
    #[doc(hidden)]
    fn awaits_slow_requests(&self) -> bool {
        false
    }
}
