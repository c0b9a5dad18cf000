//! Detection of a standing (congested) queue, from samples of its oldest message's waiting time.
//!
//! A queue is standing when its oldest message has exceeded the target at every check for a whole
//! interval, which is CoDel's criterion. It is also standing when one message has waited longer
//! than the target plus the interval, regardless of the number of checks. A slow handler leaves
//! such a queue behind, and its oldest message has exceeded the target throughout the interval. The
//! state ends when the oldest message has waited less than the target, or the queue is empty.

use std::time::{Duration, Instant};

/// Detects a congested queue: one whose oldest message stays above a target delay for an interval.
#[derive(Debug)]
pub struct Standing {
    target: Duration,
    interval: Duration,
    above_since: Option<Instant>,
    stands: bool,
}

impl Standing {
    /// Creates the detector of a queue that is not congested.
    pub fn new(target: Duration, interval: Duration) -> Self {
        Self {
            target,
            interval,
            above_since: None,
            stands: false,
        }
    }

    /// Returns whether the queue was congested at the last check.
    pub fn stands(&self) -> bool {
        self.stands
    }

    /// Records the waiting time of the oldest message. Pass `None` if the queue is empty.
    pub fn look(&mut self, now: Instant, oldest_waited: Option<Duration>) {
        match oldest_waited {
            Some(waited) if waited >= self.target => {
                let since = *self.above_since.get_or_insert(now);
                let for_an_interval = now.saturating_duration_since(since) >= self.interval;
                self.stands |= for_an_interval || waited >= self.target + self.interval;
            }
            _ => {
                self.above_since = None;
                self.stands = false;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TARGET: Duration = Duration::from_millis(5);
    const INTERVAL: Duration = Duration::from_millis(100);

    /// Checks at each `(time, oldest wait)` in milliseconds. Returns the times at which the queue
    /// is standing.
    fn stands_at(looks: impl IntoIterator<Item = (u64, Option<u64>)>) -> Vec<u64> {
        let begin = Instant::now();
        let mut standing = Standing::new(TARGET, INTERVAL);
        let mut stands = Vec::new();
        for (at_ms, waited_ms) in looks {
            let now = begin + Duration::from_millis(at_ms);
            standing.look(now, waited_ms.map(Duration::from_millis));
            if standing.stands() {
                stands.push(at_ms);
            }
        }
        stands
    }

    #[test]
    fn a_queue_stands_after_an_interval_above_the_target() {
        let above = (0..=120).map(|ms| (ms, Some(6)));
        assert_eq!(stands_at(above), (100..=120).collect::<Vec<_>>());
    }

    #[test]
    fn burst_cleared_within_the_interval_is_not_congestion() {
        let burst = (0..300).map(|ms| (ms, Some(if ms % 90 == 89 { 4 } else { 50 })));
        assert_eq!(stands_at(burst), [0_u64; 0]);
    }

    #[test]
    fn congestion_ends_below_target_or_when_queue_is_empty() {
        for end in [None, Some(4)] {
            let looks = (0..=100)
                .map(|ms| (ms, Some(6)))
                .chain([(101, end), (102, Some(6))]);
            assert_eq!(stands_at(looks), [100]);
        }
    }

    #[test]
    fn one_check_detects_congestion_after_a_slow_handler() {
        assert_eq!(stands_at([(0, Some(104))]), [0_u64; 0]);
        assert_eq!(stands_at([(0, Some(105)), (1, Some(50))]), [0, 1]);
    }
}
