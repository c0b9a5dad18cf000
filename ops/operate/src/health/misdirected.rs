//! Reports a health problem while other nodes keep sending messages that have no recipient here.
//!
//! A few such messages are normal: an actor may stop while messages to it are in flight, and shard
//! coordinators probe nodes that do not run their sharding. The counter is sampled by each reading,
//! so the problem appears with the next scrape.

use std::{
    collections::VecDeque,
    time::{Duration, Instant},
};

use treewarden_runtime::{HealthProblem, MetricFamily};

use crate::keys;

const WINDOW: Duration = Duration::from_secs(60);
/// This many messages per window are a problem.
const THRESHOLD: f64 = 120.0;

#[derive(Debug)]
pub(crate) struct Misdirected {
    /// The counter's values within the window, preceded by the last one before it.
    samples: VecDeque<(Instant, f64)>,
    is_failing: bool,
}

impl Misdirected {
    pub(crate) fn new(now: Instant) -> Self {
        Self {
            samples: VecDeque::from([(now, 0.0)]),
            is_failing: false,
        }
    }

    /// Returns the counter's value in the metrics of a system.
    pub(crate) fn count_in(metrics: &[MetricFamily]) -> f64 {
        let families = metrics
            .iter()
            .filter(|metric| metric.name == keys::link_events::METRIC);
        let samples = families.flat_map(|family| &family.samples);
        let samples = samples.filter(|sample| {
            sample
                .labels
                .iter()
                .any(|(_, kind)| kind == keys::link_events::MISDIRECTED)
        });
        samples.map(|sample| sample.value).sum()
    }

    /// Records the counter's value. Returns the problem if this sample starts it.
    pub(crate) fn sample(&mut self, count: f64, now: Instant) -> Option<HealthProblem> {
        self.samples.push_back((now, count));
        while now.saturating_duration_since(self.samples[1].0) >= WINDOW {
            self.samples.pop_front();
        }
        let (since, before) = self.samples[0];
        let windows = now
            .saturating_duration_since(since)
            .div_duration_f64(WINDOW);
        let is_failing = (count - before) / windows.max(1.0) >= THRESHOLD;
        let was_failing = std::mem::replace(&mut self.is_failing, is_failing);
        self.problem(now).filter(|_| !was_failing)
    }

    /// Returns the current problem. It expires if the counter is no longer sampled.
    pub(crate) fn problem(&self, now: Instant) -> Option<HealthProblem> {
        let &(_, before) = self.samples.front()?;
        let &(at, count) = self.samples.back()?;
        let is_current = self.is_failing && now.saturating_duration_since(at) < WINDOW;
        is_current.then(|| {
            let reason = "messages from other nodes have no recipient on this node";
            HealthProblem::degraded("links", reason).with_detail(format_args!(
                "{} recent messages were for a name that is not exposed, or had a type or version that it does not accept; see MessagesMisdirected in the runbook",
                count - before
            ))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn problem_starts_once_at_two_messages_a_second_and_clears() {
        let start = Instant::now();
        let mut misdirected = Misdirected::new(start);
        let mut sample = |second, count| {
            let now = start + Duration::from_secs(second);
            let started = misdirected.sample(count, now).is_some();
            (started, misdirected.problem(now).is_some())
        };
        assert_eq!(sample(15, 119.0), (false, false));
        assert_eq!(sample(30, 120.0), (true, true));
        assert_eq!(sample(45, 500.0), (false, true));
        assert_eq!(sample(90, 500.0), (false, true));
        assert_eq!(sample(105, 500.0), (false, false));
        // A few messages in an hour without scrapes are harmless, but many are not.
        assert_eq!(sample(3700, 600.0), (false, false));
        assert_eq!(sample(7300, 42_600.0), (true, true));
        assert_eq!(misdirected.problem(start + Duration::from_secs(7360)), None);
    }
}
