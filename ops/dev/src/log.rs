//! Makes the nodes' JSON log lines readable.

use serde_json::{Map, Value};
use treewarden_base::escape::is_visible;

/// Returns the time, level, message and fields of a JSON line. Any other line is kept. Control
/// characters are escaped, because a line can contain text from a client.
pub(crate) fn format(line: &str) -> String {
    let text = serde_json::from_str(line).ok().and_then(from_fields);
    let mut shown = String::new();
    for c in text.as_deref().unwrap_or(line).chars() {
        if c == '\t' || is_visible(c) {
            shown.push(c);
        } else {
            shown.extend(c.escape_debug());
        }
    }
    shown
}

fn from_fields(fields: Map<String, Value>) -> Option<String> {
    let field = |name: &str| fields.get(name)?.as_str();
    let time = field("@timestamp")?.get(11..23)?;
    let level = field("log.level")?.to_uppercase();
    let mut text = format!("{time} {level:<5} {}", field("message")?);
    for (name, value) in &fields {
        let name = match name.split_once('.') {
            Some(("labels" | "treewarden", name)) => name,
            Some(("error", "message")) => "error",
            _ => continue,
        };
        text += &match value {
            Value::String(value) => format!(" {name}={value}"),
            value => format!(" {name}={value}"),
        };
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use super::format;

    #[test]
    fn json_line_shows_its_time_level_message_and_own_fields() {
        let line = r#"{"@timestamp":"2026-01-02T03:04:05.678Z","log.level":"warn",
            "message":"slow","ecs.version":"8.11.0","labels.range":7}"#;
        assert_eq!(format(line), "03:04:05.678 WARN  slow range=7");
    }

    #[test]
    fn other_lines_are_kept_but_cannot_control_the_terminal() {
        assert_eq!(format(r#"{"total": 1}"#), r#"{"total": 1}"#);
        assert_eq!(format("größe\x1b[2J"), "größe\\u{1b}[2J");
    }
}
