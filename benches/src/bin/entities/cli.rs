//! The command line of `entities`.

use treewarden_bench_support::{Args, Program, Usage};

use crate::live::Sizes;
use crate::measure::Workload;
use crate::systems::System;

pub(crate) const PROGRAM: Program = Program {
    name: "entities",
    help: HELP,
};

const HELP: &str = "\
entities: what a small actor costs that is found by its key

Usage: entities [--quick] [--system NAME]... [--only WORKLOAD]... [--alive COUNT]
       entities live [--nodes 1|3] [--subscribers COUNT] [--rows COUNT]
       entities growth [KEYS [PHASE,...]]

  --quick          one round with a tenth of the keys; else five rounds, of which the median counts
  --system NAME    entities, persistent, app, actors, ractor, kameo, actix, file; default: all
  --only WORKLOAD  bytes, first, tell, alive, remote, durable, counter, regions; default: all
  --alive COUNT    so many entities are awake at once (default 10000000, which takes about 1 GB)

  bytes  what an idle actor takes beside its state of 8 bytes, with its place in the map
  first  from the first message for a key until it is handled, one after the other
  tell   a message to an actor that is there, 10000 of them by turns
  alive  what each takes when so many are awake, of entities alone
  remote   a tell to entities on another node, beside one to a single actor there
  durable  commands of 1000 callers that are answered when 2 of 3 nodes have them, beside one file that is synced for all of them at once
  counter  commands of 1000 callers to state-stored entities on three nodes, under App and assembled by hand
  regions  changes of 1000 callers, until another region has them all on its disk

`live` checks the budgets of an app's subscriptions and indexed views. A count of 0 leaves its part out.

  --nodes 1|3          a single process, or a cluster on volumes (default 1)
  --subscribers COUNT  the subscribers of one entity (default 10000)
  --rows COUNT         the rows of the view, which is also queried at a tenth of them (default 1000000)

`growth` measures the start-up and the memory of an App with KEYS inactive keys (default 1000000). Its
phases are fill, start, serve, recover, backup, restore, purge and rebuild. For PostgreSQL, set
TREEWARDEN__DATABASE_URL to an empty database, and omit restore and rebuild.

Exit codes: 0 done, 1 a budget was exceeded or something could not be measured, 2 the flags make no sense
";

/// A parsed command line.
pub(crate) enum Command {
    /// Run one measurement in this process.
    Measure(System, Workload, u64),
    Compare(Plan),
    Live(Sizes),
    Growth(Vec<String>),
}

/// The options of a comparison.
pub(crate) struct Plan {
    pub(crate) rounds: usize,
    /// The number of keys. The tell workload sends ten times as many messages.
    pub(crate) keys: u64,
    pub(crate) alive: u64,
    pub(crate) systems: Vec<System>,
    pub(crate) workloads: Vec<Workload>,
}

pub(crate) fn parse(args: &mut Args) -> Result<Command, Usage> {
    let mut plan = Plan {
        rounds: 5,
        keys: 500_000,
        alive: 10_000_000,
        systems: Vec::new(),
        workloads: Vec::new(),
    };
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "live" => return parse_live(args).map(Command::Live),
            "growth" => return args.positional().map(Command::Growth),
            "--quick" => (plan.rounds, plan.keys) = (1, 50_000),
            "--system" => plan.systems.push(args.one_of(&System::ALL, System::name)?),
            "--only" => plan
                .workloads
                .push(args.one_of(&Workload::ALL, Workload::name)?),
            "--alive" => plan.alive = args.within(1..=u64::MAX)?,
            "--measure" => {
                let system = args.one_of(&System::ALL, System::name)?;
                let workload = args.one_of(&Workload::ALL, Workload::name)?;
                return Ok(Command::Measure(system, workload, args.value()?));
            }
            _ => return Err(args.unexpected()),
        }
    }
    treewarden_bench_support::warn_about_ractor(cfg!(feature = "ractor"));
    if plan.systems.is_empty() {
        plan.systems = System::ALL.into();
    }
    if plan.workloads.is_empty() {
        plan.workloads = Workload::ALL.into();
    }
    Ok(Command::Compare(plan))
}

fn parse_live(args: &mut Args) -> Result<Sizes, Usage> {
    let mut sizes = Sizes {
        nodes: 1,
        subscribers: 10_000,
        rows: 1_000_000,
    };
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "--nodes" => sizes.nodes = args.one_of(&[1, 3], |nodes| nodes)?,
            "--subscribers" => sizes.subscribers = args.value()?,
            "--rows" => sizes.rows = args.value()?,
            _ => return Err(args.unexpected()),
        }
    }
    Ok(sizes)
}
