//! `peers`: Treewarden beside other actor systems, on the same machine, in one run.
//!
//! Each measurement runs in a process of its own, which this program starts by executing itself (or `erl`), so that no
//! system inherits another one's heap, threads or warm caches. The systems are interleaved, A B C A B C, so that a
//! machine that grows slower or faster in the course of a run does so for all of them. Every figure is a cost.
//!
//! - `cli`: the command line
//! - `workload`: names, units and sizes; `peer` and `measure`: the workloads, once for every Rust system
//! - `systems`: one file for each system
//! - `growth`: a peak of memory, to the page; `goal`: when all have arrived
//! - `driver`: the processes; `stats` and `report`: what is made of their figures; `cores`: what the machine has to do with it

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
