//! Mutex locking that ignores poisoning.
//!
//! These crates hold no lock while user code runs, so a panic cannot leave half-changed state
//! behind.

use std::sync::{Mutex, MutexGuard, PoisonError, TryLockError};

/// Locks a mutex even if a previous holder has panicked.
pub trait MutexExt<T: ?Sized> {
    /// Waits for the lock.
    fn locked(&self) -> MutexGuard<'_, T>;

    /// Locks without waiting. Returns `None` if the mutex is locked, possibly by this thread.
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
    fn poisoned_mutex_can_still_be_locked() {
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
    fn try_locked_fails_while_the_mutex_is_held() {
        let lock = Mutex::new(7);
        let _held = lock.locked();
        assert!(lock.try_locked().is_none());
    }
}
