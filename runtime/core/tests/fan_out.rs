//! A message for thousands of subscribers or workers: its slices, its order and its cancellation.

use std::future::{pending, poll_fn};
use std::pin::pin;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::task::{Poll, Wake, Waker};
use std::time::Duration;

use futures_util::{FutureExt, future::BoxFuture, poll};
use tokio::sync::Notify;
use treewarden_runtime::{
    Actor, ActorRef, Context, DeadLetterReason, Deliver, Ejection, Failure, Mailbox, Recipient,
    RecipientTell, Reply, Router, Routing, SlowSubscriber, SpawnOptions, System, TellError, Topic,
    WorkerLoad,
};

const SUBSCRIBERS: usize = 5000;
/// The most subscribers that may be served while a task that has yielded waits for its turn.
const SLICE_MAX: usize = 4096;
/// A message whose delivery panics.
const POISON: char = '!';

/// Each delivery, as the subscriber's number and the message.
type Log = Arc<Mutex<Vec<(usize, char)>>>;

struct Logged(usize, Log);

impl Deliver<char> for Logged {
    fn try_deliver(&self, message: char) -> Result<(), TellError<()>> {
        assert!(message != POISON || self.0 < SUBSCRIBERS / 2, "poisoned");
        self.1.lock().unwrap().push((self.0, message));
        Ok(())
    }

    fn deliver(&self, _: char) -> RecipientTell<'_> {
        unreachable!("it is never full")
    }

    fn path(&self) -> Arc<str> {
        "logged".into()
    }
}

fn large_topic() -> (Topic<char>, Log) {
    let topic = System::new("test").topic("news").unwrap();
    let log = Log::default();
    for number in 0..SUBSCRIBERS {
        let recipient = Recipient::of(Logged(number, log.clone()));
        topic.subscribe(recipient, SlowSubscriber::Wait);
    }
    (topic, log)
}

/// Asserts that each message has reached all subscribers in their order, before the next message.
#[track_caller]
fn assert_delivered(log: &Log, messages: &str) {
    let to_all = |message| (0..SUBSCRIBERS).map(move |number| (number, message));
    let expected: Vec<_> = messages.chars().flat_map(to_all).collect();
    assert!(*log.lock().unwrap() == expected);
}

#[tokio::test]
async fn large_publish_yields_between_slices() {
    let (topic, log) = large_topic();
    let mut publish = pin!(topic.publish('a'));
    let mut delivered = 0;
    loop {
        let is_done = poll!(&mut publish).is_ready();
        let before = std::mem::replace(&mut delivered, log.lock().unwrap().len());
        assert!(delivered - before <= 128, "{} at once", delivered - before);
        if is_done {
            break;
        }
    }
    assert_delivered(&log, "a");
}

/// Polls a publish until it has delivered its message to some subscribers.
async fn begin(publish: &mut (impl Future + Unpin), log: &Log) {
    while log.lock().unwrap().is_empty() {
        assert!(poll!(&mut *publish).is_pending());
    }
}

/// Takes turns with the other tasks until `done` counts all subscribers. Returns its largest step
/// between two turns.
async fn largest_step(done: impl Fn() -> usize + Send + 'static) -> usize {
    let turns = async move {
        let mut before = 0;
        let mut largest = 0;
        while before < SUBSCRIBERS {
            let now = done();
            largest = largest.max(now - std::mem::replace(&mut before, now));
            // Like a task that waits for a timer or a socket, this one runs after a batch of polls.
            tokio::task::yield_now().await;
        }
        largest
    };
    tokio::spawn(turns).await.unwrap()
}

#[tokio::test]
async fn dropped_publish_reaches_all_subscribers_with_capacity_in_slices() {
    let (topic, log) = large_topic();
    let mut publish = Box::pin(topic.publish('a'));
    begin(&mut publish, &log).await;
    drop(publish);
    let delivered = log.clone();
    let step = largest_step(move || delivered.lock().unwrap().len()).await;
    assert!(step <= SLICE_MAX, "{step} at once");
    assert_delivered(&log, "a");
}

#[tokio::test]
async fn publish_does_not_overtake_a_dropped_one() {
    let (topic, log) = large_topic();
    let mut first = Box::pin(topic.publish('a'));
    begin(&mut first, &log).await;
    drop(first);
    topic.publish('b').await;
    assert_delivered(&log, "ab");
}

#[test]
fn dropped_publish_completes_without_a_runtime() {
    for is_dropped_in_runtime in [true, false] {
        let runtime = tokio::runtime::Builder::new_current_thread().build();
        let runtime = runtime.unwrap();
        let (topic, log) = runtime.block_on(async { large_topic() });
        let mut publish = Box::pin(topic.publish('a'));
        runtime.block_on(begin(&mut publish, &log));

        let entered = is_dropped_in_runtime.then(|| runtime.enter());
        drop(publish);
        drop(entered);
        drop(runtime);
        assert_delivered(&log, "a");
    }
}

#[tokio::test]
async fn publish_neither_overtakes_nor_waits_for_an_unpolled_one() {
    let (topic, log) = large_topic();
    let mut first = Box::pin(topic.publish('a'));
    begin(&mut first, &log).await;
    assert_eq!(topic.publish('b').await.delivered, SUBSCRIBERS);
    assert_delivered(&log, "ab");
    assert_eq!(first.await.delivered, SUBSCRIBERS);
}

#[tokio::test]
async fn subscriber_that_joins_between_slices_gets_only_later_messages() {
    let (topic, log) = large_topic();
    let mut publish = Box::pin(topic.publish('a'));
    begin(&mut publish, &log).await;
    let late = Recipient::of(Logged(SUBSCRIBERS, log.clone()));
    topic.subscribe(late, SlowSubscriber::Wait);
    publish.await;
    assert_delivered(&log, "a");
}

#[tokio::test]
async fn panic_in_a_delivery_reaches_only_the_publisher_of_that_message() {
    let (topic, log) = large_topic();
    let mut poisoned = Box::pin(topic.publish(POISON));
    begin(&mut poisoned, &log).await;
    assert_eq!(topic.publish('b').await.delivered, SUBSCRIBERS);
    let poisoned = std::panic::AssertUnwindSafe(poisoned);
    assert!(poisoned.catch_unwind().await.is_err());
}

/// A subscriber that is full for some time, and counts the polls of its tell.
struct FullFor(Duration, Arc<AtomicUsize>);

impl Deliver<char> for FullFor {
    fn try_deliver(&self, _: char) -> Result<(), TellError<()>> {
        Err(TellError::Full(()))
    }

    fn deliver(&self, _: char) -> RecipientTell<'_> {
        let mut sleep = Box::pin(tokio::time::sleep(self.0));
        Box::pin(poll_fn(move |cx| {
            self.1.fetch_add(1, SeqCst);
            sleep.as_mut().poll(cx).map(Ok)
        }))
    }

    fn path(&self) -> Arc<str> {
        "full".into()
    }
}

#[tokio::test(start_paused = true)]
async fn full_subscriber_is_polled_only_when_it_is_woken() {
    let topic = System::new("test").topic("news").unwrap();
    let polls = Arc::<AtomicUsize>::default();
    for millis in 1..=500 {
        let subscriber = FullFor(Duration::from_millis(millis), polls.clone());
        topic.subscribe(Recipient::of(subscriber), SlowSubscriber::Wait);
    }
    assert_eq!(topic.publish('a').await.delivered, 500);
    assert_eq!(polls.load(SeqCst), 2 * 500);
}

/// What has happened to the tells of [`Stuck`] subscribers.
#[derive(Default)]
struct Tells {
    polled: AtomicUsize,
    dropped: AtomicUsize,
}

/// A subscriber that is always full. Its tell gives the same result at each poll.
struct Stuck(Poll<Result<(), TellError<()>>>, Arc<Tells>);

impl Deliver<char> for Stuck {
    fn try_deliver(&self, _: char) -> Result<(), TellError<()>> {
        Err(TellError::Full(()))
    }

    fn deliver(&self, _: char) -> RecipientTell<'_> {
        struct Counted<'a>(&'a Tells);
        impl Drop for Counted<'_> {
            fn drop(&mut self) {
                self.0.dropped.fetch_add(1, SeqCst);
            }
        }

        let counted = Counted(&self.1);
        Box::pin(poll_fn(move |_| {
            let Counted(tells) = &counted;
            tells.polled.fetch_add(1, SeqCst);
            self.0
        }))
    }

    fn path(&self) -> Arc<str> {
        "stuck".into()
    }
}

fn stuck_topic(
    system: &System,
    told: Poll<Result<(), TellError<()>>>,
) -> (Topic<char>, Arc<Tells>) {
    let topic = system.topic("news").unwrap();
    let tells = Arc::<Tells>::default();
    for _ in 0..SUBSCRIBERS {
        let recipient = Recipient::of(Stuck(told, tells.clone()));
        topic.subscribe(recipient, SlowSubscriber::Wait);
    }
    (topic, tells)
}

#[tokio::test]
async fn waits_for_full_subscribers_begin_in_slices() {
    let (topic, tells) = stuck_topic(&System::new("test"), Poll::Pending);
    tokio::spawn(async move { topic.publish('a').await });
    let step = largest_step(move || tells.polled.load(SeqCst)).await;
    assert!(step <= SLICE_MAX, "{step} at once");
}

#[tokio::test]
async fn full_subscribers_that_exit_are_removed_in_slices() {
    let system = System::new("test");
    let (topic, _) = stuck_topic(&system, Poll::Ready(Err(TellError::Gone(()))));
    let publisher = topic.clone();
    let publish = tokio::spawn(async move { publisher.publish('a').await });

    let step = largest_step(move || SUBSCRIBERS - topic.subscribers()).await;
    assert!(step <= SLICE_MAX, "{step} at once");
    assert_eq!(publish.await.unwrap().unsubscribed, SUBSCRIBERS);
}

#[tokio::test(start_paused = true)]
async fn waits_of_a_dropped_publish_end_in_slices() {
    let (topic, tells) = stuck_topic(&System::new("test"), Poll::Pending);
    let publish = tokio::time::timeout(Duration::from_secs(1), topic.publish('a'));
    assert!(publish.await.is_err());

    let step = largest_step(move || tells.dropped.load(SeqCst)).await;
    assert!(step <= SLICE_MAX, "{step} at once");
}

#[tokio::test(start_paused = true)]
async fn dropped_publish_has_counted_the_waits_that_failed() {
    let system = System::new("test");
    let topic = system.topic("news").unwrap();
    let subscriptions = [Poll::Ready(Err(TellError::Stopped(()))), Poll::Pending].map(|told| {
        let recipient = Recipient::of(Stuck(told, Arc::default()));
        topic.subscribe(recipient, SlowSubscriber::Wait)
    });
    let publish = tokio::time::timeout(Duration::from_secs(1), topic.publish('a'));
    assert!(publish.await.is_err());

    assert_eq!(subscriptions.map(|it| it.missed()), [1, 0]);
    let dead_letters = system.dead_letters();
    assert_eq!(dead_letters.count(DeadLetterReason::SlowSubscriber), 1);
}

#[tokio::test(start_paused = true)]
async fn deadlock_probe_polls_the_waits_of_a_publisher_in_slices() {
    let system = System::new("test");
    let (topic, tells) = stuck_topic(&system, Poll::Pending);
    let largest = Arc::<AtomicUsize>::default();
    let publish = {
        let tells = tells.clone();
        let largest = largest.clone();
        let mut publish = Box::pin(async move { topic.publish('a').await });
        poll_fn(move |cx| {
            let before = tells.polled.load(SeqCst);
            let polled = publish.poll_unpin(cx).map(drop);
            largest.fetch_max(tells.polled.load(SeqCst) - before, SeqCst);
            polled
        })
    };

    // An actor that has handled a message is probed once it takes no more.
    let publisher = system.spawn(Runner);
    for job in [async {}.boxed(), publish.boxed()] {
        assert!(publisher.try_tell(job).is_ok());
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    tokio::time::sleep(Duration::from_secs(30)).await;

    assert_eq!(tells.polled.load(SeqCst), 2 * SUBSCRIBERS);
    assert!(largest.load(SeqCst) <= SLICE_MAX, "{largest:?} at once");
}

#[tokio::test(start_paused = true)]
async fn stuck_mailboxes_are_checked_in_slices() {
    /// Counts the senders that the check has woken.
    #[derive(Default)]
    struct Wakes(AtomicUsize, Notify);
    impl Wake for Wakes {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, SeqCst);
            self.1.notify_one();
        }
    }

    let system = System::new("test");
    let options = || SpawnOptions::new().mailbox(Mailbox::bounded(1));
    let spawn = |_| system.spawn_with(options(), Runner).unwrap();
    let actors: Vec<_> = (0..SUBSCRIBERS).map(spawn).collect();
    for _ in 0..2 {
        for actor in &actors {
            assert!(actor.try_tell(pending().boxed()).is_ok());
        }
        tokio::time::sleep(Duration::from_millis(1)).await;
    }

    let wakes = Arc::<Wakes>::default();
    let waker = Waker::from(wakes.clone());
    let mut cx = std::task::Context::from_waker(&waker);
    let tells = actors.iter().map(|actor| actor.tell(pending().boxed()));
    let mut tells: Vec<_> = tells.collect();
    for tell in &mut tells {
        assert!(tell.poll_unpin(&mut cx).is_pending());
    }

    wakes.1.notified().await;
    let step = largest_step(move || wakes.0.load(SeqCst)).await;
    assert!(step <= SLICE_MAX, "{step} at once");
}

/// Awaits each future that it receives.
struct Runner;

impl Actor for Runner {
    type Msg = BoxFuture<'static, ()>;
    type Error = Failure;

    async fn handle(&mut self, job: Self::Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        job.await;
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn cycle_of_gathers_is_found_although_no_ask_is_woken() {
    let system = System::new("test");
    let actors = [system.spawn(Runner), system.spawn(Runner)];
    for (asker, asked) in [(0, 1), (1, 0)] {
        let router = Router::new(Routing::RoundRobin);
        router.add(actors[asked].clone());
        let gather = async move {
            let _ = router
                .gather(|reply| async { reply.send(()) }.boxed())
                .await;
        };
        assert!(actors[asker].try_tell(gather.boxed()).is_ok());
    }
    tokio::time::sleep(Duration::from_secs(30)).await;
    assert!(system.snapshot().to_string().contains("cycle of asks"));
}

#[tokio::test(start_paused = true)]
async fn share_of_ejected_workers_follows_readmissions_removals_and_time() {
    const LENGTH: Duration = Duration::from_secs(10);
    let system = System::new("test");
    let ejection = Ejection::after(1).lasting(LENGTH, LENGTH).share_max(0.25);
    let router = Router::builder(Routing::RoundRobin).eject(ejection).build();
    let workers: Vec<_> = (0..6).map(|_| system.spawn(Runner)).collect();
    workers.iter().for_each(|worker| router.add(worker.clone()));
    let fails_and_is_ejected = |number: usize| {
        router.report(&workers[number], false);
        let is_it = |load: &WorkerLoad<_>| load.worker == workers[number] && load.is_ejected;
        router.workers().iter().any(is_it)
    };

    assert!(fails_and_is_ejected(0) && !fails_and_is_ejected(1));
    router.readmit(&workers[0]);
    assert!(fails_and_is_ejected(1) && !fails_and_is_ejected(2));
    router.remove(&workers[1]);
    assert!(fails_and_is_ejected(2) && !fails_and_is_ejected(3));
    tokio::time::sleep(LENGTH).await;
    assert!(fails_and_is_ejected(3));
    tokio::time::sleep(LENGTH).await;
    router.eject(&workers[4], None);
    assert!(!fails_and_is_ejected(5));
}

/// Ignores its messages.
struct Idle;

impl Actor for Idle {
    type Msg = ();
    type Error = Failure;

    async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

fn large_router() -> (Router<()>, Vec<ActorRef<()>>) {
    let system = System::new("test");
    let router = Router::new(Routing::RoundRobin);
    let workers: Vec<_> = (0..SUBSCRIBERS).map(|_| system.spawn(Idle)).collect();
    workers.iter().for_each(|worker| router.add(worker.clone()));
    (router, workers)
}

#[tokio::test]
async fn large_broadcast_yields_and_reaches_all_workers_even_if_dropped() {
    // This task never yields, so the messages stay in the mailboxes.
    let (router, workers) = large_router();
    let queued = || workers.iter().map(ActorRef::queue_depth).sum::<usize>();

    let mut broadcast = Box::pin(router.broadcast(()));
    while queued() == 0 {
        let _ = poll!(&mut broadcast);
    }
    assert!(queued() <= 128, "{} at once", queued());
    drop(broadcast);
    assert_eq!(queued(), SUBSCRIBERS);

    assert_eq!(router.broadcast(()).await.told, SUBSCRIBERS);
}

#[tokio::test]
async fn large_gather_yields_while_it_selects_its_workers() {
    let (router, workers) = large_router();
    workers.iter().for_each(ActorRef::drain);

    // No worker is eligible, so the gather has no ask to wait for.
    let mut gather = router.gather(|_: Reply<()>| ()).into_future();
    assert!(poll!(&mut gather).is_pending());
    let too_few = gather.await.unwrap_err();
    assert_eq!(too_few.gathered.failures.len(), SUBSCRIBERS);
}

#[tokio::test]
async fn large_gather_that_ends_early_drops_its_asks_in_slices() {
    let system = System::new("test");
    let router = Router::new(Routing::RoundRobin);
    (0..SUBSCRIBERS).for_each(|_| router.add(system.spawn(Runner)));
    let in_flight = || -> usize { router.workers().iter().map(|load| load.in_flight).sum() };

    // This task never yields, so no worker runs. Only the last request gets a reply.
    let asked = AtomicUsize::new(0);
    let question = |reply: Reply<()>| {
        if asked.fetch_add(1, SeqCst) == SUBSCRIBERS - 1 {
            reply.send(());
            return async {}.boxed();
        }
        async { reply.send(()) }.boxed()
    };
    let mut gather = router.gather(question).first().into_future();
    let mut before = 0;
    loop {
        let is_done = poll!(&mut gather).is_ready();
        let now = in_flight();
        assert!(now.abs_diff(before) <= 128, "from {before} to {now}");
        before = now;
        if is_done {
            break;
        }
    }
    assert_eq!((asked.load(SeqCst), in_flight()), (SUBSCRIBERS, 0));
}
