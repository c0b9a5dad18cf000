//! The processes of all nodes, and what they say.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use treewarden_base::sync::MutexExt;

use super::Outcome;

/// The first three vote.
pub(crate) const NAMES: [&str; 5] = ["a", "b", "c", "d", "e"];
/// How long anything is waited for.
const PATIENCE: Duration = Duration::from_secs(300);
/// So much of the log of each node is shown when patience is over.
const LOG_LINES: usize = 12;
const PAUSE: Duration = Duration::from_millis(100);

struct Running {
    child: Child,
    said: Receiver<String>,
    addr: String,
}

pub(crate) struct Nodes {
    /// The process of a node, by its arguments.
    program: fn(&[String]) -> Outcome<Command>,
    running: BTreeMap<&'static str, Running>,
    directory: PathBuf,
    accounts: u64,
    /// What customers were told: an account, and the number of its transfer.
    receipts: Arc<Mutex<Vec<String>>>,
}

impl Nodes {
    pub(crate) fn new(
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

    pub(crate) fn start(&mut self, name: &'static str) -> Outcome {
        let directory = self.directory.display().to_string();
        let mut args = vec![name.to_owned(), directory, self.accounts.to_string()];
        args.extend(self.running.values().map(|other| other.addr.clone()));
        let mut child = (self.program)(&args)?
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let output = child.stdout.take().ok_or("no output")?;
        let (say, said) = mpsc::channel();
        let receipts = self.receipts.clone();
        std::thread::spawn(move || {
            for line in BufReader::new(output).lines().map_while(Result::ok) {
                if let Some(receipt) = line.strip_prefix("receipt ") {
                    receipts.locked().push(receipt.to_owned());
                } else if say.send(line).is_err() {
                    return;
                }
            }
        });
        let mut running = Running {
            child,
            said,
            addr: String::new(),
        };
        running.addr = running.hear("at")?;
        self.running.insert(name, running);
        Ok(())
    }

    /// Until every node knows that all of them have accounts, and nothing moves.
    pub(crate) fn wait_for_all(&mut self) -> Outcome {
        let (begun, all) = (Instant::now(), self.running.len().to_string());
        let names: Vec<_> = self.running.keys().copied().collect();
        for name in names {
            while self.node(name)?.ask("report", "nodes")? != all {
                if begun.elapsed() > PATIENCE {
                    return self.give_up("not all nodes have accounts");
                }
                std::thread::sleep(PAUSE);
            }
        }
        Ok(())
    }

    fn node(&mut self, name: &str) -> Outcome<&mut Running> {
        Ok(self.running.get_mut(name).ok_or("it doesn't run")?)
    }

    /// Prints what each node knows and has logged last, which is all that will be left of them.
    fn give_up<T>(&mut self, what: &str) -> Outcome<T> {
        for (name, running) in &mut self.running {
            let log = std::fs::read_to_string(self.directory.join(format!("{name}.log")))?;
            let lines: Vec<_> = log.lines().collect();
            let last = lines[lines.len().saturating_sub(LOG_LINES)..].join("\n");
            eprintln!("{name} has logged last:\n{last}");
            eprintln!("{}\n", running.ask("state", "state")?);
        }
        Err(format!("{what} after {PATIENCE:?}").into())
    }

    /// Until every volume has all its copies.
    pub(crate) fn wait_for_copies(&mut self) -> Outcome {
        let begun = Instant::now();
        let first = *self.running.keys().next().ok_or("no node runs")?;
        while self.node(first)?.ask("degraded", "degraded")? != "0" {
            if begun.elapsed() > PATIENCE {
                return self.give_up("copies are missing");
            }
            std::thread::sleep(PAUSE);
        }
        Ok(())
    }

    pub(crate) fn kill(&mut self, name: &str) -> Outcome {
        let mut running = self.running.remove(name).ok_or("it doesn't run")?;
        running.child.kill()?;
        running.child.wait()?;
        Ok(())
    }

    pub(crate) fn drain(&mut self, name: &str) -> Outcome {
        let mut running = self.running.remove(name).ok_or("it doesn't run")?;
        running.order("drain")?;
        match running.child.wait()?.success() {
            true => Ok(()),
            false => Err(format!("{name} did not leave in order").into()),
        }
    }

    /// One node stands still, one is cut off, and one is dead, which comes back without its copies. That lasts for so long, and until the others have taken over, if enough
    /// voters are left for that.
    pub(crate) fn storm(&mut self, struck: [&'static str; 3], lasts: Duration) -> Outcome {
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
                    running.order(&format!("cut {addr}"))?;
                }
            }
        }
        self.running[paused].signal("STOP")?;
        self.kill(lost)?;
        std::fs::remove_dir_all(self.directory.join(format!("{lost}-volumes")))?;
        std::thread::sleep(lasts);
        let mut voters = NAMES[..3].iter().filter(|name| !struck.contains(name));
        if let (Some(voter), Some(_)) = (voters.next(), voters.next()) {
            self.wait_until_replaced(voter, struck)?;
        }
        self.running[paused].signal("CONT")?;
        for running in self.running.values_mut() {
            running.order("heal")?;
        }
        self.start(lost)
    }

    /// Until one node knows that these have no ranges any more.
    fn wait_until_replaced(&mut self, asked: &str, struck: [&str; 3]) -> Outcome {
        let (begun, asked) = (Instant::now(), self.node(asked)?);
        let is_struck = |owner: &str| struck.contains(&owner);
        while asked.ask("owners", "owners")?.split(' ').any(is_struck) {
            if begun.elapsed() > PATIENCE {
                return Err(format!("{struck:?} still have ranges after {PATIENCE:?}").into());
            }
            std::thread::sleep(PAUSE);
        }
        Ok(())
    }

    /// Kills all, and starts them again.
    pub(crate) fn black_out(&mut self) -> Outcome {
        let names: Vec<_> = self.running.keys().copied().collect();
        names.iter().try_for_each(|name| self.kill(name))?;
        names.iter().try_for_each(|name| self.start(name))
    }

    /// How many transfers customers were told of. An error: one is not in the books, or an account has given a number twice, and so had two lines of events.
    pub(crate) fn check_receipts(&mut self) -> Outcome<usize> {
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
        let running = self.running.values_mut().next().ok_or("no node runs")?;
        for (account, numbers) in given {
            let paid: u64 = running.ask(&format!("paid {account}"), "paid")?.parse()?;
            if let Some(lost) = numbers.last().filter(|last| **last > paid) {
                return Err(format!("account {account} has forgotten transfer {lost}").into());
            }
        }
        Ok(receipts.len())
    }

    /// The longest time that a customer has waited since the last question, in milliseconds.
    pub(crate) fn slowest(&mut self) -> Outcome<u64> {
        let mut slowest = 0;
        for running in self.running.values_mut() {
            slowest = slowest.max(running.ask("slowest", "slowest")?.parse()?);
        }
        Ok(slowest)
    }

    /// So many a second, when all nodes run. Those that are at it already go on.
    pub(crate) fn start_transfers(&mut self, rate: u32) -> Outcome {
        for running in self.running.values_mut() {
            running.order(&format!("pay {}", rate / NAMES.len() as u32))?;
        }
        Ok(())
    }

    pub(crate) fn stop_transfers(&mut self) -> Outcome {
        for running in self.running.values_mut() {
            running.ask("stop", "stopped")?;
        }
        Ok(())
    }

    /// What all accounts have when nothing is under way any more, and how often somebody has paid.
    pub(crate) fn total(&mut self) -> Outcome<(u64, u64)> {
        let (begun, mut before) = (Instant::now(), None);
        loop {
            let sums = self.count()?;
            let [has, under_way, paid] = sums;
            // Twice the same: nothing has arrived between the questions to the first and the last account.
            if under_way == 0 && (paid == 0 || before == Some(sums)) {
                return Ok((has, paid));
            }
            if begun.elapsed() > PATIENCE {
                return self.give_up(&format!("{under_way} is still under way"));
            }
            before = Some(sums);
            std::thread::sleep(PAUSE);
        }
    }

    /// Each node asks the accounts that it has now, wherever they move meanwhile.
    fn count(&mut self) -> Outcome<[u64; 3]> {
        self.wait_for_all()?;
        let first = self.running.values_mut().next().ok_or("no node runs")?;
        let owners = first.ask("owners", "owners")?;
        for running in self.running.values_mut() {
            running.order(&format!("total {owners}"))?;
        }
        let mut sums = [0; 3];
        for running in self.running.values_mut() {
            for (sum, part) in sums.iter_mut().zip(running.hear("total")?.split(' ')) {
                *sum += part.parse::<u64>()?;
            }
        }
        Ok(sums)
    }
}

impl Running {
    fn signal(&self, signal: &str) -> Outcome {
        let kill = format!("kill -{signal} {}", self.child.id());
        match Command::new("sh").args(["-c", &kill]).status()?.success() {
            true => Ok(()),
            false => Err(format!("{kill} has failed").into()),
        }
    }

    fn order(&mut self, order: &str) -> Outcome {
        let orders = self.child.stdin.as_mut().ok_or("no input")?;
        Ok(writeln!(orders, "{order}")?)
    }

    fn ask(&mut self, order: &str, answer: &str) -> Outcome<String> {
        self.order(order)?;
        self.hear(answer)
    }

    fn hear(&mut self, what: &str) -> Outcome<String> {
        let until = Instant::now() + PATIENCE;
        loop {
            let left = until.saturating_duration_since(Instant::now());
            let said = self.said.recv_timeout(left);
            let said =
                said.map_err(|_| format!("a node doesn't say {what:?} within {PATIENCE:?}"))?;
            let (first, rest) = said.split_once(' ').unwrap_or((&said, ""));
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
            eprintln!("{} stays: {error}", self.directory.display());
        }
    }
}
