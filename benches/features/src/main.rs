//! `features`: each feature of Treewarden through the calls that users make, with a small and a large
//! input, beside the best peer or a handwritten floor.
//!
//! - `cli`: the command line
//! - `driver`: the list of rows, the processes that run them, and the tables
//! - `worker`: a process that measures, and its node
//! - `workloads`: the work and the check of each row
//! - `actors`: the actors, peers and payloads that the workloads share
//! - `run`, `os`: the result of one run, and the readings that it needs

use std::process::ExitCode;

use self::cli::{Command, PROGRAM};

mod actors;
mod cli;
mod driver;
mod os;
mod run;
mod worker;
mod workloads;

/// The threads of tokio, and the schedulers of Erlang, in each process.
const THREADS: usize = 2;

fn main() -> ExitCode {
    match PROGRAM.parse(cli::parse) {
        Command::Compare(plan) => PROGRAM.finish(driver::compare(plan)),
        Command::Work(options) => PROGRAM.finish(worker::work(options)),
    }
}
