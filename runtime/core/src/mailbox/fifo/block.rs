//! A block of message slots, the FIFO's unit of allocation.
//!
//! # Rules
//!
//! * A shared block is accessed only through raw pointers. It is a `Box` while exactly one thread
//!   owns it: before it is installed, and after its last slot has been read.
//! * Slots are reused. Each time, the sender that reserved the slot writes it and then marks it
//!   with the message's number, using release ordering. The consumer waits for that number and
//!   reads the slot. Numbers only increase, so an old mark is never mistaken for a new one and does
//!   not need to be cleared.
//! * Storing the mark is a sender's last access to a block, even if it also links the next block.
//!   The consumer may therefore free the block once it has seen the marks of all reserved slots and
//!   has read those slots.
//! * A block does not track which slots hold a message. It must be emptied before it is freed.

use std::mem::MaybeUninit;
use std::ptr::{self, NonNull};

use super::super::prefetch::prefetch;
use super::super::sync::UnsafeCell;
use super::super::sync::atomic::{AtomicPtr, AtomicU64, Ordering};

/// The number of slots in a block. With 8-byte messages, the slots and the link take 504 bytes. The
/// model checkers use small blocks, so that short schedules cross block boundaries.
pub(super) const SLOTS: usize = if cfg!(any(treewarden_loom, treewarden_shuttle)) {
    3
} else {
    31
};

/// See the [module](self).
pub(super) struct Block<T> {
    next: AtomicPtr<Block<T>>,
    slots: [Slot<T>; SLOTS],
}

struct Slot<T> {
    value: UnsafeCell<MaybeUninit<T>>,
    /// The number of the most recently written message plus one, or 0 if the slot was never
    /// written.
    mark: AtomicU64,
}

impl<T> Block<T> {
    /// Allocates an empty block.
    pub(super) fn boxed() -> Box<Self> {
        let mut block = Box::<Self>::new_uninit();
        let fields = block.as_mut_ptr();
        // SAFETY: `fields` points to a new allocation that is not shared. Every field is
        // initialized before `assume_init`, in place so that large slots stay off the stack.
        unsafe {
            (&raw mut (*fields).next).write(AtomicPtr::new(ptr::null_mut()));
            for index in 0..SLOTS {
                let slot = &raw mut (*fields).slots[index];
                (&raw mut (*slot).value).write(UnsafeCell::new(MaybeUninit::uninit()));
                (&raw mut (*slot).mark).write(AtomicU64::new(0));
            }
            block.assume_init()
        }
    }

    /// Links this unused block on top of `below`, which may be null, in the stack of spares.
    pub(super) fn put_on(&mut self, below: *mut Self) {
        self.next.store(below, Ordering::Relaxed);
    }

    /// Returns the next block in the stack of spares.
    pub(super) fn below(&self) -> *mut Self {
        self.next.load(Ordering::Relaxed)
    }

    /// Prefetches a slot. The block may already have been freed.
    #[inline(always)]
    pub(super) fn prefetch(block: *const Self, index: usize) {
        let slots = block.wrapping_byte_add(std::mem::offset_of!(Self, slots));
        prefetch(slots.cast::<Slot<T>>().wrapping_add(index));
    }

    /// Writes the message with this number into a slot and publishes it to the consumer. The block
    /// may have been freed by the time this returns.
    ///
    /// # Safety
    ///
    /// The caller reserved slot `index < SLOTS` of this installed block and has not written it yet.
    #[inline(always)]
    pub(super) unsafe fn write(block: NonNull<Self>, index: usize, number: u64, value: T) {
        debug_assert!(index < SLOTS);
        // SAFETY: the block lives at least until the reserved slot is marked and read. No reference
        // to the whole block is made, since it may be freed as soon as `mark` is stored;
        // `&AtomicU64` may dangle at the end of its call.
        unsafe {
            let slot = (&raw const (*block.as_ptr()).slots)
                .cast::<Slot<T>>()
                .add(index);
            // The reservation makes this thread the only one to touch the value before it is
            // marked.
            (*slot).value.with_mut(|cell| (*cell).write(value));
            (*slot).mark.store(number + 1, Ordering::Release);
        }
    }

    /// Whether the consumer may read the message with this number from a slot.
    ///
    /// # Safety
    ///
    /// The caller is the consumer, the block is its current one, and `index < SLOTS`.
    #[inline(always)]
    pub(super) unsafe fn is_ready(block: NonNull<Self>, index: usize, number: u64) -> bool {
        debug_assert!(index < SLOTS);
        // SAFETY: Only the consumer frees a block, and the caller is the consumer. The caller
        // guarantees that `index` is in bounds.
        unsafe {
            let slot = block.as_ref().slots.get_unchecked(index);
            slot.mark.load(Ordering::Acquire) == number + 1
        }
    }

    /// Returns a pointer to the message in a slot.
    ///
    /// # Safety
    ///
    /// The requirements of [`is_ready`](Block::is_ready) apply, and it has returned `true` for this
    /// slot. The message has not been read before.
    #[inline(always)]
    pub(super) unsafe fn at(block: NonNull<Self>, index: usize) -> NonNull<T> {
        // SAFETY: The acquire load in `is_ready` has made the initialized value visible. No sender
        // writes this slot again until the consumer has read it.
        unsafe {
            block
                .as_ref()
                .slots
                .get_unchecked(index)
                .value
                .with_mut(|cell| NonNull::new_unchecked(cell.cast::<T>()))
        }
    }

    /// Sets the block that follows.
    ///
    /// # Safety
    ///
    /// The caller reserved the last slot of this installed block and has not written it yet.
    pub(super) unsafe fn link(block: NonNull<Self>, next: NonNull<Self>) {
        // SAFETY: the last slot is not marked, so the block is alive. Its mark publishes this
        // store.
        unsafe { block.as_ref().next.store(next.as_ptr(), Ordering::Relaxed) }
    }

    /// Returns the next block.
    ///
    /// # Safety
    ///
    /// The caller is the consumer, the block is its current one, and its last slot was seen ready.
    pub(super) unsafe fn next(block: NonNull<Self>) -> NonNull<Self> {
        // SAFETY: only the consumer frees the block. The sender of the last slot linked a block
        // before it made the slot ready, so the pointer is visible and not null.
        unsafe { NonNull::new_unchecked(block.as_ref().next.load(Ordering::Relaxed)) }
    }
}
