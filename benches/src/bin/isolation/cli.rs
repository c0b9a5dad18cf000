//! The command line of `isolation`.

use std::time::Duration;

use treewarden_bench_support::{Args, JsonFile, Program, Usage};

pub(crate) const PROGRAM: Program = Program {
    name: "isolation",
    help: HELP,
};

const HELP: &str = "\
isolation: how a subtree that floods, blocks or spins affects its neighbours, with and without bulkheads

Usage: isolation [--real] [--seconds S] [--json FILE]

  --seconds S   how long each case is measured, quiet and with the fault (default 1)
  --real        the long form: 4 seconds per case. Both forms use the real clock
  --json FILE   writes the results to FILE, as a list of objects

Needs two idle cores. Exit codes: 0 done, 1 the results could not be written, 2 invalid arguments
";

/// The parsed options.
pub(crate) struct Plan {
    pub(crate) seconds: Duration,
    pub(crate) json: JsonFile,
}

pub(crate) fn parse(args: &mut Args) -> Result<Plan, Usage> {
    let mut real = false;
    let mut seconds = None;
    let mut json = JsonFile::default();
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "--real" => real = true,
            "--seconds" => seconds = Some(args.within(0.1..=600.0)?),
            "--json" => json = args.json_file()?,
            _ => return Err(args.unexpected()),
        }
    }
    let seconds = Duration::from_secs_f64(seconds.unwrap_or(if real { 4.0 } else { 1.0 }));
    Ok(Plan { seconds, json })
}
