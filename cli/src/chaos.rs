//! `treewarden chaos`: breaks a running service on purpose, as a file says, and reports what came of it.

use std::{
    fmt,
    io::{self, Write},
    path::PathBuf,
    time::Duration,
};

use lexopt::prelude::*;
use treewarden_chaos::{
    Experiment, Monkey, MonkeyError, Window, client,
    experiment::{FileError, Report, RunError},
};

use crate::{
    act::{self, Act, ActError},
    words,
};

/// What `treewarden chaos --help` says.
pub const HELP: &str = "\
treewarden chaos: breaks a running service on purpose, and reports whether it took it well. docs/operations/chaos.md says how to write experiments.

The service has to be started with TREEWARDEN_CHAOS=on. Every fault ends by itself, also if this command is killed.

  treewarden chaos run FILE...           runs experiments, one after the other
  treewarden chaos plan FILE...          says what they would hit now, and breaks nothing
  treewarden chaos check FILE...         says whether the files are right, and asks nobody
  treewarden chaos monkey FILE...        runs one of them now and then, at random, while people are at work. Stops when one fails
  treewarden chaos stop                  ends all faults at once

  --at [NAME=]ADDR   where the page of a node is, instead of what the file says (default 127.0.0.1:9465); again for further nodes
  --seed N           chooses other children and nodes
  --fast N           everything is N times as short: to try a file, or in CI
  --report FILE      writes the report: as JSON if the name ends with .json, otherwise as Markdown; again for both
  --by NAME          who you are (default: your user name)
  --every TIME       monkey: how long it waits between two, about (default 1h)
  --window TEXT      monkey: when people are at work (default \"Mon-Fri 09:00-16:00\")
  --times N          monkey: stops after so many

Exit codes: 0 all held; 1 one failed, or nobody can tell; 2 what was asked for makes no sense.
";

/// How a command ended that was carried out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ended {
    /// All held, or all is done.
    Fine,
    /// An experiment did not hold; it was said.
    WithProblems,
}

/// Why a command was not carried out.
#[derive(Debug)]
#[non_exhaustive]
pub enum ChaosError {
    /// What was asked for makes no sense.
    Usage(String),
    /// These files are no experiments.
    Files(Vec<FileError>),
    /// An experiment could not be run.
    Run(RunError),
    /// The faults could not be ended.
    Stop(ActError),
    /// A report can't be written.
    Report(PathBuf, io::Error),
    /// The answer can't be written.
    Output(io::Error),
}

impl ChaosError {
    /// Whether the help says how to do better.
    #[must_use]
    pub fn is_usage(&self) -> bool {
        matches!(self, Self::Usage(_))
    }

    /// See [`HELP`].
    #[must_use]
    pub fn exit_code(&self) -> u8 {
        match self {
            Self::Usage(_) | Self::Files(_) => 2,
            Self::Run(_) | Self::Stop(_) | Self::Report(..) | Self::Output(_) => 1,
        }
    }
}

impl fmt::Display for ChaosError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Usage(what) => f.write_str(what),
            Self::Files(errors) => {
                let lines: Vec<_> = errors.iter().map(ToString::to_string).collect();
                f.write_str(&lines.join("\n"))
            }
            Self::Run(error) => write!(f, "nothing was broken: {error}"),
            Self::Stop(error) => error.fmt(f),
            Self::Report(path, error) => write!(f, "{}: {error}", path.display()),
            Self::Output(error) => write!(f, "cannot write what there is to say: {error}"),
        }
    }
}

impl std::error::Error for ChaosError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Run(source) => Some(source),
            Self::Stop(source) => Some(source),
            Self::Report(_, source) | Self::Output(source) => Some(source),
            Self::Usage(_) | Self::Files(_) => None,
        }
    }
}

impl From<lexopt::Error> for ChaosError {
    fn from(error: lexopt::Error) -> Self {
        Self::Usage(error.to_string())
    }
}

/// What the arguments say.
struct Asked {
    command: String,
    files: Vec<PathBuf>,
    at: Vec<(Option<String>, String)>,
    seed: Option<u64>,
    fast: u32,
    reports: Vec<PathBuf>,
    by: String,
    every: Duration,
    window: Option<Window>,
    times: Option<u32>,
}

/// Carries out what the arguments after `chaos` say, and writes the answer to `out`.
///
/// # Errors
///
/// See [`ChaosError`].
pub fn run(args: lexopt::Parser, out: &mut dyn Write) -> Result<Ended, ChaosError> {
    let Some(asked) = parse(args)? else {
        say(out, HELP)?;
        return Ok(Ended::Fine);
    };
    let usage = |what: &str| ChaosError::Usage(what.to_owned());
    match (&*asked.command, asked.files.is_empty()) {
        ("run" | "plan" | "check" | "monkey", false) => {}
        ("run" | "plan" | "check" | "monkey", true) => return Err(usage("say which file")),
        ("stop", true) => return stop(&asked, out),
        ("stop", false) => return Err(usage("stop ends all faults, and takes no file")),
        ("", _) => return Err(usage("say what to do: run, plan, check, monkey or stop")),
        (other, _) => {
            return Err(ChaosError::Usage(format!(
                "there is no command {other:?}; there are: run, plan, check, monkey, stop"
            )));
        }
    }
    // All are read before the first is run.
    let experiments = read(&asked)?;
    match &*asked.command {
        "check" => {
            for (file, experiment) in asked.files.iter().zip(&experiments) {
                let name = client::plain(experiment.name());
                say(out, &format!("{}: \"{name}\" is right\n", file.display()))?;
            }
            Ok(Ended::Fine)
        }
        "plan" => {
            for experiment in &experiments {
                let plan = experiment.plan().map_err(ChaosError::Run)?;
                say(out, &format!("{}\n{plan}", experiment.name()))?;
            }
            Ok(Ended::Fine)
        }
        "monkey" => monkey(&asked, experiments, out),
        _ => {
            let mut reports = Vec::new();
            for experiment in &experiments {
                let mut tell = |line: &str| drop(say(out, &format!("{}\n", client::plain(line))));
                let report = experiment.run(&asked.by, &mut tell);
                reports.push(report.map_err(ChaosError::Run)?);
                write_reports(&asked, &reports)?;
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
    match reports.iter().all(Report::has_held) {
        true => Ended::Fine,
        false => Ended::WithProblems,
    }
}

fn parse(args: lexopt::Parser) -> Result<Option<Asked>, ChaosError> {
    let mut asked = Asked {
        command: String::new(),
        files: Vec::new(),
        at: Vec::new(),
        seed: None,
        fast: 1,
        reports: Vec::new(),
        by: match Act::new("").by {
            // Nobody is known by name here.
            by if by == "treewarden act" => "treewarden chaos".into(),
            by => by,
        },
        every: Duration::from_secs(3600),
        window: None,
        times: None,
    };
    let words = words::read(args, |_, name, args| option(&mut asked, name, args))?;
    let Some(words) = words else {
        return Ok(None);
    };
    let mut words = words.into_iter();
    if let Some(command) = words.next() {
        asked.command = command.string()?;
    }
    asked.files = words.map(PathBuf::from).collect();
    Ok(Some(asked))
}

fn option(asked: &mut Asked, name: &str, args: &mut lexopt::Parser) -> Result<bool, ChaosError> {
    let wrong = |text: &str, bound: &dyn fmt::Display| {
        ChaosError::Usage(format!("--{name} is {text:?}; {bound}"))
    };
    match name {
        "at" => {
            let text = args.value()?.string()?;
            asked.at.push(match text.split_once('=') {
                Some((name, addr)) => (Some(name.into()), addr.into()),
                None => (None, text),
            });
        }
        "seed" => asked.seed = Some(args.value()?.parse()?),
        "fast" => {
            asked.fast = args.value()?.parse()?;
            if !(1..=1000).contains(&asked.fast) {
                let what = format!("--fast is {}; it has to lie between 1 and 1000", asked.fast);
                return Err(ChaosError::Usage(what));
            }
        }
        "report" => asked.reports.push(args.value()?.into()),
        "by" => asked.by = args.value()?.string()?,
        "every" => {
            let text = args.value()?.string()?;
            let time = treewarden_chaos::time(&text).filter(|time| !time.is_zero());
            asked.every = time.ok_or_else(|| wrong(&text, &"it has to be a time, as 30m"))?;
        }
        "window" => {
            let text = args.value()?.string()?;
            let window = text.parse::<Window>();
            asked.window = Some(window.map_err(|error| wrong(&text, &error))?);
        }
        "times" => asked.times = Some(args.value()?.parse()?),
        _ => return Ok(false),
    }
    Ok(true)
}

fn read(asked: &Asked) -> Result<Vec<Experiment>, ChaosError> {
    let (mut experiments, mut errors) = (Vec::new(), Vec::new());
    for file in &asked.files {
        match Experiment::from_file(file) {
            Ok(experiment) => experiments.push(experiment),
            Err(error) => errors.push(error),
        }
    }
    if !errors.is_empty() {
        return Err(ChaosError::Files(errors));
    }
    let changed = experiments.into_iter().map(|experiment| {
        let experiment = experiment.at(asked.at.clone()).map_err(ChaosError::Usage)?;
        let experiment = experiment.faster(asked.fast);
        Ok(match asked.seed {
            Some(seed) => experiment.seed(seed),
            None => experiment,
        })
    });
    changed.collect()
}

fn monkey(
    asked: &Asked,
    experiments: Vec<Experiment>,
    out: &mut dyn Write,
) -> Result<Ended, ChaosError> {
    let mut monkey = Monkey::new(experiments).every(asked.every);
    if let Some(seed) = asked.seed {
        monkey = monkey.seed(seed);
    }
    if let Some(window) = &asked.window {
        monkey = monkey.window(window.clone());
    }
    if let Some(times) = asked.times {
        monkey = monkey.times(times);
    }
    let mut reports = Vec::new();
    let mut tell = |line: &str| drop(say(out, &format!("{}\n", client::plain(line))));
    let ran = monkey.run(&asked.by, &mut tell, &mut |report| {
        reports.push(report);
        // It is told at the end; the experiments are not to stop for it.
        let _ = write_reports(asked, &reports);
    });
    match ran {
        Ok(()) => write_reports(asked, &reports).map(|()| ended(&reports)),
        Err(MonkeyError::Run(error)) => Err(ChaosError::Run(error)),
        Err(error) => Err(ChaosError::Usage(error.to_string())),
    }
}

/// Ends all faults of one or several services. All are asked, also if one does not answer.
fn stop(asked: &Asked, out: &mut dyn Write) -> Result<Ended, ChaosError> {
    let here = vec![(None, client::ADDR.to_owned())];
    let at = if asked.at.is_empty() {
        &here
    } else {
        &asked.at
    };
    let mut failed = None;
    for (_, addr) in at {
        let mut stop = Act::new("faults");
        (stop.addr, stop.verb) = (addr.clone(), Some("stop".into()));
        (stop.by, stop.is_confirmed) = (asked.by.clone(), true);
        say(out, &format!("{addr}: "))?;
        if let Err(error) = act::run(&stop, &mut io::empty(), out) {
            say(out, "see below\n")?;
            failed = Some(error);
        }
    }
    match failed {
        Some(error) => Err(ChaosError::Stop(error)),
        None => Ok(Ended::Fine),
    }
}

fn write_reports(asked: &Asked, reports: &[Report]) -> Result<(), ChaosError> {
    for path in &asked.reports {
        let is_json = path
            .extension()
            .is_some_and(|is| is.eq_ignore_ascii_case("json"));
        let text = match is_json {
            true => {
                let all: Vec<_> = reports.iter().map(Report::to_json).collect();
                match &all[..] {
                    [one] => format!("{one}\n"),
                    all => format!("[{}]\n", all.join(",\n")),
                }
            }
            false => {
                let all: Vec<_> = reports.iter().map(Report::to_markdown).collect();
                all.join("\n")
            }
        };
        std::fs::write(path, text).map_err(|error| ChaosError::Report(path.clone(), error))?;
    }
    Ok(())
}

fn say(out: &mut dyn Write, text: &str) -> Result<(), ChaosError> {
    let said = out.write_all(text.as_bytes()).and_then(|()| out.flush());
    said.map_err(ChaosError::Output)
}
