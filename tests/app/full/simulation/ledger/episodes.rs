//! The faults that need their own workload or check.

use std::time::Duration;

use futures_util::future::{join_all, try_join_all};
use tokio::time::{sleep, timeout};
use treewarden::app::Deliveries;
use treewarden::runtime::Failure;
use treewarden::testkit::{NodeFault, Simulation, TestClient, TestCluster};

use super::bank::{ACCOUNTS, Account, Bank, REVIEW};
use super::clients::{Clients, problems};
use super::eventually;

const SECOND: Duration = Duration::from_secs(1);
/// A lasting fault is checked after this time, when the other nodes have reacted to it.
const LASTING: Duration = Duration::from_secs(40);

/// Fails over to a standby that lacks the last commits. Only those may be lost.
pub(super) async fn lose_commits(cluster: &mut TestCluster<Bank>, clients: &Clients) {
    let Some(mut database) = cluster.database() else {
        return;
    };
    // The other clients would take the loss for a violation.
    let _alone = clients.turn.write().await;
    database.stop_replication();
    let faulty = (Simulation::random(0..2) == 0).then(|| cluster.inject_random().0);
    let transfers = async {
        loop {
            clients.transfer_unreplicated().await;
            sleep(SECOND / 10).await;
        }
    };
    let _ = timeout(
        Duration::from_millis(Simulation::random(0..8000)),
        transfers,
    )
    .await;
    database.fail_over();
    if let Some(node) = faulty {
        cluster.repair(node).await.unwrap();
    }
    // These start before all nodes know of the failover.
    join_all((0..ACCOUNTS).map(|_| clients.transfer_durably())).await;
    // An idle node serves reads from the lost history until its next check of the database.
    sleep(SECOND).await;
    cluster.ready().await;
}

/// Pauses a node for longer than the timeout of a call. That call must not start afterward.
pub(super) async fn outlast_a_deadline(cluster: &mut TestCluster<Bank>) {
    const KEY: u32 = u32::MAX - 1;
    let Some(owner) = cluster.owner(KEY).filter(|_| cluster.running().len() > 1) else {
        return;
    };
    let caller = cluster.running().into_iter().find(|&node| node != owner);
    let tally = cluster.node(caller.unwrap()).tallies.of(KEY);
    cluster.inject(owner, NodeFault::Pause);
    let result = tally.audit().timeout(SECOND).await;
    sleep(SECOND * Simulation::random(2..20) as u32).await;
    cluster.repair(owner).await.unwrap();
    sleep(SECOND).await;
    cluster.ready().await;
    let audits = eventually("the tally is served", async || Ok(tally.audits().await?)).await;
    assert_eq!(audits, i64::from(result.is_ok()), "a call has started late");
}

fn pausable() -> [Deliveries; 4] {
    [
        Deliveries::to_activity("screen"),
        Deliveries::to_activity("billing"),
        Deliveries::to_outbox("receipts"),
        Deliveries::to_type::<Account>(),
    ]
}

/// Pauses one kind of work for a while. A fault can leave either step unfinished.
pub(super) async fn pause_some_work(nodes: TestClient<Bank>, start: Duration) {
    let paused = &pausable()[Simulation::random(0..4) as usize];
    sleep(start).await;
    Simulation::note(format_args!("pausing {paused:?}"));
    drop(timeout(10 * SECOND, nodes.node().await.admin.pause(paused)).await);
    sleep(SECOND * Simulation::random(0..15) as u32).await;
    drop(timeout(10 * SECOND, nodes.node().await.admin.resume(paused)).await);
}

pub(super) async fn resume_all_work(bank: &Bank) {
    eventually("all work is resumed", async || {
        for paused in bank.admin.paused().await? {
            bank.admin.resume(&paused).await?;
        }
        Ok(())
    })
    .await;
}

/// Offers an entity three times what it can handle. It must keep doing useful work.
pub(super) async fn overload(cluster: &mut TestCluster<Bank>) {
    const CALLS: u32 = 240;
    Simulation::note("overloading an entity");
    let nodes = cluster.client();
    let call = async |number: u32| {
        sleep(REVIEW * number / 3).await;
        let review = nodes.node().await.tallies.of(u32::MAX).review();
        review
            .idempotency_key(number.to_string())
            .timeout(4 * SECOND)
            .await
    };
    let results = join_all((0..CALLS).map(call)).await;
    let later = &results[results.len() / 2..];
    let served = later.iter().flatten().count();
    let capacity = later.len() / 3;
    assert!(
        2 * served >= capacity,
        "an overloaded entity has served {served} calls, and has the capacity for {capacity}"
    );
}

/// Writes to tallies that no client uses. An account would not do, because replaying its events from
/// the small files of a simulated database can take longer than the timeout of this check.
pub(super) async fn touch_all(bank: &Bank) -> Result<(), Failure> {
    let touch = async |key| bank.tallies.of(key).audit().await;
    try_join_all((100..116).map(touch)).await?;
    Ok(())
}

pub(super) async fn survive_a_lasting_fault(cluster: &mut TestCluster<Bank>) {
    Simulation::note("the next fault lasts");
    let (faulty, fault) = cluster.inject_random();
    sleep(3 * SECOND).await;
    if fault == NodeFault::DiskFull {
        // The other program also takes the reserve that the node has released.
        cluster.inject(faulty, fault);
    }
    sleep(LASTING).await;
    if cluster.database().is_none() {
        check_disk_report(cluster, faulty, fault).await;
    }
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

/// The failing calls alone make a node unhealthy, but the operator also needs their cause.
async fn check_disk_report(cluster: &TestCluster<Bank>, node: usize, fault: NodeFault) {
    let reason = match fault {
        NodeFault::DiskFull => "the disk is full",
        NodeFault::DiskHangs => "the disk hangs",
        NodeFault::DiskFails => "the disk returns errors",
        _ => return,
    };
    eventually(&format!("node {node} reports that {reason}"), async || {
        let problems = problems(cluster.system(node));
        if problems.iter().any(|problem| problem.reason == reason) {
            Ok(())
        } else {
            Err(Failure::msg(format!("it reports {problems:?}")))
        }
    })
    .await;
}
