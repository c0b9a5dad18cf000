//! [`Cluster`] starts, controls and observes the processes of a cluster.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::PathBuf;
use std::process::{Child, ChildStdin, Command, ExitStatus, Stdio};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use treewarden_certs as certs;
use treewarden_test_support::TempDir;

use super::input::NodeSettings;
use super::said::{Line, Said, now_us};
use crate::netns::Lab;

/// The hosts that the nodes run on.
#[derive(Debug)]
pub enum Hosts {
    /// Each has a loopback address of its own. Links cannot be cut.
    Loopback {
        /// The number of nodes.
        nodes: usize,
    },
    /// Each has a network namespace of its own.
    Netns(Lab),
}

impl Hosts {
    /// Returns the number of nodes.
    pub fn nodes(&self) -> usize {
        match self {
            Self::Loopback { nodes } => *nodes,
            Self::Netns(lab) => lab.nodes(),
        }
    }

    /// The namespaces, if there are any.
    pub fn lab(&self) -> Option<&Lab> {
        match self {
            Self::Loopback { .. } => None,
            Self::Netns(lab) => Some(lab),
        }
    }

    fn ip(&self, node: usize) -> Ipv4Addr {
        match self {
            Self::Loopback { .. } => Ipv4Addr::new(127, 77, 0, node as u8 + 1),
            Self::Netns(lab) => lab.addr(node),
        }
    }
}

/// A line of a node's output.
#[derive(Clone, Debug)]
pub struct Record {
    /// The index of the node.
    pub node: usize,
    /// The number of the node's process, starting at 0.
    pub process: usize,
    /// The wall-clock time in microseconds.
    pub at_us: u64,
    /// The reported event.
    pub said: Said,
}

struct Process {
    child: Child,
    input: Option<ChildStdin>,
}

/// Node processes and their output. Dropping the cluster kills the processes.
pub struct Cluster {
    hosts: Hosts,
    port: u16,
    command: Vec<String>,
    dir: TempDir,
    parcels_per_s: u32,
    has_log_files: bool,
    processes: Vec<Option<Process>>,
    started: Vec<usize>,
    sender: mpsc::Sender<Record>,
    inbox: mpsc::Receiver<Record>,
    log: Vec<Record>,
}

impl Cluster {
    /// Creates a cluster without starting a node. `command` is the node program with its first
    /// arguments, to which the [settings](NodeSettings) are appended. `name` must be unique among
    /// the clusters of this process.
    ///
    /// # Errors
    ///
    /// Fails if the certificates cannot be created or no port is free.
    pub fn new(hosts: Hosts, command: Vec<String>, name: &str) -> io::Result<Self> {
        let nodes = hosts.nodes();
        let dir = TempDir::with_prefix(format!("treewarden-{name}-"))?;
        certs::write(&certs::Plan {
            dir: dir.path().to_owned(),
            cluster: Some("lab".into()),
            nodes: (0..nodes).map(node_name).collect(),
            days: 1,
        })
        .map_err(io::Error::other)?;
        let port = match &hosts {
            Hosts::Netns(_) => 7946,
            // The port is free on the first address, and no other program uses the other addresses.
            Hosts::Loopback { .. } => TcpListener::bind((hosts.ip(0), 0))?.local_addr()?.port(),
        };
        let (sender, inbox) = mpsc::channel();
        Ok(Self {
            port,
            command,
            dir,
            parcels_per_s: 0,
            has_log_files: false,
            processes: (0..nodes).map(|_| None).collect(),
            started: vec![0; nodes],
            hosts,
            sender,
            inbox,
            log: Vec::new(),
        })
    }

    /// Sets how many parcels of each kind a node sends to each peer per second. This applies to
    /// nodes that start from now on.
    pub fn with_traffic(mut self, parcels_per_s: u32) -> Self {
        self.parcels_per_s = parcels_per_s;
        self
    }

    /// Appends the standard error of each node to its [log file](Self::log_file).
    pub fn with_log_files(mut self) -> Self {
        self.has_log_files = true;
        self
    }

    /// Returns the path of a node's log file.
    pub fn log_file(&self, node: usize) -> PathBuf {
        self.dir.path().join(format!("{}.log", node_name(node)))
    }

    /// Sets the command for the processes that are started from now on.
    pub fn set_command(&mut self, command: Vec<String>) {
        self.command = command;
    }

    /// Keeps the [directory](Self::dir) when the cluster is dropped.
    pub fn keep_dir(&mut self) {
        self.dir.disable_cleanup(true);
    }

    /// Removes and returns the records of the [log](Self::log).
    pub fn take_log(&mut self) -> Vec<Record> {
        std::mem::take(&mut self.log)
    }

    /// Returns the hosts of the nodes.
    pub fn hosts(&self) -> &Hosts {
        &self.hosts
    }

    /// Returns the output [collected](Self::watch_until) so far.
    pub fn log(&self) -> &[Record] {
        &self.log
    }

    /// The nodes that have a process.
    pub fn running(&self) -> Vec<usize> {
        let all = 0..self.processes.len();
        all.filter(|node| self.processes[*node].is_some()).collect()
    }

    /// Returns the settings for a node that starts now. A test can use them to run a node itself.
    pub fn settings(&self, node: usize) -> NodeSettings {
        let founds = self.started.iter().all(|processes| *processes == 0);
        let addr = |node| SocketAddr::from((self.hosts.ip(node), self.port));
        NodeSettings {
            name: node_name(node),
            listen: addr(node),
            seeds: if founds {
                Vec::new()
            } else {
                (0..3)
                    .filter(|other| *other != node && *other < self.hosts.nodes())
                    .map(addr)
                    .collect()
            },
            dir: self.dir.path().to_owned(),
            parcels_per_s: self.parcels_per_s,
        }
    }

    /// Starts a process for a node. Its seeds are the first three nodes, except itself. The very
    /// first process has no seeds, and bootstraps the cluster.
    ///
    /// # Errors
    ///
    /// Fails if the process cannot be started.
    pub fn start(&mut self, node: usize) -> io::Result<()> {
        let settings = self.settings(node);
        let mut words = match self.hosts.lab() {
            Some(lab) => lab.enter(node).to_vec(),
            None => Vec::new(),
        };
        words.extend(self.command.iter().cloned());
        words.push(serde_json::to_string(&settings).map_err(io::Error::other)?);
        let errors = if self.has_log_files {
            let mut options = File::options();
            let options = options.create(true).append(true);
            options.open(self.log_file(node))?.into()
        } else {
            Stdio::inherit()
        };
        let mut child = Command::new(&words[0])
            .args(&words[1..])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(errors)
            .spawn()?;
        let input = child.stdin.take();
        let output = child.stdout.take().expect("the output is piped");
        let sender = self.sender.clone();
        let process = self.started[node];
        thread::spawn(move || {
            for line in BufReader::new(output).lines().map_while(Result::ok) {
                let Ok(Line { at_us, said }) = serde_json::from_str(&line) else {
                    continue;
                };
                let record = Record {
                    node,
                    process,
                    at_us,
                    said,
                };
                if sender.send(record).is_err() {
                    return; // the cluster was dropped
                }
            }
        });
        self.started[node] += 1;
        self.processes[node] = Some(Process { child, input });
        Ok(())
    }

    /// Returns the process ID of a running node.
    pub fn pid(&self, node: usize) -> Option<u32> {
        self.processes[node]
            .as_ref()
            .map(|process| process.child.id())
    }

    /// Returns the exit status of a process that has exited, once. The node can then be started
    /// again.
    pub fn reap(&mut self, node: usize) -> Option<ExitStatus> {
        let status = self.processes[node].as_mut()?.child.try_wait().ok()??;
        self.processes[node] = None;
        Some(status)
    }

    /// Sends SIGKILL, and returns the wall-clock time in microseconds.
    ///
    /// # Errors
    ///
    /// Fails if the node is not running.
    pub fn kill(&mut self, node: usize) -> io::Result<u64> {
        let mut process = self.processes[node].take().ok_or_else(|| not_there(node))?;
        let at_us = now_us();
        process.child.kill()?;
        process.child.wait()?;
        Ok(at_us)
    }

    /// Sends a signal such as `STOP` or `CONT`, and returns the wall-clock time in microseconds.
    ///
    /// # Errors
    ///
    /// Fails if the node is not running.
    pub fn signal(&self, node: usize, name: &str) -> io::Result<u64> {
        let process = self.processes[node].as_ref();
        let pid = process.ok_or_else(|| not_there(node))?.child.id();
        let at_us = now_us();
        let status = Command::new("sh")
            .args(["-c", &format!("kill -{name} {pid}")])
            .status()?;
        if status.success() {
            Ok(at_us)
        } else {
            Err(io::Error::other(format!("node {node} has ended by itself")))
        }
    }

    /// Writes a line to the node's standard input.
    ///
    /// # Errors
    ///
    /// Fails if the node is not running.
    pub fn order(&mut self, node: usize, order: &str) -> io::Result<()> {
        let process = self.processes[node].as_mut();
        let input = process.and_then(|process| process.input.as_mut());
        writeln!(input.ok_or_else(|| not_there(node))?, "{order}")
    }

    /// Collects output for this long.
    pub fn watch(&mut self, time: Duration) {
        self.watch_until(time, |_| false);
    }

    /// Collects output until the condition holds, and returns whether it did in time.
    pub fn watch_until(&mut self, time: Duration, holds: impl Fn(&[Record]) -> bool) -> bool {
        let deadline = Instant::now() + time;
        loop {
            if holds(&self.log) {
                return true;
            }
            let left = deadline.saturating_duration_since(Instant::now());
            match self.inbox.recv_timeout(left) {
                Ok(record) => self.log.push(record),
                Err(_) => return false,
            }
            // Takes all available records before it checks the condition again.
            self.log.extend(self.inbox.try_iter());
        }
    }

    /// Waits until each running node sees exactly the running nodes as alive. With traffic, it must
    /// also find them in the group. Returns the time that this took.
    ///
    /// # Errors
    ///
    /// On a timeout, returns one line for each node that has a different view or does not reply.
    pub fn watch_until_all_agree(&mut self, time: Duration) -> Result<Duration, String> {
        let begun = Instant::now();
        loop {
            let differences = self.differences();
            if differences.is_empty() {
                return Ok(begun.elapsed());
            }
            if begun.elapsed() > time {
                return Err(differences.join("\n"));
            }
            self.watch(Duration::from_millis(100));
        }
    }

    fn differences(&mut self) -> Vec<String> {
        let running = self.running();
        let asked_at = self.log.len();
        for node in &running {
            // A node that has exited does not reply, which is reported below.
            let _ = self.order(*node, "view");
        }
        let view_of = |log: &[Record], node: usize| {
            log[asked_at..].iter().rev().find_map(|r| match &r.said {
                Said::View { states, group } if r.node == node => {
                    Some((states.clone(), group.clone()))
                }
                _ => None,
            })
        };
        self.watch_until(Duration::from_secs(1), |log| {
            running.iter().all(|node| view_of(log, *node).is_some())
        });
        let expected: Vec<String> = running.iter().map(|node| node_name(*node)).collect();
        let mut found = Vec::new();
        for node in &running {
            let Some((states, group)) = view_of(&self.log, *node) else {
                found.push(format!("{} says nothing", node_name(*node)));
                continue;
            };
            let alive: Vec<String> = states
                .iter()
                .filter(|(_, state)| *state == "alive")
                .map(|(name, _)| name.clone())
                .collect();
            if alive != expected || states.values().any(|state| state == "unreachable") {
                found.push(format!("{} sees {states:?}", node_name(*node)));
            } else if self.parcels_per_s > 0 && group != expected {
                found.push(format!("{} finds {group:?}", node_name(*node)));
            }
        }
        found
    }

    /// Returns the directory of the certificates.
    pub fn dir(&self) -> PathBuf {
        self.dir.path().to_owned()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for process in self.processes.iter_mut().flatten() {
            let _ = process.child.kill();
            let _ = process.child.wait();
        }
    }
}

/// Returns the name of a node. The first hundred names sort in numerical order.
pub fn node_name(node: usize) -> String {
    format!("n{node:02}")
}

fn not_there(node: usize) -> io::Error {
    io::Error::other(format!("{} does not run", node_name(node)))
}
