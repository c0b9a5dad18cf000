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

mod account;
mod app;
#[path = "../../backup.rs"]
mod backup;
mod cli;
mod cluster;
mod growth;
mod live;
mod measure;
#[path = "../../memory.rs"]
mod memory;
mod persistent;
mod regions;
mod report;
mod systems;

fn exit_code(has_met_gates: Result<bool, impl std::fmt::Display>) -> ExitCode {
    match has_met_gates {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("entities: {error}");
            ExitCode::FAILURE
        }
    }
}

fn main() -> ExitCode {
    if std::env::args().nth(1).as_deref() == Some("growth") {
        let ran = growth::run(&Vec::from_iter(std::env::args().skip(2)));
        let ran = ran.inspect_err(|error| eprintln!("entities: {error:#}"));
        return ran.map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS);
    }
    match cli::parse(std::env::args_os()) {
        Ok(cli::Command::Help) => {
            print!("{}", cli::HELP);
            ExitCode::SUCCESS
        }
        Ok(cli::Command::Measure(system, workload, count)) => {
            println!("{}", system.measure(workload, count));
            ExitCode::SUCCESS
        }
        Ok(cli::Command::Compare(plan)) => exit_code(report::compare(&plan)),
        Ok(cli::Command::Live(sizes)) => exit_code(live::run(sizes)),
        Err(error) => {
            eprintln!("entities: {error}");
            ExitCode::from(2)
        }
    }
}
