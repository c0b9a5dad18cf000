//! A block of message slots, the FIFO's unit of allocation.
//!
//! # Layout
//!
//! A block is an array of slots that is followed by a [`Block`], to which all pointers point. A full
//! block has the slots `0..SLOTS`. A queue's first block is *short*: it has only the slots
//! `SHORT_START..SLOTS`, because most actors never have more than two queued messages. Both end with
//! the same slot, so neither senders nor the consumer check a block's length to use it.
//!
//! # Rules
//!
//! * A shared block is accessed only through raw pointers. It is an [`OwnedBlock`] while exactly one
//!   thread owns it: before it is installed, and after its last slot has been read.
//! * Slots are reused. Each time, the sender that reserved the slot writes it and then marks it
//!   with the message's number, using release ordering. The consumer waits for that number and
//!   reads the slot. Numbers only increase, so an old mark is never mistaken for a new one and does
//!   not need to be cleared.
//! * Storing the mark is a sender's last access to a block, even if it also links the next block.
//!   The consumer may therefore free the block once it has seen the marks of all reserved slots and
//!   has read those slots.
//! * A block does not track which slots hold a message. It must be emptied before it is freed.

use std::alloc::{Layout, alloc, dealloc, handle_alloc_error};
use std::marker::PhantomData;
use std::mem::{ManuallyDrop, MaybeUninit};
use std::ptr::{self, NonNull};

use super::super::prefetch::prefetch;
use super::super::sync::UnsafeCell;
use super::super::sync::atomic::{AtomicPtr, AtomicU64, Ordering};

const IS_MODEL: bool = cfg!(any(treewarden_loom, treewarden_shuttle));

/// The number of slots in a full block. With 8-byte messages, it takes 512 bytes. The model checkers
/// use small blocks, so that short schedules cross block boundaries.
pub(super) const SLOTS: usize = if IS_MODEL { 3 } else { 31 };
/// The first slot of a short block. The sender of its last slot allocates a full block.
pub(super) const SHORT_START: usize = SLOTS - if IS_MODEL { 2 } else { 3 };

/// The end of a block. See the [module](self).
pub(super) struct Block<T> {
    next: AtomicPtr<Block<T>>,
    /// The index of the first slot: 0 or [`SHORT_START`].
    start: usize,
    _slots: PhantomData<Slot<T>>,
}

/// A block that one thread owns. Dropping it frees the block.
pub(super) struct OwnedBlock<T>(NonNull<Block<T>>);

struct Slot<T> {
    value: UnsafeCell<MaybeUninit<T>>,
    /// The number of the most recently written message plus one, or 0 if the slot was never
    /// written.
    mark: AtomicU64,
}

impl<T> OwnedBlock<T> {
    /// Allocates an empty block with all slots.
    pub(super) fn full() -> Self {
        Self::starting_at(0)
    }

    /// Allocates an empty short block.
    pub(super) fn short() -> Self {
        Self::starting_at(SHORT_START)
    }

    #[inline(always)]
    fn starting_at(start: usize) -> Self {
        let layout = Self::layout(start);
        // SAFETY: The layout includes a `Block`, so its size is not 0.
        let Some(memory) = NonNull::new(unsafe { alloc(layout) }) else {
            handle_alloc_error(layout)
        };
        let slots = memory.cast::<Slot<T>>();
        // SAFETY: The new allocation is not shared, and has room for these slots and for the `Block`
        // directly behind them. The fields are written in place, so that large slots stay off the
        // stack.
        unsafe {
            for index in 0..SLOTS - start {
                let slot = slots.add(index).as_ptr();
                (&raw mut (*slot).value).write(UnsafeCell::new(MaybeUninit::uninit()));
                (&raw mut (*slot).mark).write(AtomicU64::new(0));
            }
            let block = slots.add(SLOTS - start).cast::<Block<T>>();
            block.write(Block {
                next: AtomicPtr::new(ptr::null_mut()),
                start,
                _slots: PhantomData,
            });
            Self(block)
        }
    }

    #[inline(always)]
    fn layout(start: usize) -> Layout {
        // The `Block` then follows the slots without padding.
        const { assert!(align_of::<Slot<T>>() >= align_of::<Block<T>>()) };
        let slots = Layout::array::<Slot<T>>(SLOTS - start);
        let layout = slots.and_then(|slots| slots.extend(Layout::new::<Block<T>>()));
        layout.expect("a block fits into memory").0
    }

    pub(super) fn into_raw(self) -> NonNull<Block<T>> {
        ManuallyDrop::new(self).0
    }

    /// # Safety
    ///
    /// The pointer came from [`into_raw`](Self::into_raw), and no other thread accesses the block
    /// any more.
    pub(super) unsafe fn from_raw(block: *mut Block<T>) -> Self {
        // SAFETY: `into_raw` never returns null.
        Self(unsafe { NonNull::new_unchecked(block) })
    }

    pub(super) fn is_short(&self) -> bool {
        self.start != 0
    }
}

impl<T> std::ops::Deref for OwnedBlock<T> {
    type Target = Block<T>;

    fn deref(&self) -> &Block<T> {
        // SAFETY: This value owns the initialized block.
        unsafe { self.0.as_ref() }
    }
}

impl<T> Drop for OwnedBlock<T> {
    fn drop(&mut self) {
        let start = self.start;
        let memory = Block::slot(self.0.as_ptr(), start);
        // SAFETY: This value owns the block, whose allocation begins with its first slot and has
        // this layout. The slots hold no messages, and their fields need no destructor.
        unsafe { dealloc(memory.cast_mut().cast(), Self::layout(start)) }
    }
}

impl<T> Block<T> {
    /// Links this unused block on top of `below`, which may be null, in the stack of spares.
    pub(super) fn put_on(&self, below: *mut Self) {
        self.next.store(below, Ordering::Relaxed);
    }

    /// Returns the next block in the stack of spares.
    pub(super) fn below(&self) -> *mut Self {
        self.next.load(Ordering::Relaxed)
    }

    /// Returns the address of a slot, which is valid only if the block is alive and has that slot.
    #[inline(always)]
    fn slot(block: *const Self, index: usize) -> *const Slot<T> {
        let slots = block.cast::<Slot<T>>().wrapping_sub(SLOTS);
        slots.wrapping_add(index)
    }

    /// Prefetches a slot. The block may already have been freed.
    #[inline(always)]
    pub(super) fn prefetch(block: *const Self, index: usize) {
        prefetch(Self::slot(block, index));
    }

    /// Writes the message with this number into a slot and publishes it to the consumer. The block
    /// may have been freed by the time this returns.
    ///
    /// # Safety
    ///
    /// The caller reserved slot `index` of this installed block and has not written it yet.
    #[inline(always)]
    pub(super) unsafe fn write(block: NonNull<Self>, index: usize, number: u64, value: T) {
        // SAFETY: The caller guarantees that the block is alive.
        debug_assert!((unsafe { block.as_ref().start }..SLOTS).contains(&index));
        // SAFETY: the block lives at least until the reserved slot is marked and read. No reference
        // to the whole block is made, since it may be freed as soon as `mark` is stored;
        // `&AtomicU64` may dangle at the end of its call.
        unsafe {
            let slot = Self::slot(block.as_ptr(), index);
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
    /// The caller is the consumer, the block is its current one, and the block has this slot.
    #[inline(always)]
    pub(super) unsafe fn is_ready(block: NonNull<Self>, index: usize, number: u64) -> bool {
        // SAFETY: The caller guarantees that the block is alive.
        debug_assert!((unsafe { block.as_ref().start }..SLOTS).contains(&index));
        // SAFETY: Only the consumer frees a block, and the caller is the consumer. The caller
        // guarantees that `index` is in bounds.
        unsafe {
            let slot = Self::slot(block.as_ptr(), index);
            (*slot).mark.load(Ordering::Acquire) == number + 1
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
            (*Self::slot(block.as_ptr(), index))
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
