//! What the figures were: a point of each reading, for the time axis of the page. Prometheus scrapes anyway, so there is a past when somebody
//! opens the page at night, and nothing runs for it.

use std::{
    collections::VecDeque,
    time::{Duration, SystemTime},
};

use crate::{BOUNDS, Outcome, Reading};

/// How many points are kept: an hour of them, or more with a scrape each 15 s.
const POINTS_MAX: usize = 720;
/// Of points that are closer, the latest is kept.
const SPACING: Duration = Duration::from_secs(5);

/// Counts since the start, at one moment. The difference of two is what happened in between.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Point {
    /// When.
    pub at: SystemTime,
    /// Messages that were taken into a handler.
    pub handled: u64,
    /// Ends of children other than in order.
    pub crashes: u64,
    /// Requests that were answered.
    pub requests: u64,
    /// Of these, failed ones.
    pub errors: u64,
    /// How many requests took how long, by [`BOUNDS`].
    pub buckets: [u64; BOUNDS.len() + 1],
    /// How long all worker threads together were busy.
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
    fn an_hour_is_kept_however_often_somebody_looks() {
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
