//! The blocking requests that an experiment sends to the dashboard of a node.

use std::time::Duration;

use serde_json::{Value, json};

use super::Endpoint;
use treewarden_operate::api_client as client;

/// A paused node must not delay the renewal of the faults on other nodes.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(2);
/// A fault begins at once, but the node may be busy.
const ORDER_TIME_MAX: Duration = Duration::from_secs(4);

/// An event, as the dashboard's API returns it.
#[derive(Clone, Debug)]
pub(super) struct NodeEvent {
    pub(super) number: u64,
    /// The Unix time of its first occurrence in milliseconds, by the node's clock.
    pub(super) at: u64,
    /// The time of its latest occurrence.
    pub(super) last_at: u64,
    /// How often it has occurred.
    pub(super) count: u64,
    pub(super) kind: String,
    pub(super) path: String,
    pub(super) text: String,
    pub(super) is_trouble: bool,
}

/// The result of polling a node.
#[derive(Clone, Debug)]
pub(super) struct PollResult {
    /// The text of `/metrics`.
    pub(super) metrics: String,
    /// The latest events, the newest first.
    pub(super) events: Vec<NodeEvent>,
    /// Whether the node has further events that are not in `events`.
    pub(super) has_more: bool,
}

impl Endpoint {
    /// Polls the node. If `run` is given, this also renews the faults of that run.
    pub(super) fn look(&self, run: Option<&str>) -> Result<PollResult, String> {
        if let Some(run) = run {
            // The renewal goes first, because it must not be late.
            self.order("renew", run, "")?;
        }
        let metrics = self.get("/metrics")?;
        if !metrics.contains("\ntreewarden_") {
            return Err("it is not a Treewarden dashboard".into());
        }
        let events = self.get("/api/events?severity=info")?;
        let events: Value = serde_json::from_str(&events).map_err(|error| error.to_string())?;
        let listed = events["events"].as_array().into_iter().flatten();
        Ok(PollResult {
            metrics,
            events: listed.map(parse_event).collect(),
            has_more: events["more"] == true,
        })
    }

    fn get(&self, target: &str) -> Result<String, String> {
        let answer = client::request(&self.addr, target, None, ANSWER_TIME_MAX);
        let answer = answer.map_err(|error| error.to_string())?;
        if answer.status.is_success() {
            Ok(answer.body)
        } else {
            Err(answer.describe())
        }
    }

    /// Runs one of the actions for experiments, and returns its result.
    pub(super) fn order(&self, verb: &str, value: &str, by: &str) -> Result<String, String> {
        let order = json!({ "path": crate::offer::PATH, "verb": verb, "value": value, "by": by });
        let answer = client::request(
            &self.addr,
            "/api/actions",
            Some(&order.to_string()),
            ORDER_TIME_MAX,
        );
        answer.map_err(|error| error.to_string())?.outcome()
    }
}

fn parse_event(event: &Value) -> NodeEvent {
    let text = |name: &str| client::plain(event[name].as_str().unwrap_or(""));
    NodeEvent {
        number: event["number"].as_u64().unwrap_or(0),
        at: event["at"].as_u64().unwrap_or(0),
        last_at: event["last"].as_u64().unwrap_or(0),
        count: event["count"].as_u64().unwrap_or(1),
        kind: text("kind"),
        path: text("path"),
        text: text("text"),
        is_trouble: matches!(event["severity"].as_str(), Some("warn" | "error")),
    }
}
