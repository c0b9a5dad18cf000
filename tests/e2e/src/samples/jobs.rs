//! The data of an app that was killed with SIGKILL, and a backup of its service. It has the newest
//! format level of its release.
//!
//! Each deployment has a sample with events, snapshots, a state, an indexed view, idempotency keys
//! and a pause. PostgreSQL has rows, and the other deployments have index files. The pending work
//! is an activity with saved progress, a schedule, a message, an outbox call, a near timer, and
//! timers on disk. Only the timers on disk are in the full backup; the incremental one has the rest.
//!
//! The writer's clocks are two days behind, so a new sample behaves like an old one: its timers are
//! overdue, except for eight that are due in 90 years.

use std::path::Path;
use std::process::Command;
use std::{fs, io};

use serde_json::{Value, json};

use super::dump;
use crate::blackbox::{DELIVERED_FILE, Deployment, Driver, HOLD_FILE, Request, SAVED_FILE, Step};
use crate::nodes::node_name;

/// The number of counted calls with idempotency keys. A digest of keys covers 256.
const COUNT: u64 = 261;
const ON_DISK: &str = "app_timers_on_disk";

/// Returns the name of a deployment's sample.
pub fn name(deployment: Deployment) -> String {
    format!("jobs-{deployment}")
}

/// Runs the app, and moves its data into `dir`. It needs a C compiler.
///
/// # Errors
///
/// Fails if the app does not work, or does not write all that the sample must have.
pub fn write(dir: &Path, deployment: Deployment, program: &str) -> io::Result<()> {
    fs::create_dir_all(dir)?;
    let mut driver = prepare(deployment, program)?;
    driver.set_clocks_back()?;
    driver.configure("BACKUP_DIR", dir.join("backup").display());
    fs::write(driver.dir().join(HOLD_FILE), "")?;
    run(&mut driver, write_contents)?;
    if let Some(server) = &driver.database {
        assert_eq!(server.sql("SELECT format FROM lab.store"), "3");
        let entries = server.sql("SELECT count(*) FROM lab.store_entry");
        assert!(entries.parse().is_ok_and(|count: u64| count > COUNT));
        dump::write(server, "lab", dir)?;
    }
    move_data(&driver, deployment, &driver.dir(), dir)
}

fn write_contents(driver: &mut Driver) -> io::Result<()> {
    expect(driver, Step::FormatLevel, json!(3))?;
    for number in 1..COUNT {
        expect(driver, Step::Count(number), json!(number))?;
    }
    ask(driver, 0, Step::SetTimers)?;
    expect_metric(driver, ON_DISK, 48)?;

    // The stores write their index files when they open again.
    driver.kill(&driver.nodes())?;
    driver.start(&driver.nodes())?;
    expect_metric(driver, ON_DISK, 48)?;
    back_up(driver, "full")?;

    expect(driver, Step::Count(COUNT), json!(COUNT))?;
    ask(driver, 0, Step::StartWork)?;
    expect_file(driver, SAVED_FILE, "")?;
    expect_metric(driver, ON_DISK, 47)?;
    expect(driver, Step::Index, json!([[1, 1], [4, 2], [3, COUNT]]))?;
    back_up(driver, "incremental")?;

    let pending =
        json!({"timers": ["set"], "counter": COUNT, "import": ["started"], "inbox": ["begun"]});
    expect(driver, Step::Read, pending)?;
    assert!(!driver.dir().join(DELIVERED_FILE).exists());
    if driver.database.is_none() {
        let is_found = has_index_manifest(&driver.dir().join(node_name(0)))?;
        assert!(is_found, "no store has index files");
    }
    Ok(())
}

/// In a cluster, the names of a store's files are in the logs of the volumes.
fn has_index_manifest(data_dir: &Path) -> io::Result<bool> {
    let search = r#"(ls "$0/store" || grep -raoh "$1" "$0/volumes") 2>/dev/null | grep -q "$1""#;
    let mut shell = Command::new("sh");
    shell.env("LC_ALL", "C").args(["-c", search]).arg(data_dir);
    Ok(shell.arg(r"index-[0-9a-f]\{16\}\.head").status()?.success())
}

fn back_up(driver: &mut Driver, kind: &str) -> io::Result<()> {
    let act = |driver: &mut Driver, verb: &str, value: &str| -> io::Result<String> {
        let verb = verb.to_owned();
        let value = value.to_owned();
        let reply = ask(driver, 0, Step::Backup { verb, value })?;
        Ok(serde_json::from_value(reply)?)
    };
    let started = act(driver, "start", kind)?;
    let number = started.rsplit(' ').next().unwrap_or_default();
    driver.until_solved(|driver| {
        let progress = act(driver, "progress.json", number)?;
        let is_done = progress.contains(&format!("took the {kind} backup"));
        Ok((!is_done).then(|| format!("the {kind} backup reports {progress:?}")))
    })
}

/// Asserts that an app has all data in `dir`, and completes the pending work.
///
/// # Errors
///
/// Fails if the app does not work, or if an effect is lost or repeated.
pub fn verify(dir: &Path, deployment: Deployment, program: &str) -> io::Result<()> {
    let mut driver = prepare(deployment, program)?;
    if let Some(server) = &driver.database {
        dump::load(server, dir)?;
    }
    move_data(&driver, deployment, dir, &driver.dir())?;
    run(&mut driver, |driver| {
        verify_contents(driver)?;
        match deployment {
            Deployment::Directory => expect_metric(driver, "store_index_rebuilds_total", 0),
            _ => Ok(()),
        }
    })
}

/// Like [`verify`], but restores the sample's backup into a new directory.
///
/// # Errors
///
/// See [`verify`].
pub fn verify_backup(dir: &Path, program: &str) -> io::Result<()> {
    let mut driver = prepare(Deployment::Directory, program)?;
    driver.configure("RESTORE_FROM", dir.join("backup").display());
    run(&mut driver, verify_contents)
}

fn verify_contents(driver: &mut Driver) -> io::Result<()> {
    // A call whose key was forgotten would count again.
    for number in [1, 256, COUNT] {
        expect(driver, Step::Count(number), json!(number))?;
    }
    expect(driver, Step::Paused, json!(["entities/inboxes/2"]))?;
    ask(driver, 0, Step::Resume)?;

    // The timer 00 was cancelled.
    let fired = (1..40).map(|number| format!("{number:02}"));
    let timers: Vec<String> = fired.chain(["set".to_owned()]).collect();
    let completed = json!({
        "timers": timers,
        "counter": COUNT,
        "import": ["Ok(107)", "started"],
        "inbox": ["begun", "message", "tick", "tick", "timer"],
    });
    expect(driver, Step::Read, completed.clone())?;
    expect_file(driver, DELIVERED_FILE, "notice")?;
    expect_metric(driver, ON_DISK, 8)?;
    expect(driver, Step::Index, json!([[4, 3], [1, 40], [3, COUNT]]))?;
    expect(driver, Step::Read, completed)
}

fn prepare(deployment: Deployment, program: &str) -> io::Result<Driver> {
    let mut driver = Driver::new(deployment, program, 3, 1)?;
    driver.subcommand = "jobs";
    Ok(driver)
}

/// Starts the nodes, runs the steps, and kills the nodes. A failure keeps their logs.
pub(super) fn run(
    driver: &mut Driver,
    steps: impl FnOnce(&mut Driver) -> io::Result<()>,
) -> io::Result<()> {
    driver.start(&driver.nodes())?;
    let result = steps(driver);
    driver.kill(&driver.nodes())?;
    let error = result.err().map(|error| error.to_string());
    let Some(problem) = error.or(driver.violations()?.pop()) else {
        return Ok(());
    };
    driver.keep_evidence()?;
    let text = format!("{problem}; see {}", driver.dir().display());
    Err(io::Error::other(text))
}

/// Repeats a step until it succeeds, and returns its reply.
pub(super) fn ask(driver: &mut Driver, node: usize, step: Step) -> io::Result<Value> {
    let request = Request::Jobs(step);
    let mut value = Value::Null;
    driver.until_solved(|driver| {
        let reply: Option<Result<Value, String>> = driver.inquire(node, &request)?;
        let Some(Ok(reply)) = reply else {
            return Ok(Some(format!("{request:?} returns {reply:?}")));
        };
        value = reply;
        Ok(None)
    })?;
    Ok(value)
}

/// Repeats a step until it has the expected reply.
pub(super) fn expect(driver: &mut Driver, step: Step, expected: Value) -> io::Result<()> {
    driver.until_solved(|driver| {
        let reply = ask(driver, 0, step.clone())?;
        Ok((reply != expected).then(|| format!("{step:?} returns {reply} instead of {expected}")))
    })
}

/// Waits until the sum of a metric over all nodes has the expected value.
fn expect_metric(driver: &mut Driver, name: &str, expected: u64) -> io::Result<()> {
    driver.until_solved(|driver| {
        let mut values = Vec::new();
        for node in driver.nodes() {
            values.push(ask(driver, node, Step::Metric(name.to_owned()))?.as_u64());
        }
        let sum: Option<u64> = values.into_iter().sum();
        Ok((sum != Some(expected)).then(|| format!("{name} is {sum:?} instead of {expected}")))
    })
}

fn expect_file(driver: &mut Driver, name: &str, expected: &str) -> io::Result<()> {
    driver.until_solved(|driver| {
        let text = fs::read_to_string(driver.dir().join(name)).ok();
        Ok((text.as_deref() != Some(expected)).then(|| format!("the file {name} has {text:?}")))
    })
}

fn move_data(driver: &Driver, deployment: Deployment, from: &Path, to: &Path) -> io::Result<()> {
    // Replicas keep all their data in the database.
    if deployment == Deployment::Replicas {
        return Ok(());
    }
    let mut names = driver.nodes().into_iter().map(node_name);
    names.try_for_each(|name| fs::rename(from.join(&name), to.join(&name)))
}
