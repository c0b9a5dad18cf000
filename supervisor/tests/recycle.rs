//! Recycling: periodic restarts of children that have not failed.

use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, mpsc};
use std::task::{Poll, ready};
use std::time::Duration;

use crate::common::{Log, Order, actor, failing, next, puppet, settle, system};
use tokio::time::{sleep, timeout};
use treewarden_runtime::{
    Actor, ActorRef, Context, Dispatcher, ExitReason, Failure, Mailbox, Reply,
};
use treewarden_supervisor::{
    AutoShutdown, Backoff, Child, Due, Pool, Recycle, Report, Restart, Supervisor, Tree,
};
use treewarden_testkit::LogCapture;

const SECOND: Duration = Duration::from_secs(1);

async fn start(supervisor: Supervisor) -> Tree {
    supervisor.start(&system()).await.expect("it starts")
}

#[tokio::test(start_paused = true)]
async fn recycling_by_age_does_not_count_as_a_restart() {
    let log = Log::default();
    let old = puppet("old", &log)
        .restart(Restart::Transient)
        .recycle(Recycle::new().age(100 * SECOND));
    let app = Supervisor::one_for_all("app").intensity(0, SECOND);
    let tree = start(app.child(old).child(puppet("b", &log))).await;
    log.take();
    sleep(89 * SECOND).await;
    assert_eq!(log.take(), "");
    sleep(12 * SECOND).await;
    assert_eq!(log.take(), "-old +old", "its sibling goes on");
    sleep(1000 * SECOND).await;
    assert!(log.take().matches("+old").count() >= 9);
    assert_eq!(tree.inspect().children[0].restarts, 0);
}

/// An actor that runs piped tasks, stashes messages, and counts the messages that it handles.
struct Busy {
    handled: Arc<AtomicU64>,
}

enum Msg {
    /// A piped task replies after this delay.
    Work(Duration, Reply<()>),
    Done(Reply<()>),
    /// Stashed by the first incarnation, and answered by a later one.
    Later(Reply<u64>),
}

impl Actor for Busy {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        self.handled.fetch_add(1, Ordering::Relaxed);
        match msg {
            Msg::Work(time, reply) => {
                cx.pipe(sleep(time), |()| Msg::Done(reply)).await;
            }
            Msg::Done(reply) => reply.send(()),
            Msg::Later(reply) if cx.incarnation() == 1 => {
                let stashed = cx.stash(Msg::Later(reply));
                stashed.map_err(|full| Failure::msg(full.to_string()))?;
            }
            Msg::Later(reply) => reply.send(cx.incarnation()),
        }
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn recycling_loses_no_messages_or_replies() {
    let handled = Arc::new(AtomicU64::new(0));
    let busy = {
        let handled = handled.clone();
        Child::actor("busy", move |_| {
            let handled = handled.clone();
            async { Ok(Busy { handled }) }
        })
    };
    let tree =
        start(Supervisor::one_for_one("app").child(busy.recycle(Recycle::new().messages(10))))
            .await;
    let busy: ActorRef<Msg> = tree.actor("busy").expect("it is there");
    let later = tokio::spawn({
        let busy = busy.clone();
        async move { busy.ask(Msg::Later).await }
    });
    // A slow task is still running when the actor is due for recycling.
    let slow = tokio::spawn({
        let busy = busy.clone();
        async move { busy.ask(|reply| Msg::Work(20 * SECOND, reply)).await }
    });
    for _ in 0..200 {
        let done = busy.ask(|reply| Msg::Work(SECOND / 10, reply)).await;
        done.expect("no answer is lost");
    }
    assert!(slow.await.expect("no panic").is_ok());
    assert!(later.await.expect("no panic").expect("it was kept") > 1);
    assert!(busy.incarnation() > 2);
    assert_eq!(tree.system().dead_letters().total(), 0);
    // Two messages for each piece of work, and the stashed message is handled twice.
    assert_eq!(handled.load(Ordering::Relaxed), 2 * 201 + 2);
}

#[tokio::test(start_paused = true)]
async fn pool_recycles_one_worker_at_a_time() {
    let log = Log::default();
    let pool = Pool::new("pool", 8, move |_| {
        puppet("worker", &log).recycle(Recycle::new().age(60 * SECOND))
    });
    let tree = start(Supervisor::one_for_one("app").child(pool.child())).await;
    let workers = pool.find::<Order>(&tree).expect("they are there");
    // Keep all workers busy, so that each exit takes time.
    for worker in workers.all() {
        for _ in 0..40 {
            worker.tell(Order::Busy(3 * SECOND)).await.expect("it runs");
        }
    }
    let mut events = tree.events();
    let mut on_the_way = None;
    let mut renewed = 0;
    while renewed < 16 {
        let event = next(&mut events, |report| {
            matches!(report, Report::Renewing { .. } | Report::Started { .. })
        });
        let event = event.await;
        if let Report::Renewing { due, .. } = event.report {
            assert_eq!(due, Due::Age);
            assert_eq!(on_the_way.replace(event.path), None, "one at a time");
        } else {
            assert_eq!(on_the_way.take(), Some(event.path), "it runs again");
            renewed += 1;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn child_is_recycled_above_its_memory_limit() {
    let size = Arc::new(AtomicU64::new(0));
    let measure = {
        let size = size.clone();
        move || size.load(Ordering::Relaxed)
    };
    let cache = Child::future("cache", std::future::pending::<()>);
    let cache = cache.recycle(Recycle::new().memory(1000, measure));
    let tree = start(Supervisor::one_for_one("app").child(cache)).await;
    let mut events = tree.events();
    size.store(1000, Ordering::Relaxed);
    sleep(10 * SECOND).await;
    assert!(events.try_recv().is_err(), "it is as large as it may be");
    size.store(1001, Ordering::Relaxed);
    let renewing = next(&mut events, |report| {
        matches!(report, Report::Renewing { .. })
    })
    .await;
    assert_eq!(
        renewing.to_string(),
        "/app/cache is recycled: it holds too much memory"
    );
    size.store(0, Ordering::Relaxed);
    next(&mut events, |report| {
        matches!(report, Report::Started { .. })
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn failure_during_recycling_counts_as_a_failure() {
    let log = Log::default();
    let child = puppet("a", &log).recycle(Recycle::new().age(10 * SECOND));
    let tree = start(
        Supervisor::one_for_one("app")
            .intensity(0, SECOND)
            .child(child),
    )
    .await;
    let a = actor(&tree, "a");
    a.tell(Order::Busy(20 * SECOND)).await.expect("it runs");
    sleep(15 * SECOND).await;
    let mut events = tree.events();
    // The actor has been asked to exit for recycling, and is killed before it finishes.
    a.kill();
    let exited = next(&mut events, |report| {
        matches!(report, Report::Exited { .. })
    })
    .await;
    assert_eq!(
        exited.to_string(),
        "/app/a exited: killed; it was handling busy"
    );
    settle().await;
    assert_eq!(tree.wait().await.kind(), "escalated");
}

/// An actor whose start and cleanup each take 200 ms.
struct Slow;

enum Step {
    Ping(Reply<()>),
    Sleep(Duration),
    SleepAndStop(Duration),
    /// Starts a task that sleeps for this long, and then asks the actor.
    CallBack(Duration, Reply<()>),
}

impl Actor for Slow {
    type Msg = Step;
    type Error = Failure;

    async fn handle(&mut self, step: Step, cx: &mut Context<Self>) -> Result<(), Failure> {
        match step {
            Step::Ping(reply) => reply.send(()),
            Step::Sleep(time) => sleep(time).await,
            Step::SleepAndStop(time) => {
                sleep(time).await;
                cx.stop();
            }
            Step::CallBack(time, reply) => {
                let myself = cx.myself();
                let task = async move {
                    sleep(time).await;
                    myself.ask(Step::Ping).await.expect("it replies");
                    reply.send(());
                };
                cx.spawn(task).await;
            }
        }
        Ok(())
    }

    async fn stopped(&mut self, _: &treewarden_runtime::ExitReason, _: &mut Context<Self>) {
        sleep(SECOND / 5).await;
    }
}

fn slow(id: &'static str) -> Child {
    let child = Child::actor(id, |_| async {
        sleep(SECOND / 5).await;
        Ok(Slow)
    });
    child.recycle(Recycle::new().age(SECOND))
}

#[tokio::test(start_paused = true)]
async fn long_task_defers_the_recycling_of_its_actor_and_of_no_other() {
    let logs = LogCapture::start(tracing::Level::WARN);
    let app = Supervisor::one_for_one("app").child(slow("a"));
    let tree = start(app.child(slow("b"))).await;
    let a: ActorRef<Step> = tree.actor("a").unwrap();
    let b: ActorRef<Step> = tree.actor("b").unwrap();

    let called_back = a.ask(|reply| Step::CallBack(100 * SECOND, reply));
    let meanwhile = async {
        sleep(50 * SECOND).await;
        assert_eq!(a.ask(Step::Ping).timeout(SECOND / 100).await, Ok(()));
        assert_eq!(a.incarnation(), 1);
        assert!(b.incarnation() > 10, "{}", b.incarnation());
    };
    let (called_back, ()) = tokio::join!(called_back.timeout(101 * SECOND), meanwhile);
    assert_eq!(called_back, Ok(()));

    sleep(SECOND).await;
    assert_eq!(a.incarnation(), 2);
    assert_eq!(tree.inspect().children[0].restarts, 0);
    assert!(format!("{:?}", logs.lines()).contains("recycling is deferred"));
}

#[tokio::test(start_paused = true)]
async fn actor_whose_short_tasks_overlap_is_recycled() {
    let handled = Arc::<AtomicU64>::default();
    let busy = Child::actor("busy", move |_| {
        let handled = handled.clone();
        async { Ok(Busy { handled }) }
    });
    let busy = busy.recycle(Recycle::new().age(SECOND));
    let tree = start(Supervisor::one_for_one("app").child(busy)).await;
    let busy: ActorRef<Msg> = tree.actor("busy").unwrap();
    for _ in 0..100 {
        let asked = busy.ask(|reply| Msg::Work(SECOND, reply));
        let _ = asked.timeout(SECOND / 10).await;
    }
    assert!(busy.incarnation() > 3, "{}", busy.incarnation());
}

#[tokio::test(start_paused = true)]
async fn stop_or_drain_takes_precedence_over_recycling() {
    type End = fn(&ActorRef<Step>);
    let ends: [(&str, End); 2] = [("stop", ActorRef::stop), ("drain", ActorRef::drain)];
    let job = async || {
        let job = slow("job").restart(Restart::Transient).significant(true);
        let app = Supervisor::one_for_one("app").auto_shutdown(AutoShutdown::AnySignificant);
        let tree = start(app.child(job)).await;
        let job: ActorRef<Step> = tree.actor("job").unwrap();
        (tree, job)
    };

    let (tree, own) = job().await;
    assert!(own.try_tell(Step::SleepAndStop(2 * SECOND)).is_ok());
    assert!(timeout(10 * SECOND, tree.wait()).await.is_ok());

    // The request arrives during the handler, the cleanup, and the next start.
    for after_ms in [1500, 2100, 2300] {
        for (name, end) in ends {
            let (tree, job) = job().await;
            assert!(job.try_tell(Step::Sleep(2 * SECOND)).is_ok());
            assert!(job.try_tell(Step::Sleep(SECOND / 2)).is_ok());
            sleep(Duration::from_millis(after_ms)).await;
            end(&job);
            let ended = timeout(10 * SECOND, tree.wait()).await;
            assert!(ended.is_ok(), "{name} after {after_ms} ms");
            let lost = tree.system().dead_letters().total();
            assert_eq!(
                lost,
                u64::from(name == "stop"),
                "{name} after {after_ms} ms"
            );
        }
    }
}

#[tokio::test(start_paused = true)]
async fn pool_answers_while_its_only_available_worker_is_recycled() {
    let pool = Pool::new("pool", 2, |_| {
        slow("worker").backoff(Backoff::constant(30 * SECOND))
    });
    let tree = start(Supervisor::one_for_one("app").child(pool.child())).await;
    let workers = pool.find::<Step>(&tree).unwrap();
    workers.all()[0].kill();
    settle().await;
    // The asks overlap, so that some are sent while the next incarnation starts.
    let mut asks = tokio::task::JoinSet::new();
    for _ in 0..100 {
        let router = workers.router().clone();
        asks.spawn(async move { router.ask(Step::Ping).timeout(SECOND).await });
        sleep(SECOND / 20).await;
    }
    assert_eq!(asks.join_all().await, [Ok(()); 100]);
    assert!(workers.all()[1].incarnation() > 2);
}

#[tokio::test(start_paused = true)]
async fn recycled_runs_add_up_to_a_healthy_one() {
    let backoff = Backoff::constant(SECOND).reset_after(120 * SECOND);
    for backoff in [
        backoff.max_consecutive(1),
        backoff.give_up_after(30 * SECOND),
    ] {
        let worker = puppet("worker", &Log::default())
            .backoff(backoff)
            .recycle(Recycle::new().age(60 * SECOND));
        let app = Supervisor::one_for_one("app").intensity(100, SECOND);
        let tree = start(app.child(worker)).await;
        let worker = actor(&tree, "worker");
        for _ in 0..4 {
            worker.tell(Order::Fail).await.expect("it runs");
            assert!(timeout(200 * SECOND, tree.wait()).await.is_err());
        }

        // A failure starts the sum again, so frequent failures still reach the limit.
        worker.tell(Order::Fail).await.expect("it runs");
        sleep(100 * SECOND).await;
        worker.tell(Order::Fail).await.expect("it runs");
        assert!(timeout(SECOND, tree.wait()).await.is_ok());
    }
}

#[tokio::test(start_paused = true)]
async fn temporary_child_is_removed_if_its_start_after_recycling_fails() {
    let log = Log::default();
    let failures = Arc::new(Mutex::new(0));
    let job = failing("job", &log, &failures).restart(Restart::Temporary);
    let job = job.recycle(Recycle::new().age(10 * SECOND));
    let tree = start(Supervisor::one_for_all("app").children([puppet("a", &log), job])).await;
    *failures.lock().unwrap() = 9;

    sleep(60 * SECOND).await;
    assert_eq!(log.take(), "+a +job -job !job");
    assert_eq!(tree.which_children().await.unwrap().len(), 1);
}

#[tokio::test(start_paused = true)]
async fn child_that_loses_its_policy_passes_its_turn_on() {
    let b = slow("b").recycle(Recycle::new().age(20 * SECOND));
    let plain = slow("a");
    let a = plain.clone().recycle(Recycle::new().age(10 * SECOND));
    let tree = start(Supervisor::one_for_one("app").children([a, b.clone()])).await;
    let mut events = tree.events();
    let a: ActorRef<Step> = tree.actor("a").unwrap();
    let asked = a.ask(|reply| Step::CallBack(1000 * SECOND, reply));
    let _ = asked.timeout(SECOND).await;

    let is_renewing = |report: &Report<_>| matches!(report, Report::Renewing { .. });
    next(&mut events, is_renewing).await;
    let changed = Supervisor::one_for_one("app").children([plain, b]);
    tree.change(changed).await.unwrap();
    sleep(100 * SECOND).await;
    assert!(tree.actor::<Step>("b").unwrap().incarnation() > 3);
}

#[tokio::test(start_paused = true)]
async fn backlog_counts_toward_the_message_limit() {
    let a = puppet("a", &Log::default()).backoff(Backoff::constant(SECOND));
    let a = a.recycle(Recycle::new().messages(10));
    let tree = start(Supervisor::one_for_one("app").child(a)).await;
    let a = actor(&tree, "a");
    a.tell(Order::Fail).await.unwrap();
    for _ in 0..20 {
        a.tell(Order::Note("queued")).await.unwrap();
    }
    sleep(60 * SECOND).await;
    assert_eq!(a.incarnation(), 3);
}

#[tokio::test(start_paused = true)]
async fn job_that_completes_as_it_is_recycled_is_not_repeated() {
    for is_spawned in [true, false] {
        // The job becomes due during its only poll, which lasts until the test releases it.
        let runs = Arc::new(AtomicU64::new(0));
        let (release, released) = mpsc::channel::<()>();
        let released = Arc::new(Mutex::new(released));
        let counted = runs.clone();
        let job = move || {
            let counted = counted.clone();
            let released = released.clone();
            async move {
                counted.fetch_add(1, Ordering::SeqCst);
                let _ = released.lock().unwrap().recv();
            }
        };
        let job = if is_spawned {
            Child::spawned("job", job)
        } else {
            Child::future("job", job).restart(Restart::Transient)
        };
        let measured = runs.clone();
        let recycle = Recycle::new().memory(0, move || measured.load(Ordering::SeqCst));
        let job = job.recycle(recycle).dispatcher(Dispatcher::OwnThread);
        let tree = Supervisor::one_for_one("app").child(job);
        let tree = tree.launch(&system()).unwrap();
        let mut events = tree.events();

        let is_renewing = |report: &Report<_>| matches!(report, Report::Renewing { .. });
        next(&mut events, is_renewing).await;
        drop(release);
        let event = next(&mut events, |_| true).await;
        assert_eq!(event.to_string(), "/app/job exited: normal");
        assert_eq!(runs.load(Ordering::SeqCst), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn child_that_cannot_start_after_recycling_passes_its_turn_on() {
    let log = Log::default();
    let failures = Arc::new(Mutex::new(0));
    let broken = failing("broken", &log, &failures).backoff(Backoff::constant(60 * SECOND));
    let broken = broken.recycle(Recycle::new().age(SECOND));
    let store = puppet("store", &log).recycle(Recycle::new().age(10 * SECOND));
    let tree = start(Supervisor::one_for_one("app").children([broken, store])).await;
    *failures.lock().unwrap() = u32::MAX;
    sleep(60 * SECOND).await;
    assert!(actor(&tree, "store").incarnation() > 3);
}

#[test]
fn memory_measurement_may_look_up_an_actor() {
    // A deadlock would block the runtime, so the test waits on another thread.
    let (done, is_done) = mpsc::channel();
    let scenario = async move {
        let system = system();
        let was_found = Arc::new(AtomicBool::new(false));
        let shared = (system.clone(), was_found.clone());
        let recycle = Recycle::new().memory(1, move || {
            let (system, was_found) = &shared;
            let found = system.actor::<Order>("/app/store");
            was_found.store(found.is_ok(), Ordering::SeqCst);
            0
        });
        let store = puppet("store", &Log::default()).recycle(recycle);
        let app = Supervisor::one_for_one("app").child(store);
        let tree = app.start(&system).await.unwrap();
        sleep(2 * SECOND).await;
        tree.shutdown().await;
        done.send(was_found.load(Ordering::SeqCst)).unwrap();
    };
    std::thread::spawn(move || {
        let mut builder = tokio::runtime::Builder::new_current_thread();
        let runtime = builder.enable_time().start_paused(true).build().unwrap();
        runtime.block_on(scenario);
    });
    assert_eq!(is_done.recv_timeout(10 * SECOND), Ok(true));
}

#[tokio::test(start_paused = true)]
async fn changed_policy_applies_to_a_running_child() {
    let app = |child: Child| Supervisor::one_for_one("app").child(child);
    let a = puppet("a", &Log::default());
    let tree = start(app(a.clone())).await;

    // The age counts from the child's start, however often the policy is set.
    let a = a.recycle(Recycle::new().age(10 * SECOND));
    for _ in 0..15 {
        tree.change(app(a.clone())).await.unwrap();
        sleep(SECOND).await;
    }
    assert_eq!(actor(&tree, "a").incarnation(), 2);
}

#[tokio::test(start_paused = true)]
async fn stop_during_the_cleanup_of_a_recycling_still_drains() {
    for way in ["shutdown", "plan", "intake", "terminate"] {
        let mut child = slow("a").drain(true);
        if way == "intake" {
            child = child.intake();
        }
        let tree = start(Supervisor::one_for_one("app").child(child)).await;
        let a: ActorRef<Step> = tree.actor("a").unwrap();
        assert!(a.try_tell(Step::Sleep(2 * SECOND)).is_ok());

        let stop = async {
            // The cleanup has begun, so this incarnation can no longer drain.
            sleep(Duration::from_millis(2100)).await;
            let mut plan = treewarden_supervisor::ShutdownPlan::new();
            match way {
                "plan" => plan = plan.child("a"),
                "terminate" => tree.terminate_child("a").await.unwrap(),
                _ => {}
            }
            plan.run(&tree).await.tree
        };
        let (answer, report) = tokio::join!(a.ask(Step::Ping), stop);
        assert_eq!(answer, Ok(()), "{way}");
        assert!(report.is_clean(), "{way}: {report}");
        assert_eq!(a.incarnation(), 2, "{way}");
    }
}

#[tokio::test(start_paused = true)]
async fn drain_after_a_recycling_has_the_deadline_of_its_stop() {
    let child = slow("a").drain(true);
    let child = child.shutdown(treewarden_supervisor::Shutdown::Timeout(SECOND));
    let tree = start(Supervisor::one_for_one("app").child(child)).await;
    let a: ActorRef<Step> = tree.actor("a").unwrap();
    assert!(a.try_tell(Step::Sleep(2 * SECOND)).is_ok());
    assert!(a.try_tell(Step::Sleep(60 * SECOND)).is_ok());
    sleep(Duration::from_millis(2100)).await;

    let began = tokio::time::Instant::now();
    assert!(!tree.shutdown().await.is_clean());
    assert_eq!(began.elapsed(), SECOND);
}

/// Returns how many of three children are recycled for their memory, if the limit changes from 100
/// to `bytes_max` while the first one exits. Their next incarnations hold no memory.
async fn recycled_after_a_change_to(bytes_max: u64) -> usize {
    let log = Log::default();
    let bytes = Arc::new(AtomicU64::new(500));
    let ids = ["a", "b", "c"];
    let children = ids.map(|id| puppet(id, &log));
    let app = |bytes_max| {
        Supervisor::one_for_one("app").children(children.clone().map(|child| {
            let bytes = bytes.clone();
            let measure = move || bytes.load(Ordering::SeqCst);
            child.recycle(Recycle::new().memory(bytes_max, measure))
        }))
    };
    let tree = start(app(100)).await;
    for id in ids {
        let busy = Order::Busy(30 * SECOND);
        actor(&tree, id).tell(busy).await.unwrap();
    }

    sleep(5 * SECOND).await;
    bytes.store(0, Ordering::SeqCst);
    tree.change(app(bytes_max)).await.unwrap();
    sleep(100 * SECOND).await;
    let is_recycled = |id: &&&str| actor(&tree, id).incarnation() > 1;
    ids.iter().filter(is_recycled).count()
}

#[tokio::test(start_paused = true)]
async fn waiting_child_is_measured_again_in_its_turn() {
    assert_eq!(recycled_after_a_change_to(100).await, 1);
    assert_eq!(recycled_after_a_change_to(1_000_000).await, 1);
}

#[tokio::test(start_paused = true)]
async fn age_counts_from_the_end_of_a_slow_start() {
    let child = Child::actor("a", |_| async {
        sleep(12 * SECOND).await;
        Ok(Slow)
    });
    let child = child.recycle(Recycle::new().age(10 * SECOND));
    let tree = start(Supervisor::one_for_one("app").child(child)).await;
    let mut events = tree.events();

    let started = tokio::time::Instant::now();
    let is_renewing = |report: &Report<_>| matches!(report, Report::Renewing { .. });
    next(&mut events, is_renewing).await;
    assert!((9 * SECOND..=10 * SECOND).contains(&started.elapsed()));
}

#[tokio::test(start_paused = true)]
async fn stashed_messages_do_not_count_toward_the_message_limit() {
    let busy = Child::actor("busy", |_| async {
        let handled = Arc::default();
        Ok(Busy { handled })
    });
    let busy = busy.recycle(Recycle::new().messages(1));
    let tree = start(Supervisor::one_for_one("app").child(busy)).await;
    let busy: ActorRef<Msg> = tree.actor("busy").expect("it is there");
    let answer = busy.ask(Msg::Later).timeout(10 * SECOND).await;
    assert!(answer.is_err(), "it stays in the stash");
    assert_eq!(busy.incarnation(), 1);
}

/// What the incarnations of a [`Reader`] share.
struct Source {
    items: Mutex<tokio::sync::mpsc::UnboundedReceiver<u64>>,
    /// The incarnation that has read each item.
    read_by: Mutex<Vec<u64>>,
    handled: Mutex<Vec<u64>>,
}

/// The stream through which one incarnation reads the source.
struct Items(Arc<Source>, u64);

impl futures_util::Stream for Items {
    type Item = u64;

    fn poll_next(self: Pin<&mut Self>, cx: &mut std::task::Context<'_>) -> Poll<Option<u64>> {
        let Items(source, incarnation) = &*self;
        let item = ready!(source.items.lock().unwrap().poll_recv(cx));
        let mut read_by = source.read_by.lock().unwrap();
        read_by.extend(item.map(|_| *incarnation));
        Poll::Ready(item)
    }
}

/// An actor that takes [`ITEM_TIME`] for each item of its stream, and as long for its cleanup.
struct Reader {
    source: Arc<Source>,
    /// Returns the duration of the task that an item starts.
    task_time: fn(u64) -> Option<Duration>,
}

const ITEM_TIME: Duration = Duration::from_millis(50);

impl Actor for Reader {
    type Msg = Option<u64>;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        cx.attach(Items(self.source.clone(), cx.incarnation()), |item| item);
        Ok(())
    }

    async fn handle(&mut self, item: Option<u64>, cx: &mut Context<Self>) -> Result<(), Failure> {
        let item = item.expect("the stream has no end");
        let read_by = self.source.read_by.lock().unwrap()[item as usize];
        assert_eq!(read_by, cx.incarnation());

        sleep(ITEM_TIME).await;
        self.source.handled.lock().unwrap().push(item);
        if let Some(time) = (self.task_time)(item) {
            cx.spawn(sleep(time)).await;
        }
        Ok(())
    }

    async fn stopped(&mut self, _: &ExitReason, _: &mut Context<Self>) {
        sleep(ITEM_TIME).await;
    }
}

/// Sends items at this interval to a reader that is due each second. Checks that it handles all of
/// them in order, and returns its last incarnation.
async fn read_while_recycling(interval: Duration, task_time: fn(u64) -> Option<Duration>) -> u64 {
    const COUNT: u64 = 200;

    let (sender, items) = tokio::sync::mpsc::unbounded_channel();
    let source = Arc::new(Source {
        items: Mutex::new(items),
        read_by: Mutex::default(),
        handled: Mutex::default(),
    });
    let for_reader = source.clone();
    let reader = Child::actor("reader", move |_| {
        let source = for_reader.clone();
        async move { Ok(Reader { source, task_time }) }
    });
    let reader = reader.mailbox(Mailbox::bounded(8));
    let reader = reader.recycle(Recycle::new().age(SECOND));
    let tree = start(Supervisor::one_for_one("app").child(reader)).await;

    for item in 0..COUNT {
        sender.send(item).unwrap();
        sleep(interval).await;
    }
    sleep(30 * SECOND).await;
    assert_eq!(*source.handled.lock().unwrap(), Vec::from_iter(0..COUNT));
    assert_eq!(tree.system().dead_letters().total(), 0);
    let read_by = source.read_by.lock().unwrap();
    *read_by.last().unwrap()
}

#[tokio::test(start_paused = true)]
async fn recycled_actor_handles_the_items_that_it_has_read() {
    // The mailbox is either always full, or mostly empty.
    for interval in [Duration::ZERO, ITEM_TIME * 5 / 4] {
        assert!(read_while_recycling(interval, |_| None).await > 3);
        assert!(read_while_recycling(interval, |_| Some(SECOND / 2)).await > 3);
    }
}

#[tokio::test(start_paused = true)]
async fn stream_continues_if_one_of_its_last_items_defers_the_recycling() {
    // This item is queued when the actor becomes due.
    let task_time = |item| (item == 23).then_some(1000 * SECOND);
    assert_eq!(read_while_recycling(Duration::ZERO, task_time).await, 1);
}
