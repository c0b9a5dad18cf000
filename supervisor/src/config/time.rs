//! Serde support for durations such as `"500ms"`, `"1.5s"` or `"1h 30m"`.
//!
//! Use it with `#[serde(with = "treewarden::config::time")]`.

use std::time::Duration;

use serde::{Deserialize, Deserializer, Serializer, de::Error};
use treewarden_base::duration;

/// Serializes a duration as a string.
///
/// # Errors
///
/// Returns the serializer's error.
pub fn serialize<S: Serializer>(time: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&duration::print(*time))
}

/// Deserializes a duration from a string.
///
/// # Errors
///
/// Fails if the value is not a string with a duration.
pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
    let text = String::deserialize(deserializer)?;
    duration::parse(&text)
        .map_err(|error| D::Error::custom(format_args!("{text:?} is not a duration; {error}")))
}
