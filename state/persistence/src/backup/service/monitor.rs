//! The metrics, the health check, the audit entry and the actions of [`Backups`](super::Backups).
//!
//! `treewarden backup` uses the actions `start.json` and `progress.json`. A failed run is an error.

use std::collections::VecDeque;
use std::future::ready;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, UNIX_EPOCH};

use serde_json::{Value, json};
use treewarden_base::random::fresh_seed;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_runtime::{Action, Failure, HealthProblem, MetricFamily, Setup, System};
use treewarden_supervisor::keys;

use super::chain::ServiceBackupInfo;
use super::runner::Inner;
use super::taking::Progress;

/// The number of runs whose outcome is remembered, and the most that may be unfinished.
const RUNS_MAX: usize = 8;

/// The backups that operators have requested, the oldest first.
pub(super) type Runs = VecDeque<Arc<Run>>;

pub(super) struct Run {
    /// It is random, so that a restarted process does not mistake another run for it.
    number: String,
    progress: Progress,
    outcome: OnceLock<Result<ServiceBackupInfo, String>>,
}

pub(super) fn register(system: &System, inner: &Arc<Inner>) {
    let [a, b, c, d] = [(); 4].map(|()| Arc::downgrade(inner));
    system.metrics().add(move || Some(metrics(&*a.upgrade()?)));
    system.health().add(move || Some(problems(&*b.upgrade()?)));
    system
        .setups()
        .add(move || Some(vec![setup(&*c.upgrade()?)]));
    system.actions().add(move || Some(actions(d.upgrade()?)));
}

fn path(inner: &Inner) -> String {
    format!("backup/{}", inner.service)
}

/// Returns the metrics of the backups, or none if this node has no directory for backups.
fn metrics(inner: &Inner) -> Vec<MetricFamily> {
    let Some(config) = &inner.config else {
        return Vec::new();
    };
    let status = inner.status.locked().clone();
    let is_overdue = status.age().is_none_or(|age| age > config.age_max());

    let age = MetricFamily::gauge(
        "backup_age_seconds",
        "The age of the newest finished backup. It is absent if there is none.",
    );
    let overdue = MetricFamily::gauge(
        keys::backup_overdue::METRIC,
        "1 if there is no backup, or the newest is older than twice the interval.",
    );
    let failures = MetricFamily::counter(
        "backup_failures_total",
        "Backups that this process has failed to take.",
    );

    let sample = |family: MetricFamily, value: f64| {
        family.sample([("service", inner.service.clone().into())], value)
    };
    let mut families = Vec::new();
    if let Some(elapsed) = status.age() {
        families.push(sample(age, elapsed.as_secs_f64()));
    }
    families.push(sample(overdue, f64::from(is_overdue)));
    families.push(sample(failures, status.failures as f64));
    families
}

fn problems(inner: &Inner) -> Vec<HealthProblem> {
    let status = inner.status.locked().clone();
    let (reason, error) = match (status.failure, status.unreadable, status.unpruned) {
        (Some((error, _)), ..) => ("the last backup has failed", error),
        (None, Some(error), _) => ("the directory of the backups cannot be read", error),
        (None, None, Some(error)) => ("expired backups cannot be removed", error),
        (None, None, None) => return Vec::new(),
    };
    vec![HealthProblem::degraded(path(inner), reason).with_detail(error)]
}

fn setup(inner: &Inner) -> Setup {
    let status = inner.status.locked().clone();
    let newest = status.newest.filter(|_| !status.is_foreign);
    let newest = newest.map(|id| UNIX_EPOCH + Duration::from_millis(id.at_ms));
    let place = match &inner.config {
        Some(config) => config.archive.dir.display().to_string(),
        None => "a backup_dir, because none is set".into(),
    };
    Setup::new(keys::backup::KIND, path(inner))
        .with(keys::backup::PLACE, place)
        .with_some(keys::backup::NEWEST, newest)
        .with_some(keys::backup::DRILLED, status.drilled)
}

fn actions(inner: Arc<Inner>) -> Vec<Action> {
    let path = path(&inner);
    let starts = "Starts a backup of the whole service into its configured directory, and then \
                  removes expired backups. In a cluster, writes pause briefly. The command \
                  `treewarden backup` also waits for the result.";
    let starting = |verb, format: fn(String) -> String| {
        let inner = inner.clone();
        Action::new(&*path, verb, starts, move |order| {
            let inner = inner.clone();
            async move { start(inner, order.value.trim()).map(format) }
        })
    };
    let polled = inner.clone();
    let progress = Action::new(&*path, "progress.json", "Shows a run.", move |order| {
        ready(progress(&polled, &order.value).map(|progress| progress.to_string()))
    });

    vec![
        starting("start", |run| format!("started the run {run}"))
            .input("incremental or full", "incremental"),
        starting("start.json", |run| json!({ "run": run }).to_string()).for_programs(),
        progress.for_programs(),
    ]
}

/// Starts a backup in the background, and returns the number of its run.
/// Fails if the oldest of [`RUNS_MAX`] remembered runs is still unfinished.
fn start(inner: Arc<Inner>, kind: &str) -> Result<String, Failure> {
    if !["incremental", "full"].contains(&kind) {
        let message = format!("the value is {kind:?}; enter incremental or full");
        return Err(Failure::msg(message));
    }
    // Without a directory for backups, the request fails at once instead of in the background.
    inner.config()?;

    let run = Arc::new(Run {
        number: format!("{:016x}", fresh_seed()),
        progress: Progress::default(),
        outcome: OnceLock::new(),
    });

    // Only a finished run is forgotten, because a client may still poll an unfinished one.
    let mut runs = inner.runs.locked();
    if runs.len() == RUNS_MAX
        && runs
            .pop_front_if(|run| run.outcome.get().is_some())
            .is_none()
    {
        let message = format!("{RUNS_MAX} backups are already waiting; retry later");
        return Err(Failure::msg(message));
    }
    runs.push_back(run.clone());
    drop(runs);

    // The backup outlives this request. The client polls `progress.json` with the run's number.
    let number = run.number.clone();
    let is_full = kind == "full";
    task::spawn(async move {
        let taken = inner.take(is_full, &run.progress).await;
        run.outcome
            .get_or_init(|| taken.map_err(|error| error.to_string()));
    });
    Ok(number)
}

/// Returns the state of the run with this number.
fn progress(inner: &Inner, number: &str) -> Result<Value, Failure> {
    let runs = inner.runs.locked();
    let Some(run) = runs.iter().find(|run| run.number == number) else {
        return Err(Failure::msg(
            "the node does not know this run; it may have restarted",
        ));
    };

    match run.outcome.get() {
        None => {
            let parts_done = run.progress.parts_done.load(Relaxed);
            let parts = run.progress.parts.load(Relaxed);
            Ok(json!({
                "is_done": false, "text": format!("copied {parts_done} of {parts} ranges"),
                "parts": parts, "bytes": run.progress.bytes.load(Relaxed),
            }))
        }
        Some(Ok(backup)) => {
            let kind = if backup.is_full {
                "full"
            } else {
                "incremental"
            };
            let dir = inner.config()?.archive.dir.display().to_string();
            Ok(json!({
                "is_done": true, "text": format!("took the {kind} backup {}", backup.id),
                "id": backup.id, "journals": backup.journals, "bytes": backup.bytes, "dir": dir,
            }))
        }
        Some(Err(error)) => Err(Failure::msg(error.clone())),
    }
}
