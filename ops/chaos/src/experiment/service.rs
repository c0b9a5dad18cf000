//! The blocking requests that an experiment sends to the dashboard of a node.

use std::time::Duration;

use serde_json::{Value, json};

use super::Endpoint;
use crate::client;

/// A paused node must not delay the renewal of the faults on other nodes.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(2);
/// A fault begins at once, but the node may be busy.
const ORDER_TIME_MAX: Duration = Duration::from_secs(4);

/// An event, as the page tells it.
#[derive(Clone, Debug)]
pub(super) struct Told {
    pub(super) number: u64,
    /// Milliseconds since 1970, by the clock of the node.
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

/// What one look at a node has brought.
#[derive(Clone, Debug)]
pub(super) struct Looked {
    /// What `/metrics` says.
    pub(super) metrics: String,
    /// The latest events, the newest first.
    pub(super) events: Vec<Told>,
    /// There were more.
    pub(super) has_more: bool,
}

impl Endpoint {
    /// Looks at the node, and says that the run is still there if it has one.
    pub(super) fn look(&self, run: Option<&str>) -> Result<Looked, String> {
        if let Some(run) = run {
            // First: it is what must not be late.
            self.order("renew", run, "")?;
        }
        let metrics = self.get("/metrics")?;
        if !metrics.contains("\ntreewarden_") {
            return Err("it is not a Treewarden dashboard".into());
        }
        let events = self.get("/api/events?severity=info")?;
        let events: Value = serde_json::from_str(&events).map_err(|error| error.to_string())?;
        let told = events["events"].as_array().into_iter().flatten();
        Ok(Looked {
            metrics,
            events: told.map(told_of).collect(),
            has_more: events["more"] == true,
        })
    }

    fn get(&self, target: &str) -> Result<String, String> {
        let answer = client::request(&self.addr, target, None, ANSWER_TIME_MAX);
        let answer = answer.map_err(|error| error.to_string())?;
        match answer.status.is_success() {
            true => Ok(answer.body),
            false => Err(answer.describe()),
        }
    }

    /// Does one of the actions for experiments, and returns what was said.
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

fn told_of(event: &Value) -> Told {
    let text = |name: &str| client::plain(event[name].as_str().unwrap_or(""));
    Told {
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
