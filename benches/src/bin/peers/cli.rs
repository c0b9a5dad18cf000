//! The command line of `peers`.

use treewarden_bench_support::{Args, JsonFile, Program, Usage};

use crate::systems::System;
use crate::workload::{Measurement, RuntimeKind, Scale, Workload};

pub(crate) const PROGRAM: Program = Program {
    name: "peers",
    help: HELP,
};

const HELP: &str = "\
peers: Treewarden compared with other actor systems

Usage: peers [--quick] [--rounds N] [--only WORKLOAD]... [--system SYSTEM]... [--runtime KIND]... [--json FILE]

  --quick            smaller sizes, 3 rounds; begins no round that would end after 10 minutes
  --rounds N         the number of rounds, 1 to 100 (default 5)
  --only WORKLOAD    tell-1, tell-4, tell-1-64b, tell-4-64b, ask-1, ask-64, fan-out, spawn, stop, bytes, crash-p50,
                     crash-p99, restart, child-bytes or peak-memory; can be repeated. ping-pong, ring, child-start
                     and child-stop run only if they are named, because `cargo savina` has replaced them
  --system SYSTEM    treewarden, ractor, kameo, actix, actix-one, xtra, tokio, least (what tasks of tokio cost without
                     anything else), wakes (tasks that only wake each other), no-supervisor (children without one),
                     erlang or erlang-gen; can be repeated
  --runtime KIND     multi (tokio multi_thread, 2 workers) or current (current_thread); default both. Also multi-4 and multi-16
  --json FILE        also writes the results to FILE
";

/// A parsed command line.
#[derive(Debug)]
pub(crate) enum Command {
    Compare(Plan),
    /// Run one measurement. The program starts itself with this command for each measurement.
    Measure {
        system: System,
        measurement: Measurement,
        kind: RuntimeKind,
        scale: Scale,
    },
}

/// The options of a comparison.
#[derive(Debug)]
pub(crate) struct Plan {
    pub(crate) scale: Scale,
    pub(crate) rounds: usize,
    pub(crate) workloads: Vec<Workload>,
    pub(crate) systems: Vec<System>,
    pub(crate) kinds: Vec<RuntimeKind>,
    pub(crate) json: JsonFile,
}

pub(crate) fn parse(args: &mut Args) -> Result<Command, Usage> {
    let mut quick = false;
    let mut rounds = None;
    let mut json = JsonFile::default();
    let mut workloads = Vec::new();
    let mut systems = Vec::new();
    let mut kinds = Vec::new();
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "--quick" => quick = true,
            "--rounds" => rounds = Some(args.within(1..=100)?),
            "--only" => workloads.push(args.one_of(&Workload::ALL, Workload::name)?),
            "--system" => systems.push(args.one_of(&System::ALL, System::name)?),
            "--runtime" => kinds.push(args.one_of(&RuntimeKind::ALL, RuntimeKind::name)?),
            "--json" => json = args.json_file()?,
            "--measure" => {
                return Ok(Command::Measure {
                    system: args.one_of(&System::ALL, System::name)?,
                    measurement: args.one_of(&Measurement::ALL, Measurement::name)?,
                    kind: args.one_of(&RuntimeKind::ALL, RuntimeKind::name)?,
                    scale: args.one_of(&[Scale::QUICK, Scale::FULL], Scale::name)?,
                });
            }
            _ => return Err(args.unexpected()),
        }
    }
    treewarden_bench_support::warn_about_ractor(cfg!(feature = "ractor"));
    let mut usual = Workload::ALL.to_vec();
    usual.retain(|workload| !workload.is_replaced());
    Ok(Command::Compare(Plan {
        scale: if quick { Scale::QUICK } else { Scale::FULL },
        rounds: rounds.unwrap_or(if quick { 3 } else { 5 }),
        workloads: or_all(workloads, &usual),
        systems: or_all(systems, &System::ALL),
        kinds: or_all(kinds, &RuntimeKind::USUAL),
        json,
    }))
}

fn or_all<T: Clone>(chosen: Vec<T>, all: &[T]) -> Vec<T> {
    if chosen.is_empty() {
        all.to_vec()
    } else {
        chosen
    }
}
