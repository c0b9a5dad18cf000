//! The action `overview` of the path `directory`, from which the dashboard and `treewarden top` show
//! where singletons, keys and names are, and which links are broken.
//!
//! Each line has three fields, separated by tabs: the kind, the name and the state.

use std::{collections::BTreeMap, fmt::Write as _, future::ready, sync::Arc};

use treewarden_runtime::{Action, Failure};

use super::Inner;
use crate::{groups::calls::keyed::BUCKET_PREFIX, membership::NodeId};

/// The greatest number of listed names. One more line counts the others.
const NAMES_MAX: usize = 50;

/// Registers the action for as long as the node runs.
pub(super) fn offer(node: &Arc<Inner>) {
    if node.is_secondary {
        return;
    }
    let weak = Arc::downgrade(node);
    node.system.actions().add(move || {
        weak.upgrade().filter(|node| !node.agent.has_stopped())?;
        let weak = weak.clone();
        let act = move |_| {
            let node = weak.upgrade();
            let node = node.ok_or_else(|| Failure::msg("the node has stopped"));
            ready(node.map(|node| overview(&node)))
        };
        Some(vec![
            Action::new("directory", "overview", "", act).for_programs(),
        ])
    });
}

fn overview(node: &Inner) -> String {
    let mut text = String::new();
    let mut line = |kind: &str, name: &str, state: &str| {
        let _ = writeln!(text, "{kind}\t{}\t{state}", escaped(name));
    };

    // Links to a member that gossip cannot reach are expected to fail.
    for member in node.agent.members() {
        if member.state.is_reachable() && node.links.status(&member.id).is_broken {
            line("link", member.id.name.as_str(), "broken");
        }
    }

    let singletons = node.elections.holders();
    for (name, holders) in &singletons {
        line("singleton", name, &names_of(holders));
    }

    let mut keyed: BTreeMap<String, BTreeMap<String, usize>> = BTreeMap::new();
    for (bucket, holder) in node.directory.holders_with_prefix(BUCKET_PREFIX) {
        if let Some((name, _number)) = bucket[BUCKET_PREFIX.len()..].rsplit_once('/') {
            let hosts = keyed.entry(name.to_owned()).or_default();
            *hosts.entry(holder.name.to_string()).or_default() += 1;
        }
    }
    for (name, hosts) in keyed {
        let shares = hosts
            .iter()
            .map(|(host, buckets)| format!("{host} ({buckets})"));
        line("keyed", &name, &Vec::from_iter(shares).join(", "));
    }

    // A singleton's actor has the singleton's name.
    let listed = Vec::from_iter(singletons.keys().map(String::as_str));
    let (names, omitted) = node.directory.first_names(NAMES_MAX, &listed);
    for (name, holder) in names {
        line("name", &name, holder.name.as_str());
    }
    if omitted > 0 {
        line("omitted", "name", &omitted.to_string());
    }
    text
}

/// Escapes the control characters of a name, which include the separators of fields and lines.
/// Readers show the result as it is, so all other characters stay unchanged.
fn escaped(name: &str) -> String {
    let mut text = String::with_capacity(name.len());
    for character in name.chars() {
        if character.is_control() {
            text.extend(character.escape_debug());
        } else {
            text.push(character);
        }
    }
    text
}

fn names_of(nodes: &[NodeId]) -> String {
    Vec::from_iter(nodes.iter().map(|node| node.name.as_str())).join(", ")
}
