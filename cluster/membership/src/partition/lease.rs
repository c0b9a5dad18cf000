//! The trait for an external arbiter that decides which side survives, and [`SideLease`], which
//! adapts any [lease](treewarden_base::lease) to it.

use std::fmt::Debug;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use treewarden_base::lease;

use crate::swim::NodeId;

/// The result of a request for the lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaseAnswer {
    /// This side holds the lease.
    Granted,
    /// Another side holds the lease, or the provider is unavailable.
    Refused,
}

/// The future returned by [`Lease::acquire`].
pub type LeaseFuture<'l> = Pin<Box<dyn Future<Output = LeaseAnswer> + Send + 'l>>;

/// A lease that at most one side of a partition can acquire.
///
/// An implementation must grant the lease to one owner at a time, and for long enough that the
/// other side goes down. All members of a side request the cluster's lease, and **all members of
/// the same side must be granted it**. They therefore present the same owner: the oldest member of
/// their side.
pub trait Lease: Debug + Send + Sync {
    /// Requests the lease for `owner`, the oldest reachable member of the requesting side.
    ///
    /// The future is dropped after the agent's `lease_timeout`. A timeout or a panic counts as a
    /// refusal.
    fn acquire(&self, owner: &NodeId) -> LeaseFuture<'_>;
}

/// An adapter that uses an ordinary [lease](treewarden_base::lease::Lease) to decide which side of
/// a partition survives. Each member requests it for the oldest member of its side, so a side is
/// granted it as a whole.
#[derive(Clone, Debug)]
pub struct SideLease {
    lease: Arc<dyn lease::Lease>,
    name: String,
    ttl: Duration,
}

impl SideLease {
    /// Creates the adapter. `name` must be the same in the whole cluster, and used for nothing
    /// else.
    ///
    /// `ttl` is how long the winning side holds the lease. It must be longer than the other side
    /// needs to go down, and shorter than the time between two partitions.
    #[must_use]
    pub fn new(lease: Arc<dyn lease::Lease>, name: impl Into<String>, ttl: Duration) -> Self {
        Self {
            lease,
            name: name.into(),
            ttl,
        }
    }
}

impl Lease for SideLease {
    fn acquire(&self, owner: &NodeId) -> LeaseFuture<'_> {
        let owner = owner.to_string();
        Box::pin(async move {
            match self.lease.acquire(&self.name, &owner, self.ttl).await {
                Ok(_) => LeaseAnswer::Granted,
                Err(error) => {
                    tracing::info!(lease = self.name, owner, %error, "this side of the partition failed to acquire the lease");
                    LeaseAnswer::Refused
                }
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use treewarden_base::lease::{LeaseError, Token};
    use treewarden_base::sync::MutexExt;

    use super::*;
    use crate::swim::{BootUid, NodeName};

    /// Grants the lease permanently to the first owner that requests it.
    #[derive(Debug, Default)]
    struct First(Mutex<Option<String>>);

    impl lease::Lease for First {
        fn acquire<'l>(
            &'l self,
            _name: &'l str,
            owner: &'l str,
            _ttl: Duration,
        ) -> lease::LeaseFuture<'l, Token> {
            let mut holder = self.0.locked();
            let holder = holder.get_or_insert_with(|| owner.to_owned());
            let answer = (holder == owner)
                .then_some(Token(1))
                .ok_or(LeaseError::Held);
            Box::pin(async move { answer })
        }

        fn release<'l>(
            &'l self,
            _name: &'l str,
            _owner: &'l str,
            _token: Token,
        ) -> lease::LeaseFuture<'l, ()> {
            Box::pin(async { Ok(()) })
        }
    }

    #[tokio::test]
    async fn all_members_of_one_side_are_granted_the_lease_and_none_of_the_other() {
        let lease = SideLease::new(Arc::new(First::default()), "side", Duration::from_secs(60));
        let oldest = |name, boot| NodeId {
            name: NodeName::new(name).unwrap(),
            boot: BootUid(boot),
        };
        let mut answers = Vec::new();
        for owner in [
            oldest("a", 1),
            oldest("a", 1),
            oldest("b", 2),
            oldest("a", 3),
        ] {
            answers.push(lease.acquire(&owner).await);
        }
        use LeaseAnswer::{Granted, Refused};
        assert_eq!(answers, [Granted, Granted, Refused, Refused]);
    }
}
