//! Findings from metrics: blocked threads, full mailboxes and open circuit breakers.

use std::time::{Duration, SystemTime};

use treewarden_runtime::protection::Passage;

use super::Finding;
use crate::Reading;

/// An empty task waits longer only if the worker threads are blocked, or far too busy.
const LAG_MAX: Duration = Duration::from_millis(500);
/// Above this fill ratio, a mailbox is about to block its senders or drop messages.
const FULLNESS_MAX: f64 = 0.9;
/// The maximum number of full mailboxes that are listed.
const GROUPS_TOLD: usize = 3;

pub(super) fn findings(reading: &Reading, now: SystemTime) -> Vec<Finding> {
    let mut findings = Vec::new();

    if let Some(workers) = &reading.workers
        && workers.lag >= LAG_MAX
    {
        let lag = workers.lag.as_millis();
        findings.push(Finding::new(
            "runtime",
            format!("has blocked or overloaded worker threads: an empty task waited {lag} ms"),
            "Look for handlers that block. With a handler_budget, the log names the message.",
        ));
    }

    if reading.handlers_hung > 0 {
        findings.push(Finding::new(
            "runtime",
            format!(
                "has {} abandoned handlers that still block a thread",
                reading.handlers_hung
            ),
            // 8 is the default `hung_max`, at which the watchdog stops abandoning handlers.
            "The events name the messages. Restart this process before there are 8.",
        ));
    }

    let blocked = reading
        .protections
        .iter()
        .filter(|protection| protection.passage == Passage::Blocked);
    findings.extend(blocked.map(|protection| {
        let path = format!("{}/{}", protection.kind, protection.name);
        let what = format!("is {} and rejects all calls", protection.state);
        let remedy = "Check the dependency that it protects. Do not force it closed.";
        let mut finding = Finding::new(path, what, remedy);
        finding.since = protection.since.and_then(|since| now.checked_sub(since));
        finding
    }));

    let mut full: Vec<_> = reading
        .groups
        .iter()
        .filter(|group| group.queue_fullness >= FULLNESS_MAX)
        .collect();
    full.sort_by_key(|group| std::cmp::Reverse(group.queued));
    findings.extend(full.into_iter().take(GROUPS_TOLD).map(|group| {
        let percent = (100.0 * group.queue_fullness) as u64;
        Finding::new(
            group.name.clone(),
            format!(
                "has a mailbox that is {percent}% full, and {} queued messages in total",
                group.queued
            ),
            "Add workers or shed less important messages; see docs/concepts/overload.md.",
        )
    }));

    findings
}
