//! The shared bulkhead: the queue behind a lock, and the wakers of waiting callers.
//!
//! Wakers are called after the lock is released. A ticket is always in exactly one state: queued,
//! granted but not yet collected by its future, or gone. Dropping the future releases the ticket in
//! either of the first two states.

use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, Mutex, Weak};
use std::task::Waker;

use treewarden_base::sync::MutexExt;

use super::BulkheadConfig;
use super::acquire::Acquire;
use super::config::check_permits;
use super::machine::{Entry, Full, Occupancy, Ticket, WaitQueue};
use crate::bounds::ConfigError;
use crate::status::{Describe, Watch, Watched};

/// A pool of permits. Cheap to clone; clones share the pool. Built by [`BulkheadConfig::build`].
#[derive(Clone)]
pub struct Bulkhead(Arc<Mutex<Pool>>);

#[derive(Debug)]
pub(super) struct Pool {
    pub(super) queue: WaitQueue,
    /// The state of each ticket that is queued, or granted but not yet collected.
    pub(super) waiters: HashMap<Ticket, Waiter>,
}

#[derive(Debug)]
pub(super) enum Waiter {
    Queued(Waker),
    Granted,
}

impl Bulkhead {
    pub(super) fn new(config: BulkheadConfig) -> Self {
        Self(Arc::new(Mutex::new(Pool {
            queue: WaitQueue::new(config),
            waiters: HashMap::new(),
        })))
    }

    /// Changes the number of permits (1 to a million). After a decrease, current calls continue,
    /// and no new call is admitted until enough have finished.
    ///
    /// # Errors
    ///
    /// Returns an error if the number is out of bounds. Nothing is changed then.
    pub fn set_permits(&self, permits: u32) -> Result<(), ConfigError> {
        check_permits(permits)?;
        self.change(|pool| pool.queue.set_permits(permits));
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
        self.0.locked().queue.permits_left()
    }

    /// Returns the free weight, or `None` if weight is not counted.
    #[must_use]
    pub fn weight_left(&self) -> Option<u64> {
        self.0.locked().queue.weight_left()
    }

    /// Returns the number of callers in the queue.
    #[must_use]
    pub fn waiting(&self) -> u32 {
        self.0.locked().queue.waiting()
    }

    pub(crate) fn occupancy(&self) -> Occupancy {
        self.0.locked().queue.occupancy()
    }

    /// Admits a call of this weight if there is capacity and no caller is queued. A pool without
    /// weights ignores `weight`.
    pub fn try_acquire(&self, weight: u64) -> Result<Permit, Full> {
        let entry = self.0.locked().queue.enter(weight, false)?;
        debug_assert_eq!(
            entry,
            Entry::Granted,
            "a caller that may not wait is admitted or rejected"
        );
        Ok(self.permit(weight))
    }

    /// Waits for a permit. The future joins the queue when it is first polled, and fails at that
    /// point if the call is rejected.
    ///
    /// Cancel safety: dropping the future leaves the queue; a permit that was granted in the
    /// meantime goes to the next caller.
    pub fn acquire(&self, weight: u64) -> Acquire {
        Acquire::new(self.clone(), weight)
    }

    pub(super) fn pool(&self) -> std::sync::MutexGuard<'_, Pool> {
        self.0.locked()
    }

    pub(super) fn permit(&self, weight: u64) -> Permit {
        Permit {
            bulkhead: self.clone(),
            weight,
        }
    }

    /// Applies `change`, grants the permits that have become available, and wakes their callers.
    pub(super) fn change(&self, change: impl FnOnce(&mut Pool)) {
        let mut woken = Vec::new();
        {
            let mut pool = self.pool();
            change(&mut pool);
            while let Some(ticket) = pool.queue.poll_granted() {
                // A caller joins the queue during a poll, so it always has a waker.
                if let Some(Waiter::Queued(waker)) = pool.waiters.insert(ticket, Waiter::Granted) {
                    woken.push(waker);
                }
            }
        }
        woken.into_iter().for_each(Waker::wake);
    }
}

/// A weak reference to a [`Bulkhead`].
#[derive(Clone, Debug)]
pub struct WeakBulkhead(Weak<Mutex<Pool>>);

impl WeakBulkhead {
    /// Returns the bulkhead if it still exists.
    #[must_use]
    pub fn upgrade(&self) -> Option<Bulkhead> {
        self.0.upgrade().map(Bulkhead)
    }
}

impl fmt::Debug for Bulkhead {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Bulkhead").field(&self.pool().queue).finish()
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
        self.bulkhead
            .change(|pool| pool.queue.give_back(self.weight));
    }
}
