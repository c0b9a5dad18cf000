//! The peak load of this node, from the readings of the last hour. It is unknown without them.

use std::time::Duration;

use treewarden_runtime::Setup;

use crate::{Operate, Point, keys};

/// Shorter peaks are ignored.
const SPAN: Duration = Duration::from_secs(5 * 60);

/// Returns the load of the worker threads, in the form in which components report theirs.
pub(super) fn of(operate: &Operate) -> Option<Setup> {
    let threads = operate.worker_threads();
    let percent = busiest(&operate.history(), threads)?;
    Some(Setup::new(keys::load::KIND, "node").with(keys::load::PERCENT, percent))
}

/// Returns the utilization in the busiest five minutes, or `None` if the history is shorter.
fn busiest(points: &[Point], threads: usize) -> Option<u64> {
    let mut first = 0;
    let spans = points.iter().enumerate().filter_map(|(number, last)| {
        let is_long = |from: &Point| {
            let span = last.at.duration_since(from.at).ok()?;
            (span >= SPAN).then_some(span)
        };
        while first + 1 < number && is_long(&points[first + 1]).is_some() {
            first += 1;
        }
        let from = points.get(first)?;
        let could = is_long(from)?.as_secs_f64() * threads as f64;
        let did = last.busy.saturating_sub(from.busy).as_secs_f64();
        Some((100.0 * did / could).round() as u64)
    });
    spans.max()
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use super::*;

    /// Returns a reading every 15 s of two threads, whose utilization is given by minute.
    fn hour(percent: impl Fn(u64) -> u64) -> Vec<Point> {
        let mut point = Point::of(&crate::reading::nothing());
        point.at = SystemTime::UNIX_EPOCH;
        let points = (0..240).map(|number| {
            point.at += Duration::from_secs(15);
            point.busy += Duration::from_millis(2 * 150 * percent(number / 4));
            point
        });
        points.collect()
    }

    #[test]
    fn the_busiest_five_minutes_count_and_shorter_ones_are_not_known() {
        let peak = |minute| match minute {
            20..30 => 90,
            40 => 100,
            _ => 10,
        };
        assert_eq!(busiest(&hour(peak), 2), Some(90));
        assert_eq!(busiest(&hour(|_| 30), 2), Some(30));
        assert_eq!(busiest(&hour(|_| 30)[..20], 2), None);
        assert_eq!(busiest(&[], 2), None);
    }
}
