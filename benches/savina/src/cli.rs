//! The command line of `savina`.

use treewarden_bench_support::{Args, JsonFile, Program, Usage};

use crate::systems::System;
use crate::workload::Workload;

pub(crate) const PROGRAM: Program = Program {
    name: "savina",
    help: HELP,
};

const HELP: &str = "\
savina: nineteen workloads on Treewarden and its peers, as Markdown tables

Usage: savina [--quick] [--rounds N] [--only WORKLOAD]... [--system SYSTEM]... [--workers N] [--json FILE]
       savina --measure SYSTEM WORKLOAD SIZE

  --quick            one round at a hundredth of each size, which checks the results but says little about speed
  --rounds N         the number of rounds, 1 to 100 (default 3)
  --only WORKLOAD    pingpong, ring, counting, throughput, creation, skynet, chameneos, big, buffer, philosophers, banking,
                     pipeline, pipeline-inline, broadcast, deadlines, timers, churn, sessions or supervisor; can be repeated
  --system SYSTEM    treewarden, tokio, ractor, kameo, actix or erlang; can be repeated
  --workers N        the threads of tokio and of Erlang, 1 to 1024 (default: one for each core). actix always has one
  --json FILE        also writes each run to FILE
  --measure          runs one workload once in this process, for example under a profiler
";

/// A parsed command line.
pub(crate) enum Command {
    Compare(Plan),
    Measure {
        system: System,
        workload: Workload,
        size: u64,
    },
}

/// The options of a comparison.
pub(crate) struct Plan {
    pub(crate) is_quick: bool,
    pub(crate) rounds: usize,
    pub(crate) workloads: Vec<Workload>,
    pub(crate) systems: Vec<System>,
    pub(crate) workers: Option<usize>,
    pub(crate) json: JsonFile,
}

pub(crate) fn parse(args: &mut Args) -> Result<Command, Usage> {
    let name_of = |workload: Workload| workload.name;
    let mut is_quick = false;
    let mut rounds = None;
    let mut workloads = Vec::new();
    let mut systems = Vec::new();
    let mut workers = None;
    let mut json = JsonFile::default();
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "--quick" => is_quick = true,
            "--rounds" => rounds = Some(args.within(1..=100)?),
            "--only" => workloads.push(args.one_of(&Workload::ALL, name_of)?),
            "--system" => systems.push(args.one_of(System::ALL, System::name)?),
            "--workers" => workers = Some(args.within(1..=1024)?),
            "--json" => json = args.json_file()?,
            "--measure" => {
                return Ok(Command::Measure {
                    system: args.one_of(System::ALL, System::name)?,
                    workload: args.one_of(&Workload::ALL, name_of)?,
                    size: args.within(1..=100_000_000)?,
                });
            }
            _ => return Err(args.unexpected()),
        }
    }

    if !cfg!(feature = "ractor") || cfg!(tokio_unstable) {
        eprintln!("warning: this build leaves out ractor or instruments tokio; use `cargo savina`");
    }
    Ok(Command::Compare(Plan {
        is_quick,
        rounds: rounds.unwrap_or(if is_quick { 1 } else { 3 }),
        workloads: selected(&Workload::ALL, &workloads),
        systems: selected(System::ALL, &systems),
        workers,
        json,
    }))
}

/// Returns the chosen items in the order of `all`, or all of them if none was chosen.
fn selected<T: Copy + PartialEq>(all: &[T], chosen: &[T]) -> Vec<T> {
    let is_chosen = |item: &T| chosen.is_empty() || chosen.contains(item);
    all.iter().copied().filter(is_chosen).collect()
}
