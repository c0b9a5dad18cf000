//! [`Revocable`]: a claim that can end while its store is idle.

use super::{StorageError, StorageFuture};

/// A claim on a storage that can go back in time, such as a database with a lagging standby. Not
/// part of the public API.
#[doc(hidden)]
pub trait Revocable: Send + Sync {
    /// Returns the ID of the *timeline* in which the claim was made. No acknowledged write is lost
    /// within a timeline, and all stores of a service start the next one together.
    fn timeline(&self) -> u64;

    /// Returns why the claim has ended, if this process knows that it has.
    fn revocation(&self) -> Option<&StorageError>;

    /// Waits until there is a [`revocation`](Self::revocation).
    fn revoked(&self) -> StorageFuture<'_, ()>;

    /// Asks the storage whether the claim still holds.
    fn confirm(&self) -> StorageFuture<'_, ()>;
}
