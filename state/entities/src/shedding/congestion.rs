//! Tells overload from a burst.
//!
//! The adaptive mailbox's detector decides whether a queue is congested. That alone is no reason to
//! refuse a durable command: a batch job, or a fixed number of callers, also keeps a queue long, and
//! all its calls succeed. A queue is overloaded only if it keeps growing while it is congested.

use std::time::{Duration, Instant};

use treewarden_runtime::plumbing::Standing;

use super::PATIENCE_MAX;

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

/// The length of a queue when its growth began to be measured, and the calls refused since.
#[derive(Debug)]
struct Trend {
    since: Instant,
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
            (self.congested_since, self.trend, self.overloaded_at) = (None, None, None);
        }
    }

    /// Records the length of a congested queue. Returns whether it was measured for long enough to
    /// tell whether it grows.
    pub(crate) fn measure(&mut self, now: Instant, len: usize) -> bool {
        if self.congested_since.is_none() {
            return false;
        }
        let (since, refused) = (now, 0);
        let trend = self.trend.get_or_insert(Trend {
            since,
            len,
            refused,
        });
        let is_known = now - trend.since >= self.patience;
        // The margin allows for callers that are between a reply and their next call.
        if is_known && len + trend.refused > trend.len + trend.len / 8 + 4 {
            self.overloaded_at.get_or_insert(now);
        }
        is_known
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
