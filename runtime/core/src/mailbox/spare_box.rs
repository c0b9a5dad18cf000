//! A per-thread cache of one small allocation, which the next box of the same layout reuses.
//!
//! A task that asks repeatedly frees a reply slot and allocates the next one immediately. Without
//! this cache, that takes a tenth of an ask's time. Nothing is shared between threads, and a thread
//! frees its cached allocation when it exits.

#![allow(unsafe_code)]

use std::alloc::{Layout, dealloc};
use std::cell::Cell;
use std::mem::MaybeUninit;
use std::ptr::NonNull;

/// The size of the largest allocation that is cached, in bytes.
const BYTES_MAX: usize = 1024;

/// Memory from the global allocator that holds no value, and its layout.
struct Spare(Cell<Option<NonNull<u8>>>, Cell<Layout>);

thread_local! {
    static SPARE: Spare = const { Spare(Cell::new(None), Cell::new(Layout::new::<()>())) };
}

impl Spare {
    #[cold]
    fn free(&self) {
        if let Some(memory) = self.0.take() {
            // SAFETY: The memory came from a box of this layout, whose size is not 0. `take` has
            // removed the only pointer to it.
            unsafe { dealloc(memory.as_ptr(), self.1.get()) }
        }
    }
}

impl Drop for Spare {
    fn drop(&mut self) {
        self.free();
    }
}

/// Returns uninitialized memory for a `T`, from the cache if the layout matches.
#[inline(always)]
pub(super) fn take<T>() -> Box<MaybeUninit<T>> {
    let fitting = |spare: &Spare| {
        if spare.1.get() == Layout::new::<T>() {
            spare.0.take()
        } else {
            None
        }
    };
    match SPARE.try_with(fitting) {
        // SAFETY: The memory came from a box of the same layout, and `take` has removed the only
        // pointer to it.
        Ok(Some(memory)) => unsafe { Box::from_raw(memory.cast().as_ptr()) },
        Ok(None) | Err(_) => Box::new_uninit(),
    }
}

/// Drops the value and caches its memory, replacing any cached allocation.
#[inline(always)]
pub(super) fn give_back<T>(value: Box<T>) {
    if !(1..=BYTES_MAX).contains(&size_of::<T>()) {
        return;
    }
    // SAFETY: `MaybeUninit<T>` has the layout of `T`.
    let mut memory = unsafe { Box::from_raw(Box::into_raw(value).cast::<MaybeUninit<T>>()) };
    // SAFETY: The memory holds an initialized value, which is not used again. If its destructor
    // panics, the box frees the memory without dropping the value twice.
    unsafe { memory.assume_init_drop() };
    // If the thread is exiting, the closure is dropped without running, which frees the box.
    let _ = SPARE.try_with(|spare| {
        if spare.0.get().is_some() {
            spare.free();
        }
        spare.0.set(Some(NonNull::from(Box::leak(memory)).cast()));
        spare.1.set(Layout::new::<T>());
    });
}

#[cfg(all(test, not(any(treewarden_loom, treewarden_shuttle))))]
mod tests {
    use std::sync::Arc;

    use super::*;

    #[test]
    fn value_is_dropped_and_memory_is_reused_for_same_layout() {
        let shared = Arc::new(());
        let value = Box::new(shared.clone());
        let at = (&raw const *value).addr();
        give_back(value);
        assert_eq!(Arc::strong_count(&shared), 1);
        let larger = take::<[usize; 2]>();
        let same = take::<usize>();
        let another = take::<usize>();
        assert_ne!(larger.as_ptr().addr(), at);
        assert_eq!(same.as_ptr().addr(), at);
        assert_ne!(another.as_ptr().addr(), at);
    }

    #[test]
    fn large_and_zero_sized_boxes_are_not_cached() {
        give_back(Box::new([0_u8; BYTES_MAX + 1]));
        give_back(Box::new(()));
        assert!(SPARE.with(|spare| spare.0.get().is_none()));
    }

    #[test]
    fn a_thread_that_ends_can_still_use_boxes() {
        struct Late;
        impl Drop for Late {
            fn drop(&mut self) {
                give_back(Box::write(take(), 7_u64));
            }
        }
        thread_local!(static LATE: Late = const { Late });
        let thread = std::thread::spawn(|| {
            LATE.with(|_| ());
            give_back(Box::new(1_u64));
        });
        thread.join().unwrap();
    }
}
