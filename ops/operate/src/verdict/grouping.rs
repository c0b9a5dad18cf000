//! Merges identical findings, and puts a root cause before the findings that it may explain.

use std::{
    collections::{HashMap, hash_map::Entry},
    time::Duration,
};

use super::Finding;
use crate::{
    Reading, keys,
    service::{label, samples},
};

/// The maximum number of other paths that a merged finding lists.
const ALIKE_MAX: usize = 20;
/// A lost node can cause problems for this long before it is detected.
const DETECTION_MAX: Duration = Duration::from_secs(60);
/// A problem of the application that starts later than this after the loss has another cause.
const EFFECT_DELAY_MAX: Duration = Duration::from_secs(5 * 60);

/// The layers of a cluster. Each one depends on those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
enum Layer {
    Membership,
    Consensus,
    Volumes,
    Sharding,
    Application,
}

fn layer(finding: &Finding) -> Option<Layer> {
    Some(match finding.path.split('/').next()? {
        "member" | "membership" => Layer::Membership,
        "consensus" => Layer::Consensus,
        "volumes" => Layer::Volumes,
        "sharding" => Layer::Sharding,
        "app" | "projection" | "reminders" | "store" => Layer::Application,
        _ => return None,
    })
}

pub(super) fn grouped(mut findings: Vec<Finding>, reading: &Reading) -> Vec<Finding> {
    let is_lost = |finding: &Finding| layer(finding) == Some(Layer::Membership);
    if findings.iter().any(is_lost) {
        findings.extend(lost_data(reading));
    }
    let mut findings = merged(findings);
    sort_layers(&mut findings);
    let Some(root) = findings.iter().find(|finding| is_lost(finding)).cloned() else {
        return findings;
    };
    for finding in findings
        .iter_mut()
        .filter(|finding| may_explain(&root, finding))
    {
        finding.caused_by = Some(root.path.clone());
    }

    // If the loss costs the Raft store its majority, that is the worst news, and comes first.
    findings.sort_by_key(|finding| {
        let is_of_store = layer(finding) == Some(Layer::Consensus);
        (!is_of_store, !is_lost(finding), finding.caused_by.is_none())
    });
    findings
}

/// Sorts the findings of the cluster by layer. All other findings keep their positions.
fn sort_layers(findings: &mut [Finding]) {
    let has_layer = |finding: &Finding| layer(finding).is_some();
    let mut sorted: Vec<_> = findings
        .iter()
        .filter(|finding| has_layer(finding))
        .cloned()
        .collect();
    sorted.sort_by_key(layer);
    let positions = findings.iter_mut().filter(|finding| has_layer(finding));
    for (position, finding) in positions.zip(sorted) {
        *position = finding;
    }
}

fn may_explain(root: &Finding, finding: &Finding) -> bool {
    let delay_max = match layer(finding) {
        None | Some(Layer::Membership | Layer::Consensus) => return false,
        Some(Layer::Application) => EFFECT_DELAY_MAX,
        Some(_) => Duration::MAX,
    };
    let Some((lost, since)) = root.since.zip(finding.since) else {
        return true;
    };
    match since.duration_since(lost) {
        Ok(delay) => delay <= delay_max,
        Err(earlier) => earlier.duration() <= DETECTION_MAX,
    }
}

/// Returns what the loss of a node costs. On their own, these states are brief and normal.
fn lost_data(reading: &Reading) -> Vec<Finding> {
    let mut findings = Vec::new();
    let above_zero = |metric| samples(reading, metric).filter(|sample| sample.value > 0.0);

    for sample in above_zero(keys::volumes_degraded::METRIC) {
        let name = label(sample, keys::volumes_degraded::VOLUMES);
        findings.push(Finding::new(
            format!("volumes/{name}"),
            "has volumes that lack a replica or a leader",
            "Do not stop another node until the lost node is back or its replicas are rebuilt.",
        ));
    }

    for sample in above_zero(keys::ranges_unowned::METRIC) {
        let name = label(sample, keys::ranges_unowned::SHARDING);
        findings.push(Finding::new(
            format!("sharding/{name}"),
            "has ranges without an owner",
            "Check that another node has a session and is not cordoned.",
        ));
    }

    findings
}

/// Merges each finding into the first one that differs from it only in names and numbers.
fn merged(findings: Vec<Finding>) -> Vec<Finding> {
    let mut merged = Vec::<Finding>::new();
    let mut positions = HashMap::new();
    for finding in findings {
        let error = finding.error.as_deref().unwrap_or_default();
        // The stores of one read model fail at different events, so their errors differ. The path
        // replaces the error in the key, which merges them but keeps read models apart.
        let error = if finding.path.starts_with("projection/") {
            finding.path.to_string()
        } else {
            pattern(error, &finding.path)
        };
        let what = pattern(&finding.what, &finding.path);

        let first = match positions.entry((layer(&finding), finding.remedy, what, error)) {
            Entry::Occupied(entry) => &mut merged[*entry.get()],
            Entry::Vacant(entry) => {
                entry.insert(merged.len());
                merged.push(finding);
                continue;
            }
        };

        // The merged finding starts at the earliest known time.
        first.since = first.since.into_iter().chain(finding.since).min();
        first.drags.extend(finding.drags);
        // One path can have several similar findings. A listed path is not counted again.
        if finding.path != first.path && !first.alike.contains(&finding.path) {
            first.count += 1;
            if first.alike.len() < ALIKE_MAX {
                first.alike.push(finding.path);
            }
        }
    }

    merged
}

/// Returns the words of a text, without digits and without the name of its subject.
fn pattern(text: &str, path: &str) -> String {
    let without_digits = |text: &str| text.replace(|c: char| c.is_ascii_digit(), "");
    let name = without_digits(path.rsplit('/').next().unwrap_or(path));
    let text = without_digits(&text.replace(path, ""));
    let words = text.split(|c: char| c.is_whitespace() || "\"/:;,.()@".contains(c));
    words.filter(|word| *word != name).collect()
}
