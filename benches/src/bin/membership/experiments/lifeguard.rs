//! The experiment from the Lifeguard paper (Dadgar, Phillips and Currey 2018, section V). For two
//! minutes, some members have their input and output blocked at intervals, and false accusations of
//! healthy members are counted. The blocking then continues while ten healthy members crash one by
//! one, and their detection times are measured. Finally, one line per cell and other system reports
//! whether the budget is met.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::{Value, json};

use super::{repeat, systems};
use crate::arena::{Act, Arena};
use crate::cli::Plan;
use crate::measure::{Figures, traffic};
use crate::systems::System;

const LASTS: Duration = Duration::from_secs(120);
/// The number of members that crash in the second phase.
const CRASHES: usize = 10;
/// The interval between crashes.
const CRASH_EVERY: Duration = Duration::from_secs(3);
/// How long the experiment continues after the crashes, to observe their detection.
const FINDING: Duration = Duration::from_secs(20);
/// The maximum ratio of a Treewarden member's traffic to a foca member's.
const BYTES_RATIO_MAX: f64 = 1.2;
/// The interval for sampling how many members each member considers alive.
const LOOKS_EVERY: Duration = Duration::from_secs(1);

pub(super) fn run(plan: &mut Plan) {
    let nodes = plan.nodes;
    let (counts, durations_ms, intervals_ms): (&[usize], &[u64], &[u64]) = if plan.full {
        (
            &[1, 4, 8, 12, 16, 20, 24, 28, 32],
            &[128, 512, 2048, 8192, 16_384, 32_768],
            &[1, 4, 16, 64, 256, 1024, 4096, 16_384],
        )
    } else {
        (&[1, 8, 32], &[2048, 8192, 32_768], &[16, 1024])
    };
    let mut cells = plan.cells.clone();
    if cells.is_empty() {
        for &anomalies in counts.iter().filter(|count| **count * 2 < nodes) {
            for &blocked in durations_ms {
                cells.extend(intervals_ms.iter().map(|open| (anomalies, blocked, *open)));
            }
        }
    }
    for (anomalies, blocked_ms, interval_ms) in cells {
        let mut results = Vec::new();
        for system in systems(plan, &System::ALL) {
            let more = json!({ "anomalies": anomalies, "blocked_ms": blocked_ms, "interval_ms": interval_ms });
            let cell = Cell {
                anomalies,
                blocked: Duration::from_millis(blocked_ms),
                open: Duration::from_millis(interval_ms),
            };
            let result = repeat(plan, "lifeguard", system, nodes, more, |seed, figures| {
                cell.once(system, nodes, seed, figures)
            });
            results.push((system, result));
        }
        for verdict in verdicts(&results) {
            plan.tell(&verdict);
        }
    }
}

/// Compares Treewarden with each other system in one cell. It must have no more false positives,
/// detect crashes no later, and send at most `BYTES_RATIO_MAX` times foca's bytes.
fn verdicts(results: &[(System, Value)]) -> Vec<Value> {
    let of = |wanted| results.iter().find(|(system, _)| *system == wanted);
    let Some((_, ours)) = of(System::Treewarden) else {
        return Vec::new();
    };
    let others = [System::Foca, System::Swim, System::Bare]
        .into_iter()
        .filter_map(of);
    let verdict = |(system, theirs): &(System, Value)| {
        let both = |what: &str| [&ours[what], &theirs[what]].map(|value| value.as_f64());
        let no_more = |what| matches!(both(what), [Some(ours), Some(theirs)] if ours <= theirs);
        let ratio = match both("bytes_per_node_s") {
            [Some(ours), Some(theirs)] => ours / theirs,
            _ => f64::NAN,
        };
        json!({
            "experiment": "lifeguard-gate",
            "anomalies": ours["anomalies"],
            "blocked_ms": ours["blocked_ms"],
            "interval_ms": ours["interval_ms"],
            "beside": system.name(),
            "fp": both("fp"),
            "fp_no_more": no_more("fp"),
            "detect_median_s": both("detect_median_s"),
            "detected_no_later": no_more("detect_median_s"),
            "bytes_ratio": (ratio * 100.0).round() / 100.0,
            "bytes_hold": *system != System::Foca || ratio <= BYTES_RATIO_MAX,
        })
    };
    others.map(verdict).collect()
}

struct Cell {
    anomalies: usize,
    blocked: Duration,
    open: Duration,
}

impl Cell {
    fn once(&self, system: System, nodes: usize, seed: u64, figures: &mut Figures) {
        let mut arena = Arena::formed(system, nodes, seed);
        let faulted: BTreeSet<usize> = (0..self.anomalies)
            .map(|number| 1 + number * (nodes - 1) / self.anomalies)
            .collect();
        let start = arena.now();
        for &node in &faulted {
            let mut at = start;
            while at < start + LASTS + CRASH_EVERY * CRASHES as u32 + FINDING {
                arena.schedule(at, Act::Block(node));
                arena.schedule(at + self.blocked, Act::Unblock(node));
                at += self.blocked + self.open;
            }
        }
        let before = traffic(&arena);
        arena.spent.clear();
        while arena.now() < start + LASTS {
            arena.run_for(LOOKS_EVERY);
            figures.look_at_beliefs(&arena);
        }
        figures.count_false_positives(&arena, &faulted);
        figures.add_traffic(&arena, before);
        figures.add_purposes(&arena, &faulted);
        self.crash_some(&mut arena, faulted, figures);
    }

    fn crash_some(&self, arena: &mut Arena, mut faulted: BTreeSet<usize>, figures: &mut Figures) {
        let healthy: Vec<usize> = (1..arena.nodes())
            .filter(|node| !faulted.contains(node))
            .collect();
        let crashed = healthy
            .iter()
            .step_by(healthy.len() / CRASHES)
            .take(CRASHES);
        let mut crashes = Vec::new();
        for &node in crashed {
            crashes.push((node, arena.now()));
            faulted.insert(node);
            arena.schedule(arena.now(), Act::Crash(node));
            arena.run_for(CRASH_EVERY);
        }
        arena.run_for(FINDING);
        for (node, at) in crashes {
            figures.time_detection(arena, node, at, &faulted);
        }
    }
}
