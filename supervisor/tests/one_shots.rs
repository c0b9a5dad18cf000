//! `Tree::spawn_once`: futures that are supervised, but never restarted.

use std::future::pending;
use std::sync::mpsc;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use tracing::Level;
use treewarden_runtime::{Dispatcher, ExitReason, Failure, System};
use treewarden_supervisor::{Child, Shutdown, Supervisor, Tree};
use treewarden_testkit::LogCapture;

use crate::common::{Log, Order, actor, puppet, settle, system};

const SECOND: Duration = Duration::from_secs(1);

async fn start(supervisor: Supervisor) -> Tree {
    supervisor.start(&system()).await.expect("it starts")
}

async fn active(tree: &Tree) -> usize {
    tree.count_children().await.expect("it runs").active
}

#[tokio::test(start_paused = true)]
async fn futures_are_inspected_and_counted_and_log_nothing() {
    let tree = start(Supervisor::dynamic("app")).await;
    let log = LogCapture::start(Level::TRACE);
    let spawn = |_| tree.spawn_once("connection", sleep(SECOND));
    let handles: Vec<_> = (0..600).map(spawn).collect();
    assert_eq!(active(&tree).await, 600);
    let snapshot = tree.inspect();
    assert_eq!(snapshot.children.len(), 600);
    assert_eq!(&*snapshot.children[599].path, "/app/connection#600");
    let read: usize = tree.read().map(|slice| slice.nodes.len()).sum();
    assert_eq!(read, 600);
    for handle in handles {
        assert!(matches!(handle.await, ExitReason::Normal));
    }
    assert_eq!(active(&tree).await, 0);
    assert!(log.take().is_empty());
}

#[tokio::test(start_paused = true)]
async fn failures_are_logged_and_counted_and_restart_nothing() {
    struct Bomb;

    impl Drop for Bomb {
        fn drop(&mut self) {
            panic!("in a drop");
        }
    }

    let starts = Log::default();
    let tree = start(Supervisor::one_for_all("app").child(puppet("a", &starts))).await;
    let log = LogCapture::start(Level::INFO);
    let line = line!() + 1;
    let failed = tree.spawn_once("job", async { Err::<(), _>("reset") });
    assert_eq!(failed.await.to_string(), "failed: reset");
    let panicked = tree.spawn_once("job", async { panic!("a bug") });
    assert_eq!(panicked.await.kind(), "panicked");
    let bomb = Bomb;
    let aborted = tree.spawn_once("job", async move {
        let _held = bomb;
        pending::<()>().await;
    });
    aborted.abort();
    assert_eq!(aborted.await.kind(), "panicked");

    let lines = log.take();
    assert_eq!(lines.len(), 3, "{lines:?}");
    let first = format!("/app/job#1 exited: failed: reset (at {}:{line}:", file!());
    assert!(lines[0].message.starts_with(&first), "{lines:?}");
    let exits = tree.read().totals().exits;
    assert_eq!((exits.failed, exits.panicked), (1, 2));
    assert_eq!(starts.take(), "+a");
    assert!(tree.shutdown().await.is_clean());
}

#[tokio::test(start_paused = true)]
async fn shutdown_gives_each_future_its_own_time() {
    for supervisor in [Supervisor::dynamic("app"), Supervisor::one_for_one("app")] {
        let tree = start(supervisor).await;
        tree.spawn_once("default", pending::<()>());
        tree.spawn_once("idle", pending::<()>())
            .shutdown(Shutdown::BrutalKill);
        tree.spawn_once("short", pending::<()>())
            .shutdown(Shutdown::Timeout(SECOND));
        tree.spawn_once("long", sleep(80 * SECOND))
            .shutdown(Shutdown::Infinity);
        sleep(60 * SECOND).await;
        let report = tree.shutdown().await;
        assert!(!report.is_clean());
        assert_eq!(
            report.to_string(),
            "ended (shutdown) after 20s\n\
             /app/short#3 did not stop within 1s; killed\n\
             /app/default#1 did not stop within 5s; killed\n\
             /app/idle#2 was dropped"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn listed_children_serve_until_the_futures_are_drained() {
    let log = Log::default();
    let tree = start(Supervisor::one_for_one("app").child(puppet("db", &log))).await;
    let db = actor(&tree, "db");
    tree.spawn_once("connection", async move {
        sleep(SECOND).await;
        db.tell(Order::Note("saved")).await?;
        Ok::<_, Failure>(db.ask(Order::Count).await?)
    });
    assert!(tree.shutdown().await.is_clean());
    assert_eq!(log.take(), "+db saved -db");
}

#[tokio::test(start_paused = true)]
async fn future_that_a_stopping_listener_spawns_is_drained() {
    for supervisor in [Supervisor::dynamic("app"), Supervisor::one_for_one("app")] {
        let tree = start(supervisor).await;
        let parent = tree.clone();
        let listener = Child::task("listener", move |cx| {
            let parent = parent.clone();
            async move {
                cx.ready();
                cx.cancelled().await;
                sleep(4 * SECOND).await;
                parent.clone().spawn_once("connection", async move {
                    sleep(4 * SECOND).await;
                    // A call fails instead of waiting for the end of the drain.
                    assert!(parent.count_children().await.is_err());
                });
                Ok::<(), Failure>(())
            }
        });
        tree.start_child(listener).await.expect("it starts");
        let report = tree.shutdown().await;
        assert_eq!(report.to_string(), "ended (shutdown) after 8s");
    }
}

#[tokio::test(start_paused = true)]
async fn steady_spawns_do_not_prolong_a_shutdown_forever() {
    let tree = start(Supervisor::one_for_one("app")).await;
    let parent = tree.clone();
    tokio::spawn(async move {
        loop {
            parent.spawn_once("connection", sleep(2 * SECOND));
            sleep(SECOND).await;
        }
    });
    settle().await;
    let report = tree.shutdown().await;
    assert!(report.is_clean() && report.took <= 15 * SECOND, "{report}");
}

#[tokio::test(start_paused = true)]
async fn kill_ends_a_drain_at_once() {
    for supervisor in [Supervisor::dynamic("app"), Supervisor::one_for_one("app")] {
        let tree = start(supervisor).await;
        let connection = tree.spawn_once("connection", pending::<()>());
        let connection = connection.shutdown(Shutdown::Infinity);
        let began = Instant::now();
        let kill = async {
            sleep(SECOND).await;
            tree.kill();
        };
        let (report, ()) = tokio::join!(tree.shutdown(), kill);
        assert_eq!(began.elapsed(), SECOND);
        assert_eq!(report.dropped.len(), 1);
        assert!(matches!(connection.await, ExitReason::Killed));
    }
}

#[tokio::test(start_paused = true)]
async fn full_or_ended_supervisor_rejects_a_future() {
    let tree = start(Supervisor::dynamic("app").children_max(1)).await;
    let first = tree.spawn_once("job", sleep(SECOND));
    let refused = tree.spawn_once("job", async {});
    assert_eq!(refused.await.to_string(), "failed: it was not started");
    first.await;
    assert_eq!(tree.spawn_once("job", async {}).await.kind(), "normal");
    tree.shutdown().await;
    let late = tree.spawn_once("job", async {});
    assert_eq!(late.await.to_string(), "failed: it was not started");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn future_that_blocks_its_thread_can_be_abandoned() {
    let supervisor = Supervisor::dynamic("app")
        .report_hung_after(Duration::from_millis(1))
        .abandon_hung_on_shutdown();
    let tree = start(supervisor).await;
    let (_release, released) = mpsc::channel::<()>();
    let (begun, has_begun) = tokio::sync::oneshot::channel();
    let stuck = async move {
        let _ = begun.send(());
        tokio::task::block_in_place(|| released.recv())
    };
    tree.spawn_once("stuck", stuck)
        .shutdown(Shutdown::Timeout(Duration::ZERO));
    has_begun.await.expect("it starts");
    let report = tree.shutdown().await;
    assert!(report.stalled[0].reason.is_none(), "{report}");
}

#[test]
fn future_ends_with_its_runtime() {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_time().build().expect("a runtime");
    let tree = runtime.block_on(start(Supervisor::dynamic("app")));
    let connection = tree.spawn_once("connection", pending::<()>());
    drop(runtime);
    assert!(connection.is_finished());
}

#[tokio::test(start_paused = true)]
async fn future_times_out_on_a_dispatcher_with_another_clock() {
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    let runtime = runtime.worker_threads(1).enable_time().build().unwrap();
    let system = System::builder("test").dispatcher("real", runtime.handle().clone());
    let sub =
        Child::from(Supervisor::dynamic("sub")).dispatcher(Dispatcher::Dispatcher("real".into()));
    let tree = Supervisor::one_for_one("app").child(sub);
    let tree = tree.start(&system.build()).await.unwrap();

    let sub = tree.supervisor("sub").unwrap();
    sub.spawn_once("stuck", pending::<()>())
        .shutdown(Shutdown::Timeout(SECOND / 10));
    assert_eq!(tree.shutdown().await.stalled.len(), 1);
    runtime.shutdown_background();
}

#[tokio::test(start_paused = true)]
async fn kill_during_the_drain_is_the_exit_reason() {
    for app in [Supervisor::one_for_one("app"), Supervisor::dynamic("app")] {
        let tree = app.start(&system()).await.unwrap();
        tree.spawn_once("job", tokio::time::sleep(Duration::from_secs(3)));
        let kill = async {
            tokio::time::sleep(Duration::from_secs(1)).await;
            tree.kill();
        };
        let (report, ()) = tokio::join!(tree.shutdown(), kill);
        assert_eq!(report.reason.kind(), "killed");
    }
}
