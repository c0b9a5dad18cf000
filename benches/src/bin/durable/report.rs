//! Prints the results as a table, and writes them as JSON.

use serde::Serialize;

use crate::cli::Plan;
use crate::load::{Outcome, Unit};
use crate::measure::Key;

/// One workload of one system.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Row {
    /// `append-64`, `actor-64` or `recovery`.
    pub(crate) workload: String,
    pub(crate) system: &'static str,
    pub(crate) size_bytes: usize,
    pub(crate) unit: &'static str,
    pub(crate) median: f64,
    /// The ratio to the plain file or, for an actor, to the same number of writers.
    pub(crate) ratio: Option<f64>,
    #[serde(skip)]
    key: Key,
}

impl Row {
    pub(crate) fn new(key: Key, median: f64, ratio: Option<f64>) -> Self {
        let workload = match (key.is_recovery, key.is_actor) {
            (true, _) => "recovery".to_owned(),
            (false, true) => format!("actor-{}", key.count),
            (false, false) => format!("append-{}", key.count),
        };
        Self {
            workload,
            system: key.system.name(),
            size_bytes: key.bytes,
            unit: key.unit.name(),
            median,
            ratio,
            key,
        }
    }

    fn heading(&self) -> String {
        let Key { count, bytes, .. } = self.key;
        match (self.key.is_recovery, self.key.is_actor, self.key.unit) {
            (true, _, Unit::WallTime) => format!("{count} events of {bytes} bytes read back"),
            (true, _, Unit::ProcessorTime) => "the same, time on a processor".to_owned(),
            (true, _, Unit::PeakMemory) => "the same, most memory of the process".to_owned(),
            (true, ..) => "the same, on disk".to_owned(),
            (_, true, _) => format!("one persistent actor, {count} callers, {bytes} bytes"),
            _ if count == 1 => format!("1 writer, {bytes} bytes"),
            _ => format!("{count} writers, {bytes} bytes"),
        }
    }
}

pub(crate) fn write(rows: &[Row], plan: &Plan) -> Outcome {
    let mut last = String::new();
    for row in rows {
        let heading = row.heading();
        if heading != last {
            println!("\n{heading}");
            last = heading;
        }
        let beside = if row.key.is_actor {
            "of as many writers"
        } else {
            "of the plain file"
        };
        let ratio = row.ratio.map(|ratio| format!("{ratio:>8.2} {beside}"));
        println!(
            "  {:<12} {:>10.0} {:<12}{}",
            row.system,
            row.median,
            row.unit,
            ratio.unwrap_or_default()
        );
    }
    Ok(plan.json.write(rows)?)
}
