//! A seeded, shareable random number generator for jitter. It is not cryptographically secure.

use treewarden_base::random::{SharedRandom, fresh_seed};

/// A source of uniform `u64`s. The same seed gives the same values in the same order.
///
/// It is predictable, so use it for jitter and never for keys or tokens.
#[derive(Debug)]
pub struct Dice(SharedRandom);

impl Dice {
    /// Creates a generator that is determined by `seed`.
    #[must_use]
    pub fn seeded(seed: u64) -> Self {
        Dice(SharedRandom::new(seed))
    }

    /// Creates a generator whose values differ between processes and between instances.
    #[must_use]
    pub fn unseeded() -> Self {
        Dice::seeded(fresh_seed())
    }

    /// Returns the next value, which is uniform over all of `u64`.
    pub fn roll(&self) -> u64 {
        self.0.next_u64()
    }
}

impl Default for Dice {
    /// Returns an [`unseeded`](Dice::unseeded) generator.
    fn default() -> Self {
        Dice::unseeded()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seed_determines_the_sequence() {
        let roll = |seed| {
            let dice = Dice::seeded(seed);
            [dice.roll(), dice.roll(), dice.roll()]
        };
        assert_eq!(roll(7), roll(7));
        assert_ne!(roll(7), roll(8));
        // Published first value of SplitMix64 with seed 0.
        assert_eq!(Dice::seeded(0).roll(), 0xE220_A839_7B1D_CDAF);
    }

    #[test]
    fn unseeded_dice_differ() {
        assert_ne!(Dice::unseeded().roll(), Dice::unseeded().roll());
    }
}
