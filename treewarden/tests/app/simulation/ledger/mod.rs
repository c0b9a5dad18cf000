//! A ledger under random faults. `TREEWARDEN_SEEDS=100` runs more seeds.
//!
//! - Safety: accounts are linearizable, each effect happens once and in order, and the view and a
//!   restored backup have exact totals.
//! - Liveness: the healthy nodes serve every account, although the fault of another node lasts.
//! - Health: a node reports each long outage, and all reports clear afterwards.

mod bank;
mod clients;

use std::collections::BTreeSet;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden::persistence::backup::service::Archive;
use treewarden::runtime::Failure;
use treewarden::testkit::{NodeFault, Simulation, TestCluster, TestClusterBuilder};
use treewarden_test_support::{soak, temp_dir};

use self::bank::{ACCOUNTS, Account, Bank, Deliveries, Transfer, bank};
use self::clients::{Clients, History};

/// The bound for a failover, for pending effects, and for a health report to clear.
const RECOVERY: Duration = Duration::from_secs(90);
/// A lasting fault is checked after this time, when the other nodes have reacted to it.
const LASTING: Duration = Duration::from_secs(40);

#[test]
fn single_process_keeps_its_guarantees_under_random_faults() {
    let test = async || run(1, Duration::from_secs(120)).await;
    Simulation::new().seeds(soak(3, 100)).run(test);
}

#[test]
fn cluster_keeps_its_guarantees_under_random_faults() {
    let test = async || run(3, Duration::from_secs(soak(15, 120))).await;
    Simulation::new().seeds(soak(1, 4)).run(test);
}

/// Runs the workload through a few faults, without the final checks.
pub(super) async fn run_briefly(nodes: usize) {
    let mut cluster = TestCluster::start(nodes, bank(Deliveries::default()))
        .await
        .unwrap();
    let clients = Clients::new(cluster.client());
    let faults = async {
        cluster.inject(0, NodeFault::PowerLoss);
        sleep(Duration::from_secs(1)).await;
        cluster.repair(0).await.unwrap();
        cluster.inject_random();
        sleep(Duration::from_secs(6)).await;
    };
    tokio::select! { () = clients.run() => {} () = faults => {} }
}

pub(super) async fn run(nodes: usize, duration: Duration) {
    let (deliveries, backups) = (Deliveries::default(), temp_dir());
    let (dir, every) = (backups.path().to_owned(), Duration::from_secs(60));
    let cluster = TestClusterBuilder::new(nodes)
        .configure(move |config| config.backup_dir(&dir).backup_every(every));
    let mut cluster = cluster.start(bank(deliveries.clone())).await.unwrap();
    let clients = Clients::new(cluster.client());
    let faults = async {
        cluster.random_faults(duration).await;
        survive_a_lasting_fault(&mut cluster).await;
        clients.is_done.set(true);
    };
    tokio::join!(clients.run(), faults);

    let accounts = settled(cluster.node(0)).await;
    check_replies(&accounts, &clients.history.borrow());
    check_deliveries(&accounts, &deliveries).await;
    for node in cluster.running() {
        let problems = async || same(cluster.system(node).health().read(), vec![]);
        eventually(&format!("node {node} is healthy"), problems).await;
    }
    drop(cluster);

    let ids = Archive::at(backups.path()).list().await.unwrap();
    assert!(!ids.is_empty(), "no backup has been taken");
    Simulation::note("restoring the newest backup");
    let restored = TestClusterBuilder::new(1).configure(move |it| it.restore_from(backups.path()));
    let restored = restored.start(bank(Deliveries::default())).await.unwrap();
    for (earlier, later) in settled(restored.node(0)).await.iter().zip(&accounts) {
        assert!(
            later.sent.starts_with(&earlier.sent),
            "the backup has other transfers"
        );
    }
}

async fn survive_a_lasting_fault(cluster: &mut TestCluster<Bank>) {
    Simulation::note("the next fault lasts");
    let (faulty, _) = cluster.inject_random();
    sleep(LASTING).await;
    eventually("the healthy nodes serve every account", async || {
        for node in cluster.running().into_iter().filter(|&node| node != faulty) {
            for key in 0..ACCOUNTS as u32 {
                let touched = cluster.node(node).accounts.of(key).touch().await;
                let owner = cluster.owner(key);
                touched.map_err(|error| {
                    Failure::msg(format!(
                        "account {key} on {owner:?}, through node {node}: {error}"
                    ))
                })?;
            }
        }
        Ok(())
    })
    .await;
    cluster.repair(faulty).await.unwrap();
    cluster.ready().await;
}

/// Returns the accounts once all messages, timers and rows have taken effect exactly once.
async fn settled(bank: &Bank) -> Vec<Account> {
    let accounts = eventually(
        "each message and timer takes effect once, in order",
        async || {
            let mut accounts = Vec::new();
            for key in 0..ACCOUNTS as u32 {
                accounts.push(bank.accounts.of(key).statement().await?);
            }
            for (from, sender) in accounts.iter().enumerate() {
                for (to, receiver) in accounts.iter().enumerate() {
                    let received = amounts(receiver.received.iter().filter(|it| it.from == from));
                    same(
                        received,
                        amounts(sender.sent.iter().filter(|it| it.to == to)),
                    )?;
                }
                let (mut cleared, mut sent) = (sender.cleared.clone(), amounts(&sender.sent));
                cleared.sort();
                sent.sort();
                same(cleared, sent)?;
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
    accounts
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
async fn check_deliveries(accounts: &[Account], deliveries: &Deliveries) {
    eventually("the outbox delivers each transfer in order", async || {
        let (mut first, mut keys) = (deliveries.lock().unwrap().clone(), BTreeSet::new());
        first.retain(|(key, _)| keys.insert(key.clone()));
        accounts.iter().enumerate().try_for_each(|(from, account)| {
            let delivered = first.iter().map(|it| &it.1).filter(|it| it.from == from);
            same(amounts(delivered), amounts(&account.sent))
        })
    })
    .await;
}

fn amounts<'a>(transfers: impl IntoIterator<Item = &'a Transfer>) -> Vec<i64> {
    transfers.into_iter().map(|it| it.amount).collect()
}

fn same<T: PartialEq + std::fmt::Debug>(found: T, expected: T) -> Result<(), Failure> {
    match found == expected {
        true => Ok(()),
        false => Err(Failure::msg(format!(
            "found {found:?}, expected {expected:?}"
        ))),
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
