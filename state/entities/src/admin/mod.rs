//! The parts of listing, inspection and deletion that a sharding and an app share. This is an
//! internal API, and can change in any release.

mod actions;
mod json;
mod pages;
mod paging;

use std::time::Duration;

pub use self::actions::{Operations, entity_actions, purge_action};
pub use self::pages::{
    EventPage, KeyPage, StoredEvent, check_limit, payload_json, stored_events, stored_keys,
};
pub use self::paging::Merge;

/// The number of stores that are purged at a time.
pub const CONCURRENT_PURGES: usize = 16;
/// How long a purge waits for a read model or a backup that needs an old log file.
pub const READER_TIMEOUT: Duration = Duration::from_secs(60);
/// The time limit for the purge of one store, and for that of the volumes of one node.
pub const STEP_TIMEOUT: Duration = Duration::from_secs(3600);

/// The reason why a list, an inspection, a deletion or a purge has failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum AdminError {
    /// The size of the page is not from 1 to 1,000.
    #[error("a page can have 1 to 1000 entries, not {0}")]
    InvalidLimit(usize),
    /// The entity type, the key or the storage does not allow the operation. Nothing was changed.
    #[error("{0}")]
    Unsupported(String),
    /// A range or a replica did not respond, or has reported an error. A retry is safe.
    #[error("{0}; a retry is safe")]
    Unavailable(String),
}
