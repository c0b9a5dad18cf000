//! The help, the error messages and the exit code of a benchmark.

use std::fmt::Display;
use std::io::{self, Write};
use std::process::{self, ExitCode, Termination};

use crate::{Args, Usage};

/// A benchmark program, or one of its subcommands.
pub struct Program {
    /// The words that precede the options, such as `counter app`.
    pub name: &'static str,
    /// The output of `--help`.
    pub help: &'static str,
}

impl Program {
    /// Parses the arguments of this process.
    ///
    /// Exits with 0 after `--help`, and with 2 if an argument is invalid.
    pub fn parse<T>(&self, parse: fn(&mut Args) -> Result<T, Usage>) -> T {
        let options = std::env::args_os().skip(self.name.split(' ').count());
        match parse(&mut Args::new(options)) {
            Ok(parsed) => parsed,
            Err(Usage::Help) => {
                // A pager may close the pipe early.
                let _ = writeln!(io::stdout(), "{}", self.help.trim_end());
                process::exit(0)
            }
            Err(Usage::Invalid(problem)) => {
                eprintln!("{}: {problem}; see --help", self.name);
                process::exit(2)
            }
        }
    }

    /// Returns the exit code of a run. After an error, it prints the error and returns 1.
    pub fn finish(&self, result: Result<impl Termination, impl Display>) -> ExitCode {
        result.map(Termination::report).unwrap_or_else(|error| {
            eprintln!("{}: {error:#}", self.name);
            ExitCode::FAILURE
        })
    }
}

/// Prints a warning if this build cannot compare with ractor, or cannot do so fairly.
///
/// ractor enables tokio's feature `tracing`. Together with the workspace's `--cfg tokio_unstable`,
/// that feature instruments every task, lock and timer of every system.
pub fn warn_about_ractor(is_enabled: bool) {
    let problem = match (is_enabled, cfg!(tokio_unstable)) {
        (true, false) => return,
        (true, true) => "this build instruments tokio, which distorts all results",
        (false, _) => "this build leaves out ractor",
    };
    eprintln!("warning: {problem}; use `cargo benchmark NAME -- ARGUMENTS`");
}
