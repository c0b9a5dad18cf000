//! The app under test. Each transfer has every kind of effect.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden::app::{
    ActivityContext, ActivityError, ActivityOptions, Admin, App, BulkCounts, Context, Entities,
    EntityOptions, Index, NotDelivered, Outcome, Schedule, Selection, Stored, View,
};
use treewarden::runtime::{Failure, System};
use treewarden::testkit::Simulation;

use super::super::reply_versions::Release;
use super::cards::{Cards, cards};
use super::shop::Shop;

pub(super) const ACCOUNTS: usize = 8;
/// The tally that a schedule increments.
pub(super) const AUDITS: u32 = 1000;
pub(super) const HEARTBEAT: Duration = Duration::from_millis(500);
/// Each transfer sets this many distant timers, so that its range soon moves them to disk.
const REMINDERS: usize = 8;
/// No fault sets a clock this far ahead.
pub(super) const MATURITY: Duration = Duration::from_secs(3650 * 24 * 3600);
/// The delay that the outside systems request of some first attempts.
const THROTTLED: Duration = Duration::from_secs(2);
/// How long a review occupies its entity.
pub(super) const REVIEW: Duration = Duration::from_millis(250);

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "transfer", version = 1)]
pub(super) struct Transfer {
    /// It is unique, and identifies the transfer.
    pub(super) amount: i64,
    pub(super) from: usize,
    pub(super) to: usize,
}

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "entry", version = 1)]
pub(super) enum Entry {
    Sent(Transfer),
    Received(Transfer),
    Cleared(i64),
    Screened(i64, Outcome<i64>),
    Matured(i64),
    Confirmed(Outcome<i64>),
    FollowedUp(i64),
    Billed(i64),
    BillingEnded(i64, Outcome<BulkCounts>),
    Touched,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Account {
    pub(super) sent: Vec<Transfer>,
    pub(super) received: Vec<Transfer>,
    /// The transfers whose timers have fired.
    pub(super) cleared: Vec<i64>,
    /// The transfers whose distant timers have fired.
    pub(super) matured: Vec<i64>,
    /// The outcomes of the transfers' activities.
    pub(super) screened: Vec<(i64, Outcome<i64>)>,
    /// The outcomes of the transfers' requests.
    pub(super) confirmed: Vec<Outcome<i64>>,
    /// The requests whose replies were overtaken by a later message of their receiver.
    pub(super) overtaken: Vec<i64>,
    /// The transfers of any account whose bulk operations have visited this one.
    pub(super) bills: Vec<i64>,
    /// The outcomes of this account's bulk operations.
    pub(super) billings: Vec<(i64, Outcome<BulkCounts>)>,
}

#[treewarden::entity(name = "accounts", key = u32, event = Entry)]
impl Account {
    /// Returns the number of this account's transfers, including this one.
    pub fn transfer(&self, transfer: Transfer, cx: &mut Context<Self>) -> usize {
        let Transfer { amount, to, .. } = transfer;
        cx.persist(Entry::Sent(transfer));
        cx.send(cx.of::<Self>(to as u32).receive(transfer));
        let delay = Duration::from_secs(amount as u64 % 10);
        cx.timer(amount.to_string(), delay, cx.myself().clear(amount));
        for number in 0..REMINDERS {
            cx.timer_at(
                format!("{amount}/{number}"),
                cx.now() + MATURITY,
                cx.myself().mature(amount),
            );
        }
        cx.set_tenant(cx.key() % 3);
        cx.deliver_in_order(transfer);
        cx.activity(amount.to_string(), screen, amount, |account, outcome| {
            account.screened(amount, outcome)
        });
        if needs_confirmation(amount) {
            let echo = cx.of::<Self>(to as u32).echo(amount);
            cx.request(echo, AccountClient::confirmed);
            cx.send(cx.of::<Self>(to as u32).follow_up(*cx.key(), amount));
        }
        if starts_billing(amount) {
            cx.bulk(
                "billing",
                Selection::<Self>::all(),
                |account| account.bill(amount),
                |account, outcome| account.billing_ended(amount, outcome),
            );
        }
        cx.broadcast(&(self.sent.len() + 1));
        self.sent.len() + 1
    }

    pub fn echo(&self, amount: i64) -> i64 {
        amount
    }

    pub fn confirmed(&self, outcome: Outcome<i64>, cx: &mut Context<Self>) {
        cx.persist(Entry::Confirmed(outcome));
    }

    pub fn follow_up(&self, from: u32, amount: i64, cx: &mut Context<Self>) {
        cx.send(cx.of::<Self>(from).followed_up(amount));
    }

    pub fn followed_up(&self, amount: i64, cx: &mut Context<Self>) {
        cx.persist(Entry::FollowedUp(amount));
    }

    pub fn bill(&self, amount: i64, cx: &mut Context<Self>) {
        cx.persist(Entry::Billed(amount));
    }

    pub fn billing_ended(&self, amount: i64, outcome: Outcome<BulkCounts>, cx: &mut Context<Self>) {
        cx.persist(Entry::BillingEnded(amount, outcome));
    }

    pub fn receive(&self, transfer: Transfer, cx: &mut Context<Self>) {
        cx.persist(Entry::Received(transfer));
    }

    pub fn clear(&self, amount: i64, cx: &mut Context<Self>) {
        cx.persist(Entry::Cleared(amount));
        // One distant timer remains: an original one, or its replacement.
        (1..REMINDERS).for_each(|number| cx.cancel_timer(format!("{amount}/{number}")));
        if is_withdrawn(amount) {
            cx.timer_at(
                format!("{amount}/0"),
                cx.now() + MATURITY,
                cx.myself().mature(amount),
            );
            cx.cancel_activity(amount.to_string());
        }
    }

    pub fn mature(&self, amount: i64, cx: &mut Context<Self>) {
        cx.persist(Entry::Matured(amount));
    }

    pub fn screened(&self, amount: i64, outcome: Outcome<i64>, cx: &mut Context<Self>) {
        cx.persist(Entry::Screened(amount, outcome));
    }

    pub fn nudge(&self, cx: &mut Context<Self>) {
        cx.timer("nudge", Duration::ZERO, cx.myself().touch());
    }

    /// Writes an event that changes nothing.
    pub fn touch(&self, cx: &mut Context<Self>) {
        cx.persist(Entry::Touched);
    }

    /// Its transient state must not outlive an activation whose events were lost.
    pub fn transfers(&self, cx: &mut Context<Self>) -> usize {
        let most = cx.transient::<usize>();
        *most = self.sent.len().max(*most);
        *most
    }

    pub fn statement(&self) -> Account {
        self.clone()
    }

    fn apply(&mut self, entry: &Entry) {
        match *entry {
            Entry::Sent(transfer) => self.sent.push(transfer),
            Entry::Received(transfer) => self.received.push(transfer),
            Entry::Cleared(amount) => self.cleared.push(amount),
            Entry::Screened(amount, ref outcome) => self.screened.push((amount, outcome.clone())),
            Entry::Matured(amount) => self.matured.push(amount),
            Entry::Confirmed(ref outcome) => self.confirmed.push(outcome.clone()),
            Entry::FollowedUp(amount) => {
                if !self.confirmed.contains(&Outcome::Done(amount)) {
                    self.overtaken.push(amount);
                }
            }
            Entry::Billed(amount) => self.bills.push(amount),
            Entry::BillingEnded(amount, ref outcome) => {
                self.billings.push((amount, outcome.clone()))
            }
            Entry::Touched => {}
        }
    }
}

/// Returns whether a transfer's timer cancels its activity, unless that has ended.
pub(super) fn is_withdrawn(amount: i64) -> bool {
    amount % 3 == 0
}

pub(super) fn needs_confirmation(amount: i64) -> bool {
    amount % 5 == 1
}

pub(super) fn starts_billing(amount: i64) -> bool {
    amount % 7 == 2
}

/// Returns the amount, sometimes at once. For an even one, a first attempt saves it and fails.
async fn screen(cx: ActivityContext, amount: i64) -> Result<i64, ActivityError> {
    if amount % 4 != 1 {
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    match (amount % 2, cx.attempt()) {
        (0, 1) => cx.save_progress(&amount).await?,
        (0, _) => return Ok(cx.progress()?.unwrap_or_default()),
        _ => return Ok(amount),
    }
    let error = ActivityError::transient("try again");
    Err(if amount % 4 == 0 {
        error.retry_after(THROTTLED)
    } else {
        error
    })
}

/// A state-stored entity that is often deleted. It is also the row of the view.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "tally", version = 1)]
pub(super) struct Tally(pub(super) i64);

#[treewarden::entity(name = "tallies", key = u32)]
impl Tally {
    pub fn count(&mut self) -> i64 {
        self.0 += 1;
        self.0
    }

    pub fn audit(&mut self) {
        self.0 += 1;
    }

    pub fn audits(&self) -> i64 {
        self.0
    }

    /// Starts an activity that keeps writing to this tally.
    pub fn watch(&mut self, cx: &mut Context<Self>) {
        self.0 += 1;
        cx.activity("watch", keep_auditing, *cx.key(), TallyClient::watched);
    }

    pub fn watched(&mut self, _outcome: Outcome<()>) {
        self.0 += 1;
    }

    pub async fn review(&mut self) {
        tokio::time::sleep(REVIEW).await;
        self.0 += 1;
    }
}

async fn keep_auditing(cx: ActivityContext, key: u32) -> Result<(), ActivityError> {
    loop {
        cx.of::<Tally>(key).audit().await?;
        tokio::time::sleep(Duration::from_millis(300)).await;
    }
}

/// What the outside system has received, with the idempotency keys.
pub(super) type Deliveries = Arc<Mutex<Vec<(String, Transfer)>>>;

#[derive(Clone)]
pub(super) struct Bank {
    pub(super) accounts: Entities<Account>,
    pub(super) tallies: Entities<Tally>,
    pub(super) balances: View<Account, Tally>,
    pub(super) by_balance: Index<Account, Tally, i64>,
    pub(super) cards: Cards,
    pub(super) prices: Release,
    /// The last deploys of a run add it.
    pub(super) shop: Option<Shop>,
    pub(super) admin: Admin,
    pub(super) system: System,
    /// It stops rising when the process would not respond to a health probe.
    pub(super) heartbeats: Arc<AtomicU64>,
}

pub(super) fn bank(
    deliveries: Deliveries,
    prices: fn(&mut App) -> Result<Release, Failure>,
) -> impl Fn(&mut App) -> Result<Bank, Failure> {
    let build = bank_without_schedule(deliveries, prices);
    move |app| {
        let bank = build(app)?;
        let schedule = Schedule::cron("*/10 * * * * *", "UTC")?;
        app.schedule("audit", &schedule, bank.tallies.of(AUDITS).audit())?;
        Ok(bank)
    }
}

pub(super) fn bank_without_schedule(
    deliveries: Deliveries,
    prices: fn(&mut App) -> Result<Release, Failure>,
) -> impl Fn(&mut App) -> Result<Bank, Failure> {
    // With a short time, most calls find their tally passivated.
    let tally_idle = Duration::from_secs([1, 1, 5, 120][Simulation::random(0..4) as usize]);
    move |app| {
        let options = EntityOptions::new().idle_after(Duration::from_secs(3));
        let accounts = app.entities_with::<Account>(options)?;
        let balances = app.view(
            &accounts,
            "balances",
            |row: &mut Option<Tally>, _, entry| {
                row.get_or_insert_default().0 += match entry {
                    Entry::Sent(transfer) => -transfer.amount,
                    Entry::Received(transfer) => transfer.amount,
                    _ => 0,
                };
            },
        )?;
        app.activity_with(
            "screen",
            ActivityOptions::new()
                .retry_forever()
                .cluster_concurrency(16),
            screen,
        )?;
        app.activity("watch", keep_auditing)?;
        app.bulk("billing", 100)?;
        let deliveries = deliveries.clone();
        app.outbox::<Transfer>("receipts", async move |delivery| {
            if delivery.message.amount % 16 == 5 && delivery.attempt == 1 {
                return Err(NotDelivered::transient("busy").retry_after(THROTTLED));
            }
            // A later delivery would overtake a slow one, unless the outbox keeps their order.
            let is_slow = delivery.message.amount % 4 == 0;
            tokio::time::sleep(Duration::from_secs(2) * u32::from(is_slow)).await;
            let received = (delivery.key.to_string(), delivery.message);
            deliveries.lock().unwrap().push(received);
            tokio::time::sleep(Duration::from_millis(50)).await;
            Ok(())
        })?;
        let tallies = app.entities_with::<Tally>(EntityOptions::new().idle_after(tally_idle))?;
        let heartbeats = Arc::<AtomicU64>::default();
        tokio::spawn(beat(heartbeats.clone()));
        tokio::spawn(operate(app.system().clone(), app.admin()));
        Ok(Bank {
            accounts,
            tallies,
            by_balance: app.index(&balances, "balance", |row| row.0)?,
            balances,
            cards: cards(app)?,
            prices: prices(app)?,
            shop: None,
            admin: app.admin(),
            system: app.system().clone(),
            heartbeats,
        })
    }
}

async fn beat(heartbeats: Arc<AtomicU64>) {
    loop {
        tokio::time::sleep(HEARTBEAT).await;
        heartbeats.fetch_add(1, Relaxed);
    }
}

/// Repeated kills during one delivery quarantine it. This operator acts only if that is reported.
async fn operate(system: System, admin: Admin) {
    loop {
        tokio::time::sleep(Duration::from_secs(10)).await;
        let mut problems = system.health().read().into_iter();
        if problems.any(|problem| problem.component.ends_with("/quarantine")) {
            // After an error, the next round tries again.
            let suspects = admin.suspects().await.unwrap_or_default();
            for suspect in suspects.iter().filter(|suspect| suspect.is_quarantined) {
                let _ = admin.release(&suspect.id).await;
            }
        }
    }
}
