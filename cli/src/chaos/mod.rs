//! `treewarden chaos`: runs chaos experiments against running services.

mod args;

use std::{
    io::{self, Write},
    path::PathBuf,
};

use treewarden_chaos::{
    Experiment, Monkey, MonkeyError,
    experiment::{FileError, Report, RunError},
};
use treewarden_operate::api_client as client;

use crate::act::{self, Act, ActError};

pub(crate) use self::args::Args;
use self::args::Verb;

/// The notes at the end of `treewarden chaos --help`.
pub(crate) const HELP: &str = "\
The service must be started with TREEWARDEN_CHAOS=on. Every fault expires, even if
this command is killed. docs/operations/chaos.md describes the experiment files.

Examples:
  treewarden chaos plan crash.toml
  treewarden chaos run crash.toml --report report.md
  treewarden chaos stop --at 127.0.0.1:9465 --at 127.0.0.1:9475

Exit codes:
  0  All experiments held
  1  An experiment failed, was inconclusive or could not start
  2  The arguments or an experiment file are invalid";

/// The result of a command that ran to completion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ended {
    /// All experiments held, or the command had none to run.
    Fine,
    /// An experiment failed, was inconclusive, or has a fault that would not start. The output
    /// says why.
    WithProblems,
}

/// The reason why a command failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ChaosError {
    /// The arguments are invalid.
    #[error("{0}")]
    Usage(String),
    /// These experiment files are invalid.
    #[error("{}", .0.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"))]
    Files(Vec<FileError>),
    /// An experiment could not start.
    #[error("no fault was injected: {0}")]
    Run(#[source] RunError),
    /// The faults could not be ended.
    #[error("{0}")]
    Stop(#[source] ActError),
    /// A report cannot be written to this path.
    #[error("failed to write the report {}: {cause}", .0.display(), cause = .1)]
    Report(PathBuf, #[source] io::Error),
    /// The output cannot be written.
    #[error("failed to write to stdout: {0}")]
    Output(#[source] io::Error),
}

impl ChaosError {
    /// Returns the exit code of the command, as described in [`HELP`].
    #[must_use]
    pub(crate) fn exit_code(&self) -> u8 {
        match self {
            Self::Usage(_) | Self::Files(_) => 2,
            Self::Run(_) | Self::Stop(_) | Self::Report(..) | Self::Output(_) => 1,
        }
    }
}

/// Runs a parsed subcommand. If the hypothesis of an experiment does not hold, the result is
/// `WithProblems`, and the later experiments still run. An experiment that cannot start is an
/// error, which ends the command.
pub(crate) fn execute(args: &Args, out: &mut dyn Write) -> Result<Ended, ChaosError> {
    // All files are validated before the first experiment runs.
    let experiments = read(args)?;

    match &args.verb {
        Verb::Stop(_) => stop(args, out),
        Verb::Check(_) => {
            for (file, experiment) in args.files().iter().zip(&experiments) {
                let name = client::plain(experiment.name());
                say(out, &format!("{}: \"{name}\" is valid\n", file.display()))?;
            }
            Ok(Ended::Fine)
        }

        Verb::Plan(_) => {
            let mut ended = Ended::Fine;
            for experiment in &experiments {
                let plan = experiment.preview().map_err(ChaosError::Run)?;
                say(out, &format!("{}\n{}", experiment.name(), plan.text))?;
                if !plan.would_start {
                    ended = Ended::WithProblems;
                }
            }
            Ok(ended)
        }

        Verb::Monkey(_) => monkey(args, experiments, out),
        Verb::Run(_) => {
            let mut reports = Vec::new();
            for experiment in &experiments {
                // A failed write of the progress must not interrupt a running experiment.
                let mut tell = |line: &str| drop(say(out, &format!("{}\n", client::plain(line))));
                let report = experiment.run(&args.by(), &mut tell);
                reports.push(report.map_err(ChaosError::Run)?);
                // The reports are written after each run, so that a later error does not lose them.
                write_reports(args, &reports)?;
            }

            for report in &reports {
                let verdict = client::plain(&report.verdict.to_string());
                say(
                    out,
                    &format!("{}: {verdict}\n", client::plain(&report.name)),
                )?;
            }
            Ok(ended(&reports))
        }
    }
}

fn ended(reports: &[Report]) -> Ended {
    if reports.iter().all(Report::has_held) {
        Ended::Fine
    } else {
        Ended::WithProblems
    }
}

fn read(args: &Args) -> Result<Vec<Experiment>, ChaosError> {
    let mut experiments = Vec::new();
    let mut errors = Vec::new();
    for file in args.files() {
        match Experiment::from_file(file) {
            Ok(experiment) => experiments.push(experiment),
            Err(error) => errors.push(error),
        }
    }
    if !errors.is_empty() {
        return Err(ChaosError::Files(errors));
    }
    let changed = experiments.into_iter().map(|experiment| {
        let experiment = experiment.at(args.at()).map_err(ChaosError::Usage)?;
        let experiment = experiment.faster(args.fast);
        Ok(match args.seed {
            Some(seed) => experiment.seed(seed),
            None => experiment,
        })
    });
    changed.collect()
}

fn monkey(
    args: &Args,
    experiments: Vec<Experiment>,
    out: &mut dyn Write,
) -> Result<Ended, ChaosError> {
    let mut monkey = Monkey::new(experiments).every(args.every);
    if let Some(seed) = args.seed {
        monkey = monkey.seed(seed);
    }
    if let Some(window) = &args.window {
        monkey = monkey.window(window.clone());
    }
    if let Some(times) = args.times {
        monkey = monkey.times(times);
    }
    let mut reports = Vec::new();
    let mut tell = |line: &str| drop(say(out, &format!("{}\n", client::plain(line))));
    let ran = monkey.run(&args.by(), &mut tell, &mut |report| {
        reports.push(report);
        // A write error is reported at the end, and does not stop the experiments.
        let _ = write_reports(args, &reports);
    });
    match ran {
        Ok(()) => write_reports(args, &reports).map(|()| ended(&reports)),
        Err(MonkeyError::Run(error)) => Err(ChaosError::Run(error)),
        Err(error) => Err(ChaosError::Usage(error.to_string())),
    }
}

/// Ends the faults of all given nodes, even if some of them do not respond.
fn stop(args: &Args, out: &mut dyn Write) -> Result<Ended, ChaosError> {
    let mut addrs: Vec<_> = args.at().into_iter().map(|(_, addr)| addr).collect();
    if addrs.is_empty() {
        addrs.push(client::ADDR.into());
    }
    let mut failed = None;
    for addr in addrs {
        let mut stop = Act::new("faults");
        stop.addr = addr.clone();
        stop.verb = Some("stop".into());
        stop.by = args.by();
        stop.is_confirmed = true;
        say(out, &format!("{addr}: "))?;
        if let Err(error) = act::run(&stop, &mut io::empty(), out) {
            say(out, &format!("failed: {error}\n"))?;
            failed = Some(error);
        }
    }
    match failed {
        Some(error) => Err(ChaosError::Stop(error)),
        None => Ok(Ended::Fine),
    }
}

fn write_reports(args: &Args, reports: &[Report]) -> Result<(), ChaosError> {
    for path in &args.reports() {
        let is_json = path
            .extension()
            .is_some_and(|is| is.eq_ignore_ascii_case("json"));
        let text = if is_json {
            let all: Vec<_> = reports.iter().map(Report::to_json).collect();
            match &all[..] {
                [one] => format!("{one}\n"),
                all => format!("[{}]\n", all.join(",\n")),
            }
        } else {
            let all: Vec<_> = reports.iter().map(Report::to_markdown).collect();
            all.join("\n")
        };
        std::fs::write(path, text).map_err(|error| ChaosError::Report(path.clone(), error))?;
    }
    Ok(())
}

fn say(out: &mut dyn Write, text: &str) -> Result<(), ChaosError> {
    let said = out.write_all(text.as_bytes()).and_then(|()| out.flush());
    said.map_err(ChaosError::Output)
}
