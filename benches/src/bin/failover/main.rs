//! `failover`: how long a cluster is without its singleton after the holder fails, and whether two
//! nodes ever run the singleton at the same time.
//!
//! ```sh
//! cargo benchmark failover -- [--runs N] [--nodes N] [--hosts loopback|netns] [--lease] [--json FILE] [--budget]
//! ```
//!
//! Every node is a process with the library's default settings: LAN timing, the keep-majority
//! policy, TLS, and a margin of 2 s.
//!
//! Each series applies one fault to the holder:
//!
//! - `killed`: SIGKILL. The node's host stays up.
//! - `cut`: its link is cut silently, as when a machine dies. This needs netns.
//! - `stopped`: SIGSTOP until another node has taken over, and then SIGCONT.
//!
//! With `--lease` the singleton is exclusive.
//!
//! The failover time has three phases. *Detection* lasts until the first member reports the node as
//! unreachable. *Stable after* lasts until the first member reports it as down. *Start* lasts until
//! the singleton starts on another node. *Double* is the time during which two running processes
//! both ran the singleton.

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
            let exceeded = series::run(&plan).and_then(|rows| report::write(&rows, &plan));
            let code = |exceeded| ExitCode::from(if plan.budget && exceeded > 0 { 3 } else { 0 });
            PROGRAM.finish(exceeded.map(code))
        }
    }
}
