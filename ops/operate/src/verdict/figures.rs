//! What the figures say, without any event: blocked threads, full mailboxes, open breakers.

use std::time::{Duration, SystemTime};

use treewarden_runtime::protection::Passage;

use super::Finding;
use crate::Reading;

/// An empty task waits longer only if the worker threads are blocked, or far too busy.
const LAG_MAX: Duration = Duration::from_millis(500);
/// A mailbox that is fuller is about to hold up or lose messages.
const FULLNESS_MAX: f64 = 0.9;
/// How many mailboxes are told.
const GROUPS_TOLD: usize = 3;

pub(super) fn findings(reading: &Reading, now: SystemTime) -> Vec<Finding> {
    let mut findings = Vec::new();
    if let Some(workers) = &reading.workers
        && workers.lag >= LAG_MAX
    {
        let lag = workers.lag.as_millis();
        findings.push(Finding::new(
            "runtime",
            format!("worker threads are blocked or far too busy: an empty task waited {lag} ms"),
            "look for handlers that block, and set a handler_budget: the log then names the message",
        ));
    }
    if reading.handlers_hung > 0 {
        findings.push(Finding::new(
            "runtime",
            format!(
                "{} handlers were given up and still hold a thread",
                reading.handlers_hung
            ),
            "the events name the messages; restart this process before there are 8",
        ));
    }
    let blocked = reading
        .protections
        .iter()
        .filter(|seen| seen.passage == Passage::Blocked);
    findings.extend(blocked.map(|seen| {
        let path = format!("{}/{}", seen.kind, seen.name);
        let what = format!("nothing gets through: it is {}", seen.state);
        let remedy = "look at what is behind it; do not force it closed";
        let mut finding = Finding::new(path, what, remedy);
        finding.since = seen.since.and_then(|since| now.checked_sub(since));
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
                "a mailbox is {percent} % full; {} messages wait in all",
                group.queued
            ),
            "more workers, or shed what matters less: docs/concepts/overload.md",
        )
    }));
    findings
}
