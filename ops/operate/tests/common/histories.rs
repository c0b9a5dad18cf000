//! Runs the evaluator of alerts over a history of metrics.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::time::{Duration, SystemTime};

use treewarden_operate::alerts::{Evaluator, Needs, rules};

/// The scrape interval, in seconds.
pub(crate) const STEP: u64 = 15;

/// The value of each series at each step, by the full name of the series.
pub(crate) type History = BTreeMap<String, Vec<f64>>;

pub(crate) fn text_at(history: &History, step: usize) -> String {
    let mut text = String::new();
    for (name, values) in history {
        writeln!(text, "{name} {}", values[step]).unwrap();
    }
    text
}

/// Names and labels of alerts.
pub(crate) type Firing = BTreeSet<(&'static str, BTreeMap<String, String>)>;

/// Returns the alerts that are firing after each step.
pub(crate) fn firing(history: &History) -> Vec<Firing> {
    let mut evaluator = Evaluator::new(rules(), Needs::Prometheus);
    let steps = history.values().next().expect("there are series").len();
    let firing = (0..steps).map(|step| {
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(step as u64 * STEP);
        evaluator.read(now, None, &text_at(history, step));
        evaluator.evaluate(now);
        let firing = evaluator.firing();
        firing
            .map(|(name, labels)| (name, labels.clone()))
            .collect()
    });
    firing.collect()
}
