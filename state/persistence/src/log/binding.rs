//! [`Binding`]: connects the name of a journal handle with a number in the log.
//!
//! A name that is used again after a deletion gets a new, higher number. The writer resolves names
//! when it composes a frame, so an append that is queued behind a deletion goes to the new journal.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use super::recent::Recent;

#[derive(Debug)]
pub(crate) struct Binding {
    pub(crate) name: Arc<str>,
    /// One more than the highest number that the handle has seen, or 0.
    seen: AtomicU64,
    /// It is set if the handle keeps its latest events in memory.
    pub(crate) recent: Option<Box<Mutex<Recent>>>,
}

impl Binding {
    pub(crate) fn new(name: Arc<str>) -> Arc<Self> {
        let (seen, recent) = (AtomicU64::new(0), None);
        Arc::new(Self { name, seen, recent })
    }

    pub(crate) fn keeping_recent(name: Arc<str>) -> Arc<Self> {
        let (seen, recent) = (AtomicU64::new(0), Some(Box::default()));
        Arc::new(Self { name, seen, recent })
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
