//! Findings from what callers notice: work that is stuck, and calls that fail.
//!
//! They keep the verdict true if no component knows the cause.

use std::time::SystemTime;

use super::Finding;
use crate::{
    Reading,
    keys::{self, router_workers},
    service::{label, samples},
};

/// A queue is late once a delivery that is due has waited for this many seconds.
pub(crate) const LATE_SECONDS: f64 = 60.0;
/// One failure in this many requests is a problem, as for the alert `ErrorRate`.
const FAILURE_ONE_IN: u64 = 20;

pub(super) fn stuck_work(reading: &Reading, now: SystemTime) -> Vec<Finding> {
    let mut findings = Vec::new();

    for (path, backlog) in &reading.stuck {
        let mut finding = Finding::new(
            path.clone(),
            format!("takes no message, although {} are queued", backlog.queued),
            "Find out what its handler waits for, or restart it.",
        );
        finding.since = now.checked_sub(reading.instant.duration_since(backlog.since));
        findings.push(finding);
    }

    let ages = samples(reading, keys::app_queue::OLDEST_SECONDS);
    for age in ages.filter(|age| age.value >= LATE_SECONDS) {
        let app = label(age, keys::app_queue::APP);
        let queue = label(age, keys::app_queue::QUEUE);
        findings.push(Finding::new(
            format!("app/{app}/{queue}"),
            "has deliveries that are more than a minute late",
            "Check the speed of their receivers, and whether a handler hangs.",
        ));
    }

    let workers = samples(reading, router_workers::METRIC);
    let ready =
        workers.filter(|sample| label(sample, router_workers::STATE) == router_workers::READY);
    for router in ready.filter(|sample| sample.value == 0.0) {
        findings.push(Finding::new(
            label(router, router_workers::ROUTER),
            "has no worker that is ready",
            "Start its workers, or check the events for why they have stopped.",
        ));
    }

    findings
}

pub(super) fn failed_calls(reading: &Reading) -> Vec<Finding> {
    let mut findings = Vec::new();
    let recent = reading.recent;

    if recent.failed > 0 && recent.failed * FAILURE_ONE_IN >= recent.requests {
        // The counts are in the error, so that the description stays the same while it lasts.
        let mut finding = Finding::new(
            "requests",
            "are failing or being refused",
            "Check the other problems, the log, and whether a release or a dependency has changed.",
        );
        let counts = format!("{} of the latest {}", recent.failed, recent.requests);
        finding.error = Some(format!("{counts} got a server error or a refusal").into());
        findings.push(finding);
    }

    if recent.critical_lost > 0 {
        findings.push(Finding::new(
            "mailboxes",
            "have dropped critical messages",
            "Add workers or shed less important messages; see docs/concepts/overload.md.",
        ));
    }

    findings
}
