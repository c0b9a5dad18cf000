//! The queues and reports of a subtree while it stops or restarts.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;
use treewarden_runtime::{EventSink, Failure, SystemEvent};
use treewarden_supervisor::{AutoShutdown, Child, Recycle, Restart, Shutdown, Supervisor, Tree};

use crate::common::{Log, Order, actor, puppet, settle, slow_to_stop, system};

const SECOND: Duration = Duration::from_secs(1);

async fn start(child: impl Into<Child>) -> Tree {
    let app = Supervisor::one_for_one("app").intensity(100, SECOND);
    app.child(child).start(&system()).await.expect("it starts")
}

/// Returns a supervisor that gives up when its child `trigger` fails.
fn fragile() -> Supervisor {
    let sub = Supervisor::one_for_one("sub").intensity(0, SECOND);
    sub.child(puppet("trigger", &Log::default()))
}

async fn trigger(tree: &Tree) {
    let told = actor(tree, "sub/trigger").tell(Order::Fail).await;
    told.expect("it runs");
    sleep(SECOND).await;
}

#[tokio::test(start_paused = true)]
async fn drained_actor_accepts_messages_while_its_subtree_restarts() {
    let log = Log::default();
    let slow = slow_to_stop("slow", 2 * SECOND);
    let tree = start(fragile().children([slow, puppet("a", &log).drain(true)])).await;
    trigger(&tree).await;
    assert_eq!(log.take(), "+a -a");
    assert_eq!(actor(&tree, "sub/a").ask(Order::Count).await, Ok(1));
}

#[tokio::test(start_paused = true)]
async fn shutdown_reports_the_queue_of_a_subtree_that_stops_for_a_restart() {
    for path in ["sub/a", "sub/inner/a"] {
        let a = puppet("a", &Log::default()).drain(true);
        let inner = Supervisor::one_for_one("inner").child(a.clone());
        let slow = slow_to_stop("slow", 2 * SECOND);
        let tree = start(fragile().children([slow, a, inner.into()])).await;
        trigger(&tree).await;
        actor(&tree, path).tell(Order::Note("x")).await.unwrap();

        let report = tree.shutdown().await;
        assert_eq!(report.unfinished, [format!("/app/{path}").into()]);
    }
}

#[tokio::test(start_paused = true)]
async fn shutdown_reports_the_children_that_a_restart_has_not_reached() {
    let slow = Child::task("slow", |cx| async move {
        if cx.incarnation() == 1 {
            cx.ready();
        }
        cx.cancelled().await;
        Ok::<(), Failure>(())
    });
    let a = puppet("a", &Log::default()).drain(true);
    let tree = start(fragile().children([slow, a, slow_to_stop("task", Duration::ZERO)])).await;
    trigger(&tree).await;
    actor(&tree, "sub/a").tell(Order::Note("x")).await.unwrap();

    let report = tree.shutdown().await;
    let expected = ["/app/sub/a".into(), "/app/sub/task".into()];
    assert_eq!(report.unfinished, expected);
}

#[tokio::test(start_paused = true)]
async fn recycling_of_a_subtree_drops_its_futures_without_a_token() {
    let log = Log::default();
    let endless = Child::spawned("loop", pending::<()>).shutdown(Shutdown::Infinity);
    let inner = Supervisor::one_for_one("inner").child(endless.clone());
    let sub = Supervisor::one_for_one("sub").children([puppet("a", &log), endless, inner.into()]);
    let _tree = start(Child::from(sub).recycle(Recycle::new().age(60 * SECOND))).await;
    sleep(61 * SECOND).await;
    assert_eq!(log.take(), "+a -a +a");
}

#[tokio::test(start_paused = true)]
async fn rejected_duplicate_leaves_the_report_of_a_subtree_intact() {
    let sub = Supervisor::one_for_one("sub").child(slow_to_stop("slow", 60 * SECOND));
    let tree = start(sub.clone()).await;
    let running = tree.supervisor("sub").unwrap();
    let duplicate = async {
        sleep(SECOND).await;
        tree.start_child(sub).await.unwrap_err();
    };
    let (report, ()) = tokio::join!(running.shutdown(), duplicate);
    assert_eq!(report.stalled.len(), 1, "{report}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn parent_knows_of_an_exit_before_the_caller_of_shutdown() {
    let sub = Child::from(Supervisor::one_for_one("sub")).restart(Restart::Transient);
    let tree = start(sub).await;
    let sub = tree.supervisor("sub").unwrap();
    for _ in 0..1000 {
        sub.shutdown().await;
        tree.restart_child("sub").await.unwrap();
    }
}

/// Records the events of a root, each after a delay in which a caller could overtake it.
struct SlowSink(Log);

impl EventSink for SlowSink {
    fn record(&self, event: SystemEvent) {
        if event.kind.starts_with("tree.") {
            std::thread::sleep(Duration::from_millis(20));
            self.0.note("event");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn events_of_a_root_precede_the_return_of_start_and_shutdown() {
    let log = Log::default();
    let system = system();
    system.event_sink_or(|| Arc::new(SlowSink(log.clone())));
    let tree = Supervisor::one_for_one("app").start(&system).await.unwrap();
    assert_eq!(log.take(), "event event");
    tree.shutdown().await;
    assert_eq!(log.take(), "event event");
}

#[tokio::test(start_paused = true)]
async fn report_summarizes_the_subtrees_that_gave_up() {
    let app = Supervisor::one_for_one("app").child(Supervisor::dynamic("sessions"));
    let app = app.child(slow_to_stop("slow", 2 * SECOND));
    let tree = app.start(&system()).await.unwrap();
    let sessions = tree.supervisor("sessions").unwrap();
    let mut triggers = Vec::new();
    for _ in 0..20 {
        let session = Child::from(fragile()).restart(Restart::Temporary);
        let session = sessions.start_child(session).await.unwrap();
        triggers.push(actor(&tree, &format!("{}/trigger", session.path())));
    }

    let kill = async {
        settle().await;
        triggers.iter().for_each(|trigger| trigger.kill());
    };
    let (report, ()) = tokio::join!(tree.shutdown(), kill);
    assert_eq!(report.gave_up.len(), 20);
    assert_eq!(report.to_string().lines().count(), 5, "{report}");
}

#[tokio::test(start_paused = true)]
async fn report_names_the_child_whose_subtree_has_ended_the_tree() {
    let significant = Child::from(fragile())
        .restart(Restart::Temporary)
        .significant(true);
    let cases = [
        (significant, vec!["/app/sub/trigger"]),
        (fragile().into(), vec!["/app/sub/trigger", "/app/sub"]),
    ];
    for (subtree, expected) in cases {
        let app = Supervisor::one_for_one("app").intensity(0, SECOND);
        let app = app
            .auto_shutdown(AutoShutdown::AnySignificant)
            .child(subtree);
        let tree = app.start(&system()).await.unwrap();
        actor(&tree, "sub/trigger").kill();
        sleep(SECOND).await;

        let report = tree.shutdown().await;
        let paths: Vec<_> = report.gave_up.iter().map(|(path, _)| &**path).collect();
        assert_eq!(paths, expected);
    }
}
