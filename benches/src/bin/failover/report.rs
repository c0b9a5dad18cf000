//! Prints the results as a table, and writes them as JSON.

use std::error::Error;

use serde::Serialize;
use treewarden_bench_support::stats::Summary;

use crate::cli::{Fault, Place, Plan};
use crate::series::Run;

/// The maximum failover time after a kill.
const KILLED_MAX_S: f64 = 5.0;
/// The maximum failover time after a cut: half of what Pekko documents for its split brain resolver
/// at this cluster size.
const CUT_MAX_S: f64 = 12.5;
/// The maximum failover time after a cut, if the next holder has to wait for a lease.
const CUT_WITH_LEASE_MAX_S: f64 = 15.0;

/// The results of one series.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Row {
    series: &'static str,
    hosts: &'static str,
    lease: bool,
    nodes: usize,
    runs: usize,
    total_p50_s: f64,
    total_max_s: f64,
    detection_p50_s: f64,
    detection_max_s: f64,
    stable_after_p50_s: f64,
    stable_after_max_s: f64,
    start_p50_s: f64,
    start_max_s: f64,
    double_p50_s: f64,
    double_max_s: f64,
}

impl Row {
    pub(crate) fn of(fault: Fault, place: Place, plan: &Plan, runs: &[Run]) -> Self {
        let p50_and_max = |what: fn(&Run) -> f64| {
            let values: Vec<_> = runs.iter().map(what).collect();
            let summary = Summary::of(&values).expect("a series has a run");
            (summary.median, summary.max)
        };
        let (total_p50_s, total_max_s) = p50_and_max(Run::total);
        let (detection_p50_s, detection_max_s) = p50_and_max(|run| run.detection);
        let (stable_after_p50_s, stable_after_max_s) = p50_and_max(|run| run.stable_after);
        let (start_p50_s, start_max_s) = p50_and_max(|run| run.start);
        let (double_p50_s, double_max_s) = p50_and_max(|run| run.double);
        Self {
            series: fault.name(),
            hosts: place.name(),
            lease: plan.lease,
            nodes: plan.nodes,
            runs: runs.len(),
            total_p50_s,
            total_max_s,
            detection_p50_s,
            detection_max_s,
            stable_after_p50_s,
            stable_after_max_s,
            start_p50_s,
            start_max_s,
            double_p50_s,
            double_max_s,
        }
    }

    /// Describes each budget that this series exceeded.
    fn broken_budgets(&self) -> Vec<String> {
        let mut broken = Vec::new();
        let limit = match self.series {
            "killed" => KILLED_MAX_S,
            "cut" if self.lease => CUT_WITH_LEASE_MAX_S,
            "cut" => CUT_MAX_S,
            _ => return broken,
        };
        let Self { series, hosts, .. } = self;
        if self.total_max_s >= limit {
            let slowest = self.total_max_s;
            broken.push(format!(
                "{series} on {hosts}: {slowest:.2} s, not {limit} s"
            ));
        }
        if self.double_max_s > 0.0 {
            let longest = self.double_max_s;
            broken.push(format!(
                "{series} on {hosts}: two worked for {longest:.3} s"
            ));
        }
        broken
    }
}

/// Writes the results, and returns the number of exceeded budgets.
pub(crate) fn write(rows: &[Row], plan: &Plan) -> Result<usize, Box<dyn Error>> {
    println!(
        "{:<9} {:<9} {:>5} {:>5}  {:>15} {:>15} {:>15} {:>15} {:>15}",
        "series", "hosts", "nodes", "runs", "total", "detection", "stable after", "start", "double"
    );
    for row in rows {
        print!(
            "{:<9} {:<9} {:>5} {:>5} ",
            row.series, row.hosts, row.nodes, row.runs
        );
        for (p50, max) in [
            (row.total_p50_s, row.total_max_s),
            (row.detection_p50_s, row.detection_max_s),
            (row.stable_after_p50_s, row.stable_after_max_s),
            (row.start_p50_s, row.start_max_s),
            (row.double_p50_s, row.double_max_s),
        ] {
            print!(" {:>15}", format!("{p50:.2} / {max:.2}"));
        }
        println!();
    }
    let right = if plan.lease {
        "the host needs a lease"
    } else {
        "without a lease"
    };
    println!("p50 / max in seconds; {right}");
    let broken: Vec<String> = rows.iter().flat_map(Row::broken_budgets).collect();
    for budget in &broken {
        println!("budget: {budget}");
    }
    plan.json.write_lines(rows)?;
    Ok(broken.len())
}
