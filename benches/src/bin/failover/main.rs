//! How long a cluster is without its singleton when the node that does its work fails, and whether two ever do it at the same time.
//!
//! ```sh
//! cargo run --release -p treewarden-benches --bin failover -- [--runs N] [--nodes N] [--hosts loopback|netns] [--lease] [--json FILE] [--gate]
//! ```
//!
//! Every node is a process with the library's default settings: timing for a LAN, keep majority, TLS, a margin of 2 s.
//!
//! | series | what happens to the node that does the work | needs |
//! |---|---|---|
//! | `killed` | SIGKILL: its host is still there | |
//! | `cut` | its link is cut, silently, as when a machine dies | netns |
//! | `stopped` | SIGSTOP until another node has begun, then SIGCONT | |
//!
//! With `--lease` the singleton is exclusive.
//!
//! The time until the work is done elsewhere falls into *detection* (until the first member says that the node is unreachable), *stable after*
//! (until the first says that it is down) and *start* (until the work begins elsewhere). *Double* is for how long two processes that both ran
//! were at the work.

mod cli;
mod report;
mod series;

use std::process::ExitCode;

use cli::{PROGRAM, Request};

fn main() -> ExitCode {
    match PROGRAM.parse(cli::parse) {
        Request::Node { settings, lease } => {
            PROGRAM.finish(treewarden_tests::nodes::run_node_by_lease(&settings, lease))
        }
        Request::Measure(plan) => {
            let missed = series::run(&plan).and_then(|rows| report::write(&rows, &plan));
            let code = |missed| ExitCode::from(if plan.gate && missed > 0 { 3 } else { 0 });
            PROGRAM.finish(missed.map(code))
        }
    }
}
