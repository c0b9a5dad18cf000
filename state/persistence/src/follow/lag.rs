//! [`Lag`]: how far a reader is behind.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, UNIX_EPOCH};

use super::reading::Reading;
use crate::log::Shared;

/// The distance between a reader and the end of the log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Lag {
    /// The number of unprocessed events that existed when the reader began. They come before all
    /// later events.
    pub existing: u64,
    /// The number of later appends that the reader has not processed. An append can have several
    /// selected events, or none.
    pub appends: u64,
    /// The age of the oldest event that the reader is processing, or zero if it is waiting for new
    /// events.
    pub age: Duration,
}

/// The progress that a reader publishes, from which its lag is computed.
#[derive(Debug, Default)]
pub(super) struct Progress {
    existing: AtomicU64,
    position: AtomicU64,
    /// When the oldest event that the reader is processing was written, in Unix milliseconds. It is
    /// 0 while the reader is idle.
    busy_with_ms: AtomicU64,
}

impl Progress {
    /// Records that the reader has processed everything before the position of `reading`.
    pub(super) fn record_position(&self, reading: &Reading) {
        self.existing.store(reading.existing(), Ordering::Relaxed);
        self.position.store(reading.position().0, Ordering::Relaxed);
        self.busy_with_ms.store(0, Ordering::Relaxed);
    }

    /// Records that the reader is processing events that were written at `written_ms`.
    pub(super) fn record_busy(&self, written_ms: u64) {
        self.busy_with_ms.store(written_ms, Ordering::Relaxed);
    }

    pub(super) fn lag(&self, shared: &Shared) -> Lag {
        let busy_with_ms = self.busy_with_ms.load(Ordering::Relaxed);
        let written = UNIX_EPOCH + Duration::from_millis(busy_with_ms);
        let age = treewarden_base::clock::now().duration_since(written);
        let position = self.position.load(Ordering::Relaxed);
        Lag {
            existing: self.existing.load(Ordering::Relaxed),
            appends: shared.index().position.saturating_sub(position),
            age: age.ok().filter(|_| busy_with_ms > 0).unwrap_or_default(),
        }
    }
}
