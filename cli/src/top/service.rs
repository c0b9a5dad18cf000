//! Renders the views of a stateful service. A view without data is left out.

use std::{
    fmt::Write as _,
    time::{SystemTime, UNIX_EPOCH},
};

use serde_json::Value;

use crate::escape;

/// How many cluster-wide names are shown.
const NAMES_MAX: usize = 8;

pub(super) fn render(text: &mut String, service: &Value) {
    let sums = Some(&service["whole"]).filter(|whole| whole.is_object());
    scope(text, service);
    entities(text, sums.unwrap_or(service));
    work(text, sums.unwrap_or(service));
    cluster(text, service);
    directory(text, &service["directory"]);
    backups(text, service);
}

/// Names the nodes that the verdict and the tables cover.
fn scope(text: &mut String, service: &Value) {
    let nodes = list(&service["nodes"]).len();
    let whole = &service["whole"];
    let _ = match list(&whole["answered"]).len() {
        _ if nodes < 2 => return,
        0 => writeln!(text, "\nThis view covers only this node."),
        count => writeln!(text, "\nThis view covers {count} of {nodes} nodes."),
    };
    for it in list(&whole["silent"]) {
        let _ = writeln!(
            text,
            "  no answer from {}: {}",
            name(&it["node"]),
            name(&it["why"])
        );
    }
}

/// Renders a row for each entity type, with notes on further lines below it.
fn entities(text: &mut String, service: &Value) {
    let mut line = |[name, active, rate, median, p99, queued, failures]: [&str; 7], note: &str| {
        let numbers = format!("{active:>8} {rate:>9} {median:>8} {p99:>8} {queued:>7}");
        let _ = writeln!(text, "{name:<24} {numbers} {failures:>9}{note}");
    };

    for (index, entity_type) in list(&service["entities"]).iter().enumerate() {
        // The header comes with the first row, so that an empty table is left out.
        if index == 0 {
            // The title is padded here, because `line` would count the newline toward its width.
            let title = format!("\n{:<24}", "ENTITIES");
            line(
                [
                    &title, "active", "msgs/s", "median", "p99", "queued", "failures",
                ],
                "",
            );
        }

        let hot = list(&entity_type["hot_keys"]).iter().take(3);
        let hot: Vec<_> = hot
            .map(|hot| format!("{} ({}%)", name(&hot["key"]), number(&hot["percent"])))
            .collect();
        let mut note = String::new();
        if number(&entity_type["down"]) > 0 {
            let _ = write!(
                note,
                "\n  down after failures: {}",
                number(&entity_type["down"])
            );
        }
        let count_labels = [
            ("subscriptions", "subscribed"),
            ("interrupted", "interrupted"),
            ("transient", "with transient state"),
        ];
        let nonzero = counts(entity_type, &count_labels);
        if !nonzero.is_empty() {
            let _ = write!(note, "\n  {}", nonzero.join(", "));
        }
        if !hot.is_empty() {
            let _ = write!(note, "\n  hottest: {}", hot.join(", "));
        }

        let cells = [
            name(&entity_type["name"]),
            number(&entity_type["active"]).to_string(),
            entity_type["rate"]
                .as_f64()
                .map_or("-".into(), |rate| format!("{rate:.1}")),
            duration(&entity_type["median"]),
            duration(&entity_type["p99"]),
            number(&entity_type["queued"]).to_string(),
            number(&entity_type["failed"]).to_string(),
        ];
        line(cells.each_ref().map(String::as_str), &note);
    }
}

/// Renders the queues and the read models in one table. Both become rows of a title, a state, a
/// backlog and a lag.
fn work(text: &mut String, service: &Value) {
    let queues = list(&service["queues"]).iter().map(|queue| {
        let problems = counts(queue, &[("failing", "failing"), ("dead_letters", "dead")]);
        (
            name(&queue["name"]),
            joined(problems, "working"),
            &queue["pending"],
            &queue["lag"],
        )
    });

    let read_models = list(&service["read_models"]).iter().map(|model| {
        let title = format!("read-model/{}", name(&model["name"]));
        (
            title,
            name(&model["state"]),
            &model["backlog"],
            &model["lag"],
        )
    });

    for (index, (title, state, backlog, lag)) in queues.chain(read_models).enumerate() {
        if index == 0 {
            let _ = writeln!(
                text,
                "\n{:<38} {:<22} {:>8} {:>8}",
                "BACKGROUND WORK", "state", "backlog", "lag"
            );
        }
        let backlog = number(backlog);
        let lag = duration(lag);
        let _ = writeln!(text, "{title:<38} {state:<22} {backlog:>8} {lag:>8}");
    }
}

/// Renders a row for each node, and then a summary of each sharding and each set of volumes.
fn cluster(text: &mut String, service: &Value) {
    for (index, node) in list(&service["nodes"]).iter().enumerate() {
        if index == 0 {
            let _ = writeln!(
                text,
                "\n{:<24} {:<13} {:<12} {:>7} {:>9} {:>9}",
                "CLUSTER", "state", "Raft store", "ranges", "replicas", "leads"
            );
        }

        let local = if node["is_local"] == true {
            " (this node)"
        } else {
            ""
        };
        let title = name(&node["name"]) + local;

        // This is the node's role in the Raft store. It is `null` if the node has none.
        let role = node["role"].as_str().map_or("-".into(), escape::line);
        let replicas = match (
            number(&node["replicas"]),
            number(&node["replicas_unavailable"]),
        ) {
            (all, 0) => all.to_string(),
            (all, unavailable) => format!("{} of {all}", all.saturating_sub(unavailable)),
        };
        let state = name(&node["state"]);
        let ranges = number(&node["ranges"]);
        let led = number(&node["volumes_led"]);
        let _ = writeln!(
            text,
            "{title:<24} {state:<13} {role:<12} {ranges:>7} {replicas:>9} {led:>9}"
        );
    }

    for sharding in list(&service["shardings"]) {
        let mut states = counts(
            sharding,
            &[("unowned", "without an owner"), ("stuck", "stuck")],
        );
        states.extend(list(&sharding["moves"]).iter().map(|transfer| {
            let from = name(&transfer["from"]);
            let to = name(&transfer["to"]);
            format!("{} moving from {from} to {to}", number(&transfer["ranges"]))
        }));

        // `owners` has one element for each range, even for a range without an owner.
        let all = list(&sharding["owners"]).len();
        let states = joined(states, "none moving");
        let _ = writeln!(
            text,
            "  {all} ranges of {}: {states}",
            name(&sharding["name"])
        );
    }

    for volumes in list(&service["volumes"]) {
        let states = [
            ("leaderless", "without a leader"),
            ("degraded", "missing a replica"),
            ("changing", "moving a replica"),
        ];
        let all = number(&volumes["count"]);
        let without_problems = if all > 0 {
            "fully replicated"
        } else {
            "waiting for nodes"
        };
        let states = joined(counts(volumes, &states), without_problems);
        let _ = writeln!(
            text,
            "  {all} volumes of {}: {states}",
            name(&volumes["name"])
        );
    }
}

/// Renders the broken links, and where the singletons, the keys and the first names are.
fn directory(text: &mut String, directory: &Value) {
    let entries = list(&directory["entries"]).iter();
    let (names, others): (Vec<_>, Vec<_>) = entries.partition(|entry| entry["kind"] == "name");
    let shown = others.iter().chain(names.iter().take(NAMES_MAX));

    for (index, entry) in shown.enumerate() {
        if index == 0 {
            let _ = writeln!(
                text,
                "\n{:<38} {:<10} node",
                "SINGLETONS, NAMES, LINKS", "kind"
            );
        }
        let title = name(&entry["name"]);
        let kind = name(&entry["kind"]);
        let place = Some(name(&entry["place"])).filter(|place| !place.is_empty());
        let place = place.as_deref().unwrap_or("no holder");
        let _ = writeln!(text, "{title:<38} {kind:<10} {place}");
    }

    let omitted = number(&directory["omitted"]) + names.len().saturating_sub(NAMES_MAX) as u64;
    if omitted > 0 {
        let _ = writeln!(text, "  more names: {omitted}");
    }
}

fn backups(text: &mut String, service: &Value) {
    let now = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default();
    let ago = |at: &Value| match at.as_f64() {
        Some(at) => format!(
            "{} ago",
            seconds((now.as_secs_f64() - at / 1e3).max(0.0).round())
        ),
        None => "never".into(),
    };
    for (index, it) in list(&service["backups"]).iter().enumerate() {
        if index == 0 {
            *text += "\nBACKUPS\n";
        }
        let title = name(&it["name"]);
        let newest = ago(&it["newest"]);
        let drilled = ago(&it["drilled"]);
        let _ = writeln!(
            text,
            "  {title}: last backup {newest}, last restore drill {drilled}"
        );
    }
}

pub(crate) fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

pub(crate) fn number(value: &Value) -> u64 {
    value.as_u64().unwrap_or(0)
}

fn name(value: &Value) -> String {
    escape::line(value.as_str().unwrap_or_default())
}

/// Describes the fields that are not zero.
fn counts(value: &Value, fields: &[(&str, &str)]) -> Vec<String> {
    let fields = fields
        .iter()
        .map(|(field, text)| (number(&value[field]), text));
    let fields = fields.filter(|(count, _)| *count > 0);
    fields
        .map(|(count, text)| format!("{count} {text}"))
        .collect()
}

fn joined(states: Vec<String>, otherwise: &str) -> String {
    if states.is_empty() {
        otherwise.into()
    } else {
        states.join(", ")
    }
}

fn duration(value: &Value) -> String {
    value.as_f64().map_or("-".into(), seconds)
}

pub(crate) fn seconds(seconds: f64) -> String {
    match seconds {
        0.0 => "0 s".into(),
        ..0.001 => format!("{:.0} us", seconds * 1e6),
        ..0.01 => format!("{:.1} ms", seconds * 1e3),
        ..1.0 => format!("{:.0} ms", seconds * 1e3),
        ..10.0 => format!("{seconds:.1} s"),
        ..120.0 => format!("{seconds:.0} s"),
        ..7200.0 => format!("{:.0} min", seconds / 60.0),
        ..172_800.0 => format!("{:.0} h", seconds / 3600.0),
        _ => format!("{:.0} days", seconds / 86_400.0),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn singletons_and_broken_links_are_shown_before_the_first_names() {
        let entry = |kind, name: &str, place| json!({ "kind": kind, "name": name, "place": place });
        let mut entries = vec![
            entry("link", "c", "broken"),
            entry("singleton", "scores", "a"),
            entry("singleton", "cron", ""),
        ];
        entries.extend((0..10).map(|number| entry("name", &format!("user-{number}"), "b")));
        let mut text = String::new();
        render(
            &mut text,
            &json!({ "directory": { "entries": entries, "omitted": 5 } }),
        );

        let words = |line: &str| Vec::from_iter(line.split_whitespace()).join(" ");
        let lines: Vec<_> = text.lines().skip(2).map(words).collect();
        let first = [
            "c link broken",
            "scores singleton a",
            "cron singleton no holder",
            "user-0 name b",
        ];
        assert_eq!(lines[..4], first);
        assert_eq!(lines[10..], ["user-7 name b", "more names: 7"]);
    }

    #[test]
    fn keys_cannot_control_the_terminal_and_empty_views_are_left_out() {
        let hot = json!([{ "key": "\u{1b}[2J\u{202e}a", "percent": 40 }]);
        let service = json!({
            "entities": [{ "name": "carts", "active": 3, "p99": 0.0123, "hot_keys": hot }],
            "queues": [],
            "backups": [{ "name": "shop" }],
        });
        let mut text = String::new();
        render(&mut text, &service);
        assert!(
            text.contains(r"hottest: \u{1b}[2J\u{202e}a (40%)"),
            "{text}"
        );
        assert!(
            text.contains("12 ms") && text.contains("shop: last backup never"),
            "{text}"
        );
        assert!(
            !text.contains("CLUSTER") && !text.contains("BACKGROUND"),
            "{text}"
        );
        assert!(text.lines().all(|line| line.len() <= 80), "{text}");
    }
}
