//! Formats the medians of all runs as Markdown tables. Every result is a cost, so lower is better.

use std::collections::BTreeMap;

use treewarden_bench_support::stats::{Summary, cell};

use crate::systems::System;
use crate::workload::{Size, Workload};

/// The results of one run, by name.
pub(crate) type Run = BTreeMap<String, f64>;

/// Further results, as the workload, the name of the result and its meaning.
const DETAILS: [(&str, &str, &str); 8] = [
    ("sessions", "start_ms", "start all, ms"),
    ("sessions", "ask_p50_us", "median ask, µs"),
    ("sessions", "ask_p99_us", "p99 of an ask, µs"),
    ("sessions", "ask_max_us", "slowest ask, µs"),
    (
        "sessions",
        "late_p99_us",
        "p99 of an ask with its wake-up, µs",
    ),
    ("supervisor", "start_ms", "start all, ms"),
    ("supervisor", "stop_ms", "stop all, ms"),
    ("philosophers", "denied_per_meal", "refusals for each meal"),
];

#[derive(Default)]
pub(crate) struct Results(BTreeMap<(Workload, System), Vec<Run>>);

/// One result of one workload, on each system.
struct Row {
    label: String,
    workload: Workload,
    result: &'static str,
}

impl Row {
    fn new(workload: Workload, result: &'static str, meaning: &str) -> Self {
        let label = format!("{} ({meaning})", workload.name);
        Row {
            label,
            workload,
            result,
        }
    }
}

impl Results {
    pub(crate) fn add(&mut self, workload: Workload, system: System, run: Run) {
        self.0.entry((workload, system)).or_default().push(run);
    }

    pub(crate) fn runs(&self) -> impl Iterator<Item = (Workload, System, &Run)> {
        self.0.iter().flat_map(|(&(workload, system), runs)| {
            runs.iter().map(move |run| (workload, system, run))
        })
    }

    pub(crate) fn tables(&self, workloads: &[Workload], systems: &[System]) -> String {
        let mut wall = Vec::new();
        let mut cpu = Vec::new();
        let mut memory = Vec::new();
        let mut details = Vec::new();
        for &workload in workloads {
            // The sessions wait for their timers, so their wall time says nothing.
            if workload.name == "sessions" {
                cpu.push(Row::new(workload, "cpu_ns_per_tick", workload.unit));
            } else {
                wall.push(Row::new(workload, "ns", workload.unit));
                cpu.push(Row::new(workload, "cpu_ns", workload.unit));
            }
            if let Size::Fixed(_) = workload.size {
                memory.push(Row::new(workload, "peak_mb", "process"));
            }
            let own = DETAILS.iter().filter(|(name, ..)| *name == workload.name);
            details.extend(own.map(|(_, result, meaning)| Row::new(workload, result, meaning)));
        }

        let tables = [
            self.table("Wall time, ns", &wall, systems),
            self.table("CPU time, ns", &cpu, systems),
            self.table("Peak memory, MB", &memory, systems),
            self.table("Details", &details, systems),
        ];
        tables.concat()
    }

    fn table(&self, title: &str, rows: &[Row], systems: &[System]) -> String {
        if rows.is_empty() {
            return String::new();
        }
        let names: Vec<_> = systems.iter().map(|system| heading(*system)).collect();
        let mut text = format!("\n| {title} | {} | Lead | Spread |\n", names.join(" | "));
        text += &format!("|{}\n", "---|".repeat(systems.len() + 3));

        let mut worst: Option<(f64, &Row)> = None;
        for row in rows {
            let ours = self.summary(row, System::Treewarden);
            let lead = self.lead(row, systems);
            if let Some(lead) = lead.filter(|lead| worst.is_none_or(|(worst, _)| *lead < worst)) {
                worst = Some((lead, row));
            }

            let medians = systems
                .iter()
                .map(|system| Some(self.summary(row, *system)?.median));
            let spread = ours.map(|ours| ours.max / ours.min);
            let cells: Vec<_> = medians.chain([lead, spread]).map(cell).collect();
            text += &format!("| {} | {} |\n", row.label, cells.join(" | "));
        }
        if let Some((lead, row)) = worst {
            text += &format!(
                "\nThe worst row is {}, with a lead of {lead:.2}.\n",
                row.label
            );
        }
        text
    }

    /// Returns the best median among the peers, divided by Treewarden's.
    fn lead(&self, row: &Row, systems: &[System]) -> Option<f64> {
        let peers = systems.iter().filter(|system| system.is_peer());
        let medians = peers.filter_map(|peer| Some(self.summary(row, *peer)?.median));
        Some(medians.min_by(f64::total_cmp)? / self.summary(row, System::Treewarden)?.median)
    }

    fn summary(&self, row: &Row, system: System) -> Option<Summary> {
        let runs = self.0.get(&(row.workload, system))?;
        let values = runs.iter().filter_map(|run| run.get(row.result).copied());
        Summary::of(&values.collect::<Vec<_>>())
    }
}

fn heading(system: System) -> &'static str {
    match system {
        System::Treewarden => "**Treewarden**",
        System::Erlang => "Erlang",
        system => system.name(),
    }
}
