//! Counts in messages for operators.

/// Returns a count with the matching form of its noun, such as `1 entry` or `2 entries`.
pub fn counted(count: u64, one: &str, many: &str) -> String {
    format!("{count} {}", if count == 1 { one } else { many })
}
