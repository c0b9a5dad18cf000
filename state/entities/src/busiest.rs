//! Which keys have most of the messages: a celebrity, or a default value that somebody forgot to replace.
//!
//! Each host looks at a part of its messages, and keeps counts for a few keys only. A new key takes the place of the one with the lowest count, and its count,
//! so that a key with more than its part of all messages is never missed (the "space saving" of Metwally and others, 2005). Counts are halved now and then, so
//! that they tell of the last minutes and not of last week. Pure.

/// So many keys have a count.
const KEYS_MAX: usize = 16;
/// After so many messages all counts are halved.
const HALVED_AFTER: u64 = 1 << 22;

#[derive(Clone, Debug)]
pub(crate) struct Busiest<K> {
    /// Keys with their hashes and counts, and how much too high each may be.
    counted: Vec<Counted<K>>,
    /// How many messages were counted.
    messages: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Counted<K> {
    hash: u64,
    key: K,
    count: u64,
    /// What it took over from the key before.
    too_much: u64,
}

impl<K> Default for Busiest<K> {
    fn default() -> Self {
        Self {
            counted: Vec::new(),
            messages: 0,
        }
    }
}

impl<K: Clone + Eq> Busiest<K> {
    /// A message for this key was looked at, which stands for so many.
    pub(crate) fn note(&mut self, hash: u64, key: &K, stands_for: u32) {
        let stands_for = u64::from(stands_for);
        self.messages += stands_for;
        let is_it = |counted: &&mut Counted<K>| counted.hash == hash && counted.key == *key;
        if let Some(counted) = self.counted.iter_mut().find(is_it) {
            counted.count += stands_for;
        } else {
            let mut too_much = 0;
            if self.counted.len() == KEYS_MAX {
                let by_count = |at: &usize| self.counted[*at].count;
                let lowest = (0..KEYS_MAX).min_by_key(by_count);
                let lowest = self.counted.swap_remove(lowest.expect("there are some"));
                too_much = lowest.count;
            }
            self.counted.push(Counted {
                hash,
                key: key.clone(),
                count: too_much + stands_for,
                too_much,
            });
        }
        if self.messages >= HALVED_AFTER {
            self.messages /= 2;
            for counted in &mut self.counted {
                counted.count /= 2;
                counted.too_much /= 2;
            }
        }
    }

    /// How many messages were counted, and how many of them each key had at least.
    pub(crate) fn counts(&self) -> (u64, Vec<(K, u64)>) {
        let surely = |counted: &Counted<K>| counted.count - counted.too_much;
        let counts = self.counted.iter();
        let counts = counts.map(|counted| (counted.key.clone(), surely(counted)));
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
    fn what_was_busy_long_ago_is_forgotten() {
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
                .map_or(0, |it| it.1)
        };
        assert!(count(1) * 20 < messages && count(2) * 10 > messages * 8);
    }
}
