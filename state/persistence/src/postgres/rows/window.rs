//! [`Window`]: decides when the waiting commits of a process become a statement. Sans-I/O.
//!
//! If no statement is in flight, a commit never waits. If every free slot were used at once too,
//! most statements would have one commit. So a further statement starts only when waiting would not
//! make it larger: when as many commits have arrived as the last two statements have completed. The
//! callers of those commits are then back. A full batch also starts a statement, and no commit
//! waits for one that is overdue.

use std::collections::VecDeque;

/// The most commits in a statement, and the size at which it takes no further one.
const COMMITS_MAX: usize = 256;
const BYTES_MAX: usize = 4 << 20;
/// A statement with this many commits or bytes gains little from more.
const FULL_COMMITS: usize = 64;
const FULL_BYTES: usize = 512 << 10;

/// Only commits with equal keys `K` share a statement. Each store has at most one commit here.
pub(super) struct Window<K, T> {
    slots: usize,
    in_flight: usize,
    /// How many of those take so long that their end is not worth waiting for.
    pub(super) overdue: usize,
    waiting: VecDeque<(K, usize, T)>,
    bytes: usize,
    /// For the last two statements, the older first: how many commits no new one has followed yet.
    expected: [usize; 2],
}

impl<K: Clone + PartialEq, T> Window<K, T> {
    /// Creates a window for up to `slots` statements in flight.
    pub(super) fn new(slots: usize) -> Self {
        Self {
            slots,
            in_flight: 0,
            overdue: 0,
            waiting: VecDeque::new(),
            bytes: 0,
            expected: [0; 2],
        }
    }

    pub(super) fn push(&mut self, key: K, bytes: usize, commit: T) {
        if let Some(expected) = self.expected.iter_mut().find(|count| **count > 0) {
            *expected -= 1;
        }
        self.bytes += bytes;
        self.waiting.push_back((key, bytes, commit));
    }

    /// Returns whether [`start`](Self::start) would return a statement.
    pub(super) fn is_due(&self) -> bool {
        let is_full = self.waiting.len() >= FULL_COMMITS || self.bytes >= FULL_BYTES;
        !self.waiting.is_empty()
            && self.in_flight < self.slots
            && (self.in_flight == self.overdue || self.expected == [0; 2] || is_full)
    }

    /// Returns the next statement, which has the oldest commit.
    pub(super) fn start(&mut self) -> Option<(K, Vec<T>)> {
        let (first, ..) = self.waiting.front().filter(|_| self.is_due())?;
        let first = first.clone();
        let mut commits = Vec::with_capacity(self.waiting.len().min(COMMITS_MAX));
        let mut size = 0;
        for _ in 0..self.waiting.len() {
            let (key, bytes, commit) = self.waiting.pop_front()?;
            if key == first && commits.len() < COMMITS_MAX && size < BYTES_MAX {
                size += bytes;
                commits.push(commit);
            } else {
                self.waiting.push_back((key, bytes, commit));
            }
        }
        self.bytes -= size;
        self.in_flight += 1;
        Some((first, commits))
    }

    /// Records the end of a statement with this many commits, before their writers learn of it.
    pub(super) fn finish(&mut self, commits: usize) {
        self.in_flight -= 1;
        self.expected = [self.expected[1], commits];
    }
}

#[cfg(test)]
mod tests {
    use treewarden_test_support::seeds::Random;

    use super::*;

    const ROUND_TRIP: u64 = 2000;

    /// Runs callers that commit again 100 to 400 µs after each reply, against a database that adds
    /// up to 200 µs to a round trip. Returns the round trips of a call, and the calls in a statement.
    fn run(seed: u64, callers: usize, slots: usize) -> (f64, f64) {
        let mut random = Random::new(seed);
        let mut window = Window::new(slots);
        let mut arrivals: Vec<u64> = (0..callers).map(|_| random.below(ROUND_TRIP)).collect();
        let mut replies: Vec<(u64, usize)> = Vec::new();
        let mut calls = 0;
        let mut statements = 0;
        let mut now = 0;
        while calls < 100 * callers {
            now += 20;
            for (_, commits) in replies.extract_if(.., |(at, _)| *at <= now) {
                window.finish(commits);
                calls += commits;
                statements += 1;
                arrivals.extend((0..commits).map(|_| now + 100 + random.below(300)));
            }
            for _ in arrivals.extract_if(.., |at| *at <= now) {
                window.push((), 100, ());
            }
            while let Some(((), commits)) = window.start() {
                replies.push((now + ROUND_TRIP + random.below(200), commits.len()));
            }
        }
        let round_trips = (now * callers as u64) as f64 / (ROUND_TRIP * calls as u64) as f64;
        (round_trips, calls as f64 / f64::from(statements))
    }

    #[test]
    fn call_takes_little_more_than_one_round_trip_and_batches_stay_large() {
        for seed in 0..5 {
            for (callers, slots) in [(2, 2), (8, 2), (8, 4), (64, 2), (64, 4)] {
                let (round_trips, batch) = run(seed, callers, slots);
                assert!(
                    round_trips < 1.5 && batch >= callers as f64 / 4.0,
                    "seed {seed}, {callers} callers, {slots} slots: {round_trips}, {batch}"
                );
            }
            assert!(run(seed, 8, 1).0 > 2.0, "seed {seed}");
        }
    }

    #[test]
    fn each_commit_is_sent_once_in_order_and_within_the_bounds() {
        for seed in 0..100 {
            let mut random = Random::new(seed);
            let slots = 1 + seed as usize % 4;
            let mut window = Window::new(slots);
            let mut unsent = Vec::new();
            let mut in_flight = Vec::new();
            let mut steps = 0;
            while steps < 60 || !in_flight.is_empty() {
                steps += 1;
                if steps < 60 && random.below(2) == 0 {
                    for nth in 0..[1, 3, 400][random.below(3) as usize] {
                        let key = random.below(8) / 7;
                        let bytes = if random.below(50) == 0 { 3 << 20 } else { 100 };
                        window.push(key, bytes, (key, bytes, steps, nth));
                        unsent.push((key, bytes, steps, nth));
                    }
                } else if !in_flight.is_empty() {
                    let index = random.below(in_flight.len() as u64) as usize;
                    window.finish(in_flight.remove(index));
                }
                while let Some((key, commits)) = window.start() {
                    assert_eq!(commits[0], unsent[0], "seed {seed}");
                    let oldest = unsent.extract_if(.., |commit| commit.0 == key);
                    assert!(oldest.take(commits.len()).eq(commits.iter().copied()));
                    let sizes = commits.iter().rev().skip(1).map(|commit| commit.1);
                    assert!(commits.len() <= COMMITS_MAX && sizes.sum::<usize>() < BYTES_MAX);
                    in_flight.push(commits.len());
                }
                assert!(in_flight.len() <= slots, "seed {seed}");
                assert!(unsent.is_empty() || !in_flight.is_empty(), "seed {seed}");
            }
        }
    }
}
