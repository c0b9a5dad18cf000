//! A ledger under random faults. `TREEWARDEN_SEEDS=100` runs more seeds.
//!
//! - Safety: accounts are linearizable, each effect happens once and in order, and the view and a
//!   restored backup have exact totals. Subscribers get each event once and in order.
//!   Requests and bulk operations take effect once, and a deleted entity does not return.
//!   A call that races with a deletion takes effect either before or after it.
//!   A reply precedes the later messages of its sender, and no call starts after its deadline.
//! - Each run also checks one of the [duties]: bulk operations, fairness, broadcasts and rollouts.
//! - Each run ends with the [shop]: failing commands, a rollback, and an outage of days.
//! - Half of the runs have no setting but their storage. The others take backups, and most of them
//!   upgrade their formats during the faults. An operator pauses work in half of all runs.
//! - Liveness: the healthy nodes serve every account, although the fault of another node lasts. An
//!   overloaded entity keeps serving.
//! - Health: a node reports each long outage and each lasting disk fault, and all reports clear
//!   afterwards.

mod bank;
mod cards;
mod clients;
mod duties;
mod episodes;
mod shop;
mod subscribers;

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use futures_util::future::{OptionFuture, join_all};
use tokio::time::{Instant, sleep};
use treewarden::app::Outcome;
use treewarden::persistence::backup::service::Archive;
use treewarden::runtime::Failure;
use treewarden::sharding::range_count;
use treewarden::testkit::{NodeFault, Simulation, TestCluster, TestClusterBuilder};
use treewarden_test_support::{soak, temp_dir};

use self::bank::{
    ACCOUNTS, AUDITS, Account, Bank, Deliveries, MATURITY, Transfer, bank, is_withdrawn,
    needs_confirmation, starts_billing,
};
use self::clients::{Clients, History, problems};
use self::duties::Duty;
use self::subscribers::{Subscriber, follow_broadcasts};
use super::reply_versions::Release;

const SECOND: Duration = Duration::from_secs(1);

/// The bound for a failover, for pending effects, and for a health report to clear.
const RECOVERY: Duration = Duration::from_secs(90);

/// The [`seeds`] with this many ranges have harsh faults.
const HARSH_RANGES: usize = 16;

#[derive(Clone, Copy)]
pub(super) enum Storage {
    Disks,
    Database,
    /// A database that is also the authority of the cluster.
    Replicas,
}

/// Returns how long the random faults continue. Unoptimized, a cluster is about ten times slower.
fn faults() -> Duration {
    Duration::from_secs(if cfg!(debug_assertions) { 20 } else { 120 })
}

/// Most seeds have few ranges, which is many times faster. One in 32 has those of production.
pub(super) fn seeds(count: u64) -> Simulation {
    let mut ranges = [8, 8, 8, 16].repeat(8);
    (ranges[15], ranges[31]) = (32, 256);
    let simulation = Simulation::new().time_limit(Duration::from_hours(100));
    simulation.seeds(count).ranges(&ranges)
}

#[test]
fn single_process_keeps_its_guarantees_under_random_faults() {
    seeds(soak(2, 32)).run(async || run(1, Storage::Disks).await);
}

#[test]
fn single_process_on_a_database_keeps_its_guarantees() {
    seeds(soak(1, 32)).run(async || run(1, Storage::Database).await);
}

#[test]
fn cluster_keeps_its_guarantees_under_random_faults() {
    seeds(soak(1, 4)).run(async || run(3, Storage::Disks).await);
}

#[test]
fn cluster_on_a_database_keeps_its_guarantees() {
    seeds(soak(1, 4)).run(async || run(3, Storage::Database).await);
}

#[test]
fn replicas_keep_their_guarantees() {
    seeds(soak(1, 4)).run(async || run(3, Storage::Replicas).await);
}

#[test]
fn single_process_fulfills_every_duty() {
    seeds(soak(1, 8)).run(async || run_duties(1, Storage::Disks, &Duty::ALL).await);
}

#[test]
fn replicas_fulfill_the_duties_that_need_several_nodes() {
    let duties = soak(&[Duty::DenyOnlyNoEffect, Duty::RollOut][..], &Duty::ALL);
    seeds(soak(1, 4)).run(async || run_duties(3, Storage::Replicas, duties).await);
}

async fn run_duties(nodes: usize, storage: Storage, duties: &[Duty]) {
    let deliveries = Deliveries::default();
    let backups = temp_dir();
    let mut cluster = start(nodes, storage, 128 << 10, &deliveries, backups.path()).await;
    for duty in duties {
        duty.check(&mut cluster, &deliveries).await;
    }
}

async fn start(
    nodes: usize,
    storage: Storage,
    cache: u64,
    deliveries: &Deliveries,
    backups: &Path,
) -> TestCluster<Bank> {
    let dir = backups.to_owned();
    let every = Duration::from_secs(60);
    let level = Simulation::random(1..4) as u32;
    let cluster = TestClusterBuilder::new(nodes).configure(move |config| {
        let config = config
            .backup_dir(&dir)
            .backup_every(every)
            .format_level_for_tests(level)
            .index_cache_kib(cache);
        match storage {
            Storage::Disks => config,
            // The seed chooses the setting at each start of a replica, so most clusters are mixed.
            Storage::Replicas => config.fast_failover(Simulation::random(0..3) > 0),
            Storage::Database => config.database_url("postgres://simulated"),
        }
    });
    let cluster = match storage {
        Storage::Replicas => cluster.cluster_on_postgres("postgres://simulated"),
        _ => cluster,
    };
    cluster
        .start(bank(deliveries.clone(), Release::first))
        .await
        .unwrap()
}

async fn start_without_settings(
    nodes: usize,
    storage: Storage,
    deliveries: &Deliveries,
) -> TestCluster<Bank> {
    Simulation::note("starting without settings");
    let cluster = TestClusterBuilder::new(nodes);
    let cluster = match storage {
        Storage::Disks => cluster,
        Storage::Database => {
            cluster.configure(|config| config.database_url("postgres://simulated"))
        }
        Storage::Replicas => cluster.cluster_on_postgres("postgres://simulated"),
    };
    let starting = cluster.start(bank(deliveries.clone(), Release::first));
    starting.await.unwrap()
}

/// Runs the clients beside a few random faults, without the long episodes and checks of [`run`].
pub(super) async fn run_briefly(nodes: usize, storage: Storage) {
    let backups = temp_dir();
    let mut cluster = start(nodes, storage, 4, &Deliveries::default(), backups.path()).await;
    let clients = Clients::new(cluster.client());
    let faults = async {
        cluster.random_faults(Duration::from_secs(10)).await;
        clients.is_done.set(true);
    };
    tokio::join!(clients.run(), faults);
}

pub(super) async fn run(nodes: usize, storage: Storage) {
    let deliveries = Deliveries::default();
    let backups = temp_dir();
    // With tiny pages, a few entities take the paths of a large service.
    if let Some(&items_max) = [2, 3, 8].get(Simulation::random(0..4) as usize) {
        Simulation::stress_shortcuts(items_max);
    }
    // With a tiny cache, nearly all journals are in index files, which are merged all the time.
    let cache = [1, 4, 16, 128 << 10][Simulation::random(0..4) as usize];
    let has_settings = Simulation::random(0..2) == 0;
    let mut cluster = if has_settings {
        start(nodes, storage, cache, &deliveries, backups.path()).await
    } else {
        start_without_settings(nodes, storage, &deliveries).await
    };
    let clients = Clients::new(cluster.client());
    let mut subscribers = [0, 0, 1].map(|key| Subscriber::new(cluster.client(), key, storage));
    let subscribing = join_all(subscribers.iter_mut().map(async |subscriber| {
        while !clients.is_done.get() {
            subscriber.receive().await;
        }
    }));
    let operator = cluster.client();
    let upgrading = async {
        sleep(faults() * Simulation::random(0..100) as u32 / 100).await;
        while !clients.is_done.get() && operator.node().await.admin.upgrade_formats().await.is_err()
        {
            sleep(Duration::from_secs(1)).await;
        }
    };
    let listening = follow_broadcasts(cluster.client(), &clients.is_done);
    let nodes = cluster.client();
    let start = faults() * Simulation::random(0..200) as u32 / 100;
    let pausing =
        OptionFuture::from((start < faults()).then(|| episodes::pause_some_work(nodes, start)));
    let faults = async {
        match range_count() {
            HARSH_RANGES => cluster.harsh_faults(faults(), episodes::touch_all).await,
            _ => cluster.random_faults(faults()).await,
        }
        episodes::lose_commits(&mut cluster, &clients).await;
        episodes::outlast_a_deadline(&mut cluster).await;
        if Simulation::random(0..4) == 0 {
            episodes::overload(&mut cluster).await;
        }
        episodes::survive_a_lasting_fault(&mut cluster).await;
        // The faults may have kept a single process down for the whole time.
        eventually("a transfer succeeds", async || {
            same(clients.history.borrow().acknowledged.is_empty(), false)
        })
        .await;
        clients.is_done.set(true);
    };
    tokio::join!(
        clients.run(),
        subscribing,
        listening,
        upgrading,
        pausing,
        faults
    );

    eventually("the formats are upgraded", async || {
        cluster.node(0).admin.upgrade_formats().await?;
        same(cluster.node(0).admin.formats().await?.remaining, [].into())
    })
    .await;
    let accounts = settled(cluster.node(0)).await;
    join_all(subscribers.map(|subscriber| subscriber.check(&accounts))).await;
    let history = clients.history.take();
    check_replies(&accounts, &history);
    for key in history.deleted {
        let tally = cluster.node(0).tallies.of(key);
        let total = eventually("a tally is served", async || Ok(tally.audits().await?)).await;
        assert_eq!(total, 0, "the deleted tally {key} has returned");
    }
    let mut lost = history.unreplicated;
    lost.retain(|transfer| !accounts[transfer.from].sent.contains(transfer));
    check_deliveries(&accounts, &deliveries, &lost).await;
    for node in cluster.running() {
        let problems = async || same(problems(cluster.system(node)), vec![]);
        eventually(&format!("node {node} is healthy"), problems).await;
    }
    let duty = Duty::ALL[Simulation::random(0..Duty::ALL.len() as u64) as usize];
    // Its thousand cards would multiply the cost of the run.
    if soak(!matches!(duty, Duty::EndBackfill), true) {
        duty.check(&mut cluster, &deliveries).await;
    }
    check_schedule(&mut cluster).await;
    check_distant_timers(&mut cluster).await;
    let ids = Archive::at(backups.path()).list().await.unwrap();
    shop::run(&mut cluster, &deliveries).await;
    drop(cluster);

    // Without settings, an app takes no backups.
    if !has_settings {
        return;
    }
    let id = ids.into_iter().max().expect("a backup has been taken");
    Simulation::note("restoring the last backup before the shop");
    let restored = TestClusterBuilder::new(1).configure(move |config| {
        let config = config.restore_from(backups.path()).restore_id(&id);
        config.index_cache_kib(cache)
    });
    let mut restored = restored
        .start(bank(Deliveries::default(), Release::first))
        .await
        .unwrap();
    for (mut earlier, later) in settled(restored.node(0)).await.into_iter().zip(&accounts) {
        earlier.sent.retain(|transfer| !lost.contains(transfer));
        assert!(
            later.sent.starts_with(&earlier.sent),
            "the backup has other transfers"
        );
    }
    check_clock_jump(&mut restored).await;
}

/// A clock jump of many years fires the distant timers, but expires no idempotency key.
async fn check_clock_jump(cluster: &mut TestCluster<Bank>) {
    /// A node that has just started checks the age of its keys within this time.
    const EXPIRY_CHECK: Duration = Duration::from_secs(40);
    let tally = cluster.node(0).tallies.of(0);
    let count = async || tally.count().idempotency_key("clock jump").await.unwrap();
    let first = count().await;
    sleep(EXPIRY_CHECK).await;
    check_distant_timers(cluster).await;
    sleep(EXPIRY_CHECK).await;
    assert_eq!(count().await, first, "a clock jump has expired a key");
}

/// Sets the clocks past all distant timers, of which exactly one must fire for each transfer.
async fn check_distant_timers(cluster: &mut TestCluster<Bank>) {
    for node in cluster.running() {
        cluster.inject(node, NodeFault::ClockJump(2 * MATURITY.as_secs() as i64));
    }
    for key in 0..ACCOUNTS as u32 {
        let account = cluster.node(0).accounts.of(key);
        // A new timer makes the range check its clock at once.
        eventually("each distant timer fires once", async || {
            account.nudge().await?;
            sleep(Duration::from_millis(500)).await;
            let Account {
                mut matured,
                mut cleared,
                ..
            } = account.statement().await?;
            matured.sort();
            cleared.sort();
            same(matured, cleared)
        })
        .await;
    }
}

/// Returns the accounts once all messages, timers, activities and rows have taken effect exactly once.
async fn settled(bank: &Bank) -> Vec<Account> {
    episodes::resume_all_work(bank).await;
    let accounts = eventually(
        "each message and timer takes effect once, in order",
        async || {
            let mut accounts = Vec::new();
            for key in 0..ACCOUNTS as u32 {
                accounts.push(bank.accounts.of(key).statement().await?);
            }
            for (from, sender) in accounts.iter().enumerate() {
                for (to, receiver) in accounts.iter().enumerate() {
                    let received = amounts(
                        receiver
                            .received
                            .iter()
                            .filter(|transfer| transfer.from == from),
                    );
                    same(
                        received,
                        amounts(sender.sent.iter().filter(|transfer| transfer.to == to)),
                    )?;
                }
                let mut cleared = sender.cleared.clone();
                let mut sent = amounts(&sender.sent);
                cleared.sort();
                sent.sort();
                same(screened(sender), sent.clone())?;
                check_requests_and_billings(sender, &sent, &accounts)?;
                same(cleared, sent)?;
                same(&sender.overtaken, &Vec::new())?;
            }
            Ok(accounts)
        },
    )
    .await;
    eventually("the view has every balance", async || {
        for (key, account) in (0..).zip(&accounts) {
            let sum = |transfers| amounts(transfers).iter().sum::<i64>();
            let row = bank.balances.get(key as u32).await?.unwrap_or_default();
            same(row.0, sum(&account.received) - sum(&account.sent))?;
        }
        Ok(())
    })
    .await;
    eventually("the index has the rows of the view", async || {
        let (token, ()) = bank.accounts.of(0).touch().with_token().await?;
        let indexed = bank.by_balance.range(..).limit(ACCOUNTS);
        let indexed = indexed.including(&token).await?;
        let mut listed = bank.balances.list(None, ACCOUNTS).await?;
        listed.rows.sort_by_key(|(_, row)| row.0);
        same(indexed, listed)
    })
    .await;
    accounts
}

/// Checks the outcomes of an account's activities, and returns their amounts in sorted order.
fn screened(account: &Account) -> Vec<i64> {
    let mut amounts = Vec::new();
    for &(amount, ref outcome) in &account.screened {
        if !(is_withdrawn(amount) && *outcome == Outcome::Cancelled) {
            assert_eq!(*outcome, Outcome::Done(amount));
        }
        amounts.push(amount);
    }
    amounts.sort();
    amounts
}

/// Each request of an account has returned its amount. Each of its bulk operations has visited the
/// account itself, and as many accounts as it has counted, once each.
fn check_requests_and_billings(
    account: &Account,
    sent: &[i64],
    all: &[Account],
) -> Result<(), Failure> {
    let selected = |test: fn(i64) -> bool| {
        sent.iter()
            .copied()
            .filter(|&amount| test(amount))
            .collect::<Vec<_>>()
    };
    let mut confirmed: Vec<_> = account
        .confirmed
        .iter()
        .map(|outcome| outcome.clone().into_result().unwrap())
        .collect();
    confirmed.sort();
    same(confirmed, selected(needs_confirmation))?;
    let mut ended = Vec::new();
    for (amount, outcome) in &account.billings {
        let visits =
            |account: &Account| account.bills.iter().filter(|&bill| bill == amount).count() as u64;
        same(
            (visits(account), all.iter().map(visits).max()),
            (1, Some(1)),
        )?;
        same(
            outcome.clone().into_result().unwrap().handled,
            all.iter().map(visits).sum(),
        )?;
        ended.push(*amount);
    }
    ended.sort();
    same(ended, selected(starts_billing))
}

/// No fault stops a schedule. It would wait out an hour by which a clock was ahead, so this check
/// sets the clocks past that.
async fn check_schedule(cluster: &mut TestCluster<Bank>) {
    let tally = cluster.node(0).tallies.of(AUDITS);
    let before = eventually("the audits are served", async || Ok(tally.audits().await?)).await;
    for node in cluster.running() {
        cluster.inject(node, NodeFault::ClockJump(3 * 3600));
    }
    eventually("the schedule runs", async || {
        same(tally.audits().await? > before, true)
    })
    .await;
}

fn check_replies(accounts: &[Account], history: &History) {
    assert!(
        !history.acknowledged.is_empty(),
        "no transfer has succeeded"
    );
    for (transfer, reply) in &history.acknowledged {
        let stored = accounts[transfer.from].sent.get(reply - 1);
        assert_eq!(stored, Some(transfer), "an acknowledged transfer is lost");
    }
    let mut unique = BTreeSet::new();
    for (account, seen) in accounts.iter().zip(history.seen) {
        assert!(
            account.sent.len() >= seen,
            "a client has read a transfer that is lost"
        );
        for transfer in &account.sent {
            assert!(
                unique.insert(transfer.amount),
                "{transfer:?} took effect twice"
            );
            assert!(
                !history.refused.contains(transfer),
                "the refused {transfer:?} took effect"
            );
        }
    }
}

/// A receiver that ignores repeated keys must get each account's transfers once, in order.
///
/// A command that runs again after a lost commit must therefore repeat its key.
async fn check_deliveries(accounts: &[Account], deliveries: &Deliveries, lost: &[Transfer]) {
    eventually("the outbox delivers each transfer in order", async || {
        let mut first = deliveries.lock().unwrap().clone();
        let mut keys = BTreeSet::new();
        first.retain(|(key, transfer)| keys.insert(key.clone()) && !lost.contains(transfer));
        accounts.iter().enumerate().try_for_each(|(from, account)| {
            let delivered = first
                .iter()
                .map(|delivery| &delivery.1)
                .filter(|transfer| transfer.from == from);
            same(amounts(delivered), amounts(&account.sent))
        })
    })
    .await;
}

fn amounts<'a>(transfers: impl IntoIterator<Item = &'a Transfer>) -> Vec<i64> {
    transfers
        .into_iter()
        .map(|transfer| transfer.amount)
        .collect()
}

fn same<T: PartialEq + std::fmt::Debug>(found: T, expected: T) -> Result<(), Failure> {
    if found == expected {
        Ok(())
    } else {
        Err(Failure::msg(format!(
            "found {found:?}, expected {expected:?}"
        )))
    }
}

async fn eventually<T>(what: &str, check: impl AsyncFn() -> Result<T, Failure>) -> T {
    let started = Instant::now();
    loop {
        match check().await {
            Ok(value) => return value,
            Err(error) => assert!(started.elapsed() < RECOVERY, "violated: {what}: {error}"),
        }
        sleep(Duration::from_secs(1)).await;
    }
}
