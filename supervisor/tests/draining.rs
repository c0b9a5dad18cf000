//! Examples of the order of a stop, and of its reports. `stop_order` checks random trees.

use std::future::pending;
use std::time::Duration;

use tokio::sync::{mpsc, watch};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;
use tracing::Level;
use treewarden_runtime::Failure;
use treewarden_supervisor::{Backoff, Child, Escalation, Shutdown, Supervisor, Tree};
use treewarden_testkit::LogCapture;

use crate::common::{Log, Order, Puppet, actor, puppet, settle, system};

const SECOND: Duration = Duration::from_secs(1);
const DRAIN: Shutdown = Shutdown::Timeout(Duration::from_secs(30));

async fn with_store(supervisor: Supervisor) -> Tree {
    let supervisor = supervisor.child(puppet("store", &Log::default()));
    supervisor.start(&system()).await.expect("it starts")
}

/// Accepts ten requests a second. Each asks the store after one second.
async fn listen(tree: Tree, stop: CancellationToken) {
    while stop.run_until_cancelled(sleep(SECOND / 10)).await.is_some() {
        let store = actor(&tree, "store");
        let request = async move {
            sleep(SECOND).await;
            store.ask(Order::Count).await
        };
        tree.spawn_once("request", request).shutdown(DRAIN);
    }
}

#[tokio::test(start_paused = true)]
async fn last_loop_that_spawns_work_stops_first() {
    for supervisor in [Supervisor::one_for_one("app"), Supervisor::dynamic("app")] {
        let tree = with_store(supervisor).await;
        let parent = tree.clone();
        tree.spawn_with_token("listener", move |stop| listen(parent.clone(), stop));
        sleep(5 * SECOND).await;
        let report = tree.shutdown().await;
        assert!(report.is_clean() && report.took <= SECOND, "{report}");
    }
}

#[tokio::test(start_paused = true)]
async fn last_loop_stops_first_also_if_its_first_work_is_late() {
    let tree = with_store(Supervisor::one_for_one("app")).await;
    let parent = tree.clone();
    tree.spawn_with_token("listener", move |stop| listen(parent.clone(), stop));
    tree.spawn_once("job", sleep(SECOND));
    settle().await;

    let report = tree.shutdown().await;
    assert!(report.is_clean() && report.took < 2 * SECOND, "{report}");
}

#[tokio::test(start_paused = true)]
async fn undeclared_source_keeps_its_turn_and_its_work_still_drains() {
    let tree = with_store(Supervisor::one_for_one("app")).await;
    let parent = tree.clone();
    let source = tree.spawn_with_token("source", move |stop| listen(parent.clone(), stop));
    let later = tree.spawn_with_token("later", CancellationToken::cancelled_owned);
    sleep(5 * SECOND).await;
    let order = async {
        source.await;
        assert!(later.is_finished());
    };
    let (report, ()) = tokio::join!(tree.shutdown(), order);
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn intake_that_ignores_its_token_is_killed_at_its_time() {
    let tree = with_store(Supervisor::one_for_one("app")).await;
    tree.spawn_with_token("listener", |_| pending::<()>())
        .intake();
    let expected = "ended (shutdown) after 5s\n/app/listener did not stop within 5s; killed";
    assert_eq!(tree.shutdown().await.to_string(), expected);
}

#[tokio::test(start_paused = true)]
async fn child_that_fails_during_the_drain_is_restarted() {
    let tree = with_store(Supervisor::one_for_one("app")).await;
    let store = actor(&tree, "store");
    let request = tree.spawn_once("request", async move {
        sleep(SECOND).await;
        store.tell(Order::Fail).await?;
        Ok::<_, Failure>(store.ask(Order::Count).await?)
    });
    assert!(tree.shutdown().await.is_clean());
    assert_eq!(request.await.kind(), "normal");
}

#[tokio::test(start_paused = true)]
async fn work_keeps_its_time_after_a_group_failure_in_the_drain() {
    let tree = with_store(Supervisor::one_for_all("app")).await;
    let store = actor(&tree, "store");
    tree.spawn_once("idle", pending::<()>());
    tree.spawn_once("request", async move {
        sleep(SECOND).await;
        store.tell(Order::Fail).await
    });
    let expected = "ended (shutdown) after 5s\n\
                    /app/idle#1 did not stop within 5s; killed\n\
                    /app/store did not finish its work";
    assert_eq!(tree.shutdown().await.to_string(), expected);
}

#[tokio::test(start_paused = true)]
async fn work_that_arrives_in_the_backoff_of_a_group_is_kept() {
    let room = puppet("room", &Log::default()).backoff(Backoff::constant(10 * SECOND));
    let tree = with_store(Supervisor::one_for_all("app").child(room)).await;
    actor(&tree, "room").tell(Order::Fail).await.unwrap();
    sleep(SECOND).await;
    assert_eq!(
        tree.spawn_once("job", sleep(60 * SECOND)).await.kind(),
        "normal"
    );
}

#[tokio::test(start_paused = true)]
async fn run_until_fails_as_soon_as_the_root_gives_up() {
    for escalation in [Escalation::Escalated, Escalation::Shutdown] {
        let root = Supervisor::one_for_one("app").intensity(0, SECOND);
        let tree = with_store(root.escalation(escalation)).await;
        tree.spawn("writer", pending::<()>).shutdown(DRAIN);
        settle().await;
        actor(&tree, "store").tell(Order::Fail).await.unwrap();
        let error = tree.run_until(pending::<()>()).await.unwrap_err();
        assert_eq!(error.report.took, Duration::ZERO);
        assert_eq!(error.report.unfinished, ["/app/writer".into()]);
    }
}

#[tokio::test(start_paused = true)]
async fn linked_token_lets_futures_finish_when_the_root_gives_up() {
    let tree = with_store(Supervisor::one_for_one("app").intensity(0, SECOND)).await;
    let token = CancellationToken::new();
    tree.cancel_on_stop(token.clone());
    let flush = async |token: CancellationToken| {
        token.cancelled().await;
        sleep(20 * SECOND).await;
    };
    tree.spawn_once("request", flush(token.clone()))
        .shutdown(DRAIN);
    tree.spawn("writer", move || flush(token.clone()))
        .shutdown(DRAIN);
    settle().await;

    actor(&tree, "store").tell(Order::Fail).await.unwrap();
    let report = tree.run_until(pending::<()>()).await.unwrap_err().report;
    assert!(report.is_clean() && report.took == 20 * SECOND, "{report}");

    let late = CancellationToken::new();
    tree.cancel_on_stop(late.clone());
    assert!(late.is_cancelled());
}

#[tokio::test]
async fn every_kind_of_stopped_child_releases_its_closure() {
    type Held = watch::Receiver<()>;
    let kinds: [fn(Held) -> Child; 4] = [
        |held| {
            Child::actor("holder", move |_| {
                let _ = &held;
                async {
                    Ok(Puppet {
                        id: "holder",
                        log: Log::default(),
                        handled: 0,
                    })
                }
            })
        },
        |held| {
            Child::future("holder", move || {
                let _ = &held;
                pending()
            })
        },
        |held| {
            Child::join_handle("holder", move || {
                let _ = &held;
                tokio::spawn(pending::<Result<(), Failure>>())
            })
        },
        |held| {
            Child::blocking("holder", move |cx| {
                let _ = &held;
                cx.each(&crossbeam_channel::never(), |()| Ok::<(), Failure>(()))
            })
        },
    ];
    for kind in kinds {
        let (channel, held) = watch::channel(());
        let writer = Child::task("writer", move |_| {
            let channel = channel.clone();
            async move {
                channel.closed().await;
                Ok::<(), Failure>(())
            }
        });
        let root = Supervisor::one_for_one("app")
            .child(writer.shutdown(DRAIN))
            .child(puppet("between", &Log::default()))
            .child(kind(held));
        let report = with_store(root).await.shutdown().await;
        assert!(report.is_clean(), "{report}");
    }
}

#[tokio::test(start_paused = true)]
async fn terminated_subtree_keeps_its_closures_for_a_restart() {
    let (started, starts) = mpsc::unbounded_channel();
    let child = Child::future("loop", move || {
        started.send(()).unwrap();
        pending()
    });
    let sub = Supervisor::one_for_one("sub").child(child);
    let tree = with_store(Supervisor::one_for_one("app").child(sub)).await;
    tree.terminate_child("sub").await.unwrap();
    tree.restart_child("sub").await.unwrap();
    assert_eq!(starts.len(), 2);
}

#[tokio::test(start_paused = true)]
async fn log_and_report_summarize_children_of_one_name() {
    let tree = with_store(Supervisor::dynamic("app").children_max(501)).await;
    let log = LogCapture::start(Level::WARN);
    for _ in 0..500 + 1234 {
        tree.spawn_once("connection", pending::<()>());
    }
    let report = tree.shutdown().await;

    assert_eq!(report.stalled.len(), 500);
    let text = report.to_string();
    assert_eq!(
        text.lines().nth(4),
        Some("/app/connection: 497 more did not stop in time")
    );
    let lines = log.take();
    assert!(lines.len() < 40, "{lines:?}");
    let total = "/app/connection was not started 1234 times";
    assert!(
        lines.iter().any(|line| line.message.starts_with(total)),
        "{lines:?}"
    );
}

#[tokio::test(start_paused = true)]
async fn group_restart_drops_the_work_that_stopping_intake_leaves() {
    let tree = with_store(Supervisor::one_for_all("app")).await;
    let parent = tree.clone();
    let listen = move |stop: CancellationToken| {
        let parent = parent.clone();
        async move {
            stop.cancelled().await;
            parent.spawn_once("connection", pending::<()>());
        }
    };
    tree.spawn_with_token("listener", listen).intake();
    tree.spawn_with_token("slow", |_| pending::<()>());
    settle().await;

    actor(&tree, "store").tell(Order::Fail).await.unwrap();
    sleep(60 * SECOND).await;
    assert!(!tree.inspect().to_string().contains("connection"));
}

/// Spawns ten requests a second, each of which takes one second and has no shutdown timeout.
async fn listen_without_limit(tree: Tree, stop: CancellationToken) {
    while stop.run_until_cancelled(sleep(SECOND / 10)).await.is_some() {
        tree.spawn_once("request", sleep(SECOND))
            .shutdown(Shutdown::Infinity);
    }
}

#[tokio::test(start_paused = true)]
async fn steady_work_without_a_timeout_does_not_block_a_shutdown() {
    for is_child in [true, false] {
        let tree = with_store(Supervisor::one_for_one("app")).await;
        let parent = tree.clone();
        let source = move |stop| listen_without_limit(parent.clone(), stop);
        if is_child {
            tree.spawn_with_token("source", source);
        } else {
            tokio::spawn(source(CancellationToken::new()));
        }
        tree.spawn_with_token("later", CancellationToken::cancelled_owned);
        sleep(5 * SECOND).await;

        let report = timeout(60 * SECOND, tree.shutdown()).await;
        let report = report.expect("the shutdown ends");
        assert!(report.is_clean(), "{report}");
    }
}

#[tokio::test(start_paused = true)]
async fn follow_up_work_without_a_timeout_keeps_the_other_children() {
    fn step(tree: Tree, steps_left: u32) {
        let parent = tree.clone();
        let work = async move {
            sleep(100 * SECOND).await;
            let store = actor(&tree, "store");
            if steps_left > 0 {
                step(tree, steps_left - 1);
            }
            store.ask(Order::Count).await
        };
        parent.spawn_once("step", work).shutdown(Shutdown::Infinity);
    }

    let tree = with_store(Supervisor::one_for_one("app")).await;
    step(tree.clone(), 4);
    let report = tree.shutdown().await;
    assert!(report.is_clean() && report.took == 500 * SECOND, "{report}");
}

#[tokio::test(start_paused = true)]
async fn follow_up_job_can_use_the_children_for_its_own_time() {
    let tree = with_store(Supervisor::one_for_one("app")).await;
    let parent = tree.clone();
    tree.spawn_once("request", async move {
        sleep(4 * SECOND).await;
        let store = actor(&parent, "store");
        let job = async move {
            sleep(2 * SECOND).await;
            store.ask(Order::Count).await
        };
        parent.spawn_once("job", job).shutdown(DRAIN);
    });
    let report = tree.shutdown().await;
    assert!(report.is_clean() && report.took == 6 * SECOND, "{report}");
}
