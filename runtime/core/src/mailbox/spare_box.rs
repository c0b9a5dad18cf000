//! The memory of the last small box that a thread has given back, for the next one of the same layout.
//!
//! Whoever asks again and again frees the slot of an answer, and allocates the next a moment later: that was a tenth of an ask. Nothing here is shared
//! between threads, and a thread frees what it keeps when it ends.

#![allow(unsafe_code)]

use std::alloc::{Layout, dealloc};
use std::cell::Cell;
use std::mem::MaybeUninit;
use std::ptr::NonNull;

/// What is larger is not kept, in bytes.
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

/// Room for a `T`.
#[inline(always)]
pub(super) fn take<T>() -> Box<MaybeUninit<T>> {
    let fitting = |spare: &Spare| match spare.1.get() == Layout::new::<T>() {
        true => spare.0.take(),
        false => None,
    };
    match SPARE.try_with(fitting) {
        // SAFETY: The memory came from a box of the same layout, and `take` has removed the only
        // pointer to it.
        Ok(Some(memory)) => unsafe { Box::from_raw(memory.cast().as_ptr()) },
        Ok(None) | Err(_) => Box::new_uninit(),
    }
}

/// Drops the value, and keeps its memory in place of what was kept before.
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
    // While the thread ends the closure is dropped, and the box with it.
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
    fn the_value_is_dropped_and_its_memory_goes_to_the_next_of_its_layout_alone() {
        let shared = Arc::new(());
        let value = Box::new(shared.clone());
        let at = (&raw const *value).addr();
        give_back(value);
        assert_eq!(Arc::strong_count(&shared), 1);
        let (larger, same, another) = (take::<[usize; 2]>(), take::<usize>(), take::<usize>());
        assert_ne!(larger.as_ptr().addr(), at);
        assert_eq!(same.as_ptr().addr(), at);
        assert_ne!(another.as_ptr().addr(), at);
    }

    #[test]
    fn what_is_large_or_has_no_size_is_not_kept() {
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
