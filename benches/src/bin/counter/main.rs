//! `counter`: a durable counter behind HTTP, in one process and on three nodes.
//!
//! The servers are processes of `counter_server`, on loopback. The setups and the builds take
//! turns, and each measurement starts with empty stores.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::process::ExitCode;

use treewarden_bench_support::stats::median;
use treewarden_bench_support::{Args, Program, Usage};

use self::measure::{Load, Measurement, ROWS};
use self::servers::Setup;

mod app;
#[path = "../../backup.rs"]
mod backup;
mod http;
mod measure;
mod servers;
mod storage;

const PROGRAM: Program = Program {
    name: "counter",
    help: HELP,
};

const HELP: &str = "\
counter: a durable counter behind HTTP, in one process and on three nodes

Usage: counter [OPTIONS]      (build the program `counter_server` first)
       counter app --help     (messages and idempotency keys of an App)
       counter storage --help (database traffic and disk space of an App)

  --rounds N        the median of this many rounds counts (default 3)
  --seconds N       how long each round applies load (default 5)
  --rest N          seconds between the load and the idle rows (default 3); nodes check
                    their stores during the first minute
  --keys N          the number of counters (default 1000)
  --preload N       requests before the measurement, which lengthen the logs (default 20000)
  --types N         entity types on each node; several types also get reminders (default 1)
  --only SETUP      single, cluster, postgres or postgres-cluster; may be repeated
  --postgres URL    a scratch database, in which the last two setups create schemas
  --previous FILE   also measure this build of `counter_server`, by turns
  --port N          the first of 13 free ports on loopback (default 24000)
";

struct Plan {
    rounds: usize,
    load: Load,
    setups: Vec<Setup>,
    previous: Option<PathBuf>,
}

fn parse(args: &mut Args) -> Result<Plan, Usage> {
    let mut plan = Plan {
        rounds: 3,
        load: Load::default(),
        setups: Vec::new(),
        previous: None,
    };
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "--rounds" => plan.rounds = args.value()?,
            "--seconds" => plan.load.seconds = args.value()?,
            "--rest" => plan.load.rest = args.value()?,
            "--keys" => plan.load.keys = args.value()?,
            "--preload" => plan.load.preload = args.value()?,
            "--types" => plan.load.types = args.value()?,
            "--port" => plan.load.port = args.value()?,
            "--postgres" => plan.load.postgres = Some(args.value()?),
            "--previous" => plan.previous = Some(args.path()?),
            "--only" => plan.setups.push(args.one_of(&Setup::ALL, Setup::name)?),
            _ => return Err(args.unexpected()),
        }
    }
    let load = &plan.load;
    if [plan.rounds as u64, load.seconds, load.keys, load.types].contains(&0) {
        return Err("--rounds, --seconds, --keys and --types must be at least 1".into());
    }
    let is_possible = |setup: &Setup| !setup.is_on_postgres() || load.postgres.is_some();
    if !plan.setups.iter().all(is_possible) {
        return Err("this setup needs --postgres".into());
    }
    if plan.setups.is_empty() {
        plan.setups = Setup::ALL.into_iter().filter(is_possible).collect();
    }
    Ok(plan)
}

#[tokio::main(flavor = "current_thread")]
async fn compare(plan: &Plan) -> io::Result<()> {
    let own = std::env::current_exe()?.with_file_name("counter_server");
    let previous = plan.previous.iter().map(|path| ("previous ", path));
    let builds: Vec<_> = previous.chain([("", &own)]).collect();
    let mut columns: BTreeMap<(Setup, &str), Vec<Measurement>> = BTreeMap::new();
    for round in 1..=plan.rounds {
        for &setup in &plan.setups {
            for &(build, program) in &builds {
                let measured = measure::run(program, setup, &plan.load).await?;
                eprintln!("round {round}, {build}{}: {measured:.1?}", setup.name());
                columns.entry((setup, build)).or_default().push(measured);
            }
        }
    }
    let names = columns.keys();
    let names = names.map(|(setup, build)| format!(" {build}{} |", setup.name()));
    println!("| |{}", names.collect::<String>());
    println!("|---|{}", "---|".repeat(columns.len()));
    for (row, name) in ROWS.iter().enumerate() {
        let cells = columns.values().map(|rounds| {
            let median = median(rounds.iter().filter_map(|round| round[row]));
            median.map_or(" |".into(), |median| format!(" {median:.1} |"))
        });
        println!("| {name} |{}", cells.collect::<String>());
    }
    Ok(())
}

fn main() -> ExitCode {
    match std::env::args_os().nth(1) {
        Some(command) if command == "app" => app::main(),
        Some(command) if command == "storage" => storage::main(),
        _ => PROGRAM.finish(compare(&PROGRAM.parse(parse))),
    }
}
