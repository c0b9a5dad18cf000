//! Shutdown of trees: order, deadlines, stalled children, and interruptions.

use std::borrow::Cow;
use std::sync::Arc;
use std::time::Duration;

use crate::common::{Log, Order, actor, puppet, settle, system};
use futures_util::FutureExt;
use treewarden_runtime::host::Life;
use treewarden_runtime::{AddressState, Dispatcher, ExitReason, Failure, System};
use treewarden_supervisor::{
    AutoShutdown, Backoff, Child, ChildContext, ChildKind, Report, Restart, Shutdown, StartError,
    Supervisor, Tree,
};

const SECOND: Duration = Duration::from_secs(1);

#[tokio::test(start_paused = true)]
async fn children_stop_in_reverse_start_order_across_subtrees() {
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .child(puppet("a", &log))
        .child(
            Supervisor::one_for_one("sub")
                .child(puppet("b", &log))
                .child(puppet("c", &log)),
        )
        .child(puppet("d", &log))
        .start(&system())
        .await
        .expect("the tree starts");
    let a = actor(&tree, "a");
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
    assert!(matches!(report.reason, ExitReason::Shutdown));
    assert_eq!(log.take(), "+a +b +c +d -d -c -b -a");
    assert_eq!(a.state(), AddressState::Gone);
    assert!(matches!(tree.wait().await, ExitReason::Shutdown));
}

#[tokio::test(start_paused = true)]
async fn report_names_stalled_child_duration_and_handler() {
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .child(
            Supervisor::one_for_one("sub")
                .child(puppet("b", &log).shutdown(Shutdown::Timeout(2 * SECOND))),
        )
        .child(puppet("c", &log))
        .start(&system())
        .await
        .expect("the tree starts");
    actor(&tree, "sub/b")
        .tell(Order::Busy(60 * SECOND))
        .await
        .expect("b runs");
    settle().await;
    let report = tree.shutdown().await;
    assert_eq!(report.took, 2 * SECOND);
    let [stall] = &report.stalled[..] else {
        panic!("{report}")
    };
    assert_eq!(
        (&*stall.path, stall.waited, stall.handling),
        ("/app/sub/b", 2 * SECOND, Some("busy"))
    );
    assert!(matches!(stall.reason, Some(ExitReason::Killed)));
    assert_eq!(
        report.to_string(),
        "ended (shutdown) after 2s\n/app/sub/b did not stop within 2s; it was handling busy; killed"
    );
}

/// A child that reports `Shutdown` when it is killed, as if its graceful stop had just completed.
struct LastMoment {
    place: ChildContext,
    incarnation: u64,
}

impl ChildKind for LastMoment {
    fn kind(&self) -> Cow<'static, str> {
        "last moment".into()
    }

    fn start(&mut self, incarnation: u64) {
        self.incarnation = incarnation;
        self.place.observer().on_life(Life::Started { incarnation });
    }

    fn stop(&mut self) {}

    fn kill(&mut self) {
        self.place.observer().on_life(Life::Exited {
            incarnation: self.incarnation,
            reason: ExitReason::Shutdown,
            suspect: None,
        });
    }
}

#[tokio::test(start_paused = true)]
async fn graceful_stop_at_the_deadline_is_stalled_but_not_abandoned() {
    let child = Child::custom("a", |place| {
        let incarnation = 0;
        Ok(Box::new(LastMoment { place, incarnation }))
    });
    let app = Supervisor::one_for_one("app").child(child.shutdown(Shutdown::Timeout(SECOND)));
    let tree = app.start(&system()).await.expect("the tree starts");
    let report = tree.shutdown().await;
    assert_eq!(
        report.to_string(),
        "ended (shutdown) after 1s\n/app/a did not stop within 1s; shutdown"
    );
}

#[tokio::test(start_paused = true)]
async fn a_brutal_kill_skips_the_cleanup() {
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .child(puppet("a", &log).shutdown(Shutdown::BrutalKill))
        .start(&system())
        .await
        .expect("the tree starts");
    assert!(tree.shutdown().await.is_clean());
    assert_eq!(log.take(), "+a");
}

#[tokio::test(start_paused = true)]
async fn infinity_waits_as_long_as_it_takes() {
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .child(puppet("a", &log).shutdown(Shutdown::Infinity))
        .start(&system())
        .await
        .expect("the tree starts");
    actor(&tree, "a")
        .tell(Order::Busy(3600 * SECOND))
        .await
        .expect("a runs");
    settle().await;
    let report = tree.shutdown().await;
    assert!(report.is_clean());
    assert_eq!((report.took, log.take().as_str()), (3600 * SECOND, "+a -a"));
}

#[tokio::test(start_paused = true)]
async fn draining_handles_queued_messages_before_stopping() {
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .child(puppet("a", &log).drain(true))
        .start(&system())
        .await
        .expect("the tree starts");
    let a = actor(&tree, "a");
    for order in [
        Order::Busy(SECOND),
        Order::Note("first"),
        Order::Note("second"),
    ] {
        a.tell(order).await.expect("a runs");
    }
    assert!(tree.shutdown().await.is_clean());
    assert_eq!(log.take(), "+a first second -a");
    assert_eq!(tree.system().dead_letters().total(), 0);
}

#[tokio::test(start_paused = true)]
async fn a_failing_start_stops_what_had_started_and_names_the_child() {
    let log = Log::default();
    let failing = Child::task("c", |_cx| async {
        Err::<(), _>(Failure::msg("no database"))
    });
    let error = Supervisor::one_for_one("app")
        .child(puppet("a", &log))
        .child(
            Supervisor::one_for_one("sub")
                .child(puppet("b", &log))
                .child(failing),
        )
        .child(puppet("d", &log))
        .start(&system())
        .await
        .expect_err("a child fails");
    assert_eq!(log.take(), "+a +b -b -a");
    let StartError::Child { path, reason } = &error else {
        panic!("{error}")
    };
    assert_eq!(&**path, "/app/sub");
    assert!(
        reason
            .to_string()
            .contains("/app/sub/c failed to start (failed: no database)"),
        "{reason}"
    );
}

#[tokio::test(start_paused = true)]
async fn invalid_specifications_are_rejected_before_any_start() {
    let log = Log::default();
    let twins = || {
        Supervisor::one_for_one("app")
            .child(puppet("a", &log))
            .child(puppet("a", &log))
    };
    let error = twins()
        .start(&system())
        .await
        .expect_err("two children have one id");
    assert!(
        error.to_string().contains("two children have the id \"a\""),
        "{error}"
    );
    let error = Supervisor::one_for_one("top")
        .child(twins())
        .start(&system())
        .await
        .expect_err("deep down as well");
    assert!(
        error.to_string().contains("two children have the id \"a\""),
        "{error}"
    );
    let significant = puppet("a", &log)
        .restart(Restart::Transient)
        .significant(true);
    let error = Supervisor::one_for_one("app")
        .child(significant)
        .start(&system())
        .await
        .expect_err("never significant");
    assert!(error.to_string().contains("set auto_shutdown"), "{error}");
    assert_eq!(log.take(), "");
}

/// Returns a supervisor whose last child never becomes ready.
fn hanging(log: &Log) -> Supervisor {
    let hang = Child::task("hang", |cx| async move {
        std::future::pending::<()>().await;
        drop(cx);
        Ok::<_, Failure>(())
    });
    Supervisor::one_for_one("app")
        .child(puppet("a", log))
        .child(hang.shutdown(Shutdown::Timeout(SECOND)))
}

#[tokio::test(start_paused = true)]
async fn shutdown_interrupts_a_start() {
    let log = Log::default();
    let system = system();
    let starting = tokio::spawn({
        let supervisor = hanging(&log);
        let system = system.clone();
        async move { supervisor.start(&system).await }
    });
    settle().await;
    system.shutdown().await;
    let error = starting
        .await
        .expect("no panic")
        .expect_err("it was interrupted");
    assert!(matches!(error, StartError::Interrupted { .. }), "{error}");
    assert_eq!(log.take(), "+a -a");
}

#[tokio::test(start_paused = true)]
async fn dropping_the_start_stops_what_had_started() {
    let log = Log::default();
    let system = system();
    let start = hanging(&log);
    assert!(
        tokio::time::timeout(10 * SECOND, start.start(&system))
            .await
            .is_err()
    );
    tokio::time::sleep(2 * SECOND).await;
    assert_eq!(log.take(), "+a -a");
    assert!(system.snapshot().roots.is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_start_deadline_fails_the_start() {
    let hang = Child::task("hang", |cx| async move {
        std::future::pending::<()>().await;
        drop(cx);
        Ok::<_, Failure>(())
    });
    let error = Supervisor::one_for_one("app")
        .child(hang.start_timeout(3 * SECOND))
        .start(&system())
        .await
        .expect_err("it never comes up");
    assert!(
        matches!(
            &error,
            StartError::Child {
                reason: ExitReason::Killed,
                ..
            }
        ),
        "{error}"
    );
}

#[tokio::test(start_paused = true)]
async fn kill_ends_all_descendants_without_cleanup() {
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .child(puppet("a", &log).shutdown(Shutdown::Infinity))
        .child(Supervisor::one_for_one("sub").child(puppet("b", &log)))
        .start(&system())
        .await
        .expect("the tree starts");
    let b = actor(&tree, "sub/b");
    b.tell(Order::Busy(60 * SECOND)).await.expect("b runs");
    settle().await;
    tree.kill();
    assert!(matches!(tree.wait().await, ExitReason::Killed));
    assert_eq!(log.take(), "+a +b");
    settle().await;
    assert!(b.is_gone());
}

#[tokio::test(start_paused = true)]
async fn a_system_shuts_its_trees_down_the_newest_first() {
    let log = Log::default();
    let system = system();
    for id in ["a", "b"] {
        let tree = Supervisor::one_for_one(id)
            .child(puppet(id, &log))
            .start(&system)
            .await
            .expect("the tree starts");
        // Dropping the handle does not stop the tree.
        drop(tree);
    }
    settle().await;
    assert_eq!(log.take(), "+a +b");
    assert_eq!(system.snapshot().roots.len(), 2);
    system.shutdown().await;
    assert_eq!(log.take(), "-b -a");
    assert!(system.snapshot().roots.is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_tree_that_is_started_in_a_closed_system_ends() {
    let system = system();
    system.shutdown().await;
    let reason = match Supervisor::one_for_one("app").start(&system).await {
        Ok(tree) => tree.wait().await,
        Err(StartError::Interrupted { reason, .. }) => reason,
        Err(other) => panic!("{other}"),
    };
    assert!(matches!(reason, ExitReason::Shutdown), "{reason}");
}

#[test]
fn when_the_runtime_is_dropped_the_tree_has_been_killed() {
    let log = Log::default();
    let system = system();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .expect("a runtime");
    let tree = runtime
        .block_on(
            Supervisor::one_for_one("app")
                .child(puppet("a", &log))
                .start(&system),
        )
        .expect("the tree starts");
    let a = actor(&tree, "a");
    drop(runtime);
    let other = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .expect("a runtime");
    assert!(matches!(other.block_on(tree.wait()), ExitReason::Killed));
    assert!(a.is_gone());
    assert!(matches!(
        other.block_on(tree.which_children()),
        Err(treewarden_supervisor::AdminError::ShuttingDown)
    ));
    assert!(system.snapshot().roots.is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_child_that_blocks_its_thread_is_reported_and_left_behind() {
    // A custom kind that ignores all commands simulates a blocked thread.
    struct Deaf(treewarden_supervisor::ChildContext);
    impl treewarden_supervisor::ChildKind for Deaf {
        fn kind(&self) -> std::borrow::Cow<'static, str> {
            "deaf".into()
        }
        fn start(&mut self, incarnation: u64) {
            self.0
                .observer()
                .on_life(treewarden_runtime::host::Life::Started { incarnation });
        }
        fn stop(&mut self) {}
        fn kill(&mut self) {}
    }
    let deaf = Child::custom("deaf", |place| Ok(Box::new(Deaf(place))));
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .report_hung_after(3 * SECOND)
        .abandon_hung_on_shutdown()
        .child(puppet("a", &log))
        .child(deaf.shutdown(Shutdown::Timeout(SECOND)))
        .start(&system())
        .await
        .expect("the tree starts");
    let report = tree.shutdown().await;
    assert_eq!(report.took, 4 * SECOND);
    assert!(
        report
            .to_string()
            .ends_with("it blocks its thread, and was left behind"),
        "{report}"
    );
    assert_eq!(log.take(), "+a -a");
}

#[tokio::test(start_paused = true)]
async fn significant_children_end_the_tree() {
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .auto_shutdown(AutoShutdown::AnySignificant)
        .child(puppet("a", &log))
        .child(
            puppet("b", &log)
                .restart(Restart::Transient)
                .significant(true),
        )
        .start(&system())
        .await
        .expect("the tree starts");
    actor(&tree, "b").tell(Order::Stop).await.expect("b runs");
    assert!(matches!(tree.wait().await, ExitReason::Shutdown));
    assert_eq!(log.take(), "+a +b -b -a");
}

#[tokio::test(start_paused = true)]
async fn auto_shutdown_is_reported_for_a_child_that_is_removed() {
    for (supervisor, restart) in [
        (Supervisor::one_for_one("app"), Restart::Temporary),
        (Supervisor::dynamic("app"), Restart::Transient),
    ] {
        let tree = supervisor
            .auto_shutdown(AutoShutdown::AnySignificant)
            .start(&system())
            .await
            .expect("the tree starts");
        let mut events = tree.events();
        let child = puppet("a", &Log::default())
            .restart(restart)
            .significant(true);
        let child = tree.start_child(child).await.expect("a starts");
        let child = child.actor().expect("a is an actor");
        child.tell(Order::Stop).await.expect("a runs");
        tree.wait().await;

        let mut events = std::iter::from_fn(|| events.try_recv().ok());
        assert!(
            events.any(|event| matches!(event.report, Report::AutoShutdown { .. })),
            "no report for a {restart:?} child"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn custom_kind_that_panics_in_start_fails_its_start() {
    struct Bomb(Arc<str>);
    impl treewarden_supervisor::ChildKind for Bomb {
        fn kind(&self) -> std::borrow::Cow<'static, str> {
            "bomb".into()
        }
        fn start(&mut self, _incarnation: u64) {
            panic!("{} went off", self.0);
        }
        fn stop(&mut self) {}
        fn kill(&mut self) {}
    }
    let error = Supervisor::one_for_one("app")
        .child(Child::custom("bomb", |place| {
            Ok(Box::new(Bomb(place.path().clone())))
        }))
        .start(&system())
        .await
        .expect_err("it panics");
    assert!(
        error.to_string().contains("panicked: /app/bomb went off"),
        "{error}"
    );
}

#[tokio::test(start_paused = true)]
async fn overflowing_deadline_means_no_deadline() {
    let log = Log::default();
    let never = Duration::MAX;
    let patient = puppet("patient", &log)
        .shutdown(Shutdown::Timeout(never))
        .start_timeout(never);
    let slow = puppet("slow", &log).backoff(Backoff::exponential(never, never).jitter(0.0));
    let tree = Supervisor::one_for_one("app")
        .report_hung_after(never)
        .children([patient, slow])
        .start(&system())
        .await
        .expect("the tree starts");
    let busy = Order::Busy(3600 * SECOND);
    actor(&tree, "patient").tell(busy).await.expect("it runs");
    actor(&tree, "slow")
        .tell(Order::Fail)
        .await
        .expect("it runs");
    settle().await;
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
    assert_eq!(report.took, 3600 * SECOND);
}

#[test]
fn a_tree_ends_though_the_dispatcher_of_a_child_is_gone() {
    let runtime = || {
        tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .expect("a runtime")
    };
    let own = runtime();
    let other = runtime();
    let system = System::builder("test")
        .dispatcher("other", other.handle().clone())
        .build();
    let log = Log::default();
    let there = Dispatcher::Dispatcher("other".into());
    let tree = Supervisor::one_for_one("app")
        .child(puppet("here", &log))
        .child(puppet("there", &log).dispatcher(there));
    let tree = own.block_on(tree.start(&system)).expect("the tree starts");
    drop(other);
    let ended = own.block_on(async { tokio::time::timeout(60 * SECOND, tree.wait()).await });
    assert!(matches!(ended, Ok(ExitReason::Escalated(_))), "{ended:?}");
}

#[test]
fn dropping_the_runtime_stops_children_on_other_threads() {
    let runtime = || {
        tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .expect("a runtime")
    };
    let own = runtime();
    let other = runtime();
    let system = System::builder("test")
        .dispatcher("other", other.handle().clone())
        .build();
    let log = Log::default();
    let (ending, ended) = std::sync::mpsc::channel();
    let blocking = Child::blocking("blocking", move |cx| {
        cx.ready();
        let _ = cx.cancelled().recv();
        ending.send(()).map_err(Failure::from)
    });
    let elsewhere = Supervisor::one_for_one("elsewhere")
        .child(puppet("thread", &log).dispatcher(Dispatcher::OwnThread))
        .child(puppet("there", &log).dispatcher(Dispatcher::Dispatcher("other".into())))
        .child(blocking);
    let tree = Supervisor::one_for_one("app").child(elsewhere);
    let tree = own.block_on(tree.start(&system)).expect("the tree starts");
    let actors = ["elsewhere/thread", "elsewhere/there"].map(|path| actor(&tree, path));
    drop(own);
    assert_eq!(ended.recv_timeout(60 * SECOND), Ok(()));
    for actor in actors {
        let closed = async { tokio::time::timeout(60 * SECOND, actor.closed()).await };
        assert!(other.block_on(closed).is_ok(), "{}", actor.path());
    }
    // The tree handle stayed alive, so dropping it was not what stopped the children.
    assert!(matches!(other.block_on(tree.wait()), ExitReason::Killed));
}

#[tokio::test(start_paused = true)]
async fn start_succeeds_if_a_significant_child_is_done_at_once() {
    let job = Child::future("job", || async {}).restart(Restart::Transient);
    let app = Supervisor::one_for_one("app").auto_shutdown(AutoShutdown::AnySignificant);
    let tree = app.child(job.significant(true)).start(&system()).await;
    assert!(tree.unwrap().wait().await.is_orderly());
}

/// Starts a root, and returns its subtree. That has a future which stalls after one second, and one
/// which returns after three.
async fn stalling_subtree() -> Tree {
    let app = Supervisor::one_for_one("app").intensity(10, SECOND);
    let tree = app.child(Supervisor::dynamic("sub")).start(&system()).await;
    let sub = tree.unwrap().supervisor("sub").unwrap();
    sub.spawn_once("stuck", std::future::pending::<()>())
        .shutdown(Shutdown::Timeout(SECOND));
    sub.spawn_once("slow", tokio::time::sleep(3 * SECOND));
    sub
}

#[tokio::test(start_paused = true)]
async fn repeated_shutdown_of_a_subtree_reports_earlier_stalls() {
    let sub = stalling_subtree().await;
    let first = tokio::time::timeout(2 * SECOND, sub.shutdown()).await;
    assert!(first.is_err());
    let report = sub.shutdown().await;
    assert_eq!((report.took, report.stalled.len()), (3 * SECOND, 1));
}

#[tokio::test(start_paused = true)]
async fn each_shutdown_of_a_subtree_reports_its_own_incarnation() {
    let sub = stalling_subtree().await;
    let mut first = std::pin::pin!(sub.shutdown());
    assert!(first.as_mut().now_or_never().is_none());
    tokio::time::sleep(10 * SECOND).await;

    assert!(sub.shutdown().await.is_clean());
    assert_eq!(first.await.stalled.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn run_until_leaves_the_next_incarnation_of_a_subtree_running() {
    let sub = stalling_subtree().await;
    let mut running = std::pin::pin!(sub.run_until(std::future::pending::<()>()));
    assert!(running.as_mut().now_or_never().is_none());
    sub.kill();
    settle().await;

    assert!(running.await.is_err());
    assert!(sub.count_children().await.is_ok());
}

#[tokio::test]
async fn shutdowns_from_another_thread_do_not_erase_the_report() {
    for _ in 0..200 {
        let tree = Supervisor::dynamic("app").start(&system()).await.unwrap();
        tree.spawn_once("idle", std::future::pending::<()>())
            .shutdown(Shutdown::BrutalKill);
        let other = tree.clone();
        let repeating =
            tokio::task::spawn_blocking(move || while other.shutdown().now_or_never().is_none() {});
        repeating.await.unwrap();
        assert_eq!(tree.shutdown().await.dropped.len(), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn system_stops_an_owned_tree_last_if_its_owner_has_not() {
    let log = Log::default();
    let system = system();
    let tree = |id| Supervisor::one_for_one(id).child(puppet(id, &log));
    tree("a").start(&system).await.expect("the tree starts");
    tree("b").launch_owned(&system).expect("the tree is valid");
    settle().await;
    assert_eq!(log.take(), "+a +b");

    system.shutdown().await;
    assert_eq!(log.take(), "-a -b");
    assert!(system.snapshot().roots.is_empty());
}
