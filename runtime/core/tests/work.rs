//! Work pulling: backpressure on producers, workers that crash while they hold an item, and
//! optional redelivery.

use std::{
    panic::Location,
    sync::{
        Arc, Mutex, OnceLock,
        atomic::{AtomicUsize, Ordering::Relaxed},
        mpsc,
    },
    time::Duration,
};

use crate::common::{Events, events, soon, system};
use futures_util::FutureExt;
use tokio::time::{Instant, sleep};
use treewarden_runtime::{
    Actor, ActorRef, Context, Dispatcher, Failure, HandlerBudget, Mailbox, PushError, Shedding,
    SpawnOptions, System, Work, WorkCounts, WorkQueue,
    host::{HostHandle, HostSpec, Life},
};

const SECOND: Duration = Duration::from_secs(1);

/// A work item, which determines the worker's behavior.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Job {
    Note(u64),
    Take(Duration),
    Panic,
    Fail,
    /// Panics on the first delivery.
    PanicOnce,
    GiveBackOnce,
    /// Fails after one second on the first delivery.
    FailLaterOnce,
}

enum Msg {
    Work(Work<Job>),
    Busy(Duration),
    Panic,
    Stop,
    Pull,
}

#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<String>>>);

impl Log {
    fn push(&self, line: String) {
        self.0.lock().unwrap().push(line);
    }

    fn take(&self) -> Vec<String> {
        std::mem::take(&mut self.0.lock().unwrap())
    }
}

struct Worker {
    name: &'static str,
    queue: WorkQueue<Job>,
    log: Log,
}

impl Actor for Worker {
    type Msg = Msg;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        self.queue.pull(cx, Msg::Work);
        Ok(())
    }

    async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Work(work) => {
                let attempt = work.attempt();
                self.log
                    .push(format!("{} {:?} {attempt}", self.name, *work));
                match *work {
                    Job::Note(_) => {}
                    Job::Take(time) => sleep(time).await,
                    Job::Panic => panic!("told to"),
                    Job::Fail => return Err(Failure::msg("told to")),
                    Job::PanicOnce if attempt == 1 => panic!("told to"),
                    Job::PanicOnce => {}
                    Job::FailLaterOnce if attempt == 1 => {
                        sleep(SECOND).await;
                        return Err(Failure::msg("told to"));
                    }
                    Job::FailLaterOnce => {}
                    Job::GiveBackOnce if self.name == "a" => {
                        work.give_back();
                        return Ok(());
                    }
                    Job::GiveBackOnce => {}
                }
                work.done();
                self.queue.pull(cx, Msg::Work);
            }
            Msg::Busy(time) => sleep(time).await,
            Msg::Panic => panic!("told to"),
            Msg::Stop => cx.stop(),
            Msg::Pull => {
                self.queue.pull(cx, Msg::Work);
                self.queue.pull(cx, Msg::Work);
            }
        }
        Ok(())
    }
}

/// Spawns a worker that is restarted `pause` after each exit.
fn supervised(
    system: &System,
    name: &'static str,
    queue: &WorkQueue<Job>,
    log: &Log,
    pause: Duration,
) -> ActorRef<Msg> {
    let queue = queue.clone();
    let log = log.clone();
    let (observer, mut lives): (Arc<Events>, _) = events();
    let (reference, host): (_, HostHandle) = system
        .host::<Worker, _, _>(
            HostSpec::new(format!("/{name}")),
            move |_| {
                let queue = queue.clone();
                let log = log.clone();
                async move { Ok(Some(Worker { name, queue, log })) }
            },
            observer,
        )
        .unwrap();
    host.start();
    tokio::spawn(async move {
        while let Some(life) = lives.recv().await {
            if matches!(life, Life::Exited { .. }) {
                sleep(pause).await;
                host.start();
            }
        }
    });
    reference
}

async fn settle() {
    for _ in 0..50 {
        tokio::task::yield_now().await;
    }
}

#[tokio::test(start_paused = true)]
async fn producers_wait_while_the_queue_is_full() {
    let queue = WorkQueue::new(2);
    queue.push(1).await.unwrap();
    queue.try_push(2).unwrap();
    assert_eq!(queue.try_push(3), Err(PushError::Full(3)));
    let waiting = tokio::spawn({
        let queue = queue.clone();
        async move { queue.push(3).await }
    });
    settle().await;
    assert!(!waiting.is_finished());
    let work = soon(queue.next()).await.unwrap();
    assert_eq!(*work, 1);
    soon(waiting).await.unwrap().unwrap();
    assert_eq!((queue.counts().waiting, queue.counts().held), (2, 1));
    work.done();
    assert_eq!(queue.counts().done, 1);
}

#[tokio::test(start_paused = true)]
async fn actors_take_work_when_they_are_free_and_a_slow_one_takes_less() {
    let system = system();
    let log = Log::default();
    let queue = WorkQueue::new(4);
    let slow = supervised(&system, "slow", &queue, &log, SECOND);
    supervised(&system, "fast", &queue, &log, SECOND);
    settle().await;
    queue.push(Job::Take(10 * SECOND)).await.unwrap();
    settle().await;
    for n in 0..20 {
        queue.push(Job::Note(n)).await.unwrap();
    }
    settle().await;
    let notes = log.take();
    assert_eq!(notes.len(), 21);
    assert_eq!(notes.iter().filter(|line| line.contains("slow")).count(), 1);
    assert_eq!(slow.queue_depth(), 0, "nothing waits at a busy worker");
    queue.close();
    soon(queue.finished()).await;
    assert_eq!(
        (queue.counts().done, system.dead_letters().total()),
        (21, 0)
    );
}

#[tokio::test(start_paused = true)]
async fn crashed_item_is_counted_and_not_redelivered_by_default() {
    let system = system();
    let log = Log::default();
    let lost = Arc::<Mutex<Vec<Job>>>::default();
    let seen = lost.clone();
    let queue = WorkQueue::builder(8)
        .on_lost(move |job| seen.lock().unwrap().push(job))
        .build();
    supervised(&system, "a", &queue, &log, SECOND);
    for job in [
        Job::Note(1),
        Job::Panic,
        Job::Note(2),
        Job::Fail,
        Job::Note(3),
    ] {
        queue.push(job).await.unwrap();
    }
    queue.close();
    soon(queue.finished()).await;
    let counts = queue.counts();
    assert_eq!((counts.done, counts.crashed, counts.lost), (3, 2, 2));
    assert_eq!((counts.redelivered, counts.held), (0, 0));
    assert_eq!(*lost.lock().unwrap(), [Job::Panic, Job::Fail]);
    let lines = log.take();
    let expected = [
        "a Note(1) 1",
        "a Panic 1",
        "a Note(2) 1",
        "a Fail 1",
        "a Note(3) 1",
    ];
    assert_eq!(lines, expected);
}

#[tokio::test(start_paused = true)]
async fn redelivered_item_goes_last_and_to_another_worker() {
    let system = system();
    let log = Log::default();
    let queue = WorkQueue::builder(8).redeliver(2).build();
    supervised(&system, "a", &queue, &log, SECOND);
    queue.push(Job::PanicOnce).await.unwrap();
    queue.push(Job::Note(1)).await.unwrap();
    settle().await;
    // Start the second worker only now that the first has crashed.
    supervised(&system, "b", &queue, &log, SECOND);
    settle().await;
    assert_eq!(
        log.take(),
        ["a PanicOnce 1", "b Note(1) 1", "b PanicOnce 2"]
    );
    // An item that crashes every worker is eventually counted as lost.
    queue.push(Job::Panic).await.unwrap();
    queue.close();
    soon(queue.finished()).await;
    assert_eq!(log.take().len(), 3);
    let counts = queue.counts();
    assert_eq!((counts.done, counts.crashed), (2, 4));
    assert_eq!((counts.redelivered, counts.lost), (3, 1));
}

#[tokio::test(start_paused = true)]
async fn redelivery_avoids_the_worker_that_crashed() {
    let system = system();
    let log = Log::default();
    let queue = WorkQueue::builder(8).redeliver(1).build();
    let a = supervised(&system, "a", &queue, &log, 10 * SECOND);
    settle().await;
    // The worker pulls again before it reaches the item.
    a.tell(Msg::Busy(SECOND)).await.unwrap();
    a.tell(Msg::Pull).await.unwrap();
    settle().await;
    queue.push(Job::FailLaterOnce).await.unwrap();
    sleep(SECOND + SECOND / 2).await;
    supervised(&system, "b", &queue, &log, SECOND);
    sleep(SECOND).await;
    assert_eq!(log.take(), ["a FailLaterOnce 1", "b FailLaterOnce 2"]);
}

#[tokio::test(start_paused = true)]
async fn crashed_worker_gets_no_work_until_restarted() {
    let system = system();
    let log = Log::default();
    let queue = WorkQueue::new(8);
    let a = supervised(&system, "a", &queue, &log, 10 * SECOND);
    settle().await;
    a.tell(Msg::Panic).await.unwrap();
    settle().await;
    queue.push(Job::Note(1)).await.unwrap();
    settle().await;
    assert_eq!((queue.counts().waiting, queue.counts().held), (1, 0));
    sleep(11 * SECOND).await;
    assert_eq!(log.take(), ["a Note(1) 1"]);
}

#[tokio::test(start_paused = true)]
async fn a_worker_has_one_pull_open_however_often_it_pulls() {
    let system = system();
    let log = Log::default();
    let queue = WorkQueue::new(8);
    let a = supervised(&system, "a", &queue, &log, SECOND);
    a.tell(Msg::Pull).await.unwrap();
    a.tell(Msg::Busy(SECOND)).await.unwrap();
    settle().await;
    for n in 0..3 {
        queue.push(Job::Note(n)).await.unwrap();
    }
    assert_eq!((queue.counts().held, queue.counts().waiting), (1, 2));
    sleep(2 * SECOND).await;
    assert_eq!(queue.counts().done, 3);
}

#[tokio::test(start_paused = true)]
async fn kill_during_an_item_counts_as_a_crash() {
    let system = system();
    let log = Log::default();
    let queue = WorkQueue::builder(8).redeliver(1).build();
    let a = supervised(&system, "a", &queue, &log, SECOND);
    supervised(&system, "b", &queue, &log, SECOND);
    settle().await;
    queue.push(Job::Take(10 * SECOND)).await.unwrap();
    sleep(SECOND).await;
    let began = Instant::now();
    a.kill();
    queue.close();
    soon(queue.finished()).await;
    assert_eq!(began.elapsed(), 10 * SECOND);
    assert_eq!(log.take().last().unwrap(), "b Take(10s) 2");
    assert_eq!((queue.counts().done, queue.counts().crashed), (1, 1));
}

#[tokio::test(start_paused = true)]
async fn unhandled_item_of_an_exited_worker_is_requeued_not_crashed() {
    let system = system();
    let log = Log::default();
    let queue = WorkQueue::new(8);
    let a = supervised(&system, "a", &queue, &log, 10 * SECOND);
    settle().await;
    // The worker has pulled but is busy with another message, so the item waits in its mailbox.
    a.tell(Msg::Busy(SECOND)).await.unwrap();
    a.tell(Msg::Panic).await.unwrap();
    settle().await;
    queue.push(Job::Note(1)).await.unwrap();
    settle().await;
    assert_eq!(queue.counts().held, 1);
    supervised(&system, "b", &queue, &log, SECOND);
    // The item returns to the queue when `a` exits, and its restart does not return it again.
    sleep(2 * SECOND).await;
    assert_eq!(log.take(), ["b Note(1) 1"]);
    sleep(10 * SECOND).await;
    assert_eq!(log.take(), [""; 0]);
    assert_eq!((queue.counts().crashed, queue.counts().done), (0, 1));
    // The pull of the crashed incarnation is withdrawn, and that of the new one is open.
    queue.push(Job::Note(2)).await.unwrap();
    queue.push(Job::Note(3)).await.unwrap();
    settle().await;
    assert_eq!(queue.counts().done, 3);
}

#[tokio::test(start_paused = true)]
async fn worker_that_fails_to_start_keeps_no_items() {
    struct Offline(WorkQueue<Job>);
    impl Actor for Offline {
        type Msg = Msg;
        type Error = Failure;

        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            self.0.pull(cx, Msg::Work);
            Err(Failure::msg("no connection"))
        }

        async fn handle(&mut self, _: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
            unreachable!("it never starts")
        }
    }

    let system = system();
    let log = Log::default();
    let queue = WorkQueue::new(8);
    for n in 0..2 {
        queue.push(Job::Note(n)).await.unwrap();
    }
    let (observer, mut lives) = events();
    let of_worker = queue.clone();
    let make = move |_| std::future::ready(Ok(Some(Offline(of_worker.clone()))));
    let (_, host) = system
        .host::<Offline, _, _>(HostSpec::new("/offline"), make, observer)
        .unwrap();
    for _ in 0..3 {
        host.start();
        assert!(matches!(lives.recv().await, Some(Life::StartFailed { .. })));
    }

    supervised(&system, "b", &queue, &log, SECOND);
    queue.close();
    soon(queue.finished()).await;
    assert_eq!(log.take(), ["b Note(0) 1", "b Note(1) 1"]);
    assert_eq!(queue.counts().crashed, 0);
}

#[tokio::test(start_paused = true)]
async fn item_passes_any_number_of_draining_workers() {
    let system = system();
    let log = Log::default();
    let queue = WorkQueue::new(8);
    let spawn = |name| {
        let queue = queue.clone();
        let log = log.clone();
        system.spawn(Worker { name, queue, log })
    };
    let leaving: Vec<_> = (0..10_000).map(|_| spawn("leaving")).collect();
    sleep(SECOND).await;
    spawn("staying");
    sleep(SECOND).await;

    leaving.iter().for_each(ActorRef::drain);
    queue.try_push(Job::Note(1)).unwrap();
    sleep(SECOND).await;
    assert_eq!(log.take(), ["staying Note(1) 1"]);
}

#[tokio::test(start_paused = true)]
async fn queue_finishes_only_after_the_callback_for_its_lost_item() {
    let shared = Arc::new(OnceLock::<WorkQueue<u64>>::new());
    let log = Log::default();
    let on_lost = {
        let shared = Arc::downgrade(&shared);
        let log = log.clone();
        move |item| {
            let shared = shared.upgrade().unwrap();
            let is_finished = shared.get().unwrap().finished().now_or_never().is_some();
            log.push(format!("lost {item}, finished: {is_finished}"));
        }
    };
    let queue = shared.get_or_init(|| WorkQueue::builder(1).on_lost(on_lost).build());
    queue.push(7).await.unwrap();
    queue.close();

    let work = queue.next().await.unwrap();
    assert_eq!(*work, 7);
    drop(work);
    soon(queue.finished()).await;
    assert_eq!(log.take(), ["lost 7, finished: false"]);
}

#[tokio::test(start_paused = true)]
async fn item_of_a_permanently_stopped_worker_is_requeued() {
    let system = system();
    let log = Log::default();
    let queue = WorkQueue::new(8);
    let worker = |name| Worker {
        name,
        queue: queue.clone(),
        log: log.clone(),
    };
    let a = system.spawn(worker("a"));
    settle().await;
    a.tell(Msg::Busy(SECOND)).await.unwrap();
    settle().await;
    a.stop();
    queue.push(Job::Note(1)).await.unwrap();
    sleep(2 * SECOND).await;
    assert!(a.is_gone());
    assert_eq!((queue.counts().waiting, queue.counts().held), (1, 0));
    system.spawn(worker("b"));
    settle().await;
    assert_eq!(log.take(), ["b Note(1) 1"]);
}

#[tokio::test(start_paused = true)]
async fn work_reaches_a_worker_whose_mailbox_is_full() {
    let system = system();
    let log = Log::default();
    let queue = WorkQueue::new(8);
    let worker = Worker {
        name: "a",
        queue: queue.clone(),
        log: log.clone(),
    };
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
    let a = system.spawn_with(options, worker).unwrap();
    settle().await;
    a.tell(Msg::Busy(SECOND)).await.unwrap();
    settle().await;
    a.tell(Msg::Pull).await.unwrap();
    assert!(a.try_tell(Msg::Stop).is_err(), "there is no room");
    for n in 0..3 {
        queue.push(Job::Note(n)).await.unwrap();
    }
    assert_eq!((queue.counts().held, queue.counts().waiting), (1, 2));
    sleep(2 * SECOND).await;
    assert_eq!(log.take(), ["a Note(0) 1", "a Note(1) 1", "a Note(2) 1"]);
}

#[tokio::test(start_paused = true)]
async fn returned_item_goes_to_another_worker_without_counting() {
    let system = system();
    let log = Log::default();
    let queue = WorkQueue::new(8);
    supervised(&system, "a", &queue, &log, SECOND);
    settle().await;
    supervised(&system, "b", &queue, &log, SECOND);
    settle().await;
    queue.push(Job::GiveBackOnce).await.unwrap();
    settle().await;
    assert_eq!(log.take(), ["a GiveBackOnce 1", "b GiveBackOnce 1"]);
    assert_eq!((queue.counts().done, queue.counts().crashed), (1, 0));
}

#[tokio::test(start_paused = true)]
async fn closed_queue_rejects_pushes_and_finishes_when_drained() {
    let queue = WorkQueue::builder(2).redeliver(1).build();
    queue.push(1).await.unwrap();
    queue.push(2).await.unwrap();
    let waiting = tokio::spawn({
        let queue = queue.clone();
        async move { queue.push(3).await }
    });
    settle().await;
    queue.close();
    assert_eq!(soon(waiting).await.unwrap(), Err(PushError::Closed(3)));
    assert_eq!(queue.try_push(4), Err(PushError::Closed(4)));
    let first = soon(queue.next()).await.unwrap();
    soon(queue.next()).await.unwrap().done();
    // A worker still holds an item, which may be redelivered, so the queue is not finished.
    let next = tokio::spawn({
        let queue = queue.clone();
        async move { queue.next().await.map(Work::take) }
    });
    settle().await;
    assert!(!next.is_finished());
    assert_eq!(*first, 1);
    drop(first);
    assert_eq!(soon(next).await.unwrap(), Some(1));
    assert!(soon(queue.next()).await.is_none());
    soon(queue.finished()).await;
}

#[tokio::test(start_paused = true)]
async fn cancelled_waiter_does_not_take_an_item() {
    let queue = WorkQueue::<u64>::new(8);
    let mut waiting = Vec::new();
    for _ in 0..4 {
        let queue = queue.clone();
        waiting.push(tokio::spawn(
            async move { queue.next().await.map(Work::take) },
        ));
    }
    settle().await;
    queue.push(1).await.unwrap();
    // Abort the task that was woken, before it runs.
    waiting.remove(0).abort();
    settle().await;
    let mut taken = 0;
    for task in &waiting {
        taken += usize::from(task.is_finished());
    }
    assert_eq!(taken, 1);
    assert_eq!(queue.counts().done, 1);
}

#[test]
fn under_many_threads_every_item_is_done_or_lost_once() {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(4)
        .enable_all()
        .build()
        .unwrap();
    runtime.block_on(async {
        const ITEMS: u64 = 4000;
        let system = system();
        let log = Log::default();
        let queue = WorkQueue::builder(16).redeliver(1).build();
        for name in ["a", "b", "c"] {
            supervised(&system, name, &queue, &log, Duration::ZERO);
        }
        let tasks: Vec<_> = (0..3)
            .map(|_| {
                let queue = queue.clone();
                tokio::spawn(async move {
                    while let Some(work) = queue.next().await {
                        match *work {
                            Job::Panic | Job::Fail => drop(work),
                            Job::PanicOnce if work.attempt() == 1 => drop(work),
                            _ => work.done(),
                        }
                    }
                })
            })
            .collect();
        let producers: Vec<_> = (0..4)
            .map(|producer| {
                let queue = queue.clone();
                tokio::spawn(async move {
                    for n in 0..ITEMS / 4 {
                        let job = match n % 50 {
                            0 => Job::PanicOnce,
                            1 => Job::Fail,
                            _ => Job::Note(producer),
                        };
                        queue.push(job).await.unwrap();
                    }
                })
            })
            .collect();
        for producer in producers {
            producer.await.unwrap();
        }
        queue.close();
        tokio::time::timeout(60 * SECOND, queue.finished())
            .await
            .expect("it ends");
        for task in tasks {
            task.await.unwrap();
        }
        let counts = queue.counts();
        assert_eq!(counts.done + counts.lost, ITEMS);
        assert_eq!(counts.lost, ITEMS / 50, "those that always fail");
        assert_eq!(counts.crashed, 3 * (ITEMS / 50));
        assert_eq!((counts.waiting, counts.held), (0, 0));
    });
}

#[tokio::test(start_paused = true)]
async fn pull_has_no_effect_while_an_item_is_in_the_mailbox() {
    let queue = WorkQueue::new(8);
    let worker = system().spawn(Worker {
        name: "a",
        queue: queue.clone(),
        log: Log::default(),
    });
    worker.tell(Msg::Busy(SECOND)).await.unwrap();
    worker.tell(Msg::Pull).await.unwrap();
    worker.tell(Msg::Busy(SECOND)).await.unwrap();
    settle().await;
    for n in 0..3 {
        queue.push(Job::Note(n)).await.unwrap();
    }

    sleep(SECOND + SECOND / 2).await;
    assert_eq!((queue.counts().held, queue.counts().waiting), (1, 2));
    sleep(SECOND).await;
    assert_eq!(queue.counts().done, 3);
}

#[tokio::test]
async fn task_that_keeps_returning_an_item_lets_another_take_it() {
    let queue = WorkQueue::new(1);
    queue.push(()).await.unwrap();
    queue.close();
    let other = queue.clone();
    tokio::spawn(async move { other.next().await.unwrap().done() });

    let mut returns = 0;
    while let Some(work) = queue.next().await {
        work.give_back();
        returns += 1;
        assert!(returns < 1000, "the other task has not run");
    }
}

#[tokio::test(start_paused = true)]
async fn item_that_only_the_message_function_has_read_is_not_lost() {
    let queue = WorkQueue::new(8);
    let a = reading_worker(&queue, |_| {}).await;
    a.tell(Msg::Busy(SECOND)).await.unwrap();
    settle().await;
    queue.push(Job::Note(1)).await.unwrap();
    a.stop();
    soon(a.closed()).await;

    let counts = queue.counts();
    assert_eq!((counts.waiting, counts.held, counts.crashed), (1, 0, 0));
    let work = soon(queue.next()).await.unwrap();
    assert_eq!((*work, work.attempt()), (Job::Note(1), 1));
}

/// The function may have copied the item into the message, so the handler may have begun it.
#[tokio::test(start_paused = true)]
async fn item_that_the_message_function_has_read_is_lost_in_a_handler() {
    let queue = WorkQueue::new(8);
    let _a = reading_worker(&queue, |_| {}).await;
    queue.push(Job::Note(1)).await.unwrap();
    settle().await;

    let counts = queue.counts();
    assert_eq!((counts.waiting, counts.held, counts.lost), (0, 0, 1));
}

#[tokio::test(start_paused = true)]
async fn panic_of_the_message_function_fails_the_worker() {
    let queue = WorkQueue::new(8);
    let a = reading_worker(&queue, |_| panic!("told to")).await;
    queue.push(Job::Note(1)).await.unwrap();
    soon(a.closed()).await;
    assert_eq!(queue.counts().lost, 1);
}

/// Spawns a worker that pulls once, and passes the item to `read` while it creates the message. Its
/// handler drops the item without accessing it.
async fn reading_worker(queue: &WorkQueue<Job>, read: fn(&Job)) -> ActorRef<Msg> {
    struct Reading(WorkQueue<Job>, fn(&Job));

    impl Actor for Reading {
        type Msg = Msg;
        type Error = Failure;

        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            let read = self.1;
            self.0.pull(cx, move |work| {
                read(&work);
                Msg::Work(work)
            });
            Ok(())
        }

        async fn handle(&mut self, msg: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
            if let Msg::Busy(time) = msg {
                sleep(time).await;
            }
            Ok(())
        }
    }

    let worker = system().spawn(Reading(queue.clone(), read));
    settle().await;
    worker
}

#[tokio::test(start_paused = true)]
async fn worker_handles_its_other_messages_between_two_items() {
    for mailbox in [
        Mailbox::default(),
        Mailbox::default().shed(Shedding::codel()),
        Mailbox::default().shed(Shedding::adaptive().target(10 * SECOND)),
        Mailbox::default().fair_by(|_: &Msg| ()),
    ] {
        let queue = WorkQueue::new(100);
        while queue.try_push(Job::Take(SECOND)).is_ok() {}
        let worker = Worker {
            name: "a",
            queue: queue.clone(),
            log: Log::default(),
        };
        let options = SpawnOptions::new().mailbox(mailbox.clone());
        let a = system().spawn_with(options, worker).unwrap();
        settle().await;

        for message in [Msg::Pull, Msg::Pull, Msg::Stop] {
            a.tell(message).await.unwrap();
        }
        sleep(5 * SECOND).await;
        assert_eq!(queue.counts().done, 1, "{mailbox:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn pull_functions_of_many_workers_may_panic_for_one_item() {
    struct Fussy(WorkQueue<Job>);

    impl Actor for Fussy {
        type Msg = ();
        type Error = Failure;

        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            // Unlike `panic!`, this prints nothing.
            let refuse = |_work| std::panic::resume_unwind(Box::new("on purpose"));
            self.0.pull(cx, refuse);
            Ok(())
        }

        async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
            Ok(())
        }
    }

    let system = system();
    let queue = WorkQueue::new(1);
    let spawn = |_| system.spawn(Fussy(queue.clone()));
    let workers: Vec<_> = (0..3000).map(spawn).collect();
    sleep(SECOND).await;

    queue.push(Job::Note(1)).await.unwrap();
    sleep(SECOND).await;
    assert!(workers.iter().all(ActorRef::is_gone));
    assert_eq!(queue.counts().waiting, 1);
}

#[tokio::test(start_paused = true)]
async fn worker_that_is_stopping_gets_no_item() {
    let system = system();
    let queue = WorkQueue::new(1);
    let log = Log::default();
    let [stopping, _idle] = ["a", "b"].map(|name| supervised(&system, name, &queue, &log, SECOND));
    stopping.tell(Msg::Busy(9 * SECOND)).await.unwrap();
    sleep(SECOND).await;
    stopping.stop();

    queue.push(Job::Note(1)).await.unwrap();
    sleep(SECOND).await;
    assert_eq!(log.take(), ["b Note(1) 1"]);
}

#[tokio::test(start_paused = true)]
async fn pulled_items_do_not_starve_a_waiting_sender() {
    struct Busy(Vec<WorkQueue<u32>>, u32);

    enum Message {
        Work(usize, Work<u32>),
        Count(treewarden_runtime::Reply<u32>),
    }

    impl Actor for Busy {
        type Msg = Message;
        type Error = Failure;

        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            for (index, queue) in self.0.iter().enumerate() {
                queue.pull(cx, move |work| Message::Work(index, work));
            }
            Ok(())
        }

        async fn handle(&mut self, msg: Message, cx: &mut Context<Self>) -> Result<(), Failure> {
            match msg {
                Message::Work(index, work) => {
                    work.done();
                    self.1 += 1;
                    self.0[index].pull(cx, move |work| Message::Work(index, work));
                }
                Message::Count(reply) => reply.send(self.1),
            }
            Ok(())
        }
    }

    const ITEMS: u32 = 5000;
    let queues = [(); 3].map(|()| WorkQueue::new(ITEMS as usize));
    for queue in &queues {
        (0..ITEMS).for_each(|item| queue.try_push(item).unwrap());
    }
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(2));
    let busy = system()
        .spawn_with(options, Busy(queues.into(), 0))
        .unwrap();

    // Tokio polls a task more often than the test's own future.
    let asking = tokio::spawn(async move {
        let mut before = 0;
        while before < ITEMS {
            let handled = busy.ask(Message::Count).await.unwrap();
            assert!(handled - before < 1000, "starved after {before} items");
            before = handled;
        }
    });
    asking.await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn task_that_drops_an_unread_item_returns_it_only_ten_times() {
    let queue = WorkQueue::builder(1).redeliver(1).build();
    queue.push(7).await.unwrap();
    queue.close();

    let mut attempts = Vec::new();
    while let Some(work) = soon(queue.next()).await {
        attempts.push(work.attempt());
        assert!(attempts.len() < 100, "the item keeps returning");
    }
    assert_eq!(attempts, [1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 2]);
    assert_eq!((queue.counts().crashed, queue.counts().lost), (2, 1));
}

#[tokio::test(start_paused = true)]
async fn tasks_that_take_turns_do_not_return_an_unread_item_forever() {
    let queue = WorkQueue::new(1);
    queue.push(7).await.unwrap();
    queue.close();

    let neglect = |queue: WorkQueue<u64>| async move {
        while let Some(work) = queue.next().await {
            drop(work);
            sleep(2 * SECOND).await;
        }
    };
    tokio::spawn(neglect(queue.clone()));
    sleep(SECOND).await;
    tokio::spawn(neglect(queue.clone()));
    sleep(30 * SECOND).await;
    assert_eq!(queue.counts().lost, 1);
}

#[tokio::test(start_paused = true)]
async fn tasks_that_end_return_an_unread_item_without_limit() {
    let queue = WorkQueue::new(1);
    queue.push(7).await.unwrap();
    for _ in 0..30 {
        let queue = queue.clone();
        let worker = tokio::spawn(async move { drop(queue.next().await) });
        soon(worker).await.unwrap();
    }
    assert_eq!((queue.counts().waiting, queue.counts().crashed), (1, 0));
}

#[tokio::test(start_paused = true)]
async fn restarted_actor_returns_an_unread_item_without_limit() {
    /// Fails with the item. It pulls first, or takes the item as a task does.
    struct Unconnected(WorkQueue<u64>, bool);

    impl Actor for Unconnected {
        type Msg = Work<u64>;
        type Error = Failure;

        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            let Self(queue, pulls) = self;
            if *pulls {
                queue.pull(cx, |work| work);
            } else {
                cx.myself().tell(queue.next().await.unwrap()).await?;
            }
            Ok(())
        }

        async fn handle(&mut self, _: Work<u64>, cx: &mut Context<Self>) -> Result<(), Failure> {
            self.0.pull(cx, |work| work);
            Err(Failure::msg("no connection"))
        }
    }

    for pulls in [true, false] {
        let queue = WorkQueue::new(1);
        queue.push(7).await.unwrap();
        let of_worker = queue.clone();
        let make = move |_| std::future::ready(Ok(Some(Unconnected(of_worker.clone(), pulls))));
        let (observer, mut lives) = events();
        let (_worker, host) = system()
            .host::<Unconnected, _, _>(HostSpec::new("/worker"), make, observer)
            .unwrap();

        for _ in 0..30 {
            host.start();
            while !matches!(soon(lives.recv()).await, Some(Life::Exited { .. })) {}
            assert_eq!((queue.counts().waiting, queue.counts().crashed), (1, 0));
        }
    }
}

/// What a worker does with an item, instead of accessing it.
#[derive(Clone, Copy, Debug)]
enum Neglect {
    DropInPull,
    DropInHandler,
    Fail,
    KeepAndStop,
    StopBeforeHandler,
}

/// Restarts a worker that neglects the only item of a queue, until the item is lost or the worker
/// has pulled `pulls_max` times. Returns the number of pulls and the counters.
async fn neglect_item(neglect: Neglect, pulls_max: usize) -> (usize, WorkCounts) {
    struct Neglecting {
        queue: WorkQueue<u64>,
        neglect: Neglect,
        pulls: Arc<AtomicUsize>,
        pulls_max: usize,
        kept: Vec<Work<u64>>,
    }

    impl Neglecting {
        fn pull(&self, cx: &mut Context<Self>) {
            if self.queue.counts().lost > 0 || self.pulls.load(Relaxed) == self.pulls_max {
                return cx.stop();
            }
            self.pulls.fetch_add(1, Relaxed);
            let is_passed_on = !matches!(self.neglect, Neglect::DropInPull);
            self.queue
                .pull(cx, move |work| is_passed_on.then_some(work));
        }
    }

    impl Actor for Neglecting {
        type Msg = Option<Work<u64>>;
        type Error = Failure;

        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            self.pull(cx);
            if matches!(self.neglect, Neglect::StopBeforeHandler) {
                cx.stop();
            }
            Ok(())
        }

        async fn handle(&mut self, work: Self::Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
            match self.neglect {
                Neglect::DropInPull | Neglect::DropInHandler => {
                    drop(work);
                    self.pull(cx);
                }
                Neglect::Fail => return Err(Failure::msg("no connection")),
                Neglect::KeepAndStop | Neglect::StopBeforeHandler => {
                    self.kept.extend(work);
                    cx.stop();
                }
            }
            Ok(())
        }
    }

    let system = system();
    let queue = WorkQueue::new(1);
    queue.push(7).await.unwrap();
    let pulls = Arc::<AtomicUsize>::default();
    for _ in 0..pulls_max {
        let worker = system.spawn(Neglecting {
            queue: queue.clone(),
            neglect,
            pulls: pulls.clone(),
            pulls_max,
            kept: Vec::new(),
        });
        soon(worker.closed()).await;
    }
    (pulls.load(Relaxed), queue.counts())
}

#[tokio::test(start_paused = true)]
async fn actor_that_drops_an_unread_item_returns_it_only_ten_times() {
    for neglect in [Neglect::DropInPull, Neglect::DropInHandler] {
        let (_, counts) = neglect_item(neglect, 10).await;
        assert_eq!((counts.waiting, counts.crashed), (1, 0), "{neglect:?}");

        let (pulls, counts) = neglect_item(neglect, 30).await;
        let outcome = (pulls, counts.waiting, counts.crashed, counts.lost);
        assert_eq!(outcome, (11, 0, 1, 1), "{neglect:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn actors_that_end_return_an_unread_item_without_limit() {
    use Neglect::{Fail, KeepAndStop, StopBeforeHandler};

    for neglect in [Fail, KeepAndStop, StopBeforeHandler] {
        let (pulls, counts) = neglect_item(neglect, 30).await;
        let outcome = (pulls, counts.waiting, counts.crashed);
        assert_eq!(outcome, (30, 1, 0), "{neglect:?}");
    }
}

/// Returns a queue with one item, whose handler blocks its thread and has been abandoned. The
/// handler passes the item to `finish` when the returned sender is dropped.
async fn with_abandoned_item(
    log: &Log,
    finish: fn(Work<u64>),
) -> (WorkQueue<u64>, mpsc::Sender<()>) {
    struct Blocking {
        queue: WorkQueue<u64>,
        released: mpsc::Receiver<()>,
        finish: fn(Work<u64>),
        log: Log,
    }

    impl Actor for Blocking {
        type Msg = Work<u64>;
        type Error = Failure;

        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            self.queue.pull(cx, |work| work);
            Ok(())
        }

        async fn handle(&mut self, work: Work<u64>, _: &mut Context<Self>) -> Result<(), Failure> {
            assert_eq!(*work, 7);
            let _ = self.released.recv();
            (self.finish)(work);
            self.log.push("returned".into());
            Ok(())
        }
    }

    let of_queue = log.clone();
    let queue = WorkQueue::builder(1)
        .redeliver(1)
        .on_lost(move |item| of_queue.push(format!("lost {item}")))
        .build();
    queue.push(7).await.unwrap();

    let (release, released) = mpsc::channel();
    let mut worker = Some(Blocking {
        queue: queue.clone(),
        released,
        finish,
        log: log.clone(),
    });
    let spec = HostSpec::new("/blocking")
        .budget(HandlerBudget::give_up(SECOND / 2), Location::caller())
        .dispatcher(Dispatcher::OwnThread);
    let (observer, mut lives) = events();
    let make = move |_| std::future::ready(Ok(worker.take()));
    let (_worker, host) = system()
        .host::<Blocking, _, _>(spec, make, observer)
        .unwrap();
    host.start();
    while !matches!(soon(lives.recv()).await, Some(Life::Exited { .. })) {}
    (queue, release)
}

/// Lets the abandoned handler return, and returns the log.
async fn release_handler(release: mpsc::Sender<()>, log: &Log) -> Vec<String> {
    drop(release);
    let has_returned = || log.0.lock().unwrap().iter().any(|line| line == "returned");
    soon(async {
        while !has_returned() {
            tokio::task::yield_now().await;
        }
    })
    .await;
    log.take()
}

#[tokio::test]
async fn abandoned_item_is_lost_when_the_queue_has_no_other() {
    let done: fn(Work<u64>) = Work::done;
    for (finish, expected) in [
        (done, &["returned"][..]),
        (drop, &["lost 7", "returned"]),
        (Work::give_back, &["lost 7", "returned"]),
    ] {
        let log = Log::default();
        let (queue, release) = with_abandoned_item(&log, finish).await;
        assert_eq!(queue.counts().crashed, 1);
        queue.close();
        soon(queue.finished()).await;
        let counts = queue.counts();
        assert_eq!((counts.held, counts.done, counts.lost), (0, 0, 1));

        assert_eq!(release_handler(release, &log).await, expected);
        assert_eq!(queue.counts(), counts);
    }
}

#[tokio::test]
async fn abandoned_handler_settles_its_item_in_an_unfinished_queue() {
    let done: fn(Work<u64>) = Work::done;
    for (finish, redelivered) in [(done, 0), (drop, 1)] {
        let log = Log::default();
        let (queue, release) = with_abandoned_item(&log, finish).await;
        assert_eq!(release_handler(release, &log).await, ["returned"]);

        queue.close();
        while let Some(work) = soon(queue.next()).await {
            work.done();
        }
        let counts = queue.counts();
        assert_eq!((counts.done, counts.lost), (1, 0));
        assert_eq!((counts.crashed, counts.redelivered), (1, redelivered));
    }
}

/// Where a worker puts its item, before a later handler blocks its thread.
#[derive(Clone, Copy, Debug)]
enum Place {
    State,
    TaskResult,
    Stash,
    Task,
}

/// Returns a closed queue with one item, whose worker has been abandoned in a later handler. That
/// handler returns when the sender is dropped.
async fn with_earlier_item(place: Place) -> (WorkQueue<u64>, mpsc::Sender<()>) {
    struct Keeping {
        queue: WorkQueue<u64>,
        place: Place,
        kept: Option<Work<u64>>,
        released: mpsc::Receiver<()>,
    }

    enum Step {
        Receive(Work<u64>),
        Block(Option<Work<u64>>),
    }

    impl Actor for Keeping {
        type Msg = Step;
        type Error = Failure;

        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            self.queue.pull(cx, Step::Receive);
            Ok(())
        }

        async fn handle(&mut self, step: Step, cx: &mut Context<Self>) -> Result<(), Failure> {
            let work = match step {
                Step::Receive(work) => work,
                Step::Block(_held) => {
                    let _ = self.released.recv();
                    return Ok(());
                }
            };

            let mut result = None;
            match self.place {
                Place::State => self.kept = Some(work),
                Place::TaskResult => result = Some(work),
                Place::Stash => assert!(cx.stash(Step::Receive(work)).is_ok()),
                Place::Task => {
                    let hold = async move {
                        let _held = work;
                        std::future::pending().await
                    };
                    cx.spawn(hold).await;
                }
            }
            cx.pipe(async { result }, Step::Block).await;
            Ok(())
        }
    }

    let queue = WorkQueue::new(1);
    queue.push(7).await.unwrap();
    queue.close();

    let (release, released) = mpsc::channel();
    let mut worker = Some(Keeping {
        queue: queue.clone(),
        place,
        kept: None,
        released,
    });
    let spec = HostSpec::new("/keeping")
        .budget(HandlerBudget::give_up(SECOND / 2), Location::caller())
        .dispatcher(Dispatcher::OwnThread);
    let (observer, mut lives) = events();
    let make = move |_| std::future::ready(Ok(worker.take()));
    let (_worker, host) = system()
        .host::<Keeping, _, _>(spec, make, observer)
        .unwrap();
    host.start();
    while !matches!(soon(lives.recv()).await, Some(Life::Exited { .. })) {}
    (queue, release)
}

#[tokio::test]
async fn earlier_item_of_an_abandoned_worker_is_lost() {
    for place in [Place::State, Place::TaskResult, Place::Stash] {
        let (queue, _release) = with_earlier_item(place).await;
        soon(queue.finished()).await;
        let counts = queue.counts();
        let outcome = (counts.held, counts.crashed, counts.lost);
        assert_eq!(outcome, (0, 1, 1), "{place:?}");
    }
}

#[tokio::test]
async fn task_of_an_abandoned_worker_returns_its_item() {
    let (queue, _release) = with_earlier_item(Place::Task).await;
    soon(queue.next()).await.expect("the item returns").done();
    let counts = queue.counts();
    assert_eq!((counts.done, counts.crashed, counts.lost), (1, 0, 0));
}

#[tokio::test(start_paused = true)]
async fn worker_that_is_paused_for_recycling_is_chosen_last() {
    struct Piping(WorkQueue<Job>);

    impl Actor for Piping {
        type Msg = Msg;
        type Error = Failure;

        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            cx.pipe(sleep(60 * SECOND), |()| Msg::Stop).await;
            self.0.pull(cx, Msg::Work);
            Ok(())
        }

        async fn handle(&mut self, msg: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
            if let Msg::Work(work) = msg {
                work.done();
            }
            Ok(())
        }
    }

    let system = system();
    let log = Log::default();
    let queue = WorkQueue::new(8);
    let (observer, _lives) = events();
    let of_worker = queue.clone();
    let make = move |_| std::future::ready(Ok(Some(Piping(of_worker.clone()))));
    let (_paused, host) = system
        .host::<Piping, _, _>(HostSpec::new("/paused"), make, observer)
        .unwrap();
    host.start();
    settle().await;
    supervised(&system, "b", &queue, &log, SECOND);
    host.recycle();
    settle().await;

    queue.push(Job::Take(60 * SECOND)).await.unwrap();
    settle().await;
    assert_eq!(log.take(), ["b Take(60s) 1"]);

    // The paused worker has kept its pull, and continues because its task is slow.
    queue.push(Job::Note(1)).await.unwrap();
    sleep(10 * SECOND).await;
    assert_eq!(queue.counts().done, 1);
}
