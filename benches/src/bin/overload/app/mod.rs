//! `overload app`: overloads durable entities through `App::run`, and checks the results.

mod client;
mod measure;
mod service;

use std::process::ExitCode;
use std::time::Duration;

use lexopt::prelude::*;
use treewarden::prelude::Failure;

use self::measure::{Load, Work};
use self::service::Service;

const HELP: &str = "\
overload app: goodput and recovery of overloaded durable entities, through App::run

Usage: overload app [--nodes 1|3] [--work wait|compute] [--millis N] [--seconds S] [--port N]

  --nodes N     one process or three; default both
  --work KIND   wait: one key whose handler waits. compute: many keys whose handlers use all
                processors. Default both
  --millis N    the duration of a handler (default 50)
  --seconds S   the duration of each overload (default 10)
  --port N      the first of 30 free ports on loopback (default 21400)

Exit codes: 0 all gates hold, 1 a gate or the run has failed, 2 invalid arguments
";

struct Plan {
    nodes: Vec<u16>,
    works: Vec<Work>,
    millis: u64,
    seconds: u64,
    port: u16,
}

enum Command {
    Help,
    /// Runs one process of the service.
    Serve,
    Run(Plan),
}

fn parse() -> Result<Command, lexopt::Error> {
    let mut parser = lexopt::Parser::from_args(std::env::args_os().skip(2));
    let mut plan = Plan {
        nodes: vec![1, 3],
        works: vec![Work::Wait, Work::Compute],
        millis: 50,
        seconds: 10,
        port: 21400,
    };
    while let Some(arg) = parser.next()? {
        match arg {
            Short('h') | Long("help") => return Ok(Command::Help),
            Long("serve") => return Ok(Command::Serve),
            Long("nodes") => {
                let wanted: u16 = parser.value()?.parse()?;
                plan.nodes.retain(|nodes| *nodes == wanted);
            }
            Long("work") => {
                let wanted = parser.value()?.string()?;
                plan.works.retain(|work| work.name() == wanted);
            }
            Long("millis") => plan.millis = parser.value()?.parse()?,
            Long("seconds") => plan.seconds = parser.value()?.parse()?,
            Long("port") => plan.port = parser.value()?.parse()?,
            _ => return Err(arg.unexpected()),
        }
    }
    let problem = match plan.port {
        ..1024 | 65_500.. => "--port is between 1024 and 65499",
        _ if plan.nodes.is_empty() => "--nodes is 1 or 3",
        _ if plan.works.is_empty() => "--work is wait or compute",
        _ if !(5..=500).contains(&plan.millis) => "--millis is between 5 and 500",
        _ if !(1..=600).contains(&plan.seconds) => "--seconds is between 1 and 600",
        _ => return Ok(Command::Run(plan)),
    };
    Err(problem.into())
}

#[tokio::main]
pub(crate) async fn main() -> ExitCode {
    let (error, code) = match parse() {
        Ok(Command::Serve) => return service::serve().await,
        Ok(Command::Help) => {
            print!("{HELP}");
            return ExitCode::SUCCESS;
        }
        Ok(Command::Run(plan)) => match run(&plan).await {
            Ok(0) => return ExitCode::SUCCESS,
            Ok(rows) => (format!("rows that miss a gate: {rows}"), 1),
            Err(error) => (format!("{error:#}"), 1),
        },
        Err(error) => (error.to_string(), 2),
    };
    eprintln!("overload app: {error}");
    ExitCode::from(code)
}

/// Prints the results, and returns the number of rows that miss a gate.
async fn run(plan: &Plan) -> Result<usize, Failure> {
    println!("{}", measure::HEADER);
    let mut missed = 0;
    for &nodes in &plan.nodes {
        let service = Service::start(nodes, plan.port).await?;
        for &work in &plan.works {
            let loads: &[_] = match work {
                Work::Wait => &[(false, 2.0), (false, 10.0), (true, 2.0), (true, 10.0)],
                Work::Compute => &[(false, 2.0), (true, 10.0)],
            };
            for &(has_keys, factor) in loads {
                let load = Load {
                    work,
                    millis: plan.millis,
                    has_keys,
                    factor,
                    duration: Duration::from_secs(plan.seconds),
                };
                let row = measure::run(&service, load).await?;
                println!("| {nodes} {row}");
                missed += usize::from(!row.passes());
            }
        }
    }
    Ok(missed)
}
