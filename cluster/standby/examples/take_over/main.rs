//! Measures the downtime and the lost writes of a failover.
//!
//! `cargo run --release -p treewarden-standby --example take_over -- [--runs N] [--dir DIR]`
//!
//! Three nodes run as processes on loopback, with the default configuration. The primary writes
//! events one at a time. It is then killed with SIGKILL, and its files are not used again.
//!
//! - In the series `by hand`, a standby is told to take over at once. This measures the failover
//!   itself.
//! - In the series `by itself`, the singleton chooses a standby after the failure is detected and
//!   its margin of 2 s has passed.
//!
//! Each series runs with asynchronous and with synchronous replication. The downtime ends when the
//! new primary acknowledges its first event. An event is lost if it was acknowledged and the new
//! primary does not have it.

mod node;
mod series;

use std::path::PathBuf;
use std::process::ExitCode;

use lexopt::prelude::*;

pub(crate) type Outcome<T = ()> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

const HELP: &str = "\
take_over: how long a store cannot be written when its writer fails, and what is lost

  --runs N     how often each series is measured, 1 to 1000 (default 10)
  --dir DIR    where the stores are (default: beside this program)";

enum Request {
    Help,
    Node(node::Settings),
    Measure { runs: usize, parent: PathBuf },
}

fn main() -> ExitCode {
    let outcome = match parse() {
        Ok(Request::Help) => {
            println!("{HELP}");
            Ok(())
        }
        Ok(Request::Node(settings)) => node::run(settings),
        Ok(Request::Measure { runs, parent }) => series::run(runs, &parent),
        Err(error) => {
            eprintln!("take_over: {error}\n\n{HELP}");
            return ExitCode::from(2);
        }
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("take_over: {error}");
            ExitCode::FAILURE
        }
    }
}

fn parse() -> Outcome<Request> {
    let program = std::env::current_exe()?;
    let mut parent = program.parent().map(PathBuf::from).unwrap_or_default();
    let mut runs = 10;
    let mut args = lexopt::Parser::from_env();
    while let Some(arg) = args.next()? {
        match arg {
            Short('h') | Long("help") => return Ok(Request::Help),
            Long("runs") => runs = args.value()?.parse()?,
            Long("dir") => parent = args.value()?.into(),
            Long("node") => {
                let words: Result<Vec<String>, _> =
                    args.values()?.map(|word| word.string()).collect();
                return Ok(Request::Node(node::Settings::from_args(&words?)?));
            }
            other => return Err(other.unexpected().into()),
        }
    }
    if !(1..=1000).contains(&runs) {
        return Err(format!("--runs is {runs}; it lies between 1 and 1000").into());
    }
    if !parent.is_dir() {
        return Err(format!("--dir: {} is no directory", parent.display()).into());
    }
    Ok(Request::Measure { runs, parent })
}
