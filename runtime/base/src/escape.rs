//! Escapes user text for a terminal or a log.
//!
//! `str::escape_debug` also escapes combining marks, which makes scripts such as Devanagari and Thai
//! unreadable.

/// Returns whether a terminal only displays this character, and a reader can see it.
#[must_use]
pub fn is_visible(c: char) -> bool {
    // These format characters are invisible, or change the direction of the text around them.
    let is_format = matches!(
        c,
        '\u{ad}'
            | '\u{61c}'
            | '\u{180e}'
            | '\u{200b}'..='\u{200f}'
            | '\u{202a}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}'
            | '\u{feff}'
            | '\u{fff9}'..='\u{fffb}'
            | '\u{13430}'..='\u{1343f}'
            | '\u{1bca0}'..='\u{1bca3}'
            | '\u{1d173}'..='\u{1d17a}'
            | '\u{e0000}'..='\u{e007f}'
    );
    let is_private_use = matches!(c, '\u{e000}'..='\u{f8ff}' | '\u{f0000}'..);
    c == ' ' || !(c.is_control() || c.is_whitespace() || is_format || is_private_use)
}

/// Returns `text` as in a Rust literal, with escapes for quotes, backslashes and invisible characters.
#[must_use]
pub fn escaped(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for c in text.chars() {
        if is_visible(c) && !c.is_ascii() {
            shown.push(c);
        } else {
            shown.extend(c.escape_debug());
        }
    }
    shown
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_of_any_script_stays_readable() {
        for text in ["cart 7 für", "e\u{301}", "हिन्दी", "ก็", "注文", "❤\u{fe0f}"]
        {
            assert_eq!(escaped(text), text);
        }
    }

    #[test]
    fn quotes_and_invisible_characters_are_escaped() {
        assert_eq!(escaped("\"a\\b'\n"), r#"\"a\\b\'\n"#);
        assert_eq!(
            escaped("\u{1b}\u{9b}\u{a0}\u{200b}\u{2028}\u{202e}"),
            r"\u{1b}\u{9b}\u{a0}\u{200b}\u{2028}\u{202e}"
        );
    }

    #[test]
    fn every_invisible_character_has_an_escape() {
        for c in ('\0'..=char::MAX).filter(|c| !is_visible(*c)) {
            assert_eq!(c.escape_debug().next(), Some('\\'), "{:x}", u32::from(c));
        }
    }
}
