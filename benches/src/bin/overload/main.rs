//! `overload`: offers a service from half to ten times its capacity, and measures how many requests
//! of each class are served in time.
//!
//! The service has one worker, and a mailbox with or without an overload policy. Requests arrive as
//! a Poisson process with a deadline of 100 ms: 5% critical, 25% default and 70% sheddable. For the
//! options, run `cargo benchmark overload -- --help`.
//!
//! The modules are:
//!
//! - `request`: the requests, and the ledger that records their outcomes
//! - `drive`: measures the capacity and then offers a multiple of it, in virtual or real time
//! - `systems`: one file for each system
//! - `app`: the same test for durable entities behind HTTP, with budgets
//! - `cli`, `report`: the command line and the results

use std::process::ExitCode;

use self::cli::PROGRAM;

mod app;
mod cli;
mod drive;
mod report;
mod request;
mod systems;

fn main() -> ExitCode {
    if std::env::args_os()
        .nth(1)
        .is_some_and(|argument| argument == "app")
    {
        return app::main();
    }
    PROGRAM.finish(report::run(PROGRAM.parse(cli::parse)))
}
