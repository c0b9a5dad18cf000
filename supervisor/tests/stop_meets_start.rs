//! Stops that arrive while a child is starting or stopping. They keep its deadline and the order.

use std::future::{pending, ready};
use std::time::Duration;

use tokio::runtime::Builder;
use tokio::time::{Instant, sleep, timeout};
use treewarden_runtime::{ActorRef, Dispatcher, Failure, System};
use treewarden_supervisor::{Child, Recycle, Shutdown, ShutdownReport, Supervisor, Tree};

use crate::common::{Log, Order, Puppet, actor, puppet, settle, slow_to_stop, system};

const SECOND: Duration = Duration::from_secs(1);
const HOUR: Duration = Duration::from_secs(3600);
const NEVER: Duration = Duration::from_secs(1_000_000);

/// Returns an actor whose second start takes this long.
fn store(restart_takes: Duration, log: &Log) -> Child {
    let log = log.clone();
    let store = Child::actor("store", move |init| {
        let log = log.clone();
        async move {
            if init.incarnation() == 2 {
                sleep(restart_takes).await;
            }
            Ok(Puppet {
                id: "store",
                log,
                handled: 0,
            })
        }
    });
    store.drain(true)
}

/// Returns a task whose cleanup waits for the store without a limit.
fn user() -> Child {
    let user = Child::using("store").task("user", |cx, store: ActorRef<Order>| async move {
        cx.ready();
        cx.cancelled().await;
        store.ask(Order::Count).timeout(NEVER).await?;
        store.tell(Order::Note("flushed")).await?;
        Ok::<(), Failure>(())
    });
    user.shutdown(Shutdown::Infinity)
}

/// Starts the tree, and returns one second after the store has failed.
async fn restart_store(supervisor: Supervisor) -> Tree {
    let tree = supervisor.start(&system()).await.unwrap();
    fail(&tree).await;
    sleep(SECOND).await;
    tree
}

async fn fail(tree: &Tree) {
    actor(tree, "store").tell(Order::Fail).await.unwrap();
}

async fn shut_down(tree: &Tree) -> ShutdownReport {
    let report = timeout(HOUR, tree.shutdown()).await;
    report.expect("the shutdown is bounded")
}

#[tokio::test(start_paused = true)]
async fn shutdown_keeps_the_start_timeout() {
    for supervisor in [Supervisor::one_for_one("app"), Supervisor::dynamic("app")] {
        for shutdown in [Shutdown::Infinity, Shutdown::Timeout(60 * SECOND)] {
            let store = store(NEVER, &Log::default()).start_timeout(2 * SECOND);
            let supervisor = supervisor.clone().child(store.shutdown(shutdown));
            let report = shut_down(&restart_store(supervisor).await).await;
            assert_eq!(report.took, SECOND);
            assert!(!report.is_clean());
        }
    }
}

#[tokio::test(start_paused = true)]
async fn start_timeout_ends_when_a_stopping_child_has_started() {
    let store = store(2 * SECOND, &Log::default()).start_timeout(3 * SECOND);
    let app = Supervisor::one_for_one("app").child(store.shutdown(Shutdown::Infinity));
    let tree = restart_store(app).await;
    let work = Order::Busy(10 * SECOND);
    actor(&tree, "store").tell(work).await.unwrap();

    let report = shut_down(&tree).await;
    assert_eq!(report.took, 11 * SECOND);
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn terminate_keeps_the_start_timeout_of_a_recycled_child() {
    let store = store(NEVER, &Log::default())
        .start_timeout(20 * SECOND)
        .shutdown(Shutdown::Infinity)
        .recycle(Recycle::new().age(SECOND));
    let app = Supervisor::one_for_one("app").child(store);
    let tree = app.start(&system()).await.unwrap();
    sleep(10 * SECOND).await;
    let terminated = timeout(12 * SECOND, tree.terminate_child("store")).await;
    assert_eq!(terminated.ok().map(|result| result.is_ok()), Some(true));
}

#[tokio::test(start_paused = true)]
async fn concurrent_stop_keeps_the_deadline_of_an_earlier_stop() {
    let tree = Supervisor::dynamic("app").start(&system()).await.unwrap();
    let slow = slow_to_stop("slow", NEVER).shutdown(Shutdown::Timeout(5 * SECOND));
    let slow = tree.start_child(slow).await.unwrap();
    let began = Instant::now();
    let _ = timeout(4 * SECOND, tree.terminate_child(slow.key())).await;
    shut_down(&tree).await;
    assert_eq!(began.elapsed(), 5 * SECOND);
}

#[tokio::test(start_paused = true)]
async fn restarting_child_stops_after_its_users() {
    let log = Log::default();
    let app = Supervisor::one_for_one("app").children([store(2 * SECOND, &log), user()]);
    let tree = restart_store(app).await;
    log.take();

    let report = shut_down(&tree).await;
    assert_eq!(log.take(), "+store flushed -store");
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn child_that_a_call_starts_stops_after_its_users() {
    let log = Log::default();
    let app = Supervisor::one_for_one("app").children([store(2 * SECOND, &log), user()]);
    let tree = app.start(&system()).await.unwrap();
    tree.terminate_child("store").await.unwrap();
    let _ = timeout(SECOND, tree.restart_child("store")).await;
    log.take();

    shut_down(&tree).await;
    assert_eq!(log.take(), "+store flushed -store");
}

#[tokio::test(start_paused = true)]
async fn hung_start_does_not_block_the_stop_of_its_user() {
    for is_recycled in [false, true] {
        let mut store = store(NEVER, &Log::default());
        if is_recycled {
            store = store.recycle(Recycle::new().age(SECOND));
        }
        let app = Supervisor::one_for_one("app").children([store, user()]);
        let tree = app.start(&system()).await.unwrap();
        if !is_recycled {
            fail(&tree).await;
        }
        sleep(2 * SECOND).await;

        // The start has five seconds to complete, and then five seconds to stop.
        assert_eq!(shut_down(&tree).await.took, 10 * SECOND);
    }
}

#[test]
fn abandoned_incarnation_does_not_call_its_factory_later() {
    let log = Log::default();
    let note = |what: &'static str| {
        let log = log.clone();
        move || log.note(what)
    };
    let (task, future, handle) = (note("task"), note("future"), note("handle"));
    let children = [
        Child::task("task", move |_| {
            task();
            pending::<Result<(), Failure>>()
        }),
        Child::future("future", move || {
            future();
            pending::<()>()
        }),
        Child::join_handle("handle", move || {
            handle();
            tokio::spawn(ready(Ok::<(), Failure>(())))
        }),
        puppet("actor", &log),
    ];

    // This runtime runs nothing until the trees have ended, like one whose threads are blocked.
    let blocked = Builder::new_current_thread().enable_time().build().unwrap();
    let mut main = Builder::new_current_thread();
    let main = main.enable_time().start_paused(true).build().unwrap();
    main.block_on(async {
        let system = System::builder("test").dispatcher("blocked", blocked.handle().clone());
        let system = system.build();
        for child in children {
            let app = Supervisor::one_for_one(child.id().to_string())
                .report_hung_after(SECOND)
                .abandon_hung_on_shutdown();
            let tree = app.start(&system).await.unwrap();
            let child = child.dispatcher(Dispatcher::Dispatcher("blocked".into()));
            let _ = timeout(SECOND, tree.start_child(child)).await;
            shut_down(&tree).await;
        }
    });
    blocked.block_on(settle());
    assert_eq!(log.take(), "");
}
