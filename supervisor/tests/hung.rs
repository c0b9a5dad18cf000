//! Children that do not exit after a kill, and the shutdowns that abandon them.

use std::borrow::Cow;
use std::sync::mpsc::{Receiver, channel};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{sleep, timeout};
use treewarden_runtime::host::Life;
use treewarden_runtime::{Dispatcher, ExitReason, Failure};
use treewarden_supervisor::{
    Child, ChildContext, ChildKind, Recycle, Report, Restart, Shutdown, Supervisor, Tree,
};

use crate::common::{Log, Order, actor, next, puppet, system};

const SECOND: Duration = Duration::from_secs(1);

/// Ignores all commands, like a blocked thread. Without a context, even its start hangs.
struct Deaf(Option<ChildContext>);

impl ChildKind for Deaf {
    fn kind(&self) -> Cow<'static, str> {
        "deaf".into()
    }

    fn start(&mut self, incarnation: u64) {
        if let Some(context) = &self.0 {
            context.observer().on_life(Life::Started { incarnation });
        }
    }

    fn stop(&mut self) {}

    fn kill(&mut self) {}
}

fn deaf() -> Child {
    Child::custom("deaf", |context| Ok(Box::new(Deaf(Some(context)))))
}

async fn start_abandoning(supervisor: Supervisor) -> Tree {
    let supervisor = supervisor.report_hung_after(SECOND);
    let supervisor = supervisor.abandon_hung_on_shutdown();
    supervisor.start(&system()).await.expect("it starts")
}

async fn assert_shutdown_abandons_deaf(tree: &Tree) {
    let report = timeout(60 * SECOND, tree.shutdown()).await;
    let report = report.expect("the shutdown ends");
    let stalls = report.stalled.iter();
    let stalls: Vec<_> = stalls
        .map(|stall| (&*stall.path, stall.reason.is_none()))
        .collect();
    assert_eq!(stalls, [("/app/deaf", true)]);
}

#[tokio::test(start_paused = true)]
async fn shutdown_abandons_a_child_that_hangs_in_a_group_restart() {
    for shutdown in [Shutdown::Timeout(SECOND), Shutdown::BrutalKill] {
        let app = Supervisor::one_for_all("app").child(puppet("a", &Log::default()));
        let tree = start_abandoning(app.child(deaf().shutdown(shutdown))).await;
        actor(&tree, "a").tell(Order::Fail).await.unwrap();
        sleep(10 * SECOND).await;
        assert_shutdown_abandons_deaf(&tree).await;
    }
}

#[tokio::test(start_paused = true)]
async fn shutdown_abandons_a_child_that_hangs_after_its_start_timeout() {
    let tree = start_abandoning(Supervisor::one_for_one("app")).await;
    let child = Child::custom("deaf", |_| Ok(Box::new(Deaf(None))));
    let child = child.start_timeout(SECOND).shutdown(Shutdown::Infinity);
    assert!(timeout(10 * SECOND, tree.start_child(child)).await.is_err());
    assert_shutdown_abandons_deaf(&tree).await;
}

#[tokio::test(start_paused = true)]
async fn report_names_an_abandoned_child_that_had_no_shutdown_time() {
    let child = deaf().shutdown(Shutdown::BrutalKill);
    let tree = start_abandoning(Supervisor::one_for_one("app").child(child)).await;
    assert_shutdown_abandons_deaf(&tree).await;
}

/// Work whose first run blocks its thread until the test releases it.
#[derive(Clone)]
struct Stuck {
    log: Log,
    release: Arc<Mutex<Receiver<()>>>,
}

impl Stuck {
    fn run(&self, incarnation: u64) -> Result<(), Failure> {
        self.log.note(format!("+{incarnation}"));
        if incarnation == 1 {
            let _ = self.release.lock().unwrap().recv();
            self.log.note("-1");
        }
        Ok(())
    }

    fn blocking(self) -> Child {
        Child::blocking("stuck", move |cx| {
            cx.ready();
            self.run(cx.incarnation())
        })
    }

    fn task(self) -> Child {
        let task = Child::task("stuck", move |cx| {
            let stuck = self.clone();
            async move {
                cx.ready();
                stuck.run(cx.incarnation())
            }
        });
        task.dispatcher(Dispatcher::OwnThread)
    }
}

#[tokio::test]
async fn restarted_subtree_waits_for_the_child_that_it_has_abandoned() {
    const MOMENT: Duration = Duration::from_millis(10);

    for child_of in [Stuck::blocking, Stuck::task] {
        let log = Log::default();
        let (release, released) = channel();
        let child = child_of(Stuck {
            log: log.clone(),
            release: Arc::new(Mutex::new(released)),
        });
        let child = child.restart(Restart::Transient);
        let sub = Supervisor::one_for_one("sub")
            .report_hung_after(MOMENT)
            .abandon_hung_on_shutdown()
            .child(child.shutdown(Shutdown::Timeout(MOMENT)));
        let app = Supervisor::one_for_one("app").child(sub);
        let tree = app.start(&system()).await.unwrap();
        let mut events = tree.events();

        tree.supervisor("sub").unwrap().shutdown().await;
        sleep(10 * MOMENT).await;
        drop(release);
        let is_done = |report: &Report<_>| matches!(report, Report::Exited { generation: 2, .. });
        next(&mut events, is_done).await;
        assert_eq!(log.take(), "+1 -1 +2");
    }
}

#[tokio::test]
async fn new_child_can_replace_an_abandoned_one_under_its_path() {
    const MOMENT: Duration = Duration::from_millis(10);

    let (_release, released) = channel();
    let stuck = Stuck {
        log: Log::default(),
        release: Arc::new(Mutex::new(released)),
    };
    let sub = Supervisor::one_for_one("sub")
        .report_hung_after(MOMENT)
        .abandon_hung_on_shutdown()
        .child(stuck.blocking().shutdown(Shutdown::Timeout(MOMENT)));
    let app = Supervisor::one_for_one("app").child(sub.clone());
    let tree = app.start(&system()).await.unwrap();

    tree.terminate_child("sub").await.unwrap();
    tree.delete_child("sub").await.unwrap();
    let added = timeout(60 * SECOND, tree.start_child(sub)).await;
    added.expect("it does not wait").expect("it starts");
}

/// Abandons the first incarnation of a child, and lets the second one wait for its turn.
async fn start_behind_an_abandoned_incarnation(child: Child) -> Tree {
    const MOMENT: Duration = Duration::from_millis(10);

    let sub = Supervisor::one_for_one("sub")
        .report_hung_after(MOMENT)
        .abandon_hung_on_shutdown()
        .child(child.shutdown(Shutdown::Timeout(MOMENT)));
    let app = Supervisor::one_for_one("app").child(sub);
    let tree = app.start(&system()).await.unwrap();
    tree.supervisor("sub").unwrap().shutdown().await;
    sleep(MOMENT).await;
    tree
}

#[tokio::test]
async fn blocking_function_that_is_killed_before_its_turn_never_runs() {
    let log = Log::default();
    let (release, released) = channel();
    let released = Arc::new(Mutex::new(released));
    let stuck = Stuck {
        log: log.clone(),
        release: released.clone(),
    };
    let tree = start_behind_an_abandoned_incarnation(stuck.blocking()).await;
    tree.shutdown().await;

    drop(release);
    treewarden_test_support::until("both threads end", || Arc::strong_count(&released) == 1).await;
    assert_eq!(log.take(), "+1 -1");
}

#[tokio::test]
async fn incarnation_sees_the_exit_of_the_one_that_it_has_waited_for() {
    let (release, released) = channel::<()>();
    let released = Mutex::new(released);
    let (exits, mut seen) = tokio::sync::mpsc::unbounded_channel();
    let child = Child::blocking("stuck", move |cx| {
        cx.ready();
        let _ = released.lock().unwrap().recv();
        exits.send(cx.last_exit().is_some())
    });
    let _tree = start_behind_an_abandoned_incarnation(child.restart(Restart::Transient)).await;

    drop(release);
    assert_eq!(seen.recv().await, Some(false));
    assert_eq!(seen.recv().await, Some(true));
}

#[tokio::test(start_paused = true)]
async fn dynamic_supervisor_abandons_a_child_that_hangs_in_its_start() {
    let tree = start_abandoning(Supervisor::dynamic("app")).await;
    let child = Child::custom("deaf", |_| Ok(Box::new(Deaf(None))));
    let child = child.start_timeout(SECOND).shutdown(Shutdown::Infinity);
    assert!(timeout(10 * SECOND, tree.start_child(child)).await.is_err());
    assert!(timeout(60 * SECOND, tree.shutdown()).await.is_ok());
}

/// Exits only for recycling, and then hangs in its next start.
struct DeafAfterRecycling(ChildContext);

impl ChildKind for DeafAfterRecycling {
    fn kind(&self) -> Cow<'static, str> {
        "deaf".into()
    }

    fn start(&mut self, incarnation: u64) {
        if incarnation == 1 {
            self.0.observer().on_life(Life::Started { incarnation });
        }
    }

    fn renew(&mut self) {
        self.0.observer().on_life(Life::Exited {
            incarnation: 1,
            reason: ExitReason::Shutdown,
            suspect: None,
        });
    }

    fn stop(&mut self) {}

    fn kill(&mut self) {}
}

#[tokio::test(start_paused = true)]
async fn shutdown_abandons_a_killed_start_that_a_group_restart_awaits() {
    let child = Child::custom("deaf", |context| Ok(Box::new(DeafAfterRecycling(context))))
        .recycle(Recycle::new().age(SECOND))
        .start_timeout(SECOND)
        .shutdown(Shutdown::Infinity);
    let app = Supervisor::one_for_all("app").child(puppet("a", &Log::default()));
    let tree = start_abandoning(app.child(child)).await;
    sleep(4 * SECOND).await;
    actor(&tree, "a").tell(Order::Fail).await.unwrap();
    sleep(10 * SECOND).await;
    assert_shutdown_abandons_deaf(&tree).await;
}
