//! Outlier ejection: temporarily excluding a worker that fails.
//!
//! This follows Envoy's outlier detection. A number of consecutive failures ejects a worker, each
//! ejection lasts longer, and only a share of all workers can be ejected. There are two
//! differences. The duration doubles, whereas Envoy adds the base time. The share is a strict
//! bound, whereas Envoy may always eject one worker.

use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::backoff;

/// The policy for temporarily ejecting workers that fail (outlier detection).
///
/// A failure is an ask through the router that ends with a timeout, a crash, a lost link or a
/// dropped reply, or a failure that is [reported](super::Router::report). An ask that is refused,
/// shed or expired does not count: that is overload, and fewer workers would make it worse.
///
/// An impatient caller cannot eject a worker. An ask does not count if its deadline had already
/// passed, or if the deadline of its request gave the worker less than 100 ms. To eject a worker for
/// a shorter time, give the ask a [timeout](super::RoutedAsk::timeout) of its own.
///
/// If all available workers are ejected for their failures, the router uses them nevertheless.
///
/// ```
/// use std::time::Duration;
/// use treewarden_runtime::Ejection;
///
/// let ejection = Ejection::after(5).lasting(Duration::from_secs(1), Duration::from_secs(60)).share_max(0.3);
/// # let _ = ejection;
/// ```
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Ejection {
    failures: u32,
    base: Duration,
    longest: Duration,
    share_max: f64,
}

impl Ejection {
    /// Creates a policy that ejects a worker after this many consecutive failures, at least one.
    ///
    /// The first ejection lasts ten seconds, and each further one twice as long, up to five
    /// minutes. At most half of the workers are ejected.
    #[must_use]
    pub fn after(failures: u32) -> Self {
        Self {
            failures: failures.max(1),
            base: Duration::from_secs(10),
            longest: Duration::from_secs(300),
            share_max: 0.5,
        }
    }

    /// Sets the length of the first ejection, and the maximum length. The length is reset when a
    /// worker succeeds after it has been back for as long as its last ejection.
    #[must_use]
    pub fn lasting(mut self, base: Duration, longest: Duration) -> Self {
        self.base = base;
        self.longest = longest.max(base);
        self
    }

    /// Sets the share of all workers, from 0 to 1, that may be ejected at a time, including manual
    /// ejections.
    ///
    /// The count is rounded down: at 0.5, one of two workers can be ejected, but a single worker
    /// cannot.
    #[must_use]
    pub fn share_max(mut self, share: f64) -> Self {
        self.share_max = share.clamp(0.0, 1.0);
        self
    }

    /// Returns whether another worker may be ejected when `ejected` of `workers` already are.
    #[must_use]
    pub fn has_room(&self, ejected: usize, workers: usize) -> bool {
        ((ejected + 1) as f64) <= workers as f64 * self.share_max
    }

    /// Returns the duration of ejection number `times`, counted from 1.
    fn length(&self, times: u32) -> Duration {
        backoff::grown(self.base, self.longest, 2.0, times)
    }
}

/// The number of answers without a report after which they all count as successes. Until then, each
/// message to the worker takes the lock of its health.
const UNJUDGED_MAX: u32 = 256;

/// How a router has learned of a failure.
#[derive(Clone, Copy, Debug)]
pub(super) enum Evidence {
    /// An ask through the router has failed.
    Observed,
    /// The caller has reported it.
    Reported,
}

/// The health of one worker, as a sans-I/O state machine over outcomes and `now`.
///
/// An answer can contain an error, which the caller reports afterwards. An answer therefore does not
/// end a run of failures at once. Answers and the reports that follow them form a batch, and the run
/// ends if a batch has more answers than reported failures.
#[derive(Debug, Default)]
pub struct Health {
    /// The consecutive failures, if every unjudged answer turns out to be a failure too.
    failures: u32,
    /// The answers of the current batch for which no failure was reported.
    unjudged: u32,
    /// The reported failures of the current batch.
    reported: u32,
    /// The number of ejections since the worker last recovered.
    times: u32,
    out: Option<Out>,
}

#[derive(Clone, Copy, Debug)]
struct Out {
    since: Instant,
    /// `None` if the ejection lasts until the worker is readmitted.
    until: Option<Instant>,
    is_manual: bool,
}

impl Health {
    /// Returns whether the worker is ejected.
    #[must_use]
    pub fn is_ejected(&self, now: Instant) -> bool {
        match self.out {
            Some(Out { until, .. }) => until.is_none_or(|until| now < until),
            None => false,
        }
    }

    /// Returns when the latest ejection ends or has ended, unless it lasts until a readmission.
    pub(super) fn ejection_end(&self) -> Option<Instant> {
        self.out?.until
    }

    pub(super) fn is_ejected_by_hand(&self, now: Instant) -> bool {
        self.is_ejected(now) && self.out.is_some_and(|out| out.is_manual)
    }

    /// Returns whether no failures or ejections are recorded.
    #[must_use]
    pub fn is_clean(&self) -> bool {
        self.failures == 0 && self.times == 0 && self.out.is_none()
    }

    /// Ejects the worker for `length` or, with `None`, until it is [readmitted](Self::readmit).
    pub(crate) fn eject_by_hand(&mut self, now: Instant, length: Option<Duration>) {
        self.forget_failures();
        self.out = Some(Out {
            since: now,
            until: length.and_then(|length| now.checked_add(length)),
            is_manual: true,
        });
    }

    /// Ends any ejection, and clears the worker's failures.
    pub fn readmit(&mut self) {
        *self = Self::default();
    }

    /// Records a certain success. Outcomes that arrive during an ejection are ignored.
    pub fn succeeded(&mut self, now: Instant) {
        if self.is_ejected(now) {
            return;
        }
        self.forget_failures();
        self.forget_old_ejection(now);
    }

    /// Records an answer, which is a success unless the caller [reports](Self::reported) it.
    pub fn answered(&mut self, now: Instant) {
        if self.failures == 0 || self.unjudged >= UNJUDGED_MAX {
            return self.succeeded(now);
        }
        if self.reported > 0 {
            self.end_batch();
        }
        self.unjudged += 1;
        self.forget_old_ejection(now);
    }

    /// Records a failed ask. Returns `true` if this ejects the worker, which `has_room` must allow.
    pub fn failed(
        &mut self,
        now: Instant,
        ejection: &Ejection,
        has_room: impl FnOnce() -> bool,
    ) -> bool {
        if self.is_ejected(now) {
            return false;
        }
        self.end_batch();
        self.failures = self.failures.saturating_add(1);
        self.eject_if_due(now, ejection, has_room)
    }

    /// Like [`failed`](Self::failed), for a failure that the caller has found in an answer.
    pub fn reported(
        &mut self,
        now: Instant,
        ejection: &Ejection,
        has_room: impl FnOnce() -> bool,
    ) -> bool {
        if self.is_ejected(now) {
            return false;
        }
        self.unjudged = self.unjudged.saturating_sub(1);
        self.reported = self.reported.saturating_add(1);
        self.failures = self.failures.saturating_add(1);
        self.eject_if_due(now, ejection, has_room)
    }

    /// Returns the failures since the last answer that may have been a success.
    fn failures_in_a_row(&self) -> u32 {
        if self.unjudged > 0 {
            self.reported
        } else {
            self.failures
        }
    }

    /// Takes the unjudged answers as successes.
    fn end_batch(&mut self) {
        self.failures = self.failures_in_a_row();
        self.unjudged = 0;
        self.reported = 0;
    }

    fn forget_failures(&mut self) {
        self.failures = 0;
        self.unjudged = 0;
        self.reported = 0;
    }

    /// Resets the length of ejections once the worker has been back for as long as the last one.
    fn forget_old_ejection(&mut self, now: Instant) {
        let has_recovered = self.out.is_none_or(|Out { since, until, .. }| {
            until.is_none_or(|until| now.duration_since(until) >= until.duration_since(since))
        });
        if has_recovered {
            self.times = 0;
            self.out = None;
        }
    }

    fn eject_if_due(
        &mut self,
        now: Instant,
        ejection: &Ejection,
        has_room: impl FnOnce() -> bool,
    ) -> bool {
        if self.failures_in_a_row() < ejection.failures || !has_room() {
            return false;
        }
        self.forget_failures();
        self.times = self.times.saturating_add(1);
        self.out = Some(Out {
            since: now,
            until: now.checked_add(ejection.length(self.times)),
            is_manual: false,
        });
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn law() -> Ejection {
        Ejection::after(3).lasting(SECOND, 5 * SECOND)
    }

    /// Records failures until the worker is ejected, and returns the duration of the ejection.
    fn eject(health: &mut Health, now: Instant) -> Duration {
        for _ in 0..2 {
            assert!(!health.failed(now, &law(), || true));
        }
        assert!(health.failed(now, &law(), || true));
        let mut time = Duration::ZERO;
        while health.is_ejected(now + time) {
            time += SECOND / 2;
        }
        time
    }

    #[test]
    fn failures_in_a_row_eject_and_a_success_in_between_does_not() {
        let now = Instant::now();
        let mut health = Health::default();
        for _ in 0..10 {
            health.failed(now, &law(), || true);
            health.failed(now, &law(), || true);
            health.succeeded(now);
            assert!(!health.is_ejected(now) && health.is_clean());
        }
        assert_eq!(eject(&mut health, now), SECOND);
    }

    #[test]
    fn reported_failure_replaces_the_answer_before_it() {
        // `a` is an answer, `r` a reported failure, `f` a failed ask and `s` a reported success.
        for (outcomes, ejects_at_the_end) in [
            ("ararar", true),
            ("faaaararar", true),
            ("arfar", true),
            ("aarraar", false),
            ("aarraarr", true),
            ("araararaar", false),
            ("ararasarar", false),
            ("ffaffaff", false),
        ] {
            let now = Instant::now();
            let mut health = Health::default();
            for outcome in outcomes.chars() {
                assert!(!health.is_ejected(now), "{outcomes}");
                match outcome {
                    'a' => health.answered(now),
                    's' => health.succeeded(now),
                    'r' => drop(health.reported(now, &law(), || true)),
                    _ => drop(health.failed(now, &law(), || true)),
                }
            }
            assert_eq!(health.is_ejected(now), ejects_at_the_end, "{outcomes}");
        }
    }

    #[test]
    fn answers_that_are_never_reported_clear_the_history() {
        let now = Instant::now();
        let mut health = Health::default();
        health.reported(now, &law(), || true);
        for _ in 0..=UNJUDGED_MAX {
            health.answered(now);
        }
        assert!(health.is_clean());
    }

    #[test]
    fn ejection_time_doubles_up_to_the_maximum_until_recovery() {
        let mut now = Instant::now();
        let mut health = Health::default();
        for seconds in [1, 2, 4, 5, 5] {
            let length = eject(&mut health, now);
            assert_eq!(length, seconds * SECOND);
            now += length;
            // A success soon after the ejection ends does not reset the backoff.
            health.succeeded(now);
            assert!(!health.is_clean());
        }
        health.succeeded(now + 5 * SECOND);
        assert!(health.is_clean());
        assert_eq!(eject(&mut health, now + 5 * SECOND), SECOND);
    }

    #[test]
    fn outcomes_during_an_ejection_neither_end_nor_lengthen_it() {
        let now = Instant::now();
        let mut health = Health::default();
        eject(&mut health, now);
        for _ in 0..10 {
            assert!(!health.failed(now, &law(), || true));
            health.succeeded(now);
        }
        assert!(health.is_ejected(now) && !health.is_ejected(now + SECOND));
    }

    #[test]
    fn manual_ejection_lasts_until_expiry_or_readmission() {
        let now = Instant::now();
        let mut health = Health::default();
        health.eject_by_hand(now, Some(SECOND));
        assert!(health.is_ejected(now) && !health.is_ejected(now + SECOND));
        health.eject_by_hand(now, None);
        assert!(health.is_ejected(now + 1_000_000 * SECOND));
        health.readmit();
        assert!(!health.is_ejected(now));
    }

    #[test]
    fn ejections_never_exceed_the_maximum_share() {
        let cases = [
            // share, workers, maximum ejected
            (0.5, 1, 0),
            (0.5, 2, 1),
            (0.5, 5, 2),
            (0.1, 9, 0),
            (0.1, 10, 1),
            (1.0, 3, 3),
            (0.0, 100, 0),
        ];
        for (share, workers, expected) in cases {
            let law = law().share_max(share);
            let out = (0..workers).take_while(|&out| law.has_room(out, workers));
            assert_eq!(out.count(), expected, "{share} of {workers}");
        }
        let mut health = Health::default();
        for _ in 0..10 {
            assert!(!health.failed(Instant::now(), &law(), || false));
        }
        assert!(health.failed(Instant::now(), &law(), || true));
    }
}
