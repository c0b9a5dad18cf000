//! Thread-local cells on paths that every message takes.
//!
//! The methods of [`LocalKey`] are not marked for inlining. Whether they are inlined depends on how a program is cut into units of code, and where
//! they are not, a store takes 15 instructions instead of two.

use std::{cell::Cell, thread::LocalKey};

/// For cells without a destructor, which are there for as long as their thread.
pub trait LocalExt<T: Copy> {
    /// What the cell holds.
    fn load(&'static self) -> T;

    /// Puts `value` into the cell, and returns what it held.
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
