//! The sans-I/O state machine that decides how an entity recovers from a failure.

use std::collections::VecDeque;
use std::time::Duration;

use tokio::time::Instant;
use treewarden_runtime::ExitReason;

/// The pause after the first failed start. It doubles with each further one.
pub(crate) const FIRST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);
/// The longest pause during a storage outage, which bounds the delay after its end.
const OUTAGE_PAUSE: Duration = Duration::from_secs(1);
/// How often a start is retried during an outage before the waiting messages are rejected.
const OUTAGE_RETRIES: u32 = 5;

/// Returns whether an entity has failed only because its storage is full or unavailable.
pub(crate) fn is_outage(reason: &ExitReason) -> bool {
    match reason {
        #[cfg(feature = "persistence")]
        ExitReason::Failed(failure) if !failure.is_permanent() => {
            // `Error::source` is code of the user. Its entity's failure is reported in any case.
            let is_outage = || {
                failure
                    .chain()
                    .any(treewarden_persistence::Store::is_outage)
            };
            crate::contain::attempt(is_outage).unwrap_or(false)
        }
        _ => false,
    }
}

/// The number of failures allowed within a period. After one more, the entity is down for that
/// period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FailureLimit {
    pub(crate) failures: u32,
    pub(crate) within: Duration,
}

/// The reaction to a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Recovery {
    /// The next message activates the entity again.
    Restart,
    /// The start failed, and is retried after this pause. Messages wait in the meantime.
    RetryAfter(Duration),
    /// The entity rejects messages for this time.
    Down(Duration),
}

/// The recent failures of one entity.
#[derive(Debug, Default)]
pub(crate) struct Failures {
    at: VecDeque<Instant>,
    failed_starts: u32,
}

impl Failures {
    /// Records a failure. `is_permanent` means that a retry would fail in the same way.
    pub(crate) fn note(
        &mut self,
        now: Instant,
        limit: FailureLimit,
        was_starting: bool,
        is_permanent: bool,
    ) -> Recovery {
        self.forget(now, limit);
        self.at.push_back(now);
        if is_permanent || self.at.len() > limit.failures as usize {
            *self = Self::default();
            return Recovery::Down(limit.within);
        }
        if !was_starting {
            return Recovery::Restart;
        }
        Recovery::RetryAfter(self.next_pause().min(LONGEST_PAUSE))
    }

    /// Records a failure that a [storage outage](is_outage) has caused. It does not count toward
    /// the limit.
    pub(crate) fn note_outage(&mut self, was_starting: bool) -> Recovery {
        if !was_starting {
            return Recovery::Restart;
        }
        if self.failed_starts >= OUTAGE_RETRIES {
            self.failed_starts = 0;
            return Recovery::Down(OUTAGE_PAUSE);
        }
        Recovery::RetryAfter(self.next_pause().min(OUTAGE_PAUSE))
    }

    fn next_pause(&mut self) -> Duration {
        let doubled = FIRST_PAUSE.saturating_mul(1 << self.failed_starts.min(16));
        self.failed_starts += 1;
        doubled
    }

    /// Records a successful start.
    pub(crate) fn record_start(&mut self) {
        self.failed_starts = 0;
    }

    /// Returns whether there are no recent failures.
    pub(crate) fn is_empty(&self) -> bool {
        self.at.is_empty()
    }

    /// Forgets the failures that are older than the period.
    pub(crate) fn forget(&mut self, now: Instant, limit: FailureLimit) {
        while let Some(first) = self.at.front()
            && now.duration_since(*first) >= limit.within
        {
            self.at.pop_front();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: FailureLimit = FailureLimit {
        failures: 2,
        within: Duration::from_secs(10),
    };

    /// Returns the reactions to failures at these times, in seconds.
    fn verdicts(at: &[u64], was_starting: bool) -> Vec<Recovery> {
        let begun = Instant::now();
        let mut failures = Failures::default();
        at.iter()
            .map(|&at| {
                let now = begun + Duration::from_secs(at);
                failures.note(now, LIMIT, was_starting, false)
            })
            .collect()
    }

    #[test]
    fn exceeding_the_failure_limit_takes_the_entity_down() {
        use Recovery::{Down, Restart};
        let down = Down(LIMIT.within);
        assert_eq!(verdicts(&[0, 1, 9], false), [Restart, Restart, down]);
        assert_eq!(verdicts(&[0, 1, 10], false), [Restart; 3]);
        let after = verdicts(&[0, 1, 2, 12], false);
        assert_eq!(after[2..], [down, Restart], "it begins anew after that");
    }

    #[test]
    fn failed_starts_are_retried_with_backoff() {
        let pause = |millis| Recovery::RetryAfter(Duration::from_millis(millis));
        assert_eq!(
            verdicts(&[0, 5, 10], true),
            [pause(100), pause(200), pause(400)]
        );
    }

    #[test]
    fn permanent_failure_takes_the_entity_down_immediately() {
        let verdict = Failures::default().note(Instant::now(), LIMIT, true, true);
        assert_eq!(verdict, Recovery::Down(LIMIT.within));
    }
}
