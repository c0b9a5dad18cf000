//! `Tree::spawn`, the supervised replacement for `tokio::spawn`.

use std::error::Error;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use crate::common::{Log, Order, actor, puppet, settle, system};
use tokio::sync::Notify;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use treewarden_runtime::{ExitReason, Failure};
use treewarden_supervisor::{Child, Supervisor, Tree};

const SECOND: Duration = Duration::from_secs(1);

async fn start(supervisor: Supervisor) -> Tree {
    supervisor.start(&system()).await.expect("it starts")
}

async fn ids(tree: &Tree) -> Vec<String> {
    let children = tree.which_children().await.expect("it runs");
    children.iter().map(|child| child.id.to_string()).collect()
}

#[tokio::test(start_paused = true)]
async fn spawned_future_runs_at_once_and_is_removed_when_done() {
    for supervisor in [Supervisor::one_for_one("app"), Supervisor::dynamic("app")] {
        let tree = start(supervisor).await;
        let gate = Arc::new(Notify::new());
        let spawned = tree.spawn("job", {
            let gate = gate.clone();
            move || {
                let gate = gate.clone();
                async move { gate.notified().await }
            }
        });
        settle().await;
        assert_eq!(ids(&tree).await, ["job"]);
        assert!(!spawned.is_finished());
        gate.notify_one();
        assert!(matches!(spawned.await, ExitReason::Normal));
        assert!(ids(&tree).await.is_empty());
    }
}

#[tokio::test(start_paused = true)]
async fn spawned_future_starts_and_leaves_without_the_supervisors_task() {
    let tree = start(Supervisor::one_for_one("app")).await;
    let spawned = tree.spawn("job", || async {});
    assert_eq!(tree.inspect().children.len(), 1);

    // This task runs right after that of the future.
    let is_finished = tokio::spawn(async move { spawned.is_finished() });
    assert!(is_finished.await.unwrap());
    assert!(tree.inspect().children.is_empty());
}

#[tokio::test(start_paused = true)]
async fn failing_future_is_restarted_alone_without_limit() {
    let log = Log::default();
    let tree = start(Supervisor::one_for_all("app").child(puppet("a", &log))).await;
    let tries = Arc::new(AtomicU32::new(0));
    let spawned = tree.spawn("loop", {
        let tries = tries.clone();
        move || {
            let number = tries.fetch_add(1, Ordering::Relaxed);
            async move {
                match number {
                    20 => Ok(()),
                    odd if odd % 2 == 1 => panic!("told to"),
                    _ => Err("told to"),
                }
            }
        }
    });
    let began = Instant::now();
    assert!(matches!(spawned.await, ExitReason::Normal));
    let took = began.elapsed();
    // Twenty delays that double from 0.1 s up to 30 s, each with 20% jitter.
    assert!(took > 250 * SECOND && took < 400 * SECOND, "{took:?}");
    assert_eq!(log.take(), "+a", "its sibling went on");
}

#[tokio::test(start_paused = true)]
async fn output_may_be_unit_never_or_any_result() {
    let tree = start(Supervisor::dynamic("app")).await;
    tree.spawn("never", || async {
        loop {
            sleep(SECOND).await;
        }
    });
    tree.spawn("io", || async { Ok::<(), std::io::Error>(()) });
    tree.spawn("boxed", || async {
        Ok::<u8, Box<dyn Error + Send + Sync>>(1)
    });
    let failing = tree.spawn("failure", || async {
        Err::<(), _>(Failure::msg("its own"))
    });
    sleep(SECOND / 2).await;
    assert_eq!(tree.inspect().children.len(), 2, "the others are done");
    failing.abort();
    assert_eq!(failing.await.to_string(), "failed: its own");
}

#[tokio::test(start_paused = true)]
async fn duplicate_names_get_a_number() {
    let tree = start(Supervisor::one_for_one("app")).await;
    for _ in 0..3 {
        tree.spawn("connection", std::future::pending::<()>);
    }
    settle().await;
    assert_eq!(
        ids(&tree).await,
        ["connection", "connection#1", "connection#2"]
    );
}

#[tokio::test(start_paused = true)]
async fn abort_works_before_and_after_the_start() {
    let tree = start(Supervisor::one_for_one("app")).await;
    let spawned = tree.spawn("loop", std::future::pending::<()>);
    spawned.abort();
    assert!(matches!(spawned.await, ExitReason::Shutdown));
    let spawned = tree.spawn("loop", std::future::pending::<()>);
    settle().await;
    spawned.abort();
    settle().await;
    assert!(spawned.is_finished());
    assert!(ids(&tree).await.is_empty());
}

#[tokio::test(start_paused = true)]
async fn handle_reports_shutdown_and_rejected_spawns() {
    let tree = start(Supervisor::dynamic("app").children_max(1)).await;
    let first = tree.spawn("loop", std::future::pending::<()>);
    let refused = tree.spawn("one too many", std::future::pending::<()>);
    assert_eq!(refused.await.to_string(), "failed: it was not started");
    assert!(tree.shutdown().await.is_clean());
    assert!(matches!(first.await, ExitReason::Shutdown));
    let late = tree.spawn("too late", std::future::pending::<()>);
    assert_eq!(late.await.to_string(), "failed: it was not started");
}

#[tokio::test(start_paused = true)]
async fn join_set_can_await_a_handle_and_is_dropped_with_a_child() {
    let tree = start(Supervisor::dynamic("app")).await;
    let mut set = JoinSet::new();
    set.spawn(tree.spawn("job", || async {}));
    let joined = set.join_next().await.expect("it is there");
    assert!(matches!(joined, Ok(ExitReason::Normal)));

    let alive = Arc::new(());
    tree.spawn("server", {
        let alive = alive.clone();
        move || {
            let mut connections = JoinSet::new();
            for _ in 0..3 {
                let alive = alive.clone();
                connections.spawn(async move {
                    let _alive = alive;
                    std::future::pending::<()>().await
                });
            }
            async move { while connections.join_next().await.is_some() {} }
        }
    });
    settle().await;
    assert!(Arc::strong_count(&alive) > 4);
    tree.shutdown().await;
    settle().await;
    assert_eq!(Arc::strong_count(&alive), 1);
}

#[tokio::test(start_paused = true)]
async fn loop_with_its_own_token_finishes_its_cleanup() {
    for delay in [None, Some(2 * SECOND)] {
        let token = Arc::new(Notify::new());
        let flushed = Arc::new(AtomicU32::new(0));
        let shared = (token.clone(), flushed.clone());
        let relay = move || {
            let (token, flushed) = shared.clone();
            async move {
                token.notified().await;
                sleep(3 * SECOND).await;
                flushed.fetch_add(1, Ordering::Relaxed);
            }
        };
        let listed =
            start(Supervisor::one_for_one("app").child(Child::spawned("relay", relay.clone())))
                .await;
        let dynamic = start(Supervisor::dynamic("app")).await;
        dynamic.spawn("relay", relay);
        sleep(60 * SECOND).await;
        token.notify_waiters();
        if let Some(delay) = delay {
            sleep(delay).await;
        }
        let reports = tokio::join!(listed.shutdown(), dynamic.shutdown());
        assert!(reports.0.is_clean() && reports.1.is_clean());
        assert_eq!(flushed.load(Ordering::Relaxed), 2);
    }
}

#[tokio::test(start_paused = true)]
async fn busy_and_idle_loops_delay_a_shutdown_only_once() {
    for period in [SECOND, 60 * SECOND] {
        let tree = start(Supervisor::one_for_one("app")).await;
        let [aborted, ..] = [(); 4].map(|()| {
            tree.spawn("loop", move || async move {
                loop {
                    sleep(period).await;
                }
            })
        });
        sleep(90 * SECOND).await;
        let begun = Instant::now();
        aborted.abort();
        aborted.await;
        assert!(tree.shutdown().await.is_clean());
        assert_eq!(begun.elapsed().as_secs(), 5);
    }
}

#[tokio::test(start_paused = true)]
async fn listed_closure_restarts_with_backoff_until_the_intensity() {
    let failing = Child::spawned("prices", || async {
        Err::<(), Box<dyn Error + Send + Sync>>("the database is down".into())
    });
    let begun = Instant::now();
    let tree = Supervisor::one_for_one("app").intensity(4, 60 * SECOND);
    start(tree.child(failing)).await.wait().await;
    assert!((SECOND / 2..3 * SECOND).contains(&begun.elapsed()));
}

#[cfg(feature = "cancellation")]
mod with_tokens {
    use tokio_util::sync::CancellationToken;
    use tokio_util::task::TaskTracker;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn future_with_a_token_may_finish_before_the_deadline() {
        let log = Log::default();
        let tree = start(Supervisor::dynamic("app")).await;
        let flush = |log: Log, token: CancellationToken| async move {
            token.cancelled().await;
            sleep(3 * SECOND).await;
            log.note("flushed");
        };
        let noted = log.clone();
        let late = log.clone();
        tree.spawn_with_token("relay", move |token| flush(noted.clone(), token));
        tree.spawn_with_token("too slow", move |token| {
            let late = late.clone();
            async move {
                token.cancelled().await;
                sleep(9 * SECOND).await;
                late.note("too late");
            }
        });
        settle().await;
        let report = tree.shutdown().await;
        assert_eq!(log.take(), "flushed");
        assert_eq!(report.stalled.len(), 1, "{report}");
    }

    #[tokio::test(start_paused = true)]
    async fn task_tracker_and_application_token_keep_working() {
        let tree = start(Supervisor::dynamic("app")).await;
        let tracker = TaskTracker::new();
        let app = CancellationToken::new();
        tree.spawn("listener", {
            let tracker = tracker.clone();
            let app = app.clone();
            move || tracker.track_future(app.clone().cancelled_owned())
        });
        settle().await;
        assert_eq!(tracker.len(), 1);
        app.cancel();
        tracker.close();
        tracker.wait().await;
        assert!(tree.shutdown().await.is_clean());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn job_that_returns_while_its_group_stops_is_not_repeated() {
    let tree = start(Supervisor::one_for_all("app").child(puppet("a", &Log::default()))).await;
    let runs = Arc::new(AtomicU32::new(0));
    let (counted, supervisor) = (runs.clone(), tree.clone());
    let job = tree.spawn("job", move || {
        let is_first = counted.fetch_add(1, Ordering::SeqCst) == 0;
        let tree = supervisor.clone();
        async move {
            if !is_first {
                return;
            }

            // This one poll lasts until the group restart has commanded the job to stop.
            actor(&tree, "a").try_tell(Order::Fail).unwrap();
            tokio::task::block_in_place(|| {
                while !tree.inspect().to_string().contains("stopping") {
                    std::thread::sleep(Duration::from_millis(1));
                }
            });
        }
    });
    assert!(matches!(job.await, ExitReason::Normal));
    assert_eq!(runs.load(Ordering::SeqCst), 1);
}

#[tokio::test(start_paused = true)]
async fn future_that_is_aborted_before_its_start_never_runs() {
    let log = crate::common::Log::default();
    let slow = crate::common::slow_to_stop("slow", Duration::from_secs(2));
    let app = Supervisor::one_for_one("app").child(slow);
    let tree = app.start(&system()).await.unwrap();

    let spawn_and_abort = async {
        let log = log.clone();
        let job = tree.spawn_with_token("job", move |_| {
            log.note("ran");
            async {}
        });
        job.abort();
        job.await
    };
    let (stopped, _) = tokio::join!(tree.terminate_child("slow"), spawn_and_abort);
    stopped.unwrap();
    assert_eq!(log.take(), "");
}

#[tokio::test(start_paused = true)]
async fn last_message_of_a_task_arrives_before_the_next_one_is_stopped() {
    let (sent, received) = (Arc::new(Notify::new()), Arc::new(AtomicU32::new(0)));
    let (awaited, count) = (sent.clone(), received.clone());
    let consumer = Child::task("consumer", move |cx| {
        let (awaited, count) = (awaited.clone(), count.clone());
        async move {
            cx.ready();
            tokio::select! {
                biased;
                () = cx.cancelled() => {}
                () = awaited.notified() => count.store(1, Ordering::Relaxed),
            }
            cx.cancelled().await;
            Ok::<(), Failure>(())
        }
    });
    let producer = Child::task("producer", move |cx| {
        let sent = sent.clone();
        async move {
            cx.ready();
            cx.cancelled().await;
            sent.notify_one();
            Ok::<(), Failure>(())
        }
    });

    let supervisor = Supervisor::one_for_one("app").child(consumer);
    start(supervisor.child(producer)).await.shutdown().await;
    assert_eq!(received.load(Ordering::Relaxed), 1);
}

#[tokio::test(start_paused = true)]
async fn rejected_spawn_is_not_dropped_in_its_caller() {
    let tree = start(Supervisor::dynamic("app").children_max(1)).await;
    let _running = tree.spawn("job", std::future::pending::<()>);

    // The caller may hold a lock that the destructor of this value takes.
    let captured = Arc::new(());
    let watched = Arc::downgrade(&captured);
    let rejected = tree.spawn("job", move || {
        let _ = Arc::strong_count(&captured);
        async {}
    });
    assert_eq!(watched.strong_count(), 1);
    assert!(!rejected.await.is_orderly());
}
