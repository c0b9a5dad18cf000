//! Whether a supervisor waits for a spawned future, and what its report says.

use std::future::pending;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};
use tracing::Level;
use treewarden_runtime::{Actor, Context, ExitReason, Failure};
use treewarden_supervisor::{Child, Shutdown, ShutdownPlan, ShutdownReport, Supervisor, Tree};
use treewarden_testkit::LogCapture;

use crate::common::{Log, Order, actor, puppet, settle, system};

const SECOND: Duration = Duration::from_secs(1);

fn within(seconds: u32) -> Shutdown {
    Shutdown::Timeout(seconds * SECOND)
}

async fn start(supervisor: Supervisor) -> Tree {
    supervisor.start(&system()).await.expect("it starts")
}

/// Returns a closure whose future is idle until it returns, `seconds` after its start.
fn lasting(seconds: u32) -> impl FnMut() -> tokio::time::Sleep + Send {
    move || sleep(seconds * SECOND)
}

async fn poll_forever() {
    loop {
        sleep(SECOND).await;
    }
}

fn dropped(report: &ShutdownReport) -> Vec<&str> {
    let mut paths: Vec<_> = report.dropped.iter().map(|path| &**path).collect();
    paths.sort_unstable();
    paths
}

/// Returns a child whose start takes one second.
fn slow_start() -> Child {
    Child::task("slow", |cx| async move {
        sleep(SECOND).await;
        cx.ready();
        cx.cancelled().await;
        Ok::<(), Failure>(())
    })
}

#[tokio::test(start_paused = true)]
async fn explicit_setting_waits_for_an_idle_future() {
    for shutdown in [within(30), Shutdown::Infinity] {
        let listed = Child::spawned("a", lasting(80)).shutdown(shutdown);
        let listed = start(Supervisor::one_for_one("app").child(listed)).await;
        let dynamic = start(Supervisor::dynamic("app")).await;
        dynamic.spawn("a", lasting(80)).shutdown(shutdown);
        sleep(60 * SECOND).await;
        let reports = tokio::join!(listed.shutdown(), dynamic.shutdown());
        for report in [reports.0, reports.1] {
            assert_eq!(report.to_string(), "ended (shutdown) after 20s");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn each_explicit_time_is_exact_beside_longer_ones() {
    let tree = start(Supervisor::dynamic("app")).await;
    let began = Instant::now();
    let at_once = tree.spawn("a", poll_forever).shutdown(Shutdown::BrutalKill);
    let short = tree.spawn("b", poll_forever).shutdown(within(2));
    let middle = tree.spawn("c", poll_forever).shutdown(within(6));
    let long = tree.spawn("d", lasting(20)).shutdown(within(30));
    let ends = async {
        let mut ends = Vec::new();
        for handle in [at_once, short, middle, long] {
            handle.await;
            ends.push(began.elapsed().as_secs());
        }
        ends
    };
    let (report, ends) = tokio::join!(tree.shutdown(), ends);
    assert_eq!(ends, [0, 2, 6, 20]);
    assert_eq!(dropped(&report), ["/app/a#1", "/app/b#2", "/app/c#3"]);
    assert!(!report.is_clean());
    assert_eq!(
        report.to_string(),
        "ended (shutdown) after 20s\n\
         /app/b#2 did not stop within 2s; killed\n\
         /app/c#3 did not stop within 6s; killed\n\
         /app/a#1 was dropped"
    );
}

#[tokio::test(start_paused = true)]
async fn requests_of_a_handle_apply_while_the_supervisor_is_busy() {
    let tree = Supervisor::one_for_one("app").child(slow_start());
    let tree = tree.launch(&system()).expect("it is valid");
    tree.spawn("a", lasting(20)).shutdown(within(30));
    let aborted = tree.spawn("b", pending::<()>).shutdown(within(30));
    aborted.abort();
    assert!(matches!(aborted.await, ExitReason::Shutdown));
    let report = tree.shutdown().await;
    assert_eq!(report.to_string(), "ended (shutdown) after 20s");
}

#[tokio::test(start_paused = true)]
async fn handle_of_an_exited_child_does_not_affect_its_namesake() {
    let tree = start(Supervisor::one_for_one("app")).await;
    let first = tree.spawn("job", || async {});
    settle().await;
    let second = tree.spawn("job", pending::<()>);
    first.abort();
    settle().await;
    assert!(!second.is_finished());
}

#[tokio::test(start_paused = true)]
async fn report_names_a_future_that_never_started() {
    let tree = Supervisor::one_for_one("app").child(slow_start());
    let tree = tree.launch(&system()).expect("it is valid");
    tree.spawn("a", lasting(1));
    assert_eq!(dropped(&tree.shutdown().await), ["/app/a"]);
}

#[tokio::test(start_paused = true)]
async fn writer_outlasts_the_closure_that_holds_its_sender() {
    let log = Log::default();
    let tree = start(Supervisor::dynamic("app")).await;
    let (sender, receiver) = tokio::sync::mpsc::channel::<&str>(1);
    let receiver = Arc::new(Mutex::new(receiver));
    let written = log.clone();
    let write = move || -> BoxFuture<'static, ()> {
        let receiver = receiver.clone();
        let written = written.clone();
        Box::pin(async move {
            while let Some(item) = receiver.lock().await.recv().await {
                written.note(item);
            }
        })
    };
    let produce = move || {
        let sender = sender.clone();
        async move {
            sleep(61 * SECOND).await;
            sender.send("last").await
        }
    };
    tree.spawn("writer", write).shutdown(within(30));
    tree.spawn("producer", produce).shutdown(within(30));
    sleep(60 * SECOND).await;
    let report = tree.shutdown().await;
    assert_eq!(report.to_string(), "ended (shutdown) after 1s");
    assert_eq!(log.take(), "last");
}

#[tokio::test(start_paused = true)]
async fn futures_without_a_setting_share_one_period_and_are_named() {
    let log = LogCapture::start(Level::WARN);
    let pollers = || ["a", "b"].map(|id| Child::spawned(id, poll_forever));
    let tree = Supervisor::one_for_one("app")
        .children(pollers())
        .child(Supervisor::one_for_one("sub").children(pollers()));
    let tree = start(tree).await;
    tree.spawn("idle", pending::<()>);
    sleep(60 * SECOND).await;
    let report = tree.shutdown().await;
    assert_eq!(report.took, 5 * SECOND);
    assert!(report.is_clean());
    let all = ["/app/a", "/app/b", "/app/idle", "/app/sub/a", "/app/sub/b"];
    assert_eq!(dropped(&report), all);
    assert_eq!(log.take().len(), all.len());
}

#[tokio::test(start_paused = true)]
async fn restart_waits_for_no_future_without_a_token() {
    let pollers = || {
        let timed = Child::spawned("timed", poll_forever).shutdown(within(30));
        [Child::spawned("plain", poll_forever), timed]
    };
    let tree = Supervisor::rest_for_one("app")
        .child(puppet("database", &Log::default()))
        .children(pollers())
        .child(Supervisor::one_for_one("sub").children(pollers()));
    let tree = start(tree).await;
    let sub = tree.supervisor("sub").expect("it is there");
    let connection = sub.spawn_once("connection", poll_forever());
    sleep(60 * SECOND).await;
    let crashed = Instant::now();
    let database = actor(&tree, "database");
    database.tell(Order::Fail).await.expect("it runs");
    assert_eq!(database.ask(Order::Count).await, Ok(1));
    assert_eq!(crashed.elapsed(), Duration::ZERO);
    assert!(connection.is_finished());
}

#[tokio::test(start_paused = true)]
async fn terminate_child_waits_only_with_a_setting() {
    let timed = Child::spawned("timed", lasting(20)).shutdown(within(30));
    let plain = Child::spawned("plain", poll_forever);
    let tree = start(Supervisor::one_for_one("app").children([timed, plain])).await;
    sleep(10 * SECOND).await;
    for (id, seconds) in [("plain", 0), ("timed", 10)] {
        let began = Instant::now();
        tree.terminate_child(id).await.expect("it stops");
        assert_eq!(began.elapsed().as_secs(), seconds);
    }
}

#[tokio::test(start_paused = true)]
async fn phase_of_a_plan_is_part_of_the_shutdown() {
    let poller = Child::spawned("a", poll_forever);
    let tree = start(Supervisor::one_for_one("app").child(poller)).await;
    sleep(10 * SECOND).await;
    let plan = ShutdownPlan::new().phase("loops", 30 * SECOND).child("a");
    assert_eq!(plan.run(&tree).await.phases[0].took, 5 * SECOND);
}

/// Runs a blocking call that lasts until the test drops its sender.
struct Resolver;

impl Actor for Resolver {
    type Msg = Option<(tokio::sync::oneshot::Sender<()>, mpsc::Receiver<()>)>;
    type Error = Failure;

    async fn handle(&mut self, call: Self::Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        if let Some((begun, release)) = call {
            let work = move || begun.send(()).map(|()| release.recv());
            cx.pipe_blocking(work, |_| None).await;
        }
        Ok(())
    }
}

#[test]
fn abandoned_blocking_work_does_not_keep_the_runtime_alive() {
    let (_release, released) = mpsc::channel();
    let (exit, exited) = mpsc::channel();
    std::thread::spawn(move || {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_time().build().expect("a runtime");
        let report = runtime.block_on(async {
            let stuck = Child::actor("stuck", |_| async { Ok(Resolver) });
            let tree = Supervisor::one_for_one("app")
                .report_hung_after(Duration::from_millis(1))
                .abandon_hung_on_shutdown()
                .child(stuck.shutdown(within(0)));
            let tree = start(tree).await;
            let (begun, has_begun) = tokio::sync::oneshot::channel();
            let stuck = tree.actor::<<Resolver as Actor>::Msg>("stuck");
            let stuck = stuck.expect("it is there");
            stuck.tell(Some((begun, released))).await.expect("it runs");
            has_begun.await.expect("the work starts");
            tree.shutdown().await
        });
        drop(runtime);
        exit.send(report.stalled.len())
    });
    assert_eq!(exited.recv_timeout(30 * SECOND), Ok(1));
}

#[tokio::test(start_paused = true)]
async fn job_that_a_group_restart_has_waited_for_is_not_repeated() {
    let log = Log::default();
    let group = Supervisor::one_for_all("group").child(puppet("a", &Log::default()));
    let slow = puppet("slow", &Log::default()).shutdown(within(60));
    let tree = start(Supervisor::one_for_one("app").child(group).child(slow)).await;
    let noted = log.clone();
    let job = tree.supervisor("group").unwrap().spawn("job", move || {
        noted.note("run");
        sleep(3 * SECOND)
    });
    job.shutdown(within(60));
    let busy = Order::Busy(10 * SECOND);
    actor(&tree, "slow").tell(busy).await.unwrap();
    settle().await;

    // The group fails before its turn in the shutdown, so its futures have their time.
    let fail = async {
        sleep(SECOND).await;
        actor(&tree, "group/a").tell(Order::Fail).await.unwrap();
    };
    tokio::join!(tree.shutdown(), fail);
    assert_eq!(log.take(), "run");
}

#[tokio::test(start_paused = true)]
async fn abort_drops_a_future_for_which_the_shutdown_waits() {
    let tree = start(Supervisor::one_for_one("app")).await;
    let job = tree.spawn("job", pending::<()>).shutdown(within(60));
    let abort = async {
        sleep(SECOND).await;
        job.abort();
    };
    let (report, ()) = tokio::join!(tree.shutdown(), abort);
    assert_eq!((report.took, dropped(&report)), (SECOND, vec!["/app/job"]));
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn abort_does_not_wait_for_a_busy_supervisor() {
    let tree = start(Supervisor::one_for_one("app")).await;
    let plain = tree.spawn("plain", poll_forever);
    let with_token = tree.spawn_with_token("token", |token| token.cancelled_owned());
    settle().await;

    let began = Instant::now();
    let abort = async {
        for spawned in [plain, with_token] {
            settle().await;
            spawned.abort();
            assert!(matches!(spawned.await, ExitReason::Shutdown));
        }
        began.elapsed()
    };
    let (started, took) = tokio::join!(tree.start_child(slow_start()), abort);
    started.unwrap();
    assert_eq!(took, Duration::ZERO);
    assert_eq!(tree.which_children().await.unwrap().len(), 1);
}

#[tokio::test(start_paused = true)]
async fn cleanup_can_abort_and_await_an_earlier_future() {
    let tree = start(Supervisor::one_for_one("app")).await;
    let helper = tree.spawn("helper", pending::<()>);
    let mut helper = Some(helper.shutdown(Shutdown::BrutalKill));
    tree.spawn_with_token("main", move |token| {
        let helper = helper.take().expect("it is not restarted");
        async move {
            token.cancelled().await;
            helper.abort();
            helper.await;
        }
    });
    settle().await;
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn kill_during_a_shutdown_reports_the_futures_that_had_time_left() {
    let tree = start(Supervisor::one_for_one("app")).await;
    tree.spawn("loop", pending::<()>)
        .shutdown(Shutdown::BrutalKill);
    tree.spawn("job", pending::<()>).shutdown(within(30));
    let kill = async {
        sleep(SECOND).await;
        tree.kill();
    };
    settle().await;
    let (report, ()) = tokio::join!(tree.shutdown(), kill);
    assert_eq!(report.unfinished, ["/app/job".into()]);
}
