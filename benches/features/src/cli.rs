//! The command line of `features`.

use std::time::Duration;

use treewarden_bench_support::{Args, JsonFile, Program, Usage};

use crate::driver::{Plan, rows};
use crate::worker::{Options, Role};

pub(crate) const PROGRAM: Program = Program {
    name: "features",
    help: HELP,
};

const HELP: &str = "\
features: each feature of Treewarden with a small and a large input, beside its peers, as Markdown tables

Usage: features [--quick] [--rounds N] [--only TEXT]... [--ms N] [--json FILE]
       features --role ROLE [--tls] [--ms N]

  --quick       one round of runs of 5 ms, which checks the results but says little about speed
  --rounds N    the number of rounds, 1 to 100 (default 3)
  --only TEXT   the rows whose label contains TEXT, such as pool, \"64 KiB\" or TLS; can be repeated
  --ms N        the length of a measured run in milliseconds, 1 to 10000 (default 50)
  --json FILE   also writes each run to FILE, with its command
  --role ROLE   alone, near or far: one process of a comparison, which reads commands from its input.
                For a profiler, use for example `echo child supervised | features --role alone --ms 5000`
  --tls         the nodes of that process use TLS

Exit codes: 0 done, even if a budget was missed, 1 a run or its check failed, 2 invalid arguments
";

/// A parsed command line.
pub(crate) enum Command {
    Compare(Plan),
    Work(Options),
}

pub(crate) fn parse(args: &mut Args) -> Result<Command, Usage> {
    let mut is_quick = false;
    let mut rounds = None;
    let mut texts: Vec<String> = Vec::new();
    let mut millis = None;
    let mut json = JsonFile::default();
    let mut role = None;
    let mut has_tls = false;
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "--quick" => is_quick = true,
            "--rounds" => rounds = Some(args.within(1..=100)?),
            "--only" => texts.push(args.value()?),
            "--ms" => millis = Some(args.within(1..=10_000)?),
            "--json" => json = args.json_file()?,
            "--role" => role = Some(args.one_of(&Role::ALL, Role::name)?),
            "--tls" => has_tls = true,
            _ => return Err(args.unexpected()),
        }
    }

    let run_time = Duration::from_millis(millis.unwrap_or(if is_quick { 5 } else { 50 }));
    if let Some(role) = role {
        return Ok(Command::Work(Options {
            role,
            has_tls,
            run_time,
        }));
    }
    if has_tls {
        return Err("--tls needs --role; to select the rows with TLS, use --only TLS".into());
    }

    let mut rows = rows();
    for text in &texts {
        if !rows.iter().any(|row| row.label.contains(text.as_str())) {
            return Err(format!("no row has {text:?} in its label").into());
        }
    }
    if !texts.is_empty() {
        rows.retain(|row| texts.iter().any(|text| row.label.contains(text.as_str())));
    }

    if !cfg!(feature = "ractor") || cfg!(tokio_unstable) {
        eprintln!(
            "warning: this build leaves out ractor or instruments tokio; use `cargo features`"
        );
    }
    Ok(Command::Compare(Plan {
        rows,
        rounds: rounds.unwrap_or(if is_quick { 1 } else { 3 }),
        run_time,
        json,
    }))
}
