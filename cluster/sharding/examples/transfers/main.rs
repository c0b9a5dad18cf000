//! Money moves between accounts while their nodes are killed, drained and added. In the end the total is exact.
//!
//! `cargo run --release -p treewarden-sharding --example transfers -- [--accounts N] [--rounds N] [--rate N] [--storms N] [--dir DIR] [--seed N] [--gate]`
//!
//! Five nodes, each a process with the library's default settings, on loopback. Three of them vote on the replicated store. The accounts have their
//! journals in volumes, each on the disks of three nodes, a store for each range. In each round one node ends, and comes back:
//!
//! | round | the node | printed |
//! |---|---|---|
//! | killed | gets SIGKILL in the middle of its work | the longest time that a caller on another node waited for an answer |
//! | drained | hands its accounts over, and leaves | the same |
//! | added | is back, and gets its share | the same |
//!
//! All accounts are woken before the first round, and asked in the end. One that has never paid and was never paid has no events. `--accounts 10000000` takes
//! 3 GB and two minutes.
//!
//! With `--storms`, one node stands still, one is cut off and one loses its copies, all at once and for longer than sessions last; then all are killed.
//!
//! | file | subject |
//! |---|---|
//! | `main` | the rounds |
//! | `nodes` | the processes, and what they say |
//! | `node` | one node |
//! | `account` | the accounts |

mod account;
mod node;
mod nodes;

use std::path::PathBuf;
use std::process::{Command, ExitCode};
use std::time::Duration;

use lexopt::prelude::*;
use treewarden_base::random::{Random, fresh_seed};

use self::nodes::Nodes;

pub(crate) type Outcome<T = ()> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

const HELP: &str = "\
transfers: money moves between accounts while their nodes are killed, drained and added

  --accounts N   how many accounts there are, 2 to 100000000 (default 10000)
  --rate N       transfers a second that are begun, on all nodes together, 5 to 100000 (default 200)
  --rounds N     how many nodes are killed or drained, one after the other, 0 to 1000 (default 6)
  --storms N     how often everything fails at once after that, 0 to 1000 (default 0)
  --seed N       which ones, and in which order (default: another order each time)
  --gate         fail if callers have waited more than 5 s after a kill, or more than 100 ms in most drains
  --dir DIR      where the accounts are kept (default: beside this program; removed in the end)";

/// How long all work between two rounds.
const CALM: Duration = Duration::from_secs(2);

/// How long callers may wait, in milliseconds.
const AFTER_KILL_MAX: u64 = 5000;
const IN_DRAIN_MAX: u64 = 100;

struct Plan {
    has_gate: bool,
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
        Some("--node") => node::run(&args[2..]),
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
        has_gate: false,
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
            Long("gate") => plan.has_gate = true,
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
            return Err(format!("--{flag} is {value}; it lies between {least} and {most}").into());
        }
    }
    if !plan.parent.is_dir() {
        return Err(format!("--dir: {} is no folder", plan.parent.display()).into());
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
        account::BEGIN,
        plan.seed
    );
    let mut nodes = Nodes::new(program, &plan.parent, plan.accounts)?;
    for name in nodes::NAMES {
        nodes.start(name)?;
    }
    nodes.wait_for_all()?;
    println!("all are awake; the total is {}", nodes.total()?.0);
    nodes.start_transfers(plan.rate)?;
    std::thread::sleep(CALM);
    nodes.slowest()?;
    let mut waits = [Vec::new(), Vec::new()];
    for round in 0..plan.rounds {
        // Until the node that came back has caught up, and for comparison.
        std::thread::sleep(2 * CALM);
        println!("all well   callers waited {} ms at most", nodes.slowest()?);
        let name = nodes::NAMES[random.below(nodes::NAMES.len())];
        let what = if round % 2 == 0 { "killed" } else { "drained" };
        match round % 2 {
            0 => nodes.kill(name)?,
            _ => nodes.drain(name)?,
        }
        // Long enough for others to have taken over, with every account asked.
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
        println!("{paused} stands still, {cut} is cut off, {lost} loses its copies");
        nodes.storm([paused, cut, lost], 3 * CALM)?;
        nodes.wait_for_all()?;
        nodes.wait_for_copies()?;
        println!("all are killed");
        nodes.black_out()?;
        nodes.wait_for_all()?;
        nodes.start_transfers(plan.rate)?;
        std::thread::sleep(2 * CALM);
    }
    nodes.stop_transfers()?;
    let (total, transfers) = nodes.total()?;
    println!(
        "all {} transfers that were confirmed are in the books",
        nodes.check_receipts()?
    );
    let expected = plan.accounts * account::BEGIN;
    println!("{transfers} transfers; the total is {total}");
    if total != expected {
        return Err(format!("the total should be {expected}").into());
    }
    match plan.has_gate {
        true => judge(&waits),
        false => Ok(()),
    }
}

/// One drain says little: a disk that stands still holds callers up for as long, also when nothing moves.
fn judge([kills, drains]: &[Vec<u64>; 2]) -> Outcome {
    if kills.iter().any(|wait| *wait > AFTER_KILL_MAX) {
        return Err(format!(
            "after kills callers waited {kills:?} ms; the gate is {AFTER_KILL_MAX}"
        )
        .into());
    }
    let slow = drains.iter().filter(|wait| **wait > IN_DRAIN_MAX);
    if 2 * slow.count() > drains.len() {
        return Err(
            format!("in drains callers waited {drains:?} ms; the gate is {IN_DRAIN_MAX}").into(),
        );
    }
    Ok(())
}
