//! Reading a running tree: snapshots, metrics, totals, and lookups among many children.

use std::borrow::Cow;
use std::collections::HashSet;
use std::sync::{Arc, Barrier};
use std::time::Duration;

use crate::common::{Log, Order, actor, puppet, settle, system};
use futures_util::FutureExt;
use treewarden_runtime::host::Life;
use treewarden_runtime::plumbing::YieldNow;
use treewarden_runtime::{ExitReason, Mailbox, Overflow, Reader, Shedding, Totals, TreeSnapshot};
use treewarden_supervisor::{Child, ChildContext, ChildKind, Pool, Restart, Supervisor, Tree};

const SECOND: Duration = Duration::from_secs(1);
/// More children than fit in one slice.
const MANY: usize = 600;

async fn sessions(count: usize) -> Tree {
    let forever = || async { std::future::pending::<()>().await };
    let sessions = (0..count).map(|_| Child::future("session", forever));
    let sessions = Supervisor::dynamic("sessions").children(sessions);
    sessions.start(&system()).await.expect("it starts")
}

fn names(nodes: &[TreeSnapshot]) -> Vec<&str> {
    nodes.iter().map(TreeSnapshot::name).collect()
}

#[tokio::test(start_paused = true)]
async fn a_dynamic_child_is_found_by_its_path_as_long_as_it_is_there() {
    let tree = Supervisor::dynamic("app").start(&system()).await;
    let tree = tree.expect("it starts");
    let log = Log::default();
    for id in ["red", "blue"] {
        let child = tree.start_child(puppet(id, &log)).await;
        assert_eq!(
            child.expect("it starts").path().strip_prefix("/app/"),
            Some(match id {
                "red" => "red#1",
                _ => "blue#2",
            })
        );
    }
    let blue = actor(&tree, "/app/blue#2");
    assert_eq!(&*blue.path(), "/app/blue#2");
    for nobody in [
        "red#2",
        "blue",
        "blue#",
        "#2",
        "blue#02",
        "blue#3",
        "blue#2/child",
    ] {
        assert!(tree.actor::<Order>(nobody).is_err(), "{nobody}");
    }
    // The table slot is reused, but the number is not.
    let key = tree.which_children().await.expect("it runs")[1].key;
    tree.terminate_child(key).await.expect("it is there");
    tree.start_child(puppet("blue", &log))
        .await
        .expect("it starts");
    assert!(tree.actor::<Order>("blue#2").is_err());
    assert_eq!(&*actor(&tree, "blue#3").path(), "/app/blue#3");
}

#[tokio::test(start_paused = true)]
async fn snapshot_keeps_start_order_after_removals() {
    let tree = sessions(MANY).await;
    let children = tree.which_children().await.expect("it runs");
    for child in children.iter().step_by(3) {
        tree.terminate_child(child.key).await.expect("it is there");
    }
    let forever = || async { std::future::pending::<()>().await };
    for _ in 0..10 {
        let child = tree.start_child(Child::future("session", forever));
        child.await.expect("it starts");
    }
    let expected = (1..=MANY + 10).filter(|number| *number > MANY || number % 3 != 1);
    let expected: Vec<_> = expected.map(|number| format!("session#{number}")).collect();
    assert_eq!(names(&tree.inspect().children), expected);
}

#[tokio::test(start_paused = true)]
async fn concurrent_read_sees_each_child_at_most_once() {
    let tree = sessions(MANY).await;
    let before = tree.which_children().await.expect("it runs");
    let forever = || async { std::future::pending::<()>().await };
    let mut read = Vec::new();
    let mut slices = 0;
    for slice in tree.read() {
        slices += 1;
        assert!(
            slice.nodes.len() < MANY,
            "nobody is held up for all of them"
        );
        read.extend(slice.nodes.into_iter().map(|node| node.path));
        // Remove an early and a late child, and add others that reuse their slots.
        for child in [&before[slices], &before[MANY - slices]] {
            tree.terminate_child(child.key).await.expect("it is there");
            let child = tree.start_child(Child::future("session", forever));
            child.await.expect("it starts");
        }
    }
    assert!(slices > 1);
    let once: HashSet<_> = read.iter().cloned().collect();
    assert_eq!(once.len(), read.len(), "nobody is read twice");
    for number in slices + 2..=MANY - slices {
        let path = format!("/sessions/session#{number}");
        assert!(once.contains(&*path), "{path}");
    }
}

/// A child whose `inspect` blocks until the test releases it.
struct Slow {
    incarnation: u64,
    place: ChildContext,
    looked_at: Arc<Barrier>,
}

impl ChildKind for Slow {
    fn kind(&self) -> Cow<'static, str> {
        "slow".into()
    }

    fn start(&mut self, incarnation: u64) {
        self.incarnation = incarnation;
        self.place.observer().on_life(Life::Started { incarnation });
    }

    fn stop(&mut self) {
        self.place.observer().on_life(Life::Exited {
            incarnation: self.incarnation,
            reason: ExitReason::Shutdown,
            suspect: None,
        });
    }

    fn kill(&mut self) {}

    fn inspect(&self, _: &mut TreeSnapshot) {
        self.looked_at.wait();
        self.looked_at.wait();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn inspecting_a_subtree_does_not_block_its_ancestors() {
    let looked_at = Arc::new(Barrier::new(2));
    let slow = Child::custom("slow", {
        let looked_at = looked_at.clone();
        move |place| {
            let looked_at = looked_at.clone();
            Ok(Box::new(Slow {
                incarnation: 0,
                place,
                looked_at,
            }))
        }
    });
    let sub = Supervisor::one_for_one("sub").child(slow);
    let app = Supervisor::one_for_one("app").child(sub);
    let tree = app.start(&system()).await.expect("it starts");
    let snapshot = std::thread::spawn({
        let tree = tree.clone();
        move || tree.inspect()
    });
    looked_at.wait();
    let started = tree.start_child(puppet("a", &Log::default()));
    let started = tokio::time::timeout(60 * SECOND, started).await;
    looked_at.wait();
    assert!(matches!(started, Ok(Ok(_))), "{started:?}");
    let snapshot = snapshot.join().expect("it does not panic");
    assert_eq!(names(&snapshot.children[0].children), ["slow"]);
    std::mem::forget(tree); // the slow child never stops
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shutdown_of_a_subtree_resolves_while_a_reader_delays_its_start() {
    let looked_at = Arc::new(Barrier::new(2));
    let slow = Child::custom("slow", {
        let looked_at = looked_at.clone();
        move |place| {
            let looked_at = looked_at.clone();
            Ok(Box::new(Slow {
                incarnation: 0,
                place,
                looked_at,
            }))
        }
    });

    let app = Supervisor::one_for_one("app").child(Supervisor::one_for_one("sub").child(slow));
    let tree = app.start(&system()).await.expect("it starts");
    let sub = tree.supervisor("sub").expect("it is there");
    tree.terminate_child("sub").await.expect("it stops");

    let reader = std::thread::spawn({
        let sub = sub.clone();
        move || sub.inspect()
    });
    looked_at.wait();
    let mut start = std::pin::pin!(tree.restart_child("sub"));
    assert!(start.as_mut().now_or_never().is_none());

    // The pause lets the parent reach the locked subtree. A shorter one only weakens the test.
    std::thread::sleep(SECOND / 10);
    let is_resolved = sub.shutdown().now_or_never().is_some();
    looked_at.wait();
    reader.join().expect("it does not panic");

    // A shutdown that waits must have interrupted the start.
    assert!(is_resolved || start.await.is_err());
}

async fn tell(tree: &Tree, path: &str, orders: impl IntoIterator<Item = Order>) {
    for order in orders {
        actor(tree, path).tell(order).await.expect("it runs");
    }
    settle().await;
}

fn totals(tree: &Tree) -> Totals {
    tree.read().totals()
}

#[tokio::test(start_paused = true)]
async fn totals_do_not_decrease_when_children_are_removed() {
    let log = Log::default();
    let sheds = Mailbox::bounded(1).shed(Shedding::adaptive());
    let temporary = puppet("temporary", &log)
        .restart(Restart::Temporary)
        .mailbox(sheds);
    let session = Supervisor::one_for_one("session").child(puppet("a", &log));
    let app = Supervisor::one_for_one("app").intensity(100, SECOND);
    let app = app.child(temporary).child(Supervisor::dynamic("sessions"));
    let tree = app.start(&system()).await.expect("it starts");

    tell(&tree, "temporary", [Order::Busy(SECOND)]).await;
    let refused = (0..5).filter(|_| {
        let temporary = actor(&tree, "temporary");
        temporary.try_tell(Order::Note("no")).is_err()
    });
    let refused = refused.count() as u64;
    assert!(refused > 0);
    tokio::time::sleep(SECOND).await;
    let before = totals(&tree);
    assert_eq!(before.shed.total(), refused);
    let left = tree.terminate_child("temporary").await;
    left.expect("it is there");
    assert!(tree.actor::<Order>("temporary").is_err(), "it has left");
    let after = totals(&tree);
    assert_eq!(after.handled, before.handled);
    assert!(after.shed.total() >= refused, "{after:?}"); // its queue may be shed too

    // The totals also survive the removal of a whole subtree.
    let sessions = tree.supervisor("sessions").expect("it is there");
    let handle = sessions.start_child(session).await.expect("it starts");
    let a = format!("{}/a", handle.path());
    tell(&tree, &a, [Order::Note("x"), Order::Fail, Order::Note("y")]).await;
    let with_it = totals(&tree);
    assert_eq!((with_it.handled, with_it.restarts), (after.handled + 3, 1));
    sessions
        .terminate_child(&handle)
        .await
        .expect("it is there");
    assert_eq!(totals(&tree), with_it);

    // They also survive the shutdown.
    tree.shutdown().await;
    assert_eq!(totals(&tree), with_it);
}

#[tokio::test(start_paused = true)]
async fn totals_do_not_decrease_while_many_children_are_removed() {
    let tree = sessions(0).await;
    let mut actors = Vec::new();
    for _ in 0..MANY {
        let child = puppet("session", &Log::default()).restart(Restart::Temporary);
        let child = tree.start_child(child).await.expect("it starts");
        actors.push(child.actor::<Order>().expect("it runs"));
    }

    // The exits wait for a slow start, and are then handled together.
    let slow = Child::task("slow", |cx| async move {
        tokio::time::sleep(SECOND).await;
        cx.ready();
        std::future::pending::<std::io::Result<()>>().await
    });
    let stop_all = async {
        for actor in &actors {
            actor.tell(Order::Stop).await.expect("it runs");
        }
    };
    let reader = tokio::spawn({
        let tree = tree.clone();
        async move {
            tokio::time::sleep(SECOND).await;
            for _ in 0..100 {
                assert_eq!(totals(&tree).handled, MANY as u64);
                YieldNow::default().await;
            }
        }
    });
    let (started, ()) = tokio::join!(tree.start_child(slow), stop_all);
    started.expect("it starts");
    reader.await.expect("the total stays");
    assert_eq!(tree.inspect().children.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn totals_do_not_decrease_when_a_pool_shrinks() {
    let log = Log::default();
    let pool = Pool::new("pool", 3, move |_| puppet("worker", &log));
    let app = Supervisor::one_for_one("app").child(pool.child());
    let tree = app.start(&system()).await.expect("it starts");
    let workers = pool.find::<Order>(&tree).expect("they run");
    for worker in workers.all() {
        worker.tell(Order::Note("x")).await.expect("it runs");
    }
    settle().await;
    assert_eq!(totals(&tree).handled, 3);
    workers.resize(1).await.expect("it shrinks");
    assert_eq!((workers.count(), totals(&tree).handled), (1, 3));
}

#[tokio::test(start_paused = true)]
async fn reader_selects_by_path_depth_and_top_metric() {
    let log = Log::default();
    let sub = Supervisor::one_for_one("sub")
        .child(puppet("b", &log))
        .child(puppet("c", &log));
    let app = Supervisor::one_for_one("app")
        .child(puppet("a", &log))
        .child(sub);
    let system = system();
    let tree = app.start(&system).await.expect("it starts");
    tell(&tree, "sub/b", [Order::Note("x"), Order::Note("y")]).await;
    tell(&tree, "sub/c", [Order::Note("x")]).await;
    let paths = |reader: Reader| -> Vec<String> {
        let slices = reader.flat_map(|slice| {
            let above = slice.path.clone();
            let depth = slice.depth;
            slice
                .nodes
                .into_iter()
                .map(move |node| format!("{depth} {above} {}", node.path))
        });
        slices.collect()
    };
    assert_eq!(
        paths(tree.read().depth_max(0)),
        ["0 /app /app/a", "0 /app /app/sub"]
    );
    let sub = tree.supervisor("sub").expect("it is there");
    assert_eq!(
        paths(sub.read()),
        ["0 /app/sub /app/sub/b", "0 /app/sub /app/sub/c"]
    );
    let busiest = tree.read().top(2, |node| node.totals.handled);
    let busiest: Vec<_> = busiest
        .iter()
        .map(|node| (&*node.path, node.totals.handled))
        .collect();
    assert_eq!(busiest, [("/app/sub/b", 2), ("/app/sub/c", 1)]);

    let single = system.spawn_named(
        "single",
        crate::common::Puppet {
            id: "single",
            log,
            handled: 0,
        },
    );
    single
        .expect("the name is free")
        .tell(Order::Note("x"))
        .await
        .expect("it runs");
    settle().await;
    assert_eq!(
        paths(system.read().depth_max(0)),
        ["0 / /app", "0 / /single"]
    );
    assert_eq!(system.read().totals().handled, 4);
}

#[tokio::test(start_paused = true)]
async fn reading_reports_queue_depth_and_capacity() {
    let small =
        puppet("small", &Log::default()).mailbox(Mailbox::bounded(4).overflow(Overflow::Refuse));
    let tree = Supervisor::one_for_one("app")
        .child(small)
        .start(&system())
        .await;
    let tree = tree.expect("it starts");
    tell(
        &tree,
        "small",
        [Order::Busy(SECOND), Order::Note("x"), Order::Note("y")],
    )
    .await;
    let small = &tree.read().top(1, |node| node.queued)[0];
    assert_eq!((small.queued, small.capacity), (Some(2), Some(4)));
}
