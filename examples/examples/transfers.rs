//! Transfers money between accounts while their nodes are killed, drained and added, and checks
//! that the total stays exact.
//!
//! ```text
//! cargo run --release -p treewarden-examples --example transfers -- --help
//! ```
//!
//! It starts five processes on loopback with the default configuration. Three of them are voters of
//! the Raft store. Each range of accounts has a store on a volume with three replicas.
//!
//! Each round kills one node with `SIGKILL` or drains it, and then starts it again. After each step
//! the program prints the longest time that a caller has waited for a reply.
//!
//! All accounts are activated before the first round, and read at the end. An account without
//! transfers stores nothing.
//!
//! With `--storms`, one node is paused, one is partitioned and one loses its replicas, all at once
//! and for longer than a session. Then all nodes are killed and restarted.
//!
//! Start reading at `account.rs`, which has the entity, and `node.rs`, which sets up one node.
//! `nodes.rs` controls the processes, and this file runs the rounds.

use std::path::PathBuf;
use std::process::{Command, ExitCode};
use std::time::Duration;

use lexopt::prelude::*;
use treewarden_base::random::{Random, fresh_seed};
use treewarden_examples::transfers::nodes::{self, Nodes};
use treewarden_examples::transfers::{Outcome, account, node};

const HELP: &str = "\
transfers: moves money between accounts while their nodes are killed, drained and added

  --accounts N   number of accounts, 2 to 100000000 (default: 10000)
  --rate N       transfers per second on all nodes together, 5 to 100000 (default: 200)
  --rounds N     number of nodes to kill or drain, one at a time, 0 to 1000 (default: 6)
  --storms N     number of simultaneous failures after the rounds, 0 to 1000 (default: 0)
  --seed N       seed for the choice of nodes (default: random)
  --budget       fail if callers wait more than 5 s after a kill, or 100 ms in most drains
  --dir DIR      parent of the temporary data directory (default: this program's directory)";

/// The undisturbed time between two steps.
const CALM: Duration = Duration::from_secs(2);

/// The limits of `--budget`, in milliseconds.
const AFTER_KILL_MAX: u64 = 5000;
const IN_DRAIN_MAX: u64 = 100;

struct Plan {
    has_budget: bool,
    accounts: u64,
    rate: u32,
    storms: u64,
    rounds: usize,
    seed: u64,
    parent: PathBuf,
}

fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().collect();
    let outcome = match args.get(1).map(String::as_str) {
        Some("--node") => node::run(&args[2..], None),
        _ => match parse() {
            Ok(Some(plan)) => run(&plan),
            Ok(None) => {
                println!("{HELP}");
                Ok(())
            }
            Err(error) => {
                eprintln!("transfers: {error}\n\n{HELP}");
                return ExitCode::from(2);
            }
        },
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("transfers: {error}");
            ExitCode::FAILURE
        }
    }
}

fn parse() -> Outcome<Option<Plan>> {
    let program = std::env::current_exe()?;
    let mut plan = Plan {
        has_budget: false,
        accounts: 10_000,
        rate: 200,
        storms: 0,
        rounds: 6,
        seed: fresh_seed() % 1_000_000,
        parent: program.parent().map(PathBuf::from).unwrap_or_default(),
    };
    let mut args = lexopt::Parser::from_env();
    while let Some(arg) = args.next()? {
        match arg {
            Short('h') | Long("help") => return Ok(None),
            Long("accounts") => plan.accounts = args.value()?.parse()?,
            Long("rate") => plan.rate = args.value()?.parse()?,
            Long("storms") => plan.storms = args.value()?.parse()?,
            Long("rounds") => plan.rounds = args.value()?.parse()?,
            Long("seed") => plan.seed = args.value()?.parse()?,
            Long("budget" | "gate") => plan.has_budget = true,
            Long("dir") => plan.parent = args.value()?.into(),
            other => return Err(other.unexpected().into()),
        }
    }
    for (flag, value, least, most) in [
        ("accounts", plan.accounts, 2, 100_000_000),
        ("rate", plan.rate.into(), 5, 100_000),
        ("rounds", plan.rounds as u64, 0, 1000),
        ("storms", plan.storms, 0, 1000),
    ] {
        if !(least..=most).contains(&value) {
            return Err(
                format!("--{flag} is {value}; it must be between {least} and {most}").into(),
            );
        }
    }
    if !plan.parent.is_dir() {
        return Err(format!("--dir: {} is not a directory", plan.parent.display()).into());
    }
    Ok(Some(plan))
}

fn program(args: &[String]) -> Outcome<Command> {
    let mut program = Command::new(std::env::current_exe()?);
    program.arg("--node").args(args);
    Ok(program)
}

fn run(plan: &Plan) -> Outcome {
    let mut random = Random::new(plan.seed);
    println!(
        "{} accounts with {} each; --seed {}",
        plan.accounts,
        account::INITIAL_BALANCE,
        plan.seed
    );
    let mut nodes = Nodes::new(program, &plan.parent, plan.accounts)?;
    for name in nodes::NAMES {
        nodes.start(name)?;
    }
    nodes.wait_for_all()?;
    println!("all accounts are active; the total is {}", nodes.total()?.0);
    nodes.start_transfers(plan.rate)?;
    std::thread::sleep(CALM);
    nodes.slowest()?;
    let mut waits = [Vec::new(), Vec::new()];
    for round in 0..plan.rounds {
        // Let the restarted node catch up, and measure a baseline.
        std::thread::sleep(2 * CALM);
        println!("baseline   callers waited {} ms at most", nodes.slowest()?);
        let name = nodes::NAMES[random.below(nodes::NAMES.len())];
        let what = if round % 2 == 0 { "killed" } else { "drained" };
        match round % 2 {
            0 => nodes.kill(name)?,
            _ => nodes.drain(name)?,
        }
        // This is long enough for the failover, and for a request to every account.
        std::thread::sleep(3 * CALM);
        let slowest = nodes.slowest()?;
        println!("{name} {what:<8} callers waited {slowest} ms at most");
        waits[round % 2].push(slowest);
        nodes.start(name)?;
        nodes.wait_for_all()?;
        nodes.start_transfers(plan.rate)?;
        std::thread::sleep(CALM);
        println!(
            "{name} added    callers waited {} ms at most",
            nodes.slowest()?
        );
    }
    for _ in 0..plan.storms {
        let mut names = nodes::NAMES;
        random.shuffle(&mut names);
        let [paused, cut, lost, ..] = names;
        println!("pausing {paused}, partitioning {cut}, and deleting the replicas of {lost}");
        nodes.storm([paused, cut, lost], 3 * CALM)?;
        nodes.wait_for_all()?;
        nodes.wait_for_replicas()?;
        println!("killing all nodes");
        nodes.black_out()?;
        nodes.wait_for_all()?;
        nodes.start_transfers(plan.rate)?;
        std::thread::sleep(2 * CALM);
    }
    nodes.stop_transfers()?;
    let (total, transfers) = nodes.total()?;
    println!(
        "all {} confirmed transfers are in the journals",
        nodes.check_receipts()?
    );
    let expected = plan.accounts * account::INITIAL_BALANCE;
    println!("{transfers} transfers; the total is {total}");
    if total != expected {
        return Err(format!("the total should be {expected}").into());
    }
    if plan.has_budget {
        check_budget(&waits)
    } else {
        Ok(())
    }
}

/// Applies the budget. Only most drains must pass, because a stalled disk delays callers just as
/// much.
fn check_budget([kills, drains]: &[Vec<u64>; 2]) -> Outcome {
    if kills.iter().any(|wait| *wait > AFTER_KILL_MAX) {
        return Err(format!(
            "after kills callers waited {kills:?} ms; the budget is {AFTER_KILL_MAX}"
        )
        .into());
    }
    let slow = drains.iter().filter(|wait| **wait > IN_DRAIN_MAX);
    if 2 * slow.count() > drains.len() {
        return Err(format!(
            "in drains callers waited {drains:?} ms; the budget is {IN_DRAIN_MAX}"
        )
        .into());
    }
    Ok(())
}
