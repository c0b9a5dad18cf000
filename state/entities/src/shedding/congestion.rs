//! Tells overload from a burst.
//!
//! The adaptive mailbox's detector decides whether a queue is congested. That alone is no reason to
//! refuse a durable command: a batch job, or a fixed number of callers, also keeps a queue long,
//! and all its calls succeed. A queue is overloaded only if it keeps growing while it is congested.

use std::time::{Duration, Instant};

use treewarden_runtime::plumbing::Standing;

use super::PATIENCE_MAX;

/// Two steps of growth within this time are an overload.
const STEPS_WITHIN: Duration = Duration::from_secs(15);

/// The state of one queue.
#[derive(Debug)]
pub(crate) struct Congestion {
    standing: Standing,
    /// The detector's interval, which is twice its target.
    patience: Duration,
    congested_since: Option<Instant>,
    trend: Option<Trend>,
    /// The last time at which the queue was found to be overloaded.
    overloaded_at: Option<Instant>,
}

/// The growth of a congested queue. One step is not an overload, because a group of callers may
/// have joined. A second step that follows soon is.
#[derive(Debug)]
struct Trend {
    since: Instant,
    stepped_at: Option<Instant>,
    /// The length at the last step, and the calls refused since.
    len: usize,
    refused: usize,
}

impl Default for Congestion {
    fn default() -> Self {
        Self::new(PATIENCE_MAX)
    }
}

impl Congestion {
    fn new(patience: Duration) -> Self {
        Self {
            standing: Standing::new(patience / 2, patience),
            patience,
            congested_since: None,
            trend: None,
            overloaded_at: None,
        }
    }

    /// Records how long the oldest call has waited, and its patience.
    pub(crate) fn observe(&mut self, now: Instant, waited: Duration, patience: Duration) {
        let is_similar = (self.patience / 2..=self.patience * 2).contains(&patience);
        if !is_similar && self.congested_since.is_none() {
            *self = Self::new(patience);
        }
        self.standing.look(now, Some(waited));
        if self.standing.stands() {
            self.congested_since.get_or_insert(now);
        } else if self.overloaded_at.is_none_or(|at| now - at > self.patience) {
            self.congested_since = None;
            self.trend = None;
            self.overloaded_at = None;
        }
    }

    /// Records the length of a congested queue. Returns whether it was measured for long enough to
    /// tell whether it grows.
    pub(crate) fn measure(&mut self, now: Instant, len: usize) -> bool {
        if self.congested_since.is_none() {
            return false;
        }
        let trend = self.trend.get_or_insert(Trend {
            since: now,
            stepped_at: None,
            len,
            refused: 0,
        });
        let elapsed = now - trend.stepped_at.unwrap_or(trend.since);
        if trend.stepped_at.is_some() && elapsed < self.patience / 4 {
            // This growth still belongs to the last step.
            trend.len = len;
            trend.refused = 0;
        }
        // The margin allows for callers that are between a reply and their next call.
        if elapsed >= self.patience / 2 && len + trend.refused > trend.len + trend.len / 16 + 2 {
            if trend.stepped_at.is_some() && elapsed <= STEPS_WITHIN {
                self.overloaded_at.get_or_insert(now);
            }
            trend.stepped_at = Some(now);
            trend.len = len;
            trend.refused = 0;
        }
        now - trend.since >= self.patience
    }

    /// Records refused calls. They count as growth, and prolong an overload.
    pub(crate) fn note_refused(&mut self, now: Instant, calls: usize) {
        if calls > 0
            && let Some(trend) = &mut self.trend
        {
            trend.refused += calls;
            self.overloaded_at = self.overloaded_at.map(|_| now);
        }
    }

    pub(crate) fn is_overloaded(&self) -> bool {
        self.overloaded_at.is_some()
    }

    /// Returns whether the newest call is served before the oldest. `served_at` is when the
    /// previous command started.
    pub(super) fn prefers_newest(
        &mut self,
        now: Instant,
        newest: Instant,
        served_at: Instant,
        len: usize,
    ) -> bool {
        if self.is_overloaded() {
            return true;
        }
        // The calls that caused the congestion keep their order.
        let is_newcomer = self.congested_since.is_some_and(|since| newest > since)
            && (newest >= served_at || now - newest < self.patience / 2);
        if !is_newcomer {
            self.trend = None;
            return false;
        }
        // If newcomers use all capacity but the queue does not grow, the callers are waiting for
        // their replies. They are served in order, because the oldest would starve.
        !self.measure(now, len) || self.is_overloaded()
    }
}
