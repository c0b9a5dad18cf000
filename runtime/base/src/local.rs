//! Always-inlined access to thread-local cells on the hot path of messages.
//!
//! The methods of [`LocalKey`] are not marked `#[inline]`, so their inlining depends on how the
//! program is split into codegen units. Without inlining, a store takes 15 instructions instead of
//! two.

use std::{cell::Cell, thread::LocalKey};

/// Accessors for cells without a destructor, which live as long as their thread.
pub trait LocalExt<T: Copy> {
    /// Returns the value of the cell.
    fn load(&'static self) -> T;

    /// Stores `value`, and returns the previous value.
    fn swap(&'static self, value: T) -> T;

    /// Puts `value` into the cell.
    #[inline(always)]
    fn store(&'static self, value: T) {
        self.swap(value);
    }
}

const IS_THERE: &str = "what needs no destructor outlives all code of its thread";

impl<T: Copy> LocalExt<T> for LocalKey<Cell<T>> {
    #[inline(always)]
    fn load(&'static self) -> T {
        self.try_with(Cell::get).expect(IS_THERE)
    }

    #[inline(always)]
    fn swap(&'static self, value: T) -> T {
        self.try_with(|cell| cell.replace(value)).expect(IS_THERE)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    thread_local!(static NUMBER: Cell<u8> = const { Cell::new(0) });

    #[test]
    fn each_thread_has_its_own() {
        NUMBER.store(1);
        assert_eq!(std::thread::spawn(|| NUMBER.swap(2)).join().unwrap(), 0);
        assert_eq!((NUMBER.swap(3), NUMBER.load()), (1, 3));
    }
}
