//! The breaker's atomics and locks, from `std` or from the model checker `loom`.
//!
//! The word, the round and the count window use these types, so `--cfg treewarden_loom` replaces
//! all of them at once. The flag has a custom name because tokio reacts to `cfg(loom)`. The time
//! window always uses `std`.

#[cfg(treewarden_loom)]
pub(super) use loom::sync::{Mutex, MutexGuard, atomic};
#[cfg(not(treewarden_loom))]
pub(super) use std::sync::{Mutex, MutexGuard, atomic};

/// Locks and ignores poison: no user code runs under the breaker's lock.
pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    match mutex.lock() {
        Ok(guard) => guard,
        Err(poisoned) => poisoned.into_inner(),
    }
}
