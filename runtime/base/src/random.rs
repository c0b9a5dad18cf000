//! Seeded pseudorandom numbers for jitter, choices and simulations. Never use them for secrets.
//!
//! The generator is SplitMix64 (Steele, Lea and Flood, "Fast splittable pseudorandom number
//! generators", OOPSLA 2014). Its state is a counter, so threads can share it with one atomic
//! addition per number.

use std::collections::hash_map::RandomState;
use std::hash::{BuildHasher, Hasher};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

const GAMMA: u64 = 0x9E37_79B9_7F4A_7C15;

/// Scrambles `number` bijectively. Every bit of the result depends on every bit of the input.
#[inline]
#[must_use]
pub fn mix(number: u64) -> u64 {
    let number = (number ^ (number >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    let number = (number ^ (number >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    number ^ (number >> 31)
}

/// Maps `random` to `0.0..1.0`.
#[inline]
#[must_use]
pub fn share(random: u64) -> f64 {
    // An `f64` holds 53 bits exactly, so the largest value stays below 1.
    (random >> 11) as f64 / (1u64 << 53) as f64
}

/// Maps `random` to `0..bound`, with a bias of at most `bound` / 2^64. Returns 0 if `bound` is 0.
#[inline]
#[must_use]
pub fn below(random: u64, bound: usize) -> usize {
    ((u128::from(random) * bound as u128) >> 64) as usize
}

/// Returns a seed that differs between processes and between calls. In a simulation, it is derived
/// from the seed of the run.
#[must_use]
pub fn fresh_seed() -> u64 {
    // The standard library's hash keys are random for each process, and differ for each
    // `RandomState`.
    crate::env::seeded().unwrap_or_else(|| RandomState::new().build_hasher().finish())
}

/// A generator for one owner. The same seed always gives the same sequence.
#[derive(Clone, Debug)]
pub struct Random(u64);

impl Random {
    /// Creates a generator whose sequence is determined by `seed`.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        Self(seed)
    }

    /// Returns the next 64 bits.
    #[inline]
    pub fn next_u64(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(GAMMA);
        mix(self.0)
    }

    /// Returns a number in `0..bound`, or 0 if `bound` is 0.
    #[inline]
    pub fn below(&mut self, bound: usize) -> usize {
        below(self.next_u64(), bound)
    }

    /// Returns a number in `0..=max`.
    pub fn up_to(&mut self, max: u64) -> u64 {
        match max.checked_add(1) {
            Some(end) => ((u128::from(self.next_u64()) * u128::from(end)) >> 64) as u64,
            None => self.next_u64(),
        }
    }

    /// Returns a number in `0.0..1.0`.
    pub fn unit(&mut self) -> f64 {
        share(self.next_u64())
    }

    /// Returns `true` with the given probability.
    pub fn chance(&mut self, probability: f64) -> bool {
        self.unit() < probability
    }

    /// Returns `true` with a probability of `1 / count`, and always if `count` is 0 or 1.
    pub fn one_in(&mut self, count: u64) -> bool {
        self.up_to(count.saturating_sub(1)) == 0
    }

    /// Returns a duration in `0..limit`, with nanosecond resolution.
    pub fn duration_below(&mut self, limit: Duration) -> Duration {
        limit.mul_f64(self.unit())
    }

    /// Puts the items into a random order (Fisher and Yates).
    pub fn shuffle<T>(&mut self, items: &mut [T]) {
        for last in (1..items.len()).rev() {
            items.swap(last, self.below(last + 1));
        }
    }
}

/// A variant of `Random` that threads can share.
#[derive(Debug)]
pub struct SharedRandom(AtomicU64);

impl SharedRandom {
    /// Creates a generator whose sequence is determined by `seed`.
    #[must_use]
    pub const fn new(seed: u64) -> Self {
        Self(AtomicU64::new(seed))
    }

    /// Returns the next 64 bits.
    #[inline]
    pub fn next_u64(&self) -> u64 {
        // Relaxed: only the addition has to be atomic.
        mix(self
            .0
            .fetch_add(GAMMA, Ordering::Relaxed)
            .wrapping_add(GAMMA))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sequence_follows_from_the_seed_alone() {
        let mut own = Random::new(0);
        let shared = SharedRandom::new(0);
        // Published first value of SplitMix64 with seed 0.
        assert_eq!(own.next_u64(), 0xE220_A839_7B1D_CDAF);
        assert_eq!(shared.next_u64(), 0xE220_A839_7B1D_CDAF);
        for _ in 0..100 {
            assert_eq!(own.next_u64(), shared.next_u64());
        }
        assert_ne!(Random::new(7).next_u64(), Random::new(8).next_u64());
        assert_ne!(fresh_seed(), fresh_seed());
    }

    #[test]
    fn bounds_are_kept_and_every_value_is_reached() {
        let mut random = Random::new(1);
        let mut below = [false; 5];
        let mut up_to = [false; 5];
        for _ in 0..200 {
            below[random.below(5)] = true;
            up_to[random.up_to(4) as usize] = true;
            assert!(random.duration_below(Duration::from_secs(1)) < Duration::from_secs(1));
        }
        assert_eq!((below, up_to), ([true; 5], [true; 5]));
        assert_eq!(random.below(0), 0);
        assert!(random.one_in(0) && random.one_in(1));
        assert_eq!(share(0), 0.0);
        assert!(share(u64::MAX) < 1.0 && share(u64::MAX) > 0.999_999);
    }

    #[test]
    fn shuffling_keeps_every_item() {
        let mut items: Vec<_> = (0..50).collect();
        Random::new(3).shuffle(&mut items);
        assert_ne!(items, (0..50).collect::<Vec<_>>());
        items.sort_unstable();
        assert_eq!(items, (0..50).collect::<Vec<_>>());
    }
}
