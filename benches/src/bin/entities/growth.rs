//! `entities growth`: the memory, start-up and backup of an `App` with many inactive keys.
//!
//! Each phase is a process of its own, so that the memory of one does not count for the next. The
//! phase `timers` gives each key a distant timer, and `restart` is a start with those timers.

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use futures_util::{StreamExt, TryStreamExt, stream};
use serde::{Deserialize, Serialize};
use treewarden::app::{App, AppConfig, CallError, Context, Stored};
use treewarden::prelude::*;
use treewarden_bench_support::memory;
use treewarden_runtime::AskError;

use crate::backup::back_up;

const PHASES: &str = "fill,start,serve,recover,backup,restore,purge,rebuild,timers,restart";
/// A phase fails if its process has used more memory.
const PEAK_MB_MAX: f64 = 512.0;
const CALLERS: usize = 1000;
/// The most calls of the phase `serve`.
const CALLS: u64 = 100_000;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "visits", version = 1)]
struct Visits {
    total: u64,
}

#[treewarden::entity(name = "visits", key = u64)]
impl Visits {
    pub(crate) fn add(&mut self) -> u64 {
        self.total += 1;
        self.total
    }

    pub(crate) fn expire_later(&self, cx: &mut Context<Self>) {
        cx.timer(
            "expire",
            Duration::from_secs(30 * 24 * 3600),
            cx.myself().expire(),
        );
    }

    pub(crate) fn expire(&self, cx: &mut Context<Self>) {
        cx.delete();
    }
}

pub(crate) fn run(args: &[String]) -> Result<(), Failure> {
    let keys = args.first().map_or("1000000", String::as_str);
    let phases = args.get(1).map_or(PHASES, String::as_str);
    if let Some(dir) = args.get(2) {
        let phase = run_phase(keys.parse()?, phases, Path::new(dir));
        return tokio::runtime::Runtime::new()?.block_on(phase);
    }
    let dir = tempfile::tempdir_in(".")?;
    println!(
        "{keys} keys\n{:10}start CPU ms  start read MB  start MB   seconds   peak MB",
        ""
    );
    for phase in phases.split(',') {
        let mut process = Command::new(std::env::current_exe()?);
        if !process
            .args(["growth", keys, phase])
            .arg(dir.path())
            .status()?
            .success()
        {
            return Err(Failure::msg(format!("the phase {phase} has failed")));
        }
    }
    Ok(())
}

/// Returns the first number in a file.
fn number_in(file: impl AsRef<Path>) -> f64 {
    let text = std::fs::read_to_string(file).unwrap_or_default();
    text.split_whitespace()
        .find_map(|word| word.parse().ok())
        .unwrap_or(0.0)
}

/// Returns the CPU time of the threads that are still running.
fn cpu_ms() -> Result<f64, Failure> {
    let threads = std::fs::read_dir("/proc/self/task")?.flatten();
    Ok(threads
        .map(|thread| number_in(thread.path().join("schedstat")) / 1e6)
        .sum())
}

fn pending(system: &System) -> f64 {
    let families = system
        .metrics()
        .read()
        .into_iter()
        .filter(|family| family.name == "app_queue_pending");
    families
        .flat_map(|family| family.samples)
        .map(|sample| sample.value)
        .sum()
}

fn config(phase: &str, dir: &Path) -> Result<AppConfig, Failure> {
    let data = dir.join("data");
    let backups = dir.join("backups");
    if phase == "rebuild" {
        for file in data.join("store").read_dir()? {
            let file = file?;
            if file.file_name().to_string_lossy().starts_with("index-") {
                std::fs::remove_file(file.path())?;
            }
        }
    }
    // These are the defaults in a container of 512 MiB.
    let config = AppConfig::from_env("growth")?
        .entity_memory_mib(128)
        .index_cache_kib(64 << 10);
    Ok(match phase {
        "restore" => config.data_dir(dir.join("restored")).restore_from(backups),
        _ => config.data_dir(data).backup_dir(backups),
    })
}

async fn run_phase(keys: u64, phase: &str, dir: &Path) -> Result<(), Failure> {
    let system = System::new("growth");
    let begun = Instant::now();
    let mut app = App::open(&system, config(phase, dir)?).await?;
    let visits = app.entities::<Visits>()?;
    let admin = app.admin();
    let tree = Supervisor::one_for_one("main").child(app.child());
    let _tree = tree.start(&system).await?;
    // Calls time out during a long restore or rebuild.
    while let Err(error) = visits.of(keys).add().await {
        if begun.elapsed() > Duration::from_secs(60 + keys / 10_000) {
            return Err(error.into());
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    // The timers are read in the background, and count as a part of the start.
    while phase == "restart" && pending(&system) < keys as f64 {
        if begun.elapsed() > Duration::from_secs(60 + keys / 10_000) {
            return Err(Failure::msg(
                "timers are missing; run the phase timers first",
            ));
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    let cpu = cpu_ms()?;
    let read = number_in("/proc/self/io") / 1e6;
    let resident = memory::resident_bytes() as f64 / 1e6;
    let (calls, stride) = match phase {
        "fill" | "timers" => (keys, 1),
        "serve" => (keys.min(CALLS), 1_000_000_007),
        "start" | "restart" | "recover" | "restore" | "rebuild" => (0, 0),
        "backup" => back_up(&system).await.map(|()| (0, 0))?,
        "purge" => admin.purge().await.map(|()| (0, 0))?,
        _ => return Err(Failure::msg(format!("the phases are {PHASES}"))),
    };
    let calls = stream::iter(0..calls).map(async |call| {
        if phase == "timers" {
            loop {
                match visits.of(call).expire_later().await {
                    Err(CallError::Ask(AskError::Shed)) => {
                        tokio::time::sleep(Duration::from_secs(1)).await
                    }
                    set => return Ok(set?),
                }
            }
        }
        let total = visits.of(call * stride % keys).add().await?;
        assert_eq!(total == 1, phase == "fill", "each key is created once");
        Ok::<_, Failure>(())
    });
    calls.buffer_unordered(CALLERS).try_collect::<()>().await?;
    let seconds = begun.elapsed().as_secs_f64();
    // The phase after `serve` recovers from a crash.
    if phase != "serve" {
        system.shutdown().await;
    }
    let peak = memory::peak_resident_bytes() as f64 / 1e6;
    println!("{phase:10}{cpu:12.0}{read:15.1}{resident:10.0}{seconds:10.1}{peak:10.0}");
    if peak > PEAK_MB_MAX {
        return Err(Failure::msg(format!("the peak exceeds {PEAK_MB_MAX} MB")));
    }
    std::process::exit(0)
}
