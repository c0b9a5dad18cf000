//! A service under half to ten times its load: how much of its capacity is still served in time, and to whom.
//!
//! One worker, a Poisson stream of requests with a deadline of 100 ms (5 % critical, 25 % default, 70 % sheddable), and a
//! mailbox that does something about it, or does not. `cargo run --release -p treewarden-benches --bin overload --
//! --help` says how to ask for what.
//!
//! - `request`: what is asked, and the ledger in which it is written down how that ended
//! - `drive`: measures the capacity, then offers a multiple of it; in virtual or in real time
//! - `systems`: one file for each system
//! - `app`: the same question for durable entities behind HTTP, with gates
//! - `cli`, `report`: the command line, the results

use std::process::ExitCode;

use self::cli::PROGRAM;

mod app;
mod cli;
mod drive;
mod report;
mod request;
mod systems;

fn main() -> ExitCode {
    if std::env::args_os().nth(1).is_some_and(|it| it == "app") {
        return app::main();
    }
    PROGRAM.finish(report::run(PROGRAM.parse(cli::parse)))
}
