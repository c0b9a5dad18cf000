//! A lock-free stack of fully read blocks that are kept for reuse.
//!
//! Any thread can push a block. To pop one, a thread takes the whole stack and puts back all but
//! the top block. No thread therefore reads a block that another thread may have taken
//! concurrently.

use std::ptr;

use super::super::sync::atomic::{AtomicPtr, Ordering::*};
use super::block::{Block, OwnedBlock};

/// See the [module](self).
pub(super) struct Spares<T> {
    /// Null, or a full block that is linked to the one below it. This pointer owns the whole
    /// stack.
    top: AtomicPtr<Block<T>>,
}

impl<T> Spares<T> {
    pub(super) fn new() -> Self {
        Self {
            top: AtomicPtr::new(ptr::null_mut()),
        }
    }

    /// Pops the most recently pushed block, without resetting its slots.
    pub(super) fn take(&self) -> Option<OwnedBlock<T>> {
        let top = self.take_all();
        // SAFETY: `take_all` has given this thread the whole stack, whose pointers came from
        // `into_raw`.
        let top = (!top.is_null()).then(|| unsafe { OwnedBlock::from_raw(top) })?;
        self.put_back(top.below());
        Some(top)
    }

    /// Puts back a stack that this thread owns, below any blocks pushed in the meantime.
    fn put_back(&self, mut stack: *mut Block<T>) {
        while !stack.is_null()
            && self
                .top
                .compare_exchange(ptr::null_mut(), stack, Release, Relaxed)
                .is_err()
        {
            let theirs = self.take_all();
            let mut last = theirs;
            // SAFETY: `last` is null or a live block of the stack that `take_all` has given to this
            // thread.
            while let Some(block) = unsafe { last.as_ref() } {
                last = block.below();
                if last.is_null() {
                    block.put_on(stack);
                    stack = theirs;
                }
            }
        }
    }

    /// Pushes a block. If `alone` is set and the stack is not empty, frees the block instead.
    pub(super) fn put(&self, mut block: OwnedBlock<T>, alone: bool) {
        let mut top = self.top.load(Relaxed);
        while top.is_null() || !alone {
            block.put_on(top);
            let ours = block.into_raw().as_ptr();
            match self.top.compare_exchange(top, ours, Release, Relaxed) {
                Ok(_) => return,
                Err(now) => top = now,
            }
            // SAFETY: The exchange has failed, so the pointer from `into_raw` was never
            // shared.
            block = unsafe { OwnedBlock::from_raw(ours) };
        }
    }

    /// Frees all blocks.
    pub(super) fn clear(&self) {
        // SAFETY: `take_all` has given this thread exclusive ownership of the stack.
        unsafe { free(self.take_all()) };
    }

    fn take_all(&self) -> *mut Block<T> {
        if self.top.load(Relaxed).is_null() {
            return ptr::null_mut();
        }
        self.top.swap(ptr::null_mut(), Acquire)
    }
}

/// # Safety
///
/// `top` is null or the top of a stack that belongs to the caller.
unsafe fn free<T>(mut top: *mut Block<T>) {
    while !top.is_null() {
        // SAFETY: The caller owns the stack. Each of its pointers came from `into_raw`, and is
        // visited once.
        let block = unsafe { OwnedBlock::from_raw(top) };
        top = block.below();
    }
}

#[cfg(all(test, treewarden_loom))]
mod loom_tests {
    use loom::{sync::Arc, thread};

    use super::*;

    #[test]
    fn loom_concurrent_put_and_take_lose_no_spare() {
        loom::model(|| {
            let spares = Arc::new(Spares::<u8>::new());
            for _ in 0..3 {
                spares.put(OwnedBlock::full(), false);
            }
            let taking = Arc::clone(&spares);
            let taker = thread::spawn(move || assert!(taking.take().is_some()));
            spares.put(OwnedBlock::full(), false);
            taker.join().unwrap();
            let left = std::iter::from_fn(|| spares.take()).count();
            assert_eq!(left, 3);
        });
    }
}
