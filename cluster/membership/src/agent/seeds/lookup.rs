//! Periodic resolution of seed names and seed files.
//!
//! Each lookup returns all current addresses, which replace those of the previous lookup. A name or
//! file that fails keeps its previous addresses, so that the cluster survives a DNS outage.

use std::{
    collections::{HashMap, HashSet},
    fmt::{self, Debug},
    future::Future,
    io,
    net::{SocketAddr, ToSocketAddrs},
    path::{Path, PathBuf},
    pin::Pin,
    sync::Arc,
    time::Duration,
};

use tokio::{
    sync::{Semaphore, mpsc},
    time::timeout,
};

use super::{Seed, aside, parts_of_line};
use treewarden_base::text;

use crate::agent::run::Command;

/// The maximum number of addresses from one lookup.
const ADDRS_MAX: usize = 1024;
/// The timeout for one name or file, which limits how long it delays the others.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(5);
/// The maximum size of a seed file.
const FILE_BYTES_MAX: u64 = 256 * 1024;
/// The maximum number of concurrent DNS queries in a process. Further queries wait, and fail if
/// they time out.
const QUESTIONS_MAX: usize = 16;
/// The maximum number of warnings per lookup. Further failures are only counted.
const TOLD_MAX: usize = 16;

/// The future returned by [`Resolver::resolve`].
pub type ResolveFuture<'r> = Pin<Box<dyn Future<Output = io::Result<Vec<SocketAddr>>> + Send + 'r>>;

/// Resolves seed names to addresses. Implement it for another form of service discovery, or for
/// tests.
pub trait Resolver: Debug + Send + Sync {
    /// Returns all current addresses of `host_and_port`. They replace the previous result.
    ///
    /// The future is dropped after five seconds. A timeout or an error is counted in
    /// [`seeds_failed`](crate::agent::AgentStats::seeds_failed). The previous result then stays in
    /// effect, and the name is resolved again after the next interval.
    ///
    /// Do not use tokio's blocking pool for a call that may hang, because a runtime waits for that
    /// pool when it shuts down.
    fn resolve<'r>(&'r self, host_and_port: &'r str) -> ResolveFuture<'r>;
}

/// The operating system's resolver. It runs on dedicated threads, at most 16 in a process, which do
/// not delay the shutdown of a runtime.
#[derive(Clone, Copy, Debug, Default)]
pub struct SystemResolver;

/// Limits concurrent queries. It is process-wide, like the operating system's resolver.
static QUESTIONS: Semaphore = Semaphore::const_new(QUESTIONS_MAX);

impl Resolver for SystemResolver {
    fn resolve<'r>(&'r self, host_and_port: &'r str) -> ResolveFuture<'r> {
        let name = host_and_port.to_owned();
        Box::pin(async move {
            let permit = QUESTIONS.acquire().await.map_err(io::Error::other)?;
            aside::run(permit, move || Ok(name.to_socket_addrs()?.collect())).await
        })
    }
}

/// The result of one lookup of all names and files.
#[derive(Debug, Default, PartialEq, Eq)]
pub(in crate::agent) struct Found {
    /// All current addresses, without duplicates.
    pub(in crate::agent) addrs: Vec<SocketAddr>,
    /// The addresses of the names that have listed several nodes.
    pub(in crate::agent) changing: Vec<SocketAddr>,
    /// The number of names without any address.
    pub(in crate::agent) unresolved: usize,
    /// The number of unresolved names, unreadable files, invalid entries and excess addresses.
    pub(in crate::agent) failed: u64,
}

/// A file of seeds.
#[derive(Debug)]
struct List {
    /// The contents at the last successful read.
    text: String,
    /// Allows one read at a time, however long the file system hangs.
    reading: Arc<Semaphore>,
}

/// Resolves names and files, and caches their last results.
#[derive(Debug)]
pub(super) struct Lookup {
    seeds: Vec<Seed>,
    resolver: Arc<dyn Resolver>,
    names: HashMap<String, Vec<SocketAddr>>,
    /// The names that have listed several nodes at some time.
    changing_names: HashSet<String>,
    lists: HashMap<PathBuf, List>,
    /// The failures of the previous lookup, which have already been logged.
    told: Vec<String>,
}

impl Lookup {
    pub(super) fn new(seeds: Vec<Seed>, resolver: Arc<dyn Resolver>) -> Self {
        Self {
            seeds,
            resolver,
            names: HashMap::new(),
            changing_names: HashSet::new(),
            lists: HashMap::new(),
            told: Vec::new(),
        }
    }

    pub(super) async fn look(&mut self) -> Found {
        let mut round = LookupRound::default();
        for seed in self.seeds.clone() {
            match seed {
                Seed::Addr(addr) => round.take(&[addr]),
                Seed::Host(host) => self.ask(&host, &mut round).await,
                Seed::File(path) => self.read(&path, &mut round).await,
            }
        }
        self.names = round.names;
        self.changing_names
            .retain(|name| self.names.contains_key(name));
        for failure in &round.failures {
            if !self.told.contains(failure) {
                tracing::warn!("{failure}");
            }
        }
        self.told = round.failures;
        round.found
    }

    #[cfg(test)]
    pub(super) fn reads_running(&self) -> usize {
        let lists = self.lists.values();
        lists
            .filter(|list| list.reading.available_permits() == 0)
            .count()
    }

    async fn ask(&mut self, host: &str, round: &mut LookupRound) {
        if round.names.contains_key(host) {
            return;
        }
        let answer = timeout(ANSWER_TIME_MAX, self.resolver.resolve(host)).await;
        let addrs = match answer.unwrap_or_else(|_| Err(silent())) {
            Ok(addrs) => addrs,
            Err(error) => {
                round.fail(format_args!("the seed {host} cannot be resolved: {error}"));
                self.names.remove(host).unwrap_or_default()
            }
        };

        // One node can have an address of each IP version.
        let distinct: HashSet<&SocketAddr> = addrs.iter().collect();
        let version_4 = distinct.iter().filter(|addr| addr.is_ipv4()).count();
        if version_4.max(distinct.len() - version_4) > 1 {
            self.changing_names.insert(host.to_owned());
        }
        if self.changing_names.contains(host) {
            round.found.changing.extend(addrs.iter().take(ADDRS_MAX));
        }

        round.found.unresolved += usize::from(addrs.is_empty());
        round.take(&addrs);
        round.names.insert(host.to_owned(), addrs);
    }

    async fn read(&mut self, path: &Path, round: &mut LookupRound) {
        let list = self.lists.entry(path.to_owned()).or_insert_with(|| List {
            text: String::new(),
            reading: Arc::new(Semaphore::new(1)),
        });
        let file = path.display();
        match read(path, &list.reading).await {
            Ok(text) => list.text = text,
            Err(error) => round.fail(format_args!("cannot read the seeds in {file}: {error}")),
        }
        let text = list.text.clone();
        for (before, line) in text.lines().enumerate() {
            for part in parts_of_line(line) {
                match part.parse() {
                    Ok(Seed::Addr(addr)) => round.take(&[addr]),
                    Ok(Seed::Host(host)) => self.ask(&host, round).await,
                    Ok(Seed::File(_)) => round.fail(format_args!(
                        "{file}, line {}: a seed file cannot refer to another file",
                        before + 1
                    )),
                    Err(error) => {
                        round.fail(format_args!("{file}, line {}: {error}", before + 1));
                    }
                }
            }
        }
    }
}

/// The state of a lookup in progress.
#[derive(Debug, Default)]
struct LookupRound {
    found: Found,
    names: HashMap<String, Vec<SocketAddr>>,
    /// The first `TOLD_MAX` distinct failures.
    failures: Vec<String>,
}

impl LookupRound {
    fn take(&mut self, addrs: &[SocketAddr]) {
        for addr in addrs {
            if self.found.addrs.contains(addr) {
                continue;
            }
            if self.found.addrs.len() < ADDRS_MAX {
                self.found.addrs.push(*addr);
            } else {
                self.fail(format_args!(
                    "the seeds resolve to more than {ADDRS_MAX} addresses; the rest are ignored"
                ));
            }
        }
    }

    fn fail(&mut self, failure: fmt::Arguments<'_>) {
        self.found.failed += 1;
        tracing::debug!("{failure}");
        if self.failures.len() < TOLD_MAX {
            let failure = failure.to_string();
            if !self.failures.contains(&failure) {
                self.failures.push(failure);
            }
        }
    }
}

fn silent() -> io::Error {
    let said = format!("no answer within {ANSWER_TIME_MAX:?}");
    io::Error::new(io::ErrorKind::TimedOut, said)
}

/// Reads a seed file. Only addresses and names matter, so its comments may be in any encoding.
async fn read(path: &Path, reading: &Arc<Semaphore>) -> io::Result<String> {
    let Ok(permit) = reading.clone().try_acquire_owned() else {
        return Err(io::Error::other("the previous lookup is still running"));
    };
    let path = path.to_owned();
    let read = aside::run(permit, move || {
        let bytes = text::read_bytes(&path, FILE_BYTES_MAX)?;
        text::decode_ascii(&bytes).map_err(io::Error::other)
    });
    timeout(ANSWER_TIME_MAX, read)
        .await
        .unwrap_or_else(|_| Err(silent()))
}

/// Resolves names and files immediately and then after each interval, until the agent stops. Failed
/// ones are retried in the next lookup.
pub(in crate::agent) async fn look_again_and_again(
    seeds: Vec<Seed>,
    resolver: Arc<dyn Resolver>,
    interval: Duration,
    commands: mpsc::WeakSender<Command>,
) {
    let mut lookup = Lookup::new(seeds, resolver);
    loop {
        let found = lookup.look().await;
        let Some(commands) = commands.upgrade() else {
            return;
        };
        if commands.send(Command::Seeds(found)).await.is_err() {
            return;
        }
        drop(commands);
        tokio::time::sleep(interval.max(Duration::from_millis(100))).await;
    }
}
