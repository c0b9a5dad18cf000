//! The random identities of a store and of its histories.

use std::fmt;

use treewarden_base::env;

use super::error::OpenError;
use crate::storage::StorageError;

/// The identity of a store: 128 random bits. A restored backup has a new identity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct StoreId(pub u128);

impl fmt::Display for StoreId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

/// A stretch of the log within which each position is used only once.
///
/// A store starts a new history when positions may be reused: after a restore, after a standby has
/// taken over, and after damaged events were given up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct History {
    /// The identity of the history: 64 random bits.
    pub id: u64,
    /// The first position of the history.
    pub first: u64,
}

pub(crate) fn new_store_id() -> Result<StoreId, OpenError> {
    Ok(StoreId(u128::from(random()?) << 64 | u128::from(random()?)))
}

pub(crate) fn random() -> Result<u64, OpenError> {
    env::seeded()
        .map_or_else(getrandom::u64, Ok)
        .map_err(|error| {
            let attempt = "draw a random number from the operating system";
            OpenError::Storage(StorageError::io(attempt, std::io::Error::other(error)))
        })
}
