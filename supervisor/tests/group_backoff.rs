//! Calls and exits that arrive while a group waits for the backoff of one of its children.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{sleep, timeout};
use treewarden_supervisor::{AutoShutdown, Backoff, Child, Restart, Supervisor, Tree};

use crate::common::{Log, Order, actor, failing, puppet, settle, system};

const BACKOFF: Duration = Duration::from_secs(10);
const GROUPS: [fn(&'static str) -> Supervisor; 2] =
    [Supervisor::one_for_all, Supervisor::rest_for_one];

/// Returns the child that `in_backoff` crashes.
fn slow(log: &Log) -> Child {
    puppet("slow", log).backoff(Backoff::constant(BACKOFF))
}

async fn order(tree: &Tree, id: &str, order: Order) {
    actor(tree, id).tell(order).await.unwrap();
    settle().await;
}

async fn in_backoff(supervisor: Supervisor, log: &Log) -> Tree {
    let supervisor = supervisor.intensity(10, BACKOFF);
    let tree = supervisor.start(&system()).await.unwrap();
    order(&tree, "slow", Order::Fail).await;
    log.take();
    tree
}

#[tokio::test(start_paused = true)]
async fn child_restarts_with_its_group_after_a_failed_manual_start() {
    for group in GROUPS {
        let log = Log::default();
        let failures = Arc::new(Mutex::new(0));
        let children = [slow(&log), failing("b", &log, &failures)];
        let tree = in_backoff(group("app").children(children), &log).await;
        actor(&tree, "b").tell(Order::Note("queued")).await.unwrap();

        *failures.lock().unwrap() = 1;
        assert!(tree.restart_child("b").await.is_err());
        sleep(2 * BACKOFF).await;
        assert_eq!(log.take(), "!b +slow +b queued");
    }
}

#[tokio::test(start_paused = true)]
async fn significant_child_that_awaits_its_group_keeps_the_tree_running() {
    let log = Log::default();
    let job = |id| {
        puppet(id, &log)
            .restart(Restart::Transient)
            .significant(true)
    };
    let app = Supervisor::rest_for_one("app").auto_shutdown(AutoShutdown::AllSignificant);
    let tree = in_backoff(app.children([job("a"), slow(&log), job("b")]), &log).await;

    order(&tree, "a", Order::Stop).await;
    assert!(timeout(2 * BACKOFF, tree.wait()).await.is_err());
    assert_eq!(log.take(), "-a +slow +b");

    order(&tree, "b", Order::Stop).await;
    assert!(timeout(BACKOFF, tree.wait()).await.is_ok());
}

#[tokio::test(start_paused = true)]
async fn end_of_a_backoff_spares_the_jobs_that_were_added_during_it() {
    for group in GROUPS {
        let log = Log::default();
        let tree = in_backoff(group("app").child(slow(&log)), &log).await;

        let temporary = puppet("temporary", &log).restart(Restart::Temporary);
        tree.start_child(temporary).await.unwrap();
        let of_job = log.clone();
        tree.spawn("job", move || {
            of_job.note("+job");
            sleep(3 * BACKOFF)
        });
        sleep(2 * BACKOFF).await;
        assert_eq!(log.take(), "+temporary +job +slow");

        // They belong to the group at its next failure.
        order(&tree, "slow", Order::Fail).await;
        sleep(2 * BACKOFF).await;
        assert_eq!(log.take(), "-slow -temporary +slow +job");
    }
}

#[tokio::test(start_paused = true)]
async fn terminated_child_stays_stopped_if_a_later_one_fails_in_the_backoff() {
    let log = Log::default();
    let children = [slow(&log), puppet("b", &log), puppet("c", &log)];
    let tree = in_backoff(Supervisor::rest_for_one("app").children(children), &log).await;

    tree.terminate_child("b").await.unwrap();
    tree.restart_child("c").await.unwrap();
    order(&tree, "c", Order::Fail).await;
    sleep(2 * BACKOFF).await;
    assert_eq!(log.take(), "+c -c +c -c +slow +c");
}

#[tokio::test(start_paused = true)]
async fn child_that_fails_before_its_turn_keeps_its_queue_and_history() {
    let log = Log::default();
    let slow = crate::common::slow_to_stop("slow", Duration::from_secs(5));
    let app = Supervisor::one_for_all("app").children([puppet("a", &log), puppet("b", &log), slow]);
    let tree = app.start(&system()).await.unwrap();

    let b = actor(&tree, "b");
    for order in [Order::Busy(Duration::from_secs(1)), Order::Fail] {
        b.tell(order).await.unwrap();
    }
    actor(&tree, "a").tell(Order::Fail).await.unwrap();
    assert_eq!(b.ask(Order::Count).await, Ok(1));
    assert_eq!(tree.inspect().children[1].last_exits.len(), 1);
}
