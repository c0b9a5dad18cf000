//! Work that arrives late in a shutdown either completes, or makes the report unclean.

use std::future::pending;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};
use treewarden_runtime::Failure;
use treewarden_supervisor::{Backoff, Child, Shutdown, Spawned, Supervisor, Tree};

use crate::common::{Log, Order, actor, puppet, settle, slow_to_stop, system};

const SECOND: Duration = Duration::from_secs(1);
const TIME: Shutdown = Shutdown::Timeout(Duration::from_secs(30));

async fn start(supervisor: Supervisor) -> Tree {
    supervisor.start(&system()).await.expect("it starts")
}

fn db() -> Child {
    puppet("db", &Log::default())
}

/// Returns a child whose start takes two seconds.
fn slow_to_start() -> Child {
    Child::task("slow", |cx| async move {
        sleep(2 * SECOND).await;
        cx.ready();
        cx.cancelled().await;
        Ok::<(), Failure>(())
    })
}

/// Counts the jobs that have completed. A job outlasts the default time.
#[derive(Clone, Default)]
struct Saved(Arc<AtomicUsize>);

impl Saved {
    fn spawn(&self, tree: &Tree) -> Spawned {
        let saved = self.clone();
        tree.spawn("save", move || {
            let saved = saved.clone();
            async move {
                sleep(10 * SECOND).await;
                saved.0.fetch_add(1, SeqCst);
            }
        })
    }

    fn count(&self) -> usize {
        self.0.load(SeqCst)
    }
}

/// Adds a child whose cleanup spawns `flush`. Like an actor, it is not known as a source of work.
async fn add_buffer(tree: &Tree, flush: impl Future<Output = ()> + Send + 'static) {
    let flush = Arc::new(std::sync::Mutex::new(Some(flush)));
    let parent = tree.clone();
    let buffer = Child::task("buffer", move |cx| {
        let flush = flush.lock().unwrap().take().expect("it starts once");
        let parent = parent.clone();
        async move {
            cx.ready();
            cx.cancelled().await;
            tokio::spawn(async move { drop(parent.spawn_once("flush", flush)) }).await?;
            Ok::<(), Failure>(())
        }
    });
    tree.start_child(buffer).await.expect("it starts");
}

#[tokio::test(start_paused = true)]
async fn jobs_that_connections_spawn_at_their_end_complete() {
    for count in [1, 33, 100, 1000] {
        let tree = start(Supervisor::one_for_one("app")).await;
        let saved = Saved::default();
        let (clients, listener) = mpsc::channel(count);
        let shared = (tree.clone(), saved.clone());
        tree.serve("http", listener, move |(), stop| {
            let (tree, saved) = shared.clone();
            async move {
                stop.cancelled().await;
                saved.spawn(&tree).shutdown(TIME);
            }
        });
        (0..count).for_each(|_| clients.try_send(()).unwrap());
        sleep(SECOND).await;

        let report = tree.shutdown().await;
        assert_eq!(saved.count(), count);
        assert!(report.is_clean(), "{report}");
    }
}

#[tokio::test(start_paused = true)]
async fn jobs_that_wait_for_a_busy_supervisor_complete() {
    for busy_with in ["start", "stop", "group", "dynamic"] {
        let app = match busy_with {
            "dynamic" => Supervisor::dynamic("app"),
            _ => Supervisor::one_for_all("app"),
        };
        let tree = start(app.child(db()).child(slow_to_stop("late", 2 * SECOND))).await;
        let caller = tree.clone();
        tokio::spawn(async move {
            match busy_with {
                "stop" => drop(caller.terminate_child("late").await),
                "group" => drop(actor(&caller, "db").tell(Order::Fail).await),
                _ => drop(caller.start_child(slow_to_start()).await),
            }
        });
        sleep(SECOND).await;

        let saved = Saved::default();
        for _ in 0..200 {
            saved.spawn(&tree).shutdown(TIME);
        }
        saved.spawn(&tree).shutdown(TIME).abort();
        let report = tree.shutdown().await;
        assert_eq!(saved.count(), 200, "{busy_with}");
        assert!(report.is_clean(), "{busy_with}: {report}");
    }
}

#[tokio::test(start_paused = true)]
async fn job_of_a_tree_that_never_started_is_unfinished() {
    let tree = Supervisor::one_for_one("app").child(slow_to_start());
    let tree = tree.launch(&system()).expect("it is valid");
    Saved::default().spawn(&tree).shutdown(TIME);
    assert_eq!(tree.shutdown().await.unfinished, ["/app/save".into()]);
}

#[tokio::test(start_paused = true)]
async fn rejected_job_is_unfinished_if_it_has_a_shutdown_time() {
    for shutdown in [TIME, Shutdown::BrutalKill] {
        for is_set_late in [false, true] {
            let app = Supervisor::one_for_one("app").child(slow_to_stop("late", 2 * SECOND));
            let tree = start(app).await;
            let spawn = async {
                sleep(SECOND).await;
                let job = Saved::default().spawn(&tree);
                if is_set_late {
                    settle().await;
                }
                job.shutdown(shutdown);
            };
            let (report, ()) = tokio::join!(tree.shutdown(), spawn);
            assert_eq!(report.dropped, ["/app/save".into()]);
            assert_eq!(report.unfinished.len(), usize::from(shutdown == TIME));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn job_whose_time_is_set_after_its_stop_is_unfinished() {
    let tree = start(Supervisor::one_for_one("app").child(slow_to_stop("late", 2 * SECOND))).await;
    let job = tree.spawn("job", pending::<()>);
    let set_time = async {
        sleep(SECOND).await;
        job.shutdown(TIME);
    };
    let (report, ()) = tokio::join!(tree.shutdown(), set_time);
    assert_eq!(report.unfinished, ["/app/job".into()]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn future_that_is_slow_to_drop_does_not_end_later_drains() {
    /// Blocks in its destructor until the sender is dropped.
    struct SlowToDrop(std::sync::mpsc::Receiver<()>);

    impl Drop for SlowToDrop {
        fn drop(&mut self) {
            let _ = tokio::task::block_in_place(|| self.0.recv());
        }
    }

    let log = Log::default();
    let tree = start(Supervisor::one_for_one("app").child(puppet("db", &log))).await;
    let (release, released) = std::sync::mpsc::channel();
    let held = SlowToDrop(released);
    let connection = async move {
        let _held = held;
        pending::<()>().await;
    };
    tree.spawn_once("connection", connection)
        .shutdown(Shutdown::BrutalKill);

    let db = actor(&tree, "db");
    let flush = async move {
        for _ in 0..100 {
            settle().await;
        }
        let _ = db.tell(Order::Note("flushed")).await;
        let _ = db.ask(Order::Count).await;
        drop(release);
    };
    add_buffer(&tree, flush).await;
    timeout(30 * SECOND, tree.shutdown()).await.unwrap();
    assert_eq!(log.take(), "+db flushed -db");
}

#[tokio::test(start_paused = true)]
async fn drain_is_repeated_once_late_work_has_ended() {
    let log = Log::default();
    let tree = start(Supervisor::one_for_one("app").child(puppet("db", &log))).await;
    let db = actor(&tree, "db");
    let flush = async move {
        sleep(SECOND).await;
        let _ = db.tell(Order::Note("flushed")).await;
        let _ = db.ask(Order::Count).await;
    };
    add_buffer(&tree, flush).await;
    let last = slow_to_stop("last", 4 * SECOND);
    tree.start_child(last).await.unwrap();

    // The second request outlasts the first wait, and ends while `last` stops.
    tree.spawn_once("request", sleep(4 * SECOND));
    let late = async {
        sleep(3 * SECOND).await;
        tree.spawn_once("request", sleep(3 * SECOND));
    };
    tokio::join!(tree.shutdown(), late);
    assert_eq!(log.take(), "+db flushed -db");
}

#[tokio::test(start_paused = true)]
async fn child_that_work_in_flight_has_to_do_without_is_reported() {
    let web = || Supervisor::one_for_one("web").child(Supervisor::dynamic("jobs"));
    let in_backoff = db().backoff(Backoff::constant(60 * SECOND));
    let group = Supervisor::one_for_all("app").child(db());
    let above = Supervisor::one_for_one("app").child(db()).child(web());
    let waiting = Supervisor::one_for_one("app").child(in_backoff);

    for (app, worker, fails_early) in [
        (group, "", false),
        (above, "web/jobs", false),
        (waiting.child(web()), "web/jobs", true),
    ] {
        let tree = start(app).await;
        let db = actor(&tree, "db");
        if fails_early {
            db.tell(Order::Fail).await.unwrap();
            settle().await;
        }
        let job = async move {
            sleep(SECOND).await;
            let _ = db.tell(Order::Fail).await;
            sleep(SECOND).await;
            assert!(db.ask(Order::Count).await.is_err());
        };
        tree.supervisor(worker).unwrap().spawn_once("job", job);

        let report = tree.shutdown().await;
        let failed = report.ended_badly.iter().map(|(path, _)| path);
        let named: Vec<_> = failed.chain(&report.unfinished).collect();
        assert_eq!(named, [&"/app/db".into()], "{worker:?} {fails_early}");
    }
}
