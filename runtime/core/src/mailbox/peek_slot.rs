//! A place for one message that has left its queue, and is looked at before it is handled.
//!
//! # Rules
//!
//! * A place is used by the consumer of its queue alone, of whom there is one at a time; the methods are unsafe because
//!   nothing but that stands between two threads.
//! * It owns the message for as long as `full` is set.

#![allow(unsafe_code)]

use std::mem::MaybeUninit;
use std::ptr::NonNull;

use super::sync::UnsafeCell;
use super::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// See the [module](self).
pub(super) struct PeekSlot<T> {
    message: UnsafeCell<MaybeUninit<T>>,
    full: AtomicBool,
}

// SAFETY: The message is reached only through unsafe methods that require the single consumer. It
// can move between threads, but is never shared.
unsafe impl<T: Send> Sync for PeekSlot<T> {}

impl<T> PeekSlot<T> {
    pub(super) fn new() -> Self {
        Self {
            message: UnsafeCell::new(MaybeUninit::uninit()),
            full: AtomicBool::new(false),
        }
    }

    /// Puts a message into an empty place.
    ///
    /// # Safety
    ///
    /// The caller is the consumer.
    pub(super) unsafe fn put(&self, message: T) {
        debug_assert!(!self.full.load(Relaxed));
        // SAFETY: Only the consumer accesses the cell, and the caller is the consumer.
        self.message
            .with_mut(|place| unsafe { (*place).write(message) });
        self.full.store(true, Relaxed);
    }

    /// Where the message lies, which is the caller's from now on, and stays until the next [`put`](Self::put).
    ///
    /// # Safety
    ///
    /// The caller is the consumer.
    pub(super) unsafe fn pass(&self) -> Option<NonNull<T>> {
        if !self.full.load(Relaxed) {
            return None;
        }
        self.full.store(false, Relaxed);
        self.message.with_mut(|place| NonNull::new(place.cast()))
    }
}

impl<T> Drop for PeekSlot<T> {
    fn drop(&mut self) {
        // SAFETY: `&mut self` excludes any consumer.
        if let Some(message) = unsafe { self.pass() } {
            // SAFETY: `pass` has transferred the initialized message to this caller, which reads it
            // once before its slot can be reused.
            drop(unsafe { message.read() });
        }
    }
}
