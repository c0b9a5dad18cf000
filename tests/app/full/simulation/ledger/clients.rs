//! The workload, and the checks that run beside it.

use std::cell::{Cell, RefCell};
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::sync::RwLock;
use tokio::time::{Instant, sleep, timeout};
use treewarden::app::CallError;
use treewarden::runtime::{HealthProblem, System};
use treewarden::testkit::{Simulation, TestClient};

use super::bank::{ACCOUNTS, AUDITS, Bank, HEARTBEAT, Transfer};

const CLIENTS: u32 = 3;
/// The tallies whose calls race with deletions. No other work uses them.
const RACED: std::ops::Range<u32> = 1_000_000..1_000_016;
const CLIENT_TIMEOUT: Duration = Duration::from_secs(6);
/// No sequence of faults lasts this long.
const OUTAGE_MAX: Duration = Duration::from_secs(900);
/// A node must report a problem once a key has not been served for this long.
const UNREPORTED_MAX: Duration = Duration::from_secs(30);

/// What the clients have observed.
#[derive(Default)]
pub(super) struct History {
    /// The acknowledged transfers, with the replies.
    pub(super) acknowledged: Vec<(Transfer, usize)>,
    /// The transfers whose errors promised that they had no effect.
    pub(super) refused: Vec<Transfer>,
    /// The transfers that a failover of the database may have lost.
    pub(super) unreplicated: Vec<Transfer>,
    /// The tallies that were deleted while their activities were calling them.
    pub(super) deleted: Vec<u32>,
    /// The highest number of transfers that each account has shown to any client.
    pub(super) seen: [usize; ACCOUNTS],
}

pub(super) struct Clients {
    nodes: TestClient<Bank>,
    pub(super) history: RefCell<History>,
    pub(super) is_done: Cell<bool>,
    /// Each client holds it for reading during an operation.
    pub(super) turn: RwLock<()>,
    numbered: Cell<i64>,
    /// The longest pause of a client. Idle entities and stores take other paths than busy ones.
    pause_ms: u64,
    /// When a node last reported a problem, or did not respond.
    reported_at: Cell<Instant>,
}

fn below(end: usize) -> usize {
    Simulation::random(0..end as u64) as usize
}

/// Returns the current problems of a node. A rollback is left out, because it is reported for an
/// hour, and would excuse every outage in that time.
pub(super) fn problems(system: &System) -> Vec<HealthProblem> {
    let mut problems = system.health().read();
    problems.retain(|problem| !problem.reason.contains("rolled back"));
    problems
}

impl Clients {
    pub(super) fn new(nodes: TestClient<Bank>) -> Self {
        Self {
            nodes,
            history: RefCell::default(),
            is_done: Cell::new(false),
            turn: RwLock::default(),
            numbered: Cell::new(0),
            pause_ms: [1000, 3000, 3000, 8000][below(4)],
            reported_at: Cell::new(Instant::now()),
        }
    }

    /// Runs until `is_done` is set and the last calls have returned.
    pub(super) async fn run(&self) {
        tokio::join!(
            join_all((0..CLIENTS).map(|client| self.client(client))),
            join_all((0..ACCOUNTS as u32).map(|key| self.probe(key))),
            self.race_with_deletions(),
            self.watch_health(),
        );
    }

    async fn client(&self, client: u32) {
        let mut tally = 0;
        let mut repeatable = Vec::new();
        while !self.is_done.get() {
            sleep(Duration::from_millis(Simulation::random(0..self.pause_ms))).await;
            let _turn = self.turn.read().await;
            let transfer = self.next_transfer();
            let from = transfer.from;
            let key = &*transfer.amount.to_string();
            let seen = self.history.borrow().seen[from];
            let account = |bank: Bank| bank.accounts.of(from as u32);
            match below(12) {
                0..3 => {
                    let reply = self.transfer_once(transfer).await;
                    self.acknowledge(transfer, seen, reply);
                    repeatable.push((transfer, reply));
                }
                3..5 => match self.attempt(|bank| account(bank).transfer(transfer)).await {
                    Some(Ok(reply)) => self.acknowledge(transfer, seen, reply),
                    Some(Err(error))
                        if error.is_safe_to_retry() || matches!(error, CallError::Rejected(_)) =>
                    {
                        self.history.borrow_mut().refused.push(transfer)
                    }
                    _ => {}
                },
                5 if !repeatable.is_empty() => {
                    let (transfer, reply) = repeatable[below(repeatable.len())];
                    let repeated = self.transfer_once(transfer).await;
                    assert_eq!(repeated, reply, "a repeated {transfer:?} got another reply");
                }
                6 | 7 => {
                    tally += 1;
                    let count = |bank: Bank| bank.tallies.of(client).count().idempotency_key(key);
                    assert_eq!(self.retry(count).await, tally, "tally {client} is wrong");
                }
                8 => {
                    tally = 0;
                    self.retry(|bank| bank.tallies.delete(client).idempotency_key(key))
                        .await;
                }
                9 => self.delete_a_watched_tally(transfer.amount).await,
                _ => {
                    if let Some(Ok(count)) = self.attempt(|bank| account(bank).transfers()).await {
                        self.observe(from, seen, count);
                    }
                }
            }
        }
    }

    async fn delete_a_watched_tally(&self, number: i64) {
        let key = AUDITS + number as u32;
        self.retry(|bank| bank.tallies.of(key).watch().idempotency_key("watch"))
            .await;
        sleep(Duration::from_millis(Simulation::random(0..1000))).await;
        self.retry(|bank| bank.tallies.delete(key)).await;
        self.history.borrow_mut().deleted.push(key);
    }

    /// Deletes each tally in turn while it counts, and checks its total at the next visit.
    async fn race_with_deletions(&self) {
        let mut totals = vec![0; RACED.len()];
        for (round, key) in RACED.cycle().enumerate() {
            sleep(Duration::from_millis(Simulation::random(0..1500))).await;
            if self.is_done.get() {
                return;
            }
            let _turn = self.turn.read().await;
            let total = &mut totals[round % RACED.len()];
            let read = |bank: Bank| bank.tallies.of(key).audits();
            assert_eq!(self.retry(read).await, *total, "tally {key} has changed");

            // Calls through one node often share a commit.
            let race = |bank: Bank| async move {
                let delete = bank.tallies.delete(key);
                let count = bank.tallies.of(key).count();
                tokio::try_join!(
                    delete.idempotency_key(format!("delete {round}")),
                    count.idempotency_key(format!("count {round}")),
                )
            };
            let (_, counted) = self.retry(race).await;

            let before = std::mem::replace(total, self.retry(read).await);
            let is_recreated = counted == 1 && *total == 1;
            let is_deleted = counted == before + 1 && *total == 0;
            assert!(
                is_recreated || is_deleted,
                "tally {key} had {before}, counted {counted} beside a deletion, and has {total}"
            );
        }
    }

    fn next_transfer(&self) -> Transfer {
        self.numbered.update(|number| number + 1);
        let amount = self.numbered.get();
        let from = below(ACCOUNTS);
        let to = below(ACCOUNTS);
        Transfer { amount, from, to }
    }

    /// Makes a transfer that the database may lose, although it is acknowledged.
    pub(super) async fn transfer_unreplicated(&self) {
        let transfer = self.next_transfer();
        self.history.borrow_mut().unreplicated.push(transfer);
        let key = (transfer.amount % 2 == 0).then(|| transfer.amount.to_string());
        self.attempt(|bank| {
            let call = bank.accounts.of(transfer.from as u32).transfer(transfer);
            call.idempotency_key(key.clone())
        })
        .await;
    }

    pub(super) async fn transfer_durably(&self) {
        let transfer = self.next_transfer();
        let seen = self.history.borrow().seen[transfer.from];
        self.acknowledge(transfer, seen, self.transfer_once(transfer).await);
    }

    async fn transfer_once(&self, transfer: Transfer) -> usize {
        self.retry(|bank| {
            let call = bank.accounts.of(transfer.from as u32).transfer(transfer);
            call.idempotency_key(transfer.amount.to_string())
        })
        .await
    }

    fn acknowledge(&self, transfer: Transfer, seen: usize, reply: usize) {
        self.observe(transfer.from, seen + 1, reply);
        self.history
            .borrow_mut()
            .acknowledged
            .push((transfer, reply));
    }

    /// An append-only list is linearizable if no call sees less than one that ended before it
    /// started, and if the final list agrees with all replies.
    fn observe(&self, account: usize, least: usize, count: usize) {
        assert!(
            count >= least,
            "account {account} went back from {least} to {count} transfers"
        );
        let seen = &mut self.history.borrow_mut().seen[account];
        *seen = count.max(*seen);
    }

    /// Makes a call through any node. Returns `None` if the node does not respond.
    async fn attempt<C: IntoFuture>(&self, call: impl Fn(Bank) -> C) -> Option<C::Output> {
        timeout(CLIENT_TIMEOUT, call(self.nodes.node().await))
            .await
            .ok()
    }

    async fn retry<R, C: IntoFuture<Output = Result<R, CallError>>>(
        &self,
        call: impl Fn(Bank) -> C,
    ) -> R {
        let started = Instant::now();
        loop {
            match self.attempt(&call).await.transpose() {
                Ok(Some(reply)) => return reply,
                failed => assert!(
                    started.elapsed() < OUTAGE_MAX,
                    "a call keeps failing: {:?}",
                    failed.err()
                ),
            }
            sleep(Duration::from_millis(500)).await;
        }
    }

    /// Fails if an account cannot be written for long while all nodes claim to be healthy.
    async fn probe(&self, key: u32) {
        let mut served_at = Instant::now();
        while !self.is_done.get() {
            sleep(Duration::from_secs(5)).await;
            match self.attempt(|bank| bank.accounts.of(key).touch()).await {
                Some(Ok(())) => served_at = Instant::now(),
                failed => assert!(
                    served_at.max(self.reported_at.get()).elapsed() < UNREPORTED_MAX,
                    "no node reports that account {key} is not served: {failed:?}"
                ),
            }
        }
    }

    async fn watch_health(&self) {
        let is_healthy = async || {
            let bank = self.nodes.node().await;
            let before = bank.heartbeats.load(Relaxed);
            sleep(2 * HEARTBEAT).await;
            // An outage must also be reported in an app without subscribers.
            let is_ignored =
                |problem: &HealthProblem| problem.component.ends_with("/subscriptions");
            bank.heartbeats.load(Relaxed) > before && problems(&bank.system).iter().all(is_ignored)
        };
        while !self.is_done.get() {
            if timeout(3 * HEARTBEAT, is_healthy()).await != Ok(true) {
                self.reported_at.set(Instant::now());
            }
        }
    }
}
