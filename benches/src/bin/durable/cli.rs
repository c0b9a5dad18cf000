//! The command line of `durable`.

use std::path::PathBuf;

use treewarden_bench_support::{Args, JsonFile, Program, Usage};

use crate::load::Job;
use crate::systems::System;

pub(crate) const PROGRAM: Program = Program {
    name: "durable",
    help: HELP,
};

const HELP: &str = "\
durable: acknowledged appends and recovery

  --rounds N         the number of rounds, 1 to 100 (default 5)
  --quick            3 shorter rounds
  --only WORKLOAD    append, actor or recovery
  --events N         the number of events to recover (default 1000000)
  --system NAME      treewarden, file, growing-file, redb, fjall, sqlite or postgres; can be repeated (default: all)
  --dir DIR          the directory for the stores, on the disk to measure (default: beside this program)
  --json FILE        also writes the results to FILE";

pub(crate) enum Request {
    /// Run one measurement in this process.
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
    /// The systems to measure. If empty, all are measured.
    pub(crate) systems: Vec<System>,
    /// Where to create the stores. The default is this program's directory.
    pub(crate) directory: Option<PathBuf>,
    pub(crate) json: JsonFile,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Workload {
    Append,
    Actor,
    Recovery,
}

impl Workload {
    const ALL: [Self; 3] = [Self::Append, Self::Actor, Self::Recovery];

    fn name(self) -> &'static str {
        match self {
            Self::Append => "append",
            Self::Actor => "actor",
            Self::Recovery => "recovery",
        }
    }
}

pub(crate) fn parse(args: &mut Args) -> Result<Request, Usage> {
    let mut plan = Plan {
        rounds: 5,
        quick: false,
        only: None,
        events: 1_000_000,
        systems: Vec::new(),
        directory: None,
        json: JsonFile::default(),
    };
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "--rounds" => plan.rounds = args.within(1..=100)?,
            "--quick" => (plan.quick, plan.rounds) = (true, 3),
            "--only" => plan.only = Some(args.one_of(&Workload::ALL, Workload::name)?),
            "--events" => plan.events = args.within(1..=usize::MAX)?,
            "--system" => plan.systems.push(args.one_of(&System::ALL, System::name)?),
            "--dir" => plan.directory = Some(args.path()?),
            "--json" => plan.json = args.json_file()?,
            // The values are SYSTEM TASK COUNT BYTES MILLIS DIRECTORY.
            "--job" => {
                let system = args.one_of(&System::ALL, System::name)?;
                return Ok(Request::Job(system, Job::from_args(&args.positional()?)?));
            }
            _ => return Err(args.unexpected()),
        }
    }
    if let Some(directory) = plan.directory.as_ref().filter(|path| !path.is_dir()) {
        return Err(format!("--dir: {} is not a directory", directory.display()).into());
    }
    Ok(Request::Measure(plan))
}
