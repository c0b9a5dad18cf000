//! CoDel's control law as a sans-I/O state machine. It decides from a message's waiting time
//! whether to serve or shed it.
//!
//! It follows RFC 8289, section 5 (Nichols and Jacobson), including the names, with these
//! differences:
//!
//! * Each call judges one message, so the RFC's loop becomes one call per message.
//! * "Less than a packet is queued" becomes "this is the last message".
//! * A message that ends the dropping state does so immediately, even directly after the first
//!   drop.

use std::time::{Duration, Instant};

/// The decision for a dequeued message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Serve,
    Shed,
}

/// See the [module](self).
#[derive(Debug)]
pub(super) struct Codel {
    target: Duration,
    interval: Duration,
    /// When the waiting time will have exceeded the target for a whole interval. `None` while it is
    /// below the target.
    first_above: Option<Instant>,
    dropping: bool,
    /// When the next one is shed, while dropping.
    drop_next: Option<Instant>,
    /// How many were shed since dropping began.
    count: u32,
    /// The value of `count` when the dropping state was last entered.
    last_count: u32,
}

/// If dropping restarts within this many intervals, it resumes at its previous rate.
const REMEMBERED_INTERVALS: u32 = 16;

impl Codel {
    pub(super) fn new(target: Duration, interval: Duration) -> Self {
        Self {
            target,
            interval,
            first_above: None,
            dropping: false,
            drop_next: None,
            count: 0,
            last_count: 0,
        }
    }

    /// Judges the message at the head, which has waited for `sojourn`.
    pub(super) fn judge(&mut self, now: Instant, sojourn: Duration, is_last: bool) -> Action {
        let ok_to_drop = self.track_sojourn(now, sojourn, is_last);
        match (self.dropping, ok_to_drop) {
            (false, false) => Action::Serve,
            (true, false) => {
                self.dropping = false;
                Action::Serve
            }
            (true, true) => match self.drop_next {
                Some(at) if now < at => Action::Serve,
                last => {
                    self.count = self.count.saturating_add(1);
                    self.drop_next = Some(self.control_law(last.unwrap_or(now)));
                    Action::Shed
                }
            },
            (false, true) => {
                self.begin_dropping(now);
                Action::Shed
            }
        }
    }

    /// Records a message's sojourn time. Returns whether every message has exceeded the target for
    /// a whole interval.
    fn track_sojourn(&mut self, now: Instant, sojourn: Duration, is_last: bool) -> bool {
        if sojourn < self.target || is_last {
            self.first_above = None;
            return false;
        }
        now >= *self.first_above.get_or_insert(now + self.interval)
    }

    fn begin_dropping(&mut self, now: Instant) {
        self.dropping = true;
        let delta = self.count - self.last_count;
        let recently = self.drop_next.is_some_and(|at| {
            now.saturating_duration_since(at) < self.interval * REMEMBERED_INTERVALS
        });
        self.count = if delta > 1 && recently { delta } else { 1 };
        self.last_count = self.count;
        self.drop_next = Some(self.control_law(now));
    }

    fn control_law(&self, from: Instant) -> Instant {
        from + self.interval.div_f64(f64::from(self.count.max(1)).sqrt())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TARGET: Duration = Duration::from_millis(5);
    const INTERVAL: Duration = Duration::from_millis(100);

    /// Judges one message with this waiting time per millisecond. Returns the times at which
    /// messages are shed, in milliseconds since `begin`.
    fn shed_at(
        codel: &mut Codel,
        begin: Instant,
        over_ms: std::ops::Range<u64>,
        sojourn: Duration,
    ) -> Vec<u64> {
        over_ms
            .filter(|&ms| {
                let now = begin + Duration::from_millis(ms);
                codel.judge(now, sojourn, false) == Action::Shed
            })
            .collect()
    }

    #[test]
    fn sheds_only_after_target_is_exceeded_for_an_interval() {
        let begin = Instant::now();
        let mut codel = Codel::new(TARGET, INTERVAL);
        assert_eq!(shed_at(&mut codel, begin, 0..100, 2 * TARGET), [0_u64; 0]);
        assert_eq!(
            shed_at(&mut codel, begin, 100..101, TARGET / 2),
            [0_u64; 0],
            "one that was fast enough"
        );
        assert_eq!(shed_at(&mut codel, begin, 101..201, 2 * TARGET), [0_u64; 0]);
        assert_eq!(shed_at(&mut codel, begin, 201..202, 2 * TARGET), [201]);
    }

    #[test]
    fn the_distance_between_drops_shrinks_with_the_square_root_of_their_number() {
        let begin = Instant::now();
        let mut codel = Codel::new(TARGET, INTERVAL);
        let shed = shed_at(&mut codel, begin, 0..1000, 2 * TARGET);
        // 100, then + 100/sqrt(1), 100/sqrt(2), 100/sqrt(3), ...
        assert_eq!(shed[..6], [100, 200, 271, 329, 379, 424]);
    }

    #[test]
    fn dropping_resumes_at_previous_rate_after_short_recovery() {
        let begin = Instant::now();
        let mut codel = Codel::new(TARGET, INTERVAL);
        let before = shed_at(&mut codel, begin, 0..2000, 2 * TARGET).len() as u32;
        assert_eq!(codel.count, before);
        assert_eq!(
            shed_at(&mut codel, begin, 2000..2010, Duration::ZERO),
            [0_u64; 0]
        );
        let again = shed_at(&mut codel, begin, 2010..2200, 2 * TARGET);
        assert_eq!(again[0], 2110);
        assert_eq!(
            codel.last_count,
            before - 1,
            "it goes on at the rate of before"
        );
        assert!(again.len() > 2, "{again:?}");
    }

    #[test]
    fn drop_rate_is_reset_after_long_recovery() {
        let begin = Instant::now();
        let mut codel = Codel::new(TARGET, INTERVAL);
        shed_at(&mut codel, begin, 0..2000, 2 * TARGET);
        shed_at(&mut codel, begin, 2000..2001, Duration::ZERO);
        shed_at(&mut codel, begin, 4000..4101, 2 * TARGET);
        assert_eq!(codel.count, 1);
    }

    #[test]
    fn the_last_message_is_never_shed() {
        let begin = Instant::now();
        let mut codel = Codel::new(TARGET, INTERVAL);
        for second in 0..100 {
            let now = begin + Duration::from_secs(second);
            assert_eq!(codel.judge(now, INTERVAL * 10, true), Action::Serve);
        }
    }
}
