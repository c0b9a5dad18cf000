//! Worker selection, as one pure function.
//!
//! It reads only the candidate data that the policy needs, because round robin and the power of two
//! choices exist to avoid reading every load of a large pool for each message. The caller supplies
//! the random numbers.
//!
//! A key goes to the worker with the highest hash of worker and key (rendezvous hashing; Thaler and
//! Ravishankar, "A name-based mapping scheme for rendezvous", 1998). When a worker is added or
//! removed, only its keys move. For thousands of workers, a hash ring would be cheaper but would
//! distribute keys less evenly.

use std::{ops::Range, time::Duration};

use treewarden_base::random;

use crate::base::hash::mix;

/// How a [`Router`](super::Router) chooses among its workers. Messages with a key are always routed
/// by that key.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub enum Routing {
    /// Chooses the workers in turn. Use it for uniform workers and messages.
    RoundRobin,
    /// Chooses the worker with the lowest load: its pending asks through this router, or its
    /// queued messages and the one that it is handling, whichever is more. It breaks ties in
    /// turn, and reads loads until it finds an idle worker.
    LeastLoaded,
    /// Picks two workers at random, and chooses the one with the lower product of latency and load
    /// (Mitzenmacher, "The Power of Two Choices in Randomized Load Balancing", 1996; Finagle's
    /// `p2c_peak_ewma`). Use it for many workers, or for workers of different speeds. Only asks
    /// measure latency; without asks, the queue length decides.
    PowerOfTwo(PeakEwma),
    /// By key, with rendezvous hashing (Thaler and Ravishankar, 1998): a key stays with its worker
    /// while that one can take messages, and when a worker comes or goes only its own keys move. A
    /// message without a key goes to one drawn at random.
    Rendezvous,
}

/// The peak-EWMA averaging of latencies: an increase applies immediately, and a decrease gradually.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PeakEwma {
    /// The time without a sample after which a latency estimate has decayed to about a third (1/e),
    /// so that a slow worker is tried again.
    pub decay: Duration,
}

impl Default for PeakEwma {
    /// Returns a decay time of ten seconds, as in Finagle.
    fn default() -> Self {
        Self {
            decay: Duration::from_secs(10),
        }
    }
}

/// A policy's view of the candidates.
pub trait Candidates {
    /// Returns the number of candidates, which are indexed from 0.
    fn count(&self) -> usize;
    /// Returns whether the candidate can currently receive messages.
    fn is_eligible(&self, index: usize) -> bool;
    /// Returns the [`mix`] of the identity of this candidate, and those of any number of the next
    /// ones. An identity is stable across restarts and resizes.
    fn mixed_identities_from(&self, index: usize) -> &[u64];
    /// Returns a stable number that divides the keys among candidates with the same identity.
    fn tie_breaker(&self, _index: usize) -> u64 {
        0
    }
    /// Returns the candidate's number of outstanding messages.
    fn outstanding(&self, index: usize) -> usize;
    /// Returns the first candidate in `range` that has fewer than `outstanding` messages.
    fn first_below(&self, range: Range<usize>, outstanding: usize) -> Option<usize>;
    /// Returns the candidate's latency in nanoseconds, or `None` if it is unknown.
    fn latency(&self, index: usize) -> Option<f64>;
}

/// The external inputs to one selection.
#[derive(Clone, Copy, Debug)]
pub struct Draw {
    /// A counter that increases with each selection.
    pub turn: usize,
    /// Uniform over all of `u64`.
    pub random: u64,
    /// The hash of the key, for messages that have one.
    pub key: Option<u64>,
}

/// Returns the index of the selected candidate, or `None` if no candidate is eligible.
pub fn choose(routing: Routing, draw: Draw, candidates: &impl Candidates) -> Option<usize> {
    match (draw.key, routing) {
        (Some(key), _) => highest(key, candidates),
        (None, Routing::Rendezvous) => highest(draw.random, candidates),
        (None, Routing::RoundRobin) => at_turn(draw, candidates),
        (None, Routing::LeastLoaded) => least_loaded(draw, candidates),
        (None, Routing::PowerOfTwo(_)) => sooner_of_two(draw.random, candidates),
    }
}

/// Returns the eligible candidate with the highest combined hash of identity and key.
fn highest(key: u64, candidates: &impl Candidates) -> Option<usize> {
    // The first band has about four hashes, and at least one for 98% of the keys.
    let share = u64::MAX.checked_div(candidates.count() as u64)?;
    let mut band = share.saturating_mul(4);
    loop {
        let leader = highest_from(u64::MAX - band, key, candidates);
        if leader.is_some() || band == u64::MAX {
            return leader;
        }
        band = band.saturating_mul(8);
    }
}

/// Like [`highest`], but ignores the candidates whose hashes are well below `floor`. A hash costs far
/// less than a check of eligibility, so only a candidate that can take the lead is checked.
fn highest_from(mut floor: u64, key: u64, candidates: &impl Candidates) -> Option<usize> {
    let second_hash = |index| mix(key ^ mix(candidates.tie_breaker(index)));
    let mut leader = None;
    let mut from = 0;
    while from < candidates.count() {
        let mixed_identities = candidates.mixed_identities_from(from);
        let Some(offset) = first_near_floor(floor, key, mixed_identities) else {
            from += mixed_identities.len();
            continue;
        };

        let index = from + offset;
        let own_hash = mix(key ^ mixed_identities[offset]);
        let takes_lead = leader.is_none_or(|leader| {
            own_hash > floor || (own_hash == floor && second_hash(index) >= second_hash(leader))
        });
        if takes_lead && candidates.is_eligible(index) {
            leader = Some(index);
            floor = own_hash;
        }
        from = index + 1;
    }
    leader
}

/// Returns the position of the first hash whose leading bits reach those of `floor`.
#[multiversion::multiversion(targets("x86_64+avx2"))]
fn first_near_floor(floor: u64, key: u64, mixed_identities: &[u64]) -> Option<usize> {
    // The last step of `mix` leaves these bits as they are, so the compiler omits it.
    let leading_bits = |hash: u64| (hash >> 33) as u32;
    let bits_of = |mixed_identity: &u64| leading_bits(mix(key ^ mixed_identity));
    let floor = leading_bits(floor);

    // A group is tested without an early exit, so that the compiler can use vector instructions.
    let mut skipped = 0;
    for group in mixed_identities.chunks(32) {
        if group.iter().map(bits_of).fold(0, u32::max) >= floor {
            let offset = group.iter().position(|mixed| bits_of(mixed) >= floor)?;
            return Some(skipped + offset);
        }
        skipped += group.len();
    }
    None
}

fn at_turn(draw: Draw, candidates: &impl Candidates) -> Option<usize> {
    let count = candidates.count();
    let index = draw.turn.checked_rem(count)?;
    // An ineligible candidate's turn goes to a random one. Using its neighbor would double that
    // neighbor's load.
    if candidates.is_eligible(index) {
        Some(index)
    } else {
        at_random(draw.random, None, candidates)
    }
}

fn least_loaded(draw: Draw, candidates: &impl Candidates) -> Option<usize> {
    // The first candidate wins a tie.
    let first = at_turn(draw, candidates)?;
    let mut chosen = first;
    let mut lowest = candidates.outstanding(first);

    for mut range in [first + 1..candidates.count(), 0..first] {
        while lowest > 0
            && let Some(index) = candidates.first_below(range.clone(), lowest)
        {
            // Another thread may have sent a message since the scan read this load.
            let outstanding = candidates.outstanding(index);
            if outstanding < lowest && candidates.is_eligible(index) {
                chosen = index;
                lowest = outstanding;
            }
            range.start = index + 1;
        }
    }
    Some(chosen)
}

fn sooner_of_two(random: u64, candidates: &impl Candidates) -> Option<usize> {
    let one = at_random(random, None, candidates)?;
    let Some(other) = at_random(mix(random), Some(one), candidates) else {
        return Some(one);
    };
    if cost(other, candidates) < cost(one, candidates) {
        Some(other)
    } else {
        Some(one)
    }
}

/// The cost of a busy worker that has never replied, which exceeds any measured cost. A new worker
/// therefore gets one request, and the next after it has replied.
const UNKNOWN: f64 = 1e18;

/// Estimates how long a message would take at this candidate, in nanoseconds.
fn cost(index: usize, candidates: &impl Candidates) -> f64 {
    let outstanding = candidates.outstanding(index) as f64;
    match candidates.latency(index) {
        Some(latency) => latency * (outstanding + 1.0),
        None if outstanding == 0.0 => 0.0,
        None => UNKNOWN * outstanding,
    }
}

/// The number of random candidates that are tried before the eligible ones are counted.
const DRAWS_MAX: usize = 32;

/// Selects uniformly among the eligible candidates other than `but`.
fn at_random(random: u64, but: Option<usize>, candidates: &impl Candidates) -> Option<usize> {
    let count = candidates.count();
    let may = |index: &usize| Some(*index) != but && candidates.is_eligible(*index);

    // Unless most candidates are ineligible, a few draws spare the count.
    let draws = std::iter::successors(Some(random), |random| Some(mix(!random)));
    let draws = draws.take(DRAWS_MAX.min(count));
    if let Some(drawn) = draws.map(|random| random::below(random, count)).find(may) {
        return Some(drawn);
    }

    let eligible = (0..count).filter(may).count();
    let place = within(mix(random), eligible)?;

    // Another thread may have ejected a candidate since the count.
    let chosen = (0..count).filter(may).nth(place);
    chosen.or_else(|| (0..count).find(may))
}

/// `random` as a number below `count`.
fn within(random: u64, count: usize) -> Option<usize> {
    (count > 0).then(|| random::below(random, count))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Clone, Copy)]
    struct Worker {
        identity: u64,
        mixed_identity: u64,
        eligible: bool,
        outstanding: usize,
        latency: Option<f64>,
    }

    impl Worker {
        fn idle(identity: u64) -> Self {
            Self {
                identity,
                mixed_identity: mix(identity),
                eligible: true,
                outstanding: 0,
                latency: None,
            }
        }
    }

    impl Candidates for Vec<Worker> {
        fn count(&self) -> usize {
            self.len()
        }
        fn is_eligible(&self, index: usize) -> bool {
            self[index].eligible
        }
        fn mixed_identities_from(&self, index: usize) -> &[u64] {
            std::slice::from_ref(&self[index].mixed_identity)
        }
        fn outstanding(&self, index: usize) -> usize {
            self[index].outstanding
        }
        fn first_below(&self, mut range: Range<usize>, outstanding: usize) -> Option<usize> {
            range.find(|&index| self[index].outstanding < outstanding)
        }
        fn latency(&self, index: usize) -> Option<f64> {
            self[index].latency
        }
    }

    const P2C: Routing = Routing::PowerOfTwo(PeakEwma {
        decay: Duration::from_secs(10),
    });
    const ALL: [Routing; 4] = [
        Routing::RoundRobin,
        Routing::LeastLoaded,
        P2C,
        Routing::Rendezvous,
    ];

    fn idle(count: u64) -> Vec<Worker> {
        (0..count).map(Worker::idle).collect()
    }

    fn draw(turn: usize) -> Draw {
        Draw {
            turn,
            random: mix(turn as u64),
            key: None,
        }
    }

    fn keyed(key: u64) -> Draw {
        Draw {
            key: Some(key),
            ..draw(0)
        }
    }

    /// How many of `draws` choices each worker gets.
    fn shares(routing: Routing, workers: &Vec<Worker>, draws: usize) -> Vec<usize> {
        let mut shares = vec![0; workers.len()];
        for turn in 0..draws {
            shares[choose(routing, draw(turn), workers).expect("somebody is eligible")] += 1;
        }
        shares
    }

    fn is_about(share: usize, expected: usize) -> bool {
        share * 10 > expected * 9 && share * 10 < expected * 11
    }

    #[test]
    fn every_policy_spreads_messages_evenly_over_equal_workers() {
        for routing in ALL {
            for share in shares(routing, &idle(5), 10_000) {
                assert!(is_about(share, 2000), "{routing:?}: {share}");
            }
        }
        assert_eq!(shares(Routing::RoundRobin, &idle(4), 100), [25; 4]);
        assert_eq!(shares(Routing::LeastLoaded, &idle(4), 100), [25; 4]);
    }

    #[test]
    fn share_of_an_ineligible_worker_is_spread_evenly() {
        for routing in ALL {
            let mut workers = idle(5);
            workers[2].eligible = false;
            let shares = shares(routing, &workers, 10_000);
            assert_eq!(shares[2], 0, "{routing:?}");
            for index in [0, 1, 3, 4] {
                assert!(is_about(shares[index], 2500), "{routing:?}: {shares:?}");
            }
        }
    }

    #[test]
    fn only_eligible_workers_are_chosen() {
        for routing in ALL {
            let mut workers = idle(3);
            for worker in &mut workers {
                worker.eligible = false;
            }
            assert_eq!(choose(routing, draw(1), &workers), None, "{routing:?}");
            assert_eq!(choose(routing, keyed(1), &workers), None, "{routing:?}");
            assert_eq!(choose(routing, draw(1), &Vec::new()), None, "{routing:?}");
            workers[1].eligible = true;
            for turn in 0..100 {
                assert_eq!(choose(routing, draw(turn), &workers), Some(1));
            }
        }
    }

    #[test]
    fn least_loaded_chooses_eligible_worker_with_lowest_load() {
        let mut workers = idle(4);
        for (worker, outstanding) in workers.iter_mut().zip([3, 1, 2, 0]) {
            worker.outstanding = outstanding;
        }
        workers[3].eligible = false;
        for turn in 0..8 {
            assert_eq!(choose(Routing::LeastLoaded, draw(turn), &workers), Some(1));
        }
    }

    #[test]
    fn choices_equal_those_of_a_comparison_of_all_workers() {
        for seed in 0..2000 {
            let mut random = random::Random::new(seed);
            let count = 1 + random.below(200);
            let eligible_share = random.unit();
            let lowest = random.below(3);
            let worker = |_| Worker {
                eligible: random.chance(eligible_share),
                outstanding: lowest + random.below(count),
                ..Worker::idle(random.up_to(2 * count as u64))
            };
            let workers: Vec<_> = (0..count).map(worker).collect();
            let is_eligible = |index: &usize| workers[*index].eligible;

            // This formula must never change, or two releases would disagree on the owner of a key.
            let hash = |index: &usize| mix(seed ^ mix(workers[*index].identity));
            let owner = (0..count).filter(is_eligible).max_by_key(hash);
            assert_eq!(choose(P2C, keyed(seed), &workers), owner, "seed {seed}");

            let draw = draw(seed as usize);
            let least_loaded = at_turn(draw, &workers).and_then(|first| {
                let in_turn = (first..count).chain(0..first).filter(is_eligible);
                in_turn.min_by_key(|&index| workers[index].outstanding)
            });
            let chosen = choose(Routing::LeastLoaded, draw, &workers);
            assert_eq!(chosen, least_loaded, "seed {seed}");
        }
    }

    #[test]
    fn scan_finds_the_first_hash_that_reaches_the_floor() {
        let mixed_identities = Vec::from_iter((0..150).map(mix));
        for key in 0..2000 {
            let hashes = mixed_identities.iter().map(|mixed| mix(key ^ mixed));
            let (position, highest) = hashes.enumerate().max_by_key(|(_, hash)| *hash).unwrap();
            let scan = |floor| first_near_floor(floor, key, &mixed_identities);
            assert_eq!(scan(highest), Some(position));
            assert_eq!(scan(highest + (1 << 33)), None);
            assert_eq!(scan(0), Some(0));
        }
    }

    #[test]
    fn the_power_of_two_avoids_the_slow_and_the_busy() {
        let mut workers = idle(4);
        for worker in &mut workers {
            worker.latency = Some(1e6);
        }
        workers[0].latency = Some(1e8);
        // The slow worker loses every comparison.
        assert_eq!(shares(P2C, &workers, 10_000)[0], 0);
        // It wins once the others have more than a hundred times its load.
        for worker in &mut workers[1..] {
            worker.outstanding = 200;
        }
        let slow = shares(P2C, &workers, 10_000)[0];
        assert!(is_about(slow, 5000), "it is drawn half the time: {slow}");
    }

    #[test]
    fn worker_without_a_reply_gets_one_request_at_a_time() {
        let mut workers = idle(2);
        workers[0].latency = Some(1e9);
        for (outstanding, expected) in [(0, 1), (1, 0)] {
            workers[1].outstanding = outstanding;
            for turn in 0..100 {
                assert_eq!(choose(P2C, draw(turn), &workers), Some(expected));
            }
        }
    }

    #[test]
    fn a_key_goes_to_the_same_worker_in_whatever_order_they_are_listed() {
        let workers = idle(7);
        let reversed: Vec<_> = workers.iter().rev().copied().collect();
        for key in 0..1000 {
            let one = choose(Routing::RoundRobin, keyed(key), &workers).expect("seven are");
            let other = choose(P2C, keyed(key), &reversed).expect("seven are");
            assert_eq!(workers[one].identity, reversed[other].identity);
        }
    }

    #[test]
    fn only_the_keys_of_an_ineligible_worker_move() {
        const KEYS: u64 = 10_000;
        for count in 2..9 {
            let before = idle(count);
            for leaves in 0..count as usize {
                let mut after = before.clone();
                after[leaves].eligible = false;
                let mut inherited = vec![0; count as usize];
                for key in 0..KEYS {
                    let from = choose(Routing::Rendezvous, keyed(key), &before).expect("all are");
                    let to = choose(Routing::Rendezvous, keyed(key), &after).expect("some are");
                    assert_eq!(from != to, from == leaves, "key {key} of {count}");
                    inherited[to] += u64::from(from == leaves);
                }
                // The moved keys are spread over all remaining workers.
                let fair = KEYS / count / (count - 1);
                for (index, &keys) in inherited.iter().enumerate() {
                    let is_fair = keys * 10 > fair * 6 && keys * 10 < fair * 14;
                    assert!(index == leaves || is_fair, "{keys} of {fair}");
                }
            }
        }
    }
}
