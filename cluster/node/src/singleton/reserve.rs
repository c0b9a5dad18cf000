//! [`Reserve`], a sans-I/O timer that decides when a member requests the lease of an exclusive
//! singleton although older members exist.
//!
//! The oldest member requests the lease continuously, and nearly always holds it. If it cannot
//! reach the lease provider while other members can, the lease becomes free, and one of them
//! acquires it. Each member simply requests the lease occasionally, so the failure does not have to
//! be reported or detected. A request has no effect while the lease is held. The interval grows
//! with the number of older members, so that even a large cluster sends few requests.

use std::time::Duration;

use super::config::SingletonConfig;

/// The schedule of one member's requests out of turn.
#[derive(Debug)]
pub(super) struct Reserve {
    /// The time within which the oldest member starts if it can, however the previous holder ended.
    patience: Duration,
    waits_since: Option<Duration>,
    due: Option<Duration>,
}

impl Reserve {
    pub(super) fn new(config: &SingletonConfig, ttl: Duration) -> Self {
        let patience = config.margin.saturating_add(config.settling);
        Self {
            patience: patience.saturating_add(ttl * 2),
            waits_since: None,
            due: None,
        }
    }

    /// Returns whether to send one request now. `elders` is the number of older candidates, or
    /// `None` if this member cannot run the singleton or already runs it.
    pub(super) fn observe(&mut self, now: Duration, elders: Option<usize>) -> bool {
        let Some(elders) = elders.filter(|elders| *elders > 0) else {
            self.waits_since = None;
            self.due = None;
            return false;
        };
        let since = *self.waits_since.get_or_insert(now);
        let elders = u32::try_from(elders).unwrap_or(u32::MAX);
        let due = since.saturating_add(self.patience.saturating_mul(elders));
        let is_due = due <= now;
        if is_due {
            self.waits_since = Some(now);
        }
        self.due = (!is_due).then_some(due);
        is_due
    }

    /// Returns when to call [`observe`](Self::observe) again if nothing changes.
    pub(super) fn poll_timeout(&self) -> Option<Duration> {
        self.due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const S: Duration = Duration::from_secs(1);

    fn reserve(margin: Duration) -> Reserve {
        // This gives ten seconds for each older member.
        Reserve::new(&SingletonConfig::new(margin), S * 4)
    }

    #[test]
    fn request_interval_grows_with_the_number_of_older_members() {
        for elders in [1, 3] {
            let mut reserve = reserve(S);
            let asked: Vec<u32> = (0..=60)
                .filter(|at| reserve.observe(S * *at, Some(elders)))
                .collect();
            let expected: &[u32] = match elders {
                1 => &[10, 20, 30, 40, 50, 60],
                _ => &[30, 60],
            };
            assert_eq!(asked, expected, "{elders}");
        }
    }

    #[test]
    fn wait_shrinks_with_fewer_elders_and_resets_after_own_turn() {
        let mut reserve = reserve(S);
        assert!(!reserve.observe(S, Some(2)));
        assert_eq!(reserve.poll_timeout(), Some(S * 21));
        assert!(!reserve.observe(S * 5, Some(1)));
        assert_eq!(reserve.poll_timeout(), Some(S * 11));
        for turn in [Some(0), None] {
            assert!(!reserve.observe(S * 6, turn), "it is its turn, or it works");
            assert_eq!(reserve.poll_timeout(), None);
        }
        assert!(!reserve.observe(S * 12, Some(1)));
        assert_eq!(reserve.poll_timeout(), Some(S * 22));
    }

    #[test]
    fn infinite_margin_disables_requests_out_of_turn() {
        let mut reserve = reserve(Duration::MAX);
        assert!(!reserve.observe(S, Some(1)));
        assert!(!reserve.observe(Duration::MAX - S, Some(1)));
    }
}
