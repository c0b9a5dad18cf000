//! `bulk`: the memory of a bulk operation, and its effect on the latency of other calls.
//!
//! Each round is a process. It measures calls while the operation is paused and while it runs, by
//! turns, and then exits without a shutdown. The last round checks that each entity was visited once.

use std::path::Path;
use std::process::{Command, exit};
use std::time::{Duration, Instant};

use futures_util::{StreamExt, TryStreamExt, stream};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden::app::{Deliveries, prelude::*};
use treewarden::prelude::{Supervisor, System};
use treewarden_bench_support::{memory, stats};

const SECOND: Duration = Duration::from_secs(1);
/// The exit code of a round that leaves work for the next one.
const UNFINISHED: i32 = 3;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "account", version = 1)]
struct Account(u64);

#[treewarden::entity(name = "accounts", key = u64)]
impl Account {
    pub(crate) fn open(&mut self) {}

    pub(crate) fn bill(&mut self) -> Result<(), ()> {
        self.0 += 1;
        if self.0 == 1 { Ok(()) } else { Err(()) }
    }
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "job", version = 1)]
struct Job(Option<Outcome<BulkCounts>>);

#[treewarden::entity(name = "jobs", key = u64)]
impl Job {
    pub(crate) fn start(&self, cx: &mut Context<Self>) {
        cx.bulk(
            "billing",
            Selection::<Account>::all(),
            |account| account.bill(),
            JobClient::finish,
        );
    }

    pub(crate) fn finish(&mut self, outcome: Outcome<BulkCounts>) {
        self.0 = Some(outcome);
    }

    pub(crate) fn touch(&mut self) {}
}

/// Returns the median duration of a durable call in milliseconds.
async fn latency(other: &JobClient, span: Duration) -> Result<f64, Failure> {
    let begun = Instant::now();
    let mut times = Vec::new();
    while begun.elapsed() < span {
        sleep(SECOND / 140).await;
        let sent = Instant::now();
        other.touch().await?;
        times.push(sent.elapsed().as_secs_f64() * 1e3);
    }
    stats::median(times).ok_or_else(|| Failure::msg("no call was made"))
}

async fn round(keys: u64, rate: u32, dir: &Path) -> Result<(), Failure> {
    let system = System::new("bulk");
    let is_first = !dir.exists();
    let mut app = App::open(&system, AppConfig::new("bulk").data_dir(dir)).await?;
    let accounts = app.entities::<Account>()?;
    let jobs = app.entities::<Job>()?;
    let admin = app.admin();
    app.bulk("billing", rate)?;
    let tree = Supervisor::one_for_one("main").child(app.child());
    let _tree = tree.start(&system).await?;
    let job = jobs.of(0);
    let other = jobs.of(1);
    let billing = Deliveries::to_activity("billing");
    if is_first {
        let calls = stream::iter(0..keys).map(|key| accounts.of(key).open().into_future());
        calls.buffer_unordered(1000).try_collect::<()>().await?;
        job.start().await?;
        exit(UNFINISHED);
    }
    let by_turns = async {
        let mut paused = Vec::new();
        let mut running = Vec::new();
        for _ in 0..5 {
            admin.pause(&billing).await?;
            paused.push(latency(&other, 2 * SECOND).await?);
            admin.resume(&billing).await?;
            // A paused operation polls at this interval.
            sleep(2 * SECOND).await;
            running.push(latency(&other, 4 * SECOND).await?);
        }
        Ok::<_, Failure>(
            [paused, running].map(|turns| stats::median(turns).expect("it has five turns")),
        )
    };
    tokio::select! {
        medians = by_turns => {
            let [paused, running] = medians?;
            let memory = memory::peak_resident_bytes() as f64 / 1e6;
            println!("{paused:>10.2}{running:>13.2}{memory:>12.0}");
            exit(UNFINISHED);
        }
        job = job.wait_until(|job| job.0.is_some()) => match job?.0 {
            Some(Outcome::Done(counts)) if (counts.handled, counts.declined) == (keys, 0) => Ok(()),
            wrong => Err(Failure::msg(format!("the outcome is {wrong:?}"))),
        },
    }
}

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let usage = |_| Failure::msg("usage: bulk [KEYS [PER_SECOND]]");
    let keys = args
        .first()
        .map_or(Ok(1_000_000), |argument| argument.parse())
        .map_err(usage)?;
    let rate = args
        .get(1)
        .map_or(Ok(2000), |argument| argument.parse())
        .map_err(usage)?;
    if let Some(dir) = args.get(2) {
        return round(keys, rate, dir.as_ref()).await;
    }
    let program = std::env::current_exe()?;
    let begun = Instant::now();
    let dir = tempfile::TempDir::with_prefix_in("bulk-", program.with_file_name(""))?;
    let mut command = Command::new(program);
    command
        .args([keys.to_string(), rate.to_string()])
        .arg(dir.path().join("data"));
    println!("paused, ms  running, ms  memory, MB");
    loop {
        match command.status()?.code() {
            Some(UNFINISHED) => {}
            Some(0) => break,
            _ => return Err(Failure::msg("a round has failed")),
        }
    }
    println!(
        "each of {keys} entities was visited once, after {:.0?}",
        begun.elapsed()
    );
    Ok(())
}
