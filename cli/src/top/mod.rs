//! `treewarden top`: shows the health, entities, background work, cluster, supervision tree and
//! latest events of a running service in a terminal.
//!
//! It polls the dashboard API of `treewarden-operate`. The responses may quote user input, so
//! control characters are never printed.

pub(crate) mod service;

use std::{
    collections::HashMap,
    fmt::Write as _,
    io::{self, Write},
    time::{Duration, Instant},
};

use serde_json::Value;
use treewarden_base::plural::counted;
use treewarden_operate::api_client::{self as client, encoded, redacted};

use crate::escape;

/// The default address of the dashboard.
pub const ADDR: &str = client::ADDR;

/// The refresh interval.
pub(crate) const EVERY: Duration = Duration::from_secs(2);
/// The timeout after which a busy or paused process is shown as not responding.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(10);
/// How many children and events are shown.
const ROWS_MAX: usize = 12;
const EVENTS_MAX: usize = 8;
/// How many characters of an error are shown. Its remedy is often at the end.
const ERROR_MAX: usize = 600;

/// A service to monitor, and the part of its tree to show.
#[derive(Clone, Debug)]
pub(crate) struct Top {
    /// The address of the service's dashboard, as `HOST:PORT` or a URL.
    pub(crate) addr: String,
    /// The path of the supervisor whose children to show. If it is empty, all trees are shown.
    pub(crate) below: String,
    /// The text that each shown path must contain. It may be empty.
    pub(crate) search: String,
}

/// The reason why a service cannot be shown.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TopError {
    /// The request failed.
    #[error(
        "no answer from {addr}: {error}; check that this is the address of the dashboard (by default, the port after the metrics port, on loopback)"
    )]
    Away {
        /// The address.
        addr: String,
        /// The cause.
        error: io::Error,
    },
    /// The response is not the state of a service.
    #[error("unexpected response from {addr}: {said}")]
    Foreign {
        /// The address.
        addr: String,
        /// A description of the response.
        said: String,
    },
    /// The output cannot be written.
    #[error("failed to write to stdout: {0}")]
    Output(io::Error),
}

/// Fetches the state of a service from `/api/state`.
///
/// # Errors
///
/// Fails if the address does not respond as a dashboard.
pub(crate) fn fetch(top: &Top) -> Result<Value, TopError> {
    let away = |error| TopError::Away {
        addr: redacted(&top.addr),
        error,
    };
    let below = encoded(&top.below);
    let search = encoded(&top.search);
    let target = format!("/api/state?below={below}&search={search}");
    let answer = client::request(&top.addr, &target, None, ANSWER_TIME_MAX).map_err(away)?;
    let state = serde_json::from_str::<Value>(&answer.body).ok();
    let state = state
        .filter(|state| state["verdict"].is_object())
        .ok_or_else(|| TopError::Foreign {
            addr: redacted(&top.addr),
            said: answer.describe(),
        })?;
    let is_empty = state["tree"]["rows"].as_array().is_none_or(Vec::is_empty);
    match escape::original(&top.below).filter(|_| is_empty) {
        Some(below) => fetch(&Top {
            below,
            ..top.clone()
        }),
        None => Ok(state),
    }
}

/// Shows one or more services, and redraws the screen every [`EVERY`]. It returns only on an error.
///
/// # Errors
///
/// Returns [`TopError::Output`]. A node that does not respond is shown as such, and polled again.
pub(crate) fn watch(tops: &[Top], out: &mut dyn Write) -> Result<(), TopError> {
    let mut before = Before::default();
    loop {
        let text = fetch_and_render(tops, &mut before);
        // Moves the cursor to the top left, and clears the rest of each line and of the screen.
        let text = text.replace('\n', "\x1b[K\n");
        write!(out, "\x1b[H{text}\x1b[J")
            .and_then(|()| out.flush())
            .map_err(TopError::Output)?;
        std::thread::sleep(EVERY);
    }
}

/// Fetches and renders one node or several.
fn fetch_and_render(tops: &[Top], before: &mut Before) -> String {
    match tops {
        [top] => match fetch(top) {
            Ok(state) => render(&state, before),
            Err(error) => format!("{error}\n"),
        },
        tops => render_all(tops, &fetch_all(tops)),
    }
}

/// Fetches the states of several nodes concurrently.
pub(crate) fn fetch_all(tops: &[Top]) -> Vec<Result<Value, TopError>> {
    std::thread::scope(|scope| {
        let looks: Vec<_> = tops.iter().map(|top| scope.spawn(|| fetch(top))).collect();
        let looks = looks.into_iter().map(|look| look.join());
        looks
            .map(|looked| looked.unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
            .collect()
    })
}

/// Renders several nodes as text, each on one line followed by its problems.
pub(crate) fn render_all(tops: &[Top], states: &[Result<Value, TopError>]) -> String {
    let mut text = format!(
        "{:<22} {:<16} {:>9} {:>9} {:>8}\n",
        "NODE", "service", "running", "waiting", "members"
    );

    for (top, state) in tops.iter().zip(states) {
        let addr = redacted(&top.addr);
        let state = match state {
            Ok(state) => state,
            Err(error) => {
                let _ = writeln!(text, "{addr:<22} NO ANSWER\n  {error}");
                continue;
            }
        };

        let number = |name: &str| state["summary"][name].as_u64().unwrap_or(0);

        // Each member is a pair of its name and its state. A node does not list itself.
        let members = state["cluster"].as_array().into_iter().flatten();
        let members = members.flat_map(|node| node["members"].as_array().into_iter().flatten());
        let alive = members.filter(|member| member[1] == "alive").count();
        let _ = writeln!(
            text,
            "{addr:<22} {:<16} {:>9} {:>9} {alive:>8}",
            shown(&state["system"], 16),
            number("running"),
            number("queued"),
        );

        // A finding is a problem that the health check reports. A node also repeats the findings of
        // its peers, which are only counted, so that the details appear under the affected node.
        let findings = state["verdict"]["findings"].as_array();
        let findings = findings.into_iter().flatten().cloned();
        let (remote, findings): (Vec<_>, Vec<_>) =
            findings.partition(|finding| finding["is_remote"] == true);
        for finding in findings.iter().take(3) {
            let path = path_of(finding);
            let what = shown(&finding["what"], 200);
            let _ = writeln!(text, "  NOT WELL: {path} {what}{}", others(finding));
        }
        count_omitted(&mut text, &findings, 3);
        if !remote.is_empty() {
            let _ = writeln!(text, "  problems on other nodes: {}", remote.len());
        }
    }
    text
}

/// The message counts at the previous refresh, from which [`render`] computes rates.
#[derive(Debug, Default)]
pub struct Before(Option<(Instant, HashMap<String, u64>)>);

/// Renders the state of one service as text.
pub fn render(state: &Value, before: &mut Before) -> String {
    let mut text = String::new();
    render_summary(&mut text, state);
    render_findings(&mut text, state);
    service::render(&mut text, &state["service"]);
    tree(&mut text, &state["tree"], before);
    render_events(&mut text, state);
    text
}

fn render_summary(text: &mut String, state: &Value) {
    let summary = &state["summary"];
    let number = |value: &Value| value.as_u64().unwrap_or(0);
    let _ = writeln!(
        text,
        "{}: {} running, {} waiting to start, {} queued\n",
        shown(&state["system"], 30),
        counted(number(&summary["running"]), "child", "children"),
        number(&summary["waiting"]),
        counted(number(&summary["queued"]), "message", "messages")
    );
}

fn render_findings(text: &mut String, state: &Value) {
    let findings = state["verdict"]["findings"].as_array();
    let Some(findings) = findings.filter(|findings| !findings.is_empty()) else {
        text.push_str("ALL WELL\n");
        return;
    };

    text.push_str("NOT WELL\n");
    for finding in findings.iter().take(5) {
        let path = path_of(finding);
        let what = shown(&finding["what"], 200);
        let others = others(finding) + &nodes(finding);
        if finding["caused_by"].is_string() {
            let _ = writeln!(text, "    effect: {path} {what}{others}");
            continue;
        }

        let _ = writeln!(text, "  {path} {what}{others}");
        let error: Vec<char> = shown(&finding["error"], ERROR_MAX).chars().collect();
        for line in error.chunks(74) {
            let _ = writeln!(text, "    {}", line.iter().collect::<String>());
        }
        let _ = writeln!(text, "    do: {}", shown(&finding["remedy"], 200));
    }
    count_omitted(text, findings, 5);
}

/// Lists the latest events of this node and of its peers, the newest first.
fn render_events(text: &mut String, state: &Value) {
    let number = |value: &Value| value.as_u64().unwrap_or(0);

    // The local events arrive oldest first. `whole` is the view that merges the reports of all
    // nodes, and its events are inserted by their time.
    let mut events: Vec<_> = service::list(&state["events"]["events"])
        .iter()
        .rev()
        .collect();
    for remote in service::list(&state["service"]["whole"]["events"]) {
        let older = events
            .iter()
            .position(|event| number(&event["at"]) < number(&remote["at"]));
        events.insert(older.unwrap_or(events.len()), remote);
    }

    text.push_str("\nEVENTS\n");
    for event in events
        .into_iter()
        .filter(|event| event["severity"] != "debug")
        .take(EVENTS_MAX)
    {
        let times = match number(&event["count"]) {
            0 | 1 => String::new(),
            count => format!(" ({count} times)"),
        };

        // Only the events from that view name their node.
        let node = event["node"]
            .as_str()
            .map(|node| format!("[{}] ", escape::line(node)));
        let what = format!(
            "{}{} {}",
            node.unwrap_or_default(),
            shown(&event["path"], 60),
            shown(&event["text"], 200)
        );
        let _ = writeln!(
            text,
            "  {}{times}",
            what.chars().take(66).collect::<String>()
        );
    }
}

/// Describes how many other paths have the problem of this finding.
fn others(finding: &Value) -> String {
    match finding["count"].as_u64() {
        Some(count @ 2..) => format!(" (and {} more)", count - 1),
        _ => String::new(),
    }
}

/// Names the nodes that report this finding.
fn nodes(finding: &Value) -> String {
    let nodes = service::list(&finding["nodes"]).iter();
    match nodes
        .map(|node| shown(node, 64))
        .collect::<Vec<_>>()
        .join(", ")
    {
        nodes if nodes.is_empty() => nodes,
        nodes => format!(" [reported by {nodes}]"),
    }
}

fn count_omitted(text: &mut String, findings: &[Value], listed: usize) {
    if findings.len() > listed {
        let more = findings.len() - listed;
        let _ = writeln!(text, "  and {more} more: see --once --json");
    }
}

/// Renders the first rows of the supervision tree. It computes message rates from the counts in
/// `before`, and replaces those with the current counts.
fn tree(text: &mut String, tree: &Value, before: &mut Before) {
    let now = Instant::now();
    let previous = before.0.take();
    let mut handled = HashMap::new();

    let _ = writeln!(
        text,
        "\n{:<38} {:<14} {:>9} {:>7} {:>8}",
        "TREE", "state", "msgs/s", "waiting", "restarts"
    );

    let rows = tree["rows"].as_array().into_iter().flatten();
    // The service marks healthy internal rows as collapsed. Only their paths are listed, at the
    // end.
    let (collapsed, rows): (Vec<_>, Vec<_>) = rows.partition(|row| row["collapsed"] == true);
    for row in rows.into_iter().take(ROWS_MAX) {
        let number = |name: &str| row[name].as_u64().unwrap_or(0);
        let path = path_of(row);

        // A row has no rate unless the previous refresh showed it too. The minimum interval
        // prevents a division by zero.
        let rate = previous.as_ref().and_then(|(at, counts)| {
            let risen = number("handled").saturating_sub(*counts.get(&path)?);
            Some(format!(
                "{:.1}",
                risen as f64 / now.duration_since(*at).as_secs_f64().max(0.001)
            ))
        });

        // A long path gets its own line, so that it can be copied into another command.
        let is_long = path.chars().count() > 38;
        if is_long {
            let _ = writeln!(text, "{path}");
        }
        let path_cell = if is_long { "" } else { &path };

        // The field `waiting` counts the descendants that are neither running nor permanently
        // stopped. The column with that title shows `queued` instead.
        let state = match number("waiting") {
            0 => shown(&row["state"], 14),
            _ if row["state"] != "running" => shown(&row["state"], 14),
            waiting => format!("{waiting} not up"),
        };
        let _ = writeln!(
            text,
            "{path_cell:<38} {state:<14} {:>9} {:>7} {:>8}",
            rate.as_deref().unwrap_or("-"),
            number("queued"),
            number("restarts")
        );
        handled.insert(path, number("handled"));
    }

    if !collapsed.is_empty() {
        let paths: Vec<_> = collapsed.into_iter().take(ROWS_MAX).map(path_of).collect();
        let _ = writeln!(text, "  internal: {}", paths.join(" "));
    }

    before.0 = Some((now, handled));
}

/// Returns the path of a row or a finding, in the form that `treewarden act` accepts.
fn path_of(value: &Value) -> String {
    escape::line(value["path"].as_str().unwrap_or_default())
}

/// Returns the start of a text, without control characters.
fn shown(value: &Value, most: usize) -> String {
    let text = value.as_str().unwrap_or("");
    let printed = text.chars().map(|character| {
        if character.is_control() {
            ' '
        } else {
            character
        }
    });
    printed.take(most).collect()
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;

    use serde_json::json;

    use super::*;

    /// Selects all trees of the service at this address.
    fn top_at(addr: impl Into<String>) -> Top {
        Top {
            addr: addr.into(),
            below: String::new(),
            search: String::new(),
        }
    }

    fn state(handled: u64) -> Value {
        json!({
            "system": "shop",
            "summary": { "running": 7, "waiting": 1, "queued": 3 },
            "verdict": { "findings": [{ "path": "/app/a", "what": "is down", "error": "\u{1b}[2Jevil\nline", "remedy": "mend it" }] },
            "tree": { "all": 1, "rows": [{ "path": "/app/a", "state": "restarting", "waiting": 1, "queued": 3, "restarts": 2, "handled": handled }] },
            "events": { "events": [{ "path": "/app/a", "text": "exited", "severity": "warn", "count": 31 }] },
        })
    }

    #[test]
    fn verdict_comes_first_and_text_cannot_control_the_terminal() {
        let mut before = Before::default();
        let text = render(&state(1), &mut before);
        assert!(
            text.contains("NOT WELL\n  /app/a is down\n     [2Jevil line\n    do: mend it\n"),
            "{text}"
        );
        assert!(text.contains("/app/a exited (31 times)"), "{text}");
        assert!(
            !text.contains('\u{1b}') && text.lines().all(|line| line.chars().count() <= 80),
            "{text}"
        );
        let text = render(&state(1_000_000), &mut before);
        let row = text.lines().find(|line| line.contains("restarting"));
        assert!(row.is_some_and(|row| !row.contains(" - ")), "{text}");
    }

    #[test]
    fn a_path_is_printed_whole_and_with_its_special_characters_escaped() {
        let path = format!("/app/{}\tb", "a".repeat(40));
        let text = render(
            &json!({ "tree": { "rows": [{ "path": path }] } }),
            &mut Before::default(),
        );
        assert!(
            text.contains(&format!("\n{}\n", path.replace('\t', "\\t"))),
            "{text}"
        );
    }

    #[test]
    fn long_errors_are_wrapped_and_omitted_findings_are_counted() {
        let error = format!("{}replace the voter", "x".repeat(148));
        let finding = json!({ "path": "consensus", "what": "is not ready", "error": error });
        let state = json!({ "verdict": { "findings": vec![finding; 7] } });
        let text = render(&state, &mut Before::default());
        assert!(text.contains("x\n    replace the voter\n"), "{text}");
        assert!(text.contains("and 2 more"), "{text}");
        let text = render_all(&[top_at("a:1")], &[Ok(state)]);
        assert!(text.contains("and 4 more"), "{text}");
    }

    #[test]
    fn silent_nodes_and_non_dashboards_are_named() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("there is a port");
        let addr = listener.local_addr().expect("it has one").to_string();
        let foreign = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().expect("somebody calls");
            let mut asked = [0; 512];
            let read = stream.read(&mut asked).expect("it asks");
            stream
                .write_all(b"HTTP/1.0 404 Not Found\r\n\r\n")
                .expect("it reads");
            String::from_utf8_lossy(&asked[..read]).into_owned()
        });
        let mut top = top_at(addr.clone());
        top.search = "a b&c#1".into();
        let error = fetch(&top).expect_err("it is no page").to_string();
        assert!(
            error.contains(&addr) && error.contains("404 Not Found"),
            "{error}"
        );
        let asked = foreign.join().expect("it does not panic");
        assert!(asked.contains("search=a%20b%26c%231 "), "{asked}");
        let error = fetch(&top).expect_err("nobody listens").to_string();
        assert!(error.contains("no answer from"), "{error}");
    }
}
