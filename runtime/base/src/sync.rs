//! A mutex whose poison is ignored.
//!
//! No lock of these crates is held while a user's code runs, so a panic can't leave half-changed state behind.

use std::sync::{Mutex, MutexGuard, PoisonError, TryLockError};

/// Locks a mutex also after a panic of whoever held it.
pub trait MutexExt<T: ?Sized> {
    /// Waits for the lock.
    fn locked(&self) -> MutexGuard<'_, T>;

    /// `None`: it is locked, perhaps by this thread.
    fn try_locked(&self) -> Option<MutexGuard<'_, T>>;
}

impl<T: ?Sized> MutexExt<T> for Mutex<T> {
    #[inline]
    fn locked(&self) -> MutexGuard<'_, T> {
        // Simulated threads share one real thread, which must not block on one of them.
        #[cfg(feature = "simulation")]
        loop {
            match self.try_lock() {
                Ok(guard) => return guard,
                Err(TryLockError::Poisoned(poisoned)) => return poisoned.into_inner(),
                Err(TryLockError::WouldBlock) => match crate::env::simulated() {
                    Some(process) => process.wait_for_lock(),
                    None => break,
                },
            }
        }
        self.lock().unwrap_or_else(PoisonError::into_inner)
    }

    #[inline]
    fn try_locked(&self) -> Option<MutexGuard<'_, T>> {
        match self.try_lock() {
            Ok(guard) => Some(guard),
            Err(TryLockError::Poisoned(poisoned)) => Some(poisoned.into_inner()),
            Err(TryLockError::WouldBlock) => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lock_outlives_the_panic_of_its_holder() {
        let lock = Mutex::new(7);
        std::thread::scope(|scope| {
            let panics = scope.spawn(|| {
                let _held = lock.locked();
                panic!("on purpose");
            });
            assert!(panics.join().is_err());
        });
        assert!(lock.is_poisoned());
        assert_eq!(*lock.locked(), 7);
        assert_eq!(lock.try_locked().as_deref(), Some(&7));
    }

    #[test]
    fn a_lock_that_is_held_is_not_waited_for() {
        let lock = Mutex::new(7);
        let _held = lock.locked();
        assert!(lock.try_locked().is_none());
    }
}
