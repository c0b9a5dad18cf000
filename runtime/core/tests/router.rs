//! Routing while workers crash, exit, are ejected, or have full mailboxes.

use std::{
    collections::{HashMap, HashSet},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use crate::common::{Events, events, soon, system};
use tokio::{sync::Notify, time::Instant};
use treewarden_runtime::{
    Actor, ActorRef, AddressState, AskError, Context, Ejection, Failure, Mailbox, Overflow,
    PeakEwma, Reply, RouteError, RoutedAskError, Router, Routing, SpawnOptions, System, TooFew,
    host::{HostHandle, HostSpec},
};

const SECOND: Duration = Duration::from_secs(1);
const MILLI: Duration = Duration::from_millis(1);

/// Replies with its number after a delay, and counts the messages that it handles.
struct Worker {
    number: u64,
    takes: Duration,
    handled: Arc<AtomicU64>,
}

enum Msg {
    Count,
    Who(Reply<u64>),
    Wait(Arc<Notify>),
    Never(Reply<u64>),
    Panic,
    AskRouter(Router<Msg>, Reply<Vec<Result<u64, RoutedAskError>>>),
    GatherFirst(Router<Msg>, Reply<Option<Vec<u64>>>),
    /// Tells `Count` through the router this many times, and replies how many were queued.
    TellRouter(Router<Msg>, usize, Reply<usize>),
}

impl Clone for Msg {
    fn clone(&self) -> Self {
        match self {
            Msg::Count => Msg::Count,
            Msg::Wait(until) => Msg::Wait(until.clone()),
            _ => panic!("only these are broadcast"),
        }
    }
}

impl Actor for Worker {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, _cx: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Count => {
                self.handled.fetch_add(1, Ordering::SeqCst);
            }
            Msg::Who(reply) => {
                if !self.takes.is_zero() {
                    tokio::time::sleep(self.takes).await;
                }
                self.handled.fetch_add(1, Ordering::SeqCst);
                reply.send(self.number);
            }
            Msg::Wait(until) => until.notified().await,
            // Keep the reply forever, so that the ask can only time out.
            Msg::Never(reply) => {
                tokio::spawn(async move {
                    let _reply = reply;
                    std::future::pending::<()>().await;
                });
            }
            Msg::Panic => panic!("told to"),
            Msg::AskRouter(router, reply) => {
                let mut answers = Vec::new();
                for _ in 0..4 {
                    answers.push(router.ask(Msg::Who).await);
                }
                reply.send(answers);
            }
            Msg::TellRouter(router, times, reply) => {
                let mut queued = 0;
                for _ in 0..times {
                    queued += usize::from(router.tell(Msg::Count).await.is_ok());
                }
                reply.send(queued);
            }
            Msg::GatherFirst(router, reply) => {
                let gathered = router.gather(Msg::Who).first().await;
                reply.send(gathered.ok().map(|gathered| gathered.answers));
            }
        }
        Ok(())
    }
}

struct Pool {
    system: System,
    router: Router<Msg>,
    workers: Vec<ActorRef<Msg>>,
    handled: Vec<Arc<AtomicU64>>,
}

impl Pool {
    fn empty(router: Router<Msg>) -> Self {
        Self {
            system: system(),
            router,
            workers: Vec::new(),
            handled: Vec::new(),
        }
    }

    async fn of(count: usize, router: Router<Msg>) -> Self {
        let mut pool = Self::empty(router);
        for _ in 0..count {
            pool.add(Duration::ZERO, Mailbox::default());
        }
        settle().await;
        pool
    }

    fn add(&mut self, takes: Duration, mailbox: Mailbox) {
        let handled = Arc::<AtomicU64>::default();
        let number = self.workers.len() as u64;
        let options = SpawnOptions::new()
            .mailbox(mailbox)
            .name(number.to_string());
        let worker = Worker {
            number,
            takes,
            handled: handled.clone(),
        };
        let worker = self.system.spawn_with(options, worker).unwrap();
        self.router.add(worker.clone());
        self.workers.push(worker);
        self.handled.push(handled);
    }

    fn handled(&self) -> Vec<u64> {
        let all = self.handled.iter();
        all.map(|handled| handled.load(Ordering::SeqCst)).collect()
    }
}

/// A worker that the test restarts manually.
struct Hosted {
    reference: ActorRef<Msg>,
    host: HostHandle,
    _events: Arc<Events>,
}

fn hosted(system: &System, number: u64) -> Hosted {
    hosted_with(system, number, Mailbox::default())
}

fn hosted_with(system: &System, number: u64, mailbox: Mailbox) -> Hosted {
    let (observer, _) = events();
    let (reference, host) = system
        .host::<Worker, _, _>(
            HostSpec::new(format!("/{number}")).mailbox(mailbox),
            move |_| async move {
                Ok(Some(Worker {
                    number,
                    takes: Duration::ZERO,
                    handled: Arc::default(),
                }))
            },
            observer.clone(),
        )
        .unwrap();
    host.start();
    Hosted {
        reference,
        host,
        _events: observer,
    }
}

async fn settle() {
    for _ in 0..50 {
        tokio::task::yield_now().await;
    }
}

fn seeded(routing: Routing) -> Router<Msg> {
    Router::builder(routing).seed(7).build()
}

async fn who(router: &Router<Msg>) -> Result<u64, RoutedAskError> {
    soon(router.ask(Msg::Who).into_future()).await
}

fn all_routings() -> [Routing; 4] {
    [
        Routing::RoundRobin,
        Routing::LeastLoaded,
        Routing::PowerOfTwo(PeakEwma::default()),
        Routing::Rendezvous,
    ]
}

#[tokio::test(start_paused = true)]
async fn every_policy_reaches_every_worker_and_loses_nothing() {
    for routing in all_routings() {
        let pool = Pool::of(4, seeded(routing)).await;
        for _ in 0..200 {
            pool.router.tell(Msg::Count).await.unwrap();
            settle().await;
        }
        let handled = pool.handled();
        assert_eq!(handled.iter().sum::<u64>(), 200, "{routing:?}");
        assert!(handled.iter().all(|&n| n > 20), "{routing:?}: {handled:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn crashed_worker_gets_no_messages_until_restarted() {
    for routing in all_routings() {
        let system = system();
        let router = seeded(routing);
        let workers = [hosted(&system, 0), hosted(&system, 1), hosted(&system, 2)];
        for worker in &workers {
            router.add(worker.reference.clone());
        }
        settle().await;
        workers[1].reference.tell(Msg::Panic).await.unwrap();
        settle().await;
        for _ in 0..50 {
            assert_ne!(who(&router).await, Ok(1), "{routing:?}");
            router.tell(Msg::Count).await.unwrap();
        }
        assert_eq!(workers[1].reference.queue_depth(), 0, "{routing:?}");
        workers[1].host.start();
        settle().await;
        let mut seen = HashSet::new();
        for _ in 0..50 {
            seen.insert(who(&router).await.unwrap());
        }
        assert!(seen.contains(&1), "{routing:?}: it is back");
    }
}

#[tokio::test(start_paused = true)]
async fn recycled_worker_keeps_its_keys_and_gets_broadcasts() {
    for routing in all_routings() {
        let system = system();
        let router = seeded(routing);
        let workers = [0, 1, 2].map(|number| hosted(&system, number));
        for worker in &workers {
            router.add(worker.reference.clone());
        }
        let mut key = 0;
        while router.ask_by(&key, Msg::Who).await != Ok(1) {
            key += 1;
        }

        workers[1].host.recycle();
        assert_eq!(router.broadcast(Msg::Count).await.missed, 0, "{routing:?}");
        workers[1].host.recycle();
        assert_eq!(router.ask_by(&key, Msg::Who).await, Ok(1), "{routing:?}");
        workers[1].host.recycle();
        let gathered = router.gather(Msg::Who).await.unwrap();
        assert_eq!(gathered.answers.len(), 3, "{routing:?}");
    }
}

/// Records whether a router accepts a message while its state is dropped.
struct TellsInDrop {
    router: Router<Msg>,
    accepted: Arc<std::sync::Mutex<Vec<bool>>>,
}

impl Actor for TellsInDrop {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Panic => Err(Failure::msg("told to")),
            _ => Ok(()),
        }
    }
}

impl Drop for TellsInDrop {
    fn drop(&mut self) {
        let is_accepted = self.router.try_tell(Msg::Count).is_ok();
        self.accepted.lock().unwrap().push(is_accepted);
    }
}

#[tokio::test(start_paused = true)]
async fn earlier_crash_does_not_make_a_recycled_worker_unavailable() {
    let router = seeded(Routing::RoundRobin);
    let accepted = Arc::<std::sync::Mutex<Vec<bool>>>::default();
    let factory = {
        let shared = (router.clone(), accepted.clone());
        move |_| {
            let (router, accepted) = shared.clone();
            async { Ok(Some(TellsInDrop { router, accepted })) }
        }
    };
    let (observer, _events) = events();
    let hosted = system().host(HostSpec::new("/worker"), factory, observer);
    let (worker, host) = hosted.unwrap();
    router.add(worker.clone());
    host.start();
    worker.tell(Msg::Panic).await.unwrap();
    settle().await;
    host.start();
    settle().await;

    accepted.lock().unwrap().clear();
    host.recycle();
    settle().await;
    assert_eq!(*accepted.lock().unwrap(), [true]);
}

#[tokio::test(start_paused = true)]
async fn message_is_returned_when_no_worker_is_eligible() {
    let pool = Pool::of(0, seeded(Routing::LeastLoaded)).await;
    assert_nobody(&pool.router).await;
    let mut pool = Pool::of(2, seeded(Routing::LeastLoaded)).await;
    pool.workers[0].stop();
    pool.router.eject(&pool.workers[1], None);
    settle().await;
    assert_nobody(&pool.router).await;
    pool.add(Duration::ZERO, Mailbox::default());
    settle().await;
    assert_eq!(who(&pool.router).await, Ok(2));
}

#[tokio::test(start_paused = true)]
async fn newly_spawned_worker_is_eligible_before_it_starts() {
    let router = Router::new(Routing::RoundRobin);
    router.add(system().spawn(Worker {
        number: 7,
        takes: Duration::ZERO,
        handled: Arc::default(),
    }));
    assert_eq!(who(&router).await, Ok(7));
}

async fn assert_nobody(router: &Router<Msg>) {
    let expected = |result| matches!(result, Err(RouteError::NobodyEligible(Msg::Count)));
    assert!(expected(router.tell(Msg::Count).await));
    assert!(expected(router.try_tell(Msg::Count)));
    assert!(expected(router.tell_by("key", Msg::Count).await));
    assert!(expected(router.try_tell_by("key", Msg::Count)));
    assert_eq!(who(router).await, Err(RoutedAskError::NotEligible));
    assert!(RoutedAskError::NotEligible.is_safe_to_retry());
}

#[tokio::test(start_paused = true)]
async fn full_worker_is_skipped_and_sender_waits_if_all_are_full() {
    let mut pool = Pool::empty(seeded(Routing::RoundRobin));
    for _ in 0..2 {
        pool.add(Duration::ZERO, Mailbox::bounded(1));
    }
    settle().await;
    let release = Arc::new(Notify::new());
    for worker in &pool.workers {
        worker.tell(Msg::Wait(release.clone())).await.unwrap();
    }
    settle().await;
    pool.workers[0].tell(Msg::Count).await.unwrap();
    // Only the second worker has capacity, for one message.
    pool.router.try_tell(Msg::Count).unwrap();
    assert!(matches!(
        pool.router.try_tell(Msg::Count),
        Err(RouteError::Full(Msg::Count))
    ));
    let router = pool.router.clone();
    let waits = tokio::spawn(async move { router.tell(Msg::Count).await });
    settle().await;
    assert!(!waits.is_finished());
    release.notify_waiters();
    assert!(soon(waits).await.unwrap().is_ok());
    settle().await;
    assert_eq!(pool.handled().iter().sum::<u64>(), 3);
}

#[tokio::test(start_paused = true)]
async fn waiting_sender_is_rerouted_when_its_worker_exits() {
    let mut pool = Pool::empty(seeded(Routing::RoundRobin));
    for _ in 0..2 {
        pool.add(Duration::ZERO, Mailbox::bounded(1));
    }
    settle().await;
    let until = Arc::new(Notify::new());
    for worker in &pool.workers {
        worker.tell(Msg::Wait(until.clone())).await.unwrap();
        settle().await;
        worker.tell(Msg::Count).await.unwrap();
    }
    let senders: Vec<_> = (0..4)
        .map(|_| {
            let router = pool.router.clone();
            tokio::spawn(async move { router.tell(Msg::Count).await })
        })
        .collect();
    settle().await;
    pool.workers[0].kill();
    settle().await;
    until.notify_waiters();
    for sender in senders {
        soon(sender).await.unwrap().unwrap();
    }
    settle().await;
    assert_eq!(pool.handled(), [0, 5], "its own, and those of all senders");
}

#[tokio::test(start_paused = true)]
async fn a_mailbox_that_refuses_hands_the_message_back() {
    let mut pool = Pool::empty(seeded(Routing::RoundRobin));
    pool.add(
        Duration::ZERO,
        Mailbox::bounded(1).overflow(Overflow::Refuse),
    );
    settle().await;
    pool.workers[0]
        .tell(Msg::Wait(Arc::default()))
        .await
        .unwrap();
    settle().await;
    pool.router.tell(Msg::Count).await.unwrap();
    assert!(matches!(
        pool.router.tell(Msg::Count).await,
        Err(RouteError::Full(Msg::Count))
    ));
    assert_eq!(
        who(&pool.router).await,
        Err(RoutedAskError::Failed(AskError::Refused))
    );
}

#[tokio::test(start_paused = true)]
async fn least_loaded_counts_asks_in_flight_and_queued_messages() {
    let pool = Pool::of(3, seeded(Routing::LeastLoaded)).await;
    let release = Arc::new(Notify::new());
    // The first worker has messages that bypassed the router, and the second has an ask in flight.
    pool.workers[0]
        .tell(Msg::Wait(release.clone()))
        .await
        .unwrap();
    settle().await;
    pool.workers[0].tell(Msg::Count).await.unwrap();
    let router = pool.router.clone();
    pool.router.eject(&pool.workers[2], None);
    let asks = tokio::spawn(async move { router.ask(Msg::Never).timeout(SECOND).await });
    settle().await;
    pool.router.readmit(&pool.workers[2]);
    let loads = pool.router.workers();
    let outstanding: Vec<_> = loads.iter().map(|load| load.outstanding()).collect();
    assert_eq!(outstanding, [2, 1, 0]);
    for _ in 0..10 {
        assert_eq!(who(&pool.router).await, Ok(2));
    }
    assert_eq!(
        soon(asks).await.unwrap(),
        Err(RoutedAskError::Failed(AskError::Timeout))
    );
    assert_eq!(pool.router.workers()[1].in_flight, 0);
}

#[tokio::test(start_paused = true)]
async fn power_of_two_avoids_a_slow_worker_and_retries_it_later() {
    let decay = Duration::from_secs(2);
    let mut latency = PeakEwma::default();
    latency.decay = decay;
    let mut pool = Pool::empty(seeded(Routing::PowerOfTwo(latency)));
    for takes in [200, 1, 1, 1] {
        pool.add(takes * MILLI, Mailbox::default());
    }
    settle().await;
    for _ in 0..1000 {
        who(&pool.router).await.unwrap();
    }
    let before = pool.handled();
    assert!(before[0] <= 3, "the slow one: {before:?}");
    assert!(before[1..].iter().all(|&n| n > 200), "{before:?}");
    let latency = pool.router.workers()[1].latency.unwrap();
    assert!(latency >= MILLI / 2 && latency < 3 * MILLI, "{latency:?}");
    tokio::time::sleep(20 * decay).await;
    for _ in 0..50 {
        who(&pool.router).await.unwrap();
    }
    assert!(pool.handled()[0] > before[0], "it was tried again");
}

#[tokio::test(start_paused = true)]
async fn dropped_ask_leaves_flight_and_counts_toward_latency() {
    let pool = Pool::of(1, seeded(Routing::PowerOfTwo(PeakEwma::default()))).await;
    let ask = pool.router.ask(Msg::Never);
    let dropped = tokio::time::timeout(5 * SECOND, ask.into_future()).await;
    assert!(dropped.is_err());
    let load = pool.router.workers().remove(0);
    assert_eq!(load.in_flight, 0);
    assert_eq!(load.latency, Some(5 * SECOND));
}

#[tokio::test(start_paused = true)]
async fn only_the_keys_of_a_removed_worker_move() {
    let pool = Pool::of(5, seeded(Routing::RoundRobin)).await;
    let owners = async || {
        let mut owners = HashMap::new();
        for key in 0..200_u64 {
            let owner = soon(pool.router.ask_by(&key, Msg::Who).into_future()).await;
            owners.insert(key, owner.unwrap());
        }
        owners
    };
    let before = owners().await;
    assert_eq!(before.values().collect::<HashSet<_>>().len(), 5);
    assert_eq!(owners().await, before);
    // Whether the worker is removed or ejected, the same keys move to the same workers.
    pool.router.remove(&pool.workers[3]).unwrap();
    let without = owners().await;
    for (key, owner) in &before {
        match owner {
            3 => assert_ne!(without[key], 3),
            owner => assert_eq!(without[key], *owner),
        }
    }
    pool.router.add(pool.workers[3].clone());
    assert_eq!(owners().await, before, "it is back, and so are its keys");
    pool.router.eject(&pool.workers[3], Some(SECOND));
    assert_eq!(owners().await, without);
    tokio::time::sleep(SECOND).await;
    assert_eq!(owners().await, before);
}

#[tokio::test(start_paused = true)]
async fn failures_in_a_row_eject_a_worker_for_a_time_that_grows() {
    let ejection = Ejection::after(3).lasting(SECOND, 4 * SECOND);
    let router = Router::builder(Routing::Rendezvous).eject(ejection).build();
    let pool = Pool::of(4, router).await;
    let key = "a key";
    let owner = soon(pool.router.ask_by(key, Msg::Who).into_future()).await;
    let owner = owner.unwrap() as usize;
    for length in [1, 2, 4, 4] {
        for attempt in 0..3 {
            let loads = pool.router.workers();
            assert!(!loads[owner].is_ejected, "after {attempt} failures");
            let ask = pool.router.ask_by(key, Msg::Never).timeout(MILLI);
            assert_eq!(
                soon(ask.into_future()).await,
                Err(RoutedAskError::Failed(AskError::Timeout))
            );
        }
        let began = Instant::now();
        while pool.router.workers()[owner].is_ejected {
            let other = soon(pool.router.ask_by(key, Msg::Who).into_future()).await;
            assert_ne!(other, Ok(owner as u64));
            tokio::time::sleep(100 * MILLI).await;
        }
        assert_eq!(began.elapsed(), length * SECOND);
    }
}

#[tokio::test(start_paused = true)]
async fn never_more_than_a_share_of_the_workers_is_ejected() {
    let router = Router::builder(Routing::RoundRobin)
        .eject(Ejection::after(1).share_max(0.5))
        .build();
    let pool = Pool::of(5, router).await;
    for _ in 0..50 {
        let ask = pool.router.ask(Msg::Never).timeout(MILLI);
        assert!(soon(ask.into_future()).await.is_err());
        let ejected = pool.router.workers();
        let ejected = ejected.iter().filter(|load| load.is_ejected).count();
        assert!(ejected <= 2, "{ejected} of 5");
    }
    let loads = pool.router.workers();
    assert_eq!(loads.iter().filter(|load| load.is_ejected).count(), 2);
}

#[tokio::test(start_paused = true)]
async fn message_in_the_handler_counts_as_load_until_it_ends() {
    for routing in [
        Routing::LeastLoaded,
        Routing::PowerOfTwo(PeakEwma::default()),
    ] {
        let pool = Pool::of(2, seeded(routing)).await;
        let release = Arc::new(Notify::new());
        let long_job = Msg::Wait(release.clone());
        pool.workers[0].tell(long_job).await.unwrap();
        for _ in 0..8 {
            settle().await;
            pool.router.tell(Msg::Count).await.unwrap();
        }
        settle().await;
        assert_eq!(pool.handled[1].load(Ordering::SeqCst), 8, "{routing:?}");

        release.notify_one();
        settle().await;
        let loads = pool.router.workers();
        assert!(loads.iter().all(|load| load.outstanding() == 0));
    }
}

#[tokio::test(start_paused = true)]
async fn answers_that_are_reported_as_errors_eject_a_worker() {
    let router = Router::builder(Routing::RoundRobin).eject(Ejection::after(5));
    let pool = Pool::of(2, router.build()).await;
    let mut errors = 0;
    for _ in 0..40 {
        if who(&pool.router).await == Ok(0) {
            errors += 1;
            pool.router.report(&pool.workers[0], false);
        }
    }
    assert_eq!(errors, 5);
}

#[tokio::test(start_paused = true)]
async fn reported_failures_eject_but_full_mailboxes_do_not() {
    let router = Router::builder(Routing::RoundRobin)
        .eject(Ejection::after(2))
        .build();
    let mut pool = Pool::empty(router);
    for _ in 0..2 {
        pool.add(
            Duration::ZERO,
            Mailbox::bounded(1).overflow(Overflow::Refuse),
        );
    }
    settle().await;
    let is_ejected = |index: usize| pool.router.workers()[index].is_ejected;
    for went_well in [false, true, false] {
        assert!(pool.router.report(&pool.workers[0], went_well));
        assert!(!is_ejected(0));
    }
    pool.router.report(&pool.workers[0], false);
    assert!(is_ejected(0));
    // The second worker's mailbox is full, which does not count as its failure.
    pool.workers[1]
        .tell(Msg::Wait(Arc::default()))
        .await
        .unwrap();
    settle().await;
    pool.workers[1].tell(Msg::Count).await.unwrap();
    pool.router.readmit(&pool.workers[0]);
    pool.router.eject(&pool.workers[0], None);
    for _ in 0..10 {
        assert_eq!(
            who(&pool.router).await,
            Err(RoutedAskError::Failed(AskError::Refused))
        );
    }
    assert!(!is_ejected(1));
}

#[tokio::test(start_paused = true)]
async fn a_broadcast_reaches_all_that_are_eligible_and_counts_them() {
    let mut pool = Pool::of(4, seeded(Routing::RoundRobin)).await;
    pool.workers[1].stop();
    pool.router.eject(&pool.workers[2], None);
    pool.add(Duration::ZERO, Mailbox::bounded(1));
    settle().await;
    // The last worker's mailbox is full, which does not delay delivery to the others.
    let release = Arc::new(Notify::new());
    let last = &pool.workers[4];
    last.tell(Msg::Wait(release.clone())).await.unwrap();
    settle().await;
    last.tell(Msg::Count).await.unwrap();
    let router = pool.router.clone();
    let broadcast = tokio::spawn(async move { router.broadcast(Msg::Count).await });
    settle().await;
    assert_eq!(pool.handled(), [1, 0, 0, 1, 0]);
    assert!(!broadcast.is_finished());
    release.notify_waiters();
    let counts = soon(broadcast).await.unwrap();
    assert_eq!((counts.told, counts.missed), (3, 2));
    settle().await;
    assert_eq!(pool.handled(), [1, 0, 0, 1, 2]);
}

#[tokio::test(start_paused = true)]
async fn broadcast_waits_for_full_workers_concurrently() {
    let mut pool = Pool::empty(seeded(Routing::RoundRobin));
    let gates: [Arc<Notify>; 2] = Default::default();
    for (index, gate) in gates.iter().enumerate() {
        pool.add(Duration::ZERO, Mailbox::bounded(1));
        let worker = &pool.workers[index];
        worker.tell(Msg::Wait(gate.clone())).await.unwrap();
        settle().await;
        worker.tell(Msg::Count).await.unwrap();
    }
    let router = pool.router.clone();
    let broadcast = tokio::spawn(async move { router.broadcast(Msg::Count).await });
    settle().await;
    gates[1].notify_one();
    settle().await;
    assert_eq!(pool.handled(), [0, 2], "the first one is still stuck");
    gates[0].notify_one();
    assert_eq!(soon(broadcast).await.unwrap().told, 2);
}

#[tokio::test(start_paused = true)]
async fn gather_completes_on_first_quorum_or_all() {
    let mut pool = Pool::empty(seeded(Routing::RoundRobin));
    for takes in [30, 10, 20] {
        pool.add(takes * MILLI, Mailbox::default());
    }
    settle().await;
    let began = Instant::now();
    let first = pool.router.gather(Msg::Who).first().await.unwrap();
    assert_eq!((first.answers, began.elapsed()), (vec![1], 10 * MILLI));
    tokio::time::sleep(SECOND).await;
    let began = Instant::now();
    let two = pool.router.gather(Msg::Who).quorum(2).await.unwrap();
    assert_eq!((two.answers, began.elapsed()), (vec![1, 2], 20 * MILLI));
    tokio::time::sleep(SECOND).await;
    let began = Instant::now();
    let all = pool.router.gather(Msg::Who).all().await.unwrap();
    assert_eq!((all.answers, began.elapsed()), (vec![1, 2, 0], 30 * MILLI));
    assert!(all.failures.is_empty());
    assert_eq!(pool.handled(), [3, 3, 3], "all were asked each time");
}

#[tokio::test(start_paused = true)]
async fn dead_worker_allows_a_quorum_but_fails_gather_all() {
    let pool = Pool::of(3, seeded(Routing::RoundRobin)).await;
    pool.workers[1].kill();
    settle().await;
    let first = pool.router.gather(Msg::Who).first().await.unwrap();
    assert_eq!(first.answers.len(), 1);
    let two = pool.router.gather(Msg::Who).quorum(2).await.unwrap();
    assert_eq!(two.answers, [0, 2]);
    let TooFew { needed, gathered } = pool.router.gather(Msg::Who).all().await.unwrap_err();
    assert_eq!((needed, gathered.answers), (3, vec![0, 2]));
    let [(path, error)] = &gathered.failures[..] else {
        panic!("one is dead: {:?}", gathered.failures)
    };
    assert_eq!((&**path, *error), ("/1", RoutedAskError::NotEligible));
    // Two workers can never reach a quorum of three, so the gather fails immediately.
    let few = soon(pool.router.gather(Msg::Never).quorum(3).into_future()).await;
    assert!(few.unwrap_err().gathered.answers.is_empty());
}

#[tokio::test(start_paused = true)]
async fn gather_timeout_returns_the_partial_answers() {
    let mut pool = Pool::empty(seeded(Routing::RoundRobin));
    for takes in [1, 2, 3600] {
        pool.add(takes * SECOND, Mailbox::default());
    }
    settle().await;
    let began = Instant::now();
    let few = pool.router.gather(Msg::Who).timeout(5 * SECOND).await;
    let TooFew { needed, gathered } = few.unwrap_err();
    assert_eq!(began.elapsed(), 5 * SECOND);
    assert_eq!((needed, gathered.answers), (3, vec![0, 1]));
    assert_eq!(
        gathered.failures[0].1,
        RoutedAskError::Failed(AskError::Timeout)
    );
    assert!(pool.router.workers().iter().all(|load| load.in_flight == 0));
}

#[tokio::test(start_paused = true)]
async fn crashed_worker_counts_as_a_gather_failure() {
    let pool = Pool::of(3, seeded(Routing::RoundRobin)).await;
    pool.workers[0].tell(Msg::Panic).await.unwrap();
    let few = soon(pool.router.gather(Msg::Who).all().into_future()).await;
    let gathered = few.unwrap_err().gathered;
    assert_eq!(gathered.answers, [1, 2]);
    assert_eq!(
        gathered.failures[0].1,
        RoutedAskError::Failed(AskError::Dead)
    );
}

#[tokio::test(start_paused = true)]
async fn router_skips_the_worker_that_is_asking() {
    let pool = Pool::of(2, seeded(Routing::RoundRobin)).await;
    let router = pool.router.clone();
    let answers = pool.workers[0].ask(|reply| Msg::AskRouter(router, reply));
    assert_eq!(soon(answers).await.unwrap(), vec![Ok(1); 4]);
    pool.workers[1].stop();
    settle().await;
    let router = pool.router.clone();
    let answers = pool.workers[0].ask(|reply| Msg::AskRouter(router, reply));
    assert_eq!(
        soon(answers).await.unwrap(),
        vec![Err(RoutedAskError::NotEligible); 4]
    );
}

#[tokio::test(start_paused = true)]
async fn asking_worker_falls_back_to_an_ejected_one() {
    let router = Router::<()>::builder(Routing::RoundRobin).eject(Ejection::after(1));
    let pool = Pool::of(2, router.build()).await;
    pool.router.report(&pool.workers[1], false);

    let router = pool.router.clone();
    let answers = pool.workers[0].ask(|reply| Msg::AskRouter(router, reply));
    assert_eq!(soon(answers).await.unwrap(), vec![Ok(1); 4]);

    let router = pool.router.clone();
    let answers = pool.workers[0].ask(|reply| Msg::GatherFirst(router, reply));
    assert_eq!(soon(answers).await.unwrap(), Some(vec![1]));
}

#[tokio::test(start_paused = true)]
async fn draining_worker_gets_no_messages() {
    let pool = Pool::of(2, seeded(Routing::LeastLoaded)).await;
    let until = Arc::new(Notify::new());
    let draining = &pool.workers[0];
    draining.tell(Msg::Wait(until.clone())).await.unwrap();
    settle().await;
    draining.drain();
    assert_eq!(draining.state(), AddressState::Running);
    for _ in 0..10 {
        assert_eq!(who(&pool.router).await, Ok(1));
    }
}

#[tokio::test(start_paused = true)]
async fn removed_worker_gets_nothing_new_and_answers_its_asks() {
    let mut pool = Pool::empty(seeded(Routing::RoundRobin));
    pool.add(SECOND, Mailbox::default());
    pool.add(SECOND, Mailbox::default());
    settle().await;
    let router = pool.router.clone();
    let asks: Vec<_> = (0..4)
        .map(|_| {
            let router = router.clone();
            tokio::spawn(async move { router.ask(Msg::Who).await })
        })
        .collect();
    settle().await;
    let leaving = pool.router.remove(&pool.workers[0]).unwrap();
    assert!(pool.router.remove(&pool.workers[0]).is_none());
    assert_eq!(pool.router.count(), 1);
    let began = Instant::now();
    leaving.answered().await;
    assert_eq!(began.elapsed(), 2 * SECOND);
    for ask in asks {
        soon(ask).await.unwrap().unwrap();
    }
    for _ in 0..4 {
        assert_eq!(who(&pool.router).await, Ok(1));
    }
}

/// Choosing again among the remaining workers after each full one would take minutes here.
#[tokio::test(start_paused = true)]
async fn the_only_worker_with_room_is_found_among_thousands() {
    let system = system();
    for routing in [
        Routing::RoundRobin,
        Routing::LeastLoaded,
        Routing::PowerOfTwo(PeakEwma::default()),
        Routing::Rendezvous,
    ] {
        let router = seeded(routing);
        let workers: Vec<_> = (0..4000)
            .map(|number| {
                let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
                let worker = Worker {
                    number,
                    takes: Duration::ZERO,
                    handled: Arc::default(),
                };
                let worker = system.spawn_with(options, worker).unwrap();
                router.add(worker.clone());
                worker
            })
            .collect();
        // Nothing is awaited, so no worker handles a message in the meantime.
        for (number, worker) in workers.iter().enumerate() {
            if number != 2500 {
                worker.try_tell(Msg::Count).unwrap();
            }
        }
        router.try_tell(Msg::Count).unwrap();
        assert_eq!(workers[2500].queue_depth(), 1, "{routing:?}");
        assert!(matches!(
            router.try_tell(Msg::Count),
            Err(RouteError::Full(Msg::Count))
        ));
    }
}

#[tokio::test(start_paused = true)]
async fn impatient_request_does_not_eject_a_worker() {
    for (time_left, ejects) in [(Duration::ZERO, false), (MILLI, false), (SECOND, true)] {
        let router = Router::builder(Routing::RoundRobin).eject(Ejection::after(1));
        let pool = Pool::of(2, router.build()).await;
        let request = treewarden_runtime::MessageContext::new();
        let request = request.with_deadline(Instant::now() + time_left);
        let asked = request.scope(async { pool.router.ask(Msg::Never).await });
        assert!(asked.await.is_err());
        let is_ejected = pool.router.workers().iter().any(|load| load.is_ejected);
        assert_eq!(is_ejected, ejects, "{time_left:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn failing_worker_is_used_if_no_other_is_available() {
    for is_removed in [true, false] {
        let router = Router::builder(Routing::RoundRobin).eject(Ejection::after(1));
        let pool = Pool::of(2, router.build()).await;
        pool.router.report(&pool.workers[0], false);
        assert_eq!(who(&pool.router).await, Ok(1));
        if is_removed {
            pool.router.remove(&pool.workers[1]);
        } else {
            pool.workers[1].kill();
        }
        settle().await;

        assert_eq!(who(&pool.router).await, Ok(0));
        assert!(pool.router.try_tell_by("key", Msg::Count).is_ok());
        assert_eq!(pool.router.broadcast(Msg::Count).await.told, 1);
        let gathered = pool.router.gather(Msg::Who).first().await;
        assert_eq!(gathered.unwrap().answers, [0]);
    }
}

#[tokio::test(start_paused = true)]
async fn worker_that_tells_its_full_router_waits_at_another_worker() {
    let mut pool = Pool::empty(Router::new(Routing::LeastLoaded));
    for capacity in [1, 4] {
        pool.add(Duration::ZERO, Mailbox::bounded(capacity));
    }
    let router = pool.router.clone();
    let queued = pool.workers[0].ask(|reply| Msg::TellRouter(router, 20, reply));
    assert_eq!(soon(queued).await, Ok(20));
}

#[tokio::test(start_paused = true)]
async fn quorum_above_the_number_of_workers_names_that_cause() {
    let pool = Pool::of(2, Router::new(Routing::RoundRobin)).await;
    let error = pool.router.gather(Msg::Who).quorum(3).await.unwrap_err();
    let expected = "0 answers of 3 needed; there are not enough workers";
    assert_eq!(error.to_string(), expected);
}

#[tokio::test(start_paused = true)]
async fn keys_spread_over_workers_of_several_systems_with_one_path() {
    let spawn = |number| {
        System::new(format!("system-{number}")).spawn(Worker {
            number,
            takes: Duration::ZERO,
            handled: Arc::default(),
        })
    };
    let workers: Vec<_> = (0..4).map(spawn).collect();
    let forward = seeded(Routing::Rendezvous);
    let backward = seeded(Routing::Rendezvous);
    for (first, last) in workers.iter().zip(workers.iter().rev()) {
        forward.add(first.clone());
        backward.add(last.clone());
    }

    let mut shares = [0; 4];
    for key in 0..400_u64 {
        let owner = forward.ask_by(&key, Msg::Who).await.unwrap();
        assert_eq!(backward.ask_by(&key, Msg::Who).await.unwrap(), owner);
        shares[owner as usize] += 1;
    }
    assert!(shares.iter().all(|&share| share > 70), "{shares:?}");
}

#[tokio::test(start_paused = true)]
async fn broadcast_that_is_dropped_after_one_poll_reaches_idle_workers() {
    let mut pool = Pool::empty(Router::new(Routing::RoundRobin));
    pool.add(Duration::ZERO, Mailbox::unbounded());
    settle().await;

    for _ in 0..1000 {
        futures_util::FutureExt::now_or_never(pool.router.broadcast(Msg::Count));
    }
    tokio::time::sleep(SECOND).await;
    assert_eq!(pool.handled[0].load(Ordering::SeqCst), 1000);
}

#[tokio::test(start_paused = true)]
async fn message_that_a_worker_sheds_is_counted_once() {
    let mut pool = Pool::empty(Router::new(Routing::RoundRobin));
    let mailbox = Mailbox::bounded(1).shed(treewarden_runtime::Shedding::codel());
    pool.add(Duration::ZERO, mailbox);
    settle().await;

    pool.router.try_tell(Msg::Count).unwrap();
    assert!(pool.router.tell(Msg::Count).await.is_err());
    assert_eq!(pool.router.broadcast(Msg::Count).await.missed, 1);
    let mut sink = pool.workers[0].sink(|message| message);
    let sent = futures_util::SinkExt::send(&mut sink, Msg::Count).await;
    assert!(sent.is_err());

    let router = &pool.router;
    let tell = || router.blocking_tell(Msg::Count, SECOND).is_err();
    assert!(std::thread::scope(|scope| scope
        .spawn(tell)
        .join()
        .unwrap()));
    assert_eq!(pool.workers[0].mailbox_load().refused.total(), 4);
}

#[tokio::test(start_paused = true)]
async fn worker_in_its_cleanup_gets_no_messages() {
    struct SlowCleanup;

    impl Actor for SlowCleanup {
        type Msg = Msg;
        type Error = Failure;

        async fn handle(&mut self, _: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
            Err(Failure::msg("on purpose"))
        }

        async fn stopped(&mut self, _: &treewarden_runtime::ExitReason, _: &mut Context<Self>) {
            tokio::time::sleep(9 * SECOND).await;
        }
    }

    let pool = Pool::of(1, Router::new(Routing::RoundRobin)).await;
    let [stopped, failed] = [(); 2].map(|()| pool.system.spawn(SlowCleanup));
    pool.router.add(stopped.clone());
    pool.router.add(failed.clone());
    settle().await;
    stopped.stop();
    failed.tell(Msg::Count).await.unwrap();
    settle().await;

    for _ in 0..6 {
        pool.router.tell(Msg::Count).await.unwrap();
    }
    settle().await;
    assert_eq!(pool.handled(), [6]);
}

#[tokio::test(start_paused = true)]
async fn waiting_tell_leaves_a_crashed_worker_only_for_another_one() {
    for has_substitute in [true, false] {
        let mut pool = Pool::empty(Router::new(Routing::RoundRobin));
        let crashing = hosted(&pool.system, 9);
        pool.router.add(crashing.reference.clone());
        let wait = Msg::Wait(Arc::default());
        crashing.reference.tell(wait).await.unwrap();
        settle().await;
        while crashing.reference.try_tell(Msg::Count).is_ok() {}

        // The other worker is full too, until the crash.
        let release = Arc::new(Notify::new());
        if has_substitute {
            pool.add(Duration::ZERO, Mailbox::bounded(1));
            let wait = Msg::Wait(release.clone());
            pool.workers[0].tell(wait).await.unwrap();
            pool.workers[0].tell(Msg::Count).await.unwrap();
        }

        let crash = async {
            tokio::time::sleep(SECOND).await;
            crashing.host.kill();
            settle().await;
            crashing.host.mark(AddressState::Restarting);
            tokio::time::sleep(SECOND).await;
            release.notify_one();
            if !has_substitute {
                crashing.host.start();
            }
        };
        let telling = tokio::time::timeout(9 * SECOND, pool.router.tell(Msg::Count));
        let (told, ()) = tokio::join!(telling, crash);
        assert!(matches!(told, Ok(Ok(()))), "{has_substitute}");
    }
}

#[test]
fn router_can_be_used_inside_catch_unwind() {
    let router: Router<u8> = Router::builder(Routing::RoundRobin).build();
    assert!(std::panic::catch_unwind(|| router.clone()).is_ok());
    assert!(std::panic::catch_unwind(move || drop(router)).is_ok());
}

#[tokio::test(start_paused = true)]
async fn only_a_message_that_the_router_returns_counts_as_refused() {
    let shedding = Mailbox::bounded(1).shed(treewarden_runtime::Shedding::codel());
    for mailbox in [shedding, Mailbox::bounded(1).fair_by(|_: &Msg| 0)] {
        let mut pool = Pool::empty(Router::new(Routing::RoundRobin));
        for _ in 0..3 {
            pool.add(Duration::ZERO, mailbox.clone());
        }
        settle().await;
        let refused = || -> u64 {
            let loads = pool.workers.iter().map(ActorRef::mailbox_load);
            loads.map(|load| load.refused.total()).sum()
        };

        // The workers do not run in between, so each message fills one of them.
        pool.workers[0].try_tell(Msg::Count).unwrap();
        pool.workers[1].try_tell(Msg::Count).unwrap();
        pool.router.try_tell(Msg::Count).unwrap();
        assert_eq!(refused(), 0);

        assert!(pool.router.try_tell(Msg::Count).is_err());
        assert_eq!(refused(), 1);
        assert!(pool.router.tell(Msg::Count).await.is_err());
        assert_eq!(refused(), 2);
    }
}

/// Adds a worker whose handler hangs, and whose mailbox is full.
async fn add_stuck(router: &Router<Msg>, system: &System, number: u64) -> Hosted {
    // A plain mailbox does not count its waiting senders.
    let mailbox = Mailbox::bounded(1).weigh(100, |_: &Msg| 1);
    let worker = hosted_with(system, number, mailbox);
    router.add(worker.reference.clone());
    let wait = Msg::Wait(Arc::default());
    worker.reference.tell(wait).await.unwrap();
    settle().await;
    while worker.reference.try_tell(Msg::Count).is_ok() {}
    worker
}

/// Ends the worker's incarnation, and leaves the worker in its backoff.
async fn crash(worker: &Hosted) {
    worker.host.kill();
    settle().await;
    worker.host.mark(AddressState::Restarting);
}

async fn waiting_tell(router: &Router<Msg>) -> tokio::task::JoinHandle<bool> {
    let router = router.clone();
    let telling = tokio::spawn(async move { router.tell(Msg::Count).await.is_ok() });
    settle().await;
    assert!(!telling.is_finished());
    telling
}

#[tokio::test(start_paused = true)]
async fn waiting_tell_moves_to_the_first_worker_that_recovers() {
    for recovers in [0, 1] {
        let (system, router) = (system(), Router::new(Routing::RoundRobin));
        let workers = [
            add_stuck(&router, &system, 0).await,
            add_stuck(&router, &system, 1).await,
        ];
        let telling = waiting_tell(&router).await;
        for worker in &workers {
            crash(worker).await;
        }

        tokio::time::sleep(5 * SECOND).await;
        workers[recovers].host.start();
        assert!(soon(telling).await.unwrap());
    }
}

#[tokio::test(start_paused = true)]
async fn waiting_tell_moves_to_a_worker_that_is_added_later() {
    let mut pool = Pool::empty(Router::new(Routing::RoundRobin));
    let crashing = add_stuck(&pool.router, &pool.system, 9).await;
    let telling = waiting_tell(&pool.router).await;
    crash(&crashing).await;

    pool.add(Duration::ZERO, Mailbox::default());
    assert!(soon(telling).await.unwrap());
    settle().await;
    assert_eq!(pool.handled(), [1]);
}

#[tokio::test(start_paused = true)]
async fn waiting_tell_does_not_leave_for_an_ejected_worker() {
    let mut pool = Pool::empty(Router::new(Routing::RoundRobin));
    let crashing = add_stuck(&pool.router, &pool.system, 9).await;
    pool.add(Duration::ZERO, Mailbox::default());
    pool.router.eject(&pool.workers[0], None);
    let telling = waiting_tell(&pool.router).await;
    crash(&crashing).await;

    tokio::time::sleep(5 * SECOND).await;
    assert!(!telling.is_finished());
    pool.router.readmit(&pool.workers[0]);
    assert!(soon(telling).await.unwrap());
}

#[tokio::test]
async fn blocking_tell_leaves_a_crashed_worker_for_another_one() {
    let mut pool = Pool::empty(Router::new(Routing::RoundRobin));
    let crashing = add_stuck(&pool.router, &pool.system, 9).await;
    let (router, (sender, told)) = (pool.router.clone(), tokio::sync::oneshot::channel());
    std::thread::spawn(move || sender.send(router.blocking_tell(Msg::Count, 10 * SECOND)));
    soon(async {
        while crashing.reference.mailbox_load().senders_waiting == 0 {
            tokio::task::yield_now().await;
        }
    })
    .await;

    crash(&crashing).await;
    pool.add(Duration::ZERO, Mailbox::default());
    told.await.unwrap().unwrap();
}

#[tokio::test(start_paused = true)]
async fn routed_tell_displaces_only_if_no_worker_has_capacity() {
    let mut pool = Pool::empty(Router::new(Routing::RoundRobin));
    let mailbox = Mailbox::bounded(4).fair_by(|msg: &Msg| matches!(msg, Msg::Count));
    pool.add(Duration::ZERO, mailbox.clone());
    pool.add(Duration::ZERO, mailbox);
    settle().await;
    let shed = || pool.system.dead_letters().total();

    // The workers do not run in between. Another key has the whole mailbox of the first one.
    for _ in 0..4 {
        pool.workers[0].try_tell(Msg::Wait(Arc::default())).unwrap();
    }
    for _ in 0..4 {
        pool.router.try_tell(Msg::Count).unwrap();
    }
    assert_eq!((shed(), pool.workers[1].queue_depth()), (0, 4));

    pool.router.try_tell(Msg::Count).unwrap();
    assert_eq!(shed(), 1);
}

#[tokio::test(start_paused = true)]
async fn heavy_tell_goes_to_a_worker_that_can_hold_it() {
    let limited_to = |bytes_max| Mailbox::bounded(1).weigh(bytes_max, |_: &Msg| 500);
    for routing in all_routings() {
        // The policy selects fewer workers than these, so the scan passes over some too.
        let mut pool = Pool::empty(seeded(routing));
        for _ in 0..6 {
            pool.add(Duration::ZERO, limited_to(100));
        }
        let told = pool.router.tell(Msg::Count).await;
        assert!(matches!(told, Err(RouteError::TooHeavy(_))), "{told:?}");

        // Most of these tells find the large worker full, and wait for it.
        pool.add(Duration::ZERO, limited_to(1000));
        for _ in 0..14 {
            soon(pool.router.tell(Msg::Count)).await.unwrap();
        }
        settle().await;
        assert_eq!(pool.handled()[6], 14, "{routing:?}");

        // A key stays with its owner.
        let by_key = |key| pool.router.try_tell_by(&key, Msg::Count);
        let mut told = (0..20).map(by_key);
        assert!(told.any(|told| matches!(told, Err(RouteError::TooHeavy(_)))));
    }
}

#[tokio::test(start_paused = true)]
async fn tell_is_not_too_heavy_while_a_larger_worker_restarts() {
    let limited_to = |bytes_max| Mailbox::default().weigh(bytes_max, |_: &Msg| 500);
    let mut pool = Pool::empty(seeded(Routing::RoundRobin));
    pool.add(Duration::ZERO, limited_to(100));
    let small = hosted_with(&pool.system, 1, limited_to(100));
    let large = hosted_with(&pool.system, 2, limited_to(1000));
    settle().await;
    for worker in [&small, &large] {
        pool.router.add(worker.reference.clone());
        worker.host.kill();
    }
    settle().await;
    let told = pool.router.tell(Msg::Count).await;
    assert!(
        matches!(told, Err(RouteError::NobodyEligible(_))),
        "{told:?}"
    );

    // The restart of the small worker does not make a retry useful.
    large.host.mark(AddressState::Stopped);
    let told = pool.router.tell(Msg::Count).await;
    assert!(matches!(told, Err(RouteError::TooHeavy(_))), "{told:?}");
}
