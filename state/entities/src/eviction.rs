//! Who goes to sleep when too many are awake: S3-FIFO, which a scan does not spoil.
//!
//! Newcomers stand in a short queue, and most of them go from there, since most keys are needed once. Who was needed again meanwhile moves to the main
//! queue, and leaves it when it has been passed over as often as it was needed, three times at most. Who comes back soon after it was sent away goes
//! to the main queue at once. So a pass over all keys, as a report makes it, pushes itself out and not those that are needed all the time.
//!
//! Pure: it knows entities by the hashes of their keys, and asks for the rest. An entity that ended by itself is found out when its turn comes.
//!
//! After "FIFO queues are all you need for cache eviction" (Yang and others, SOSP 2023).

use std::collections::VecDeque;

/// What is known of an entity whose turn it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Seen {
    /// It is not awake any more.
    Gone,
    /// It has something to do, or waits for something. Only idle ones are sent to sleep.
    Busy,
    /// It was needed so often since its last turn.
    Idle(u8),
}

/// Those who are awake, as the policy sees them.
pub(crate) trait Awake {
    fn see(&self, hash: u64) -> Seen;
    fn set_uses(&mut self, hash: u64, uses: u8);
}

/// An entity counts as needed so often at most.
pub(crate) const USES_MAX: u8 = 3;
/// Needed so often while it was new, an entity stays.
const USES_TO_STAY: u8 = 2;
/// So many turns are taken for one newcomer. If all are busy, the next newcomer goes on from there.
const TURNS_MAX: usize = 512;
/// The short queue has this part of all.
const NEW_PART: usize = 10;

/// See the [module](self).
#[derive(Debug, Default)]
pub(crate) struct Eviction {
    new: VecDeque<u64>,
    main: VecDeque<u64>,
    /// Who was sent away of late, by hash; a later one takes the place of an earlier one.
    sent_away: Vec<u32>,
}

impl Eviction {
    /// An entity has started.
    pub(crate) fn admit(&mut self, hash: u64, awake: &impl Awake, count: usize) {
        match self.take_sent_away(hash) {
            true => self.main.push_back(hash),
            false => self.new.push_back(hash),
        }
        // Who ended by itself is still in the queues.
        if self.new.len() + self.main.len() > 2 * count + 64 {
            for queue in [&mut self.new, &mut self.main] {
                queue.retain(|hash| awake.see(*hash) != Seen::Gone);
            }
        }
    }

    /// Who goes to sleep next; `None`: nobody was found who is idle.
    pub(crate) fn next(&mut self, awake: &mut impl Awake) -> Option<u64> {
        let all = self.new.len() + self.main.len();
        let mut has_met_busy = false;
        // Each turn takes a use away, or finds somebody gone or busy.
        for _ in 0..TURNS_MAX.min(all * (1 + usize::from(USES_MAX))) {
            let is_due = self.new.len() * NEW_PART > all;
            // If those of one queue are busy, somebody in the other one may be idle.
            let is_new = match has_met_busy {
                true => !is_due,
                false => is_due,
            };
            let is_new = (is_new && !self.new.is_empty()) || self.main.is_empty();
            let queue = match is_new {
                true => &mut self.new,
                false => &mut self.main,
            };
            let hash = queue.pop_front()?;
            match awake.see(hash) {
                Seen::Gone => {}
                Seen::Busy => {
                    queue.push_back(hash);
                    has_met_busy = !has_met_busy;
                }
                Seen::Idle(uses) if is_new && uses >= USES_TO_STAY => {
                    awake.set_uses(hash, 0);
                    self.main.push_back(hash);
                }
                Seen::Idle(uses) if !is_new && uses > 0 => {
                    awake.set_uses(hash, uses - 1);
                    self.main.push_back(hash);
                }
                Seen::Idle(_) => {
                    if is_new {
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
        if self.sent_away.len() < places {
            self.sent_away = vec![0; places];
        }
        let place = self.place_of(hash);
        self.sent_away[place] = mark_of(hash);
    }

    fn take_sent_away(&mut self, hash: u64) -> bool {
        if self.sent_away.is_empty() {
            return false;
        }
        let place = self.place_of(hash);
        let is_known = self.sent_away[place] == mark_of(hash);
        if is_known {
            self.sent_away[place] = 0;
        }
        is_known
    }

    /// Among a power of two.
    fn place_of(&self, hash: u64) -> usize {
        hash as usize & (self.sent_away.len() - 1)
    }
}

/// Never 0.
fn mark_of(hash: u64) -> u32 {
    (hash >> 32) as u32 | 1
}

#[cfg(test)]
mod tests {
    use std::collections::HashMap;

    use treewarden_base::random::Random;

    use super::*;

    /// Entities, and how often each was needed; `None`: it is busy.
    #[derive(Default)]
    struct Entities(HashMap<u64, Option<u8>>);

    impl Awake for Entities {
        fn see(&self, hash: u64) -> Seen {
            match self.0.get(&hash) {
                None => Seen::Gone,
                Some(None) => Seen::Busy,
                Some(Some(uses)) => Seen::Idle(*uses),
            }
        }

        fn set_uses(&mut self, hash: u64, uses: u8) {
            self.0.insert(hash, Some(uses));
        }
    }

    /// A limit, and what becomes of messages under it.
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

        /// A message comes. `true`: its entity was awake.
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
    fn a_pass_over_all_keys_leaves_those_awake_that_are_needed_all_the_time() {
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
    fn with_skewed_keys_it_finds_more_awake_than_a_plain_queue() {
        let mut random = Random::new(7);
        let mut limited = Limited::to(200);
        let (mut queue, mut found, mut found_by_queue) = (VecDeque::new(), 0, 0);
        for _ in 0..50_000 {
            // Few keys are needed often, and many seldom.
            let key = (random.unit().powi(4) * 5000.0) as u64;
            found += u32::from(limited.tell(key));
            match queue.contains(&key) {
                true => found_by_queue += 1,
                false => {
                    queue.push_back(key);
                    if queue.len() > 200 {
                        queue.pop_front();
                    }
                }
            }
        }
        assert!(found > found_by_queue, "{found} {found_by_queue}");
    }

    #[test]
    fn busy_ones_stay_and_if_all_are_busy_nobody_goes() {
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
    fn those_who_ended_by_themselves_are_forgotten() {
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
