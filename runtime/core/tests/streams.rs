//! Streams attached to actors, and actors as sinks.

use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::task::{Context as TaskContext, Poll};

use futures_util::{SinkExt, Stream, StreamExt, stream};
use tokio::sync::{Notify, mpsc, oneshot};
use treewarden_runtime::host::{HostSpec, Life, Observer};
use treewarden_runtime::{
    Actor, ActorRef, AddressState, Attachment, Context, DeadLetterReason, Failure, Init, Mailbox,
    MailboxLoad, OnFull, Overflow, OverflowPolicy, Recipient, Shedding, SpawnOptions, System,
    TellError, of_receiver,
};

type Attach = Box<dyn FnOnce(&mut Context<Pool>) -> Attachment + Send>;

enum Msg {
    Attach(Attach),
    Detach,
    Item(u64),
    End,
    Wait(Arc<Notify>),
    Fail,
}

impl From<u64> for Msg {
    fn from(n: u64) -> Msg {
        Msg::Item(n)
    }
}

type Log = Arc<Mutex<Vec<String>>>;

struct Pool {
    log: Log,
    attachment: Option<Attachment>,
}

impl Pool {
    fn new(log: &Log) -> Pool {
        Pool {
            log: log.clone(),
            attachment: None,
        }
    }

    fn note(&self, line: impl Into<String>) {
        self.log.lock().expect("nobody panics").push(line.into());
    }
}

impl Actor for Pool {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Attach(attach) => self.attachment = Some(attach(cx)),
            Msg::Detach => {
                let attachment = self.attachment.as_ref().expect("there is one");
                assert!(attachment.is_active());
                attachment.detach();
            }
            Msg::Item(n) => self.note(n.to_string()),
            Msg::End => self.note("end"),
            Msg::Wait(until) => until.notified().await,
            Msg::Fail => return Err(Failure::msg("told to")),
        }
        Ok(())
    }
}

fn attach(stream: impl Stream<Item = u64> + Send + 'static) -> Msg {
    Msg::Attach(Box::new(|cx| {
        cx.attach(stream, |item| item.map_or(Msg::End, Msg::Item))
    }))
}

async fn settle() {
    for _ in 0..100 {
        tokio::task::yield_now().await;
    }
}

fn taken(log: &Log) -> String {
    std::mem::take(&mut *log.lock().expect("nobody panics")).join(" ")
}

/// An endless stream that counts the items taken from it.
struct Counted {
    taken: Arc<AtomicU64>,
}

impl Stream for Counted {
    type Item = u64;

    fn poll_next(self: Pin<&mut Self>, _: &mut TaskContext<'_>) -> Poll<Option<u64>> {
        Poll::Ready(Some(self.taken.fetch_add(1, Ordering::SeqCst)))
    }
}

#[tokio::test(start_paused = true)]
async fn each_item_of_a_stream_and_its_end_become_messages_in_order() {
    let log = Log::default();
    let pool = System::new("test").spawn(Pool::new(&log));
    pool.tell(attach(stream::iter(1..=4))).await.unwrap();
    settle().await;
    assert_eq!(taken(&log), "1 2 3 4 end");
    let (sender, receiver) = mpsc::channel(2);
    pool.tell(attach(of_receiver(receiver))).await.unwrap();
    for n in 5..=9 {
        sender.send(n).await.unwrap();
    }
    settle().await;
    assert_eq!(taken(&log), "5 6 7 8 9");
    drop(sender);
    settle().await;
    assert_eq!(taken(&log), "end");
}

#[tokio::test(start_paused = true)]
async fn a_full_mailbox_holds_the_stream_back() {
    let log = Log::default();
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(4));
    let pool = System::new("test")
        .spawn_with(options, Pool::new(&log))
        .expect("no name to clash");
    let count = Arc::new(AtomicU64::new(0));
    let counted = Counted {
        taken: count.clone(),
    };
    let first = Arc::new(Notify::new());
    let second = Arc::new(Notify::new());
    pool.tell(attach(counted)).await.unwrap();
    pool.tell(Msg::Wait(first.clone())).await.unwrap();
    settle().await;
    // Four items are in the mailbox, and one waits for capacity.
    assert_eq!(count.load(Ordering::SeqCst), 5);
    let detach = pool.tell(Msg::Detach);
    first.notify_one();
    detach.await.unwrap();
    pool.tell(Msg::Wait(second.clone())).await.unwrap();
    settle().await;
    let before = count.load(Ordering::SeqCst);
    second.notify_one();
    settle().await;
    assert_eq!(count.load(Ordering::SeqCst), before, "it was detached");
    assert!(!taken(&log).contains("end"));
}

#[tokio::test(start_paused = true)]
async fn items_that_a_mailbox_refuses_or_drops_are_dead_letters() {
    for overflow in [Overflow::Refuse, Overflow::DropNewest] {
        let system = System::new("test");
        let log = Log::default();
        let mailbox = Mailbox::bounded(2).overflow(overflow);
        let pool = system
            .spawn_with(SpawnOptions::new().mailbox(mailbox), Pool::new(&log))
            .expect("no name to clash");
        let gate = Arc::new(Notify::new());
        let (begin, has_begun) = oneshot::channel::<()>();
        let items = stream::once(has_begun).flat_map(|_| stream::iter(1..=5));
        pool.tell(attach(items)).await.unwrap();
        pool.tell(Msg::Wait(gate.clone())).await.unwrap();
        settle().await;

        // The items come only when `Wait` has left the mailbox.
        begin.send(()).unwrap();
        settle().await;
        gate.notify_one();
        settle().await;
        // Two items fit behind the `Wait` message, and three do not. The end needs no capacity.
        assert_eq!(taken(&log), "1 2 end", "{overflow:?}");
        assert_eq!(
            system.dead_letters().count(DeadLetterReason::DroppedNewest),
            3,
            "{overflow:?}"
        );
    }
}

/// Spawns an actor that attaches the items 1 to 3, and then waits for the returned gate.
async fn attached_and_waiting(
    mailbox: Mailbox,
    log: &Log,
) -> (ActorRef<Msg>, Attachment, Arc<Notify>) {
    let options = SpawnOptions::new().mailbox(mailbox);
    let pool = System::new("test").spawn_with(options, Pool::new(log));
    let pool = pool.expect("no name to clash");

    let (sender, attachment) = oneshot::channel();
    let attach: Attach = Box::new(|cx| {
        let attachment = cx.attach(stream::iter(1..=3), |item| item.map_or(Msg::End, Msg::Item));
        sender.send(attachment.clone()).unwrap();
        attachment
    });
    let gate = Arc::new(Notify::new());
    pool.tell(Msg::Attach(attach)).await.unwrap();
    pool.tell(Msg::Wait(gate.clone())).await.unwrap();
    settle().await;
    (pool, attachment.await.unwrap(), gate)
}

#[tokio::test(start_paused = true)]
async fn end_of_a_stream_follows_its_items_under_every_policy() {
    let full = || Mailbox::bounded(3);
    let by_kind = |message: &Msg| matches!(message, Msg::End);
    for mailbox in [
        full(),
        full().overflow(Overflow::DropOldest),
        full().shed(Shedding::codel()),
        full().shed(Shedding::adaptive()),
        full().fair_by(|_: &Msg| ()),
        Mailbox::default().fair_by(by_kind),
    ] {
        let log = Log::default();
        let (_pool, _, gate) = attached_and_waiting(mailbox.clone(), &log).await;
        gate.notify_one();
        settle().await;
        assert_eq!(taken(&log), "1 2 3 end", "{mailbox:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn detach_keeps_the_item_that_waits_for_capacity() {
    let log = Log::default();
    let (_pool, attachment, gate) = attached_and_waiting(Mailbox::bounded(2), &log).await;
    attachment.detach();
    settle().await;
    gate.notify_one();
    settle().await;
    assert_eq!(taken(&log), "1 2 3");
}

#[tokio::test(start_paused = true)]
async fn drain_after_a_detach_handles_the_item_that_waits_for_capacity() {
    let log = Log::default();
    let (pool, attachment, gate) = attached_and_waiting(Mailbox::bounded(2), &log).await;
    attachment.detach();
    attachment.detach();
    pool.drain();
    gate.notify_one();
    crate::common::soon(pool.closed()).await;
    assert_eq!(taken(&log), "1 2 3");
}

#[tokio::test(start_paused = true)]
async fn drain_closes_the_mailbox_at_once_and_handles_the_waiting_item() {
    let weighed = Mailbox::default().weigh(2, |_: &Msg| 1);
    for mailbox in [Mailbox::bounded(2), weighed] {
        for detaches in [false, true] {
            let log = Log::default();
            let (pool, attachment, gate) = attached_and_waiting(mailbox.clone(), &log).await;
            pool.drain();
            let refused = pool.try_tell(Msg::End);
            assert!(matches!(refused, Err(TellError::Stopped(_))));

            if detaches {
                attachment.detach();
            }
            gate.notify_one();
            crate::common::soon(pool.closed()).await;
            assert_eq!(taken(&log), "1 2 3", "{mailbox:?}, {detaches}");
            assert_eq!(pool.system().dead_letters().total(), 0);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn drain_handles_the_end_that_waits_for_its_items() {
    let log = Log::default();
    let fair = Mailbox::default().fair_by(|_: &Msg| ());
    let (pool, _, gate) = attached_and_waiting(fair, &log).await;
    pool.drain();
    gate.notify_one();
    crate::common::soon(pool.closed()).await;
    assert_eq!(taken(&log), "1 2 3 end");
}

#[tokio::test(start_paused = true)]
async fn draining_actor_drops_its_stream_without_another_read() {
    let log = Log::default();
    let pool = System::new("test").spawn(Pool::new(&log));
    let (items, receiver) = mpsc::channel(1);
    let gate = Arc::new(Notify::new());
    pool.tell(attach(of_receiver(receiver))).await.unwrap();
    pool.tell(Msg::Wait(gate.clone())).await.unwrap();
    settle().await;

    pool.drain();
    items.send(1).await.unwrap();
    crate::common::soon(items.closed()).await;
    gate.notify_one();
    crate::common::soon(pool.closed()).await;
    assert_eq!(taken(&log), "");
    assert_eq!(pool.system().dead_letters().total(), 0);
}

#[tokio::test(start_paused = true)]
async fn drain_that_is_cut_short_counts_the_waiting_item() {
    for has_settled in [false, true] {
        let log = Log::default();
        let (pool, _, _gate) = attached_and_waiting(Mailbox::bounded(2), &log).await;
        pool.drain();
        if has_settled {
            settle().await;
        }
        pool.kill();
        settle().await;
        assert_eq!(pool.system().dead_letters().total(), 3);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn drain_at_any_moment_handles_each_item_that_was_read() {
    for round in 0..300 {
        let log = Log::default();
        let options = SpawnOptions::new().mailbox(Mailbox::bounded(1 + round % 4));
        let pool = System::new("test").spawn_with(options, Pool::new(&log));
        let pool = pool.unwrap();
        let read = Arc::new(AtomicU64::new(0));
        let counted = Counted {
            taken: read.clone(),
        };
        pool.tell(attach(counted)).await.unwrap();
        while read.load(Ordering::SeqCst) < round as u64 % 10 {
            tokio::task::yield_now().await;
        }

        pool.drain();
        crate::common::soon(pool.closed()).await;
        let expected = (0..read.load(Ordering::SeqCst)).map(|n| n.to_string());
        assert_eq!(taken(&log), Vec::from_iter(expected).join(" "));
    }
}

#[tokio::test(start_paused = true)]
async fn detach_keeps_the_item_that_has_used_up_the_budget_of_its_task() {
    let log = Log::default();
    let pool = System::new("test").spawn(Pool::new(&log));
    let myself = pool.clone();
    let item = stream::poll_fn(move |cx| {
        while let Poll::Ready(unit) = tokio::task::coop::poll_proceed(cx) {
            unit.made_progress();
        }
        assert!(myself.try_tell(Msg::Detach).is_ok());
        Poll::Ready(Some(1))
    });
    let items = item.take(1).chain(stream::pending());
    pool.tell(attach(items)).await.unwrap();
    settle().await;
    assert_eq!(taken(&log), "1");
}

#[tokio::test(start_paused = true)]
async fn panic_in_a_stream_ends_the_stream() {
    let log = Log::default();
    let pool = System::new("test").spawn(Pool::new(&log));
    let stream = stream::iter(1..).map(|n| {
        assert!(n < 3, "enough");
        n
    });
    pool.tell(attach(stream)).await.unwrap();
    settle().await;
    assert_eq!(taken(&log), "1 2 end");
}

#[tokio::test(start_paused = true)]
async fn panic_in_the_mapping_function_fails_the_actor() {
    let pool = System::new("test").spawn(Pool::new(&Log::default()));
    let attach: Attach = Box::new(|cx| cx.attach(stream::iter([1]), |_| panic!("bad item")));
    pool.tell(Msg::Attach(attach)).await.unwrap();
    settle().await;
    assert_eq!(pool.state(), AddressState::Gone);
    let reason = pool.closed().await.to_string();
    assert!(reason.contains("bad item"), "{reason}");
}

struct Lives(mpsc::UnboundedSender<Life>);

impl Observer for Lives {
    fn on_life(&self, life: Life) {
        let _ = self.0.send(life);
    }
}

#[tokio::test(start_paused = true)]
async fn restart_drops_the_stream_and_its_queued_items() {
    let system = System::new("test");
    let log = Log::default();
    let for_pool = log.clone();
    let make = move |_: Init<Msg>| {
        let pool = Pool::new(&for_pool);
        async move { Ok(Some(pool)) }
    };
    let (sender, mut lives) = mpsc::unbounded_channel();
    let (pool, host) = system
        .host::<Pool, _, _>(HostSpec::new("/pool"), make, Arc::new(Lives(sender)))
        .expect("no thread is needed");
    host.start();
    lives.recv().await.expect("it starts");
    let (items, receiver) = mpsc::channel(10);
    let gate = Arc::new(Notify::new());
    pool.tell(attach(of_receiver(receiver))).await.unwrap();
    pool.tell(Msg::Wait(gate.clone())).await.unwrap();
    pool.tell(Msg::Fail).await.unwrap();
    settle().await;
    items.send(1).await.unwrap();
    items.send(2).await.unwrap();
    settle().await;
    gate.notify_one();
    lives.recv().await.expect("it ends");
    host.mark(AddressState::Restarting);
    host.start();
    settle().await;
    assert!(items.is_closed(), "the stream has been dropped");
    assert_eq!(taken(&log), "");
    assert_eq!(system.dead_letters().count(DeadLetterReason::Stale), 2);
}

#[tokio::test(start_paused = true)]
async fn sink_waits_for_capacity_and_returns_rejected_items() {
    let log = Log::default();
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(2));
    let pool = System::new("test")
        .spawn_with(options, Pool::new(&log))
        .expect("no name to clash");
    let mut sink = pool.sink(Msg::Item);
    sink.send_all(&mut stream::iter(1..=5_u64).map(Ok))
        .await
        .unwrap();
    sink.close().await.unwrap();
    settle().await;
    assert_eq!(taken(&log), "1 2 3 4 5");
    pool.stop();
    pool.closed().await;
    let error = sink.send(6_u64).await.unwrap_err();
    assert!(matches!(error, TellError::Gone(Msg::Item(6))), "{error}");
}

#[tokio::test(start_paused = true)]
async fn waiting_item_of_a_sink_is_not_overtaken_by_a_later_tell() {
    let log = Log::default();
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
    let pool = System::new("test")
        .spawn_with(options, Pool::new(&log))
        .expect("no name to clash");
    let mut sink = pool.sink(Msg::Item);
    sink.feed(1_u64).await.unwrap();
    sink.feed(2_u64).await.unwrap();
    pool.tell(Msg::Item(3)).await.unwrap();
    sink.flush().await.unwrap();
    settle().await;
    assert_eq!(taken(&log), "1 2 3");
}

#[tokio::test(start_paused = true)]
async fn dropped_sink_withdraws_its_waiting_item() {
    let log = Log::default();
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
    let pool = System::new("test")
        .spawn_with(options, Pool::new(&log))
        .expect("no name to clash");
    let mut sink = pool.sink(Msg::Item);
    sink.feed(1_u64).await.unwrap();
    sink.feed(2_u64).await.unwrap();
    drop(sink);
    pool.tell(Msg::Item(3)).await.unwrap();
    settle().await;
    assert_eq!(taken(&log), "1 3");
}

#[tokio::test(start_paused = true)]
async fn sink_obeys_the_first_refusal_of_a_custom_policy() {
    struct RefusesOnce(AtomicU64);
    impl OverflowPolicy for RefusesOnce {
        fn on_full(&self, _: &MailboxLoad) -> OnFull {
            match self.0.fetch_add(1, Ordering::Relaxed) {
                0 => OnFull::Refuse,
                _ => OnFull::Wait,
            }
        }
    }

    let log = Log::default();
    let mailbox = Mailbox::bounded(1).overflow_policy(RefusesOnce(AtomicU64::new(0)));
    let pool =
        System::new("test").spawn_with(SpawnOptions::new().mailbox(mailbox), Pool::new(&log));
    let mut sink = pool.expect("no name to clash").sink(Msg::Item);
    sink.send(1_u64).await.unwrap();
    let refused = sink.send(2_u64).await;
    assert!(matches!(refused, Err(TellError::Full(Msg::Item(2)))));

    sink.send(3_u64).await.unwrap();
    settle().await;
    assert_eq!(taken(&log), "1 3");
}

#[tokio::test]
async fn sink_with_capacity_yields_to_other_tasks() {
    let log = Log::default();
    let options = SpawnOptions::new().mailbox(Mailbox::unbounded());
    let pool = System::new("test").spawn_with(options, Pool::new(&log));
    let mut sink = pool.expect("no name to clash").sink(Msg::Item);
    let mut items = stream::iter(0..1000).map(Ok);
    sink.send_all(&mut items).await.unwrap();
    assert!(taken(&log).starts_with("0 1 2"), "the actor has not run");
}

#[tokio::test(start_paused = true)]
async fn a_channel_is_a_recipient_like_an_actor() {
    let log = Log::default();
    let pool = System::new("test").spawn(Pool::new(&log));
    let (sender, mut receiver) = mpsc::channel::<u64>(1);
    let recipients: [Recipient<u64>; 2] = [pool.recipient(), sender.into()];
    for recipient in &recipients {
        recipient.tell(7).await.unwrap();
    }
    settle().await;
    assert_eq!(taken(&log), "7");
    assert_eq!(recipients[1].try_tell(8), Err(TellError::Full(())));
    assert_eq!(receiver.recv().await, Some(7));
    assert!(recipients[1] == recipients[1].clone() && recipients[0] != recipients[1]);
    drop(receiver);
    assert_eq!(recipients[1].tell(9).await, Err(TellError::Gone(())));
}

#[tokio::test]
async fn always_ready_stream_yields_to_other_tasks() {
    let log = Log::default();
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(4).overflow(Overflow::DropOldest));
    let pool = System::new("test")
        .spawn_with(options, Pool::new(&log))
        .unwrap();
    pool.tell(attach(stream::repeat(7))).await.unwrap();
    while log.lock().expect("nobody panics").is_empty() {
        tokio::task::yield_now().await;
    }
    pool.kill();
    pool.closed().await;
}

#[tokio::test(start_paused = true)]
async fn panic_of_the_mailbox_for_an_item_fails_the_actor() {
    let key = |message: &Msg| assert!(!matches!(message, Msg::Item(2)), "on purpose");
    let options = SpawnOptions::new().mailbox(Mailbox::default().fair_by(key));
    let pool = System::new("test").spawn_with(options, Pool::new(&Log::default()));
    let pool = pool.unwrap();
    pool.tell(attach(stream::iter(1..=3))).await.unwrap();
    assert!(!crate::common::soon(pool.closed()).await.is_orderly());
}
