//! Storage for one message that has been dequeued so that it can be inspected before it is handled.
//!
//! # Rules
//!
//! * Only the queue's single consumer uses the slot. The methods are unsafe because nothing else
//!   prevents concurrent access.
//! * The slot owns the message while `full` is set.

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

    /// Puts a message into the slot, which must be empty.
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

    /// Returns a pointer to the message, which the caller then owns. The pointer is valid until the
    /// next [`put`](Self::put).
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
