//! A [`Reading`] as metrics, in the text format of Prometheus.
//!
//! | file | subject |
//! |---|---|
//! | `table` | which figure has which name |
//! | `text` | how they are written |
//! | `push` | the same, sent to a collector (feature `otlp`) |
//!
//! There are at most 1000 series however many actors there are, and each is there from the first scrape on. What is beyond that is
//! left out from the end, and counted.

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

/// How many series a scrape has at most.
pub(crate) const SERIES_MAX: usize = 1000;

/// How many of these are our own, and written last.
const OWN: usize = 3;

/// All figures of a reading, by the names they have in `/metrics` without their prefix `treewarden_`. Histograms of requests are in
/// [`Reading::requests`].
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

/// What `/metrics` answers: the text format, version 0.0.4.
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
