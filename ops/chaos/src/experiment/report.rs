//! What an experiment leaves behind: [`Report`], as a value, as JSON, and as a page in Markdown to hand round.

use std::{collections::BTreeMap, fmt, time::Duration};

use serde::{Serialize, Serializer};

/// What came of an experiment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case", tag = "verdict", content = "why")]
pub enum Conclusion {
    /// What was normal stayed so, or was so again in time; and the faults were felt.
    Held,
    /// It did not. The text says what.
    Failed(String),
    /// Nobody can tell: it did not begin, or the faults were not felt.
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

/// The report of an experiment. Times are seconds since its beginning.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Report {
    /// What it is called.
    pub name: String,
    /// What came of it.
    #[serde(flatten)]
    pub verdict: Conclusion,
    /// What people were told in the beginning, if it was a game day.
    pub story: String,
    /// Who did what.
    pub roles: Vec<String>,
    /// The hints that people needed.
    pub hints_given: Vec<String>,
    /// What people were told in the end.
    pub solution: String,
    /// When it began, as in `2026-12-21T09:30:00Z`.
    pub begun: String,
    /// Who ran it.
    pub by: String,
    /// What chose children and nodes.
    pub seed: u64,
    /// Names and addresses of the nodes.
    pub nodes: BTreeMap<String, String>,
    /// How long it took.
    #[serde(serialize_with = "seconds")]
    pub took: Duration,
    /// What was broken.
    pub faults: Vec<FaultReport>,
    /// What was measured.
    pub measures: Vec<MeasureReport>,
    /// Kinds of events that were expected, with whether each was seen.
    pub events_expected: BTreeMap<String, bool>,
    /// From the first fault until anything showed it: an event, or a condition that was broken.
    #[serde(serialize_with = "seconds_if_any")]
    pub noticed_after: Option<Duration>,
    /// From the end of the last fault until all was well.
    #[serde(serialize_with = "seconds_if_any")]
    pub well_again_after: Option<Duration>,
    /// How many messages and requests were lost, by what became of them.
    pub lost: BTreeMap<String, u64>,
    /// What happened, in order.
    pub events: Vec<Moment>,
    /// Events that found no room here.
    pub events_left_out: u64,
}

/// A fault, as it was.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct FaultReport {
    /// What was ordered.
    pub order: String,
    /// On which node.
    pub node: String,
    /// Whom it hit, in words.
    pub text: String,
    /// When it began.
    #[serde(serialize_with = "seconds")]
    pub at: Duration,
    /// How long it was to last.
    #[serde(serialize_with = "seconds")]
    pub lasts: Duration,
}

/// What was measured for a condition.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct MeasureReport {
    /// What it is called.
    pub name: String,
    /// What was measured.
    pub measure: String,
    /// What it had to be.
    pub bound: String,
    /// Before the faults.
    pub before: Option<Spread>,
    /// While they lasted.
    pub during: Option<Spread>,
    /// After them.
    pub after: Option<Spread>,
}

/// The lowest and the highest value.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[allow(clippy::exhaustive_structs, reason = "there is no more to it")]
pub struct Spread {
    /// The lowest.
    pub min: f64,
    /// The highest.
    pub max: f64,
}

impl Spread {
    pub(super) fn add(into: &mut Option<Self>, value: f64) {
        let known = into.get_or_insert(Self {
            min: value,
            max: value,
        });
        (known.min, known.max) = (known.min.min(value), known.max.max(value));
    }
}

/// Something that happened.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Moment {
    /// When. Before 0 if a clock is off.
    pub at_seconds: f64,
    /// On which node.
    pub node: String,
    /// What, as `child.exited`.
    pub kind: String,
    /// To whom.
    pub path: String,
    /// In words; it may quote errors.
    pub text: String,
}

impl Report {
    /// As one JSON object.
    #[must_use]
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self)
            .unwrap_or_else(|error| format!("{{\"error\":\"{error}\"}}"))
    }

    /// As a page in Markdown.
    #[must_use]
    pub fn to_markdown(&self) -> String {
        super::markdown::page(self)
    }

    /// Whether it held.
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
