//! The processes of the cluster, its clients and their history.
//!
//! The driver has one thread. Every wait goes through [`Driver::wait`], which keeps the clients
//! running and records their replies.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use serde::de::DeserializeOwned;
use treewarden_base::random::Random;
use treewarden_test_support::postgres::Server;

use super::checker::{Operation, check};
use super::deployment::Deployment;
use super::effects::KeyedAppend;
use super::protocol::{ALONE, Call, Key, Outcome, Request, SLOWDOWN, has_idempotency_key};
use super::wire::Wire;
use crate::nodes::{Cluster, Hosts, Said, node_name};

/// The time limit for anything that must happen. It is generous, because the machine may be busy.
pub(super) const LIMIT: Duration = Duration::from_secs(180);
/// The number of nodes that a cluster can grow to.
pub(super) const NODES_MAX: usize = 7;

/// The bounds of the mean time between two calls of the background clients. The clients back off
/// while calls are slow, so that they do not overload the cluster on a busy machine.
const CALL_INTERVAL: (Duration, Duration) = (Duration::from_millis(25), Duration::from_millis(600));
const SLOW_CALL: Duration = Duration::from_millis(400);
/// The timeouts of those calls. The short ones expire at every stage of a call.
const TIMEOUTS_MS: [u64; 6] = [5, 50, 500, 2_000, 5_000, 12_000];
/// The limit of their unanswered calls per node.
const PENDING_MAX: usize = 8;
/// The timeout of a call that is retried until it succeeds.
const RETRIED_TIMEOUT: Duration = Duration::from_secs(10);
const RETRY_PAUSE: Duration = Duration::from_millis(400);

/// The type of call that [`Driver::access`] makes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// A read.
    Read,
    /// A write with this many bytes of padding.
    Write(usize),
}

/// What the driver knows about a node.
#[derive(Debug, Default)]
struct Member {
    program: String,
    has_started: bool,
    is_leaving: bool,
    pending: BTreeSet<usize>,
    /// The latest request that is not a call, and its reply.
    inquiry: (String, Option<String>),
}

/// A cluster under test.
pub struct Driver {
    pub(super) cluster: Cluster,
    pub(super) deployment: Deployment,
    /// It comes before the database, so that its clients are dropped first.
    pub(super) wire: Option<Wire>,
    pub(crate) database: Option<Server>,
    /// The subcommand of the node program.
    pub(crate) subcommand: &'static str,
    /// The environment variables of the nodes, as `NAME=VALUE`.
    variables: Vec<String>,
    members: Vec<Member>,
    /// The source of the faults' choices.
    pub(super) random: Random,
    /// The only node whose disk fails. Undetected damage then never adds up to a majority.
    pub(super) bad_disk: usize,
    /// The node program of the current version.
    pub(super) program: String,
    /// The node program that the cluster started with.
    pub(super) first_program: String,
    slowdown: u32,
    clients: Random,
    next_call: Option<Instant>,
    call_interval: Duration,
    started: Instant,
    history: Vec<Operation>,
    /// The positions of the calls that can be repeated with their idempotency keys.
    repeatable: Vec<usize>,
    /// The newest known value of each register.
    latest: BTreeMap<Key, u64>,
    last_value: u64,
}

impl Driver {
    /// Prepares `nodes` nodes that run `program`, or one if the deployment is a single process.
    ///
    /// # Errors
    ///
    /// Fails if the certificates cannot be written, or if PostgreSQL is needed and not installed.
    pub fn new(deployment: Deployment, program: &str, nodes: usize, seed: u64) -> io::Result<Self> {
        let hosts = Hosts::Loopback { nodes: NODES_MAX };
        let mut random = Random::new(seed);
        let mut driver = Self {
            cluster: Cluster::new(hosts, Vec::new(), "blackbox")?.with_log_files(),
            deployment,
            wire: None,
            database: None,
            subcommand: deployment.subcommand(),
            variables: Vec::new(),
            members: Vec::new(),
            bad_disk: random.below(3),
            program: program.to_owned(),
            first_program: program.to_owned(),
            slowdown: 1,
            clients: Random::new(random.next_u64()),
            random,
            next_call: None,
            call_interval: CALL_INTERVAL.0,
            started: Instant::now(),
            history: Vec::new(),
            repeatable: Vec::new(),
            latest: BTreeMap::new(),
            last_value: 0,
        };
        driver.add_member();
        if deployment.is_cluster() {
            (1..nodes).for_each(|_| _ = driver.add_member());
        } else {
            driver.variables.push(format!("{ALONE}=1"));
        }
        if deployment.has_database() {
            let server = Server::start().ok_or_else(|| io::Error::other("install PostgreSQL"))?;
            driver.configure("DATABASE_URL", server.trusted_url_at(server.port));
            driver.database = Some(server);
        }
        if deployment == Deployment::Replicas {
            driver.configure("CLUSTER", "postgres");
        }
        Ok(driver)
    }

    /// Changes a setting of an app, for the nodes that start from now on.
    pub fn configure(&mut self, setting: &str, value: impl std::fmt::Display) {
        self.variables
            .push(format!("TREEWARDEN__{setting}={value}"));
    }

    /// Makes the nodes start with the program of an earlier release.
    pub fn start_with(&mut self, previous: &str) {
        previous.clone_into(&mut self.first_program);
        for node in self.nodes() {
            self.set_program(node, previous.to_owned());
        }
    }

    /// Multiplies the heartbeat, election and session times of nodes that start from now on.
    pub fn set_slowdown(&mut self, factor: u32) {
        self.slowdown = factor;
    }

    /// Returns the keys that the background clients use.
    pub fn hot_keys() -> Vec<Key> {
        let lists = (0..12).map(Key::List);
        let registers = (0..4).map(Key::Register);
        lists
            .chain(registers)
            .chain((0..2).map(Key::Entry))
            .collect()
    }

    /// Returns all keys. The cold ones are written only at the start, so that after a checkpoint
    /// their data is in the replicas' files and no longer in a Raft log.
    pub fn all_keys() -> Vec<Key> {
        let cold = (100..108).map(Key::List).chain([Key::Register(100)]);
        Self::hot_keys().into_iter().chain(cold).collect()
    }

    /// Returns the nodes of the cluster, whether they run or not.
    pub fn nodes(&self) -> Vec<usize> {
        (0..self.members.len()).collect()
    }

    /// Returns the directory of the logs and the data. Each node has a subdirectory.
    pub fn dir(&self) -> PathBuf {
        self.cluster.dir()
    }

    pub(crate) fn log_of(&self, node: usize) -> io::Result<String> {
        std::fs::read_to_string(self.cluster.log_file(node))
    }

    /// Returns the calls so far.
    pub fn history(&self) -> &[Operation] {
        &self.history
    }

    /// Returns the acknowledged appends that an app has made with idempotency keys.
    pub fn keyed_appends(&self) -> Vec<KeyedAppend> {
        let operations = self.repeatable.iter().map(|id| &self.history[*id]);
        let appends =
            operations.filter_map(|operation| match (operation.call, &operation.outcome) {
                (Call::Append(value), Outcome::Appended(_)) => {
                    Some((operation.key, value, operation.outcome.clone()))
                }
                _ => None,
            });
        appends.collect()
    }

    /// Prints a line with the time of the history's clock.
    pub fn note(&self, text: &str) {
        println!("{:7.1}s {text}", self.started.elapsed().as_secs_f64());
    }

    pub(super) fn add_member(&mut self) -> usize {
        self.members.push(Member {
            program: self.program.clone(),
            ..Member::default()
        });
        self.members.len() - 1
    }

    pub(super) fn program_of(&self, node: usize) -> &str {
        &self.members[node].program
    }

    pub(super) fn set_program(&mut self, node: usize, program: String) {
        self.members[node].program = program;
    }

    pub(super) fn is_running(&self, node: usize) -> bool {
        self.cluster.pid(node).is_some()
    }

    /// Starts the processes of these nodes.
    ///
    /// # Errors
    ///
    /// Fails if a program cannot be started.
    pub fn start(&mut self, nodes: &[usize]) -> io::Result<()> {
        for &node in nodes {
            let program = self.members[node].program.clone();
            let slowdown = format!("{SLOWDOWN}={}", self.slowdown);
            let mut command = vec!["env".into(), slowdown];
            command.extend(self.variables.iter().cloned());
            command.extend(self.wire_variables(node));
            command.extend(self.fault_variables(node));
            command.extend([program.clone(), self.subcommand.into()]);
            self.cluster.set_command(command);
            self.cluster
                .start(node)
                .map_err(|error| io::Error::other(format!("failed to start {program}: {error}")))?;
            self.members[node] = Member {
                program,
                ..Member::default()
            };
        }
        Ok(())
    }

    /// Sends SIGKILL to those of the nodes that run.
    ///
    /// # Errors
    ///
    /// Fails if the signal cannot be sent.
    pub fn kill(&mut self, nodes: &[usize]) -> io::Result<()> {
        for &node in nodes {
            if self.is_running(node) {
                self.cluster.kill(node)?;
            }
        }
        Ok(())
    }

    /// Shuts the nodes down gracefully, all at once.
    pub(super) fn stop(&mut self, nodes: &[usize]) -> io::Result<()> {
        for &node in nodes {
            self.members[node].is_leaving = true;
            self.send(node, &Request::Leave);
        }
        let have_exited = |driver: &Self| !nodes.iter().any(|node| driver.is_running(*node));
        if self.wait(LIMIT, have_exited)? {
            Ok(())
        } else {
            Err(io::Error::other(format!(
                "the nodes {nodes:?} did not shut down within {LIMIT:?}"
            )))
        }
    }

    /// Starts or stops the background clients.
    pub fn set_load(&mut self, is_on: bool) {
        self.next_call = is_on.then(Instant::now);
    }

    /// Runs the clients until the condition holds, and returns whether it did within the limit.
    pub(super) fn wait(
        &mut self,
        limit: Duration,
        condition: impl Fn(&Self) -> bool,
    ) -> io::Result<bool> {
        let deadline = Instant::now() + limit;
        loop {
            self.step()?;
            if condition(self) {
                return Ok(true);
            }
            if Instant::now() >= deadline {
                return Ok(false);
            }
        }
    }

    /// Runs the clients for this long.
    pub(super) fn run_for(&mut self, time: Duration) -> io::Result<()> {
        self.wait(time, |_| false).map(drop)
    }

    fn step(&mut self) -> io::Result<()> {
        self.cluster
            .watch_until(CALL_INTERVAL.0 / 2, |log| !log.is_empty());
        for record in self.cluster.take_log() {
            match record.said {
                Said::Started { .. } => self.members[record.node].has_started = true,
                Said::Answer { order, answer } => {
                    self.record(record.node, &order, answer.map_err(io::Error::other)?)?;
                }
                _ => {}
            }
        }
        for node in self.nodes() {
            self.check_exit(node)?;
        }
        if self.next_call.is_some_and(|at| at <= Instant::now()) {
            self.background_call();
        }
        Ok(())
    }

    fn record(&mut self, node: usize, order: &str, reply: String) -> io::Result<()> {
        let Request::Call { id, key, call, .. } = serde_json::from_str(order)? else {
            let inquiry = &mut self.members[node].inquiry;
            if inquiry.0 == order {
                inquiry.1 = Some(reply);
            }
            return Ok(());
        };
        let outcome = serde_json::from_str(&reply)?;
        if let (_, &Outcome::Value(value)) | (Call::Swap { to: value, .. }, Outcome::Swapped) =
            (call, &outcome)
        {
            self.latest.insert(key, value);
        }
        self.members[node].pending.remove(&id);
        let now_us = self.now_us();
        let interval = match outcome {
            _ if Duration::from_micros(now_us - self.history[id].invoked_us) > SLOW_CALL => {
                self.call_interval.mul_f64(1.5)
            }
            Outcome::Rejected(_) | Outcome::Unknown(_) => self.call_interval,
            _ => self.call_interval.mul_f64(0.85),
        };
        self.call_interval = interval.clamp(CALL_INTERVAL.0, CALL_INTERVAL.1);
        self.history[id].outcome = outcome;
        self.history[id].completed_us = Some(now_us);
        Ok(())
    }

    /// Fails if the node has exited without a good reason.
    fn check_exit(&mut self, node: usize) -> io::Result<()> {
        let Some(status) = self.cluster.reap(node) else {
            return Ok(());
        };
        if self.members[node].is_leaving && status.success() {
            return Ok(());
        }
        let log = std::fs::read_to_string(self.cluster.log_file(node))?;
        let mut lines = log.lines();
        let reason = lines.rfind(|line| line.starts_with("node failed:"));
        let reason = reason.unwrap_or("see its log");
        let text = format!("{} exited ({status}): {reason}", node_name(node));
        // The system can lend the port of a stopped node to an outgoing connection.
        if !self.members[node].has_started && reason.contains("InUse") {
            return self.start(&[node]);
        }
        Err(io::Error::other(text))
    }

    fn background_call(&mut self) {
        let pause = self.clients.duration_below(2 * self.call_interval);
        self.next_call = Some(Instant::now() + pause);
        let keys = Self::hot_keys();
        let key = keys[self.clients.below(keys.len())];
        let node = self.clients.below(self.members.len());
        let access = [Access::Read, Access::Write(0)][self.clients.below(2)];
        let timeout = Duration::from_millis(TIMEOUTS_MS[self.clients.below(TIMEOUTS_MS.len())]);
        if self.is_running(node) && self.members[node].pending.len() < PENDING_MAX {
            self.invoke(node, key, access, timeout);
        }
    }

    /// Sends a call, and returns its position in the history.
    pub(super) fn invoke(
        &mut self,
        node: usize,
        key: Key,
        access: Access,
        timeout: Duration,
    ) -> usize {
        self.last_value += 1;
        let (call, padding) = match (access, key) {
            (Access::Read, _) => (Call::Read, 0),
            (Access::Write(padding), Key::List(_)) => (Call::Append(self.last_value), padding),
            (Access::Write(padding), _) => {
                let from = self.latest.get(&key).copied().unwrap_or(0);
                let to = self.last_value;
                (Call::Swap { from, to }, padding)
            }
        };
        let id = self.history.len();
        if padding == 0 && has_idempotency_key(self.last_value) {
            self.repeatable.push(id);
        }
        self.history.push(Operation {
            key,
            node,
            call,
            outcome: Outcome::Unknown("no reply".into()),
            invoked_us: self.now_us(),
            completed_us: None,
        });
        self.members[node].pending.insert(id);
        let request = Request::Call {
            id,
            key,
            call,
            timeout_ms: timeout.as_millis() as u64,
            padding,
        };
        self.send(node, &request);
        id
    }

    /// Makes later writes use values above `value`, for a cluster that starts with existing data.
    pub fn skip_values_to(&mut self, value: u64) {
        self.last_value = self.last_value.max(value);
    }

    fn send(&mut self, node: usize, request: &Request) -> String {
        let order = serde_json::to_string(request).expect("a request can be written as JSON");
        // If the process is gone, the request gets no reply and `check_exit` reports the exit.
        let _ = self.cluster.order(node, &order);
        order
    }

    /// Makes the outcomes unknown that a rollback of the database can have invalidated: those of the
    /// writes between the two times, and those of all reads since the first. An active entity serves
    /// reads from memory until its node notices the rollback.
    pub(super) fn excuse_rollback(&mut self, from_us: u64, to_us: u64) {
        for call in &mut self.history {
            let is_lost = call.is_acknowledged_write() && call.invoked_us < to_us;
            if call.completed_us >= Some(from_us) && (is_lost || call.is_read()) {
                call.outcome = Outcome::Unknown("the database was rolled back".into());
            }
        }
    }

    pub(super) fn now_us(&self) -> u64 {
        self.started.elapsed().as_micros() as u64
    }

    /// Sends a request that is not part of the history. Returns `None` if the node does not run or
    /// does not reply.
    pub(crate) fn inquire<T: DeserializeOwned>(
        &mut self,
        node: usize,
        request: &Request,
    ) -> io::Result<Option<T>> {
        self.members[node].inquiry = (self.send(node, request), None);
        self.wait(LIMIT / 6, |driver| {
            driver.members[node].inquiry.1.is_some() || !driver.is_running(node)
        })?;
        let reply = self.members[node].inquiry.1.take();
        Ok(reply
            .map(|reply| serde_json::from_str(&reply))
            .transpose()?)
    }

    /// Accesses each key through one of the nodes until the call succeeds. Returns the last call
    /// for each key that did not succeed within the limit.
    pub(super) fn try_access(
        &mut self,
        nodes: &[usize],
        keys: &[Key],
        access: Access,
        limit: Duration,
    ) -> io::Result<Vec<usize>> {
        let deadline = Instant::now() + limit;
        let invoke = |driver: &mut Self, key| {
            let node = nodes[driver.clients.below(nodes.len())];
            driver.invoke(node, key, access, RETRIED_TIMEOUT)
        };
        let mut open: Vec<usize> = keys.iter().map(|key| invoke(self, *key)).collect();
        loop {
            self.step()?;
            open.retain(|id| match access {
                Access::Read => !self.history[*id].is_read(),
                Access::Write(_) => !self.history[*id].is_acknowledged_write(),
            });
            if open.is_empty() || Instant::now() >= deadline {
                return Ok(open);
            }
            for id in &mut open {
                let call = &self.history[*id];
                let retry_us = match call.completed_us {
                    // A failed comparison has returned the current value.
                    Some(_) if call.is_read() => 0,
                    Some(us) => us + RETRY_PAUSE.as_micros() as u64,
                    None => call.invoked_us + 2 * RETRIED_TIMEOUT.as_micros() as u64,
                };
                if self.now_us() >= retry_us {
                    let key = call.key;
                    *id = invoke(self, key);
                }
            }
        }
    }

    /// Accesses each key through one of the nodes, with retries.
    ///
    /// # Errors
    ///
    /// Fails if a key stays unavailable or a node exits.
    pub fn access(&mut self, nodes: &[usize], keys: &[Key], access: Access) -> io::Result<()> {
        let failed = self.try_access(nodes, keys, access, LIMIT)?;
        if failed.is_empty() {
            return Ok(());
        }
        let mut text = format!("{} keys were unavailable for {LIMIT:?}", failed.len());
        for id in failed.iter().take(4) {
            let key = self.history[*id].key;
            let mut calls = self.history.iter();
            let answered = calls.rfind(|call| call.key == key && call.completed_us.is_some());
            text += &format!("\n  {}", answered.unwrap_or(&self.history[*id]));
        }
        Err(io::Error::other(text))
    }

    /// Returns the violations so far: anomalies of the history, and panics of nodes.
    ///
    /// # Errors
    ///
    /// Fails if a log cannot be read.
    pub fn violations(&self) -> io::Result<Vec<String>> {
        let mut anomalies = check(&self.history);
        anomalies.sort_by_key(|anomaly| anomaly.kind);
        let mut found: Vec<String> = anomalies.iter().map(ToString::to_string).collect();
        for node in self.nodes() {
            let log = std::fs::read_to_string(self.cluster.log_file(node))?;
            let panics = log.lines().filter(|line| line.contains("panicked at"));
            found.extend(panics.map(|line| format!("{} panicked: {line}", node_name(node))));
        }
        Ok(found)
    }

    /// Writes the history to `history.jsonl`, and keeps the [directory](Self::dir) after the run.
    ///
    /// # Errors
    ///
    /// Fails if the file cannot be written.
    pub fn keep_evidence(&mut self) -> io::Result<()> {
        self.cluster.keep_dir();
        let file = std::fs::File::create(self.dir().join("history.jsonl"))?;
        let mut file = io::BufWriter::new(file);
        for operation in &self.history {
            serde_json::to_writer(&mut file, operation)?;
            writeln!(file)?;
        }
        file.flush()
    }
}
