//! `pending`: the start-up time and the memory of a release that lacks the command of many timers.
//!
//! Usage: `pending [TIMERS [DATABASE_URL]]`. The database must be empty. Each phase runs in a new
//! process, so that the memory of one does not count for the next.

use std::process::Command;
use std::time::{Duration, Instant};

use futures_util::{StreamExt, TryStreamExt, stream};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden::app::prelude::*;
use treewarden::prelude::{Supervisor, System};
use treewarden_bench_support::memory;

const CALLERS: usize = 100;
const TIMERS_PER_ENTITY: u64 = 10;
const MONTH: Duration = Duration::from_secs(30 * 86_400);
/// The pass begins 30 seconds after the start.
const BEFORE_PASS: Duration = Duration::from_secs(25);
const DEADLINE: Duration = Duration::from_secs(1800);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "order", version = 1)]
struct Order {}

#[treewarden::entity(name = "orders", key = u64)]
impl Order {
    pub fn place(&self, cx: &mut Context<Self>) {
        for number in 0..TIMERS_PER_ENTITY {
            cx.timer(format!("t{number}"), MONTH, cx.myself().remind());
        }
    }

    pub fn remind(&self) {}
}

/// The next version of [`Order`], without `remind`.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "order", version = 1)]
struct Reduced {}

#[treewarden::entity(name = "orders", key = u64)]
impl Reduced {
    pub fn place(&self) {}
}

async fn until(pause: Duration, is_done: impl Fn() -> bool) -> Result<(), Failure> {
    let started = Instant::now();
    while !is_done() {
        if started.elapsed() > DEADLINE {
            return Err(Failure::msg("the phase has not ended within 30 minutes"));
        }
        sleep(pause).await;
    }
    Ok(())
}

fn timers_on_disk(system: &System) -> f64 {
    let mut families = system.metrics().read();
    families.retain(|family| family.name == "app_timers_on_disk");
    let samples = families.iter().flat_map(|family| family.samples.iter());
    samples.map(|sample| sample.value).sum()
}

/// Stores the timers, and waits until they have moved to the disk.
async fn create(config: AppConfig, timers: u64) -> Result<(), Failure> {
    let system = System::new("pending");
    let mut app = App::open(&system, config).await?;
    let orders = app.entities::<Order>()?;
    let tree = Supervisor::one_for_one("main").child(app.child());
    let _tree = tree.start(&system).await?;

    let calls = stream::iter(0..timers / TIMERS_PER_ENTITY).map(async |key| {
        orders.of(key).place().await?;
        Ok::<_, Failure>(())
    });
    calls.buffer_unordered(CALLERS).try_collect::<()>().await?;

    // A range moves only whole batches, so the count may settle below the number of timers.
    let mut on_disk = 0.0;
    loop {
        sleep(Duration::from_secs(5)).await;
        let previous = std::mem::replace(&mut on_disk, timers_on_disk(&system));
        if on_disk <= previous {
            break;
        }
    }
    println!("{on_disk} of {timers} timers are on disk");
    system.shutdown().await;
    Ok(())
}

/// Starts the next release, and waits until its health reports all timers.
async fn check(config: AppConfig, timers: u64) -> Result<(), Failure> {
    let system = System::new("pending");
    let started = Instant::now();
    let mut app = App::open(&system, config).await?;
    app.entities::<Reduced>()?;
    let tree = Supervisor::one_for_one("main").child(app.child());
    let _tree = tree.start(&system).await?;
    until(Duration::from_millis(1), || system.health().is_ready()).await?;
    let ready = started.elapsed().as_secs_f64() * 1e3;

    sleep(BEFORE_PASS).await;
    let before = memory::resident_bytes() as f64 / 1e6;
    let total = format!("cannot run: {timers}");
    let is_reported = || {
        let problems = system.health().read();
        problems
            .iter()
            .any(|problem| problem.reason.ends_with(&total))
    };
    until(Duration::from_secs(1), is_reported).await?;

    let peak = memory::peak_resident_bytes() as f64 / 1e6;
    let reported = started.elapsed().as_secs();
    println!("{timers} timers: ready after {ready:.0} ms, all reported after {reported} s");
    println!("memory: {before:.0} MB before the pass, {peak:.0} MB at the peak");
    system.shutdown().await;
    Ok(())
}

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let timers = args.first().map_or(Ok(1_000_000), |timers| timers.parse());
    let timers: u64 = timers.map_err(|_| Failure::msg("usage: pending [TIMERS [DATABASE_URL]]"))?;
    let timers = timers.max(1).next_multiple_of(TIMERS_PER_ENTITY);
    let url = args.get(1).cloned().unwrap_or_default();

    if let [_, _, phase, dir] = &args[..] {
        // The pass fills the index cache, whose default size would hide the memory of the pass.
        let mut config = AppConfig::new("pending")
            .data_dir(dir.as_str())
            .index_cache_kib(8 << 10);
        if !url.is_empty() {
            config = config.database_url(url);
        }
        return match phase.as_str() {
            "create" => create(config, timers).await,
            _ => check(config, timers).await,
        };
    }

    let program = std::env::current_exe()?;
    let dir = tempfile::TempDir::with_prefix_in("pending-", program.with_file_name(""))?;
    for phase in ["create", "check"] {
        let mut command = Command::new(&program);
        command.arg(timers.to_string()).arg(&url);
        command.arg(phase).arg(dir.path());
        if !command.status()?.success() {
            return Err(Failure::msg(format!("the phase {phase:?} has failed")));
        }
    }
    Ok(())
}
