//! Persistent entities run without a task until they use their address, and behave the same way.

use std::future::pending;
use std::sync::Arc;

use tokio::runtime::Handle;
use tokio::sync::{Notify, oneshot};
use tokio::time::sleep;
use treewarden_entities::{Entities, Kind, WholeActor};
use treewarden_persistence::actor::{Effects, EventSourced, Persistent};
use treewarden_persistence::storage::SimulatedDisk;
use treewarden_persistence::{Expected, NewEvent, Store};
use treewarden_runtime::{ActorRef, AddressState, AskError, Failure, Init, Reply, System};
use treewarden_supervisor::Tree;

use crate::common::{Log, SECOND, metric};
use crate::durable::{Paid, open, start};

type Step = Box<dyn FnOnce(&mut Effects<'_, Account>) + Send>;

enum Msg {
    Pay(Reply<u64>),
    Read(Reply<u64>),
    Run(Step),
    Wait(Arc<Notify>),
    AskItself(Reply<Result<u64, AskError>>),
    /// Sends its address, and never returns.
    Hang(Reply<ActorRef<Msg>>),
    Fail(Reply<()>),
}

struct Account;

impl EventSourced for Account {
    type Msg = Msg;
    type Event = Paid;
    type State = u64;
    type Error = Failure;

    fn apply(balance: &mut u64, paid: &Paid) {
        *balance += paid.0;
    }

    async fn handle(
        &mut self,
        msg: Msg,
        balance: &u64,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            Msg::Pay(reply) => {
                cx.persist(Paid(1));
                cx.reply_with(reply, |balance| *balance);
            }
            Msg::Read(reply) => cx.reply(reply, *balance),
            Msg::Run(step) => step(cx),
            Msg::Wait(release) => release.notified().await,
            Msg::AskItself(reply) => {
                let myself = cx.context().myself();
                let first = myself.ask(Msg::Read).await;
                sleep(SECOND).await;
                assert_eq!(myself.ask(Msg::Read).await, first);
                reply.send(first);
            }
            Msg::Hang(reply) => {
                reply.send(cx.context().myself());
                pending::<()>().await;
            }
            Msg::Fail(_reply) => return Err(Failure::msg("as told")),
        }
        Ok(())
    }
}

struct Bank {
    accounts: Entities<u32, Msg>,
    store: Store,
    /// One line for each incarnation.
    log: Log,
    system: System,
    tree: Tree,
    tasks_before: usize,
}

impl Bank {
    async fn new() -> Self {
        Self::with(drop).await
    }

    /// The factory passes its `Init` to `use_init`.
    async fn with(use_init: impl Fn(Init<Msg>) + Send + Sync + 'static) -> Self {
        let store = open(&SimulatedDisk::seeded(1)).await;
        let log = Log::default();
        let starts = log.clone();
        let kind = Kind::persistent("accounts", &store, move |_, init: Init<Msg>| {
            let last_exit = init.last_exit().map_or("none", |exit| exit.kind());
            starts.add(format!("{} after {last_exit}", init.incarnation()));
            use_init(init);
            async { Ok(Account) }
        });
        let (accounts, child) = kind.idle_after(600 * SECOND).child();
        let (system, tree) = start([child]).await;
        // The first activation starts the tasks that all entities share.
        accounts.activate(&0).await;
        sleep(20 * SECOND).await;
        log.take();
        Self {
            accounts,
            store,
            log,
            system,
            tree,
            tasks_before: Handle::current().metrics().num_alive_tasks(),
        }
    }

    /// Returns how many tasks the entities have once they are idle.
    async fn tasks(&self) -> usize {
        sleep(20 * SECOND).await;
        Handle::current().metrics().num_alive_tasks() - self.tasks_before
    }

    async fn pay(&self) -> Result<u64, AskError> {
        self.accounts.ask(&1, Msg::Pay).await
    }

    async fn run<T: Send + 'static>(
        &self,
        step: impl FnOnce(&mut Effects<'_, Account>) -> T + Send + 'static,
    ) -> Result<T, AskError> {
        let run = |reply: Reply<T>| {
            Msg::Run(Box::new(move |cx| {
                let value = step(cx);
                cx.reply(reply, value);
            }))
        };
        self.accounts.ask(&1, run).await
    }

    /// Appends a payment behind the entity's back, so that its next write conflicts.
    async fn interfere(&self) {
        let cents = 100_u64.to_le_bytes();
        let journal = self.store.journal("accounts/1");
        let event = NewEvent::new("paid", 1, &cents);
        journal.append(Expected::Any, &[event]).await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn idle_persistent_entity_has_no_task() {
    let bank = Bank::new().await;
    for key in 1..=100 {
        assert_eq!(bank.accounts.ask(&key, Msg::Pay).await, Ok(1));
    }
    assert_eq!(bank.tasks().await, 0);
    assert_eq!(metric(&bank.system, "entities_awake"), 101.0);
    assert!(size_of::<WholeActor<u32, Persistent<Account>>>() <= 24);
    assert!(size_of::<Persistent<Account>>() <= 128);
}

#[cfg(target_os = "linux")]
#[tokio::test(start_paused = true)]
async fn idle_persistent_entity_takes_less_than_500_bytes() {
    if !treewarden_test_support::in_own_process() {
        return;
    }
    const KEYS: u32 = 6000;
    let resident_bytes = || {
        let status = std::fs::read_to_string("/proc/self/status").unwrap();
        let size = status
            .lines()
            .find_map(|line| line.strip_prefix("RssAnon:"));
        let kilobytes = size.unwrap().trim().trim_end_matches(" kB");
        kilobytes.parse::<u32>().unwrap() * 1024
    };
    let store = open(&SimulatedDisk::seeded(1)).await;
    let kind = Kind::persistent("accounts", &store, |_: u32, _| async { Ok(Account) });
    let (accounts, child) = kind.child();
    let _running = start([child]).await;
    // The entities write to one journal, so that the store's index of journals does not grow.
    let shared = store.journal("shared");
    let activate = async |keys: std::ops::Range<u32>| {
        for key in keys {
            let shared = shared.clone();
            let write = |reply| {
                Msg::Run(Box::new(move |cx| {
                    cx.persist_beside(&shared, Expected::Any, NewEvent::new("seen", 1, &[]));
                    cx.reply(reply, ());
                }))
            };
            accounts.ask(&key, write).await.unwrap();
        }
    };
    activate(0..KEYS).await;
    let before = resident_bytes();
    activate(KEYS..2 * KEYS).await;
    let bytes = (resident_bytes() - before) / KEYS;
    assert!(bytes < 500, "{bytes} bytes for each entity");
}

#[tokio::test(start_paused = true)]
async fn reading_the_context_creates_no_task() {
    let bank = Bank::new().await;
    let identity = || {
        bank.run(|cx| {
            let cx = cx.context();
            (cx.id(), cx.path(), cx.incarnation(), cx.myself().state())
        })
    };
    let first = identity().await.unwrap();
    assert_eq!((&*first.1, first.2), ("/app/accounts/1", 1));
    assert_eq!(first.3, AddressState::Running);
    assert_eq!(identity().await, Ok(first));
    assert_eq!(bank.tasks().await, 0);
}

#[tokio::test(start_paused = true)]
async fn incarnation_continues_in_a_task_when_it_sets_a_timer() {
    let bank = Bank::new().await;
    assert_eq!(bank.pay().await, Ok(1));
    let set_timer = bank.run(|cx| {
        cx.persist(Paid(10));
        let pay = Msg::Pay(Reply::from_fn(drop));
        drop(cx.context().send_after(SECOND, pay));
        cx.context().id()
    });
    let id = set_timer.await;
    assert_eq!(bank.tasks().await, 1);
    assert_eq!(bank.pay().await, Ok(13));
    assert_eq!(bank.run(|cx| cx.context().id()).await, id);
    assert_eq!(bank.log.take(), ["1 after none"]);
}

#[tokio::test(start_paused = true)]
async fn stashed_message_keeps_its_entity_active() {
    let bank = Bank::new().await;
    let (reply, paid) = oneshot::channel();
    let pay = Msg::Pay(Reply::from_fn(move |result| reply.send(result).unwrap()));
    let stashed = bank.run(|cx| cx.context().stash(pay).is_ok()).await;
    assert_eq!(stashed, Ok(true));
    sleep(3600 * SECOND).await;
    bank.run(|cx| cx.context().unstash()).await.unwrap();
    assert_eq!(paid.await, Ok(Ok(1)));
}

#[tokio::test(start_paused = true)]
async fn address_from_the_factory_works_until_passivation() {
    let (sender, mut addresses) = tokio::sync::mpsc::unbounded_channel();
    let bank = Bank::with(move |init| sender.send(init.myself()).unwrap()).await;
    addresses.recv().await;
    assert_eq!(bank.pay().await, Ok(1));
    let address = addresses.recv().await.unwrap();
    assert_eq!(address.ask(Msg::Pay).await, Ok(2));
    assert_eq!(address.closed().await.kind(), "shutdown");
    assert_eq!(bank.pay().await, Ok(3));
}

#[tokio::test(start_paused = true)]
async fn ask_to_its_own_address_fails_at_once() {
    let bank = Bank::new().await;
    let asked = bank.accounts.ask(&1, Msg::AskItself).timeout(60 * SECOND);
    assert_eq!(asked.await, Ok(Err(AskError::SelfAsk)));
}

#[tokio::test(start_paused = true)]
async fn kill_interrupts_the_first_handler_that_uses_the_address() {
    let bank = Bank::new().await;
    let address = bank.accounts.ask(&1, Msg::Hang).await.unwrap();
    let paid = address.ask(Msg::Pay).timeout(60 * SECOND);
    let kill = async {
        sleep(SECOND).await;
        address.kill();
    };
    assert_eq!(tokio::join!(paid, kill).0, Ok(1));
    assert_eq!(bank.log.take(), ["1 after none", "2 after killed"]);
}

#[tokio::test(start_paused = true)]
async fn crashed_entity_restarts_at_once_without_a_task() {
    let bank = Bank::new().await;
    assert_eq!(bank.pay().await, Ok(1));
    let failed = bank.accounts.ask(&1, Msg::Fail).await;
    let panicked = bank.run(|_| -> () { panic!("as told") }).await;
    assert_eq!([failed, panicked], [Err(AskError::CrashedWhileHandling); 2]);
    assert_eq!(bank.tasks().await, 0);
    let starts = ["1 after none", "2 after failed", "3 after panicked"];
    assert_eq!(bank.log.take(), starts);
    assert_eq!(bank.pay().await, Ok(2));
}

#[tokio::test(start_paused = true)]
async fn failures_count_with_and_without_a_task() {
    for moves_after in [3, usize::MAX] {
        let bank = Bank::new().await;
        for failures in 0..6 {
            if failures == moves_after {
                bank.run(|cx| cx.context().myself()).await.unwrap();
            }
            let failed = bank.accounts.ask(&1, Msg::Fail).await;
            assert_eq!(failed, Err(AskError::CrashedWhileHandling));
        }
        sleep(SECOND).await;
        assert!(bank.pay().await.is_err());
        assert_eq!(bank.log.take().len(), 6);
        sleep(70 * SECOND).await;
        assert_eq!(bank.pay().await, Ok(1));
    }
}

#[tokio::test(start_paused = true)]
async fn failed_write_restarts_an_idle_entity() {
    for has_task in [false, true] {
        let bank = Bank::new().await;
        assert_eq!(bank.pay().await, Ok(1));
        bank.interfere().await;
        let write = bank.run(move |cx| {
            cx.persist(Paid(1));
            has_task.then(|| cx.context().myself())
        });
        assert_eq!(write.await.err(), Some(AskError::CrashedWhileHandling));
        assert_eq!(bank.tasks().await, usize::from(has_task));
        assert_eq!(bank.log.take(), ["1 after none", "2 after failed"]);
        assert_eq!(bank.pay().await, Ok(102));
    }
}

#[tokio::test(start_paused = true)]
async fn write_is_settled_while_the_next_handler_waits() {
    for (conflicts, paid, balance) in [
        (false, Ok(2), 2),
        (true, Err(AskError::CrashedWhileHandling), 101),
    ] {
        let bank = Bank::new().await;
        let release = Arc::new(Notify::new());
        assert_eq!(bank.pay().await, Ok(1));
        if conflicts {
            bank.interfere().await;
        }
        let wait = async { bank.accounts.tell(&1, Msg::Wait(release.clone())).await };
        assert_eq!(tokio::join!(biased; bank.pay(), wait).0, paid);
        release.notify_one();
        assert_eq!(bank.accounts.ask(&1, Msg::Read).await, Ok(balance));
    }
}

#[tokio::test(start_paused = true)]
async fn panicking_effect_restarts_the_actor() {
    for has_task in [false, true] {
        let bank = Bank::new().await;
        let _address = bank
            .run(move |cx| has_task.then(|| cx.context().myself()))
            .await;
        let write = bank.run(|cx| {
            cx.persist(Paid(1));
            cx.then(|| panic!("as told"));
        });
        assert!(write.await.is_err());
        sleep(SECOND).await;
        let paid = bank.accounts.ask(&1, Msg::Pay).timeout(60 * SECOND);
        assert_eq!(paid.await, Ok(2));
    }
}

#[tokio::test(start_paused = true)]
async fn held_replies_are_released_when_the_tree_stops_or_is_killed() {
    for kills in [false, true] {
        let bank = Bank::new().await;
        // A full mailbox holds the effects back.
        let release = Arc::new(Notify::new());
        let address = |reply| Msg::Run(Box::new(|cx| Reply::send(reply, cx.context().myself())));
        let other = Bank::new().await;
        let slow: ActorRef<Msg> = other.accounts.ask(&1, address).await.unwrap();
        assert!(slow.try_tell(Msg::Wait(release.clone())).is_ok());
        sleep(SECOND).await;
        while slow.try_tell(Msg::Run(Box::new(|_| ()))).is_ok() {}

        let written = bank.run(move |cx| {
            cx.persist(Paid(1));
            cx.tell(&slow, Msg::Run(Box::new(|_| ())));
        });
        let stop = async {
            sleep(SECOND).await;
            let unblock = async {
                sleep(SECOND).await;
                release.notify_one();
            };
            if kills {
                bank.tree.kill();
                unblock.await;
            } else {
                let _ = tokio::join!(bank.tree.shutdown(), unblock);
            }
        };
        assert_eq!(tokio::join!(written, stop).0, Ok(()));
    }
}
