//! [`LogLimit`], for log lines whose one cause can repeat thousands of times.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// The number of kinds that are counted in each period. A further kind replaces those that have
/// not repeated. If all have, it is always logged.
const KINDS_MAX: usize = 256;

/// Counts the lines of each kind in a period, which begins with the first of them. It needs no timer.
#[derive(Debug)]
pub struct LogLimit<K> {
    lines_max: u64,
    period: Duration,
    since: Option<Instant>,
    counts: BTreeMap<K, u64>,
}

impl<K: Ord> LogLimit<K> {
    /// Creates a limit of `lines_max` lines for each kind in each period.
    #[must_use]
    pub const fn new(lines_max: u64, period: Duration) -> Self {
        Self {
            lines_max,
            period,
            since: None,
            counts: BTreeMap::new(),
        }
    }

    /// Counts a line, and returns whether the caller should log it.
    pub fn admits(&mut self, kind: K, now: Instant) -> bool {
        self.count(kind, now) <= self.lines_max
    }

    /// Counts a line, and returns its number among those of its kind in this period, from 1.
    pub fn count(&mut self, kind: K, now: Instant) -> u64 {
        if self.has_expired(now) {
            self.end_period();
        }
        self.since.get_or_insert(now);
        if let Some(count) = self.counts.get_mut(&kind) {
            *count += 1;
            return *count;
        }

        if self.counts.len() == KINDS_MAX {
            self.counts.retain(|_, count| *count > 1);
        }
        if self.counts.len() < KINDS_MAX {
            self.counts.insert(kind, 1);
        }
        1
    }

    /// Returns whether the next line begins a new period.
    #[must_use]
    pub fn has_expired(&self, now: Instant) -> bool {
        self.since
            .is_some_and(|since| now.duration_since(since) >= self.period)
    }

    /// Ends the period, and returns how many lines of each kind it has omitted.
    pub fn end_period(&mut self) -> BTreeMap<K, u64> {
        self.since = None;
        let mut omitted = std::mem::take(&mut self.counts);
        omitted.retain(|_, count| {
            *count = count.saturating_sub(self.lines_max);
            *count > 0
        });
        omitted
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PERIOD: Duration = Duration::from_secs(10);

    #[test]
    fn each_kind_has_its_lines_in_each_period() {
        let mut limit = LogLimit::new(2, PERIOD);
        let start = Instant::now();
        let admitted = ["a", "a", "a", "b"].map(|kind| limit.admits(kind, start));
        assert_eq!(admitted, [true, true, false, true]);

        assert!(!limit.admits("a", start + PERIOD / 2));
        assert!(limit.admits("a", start + PERIOD));
    }

    #[test]
    fn end_of_a_period_returns_only_what_was_omitted() {
        let mut limit = LogLimit::new(2, PERIOD);
        for kind in ["a", "a", "a", "b", "b"] {
            limit.count(kind, Instant::now());
        }
        assert_eq!(limit.end_period(), [("a", 1)].into());
        assert_eq!(limit.end_period(), [].into());
    }

    #[test]
    fn many_kinds_do_not_displace_one_that_repeats() {
        let mut limit = LogLimit::new(1, PERIOD);
        let now = Instant::now();
        limit.count(0, now);
        for kind in 0..10 * KINDS_MAX {
            limit.count(kind, now);
        }
        assert_eq!(limit.count(0, now), 3);
        assert!(limit.counts.len() <= KINDS_MAX);
    }
}
