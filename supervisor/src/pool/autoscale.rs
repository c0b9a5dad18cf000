//! A sans-I/O state machine that computes the size of a pool from its load and the current time.
//!
//! The algorithm is that of the Kubernetes horizontal autoscaler. It chooses the number of workers
//! that brings the load per worker to the target, within a tolerance. One step at most doubles the
//! pool. The pool shrinks only to a size that was sufficient throughout the cooldown.

use std::cmp::Ordering;
use std::collections::VecDeque;
use std::time::Duration;

/// The autoscaling policy of a pool. See [`Workers::scale_by_load`](super::Workers::scale_by_load).
///
/// The load of a pool is the pending work of all its workers. A worker's pending work is the
/// greater of its unanswered asks through the router and its queued messages.
///
/// ```
/// use std::time::Duration;
/// use treewarden_supervisor::Autoscale;
///
/// // From 2 to 16 workers, aiming for four pending requests per worker.
/// let autoscale = Autoscale::between(2, 16).target(4.0).cool_down(Duration::from_secs(120));
/// # let _ = autoscale;
/// ```
#[derive(Clone, Copy, Debug, PartialEq)]
#[must_use = "it does nothing until it is given to a pool"]
pub struct Autoscale {
    min: usize,
    max: usize,
    target: f64,
    pub(super) every: Duration,
    grow_pause: Duration,
    cool_down: Duration,
}

/// The relative deviation from the target that causes no resize: 10%, as in Kubernetes.
const TOLERANCE: f64 = 0.1;

impl Autoscale {
    /// Creates a policy for `min` to `max` workers, and at least one.
    ///
    /// By default, it targets one request per worker and samples the load every second. After a
    /// change, it waits at least three seconds before growing, and a minute before shrinking.
    pub fn between(min: usize, max: usize) -> Self {
        let min = min.max(1);
        Autoscale {
            min,
            max: max.max(min),
            target: 1.0,
            every: Duration::from_secs(1),
            grow_pause: Duration::from_secs(3),
            cool_down: Duration::from_secs(60),
        }
    }

    /// Sets the target average number of requests per worker. A value below 1 keeps spare workers.
    pub fn target(mut self, per_worker: f64) -> Self {
        // Zero would request the maximum size for any load, and a negative target is meaningless.
        self.target = per_worker.max(0.001);
        self
    }

    /// Sets how often the load is sampled.
    pub fn every(mut self, every: Duration) -> Self {
        self.every = every.max(Duration::from_millis(1));
        self
    }

    /// Sets the cooldown after a change before the pool grows.
    pub fn grow_pause(mut self, pause: Duration) -> Self {
        self.grow_pause = pause;
        self
    }

    /// Sets how long fewer workers must have been enough before the pool shrinks. It is also the
    /// cooldown after a change.
    pub fn cool_down(mut self, cool_down: Duration) -> Self {
        self.cool_down = cool_down;
        self
    }

    /// Returns the desired number of workers for this load.
    fn wanted(&self, workers: usize, outstanding: usize) -> usize {
        let outstanding = outstanding as f64;
        let ratio = outstanding / (workers as f64 * self.target);
        let wanted = if (ratio - 1.0).abs() <= TOLERANCE {
            workers
        } else {
            (outstanding / self.target).ceil() as usize
        };
        wanted.clamp(self.min, self.max)
    }
}

/// The autoscaling state of one pool.
#[derive(Debug)]
pub(super) struct Scaler {
    law: Autoscale,
    changed_at: Duration,
    /// The desired sizes during the cooldown, oldest first. For a sliding maximum, only entries
    /// that exceed all later ones are kept.
    wanted: VecDeque<(Duration, usize)>,
}

impl Scaler {
    pub(super) fn new(law: Autoscale, now: Duration) -> Self {
        Scaler {
            law,
            changed_at: now,
            wanted: VecDeque::new(),
        }
    }

    /// Returns the new number of workers, or `None` for no change. It assumes that the caller
    /// applies the change.
    pub(super) fn decide(
        &mut self,
        now: Duration,
        workers: usize,
        outstanding: usize,
    ) -> Option<usize> {
        let wanted = self.law.wanted(workers, outstanding);
        let most_wanted = self.remember(now, wanted);
        let rested = now.saturating_sub(self.changed_at);
        let decision = match (wanted.cmp(&workers), most_wanted.cmp(&workers)) {
            (Ordering::Greater, _) if rested >= self.law.grow_pause => {
                Some(wanted.min(workers.saturating_mul(2)).max(self.law.min))
            }
            (Ordering::Less, Ordering::Less) if rested >= self.law.cool_down => Some(most_wanted),
            _ => None,
        };
        if decision.is_some() {
            self.changed_at = now;
        }
        decision
    }

    /// Records the desired size, and returns the maximum over the cooldown, including this one.
    fn remember(&mut self, now: Duration, wanted: usize) -> usize {
        while self.wanted.back().is_some_and(|(_, less)| *less <= wanted) {
            self.wanted.pop_back();
        }
        self.wanted.push_back((now, wanted));
        let since = now.saturating_sub(self.law.cool_down);
        while self.wanted.front().is_some_and(|(at, _)| *at < since) {
            self.wanted.pop_front();
        }
        self.wanted.front().map_or(wanted, |(_, most)| *most)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    fn law() -> Autoscale {
        Autoscale::between(2, 10)
            .target(2.0)
            .grow_pause(seconds(3))
            .cool_down(seconds(60))
    }

    /// Feeds one load per second and applies each decision. Returns the pool size after each load.
    fn run(law: Autoscale, mut workers: usize, loads: &[usize]) -> Vec<usize> {
        let mut scaler = Scaler::new(law, Duration::ZERO);
        let mut sizes = Vec::new();
        for (second, load) in loads.iter().enumerate() {
            if let Some(decision) = scaler.decide(seconds(second as u64), workers, *load) {
                assert_ne!(decision, workers);
                workers = decision;
            }
            sizes.push(workers);
        }
        sizes
    }

    #[test]
    fn desired_size_brings_each_worker_to_the_target() {
        let cases = [
            // workers, outstanding, wanted
            (4, 8, 4),
            (4, 12, 6),
            (4, 13, 7),
            (4, 3, 2),
            (4, 0, 2),
            (4, 1000, 10),
            // A load within 10% of the target causes no change.
            (10, 19, 10),
            (10, 18, 10),
            (10, 17, 9),
            // The bounds apply at any load.
            (1, 2, 2),
            (20, 40, 10),
        ];
        for (workers, outstanding, expected) in cases {
            let wanted = law().wanted(workers, outstanding);
            assert_eq!(wanted, expected, "{workers} with {outstanding}");
        }
    }

    #[test]
    fn pool_at_most_doubles_and_pauses_between_steps() {
        let sizes = run(law(), 2, &[1000; 10]);
        assert_eq!(sizes, [2, 2, 2, 4, 4, 4, 8, 8, 8, 10]);
    }

    #[test]
    fn pool_shrinks_to_the_peak_demand_of_the_cooldown() {
        // The pool is idle, except for one second.
        let mut loads = vec![0; 200];
        loads[50] = 12;
        let sizes = run(law(), 10, &loads);
        assert_eq!(sizes[59], 10, "the cool-down is not over");
        assert_eq!(sizes[60], 6, "what the one second wanted");
        assert_eq!(sizes[119], 6);
        assert_eq!(sizes[120], 2);
        assert_eq!(sizes[199], 2);
    }

    #[test]
    fn oscillating_load_does_not_shrink_the_pool() {
        let loads: Vec<_> = (0..1000)
            .map(|second| if second % 40 < 2 { 16 } else { 1 })
            .collect();
        let sizes = run(law(), 8, &loads);
        assert!(sizes.iter().all(|&size| size == 8), "{sizes:?}");
    }

    #[test]
    fn history_of_desired_sizes_is_bounded() {
        let mut scaler = Scaler::new(law(), Duration::ZERO);
        for second in 0..10_000 {
            scaler.decide(seconds(second), 10, (second % 20) as usize);
            assert!(scaler.wanted.len() <= 9, "no more than there are sizes");
        }
    }
}
