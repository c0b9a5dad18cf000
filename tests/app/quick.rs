//! The main promises of `App`, with its defaults, in one process and on three nodes.
//!
//! The full suite is in `tests/app/full`. This one has few entity types and short
//! simulations, so it gives the quickest result after a change.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::{sleep, timeout};
use treewarden::app::prelude::*;
use treewarden::testkit::{NodeFault, Simulation, TestCluster};

const DAY: Duration = Duration::from_secs(86_400);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "account", version = 1)]
struct Account {
    balance: u64,
}

#[treewarden::entity(name = "accounts", key = u64, rollback_on_err)]
impl Account {
    pub fn deposit(&mut self, amount: u64) -> u64 {
        self.balance += amount;
        self.balance
    }

    pub fn credit(&mut self, amount: u64) {
        self.balance += amount;
    }

    pub fn transfer(&mut self, cx: &mut Context<Self>, to: u64, amount: u64) -> Result<(), String> {
        cx.send(cx.of::<Self>(to).credit(amount));
        self.balance = self.balance.checked_sub(amount).ok_or("no funds")?;
        Ok(())
    }

    pub fn credit_tomorrow(&self, cx: &mut Context<Self>, amount: u64) {
        cx.timer("credit", DAY, cx.myself().credit(amount));
    }

    pub fn request_bonus(&self, cx: &mut Context<Self>, amount: u64) {
        cx.activity("bonus", approve, amount, AccountClient::approved);
    }

    pub fn approved(&mut self, outcome: Outcome<u64>) {
        self.balance += outcome.into_result().unwrap();
    }

    pub fn crash(&mut self) {
        self.balance = 0;
        panic!("the handler has a bug");
    }

    pub fn balance(&self) -> u64 {
        self.balance
    }
}

async fn approve(cx: ActivityContext, amount: u64) -> Result<u64, ActivityError> {
    if cx.attempt() == 1 {
        return Err("the service is busy".into());
    }
    Ok(amount)
}

struct Bank {
    accounts: Entities<Account>,
    balances: View<Account, Account>,
}

async fn start(nodes: usize) -> TestCluster<Bank> {
    let starting = TestCluster::start(nodes, |app| {
        app.activity("approve", approve)?;
        let accounts = app.entities::<Account>()?;
        let balances = app.view(&accounts, "balances", |row, _, account: &Account| {
            *row = Some(account.clone());
        })?;
        Ok(Bank { accounts, balances })
    });
    starting.await.unwrap()
}

fn account(app: &TestCluster<Bank>, key: u64) -> AccountClient {
    app.node(0).accounts.of(key)
}

/// Runs one seed, unless the environment asks for more.
#[track_caller]
fn simulate(test: impl AsyncFn() + Sync) {
    Simulation::new().seeds(1).run(test);
}

async fn lose_power(app: &mut TestCluster<Bank>) {
    app.inject(0, NodeFault::PowerLoss);
    app.repair(0).await.unwrap();
    app.ready().await;
}

#[tokio::test]
async fn state_survives_a_kill_on_a_real_disk() {
    let mut app = start(1).await;
    assert_eq!(account(&app, 1).deposit(5).await, Ok(5));
    app.kill(0);
    app.restart(0).await.unwrap();
    assert_eq!(account(&app, 1).balance().await, Ok(5));
}

#[test]
fn idempotency_key_returns_the_first_reply_after_a_power_loss() {
    simulate(async || {
        let mut app = start(1).await;
        let first = account(&app, 1).deposit(5).idempotency_key("payment");
        assert_eq!(first.await, Ok(5));
        lose_power(&mut app).await;
        assert_eq!(account(&app, 1).deposit(1).await, Ok(6));
        let repeated = account(&app, 1).deposit(5).idempotency_key("payment");
        assert_eq!(repeated.await, Ok(5));
        let other = account(&app, 1).deposit(7).idempotency_key("payment");
        assert_eq!(other.await, Err(CallError::KeyReused));
    });
}

#[test]
fn panic_fails_one_call_and_stores_nothing() {
    simulate(async || {
        let app = start(1).await;
        account(&app, 1).deposit(5).await.unwrap();
        account(&app, 1).crash().await.unwrap_err();
        assert_eq!(account(&app, 1).balance().await, Ok(5));
    });
}

#[test]
fn message_arrives_once_unless_its_command_is_rolled_back() {
    simulate(async || {
        let mut app = start(1).await;
        account(&app, 1).deposit(5).await.unwrap();
        let declined = account(&app, 1).transfer(2, 9).await;
        assert_eq!(declined, Ok(Err("no funds".into())));
        assert_eq!(account(&app, 1).transfer(2, 3).await, Ok(Ok(())));
        lose_power(&mut app).await;
        sleep(Duration::from_secs(30)).await;
        assert_eq!(account(&app, 1).balance().await, Ok(2));
        assert_eq!(account(&app, 2).balance().await, Ok(3));
    });
}

#[test]
fn timer_fires_once_at_its_time_after_a_power_loss() {
    simulate(async || {
        let mut app = start(1).await;
        account(&app, 1).credit_tomorrow(4).await.unwrap();
        lose_power(&mut app).await;
        app.advance(DAY / 2).await;
        assert_eq!(account(&app, 1).balance().await, Ok(0));
        app.advance(2 * DAY).await;
        assert_eq!(account(&app, 1).balance().await, Ok(4));
    });
}

#[test]
fn subscriber_sees_the_outcome_of_a_retried_activity() {
    simulate(async || {
        let app = start(1).await;
        let account = account(&app, 1);
        account.request_bonus(8).await.unwrap();
        let approved = account.wait_until(|state| state.balance > 0);
        let state = timeout(Duration::from_secs(60), approved).await.unwrap();
        assert_eq!(state.unwrap().balance, 8);
    });
}

#[test]
fn view_follows_changes_and_deletions() {
    simulate(async || {
        let app = start(1).await;
        let bank = app.node(0);
        for key in 1..=3 {
            bank.accounts.of(key).deposit(10 * key).await.unwrap();
        }
        bank.accounts.delete(2).await.unwrap();
        bank.balances.caught_up().await.unwrap();
        let rows = bank.balances.list(None, 10).await.unwrap().rows;
        let balances: Vec<_> = rows.iter().map(|(key, row)| (*key, row.balance)).collect();
        assert_eq!(balances, [(1, 10), (3, 30)]);
    });
}

#[test]
fn call_waits_for_a_failover_and_takes_effect_once() {
    Simulation::new().seeds(1).ranges(&[8]).run(async || {
        let mut app = start(3).await;
        let owner = app.owner(1).unwrap();
        let account = app.node((owner + 1) % 3).accounts.of(1);
        assert_eq!(account.deposit(5).await, Ok(5));
        app.inject(owner, NodeFault::PowerLoss);
        assert_eq!(account.deposit(2).await, Ok(7));
        assert_eq!(account.balance().await, Ok(7));
    });
}
