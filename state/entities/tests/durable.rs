//! Full actors as entities, persistent state, and reminders.

use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tokio::time::sleep;
use treewarden_entities::{Entities, Entity, EntityContext, Kind, Reminders};
use treewarden_persistence::actor::{
    CodecError, Effects, EventSourced, StateEffects, StateStored, Stored,
};
use treewarden_persistence::storage::{Fault, Operation, SimulatedDisk};
use treewarden_persistence::{Store, StoreOptions};
use treewarden_runtime::{
    Actor, AskError, Context, Failure, MessageContext, Receipt, Reply, System, TellError,
};
use treewarden_supervisor::{Child, Supervisor, Tree};

const SECOND: Duration = Duration::from_secs(1);

pub(crate) async fn start(children: impl IntoIterator<Item = Child>) -> (System, Tree) {
    let system = System::new("test");
    let tree = Supervisor::one_for_one("app").children(children);
    let tree = tree.start(&system).await.expect("they start");
    (system, tree)
}

pub(crate) async fn open(disk: &SimulatedDisk) -> Store {
    let options = StoreOptions::new().inline();
    options.open(disk.storage()).await.expect("it opens")
}

struct Greeter {
    name: String,
    greetings: u32,
}

enum Greet {
    Hello(Reply<String>),
    Wait(Duration),
    Crash,
    Stop,
}

impl Actor for Greeter {
    type Msg = Greet;
    type Error = Failure;

    async fn handle(&mut self, msg: Greet, cx: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Greet::Hello(reply) => {
                self.greetings += 1;
                reply.send(format!("{} {} {}", cx.path(), self.name, self.greetings));
            }
            Greet::Wait(time) => sleep(time).await,
            Greet::Crash => panic!("as told"),
            Greet::Stop => cx.stop(),
        }
        Ok(())
    }
}

fn greeters() -> Kind<treewarden_entities::WholeActor<String, Greeter>> {
    Kind::of_actors("greeters", |name: String, _| async move {
        match &*name {
            "nobody" => Err(Failure::permanent("there is no such person")),
            _ => Ok(Greeter { name, greetings: 0 }),
        }
    })
}

#[tokio::test(start_paused = true)]
async fn an_actor_can_be_an_entity_and_its_mailbox_outlives_its_crashes() {
    let (greeters, child) = greeters().idle_after(20 * SECOND).child();
    let (_system, _tree) = start([child]).await;
    let alice = "alice".to_owned();
    let greet = || greeters.ask(&alice, Greet::Hello);
    assert_eq!(greet().await.as_deref(), Ok("/app/greeters/alice alice 1"));
    let tell = async |msg| greeters.tell(&alice, msg).await.unwrap();
    tell(Greet::Wait(SECOND)).await;
    tell(Greet::Crash).await;
    assert_eq!(greet().await.as_deref(), Ok("/app/greeters/alice alice 1"));
    tell(Greet::Stop).await;
    assert_eq!(greet().await.as_deref(), Ok("/app/greeters/alice alice 1"));
    // The entity stays active during a long handler, and is passivated afterwards.
    tell(Greet::Wait(60 * SECOND)).await;
    let early = greet();
    sleep(40 * SECOND).await;
    assert_eq!(early.await.as_deref(), Ok("/app/greeters/alice alice 2"));
    sleep(40 * SECOND).await;
    assert_eq!(greet().await.as_deref(), Ok("/app/greeters/alice alice 1"));
}

#[tokio::test(start_paused = true)]
async fn factory_failure_takes_down_only_its_own_entity() {
    let (greeters, child) = greeters().child();
    let (_system, _tree) = start([child]).await;
    let nobody = "nobody".to_owned();
    let alice = "alice".to_owned();
    let asked = greeters.ask(&nobody, Greet::Hello).await;
    assert_eq!(asked, Err(AskError::Dead));
    let told = greeters.tell(&nobody, Greet::Stop).await;
    assert!(matches!(told, Err(TellError::Stopped(Greet::Stop))));
    assert!(greeters.ask(&alice, Greet::Hello).await.is_ok());
}

pub(crate) struct Account;

pub(crate) enum Pay {
    Pay(u64, Reply<u64>),
}

#[derive(Clone, Default)]
pub(crate) struct Paid(pub(crate) u64);

impl Stored for Paid {
    fn format(&self) -> (&'static str, u32) {
        ("paid", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.extend(self.0.to_le_bytes());
        Ok(())
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(Self(u64::from_le_bytes(bytes.try_into()?)))
    }
}

impl EventSourced for Account {
    type Msg = Pay;
    type Event = Paid;
    type State = u64;
    type Error = Failure;

    fn apply(balance: &mut u64, event: &Paid) {
        *balance += event.0;
    }

    async fn handle(
        &mut self,
        Pay::Pay(cents, reply): Pay,
        _: &u64,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        cx.persist(Paid(cents));
        cx.reply_with(reply, |balance| *balance);
        Ok(())
    }
}

async fn pay(accounts: &Entities<u32, Pay>, key: u32, cents: u64) -> u64 {
    let paid = accounts.ask(&key, |reply| Pay::Pay(cents, reply));
    paid.await.expect("it is written")
}

#[tokio::test(start_paused = true)]
async fn events_survive_passivation_and_a_process_restart() {
    let disk = SimulatedDisk::seeded(1);
    for process in 1..=3 {
        let store = open(&disk).await;
        let kind = Kind::persistent("accounts", &store, |_: u32, _| async { Ok(Account) });
        let (accounts, child) = kind.idle_after(SECOND).child();
        let (system, tree) = start([child]).await;
        for key in 0..20 {
            assert_eq!(
                pay(&accounts, key, key.into()).await,
                (2 * process - 1) * u64::from(key)
            );
        }
        sleep(5 * SECOND).await;
        let awake = system.metrics().read();
        let awake = awake.iter().find(|family| family.name == "entities_awake");
        assert_eq!(awake.map(|family| family.samples[0].value), Some(0.0));
        for key in 0..20 {
            assert_eq!(
                pay(&accounts, key, key.into()).await,
                2 * process * u64::from(key)
            );
        }
        tree.shutdown().await;
        store.close().await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn receipt_is_reported_only_when_the_events_are_durable() {
    let disk = SimulatedDisk::seeded(1);
    let kind = Kind::persistent("accounts", &open(&disk).await, |_: u32, _| async {
        Ok(Account)
    });
    let (accounts, child) = kind.child();
    let (_system, _tree) = start([child]).await;
    let is_handled = async || {
        let (tell, told) = tokio::sync::oneshot::channel();
        let receipt = Receipt::new(move |is_handled| tell.send(is_handled).unwrap());
        let context = MessageContext::new().with_receipt(receipt);
        let pay = Pay::Pay(5, Reply::from_fn(drop));
        assert!(accounts.tell_with(&1, pay, context).await.is_ok());
        told.await.unwrap()
    };
    assert!(is_handled().await);
    disk.inject(Operation::Sync, 0, Fault::Fails);
    assert!(!is_handled().await);
}

#[tokio::test(start_paused = true)]
async fn persistent_entities_obey_the_memory_limit_and_keep_their_state() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let kind = Kind::persistent("accounts", &store, |_: u32, _| async { Ok(Account) });
    // Each cent counts as one byte.
    let kind = kind.memory_of(|account| *account.state() as usize);
    let (accounts, child) = kind.hosts(1).memory_max(3_500_000).child();
    let (system, _tree) = start([child]).await;
    for times in 1..=2 {
        for key in 0..10 {
            assert_eq!(pay(&accounts, key, 500_000).await, times * 500_000);
        }
    }
    sleep(SECOND).await;
    let figures = system.metrics().read();
    let figure = |name| {
        figures
            .iter()
            .find(|family| family.name == name)
            .unwrap()
            .samples[0]
            .value
    };
    assert_eq!(figure("entities_awake"), 3.0);
    assert!((3e6..3.5e6).contains(&figure("entities_memory_bytes")));
}

/// A state-stored actor whose state is the total of all payments.
pub(crate) struct Purse;

impl StateStored for Purse {
    type Msg = Pay;
    type State = Paid;
    type Error = Failure;

    async fn handle(
        &mut self,
        Pay::Pay(cents, reply): Pay,
        paid: &Paid,
        cx: &mut StateEffects<'_, Self>,
    ) -> Result<(), Failure> {
        cx.persist(Paid(paid.0 + cents));
        cx.reply_with(reply, |paid| paid.0);
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn stored_state_survives_passivation_and_a_process_restart() {
    let disk = SimulatedDisk::seeded(1);
    for before in [0, 2] {
        let store = open(&disk).await;
        let kind = Kind::state_stored("purses", &store, |_: u32, _| async { Ok(Purse) });
        let (purses, child) = kind.idle_after(SECOND).child();
        let (_system, tree) = start([child]).await;
        for times in [before + 1, before + 2] {
            assert_eq!(pay(&purses, 1, 5).await, 5 * times);
            assert_eq!(pay(&purses, 2, 7).await, 7 * times);
            sleep(5 * SECOND).await;
            assert_eq!(purses.locate(&1).await.state.unwrap().stage, "asleep");
        }
        tree.shutdown().await;
        store.close().await.unwrap();
    }
}

/// The simulated wall clock in milliseconds, which the scheduler reads only when it starts.
static WALL_MS: AtomicU64 = AtomicU64::new(1_800_000_000_000);

fn wall_clock() -> SystemTime {
    UNIX_EPOCH + Duration::from_millis(WALL_MS.load(Ordering::SeqCst))
}

struct Trial {
    key: u32,
    heard: Arc<Mutex<Vec<(u32, u8)>>>,
    fails: Arc<AtomicU32>,
}

struct Over(u8);

impl Stored for Over {
    fn format(&self) -> (&'static str, u32) {
        ("over", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.push(self.0);
        Ok(())
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(Self(bytes[0]))
    }
}

impl Entity for Trial {
    type Key = u32;
    type Msg = Over;
    type Error = Failure;

    async fn started(&mut self, _: &mut EntityContext<Self>) -> Result<(), Failure> {
        self.heard.lock().unwrap().push((self.key, 0));
        Ok(())
    }

    async fn handle(&mut self, over: Over, _: &mut EntityContext<Self>) -> Result<(), Failure> {
        if self.fails.load(Ordering::SeqCst) > 0 {
            self.fails.fetch_sub(1, Ordering::SeqCst);
            return Err(Failure::msg("not now"));
        }
        self.heard.lock().unwrap().push((self.key, over.0));
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn reminders_activate_their_entity_on_time_across_a_restart() {
    const DAY: Duration = Duration::from_secs(24 * 3600);
    let disk = SimulatedDisk::seeded(1);
    let heard = Arc::new(Mutex::new(Vec::new()));
    let fails = Arc::new(AtomicU32::new(0));
    let take = || std::mem::take(&mut *heard.lock().unwrap());
    let trials = async || {
        let store = open(&disk).await;
        let heard = heard.clone();
        let fails = fails.clone();
        let trial = move |key: &u32| Trial {
            key: *key,
            heard: heard.clone(),
            fails: fails.clone(),
        };
        let (trials, child) = Kind::new("trials", trial).child();
        let (reminders, keeper) =
            Reminders::<u32, Over>::with_clock(wall_clock, "trials", &store, &trials);
        let (_, tree) = start([child, keeper]).await;
        (reminders, tree, store)
    };

    let (reminders, tree, store) = trials().await;
    reminders.set(&1, "over", DAY, Over(1)).await.unwrap();
    reminders.set(&1, "over", 2 * DAY, Over(2)).await.unwrap();
    reminders.set(&2, "over", 30 * DAY, Over(3)).await.unwrap();
    reminders.set(&3, "over", 3 * DAY, Over(4)).await.unwrap();
    reminders.remember(&7).await.unwrap();
    assert_eq!(reminders.cancel(&3, "over").await, Ok(true));
    assert_eq!(reminders.cancel(&3, "over").await, Ok(false));
    fails.store(1, Ordering::SeqCst);
    sleep(2 * DAY - SECOND).await;
    assert_eq!(take(), [], "the first was replaced");
    sleep(60 * SECOND).await;
    // The first attempt failed, so the reminder was delivered again.
    assert_eq!(take(), [(1, 0), (1, 0), (1, 2)]);
    tree.shutdown().await;
    store.close().await.unwrap();

    // Five weeks later.
    WALL_MS.fetch_add(35 * DAY.as_millis() as u64, Ordering::SeqCst);
    let (reminders, tree, _store) = trials().await;
    sleep(SECOND).await;
    let mut woken = take();
    woken.sort_unstable();
    assert_eq!(woken, [(2, 0), (2, 3), (7, 0)], "and who is remembered");
    assert!(reminders.pending().await.unwrap().is_empty());
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn earlier_reminders_leave_no_timers_behind() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let heard = Arc::new(Mutex::new(Vec::new()));
    let hearing = heard.clone();
    let trial = move |key: &u32| Trial {
        key: *key,
        heard: hearing.clone(),
        fails: Arc::default(),
    };
    let (trials, child) = Kind::new("trials", trial).child();
    let (reminders, keeper) = Reminders::<u32, Over>::new("trials", &store, &trials);
    let (_system, tree) = start([child, keeper]).await;
    let handled_by_keeper = || tree.inspect().children[1].handled.expect("an actor");

    let late = reminders.set(&1, "over", 3600 * SECOND, Over(1));
    late.await.unwrap();
    for _ in 0..20 {
        reminders.set(&2, "over", SECOND, Over(2)).await.unwrap();
        sleep(60 * SECOND).await;
    }
    let before = handled_by_keeper();
    sleep(2410 * SECOND).await;
    assert_eq!(heard.lock().unwrap().last(), Some(&(1, 1)));
    assert_eq!(handled_by_keeper() - before, 2, "a ring, and its receipt");
    tree.shutdown().await;
}
