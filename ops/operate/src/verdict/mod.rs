//! The verdict: what is broken, since when, what else it affects, and how to fix it.
//!
//! It is a pure function of events, metrics and health. A root cause precedes its consequences.

mod calls;
mod figures;
mod grouping;
mod storage;
#[cfg(test)]
mod tests;
mod trouble;

use std::{sync::Arc, time::SystemTime};

pub(crate) use self::calls::LATE_SECONDS;
use crate::{Event, HealthReport, HealthStatus, Reading};

/// The maximum number of findings.
const FINDINGS_MAX: usize = 20;

/// The current problems of a system.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Diagnosis {
    /// The problems, root causes first and then by importance. Identical problems are merged. It is
    /// empty if the system is healthy.
    pub findings: Vec<Finding>,
    /// The most recent resolved failure, if there is no current problem.
    pub last: Option<Event>,
}

/// One current problem.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Finding {
    /// The affected child or component.
    pub path: Arc<str>,
    /// A description of the problem.
    pub what: String,
    /// The underlying error, which may quote user input.
    pub error: Option<Arc<str>>,
    /// When the problem started, if that is known.
    pub since: Option<SystemTime>,
    /// Other children that failed as a result.
    pub drags: Vec<Arc<str>>,
    /// The recommended action.
    pub remedy: &'static str,
    /// The command that starts the remedy, if the error names an action.
    pub command: Option<String>,
    /// The number of the first event of this problem.
    pub event: Option<u64>,
    /// A change shortly before the problem, such as a release, a membership change or an action.
    pub before: Option<Event>,
    /// The number of children or components that have this problem, including [`path`](Self::path).
    pub count: usize,
    /// Up to 20 of the other paths that have this problem.
    pub alike: Vec<Arc<str>>,
    /// The path of an earlier finding that probably causes this one, such as a lost node.
    pub caused_by: Option<Arc<str>>,
}

impl Finding {
    fn new(path: impl Into<Arc<str>>, what: impl Into<String>, remedy: &'static str) -> Self {
        Self {
            path: path.into(),
            what: what.into(),
            error: None,
            since: None,
            drags: Vec::new(),
            remedy,
            command: None,
            event: None,
            before: None,
            count: 1,
            alike: Vec::new(),
            caused_by: None,
        }
    }
}

impl Diagnosis {
    /// Derives the diagnosis at `now`. `events` must be all retained events, ordered by number.
    pub fn of(reading: &Reading, events: &[Event], ready: &HealthReport, now: SystemTime) -> Self {
        // The health problems that block readiness are added first, and the other ones last.
        let mut findings = health_problems(ready, true, now);
        let mut others = trouble::findings(events, reading, now);

        // A health check of the same component gives a more specific reason.
        let has_problem = |path: &str| {
            ready
                .why
                .iter()
                .any(|why| why.problem.is_some() && *why.path == *path)
        };
        let from_metrics = figures::findings(reading, now)
            .into_iter()
            .chain(storage::findings(reading))
            .chain(calls::stuck_work(reading, now));
        others.extend(from_metrics.filter(|finding| !has_problem(&finding.path)));
        if ready.status == HealthStatus::Down {
            // A reason for being unready is added only for a path that has no finding in `others`.
            others.extend(not_ready(ready, &others, now));
        }

        findings.extend(others);
        findings.extend(health_problems(ready, false, now));
        // Failed calls are the symptom, so they follow the problems that may cause them.
        findings.extend(calls::failed_calls(reading));
        let mut findings = grouping::grouped(findings, reading);
        findings.truncate(FINDINGS_MAX);

        // Without a current problem, the diagnosis shows the most recent past failure.
        let last = if findings.is_empty() {
            events.iter().rev().find(|event| is_failure(event)).cloned()
        } else {
            None
        };
        Self { findings, last }
    }

    /// Returns whether there are no problems.
    pub fn is_well(&self) -> bool {
        self.findings.is_empty()
    }

    /// Returns when the oldest current problem started.
    pub fn since(&self) -> Option<SystemTime> {
        self.findings
            .iter()
            .filter_map(|finding| finding.since)
            .min()
    }
}

/// Returns whether an event is a failure of the service. An action that was refused is not.
fn is_failure(event: &Event) -> bool {
    event.is_trouble() && !event.kind.starts_with("action.")
}

/// Returns the findings for the problems that block readiness, or for those that do not.
fn health_problems(ready: &HealthReport, blocking: bool, now: SystemTime) -> Vec<Finding> {
    let (status, remedy) = if blocking {
        (
            "is not ready",
            "Do not stop another node until this clears. If it lasts, read this node's log.",
        )
    } else {
        ("is degraded", "If this lasts, read this node's log.")
    };
    let findings = ready.why.iter().filter_map(|why| {
        let problem = why.problem.as_ref();
        let problem = problem.filter(|problem| problem.blocks_readiness == blocking)?;
        let what = format!("{status}: {}", problem.reason);
        let mut finding = Finding::new(why.path.clone(), what, remedy);
        finding.error = problem.detail.as_deref().map(Arc::from);
        let action = problem.action.as_ref();
        finding.command = action.and_then(|(path, verb)| command(path, verb));
        if !blocking && finding.error.is_some() {
            finding.remedy = "Remove the cause that the error names.";
        }
        finding.since = why.since.and_then(|since| now.checked_sub(since));
        Some(finding)
    });
    findings.collect()
}

/// Returns the command that runs an action, unless its path cannot be quoted for a shell.
fn command(path: &str, verb: &str) -> Option<String> {
    let is_plain = |text: &str| {
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "/-_.".contains(c);
        text.chars().all(is_plain)
    };
    if !is_plain(verb) || path.contains(|c: char| c.is_control() || "'\\".contains(c)) {
        return None;
    }

    let quote = if is_plain(path) { "" } else { "'" };
    Some(format!("treewarden act {quote}{path}{quote} {verb}"))
}

/// Returns the reasons for being unready that no other finding covers.
fn not_ready(ready: &HealthReport, known: &[Finding], now: SystemTime) -> Vec<Finding> {
    let is_new = |path: &str| !known.iter().any(|finding| *finding.path == *path);
    let why = ready
        .why
        .iter()
        .filter(|why| why.problem.is_none() && is_new(&why.path));
    let findings = why.map(|why| {
        let what = format!("{}, so this node is not ready", why.text);
        let remedy = "If this is not intended, check the events for the cause.";
        let mut finding = Finding::new(why.path.clone(), what, remedy);
        finding.since = why.since.and_then(|since| now.checked_sub(since));
        finding
    });
    findings.collect()
}
