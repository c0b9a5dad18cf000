//! `FileName`: a file name that is valid in every storage.

use std::fmt;
use std::sync::Arc;

/// The name of a file in a storage. It has 1 to 64 of the characters `a` to `z`, `0` to `9`, `-`
/// and `.`, and does not start with a dot.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FileName(Arc<str>);

impl FileName {
    /// The maximum length of a name, in bytes.
    pub const LENGTH_MAX: usize = 64;

    /// Returns the name, or `None` if it is not valid.
    #[must_use]
    pub fn new(name: &str) -> Option<Self> {
        let is_allowed = |c: u8| matches!(c, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'.');
        let is_good = (1..=Self::LENGTH_MAX).contains(&name.len())
            && !name.starts_with('.')
            && name.bytes().all(is_allowed);
        is_good.then(|| Self(name.into()))
    }

    /// Returns whether this is the name of a file of a store's index.
    pub(crate) fn is_index(&self) -> bool {
        let name = self.0.strip_suffix(".head").unwrap_or(&self.0);
        let digits = name.strip_prefix("index-").unwrap_or_default();
        digits.len() == 16 && digits.bytes().all(|digit| digit.is_ascii_hexdigit())
    }

    /// Returns the name as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for FileName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_cannot_leave_its_directory() {
        for name in [
            "",
            ".",
            "..",
            "../x",
            "a/b",
            ".hidden",
            "A",
            "a b",
            &"x".repeat(65),
        ] {
            assert_eq!(FileName::new(name), None, "{name:?}");
        }
        assert!(FileName::new("log-0001.seg").is_some());
    }
}
