//! Counters over a sliding time window, in buckets that expire one at a time.
//!
//! Buckets are aligned to the first `now`, so a count expires up to one bucket earlier than a full
//! window after it was made.

use std::time::{Duration, Instant};

const BUCKETS: usize = 10;

/// `FIELDS` counters over a sliding window.
#[derive(Debug)]
pub(crate) struct Window<const FIELDS: usize> {
    bucket: Duration,
    buckets: [[u64; FIELDS]; BUCKETS],
    newest: usize,
    /// `None` until the first count.
    newest_began: Option<Instant>,
}

impl<const FIELDS: usize> Window<FIELDS> {
    /// `length` must be at least 10 ns, which is 1 ns per bucket. The builders require much more.
    pub(crate) fn new(length: Duration) -> Self {
        Self {
            bucket: (length / BUCKETS as u32).max(Duration::from_nanos(1)),
            buckets: [[0; FIELDS]; BUCKETS],
            newest: 0,
            newest_began: None,
        }
    }

    /// Adds `amount` to one counter at `now`.
    pub(crate) fn add(&mut self, field: usize, amount: u64, now: Instant) {
        self.advance(now);
        let count = &mut self.buckets[self.newest][field];
        *count = count.saturating_add(amount);
    }

    /// Subtracts 1 that was added at `counted`, unless that count has already expired.
    pub(crate) fn take_back(&mut self, field: usize, counted: Instant) {
        let Some(began) = self.newest_began else {
            return;
        };
        let before_newest = began.saturating_duration_since(counted);
        let steps = before_newest.as_nanos().div_ceil(self.bucket.as_nanos());
        if steps < BUCKETS as u128 {
            let index = (self.newest + BUCKETS - steps as usize) % BUCKETS;
            let count = &mut self.buckets[index][field];
            *count = count.saturating_sub(1);
        }
    }

    /// Returns the sum of each counter over the window that ends at `now`.
    pub(crate) fn sums(&mut self, now: Instant) -> [u64; FIELDS] {
        self.advance(now);
        let mut sums = [0u64; FIELDS];
        for bucket in &self.buckets {
            for (sum, count) in sums.iter_mut().zip(bucket) {
                *sum = sum.saturating_add(*count);
            }
        }
        sums
    }

    /// Clears the buckets that have expired at `now`. A `now` in the past changes nothing.
    fn advance(&mut self, now: Instant) {
        let Some(began) = self.newest_began else {
            self.newest_began = Some(now);
            return;
        };
        let elapsed = now.saturating_duration_since(began);
        if elapsed < self.bucket {
            return;
        }
        let steps = elapsed.as_nanos() / self.bucket.as_nanos();
        for _ in 0..steps.min(BUCKETS as u128) {
            self.newest = (self.newest + 1) % BUCKETS;
            self.buckets[self.newest] = [0; FIELDS];
        }
        let into_newest_ns = elapsed.as_nanos() % self.bucket.as_nanos();
        let into_newest = Duration::from_nanos(u64::try_from(into_newest_ns).unwrap_or(0));
        self.newest_began = Some(began + elapsed.saturating_sub(into_newest));
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use super::*;
    use crate::testing::{for_seeds, ms};

    #[test]
    fn count_expires_in_the_last_tenth_of_the_window() {
        for_seeds(200, |random| {
            let epoch = Instant::now();
            let mut window = Window::<1>::new(ms(1000));
            let mut counted = VecDeque::new();
            let mut now_ms = 0;
            for _ in 0..300 {
                let most_ms = if random.chance(0.05) { 3000 } else { 60 };
                now_ms += random.below(most_ms);
                let amount = random.below(5);
                window.add(0, amount, epoch + ms(now_ms));
                counted.push_back((now_ms, amount));
                let within = |age_ms: u64| {
                    let counted = counted.iter().filter(|(at, _)| now_ms - at < age_ms);
                    counted.map(|(_, amount)| amount).sum::<u64>()
                };
                let [sum] = window.sums(epoch + ms(now_ms));
                assert!(
                    (within(900)..=within(1000)).contains(&sum),
                    "{sum} at {now_ms} ms"
                );
            }
        });
    }

    #[test]
    fn take_back_undoes_a_count() {
        for_seeds(200, |random| {
            let epoch = Instant::now();
            let mut window = Window::<1>::new(ms(1000));
            let mut without = Window::<1>::new(ms(1000));
            let mut now_ms = 0;
            let mut to_take_back = VecDeque::new();
            for _ in 0..300 {
                now_ms += random.below(100);
                let now = epoch + ms(now_ms);
                window.add(0, 1, now);
                if random.chance(0.5) {
                    to_take_back.push_back(now);
                    without.add(0, 0, now);
                } else {
                    without.add(0, 1, now);
                }
            }
            let now = epoch + ms(now_ms);
            to_take_back.iter().for_each(|at| window.take_back(0, *at));
            assert_eq!(window.sums(now), without.sums(now));
        });
    }

    #[test]
    fn a_clock_that_goes_back_counts_in_the_newest_bucket() {
        let epoch = Instant::now() + ms(10_000);
        let mut window = Window::<2>::new(ms(1000));
        window.add(0, 1, epoch);
        window.add(1, 2, epoch - ms(5000));
        assert_eq!(window.sums(epoch), [1, 2]);
        assert_eq!(window.sums(epoch + ms(1000)), [0, 0]);
    }
}
