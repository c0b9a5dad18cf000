//! Prints the results as a table, and writes them as JSON.

use serde::Serialize;

use crate::cli::Plan;
use crate::load::{Kind, Outcome};
use crate::measure::Key;

/// The quantity that a result measures.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Unit {
    PerSecond,
    P50,
    P99,
    PercentOfACore,
}

impl Unit {
    fn name(self) -> &'static str {
        match self {
            Self::PerSecond => "1/s",
            Self::P50 => "ms-p50",
            Self::P99 => "ms-p99",
            Self::PercentOfACore => "%-of-a-core",
        }
    }
}

/// One result of one system.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Row {
    /// `put-64`, `lease-1`, `failover` and so on.
    pub(crate) workload: String,
    pub(crate) system: &'static str,
    pub(crate) unit: &'static str,
    pub(crate) median: f64,
    /// The ratio to etcd's result.
    pub(crate) ratio: Option<f64>,
}

impl Row {
    pub(crate) fn new((kind, clients, unit, system): Key, median: f64, ratio: Option<f64>) -> Self {
        let workload = match kind {
            Kind::Failover | Kind::Idle => kind.name().to_owned(),
            _ => format!("{}-{clients}", kind.name()),
        };
        Self {
            workload,
            system: system.name(),
            unit: unit.name(),
            median,
            ratio,
        }
    }
}

pub(crate) fn write(rows: &[Row], plan: &Plan) -> Outcome {
    let mut last = "";
    for row in rows {
        if row.workload != last {
            println!("\n{}", row.workload);
            last = &row.workload;
        }
        let ratio = row.ratio.filter(|_| row.system != "etcd");
        let ratio = ratio.map(|ratio| format!("{ratio:>8.2} of etcd"));
        println!(
            "  {:<12} {:>10.2} {:<12}{}",
            row.system,
            row.median,
            row.unit,
            ratio.unwrap_or_default()
        );
    }
    Ok(plan.json.write(rows)?)
}
