//! Runs the measurement processes, prints their results, and checks the budgets.

use std::io;
use std::process::Command;

use treewarden_bench_support::stats::median;

use crate::cli::Plan;
use crate::measure::Workload;
use crate::systems::System;

/// The factor by which entities must be smaller, and faster to start, than the best peer's actors.
const BUDGET: f64 = 4.0;
/// The most bytes that an idle persistent entity may take beyond its state.
const PERSISTENT_BYTES_MAX: f64 = 500.0;

/// Runs the measurements, and prints each row as it completes. Returns `false` if a budget is exceeded.
pub(crate) fn compare(plan: &Plan) -> io::Result<bool> {
    println!(
        "| workload | unit | {} |",
        plan.systems
            .iter()
            .map(|system| system.name())
            .collect::<Vec<_>>()
            .join(" | ")
    );
    println!("|---|---|{}", "---|".repeat(plan.systems.len()));
    let mut has_passed = true;
    for &workload in &plan.workloads {
        let systems = plan.systems.iter().copied();
        let measured = systems.filter(|system| system.has(workload));
        let mut figures: Vec<_> = measured.map(|system| (system, Vec::new())).collect();
        let (rounds, keys) = match workload {
            Workload::Alive => (1, plan.alive),
            _ => (plan.rounds, plan.keys),
        };
        for round in 1..=rounds {
            eprintln!("{}: round {round} of {rounds}", workload.name());
            for (system, figures) in &mut figures {
                figures.push(run(*system, workload, keys)?);
            }
        }
        let medians: Vec<_> = figures
            .into_iter()
            .map(|(system, figures)| (system, median(figures).expect("there is a round")))
            .collect();
        let cells = plan.systems.iter().map(|system| {
            let median = medians.iter().find(|(measured, _)| measured == system);
            median.map_or("-".into(), |(_, median)| format!("{median:.0}"))
        });
        let cells: Vec<String> = cells.collect();
        println!(
            "| {} | {} | {} |",
            workload.name(),
            workload.unit(),
            cells.join(" | ")
        );
        has_passed &= passes(workload, &medians);
    }
    Ok(has_passed)
}

fn passes(workload: Workload, medians: &[(System, f64)]) -> bool {
    let of = |wanted| medians.iter().find(|(system, _)| *system == wanted);
    if let (Workload::Bytes, Some((_, bytes))) = (workload, of(System::Persistent))
        && *bytes > PERSISTENT_BYTES_MAX
    {
        eprintln!(
            "bytes: a persistent entity takes {bytes:.0}, and the budget is {PERSISTENT_BYTES_MAX}"
        );
        return false;
    }
    let is_peer = |system: &System| {
        !matches!(
            system,
            System::Entities | System::Persistent | System::Actors
        )
    };
    let peers = medians.iter().filter(|(system, _)| is_peer(system));
    let best = peers.map(|(_, median)| *median).min_by(f64::total_cmp);
    let (Some((_, ours)), Some(best)) = (of(System::Entities), best) else {
        return true;
    };
    let has_budget = matches!(workload, Workload::Bytes | Workload::First);
    let times = best / ours;
    if has_budget && times < BUDGET {
        eprintln!(
            "{}: {times:.1} times better than the best peer, and the budget is {BUDGET}",
            workload.name()
        );
    }
    !has_budget || times >= BUDGET
}

fn run(system: System, workload: Workload, keys: u64) -> io::Result<f64> {
    let output = Command::new(std::env::current_exe()?)
        .args([
            "--measure",
            system.name(),
            workload.name(),
            &keys.to_string(),
        ])
        .output()?;
    let text = String::from_utf8_lossy(&output.stdout);
    text.trim().parse().map_err(|_| {
        let said = String::from_utf8_lossy(&output.stderr);
        let what = (system.name(), workload.name());
        io::Error::other(format!("{what:?} ended with {}: {said}", output.status))
    })
}
