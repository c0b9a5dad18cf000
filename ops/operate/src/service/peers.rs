//! The reports that nodes exchange, so that each dashboard covers the whole cluster.
//!
//! This crate sends nothing itself. An app serves [`node_report`] to its peers, and registers the
//! action [`PEERS`], which asks them. A report describes only its own node.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use treewarden_runtime::{Failure, Severity};

use super::{
    ROWS_MAX,
    entities::{self, EntityType},
    overviews::{self, Overviews},
    work::{self, Queue, ReadModel},
};
use crate::{Cursor, Operate, page::json};

/// The action that returns the name and the [`PeerReply`] of each reachable member, as JSON.
pub const PEERS: &str = "peer-reports";
/// How long a node has to send its report.
pub const PEER_TIMEOUT: Duration = Duration::from_secs(3);

/// All peers share one report for this long.
const SHARED_FOR: Duration = Duration::from_secs(1);
/// The number of warnings and errors in a report.
const EVENTS_MAX: usize = 20;
/// The longest text in a report, in bytes.
const TEXT_MAX: usize = 2048;

/// The result of asking one node.
#[derive(Debug, Serialize, Deserialize)]
pub enum PeerReply {
    /// Its [`node_report`].
    Report(String),
    /// It serves no reports.
    Unserved,
    /// The request has failed with this error.
    Failed(String),
}

/// Another release may add or omit fields, except for the findings.
#[derive(Debug, Deserialize)]
pub(super) struct Report {
    pub(super) findings: Vec<serde_json::Map<String, Value>>,
    #[serde(default)]
    pub(super) events: Vec<serde_json::Map<String, Value>>,
    #[serde(default)]
    pub(super) entities: Vec<EntityType>,
    #[serde(default)]
    pub(super) queues: Vec<Queue>,
    #[serde(default)]
    pub(super) read_models: Vec<ReadModel>,
}

/// This node's latest report, from which the next one computes its rates.
pub(crate) struct OwnReport {
    finished: Instant,
    counted: Instant,
    entities: Vec<EntityType>,
    json: String,
}

/// Returns the problems, warnings, entity types and background work of this node, as JSON.
pub fn node_report(operate: Operate) -> BoxFuture<'static, String> {
    Box::pin(async move {
        // The lock is held throughout, so that concurrent callers share one report.
        let mut latest = operate.shared.own_report.lock().await;
        if let Some(latest) = latest
            .as_ref()
            .filter(|latest| latest.finished.elapsed() < SHARED_FOR)
        {
            return latest.json.clone();
        }

        let (reading, verdict, overviews) = tokio::join!(
            operate.reading(),
            operate.verdict(),
            Overviews::collect(&operate, "entities/")
        );

        // Message rates are computed from the counters of the previous report.
        let before = latest.as_ref().map(|latest| {
            (
                reading.instant.saturating_duration_since(latest.counted),
                &latest.entities[..],
            )
        });
        let entities = entities::types(&reading, &overviews, before);

        // The default cursor selects all retained events. The report has the newest ones first.
        let events = operate.events(Cursor::default()).events;
        let events = events
            .iter()
            .rev()
            .filter(|event| event.severity >= Severity::Warn);
        let mut report = json!({
            "findings": json::verdict(&verdict)["findings"],
            "events": events.take(EVENTS_MAX).map(json::event).collect::<Vec<_>>(),
            "entities": entities,
            "queues": work::queues(&reading),
            "read_models": work::read_models(&reading),
        });
        clip(&mut report);

        let own = OwnReport {
            finished: Instant::now(),
            counted: reading.instant,
            entities,
            json: report.to_string(),
        };
        latest.insert(own).json.clone()
    })
}

fn clip(value: &mut Value) {
    match value {
        Value::String(text) => text.truncate(text.floor_char_boundary(TEXT_MAX)),
        Value::Array(items) => {
            items.truncate(ROWS_MAX);
            items.iter_mut().for_each(clip);
        }
        Value::Object(fields) => fields.values_mut().for_each(clip),
        _ => {}
    }
}

/// The reply of each reachable member, or the reason why this node could not ask them.
pub(super) type Replies = Result<BTreeMap<String, PeerReply>, Failure>;

/// Returns `None` if no component exchanges reports.
pub(super) async fn collect(operate: &Operate) -> Option<Replies> {
    let mut actions = operate.system().actions().all().into_iter();
    let action = actions.find(|action| action.is_for_programs && action.verb == PEERS)?;
    let limit = PEER_TIMEOUT + Duration::from_secs(1);
    let replies = overviews::run_within(operate, action, "", limit).await;
    Some(replies.and_then(|json| Ok(serde_json::from_str(&json)?)))
}

#[cfg(test)]
mod tests {
    use treewarden_runtime::{HealthProblem, System};

    use super::*;

    #[tokio::test]
    async fn report_of_a_huge_error_is_small() {
        let system = System::new("test");
        let problem = HealthProblem::degraded("mail", "it fails").with_detail("€".repeat(1 << 16));
        system.health().add(move || Some(vec![problem.clone()]));
        let report = node_report(Operate::attach(&system)).await;
        assert!(report.contains('€') && report.len() < 4 * TEXT_MAX);
        serde_json::from_str::<Report>(&report).unwrap();
    }
}
