//! `isolation`: how a subtree that floods, blocks or spins affects its neighbours, with and without
//! bulkheads.
//!
//! The neighbour and the subtree start on one runtime with two workers. A bulkhead moves the
//! subtree elsewhere, or lets only one of its actors run at a time. The benchmark uses real time,
//! because virtual time would hide a thread that blocks or spins. For the options, run
//! `cargo benchmark isolation -- --help`.
//!
//! The modules are:
//!
//! - `fault`: the misbehaving subtree
//! - `neighbour`: the affected actor, and the measurement of its latency
//! - `cli`, `report`: the command line and the results

use std::process::ExitCode;

use self::cli::PROGRAM;

mod cli;
mod fault;
mod neighbour;
mod report;

fn main() -> ExitCode {
    PROGRAM.finish(report::run(PROGRAM.parse(cli::parse)))
}
