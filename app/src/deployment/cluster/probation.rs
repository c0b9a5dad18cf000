//! [`Probation`]: delays the return of a node whose disk or database connection has failed.

use std::time::{Duration, Instant};

/// The shortest time that a node must be without a fault before it gets work again.
const LENGTH_MIN: Duration = Duration::from_secs(3);
/// Repeated faults double the probation up to this length.
const LENGTH_MAX: Duration = Duration::from_secs(60);
/// A fault after this much time without one gets the shortest probation again.
const FORGET_AFTER: Duration = Duration::from_secs(300);

/// It lasts twice as long after each relapse (sans-I/O).
#[derive(Default)]
pub(super) struct Probation {
    last_fault: Option<Instant>,
    length: Duration,
}

impl Probation {
    /// Returns whether the node has a fault or is on probation.
    pub(super) fn update(&mut self, now: Instant, has_fault: bool) -> bool {
        let healthy_for = self.last_fault.map_or(Duration::MAX, |at| now - at);
        if !has_fault {
            return healthy_for < self.length;
        }
        if healthy_for >= FORGET_AFTER {
            self.length = LENGTH_MIN;
        } else if healthy_for >= self.length {
            self.length = LENGTH_MAX.min(2 * self.length);
        }
        self.last_fault = Some(now);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn node_whose_disk_keeps_failing_stops_returning() {
        let mut probation = Probation::default();
        let start = Instant::now();
        let returns = (0..200).filter(|&second| {
            !probation.update(start + Duration::from_secs(second), second % 10 == 0)
        });
        assert!(returns.eq((3..10).chain(16..20)));
    }
}
