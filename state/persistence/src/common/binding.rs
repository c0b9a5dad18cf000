//! [`Binding`]: connects the name of a journal handle with a number in the log.
//!
//! A name that is used again after a deletion gets a new, higher number. The writer resolves names
//! when it composes a frame, so an append that is queued behind a deletion goes to the new journal.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock, Weak};

use super::recent::Recent;

/// The part of an engine that keeps a journal in memory while it has handles.
pub(crate) trait JournalCache: Send + Sync {
    /// Records that a handle of this journal was dropped.
    fn release(&self, name: &str);
}

#[derive(Debug)]
pub(crate) struct Binding {
    pub(crate) name: Arc<str>,
    /// One more than the highest number that the handle has seen, or 0.
    seen: AtomicU64,
    /// It is set if the handle keeps its latest events in memory.
    pub(crate) recent: Option<Box<Mutex<Recent>>>,
    /// The cache that keeps the journal in memory for this handle. A binding must therefore
    /// not be dropped while the cache is locked.
    pub(crate) acquired_from: OnceLock<Weak<dyn JournalCache>>,
    pub(crate) is_loaded: AtomicBool,
}

impl Binding {
    pub(crate) fn new(name: Arc<str>) -> Arc<Self> {
        Self::with(name, None)
    }

    pub(crate) fn keeping_recent(name: Arc<str>) -> Arc<Self> {
        Self::with(name, Some(Box::default()))
    }

    fn with(name: Arc<str>, recent: Option<Box<Mutex<Recent>>>) -> Arc<Self> {
        Arc::new(Self {
            name,
            seen: AtomicU64::new(0),
            recent,
            acquired_from: OnceLock::new(),
            is_loaded: AtomicBool::new(false),
        })
    }

    /// Returns the number of the newest journal with this name that the handle has seen.
    pub(crate) fn seen(&self) -> Option<u64> {
        self.seen.load(Ordering::Relaxed).checked_sub(1)
    }

    pub(crate) fn see(&self, number: u64) {
        if self.seen() < Some(number) {
            self.seen.fetch_max(number + 1, Ordering::Relaxed);
        }
    }
}

impl Drop for Binding {
    fn drop(&mut self) {
        if let Some(cache) = self.acquired_from.get().and_then(Weak::upgrade) {
            cache.release(&self.name);
        }
    }
}
