//! Stores the waker of one consumer, which any number of threads can wake.
//!
//! The queue decides whether a wake-up is *needed*. It keeps a parked flag in a word that senders
//! modify anyway, so a sender pays nothing while the consumer is running. This module is used only
//! when the consumer must be woken.
//!
//! One task normally polls an actor for its whole life. The first waker is therefore written once
//! and then read without a lock. If the actor is later polled with another waker (inside a
//! `select`, or after a rescue from a hung thread), its wakers are stored behind a lock from then
//! on.
//!
//! # Rules
//!
//! * The consumer calls [`register`](Signal::register) at the start of each poll, before it checks
//!   any condition that it waits for.
//! * A producer first makes its change visible and then calls [`wake`](Signal::wake).
//! * Both sides therefore write one word and then read the other's (Dekker's pattern): `state` is
//!   the consumer's word. All four operations are sequentially consistent, so at least one side
//!   sees the other, and no wake-up is lost.
//! * A wake-up may be spurious, never lost.
//!
//! | `state` | `first` | `later` | next |
//! |---|---|---|---|
//! | NOBODY | not written | empty | ONE |
//! | ONE | written, never touched again | empty | MANY |
//! | MANY | unchanged | the current waker | none |
//!
//! `state` changes only under the lock of `later`. `first` lives as long as the signal, because a
//! thread that has read ONE may still be about to wake it.

#![allow(unsafe_code)]

use std::cell::Cell;
use std::mem::MaybeUninit;
use std::task::Waker;
use treewarden_base::local::LocalExt;

use super::sync::atomic::{AtomicU8, Ordering::Acquire, Ordering::Relaxed, Ordering::SeqCst};
use super::sync::{Mutex, UnsafeCell, dekker, lock};
use crate::base::lifo;

const NOBODY: u8 = 0;
const ONE: u8 = 1;
const MANY: u8 = 2;

thread_local! {
    static HAS_WOKEN: Cell<bool> = const { Cell::new(false) };
}

/// Returns whether this thread has woken a consumer since the last call. The result may be used
/// only as a scheduling hint.
#[inline]
pub(crate) fn take_has_woken() -> bool {
    HAS_WOKEN.swap(false)
}

/// See the [module](self).
pub(crate) struct Signal {
    state: AtomicU8,
    first: UnsafeCell<MaybeUninit<Waker>>,
    later: Mutex<Option<Box<Waker>>>,
}

// SAFETY: `first` is written once, under the lock, before ONE is stored; it is read only after ONE
// or MANY was seen. Wakers may be called from any thread.
unsafe impl Sync for Signal {}

impl Signal {
    pub(crate) fn new() -> Self {
        Self {
            state: AtomicU8::new(NOBODY),
            first: UnsafeCell::new(MaybeUninit::uninit()),
            later: Mutex::new(None),
        }
    }

    /// Sets the consumer's waker. This costs three loads if the task has never changed.
    #[inline]
    pub(crate) fn register(&self, waker: &Waker) {
        // SAFETY: `first` is called only after the acquire load has seen ONE, so the waker is
        // initialized.
        if self.state.load(Acquire) != ONE || !unsafe { self.first(|first| first.will_wake(waker)) }
        {
            self.register_another(waker);
        }
    }

    #[cold]
    fn register_another(&self, waker: &Waker) {
        // Cloning and dropping a waker run foreign code, so both happen outside the lock.
        let waker = waker.clone();
        let mut later = lock(&self.later);
        let mut replaced = None;
        if self.state.load(Relaxed) == NOBODY {
            // SAFETY: No thread reads the cell before ONE is stored, and the lock excludes other
            // writers.
            self.first
                .with_mut(|first| unsafe { (*first).write(waker) });
            self.state.store(ONE, SeqCst);
        } else {
            replaced = later.replace(Box::new(waker));
            self.state.store(MANY, SeqCst);
        }
        dekker();
        drop(later);
        drop(replaced);
    }

    /// Wakes the consumer's task, whatever it is doing.
    #[inline]
    pub(crate) fn wake(&self) {
        HAS_WOKEN.store(true);
        dekker();
        match self.state.load(SeqCst) {
            // SAFETY: The load has seen ONE, so the waker is initialized and visible.
            ONE => unsafe { self.first(Waker::wake_by_ref) },
            state => self.wake_later(state),
        }
        if lifo::may_block() {
            lifo::share_woken_task();
        }
    }

    /// Wakes under the lock, which saves a clone and a drop. The waker belongs to a tokio task or a
    /// parked thread, and neither kind polls the future from within `wake`.
    #[cold]
    fn wake_later(&self, state: u8) {
        if state == MANY
            && let Some(waker) = &*lock(&self.later)
        {
            waker.wake_by_ref();
        }
    }

    /// # Safety
    ///
    /// The caller has seen ONE or MANY in `state`, with acquire.
    #[inline]
    unsafe fn first<R>(&self, look: impl FnOnce(&Waker) -> R) -> R {
        // SAFETY: The waker was written before ONE was stored, and the caller has acquired that
        // store. The waker is never written again.
        self.first
            .with(|first| look(unsafe { (*first).assume_init_ref() }))
    }
}

impl Drop for Signal {
    fn drop(&mut self) {
        if self.state.load(Relaxed) != NOBODY {
            // SAFETY: The waker is initialized in every state except NOBODY, and `&mut self`
            // excludes all readers.
            self.first
                .with_mut(|first| unsafe { (*first).assume_init_drop() });
        }
    }
}
