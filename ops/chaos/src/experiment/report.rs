//! The [`Report`] of an experiment, as a value, as JSON and as Markdown.

use std::{collections::BTreeMap, fmt, time::Duration};

use serde::{Serialize, Serializer};

/// The outcome of an experiment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case", tag = "verdict", content = "why")]
pub enum Conclusion {
    /// The faults had an effect, and the steady state held or was restored in time.
    Held,
    /// The steady state was violated. The text says how.
    Failed(String),
    /// The experiment did not start, or its faults had no effect. The text says which.
    Inconclusive(String),
}

impl fmt::Display for Conclusion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Held => f.write_str("held"),
            Self::Failed(why) => write!(f, "failed: {why}"),
            Self::Inconclusive(why) => write!(f, "inconclusive: {why}"),
        }
    }
}

/// The report of an experiment. In JSON, times are seconds since its start.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Report {
    /// The experiment's name.
    pub name: String,
    /// The outcome.
    #[serde(flatten)]
    pub verdict: Conclusion,
    /// The scenario of a game day. It is empty for other experiments.
    pub story: String,
    /// The roles of the participants.
    pub roles: Vec<String>,
    /// The hints that were given.
    pub hints_given: Vec<String>,
    /// The solution of a game day.
    pub solution: String,
    /// The start time, such as `2026-12-21T09:30:00Z`.
    pub begun: String,
    /// The operator's name.
    pub by: String,
    /// The seed that selected the children and nodes.
    pub seed: u64,
    /// The dashboard address of each node, by name.
    pub nodes: BTreeMap<String, String>,
    /// The total duration.
    #[serde(serialize_with = "seconds")]
    pub took: Duration,
    /// The injected faults.
    pub faults: Vec<FaultReport>,
    /// The measurements of each steady-state condition.
    pub measures: Vec<MeasureReport>,
    /// The expected event kinds, and whether each occurred after the faults began.
    pub events_expected: BTreeMap<String, bool>,
    /// The time from the first fault to the first event or violated condition that showed it.
    #[serde(serialize_with = "seconds_if_any")]
    pub noticed_after: Option<Duration>,
    /// The time from the end of the last fault until the steady state held again.
    #[serde(serialize_with = "seconds_if_any")]
    pub well_again_after: Option<Duration>,
    /// The number of lost messages and failed requests, by reason.
    pub lost: BTreeMap<String, u64>,
    /// The events of all nodes, in order. There are at most 1,000.
    pub events: Vec<Moment>,
    /// The number of events that are not in the report.
    pub events_left_out: u64,
}

/// A fault that an experiment injected.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct FaultReport {
    /// The fault in its text form.
    pub order: String,
    /// The node's name.
    pub node: String,
    /// A description of what it affected.
    pub text: String,
    /// The time from the start of the experiment to the start of the fault.
    #[serde(serialize_with = "seconds")]
    pub at: Duration,
    /// The planned duration.
    #[serde(serialize_with = "seconds")]
    pub lasts: Duration,
}

/// The measurements of one steady-state condition.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct MeasureReport {
    /// The condition's name.
    pub name: String,
    /// The measured expression.
    pub measure: String,
    /// The expected value or bound.
    pub bound: String,
    /// The values before the faults.
    pub before: Option<Spread>,
    /// The values during the faults.
    pub during: Option<Spread>,
    /// The values after the faults.
    pub after: Option<Spread>,
}

/// The range of the measured values.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Spread {
    /// The minimum.
    pub min: f64,
    /// The maximum.
    pub max: f64,
}

impl Spread {
    pub(super) fn add(into: &mut Option<Self>, value: f64) {
        let known = into.get_or_insert(Self {
            min: value,
            max: value,
        });
        known.min = known.min.min(value);
        known.max = known.max.max(value);
    }
}

/// An event that a node emitted during an experiment.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Moment {
    /// The seconds since the start. It can be negative if the node's clock is behind.
    pub at_seconds: f64,
    /// The node's name.
    pub node: String,
    /// The event kind, such as `child.exited`.
    pub kind: String,
    /// The path of the affected child or component.
    pub path: String,
    /// The event's message, which may quote errors.
    pub text: String,
}

impl Report {
    /// Returns the report as a JSON object.
    #[must_use]
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self)
            .unwrap_or_else(|error| format!("{{\"error\":\"{error}\"}}"))
    }

    /// Returns the report as a Markdown document.
    #[must_use]
    pub fn to_markdown(&self) -> String {
        super::markdown::page(self)
    }

    /// Returns whether the outcome is [`Conclusion::Held`].
    #[must_use]
    pub fn has_held(&self) -> bool {
        self.verdict == Conclusion::Held
    }
}

fn seconds<S: Serializer>(time: &Duration, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_f64(time.as_millis() as f64 / 1000.0)
}

fn seconds_if_any<S: Serializer>(time: &Option<Duration>, to: S) -> Result<S::Ok, S::Error> {
    match time {
        Some(time) => seconds(time, to),
        None => to.serialize_none(),
    }
}
