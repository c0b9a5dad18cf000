//! [`Hold`]: retains log files for a reader of the files themselves, such as a backup or a standby
//! replica.
//!
//! Replaying a journal needs no hold. A stalled reader must not fill the disk, so each hold has a
//! size limit. Beyond that limit the hold is *cut*: its files can be removed, and the hold reports
//! that to the reader.

use std::fmt;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use super::Shared;
use treewarden_base::env;
use treewarden_base::sync::MutexExt;

/// How long a follower without a hold is expected back. In a rolling deployment, each version of a
/// program forgets the followers of the other one.
const RETURN_WITHIN: Duration = Duration::from_secs(30 * 60);

/// Retains a store's log files until it is dropped. See [`Store::hold`](crate::Store::hold).
pub struct Hold {
    held: Arc<Held>,
}

pub(super) struct Held {
    /// The first segment that is needed.
    first: AtomicU32,
    bytes_max: u64,
    is_cut: AtomicBool,
}

impl Hold {
    /// Returns whether the log has outgrown the limit of this hold. If so, unread files may have
    /// been deleted, and the reader must start again.
    #[must_use]
    pub fn is_cut(&self) -> bool {
        self.held.is_cut.load(Ordering::Acquire)
    }

    /// Releases the log files whose numbers are below `segment`.
    pub fn advance_to(&self, segment: u32) {
        self.held.first.fetch_max(segment, Ordering::AcqRel);
    }
}

impl Shared {
    /// Retains the files from the segment `first` on, including future ones, up to `bytes_max`
    /// bytes.
    pub(crate) fn hold(&self, first: u32, bytes_max: u64) -> Hold {
        let held = Arc::new(Held {
            first: AtomicU32::new(first),
            bytes_max,
            is_cut: AtomicBool::new(false),
        });
        let mut holds = self.holds.locked();
        holds.push(Arc::downgrade(&held));
        Hold { held }
    }

    /// Records that a follower has no hold, although it may return with its cursor.
    pub(crate) fn expect_follower(&self) {
        *self.unheld_at.locked() = Some(env::now());
    }

    /// Returns whether such a follower may still return, so that no file should be retired early.
    pub(crate) fn expects_follower(&self) -> bool {
        let unheld_at = *self.unheld_at.locked();
        unheld_at.is_some_and(|at| env::since(at) < RETURN_WITHIN)
    }

    /// Returns whether a reader needs `segment` or an earlier one.
    pub(crate) fn is_held(&self, segment: u32) -> bool {
        let finished: Vec<_> = self.index().finished().collect();
        let first = self.first_held(&finished);
        first.is_some_and(|first| first <= segment)
    }

    /// Returns the oldest segment that is held, if any. Cuts the holds that exceed their limit.
    pub(crate) fn first_held(&self, finished: &[(u32, u64)]) -> Option<u32> {
        let mut holds = self.holds.locked();
        holds.retain(|held| held.strong_count() > 0);
        let living = holds.iter().filter_map(Weak::upgrade);
        living.filter_map(|held| held.still_holds(finished)).min()
    }
}

impl Held {
    /// Returns the first segment that this hold retains, unless the hold is cut.
    fn still_holds(&self, finished: &[(u32, u64)]) -> Option<u32> {
        let first = self.first.load(Ordering::Acquire);
        let kept = finished.iter().filter(|(segment, _)| *segment >= first);
        let bytes: u64 = kept.map(|(_, bytes)| bytes).sum();
        if bytes > self.bytes_max && !self.is_cut.swap(true, Ordering::AcqRel) {
            tracing::warn!(
                bytes,
                limit = self.bytes_max,
                "a reader is too far behind; its log files are no longer retained"
            );
        }
        (!self.is_cut.load(Ordering::Acquire)).then_some(first)
    }
}

impl fmt::Debug for Hold {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Hold")
            .field("first", &self.held.first)
            .field("is_cut", &self.is_cut())
            .finish()
    }
}
