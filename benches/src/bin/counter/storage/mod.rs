//! `counter storage`: the database traffic and the disk space of an `App` with its defaults.

mod deployment;
mod service;

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;
use std::{fs, io};

use treewarden_bench_support::{Args, Program, Usage};

use self::deployment::Deployment;
use self::service::{EVENT_BYTES, HAS_VIEW, STATE_BYTES};
use crate::servers::Servers;

const PROGRAM: Program = Program {
    name: "counter storage",
    help: HELP,
};

const HELP: &str = "\
counter storage: the database traffic and the disk space of an App

Usage: counter storage [--postgres URL]

  --postgres URL    a scratch database on loopback, in which the benchmark creates schemas

It uses the ports 24000 to 24011, and counts all traffic on loopback. The exit code is 1 if the
run fails or a result exceeds its budget.
";

const PORT: u16 = 24_000;
const DIARIES: u64 = 5000;
const PAGES: u64 = 2000;
/// The number of events in each diary, and of revisions of each page.
const WRITES: u64 = 20;

/// The name of a result, its value in MB, and its highest allowed value.
type Row = (String, f64, Option<f64>);

enum Task {
    Serve,
    Run { postgres: Option<String> },
}

fn parse(args: &mut Args) -> Result<Task, Usage> {
    let mut postgres = None;
    while let Some(arg) = args.next_arg()? {
        match arg.as_str() {
            "--serve" => return Ok(Task::Serve),
            "--postgres" => postgres = Some(args.value()?),
            _ => return Err(args.unexpected()),
        }
    }
    Ok(Task::Run { postgres })
}

pub(crate) fn main() -> ExitCode {
    match PROGRAM.parse(parse) {
        Task::Serve => service::serve(),
        Task::Run { postgres } => PROGRAM.finish(report(postgres.as_deref())),
    }
}

fn report(url: Option<&str>) -> io::Result<ExitCode> {
    let rows = measure(url)?;
    let mut code = ExitCode::SUCCESS;
    println!("| Measurement | MB | Budget |\n|---|---|---|");
    for (name, value, budget) in rows {
        let shown = budget
            .map(|budget| format!("{budget:.1}"))
            .unwrap_or_default();
        println!("| {name} | {value:.1} | {shown} |");
        if budget.is_some_and(|budget| value > budget) {
            code = ExitCode::FAILURE;
        }
    }
    Ok(code)
}

#[tokio::main(flavor = "current_thread")]
async fn measure(url: Option<&str>) -> io::Result<Vec<Row>> {
    let mut rows = vec![disk_of_a_node().await?];
    if let Some(url) = url {
        rows.extend(reads(url).await?);
        let small = failover(url, PAGES, None).await?;
        let large = failover(url, 10 * PAGES, Some(1.5 * small.1)).await?;
        rows.extend([small, large]);
    }
    Ok(rows)
}

async fn disk_of_a_node() -> io::Result<Row> {
    let cluster = Deployment::start(3, PORT, None).await?;
    for _ in 0..WRITES {
        cluster.apply("replace", 0..PAGES).await?;
    }
    tokio::time::sleep(Duration::from_secs(10)).await;
    let live = megabytes(PAGES, STATE_BYTES);
    let mut most = 0;
    for node in 0..3 {
        most = most.max(allocated(&cluster.path("data", node))?);
    }
    let name = format!("Disk of a node with {live} MB of state, written {WRITES} times");
    Ok((name, megabytes(most, 1), Some(3.0 * live + 200.0)))
}

async fn reads(url: &str) -> io::Result<[Row; 3]> {
    let mut service = Deployment::start(1, PORT, Some(url)).await?;
    for _ in 0..WRITES {
        service.apply("append", 0..DIARIES).await?;
    }
    let row = |name: &str, diaries: u64, before: f64| {
        let data = megabytes(diaries * WRITES, EVENT_BYTES);
        io::Result::Ok((
            format!("Traffic of {name} {data} MB of events"),
            traffic()? - before,
            Some(3.0 * data),
        ))
    };

    service.restart(&[]).await?;
    let before = traffic()?;
    assert_eq!(service.apply("lines", 0..100).await?, 100 * WRITES);
    let activation = row("activating entities with", 100, before)?;

    let before = traffic()?;
    let dir = service.path("backups", 0);
    service
        .restart(&[("TREEWARDEN__BACKUP_DIR", &dir.to_string_lossy())])
        .await?;
    service.apply("backup", 0..1).await?;
    let backup = row("a backup of", DIARIES, before)?;

    let before = traffic()?;
    service.restart(&[(HAS_VIEW, "1")]).await?;
    assert_eq!(service.retry("view", 0..10).await?, 10 * WRITES);
    Ok([
        activation,
        backup,
        row("building a view of", DIARIES, before)?,
    ])
}

async fn failover(url: &str, pages: u64, budget: Option<f64>) -> io::Result<Row> {
    let mut cluster = Deployment::start(3, PORT, Some(url)).await?;
    cluster.apply("replace", 0..pages).await?;
    // The ranges spread evenly in this time.
    tokio::time::sleep(Duration::from_secs(5)).await;
    let before = traffic()?;
    drop(Servers(cluster.servers.0.split_off(2)));
    cluster.until_serving().await?;
    let name = format!(
        "Traffic of a failover with {} MB of state",
        megabytes(pages, STATE_BYTES)
    );
    Ok((name, traffic()? - before, budget))
}

fn megabytes(count: u64, bytes: usize) -> f64 {
    count as f64 * bytes as f64 / 1e6
}

/// Returns the megabytes that have crossed loopback in both directions, with their headers.
fn traffic() -> io::Result<f64> {
    let devices = fs::read_to_string("/proc/net/dev")?;
    let counters = devices
        .lines()
        .find_map(|line| line.trim().strip_prefix("lo:"));
    let bytes = counters.and_then(|counters| counters.split_whitespace().next()?.parse().ok());
    bytes
        .map(|bytes| megabytes(bytes, 1))
        .ok_or_else(|| io::Error::other("/proc/net/dev has no loopback device"))
}

/// Returns the bytes that a file or a directory takes on the disk.
fn allocated(path: &Path) -> io::Result<u64> {
    let metadata = match path.metadata() {
        // Compaction has removed the file.
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(0),
        metadata => metadata?,
    };
    let mut bytes = 512 * metadata.blocks();
    if metadata.is_dir() {
        for entry in path.read_dir()? {
            bytes += allocated(&entry?.path())?;
        }
    }
    Ok(bytes)
}
