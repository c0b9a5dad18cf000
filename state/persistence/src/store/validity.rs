//! Tells the users of a store whether what they have read from it is still valid.

use std::sync::atomic::Ordering;

use super::Store;
use crate::storage::{Revocable, StorageError};

/// Not part of the public API.
#[doc(hidden)]
impl Store {
    fn revocable(&self) -> Option<&dyn Revocable> {
        self.inner.shared.reader.revocable()
    }

    /// Returns the [timeline](Revocable::timeline) of this opening, if the storage has timelines.
    #[must_use]
    pub fn timeline(&self) -> Option<u64> {
        self.revocable().map(Revocable::timeline)
    }

    /// Returns why the storage has revoked this opening.
    #[must_use]
    pub fn revocation(&self) -> Option<&StorageError> {
        self.revocable()?.revocation()
    }

    /// Waits until the storage revokes this opening. Most storages never do.
    pub async fn revoked(&self) {
        match self.revocable() {
            Some(claim) => drop(claim.revoked().await),
            None => std::future::pending().await,
        }
    }

    /// Asks the storage whether this opening's timeline is still the current one.
    pub async fn confirm_timeline(&self) -> Result<(), StorageError> {
        match self.revocable() {
            Some(claim) => claim.confirm().await,
            None => Ok(()),
        }
    }

    /// Records that the store has been opened again, so that its users move to the new opening.
    pub fn supersede(&self) {
        self.inner.is_superseded.store(true, Ordering::Relaxed);
    }

    /// Returns whether state that was read from this opening must be discarded.
    #[must_use]
    pub fn is_outdated(&self) -> bool {
        self.inner.is_superseded.load(Ordering::Relaxed) || self.revocation().is_some()
    }

    /// Returns whether the last write failed because the disk was full.
    #[cfg(feature = "actors")]
    pub(crate) fn was_full(&self) -> bool {
        self.inner.counters.is_full.load(Ordering::Relaxed)
    }
}
