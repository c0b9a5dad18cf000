//! The rules for the names of journals.

/// The maximum length of the name of a journal or an event, in bytes.
pub(crate) const NAME_MAX: usize = 1024;

/// Returns whether a journal always stays in memory: all internal ones, except the rows of an app.
///
/// This rule is a part of the format of the index files.
pub(crate) fn is_resident(name: &str) -> bool {
    match name.strip_prefix("$range/") {
        Some(rest) => rest.matches('/').nth(2).is_none(),
        None => name.starts_with('$'),
    }
}
