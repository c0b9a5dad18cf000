//! Randomized tests. [`selected`] describes the variables that choose their seeds.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use treewarden_base::random;
pub use treewarden_base::seeds::selected;

/// A seeded generator of `u64` values.
#[derive(Clone, Debug)]
pub struct Random(random::Random);

impl Random {
    /// Creates the generator for `seed`.
    pub fn new(seed: u64) -> Self {
        Self(random::Random::new(seed))
    }

    /// Returns a number below `end`.
    pub fn below(&mut self, end: u64) -> u64 {
        self.0.up_to(end - 1)
    }

    /// Returns `true` with a probability of one in `count`.
    pub fn one_in(&mut self, count: u64) -> bool {
        self.0.one_in(count)
    }
}

/// Returns the seeds to run: those below `count`, unless the environment selects others.
pub fn seeds(count: u64) -> std::ops::Range<u64> {
    selected(0..count)
}

/// Runs `property` with each of the [`seeds`], on all processors, and prints the seed that fails.
pub fn for_seeds(count: u64, property: impl Fn(u64) + Sync) {
    let seeds = seeds(count);
    let threads = std::thread::available_parallelism().map_or(1, |count| count.get() as u64);
    std::thread::scope(|scope| {
        for thread in 0..threads {
            let seeds = seeds.clone();
            let property = &property;
            scope.spawn(move || {
                for seed in seeds.skip(thread as usize).step_by(threads as usize) {
                    if let Err(panic) = catch_unwind(AssertUnwindSafe(|| property(seed))) {
                        eprintln!("failed with seed {seed}; replay with TREEWARDEN_SEED={seed}");
                        resume_unwind(panic);
                    }
                }
            });
        }
    });
}
