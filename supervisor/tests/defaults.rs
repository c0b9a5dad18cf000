//! Trees without any setting: accepted work is handled, or the report says that it was lost.

use std::future::{pending, ready};
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use tracing::Level;
use treewarden_runtime::{
    Actor, ActorRef, AskError, Context, ExitReason, Failure, Reply, TaskHandle, Work, WorkQueue,
};
use treewarden_supervisor::{
    Backoff, Child, Need, Pool, Recycle, Restart, Shutdown, Supervisor, Tree,
};
use treewarden_testkit::LogCapture;

use crate::common::{Log, Order, actor, puppet, settle, system};

const MILLISECOND: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);
const HOUR: Duration = Duration::from_secs(3600);

async fn start(supervisor: Supervisor) -> Tree {
    supervisor.start(&system()).await.expect("it starts")
}

async fn start_with(child: impl Into<Child>) -> Tree {
    start(Supervisor::one_for_one("app").child(child)).await
}

/// Gives a puppet a backlog, which it logs as `x y`.
async fn queue_notes(puppet: &ActorRef<Order>) {
    for order in [Order::Busy(SECOND), Order::Note("x"), Order::Note("y")] {
        puppet.tell(order).await.unwrap();
    }
    settle().await;
}

#[tokio::test(start_paused = true)]
async fn shutdown_handles_the_accepted_tells() {
    let log = Log::default();
    let tree = start_with(Supervisor::one_for_one("sub").child(puppet("a", &log))).await;
    queue_notes(&actor(&tree, "sub/a")).await;

    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
    assert_eq!(log.take(), "+a x y -a");
}

#[tokio::test(start_paused = true)]
async fn shutdown_that_discards_tells_is_not_clean() {
    let settings: [fn(Child) -> Child; 2] = [
        |child| child.drain(false),
        |child| child.shutdown(Shutdown::BrutalKill),
    ];
    for setting in settings {
        let log = Log::default();
        let children = ["idle", "busy"].map(|id| setting(puppet(id, &log)));
        let tree = start(Supervisor::one_for_one("app").children(children)).await;
        queue_notes(&actor(&tree, "busy")).await;

        let report = tree.shutdown().await;
        assert_eq!(report.unfinished, ["/app/busy".into()], "{report}");
        assert!(!log.take().contains('x'));
    }
}

#[tokio::test(start_paused = true)]
async fn group_restart_keeps_the_mailbox_of_a_sibling_open() {
    let log = Log::default();
    let children = [puppet("a", &log), puppet("b", &log)];
    let tree = start(Supervisor::one_for_all("app").children(children)).await;
    let healthy = actor(&tree, "a");
    queue_notes(&healthy).await;
    log.take();

    actor(&tree, "b").tell(Order::Fail).await.unwrap();
    settle().await;
    healthy.tell(Order::Note("z")).await.unwrap();
    healthy.ask(Order::Count).await.unwrap();
    assert_eq!(log.take().replace(" +b", ""), "-b -a +a x y z");
}

/// An actor that leaves work in its stash or in a task.
#[derive(Default)]
struct Deferring {
    task: Option<TaskHandle>,
    results: u32,
}

enum Defer {
    Stash,
    Pipe(Duration),
    Result,
    /// Starts a task whose result is this message again.
    Poll,
    /// Cancels the task after this time.
    Cancel(Duration),
    Results(Reply<u32>),
    Tick,
    Stop,
}

impl Actor for Deferring {
    type Msg = Defer;
    type Error = Failure;

    async fn handle(&mut self, message: Defer, cx: &mut Context<Self>) -> Result<(), Failure> {
        match message {
            Defer::Stash => assert!(cx.stash(message).is_ok()),
            Defer::Pipe(time) => self.task = Some(cx.pipe(sleep(time), |()| Defer::Result).await),
            Defer::Result => self.results += 1,
            Defer::Poll => drop(cx.pipe(sleep(MILLISECOND), |()| Defer::Poll).await),
            Defer::Cancel(after) => {
                sleep(after).await;
                self.task.take().expect("a task was started").cancel();
            }
            Defer::Results(reply) => reply.send(self.results),
            Defer::Tick => {
                cx.send_after(MILLISECOND, Defer::Result);
                sleep(SECOND).await;
            }
            Defer::Stop => cx.stop(),
        }
        Ok(())
    }
}

fn deferring() -> Child {
    Child::actor("a", |_| ready(Ok(Deferring::default())))
}

#[tokio::test(start_paused = true)]
async fn shutdown_that_leaves_a_stash_is_not_clean() {
    let tree = start_with(deferring()).await;
    let actor = tree.actor::<Defer>("a").unwrap();
    actor.tell(Defer::Stash).await.unwrap();

    assert_eq!(tree.shutdown().await.unfinished, ["/app/a".into()]);
}

#[tokio::test(start_paused = true)]
async fn stop_of_one_child_that_leaves_a_stash_is_logged() {
    let tree = start_with(deferring()).await;
    tree.actor("a").unwrap().tell(Defer::Stash).await.unwrap();

    let log = LogCapture::start(Level::WARN);
    tree.terminate_child("a").await.unwrap();
    let lines = log.take();
    assert_eq!(lines.len(), 1, "{lines:?}");
    assert!(
        lines[0]
            .message
            .starts_with("/app/a did not finish its work")
    );
}

#[tokio::test(start_paused = true)]
async fn shutdown_that_discards_a_task_result_is_not_clean() {
    let tree = start_with(deferring().drain(false)).await;
    let actor = tree.actor::<Defer>("a").unwrap();
    actor.tell(Defer::Pipe(SECOND)).await.unwrap();
    settle().await;

    assert_eq!(tree.shutdown().await.unfinished, ["/app/a".into()]);
}

#[tokio::test(start_paused = true)]
async fn endless_chain_of_tasks_does_not_hold_up_a_group_restart() {
    let children = [deferring(), puppet("b", &Log::default())];
    let tree = start(Supervisor::one_for_all("app").children(children)).await;
    let polling = tree.actor::<Defer>("a").unwrap();
    polling.tell(Defer::Poll).await.unwrap();
    settle().await;

    let log = LogCapture::start(Level::WARN);
    actor(&tree, "b").tell(Order::Fail).await.unwrap();
    sleep(SECOND).await;
    assert_eq!(polling.incarnation(), 2);
    let last = log.take().pop().unwrap().message;
    assert!(last.starts_with("/app/a did not finish its work"), "{last}");
}

#[tokio::test(start_paused = true)]
async fn own_stop_waits_for_a_task_only_within_the_shutdown_time() {
    let limits = [
        (None, 5 * SECOND),
        (Some(Shutdown::Timeout(SECOND)), SECOND),
        (Some(Shutdown::Infinity), HOUR),
    ];
    for (shutdown, waited) in limits {
        let tree = start(Supervisor::dynamic("app")).await;
        let actor = match shutdown {
            None => tree.system().spawn(Deferring::default()),
            Some(shutdown) => {
                let child = deferring().restart(Restart::Temporary).shutdown(shutdown);
                tree.start_child(child).await.unwrap().actor().unwrap()
            }
        };

        let began = Instant::now();
        actor.tell(Defer::Pipe(HOUR)).await.unwrap();
        actor.tell(Defer::Stop).await.unwrap();
        assert!(actor.closed().await.is_orderly());
        assert_eq!(began.elapsed(), waited, "{shutdown:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn cancelled_task_has_no_result_and_delays_no_stop() {
    // The first task has already queued its result when it is cancelled.
    for task_time in [MILLISECOND, HOUR] {
        let tree = start_with(deferring()).await;
        let actor = tree.actor::<Defer>("a").unwrap();
        actor.tell(Defer::Pipe(task_time)).await.unwrap();
        actor.tell(Defer::Cancel(SECOND)).await.unwrap();
        assert_eq!(actor.ask(Defer::Results).await, Ok(0));

        let report = tree.shutdown().await;
        assert!(report.is_clean() && report.took.is_zero(), "{report}");
    }
}

struct Puller(WorkQueue<u32>);

impl Actor for Puller {
    type Msg = Work<u32>;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        self.0.pull(cx, |work| work);
        Ok(())
    }

    async fn handle(&mut self, work: Work<u32>, cx: &mut Context<Self>) -> Result<(), Failure> {
        sleep(10 * MILLISECOND).await;
        work.done();
        self.0.pull(cx, |work| work);
        Ok(())
    }
}

/// Starts a pool of workers for a queue that has 100 jobs.
async fn pullers(workers: usize) -> (Tree, WorkQueue<u32>) {
    let queue = WorkQueue::new(100);
    let shared = queue.clone();
    let pool = Pool::new("pool", workers, move |number| {
        let queue = shared.clone();
        Child::actor(number.to_string(), move |_| {
            ready(Ok(Puller(queue.clone())))
        })
    });
    let tree = start_with(pool.child()).await;
    for job in 0..100 {
        queue.push(job).await.unwrap();
    }
    (tree, queue)
}

#[tokio::test(start_paused = true)]
async fn last_workers_of_a_queue_finish_its_jobs() {
    for workers in [1, 8, 32] {
        let (tree, queue) = pullers(workers).await;
        let report = tree.shutdown().await;
        assert!(report.is_clean(), "{report}");
        assert_eq!(queue.counts().done, 100, "{workers} workers");
    }
}

#[tokio::test(start_paused = true)]
async fn worker_leaves_the_jobs_to_those_that_remain() {
    let (tree, queue) = pullers(2).await;
    let pool = tree.supervisor("pool").unwrap();
    pool.terminate_child("0").await.unwrap();
    assert!(queue.counts().waiting > 90, "{queue:?}");
}

#[tokio::test(start_paused = true)]
async fn producer_does_not_keep_the_last_worker_from_stopping() {
    let (tree, queue) = pullers(1).await;
    let producer = queue.clone();
    tokio::spawn(async move { while producer.push(0).await.is_ok() {} });

    let report = tree.shutdown().await;
    assert!(report.stalled.is_empty(), "{report}");
    assert!(queue.counts().done >= 100, "{queue:?}");
}

#[tokio::test(start_paused = true)]
async fn shutdown_that_leaves_jobs_in_a_queue_is_not_clean() {
    type Interruption = fn(&Tree);
    let interruptions: [(Interruption, Duration); 2] = [
        (
            |tree| actor(tree, "sibling").try_tell(Order::Fail).unwrap(),
            MILLISECOND,
        ),
        (
            |tree| tree.actor::<Work<u32>>("worker").unwrap().stop(),
            SECOND,
        ),
    ];
    for (interrupt, pause) in interruptions {
        // Only the worker's factory owns the queue, so the queue is dropped during the shutdown.
        let queue = WorkQueue::new(10);
        (0..10).for_each(|job| queue.try_push(job).unwrap());
        let worker = Child::actor("worker", move |_| ready(Ok(Puller(queue.clone()))));
        let children = [
            worker.backoff(Backoff::constant(HOUR)),
            puppet("sibling", &Log::default()),
        ];
        let tree = start(Supervisor::one_for_all("app").children(children)).await;
        sleep(MILLISECOND).await;

        // The shutdown meets the worker in its stop for the group, or in its backoff.
        interrupt(&tree);
        sleep(pause).await;
        let report = tree.shutdown().await;
        assert_eq!(report.unfinished, ["/app/worker".into()], "{report}");
    }
}

#[tokio::test(start_paused = true)]
async fn shutdown_reports_jobs_that_arrive_after_the_last_worker() {
    let queue = WorkQueue::new(10);
    let for_producer = queue.clone();
    let producer = Child::spawned_with_token("producer", move |token| {
        let queue = for_producer.clone();
        async move {
            token.cancelled().await;
            queue.push(0).await
        }
    });
    let worker = Child::actor("worker", move |_| ready(Ok(Puller(queue.clone()))));
    let tree = start(Supervisor::one_for_one("app").children([producer, worker])).await;

    assert_eq!(tree.shutdown().await.unfinished, ["/app/worker".into()]);
}

/// Does at most `count` jobs, each of which takes two seconds.
async fn work_on(queue: WorkQueue<u32>, count: usize) {
    for _ in 0..count {
        let work = queue.next().await.unwrap();
        let _job = *work;
        sleep(2 * SECOND).await;
        work.done();
    }
}

#[tokio::test(start_paused = true)]
async fn shutdown_reports_the_jobs_that_a_task_leaves() {
    type Spawn = fn(&Tree, WorkQueue<u32>);
    let endless: Spawn = |tree, queue| drop(tree.spawn("w", move || work_on(queue.clone(), 99)));
    let returning: Spawn = |tree, queue| drop(tree.spawn("w", move || work_on(queue.clone(), 2)));
    let one_shot: Spawn = |tree, queue| drop(tree.spawn_once("w", work_on(queue, 2)));

    // The endless loop is dropped in its third job.
    for spawn in [endless, returning, one_shot] {
        for jobs in [2, 3, 9] {
            let tree = start(Supervisor::one_for_one("app")).await;
            let queue = WorkQueue::new(10);
            (0..jobs).for_each(|job| queue.try_push(job).unwrap());
            spawn(&tree, queue);
            settle().await;

            let report = tree.shutdown().await;
            assert_eq!(report.unfinished.len(), usize::from(jobs > 2), "{report}");
            assert_eq!(report.is_clean(), jobs == 2, "{report}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn actor_finishes_a_queue_whose_task_has_returned() {
    let (tree, queue) = pullers(1).await;
    let shared = queue.clone();
    let task = tree.spawn("task", move || {
        let queue = shared.clone();
        async move { queue.next().await.unwrap().done() }
    });
    task.await;

    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
    assert_eq!(queue.counts().done, 100);
}

#[tokio::test(start_paused = true)]
async fn default_intensity_of_independent_children_grows_with_them() {
    let log = Log::default();
    let for_pool = log.clone();
    let pool = Pool::new("app", 4, move |_| puppet("worker", &for_pool)).child();
    let children = || ["0", "1", "2", "3"].map(|id| puppet(id, &log));
    let dynamic = || Supervisor::dynamic("app").children(children());
    let supervisors = [
        (pool, 4),
        (dynamic(), 4),
        (dynamic().intensity(2, HOUR), 2),
        (Supervisor::one_for_one("app").children(children()), 1),
    ];

    for (supervisor, restarts) in supervisors {
        let tree = start(supervisor).await;
        let first = actor(&tree, tree.inspect().children[0].name());
        for _ in 0..restarts {
            first.tell(Order::Fail).await.unwrap();
        }
        assert!(first.ask(Order::Count).await.is_ok(), "{restarts}");

        first.tell(Order::Fail).await.unwrap();
        assert_eq!(tree.wait().await.kind(), "escalated");
    }
}

#[tokio::test(start_paused = true)]
async fn calls_to_a_pool_wait_while_all_workers_restart() {
    let log = Log::default();
    let for_pool = log.clone();
    let worker = move |_| puppet("w", &for_pool).backoff(Backoff::constant(SECOND));
    let pool = Pool::new("pool", 1, worker);
    let tree = start_with(pool.child()).await;
    let workers = pool.find::<Order>(&tree).unwrap();
    let router = workers.router();
    router.tell(Order::Fail).await.unwrap();
    settle().await;

    router.tell(Order::Note("x")).await.unwrap();
    router.tell_by(&"key", Order::Note("y")).await.unwrap();
    assert_eq!(router.ask(Order::Count).await.ok(), Some(3));
    assert_eq!(log.take(), "+w -w +w x y");
}

#[tokio::test(start_paused = true)]
async fn dependency_that_fails_during_a_backoff_delays_the_restart() {
    let log = Log::default();
    let probe = Need::probe("server", || ready(true));
    let user = puppet("user", &log).waits_for("database").waits_for(probe);
    let children = [
        puppet("database", &log),
        user.backoff(Backoff::constant(SECOND)),
    ];
    let tree = start(Supervisor::one_for_one("app").children(children)).await;
    let user = actor(&tree, "user");
    user.tell(Order::Fail).await.unwrap();
    settle().await;

    tree.terminate_child("database").await.unwrap();
    assert!(timeout(HOUR, user.ask(Order::Count)).await.is_err());
    tree.restart_child("database").await.unwrap();
    assert!(user.ask(Order::Count).await.is_ok());
}

#[tokio::test(start_paused = true)]
async fn dynamic_child_has_its_own_shutdown_time() {
    let log = Log::default();
    let tree = start(Supervisor::dynamic("app")).await;
    let patient = puppet("patient", &log).shutdown(Shutdown::Timeout(HOUR));
    tree.start_child(patient).await.unwrap();
    let stuck = tree.start_child(puppet("stuck", &log)).await.unwrap();
    stuck
        .actor()
        .unwrap()
        .tell(Order::Busy(HOUR))
        .await
        .unwrap();

    assert_eq!(tree.shutdown().await.took, 5 * SECOND);
}

#[tokio::test(start_paused = true)]
async fn idle_futures_share_one_grace_period() {
    let log = Log::default();
    let tree = start(Supervisor::one_for_one("app")).await;
    tree.spawn("endless", pending::<()>);
    tree.spawn("endless", pending::<()>);
    let for_job = log.clone();
    tree.spawn("job", move || {
        let log = for_job.clone();
        async move {
            sleep(HOUR + SECOND).await;
            log.note("done");
        }
    });
    sleep(HOUR).await;

    let report = tree.shutdown().await;
    assert_eq!(log.take(), "done");
    assert_eq!((report.took, report.dropped.len()), (5 * SECOND, 2));
}

#[tokio::test(start_paused = true)]
async fn tree_without_a_default_drain_drains_only_on_request() {
    let log = Log::default();
    let children = [puppet("a", &log).drain(true), puppet("b", &log)];
    let subtree = Supervisor::one_for_one("sub").children(children);
    let tree = start(
        Supervisor::one_for_one("app")
            .without_default_drain()
            .child(subtree),
    )
    .await;
    queue_notes(&actor(&tree, "sub/a")).await;
    actor(&tree, "sub/a")
        .tell(Order::Busy(SECOND))
        .await
        .unwrap();
    actor(&tree, "sub/a").tell(Order::Note("z")).await.unwrap();
    queue_notes(&actor(&tree, "sub/b")).await;

    assert_eq!(tree.shutdown().await.unfinished, ["/app/sub/b".into()]);
    assert!(log.take().ends_with("z -a"));
}

#[tokio::test(start_paused = true)]
async fn queued_timer_is_no_lost_work() {
    let tree = start_with(deferring().drain(false)).await;
    tree.actor("a").unwrap().tell(Defer::Tick).await.unwrap();
    sleep(SECOND / 2).await;

    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn stop_ends_a_drain_that_waits_for_a_task() {
    let actor = system().spawn(Deferring::default());
    actor.tell(Defer::Pipe(HOUR)).await.unwrap();
    actor.drain();
    settle().await;

    actor.stop();
    assert!(timeout(6 * SECOND, actor.closed()).await.is_ok());
}

#[tokio::test(start_paused = true)]
async fn recycling_passes_on_no_result_of_a_cancelled_task() {
    let tree = start_with(deferring().recycle(Recycle::new().age(HOUR))).await;
    let actor = tree.actor::<Defer>("a").unwrap();
    actor.tell(Defer::Pipe(MILLISECOND)).await.unwrap();
    actor.tell(Defer::Cancel(2 * HOUR)).await.unwrap();

    assert_eq!(actor.ask(Defer::Results).await, Ok(0));
}

#[tokio::test(start_paused = true)]
async fn actor_that_always_drains_does_so_before_a_restart() {
    let log = Log::default();
    let children = [puppet("a", &log).always_drain(), puppet("b", &log)];
    let tree = start(Supervisor::one_for_all("app").children(children)).await;
    queue_notes(&actor(&tree, "a")).await;

    actor(&tree, "b").tell(Order::Fail).await.unwrap();
    sleep(HOUR).await;
    assert_eq!(log.take(), "+a +b -b x y -a +a +b");
}

/// An error that owns a reply, and shows that neither in its name nor in its text.
struct Refused(#[expect(dead_code, reason = "the error only owns it")] Option<Reply<()>>);

impl std::fmt::Display for Refused {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("refused")
    }
}

impl std::fmt::Debug for Refused {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Refused")
    }
}

impl std::error::Error for Refused {}

type Wrap = fn(Refused) -> Failure;

enum Refuse {
    Now(Reply<()>, Wrap),
    /// Forwards the reply in a tell.
    Forward(Reply<()>, Wrap),
    /// Keeps the reply until a later message fails.
    Keep(Reply<()>, Wrap),
    Later(Wrap),
}

struct Refusing {
    kept: Option<Reply<()>>,
    log: Log,
}

impl Actor for Refusing {
    type Msg = Refuse;
    type Error = Failure;

    async fn handle(&mut self, message: Refuse, cx: &mut Context<Self>) -> Result<(), Failure> {
        let next = match message {
            Refuse::Now(reply, wrap) => return Err(wrap(Refused(Some(reply)))),
            Refuse::Later(wrap) => return Err(wrap(Refused(self.kept.take()))),
            Refuse::Forward(reply, wrap) => Refuse::Now(reply, wrap),
            Refuse::Keep(reply, wrap) => {
                self.kept = Some(reply);
                Refuse::Later(wrap)
            }
        };
        Ok(cx.myself().try_tell(next)?)
    }

    async fn stopped(&mut self, reason: &ExitReason, _: &mut Context<Self>) {
        if let ExitReason::Failed(failure) = reason
            && failure.downcast_ref::<Refused>().is_some()
        {
            self.log.note("typed");
        }
    }
}

fn refusing(log: &Log) -> Child {
    let log = log.clone();
    Child::actor("a", move |_| {
        let log = log.clone();
        ready(Ok(Refusing { kept: None, log }))
    })
}

#[tokio::test(start_paused = true)]
async fn ask_ends_although_the_handlers_error_owns_its_reply() {
    let wraps: [Wrap; 7] = [
        Failure::from,
        Failure::permanent,
        |error| Failure::from(Box::new(error)),
        |error| Failure::from(std::io::Error::other(error)),
        |error| Failure::boxed(Box::new(error)),
        |error| Failure::with_text(error, "refused"),
        |error| Failure::permanent(Failure::from(error)),
    ];
    for request in [Refuse::Now, Refuse::Forward, Refuse::Keep] {
        for wrap in wraps {
            let tree = start_with(refusing(&Log::default())).await;
            let actor = tree.actor::<Refuse>("a").unwrap();
            let mut exits = actor.monitor();

            let asked = timeout(SECOND, actor.ask(|reply| request(reply, wrap))).await;
            assert_eq!(asked, Ok(Err(AskError::CrashedWhileHandling)));
            assert!(format!("{:?}", exits.next().await).contains("refused"));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn cleanup_can_downcast_the_error_of_its_handler() {
    let log = Log::default();
    let tree = start_with(refusing(&log)).await;
    let actor = tree.actor::<Refuse>("a").unwrap();
    actor.tell(Refuse::Later(Failure::from)).await.unwrap();
    settle().await;
    assert_eq!(log.take(), "typed");
}

/// Asks the next actor of a ring, without a timeout.
struct Neighbor;

enum Call {
    Ping(Reply<()>),
    Next(ActorRef<Call>, Reply<Result<(), AskError>>),
    /// Gives its ask up after half a minute, and then stays busy for an hour.
    GiveUp(ActorRef<Call>),
}

impl Actor for Neighbor {
    type Msg = Call;
    type Error = Failure;

    async fn handle(&mut self, call: Call, _: &mut Context<Self>) -> Result<(), Failure> {
        match call {
            Call::Ping(reply) => reply.send(()),
            Call::Next(next, reply) => {
                sleep(SECOND).await;
                reply.send(next.ask(Call::Ping).await);
            }
            Call::GiveUp(next) => {
                sleep(SECOND).await;
                let _ = timeout(30 * SECOND, next.ask(Call::Ping)).await;
                sleep(HOUR).await;
            }
        }
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn one_ask_of_a_cycle_without_timeouts_fails() {
    for size in [2, 3, 20] {
        let system = system();
        let ring: Vec<_> = (0..size).map(|_| system.spawn(Neighbor)).collect();

        // The same actors form the cycle a second time.
        for _ in 0..2 {
            let nexts = ring.iter().cycle().skip(1).cloned();
            let calls = ring.iter().zip(nexts);
            let calls = calls.map(|(actor, next)| actor.ask(|reply| Call::Next(next, reply)));
            let results = timeout(80 * SECOND, futures_util::future::join_all(calls)).await;

            let results = results.expect("the cycle ends").into_iter();
            let errors: Vec<_> = results.filter_map(|result| result.unwrap().err()).collect();
            assert_eq!(errors, [AskError::Timeout], "{size} actors");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn slow_ask_does_not_fail_if_its_cycle_has_ended() {
    let system = system();
    let [patient, impatient] = [(); 2].map(|()| system.spawn(Neighbor));
    impatient.tell(Call::GiveUp(patient.clone())).await.unwrap();

    let log = LogCapture::start(Level::WARN);
    let asked = patient.ask(|reply| Call::Next(impatient, reply)).await;
    assert_eq!(asked, Ok(Ok(())));
    assert!(log.take()[0].message.starts_with("deadlock"));
}
