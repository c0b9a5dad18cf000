//! `entities`: small actors found by a key, beside plain actors with a map in front, on the same machine, in one run.
//!
//! Each measurement runs in a process of its own, which this program starts by executing itself. The systems take turns, so that a machine that grows
//! slower does so for all of them. The map of the others is a `HashMap` of the task that sends, which is the fastest there is.
//!
//! - `cli`: the command line
//! - `account`: what the actors do, and when all have done it
//! - `measure`: the workloads, once for every system
//! - `systems`, `persistent`: the systems
//! - `cluster`, `regions`: the workloads with several nodes, which share one process and its two workers
//! - `live`: the gates of subscriptions and indexed views
//! - `growth`: an app with many inactive keys
//! - `report`: the processes, the table and the gates

use std::process::ExitCode;

use self::cli::PROGRAM;

mod account;
mod app;
#[path = "../../backup.rs"]
mod backup;
mod cli;
mod cluster;
mod growth;
mod live;
mod measure;
mod persistent;
mod regions;
mod report;
mod systems;

fn exit_code(has_met_gates: bool) -> ExitCode {
    ExitCode::from(u8::from(!has_met_gates))
}

fn main() -> ExitCode {
    match PROGRAM.parse(cli::parse) {
        cli::Command::Measure(system, workload, count) => {
            println!("{}", system.measure(workload, count));
            ExitCode::SUCCESS
        }
        cli::Command::Compare(plan) => PROGRAM.finish(report::compare(&plan).map(exit_code)),
        cli::Command::Live(sizes) => PROGRAM.finish(live::run(sizes).map(exit_code)),
        cli::Command::Growth(args) => PROGRAM.finish(growth::run(&args)),
    }
}
