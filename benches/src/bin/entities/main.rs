//! `entities`: compares small actors that are addressed by key with plain actors behind a map, in
//! one run on the same machine.
//!
//! Each measurement runs in its own process, which this program starts by executing itself. The
//! systems are measured in turn, so that changes in machine speed affect all of them. The plain
//! actors use the fastest possible map: a `HashMap` owned by the sending task.
//!
//! The modules are:
//!
//! - `cli`: the command line
//! - `account`: the actors' shared logic, and completion tracking
//! - `measure`: the workloads, shared by all systems
//! - `systems`, `persistent`: the systems
//! - `cluster`, `regions`: the multi-node workloads, whose nodes share one process with two workers
//! - `live`: the budgets of subscriptions and indexed views
//! - `growth`: an app with many inactive keys
//! - `report`: the processes, the table and the budgets

use std::process::ExitCode;

use self::cli::PROGRAM;

mod account;
mod app;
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

fn exit_code(has_met_budgets: bool) -> ExitCode {
    ExitCode::from(u8::from(!has_met_budgets))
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
