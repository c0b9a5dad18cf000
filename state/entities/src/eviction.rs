//! Chooses the entities to passivate when too many are active, with the scan-resistant S3-FIFO.
//!
//! A new entity enters a small queue, and most are evicted from there, because most keys are used
//! once. An entity that was used again moves to the main queue, where each use protects it for one
//! more pass, up to three. An entity that returns soon after its eviction enters the main queue
//! directly. A scan over all keys therefore evicts only its own entities.
//!
//! This is a sans-I/O state machine that knows entities by the hashes of their keys. It notices
//! that an entity has stopped when the entity reaches the front of a queue.
//!
//! See "FIFO queues are all you need for cache eviction" (Yang et al., SOSP 2023).

use std::collections::{HashSet, VecDeque};

/// The state of an eviction candidate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Candidate {
    /// It is no longer active.
    Gone,
    /// It has work or is waiting. Only idle entities are evicted.
    Busy,
    /// It is idle, and was used this many times since it was last inspected.
    Idle(u8),
}

/// The policy's view of the active entities.
pub(crate) trait ActiveSet {
    fn see(&self, hash: u64) -> Candidate;
    fn set_uses(&mut self, hash: u64, uses: u8);
}

/// The use count saturates at this value.
pub(crate) const USES_MAX: u8 = 3;
/// A new entity with this many uses moves to the main queue.
const USES_TO_STAY: u8 = 2;
/// The most candidates inspected for one eviction. The next eviction continues from there.
const TURNS_MAX: usize = 512;
/// The small queue holds one in this many entities.
const NEW_PART: usize = 10;

/// The state of the eviction policy of one host.
#[derive(Debug, Default)]
pub(crate) struct Eviction {
    new: VecDeque<u64>,
    main: VecDeque<u64>,
    /// Fingerprints of recently evicted entities. A later one overwrites an earlier one.
    evicted: Vec<u32>,
}

impl Eviction {
    /// Adds an entity that was activated. `count` is the number of active entities.
    pub(crate) fn admit(&mut self, hash: u64, awake: &impl ActiveSet, count: usize) {
        if self.take_evicted(hash) {
            self.main.push_back(hash);
        } else {
            self.new.push_back(hash);
        }
        // Entities that stopped for other reasons are still in the queues.
        if self.new.len() + self.main.len() > 2 * count + 64 {
            // An entity that was activated again has several entries.
            let mut seen = HashSet::new();
            for queue in [&mut self.main, &mut self.new] {
                queue.retain(|hash| awake.see(*hash) != Candidate::Gone && seen.insert(*hash));
            }
        }
    }

    /// Returns the next entity to evict, or `None` if no idle one was found.
    pub(crate) fn next(&mut self, awake: &mut impl ActiveSet) -> Option<u64> {
        let all = self.new.len() + self.main.len();
        let mut tries_other_queue = false;

        // Each step removes one use, or finds an entity that is gone or busy.
        for _ in 0..TURNS_MAX.min(all * (1 + usize::from(USES_MAX))) {
            let is_new_queue_too_long = self.new.len() * NEW_PART > all;
            // If one queue has busy entities, the other may have an idle one.
            let uses_new_queue = if tries_other_queue {
                !is_new_queue_too_long
            } else {
                is_new_queue_too_long
            };
            // An empty queue is never chosen while the other one has entries.
            let uses_new_queue = (uses_new_queue && !self.new.is_empty()) || self.main.is_empty();
            let queue = if uses_new_queue {
                &mut self.new
            } else {
                &mut self.main
            };
            let hash = queue.pop_front()?;

            match awake.see(hash) {
                Candidate::Gone => {}
                Candidate::Busy => {
                    queue.push_back(hash);
                    tries_other_queue = !tries_other_queue;
                }
                // A new entity that was used again is promoted, and its count restarts.
                Candidate::Idle(uses) if uses_new_queue && uses >= USES_TO_STAY => {
                    awake.set_uses(hash, 0);
                    self.main.push_back(hash);
                }
                Candidate::Idle(uses) if !uses_new_queue && uses > 0 => {
                    awake.set_uses(hash, uses - 1);
                    self.main.push_back(hash);
                }
                Candidate::Idle(_) => {
                    if uses_new_queue {
                        // If it returns soon, `admit` puts it in the main queue.
                        self.remember(hash, all);
                    }
                    return Some(hash);
                }
            }
        }

        None
    }

    fn remember(&mut self, hash: u64, all: usize) {
        let places = all.next_power_of_two();
        if self.evicted.len() < places {
            self.evicted = vec![0; places];
        }
        let place = self.place_of(hash);
        self.evicted[place] = mark_of(hash);
    }

    fn take_evicted(&mut self, hash: u64) -> bool {
        if self.evicted.is_empty() {
            return false;
        }
        let place = self.place_of(hash);
        let is_known = self.evicted[place] == mark_of(hash);
        if is_known {
            self.evicted[place] = 0;
        }
        is_known
    }

    /// The length of the table is a power of two.
    fn place_of(&self, hash: u64) -> usize {
        hash as usize & (self.evicted.len() - 1)
    }
}

/// Returns a fingerprint that is never 0.
fn mark_of(hash: u64) -> u32 {
    (hash >> 32) as u32 | 1
}

#[cfg(test)]
mod tests {
    use std::collections::HashMap;

    use treewarden_base::random::Random;

    use super::*;

    /// The use count of each entity, or `None` if it is busy.
    #[derive(Default)]
    struct Entities(HashMap<u64, Option<u8>>);

    impl ActiveSet for Entities {
        fn see(&self, hash: u64) -> Candidate {
            match self.0.get(&hash) {
                None => Candidate::Gone,
                Some(None) => Candidate::Busy,
                Some(Some(uses)) => Candidate::Idle(*uses),
            }
        }

        fn set_uses(&mut self, hash: u64, uses: u8) {
            self.0.insert(hash, Some(uses));
        }
    }

    /// Active entities under a limit.
    struct Limited {
        max: usize,
        entities: Entities,
        eviction: Eviction,
    }

    impl Limited {
        fn to(max: usize) -> Self {
            Self {
                max,
                entities: Entities::default(),
                eviction: Eviction::default(),
            }
        }

        /// Sends a message, and returns whether its entity was active.
        fn tell(&mut self, key: u64) -> bool {
            let hash = key.wrapping_mul(0x9e37_79b9_7f4a_7c15);
            if let Some(Some(uses)) = self.entities.0.get_mut(&hash) {
                *uses = (*uses + 1).min(USES_MAX);
                return true;
            }
            self.entities.0.insert(hash, Some(0));
            let count = self.entities.0.len();
            self.eviction.admit(hash, &self.entities, count);
            if count > self.max {
                let victim = self.eviction.next(&mut self.entities);
                self.entities.0.remove(&victim.expect("all are idle"));
            }
            assert!(self.entities.0.len() <= self.max);
            false
        }
    }

    #[test]
    fn scan_over_all_keys_does_not_evict_hot_entities() {
        let mut limited = Limited::to(100);
        for _ in 0..5 {
            for key in 0..50 {
                limited.tell(key);
            }
        }
        for scanned in 1000..11_000 {
            limited.tell(scanned);
        }
        let still_awake = (0..50).filter(|key| limited.tell(*key)).count();
        assert!(still_awake >= 45, "{still_awake}");
    }

    #[test]
    fn hit_rate_beats_fifo_with_skewed_keys() {
        let mut random = Random::new(7);
        let mut limited = Limited::to(200);
        let mut queue = VecDeque::new();
        let mut found = 0;
        let mut found_by_queue = 0;
        for _ in 0..50_000 {
            // A few keys are hot, and most are cold.
            let key = (random.unit().powi(4) * 5000.0) as u64;
            found += u32::from(limited.tell(key));
            if queue.contains(&key) {
                found_by_queue += 1;
            } else {
                queue.push_back(key);
                if queue.len() > 200 {
                    queue.pop_front();
                }
            }
        }
        assert!(found > found_by_queue, "{found} {found_by_queue}");
    }

    #[test]
    fn busy_entities_are_never_evicted() {
        let mut entities = Entities::default();
        let mut eviction = Eviction::default();
        for hash in 0..10 {
            entities.0.insert(hash, (hash == 7).then_some(3));
            eviction.admit(hash, &entities, 10);
        }
        assert_eq!(eviction.next(&mut entities), Some(7));
        entities.0.remove(&7);
        assert_eq!(eviction.next(&mut entities), None);
    }

    #[test]
    fn entities_that_stopped_themselves_are_forgotten() {
        let mut entities = Entities::default();
        let mut eviction = Eviction::default();
        for hash in 0..10_000 {
            entities.0 = HashMap::from([(hash, Some(0))]);
            eviction.admit(hash, &entities, 1);
        }
        assert!(eviction.new.len() <= 67);
        assert_eq!(eviction.next(&mut entities), Some(9_999));
    }
}
