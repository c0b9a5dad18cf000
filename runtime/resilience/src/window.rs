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
    newest_ends: Option<Instant>,
    /// The sums of the other buckets.
    older: [u64; FIELDS],
}

impl<const FIELDS: usize> Window<FIELDS> {
    /// `length` must be at least 10 ns, which is 1 ns per bucket. The builders require much more.
    pub(crate) fn new(length: Duration) -> Self {
        Self {
            bucket: (length / BUCKETS as u32).max(Duration::from_nanos(1)),
            buckets: [[0; FIELDS]; BUCKETS],
            newest: 0,
            newest_ends: None,
            older: [0; FIELDS],
        }
    }

    /// Adds `amount` to one counter at `now`.
    #[inline]
    pub(crate) fn add(&mut self, field: usize, amount: u64, now: Instant) {
        self.advance(now);
        let count = &mut self.buckets[self.newest][field];
        *count = count.saturating_add(amount);
    }

    /// Subtracts 1 that was added at `counted`, unless that count has already expired.
    pub(crate) fn take_back(&mut self, field: usize, counted: Instant) {
        let Some(ends) = self.newest_ends else {
            return;
        };
        let before_newest = (ends - self.bucket).saturating_duration_since(counted);
        let steps = before_newest.as_nanos().div_ceil(self.bucket.as_nanos());
        if steps < BUCKETS as u128 {
            let index = (self.newest + BUCKETS - steps as usize) % BUCKETS;
            let count = &mut self.buckets[index][field];
            *count = count.saturating_sub(1);
            self.sum_older();
        }
    }

    /// Returns the sum of each counter over the window that ends at `now`.
    #[inline]
    pub(crate) fn sums(&mut self, now: Instant) -> [u64; FIELDS] {
        self.advance(now);
        let newest = &self.buckets[self.newest];
        std::array::from_fn(|field| self.older[field].saturating_add(newest[field]))
    }

    /// Clears the buckets that have expired at `now`. A `now` in the past changes nothing.
    #[inline]
    fn advance(&mut self, now: Instant) {
        match self.newest_ends {
            Some(ends) if now < ends => {}
            Some(ends) => self.begin_bucket(now - ends, now),
            None => self.newest_ends = Some(now + self.bucket),
        }
    }

    /// Begins the bucket that contains `now`, which is `overdue` after the end of the newest one.
    #[cold]
    fn begin_bucket(&mut self, overdue: Duration, now: Instant) {
        let steps = 1 + overdue.as_nanos() / self.bucket.as_nanos();
        for _ in 0..steps.min(BUCKETS as u128) {
            self.newest = (self.newest + 1) % BUCKETS;
            self.buckets[self.newest] = [0; FIELDS];
        }
        self.sum_older();

        let into_newest = Duration::from_nanos_u128(overdue.as_nanos() % self.bucket.as_nanos());
        self.newest_ends = Some(now + self.bucket.saturating_sub(into_newest));
    }

    fn sum_older(&mut self) {
        self.older = [0; FIELDS];
        for age in 1..BUCKETS {
            let bucket = &self.buckets[(self.newest + age) % BUCKETS];
            for (sum, count) in self.older.iter_mut().zip(bucket) {
                *sum = sum.saturating_add(*count);
            }
        }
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
