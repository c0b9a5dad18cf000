//! Reads the sizes and switches of the configuration, which have several spellings.

use serde::de::Error;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

/// Reads a size in MiB.
pub(crate) fn mebibytes<'de, D: Deserializer<'de>, T: From<u64>>(from: D) -> Result<T, D::Error> {
    size(from, 1 << 20).map(T::from)
}

/// Reads a size in KiB.
pub(crate) fn kibibytes<'de, D: Deserializer<'de>, T: From<u64>>(from: D) -> Result<T, D::Error> {
    size(from, 1 << 10).map(T::from)
}

pub(crate) fn switch<'de, D: Deserializer<'de>>(from: D) -> Result<bool, D::Error> {
    let text = text(from)?;
    match &*text.to_ascii_lowercase() {
        "true" | "yes" | "on" | "1" => Ok(true),
        "false" | "no" | "off" | "0" => Ok(false),
        _ => Err(D::Error::custom(format!("{text:?} is not true or false"))),
    }
}

/// Reads a value of any type as text.
fn text<'de, D: Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    Ok(match Value::deserialize(from)? {
        Value::String(text) => treewarden_base::text::trim(&text).into(),
        other => other.to_string(),
    })
}

fn size<'de, D: Deserializer<'de>>(from: D, unit: u64) -> Result<u64, D::Error> {
    let text = text(from)?;
    let size = text
        .parse()
        .ok()
        .or_else(|| Some(bytes(&text)?.div_ceil(unit)));
    size.ok_or_else(|| {
        D::Error::custom(format!(
            "{text:?} is not a size; write a whole number, or a size with a unit such as 512MiB"
        ))
    })
}

/// Parses a number with a unit. The units are those of Kubernetes, with an optional `B`.
fn bytes(text: &str) -> Option<u64> {
    let (number, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit() && c != '.')?);
    let unit = unit.trim_start().to_ascii_lowercase();
    let mut units = ["k", "m", "g", "t"].into_iter().zip(1..);
    let (rest, power) =
        units.find_map(|(suffix, power)| Some((unit.strip_prefix(suffix)?, power)))?;
    let base: f64 = match rest {
        "i" | "ib" => 1024.0,
        "" | "b" => 1000.0,
        _ => return None,
    };
    Some((number.parse::<f64>().ok()? * base.powi(power)).ceil() as u64)
}
