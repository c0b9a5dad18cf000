//! The exclusive right to consume from a queue.
//!
//! A run loop claims the right for one poll, so the right moves between threads. The queue's
//! soundness depends on this flag, not on correct behavior of the run loop.

use super::sync::atomic::{AtomicBool, Ordering};

/// See the [module](self).
pub(super) struct Claim {
    taken: AtomicBool,
}

/// A guard that releases the claim when it is dropped.
pub(super) struct Claimed<'a> {
    claim: &'a Claim,
}

impl Claim {
    pub(super) fn new() -> Self {
        Self {
            taken: AtomicBool::new(false),
        }
    }

    /// Claims the right if it is free. The previous holder's actions happen before the new
    /// holder's.
    #[inline]
    pub(super) fn take(&self) -> Option<Claimed<'_>> {
        self.taken
            .compare_exchange(false, true, Ordering::Acquire, Ordering::Relaxed)
            .ok()?;
        Some(Claimed { claim: self })
    }
}

impl Drop for Claimed<'_> {
    #[inline]
    fn drop(&mut self) {
        self.claim.taken.store(false, Ordering::Release);
    }
}
