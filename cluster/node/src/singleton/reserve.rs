//! [`Reserve`]: when a member asks for the lease of an exclusive singleton although older ones are there. Pure: `now` comes in.
//!
//! The oldest member asks for it all the time, and nearly always has it. If it can't reach whoever grants leases while others can, the lease is free, and one
//! of those gets it. They find out by asking, each once in a while: nobody has to say, or to notice, that it can't. As long as the lease is held,
//! asking for it changes nothing. The more there are before a member, the rarer it asks, so that all of a large cluster together ask little.

use std::time::Duration;

use super::machine::SingletonConfig;

/// When one member asks out of turn.
#[derive(Debug)]
pub(super) struct Reserve {
    /// The oldest member begins within this time, if it can, whatever happened to the one before.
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

    /// Whether to ask now, once. `elders` is how many older members could do the work; `None`: this one can't, or does it.
    pub(super) fn observe(&mut self, now: Duration, elders: Option<usize>) -> bool {
        let Some(elders) = elders.filter(|elders| *elders > 0) else {
            (self.waits_since, self.due) = (None, None);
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

    /// When to [`observe`](Self::observe) again though nothing has changed.
    pub(super) fn poll_timeout(&self) -> Option<Duration> {
        self.due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const S: Duration = Duration::from_secs(1);

    fn reserve(margin: Duration) -> Reserve {
        // Ten seconds for each that is older.
        Reserve::new(&SingletonConfig::new(margin), S * 4)
    }

    #[test]
    fn a_member_asks_out_of_turn_the_rarer_the_more_are_before_it() {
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
    fn it_asks_sooner_when_an_elder_is_gone_and_begins_to_wait_anew_after_its_turn() {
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
    fn with_an_endless_margin_nobody_asks_out_of_turn() {
        let mut reserve = reserve(Duration::MAX);
        assert!(!reserve.observe(S, Some(1)));
        assert!(!reserve.observe(Duration::MAX - S, Some(1)));
    }
}
