//! The JSON for the dashboard. Times are Unix milliseconds, so that they do not change with age.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde_json::{Value, json};

use crate::{
    Diagnosis, Event, Finding, Point, Reading,
    audit::{self, Audit},
    rows::{Row, Rows},
};

pub(crate) fn time(at: SystemTime) -> u64 {
    let since = at.duration_since(UNIX_EPOCH).unwrap_or_default();
    since.as_millis() as u64
}

/// Rounds a time down to five seconds. It is derived from an age, and would otherwise differ in
/// each update.
fn about(at: SystemTime) -> u64 {
    time(at) / 5000 * 5000
}

pub(crate) fn event(event: &Event) -> Value {
    json!({
        "number": event.number,
        "at": time(event.at),
        "last": time(event.last_at),
        "count": event.count,
        "path": &*event.path,
        "kind": event.kind,
        "severity": event.severity.kind(),
        "reason": event.reason,
        "text": &*event.text,
        "handling": event.handling,
        "request": event.request_id.map(|id| id.to_string()),
        "cause": event.cause,
    })
}

pub(crate) fn verdict(verdict: &Diagnosis) -> Value {
    json!({
        "findings": verdict.findings.iter().map(finding).collect::<Vec<_>>(),
        "last": verdict.last.as_ref().map(event),
    })
}

fn finding(finding: &Finding) -> Value {
    json!({
        "path": &*finding.path,
        "what": finding.what,
        "error": finding.error.as_deref(),
        "since": finding.since.map(|since| match finding.event {
            Some(_) => time(since),
            None => about(since),
        }),
        "drags": finding.drags.iter().map(|path| &**path).collect::<Vec<_>>(),
        "count": finding.count,
        "alike": finding.alike.iter().map(|path| &**path).collect::<Vec<_>>(),
        "caused_by": finding.caused_by.as_deref(),
        "remedy": match &finding.command {
            Some(command) => format!("{} Run: {command}", finding.remedy),
            None => finding.remedy.into(),
        },
        "event": finding.event,
        "before": finding.before.as_ref().map(event),
    })
}

pub(super) fn audit(system: &str, audit: &Audit) -> Value {
    let finding = |finding: &audit::Finding| {
        let rule = finding.rule;
        json!({
            "name": rule.name,
            "risk": rule.risk.kind(),
            "path": finding.path,
            "reason": finding.reason,
            "then": rule.then,
            "remedy": rule.remedy,
            "runbook": rule.runbook(),
        })
    };
    json!({
        "system": system,
        "at": time(audit.at),
        "findings": audit.findings.iter().map(finding).collect::<Vec<_>>(),
        "left_out": audit.left_out,
    })
}

/// Encodes a point as an array: time, handled, crashes, requests, errors, busy milliseconds,
/// buckets, refusals.
pub(super) fn point(point: &Point) -> Value {
    let busy = point.busy.as_millis() as u64;
    json!([
        time(point.at),
        point.handled,
        point.crashes,
        point.requests,
        point.errors,
        busy,
        point.buckets,
        point.refused,
    ])
}

pub(super) fn cluster(reading: &Reading) -> Value {
    let nodes = reading
        .nodes
        .iter()
        .map(|node| json!({ "name": node.name, "state": node.state, "members": node.members }));
    nodes.collect()
}

pub(super) fn summary(reading: &Reading) -> Value {
    let sum = reading.sum();
    json!({
        "running": sum.running,
        "waiting": sum.waiting,
        "stopped": sum.stopped,
        "queued": sum.queued,
        "memory": reading.process.as_ref().map(|process| process.resident_bytes >> 20),
        "threads": reading.workers.as_ref().map(|workers| workers.threads),
        "ready": reading.ready,
    })
}

pub(super) fn rows(rows: &Rows) -> Value {
    json!({ "all": rows.all, "rows": rows.rows.iter().map(row).collect::<Vec<_>>() })
}

fn row(row: &Row) -> Value {
    let crashes: u64 = row
        .totals
        .exits
        .by_reason()
        .iter()
        .map(|(_, count)| count)
        .sum();
    json!({
        "path": &*row.path,
        "kind": row.kind,
        "state": row.state,
        "collapsed": row.is_collapsed,
        "below": row.below,
        "waiting": row.waiting,
        "queued": row.queued,
        "full": (100.0 * row.fullness) as u64,
        "handled": row.totals.handled,
        "restarts": row.totals.restarts,
        "crashes": crashes,
        "shed": row.totals.shed.total(),
        "rate": row.rate.map(|rate| (10.0 * rate).round() / 10.0),
    })
}

/// Returns the delay until the next poll, so that polling uses about `1 / part` of a core. The
/// delay is between `at_least` and 20 times that.
pub(super) fn pause(took: Duration, part: u32, at_least: Duration) -> Duration {
    (took * part).clamp(at_least, 20 * at_least)
}
