//! `ActorRef::drain` on a supervised actor, and the drain with which a supervisor stops one.

use std::time::Duration;

use tokio::time::sleep;
use treewarden_supervisor::{Backoff, Child, Recycle, Restart, Supervisor, Tree};

use crate::common::{Log, Order, actor, puppet, system};

const SECOND: Duration = Duration::from_secs(1);

async fn start(supervisor: Supervisor, log: &Log) -> Tree {
    let supervisor = supervisor.intensity(100, SECOND);
    let tree = supervisor.start(&system()).await.unwrap();
    log.take();
    tree
}

fn with_backoff(id: &'static str, log: &Log) -> Child {
    puppet(id, log).backoff(Backoff::constant(10 * SECOND))
}

fn queue(tree: &Tree, id: &str, orders: impl IntoIterator<Item = Order>) {
    for order in orders {
        actor(tree, id).try_tell(order).unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn drain_outlasts_a_crash_and_ends_with_one_normal_exit() {
    for (restart, expected) in [
        (Restart::Permanent, "-a +a x -a +a"),
        (Restart::Transient, "-a +a x -a"),
        (Restart::Temporary, "-a"),
    ] {
        for is_in_backoff in [false, true] {
            let log = Log::default();
            let child = with_backoff("a", &log).restart(restart);
            let tree = start(Supervisor::one_for_one("app").child(child), &log).await;
            let a = actor(&tree, "a");
            queue(&tree, "a", [Order::Fail, Order::Note("x")]);

            if is_in_backoff {
                sleep(SECOND).await;
            }
            a.drain();
            sleep(100 * SECOND).await;
            assert_eq!(log.take(), expected, "{restart:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn drain_of_a_failed_child_outlasts_the_restart_of_its_group() {
    let log = Log::default();
    let a = with_backoff("a", &log).restart(Restart::Transient);
    let app = Supervisor::one_for_all("app").children([a, puppet("b", &log)]);
    let tree = start(app, &log).await;

    queue(&tree, "a", [Order::Fail, Order::Note("x")]);
    actor(&tree, "a").drain();
    sleep(100 * SECOND).await;

    // `b` starts while `a` drains, so its place in the log is not fixed.
    let log = log.take();
    assert!(log.contains(" +b"), "{log}");
    assert_eq!(log.replacen(" +b", "", 1), "-a -b +a x -a");
}

#[tokio::test(start_paused = true)]
async fn drain_of_a_sibling_that_awaits_its_group_outlasts_the_restart() {
    let log = Log::default();
    let b = puppet("b", &log).restart(Restart::Transient);
    let app = Supervisor::one_for_all("app").children([with_backoff("a", &log), b]);
    let tree = start(app, &log).await;

    queue(&tree, "a", [Order::Fail]);
    sleep(SECOND).await;
    actor(&tree, "b").drain();
    sleep(100 * SECOND).await;
    assert_eq!(log.take(), "-a -b +a +b -b");
}

#[tokio::test(start_paused = true)]
async fn drain_takes_precedence_over_recycling() {
    let log = Log::default();
    let child = puppet("a", &log).restart(Restart::Transient);
    let child = child.recycle(Recycle::new().age(10 * SECOND));
    let tree = start(Supervisor::one_for_one("app").child(child), &log).await;

    queue(&tree, "a", [Order::Busy(20 * SECOND), Order::Note("x")]);
    sleep(15 * SECOND).await;
    actor(&tree, "a").drain();
    sleep(100 * SECOND).await;
    assert_eq!(log.take(), "x -a");
}

#[tokio::test(start_paused = true)]
async fn drain_by_a_supervisor_ends_with_its_incarnation() {
    let log = Log::default();
    let b = puppet("b", &log).drain(true).restart(Restart::Transient);
    let app = Supervisor::one_for_all("app").children([puppet("a", &log), b]);
    let tree = start(app, &log).await;

    // A stop by a call also ends a drain that the program has requested.
    queue(&tree, "b", [Order::Busy(SECOND), Order::Fail]);
    actor(&tree, "b").drain();
    tree.terminate_child("b").await.unwrap();
    tree.restart_child("b").await.unwrap();
    queue(&tree, "b", [Order::Note("x")]);
    sleep(100 * SECOND).await;
    assert_eq!(log.take(), "-b +b x");
}
