//! Embedding a tree in an existing application: joined tasks, cancellation tokens, and shutdown
//! plans.

use std::sync::Arc;
use std::time::Duration;

use crate::common::{Log, Order, actor, puppet, settle, system};
use treewarden_runtime::ExitReason;
use treewarden_supervisor::{Child, Report, Restart, Shutdown, ShutdownPlan, Supervisor};

/// Logs a message when it is dropped.
struct Guard(Log, &'static str);

impl Drop for Guard {
    fn drop(&mut self) {
        self.0.note(self.1);
    }
}

#[tokio::test(start_paused = true)]
async fn join_handle_result_determines_the_exit_reason() {
    type Spawned = tokio::task::JoinHandle<Result<(), std::io::Error>>;
    type Row = (fn() -> Spawned, &'static str);
    let table: [Row; 4] = [
        (|| tokio::spawn(async { Ok(()) }), "Normal"),
        (
            || tokio::spawn(async { Err(std::io::Error::other("no luck")) }),
            "no luck",
        ),
        (|| tokio::spawn(async { panic!("ouch") }), "ouch"),
        (
            || {
                let task = tokio::spawn(std::future::pending());
                task.abort();
                task
            },
            "Killed",
        ),
    ];
    for (spawn, expected) in table {
        let tree = Supervisor::one_for_one("app")
            .start(&system())
            .await
            .expect("it starts");
        let mut events = tree.events();
        let child = Child::join_handle("task", spawn).restart(Restart::Temporary);
        tree.start_child(child).await.expect("it starts");
        let is_exit = |report: &Report<ExitReason>| matches!(report, Report::Exited { .. });
        let event = crate::common::next(&mut events, is_exit).await;
        let Report::Exited { reason, .. } = event.report else {
            panic!("an exit");
        };
        assert!(
            format!("{reason:?} {reason}").contains(expected),
            "{reason:?}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_joined_task_is_aborted_and_has_ended_before_its_successor_starts() {
    let log = Log::default();
    let its_log = log.clone();
    let tree = Supervisor::one_for_all("app")
        .child(puppet("a", &log))
        .child(Child::join_handle("task", move || {
            its_log.note("+task");
            let guard = Guard(its_log.clone(), "-task");
            tokio::spawn(async move {
                let _guard = guard;
                std::future::pending::<Result<(), std::io::Error>>().await
            })
        }))
        .start(&system())
        .await
        .expect("it starts");
    settle().await;
    actor(&tree, "a").tell(Order::Fail).await.expect("a runs");
    settle().await;
    assert_eq!(log.take(), "+a +task -a -task +a +task");
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
    assert_eq!(log.take(), "-task -a");
}

#[tokio::test(start_paused = true)]
async fn plan_runs_its_phases_and_reports_unfinished_steps() {
    let log = Log::default();
    let note = |what: &'static str, after_s: u64| {
        let log = log.clone();
        async move {
            tokio::time::sleep(Duration::from_secs(after_s)).await;
            log.note(what);
        }
    };
    let tree = Supervisor::one_for_one("app")
        .child(puppet("database", &log))
        .child(Supervisor::one_for_one("front").child(puppet("http", &log)))
        .start(&system())
        .await
        .expect("it starts");
    log.take();
    let report = ShutdownPlan::new()
        .phase("stop taking work", Duration::from_secs(5))
        .child("front/http")
        .action("tell the balancer", note("balancer", 1))
        .phase("drain", Duration::from_secs(10))
        .action("the queue", note("queue", 3))
        .action("a stuck client", note("never", 1000))
        .phase("close resources", Duration::from_secs(5))
        .action("files", note("files", 0))
        .child("no such child")
        .run(&tree)
        .await;
    assert_eq!(log.take(), "-http balancer queue files -database");
    let phases: Vec<_> = report
        .phases
        .iter()
        .map(|phase| {
            (
                &*phase.name,
                phase.took.as_secs(),
                phase.unfinished.join(" "),
            )
        })
        .collect();
    let expected = [
        ("stop taking work", 1, String::new()),
        ("drain", 10, "a stuck client".to_owned()),
        ("close resources", 0, String::new()),
    ];
    assert_eq!(phases, expected);
    assert_eq!(*report.phases[2].not_found, [Arc::from("no such child")]);
    assert!(!report.is_clean() && report.tree.is_clean());
    assert!(
        report
            .to_string()
            .contains("drain: 10s; not done: a stuck client")
    );
}

#[tokio::test(start_paused = true)]
async fn a_child_that_does_not_stop_in_its_phase_is_waited_for_at_the_end() {
    let log = Log::default();
    let slow = puppet("slow", &log).shutdown(Shutdown::Timeout(Duration::from_secs(30)));
    let tree = Supervisor::one_for_one("app")
        .child(slow)
        .start(&system())
        .await
        .expect("it starts");
    let busy = Order::Busy(Duration::from_secs(20));
    actor(&tree, "slow").tell(busy).await.expect("it runs");
    settle().await;
    let report = ShutdownPlan::new()
        .phase("stop", Duration::from_secs(5))
        .child("slow")
        .run(&tree)
        .await;
    assert_eq!(*report.phases[0].unfinished, [Arc::from("slow")]);
    assert_eq!(report.tree.took.as_secs(), 15, "the order was given before");
    assert_eq!(log.take(), "+slow -slow");
}

#[cfg(feature = "cancellation")]
#[tokio::test(start_paused = true)]
async fn token_shuts_down_the_tree_and_cancels_task_tokens() {
    use tokio_util::sync::CancellationToken;

    let seen = Arc::new(std::sync::Mutex::new(Vec::new()));
    let tokens = seen.clone();
    let tree = Supervisor::one_for_one("app")
        .child(Child::task("http", move |cx| {
            let token = cx.cancellation_token();
            tokens.lock().expect("no test panics").push(token.clone());
            cx.ready();
            async move {
                token.cancelled().await;
                Ok::<(), std::io::Error>(())
            }
        }))
        .start(&system())
        .await
        .expect("it starts");
    let app = CancellationToken::new();
    let ended = tokio::spawn({
        let tree = tree.clone();
        let app = app.clone();
        async move { tree.shutdown_when(&app).await }
    });
    settle().await;
    let token = seen.lock().expect("no test panics")[0].clone();
    assert!(!token.is_cancelled() && !ended.is_finished());
    app.cancel();
    let report = ended.await.expect("no panic").expect("it was the token");
    assert!(report.is_clean(), "{report}");
    assert!(token.is_cancelled());
    assert!(
        tree.shutdown_when(&CancellationToken::new())
            .await
            .is_none()
    );
}

#[cfg(feature = "cancellation")]
#[tokio::test(start_paused = true)]
async fn per_connection_tokens_leak_no_tasks() {
    let server = Child::task("server", |cx| async move {
        for _connection in 0..100 {
            let token = cx.cancellation_token();
            token.cancel();
            assert!(!cx.cancellation_token().is_cancelled());
        }
        cx.ready();
        cx.cancelled().await;
        Ok::<(), std::io::Error>(())
    });
    let tree = Supervisor::one_for_one("app").child(server);
    let _tree = tree.start(&system()).await.expect("it starts");
    settle().await;
    let tasks = tokio::runtime::Handle::current()
        .metrics()
        .num_alive_tasks();
    assert!(tasks < 10, "{tasks}");
}

#[tokio::test(start_paused = true)]
async fn panicking_action_is_unfinished_and_the_plan_continues() {
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .start(&system())
        .await
        .expect("the tree starts");
    let beside = log.clone();
    let after = log.clone();
    let report = ShutdownPlan::new()
        .phase("drain", Duration::from_secs(10))
        .action("bad", async { panic!("it was never tried") })
        .action("beside", async move { beside.note("beside") })
        .phase("close", Duration::from_secs(10))
        .action("after", async move { after.note("after") })
        .run(&tree)
        .await;
    assert_eq!(log.take(), "beside after");
    assert_eq!(*report.phases[0].unfinished, [Arc::from("bad")]);
    assert_eq!(report.phases[0].took, Duration::ZERO);
    assert!(!report.is_clean() && report.tree.is_clean());
}

#[test]
fn a_tree_is_refused_on_a_runtime_without_timers() {
    let log = Log::default();
    let tree = Supervisor::one_for_one("app").child(puppet("a", &log));
    let runtime = tokio::runtime::Builder::new_current_thread().build();
    let started = runtime.expect("a runtime").block_on(tree.start(&system()));
    let error = started.unwrap_err().to_string();
    assert!(error.contains("runtime has no timers"), "{error}");
    assert!(error.contains("enable_time"), "{error}");
    assert_eq!(log.take(), "", "no child was started");
}

#[cfg(feature = "cancellation")]
#[tokio::test]
async fn kill_cancels_the_linked_token_before_the_children_have_exited() {
    let token = tokio_util::sync::CancellationToken::new();
    let watched = token.clone();
    let thread = Child::blocking("thread", move |cx| {
        cx.ready();
        tokio::runtime::Handle::current().block_on(watched.cancelled());
        Ok::<(), std::io::Error>(())
    });
    let tree = Supervisor::one_for_one("app").child(thread);
    let tree = tree.start(&system()).await.unwrap();
    tree.cancel_on_stop(token);

    tree.kill();
    let ended = tokio::time::timeout(Duration::from_secs(20), tree.wait()).await;
    assert!(matches!(ended, Ok(ExitReason::Killed)));
}

#[cfg(feature = "cancellation")]
#[tokio::test(start_paused = true)]
async fn token_that_a_failing_tree_cancels_is_not_the_reason_of_its_exit() {
    let log = Log::default();
    let app = Supervisor::one_for_one("app").intensity(0, Duration::from_secs(1));
    let app = app.children([puppet("a", &log), puppet("busy", &log)]);
    let tree = app.start(&system()).await.unwrap();
    let token = tokio_util::sync::CancellationToken::new();
    tree.cancel_on_stop(token.clone());

    let busy = Order::Busy(Duration::from_secs(1));
    actor(&tree, "busy").tell(busy).await.unwrap();
    actor(&tree, "a").tell(Order::Fail).await.unwrap();
    assert!(tree.shutdown_when(&token).await.is_none());
}

#[cfg(feature = "cancellation")]
#[tokio::test(start_paused = true)]
async fn token_of_a_failed_task_is_cancelled_before_its_restart() {
    let tree = Supervisor::dynamic("app").start(&system()).await.unwrap();
    let (sender, mut tokens) = tokio::sync::mpsc::unbounded_channel();
    tree.spawn_with_token("loop", move |token| {
        sender.send(token).unwrap();
        async { Err::<(), _>("broken") }
    });
    let token = tokens.recv().await.unwrap();
    settle().await;
    assert!(token.is_cancelled() && tokens.is_empty());
}

#[tokio::test(start_paused = true)]
async fn plan_lists_unfinished_namesakes_in_its_own_order() {
    let tree = Supervisor::dynamic("app").start(&system()).await.unwrap();
    let plan = ShutdownPlan::new()
        .phase("flush", Duration::from_secs(1))
        .action("a", std::future::pending())
        .action("b", std::future::pending())
        .action("a", async {});
    let report = plan.run(&tree).await;
    assert_eq!(report.phases[0].unfinished, ["a", "b"].map(Arc::from));
}
