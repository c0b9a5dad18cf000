//! The results of reading a snapshot and of checking a store.

use std::sync::Arc;

use super::error::{Damage, ReadError};

/// A snapshot, or the state of a journal that has no events.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Snapshot {
    /// The sequence number of the last event that it covers, or the revision of the state.
    pub sequence: u64,
    /// The name of its format, as given when it was saved.
    pub name: Arc<str>,
    /// The version of its format.
    pub version: u32,
    /// The encoded value.
    pub payload: Vec<u8>,
}

/// The error for a snapshot that cannot be read.
#[derive(Clone, Debug, thiserror::Error)]
#[error("the snapshot at sequence {sequence} cannot be read: {error}")]
#[non_exhaustive]
pub struct SnapshotError {
    /// The sequence number of the snapshot.
    pub sequence: u64,
    /// The cause.
    pub error: ReadError,
}

/// The result of verifying a store or a backup.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Checked {
    /// The number of files that were read.
    pub files: usize,
    /// The number of bytes that were verified.
    pub bytes: u64,
    /// Whether the store can be opened. Damage in a finished file does not prevent that; it only
    /// fails the reads of the affected events.
    pub opens: bool,
    /// The damage that was found.
    pub damages: Vec<Damage>,
    /// The size of an append that was interrupted or is still in progress. This is not damage.
    pub torn: u64,
}
