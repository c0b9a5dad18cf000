//! The history for the dashboard's charts.
//!
//! It begins with a point of zeros when the system is attached, and each reading adds a point.

use std::{
    collections::VecDeque,
    time::{Duration, SystemTime},
};

use treewarden_base::task;

use crate::{BOUNDS, Operate, Outcome, Reading};

/// The maximum number of points. They cover an hour, or more with a scrape every 15 seconds.
const POINTS_MAX: usize = 720;
/// The minimum spacing of points. Of points that are closer together, the latest is kept.
const SPACING: Duration = Duration::from_secs(5);
/// The pause between two background readings is at least this multiple of the time of one.
const PAUSE_FACTOR: u32 = 2000;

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
    /// Requests that were refused because of overload.
    pub refused: u64,
    /// The latency histogram, with the buckets of [`BOUNDS`].
    pub buckets: [u64; BOUNDS.len() + 1],
    /// The total busy time of all worker threads.
    pub busy: Duration,
}

impl Point {
    fn zero(at: SystemTime) -> Self {
        Self {
            at,
            handled: 0,
            crashes: 0,
            requests: 0,
            errors: 0,
            refused: 0,
            buckets: Default::default(),
            busy: Duration::ZERO,
        }
    }

    pub(crate) fn of(reading: &Reading) -> Self {
        let sum = reading.sum();
        let exits = sum.totals.exits.by_reason();
        let workers = reading.workers.as_ref();
        let mut point = Self {
            handled: sum.totals.handled,
            crashes: exits.iter().map(|(_, count)| count).sum(),
            busy: workers.map_or(Duration::ZERO, |workers| workers.busy),
            ..Self::zero(reading.at)
        };

        for service in &reading.requests {
            point.errors += service.count(Outcome::Error);
            point.refused += service.count(Outcome::Refused);
            for (all, more) in point.buckets.iter_mut().zip(service.buckets) {
                *all += more;
            }
        }
        point.requests = point.buckets.iter().sum();
        point
    }
}

pub(crate) struct History(VecDeque<Point>);

impl History {
    pub(crate) fn starting_at(start: SystemTime) -> Self {
        Self([Point::zero(start)].into())
    }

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

impl Operate {
    /// Takes readings until the system is closed, so that the history does not depend on a reader.
    /// They take at most 0.05% of a core, so a large system has fewer points.
    pub(crate) async fn keep_history(self) {
        let mut pause = SPACING;
        loop {
            tokio::time::sleep(pause).await;
            if self.system().is_closed() {
                return;
            }

            // A reading that panics also fails the scrapes, which report it.
            let operate = self.clone();
            if let Ok(took) = task::spawn(async move { operate.reading().await.took }).await {
                pause = SPACING.max(took * PAUSE_FACTOR);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn history_covers_an_hour_at_any_reading_rate() {
        let begin = SystemTime::now();
        let mut history = History::starting_at(begin);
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
