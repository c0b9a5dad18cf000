//! [`StoreState`]: what the row engine needs of the store above it.

use std::sync::{RwLockReadGuard, RwLockWriteGuard};

use super::header::Header;
use super::integrity::Integrity;
use crate::common::types::Types;

/// The positions, segments, holds and event types that a store tracks with either engine.
pub(crate) trait StoreState: Send + Sync {
    /// Locks the names of event types for reading.
    fn types(&self) -> RwLockReadGuard<'_, Types>;

    /// Locks the names of event types for writing.
    fn types_mut(&self) -> RwLockWriteGuard<'_, Types>;

    /// Returns the position after the last published entry.
    #[cfg(feature = "actors")]
    fn position(&self) -> u64;

    /// Returns the lowest position at which the store can still be read. The sweep can overtake a
    /// reader, so the reader must check this after its query.
    fn floor(&self) -> u64;

    /// Returns the number of the oldest segment that is not retired.
    fn oldest_segment(&self) -> u64;

    /// Returns the number and the bytes of each finished segment, oldest first.
    fn finished_segments(&self) -> Vec<(u32, u64)>;

    /// Returns the oldest segment that a reader holds. Cuts the holds that exceed their limit.
    fn first_held(&self, finished: &[(u32, u64)]) -> Option<u32>;

    /// Returns whether a follower without a hold may still return.
    fn expects_follower(&self) -> bool;

    /// Returns where damaged rows are recorded, or `None` while a conversion is writing them.
    fn integrity(&self) -> Option<&Integrity>;

    /// Publishes the position and the segments of a commit. It calls `apply` once under the same
    /// lock, so that readers see the whole commit or none of it.
    fn publish(&self, header: &Header, apply: &mut dyn FnMut());
}
