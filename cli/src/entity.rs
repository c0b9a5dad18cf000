//! `treewarden entity`: shows everything about one entity of an app, from any node.

use std::{fmt::Write as _, time::Duration};

use serde_json::{Value, json};
use treewarden_operate::api_client::{self as client, encoded, redacted};

use crate::{
    act::{self, ActError},
    escape, pending,
    top::service::{list, number, seconds},
};

/// The service limits each of its three steps to five seconds.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Fetches the report on an entity. If the caller may not run actions, the report has no content,
/// and its field `content_refused` has the reason. Without `wants_content`, only the status is
/// requested.
///
/// # Errors
///
/// Fails if the service cannot be reached, or if the entity type or the key is invalid.
pub fn fetch(addr: &str, kind: &str, key: &str, wants_content: bool) -> Result<Value, ActError> {
    let kinds = act::subjects(addr, "entities/", "inspect")?;
    if !kinds.iter().any(|known| known == kind) {
        // An empty list has two causes: the app has no entity types, or the service is not an
        // app.
        let known = if !kinds.is_empty() {
            escape::line(&kinds.join(", "))
        } else if !pending::apps(addr)?.is_empty() {
            "none".into()
        } else {
            return Err(ActError::Usage(
                "the service is not an app; use `treewarden entities`".into(),
            ));
        };
        return Err(ActError::Usage(format!(
            "the app has no entity type {kind:?}; it has: {known}; `treewarden pending` lists the \
             work of retired types"
        )));
    }

    let request = |target: &str, body: Option<&str>| {
        client::request(addr, target, body, TIMEOUT).map_err(|error| ActError::Away {
            addr: redacted(addr),
            why: error.to_string(),
        })
    };
    // Every report has a list of problems. Any other response is a refusal.
    let checked = |report: Value, response: &client::Response| {
        if report["problems"].is_array() {
            Ok(report)
        } else {
            Err(ActError::Refused(
                response
                    .outcome()
                    .err()
                    .unwrap_or_else(|| response.describe()),
            ))
        }
    };

    // The content needs the right to run actions. A caller without it still gets the status below.
    let mut refused = None;
    if wants_content {
        let path = format!("entities/{kind}");
        let by = act::user_or("treewarden entity");
        let order = json!({ "path": path, "verb": "inspect", "value": key, "by": by });
        let response = request("/api/actions", Some(&order.to_string()))?;
        if !matches!(response.status.as_u16(), 401 | 403) {
            // The result of an action is text, which here is the report as JSON.
            let report = response.json()["done"]
                .as_str()
                .and_then(|text| text.parse().ok());
            return checked(report.unwrap_or_default(), &response);
        }
        refused = Some(response.describe());
    }

    let target = format!(
        "/api/entity/status?type={}&key={}",
        encoded(kind),
        encoded(key)
    );
    let response = request(&target, None)?;
    let mut report = checked(response.json(), &response)?;
    report["content_refused"] = refused.into();
    Ok(report)
}

/// Renders a report. Each action is a command line for the service at `addr`.
pub fn render(report: &Value, addr: &str) -> String {
    let mut page = Page {
        text: String::new(),
        report,
        addr,
    };
    page.summary();
    let running = &report["running"];
    let is_known = report["activity"].is_string() || running.is_object();
    page.title(
        "RUNNING COMMAND",
        is_known.then_some(running.is_object().into()),
    );
    if running.is_object() {
        let command = shown(&running["command"]);
        let elapsed = span(number(&running["elapsed_ms"]));
        page.item(&format!("{command}, for {elapsed}"), running);
    }
    page.deliveries("MESSAGES TO IT", "incoming");
    page.deliveries("DELIVERIES FROM IT", "outgoing");
    page.deliveries("TIMERS", "timers");
    page.history();
    page.stored();
    page.text += "\nOTHER ACTIONS\n";
    page.actions(report);
    page.calls();
    page.text
}

struct Page<'a> {
    text: String,
    report: &'a Value,
    addr: &'a str,
}

impl Page<'_> {
    /// Writes the owner of the entity, a verdict, and the problems and gaps. A gap is a part of the
    /// report that the service could not collect, for example because a node did not respond.
    fn summary(&mut self) {
        let report = self.report;
        let [kind, key, owner] = ["type", "key", "owner"].map(|field| shown(&report[field]));
        let _ = write!(
            self.text,
            "{kind}/{key}: owned by {owner}, range {}",
            number(&report["range"])
        );
        if report["activity"].is_string() {
            let _ = write!(self.text, "; {}", shown(&report["activity"]));
        }
        if report["content_refused"].is_string() {
            let _ = write!(
                self.text,
                "\ncontent is hidden: {}",
                shown(&report["content_refused"])
            );
        }

        let problems = list(&report["problems"]);
        let gaps = list(&report["gaps"]);
        let stored = &report["stored"];
        let verdict = match (problems, gaps) {
            ([], []) if stored["state"].is_null() && list(&stored["events"]).is_empty() => {
                "NO STATE OR EVENT IS STORED UNDER THIS KEY"
            }
            ([], []) => "NO PROBLEM FOUND",
            ([], _) => "PARTLY UNKNOWN",
            _ => "NEEDS ATTENTION",
        };
        let _ = writeln!(self.text, "\n\n{verdict}");

        for problem in problems {
            self.item(&shown(&problem["text"]), problem);
        }
        for gap in gaps {
            let _ = writeln!(self.text, "  incomplete: {}", shown(gap));
        }
    }

    fn title(&mut self, title: &str, count: Option<usize>) {
        let note = match count {
            None => ": unknown",
            Some(0) => ": none",
            Some(_) => "",
        };
        let _ = writeln!(self.text, "\n{title}{note}");
    }

    fn item(&mut self, line: &str, item: &Value) {
        let _ = writeln!(self.text, "  {line}");
        for field in [
            "error",
            "idempotency_key",
            "finished_steps",
            "failed_steps",
            "step",
            "step_key",
            "content",
            "trace",
        ] {
            if item[field].is_string() {
                let label = match field {
                    // A history does not tell these apart, and an interrupted step may have had its
                    // effect.
                    "failed_steps" if item["outcome"].is_string() => {
                        "failed or interrupted steps".into()
                    }
                    _ => field.replace('_', " "),
                };
                let _ = writeln!(self.text, "    {label}: {}", shown(&item[field]));
            }
        }
        self.actions(item);
    }

    fn actions(&mut self, item: &Value) {
        for action in list(&item["actions"]) {
            let [path, verb, value] =
                ["path", "verb", "value"].map(|field| action[field].as_str().unwrap_or_default());
            let input = if action["input"].is_string() {
                " JSON"
            } else {
                ""
            };
            self.command_line("act", &[path, verb, &[value, input].concat()]);
        }
    }

    /// Lists the commands that the program exposes to operators.
    fn calls(&mut self) {
        let report = self.report;
        for command in list(&report["commands"]) {
            let arguments = list(&command["arguments"]).iter();
            let arguments: Vec<_> = arguments.map(|name| format!("{name}: ...")).collect();
            let arguments = format!("{{{}}}", arguments.join(", "));
            let [kind, key, name] = [&report["type"], &report["key"], &command["name"]]
                .map(|word| word.as_str().unwrap_or_default());
            self.command_line("call", &[kind, key, name, &arguments]);
        }
    }

    fn command_line(&mut self, subcommand: &str, words: &[&str]) {
        let _ = write!(self.text, "    $ treewarden {subcommand}");
        if self.addr != client::ADDR {
            let _ = write!(self.text, " --at {}", quoted(&redacted(self.addr)));
        }
        if words.iter().any(|word| word.starts_with('-')) {
            self.text += " --";
        }
        let words: Vec<_> = words.iter().map(|word| quoted(word)).collect();
        let _ = writeln!(self.text, " {}", words.join(" "));
    }

    fn history(&mut self) {
        let history = &self.report["history"];
        self.title("HISTORY", history.as_array().map(Vec::len));

        for entry in list(history) {
            let age = span(number(&self.report["at"]).saturating_sub(number(&entry["at"])));
            let mut line = format!("{age} ago: {}", shown(&entry["name"]));
            for (separator, field) in [(" from ", "origin"), (" ", "source"), (", ", "outcome")] {
                if entry[field].is_string() {
                    let _ = write!(line, "{separator}{}", shown(&entry[field]));
                }
            }
            if entry["is_rolled_back"] == true {
                line += ", rolled back";
            }
            self.item(&line, entry);
        }
    }

    /// Writes the report's listing `field`, which is `incoming`, `outgoing` or `timers`.
    ///
    /// Times are compared with the time of the report, so the clock of this machine does not
    /// matter. The `at` of a timer is when it is due, and that of a message is when it was sent.
    fn deliveries(&mut self, title: &str, field: &str) {
        let listing = &self.report[field];
        let now = number(&self.report["at"]);
        let listed = list(&listing["listed"]);
        // A partial listing without entries does not prove that there are none.
        let is_known = listing.is_object() && (listing["is_partial"] != true || !listed.is_empty());
        self.title(title, is_known.then_some(listed.len()));

        for delivery in listed {
            let at = number(&delivery["at"]);
            let text = |field: &str| shown(&delivery[field]);
            let age = span(now.saturating_sub(at));
            let peer = match field {
                // A request waits for its reply as a timer, even if it has no timeout.
                "timers" if delivery["is_never_due"] == true => {
                    "after a reply, without a timeout".into()
                }
                "timers" if at > now => {
                    format!("by the timer {}, due in {}", text("timer"), span(at - now))
                }
                "timers" => format!("by the timer {}, due {age} ago", text("timer")),
                "incoming" => format!("from {}, sent {age} ago", text("from")),
                _ if delivery["to"].is_null() => format!("to {}, sent {age} ago", text("queue")),
                _ => format!("to {}, sent {age} ago", text("to")),
            };

            let mut line = format!("{}: {} {peer}", text("stage"), text("name"));
            if let Some(period) = delivery["period_ms"].as_u64() {
                let _ = write!(line, ", every {}", span(period));
            }
            if delivery["schedule"].is_string() {
                let _ = write!(line, ", cron {}", text("schedule"));
            }
            if let attempts @ 1.. = number(&delivery["attempts"]) {
                let _ = write!(line, ", attempts: {attempts}");
            }
            if let Some(left) = delivery["attempts_left"].as_u64() {
                let _ = write!(line, ", attempts left: {left}");
            }
            for (label, field) in [("next attempt", "next_at"), ("times out", "timeout_at")] {
                if let Some(at) = delivery[field].as_u64() {
                    let _ = write!(line, ", {label} in {}", span(at.saturating_sub(now)));
                }
            }
            if let Some(at) = delivery["progress_at"].as_u64() {
                let _ = write!(line, ", last progress {} ago", span(now.saturating_sub(at)));
            }
            if let Some(counts) = delivery["counts"].as_str() {
                let _ = write!(line, ", {counts}");
            }
            self.item(&line, delivery);
        }

        if let more @ 1.. = number(&listing["total"]).saturating_sub(listed.len() as u64) {
            let _ = writeln!(self.text, "  and {more} more");
        }
    }

    /// Writes the current state of the entity, and the records in its store.
    fn stored(&mut self) {
        let stored = &self.report["stored"];
        let state = &stored["state"];
        let events = list(&stored["events"]);

        // The service computes `current` only for an entity with events. It has content only if the
        // type of the state can be printed.
        let current = &self.report["current"];
        if current["content"].is_string() {
            self.title("STATE", Some(1));
            let sequence = number(&current["sequence"]);
            self.item(&format!("after event #{sequence}"), current);
        } else if current.is_object() {
            self.text += "\nSTATE: derive Serialize or Debug for its type to see it\n";
        }

        let state = if state.is_null() {
            &[]
        } else {
            std::slice::from_ref(state)
        };
        // If the entity has events, its stored state is only a snapshot, which later events may
        // have changed.
        let title = if events.is_empty() {
            "STATE"
        } else {
            "LATEST SNAPSHOT"
        };
        for (title, records) in [(title, state), ("LATEST EVENTS", events)] {
            self.title(title, stored.is_object().then_some(records.len()));
            for record in records {
                let [sequence, version, bytes] =
                    ["sequence", "version", "bytes"].map(|field| number(&record[field]));
                let name = shown(&record["name"]);
                let mut line = format!("#{sequence} {name}, version {version}, {bytes} bytes");
                if let Some(at) = record["at"].as_u64() {
                    let age = number(&self.report["at"]).saturating_sub(at);
                    let _ = write!(line, ", {} ago", span(age));
                }
                self.item(&line, record);
            }
        }
    }
}

/// Escapes what a terminal would interpret. Backslashes stay, so that JSON is printed as it is.
fn shown(value: &Value) -> String {
    let parts = value.as_str().unwrap_or_default().split('\\');
    parts.map(escape::line).collect::<Vec<_>>().join("\\")
}

fn span(milliseconds: u64) -> String {
    seconds(milliseconds as f64 / 1e3)
}

/// Quotes a word for a POSIX shell. A key is user input, and operators paste these lines.
fn quoted(word: &str) -> String {
    let is_safe = |byte: u8| byte.is_ascii_alphanumeric() || b"-_./:@".contains(&byte);
    if !word.is_empty() && word.bytes().all(is_safe) {
        return word.into();
    }
    if word.chars().all(|c| escape::is_plain(c) && c != '\'') {
        return format!("'{word}'");
    }
    let bytes = word.bytes().map(|byte| {
        if is_safe(byte) {
            char::from(byte).to_string()
        } else {
            format!("\\{byte:03o}")
        }
    });
    format!("$'{}'", bytes.collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn key_controls_neither_the_terminal_nor_the_shell() {
        for (key, end) in [
            ("7", "act p delete 7"),
            ("", "act p delete ''"),
            ("--yes", "act -- p delete --yes"),
            ("$(id); é", "act p delete '$(id); é'"),
            ("';\n\u{1b}c", r"act p delete $'\047\073\012\033c'"),
        ] {
            let actions = json!([{ "path": "p", "verb": "delete", "value": key }]);
            let text = render(&json!({ "key": key, "actions": actions }), client::ADDR);
            assert!(
                text.trim_end().ends_with(end) && !text.contains('\u{1b}'),
                "{text}"
            );
        }
    }

    #[test]
    fn history_does_not_call_an_interrupted_step_failed() {
        let entry = json!({ "outcome": "cancelled", "failed_steps": "charge" });
        let text = render(&json!({ "history": [entry] }), client::ADDR);
        let label = "failed or interrupted steps: charge";
        assert!(text.contains(label), "{text}");
    }

    #[test]
    fn part_that_was_not_read_is_not_shown_as_empty() {
        let report = json!({ "gaps": ["no answer"], "incoming": { "is_partial": true } });
        let text = render(&report, client::ADDR);
        assert!(
            text.contains("PARTLY UNKNOWN") && !text.contains("none"),
            "{text}"
        );
    }
}
