//! What a feed stores beside its cursor.

use serde::{Deserialize, Serialize};

use super::Record;

/// The build of a feed in one store.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct FeedBuild {
    /// All changes of this build have at least this version.
    pub(crate) first_version: u64,
    /// No change has had this version, or a higher one.
    pub(crate) reserved_to: u64,
    /// The cursor of the previous build, until the deletions after it have been delivered.
    pub(crate) abandoned: Option<String>,
}

impl Record for FeedBuild {
    const NAME: &str = "feed-build";
}
