//! A start that asks a sibling whose restart would have to wait for that start.

use std::time::Duration;

use tokio::time::{sleep, timeout};
use treewarden_runtime::{ActorRef, Failure};
use treewarden_supervisor::{Backoff, Child, Restart, Supervisor, Tree};

use crate::common::{Log, Order, Puppet, actor, puppet, system};

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);

fn groups() -> [Supervisor; 2] {
    let groups = [
        Supervisor::one_for_all("app"),
        Supervisor::rest_for_one("app"),
    ];
    groups.map(|group| group.intensity(10, SECOND))
}

fn slow_to_start() -> Child {
    Child::task("slow", |cx| async move {
        sleep(SECOND).await;
        cx.ready();
        cx.cancelled().await;
        Ok::<(), Failure>(())
    })
}

/// Returns each kind of child that asks the store after a second of its start.
fn users() -> [Child; 3] {
    let task = Child::using("store").task("user", |cx, store: ActorRef<Order>| async move {
        sleep(SECOND).await;
        store.ask(Order::Count).await?;
        cx.ready();
        cx.cancelled().await;
        Ok::<(), Failure>(())
    });
    let actor = Child::using("store").actor("user", |_, store: ActorRef<Order>| async move {
        sleep(SECOND).await;
        Ok(Puppet {
            id: "user",
            log: Log::default(),
            handled: store.ask(Order::Count).await?,
        })
    });
    let subtree = Supervisor::one_for_one("user").children([slow_to_start(), actor.clone()]);
    [task, actor, subtree.into()]
}

async fn fail_store(tree: &Tree) {
    actor(tree, "store").tell(Order::Fail).await.unwrap();
    sleep(SECOND / 2).await;
}

async fn assert_running(tree: &Tree, count: usize) {
    sleep(MINUTE).await;
    let counts = timeout(MINUTE, tree.count_children()).await;
    let active = counts.ok().map(|counts| counts.unwrap().active);
    assert_eq!(active, Some(count), "{}", tree.inspect());
}

#[tokio::test(start_paused = true)]
async fn group_recovers_from_a_crash_during_its_restart() {
    for app in groups() {
        for user in users() {
            // With a child in between, the store crashes before the start of its user begins.
            for between in [None, Some(slow_to_start())] {
                let count = 2 + usize::from(between.is_some());
                let app = app.clone().child(puppet("store", &Log::default()));
                let app = app.children(between).child(user.clone());
                let tree = app.start(&system()).await.unwrap();
                fail_store(&tree).await;
                fail_store(&tree).await;
                assert_running(&tree, count).await;
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn start_for_a_call_does_not_outlast_the_backoff_of_its_group() {
    for app in groups() {
        for user in users() {
            let store = puppet("store", &Log::default()).backoff(Backoff::constant(5 * SECOND));
            let app = app.clone().children([store, user]);
            let tree = app.start(&system()).await.unwrap();
            fail_store(&tree).await;

            let restarted = timeout(MINUTE, tree.restart_child("user")).await;
            assert!(matches!(restarted, Ok(Err(_))), "{}", tree.inspect());
            assert_running(&tree, 2).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn start_does_not_wait_for_a_dependency_that_is_not_restarted() {
    for app in groups() {
        for user in users() {
            let store = puppet("store", &Log::default()).restart(Restart::Transient);
            let tree = app.clone().child(store).start(&system()).await.unwrap();
            let store = actor(&tree, "store");
            store.tell(Order::Busy(SECOND / 2)).await.unwrap();
            store.tell(Order::Stop).await.unwrap();

            let started = timeout(MINUTE, tree.start_child(user)).await;
            assert!(matches!(started, Ok(Err(_))), "{}", tree.inspect());
        }
    }
}
