//! A hash map with a fast hasher, for sequential keys. They come from cluster members, so it needs
//! no protection against deliberate collisions.

use std::{
    collections::HashMap,
    hash::{BuildHasherDefault, Hasher},
};

pub(crate) type Numbered<V> = HashMap<u64, V, BuildHasherDefault<Fibonacci>>;

#[derive(Default)]
pub(crate) struct Fibonacci(u64);

impl Hasher for Fibonacci {
    fn write(&mut self, _: &[u8]) {
        unreachable!("keys are numbers");
    }

    #[inline]
    fn write_u64(&mut self, number: u64) {
        // The multiplication mixes the upper bits, but the map indexes by the lower bits.
        self.0 = number.wrapping_mul(0x9E37_79B9_7F4A_7C15).rotate_left(26);
    }

    #[inline]
    fn finish(&self) -> u64 {
        self.0
    }
}
