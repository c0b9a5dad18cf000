//! A block of message slots, the unit in which the FIFO takes memory.
//!
//! # Rules
//!
//! * A block is reached by raw pointers only while it is shared. It is a `Box` while exactly one thread owns it: before it
//!   is installed and after its last slot has been read.
//! * A slot is used again and again. Each time it is written by the one sender that reserved it, marked with the number of its message
//!   (stored with release ordering), and read by the consumer that waits for that number. Numbers grow, so an old mark is never
//!   taken for a new one, and nobody has to wipe it out.
//! * Storing the mark is the last thing a sender does to a block, linking the next block included. A consumer that has seen
//!   the marks of all slots that were reserved, and has read them, may therefore free the block.
//! * A block does not know how many of its slots hold a message: whoever frees it has emptied it.

use std::mem::MaybeUninit;
use std::ptr::{self, NonNull};

use super::super::prefetch::prefetch;
use super::super::sync::UnsafeCell;
use super::super::sync::atomic::{AtomicPtr, AtomicU64, Ordering};

/// Slots of a block: with the link, messages of 8 bytes fill 504 bytes. The model checkers get small blocks, so that short
/// schedules cross from one to the next.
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
    /// One more than the number of the message that was written last; 0: none was.
    mark: AtomicU64,
}

impl<T> Block<T> {
    /// A block without messages.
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

    /// Puts a block that nobody uses on top of another one, or of none.
    pub(super) fn put_on(&mut self, below: *mut Self) {
        self.next.store(below, Ordering::Relaxed);
    }

    /// What it was put on.
    pub(super) fn below(&self) -> *mut Self {
        self.next.load(Ordering::Relaxed)
    }

    /// Has the processor fetch a slot. The block need not be there any more.
    #[inline(always)]
    pub(super) fn prefetch(block: *const Self, index: usize) {
        let slots = block.wrapping_byte_add(std::mem::offset_of!(Self, slots));
        prefetch(slots.cast::<Slot<T>>().wrapping_add(index));
    }

    /// Moves the message with this number into a slot and lets the consumer see it. The block may be gone when this returns.
    ///
    /// # Safety
    ///
    /// The caller reserved slot `index < SLOTS` of this installed block and has not written it yet.
    #[inline(always)]
    pub(super) unsafe fn write(block: NonNull<Self>, index: usize, number: u64, value: T) {
        debug_assert!(index < SLOTS);
        // SAFETY: the block lives at least until the reserved slot is marked and read. No reference to the whole block is
        // made, since it may be freed as soon as `mark` is stored; `&AtomicU64` may dangle at the end of its call.
        unsafe {
            let slot = (&raw const (*block.as_ptr()).slots)
                .cast::<Slot<T>>()
                .add(index);
            // The reservation makes this thread the only one to touch the value before it is marked.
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

    /// Where the message of a slot lies.
    ///
    /// # Safety
    ///
    /// As [`is_ready`](Block::is_ready), which returned `true` for this slot; the message has not been read before.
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
        // SAFETY: the last slot is not marked, so the block is alive. Its mark publishes this store.
        unsafe { block.as_ref().next.store(next.as_ptr(), Ordering::Relaxed) }
    }

    /// The block that follows.
    ///
    /// # Safety
    ///
    /// The caller is the consumer, the block is its current one, and its last slot was seen ready.
    pub(super) unsafe fn next(block: NonNull<Self>) -> NonNull<Self> {
        // SAFETY: only the consumer frees the block. The sender of the last slot linked a block before it made the slot
        // ready, so the pointer is visible and not null.
        unsafe { NonNull::new_unchecked(block.as_ref().next.load(Ordering::Relaxed)) }
    }
}
