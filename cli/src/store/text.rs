//! Formats user text, sizes and durations for a terminal.

use std::fmt::Write;
use std::time::Duration;

use serde_json::Value;
use treewarden_base::plural::counted;

use crate::escape::is_plain;
pub(super) use crate::escape::line;

/// Returns one line of JSON, in which every character that could control a terminal is escaped.
pub(super) fn json(value: &Value) -> String {
    let text = value.to_string();
    let mut shown = String::with_capacity(text.len());
    let mut units = [0; 2];
    for c in text.chars() {
        // Backslashes already belong to JSON's own escapes.
        if c == '\\' || is_plain(c) {
            shown.push(c);
            continue;
        }
        for unit in c.encode_utf16(&mut units) {
            // Writing to a string does not fail.
            let _ = write!(shown, "\\u{unit:04x}");
        }
    }
    shown
}

/// Returns the bytes as text, if they are UTF-8 without control characters other than whitespace.
pub(super) fn of_bytes(bytes: &[u8]) -> Option<&str> {
    let text = std::str::from_utf8(bytes).ok()?;
    let is_text = |c: char| matches!(c, '\n' | '\r' | '\t') || !c.is_control();
    text.chars().all(is_text).then_some(text)
}

pub(super) fn hex(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len() * 2);
    for byte in bytes {
        let _ = write!(text, "{byte:02x}");
    }
    text
}

/// Formats a size, such as `1.5 GiB`.
pub(crate) fn size(bytes: u64) -> String {
    let mut value = bytes as f64;
    let mut units = ["bytes", "KiB", "MiB", "GiB", "TiB"].into_iter();
    let mut unit = units.next().unwrap_or_default();
    while value >= 1024.0
        && let Some(larger) = units.next()
    {
        value /= 1024.0;
        unit = larger;
    }
    match unit {
        "bytes" => format!("{bytes} bytes"),
        unit => format!("{value:.1} {unit}"),
    }
}

/// Formats a number of files, such as `1 file` or `2 files`.
pub(super) fn files(count: usize) -> String {
    counted(count as u64, "file", "files")
}

/// Formats a duration, such as `1.52 s`, `4 min 10 s` or `3 d 4 h`.
pub(crate) fn duration(duration: Duration) -> String {
    let seconds = duration.as_secs();
    match seconds {
        ..60 => format!("{:.2} s", duration.as_secs_f64()),
        60..3600 => format!("{} min {} s", seconds / 60, seconds % 60),
        3600..86_400 => format!("{} h {} min", seconds / 3600, seconds / 60 % 60),
        _ => format!("{} d {} h", seconds / 86_400, seconds / 3600 % 24),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn user_text_cannot_control_a_terminal() {
        assert_eq!(line("cart \"7\" für Ada's"), "cart \"7\" für Ada's");
        assert_eq!(line("e\u{301}"), "e\u{301}");
        assert_eq!(line("a\u{1b}[2Jb\nc\\"), "a\\u{1b}[2Jb\\nc\\\\");
        assert_eq!(line("\u{9b}\u{202e}"), "\\u{9b}\\u{202e}");
        let value = serde_json::json!({"a\u{7f}": "\u{1b}\u{9b}\u{202e}\\ \"ü\""});
        let text = json(&value);
        assert!(
            text.chars().all(|c| c == 'ü' || (' '..='~').contains(&c)),
            "{text}"
        );
        assert_eq!(serde_json::from_str::<Value>(&text).unwrap(), value);
    }

    #[test]
    fn sizes_and_durations_are_short() {
        assert_eq!(size(1023), "1023 bytes");
        assert_eq!(size(1536 << 20), "1.5 GiB");
        assert_eq!([files(1), files(2)], ["1 file", "2 files"]);
        assert_eq!(duration(Duration::from_millis(1520)), "1.52 s");
        assert_eq!(duration(Duration::from_secs(250)), "4 min 10 s");
        assert_eq!(
            duration(Duration::from_secs(3 * 86_400 + 4 * 3600)),
            "3 d 4 h"
        );
    }
}
