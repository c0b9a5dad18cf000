//! Tasks and plain futures as children.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use crate::common::{Log, puppet, settle, system};
use tokio::sync::Notify;
use treewarden_runtime::{ExitReason, Failure};
use treewarden_supervisor::{Child, Report, Restart, Shutdown, Supervisor, TaskContext, Tree};

const SECOND: Duration = Duration::from_secs(1);

async fn start(child: Child) -> Tree {
    Supervisor::one_for_one("app")
        .child(child)
        .start(&system())
        .await
        .expect("the tree starts")
}

/// Runs a temporary task, and returns its exit reason.
async fn exit_of<F, Fut>(task: F) -> ExitReason
where
    F: FnMut(TaskContext) -> Fut + Send + 'static,
    Fut: Future<Output = Result<(), Failure>> + Send + 'static,
{
    let tree = Supervisor::one_for_one("app")
        .start(&system())
        .await
        .expect("the tree starts");
    let mut events = tree.events();
    tree.start_child(Child::task("t", task).restart(Restart::Temporary))
        .await
        .expect("the task starts");
    match crate::common::next(&mut events, |report| {
        matches!(report, Report::Exited { .. })
    })
    .await
    .report
    {
        Report::Exited { reason, .. } => reason,
        other => panic!("{other:?}"),
    }
}

#[tokio::test(start_paused = true)]
async fn task_result_determines_the_exit_reason() {
    let reason = exit_of(|cx| async move {
        cx.ready();
        Ok(())
    });
    assert!(matches!(reason.await, ExitReason::Normal));
    let reason = exit_of(|cx| async move {
        cx.ready();
        Err(Failure::msg("broken"))
    });
    assert_eq!(reason.await.to_string(), "failed: broken");
    let reason = exit_of(|cx| async move {
        cx.ready();
        panic!("oh no")
    });
    assert_eq!(reason.await.to_string(), "panicked: oh no");
}

#[tokio::test(start_paused = true)]
async fn later_siblings_start_when_the_task_is_ready() {
    let log = Log::default();
    let gate = Arc::new(Notify::new());
    let task = {
        let log = log.clone();
        let gate = gate.clone();
        Child::task("t", move |cx| {
            let log = log.clone();
            let gate = gate.clone();
            async move {
                gate.notified().await;
                log.note("+t");
                cx.ready();
                cx.cancelled().await;
                log.note("-t");
                Ok::<_, Failure>(())
            }
        })
    };
    let supervisor = Supervisor::one_for_one("app")
        .child(task)
        .child(puppet("b", &log));
    let starting = tokio::spawn(async move { supervisor.start(&system()).await });
    settle().await;
    assert_eq!(log.take(), "");
    gate.notify_one();
    let tree = starting.await.expect("no panic").expect("the tree starts");
    assert_eq!(log.take(), "+t +b");
    assert!(tree.shutdown().await.is_clean());
    assert_eq!(log.take(), "-b -t");
}

#[tokio::test(start_paused = true)]
async fn a_task_that_drops_its_context_is_ready() {
    let tree = start(Child::task("t", |_cx| {
        std::future::pending::<Result<(), Failure>>()
    }))
    .await;
    assert_eq!(tree.count_children().await.expect("it runs").active, 1);
}

#[tokio::test(start_paused = true)]
async fn a_task_that_returns_before_it_is_ready_has_started_unless_it_failed() {
    let tree = Supervisor::one_for_one("app")
        .start(&system())
        .await
        .expect("the tree starts");
    let ok = Child::task("ok", |_cx| async { Ok::<_, Failure>(()) }).restart(Restart::Transient);
    tree.start_child(ok).await.expect("it was up for a moment");
    for failing in [
        Child::task("failed", |cx| async move {
            Err::<(), _>(Failure::msg("no"))?;
            cx.ready();
            Ok::<_, Failure>(())
        }),
        Child::task("panicked", |_cx| async {
            panic!("no") as Result<(), Failure>
        }),
        Child::task(
            "no future",
            |_cx| -> std::future::Ready<Result<(), Failure>> { panic!("no") },
        ),
    ] {
        let id = failing.id().clone();
        assert!(tree.start_child(failing).await.is_err(), "{id}");
    }
    assert_eq!(tree.count_children().await.expect("it runs").specs, 1);
}

#[tokio::test(start_paused = true)]
async fn task_ignoring_stop_is_killed_at_its_deadline() {
    let task = Child::task("t", |cx| async move {
        cx.ready();
        std::future::pending::<()>().await;
        drop(cx);
        Ok::<_, Failure>(())
    });
    let tree = start(task.shutdown(Shutdown::Timeout(3 * SECOND))).await;
    let report = tree.shutdown().await;
    assert_eq!((report.took, report.stalled.len()), (3 * SECOND, 1));
}

#[tokio::test(start_paused = true)]
async fn plain_future_restarts_on_completion_and_is_dropped_on_stop() {
    let runs = Arc::new(AtomicU32::new(0));
    let drops = Arc::new(AtomicU32::new(0));
    struct Guard(Arc<AtomicU32>);
    impl Drop for Guard {
        fn drop(&mut self) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }
    let runs_in = runs.clone();
    let drops_in = drops.clone();
    let tree = start(Child::future("f", move || {
        let run = runs_in.fetch_add(1, Ordering::Relaxed);
        let guard = Guard(drops_in.clone());
        async move {
            let _guard = guard;
            if run > 0 {
                std::future::pending::<()>().await;
            }
        }
    }))
    .await;
    settle().await;
    assert_eq!(
        (runs.load(Ordering::Relaxed), drops.load(Ordering::Relaxed)),
        (2, 1)
    );
    assert!(tree.shutdown().await.is_clean());
    assert_eq!(drops.load(Ordering::Relaxed), 2);
}

#[tokio::test(start_paused = true)]
async fn restarted_task_sees_the_previous_exit_reason() {
    let log = Log::default();
    let noted = log.clone();
    let tree = start(Child::task("t", move |cx| {
        let log = noted.clone();
        async move {
            cx.ready();
            log.note(format!(
                "{}:{}",
                cx.incarnation(),
                cx.last_exit().map_or("none", ExitReason::kind)
            ));
            if cx.incarnation() == 1 {
                return Err(Failure::msg("no"));
            }
            cx.cancelled().await;
            Ok(())
        }
    }))
    .await;
    settle().await;
    assert_eq!(log.take(), "1:none 2:failed");
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn a_panic_while_a_future_is_dropped_is_caught() {
    struct Bomb;
    impl Drop for Bomb {
        fn drop(&mut self) {
            if !std::thread::panicking() {
                panic!("in drop");
            }
        }
    }
    let tree = start(Child::future("f", || async {
        let _bomb = Bomb;
        std::future::pending::<()>().await;
    }))
    .await;
    let report = tree.shutdown().await;
    let [(path, reason)] = &report.ended_badly[..] else {
        panic!("{report}")
    };
    assert_eq!(
        (&**path, reason.to_string().as_str()),
        ("/app/f", "panicked: in drop")
    );
}

#[tokio::test(start_paused = true)]
async fn context_of_an_earlier_incarnation_is_cancelled() {
    let (contexts, mut received) = tokio::sync::mpsc::unbounded_channel();
    let task = Child::task("task", move |cx| {
        let sent = contexts.send(cx.clone());
        async move {
            cx.ready();
            if cx.incarnation() > 1 {
                cx.cancelled().await;
            }
            sent
        }
    });
    let app = Supervisor::one_for_one("app").child(task);
    let _tree = app.start(&system()).await.unwrap();
    let first = received.recv().await.unwrap();
    let second = received.recv().await.unwrap();
    assert!(first.is_cancelled());
    assert!(!second.is_cancelled());
}

#[tokio::test]
async fn killed_task_that_returns_counts_as_killed() {
    let polls = Child::task("polls", |cx| async move {
        cx.ready();
        while !cx.is_cancelled() {
            std::thread::yield_now();
        }
        Ok::<(), Failure>(())
    });
    let polls = polls.dispatcher(treewarden_runtime::Dispatcher::OwnThread);
    let app = Supervisor::one_for_one("app").child(polls.restart(Restart::Temporary));
    let tree = app.start(&system()).await.unwrap();
    let mut events = tree.events();
    assert!(tree.system().kill_at("/app/polls"));
    let exited = events.recv().await.unwrap();
    assert_eq!(exited.to_string(), "/app/polls exited: killed");
}
