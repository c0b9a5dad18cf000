//! A store with journals, snapshots, entities of both persistence models, a reminder, a timer, an
//! outbox with pending messages and a dead letter, and the position of a follower.

use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use treewarden::entities::{Entities, Kind, Reminders};
use treewarden::persistence::actor::{
    CodecError, Effects, EventSourced, PersistentOptions, Snapshots, StateEffects, StateStored,
    Stored,
};
use treewarden::persistence::follow::{Cursor, Follow};
use treewarden::persistence::outbox::{Delivery, NotDelivered, Outbox, Outgoing};
use treewarden::persistence::timers::{Due, Timers};
use treewarden::persistence::{Expected, NewEvent, Store};
use treewarden::prelude::*;
use treewarden::resilience::IdempotencyKey;

use super::eventually;

/// The length of the store's log files. The sample fills several.
pub const FILE_LENGTH: u64 = 64 << 10;
const LEDGER_EVENTS: u64 = 150;
const LEDGER_DELETED: u64 = 20;
const TIMEOUT: Duration = Duration::from_secs(120);

/// An event, a state and a message.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Amount(u64);

impl Stored for Amount {
    fn format(&self) -> (&'static str, u32) {
        ("amount", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.extend_from_slice(&self.0.to_le_bytes());
        Ok(())
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(Self(u64::from_le_bytes(bytes.try_into()?)))
    }
}

/// Adds an amount, and replies with the total. Adding 0 only reads.
struct Add(u64, Option<Reply<u64>>);

impl From<Amount> for Add {
    fn from(reminder: Amount) -> Self {
        Self(reminder.0, None)
    }
}

struct Account;

impl EventSourced for Account {
    type Msg = Add;
    type Event = Amount;
    type State = Amount;
    type Error = Failure;

    fn apply(total: &mut Amount, event: &Amount) {
        total.0 += event.0;
    }

    async fn handle(
        &mut self,
        Add(amount, reply): Add,
        _: &Amount,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        if amount > 0 {
            cx.persist(Amount(amount));
        }
        if let Some(reply) = reply {
            cx.reply_with(reply, |total| total.0);
        }
        Ok(())
    }
}

struct Meter;

impl StateStored for Meter {
    type Msg = Add;
    type State = Amount;
    type Error = Failure;

    async fn handle(
        &mut self,
        Add(amount, reply): Add,
        total: &Amount,
        cx: &mut StateEffects<'_, Self>,
    ) -> Result<(), Failure> {
        if amount > 0 {
            cx.persist(Amount(total.0 + amount));
        }
        if let Some(reply) = reply {
            cx.reply(reply, total.0 + amount);
        }
        Ok(())
    }
}

/// A persistent actor that commits an event, an outgoing message and a timer for each bill.
struct Clerk {
    outbox: Outbox<Amount>,
    timers: Timers<ClerkMsg>,
    fired: Vec<String>,
}

enum ClerkMsg {
    Bill(u64, Reply<()>),
    Due(Due),
    /// Asks for the total and the names of the timers that have fired.
    Report(Reply<(u64, Vec<String>)>),
}

impl EventSourced for Clerk {
    type Msg = ClerkMsg;
    type Event = Amount;
    type State = Amount;
    type Error = Failure;

    fn apply(total: &mut Amount, event: &Amount) {
        total.0 += event.0;
    }

    async fn handle(
        &mut self,
        message: ClerkMsg,
        total: &Amount,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match message {
            ClerkMsg::Bill(amount, reply) => {
                cx.persist(Amount(amount));
                let key = IdempotencyKey::new(amount.into());
                let bill = Outgoing::new(Amount(amount)).in_order("bills").key(key);
                cx.deliver(&self.outbox, bill)?;
                let delay = Duration::from_secs(amount * 3600);
                cx.timer(&mut self.timers, format!("unpaid-{amount}"), delay)?;
                cx.reply(reply, ());
            }
            ClerkMsg::Due(due) => {
                let fired = cx.due(&mut self.timers, due);
                self.fired.extend(fired.map(|timer| timer.name.to_string()));
                self.fired.sort();
            }
            ClerkMsg::Report(reply) => cx.reply(reply, (total.0, self.fired.clone())),
        }
        Ok(())
    }
}

struct Application {
    tree: Tree,
    accounts: Entities<String, Add>,
    meters: Entities<u64, Add>,
    reminders: Reminders<String, Amount>,
    clerk: ActorRef<ClerkMsg>,
}

impl Application {
    async fn start(store: &Store, clock: fn() -> SystemTime) -> Result<Self, Failure> {
        let options = PersistentOptions::new().snapshots(Snapshots::every(4).delete_events());
        let new_account = |_: String, _| async { Ok(Account) };
        let kind = Kind::persistent_with("accounts", store, options, new_account);
        let (accounts, accounts_child) = kind.child();
        let kind = Kind::state_stored("meters", store, |_: u64, _| async { Ok(Meter) });
        let (meters, meters_child) = kind.child();
        let (reminders, reminders_child) =
            Reminders::with_clock(clock, "accounts", store, &accounts);
        let clerks_store = store.clone();
        let clerk = PersistentOptions::new().child("clerk", &store.journal("clerk"), move |init| {
            let store = clerks_store.clone();
            async move {
                let timers = Timers::load_by(clock, &store, "clerk", init.myself(), ClerkMsg::Due);
                Ok(Clerk {
                    outbox: Outbox::new(&store, "bills"),
                    timers: timers.await?,
                    fired: Vec::new(),
                })
            }
        });
        let tree = Supervisor::one_for_one("app")
            .child(accounts_child)
            .child(meters_child)
            .child(reminders_child)
            .child(clerk)
            .start(&System::new("sample"))
            .await?;
        Ok(Self {
            clerk: tree.actor("clerk").expect("it was just started"),
            tree,
            accounts,
            meters,
            reminders,
        })
    }

    async fn account(&self, key: &str, amount: u64) -> u64 {
        let add = |reply| Add(amount, Some(reply));
        let total = self
            .accounts
            .ask(&key.to_owned(), add)
            .timeout(TIMEOUT)
            .await;
        total.expect("the account replies")
    }

    async fn meter(&self, key: u64, amount: u64) -> u64 {
        let add = |reply| Add(amount, Some(reply));
        let total = self.meters.ask(&key, add).timeout(TIMEOUT).await;
        total.expect("the meter replies")
    }
}

async fn start_sender(
    outbox: &Outbox<Amount>,
    deliver: impl Fn(Delivery<Amount>) -> Result<(), NotDelivered> + Send + Sync + 'static,
) -> Result<Tree, Failure> {
    let sender = outbox.sender("sender", move |delivery| {
        std::future::ready(deliver(delivery))
    });
    let tree = Supervisor::one_for_one("sending").child(sender);
    Ok(tree.start(&System::new("sample")).await?)
}

fn ledger_payload(sequence: u64) -> Vec<u8> {
    format!("{sequence:>8}").repeat(128).into_bytes()
}

/// Fills an empty store. With a `backup` directory, it takes a full backup halfway and an
/// incremental one at the end.
///
/// # Errors
///
/// Returns the first error of the library.
pub async fn write(store: &Store, backup: Option<&Path>) -> Result<(), Failure> {
    /// With this clock, all timers and reminders are overdue when the sample is verified.
    fn long_ago() -> SystemTime {
        UNIX_EPOCH + Duration::from_secs(1_500_000_000)
    }

    let ledger = store.journal("ledger");
    for sequence in 1..=LEDGER_EVENTS {
        let payload = ledger_payload(sequence);
        let event = NewEvent::new("booked", sequence as u32 % 3, &payload);
        ledger.append(Expected::At(sequence - 1), &[event]).await?;
    }
    let snapshot = NewEvent::new("balance", 2, b"after 100 events");
    ledger.save_snapshot(100, snapshot).await?;
    ledger.delete_to(LEDGER_DELETED).await?;
    if let Some(backup) = backup {
        store.backup(backup).await?;
    }
    let profile = store.journal("profile");
    for (revision, state) in [(0, b"first"), (1, b"final")] {
        let state = NewEvent::new("profile", 1, state);
        profile.put(Expected::At(revision), state).await?;
    }

    let outbox = Outbox::<Amount>::new(store, "bills");
    outbox.send(Amount(13)).await?;
    let sender = start_sender(&outbox, |_| Err(NotDelivered::permanent("no such account"))).await?;
    let dead_letters = async || outbox.dead_letters(9).await.expect("it reads").len();
    eventually(1, dead_letters).await;
    sender.shutdown().await;

    let application = Application::start(store, long_ago).await?;
    for amount in 1..=10 {
        application.account("with-snapshots", amount).await;
        application.meter(amount % 2, amount).await;
    }
    application.account("without/snapshot", 7).await;
    let key = "reminded".to_owned();
    let day = Duration::from_secs(86_400);
    let reminders = &application.reminders;
    reminders.set(&key, "interest", day, Amount(500)).await?;
    for amount in [30, 40] {
        let bill = |reply| ClerkMsg::Bill(amount, reply);
        application.clerk.ask(bill).timeout(TIMEOUT).await?;
    }
    application.tree.shutdown().await;

    let mut follower = Follow::all()
        .without_deleted()
        .named("search")
        .open(store, Cursor::start())?;
    while !follower.page().await?.is_last() {}
    if let Some(backup) = backup {
        store.backup(backup).await?;
    }
    Ok(())
}

/// Asserts that a store holds exactly what [`write()`] wrote, and that it accepts new writes.
///
/// # Errors
///
/// Returns the first error of the library.
pub async fn verify(store: &Store) -> Result<(), Failure> {
    verify_journals(store).await?;
    verify_outbox(store).await?;

    let application = Application::start(store, SystemTime::now).await?;
    assert_eq!(application.account("with-snapshots", 0).await, 55);
    assert_eq!(application.account("without/snapshot", 1).await, 8);
    assert_eq!(application.meter(0, 0).await, 30);
    assert_eq!(application.meter(1, 1).await, 26);
    eventually(500, async || application.account("reminded", 0).await).await;
    let fired = vec!["unpaid-30".to_owned(), "unpaid-40".to_owned()];
    let report = async || application.clerk.ask(ClerkMsg::Report).await.ok();
    eventually(Some((70, fired)), report).await;
    application.tree.shutdown().await;

    assert_eq!(store.damages().len(), 0);
    Ok(())
}

async fn verify_journals(store: &Store) -> Result<(), Failure> {
    let ledger = store.journal("ledger");
    assert_eq!(ledger.first_sequence(), LEDGER_DELETED + 1);
    let mut sequence = LEDGER_DELETED;
    let mut replay = ledger.replay(sequence + 1..);
    while let Some(events) = replay.next().await? {
        for event in events.iter() {
            sequence += 1;
            let header = (event.sequence, event.name, event.version);
            assert_eq!(header, (sequence, "booked", sequence as u32 % 3));
            assert_eq!(event.payload, ledger_payload(sequence));
        }
    }
    assert_eq!(sequence, LEDGER_EVENTS);

    for (journal, expected) in [
        ("ledger", (100, "balance", 2, &b"after 100 events"[..])),
        ("profile", (2, "profile", 1, b"final")),
    ] {
        let it = store.journal(journal).snapshot(u64::MAX).await?;
        let it = it.expect("there is a snapshot");
        assert_eq!((it.sequence, &*it.name, it.version, &*it.payload), expected);
    }
    let followers = store.followers();
    let followers: Vec<_> = followers
        .iter()
        .map(|follower| &*follower.follower)
        .collect();
    assert_eq!(followers, ["search"]);
    Ok(())
}

async fn verify_outbox(store: &Store) -> Result<(), Failure> {
    let outbox = Outbox::<Amount>::new(store, "bills");
    let dead = outbox.dead_letters(9).await?;
    assert_eq!(dead.len(), 1);
    assert_eq!(dead[0].message::<Amount>().ok(), Some(Amount(13)));
    assert_eq!(dead[0].reason, "no such account");

    let delivered = Arc::new(Mutex::new(Vec::new()));
    let inbox = delivered.clone();
    let sender = start_sender(&outbox, move |delivery| {
        let order = delivery.order.as_deref().map(str::to_owned);
        inbox
            .lock()
            .expect("no panic")
            .push((delivery.message, delivery.key, order));
        Ok(())
    });
    let sender = sender.await?;
    let bill = |amount: u64| {
        let key = IdempotencyKey::new(amount.into());
        (Amount(amount), key, Some("bills".to_owned()))
    };
    let delivered = async || delivered.lock().expect("no panic").clone();
    eventually(vec![bill(30), bill(40)], delivered).await;
    sender.shutdown().await;
    Ok(())
}
