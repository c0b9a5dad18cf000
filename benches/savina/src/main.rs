//! `savina`: nineteen workloads on Treewarden and its peers. They are modeled on the Savina suite of
//! Imam and Sarkar, on Skynet, and on services.
//!
//! - `cli`: the command line
//! - `workload`: names, sizes and correct results
//! - `systems`, `common`: the workloads on each system, and the code that they share
//! - `measure`: one run
//! - `compare`, `report`: run the processes and report their results

use std::process::ExitCode;

use self::cli::{Command, PROGRAM};

mod cli;
mod common;
mod compare;
mod measure;
mod report;
mod systems;
mod workload;

fn main() -> ExitCode {
    match PROGRAM.parse(cli::parse) {
        Command::Compare(plan) => PROGRAM.finish(compare::compare(plan)),
        Command::Measure {
            system,
            workload,
            size,
        } => PROGRAM.finish(measure::measure(system, workload, size)),
    }
}
