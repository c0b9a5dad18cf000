//! Processes of a counting service, and a load balancer with clients. A process is a copy of the
//! running test, which calls [`serve_if_replica`] first.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::net::TcpListener;
use std::process::{Child, Command, ExitCode};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, RwLock};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use axum::extract::Path;
use axum::routing::get;
use serde::{Deserialize, Serialize};
use treewarden::app::{App, Stored};
use treewarden_test_support::{
    TempDir, built, free_port, http, temp_dir, this_test, until_blocking,
};

pub(super) const KEYS: u64 = 32;
const CLIENTS: u64 = 4;
const MARK: &str = "TEST_IS_REPLICA";

#[derive(Default, Clone, Serialize, Deserialize, Stored)]
#[stored(name = "tally", version = 1)]
struct Tally(u64);

#[treewarden::entity(name = "tallies", key = u64)]
impl Tally {
    pub fn add(&mut self, amount: u64) -> u64 {
        self.0 += amount;
        self.0
    }
}

/// Returns whether this is a copy of the test that a [`Process`] has started.
pub(super) fn is_replica() -> bool {
    std::env::var_os(MARK).is_some()
}

pub(super) fn serve_if_replica() {
    if !is_replica() {
        return;
    }
    let serving = App::run("shop", async |app| {
        let tallies = app.entities::<Tally>()?;
        let sharding = app.sharding().cloned();
        let counted = tallies.clone();
        let add_and_count = async move |Path(key): Path<u64>| {
            counted.of(key).add(1).await.unwrap();
            super::allocations::so_far()
        };
        let add = async move |Path((key, amount)): Path<(u64, u64)>| {
            let added = tallies.of(key).add(amount).await;
            added.map_or_else(|error| error.to_string(), |total| total.to_string())
        };
        let owners = async move || {
            let ranges = sharding.unwrap().report().ranges.into_iter();
            ranges
                .map(|range| range.owner.unwrap_or_default())
                .collect::<Vec<_>>()
                .join(" ")
        };
        Ok(axum::Router::new()
            .route("/add/{key}/{amount}", get(add))
            .route("/allocations/{key}", get(add_and_count))
            .route("/owners", get(owners)))
    });
    let code = tokio::runtime::Runtime::new().unwrap().block_on(serving);
    std::process::exit(i32::from(code != ExitCode::SUCCESS));
}

pub(super) fn body(port: u16, path: &str) -> String {
    let response = http::request(("127.0.0.1", port), &format!("GET {path}"));
    let response = response.unwrap_or_else(|error| error.to_string());
    response.rsplit("\r\n\r\n").next().unwrap().into()
}

/// Dropping it kills the process.
pub(super) struct Process {
    child: Child,
    pub(super) http: u16,
    operate: u16,
    pub(super) dir: TempDir,
}

impl Process {
    pub(super) fn replica(url: &str) -> Self {
        Self::start(&[("DATABASE_URL", url), ("CLUSTER", "postgres")])
    }

    pub(super) fn start(settings: &[(&str, &str)]) -> Self {
        // The dashboard takes the port after that of the probes.
        let is_followed_by_free = |port: &u16| TcpListener::bind(("127.0.0.1", port + 1)).is_ok();
        let operate = std::iter::repeat_with(free_port)
            .find(is_followed_by_free)
            .unwrap();
        let dir = temp_dir();
        let http = free_port();
        let log = File::create(dir.path().join("log")).unwrap();
        let child = this_test()
            .current_dir(dir.path())
            .env(MARK, "1")
            .env("TREEWARDEN__LISTEN", format!("127.0.0.1:{http}"))
            .env("TREEWARDEN__OPERATE", format!("127.0.0.1:{operate}"))
            // Unoptimized processes on a busy machine would exceed the defaults.
            .env("TREEWARDEN__SESSION", "6s")
            .env("TREEWARDEN__CALL_TIMEOUT", "110s")
            .envs(
                settings
                    .iter()
                    .map(|(name, value)| (format!("TREEWARDEN__{name}"), value)),
            )
            .stdout(log.try_clone().unwrap())
            .stderr(log)
            .spawn()
            .unwrap();
        Self {
            child,
            http,
            operate,
            dir,
        }
    }

    pub(super) fn is_ready(&mut self) -> bool {
        assert_eq!(self.child.try_wait().unwrap(), None, "a process has exited");
        thread::sleep(Duration::from_millis(100));
        let response = http::request(("127.0.0.1", self.operate), "GET /readyz");
        response.is_ok_and(|response| http::status(&response) == Some(200))
    }

    pub(super) fn ready(mut self) -> Self {
        until_blocking("the process is ready", || self.is_ready());
        self
    }

    /// Returns the output of `treewarden` for this process.
    pub(super) fn cli(&self, arguments: &[&str]) -> String {
        let mut command = Command::new(built("treewarden"));
        command
            .args(arguments)
            .arg(format!("127.0.0.1:{}", self.operate + 1));
        let output = command.output().unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    }

    pub(super) fn log(&self) -> String {
        fs::read_to_string(self.dir.path().join("log")).unwrap()
    }

    /// Waits until the process has failed, and returns its log.
    pub(super) fn refusal(mut self) -> String {
        assert!(!self.exits_successfully());
        self.log()
    }

    pub(super) fn stop(mut self) {
        let kill = format!("kill {}", self.child.id());
        assert!(
            Command::new("sh")
                .args(["-c", &kill])
                .status()
                .unwrap()
                .success()
        );
        assert!(self.exits_successfully());
    }

    fn exits_successfully(&mut self) -> bool {
        until_blocking("the process exits", || {
            self.child.try_wait().unwrap().is_some()
        });
        self.child.wait().unwrap().success()
    }

    /// Adds to each key, and returns the sum of their totals.
    pub(super) fn add_to_all(&self, amount: u64) -> u64 {
        let totals = (0..KEYS).map(|key| body(self.http, &format!("/add/{key}/{amount}")));
        totals
            .map(|total| total.parse::<u64>().expect(&total))
            .sum()
    }

    /// Returns the owner of each range.
    pub(super) fn owners(&self) -> Vec<String> {
        body(self.http, "/owners")
            .split_whitespace()
            .map(Into::into)
            .collect()
    }

    pub(super) fn until_owners(&self, count: usize) {
        until_blocking("all replicas own ranges", || {
            thread::sleep(Duration::from_millis(100));
            self.owners().into_iter().collect::<BTreeSet<_>>().len() == count
        });
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        if thread::panicking() {
            eprintln!(
                "the log of the process with port {}:\n{}",
                self.http,
                self.log()
            );
        }
    }
}

/// Clients that never retry, and panic if a request fails.
pub(super) struct Load(Arc<Balancer>, Vec<JoinHandle<()>>);

#[derive(Default)]
struct Balancer {
    ports: RwLock<Vec<u16>>,
    sent: AtomicU64,
    is_done: AtomicBool,
}

impl Load {
    pub(super) fn start(processes: &[Process]) -> Self {
        let mut load = Self(Arc::default(), Vec::new());
        load.route_to(processes);
        for _ in 0..CLIENTS {
            let balancer = load.0.clone();
            load.1.push(thread::spawn(move || {
                while !balancer.is_done.load(Relaxed) {
                    thread::sleep(Duration::from_millis(100));
                    let ports = balancer.ports.read().unwrap();
                    let number = balancer.sent.fetch_add(1, Relaxed);
                    let total = body(
                        ports[number as usize % ports.len()],
                        &format!("/add/{}/1", number % KEYS),
                    );
                    total.parse::<u64>().expect(&total);
                }
            }));
        }
        load
    }

    /// Waits for the running requests, and sends the later ones to these processes.
    pub(super) fn route_to(&self, processes: &[Process]) {
        *self.0.ports.write().unwrap() = processes.iter().map(|process| process.http).collect();
    }

    /// Returns the number of requests, all of which have succeeded.
    pub(super) fn finish(self) -> u64 {
        self.0.is_done.store(true, Relaxed);
        for client in self.1 {
            client.join().expect("a request has failed");
        }
        self.0.sent.load(Relaxed)
    }
}
