//! [`Authority`]: the leases and keys on which a cluster agrees, in the Raft store or in a database.

use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use treewarden_base::lease::Lease;
use treewarden_consensus::{Change, Consensus, ConsensusError};

/// The result of a request to an [`Authority`].
pub type AuthorityFuture<'a, T> = BoxFuture<'a, Result<T, AuthorityError>>;

/// Linearizable leases, and keys that are written with compare-and-swap.
pub trait Authority: Debug + Send + Sync {
    /// Returns the value of a key.
    fn read<'a>(&'a self, key: &'a str) -> AuthorityFuture<'a, Option<Versioned>>;

    /// Writes a value if the key has the revision `after`, or does not exist for `None`. Returns
    /// the new revision.
    fn write<'a>(
        &'a self,
        key: &'a str,
        value: Vec<u8>,
        after: Option<u64>,
    ) -> AuthorityFuture<'a, u64>;

    /// Waits for a later revision. It can skip revisions, but not the latest.
    fn changed<'a>(&'a self, key: &'a str, after: Option<u64>) -> AuthorityFuture<'a, Versioned>;

    /// Returns the lease provider.
    fn leases(&self) -> Arc<dyn Lease>;

    /// Returns a lease provider for one call of `hold`, with which waiting for the lease is cheap.
    fn candidacy(&self) -> Arc<dyn Lease>;

    /// Returns the provider of this node's sessions, if the node allows their eviction.
    ///
    /// A renewal with a longer TTL than that of the grant must postpone an eviction by the
    /// difference, and no renewal may shorten a lease.
    fn evictable_leases(&self) -> Option<Arc<dyn Lease>> {
        None
    }

    /// Returns the time until all evicted sessions would have expired.
    fn evicted_for(&self) -> AuthorityFuture<'_, Duration> {
        Box::pin(async { Ok(Duration::ZERO) })
    }

    /// Returns the Raft store, if that is the authority. Only then has the cluster voters and disks.
    fn raft(&self) -> Option<&Consensus> {
        None
    }
}

/// A value with its revision.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Versioned {
    /// The value.
    pub value: Vec<u8>,
    /// It increases with each write.
    pub revision: u64,
}

/// The reason why a request to an [`Authority`] has failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AuthorityError {
    /// The key does not have the expected revision.
    #[error("another node has written the key in the meantime")]
    Conflict,
    /// The read or write failed, or its outcome is unknown.
    #[error("{0}")]
    Failed(String),
}

impl From<ConsensusError> for AuthorityError {
    fn from(error: ConsensusError) -> Self {
        match error {
            ConsensusError::Conflict { .. } => Self::Conflict,
            other => Self::Failed(other.to_string()),
        }
    }
}

impl Authority for Consensus {
    fn read<'a>(&'a self, key: &'a str) -> AuthorityFuture<'a, Option<Versioned>> {
        Box::pin(async move {
            Ok(self.get(key).await?.map(|entry| Versioned {
                value: entry.value,
                revision: entry.revision,
            }))
        })
    }

    fn write<'a>(
        &'a self,
        key: &'a str,
        value: Vec<u8>,
        after: Option<u64>,
    ) -> AuthorityFuture<'a, u64> {
        Box::pin(async move { Ok(self.put_if(key, value, after).await?) })
    }

    fn changed<'a>(&'a self, key: &'a str, after: Option<u64>) -> AuthorityFuture<'a, Versioned> {
        Box::pin(async move {
            let mut watch = self.watch(key);
            loop {
                match watch.next().await {
                    Change::Put(entry) if entry.key == key && Some(entry.revision) > after => {
                        return Ok(Versioned {
                            value: entry.value,
                            revision: entry.revision,
                        });
                    }
                    Change::CutOff { why } => return Err(AuthorityError::Failed(why)),
                    _ => {}
                }
            }
        })
    }

    fn leases(&self) -> Arc<dyn Lease> {
        Consensus::leases(self)
    }

    fn candidacy(&self) -> Arc<dyn Lease> {
        Consensus::candidacy(self)
    }

    fn raft(&self) -> Option<&Consensus> {
        Some(self)
    }
}

/// One key of an authority, such as the assignment or an entry of the catalog.
#[derive(Clone, Debug)]
pub(crate) struct StoredKey {
    pub(crate) authority: Arc<dyn Authority>,
    pub(crate) key: String,
}

impl StoredKey {
    pub(crate) fn read(&self) -> AuthorityFuture<'_, Option<Versioned>> {
        self.authority.read(&self.key)
    }

    pub(crate) fn write(&self, value: Vec<u8>, after: Option<u64>) -> AuthorityFuture<'_, u64> {
        self.authority.write(&self.key, value, after)
    }

    pub(crate) fn changed(&self, after: Option<u64>) -> AuthorityFuture<'_, Versioned> {
        self.authority.changed(&self.key, after)
    }
}
