//! The timeout of one suspicion. It starts long, and each independent confirmation shortens it
//! (Lifeguard, section IV-B).
//!
//! With C confirmations of the K that are wanted, it ends at
//! `max(least, most - (most - least) * ln(C + 1) / ln(K + 1))` after its start.

use std::time::Duration;

use super::identity::NodeName;

#[derive(Clone, Debug)]
pub(super) struct Suspicion {
    started: Duration,
    least: Duration,
    most: Duration,
    confirmations_wanted: usize,
    /// The deadline, unless further confirmations arrive.
    ends_at: Duration,
    /// The first accuser and the confirming members, at most `confirmations_wanted + 1` in total.
    accusers: Vec<NodeName>,
}

impl Suspicion {
    pub(super) fn new(
        started: Duration,
        bounds: (Duration, Duration),
        confirmations_wanted: usize,
        accuser: NodeName,
    ) -> Self {
        let (least, most) = bounds;
        let accusers = vec![accuser];
        let mut suspicion = Self {
            started,
            least,
            most,
            confirmations_wanted,
            ends_at: started,
            accusers,
        };
        suspicion.ends_at = suspicion.end_by_formula();
        suspicion
    }

    /// Counts an accuser. Returns `true` if it is new and still needed, and so worth gossiping.
    pub(super) fn confirm(&mut self, now: Duration, accuser: &NodeName) -> bool {
        let news =
            self.accusers.len() <= self.confirmations_wanted && !self.accusers.contains(accuser);
        if news {
            self.accusers.push(accuser.clone());
            // A late confirmation may move the deadline into the past. Clamp it to now, so that the
            // timer does not appear to fire late.
            self.ends_at = self.end_by_formula().min(self.ends_at).max(now);
        }
        news
    }

    /// Reduces the timeout to its minimum, because another member's suspicion has timed out.
    pub(super) fn hasten(&mut self, now: Duration) {
        self.ends_at = self.ends_at.min(self.started + self.least).max(now);
    }

    /// Returns whether the minimum timeout has passed.
    pub(super) fn is_ripe(&self, now: Duration) -> bool {
        now >= self.started + self.least
    }

    /// Returns whether `accuser` is the only accuser.
    pub(super) fn is_only_by(&self, accuser: &NodeName) -> bool {
        matches!(&self.accusers[..], [only] if only == accuser)
    }

    pub(super) fn ends_at(&self) -> Duration {
        self.ends_at
    }

    fn end_by_formula(&self) -> Duration {
        if self.confirmations_wanted == 0 {
            return self.started + self.least;
        }
        let confirmed = self.accusers.len() as f64; // C + 1, including the first accuser.
        let share = confirmed.ln() / ((self.confirmations_wanted + 1) as f64).ln();
        let shortened = self
            .most
            .saturating_sub((self.most - self.least).mul_f64(share));
        self.started + shortened.max(self.least)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn who(index: usize) -> NodeName {
        NodeName::new(&format!("n{index}")).unwrap()
    }

    #[test]
    fn each_confirmation_shortens_the_suspicion() {
        let second = Duration::from_secs(1);
        let mut suspicion = Suspicion::new(second, (second * 10, second * 60), 3, who(0));
        let mut check = |accuser, news, deadline_s: f64| {
            assert_eq!(
                suspicion.confirm(second, &who(accuser)),
                news,
                "accuser {accuser}"
            );
            let deadline = suspicion.ends_at().as_secs_f64();
            assert!(
                (deadline - deadline_s).abs() < 0.01,
                "deadline {deadline} after accuser {accuser}"
            );
        };
        check(0, false, 61.0);
        check(1, true, 36.0);
        check(1, false, 36.0);
        check(2, true, 21.38);
        check(3, true, 11.0);
        check(4, false, 11.0);
    }

    #[test]
    fn late_confirmation_does_not_move_the_deadline_into_the_past() {
        let second = Duration::from_secs(1);
        let mut suspicion = Suspicion::new(Duration::ZERO, (second * 10, second * 60), 3, who(0));
        assert!(suspicion.confirm(second * 50, &who(1)));
        assert_eq!(suspicion.ends_at(), second * 50);
    }

    #[test]
    fn confirmation_does_not_extend_a_hastened_suspicion() {
        let second = Duration::from_secs(1);
        let mut suspicion = Suspicion::new(Duration::ZERO, (second * 10, second * 60), 3, who(0));
        suspicion.hasten(second);
        assert!(suspicion.confirm(second * 2, &who(1)));
        assert_eq!(suspicion.ends_at(), second * 10);
    }

    #[test]
    fn timeout_is_minimal_if_no_confirmations_are_wanted() {
        let suspicion = Suspicion::new(
            Duration::ZERO,
            (Duration::from_secs(4), Duration::from_secs(24)),
            0,
            who(0),
        );
        assert_eq!(suspicion.ends_at(), Duration::from_secs(4));
    }
}
