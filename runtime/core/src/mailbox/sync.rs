//! Atomics, locks and cells of the mailbox: those of `std`, or those of the model checkers `loom`
//! and `shuttle`.
//!
//! All state that threads share in the mailbox uses these types, so `--cfg treewarden_loom` or
//! `--cfg treewarden_shuttle` switches the whole mailbox. The flags have a prefix because tokio
//! reacts to a plain `cfg(loom)`. Wakers always come from `std`.

#[cfg(treewarden_loom)]
pub(super) use loom::sync::{Mutex, MutexGuard, atomic};
#[cfg(treewarden_shuttle)]
pub(super) use shuttle::sync::{Mutex, MutexGuard, atomic};
#[cfg(not(any(treewarden_loom, treewarden_shuttle)))]
pub(super) use std::sync::{Mutex, MutexGuard, atomic};

#[cfg(treewarden_loom)]
pub(super) use loom::cell::UnsafeCell;

/// `std`'s cell with the interface of loom's, which checks each access.
#[cfg(not(treewarden_loom))]
pub(super) struct UnsafeCell<T>(std::cell::UnsafeCell<T>);

#[cfg(not(treewarden_loom))]
impl<T> UnsafeCell<T> {
    pub(super) fn new(value: T) -> Self {
        Self(std::cell::UnsafeCell::new(value))
    }

    pub(super) fn with<R>(&self, f: impl FnOnce(*const T) -> R) -> R {
        f(self.0.get())
    }

    pub(super) fn with_mut<R>(&self, f: impl FnOnce(*mut T) -> R) -> R {
        f(self.0.get())
    }
}

/// Locks and ignores poison: no user code runs under the mailbox's locks, so a panic cannot leave
/// them half changed.
pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    match mutex.lock() {
        Ok(guard) => guard,
        Err(poisoned) => poisoned.into_inner(),
    }
}

/// Separates the write and the read of Dekker's pattern, whose operations are all `SeqCst`. That
/// ordering suffices in Rust's memory model. Loom treats `SeqCst` loads and stores as acquire and
/// release, so it needs a fence.
#[inline(always)]
pub(super) fn dekker() {
    #[cfg(treewarden_loom)]
    atomic::fence(atomic::Ordering::SeqCst);
}

/// Waits for another thread that will finish within a few instructions. Spins first and then
/// yields, because the other thread may need this core.
pub(super) struct Backoff {
    #[cfg(not(any(treewarden_loom, treewarden_shuttle)))]
    spins: u32,
}

impl Backoff {
    pub(super) fn new() -> Self {
        Self {
            #[cfg(not(any(treewarden_loom, treewarden_shuttle)))]
            spins: 0,
        }
    }

    #[cfg(not(any(treewarden_loom, treewarden_shuttle)))]
    pub(super) fn wait(&mut self) {
        const SPINS_BEFORE_YIELD: u32 = 64;
        if self.spins < SPINS_BEFORE_YIELD {
            self.spins += 1;
            std::hint::spin_loop();
        } else {
            std::thread::yield_now();
        }
    }

    #[cfg(treewarden_loom)]
    pub(super) fn wait(&mut self) {
        loom::thread::yield_now();
    }

    #[cfg(treewarden_shuttle)]
    pub(super) fn wait(&mut self) {
        shuttle::thread::yield_now();
    }
}
