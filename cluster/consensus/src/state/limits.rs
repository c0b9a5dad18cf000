//! The limits of the store. The whole state is in each voter's memory, and is sent to a voter that
//! has fallen behind.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The longest name of a lease or of its owner, in bytes.
pub(crate) const NAME_MAX: usize = 512;
/// The maximum number of leases that are held at the same time.
pub(crate) const LEASES_MAX: usize = 65_536;
/// The shortest TTL of a lease.
pub(crate) const TTL_MIN: Duration = Duration::from_millis(100);
/// The longest TTL of a lease.
pub(crate) const TTL_MAX: Duration = Duration::from_secs(24 * 60 * 60);
/// The longest key, in bytes.
pub(crate) const KEY_MAX: usize = 512;
/// The longest value, in bytes.
pub const VALUE_MAX: usize = 64 << 10;
/// The maximum number of keys.
pub(crate) const ENTRIES_MAX: usize = 65_536;
/// The maximum total size of all keys and values, in bytes.
pub(crate) const ITEMS_BYTES_MAX: u64 = 16 << 20;

/// A limit that a request would exceed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Limit {
    /// [`NAME_MAX`], for the name of a lease or its owner. Empty ones are refused as well.
    Name,
    /// [`TTL_MIN`] and [`TTL_MAX`].
    Ttl,
    /// [`KEY_MAX`]. An empty key is refused as well.
    Key,
    /// [`VALUE_MAX`].
    Value,
    /// [`LEASES_MAX`].
    Leases,
    /// [`ENTRIES_MAX`].
    Entries,
    /// [`ITEMS_BYTES_MAX`].
    Bytes,
}

impl fmt::Display for Limit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Name => write!(
                f,
                "the name of a lease or an owner must have 1 to {NAME_MAX} bytes"
            ),
            Self::Ttl => write!(
                f,
                "the TTL of a lease must be from {TTL_MIN:?} to {TTL_MAX:?}"
            ),
            Self::Key => write!(f, "a key must have 1 to {KEY_MAX} bytes"),
            Self::Value => write!(f, "a value must have at most {VALUE_MAX} bytes"),
            Self::Leases => write!(
                f,
                "the limit of {LEASES_MAX} leases has been reached; release some"
            ),
            Self::Entries => write!(
                f,
                "the limit of {ENTRIES_MAX} keys has been reached; delete some"
            ),
            Self::Bytes => write!(
                f,
                "the keys and values would exceed the limit of {ITEMS_BYTES_MAX} bytes; delete some"
            ),
        }
    }
}
