//! Leases: who may do a piece of work, and the token by which a resource can tell.
//!
//! A lease has a name, and one owner at a time for a while. Each time it goes to somebody, it comes with a [`Token`] that is higher than all
//! before. What that is worth:
//!
//! - **At most one effect**, where the resource keeps the highest token that it has seen and refuses lower ones. An owner shows its token before it
//!   reads what it will build on, since the one before may write until then. A journal does this by itself: its store takes a token.
//! - **At most one owner at work** only as long as clocks run at nearly the same rate and processes aren't stopped: whoever sleeps past the end
//!   of its lease doesn't know that it is over.
//!
//! [`Lease`] is the seam to whatever grants them: a database, a consensus group, Kubernetes.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

/// Who may act: a number that only rises. Whoever has a lower one than somebody else came before him, and may no longer act.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Token(pub u64);

impl fmt::Display for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Why there is no lease.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum LeaseError {
    /// Somebody else has it. Ask again later.
    Held,
    /// There was no answer, and the lease may have been granted. Ask again as the same owner: if it was, that gives the same token.
    Unknown {
        /// What happened.
        why: String,
    },
    /// Whoever grants leases could not be asked. Nothing was granted.
    Unavailable {
        /// What happened.
        why: String,
    },
}

impl fmt::Display for LeaseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Held => f.write_str("somebody else has the lease"),
            Self::Unknown { why } => {
                write!(f, "it is not known whether the lease was granted: {why}")
            }
            Self::Unavailable { why } => write!(f, "nobody could be asked for the lease: {why}"),
        }
    }
}

impl std::error::Error for LeaseError {}

/// An answer that is still to come.
pub type LeaseFuture<'l, T> = Pin<Box<dyn Future<Output = Result<T, LeaseError>> + Send + 'l>>;

/// Grants leases.
pub trait Lease: fmt::Debug + Send + Sync {
    /// Takes the lease `name` for `owner`, or keeps it if `owner` has it.
    ///
    /// It then has it for `ttl`, counted from before the call. Whoever keeps it gets the token that it has; whoever takes it gets one that is
    /// higher than all before, also if the lease had run out and was its own.
    ///
    /// Cancel safe: a future that was dropped may have taken the lease, as after [`LeaseError::Unknown`].
    ///
    /// # Errors
    ///
    /// See [`LeaseError`].
    fn acquire<'l>(
        &'l self,
        name: &'l str,
        owner: &'l str,
        ttl: Duration,
    ) -> LeaseFuture<'l, Token>;

    /// Gives the lease back, after the work has ended. Nothing happens if it has gone to somebody else since.
    ///
    /// # Errors
    ///
    /// See [`LeaseError`]. The lease then ends by itself.
    fn release<'l>(&'l self, name: &'l str, owner: &'l str, token: Token) -> LeaseFuture<'l, ()>;
}
