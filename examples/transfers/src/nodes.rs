//! Starts the node processes, and controls them through their standard input and output.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use treewarden_base::sync::MutexExt;

use super::Outcome;

/// The first three nodes are the Raft voters.
pub const NAMES: [&str; 5] = ["a", "b", "c", "d", "e"];
/// The timeout of every wait.
const TIMEOUT: Duration = Duration::from_secs(300);
/// The number of log lines of each node that are printed after a timeout.
const LOG_LINES: usize = 12;
const PAUSE: Duration = Duration::from_millis(100);

struct Running {
    child: Child,
    lines: Receiver<String>,
    addr: String,
}

/// The node processes of one cluster.
pub struct Nodes {
    /// Creates the command for a node from its arguments.
    program: fn(&[String]) -> Outcome<Command>,
    running: BTreeMap<&'static str, Running>,
    directory: PathBuf,
    accounts: u64,
    /// The confirmed transfers, each as an account and the number of its transfer.
    receipts: Arc<Mutex<Vec<String>>>,
}

impl Nodes {
    /// Creates a cluster without nodes. `program` builds the command that starts a node.
    pub fn new(
        program: fn(&[String]) -> Outcome<Command>,
        parent: &Path,
        accounts: u64,
    ) -> Outcome<Self> {
        let directory = parent.join(format!("transfers-{}", std::process::id()));
        std::fs::create_dir(&directory)?;
        Ok(Self {
            program,
            running: BTreeMap::new(),
            directory,
            accounts,
            receipts: Arc::default(),
        })
    }

    /// Starts the process of a node.
    pub fn start(&mut self, name: &'static str) -> Outcome {
        let directory = self.directory.display().to_string();
        let mut args = vec![name.to_owned(), directory, self.accounts.to_string()];
        args.extend(self.running.values().map(|other| other.addr.clone()));
        let mut child = (self.program)(&args)?
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let output = child.stdout.take().ok_or("no output")?;
        let (sender, lines) = mpsc::channel();
        let receipts = self.receipts.clone();
        std::thread::spawn(move || {
            for line in BufReader::new(output).lines().map_while(Result::ok) {
                if let Some(receipt) = line.strip_prefix("receipt ") {
                    receipts.locked().push(receipt.to_owned());
                } else if sender.send(line).is_err() {
                    return;
                }
            }
        });
        let mut running = Running {
            child,
            lines,
            addr: String::new(),
        };
        running.addr = running.receive("at")?;
        self.running.insert(name, running);
        Ok(())
    }

    /// Waits until every node sees that all nodes own ranges and that no range is moving.
    pub fn wait_for_all(&mut self) -> Outcome {
        let begun = Instant::now();
        let all = self.running.len().to_string();
        let names: Vec<_> = self.running.keys().copied().collect();
        for name in names {
            while self.node(name)?.ask("report", "nodes")? != all {
                if begun.elapsed() > TIMEOUT {
                    return self.give_up("not all nodes have accounts");
                }
                std::thread::sleep(PAUSE);
            }
        }
        Ok(())
    }

    fn node(&mut self, name: &str) -> Outcome<&mut Running> {
        Ok(self
            .running
            .get_mut(name)
            .ok_or("the node is not running")?)
    }

    /// Prints the state and the end of the log of each node, before their directory is removed.
    fn give_up<T>(&mut self, what: &str) -> Outcome<T> {
        for (name, running) in &mut self.running {
            let log = std::fs::read_to_string(self.directory.join(format!("{name}.log")))?;
            let lines: Vec<_> = log.lines().collect();
            let last = lines[lines.len().saturating_sub(LOG_LINES)..].join("\n");
            eprintln!("{name} logged last:\n{last}");
            eprintln!("{}\n", running.ask("state", "state")?);
        }
        Err(format!("{what} after {TIMEOUT:?}").into())
    }

    /// Waits until every volume has all its replicas.
    pub fn wait_for_replicas(&mut self) -> Outcome {
        let begun = Instant::now();
        let first = *self.running.keys().next().ok_or("no node is running")?;
        while self.node(first)?.ask("degraded", "degraded")? != "0" {
            if begun.elapsed() > TIMEOUT {
                return self.give_up("replicas are missing");
            }
            std::thread::sleep(PAUSE);
        }
        Ok(())
    }

    /// Kills the process of a node.
    pub fn kill(&mut self, name: &str) -> Outcome {
        let mut running = self.running.remove(name).ok_or("the node is not running")?;
        running.child.kill()?;
        running.child.wait()?;
        Ok(())
    }

    /// Drains a node, and waits for its process to exit.
    pub fn drain(&mut self, name: &str) -> Outcome {
        let mut running = self.running.remove(name).ok_or("the node is not running")?;
        running.send("drain")?;
        if running.child.wait()?.success() {
            Ok(())
        } else {
            Err(format!("{name} did not shut down cleanly").into())
        }
    }

    /// Pauses one node, partitions another, and kills a third and deletes its replicas. The faults
    /// end after `lasts`. If a majority of the voters is left, they also last until the failover is
    /// complete.
    pub fn storm(&mut self, struck: [&'static str; 3], lasts: Duration) -> Outcome {
        let [paused, cut, lost] = struck;
        let addrs: Vec<_> = self
            .running
            .values()
            .map(|node| node.addr.clone())
            .collect();
        let alone = self.running[cut].addr.clone();
        for running in self.running.values_mut() {
            for addr in &addrs {
                if (running.addr == alone) != (*addr == alone) {
                    running.send(&format!("cut {addr}"))?;
                }
            }
        }
        self.running[paused].signal("STOP")?;
        self.kill(lost)?;
        std::fs::remove_dir_all(self.directory.join(lost).join("volumes"))?;
        std::thread::sleep(lasts);
        let mut voters = NAMES[..3].iter().filter(|name| !struck.contains(name));
        if let (Some(voter), Some(_)) = (voters.next(), voters.next()) {
            self.wait_until_replaced(voter, struck)?;
        }
        self.running[paused].signal("CONT")?;
        for running in self.running.values_mut() {
            running.send("heal")?;
        }
        self.start(lost)
    }

    /// Waits until the node `asked` sees that the `struck` nodes own no ranges.
    fn wait_until_replaced(&mut self, asked: &str, struck: [&str; 3]) -> Outcome {
        let begun = Instant::now();
        let asked = self.node(asked)?;
        let is_struck = |owner: &str| struck.contains(&owner);
        while asked.ask("owners", "owners")?.split(' ').any(is_struck) {
            if begun.elapsed() > TIMEOUT {
                return Err(format!("{struck:?} still have ranges after {TIMEOUT:?}").into());
            }
            std::thread::sleep(PAUSE);
        }
        Ok(())
    }

    /// Kills all nodes, and starts them again.
    pub fn black_out(&mut self) -> Outcome {
        let names: Vec<_> = self.running.keys().copied().collect();
        names.iter().try_for_each(|name| self.kill(name))?;
        names.iter().try_for_each(|name| self.start(name))
    }

    /// Returns the number of confirmed transfers. It fails if one is missing from its journal, or
    /// if an account has used a number twice, which means that it had two histories.
    pub fn check_receipts(&mut self) -> Outcome<usize> {
        let mut given: BTreeMap<String, BTreeSet<u64>> = BTreeMap::new();
        let receipts = self.receipts.locked().clone();
        for (account, number) in receipts
            .iter()
            .filter_map(|receipt| receipt.split_once(' '))
        {
            if !given
                .entry(account.into())
                .or_default()
                .insert(number.parse()?)
            {
                return Err(format!("account {account} has made transfer {number} twice").into());
            }
        }
        let running = self
            .running
            .values_mut()
            .next()
            .ok_or("no node is running")?;
        for (account, numbers) in given {
            let paid: u64 = running.ask(&format!("paid {account}"), "paid")?.parse()?;
            if let Some(lost) = numbers.last().filter(|last| **last > paid) {
                return Err(format!("account {account} has lost transfer {lost}").into());
            }
        }
        Ok(receipts.len())
    }

    /// Returns the longest wait of a customer since the last call, in milliseconds.
    pub fn slowest(&mut self) -> Outcome<u64> {
        let mut slowest = 0;
        for running in self.running.values_mut() {
            slowest = slowest.max(running.ask("slowest", "slowest")?.parse()?);
        }
        Ok(slowest)
    }

    /// Starts transfers on the nodes that run none yet. `rate` is the total per second for five
    /// nodes.
    pub fn start_transfers(&mut self, rate: u32) -> Outcome {
        for running in self.running.values_mut() {
            running.send(&format!("pay {}", rate / NAMES.len() as u32))?;
        }
        Ok(())
    }

    /// Stops the transfers on all nodes.
    pub fn stop_transfers(&mut self) -> Outcome {
        for running in self.running.values_mut() {
            running.ask("stop", "stopped")?;
        }
        Ok(())
    }

    /// Waits until no money is in flight, and returns the total balance and the number of
    /// transfers.
    pub fn total(&mut self) -> Outcome<(u64, u64)> {
        let begun = Instant::now();
        let mut before = None;
        loop {
            let sums = self.count()?;
            let [balance, credits, paid] = sums;
            // Two equal counts show that no transfer arrived while the accounts were read.
            if credits >= paid && (paid == 0 || before == Some(sums)) {
                return Ok((balance, paid));
            }
            if begun.elapsed() > TIMEOUT {
                return self.give_up(&format!("only {credits} of {paid} transfers have arrived"));
            }
            before = Some(sums);
            std::thread::sleep(PAUSE);
        }
    }

    /// Lets each node read the accounts that it owns now, even if they move in the meantime.
    fn count(&mut self) -> Outcome<[u64; 3]> {
        self.wait_for_all()?;
        let first = self
            .running
            .values_mut()
            .next()
            .ok_or("no node is running")?;
        let owners = first.ask("owners", "owners")?;
        for running in self.running.values_mut() {
            running.send(&format!("total {owners}"))?;
        }
        let mut sums = [0; 3];
        for running in self.running.values_mut() {
            for (sum, part) in sums.iter_mut().zip(running.receive("total")?.split(' ')) {
                *sum += part.parse::<u64>()?;
            }
        }
        Ok(sums)
    }
}

impl Running {
    fn signal(&self, signal: &str) -> Outcome {
        let kill = format!("kill -{signal} {}", self.child.id());
        if Command::new("sh").args(["-c", &kill]).status()?.success() {
            Ok(())
        } else {
            Err(format!("{kill} has failed").into())
        }
    }

    fn send(&mut self, command: &str) -> Outcome {
        let input = self.child.stdin.as_mut().ok_or("no input")?;
        Ok(writeln!(input, "{command}")?)
    }

    fn ask(&mut self, command: &str, answer: &str) -> Outcome<String> {
        self.send(command)?;
        self.receive(answer)
    }

    fn receive(&mut self, what: &str) -> Outcome<String> {
        let until = Instant::now() + TIMEOUT;
        loop {
            let left = until.saturating_duration_since(Instant::now());
            let line = self.lines.recv_timeout(left);
            let line =
                line.map_err(|_| format!("a node did not print {what:?} within {TIMEOUT:?}"))?;
            let (first, rest) = line.split_once(' ').unwrap_or((&line, ""));
            if first == what {
                return Ok(rest.to_owned());
            }
        }
    }
}

impl Drop for Nodes {
    fn drop(&mut self) {
        for running in self.running.values_mut() {
            let _ = running.child.kill();
            let _ = running.child.wait();
        }
        if let Err(error) = std::fs::remove_dir_all(&self.directory) {
            eprintln!("failed to remove {}: {error}", self.directory.display());
        }
    }
}
