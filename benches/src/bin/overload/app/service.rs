//! The service under load, with the default settings, and its processes.

use std::fs::{self, File};
use std::hint::black_box;
use std::io::Write;
use std::process::{Child, Command, ExitCode};
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant};

use axum::extract::Path;
use axum::{Router, routing::post};
use serde::{Deserialize, Serialize};
use tempfile::{NamedTempFile, TempDir};
use treewarden::app::{App, IdempotencyKey, Stored};
use treewarden::cluster::node::Key;
use treewarden::prelude::{AskError, Failure};

use super::client::{Client, Status};

const START_TIMEOUT: Duration = Duration::from_secs(120);

/// A handler does a fixed amount of work. If it ran until a deadline, it would need less processor
/// time when more threads compete, and the service would have no fixed capacity.
static ROUNDS_PER_MILLISECOND: LazyLock<u64> = LazyLock::new(|| {
    const ROUNDS: u64 = 10_000;
    let rates = (0..200).map(|_| {
        let begun = Instant::now();
        spin(ROUNDS);
        ROUNDS as f64 / begun.elapsed().as_secs_f64() / 1000.0
    });
    rates.fold(0.0, f64::max) as u64
});

#[inline(never)]
fn spin(rounds: u64) {
    let step = |value: u64, _| (value ^ (value >> 29)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    black_box((0..rounds).fold(black_box(1), step));
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "worker", version = 1)]
struct Worker(u64);

#[treewarden::entity(name = "workers", key = u64)]
impl Worker {
    pub(crate) async fn wait(&mut self, millis: u64) {
        tokio::time::sleep(Duration::from_millis(millis)).await;
        self.0 += 1;
    }

    pub(crate) fn compute(&mut self, millis: u64) {
        spin(millis * *ROUNDS_PER_MILLISECOND);
        self.0 += 1;
    }
}

pub(super) async fn serve() -> ExitCode {
    App::run("overload", async |app| {
        let workers = app.entities::<Worker>()?;
        let sharding = app.sharding().cloned();
        let work = async move |Path((work, key, millis)): Path<(String, u64, u64)>,
                               id: IdempotencyKey| {
            let call = match &*work {
                "wait" => workers.of(key).wait(millis),
                _ => workers.of(key).compute(millis),
            };
            call.idempotency_key(id).await
        };
        let settled = async move || {
            let is_settled = sharding.is_none_or(|sharding| {
                let owners = sharding.report().nodes.into_values();
                owners
                    .filter(|owner| owner.ranges > 64 && owner.arriving == 0)
                    .count()
                    == 3
            });
            is_settled.then_some(()).ok_or(AskError::Refused)
        };
        Ok(Router::new()
            .route("/{work}/{key}/{millis}", post(work))
            .route("/settled", post(settled)))
    })
    .await
}

/// Dropping it kills the processes.
pub(super) struct Service {
    pub(super) client: Arc<Client>,
    processes: Vec<Child>,
    dir: TempDir,
}

impl Service {
    pub(super) async fn start(nodes: u16, port: u16) -> Result<Self, Failure> {
        let mut service = Self {
            client: Arc::new(Client::new(port..port + nodes)),
            processes: Vec::new(),
            dir: tempfile::tempdir()?,
        };
        let dir = service.dir.path();
        let address = |offset| format!("127.0.0.1:{}", port + offset);
        // A temporary file is readable only by its owner.
        let mut key = NamedTempFile::new_in(dir)?;
        key.write_all(Key::generate()?.to_hex().as_bytes())?;
        key.persist(dir.join("key"))?;
        let log = File::options()
            .create(true)
            .append(true)
            .open(dir.join("log"))?;
        for node in 0..nodes {
            let mut command = Command::new(std::env::current_exe()?);
            command
                .args(["app", "--serve"])
                .env_clear()
                .env("TREEWARDEN__DATA_DIR", dir.join(node.to_string()))
                .env("TREEWARDEN__LISTEN", address(node))
                .env("TREEWARDEN__OPERATE", address(10 + 2 * node))
                .stdout(log.try_clone()?)
                .stderr(log.try_clone()?);
            if nodes > 1 {
                let seeds = (0..nodes).filter(|other| *other != node);
                let seeds: Vec<_> = seeds.map(|other| address(20 + other)).collect();
                let own = address(20 + node);
                let file = dir.join(format!("{node}.toml"));
                let settings = format!(
                    "cluster = 'bench'\nnode = 'n{node}'\nlisten = {own:?}\nseeds = {seeds:?}\n\
                     key_file = 'key'\nplaintext_links_on_loopback = true\n\
                     [consensus]\nvoters = ['n0', 'n1', 'n2']\n"
                );
                fs::write(&file, settings)?;
                command.env("TREEWARDEN__NODE_FILE", file);
            }
            service.processes.push(command.spawn()?);
        }
        let begun = Instant::now();
        // The writes wait until the stores are open.
        let writes = (0..300).map(|key| format!("/wait/{key}/0"));
        for path in std::iter::once("/settled".into()).chain(writes) {
            while service.client.post(&path, false).await != Status::Ok {
                if begun.elapsed() > START_TIMEOUT {
                    return Err(Failure::msg(format!(
                        "the service has not started:\n{}",
                        service.log()?
                    )));
                }
                tokio::time::sleep(Duration::from_millis(200)).await;
            }
        }
        Ok(service)
    }

    fn log(&self) -> std::io::Result<String> {
        fs::read_to_string(self.dir.path().join("log"))
    }

    /// Returns the number of sessions that have started. Each expired one is followed by another.
    pub(super) fn sessions(&self) -> Result<usize, Failure> {
        match self.log()?.matches("this node has a session").count() {
            0 if self.processes.len() > 1 => Err(Failure::msg("the log reports no session")),
            sessions => Ok(sessions),
        }
    }
}

impl Drop for Service {
    fn drop(&mut self) {
        for process in &mut self.processes {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}
