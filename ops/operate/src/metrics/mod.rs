//! Formats a [`Reading`] as Prometheus metrics.
//!
//! A scrape has at most 1000 series, however many actors exist, and each series is present from the
//! first scrape. Series beyond the limit are omitted and counted. Samples with the same name and
//! labels are summed, except for flags, ratios, durations and states, where the worst value is
//! used.
//!
#![doc = include_str!("names.md")]

mod merge;
#[cfg(feature = "otlp")]
mod push;
mod table;
mod text;

use treewarden_runtime::MetricFamily;

#[cfg(feature = "otlp")]
pub use self::push::{Push, PushError};
use self::text::Text;

use crate::reading::Reading;

/// The maximum number of series in a scrape.
pub(crate) const SERIES_MAX: usize = 1000;

/// The number of series that describe the scrape itself. They are written last.
const OWN: usize = 3;

/// Returns the metrics of a reading, with their names in `/metrics` without the prefix
/// `treewarden_`.
///
/// Request counters and histograms are not included; they are in [`Reading::requests`].
pub fn families(reading: &Reading) -> Vec<MetricFamily> {
    let mut left = SERIES_MAX - OWN - text::series_of_requests(reading);
    let mut left_out = 0;
    let mut families = merge::merged(table::families(reading));
    for family in &mut families {
        let all = family.samples.len();
        family.samples.truncate(left);
        left -= family.samples.len();
        left_out += all - family.samples.len();
    }
    families.retain(|family| !family.samples.is_empty());
    families.extend(table::own(reading, SERIES_MAX - left, left_out));
    families
}

/// Returns the response of `/metrics`, in version 0.0.4 of the Prometheus text format.
pub fn text(reading: &Reading) -> String {
    let mut text = Text::default();
    for family in families(reading) {
        text.family(&family);
    }
    text.requests(reading);
    text.0
}

#[cfg(test)]
mod tests;
