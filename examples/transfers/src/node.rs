//! One node, with its share of the accounts and simulated customers.

use std::fs::File;
use std::io::BufRead;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use futures_util::{StreamExt, stream};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::Instant;
use tracing::Level;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::prelude::*;
use treewarden::app::{App, AppConfig, Entities};
use treewarden::cluster::node::{ConsensusSettings, Key};
use treewarden::cluster::transport::Gate;
use treewarden::cluster::{Node, NodeConfig};
use treewarden::entities::{SHARDS, ShardId};
use treewarden::prelude::*;
use treewarden::sharding::Sharding;
use treewarden_base::random::{Random, fresh_seed};

use super::Outcome;
use super::account::{Account, balance};

/// The most concurrent requests of one node.
const WAITING_MAX: usize = 256;
/// The timeout of a request, and of leaving the cluster.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Runs a node until it is drained or its standard input ends, which happens when the parent
/// process exits. The arguments are `NAME DIRECTORY ACCOUNTS [SEED]...`.
pub fn run(args: &[String], session: Option<Duration>) -> Outcome {
    let [name, directory, accounts, seeds @ ..] = args else {
        return Err("usage of a node: NAME DIRECTORY ACCOUNTS [SEED]...".into());
    };
    log_to(&Path::new(directory).join(format!("{name}.log")))?;
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    let serving = serve(name, directory.as_ref(), accounts.parse()?, seeds, session);
    runtime.enable_all().build()?.block_on(serving)
}

fn log_to(path: &Path) -> Outcome {
    let file = File::options().create(true).append(true).open(path)?;
    let lines = tracing_subscriber::fmt::layer().with_writer(file);
    let wanted = Targets::new().with_target("treewarden", Level::INFO);
    Ok(tracing_subscriber::registry()
        .with(wanted)
        .with(lines)
        .try_init()?)
}

/// Starts the node, and executes the commands that the parent process writes to standard input. The
/// parent parses the lines that this prints.
///
/// `session` overrides how long a silent node keeps its ranges of accounts.
async fn serve(
    name: &str,
    directory: &Path,
    accounts: u64,
    seeds: &[String],
    session: Option<Duration>,
) -> Outcome {
    let system = System::new(name);
    let seeds: Result<Vec<std::net::SocketAddr>, _> =
        seeds.iter().map(|seed| seed.parse()).collect();
    // The commands `cut` and `heal` use the gate to partition the network.
    let gate = Gate::new();
    let directory = directory.join(name);
    // The fixed key and the unencrypted links suit only a demonstration on one machine. The nodes
    // a, b and c are the voters of the Raft store.
    let node = NodeConfig::new("bank", name)
        .gate(gate.clone())
        .key(Key::from_bytes([7; 32]))
        .plaintext_links_on_loopback()
        .seeds(seeds?)
        .consensus(ConsensusSettings::new(
            ["a", "b", "c"],
            directory.join("consensus"),
        )?);
    let mut config = AppConfig::new("bank").data_dir(directory).node(node);
    if let Some(session) = session {
        config = config.session(session);
    }
    let mut app = App::open(&system, config.call_timeout(TIMEOUT)).await?;
    let handle = app.entities::<Account>()?;
    let parts = (
        app.node().cloned(),
        app.sharding().cloned(),
        app.volumes().cloned(),
    );
    let (Some(node), Some(sharding), Some(volumes)) = parts else {
        unreachable!("the configuration selects a cluster with volumes");
    };
    println!("at {}", node.local_addr());
    let tree = Supervisor::one_for_one("node").child(app.child());
    let tree = tree.start(&system).await?;

    // This is the longest wait of a customer in milliseconds, since the parent last asked for it.
    let slowest = Arc::new(AtomicU64::new(0));
    let is_stopping = Arc::new(AtomicBool::new(false));
    let mut customers = None;
    let mut commands = commands();
    while let Some(command) = commands.recv().await {
        let (command, rest) = command.split_once(' ').unwrap_or((&command, ""));
        match command {
            "pay" => {
                let serving = serve_customers(
                    handle.clone(),
                    accounts,
                    rest.parse()?,
                    slowest.clone(),
                    is_stopping.clone(),
                );
                // The parent repeats this command to all nodes after it has restarted one.
                customers.get_or_insert_with(|| tokio::spawn(serving));
            }
            "cut" => gate.cut(rest.parse()?),
            "heal" => gate.heal_all(),
            "paid" => println!("paid {}", read(&handle, rest.parse()?).await.payments),
            "degraded" => {
                // Volumes that are absent from the report count as degraded too.
                let report = volumes.report().await;
                let whole = report
                    .volumes
                    .values()
                    .filter(|one| one.missing() == 0 && !one.is_changing);
                println!("degraded {}", usize::from(report.expected) - whole.count());
            }
            "owners" => {
                // This node claims the ranges without an owner, so that `total` reads every
                // account.
                let ranges = sharding.report().ranges.into_iter();
                let owners: Vec<_> = ranges
                    .map(|range| range.owner.unwrap_or(name.into()))
                    .collect();
                println!("owners {}", owners.join(" "));
            }
            "report" => {
                // The parent polls until all nodes are counted, so 0 makes it wait while ranges
                // move.
                let report = sharding.report();
                let is_still = report.nodes.values().all(|node| node.arriving == 0);
                println!("nodes {}", if is_still { report.nodes.len() } else { 0 });
            }
            "state" => println!("state {}", state(&node, &sharding)),
            "slowest" => println!("slowest {}", slowest.swap(0, Ordering::Relaxed)),
            "stop" => {
                is_stopping.store(true, Ordering::Relaxed);
                if let Some(customers) = customers.take() {
                    customers.await?;
                }
                println!("stopped");
            }
            "total" => {
                // The parent sends the same list of owners to all nodes, so each account is read
                // once even if its range moves in the meantime.
                let is_mine: Vec<_> = rest.split(' ').map(|owner| owner == name).collect();
                // The ranges divide the shards evenly, and the list has one owner for each range.
                let range = |account: &u64| {
                    usize::from(ShardId::of(&account.to_string()).get()) * is_mine.len() / SHARDS
                };
                let mine = (0..accounts).filter(|account| is_mine[range(account)]);
                println!("total {}", total(&handle, mine).await);
            }
            "drain" => {
                // Unlike `stop`, this does not wait for the transfers in flight.
                is_stopping.store(true, Ordering::Relaxed);
                tree.shutdown().await;
                node.retire(TIMEOUT).await;
                return Ok(());
            }
            other => eprintln!("{name}: unknown command {other:?}"),
        }
    }
    Ok(())
}

/// Describes the members and the assignment in one line.
fn state(node: &Node, sharding: &Sharding) -> String {
    let members = node.members().into_iter();
    let members: Vec<_> = members
        .map(|member| format!("{} {:?}", member.id, member.state))
        .collect();
    let report = sharding.report();
    let ranges: Vec<_> = (report.nodes.iter())
        .map(|(name, node)| format!("{name} {} ({} arriving)", node.ranges, node.arriving))
        .collect();
    format!(
        "{} is {:?}; session: {}; members: {}; assignment {}: {}",
        node.id(),
        node.agent().state(),
        report.has_session,
        members.join(", "),
        report.version,
        ranges.join(", "),
    )
}

/// Starts transfers at a fixed rate, whether or not earlier ones have finished.
///
/// `rate` is per second, and `slowest` receives the longest wait in milliseconds. Once
/// `is_stopping` is set, this returns after the transfers in flight have finished.
async fn serve_customers(
    handle: Entities<Account>,
    accounts: u64,
    rate: u32,
    slowest: Arc<AtomicU64>,
    is_stopping: Arc<AtomicBool>,
) {
    let mut random = Random::new(fresh_seed());
    let mut arrivals = tokio::time::interval(Duration::from_secs(1) / rate);
    let mut waiting = JoinSet::new();
    while !is_stopping.load(Ordering::Relaxed) {
        arrivals.tick().await;

        // Finished tasks count toward the length of the set until they are joined.
        while waiting.try_join_next().is_some() {}
        if waiting.len() == WAITING_MAX {
            continue; // This customer is turned away.
        }

        // The offset is between 1 and `accounts - 1`, so an account never pays itself.
        let from = random.up_to(accounts - 1);
        let to = (from + 1 + random.up_to(accounts - 2)) % accounts;
        let amount = 1 + random.up_to(99);

        let handle = handle.clone();
        let slowest = slowest.clone();
        let began = Instant::now();
        waiting.spawn(async move {
            pay(&handle, from, to, amount).await;
            slowest.fetch_max(began.elapsed().as_millis() as u64, Ordering::Relaxed);
        });
    }

    waiting.join_all().await;
}

/// Makes one payment, and prints its receipt if the account confirms it.
async fn pay(handle: &Entities<Account>, from: u64, to: u64, amount: u64) {
    // After an error, the outcome of the payment is unknown. The customer only waits until
    // the account replies again.
    match handle.of(from).pay(to, amount).await {
        Ok(Some(number)) => println!("receipt {from} {number}"),
        Ok(None) => {}
        Err(_) => _ = read(handle, from).await,
    }
}

async fn read(handle: &Entities<Account>, account: u64) -> Account {
    loop {
        match handle.of(account).get().await {
            Ok(account) => return account,
            Err(_) => tokio::time::sleep(Duration::from_millis(20)).await,
        }
    }
}

/// Returns the total balance, and the numbers of the credits and of the payments.
async fn total(handle: &Entities<Account>, accounts: impl Iterator<Item = u64>) -> String {
    let mut sum = 0;
    let mut credits = 0;
    let mut payments = 0;
    let reads = stream::iter(accounts).map(|account| read(handle, account));
    let mut accounts = reads.buffer_unordered(WAITING_MAX);
    while let Some(account) = accounts.next().await {
        sum += balance(&account);
        credits += account.credits;
        payments += account.payments;
    }
    format!("{sum} {credits} {payments}")
}

fn commands() -> mpsc::UnboundedReceiver<String> {
    let (command, commands) = mpsc::unbounded_channel();
    std::thread::spawn(move || {
        for line in std::io::stdin().lock().lines().map_while(Result::ok) {
            if command.send(line).is_err() {
                return;
            }
        }
    });
    commands
}
