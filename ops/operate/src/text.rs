//! Settings that arrive as text.

/// Removes what a file or an editor adds around a value: whitespace and a byte order mark.
pub(crate) fn trimmed(text: &str) -> &str {
    text.trim_matches(|c: char| c.is_whitespace() || c == '\u{feff}')
}
