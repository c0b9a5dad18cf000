//! Examples of features that meet. `life` checks random combinations.

use std::future::pending;
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};
use treewarden_runtime::{ActorRef, ExitReason, Failure};
use treewarden_supervisor::{
    AdminError, AutoShutdown, Autoscale, Backoff, Child, PartitionSupervisor, Pool, QueueFate,
    Recycle, Restart, Shutdown, Supervisor, Tree,
};

use crate::common::{Log, Order, Puppet, actor, puppet, system};

const SECOND: Duration = Duration::from_secs(1);

async fn start(supervisor: Supervisor) -> Tree {
    supervisor.start(&system()).await.unwrap()
}

async fn crash(tree: &Tree, path: &str) {
    actor(tree, path).tell(Order::Fail).await.unwrap();
    sleep(SECOND).await;
}

fn quiet(id: &'static str) -> Child {
    puppet(id, &Log::default())
}

/// Returns an actor whose restarts fail permanently.
fn starts_once(id: &'static str, log: &Log) -> Child {
    let log = log.clone();
    Child::actor(id, move |init| {
        let log = log.clone();
        std::future::ready(match init.incarnation() {
            1 => Ok(Puppet {
                id,
                log,
                handled: 0,
            }),
            _ => {
                log.note(format!("!{id}"));
                Err(Failure::permanent("unreadable"))
            }
        })
    })
}

#[tokio::test(start_paused = true)]
async fn actor_that_is_recycled_as_a_drain_begins_serves_the_work_in_flight() {
    let recycled = quiet("a").recycle(Recycle::new().age(SECOND));
    let tree = start(Supervisor::one_for_one("app").child(recycled)).await;
    let a = actor(&tree, "a");
    a.tell(Order::Busy(2 * SECOND)).await.unwrap();
    sleep(3 * SECOND / 2).await;

    let work = tree.spawn_once("work", async move {
        for _ in 0..3 {
            sleep(SECOND).await;
            a.ask(Order::Count).await?;
        }
        Ok::<(), Failure>(())
    });
    assert!(tree.shutdown().await.is_clean());
    assert!(matches!(work.await, ExitReason::Normal));
}

#[tokio::test(start_paused = true)]
async fn change_can_declare_a_running_child_as_intake() {
    let log = Log::default();
    let a = puppet("a", &log);
    let app = Supervisor::one_for_one("app");
    let tree = start(app.clone().children([a.clone(), puppet("b", &log)])).await;
    tree.change(app.child(a.intake())).await.unwrap();
    tree.shutdown().await;
    assert_eq!(log.take(), "+a +b -a -b");
}

#[tokio::test(start_paused = true)]
async fn listed_dynamic_children_keep_their_addresses_after_a_change() {
    let rooms = Supervisor::dynamic("rooms").children([quiet("room"), quiet("room")]);
    let tree = start(Supervisor::one_for_one("app").child(rooms.clone())).await;
    let paths = ["rooms/room", "rooms/room#2"];
    let before = paths.map(|path| actor(&tree, path));

    let subtree = tree.supervisor("rooms").unwrap();
    subtree.change(rooms).await.unwrap();
    subtree.kill();
    sleep(SECOND).await;
    assert_eq!(paths.map(|path| actor(&tree, path)), before);
}

#[tokio::test(start_paused = true)]
async fn restart_restores_a_child_whose_id_an_added_one_had_taken() {
    let log = Log::default();
    let subtree = Supervisor::one_for_one("sub").child(puppet("a", &log));
    let tree = start(Supervisor::one_for_one("app").child(subtree)).await;
    let subtree = tree.supervisor("sub").unwrap();
    subtree.terminate_child("a").await.unwrap();
    subtree.delete_child("a").await.unwrap();
    subtree.start_child(quiet("a")).await.unwrap();

    subtree.kill();
    sleep(SECOND).await;
    assert_eq!(log.take(), "+a -a +a");
}

#[tokio::test(start_paused = true)]
async fn added_subtree_can_use_a_child_above_it() {
    let tree = start(Supervisor::one_for_one("app").child(quiet("store"))).await;
    let user = |name| {
        let task = Child::using(name).future("user", |_: ActorRef<Order>| pending());
        Supervisor::one_for_one("sub")
            .intensity(0, SECOND)
            .child(task)
    };
    tree.start_child(user("store")).await.unwrap();
    sleep(SECOND).await;
    assert_eq!(tree.inspect().children[1].restarts, 0);
}

#[tokio::test(start_paused = true)]
async fn wait_sees_an_exit_that_a_restart_has_followed() {
    let tree = start(Supervisor::one_for_one("app").child(Supervisor::one_for_one("sub"))).await;
    let subtree = tree.supervisor("sub").unwrap();
    let mut wait = Box::pin(subtree.wait());
    assert!(timeout(SECOND, &mut wait).await.is_err());
    subtree.kill();
    sleep(SECOND).await;
    assert!(matches!(
        timeout(SECOND, wait).await,
        Ok(ExitReason::Killed)
    ));
}

#[tokio::test(start_paused = true)]
async fn permanent_failure_in_a_group_stops_only_that_child() {
    for supervisor in [
        Supervisor::one_for_all("app"),
        Supervisor::rest_for_one("app"),
    ] {
        let log = Log::default();
        let tree = start(
            supervisor
                .child(starts_once("a", &log))
                .child(puppet("b", &log)),
        )
        .await;
        log.take();
        crash(&tree, "a").await;
        assert!(log.take().ends_with("-b !a +b"));
        assert_eq!(tree.count_children().await.unwrap().active, 1);
    }
}

#[tokio::test(start_paused = true)]
async fn permanent_failure_of_a_significant_child_counts_as_its_end() {
    use AutoShutdown::{AllSignificant, AnySignificant};
    let significant = |child: Child| child.restart(Restart::Transient).significant(true);
    for new in [Supervisor::one_for_one, Supervisor::one_for_all] {
        for (auto_shutdown, ends) in [(AnySignificant, true), (AllSignificant, false)] {
            let children = [starts_once("a", &Log::default()), quiet("b")].map(significant);
            let tree = start(new("app").auto_shutdown(auto_shutdown).children(children)).await;
            crash(&tree, "a").await;
            assert_eq!(timeout(SECOND, tree.wait()).await.is_ok(), ends);
        }
    }
}

/// Starts a subtree whose restart takes ten seconds.
async fn slow_to_restart(subtree: Supervisor) -> Tree {
    let subtree = Child::from(subtree).backoff(Backoff::constant(10 * SECOND));
    start(Supervisor::one_for_one("app").child(subtree)).await
}

async fn kill(tree: &Tree, path: &str) {
    tree.supervisor(path).unwrap().kill();
    sleep(SECOND).await;
}

#[tokio::test(start_paused = true)]
async fn resize_during_a_restart_changes_nothing_and_can_be_repeated() {
    let plan = PartitionSupervisor::new("parts", 4, |_| quiet("part"));
    let tree = slow_to_restart(plan.child()).await;
    let partitions = plan.find::<Order>(&tree).unwrap();
    kill(&tree, "parts").await;
    assert!(matches!(
        partitions.resize(2).await,
        Err(AdminError::ShuttingDown)
    ));
    assert_eq!(partitions.count(), 4);

    sleep(10 * SECOND).await;
    partitions.resize(2).await.unwrap();
    assert_eq!(tree.inspect().children[0].children.len(), 2);
}

#[tokio::test(start_paused = true)]
async fn autoscaler_outlasts_a_restart_and_ends_with_the_tree() {
    let pool = Pool::new("pool", 4, |_| quiet("worker"));
    let tree = slow_to_restart(pool.child()).await;
    let workers = pool.find::<Order>(&tree).unwrap();
    kill(&tree, "pool").await;

    let scaled = workers.clone();
    let autoscale = Autoscale::between(1, 4).cool_down(2 * SECOND);
    let scaler = tokio::spawn(async move { scaled.scale_by_load(autoscale).await });
    sleep(20 * SECOND).await;
    assert_eq!(workers.count(), 1);
    assert_eq!(tree.inspect().children[0].children.len(), 1);
    assert!(!scaler.is_finished());
    tree.shutdown().await;
    assert!(timeout(2 * SECOND, scaler).await.is_ok());
}

#[tokio::test(start_paused = true)]
async fn panic_of_the_factory_fails_a_resize_and_changes_nothing() {
    let pool = Pool::new("pool", 2, |number| quiet(["a", "b"][number]));
    let tree = start(Supervisor::one_for_one("app").child(pool.child())).await;
    let workers = pool.find::<Order>(&tree).unwrap();
    let resized = workers.resize(3).await;
    assert!(matches!(
        resized,
        Err(AdminError::StartFailed(ExitReason::Panicked(_)))
    ));
    assert_eq!(workers.count(), 2);
}

#[test]
fn resize_completes_after_the_runtime_of_its_caller_has_ended() {
    let runtime = || {
        tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .build()
            .unwrap()
    };
    let own = runtime();
    let pool = Pool::new("pool", 1, |_| quiet("worker"));
    let tree = own.block_on(start(Supervisor::one_for_one("app").child(pool.child())));
    let workers = pool.find::<Order>(&tree).unwrap();

    assert!(
        runtime()
            .block_on(async { timeout(SECOND, workers.resize(4)).await })
            .is_err()
    );
    own.block_on(async { sleep(SECOND).await });
    assert_eq!(workers.count(), 4);
}

#[tokio::test(start_paused = true)]
async fn server_without_shutdown_time_is_not_reported_as_blocking() {
    let (_clients, listener) = mpsc::channel::<()>(1);
    let tree = start(Supervisor::one_for_one("app")).await;
    let server = tree.serve("server", listener, |(), _| pending::<()>());
    let _server = server.shutdown(Shutdown::Timeout(Duration::ZERO));
    sleep(SECOND).await;
    let report = tree.shutdown().await;
    assert!(
        report.stalled.iter().all(|stall| stall.reason.is_some()),
        "{report}"
    );
}

/// Returns a transient subtree whose child `a` takes two seconds to stop after `occupy`.
fn transient_subtree(log: &Log) -> Child {
    let subtree = Supervisor::one_for_one("sub").child(puppet("a", log));
    Child::from(subtree).restart(Restart::Transient)
}

/// Keeps `sub/a` busy, with one more message in its queue.
async fn occupy(tree: &Tree) {
    let a = actor(tree, "sub/a");
    a.tell(Order::Busy(2 * SECOND)).await.unwrap();
    a.tell(Order::Note("queued")).await.unwrap();
    sleep(SECOND / 10).await;
}

#[tokio::test(start_paused = true)]
async fn transient_intake_subtree_keeps_its_queues_in_a_group_restart() {
    let log = Log::default();
    let subtree = transient_subtree(&log).queue_on_group_restart(QueueFate::Keep);
    let children = [
        subtree.intake(),
        quiet("b").backoff(Backoff::constant(SECOND)),
    ];
    let slow = quiet("slow");
    let tree = start(
        Supervisor::one_for_all("app")
            .children(children)
            .child(slow),
    )
    .await;

    // The subtree exits while the group still waits for its last child.
    let busy = Order::Busy(4 * SECOND);
    actor(&tree, "slow").tell(busy).await.unwrap();
    occupy(&tree).await;
    crash(&tree, "b").await;
    sleep(10 * SECOND).await;
    assert_eq!(log.take(), "+a -a +a queued");
}

#[tokio::test(start_paused = true)]
async fn transient_subtree_keeps_its_queues_if_a_change_meets_its_recycling() {
    let log = Log::default();
    let subtree = transient_subtree(&log).recycle(Recycle::new().age(SECOND));
    let app = Supervisor::one_for_one("app").child(subtree);
    let tree = start(app.clone()).await;

    occupy(&tree).await;
    sleep(SECOND).await;
    tree.change(app).await.unwrap();
    sleep(SECOND).await;
    assert_eq!(log.take(), "+a -a +a queued");
}

#[tokio::test(start_paused = true)]
async fn backoff_of_a_recycled_child_does_not_hold_up_the_next_recycling() {
    let log = Log::default();
    let first = quiet("a").recycle(Recycle::new().age(10 * SECOND));
    let first = first.backoff(Backoff::constant(3600 * SECOND));
    let second = puppet("b", &log).recycle(Recycle::new().age(20 * SECOND));
    let tree = start(Supervisor::one_for_one("app").children([first, second])).await;

    sleep(11 * SECOND).await;
    crash(&tree, "a").await;
    sleep(10 * SECOND).await;
    assert_eq!(log.take(), "+b -b +b");
}

#[tokio::test(start_paused = true)]
async fn group_restart_leaves_out_a_child_that_has_failed_permanently() {
    let log = Log::default();
    let app = Supervisor::one_for_all("app").intensity(10, SECOND);
    let tree = start(app.children([starts_once("a", &log), puppet("b", &log)])).await;
    crash(&tree, "a").await;

    for _ in 0..2 {
        log.take();
        crash(&tree, "b").await;
        assert_eq!(log.take(), "-b +b");
        assert!(tree.restart_child("a").await.is_err());
        assert_eq!(log.take(), "!a");
    }
}
