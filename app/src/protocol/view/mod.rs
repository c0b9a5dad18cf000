//! The rows, index entries and checkpoints of views.

mod entry;
mod key;
mod row;

use serde::{Deserialize, Serialize};

pub use self::key::*;
pub(crate) use self::{entry::*, row::*};

/// The name and the version with which a view stores a state.
#[derive(Clone, Copy)]
pub(crate) struct ViewFormat {
    pub(crate) name: &'static str,
    pub(crate) version: u32,
}

pub(crate) const ROW: ViewFormat = ViewFormat {
    name: "view-row",
    version: 1,
};
pub(crate) const ENTRY: ViewFormat = ViewFormat {
    name: "view-entry",
    version: 1,
};
pub(crate) const CHECKPOINT: ViewFormat = ViewFormat {
    name: "view-checkpoint",
    version: 1,
};

#[derive(Serialize, Deserialize)]
pub(crate) struct Checkpoint {
    pub(crate) version: u32,
    pub(crate) generation: u64,
    pub(crate) cursor: String,
    /// Whether the build has finished.
    pub(crate) is_built: bool,
    /// The indexes that agree with the rows. A checkpoint that release 0.1.2 has stored lacks this
    /// field. Its view has no current index, and an empty state in place of each removed row.
    pub(crate) indexes: Option<Vec<String>>,
}
