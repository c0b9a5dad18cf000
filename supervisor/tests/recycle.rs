//! Recycling: periodic restarts of children that have not failed.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use crate::common::{Log, Order, actor, next, puppet, settle, system};
use tokio::time::sleep;
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Reply};
use treewarden_supervisor::{Child, Due, Pool, Recycle, Report, Restart, Supervisor, Tree};

const SECOND: Duration = Duration::from_secs(1);

async fn start(supervisor: Supervisor) -> Tree {
    supervisor.start(&system()).await.expect("it starts")
}

#[tokio::test(start_paused = true)]
async fn recycling_by_age_does_not_count_as_a_restart() {
    let log = Log::default();
    let old = puppet("old", &log)
        .restart(Restart::Transient)
        .recycle(Recycle::new().age(100 * SECOND));
    let app = Supervisor::one_for_all("app").intensity(0, SECOND);
    let tree = start(app.child(old).child(puppet("b", &log))).await;
    log.take();
    sleep(89 * SECOND).await;
    assert_eq!(log.take(), "");
    sleep(12 * SECOND).await;
    assert_eq!(log.take(), "-old +old", "its sibling goes on");
    sleep(1000 * SECOND).await;
    assert!(log.take().matches("+old").count() >= 9);
    assert_eq!(tree.inspect().children[0].restarts, 0);
}

/// An actor that runs piped tasks, stashes messages, and counts the messages that it handles.
struct Busy {
    handled: Arc<AtomicU64>,
}

enum Msg {
    /// A piped task replies after this delay.
    Work(Duration, Reply<()>),
    Done(Reply<()>),
    /// Stashed by the first incarnation, and answered by a later one.
    Later(Reply<u64>),
}

impl Actor for Busy {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        self.handled.fetch_add(1, Ordering::Relaxed);
        match msg {
            Msg::Work(time, reply) => cx.pipe(sleep(time), |()| Msg::Done(reply)).await,
            Msg::Done(reply) => reply.send(()),
            Msg::Later(reply) if cx.incarnation() == 1 => {
                let stashed = cx.stash(Msg::Later(reply));
                stashed.map_err(|full| Failure::msg(full.to_string()))?;
            }
            Msg::Later(reply) => reply.send(cx.incarnation()),
        }
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn recycling_loses_no_messages_or_replies() {
    let handled = Arc::new(AtomicU64::new(0));
    let busy = {
        let handled = handled.clone();
        Child::actor("busy", move |_| {
            let handled = handled.clone();
            async { Ok(Busy { handled }) }
        })
    };
    let tree =
        start(Supervisor::one_for_one("app").child(busy.recycle(Recycle::new().messages(10))))
            .await;
    let busy: ActorRef<Msg> = tree.actor("busy").expect("it is there");
    let later = tokio::spawn({
        let busy = busy.clone();
        async move { busy.ask(Msg::Later).await }
    });
    // A slow task is still running when the actor is due for recycling.
    let slow = tokio::spawn({
        let busy = busy.clone();
        async move { busy.ask(|reply| Msg::Work(20 * SECOND, reply)).await }
    });
    for _ in 0..200 {
        let done = busy.ask(|reply| Msg::Work(SECOND / 10, reply)).await;
        done.expect("no answer is lost");
    }
    assert!(slow.await.expect("no panic").is_ok());
    assert!(later.await.expect("no panic").expect("it was kept") > 1);
    assert!(busy.incarnation() > 2);
    assert_eq!(tree.system().dead_letters().total(), 0);
    // Two messages for each piece of work, and the stashed message is handled twice.
    assert_eq!(handled.load(Ordering::Relaxed), 2 * 201 + 2);
}

#[tokio::test(start_paused = true)]
async fn pool_recycles_one_worker_at_a_time() {
    let log = Log::default();
    let pool = Pool::new("pool", 8, move |_| {
        puppet("worker", &log).recycle(Recycle::new().age(60 * SECOND))
    });
    let tree = start(Supervisor::one_for_one("app").child(pool.child())).await;
    let workers = pool.find::<Order>(&tree).expect("they are there");
    // Keep all workers busy, so that each exit takes time.
    for worker in workers.all() {
        for _ in 0..40 {
            worker.tell(Order::Busy(3 * SECOND)).await.expect("it runs");
        }
    }
    let mut events = tree.events();
    let mut on_the_way = None;
    let mut renewed = 0;
    while renewed < 16 {
        let event = next(&mut events, |report| {
            matches!(report, Report::Renewing { .. } | Report::Started { .. })
        });
        let event = event.await;
        if let Report::Renewing { due, .. } = event.report {
            assert_eq!(due, Due::Age);
            assert_eq!(on_the_way.replace(event.path), None, "one at a time");
        } else {
            assert_eq!(on_the_way.take(), Some(event.path), "it runs again");
            renewed += 1;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn child_is_recycled_above_its_memory_limit() {
    let size = Arc::new(AtomicU64::new(0));
    let measure = {
        let size = size.clone();
        move || size.load(Ordering::Relaxed)
    };
    let cache = Child::future("cache", std::future::pending::<()>);
    let cache = cache.recycle(Recycle::new().memory(1000, measure));
    let tree = start(Supervisor::one_for_one("app").child(cache)).await;
    let mut events = tree.events();
    size.store(1000, Ordering::Relaxed);
    sleep(10 * SECOND).await;
    assert!(events.try_recv().is_err(), "it is as large as it may be");
    size.store(1001, Ordering::Relaxed);
    let renewing = next(&mut events, |report| {
        matches!(report, Report::Renewing { .. })
    })
    .await;
    assert_eq!(
        renewing.to_string(),
        "/app/cache is recycled: it holds too much memory"
    );
    size.store(0, Ordering::Relaxed);
    next(&mut events, |report| {
        matches!(report, Report::Started { .. })
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn failure_during_recycling_counts_as_a_failure() {
    let log = Log::default();
    let child = puppet("a", &log).recycle(Recycle::new().age(10 * SECOND));
    let tree = start(
        Supervisor::one_for_one("app")
            .intensity(0, SECOND)
            .child(child),
    )
    .await;
    let a = actor(&tree, "a");
    a.tell(Order::Busy(20 * SECOND)).await.expect("it runs");
    sleep(15 * SECOND).await;
    let mut events = tree.events();
    // The actor has been asked to exit for recycling, and is killed before it finishes.
    a.kill();
    let exited = next(&mut events, |report| {
        matches!(report, Report::Exited { .. })
    })
    .await;
    assert_eq!(
        exited.to_string(),
        "/app/a exited: killed; it was handling busy"
    );
    settle().await;
    assert_eq!(tree.wait().await.kind(), "escalated");
}
