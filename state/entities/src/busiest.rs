//! Finds hot keys, such as a very popular account or a default value that was never replaced.
//!
//! Each host samples its messages and counts only a few keys, with the Space-Saving algorithm
//! (Metwally et al., 2005). A new key replaces the key with the lowest count and inherits that
//! count, so a key with a large share is never missed. Counts are halved periodically, so they
//! describe recent traffic.

use crate::contain::{ContainedKey, is_same_key};
use crate::key::Key;

/// The number of keys that are counted.
const KEYS_MAX: usize = 16;
/// All counts are halved after this many messages.
const HALVED_AFTER: u64 = 1 << 22;

#[derive(Debug)]
pub(crate) struct Busiest<K> {
    /// The counted keys.
    counted: Vec<Counted<K>>,
    /// The number of messages that were counted.
    messages: u64,
}

#[derive(Debug)]
struct Counted<K> {
    hash: u64,
    key: ContainedKey<K>,
    count: u64,
    /// The inherited count, which is the largest possible error.
    error: u64,
}

impl<K> Default for Busiest<K> {
    fn default() -> Self {
        Self {
            counted: Vec::new(),
            messages: 0,
        }
    }
}

impl<K: Key> Busiest<K> {
    /// Counts a sampled message, which represents `weight` messages.
    pub(crate) fn note(&mut self, hash: u64, key: &K, weight: u32) {
        let weight = u64::from(weight);
        self.messages += weight;

        let has_key =
            |counted: &&mut Counted<K>| counted.hash == hash && is_same_key(&*counted.key, key);
        if let Some(counted) = self.counted.iter_mut().find(has_key) {
            counted.count += weight;
        } else {
            // The new key may have been counted and replaced before, so it inherits the lowest
            // count.
            let mut error = 0;
            if self.counted.len() == KEYS_MAX {
                let by_count = |at: &usize| self.counted[*at].count;
                let lowest = (0..KEYS_MAX).min_by_key(by_count);
                let lowest = self.counted.swap_remove(lowest.expect("there are some"));
                error = lowest.count;
            }
            self.counted.push(Counted {
                hash,
                key: ContainedKey::new(key.clone()),
                count: error + weight,
                error,
            });
        }

        if self.messages >= HALVED_AFTER {
            self.messages /= 2;
            for counted in &mut self.counted {
                counted.count /= 2;
                counted.error /= 2;
            }
        }
    }

    /// Returns the number of messages, and a lower bound on the count of each key.
    pub(crate) fn counts(&self) -> (u64, Vec<(K, u64)>) {
        let surely = |counted: &Counted<K>| counted.count - counted.error;
        let counts = self.counted.iter();
        let counts = counts.map(|counted| (K::clone(&counted.key), surely(counted)));
        (self.messages, counts.collect())
    }
}

#[cfg(test)]
mod tests {
    use treewarden_base::random::Random;

    use super::*;

    #[test]
    fn a_key_with_a_tenth_of_all_messages_is_found_among_many() {
        let mut random = Random::new(3);
        let mut busiest = Busiest::default();
        for number in 0..200_000u64 {
            let key = match number % 10 {
                0 => 7,
                _ => 1000 + random.up_to(1_000_000),
            };
            busiest.note(key, &key, 64);
        }
        let (messages, counts) = busiest.counts();
        let (key, count) = counts.into_iter().max_by_key(|(_, count)| *count).unwrap();
        let share = count as f64 / messages as f64;
        assert_eq!(key, 7);
        assert!((0.08..0.12).contains(&share), "{share}");
    }

    #[test]
    fn formerly_hot_key_is_forgotten() {
        let mut busiest = Busiest::default();
        for key in [1u64, 2] {
            for _ in 0..4 * HALVED_AFTER / 64 {
                busiest.note(key, &key, 64);
            }
        }
        let (messages, counts) = busiest.counts();
        let count = |wanted| {
            counts
                .iter()
                .find(|(key, _)| *key == wanted)
                .map_or(0, |entry| entry.1)
        };
        assert!(count(1) * 20 < messages && count(2) * 10 > messages * 8);
    }
}
