//! [`Runs`]: what the ledger of a function's queue shares with its attempts.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use tokio::sync::{Notify, OwnedSemaphorePermit};
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;

use super::records::Report;

/// The state of one activity, which has at most one attempt at a time.
#[derive(Default)]
pub(crate) struct Run {
    pub(super) ended: Notify,
    /// Whether its function is running, here or on the previous owner of its range.
    is_running: AtomicBool,
    error: Mutex<Option<String>>,
    /// An outcome that its entity has refused so far, with its share of memory.
    pub(super) unreported: Mutex<Option<Box<(Report, OwnedSemaphorePermit)>>>,
    /// When its attempt on the previous owner was last known to run.
    pub(crate) renewed: Mutex<Option<Instant>>,
}

/// Marks an activity as running until it is dropped.
pub(super) struct Running<'a>(&'a Run);

impl Drop for Running<'_> {
    fn drop(&mut self) {
        self.0.is_running.store(false, Ordering::Relaxed);
    }
}

impl Run {
    pub(super) fn running(&self) -> Running<'_> {
        self.is_running.store(true, Ordering::Relaxed);
        Running(self)
    }

    pub(crate) fn is_running(&self) -> bool {
        self.is_running.load(Ordering::Relaxed)
    }

    pub(super) fn note_error(&self, error: String) {
        *self.error.locked() = Some(error);
    }

    pub(crate) fn last_error(&self) -> Option<String> {
        self.error.locked().clone()
    }
}

/// The ID and the state of each pending letter, by the lower half of its key.
#[derive(Default)]
pub(crate) struct Runs(BTreeMap<u64, (u64, Arc<Run>)>);

impl Runs {
    pub(crate) fn add(&mut self, tag: u64, id: u64) {
        self.0.insert(tag, (id, Arc::default()));
    }

    pub(crate) fn id(&self, tag: u64) -> Option<u64> {
        Some(self.0.get(&tag)?.0)
    }

    pub(crate) fn get(&self, tag: u64) -> Option<&Arc<Run>> {
        Some(&self.0.get(&tag)?.1)
    }

    /// Forgets a letter, and stops its attempt.
    pub(crate) fn end(&mut self, tag: u64) {
        if let Some((_, run)) = self.0.remove(&tag) {
            run.ended.notify_one();
        }
    }
}
