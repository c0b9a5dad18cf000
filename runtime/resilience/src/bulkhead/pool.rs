//! The shared bulkhead: the queue behind a lock.
//!
//! Wakers are called after the lock is released. A ticket is always in exactly one state: queued,
//! granted but not yet collected by its future, or gone. Dropping the future releases the ticket in
//! either of the first two states.

use std::fmt;
use std::sync::{Arc, Mutex, Weak};
use std::task::Waker;

use treewarden_base::sync::MutexExt;

use super::BulkheadConfig;
use super::acquire::Acquire;
use super::config::check_permits;
use super::machine::{Entry, Full, Occupancy, WaitQueue};
use crate::bounds::ConfigError;
use crate::status::{Describe, Watch, Watched};

/// A pool of permits. Cheap to clone; clones share the pool. Built by [`BulkheadConfig::build`].
#[derive(Clone)]
pub struct Bulkhead(Arc<Mutex<WaitQueue>>);

impl Bulkhead {
    pub(super) fn new(config: BulkheadConfig) -> Self {
        Self(Arc::new(Mutex::new(WaitQueue::new(config))))
    }

    /// Changes the number of permits (1 to a million). After a decrease, current calls continue,
    /// and no new call is admitted until enough have finished.
    ///
    /// # Errors
    ///
    /// Returns an error if the number is out of bounds. Nothing is changed then.
    pub fn set_permits(&self, permits: u32) -> Result<(), ConfigError> {
        check_permits(permits)?;
        self.change(|queue| queue.set_permits(permits));
        Ok(())
    }

    /// Returns a weak reference to the bulkhead.
    #[must_use]
    pub fn downgrade(&self) -> WeakBulkhead {
        WeakBulkhead(Arc::downgrade(&self.0))
    }

    pub(crate) fn has_clones(&self) -> bool {
        Arc::strong_count(&self.0) > 1
    }

    /// Returns the maximum number of concurrent calls.
    #[must_use]
    pub fn permits(&self) -> u32 {
        self.occupancy().permits
    }

    /// Returns the number of free permits. Queued callers may already be entitled to them.
    #[must_use]
    pub fn permits_left(&self) -> u32 {
        self.0.locked().permits_left()
    }

    /// Returns the free weight, or `None` if weight is not counted.
    #[must_use]
    pub fn weight_left(&self) -> Option<u64> {
        self.0.locked().weight_left()
    }

    /// Returns the number of callers in the queue.
    #[must_use]
    pub fn waiting(&self) -> u32 {
        self.0.locked().waiting()
    }

    pub(crate) fn occupancy(&self) -> Occupancy {
        self.0.locked().occupancy()
    }

    /// Admits a call of this weight if there is capacity and no caller is queued. A pool without
    /// weights ignores `weight`.
    pub fn try_acquire(&self, weight: u64) -> Result<Permit, Full> {
        let entry = self.0.locked().enter(weight, &mut None)?;
        debug_assert_eq!(
            entry,
            Entry::Granted,
            "a caller that may not wait is admitted or rejected"
        );
        Ok(self.permit(weight))
    }

    /// Like [`try_acquire`](Self::try_acquire), but a failure does not count as a refusal. Call it
    /// before waiting, so that a free permit needs no timer and no clock read.
    #[doc(hidden)]
    #[must_use]
    pub fn take_if_free(&self, weight: u64) -> Option<Permit> {
        let is_taken = self.queue().take_if_free(weight);
        is_taken.then(|| self.permit(weight))
    }

    /// Waits for a permit. The future joins the queue when it is first polled, and fails at that
    /// point if the call is rejected.
    ///
    /// Cancel safety: dropping the future leaves the queue; a permit that was granted in the
    /// meantime goes to the next caller.
    pub fn acquire(&self, weight: u64) -> Acquire {
        Acquire::new(self.clone(), weight)
    }

    pub(super) fn queue(&self) -> std::sync::MutexGuard<'_, WaitQueue> {
        self.0.locked()
    }

    pub(super) fn permit(&self, weight: u64) -> Permit {
        Permit {
            bulkhead: self.clone(),
            weight,
        }
    }

    /// Applies `change`, grants the permits that have become available, and wakes their callers.
    pub(super) fn change(&self, change: impl FnOnce(&mut WaitQueue)) {
        let mut queue = self.queue();
        change(&mut queue);

        // Most changes admit at most one caller, which then needs no allocation.
        let Some(first) = queue.poll_granted() else {
            return;
        };
        let others = Vec::from_iter(std::iter::from_fn(|| queue.poll_granted()));
        drop(queue);
        first.wake();
        others.into_iter().for_each(Waker::wake);
    }
}

/// A weak reference to a [`Bulkhead`].
#[derive(Clone, Debug)]
pub struct WeakBulkhead(Weak<Mutex<WaitQueue>>);

impl WeakBulkhead {
    /// Returns the bulkhead if it still exists.
    #[must_use]
    pub fn upgrade(&self) -> Option<Bulkhead> {
        self.0.upgrade().map(Bulkhead)
    }
}

impl fmt::Debug for Bulkhead {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Bulkhead").field(&*self.queue()).finish()
    }
}

impl Watch for Bulkhead {
    fn watch(&self, name: impl Into<Arc<str>>) -> Watched {
        let pool = Arc::downgrade(&self.0);
        Watched::new(name, move |now| Some(Bulkhead(pool.upgrade()?).status(now)))
    }
}

/// A permit for one call. Dropping it admits the next caller in the queue.
#[must_use = "dropping it releases the permit immediately"]
#[derive(Debug)]
pub struct Permit {
    bulkhead: Bulkhead,
    weight: u64,
}

impl Drop for Permit {
    fn drop(&mut self) {
        self.bulkhead.change(|queue| queue.give_back(self.weight));
    }
}
