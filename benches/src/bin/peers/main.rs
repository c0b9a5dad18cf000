//! `peers`: compares Treewarden with other actor systems, in one run on the same machine.
//!
//! Each measurement runs in its own process, which this program starts by executing itself or
//! `erl`. No system inherits another's heap, threads or warm caches. The systems are interleaved (A
//! B C A B C), so that changes in machine speed during a run affect all of them. Every result is a
//! cost, so lower is better.
//!
//! The modules are:
//!
//! - `cli`: the command line
//! - `workload`: names, units and sizes
//! - `peer`, `measure`: the workloads, shared by all Rust systems
//! - `systems`: one file for each system
//! - `growth`: peak memory, accurate to a page
//! - `goal`: detects that all actors are done
//! - `driver`, `report`: run the processes and report their results
//! - `cores`: the machine's latency between cores

use std::process::ExitCode;

use self::cli::PROGRAM;

mod cli;
mod cores;
mod driver;
mod goal;
mod growth;
mod measure;
mod peer;
mod report;
mod systems;
mod workload;

fn main() -> ExitCode {
    match PROGRAM.parse(cli::parse) {
        cli::Command::Measure {
            system,
            measurement,
            kind,
            scale,
        } => {
            for (workload, figure) in system.measure(measurement, kind, scale).unwrap_or_default() {
                println!("{workload} {figure}");
            }
            ExitCode::SUCCESS
        }
        cli::Command::Compare(plan) => PROGRAM.finish(driver::compare(&plan)),
    }
}
