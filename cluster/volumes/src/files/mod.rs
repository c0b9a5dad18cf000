//! The content of a volume: append-only files, in folders that have one writer each.
//!
//! [`state`] is replicated through Raft. The other modules keep and verify the bytes on one
//! replica.

pub(crate) mod checksums;
pub(crate) mod disk;
pub(crate) mod local;
pub(crate) mod state;
pub(crate) mod suspects;
pub(crate) mod tally;
