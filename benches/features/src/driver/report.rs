//! Formats the medians of all runs as Markdown tables. Every result is a cost, so lower is better.

use std::collections::BTreeMap;

use treewarden_bench_support::stats::{Summary, cell};

use super::row::{Budget, Case, Entry, Row};
use crate::run::Run;

/// The length of the list of the worst rows.
const WORST_ROWS: usize = 20;

const LEGEND: &str = "\
Each time is for one operation, and CPU is that of all processes. A ratio is Treewarden's time divided by
the best peer's, so a ratio above 1 is a loss. Spread is the slowest round divided by the fastest.
";

/// Selects one result of a run.
type Field = fn(&Run) -> f64;

const WALL: Field = |run| run.wall_ns;
const CPU: Field = |run| run.cpu_ns;
const RESIDENT: Field = |run| run.resident_bytes;

#[derive(Default)]
pub(super) struct Results(BTreeMap<Case, Vec<Run>>);

impl Results {
    pub(super) fn add(&mut self, case: &Case, run: Run) {
        self.0.entry(case.clone()).or_default().push(run);
    }

    pub(super) fn runs(&self, case: &Case) -> &[Run] {
        self.0.get(case).map(Vec::as_slice).unwrap_or_default()
    }

    pub(super) fn tables(&self, rows: &[Row]) -> String {
        let tables = [
            self.times(rows),
            self.memory(rows),
            self.worst(rows),
            self.budgets(rows),
        ];
        format!("{LEGEND}{}", tables.concat())
    }

    fn times(&self, rows: &[Row]) -> String {
        let mut lines = Vec::new();
        for row in rows {
            let peers = row.peers.iter().map(|peer| {
                let [wall, cpu] = [WALL, CPU].map(|field| time(self.median(peer, field)));
                format!("{} {wall} / {cpu}", peer.name)
            });

            // Only the first line of a row lists its peers.
            let mut peers = Vec::from_iter(peers).join("; ");
            for own in &row.own {
                lines.push([
                    row.label.clone(),
                    own.name.clone(),
                    time(self.median(own, WALL)),
                    time(self.median(own, CPU)),
                    std::mem::take(&mut peers),
                    cell(self.ratio(row, own, WALL)),
                    cell(self.ratio(row, own, CPU)),
                    cell(self.summary(own, WALL).map(|wall| wall.max / wall.min)),
                ]);
            }
        }

        let headings = [
            "Row",
            "Treewarden",
            "Wall",
            "CPU",
            "Peers: wall / CPU",
            "Wall ratio",
            "CPU ratio",
            "Spread",
        ];
        table("Times", headings, &lines)
    }

    fn memory(&self, rows: &[Row]) -> String {
        let mut lines = Vec::new();
        for row in rows.iter().filter(|row| row.shows_memory) {
            for entry in row.entries() {
                lines.push([
                    row.label.clone(),
                    entry.name.clone(),
                    cell(self.median(entry, WALL).map(|wall| 1e9 / wall)),
                    cell(self.median(entry, RESIDENT)),
                ]);
            }
        }

        let headings = [
            "Row",
            "System",
            "Activations a second",
            "Resident bytes for each key",
        ];
        table("Keys", headings, &lines)
    }

    fn worst(&self, rows: &[Row]) -> String {
        let mut ratios = Vec::new();
        for row in rows {
            for own in &row.own {
                ratios.extend(self.ratio(row, own, WALL).map(|ratio| (ratio, row, own)));
            }
        }
        ratios.sort_by(|one, other| other.0.total_cmp(&one.0));

        let mut lines = Vec::new();
        for (ratio, row, own) in ratios.into_iter().take(WORST_ROWS) {
            let best = self.best_peer(row, WALL);
            let peer = best.map(|(_, peer)| peer.name.clone()).unwrap_or_default();
            lines.push([row.label.clone(), own.name.clone(), peer, cell(Some(ratio))]);
        }
        table(
            "The worst rows",
            ["Row", "Treewarden", "Best peer", "Wall ratio"],
            &lines,
        )
    }

    fn budgets(&self, rows: &[Row]) -> String {
        let mut lines = Vec::new();
        for row in rows {
            for budget in &row.budgets {
                let ratio = self.ratio_of_budget(row, budget);
                let verdict = match ratio {
                    Some(ratio) if ratio <= budget.ratio_max => "met",
                    Some(_) => "**missed**",
                    None => "not measured",
                };
                lines.push([
                    row.label.clone(),
                    budget.system.to_owned(),
                    budget.baseline.to_owned(),
                    cell(ratio),
                    budget.ratio_max.to_string(),
                    verdict.to_owned(),
                ]);
            }
        }

        let headings = [
            "Row",
            "Treewarden",
            "Compared with",
            "Wall ratio",
            "Budget",
            "Result",
        ];
        table("Budgets", headings, &lines)
    }

    fn ratio_of_budget(&self, row: &Row, budget: &Budget) -> Option<f64> {
        let wall = |name: &str| self.median(row.entries().find(|entry| entry.name == name)?, WALL);
        Some(wall(budget.system)? / wall(budget.baseline)?)
    }

    /// Returns the median of one of Treewarden's systems, divided by that of the best peer.
    fn ratio(&self, row: &Row, own: &Entry, field: Field) -> Option<f64> {
        let (best, _) = self.best_peer(row, field)?;
        Some(self.median(own, field)? / best)
    }

    fn best_peer<'r>(&self, row: &'r Row, field: Field) -> Option<(f64, &'r Entry)> {
        let peers = row.peers.iter();
        let medians = peers.filter_map(|peer| Some((self.median(peer, field)?, peer)));
        medians.min_by(|one, other| one.0.total_cmp(&other.0))
    }

    fn median(&self, entry: &Entry, field: Field) -> Option<f64> {
        self.summary(entry, field).map(|summary| summary.median)
    }

    fn summary(&self, entry: &Entry, field: Field) -> Option<Summary> {
        Summary::of(&Vec::from_iter(self.runs(&entry.case).iter().map(field)))
    }
}

/// Formats a table under its title, or nothing if it has no lines.
fn table<const N: usize>(title: &str, headings: [&str; N], lines: &[[String; N]]) -> String {
    if lines.is_empty() {
        return String::new();
    }

    let mut text = format!("\n## {title}\n\n| {} |\n", headings.join(" | "));
    text += &format!("|{}\n", "---|".repeat(N));
    for cells in lines {
        text += &format!("| {} |\n", cells.join(" | "));
    }
    text
}

fn time(nanoseconds: Option<f64>) -> String {
    match nanoseconds {
        None => "-".to_owned(),
        Some(value) if value >= 1e6 => format!("{} ms", cell(Some(value / 1e6))),
        Some(value) if value >= 1e3 => format!("{} µs", cell(Some(value / 1e3))),
        Some(value) => format!("{value:.0} ns"),
    }
}
