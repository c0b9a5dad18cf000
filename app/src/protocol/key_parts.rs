//! The text of a derived key: its parts with slashes between them. Not part of the public API.

use std::fmt::Display;
use std::str::FromStr;

/// The reason why a text is not a [derived key](macro@crate::EntityKey).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid key: {0}")]
pub struct KeyError(String);

/// Escapes and joins the parts.
pub fn join(parts: &[&dyn Display]) -> String {
    let escape = |part: &&dyn Display| part.to_string().replace('%', "%25").replace('/', "%2F");
    parts.iter().map(escape).collect::<Vec<_>>().join("/")
}

/// Splits a key into the parts with these names.
pub fn split<'a>(text: &'a str, names: &[&str]) -> Result<Vec<&'a str>, KeyError> {
    let parts: Vec<_> = text.split('/').collect();
    if parts.len() == names.len() {
        Ok(parts)
    } else {
        Err(KeyError(format!(
            "expected {}, with %2F for a slash within a part",
            names.join("/")
        )))
    }
}

/// Parses one part.
pub fn parse<T: FromStr>(part: &str, name: &str) -> Result<T, KeyError> {
    let parsed = part.replace("%2F", "/").replace("%25", "%").parse();
    parsed.map_err(|_| KeyError(format!("{part:?} is not a valid {name}")))
}
