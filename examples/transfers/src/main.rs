//! Transfers money between accounts while their nodes are killed, drained and added, and checks
//! that the total stays exact.
//!
//! ```text
//! cargo run --release -p transfers -- --help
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
use transfers::nodes::{self, Nodes};
use transfers::{Outcome, account, node};
use treewarden_base::random::{Random, fresh_seed};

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

/// The longest wait of a caller in each round, in milliseconds.
#[derive(Default)]
struct Waits {
    kills: Vec<u64>,
    drains: Vec<u64>,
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

/// Reads the command line. Returns `None` if it asks for help.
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

    // A transfer needs two accounts. The rate is divided among five nodes, and none may get 0.
    check_range("accounts", plan.accounts, 2, 100_000_000)?;
    check_range("rate", plan.rate.into(), 5, 100_000)?;
    check_range("rounds", plan.rounds as u64, 0, 1000)?;
    check_range("storms", plan.storms, 0, 1000)?;
    if !plan.parent.is_dir() {
        return Err(format!("--dir: {} is not a directory", plan.parent.display()).into());
    }
    Ok(Some(plan))
}

fn check_range(flag: &str, value: u64, least: u64, most: u64) -> Outcome {
    if !(least..=most).contains(&value) {
        return Err(format!("--{flag} is {value}; it must be between {least} and {most}").into());
    }
    Ok(())
}

fn program(args: &[String]) -> Outcome<Command> {
    let mut program = Command::new(std::env::current_exe()?);
    program.arg("--node").args(args);
    Ok(program)
}

/// Starts the nodes, runs the rounds and storms under load, and checks the outcome.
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
    // Computing the total reads every account, which activates it.
    println!("all accounts are active; the total is {}", nodes.total()?.0);

    // Reading the longest wait resets it, so the warm-up does not count toward the first round.
    nodes.start_transfers(plan.rate)?;
    std::thread::sleep(CALM);
    nodes.slowest()?;

    let waits = run_rounds(plan, &mut nodes, &mut random)?;
    for _ in 0..plan.storms {
        run_storm(plan, &mut nodes, &mut random)?;
    }

    // The total is exact only while no money is in transit.
    nodes.stop_transfers()?;
    check_books(plan, &mut nodes)?;
    if plan.has_budget {
        check_budget(&waits)
    } else {
        Ok(())
    }
}

/// Kills and drains random nodes in turn, and restarts each before the next round.
fn run_rounds(plan: &Plan, nodes: &mut Nodes, random: &mut Random) -> Outcome<Waits> {
    let mut waits = Waits::default();
    for round in 0..plan.rounds {
        // Let the restarted node catch up, and measure a baseline. Each call of `slowest` returns
        // the longest wait since the previous call.
        std::thread::sleep(2 * CALM);
        println!("baseline   callers waited {} ms at most", nodes.slowest()?);

        let name = nodes::NAMES[random.below(nodes::NAMES.len())];
        let (what, recorded) = if round % 2 == 0 {
            nodes.kill(name)?;
            ("killed", &mut waits.kills)
        } else {
            nodes.drain(name)?;
            ("drained", &mut waits.drains)
        };

        // This is long enough for the failover, and for a request to every account.
        std::thread::sleep(3 * CALM);
        let slowest = nodes.slowest()?;
        println!("{name} {what:<8} callers waited {slowest} ms at most");
        recorded.push(slowest);

        nodes.start(name)?;
        nodes.wait_for_all()?;
        // Only the restarted node needs this. The others ignore it, and continue their transfers.
        nodes.start_transfers(plan.rate)?;
        std::thread::sleep(CALM);
        println!(
            "{name} added    callers waited {} ms at most",
            nodes.slowest()?
        );
    }
    Ok(waits)
}

/// Injects three faults at once, and kills all nodes when the cluster has recovered.
fn run_storm(plan: &Plan, nodes: &mut Nodes, random: &mut Random) -> Outcome {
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
    Ok(())
}

/// Checks that no confirmed transfer is missing, and that no money was created or lost.
fn check_books(plan: &Plan, nodes: &mut Nodes) -> Outcome {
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
    Ok(())
}

/// Applies the budget. Only most drains must pass, because a stalled disk delays callers just as
/// much.
fn check_budget(Waits { kills, drains }: &Waits) -> Outcome {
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
