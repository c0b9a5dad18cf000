//! Merges the reports of all nodes into one view, and names the nodes that are missing from it.

use std::cmp::Reverse;

use serde::Serialize;
use serde_json::{Value, json};

use super::{
    ROWS_MAX, Service,
    entities::EntityType,
    peers::{PeerReply, Replies, Report},
    work::{Queue, ReadModel},
};
use crate::keys;

/// The most findings in the verdict of a cluster.
const FINDINGS_MAX: usize = 50;
const UNSERVED: &str = "its app is not running";

/// The section `service.whole` of `/api/state`.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Whole {
    /// The nodes that are included, this one first.
    answered: Vec<String>,
    silent: Vec<Silent>,
    entities: Vec<EntityType>,
    queues: Vec<Queue>,
    read_models: Vec<ReadModel>,
    /// The latest warnings and errors of the other nodes.
    events: Vec<Value>,
    /// The findings of the other nodes, with their names.
    #[serde(skip)]
    findings: Vec<(String, Value)>,
}

#[derive(Clone, Debug, Serialize)]
struct Silent {
    node: String,
    why: String,
    /// Whether it may have work. A member that only votes, or that was replaced, has none.
    #[serde(skip)]
    is_missed: bool,
}

/// A row that each node reports for its own share.
pub(super) trait Row {
    fn id(&self) -> &str;
    fn add(&mut self, other: Self);
}

/// Returns the higher of the known values.
pub(super) fn highest(one: Option<f64>, other: Option<f64>) -> Option<f64> {
    one.into_iter().chain(other).reduce(f64::max)
}

fn add_rows<R: Row>(rows: &mut Vec<R>, others: Vec<R>) {
    for other in others {
        match rows.iter_mut().find(|row| row.id() == other.id()) {
            Some(row) => row.add(other),
            None => rows.push(other),
        }
    }
    rows.truncate(ROWS_MAX);
}

impl Whole {
    /// Adds the peers' reports to this node's view. Returns `None` if there is no local cluster
    /// node.
    pub(super) fn of(local: &Service, replies: &Replies) -> Option<Self> {
        let nodes = &local.cluster.nodes;
        let mut whole = Self {
            answered: vec![nodes.iter().find(|node| node.is_local)?.name.clone()],
            entities: local.entities.clone(),
            queues: local.queues.clone(),
            read_models: local.read_models.clone(),
            ..Self::default()
        };

        for node in nodes.iter().filter(|node| !node.is_local) {
            let name = &node.name;
            let has_ranges = node.ranges > 0;
            let reply = replies.as_ref().map(|replies| replies.get(name));
            // `is_missed` is set if the node may have work that this view lacks. A member that only
            // votes, or that was replaced, has no ranges and therefore no work.
            let (why, is_missed) = match (reply, &*node.state) {
                (Ok(Some(PeerReply::Report(json))), _) => match serde_json::from_str(json) {
                    Ok(report) => {
                        whole.add(name, report);
                        continue;
                    }
                    Err(error) => (format!("its report is unreadable: {error}"), true),
                },
                (Ok(Some(PeerReply::Unserved)), _) => (UNSERVED.into(), has_ranges),
                (Ok(Some(PeerReply::Failed(error))), _) => (error.clone(), true),
                // Only reachable members are asked. For the others, the membership gives the most
                // specific reason.
                (_, "absent") => ("it is not a member".into(), has_ranges),
                (_, keys::member_state::DOWN) => ("it is down".into(), has_ranges),
                (Ok(None), _) => ("it is unreachable".into(), true),
                (Err(error), _) => (format!("this node failed to ask it: {error:#}"), true),
            };
            whole.silent.push(Silent {
                node: name.clone(),
                why,
                is_missed,
            });
        }

        whole
            .events
            .sort_by_key(|event| Reverse(event["at"].as_u64()));
        whole.events.truncate(ROWS_MAX);
        Some(whole)
    }

    fn add(&mut self, node: &str, report: Report) {
        self.answered.push(node.into());
        add_rows(&mut self.entities, report.entities);
        add_rows(&mut self.queues, report.queues);
        add_rows(&mut self.read_models, report.read_models);
        // The number of an event has no meaning on another node.
        for mut event in report.events.into_iter().map(Value::Object) {
            event["node"] = node.into();
            event["cause"] = Value::Null;
            self.events.push(event);
        }
        for mut finding in report.findings.into_iter().map(Value::Object) {
            finding["is_remote"] = true.into();
            finding["event"] = Value::Null;
            self.findings.push((node.into(), finding));
        }
    }

    /// Adds the silent nodes and the findings of the others to this node's findings.
    pub(super) fn complete(&self, findings: &mut Vec<Value>) {
        for finding in &mut *findings {
            finding["nodes"] = json!(self.answered[..1]);
        }
        findings.extend(self.silence(findings));
        for (node, finding) in &self.findings {
            let same = findings.iter_mut().find(|known| is_same(known, finding));
            if let Some(nodes) = same.and_then(|known| known["nodes"].as_array_mut()) {
                nodes.push(json!(node));
                nodes.dedup();
            } else if findings.len() < FINDINGS_MAX {
                let mut finding = finding.clone();
                finding["nodes"] = json!([node]);
                // An effect is shown below its cause, which this node may not report.
                let is_cause = |known: &Value| known["path"] == finding["caused_by"];
                if !findings.iter().any(is_cause) {
                    finding["caused_by"] = Value::Null;
                }
                findings.push(finding);
            }
        }
        if let Some((_, rest)) = findings.split_first_mut() {
            rest.sort_by_key(|event| !is_about_member(event) && event["caused_by"].is_null());
        }
    }

    /// Returns a finding for the silent nodes that have none yet.
    fn silence(&self, known: &[Value]) -> Option<Value> {
        let is_known = |node: &str| {
            known
                .iter()
                .any(|known| known["path"] == format!("member/{node}"))
        };
        let missed = self
            .silent
            .iter()
            .filter(|peer| peer.is_missed && !is_known(&peer.node));
        let (nodes, reasons): (Vec<_>, Vec<_>) = missed
            .map(|peer| (&*peer.node, format!("{}: {}", peer.node, peer.why)))
            .unzip();
        nodes.first()?;
        Some(json!({
            "path": "cluster",
            "what": format!("may have unseen problems: {} did not answer", nodes.join(", ")),
            "error": reasons.join("; "),
            "remedy": "Open the dashboard of each such node, or check its process and network.",
            "since": null,
            "drags": [],
            "count": 1,
            "alike": [],
            "caused_by": null,
            "event": null,
            "before": null,
        }))
    }
}

fn is_about_member(finding: &Value) -> bool {
    finding["path"]
        .as_str()
        .is_some_and(|path| path.starts_with("member/"))
}

/// Each node describes a lost member in its own words. Any other difference may matter.
fn is_same(one: &Value, other: &Value) -> bool {
    let agree = |field: &str| one[field] == other[field];
    agree("path") && agree("count") && (is_about_member(one) || agree("what") && agree("error"))
}

#[cfg(test)]
mod tests {
    use treewarden_runtime::Failure;

    use super::{super::cluster::Node, *};

    /// Returns the view of `a`, in a cluster whose other nodes have these states and ranges.
    fn whole(others: &[(&str, &str, u64)], replies: &Replies) -> Whole {
        let mut local = Service::default();
        for &(name, state, ranges) in [("a", "alive", 1)].iter().chain(others) {
            let mut node = Node::default();
            node.name = name.into();
            node.state = state.into();
            node.ranges = ranges;
            node.is_local = name == "a";
            local.cluster.nodes.push(node);
        }
        Whole::of(&local, replies).unwrap()
    }

    #[test]
    fn silent_node_is_named_and_is_a_problem_if_it_may_have_work() {
        let from_b = |reply| Ok([("b".into(), reply)].into());
        let cases: [(_, _, Replies, _); 8] = [
            ("alive", 1, from_b(PeerReply::Unserved), true),
            ("alive", 0, from_b(PeerReply::Unserved), false),
            (
                "alive",
                0,
                from_b(PeerReply::Failed("timeout".into())),
                true,
            ),
            ("alive", 0, from_b(PeerReply::Report("{}".into())), true),
            ("alive", 0, Err(Failure::msg("blocked")), true),
            ("unreachable", 0, Ok([].into()), true),
            ("down", 1, Ok([].into()), true),
            ("absent", 0, Ok([].into()), false),
        ];
        for (state, ranges, replies, is_problem) in cases {
            let whole = whole(&[("b", state, ranges)], &replies);
            let mut findings = Vec::new();
            whole.complete(&mut findings);
            assert_eq!((whole.answered.len(), &*whole.silent[0].node), (1, "b"));
            let is_named = json!(findings).to_string().contains("b did not answer");
            assert_eq!(is_named, is_problem, "{state} {ranges} {replies:?}");
        }
    }

    #[test]
    fn key_that_two_nodes_have_served_is_listed_once() {
        let report = |name: &str| {
            let hot_keys = json!([{ "key": "moved", "percent": 60 }]);
            let report = json!({
                "findings": [],
                "entities": [{ "name": "t", "rate": 5, "hot_keys": hot_keys }],
                "queues": [],
                "read_models": [],
            });
            (name.to_owned(), PeerReply::Report(report.to_string()))
        };
        let replies = Ok([report("b"), report("c")].into());
        let whole = whole(&[("b", "alive", 1), ("c", "alive", 1)], &replies);
        assert_eq!(
            json!(whole)["entities"][0]["hot_keys"],
            json!([{ "key": "moved", "percent": 60 }])
        );
    }

    #[test]
    fn rows_are_summed_and_only_equal_findings_are_merged() {
        let report = |name: &str, number: u64| {
            let hot_keys = json!([{ "key": name, "percent": 100 }]);
            let report = json!({
                "findings": [{ "path": "db" }, { "path": "q", "error": name, "caused_by": "x" }],
                "entities": [{ "name": "t", "active": number, "rate": number, "hot_keys": hot_keys }],
                "queues": [{ "path": "q", "failing": number, "lag": number }],
                "read_models": [{ "name": "m", "state": name, "is_failing": name == "c" }],
                "of_a_later_release": 1,
            });
            (name.to_owned(), PeerReply::Report(report.to_string()))
        };
        let replies = Ok([report("b", 1), report("c", 3)].into());
        let whole = whole(&[("b", "alive", 1), ("c", "alive", 1)], &replies);
        let mut findings = vec![json!({ "path": "db" })];
        whole.complete(&mut findings);
        let nodes: Vec<_> = findings.iter().map(|finding| &finding["nodes"]).collect();
        assert_eq!(json!(nodes), json!([["a", "b", "c"], ["b"], ["c"]]));
        assert!(
            findings
                .iter()
                .all(|finding| finding["caused_by"].is_null())
        );
        let whole = json!(whole);
        assert_eq!(whole["entities"][0]["active"], 4);
        assert_eq!(
            whole["entities"][0]["hot_keys"][0],
            json!({ "key": "c", "percent": 75 })
        );
        assert_eq!(whole["queues"][0]["failing"], 4);
        assert_eq!(whole["queues"][0]["lag"], 3.0);
        assert_eq!(whole["read_models"][0]["state"], "c");
    }
}
