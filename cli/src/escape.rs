//! Prints names so that they cannot control a terminal, and reads them back.

use treewarden_base::escape::is_visible;

/// Returns whether a terminal only displays this character.
pub(crate) fn is_plain(c: char) -> bool {
    c != '\\' && is_visible(c)
}

/// Returns a text on one line, with special characters escaped as in a Rust string.
pub(crate) fn line(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for c in text.chars() {
        if is_plain(c) {
            shown.push(c);
        } else {
            shown.extend(c.escape_debug());
        }
    }
    shown
}

/// Returns the other text that [`line()`] prints as `printed`, if there is one.
///
/// Callers use it only if nothing has the literal name `printed`.
pub(crate) fn original(printed: &str) -> Option<String> {
    let mut text = String::new();
    let mut chars = printed.chars();
    while let Some(c) = chars.next() {
        if c != '\\' {
            text.push(c);
            continue;
        }
        text.push(match chars.next()? {
            '0' => '\0',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'u' => {
                let (hex, rest) = chars.as_str().strip_prefix('{')?.split_once('}')?;
                chars = rest.chars();
                char::from_u32(u32::from_str_radix(hex, 16).ok()?)?
            }
            other => other,
        });
    }
    (text != printed && line(&text) == printed).then_some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_printed_name_leads_back_to_the_original() {
        for name in ["a\tb", "a\\tb", "\0\r\n\u{1b}[2J\u{202e}é"] {
            assert_eq!(original(&line(name)).as_deref(), Some(name));
        }
        for printed in ["plain", "a\\", "a\\q", "\\u{41}", "\\u{110000}"] {
            assert_eq!(original(printed), None, "{printed}");
        }
    }
}
