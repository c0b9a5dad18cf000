//! The verdict: is anything broken, since when, what does it drag along, and what is to be done?
//!
//! Pure: events and figures in, findings out, the one that broke first before those that it led to.
//!
//! | file | subject |
//! |---|---|
//! | `trouble` | who is down or fails again and again, from the events |
//! | `figures` | what the figures say: blocked threads, full mailboxes, open breakers |

mod figures;
#[cfg(test)]
mod tests;
mod trouble;

use std::{sync::Arc, time::SystemTime};

use crate::{Event, HealthReport, HealthStatus, Reading};

/// How many findings are told.
const FINDINGS_MAX: usize = 20;

/// What is wrong at present.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Diagnosis {
    /// The most important first. Empty: all is well.
    pub findings: Vec<Finding>,
    /// The latest trouble that is over, if there is none now.
    pub last: Option<Event>,
}

/// One thing that is wrong.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Finding {
    /// Whom it is about.
    pub path: Arc<str>,
    /// What is wrong, with its figure.
    pub what: String,
    /// The error itself. It may quote what users sent.
    pub error: Option<Arc<str>>,
    /// Since when, if that is known.
    pub since: Option<SystemTime>,
    /// Whom it drags along.
    pub drags: Vec<Arc<str>>,
    /// What to do.
    pub remedy: &'static str,
    /// The first event that tells of it.
    pub event: Option<u64>,
    /// What changed shortly before: a release, a member that came or went, an action.
    pub before: Option<Event>,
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
            event: None,
            before: None,
        }
    }
}

impl Diagnosis {
    /// Judges a moment. `events` are all that are kept, by number.
    pub fn of(reading: &Reading, events: &[Event], ready: &HealthReport, now: SystemTime) -> Self {
        let mut findings = health_problems(ready, true, now);
        let mut others = trouble::findings(events, reading, now);
        others.extend(figures::findings(reading, now));
        if ready.status == HealthStatus::Down {
            others.extend(not_ready(ready, &others, now));
        }
        findings.extend(others);
        findings.extend(health_problems(ready, false, now));
        findings.truncate(FINDINGS_MAX);
        let last = match findings.is_empty() {
            true => events
                .iter()
                .rev()
                .find(|event| event.is_trouble())
                .cloned(),
            false => None,
        };
        Self { findings, last }
    }

    /// Whether nothing is wrong.
    pub fn is_well(&self) -> bool {
        self.findings.is_empty()
    }

    /// Since when something is wrong.
    pub fn since(&self) -> Option<SystemTime> {
        self.findings
            .iter()
            .filter_map(|finding| finding.since)
            .min()
    }
}

/// Returns the findings for the problems that block readiness, or for those that do not.
fn health_problems(ready: &HealthReport, blocking: bool, now: SystemTime) -> Vec<Finding> {
    let (status, remedy) = match blocking {
        true => (
            "is not ready",
            "stop no other node until this clears; if it lasts, read this node's log",
        ),
        false => (
            "is degraded",
            "the node still serves requests; if this lasts, read its log",
        ),
    };
    let findings = ready.why.iter().filter_map(|why| {
        let problem = why.problem.as_ref();
        let problem = problem.filter(|problem| problem.blocks_readiness == blocking)?;
        let what = format!("{status}: {}", problem.reason);
        let mut finding = Finding::new(why.path.clone(), what, remedy);
        finding.error = problem.detail.as_deref().map(Arc::from);
        finding.since = why.since.and_then(|since| now.checked_sub(since));
        Some(finding)
    });
    findings.collect()
}

/// This node gets no work for a reason that nothing else has told.
fn not_ready(ready: &HealthReport, known: &[Finding], now: SystemTime) -> Vec<Finding> {
    let is_new = |path: &str| !known.iter().any(|finding| *finding.path == *path);
    let why = ready
        .why
        .iter()
        .filter(|why| why.problem.is_none() && is_new(&why.path));
    let findings = why.map(|why| {
        let what = format!("this node gets no new work: {} {}", why.path, why.text);
        let remedy = "nothing, if it is meant to be so; else see what it waits for";
        let mut finding = Finding::new(why.path.clone(), what, remedy);
        finding.since = why.since.and_then(|since| now.checked_sub(since));
        finding
    });
    findings.collect()
}
