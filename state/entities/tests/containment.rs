//! Wait cycles, entities that stop themselves, oversized keys and killed trees.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use tokio::sync::Barrier;
use tokio::time::{Instant, sleep};
use treewarden_entities::{Entities, Entity, EntityContext, Kind, Reminders};
use treewarden_persistence::StoreOptions;
use treewarden_persistence::actor::{Effects, EventSourced};
use treewarden_persistence::storage::{Files, SimulatedDisk};
use treewarden_runtime::{AskError, Failure, Reply, System, TellError};
use treewarden_supervisor::{Child, Tree};
use treewarden_test_support::temp_dir;
use treewarden_testkit::LogCapture;

use crate::common::{SECOND, metric};
use crate::durable::{Paid, open, start};

type Accounts = Entities<String, Msg>;

enum Msg {
    Pay(Reply<()>),
    /// Asks another entity once all handlers have reached the barrier.
    AskOther(Accounts, String, Arc<Barrier>, Reply<Result<(), AskError>>),
    /// Sends another entity more messages than its queue holds, once all handlers have reached
    /// the barrier. Replies whether all of them were accepted.
    Flood(Accounts, String, Arc<Barrier>, Reply<bool>),
    Sleep(Duration),
    /// Stops now, and during each later recovery.
    Close(Reply<()>),
    Stop,
}

impl From<Paid> for Msg {
    fn from(_: Paid) -> Self {
        Self::Stop
    }
}

/// Counts its activations. As a plain entity, it stops at once if its key is `closed`.
#[derive(Clone, Default)]
struct Account(Arc<AtomicU32>);

impl Account {
    fn starts(&self) -> u32 {
        self.0.load(Ordering::SeqCst)
    }
}

async fn ask_other(msg: Msg) {
    match msg {
        Msg::AskOther(accounts, other, barrier, reply) => {
            barrier.wait().await;
            reply.send(accounts.ask(&other, Msg::Pay).await);
        }
        Msg::Flood(accounts, other, barrier, reply) => {
            barrier.wait().await;
            for _ in 0..5000 {
                if accounts
                    .tell(&other, Msg::Sleep(Duration::ZERO))
                    .await
                    .is_err()
                {
                    return reply.send(false);
                }
            }
            reply.send(true);
        }
        Msg::Sleep(time) => sleep(time).await,
        _ => {}
    }
}

impl Entity for Account {
    type Key = String;
    type Msg = Msg;
    type Error = Failure;

    async fn started(&mut self, cx: &mut EntityContext<Self>) -> Result<(), Failure> {
        self.0.fetch_add(1, Ordering::SeqCst);
        if cx.key() == "closed" {
            cx.stop();
        }
        Ok(())
    }

    async fn handle(&mut self, msg: Msg, _: &mut EntityContext<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Pay(reply) => reply.send(()),
            other => ask_other(other).await,
        }
        Ok(())
    }
}

impl EventSourced for Account {
    type Msg = Msg;
    type Event = Paid;
    /// Whether it is closed.
    type State = bool;
    type Error = Failure;

    fn apply(is_closed: &mut bool, paid: &Paid) {
        *is_closed |= paid.0 == 0;
    }

    async fn recovered(
        &mut self,
        is_closed: &bool,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        self.0.fetch_add(1, Ordering::SeqCst);
        if *is_closed {
            cx.context().stop();
        }
        Ok(())
    }

    async fn handle(
        &mut self,
        msg: Msg,
        _: &bool,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            Msg::Pay(reply) => {
                cx.persist(Paid(1));
                cx.reply(reply, ());
            }
            Msg::Close(reply) => {
                cx.persist(Paid(0));
                cx.reply(reply, ());
                cx.context().stop();
            }
            Msg::Stop => cx.context().stop(),
            other => ask_other(other).await,
        }
        Ok(())
    }
}

fn plain(account: &Account) -> (Accounts, Child) {
    let account = account.clone();
    Kind::new("plain", move |_| account.clone()).child()
}

async fn persistent(account: &Account) -> (Accounts, System, Tree) {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let account = account.clone();
    let factory = move |_, _| std::future::ready(Ok(account.clone()));
    let (accounts, child) = Kind::persistent("accounts", &store, factory).child();
    let (system, tree) = start([child]).await;
    (accounts, system, tree)
}

/// Makes each entity ask the next one, and returns the errors of those asks.
async fn ask_in_a_cycle(cycle: &[(&Accounts, &str)]) -> Vec<AskError> {
    let barrier = Arc::new(Barrier::new(cycle.len()));
    let edges = cycle.iter().zip(cycle.iter().cycle().skip(1));
    let asks = edges.map(async |(from, to)| {
        let ask = |reply| Msg::AskOther(to.0.clone(), to.1.into(), barrier.clone(), reply);
        let asked = from.0.ask(&from.1.into(), ask).timeout(60 * SECOND);
        asked.await.expect("the cycle is broken").err()
    });
    let errors = futures_util::future::join_all(asks).await;
    errors.into_iter().flatten().collect()
}

#[tokio::test(start_paused = true)]
async fn one_ask_of_a_cycle_of_persistent_entities_times_out() {
    let (accounts, _system, _tree) = persistent(&Account::default()).await;
    let (others, child) = plain(&Account::default());
    let _others = start([child]).await;
    let alice = (&accounts, "alice");
    let bob = (&accounts, "bob");
    for cycle in [&[alice, bob][..], &[alice, (&others, "eve"), bob]] {
        let log = LogCapture::start(tracing::Level::WARN);
        let began = Instant::now();
        assert_eq!(ask_in_a_cycle(cycle).await, [AskError::Timeout]);
        assert_eq!(began.elapsed().as_secs(), 10);
        assert!(format!("{log:?}").contains("deadlock"), "{log:?}");
    }
    assert_eq!(ask_in_a_cycle(&[alice]).await, [AskError::SelfAsk]);
}

#[tokio::test(start_paused = true)]
async fn persistent_entity_waits_for_capacity_unless_it_is_in_a_cycle() {
    let (accounts, _system, _tree) = persistent(&Account::default()).await;
    let flood = async |from: &str, to: &str, barrier: &Arc<Barrier>| {
        let flood = |reply| Msg::Flood(accounts.clone(), to.into(), barrier.clone(), reply);
        let flooded = accounts
            .ask(&from.into(), flood)
            .timeout(600 * SECOND)
            .await;
        flooded.expect("the handler ends")
    };
    let stall = Msg::Sleep(60 * SECOND);
    assert!(accounts.tell(&"bob".into(), stall).await.is_ok());
    assert!(flood("alice", "bob", &Arc::new(Barrier::new(1))).await);

    let barrier = Arc::new(Barrier::new(2));
    let (one, other) = tokio::join!(flood("eve", "max", &barrier), flood("max", "eve", &barrier));
    assert_ne!(one, other, "exactly one of them gets its message back");
}

#[tokio::test(start_paused = true)]
async fn persistent_entity_that_stops_itself_stays_passivated() {
    let account = Account::default();
    let (accounts, system, _tree) = persistent(&account).await;
    let alice = "alice".to_owned();
    accounts.ask(&alice, Msg::Close).await.unwrap();
    for starts in 1..4 {
        sleep(SECOND).await;
        assert_eq!(account.starts(), starts);
        assert_eq!(metric(&system, "entities_awake"), 0.0);
        assert_eq!(accounts.ask(&alice, Msg::Pay).await, Err(AskError::Dead));
    }
    assert_eq!(metric(&system, "entities_failed_total"), 0.0);
}

#[tokio::test(start_paused = true)]
async fn messages_behind_a_stop_restart_the_actor_once() {
    let account = Account::default();
    let (accounts, _system, _tree) = persistent(&account).await;
    let alice = "alice".to_owned();
    accounts.tell(&alice, Msg::Stop).await.unwrap();
    assert_eq!(accounts.ask(&alice, Msg::Pay).await, Ok(()));
    let asked =
        tokio::join!(biased; accounts.ask(&alice, Msg::Close), accounts.ask(&alice, Msg::Pay));
    assert_eq!(asked, (Ok(()), Err(AskError::Dead)));
    sleep(SECOND).await;
    assert_eq!(account.starts(), 3);
}

#[tokio::test(start_paused = true)]
async fn plain_entity_that_stops_in_its_start_stays_passivated() {
    let account = Account::default();
    let (accounts, child) = plain(&account);
    let (system, _tree) = start([child]).await;
    let closed = "closed".to_owned();
    accounts.activate(&closed).await;
    for starts in 1..4 {
        sleep(SECOND).await;
        assert_eq!(account.starts(), starts);
        assert_eq!(metric(&system, "entities_awake"), 0.0);
        assert_eq!(accounts.ask(&closed, Msg::Pay).await, Err(AskError::Dead));
    }
}

#[tokio::test(start_paused = true)]
async fn oversized_key_is_rejected_before_an_activation() {
    let account = Account::default();
    let (accounts, _system, _tree) = persistent(&account).await;
    let bytes_max = 1024 - "accounts/".len() as u32;
    let longest = "k".repeat(bytes_max as usize);
    assert_eq!(accounts.ask(&longest, Msg::Pay).await, Ok(()));
    assert!(accounts.path_of(&longest).len() < 128);

    let key = longest + "k";
    let too_large = Err(AskError::TooLarge { bytes_max });
    assert_eq!(accounts.ask(&key, Msg::Pay).await, too_large);
    let told = [
        accounts.tell(&key, Msg::Stop).await,
        accounts.try_tell(&key, Msg::Stop),
    ];
    assert!(matches!(
        told,
        [Err(TellError::TooHeavy(_)), Err(TellError::TooHeavy(_))]
    ));
    let store = open(&SimulatedDisk::seeded(2)).await;
    let (reminders, _) = Reminders::new("accounts", &store, &accounts);
    assert_eq!(reminders.set(&key, "n", SECOND, Paid(1)).await, too_large);
    assert_eq!(account.starts(), 1);
}

#[tokio::test(start_paused = true)]
async fn killed_tree_releases_its_entities_tasks_and_store() {
    let directory = temp_dir();
    let account = Account::default();
    let open = || {
        StoreOptions::new()
            .inline()
            .open(Files::at(directory.path()))
    };
    let store = open().await.unwrap();
    let made = account.clone();
    let factory = move |_, _| std::future::ready(Ok(made.clone()));
    let (accounts, child) = Kind::persistent("accounts", &store, factory).child();
    let (reminders, scheduler) = Reminders::new("accounts", &store, &accounts);
    let (_system, tree) = start([child, scheduler]).await;
    // The handler never returns, and a reminder waits behind it.
    let alice = "alice".to_owned();
    let never = Arc::new(Barrier::new(2));
    let hang = Msg::AskOther(accounts.clone(), "bob".into(), never, Reply::from_fn(drop));
    accounts.tell(&alice, hang).await.unwrap();
    reminders.set(&alice, "n", SECOND, Paid(1)).await.unwrap();
    sleep(5 * SECOND).await;

    tree.kill();
    drop((tree, store));
    // The task of the system's timers outlives its last timer by a few seconds.
    sleep(20 * SECOND).await;
    let runtime = tokio::runtime::Handle::current();
    assert_eq!(runtime.metrics().num_alive_tasks(), 0);
    assert_eq!(Arc::strong_count(&account.0), 1);
    // The handles are still alive, and must not keep the directory locked.
    let store = open().await.unwrap();
    assert_eq!(store.journal("$reminders/accounts").last_sequence(), 1);
    drop((accounts, reminders));
}
