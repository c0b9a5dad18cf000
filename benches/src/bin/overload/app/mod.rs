//! `overload app`: overloads durable entities through `App::run`, and checks the results.

mod client;
mod measure;
mod service;

use std::process::ExitCode;
use std::time::Duration;

use treewarden::prelude::Failure;
use treewarden_bench_support::{Args, Program, Usage};

use self::measure::{Load, Work};
use self::service::Service;

const PROGRAM: Program = Program {
    name: "overload app",
    help: HELP,
};

const HELP: &str = "\
overload app: goodput and recovery of overloaded durable entities, through App::run

Usage: overload app [--nodes 1|3] [--work wait|compute] [--millis N] [--seconds S] [--port N]

  --nodes N     one process or three; default both
  --work KIND   wait: one key whose handler waits. compute: many keys whose handlers use all
                processors. Default both
  --millis N    the duration of a handler (default 50). Three nodes share the processors, so
                their handlers compute for a third of it
  --seconds S   the duration of each overload (default 10)
  --port N      the first of 30 free ports on loopback (default 21400)

Exit codes: 0 within all budgets, 1 outside a budget or the run has failed, 2 invalid arguments
";

struct Plan {
    nodes: Vec<u16>,
    works: Vec<Work>,
    millis: u64,
    seconds: u64,
    port: u16,
}

enum Command {
    /// Runs one process of the service.
    Serve,
    Run(Plan),
}

fn parse(args: &mut Args) -> Result<Command, Usage> {
    let mut plan = Plan {
        nodes: vec![1, 3],
        works: vec![Work::Wait, Work::Compute],
        millis: 50,
        seconds: 10,
        port: 21400,
    };
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "--serve" => return Ok(Command::Serve),
            "--nodes" => plan.nodes = vec![args.one_of(&[1, 3], |nodes| nodes)?],
            "--work" => plan.works = vec![args.one_of(&[Work::Wait, Work::Compute], Work::name)?],
            "--millis" => plan.millis = args.within(5..=500)?,
            "--seconds" => plan.seconds = args.within(1..=600)?,
            "--port" => plan.port = args.within(1024..=65_499)?,
            _ => return Err(args.unexpected()),
        }
    }
    Ok(Command::Run(plan))
}

#[tokio::main]
pub(crate) async fn main() -> ExitCode {
    match PROGRAM.parse(parse) {
        Command::Serve => service::serve().await,
        Command::Run(plan) => PROGRAM.finish(run(&plan).await),
    }
}

/// Prints the results, and fails if a row is outside a budget.
async fn run(plan: &Plan) -> Result<(), Failure> {
    println!("{}", measure::HEADER);
    let mut exceeded = 0;
    for &nodes in &plan.nodes {
        let service = Service::start(nodes, plan.port).await?;
        for &work in &plan.works {
            let loads: &[_] = match work {
                Work::Wait => &[(false, 2.0), (false, 10.0), (true, 2.0), (true, 10.0)],
                Work::Compute => &[(false, 2.0), (true, 10.0)],
            };

            // Each node sizes itself for all processors, although the nodes share them. Less work
            // makes a handler last as long as on a machine with one node.
            let millis = match work {
                Work::Wait => plan.millis,
                Work::Compute => plan.millis.div_ceil(nodes.into()),
            };

            for &(has_keys, factor) in loads {
                let load = Load {
                    work,
                    millis,
                    has_keys,
                    factor,
                    duration: Duration::from_secs(plan.seconds),
                };
                let row = measure::run(&service, load).await?;
                println!("| {nodes} {row}");
                exceeded += usize::from(!row.passes());
            }
        }
    }
    match exceeded {
        0 => Ok(()),
        rows => Err(Failure::msg(format!("rows outside a budget: {rows}"))),
    }
}
