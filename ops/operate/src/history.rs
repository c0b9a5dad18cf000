//! The history for the dashboard's charts.
//!
//! Each reading adds a point, so Prometheus's scrapes fill it without a background task.

use std::{
    collections::VecDeque,
    time::{Duration, SystemTime},
};

use crate::{BOUNDS, Outcome, Reading};

/// The maximum number of points. They cover an hour, or more with a scrape every 15 seconds.
const POINTS_MAX: usize = 720;
/// The minimum spacing of points. Of points that are closer together, the latest is kept.
const SPACING: Duration = Duration::from_secs(5);

/// Cumulative counters at one moment. Subtract two points to get the activity between them.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Point {
    /// When the counters were read.
    pub at: SystemTime,
    /// Messages passed to a handler.
    pub handled: u64,
    /// Abnormal exits of children.
    pub crashes: u64,
    /// Completed requests.
    pub requests: u64,
    /// Requests that ended in a server error.
    pub errors: u64,
    /// The latency histogram, with the buckets of [`BOUNDS`].
    pub buckets: [u64; BOUNDS.len() + 1],
    /// The total busy time of all worker threads.
    pub busy: Duration,
}

impl Point {
    pub(crate) fn of(reading: &Reading) -> Self {
        let sum = reading.sum();
        let exits = sum.totals.exits.by_reason();
        let mut point = Self {
            at: reading.at,
            handled: sum.totals.handled,
            crashes: exits.iter().map(|(_, count)| count).sum(),
            requests: 0,
            errors: 0,
            buckets: Default::default(),
            busy: reading
                .workers
                .as_ref()
                .map_or(Duration::ZERO, |workers| workers.busy),
        };
        for service in &reading.requests {
            point.errors += service.count(Outcome::Error);
            for (all, more) in point.buckets.iter_mut().zip(service.buckets) {
                *all += more;
            }
        }
        point.requests = point.buckets.iter().sum();
        point
    }
}

#[derive(Default)]
pub(crate) struct History(VecDeque<Point>);

impl History {
    pub(crate) fn add(&mut self, point: Point) {
        let before_last = self.0.iter().rev().nth(1);
        let is_close = before_last
            .and_then(|before| self.0.back()?.at.duration_since(before.at).ok())
            .is_some_and(|gap| gap < SPACING);
        if is_close {
            self.0.pop_back();
        }
        self.0.push_back(point);
        if self.0.len() > POINTS_MAX {
            self.0.pop_front();
        }
    }

    pub(crate) fn points(&self) -> Vec<Point> {
        self.0.iter().copied().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn history_covers_an_hour_at_any_reading_rate() {
        let mut history = History::default();
        let begin = SystemTime::now();
        for second in 0..10_000 {
            let mut point = Point::of(&crate::reading::nothing());
            point.at = begin + Duration::from_secs(second);
            history.add(point);
        }
        let points = history.points();
        let last = points.last().expect("there are some");
        let span = last.at.duration_since(points[0].at).unwrap_or_default();
        assert_eq!(points.len(), POINTS_MAX);
        assert!(span.as_secs() >= 3500, "{span:?}");
    }
}
