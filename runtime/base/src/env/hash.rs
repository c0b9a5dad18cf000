//! Hash tables whose order is the same in every run of a simulation.

use std::hash::{BuildHasher, DefaultHasher, RandomState};

/// The standard `HashMap`, with a repeatable order in a simulation.
pub type HashMap<K, V> = std::collections::HashMap<K, V, HashState>;
/// The standard `HashSet`, with a repeatable order in a simulation.
pub type HashSet<T> = std::collections::HashSet<T, HashState>;

/// The standard hasher, with random keys except in a simulation.
#[derive(Clone, Debug)]
pub struct HashState {
    random: RandomState,
    #[cfg(feature = "simulation")]
    is_fixed: bool,
}

impl Default for HashState {
    #[inline]
    fn default() -> Self {
        Self {
            random: RandomState::new(),
            #[cfg(feature = "simulation")]
            is_fixed: super::is_simulated(),
        }
    }
}

impl BuildHasher for HashState {
    type Hasher = DefaultHasher;

    #[inline]
    fn build_hasher(&self) -> DefaultHasher {
        #[cfg(feature = "simulation")]
        if self.is_fixed {
            return DefaultHasher::new();
        }
        self.random.build_hasher()
    }
}
