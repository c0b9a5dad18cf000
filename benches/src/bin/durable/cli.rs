//! What is asked for.

use std::ffi::OsString;
use std::path::PathBuf;

use lexopt::prelude::*;

use crate::load::Job;
use crate::systems::System;

pub(crate) const HELP: &str = "\
durable: acknowledged appends and recovery

  --rounds N         the number of rounds, 1 to 100 (default 5)
  --quick            3 shorter rounds
  --only WORKLOAD    append, actor or recovery
  --events N         the number of events to recover (default 1000000)
  --system NAME      treewarden, file, growing-file, redb, fjall, sqlite or postgres; can be repeated (default: all)
  --dir DIR          the directory for the stores, on the disk to measure (default: beside this program)
  --json FILE        also writes the results to FILE";

pub(crate) enum Request {
    Help,
    /// One measurement, as a process of its own.
    Job(System, Job),
    Measure(Plan),
}

#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) rounds: u32,
    pub(crate) quick: bool,
    pub(crate) only: Option<Workload>,
    /// How many events are read back.
    pub(crate) events: usize,
    /// None: all.
    pub(crate) systems: Vec<System>,
    /// None: beside this program.
    pub(crate) directory: Option<PathBuf>,
    pub(crate) json: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Workload {
    Append,
    Actor,
    Recovery,
}

impl Workload {
    fn by_name(name: &str) -> Option<Self> {
        match name {
            "append" => Some(Self::Append),
            "actor" => Some(Self::Actor),
            "recovery" => Some(Self::Recovery),
            _ => None,
        }
    }
}

pub(crate) fn parse(args: impl Iterator<Item = OsString>) -> Result<Request, String> {
    let mut plan = Plan {
        rounds: 5,
        quick: false,
        only: None,
        events: 1_000_000,
        systems: Vec::new(),
        directory: None,
        json: None,
    };
    let mut args = lexopt::Parser::from_args(args);
    let said = |error: lexopt::Error| error.to_string();
    while let Some(arg) = args.next().map_err(said)? {
        match arg {
            Short('h') | Long("help") => return Ok(Request::Help),
            Long("rounds") => plan.rounds = args.value().and_then(|n| n.parse()).map_err(said)?,
            Long("quick") => {
                plan.quick = true;
                plan.rounds = 3;
            }
            Long("only") => {
                let name = args.value().and_then(|name| name.string()).map_err(said)?;
                let only = Workload::by_name(&name).ok_or_else(|| {
                    format!("there is no workload {name:?}; there are: append, actor, recovery")
                })?;
                plan.only = Some(only);
            }
            Long("events") => plan.events = args.value().and_then(|n| n.parse()).map_err(said)?,
            Long("system") => plan.systems.push(system(&mut args)?),
            Long("dir") => plan.directory = Some(args.value().map_err(said)?.into()),
            Long("json") => plan.json = Some(args.value().map_err(said)?.into()),
            Long("job") => return job(&mut args),
            other => return Err(other.unexpected().to_string()),
        }
    }
    if !(1..=100).contains(&plan.rounds) {
        return Err(format!(
            "--rounds is {}; it must be between 1 and 100",
            plan.rounds
        ));
    }
    if plan.events == 0 {
        return Err("--events is 0; there has to be one".into());
    }
    if let Some(directory) = plan.directory.as_ref().filter(|path| !path.is_dir()) {
        return Err(format!("--dir: {} is no directory", directory.display()));
    }
    Ok(Request::Measure(plan))
}

fn system(args: &mut lexopt::Parser) -> Result<System, String> {
    let name = args.value().and_then(|name| name.string());
    let name = name.map_err(|error| error.to_string())?;
    System::by_name(&name).ok_or_else(|| {
        let all = System::ALL.map(System::name).join(", ");
        format!("there is no system {name:?}; there are: {all}")
    })
}

/// `--job SYSTEM TASK COUNT BYTES MILLIS DIRECTORY`
fn job(args: &mut lexopt::Parser) -> Result<Request, String> {
    let system = system(args)?;
    let rest = args.raw_args().map_err(|error| error.to_string())?;
    let rest: Result<Vec<String>, _> = rest.map(OsString::into_string).collect();
    let rest = rest.map_err(|word| format!("{} is no UTF-8", word.display()))?;
    let job = Job::from_args(&rest).map_err(|error| error.to_string())?;
    Ok(Request::Job(system, job))
}
