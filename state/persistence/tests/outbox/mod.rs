//! Outboxes: delivery, duplicates, ordering, retries and dead letters.

mod other_store;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::common::seeds::{Random, for_seeds};
use tokio::time::{Instant, sleep};
use treewarden_persistence::actor::{CodecError, Effects, EventSourced, PersistentChild, Stored};
use treewarden_persistence::outbox::{
    Delivery, NotDelivered, Outbox, OutboxError, Outgoing, SenderOptions,
};
use treewarden_persistence::standby::{Source, StoreReplica};
use treewarden_persistence::storage::{Fault, Operation, SimulatedDisk};
use treewarden_persistence::{Expected, NewEvent, Store, StoreOptions};
use treewarden_resilience::IdempotencyKey;
use treewarden_resilience::backoff::BackoffConfig;
use treewarden_resilience::breaker::BreakerConfig;
use treewarden_resilience::budget::BudgetConfig;
use treewarden_runtime::{ActorRef, AskError, Failure, Reply, System};
use treewarden_supervisor::{Child, Supervisor, Tree};

/// Serves as a message and as an event.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Number(u64);

impl Stored for Number {
    fn format(&self) -> (&'static str, u32) {
        ("number", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        if self.0 == u64::MAX {
            return Err("not this one".into());
        }
        into.extend_from_slice(&self.0.to_le_bytes());
        Ok(())
    }

    fn decode(_: &str, version: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        match version {
            1 => Ok(Self(u64::from_le_bytes(bytes.try_into()?))),
            _ => Err("too new".into()),
        }
    }
}

/// Records each delivery, with the time since the receiver was created.
#[derive(Clone)]
struct Receiver {
    began: Instant,
    got: Arc<Mutex<Vec<(u64, IdempotencyKey, Duration)>>>,
}

impl Receiver {
    fn new() -> Self {
        Self {
            began: Instant::now(),
            got: Arc::default(),
        }
    }

    fn get(&self, delivery: &Delivery<Number>) {
        let got = (delivery.message.0, delivery.key, self.began.elapsed());
        self.got.lock().unwrap().push(got);
    }

    fn numbers(&self) -> Vec<u64> {
        self.got.lock().unwrap().iter().map(|got| got.0).collect()
    }

    fn keys(&self) -> Vec<IdempotencyKey> {
        self.got.lock().unwrap().iter().map(|got| got.1).collect()
    }

    /// A sender that always succeeds.
    fn sender(&self, outbox: &Outbox<Number>) -> Child {
        let receiver = self.clone();
        outbox.sender("sender", move |delivery| {
            receiver.get(&delivery);
            async { Ok(()) }
        })
    }
}

async fn open(disk: &SimulatedDisk) -> Store {
    let opening = StoreOptions::new().inline().open(disk.storage());
    opening.await.expect("it opens")
}

async fn start(children: Vec<Child>) -> Tree {
    start_in(&System::new("test"), children).await
}

async fn start_in(system: &System, children: Vec<Child>) -> Tree {
    let children = children.into_iter();
    let supervisor = Supervisor::one_for_one("app").intensity(100, Duration::from_secs(1));
    let tree = children.fold(supervisor, Supervisor::child);
    let tree = tree.start(system).await;
    tree.expect("the tree starts")
}

/// Kills a tree, as the exit of its process would.
async fn end(tree: &Tree) {
    tree.kill();
    tree.wait().await;
}

async fn send(outbox: &Outbox<Number>, numbers: impl IntoIterator<Item = u64>) {
    for number in numbers {
        outbox.send(Number(number)).await.expect("it is queued");
    }
}

#[tokio::test(start_paused = true)]
async fn message_is_delivered_once_if_nothing_fails() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let outbox = Outbox::new(&store, "numbers");
    let receiver = Receiver::new();
    let first = outbox.send(Number(1)).await.expect("it is queued");
    let tree = start(vec![receiver.sender(&outbox)]).await;
    let second = outbox.send(Number(2)).await.expect("it is queued");
    sleep(Duration::from_secs(1)).await;
    assert_eq!(receiver.numbers(), [1, 2]);
    assert_eq!(receiver.keys(), [first, second]);
    assert_eq!(outbox.backlog().map(|backlog| backlog.waiting), Some(0));
    tree.shutdown().await;

    let tree = start(vec![receiver.sender(&outbox)]).await;
    sleep(Duration::from_secs(1)).await;
    assert_eq!(receiver.numbers(), [1, 2], "a restart repeats nothing");
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn crash_before_the_record_repeats_delivery_with_the_same_key() {
    let disk = SimulatedDisk::seeded(1);
    let store = open(&disk).await;
    let outbox = Outbox::new(&store, "numbers");
    let receiver = Receiver::new();
    let power = disk.clone();
    let got = receiver.clone();
    let sender = outbox.sender("sender", move |delivery| {
        got.get(&delivery);
        power.cut_power();
        async { Ok(()) }
    });
    let tree = start(vec![sender]).await;
    let key = outbox.send(Number(1)).await.expect("it is queued");
    sleep(Duration::from_secs(1)).await;
    end(&tree).await;

    let outbox = Outbox::new(&open(&disk).await, "numbers");
    let tree = start(vec![receiver.sender(&outbox)]).await;
    sleep(Duration::from_secs(1)).await;
    assert_eq!(receiver.numbers(), [1, 1]);
    assert_eq!(receiver.keys(), [key, key]);
    tree.shutdown().await;
}

/// Persists numbers, and queues them in an outbox.
struct Forwarder(Outbox<Number>);

enum Forward {
    Number(u64, Reply<IdempotencyKey>),
    /// Fails after it has asked for a delivery.
    AndFail(u64, Reply<()>),
}

impl EventSourced for Forwarder {
    type Msg = Forward;
    type Event = Number;
    type State = ();
    type Error = Failure;

    fn apply((): &mut (), _: &Number) {}

    async fn handle(
        &mut self,
        msg: Forward,
        (): &(),
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            Forward::Number(number, reply) => {
                cx.persist(Number(number));
                let key = cx.deliver(&self.0, Number(number))?;
                cx.reply(reply, key);
                Ok(())
            }
            Forward::AndFail(number, reply) => {
                cx.deliver(&self.0, Number(number))?;
                cx.reply(reply, ());
                Err(Failure::msg("after all, no"))
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn actor_messages_are_delivered_only_if_its_events_are_written() {
    let disk = SimulatedDisk::seeded(1);
    let store = open(&disk).await;
    let outbox = Outbox::new(&store, "numbers");
    let receiver = Receiver::new();
    let forwarder = outbox.clone();
    let actor = Child::persistent("forwarder", &store, move |_init| {
        let outbox = forwarder.clone();
        async { Ok(Forwarder(outbox)) }
    });
    let tree = start(vec![receiver.sender(&outbox), actor]).await;
    let actor: ActorRef<Forward> = tree.actor("forwarder").expect("it is there");
    let key = actor.ask(|reply| Forward::Number(1, reply)).await;

    let crashed = Err(AskError::CrashedWhileHandling);
    assert_eq!(actor.ask(|reply| Forward::AndFail(2, reply)).await, crashed);
    // Neither the event nor the message can be encoded.
    let refused = actor.ask(|reply| Forward::Number(u64::MAX, reply)).await;
    assert_eq!(refused, Err(AskError::NotEncoded));
    sleep(Duration::from_secs(1)).await;
    disk.inject(Operation::Append, 0, Fault::IsFull);
    let refused = actor.ask(|reply| Forward::Number(3, reply)).await;
    assert_eq!(refused, Err(AskError::CrashedWhileHandling));

    sleep(Duration::from_secs(1)).await;
    assert_eq!(receiver.numbers(), [1]);
    assert_eq!(receiver.keys(), [key.expect("an answer")]);
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn a_transaction_queues_messages_with_its_other_writes_or_not_at_all() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let outbox = Outbox::new(&store, "numbers");
    let receiver = Receiver::new();
    let carts = store.journal("carts");
    let event = [NewEvent::new("paid", 1, &[])];
    for (number, expected) in [(1, 0), (2, 0), (3, 1)] {
        let transaction = store
            .transaction()
            .append(&carts, Expected::At(expected), &event);
        let (transaction, _key) = outbox
            .add_to(transaction, Number(number))
            .expect("a number");
        assert_eq!(transaction.commit().await.is_ok(), number != 2);
    }
    let tree = start(vec![receiver.sender(&outbox)]).await;
    sleep(Duration::from_secs(1)).await;
    assert_eq!(receiver.numbers(), [1, 3]);
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn messages_wait_only_for_those_with_the_same_ordering_key() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let outbox = Outbox::new(&store, "numbers");
    let receiver = Receiver::new();
    let got = receiver.clone();
    let sender = outbox.sender("sender", move |delivery: Delivery<Number>| {
        let got = got.clone();
        async move {
            // Delivery times vary, and the message 10 succeeds only at its third attempt.
            sleep(Duration::from_millis(delivery.message.0 % 7)).await;
            if delivery.message.0 == 10 && delivery.attempt < 3 {
                return Err(NotDelivered::transient("busy"));
            }
            got.get(&delivery);
            Ok(())
        }
    });
    for number in 10..40 {
        let customer = format!("customer {}", number % 3);
        let message = Outgoing::new(Number(number)).in_order(customer);
        outbox.send(message).await.expect("it is queued");
    }
    let tree = start(vec![sender]).await;
    sleep(Duration::from_millis(900)).await;
    assert_eq!(receiver.numbers().len(), 20, "those of the other customers");
    sleep(Duration::from_secs(60)).await;
    for customer in 0..3 {
        let numbers = receiver.numbers().into_iter();
        let of_one = numbers.filter(|number| number % 3 == customer);
        assert!(of_one.eq((10..40).filter(|number| number % 3 == customer)));
    }
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn delivery_starts_slowly_and_respects_the_concurrency_limit() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let outbox = Outbox::new(&store, "numbers");
    send(&outbox, 0..1000).await;
    let calls = Arc::new(Mutex::new((0, Vec::new())));
    let counting = calls.clone();
    let options = SenderOptions::new().concurrency(16);
    let sender = options.child("sender", &outbox, move |_: Delivery<Number>| {
        let calls = counting.clone();
        async move {
            {
                let (now, all) = &mut *calls.lock().unwrap();
                *now += 1;
                all.push(*now);
            }
            sleep(Duration::from_millis(10)).await;
            calls.lock().unwrap().0 -= 1;
            Ok(())
        }
    });
    let tree = start(vec![sender]).await;
    sleep(Duration::from_secs(5)).await;
    let all = calls.lock().unwrap().1.clone();
    assert_eq!(all.len(), 1000);
    assert_eq!(all[..3], [1, 1, 2], "one, and one more after each success");
    assert_eq!(all.iter().max(), Some(&16));
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn ordered_message_outlasts_an_outage_of_days() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let outbox = Outbox::new(&store, "numbers");
    let receiver = Receiver::new();
    let day = Duration::from_secs(24 * 3600);
    let recovery = tokio::time::Instant::now() + 2 * day;
    let got = receiver.clone();
    let sender = outbox.sender("sender", move |delivery| {
        let result = if tokio::time::Instant::now() < recovery {
            Err(NotDelivered::transient("the receiver is down"))
        } else {
            got.get(&delivery);
            Ok(())
        };
        async { result }
    });
    let tree = start(vec![sender]).await;
    for number in [1, 2] {
        let message = Outgoing::new(Number(number)).in_order("order 7");
        outbox.send(message).await.expect("it is queued");
    }
    send(&outbox, [3]).await;

    sleep(3 * day).await;
    assert_eq!(receiver.numbers(), [1, 2]);
    assert_eq!(outbox.dead_letters(9).await.expect("a list").len(), 1);
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn dead_letters_are_listed_and_can_be_resent_or_discarded() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let outbox = Outbox::new(&store, "numbers");
    let receiver = Receiver::new();
    let options = SenderOptions::new().attempts_max(4);
    let sender = options.child("sender", &outbox, |delivery: Delivery<Number>| async move {
        match delivery.message.0 {
            1 => Err(NotDelivered::permanent("no such customer")),
            2 => panic!("a bug"),
            _ => Err(std::io::Error::from(std::io::ErrorKind::ConnectionRefused))?,
        }
    });
    let tree = start(vec![sender]).await;
    send(&outbox, 1..=4).await;
    sleep(Duration::from_secs(100)).await;
    let mut dead = outbox.dead_letters(100).await.expect("a list");
    dead.sort_by_key(|letter| letter.message::<Number>().expect("a number").0);
    let attempts = dead.iter().map(|letter| letter.attempts);
    assert!(attempts.eq([1, 4, 4, 4]));
    let parts = ["no such customer", "a bug", "refused", "refused"];
    for (letter, part) in dead.iter().zip(parts) {
        assert!(letter.reason.contains(part), "{}", letter.reason);
    }
    assert_eq!(outbox.dead_letters(2).await.expect("a list").len(), 2);
    tree.shutdown().await;

    let tree = start(vec![receiver.sender(&outbox)]).await;
    sleep(Duration::from_secs(1)).await;
    assert!(receiver.numbers().is_empty(), "it stays where it is");
    assert_eq!(outbox.discard(&dead[..1]).await.expect("discarded"), 1);
    let each_twice = [&dead[..3], &dead[..3]].concat();
    assert_eq!(outbox.send_again(&each_twice).await.expect("sent"), 2);
    assert_eq!(outbox.send_again(&dead[..3]).await.expect("sent"), 0);
    sleep(Duration::from_secs(1)).await;
    assert_eq!(receiver.numbers(), [2, 3]);
    assert_eq!(receiver.keys(), [dead[1].key, dead[2].key]);
    assert_eq!(outbox.dead_letters(9).await.expect("a list"), dead[3..]);
    tree.shutdown().await;
}

/// Virtual time advances only while all tasks are idle, so a sender that spins never stops.
#[tokio::test(start_paused = true)]
async fn stopping_sender_is_idle_although_a_retry_is_due() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let outbox = Outbox::<Number>::new(&store, "numbers");
    send(&outbox, [1, 2]).await;
    let sender = outbox.sender("sender", |delivery| async move {
        if delivery.message.0 == 1 {
            return Err(NotDelivered::transient("the receiver is busy"));
        }
        sleep(Duration::from_secs(3)).await;
        Ok(())
    });
    let tree = start(vec![sender]).await;
    sleep(Duration::from_millis(1)).await;

    let stopping_since = Instant::now();
    tree.shutdown().await;
    assert_eq!(stopping_since.elapsed(), Duration::from_millis(2999));
}

#[tokio::test(start_paused = true)]
async fn undecodable_message_becomes_a_decodable_dead_letter() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    struct Newer;
    impl Stored for Newer {
        fn format(&self) -> (&'static str, u32) {
            ("number", 2)
        }
        fn encode(&self, _: &mut Vec<u8>) -> Result<(), CodecError> {
            Ok(())
        }
        fn decode(_: &str, _: u32, _: &[u8]) -> Result<Self, CodecError> {
            Ok(Self)
        }
    }
    let newer = Outbox::new(&store, "numbers");
    newer.send(Newer).await.expect("it is queued");
    let outbox = Outbox::new(&store, "numbers");
    let receiver = Receiver::new();
    let tree = start(vec![receiver.sender(&outbox)]).await;
    send(&outbox, [1]).await;
    sleep(Duration::from_secs(1)).await;
    assert_eq!(receiver.numbers(), [1]);
    let dead = outbox.dead_letters(9).await.expect("a list");
    assert!(
        dead[0].reason.contains("\"number\" version 2"),
        "{}",
        dead[0].reason
    );
    assert!(dead[0].message::<Newer>().is_ok());
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn an_open_breaker_holds_everything_back_and_costs_no_attempt() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let outbox = Outbox::new(&store, "numbers");
    let receiver = Receiver::new();
    let breaker = BreakerConfig::default()
        .min_calls(3)
        .open_for(Duration::from_secs(60));
    let breaker = Arc::new(breaker.build().expect("valid"));
    let got = receiver.clone();
    let began = Instant::now();
    let options = SenderOptions::new().attempts_max(10).breaker(breaker);
    let calls = Arc::new(Mutex::new(0));
    let counting = calls.clone();
    let sender = options.child("sender", &outbox, move |delivery: Delivery<Number>| {
        *counting.lock().unwrap() += 1;
        let is_up = began.elapsed() > Duration::from_secs(7200);
        if is_up {
            got.get(&delivery);
        }
        async move { is_up.then_some(()).ok_or(NotDelivered::transient("down")) }
    });
    let system = System::new("test");
    let tree = start_in(&system, vec![sender]).await;
    send(&outbox, 0..50).await;
    sleep(Duration::from_secs(7190)).await;
    let text = system.snapshot().to_string();
    assert!(
        text.contains("numbers [outbox] paused, waiting 50"),
        "{text}"
    );
    sleep(Duration::from_secs(10)).await;
    let during = *calls.lock().unwrap();
    assert!(during < 50 * 10, "{during} calls in two hours");
    sleep(Duration::from_secs(3600)).await;
    let numbers: BTreeSet<u64> = receiver.numbers().into_iter().collect();
    assert_eq!(numbers.len(), 50, "none was given up");
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn a_budget_slows_retries_down_and_loses_none() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let outbox = Outbox::new(&store, "numbers");
    let receiver = Receiver::new();
    let budget = BudgetConfig::default().ratio(0.0).reserve_per_second(1.0);
    let backoff = BackoffConfig::default().first(Duration::from_millis(1));
    let options = SenderOptions::new()
        .budget(Arc::new(budget.build().expect("valid")))
        .backoff(backoff.build().expect("valid"));
    let got = receiver.clone();
    let sender = options.child("sender", &outbox, move |delivery: Delivery<Number>| {
        let works = delivery.attempt == 2;
        if works {
            got.get(&delivery);
        }
        async move { works.then_some(()).ok_or(NotDelivered::transient("busy")) }
    });
    let tree = start(vec![sender]).await;
    send(&outbox, 0..100).await;
    sleep(Duration::from_secs(50)).await;
    assert!(receiver.numbers().len() <= 61, "one retry a second");
    sleep(Duration::from_secs(200)).await;
    assert_eq!(receiver.numbers().len(), 100);
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn a_full_disk_delays_the_record_and_repeats_no_call() {
    let disk = SimulatedDisk::seeded(1);
    let store = open(&disk).await;
    let outbox = Outbox::new(&store, "numbers");
    let receiver = Receiver::new();
    let filling = disk.clone();
    let got = receiver.clone();
    let sender = outbox.sender("sender", move |delivery| {
        got.get(&delivery);
        filling.inject(Operation::Append, 0, Fault::IsFull);
        async { Ok(()) }
    });
    let tree = start(vec![sender]).await;
    send(&outbox, [1]).await;
    sleep(Duration::from_millis(100)).await;
    assert_eq!(outbox.backlog().map(|backlog| backlog.waiting), Some(1));
    sleep(Duration::from_secs(2)).await;
    assert_eq!(outbox.backlog().map(|backlog| backlog.waiting), Some(0));
    assert_eq!(receiver.numbers(), [1]);
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn delivered_messages_are_deleted_while_an_old_one_is_pending() {
    let disk = SimulatedDisk::seeded(1);
    let store = open(&disk).await;
    let outbox = Outbox::new(&store, "numbers");
    let sender = outbox.sender("sender", |delivery: Delivery<Number>| async move {
        match delivery.message.0 {
            0 => Err(NotDelivered::transient("not yet").retry_after(Duration::from_secs(3600))),
            _ => Ok(()),
        }
    });
    let tree = start(vec![sender]).await;
    let key = outbox.send(Number(0)).await.expect("it is queued");
    for _ in 0..5 {
        send(&outbox, 1..1000).await;
        sleep(Duration::from_secs(1)).await;
    }
    let journal = store.journal("$outbox/numbers");
    let gone = journal.replay(1..5000).next().await.map(drop);
    assert!(gone.is_err(), "most of it is deleted");
    tree.shutdown().await;

    let outbox = Outbox::new(&open(&disk).await, "numbers");
    let receiver = Receiver::new();
    let tree = start(vec![receiver.sender(&outbox)]).await;
    sleep(Duration::from_secs(1)).await;
    assert_eq!((receiver.numbers(), receiver.keys()), (vec![0], vec![key]));
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn messages_beyond_the_memory_limit_are_delivered_in_order() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let outbox = Outbox::new(&store, "numbers");
    let receiver = Receiver::new();
    send(&outbox, 0..300).await;
    let got = receiver.clone();
    let options = SenderOptions::new().concurrency(1).memory(1000);
    let sender = options.child("sender", &outbox, move |delivery| {
        got.get(&delivery);
        async { Ok(()) }
    });
    let tree = start(vec![sender]).await;
    send(&outbox, 300..310).await;
    sleep(Duration::from_secs(1)).await;
    assert!(receiver.numbers().into_iter().eq(0..310));
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn second_sender_and_unencodable_message_are_refused() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let outbox = Outbox::new(&store, "numbers");
    let receiver = Receiver::new();
    let refused = outbox.send(Number(u64::MAX)).await;
    assert!(matches!(refused, Err(OutboxError::NotEncoded(_))));
    let tree = start(vec![receiver.sender(&outbox)]).await;
    let second = Supervisor::one_for_one("other").child(receiver.sender(&outbox));
    let error = second.start(&System::new("test")).await.unwrap_err();
    assert!(
        format!("{error:#}").contains("has a sender already"),
        "{error:#}"
    );
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn second_sender_is_refused_through_another_handle_too() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let receiver = Receiver::new();
    let sender = || receiver.sender(&Outbox::new(&store, "numbers"));
    let tree = start(vec![sender()]).await;
    let second = Supervisor::one_for_one("other").child(sender());
    let second = second.start(&System::new("test")).await;

    send(&Outbox::new(&store, "numbers"), [1]).await;
    sleep(Duration::from_secs(1)).await;
    assert_eq!(receiver.numbers(), [1]);
    assert!(second.is_err());

    tree.shutdown().await;
    start(vec![sender()]).await.shutdown().await;
}

/// Deliveries fail, are delayed and panic, and the power is cut. Every queued message must still be
/// delivered with its key, and in order.
#[test]
fn queued_messages_keep_their_key_and_order_despite_faults() {
    for_seeds(20, |seed| {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .build()
            .expect("a runtime");
        runtime.block_on(survive(seed));
    });
}

async fn survive(seed: u64) {
    let mut random = Random::new(seed);
    let disk = SimulatedDisk::seeded(seed);
    let receiver = Receiver::new();
    let mut queued = BTreeMap::new();
    let mut number = 0;
    for life in 0..5 {
        let store = open(&disk).await;
        let outbox = Outbox::new(&store, "numbers");
        let trouble = if life == 4 { 0 } else { 1 + random.below(5) };
        let got = receiver.clone();
        let dice = Mutex::new(random.clone());
        let options = SenderOptions::new().concurrency(4).attempts_max(1000);
        let sender = options.child("sender", &outbox, move |delivery: Delivery<Number>| {
            let got = got.clone();
            let roll = dice.lock().unwrap().below(20);
            async move {
                match roll {
                    0..5 if roll < trouble => Err(NotDelivered::transient("busy")),
                    5 if trouble > 0 => panic!("a bug"),
                    _ => {
                        sleep(Duration::from_millis(roll)).await;
                        got.get(&delivery);
                        Ok(())
                    }
                }
            }
        });
        let tree = start(vec![sender]).await;
        if life < 4 {
            disk.cut_power_after(random.below(200));
        }
        for _ in 0..random.below(60) {
            number += 1;
            let of = format!("customer {}", number % 3);
            match outbox
                .send(Outgoing::new(Number(number)).in_order(of))
                .await
            {
                Ok(key) => drop(queued.insert(number, key)),
                Err(_) => break,
            }
            sleep(Duration::from_millis(random.below(30))).await;
        }
        let timeout = if life == 4 { 100_000 } else { random.below(20) };
        sleep(Duration::from_secs(timeout)).await;
        end(&tree).await;
        if life < 4 {
            disk.cut_power();
        }
    }
    let got = receiver.got.lock().unwrap();
    let mut newest = BTreeMap::new();
    let mut seen = BTreeMap::new();
    for &(number, key, _) in got.iter() {
        assert_eq!(*seen.entry(number).or_insert(key), key);
        let newest = newest.entry(number % 3).or_insert(0);
        assert!(number >= *newest, "{number} came after {newest}");
        *newest = number;
    }
    for (number, key) in queued {
        assert_eq!(seen.get(&number), Some(&key), "{number}");
    }
}

#[tokio::test(start_paused = true)]
async fn message_is_not_sent_until_the_standby_has_it() {
    let options = StoreOptions::new().inline().standby(None);
    let store = options
        .open(SimulatedDisk::seeded(1).storage())
        .await
        .unwrap();
    let source = Source::new(&store);
    let mut copy = StoreReplica::open(SimulatedDisk::seeded(2).storage()).unwrap();
    let outbox = Outbox::new(&store, "out");
    let receiver = Receiver::new();
    let tree = start(vec![receiver.sender(&outbox)]).await;
    let queue = |number| {
        let added = outbox.add_to(store.transaction(), Number(number));
        drop(added.unwrap().0.commit());
    };
    let fetch = async |copy: &mut StoreReplica| {
        while copy.position() < store.position() {
            let answer = source.answer(&copy.ask(), Duration::ZERO).await;
            copy.take(&answer.unwrap()).unwrap();
        }
    };
    let confirm = async |copy: &StoreReplica| {
        source.answer(&copy.ask(), Duration::ZERO).await.unwrap();
        sleep(Duration::from_secs(60)).await;
    };
    queue(1);
    fetch(&mut copy).await;
    queue(2);
    confirm(&copy).await;
    assert!(!receiver.numbers().contains(&2));
    for _ in 0..3 {
        fetch(&mut copy).await;
        confirm(&copy).await;
    }
    assert_eq!(receiver.numbers(), [1, 2]);
    end(&tree).await;
}
