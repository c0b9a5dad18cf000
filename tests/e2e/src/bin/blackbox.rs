//! The command line of the black-box test; see `treewarden_tests::blackbox`.

use std::io;
use std::path::Path;
use std::process::ExitCode;

use treewarden_base::random::{Random, fresh_seed};
use treewarden_tests::blackbox::{Deployment, Driver, FAULTS, Fault, Outcome};

const HELP: &str = "\
Injects faults into a durable sharded cluster of real processes on loopback, and checks that the
history of its clients is linearizable and that the cluster recovers.

usage: blackbox [options]

  --deployment NAME assembled (default), app-directory, app-postgres, app-cluster,
                    app-cluster-postgres or app-replicas
  --faults LIST     comma-separated faults, injected in this order
                    (default: checkpoints, then all that apply, in an order chosen by the seed)
  --wire            runs app-replicas with exports and an inbox, behind proxies; the seed chooses a
                    pooler, the latency, an old snapshot and, by default, three faults of the wire
  --seed N          determines the operations, the victims and the damage (default: random)
  --nodes N         the initial number of nodes, 3 to 5 (default: 3)
  --slowdown N      multiplies the nodes' timeouts for a busy machine, 1 to 10 (default: 1)
  --program PATH    the node program (default: test_node, next to this program)
  --previous PATH   the node program of an earlier release, with which the cluster starts

exit codes: 0 passed, 1 failed, 2 bad input

faults:
";

/// The number of violations that are printed. The saved history contains all operations.
const PRINTED_MAX: usize = 12;

/// The number of faults that a seed chooses with `--wire`.
const WIRE_FAULTS: usize = 3;

struct Plan {
    deployment: Deployment,
    faults: Vec<Fault>,
    has_wire: bool,
    seed: u64,
    nodes: usize,
    slowdown: u32,
    program: String,
    previous: Option<String>,
}

fn main() -> ExitCode {
    let plan = match parse() {
        Ok(Some(plan)) => plan,
        Ok(None) => {
            print!("{HELP}");
            for fault in FAULTS {
                println!("  {:14}{}", fault.name, fault.description);
            }
            return ExitCode::SUCCESS;
        }
        Err(error) => {
            eprintln!("blackbox: {error}; see --help");
            return ExitCode::from(2);
        }
    };
    match run(&plan) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("blackbox: {error}");
            ExitCode::FAILURE
        }
    }
}

fn parse() -> Result<Option<Plan>, lexopt::Error> {
    use lexopt::prelude::*;
    let this = std::env::current_exe().map_err(|error| error.to_string())?;
    let mut plan = Plan {
        deployment: Deployment::Assembled,
        faults: Vec::new(),
        has_wire: false,
        seed: fresh_seed() % 1_000_000,
        nodes: 3,
        slowdown: 1,
        program: String::new(),
        previous: None,
    };
    let mut args = lexopt::Parser::from_env();
    while let Some(arg) = args.next()? {
        match arg {
            Short('h') | Long("help") => return Ok(None),
            Long("deployment") => plan.deployment = args.value()?.parse()?,
            Long("faults") => plan.faults = args.value()?.parse_with(faults_named)?,
            Long("wire") => {
                plan.has_wire = true;
                plan.deployment = Deployment::Replicas;
            }
            Long("seed") => plan.seed = args.value()?.parse()?,
            Long("nodes") => plan.nodes = args.value()?.parse()?,
            Long("slowdown") => plan.slowdown = args.value()?.parse()?,
            Long("program") => plan.program = args.value()?.string()?,
            Long("previous") => plan.previous = Some(args.value()?.string()?),
            other => return Err(other.unexpected()),
        }
    }

    if plan.program.is_empty() {
        plan.program = this.with_file_name("test_node").display().to_string();
    }
    if plan.faults.is_empty() {
        plan.faults = default_faults(&plan);
    }
    check(&plan)?;
    Ok(Some(plan))
}

fn default_faults(plan: &Plan) -> Vec<Fault> {
    let mut faults = FAULTS.to_vec();
    Random::new(plan.seed).shuffle(&mut faults[1..]);
    // The first fault is `checkpoint`. Repeating it reaches most volumes.
    faults.splice(..0, [faults[0]; 4]);

    faults.retain(|fault| fault.applies_to(plan.deployment) && !fault.changes_version());
    faults.retain(|fault| fault.needs_wire() == plan.has_wire);
    if plan.has_wire {
        faults.truncate(WIRE_FAULTS);
    }
    faults
}

fn check(plan: &Plan) -> Result<(), String> {
    let deployment = plan.deployment;
    if !(3..=5).contains(&plan.nodes) {
        return Err("--nodes must be between 3 and 5".into());
    }
    if !(1..=10).contains(&plan.slowdown) {
        return Err("--slowdown must be between 1 and 10".into());
    }
    if plan.has_wire && deployment != Deployment::Replicas {
        return Err("--wire needs the deployment app-replicas".into());
    }

    for fault in &plan.faults {
        let name = fault.name;
        if fault.needs_wire() && !plan.has_wire {
            return Err(format!("the fault {name} needs --wire"));
        }
        if !fault.applies_to(deployment) {
            return Err(format!("the fault {name} does not apply to {deployment}"));
        }
        if fault.changes_version() && plan.previous.is_none() {
            return Err("the faults upgrade and roll-back need --previous".into());
        }
    }

    for program in plan.previous.iter().chain([&plan.program]) {
        if !Path::new(program).is_file() {
            let remedy = "build it with `cargo build -p treewarden-tests --bin test_node`";
            return Err(format!(
                "the node program {program} does not exist; {remedy}"
            ));
        }
    }
    Ok(())
}

fn faults_named(names: &str) -> Result<Vec<Fault>, String> {
    let named = |name| {
        let fault = FAULTS.iter().find(|fault| fault.name == name).copied();
        fault.ok_or_else(|| format!("unknown fault {name:?}"))
    };
    names.split(',').map(named).collect()
}

fn run(plan: &Plan) -> io::Result<bool> {
    let mut driver = Driver::new(plan.deployment, &plan.program, plan.nodes, plan.seed)?;
    driver.set_slowdown(plan.slowdown);
    if let Some(previous) = &plan.previous {
        driver.start_with(previous);
    }
    driver.note(&format!(
        "seed {}, in {}",
        plan.seed,
        driver.dir().display()
    ));
    if plan.has_wire {
        driver.insert_wire()?;
    }

    let mut failures = Vec::new();
    if let Err(error) = driver.run(&plan.faults) {
        failures.push(error.to_string());
    }
    failures.extend(driver.violations()?);

    let count = |is_counted: fn(&Outcome) -> bool| {
        let outcomes = driver.history().iter().map(|operation| &operation.outcome);
        outcomes.filter(|outcome| is_counted(outcome)).count()
    };
    driver.note(&format!(
        "{} acknowledged writes, {} reads, {} rejected calls, {} with unknown outcome",
        count(|outcome| matches!(outcome, Outcome::Appended(_) | Outcome::Swapped)),
        count(|outcome| matches!(outcome, Outcome::List(_) | Outcome::Value(_))),
        count(|outcome| matches!(outcome, Outcome::Rejected(_))),
        count(|outcome| matches!(outcome, Outcome::Unknown(_))),
    ));
    if failures.is_empty() {
        println!("passed: the history is linearizable");
        return Ok(true);
    }
    driver.keep_evidence()?;
    for failure in failures.iter().take(PRINTED_MAX) {
        println!("{failure}");
    }
    println!(
        "FAILED with seed {}: {} violations",
        plan.seed,
        failures.len()
    );
    println!("logs, data and history.jsonl: {}", driver.dir().display());
    println!("repeat with: {}", command(plan));
    Ok(false)
}

fn command(plan: &Plan) -> String {
    let this = std::env::args().next().unwrap_or_default();
    let faults: Vec<_> = plan.faults.iter().map(|fault| fault.name).collect();
    let seed = plan.seed;
    let nodes = plan.nodes;
    let faults = faults.join(",");
    let program = &plan.program;
    let mut command =
        format!("{this} --seed {seed} --nodes {nodes} --faults {faults} --program {program}");
    command += &format!(" --slowdown {}", plan.slowdown);
    command += &format!(" --deployment {}", plan.deployment);
    if plan.has_wire {
        command += " --wire";
    }
    if let Some(previous) = &plan.previous {
        command += &format!(" --previous {previous}");
    }
    command
}
