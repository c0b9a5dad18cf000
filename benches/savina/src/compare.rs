//! Runs the workloads on all systems by turns, each run in a new process.

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, thread};

use serde_json::json;

use crate::cli::Plan;
use crate::report::{Results, Run};
use crate::systems::{System, erlang};
use crate::workload::{Size, Workload};

/// The intended length of a run whose size follows from a trial.
const RUN_MS: f64 = 200.0;
/// Such a run is at most this many times as large as its trial.
const GROWTH_MAX: f64 = 100.0;
const QUICK_DIVISOR: u64 = 100;
/// A run that takes longer has failed.
const RUN_TIMEOUT: Duration = Duration::from_secs(30);

type Failure = Box<dyn Error>;

/// Runs the comparison, and prints its tables. It fails if any run has failed.
pub(crate) fn compare(mut plan: Plan) -> Result<(), Failure> {
    let mut erlang = None;
    if plan.systems.contains(&System::Erlang) {
        erlang = erlang::Compiled::new()?;
        if erlang.is_none() {
            eprintln!("erlc is not in the path: Erlang is left out");
            plan.systems.retain(|system| *system != System::Erlang);
        }
    }
    let mut runner = Runner {
        plan: &plan,
        erlang,
        sizes: BTreeMap::new(),
    };

    let mut results = Results::default();
    let mut failed = BTreeSet::new();
    let mut systems = plan.systems.clone();
    for round in 1..=plan.rounds {
        eprintln!("round {round} of {}", plan.rounds);
        for &workload in &plan.workloads {
            for &system in &systems {
                // kameo needs about half a minute to stop 100 000 children.
                let is_too_slow = system == System::Kameo && workload.name == "supervisor";
                if is_too_slow && !plan.is_quick || failed.contains(&(workload, system)) {
                    continue;
                }
                match runner.measure(workload, system) {
                    Ok(run) => results.add(workload, system, run),
                    Err(error) => {
                        eprintln!("{} on {}: {error}", workload.name, system.name());
                        failed.insert((workload, system));
                    }
                }
            }
        }
        // Each round begins with another system.
        systems.rotate_left(plan.systems.len().min(1));
    }

    print!("{}", results.tables(&plan.workloads, &plan.systems));
    let runs = results.runs().map(|(workload, system, run)| {
        json!({ "workload": workload.name, "system": system.name(), "results": run })
    });
    plan.json.write(&runs.collect::<Vec<_>>())?;
    match failed.len() {
        0 => Ok(()),
        count => Err(format!("{count} of the measurements failed").into()),
    }
}

struct Runner<'a> {
    plan: &'a Plan,
    erlang: Option<erlang::Compiled>,
    /// The sizes that the trials have determined.
    sizes: BTreeMap<(Workload, System), u64>,
}

impl Runner<'_> {
    fn measure(&mut self, workload: Workload, system: System) -> Result<Run, Failure> {
        let size = match workload.size {
            Size::Fixed(size) | Size::Trial(size) if self.plan.is_quick => size / QUICK_DIVISOR,
            Size::Fixed(size) => size,
            Size::Trial(size) => self.size_after_trial(workload, system, size)?,
        };
        self.run(workload, system, size)
    }

    fn size_after_trial(
        &mut self,
        workload: Workload,
        system: System,
        trial_size: u64,
    ) -> Result<u64, Failure> {
        if let Some(size) = self.sizes.get(&(workload, system)) {
            return Ok(*size);
        }
        let trial = self.run(workload, system, trial_size)?;
        let trial_ms = trial.get("wall_ms").ok_or("the trial has no time")?;
        let size = (trial_size as f64 * (RUN_MS / trial_ms).clamp(1.0, GROWTH_MAX)) as u64;
        self.sizes.insert((workload, system), size);
        Ok(size)
    }

    fn run(&self, workload: Workload, system: System, size: u64) -> Result<Run, Failure> {
        let size = workload.valid_size(size);
        let workers = self.plan.workers;
        let command = match &self.erlang {
            Some(erlang) if system == System::Erlang => erlang.command(workload, size, workers),
            _ => {
                let mut itself = Command::new(env::current_exe()?);
                itself.args(["--measure", system.name(), workload.name, &size.to_string()]);
                // Capturing a backtrace would be a large part of a failure.
                itself.env("RUST_BACKTRACE", "0");
                itself.envs(workers.map(|count| ("TOKIO_WORKER_THREADS", count.to_string())));
                itself
            }
        };

        let line = output_of(command)?;
        let pairs = line
            .split_whitespace()
            .filter_map(|word| word.split_once('='));
        pairs
            .map(|(name, value)| Ok((name.to_owned(), value.parse()?)))
            .collect()
    }
}

/// Runs a program that prints one line, and returns that line.
fn output_of(mut command: Command) -> Result<String, Failure> {
    let mut process = command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .spawn()?;
    let started = Instant::now();
    while process.try_wait()?.is_none() {
        if started.elapsed() > RUN_TIMEOUT {
            process.kill()?;
            process.wait()?;
            return Err(format!("it did not end within {RUN_TIMEOUT:?}").into());
        }
        thread::sleep(Duration::from_millis(20));
    }

    let output = process.wait_with_output()?;
    if !output.status.success() {
        return Err(format!("it ended with {}", output.status).into());
    }
    Ok(String::from_utf8(output.stdout)?)
}
