//! Makes every series of a scrape unique and printable.
//!
//! Prometheus rejects a duplicate series, so samples with the same name and labels are combined.
//! They are summed, except for gauges whose sum would hide a problem.

use std::{
    borrow::Cow,
    collections::{HashMap, hash_map::Entry},
};

use treewarden_runtime::{MetricFamily, MetricKind};

use crate::keys;

/// Gauges whose lowest value is the worst.
const LOWEST_WINS: [&str; 3] = [
    keys::certificate_expiry::METRIC,
    keys::consensus::VOTING,
    keys::store::WRITABLE,
];
/// Suffixes of gauges whose highest value is the worst.
const HIGHEST_WINS: [&str; 4] = ["_ratio", "_s", "_seconds", "_state"];

/// Combines families with the same name, and samples with the same labels.
pub(super) fn merged(families: Vec<MetricFamily>) -> Vec<MetricFamily> {
    let mut unique: Vec<MetricFamily> = Vec::new();
    for family in families {
        match unique.iter_mut().find(|known| known.name == family.name) {
            Some(known) => known.samples.extend(family.samples),
            None => unique.push(family),
        }
    }
    unique.iter_mut().for_each(merge_samples);
    unique
}

fn merge_samples(family: &mut MetricFamily) {
    let name = &*family.name;
    let combine: fn(f64, f64) -> f64 = match family.kind {
        MetricKind::Gauge if LOWEST_WINS.contains(&name) => f64::min,
        MetricKind::Gauge if HIGHEST_WINS.iter().any(|end| name.ends_with(end)) => f64::max,
        _ => |a, b| a + b,
    };
    let mut positions = HashMap::new();
    for mut sample in std::mem::take(&mut family.samples) {
        for (_, value) in &mut sample.labels {
            if let Cow::Owned(escaped) = printable(value) {
                *value = escaped.into();
            }
        }
        let mut key = sample.labels.clone();
        key.sort();
        match positions.entry(key) {
            Entry::Vacant(entry) => {
                entry.insert(family.samples.len());
                family.samples.push(sample);
            }
            Entry::Occupied(entry) => {
                let known = &mut family.samples[*entry.get()];
                known.value = combine(known.value, sample.value);
            }
        }
    }
}

/// Replaces control characters with visible text such as `\r` or `\u{1b}`.
///
/// Line feeds are kept, because the text format has an escape sequence for them.
pub(super) fn printable(value: &str) -> Cow<'_, str> {
    let is_hidden = |c: char| c.is_control() && c != '\n';
    if !value.contains(is_hidden) {
        return value.into();
    }
    let mut escaped = String::new();
    for character in value.chars() {
        if is_hidden(character) {
            escaped.extend(character.escape_default());
        } else {
            escaped.push(character);
        }
    }
    escaped.into()
}
