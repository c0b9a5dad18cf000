//! The SQL inbox and an export, against durable messages in the same app.
//!
//! Usage: `sql URL [MESSAGES] [directory]`. The database must be empty. The app is stored there too,
//! unless the last argument is given.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

use futures_util::future::try_join_all;
use serde::{Deserialize, Serialize};
use treewarden::app::prelude::*;
use treewarden::app::tokio_postgres::{Client, NoTls};
use treewarden::app::{PostgresTarget, SqlInbox, tokio_postgres};
use treewarden::prelude::{Supervisor, System};

const KEYS: u64 = 1000;
const SENDERS: u64 = 32;
/// The number of messages that one command sends.
const EACH: u64 = 50;
const DELAYS: usize = 200;

static HANDLED: AtomicU64 = AtomicU64::new(0);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "tally", version = 1)]
struct Tally(u64);

#[treewarden::entity(name = "tallies", key = u64)]
impl Tally {
    pub fn add(&mut self, amount: u64) {
        self.0 += amount;
        HANDLED.fetch_add(1, Relaxed);
    }

    pub fn spread(&self, cx: &mut Context<Self>, first: u64) {
        for number in first..first + EACH {
            cx.send(cx.of::<Tally>(number % KEYS).add(1));
        }
    }
}

async fn connect(url: &str) -> Result<Client, Failure> {
    let (client, connection) = tokio_postgres::connect(url, NoTls).await?;
    tokio::spawn(connection);
    Ok(client)
}

fn resident_mib() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    let kib = line.and_then(|line| line.split_whitespace().next()?.parse().ok());
    kib.unwrap_or(0_u64) >> 10
}

/// Waits until this many messages were handled, and returns the peak of the resident memory.
async fn handled(count: u64) -> u64 {
    let mut peak = 0;
    while HANDLED.load(Relaxed) < count {
        peak = peak.max(resident_mib());
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    HANDLED.fetch_sub(count, Relaxed);
    peak
}

async fn send_messages(tallies: &Entities<Tally>, count: u64) -> Result<(), Failure> {
    let sender = |own| async move {
        for first in (own * EACH..count).step_by((SENDERS * EACH) as usize) {
            tallies.of(KEYS + own).spread(first).await?;
        }
        Ok::<_, Failure>(())
    };
    try_join_all((0..SENDERS).map(sender)).await?;
    handled(count).await;
    Ok(())
}

fn send(first: u64, count: u64) -> String {
    format!(
        "SELECT count(treewarden.send('tallies', (n % {KEYS})::text, 'add', '{{\"amount\": 1}}'))
        FROM generate_series({first}, {first} + {count} - 1) AS n"
    )
}

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let mut arguments = std::env::args().skip(1);
    let usage = || Failure::msg("usage: sql URL [MESSAGES] [directory]");
    let url = arguments.next().ok_or_else(usage)?;
    let count = arguments
        .next()
        .map_or(Ok(200_000), |text| text.parse::<u64>())?;
    let count = count.next_multiple_of(SENDERS * EACH);
    let dir = tempfile::tempdir()?;
    let is_in_database = arguments.next().is_none();
    let start = async |has_export: bool| {
        let mut config = AppConfig::new("bench").data_dir(dir.path());
        if is_in_database {
            config = config.database_url(&url);
        }
        let system = System::new("bench");
        let mut app = App::open(&system, config).await?;
        let tallies = app.entities::<Tally>()?;
        let target = PostgresTarget::new(&url)?;
        app.sql_inbox(SqlInbox::new(&target).expose(&tallies, "add"))?;
        let export = has_export.then(|| app.export(&tallies, "tallies", &target));
        let tree = Supervisor::one_for_one("bench").child(app.child());
        Ok::<_, Failure>((tallies, export.transpose()?, tree.start(&system).await?))
    };
    let rate = |started: Instant| count as f64 / started.elapsed().as_secs_f64();
    let client = connect(&url).await?;

    let (tallies, _, tree) = start(false).await?;
    send_messages(&tallies, SENDERS * EACH).await?;
    let started = Instant::now();
    client.batch_execute(&send(0, count)).await?;
    let peak = handled(count).await;
    let backlog = rate(started);

    let started = Instant::now();
    let url = &url;
    let sender = |own| async move {
        let client = connect(url).await?;
        for number in (own..count).step_by(SENDERS as usize) {
            client.batch_execute(&send(number, 1)).await?;
        }
        Ok::<_, Failure>(())
    };
    try_join_all((0..SENDERS).map(sender)).await?;
    handled(count).await;
    let single = rate(started);

    let started = Instant::now();
    send_messages(&tallies, count).await?;
    let messages = rate(started);

    let mut delays = Vec::new();
    for number in 0..DELAYS {
        tokio::time::sleep(Duration::from_millis(20)).await;
        client.batch_execute(&send(number as u64, 1)).await?;
        let committed = Instant::now();
        while HANDLED.swap(0, Relaxed) == 0 {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        delays.push(committed.elapsed());
    }
    delays.sort();
    tree.shutdown().await;

    let (tallies, export, tree) = start(true).await?;
    let export = export.expect("it was added");
    export.caught_up().await?;
    send_messages(&tallies, SENDERS * EACH).await?;
    let started = Instant::now();
    send_messages(&tallies, count).await?;
    export.caught_up().await?;
    let exported = rate(started);
    tree.shutdown().await;

    for (name, rate) in [
        ("durable messages", messages),
        ("inbox, all in one transaction", backlog),
        ("inbox, a transaction for each", single),
        ("durable messages, exported", exported),
    ] {
        println!("{name:32}{rate:8.0} /s {:6.2}", rate / messages);
    }
    let median = delays[DELAYS / 2];
    let high = delays[DELAYS * 99 / 100];
    println!("from the commit to the handler: median {median:.1?}, 99th percentile {high:.1?}");
    println!("peak memory with a backlog of {count}: {peak} MiB");
    Ok(())
}
