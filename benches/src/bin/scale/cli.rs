//! The command line of `scale`.

use std::ffi::OsString;
use std::fs::File;

use lexopt::prelude::*;

pub(crate) const HELP: &str = "\
scale: the cost of one operation at 1000, 10 000 and 100 000 items, in nanoseconds

Usage: scale [--quick] [--only WORD] [--json FILE]

  --quick       measures each operation once, instead of taking the median of five runs
  --only WORD   only operations with WORD in their name; may be given several times
  --json FILE   writes the results to FILE, as a list of objects

Exit codes: 0 done, 1 the results could not be written, 2 invalid arguments
";

/// What the command line asks for.
pub(crate) enum Command {
    Help,
    Run(Plan),
}

/// What is to be done.
pub(crate) struct Plan {
    /// How often each operation is measured at each size.
    pub(crate) rounds: usize,
    /// Empty: all.
    pub(crate) only: Vec<String>,
    pub(crate) json: Option<File>,
}

pub(crate) fn parse(args: impl IntoIterator<Item = OsString>) -> Result<Command, lexopt::Error> {
    let mut parser = lexopt::Parser::from_iter(args);
    let mut plan = Plan {
        rounds: 5,
        only: Vec::new(),
        json: None,
    };
    while let Some(arg) = parser.next()? {
        match arg {
            Short('h') | Long("help") => return Ok(Command::Help),
            Long("quick") => plan.rounds = 1,
            Long("only") => plan.only.push(parser.value()?.string()?),
            Long("json") => {
                let path = parser.value()?;
                let file = File::create(&path)
                    .map_err(|error| format!("cannot write to {}: {error}", path.display()))?;
                plan.json = Some(file);
            }
            _ => return Err(arg.unexpected()),
        }
    }
    Ok(Command::Run(plan))
}
