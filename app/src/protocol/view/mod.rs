//! The rows, index entries and checkpoints of views.

mod entry;
mod key;
mod row;

use serde::{Deserialize, Serialize};

pub use self::key::*;
pub(crate) use self::{entry::*, row::*};

pub(crate) const ROW: (&str, u32) = ("view-row", 1);
pub(crate) const ENTRY: (&str, u32) = ("view-entry", 1);
pub(crate) const CHECKPOINT: (&str, u32) = ("view-checkpoint", 1);

#[derive(Serialize, Deserialize)]
pub(crate) struct Checkpoint {
    pub(crate) version: u32,
    pub(crate) generation: u64,
    pub(crate) cursor: String,
    /// Whether the build has finished.
    pub(crate) is_built: bool,
    /// The indexes that agree with the rows. Release 0.1.2 drops this field when it writes. It
    /// updates no index, and leaves an empty state in place of a removed row.
    pub(crate) indexes: Option<Vec<String>>,
}
