//! The command line of `overload`.

use std::time::Duration;

use treewarden_bench_support::{Args, JsonFile, Program, Usage};

use crate::drive::Drive;
use crate::systems::{ALL, Contender};

pub(crate) const PROGRAM: Program = Program {
    name: "overload",
    help: HELP,
};

const HELP: &str = "\
overload: how much of a service's capacity is served in time at half to ten times its load, and to whom

Usage: overload [--real] [--system NAME]... [--policy TEXT] [--load FACTOR]... [--seconds S] [--seed N] [--json FILE]
       overload app [OPTIONS]   checks durable entities behind HTTP; see overload app --help

  --real          in real time, with a worker that keeps a core busy; needs two idle cores.
                  Otherwise in virtual time, where a request takes exactly one millisecond
  --system NAME   treewarden, ractor or kameo; can be repeated; default all
  --policy TEXT   only policies whose name contains it
  --load FACTOR   the load as a multiple of the capacity; can be repeated; default 0.5 1 2 5 10
  --seconds S     the duration of each load level (default 20, with --real 2)
  --seed N        the seed of the arrival times (default 1)
  --json FILE     writes the results to FILE, as a list of objects

Exit codes: 0 done, 1 the results could not be written, 2 invalid arguments
";

/// The parsed options.
pub(crate) struct Plan {
    pub(crate) drive: Drive,
    pub(crate) contenders: Vec<Contender>,
    pub(crate) loads: Vec<f64>,
    pub(crate) json: JsonFile,
}

pub(crate) fn parse(args: &mut Args) -> Result<Plan, Usage> {
    let mut real = false;
    let mut seconds = None;
    let mut seed = 1;
    let mut json = JsonFile::default();
    let mut systems = Vec::new();
    let mut policy = String::new();
    let mut loads = Vec::new();
    let mut names: Vec<_> = ALL.iter().map(|contender| contender.system).collect();
    names.dedup();
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "--real" => real = true,
            "--system" => systems.push(args.one_of(&names, |name| name)?),
            "--policy" => policy = args.value()?,
            "--load" => loads.push(args.within(0.01..=100.0)?),
            "--seconds" => seconds = Some(args.within(0.2..=3600.0)?),
            "--seed" => seed = args.value()?,
            "--json" => json = args.json_file()?,
            _ => return Err(args.unexpected()),
        }
    }
    let seconds = seconds.unwrap_or(if real { 2.0 } else { 20.0 });
    if loads.is_empty() {
        loads = vec![0.5, 1.0, 2.0, 5.0, 10.0];
    }
    treewarden_bench_support::warn_about_ractor(cfg!(feature = "ractor"));
    let asked_for = |contender: &&Contender| {
        let system = systems.is_empty() || systems.contains(&contender.system);
        system && contender.policy.contains(&policy)
    };
    Ok(Plan {
        drive: Drive {
            real,
            seed,
            calibration: Duration::from_millis(if real { 500 } else { 2000 }),
            duration: Duration::from_secs_f64(seconds),
        },
        contenders: ALL.iter().filter(asked_for).copied().collect(),
        loads,
        json,
    })
}
