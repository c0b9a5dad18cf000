//! A mutex on which a long-running reader yields to waiting threads.
//!
//! A thread that releases a lock and immediately locks it again usually wins, because the waiters
//! must be woken first. A long read in slices would therefore still starve a supervisor. To prevent
//! that, the reader [locks for each slice](FairMutex::locked_fairly) only after a waiter has had
//! the lock.
//!
//! The values of users that are dropped under the lock are kept until it is released, because their
//! destructors may call the supervisor.

use std::ops::{Deref, DerefMut};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use treewarden_base::sync::MutexExt;
use treewarden_runtime::plumbing::Deferral;

/// The number of checks after which a reader sleeps between checks instead of yielding.
const LOOKS_MAX: u32 = 64;

/// A mutex with an optional fair lock operation. See the [module](self).
pub(crate) struct FairMutex<T> {
    value: Mutex<T>,
    waiting: AtomicUsize,
    /// The number of waiters that have acquired the lock so far.
    served: AtomicUsize,
}

/// The guard of a [`FairMutex`]. Its fields are dropped in order, so it unlocks first.
pub(crate) struct Guard<'a, T> {
    value: MutexGuard<'a, T>,
    _deferral: Deferral,
}

impl<'a, T> Guard<'a, T> {
    fn new(value: MutexGuard<'a, T>) -> Self {
        Guard {
            value,
            _deferral: Deferral::begin(),
        }
    }
}

impl<T> Deref for Guard<'_, T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T> DerefMut for Guard<'_, T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.value
    }
}

impl<T> FairMutex<T> {
    pub(crate) fn new(value: T) -> Self {
        FairMutex {
            value: Mutex::new(value),
            waiting: AtomicUsize::new(0),
            served: AtomicUsize::new(0),
        }
    }

    pub(crate) fn locked(&self) -> Guard<'_, T> {
        if let Some(guard) = self.try_locked() {
            return guard;
        }
        self.waiting.fetch_add(1, Ordering::SeqCst);
        let guard = self.value.locked();
        self.served.fetch_add(1, Ordering::SeqCst);
        self.waiting.fetch_sub(1, Ordering::SeqCst);
        Guard::new(guard)
    }

    /// Returns `None` if the mutex is locked, possibly by this thread.
    pub(crate) fn try_locked(&self) -> Option<Guard<'_, T>> {
        self.value.try_locked().map(Guard::new)
    }

    /// Locks the mutex for one of several slices. If other threads are waiting, one of them goes
    /// first.
    pub(crate) fn locked_fairly(&self) -> Guard<'_, T> {
        let served = self.served.load(Ordering::SeqCst);
        let mut looks = 0;
        while self.waiting.load(Ordering::SeqCst) > 0
            && self.served.load(Ordering::SeqCst) == served
        {
            looks += 1;
            if looks < LOOKS_MAX {
                std::thread::yield_now();
            } else {
                std::thread::sleep(Duration::from_micros(50));
            }
        }
        self.locked()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waiter_gets_the_lock_between_two_slices() {
        let turns = FairMutex::new(Vec::new());
        std::thread::scope(|scope| {
            let mut slice = turns.locked_fairly();
            scope.spawn(|| turns.locked().push("somebody else"));
            while turns.waiting.load(Ordering::SeqCst) == 0 {
                std::thread::yield_now();
            }
            slice.push("first slice");
            drop(slice);
            turns.locked_fairly().push("second slice");
        });
        let order = turns.locked().clone();
        assert_eq!(order, ["first slice", "somebody else", "second slice"]);
    }
}
