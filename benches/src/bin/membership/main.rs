//! `membership`: compares Treewarden's failure detection with foca's, and with variants that
//! disable parts of Lifeguard.
//!
//! Every system runs the same number of members in a simulated network, with the same delays,
//! losses, faults and seeds. Time is virtual, so the results do not depend on this machine. Each
//! result is printed to standard output as one line of JSON.
//!
//! The modules are:
//!
//! - `arena`: the simulated network and its processes, for any system
//! - `streams`: simulated TCP exchanges
//! - `systems`: one file for each system
//! - `experiments`: the scenarios
//! - `measure`: the statistics computed from the members' reports

use self::cli::PROGRAM;

mod arena;
mod cli;
mod experiments;
mod measure;
mod streams;
mod systems;

fn main() {
    experiments::run(&mut PROGRAM.parse(cli::parse));
}
