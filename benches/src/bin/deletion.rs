//! `deletion`: the memory, disk space and start-up time of an app whose entities were deleted.
//!
//! Each phase is a process of its own, so that the memory of one does not count for the next.

use std::path::Path;
use std::process::Command;
use std::time::Instant;

use futures_util::{StreamExt, TryStreamExt, stream};
use serde::{Deserialize, Serialize};
use treewarden::app::{App, AppConfig, Stored};
use treewarden::prelude::*;
use treewarden_bench_support::memory;

const CALLERS: usize = 1000;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "session", version = 1)]
struct Session {
    visits: u64,
}

#[treewarden::entity(name = "sessions", key = u64)]
impl Session {
    pub(crate) fn visit(&mut self) {
        self.visits += 1;
    }
}

fn size(path: &Path) -> std::io::Result<u64> {
    if path.is_dir() {
        path.read_dir()?.map(|entry| size(&entry?.path())).sum()
    } else {
        Ok(path.metadata()?.len())
    }
}

async fn run_phase(keys: u64, phase: &str, dir: &Path) -> Result<(), Failure> {
    let system = System::new("deletion");
    let begun = Instant::now();
    let mut app = App::open(&system, AppConfig::new("deletion").data_dir(dir)).await?;
    let sessions = app.entities::<Session>()?;
    let admin = app.admin();
    let tree = Supervisor::one_for_one("main").child(app.child());
    let _tree = tree.start(&system).await?;
    let started = begun.elapsed().as_secs_f64() * 1e3;
    let creates = phase.contains("create");
    let deletes = phase.contains("delete");
    let calls = stream::iter(0..keys).map(async |key| {
        if creates {
            sessions.of(key).visit().await?;
        }
        if deletes {
            sessions.delete(key).await?;
        }
        Ok::<_, Failure>(())
    });
    calls.buffer_unordered(CALLERS).try_collect::<()>().await?;
    if phase == "purge" {
        admin.purge().await?;
    }
    let memory = memory::resident_bytes() as f64 / 1e6;
    system.shutdown().await;
    let disk = size(dir)? as f64 / 1e6;
    println!("{phase:<18}{started:>10.1}{memory:>12.1}{disk:>10.3}");
    Ok(())
}

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let keys = args.first().map_or(Ok(1_000_000), |keys| keys.parse());
    let keys: u64 = keys.map_err(|_| Failure::msg("usage: deletion [KEYS]"))?;
    if let [_, phase, dir] = &args[..] {
        return run_phase(keys, phase, dir.as_ref()).await;
    }
    let program = std::env::current_exe()?;
    let dir = tempfile::TempDir::with_prefix_in("deletion-", program.with_file_name(""))?;
    println!("phase              start, ms  memory, MB  disk, MB");
    for phase in ["empty", "create", "delete", "create and delete", "purge"] {
        for phase in [phase, "  then restart"] {
            let mut command = Command::new(&program);
            command.args([&keys.to_string(), phase]).arg(dir.path());
            if !command.status()?.success() {
                return Err(Failure::msg(format!("the phase {phase:?} has failed")));
            }
        }
    }
    Ok(())
}
