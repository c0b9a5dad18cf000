//! [`Binding`]: connects the name of a journal handle with a number in the log.
//!
//! A name that is used again after a deletion gets a new, higher number. The writer resolves names
//! when it composes a frame, so an append that is queued behind a deletion goes to the new journal.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock, Weak};

use super::Shared;
use super::recent::Recent;

#[derive(Debug)]
pub(crate) struct Binding {
    pub(crate) name: Arc<str>,
    /// One more than the highest number that the handle has seen, or 0.
    seen: AtomicU64,
    /// It is set if the handle keeps its latest events in memory.
    pub(crate) recent: Option<Box<Mutex<Recent>>>,
    /// The log whose index keeps the journal in memory for this handle. A binding must therefore
    /// not be dropped while the index is locked.
    pub(crate) held_in: OnceLock<Weak<Shared>>,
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
            held_in: OnceLock::new(),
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
        if let Some(shared) = self.held_in.get().and_then(Weak::upgrade) {
            match &shared.rows {
                Some(table) => table.release(&self.name),
                None => shared.index().release(&self.name),
            }
        }
    }
}
