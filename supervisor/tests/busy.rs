//! Requests and exits that arrive while a supervisor is starting or stopping a child.

use std::future::pending;
use std::time::Duration;

use tokio::time::sleep;
use treewarden_runtime::Failure;
use treewarden_supervisor::{AdminError, Child, Supervisor, Tree};

use crate::common::{Log, Order, actor, puppet, settle, system};

const SECOND: Duration = Duration::from_secs(1);

/// Returns a child that takes three seconds to start, and as long to stop.
fn slow(id: &'static str) -> Child {
    Child::task(id, |cx| async move {
        sleep(3 * SECOND).await;
        cx.ready();
        cx.cancelled().await;
        sleep(3 * SECOND).await;
        Ok::<(), Failure>(())
    })
}

async fn start(supervisor: Supervisor) -> Tree {
    supervisor.start(&system()).await.expect("it starts")
}

#[tokio::test(start_paused = true)]
async fn futures_of_one_name_all_start_after_a_slow_child() {
    let app = Supervisor::one_for_one("app").child(slow("first"));
    let tree = app.launch(&system()).unwrap();
    let (added, ()) = tokio::join!(tree.start_child(slow("added")), async {
        for name in ["loop", "loop", "added"] {
            tree.spawn(name, pending::<()>);
        }
    });
    added.unwrap();

    let children = tree.which_children().await.unwrap();
    let ids: Vec<_> = children.iter().map(|child| &*child.id).collect();
    assert_eq!(ids, ["first", "added", "loop", "loop#1", "added#2"]);
}

#[tokio::test(start_paused = true)]
async fn group_restart_does_not_repeat_a_future_that_has_returned() {
    let log = Log::default();
    let tree = start(Supervisor::one_for_all("app").child(puppet("a", &Log::default()))).await;
    let runs = log.clone();
    let job = tree.spawn("job", move || {
        let runs = runs.clone();
        async move {
            sleep(4 * SECOND).await;
            runs.note("done");
        }
    });
    tree.start_child(slow("last")).await.unwrap();

    // The job returns while the group waits for the stop of the last child.
    actor(&tree, "a").tell(Order::Fail).await.unwrap();
    assert_eq!(job.await.kind(), "normal");
    sleep(60 * SECOND).await;
    assert_eq!(log.take(), "done");
}

#[tokio::test(start_paused = true)]
async fn group_restart_does_not_run_an_aborted_future() {
    let log = Log::default();
    let app = Supervisor::one_for_all("app").child(puppet("a", &Log::default()));
    let tree = start(app.child(slow("b"))).await;
    let runs = log.clone();
    let job = tree.spawn("job", move || {
        runs.note("run");
        pending::<()>()
    });
    settle().await;

    actor(&tree, "a").tell(Order::Fail).await.unwrap();
    sleep(SECOND).await;
    job.abort();
    assert_eq!(job.await.kind(), "shutdown");
    assert_eq!(log.take(), "run");
}

#[tokio::test(start_paused = true)]
async fn change_is_refused_at_once_while_the_children_stop() {
    let tree = start(Supervisor::one_for_one("app")).await;
    let own = tree.clone();
    let reloader = Child::task("reloader", move |cx| {
        let own = own.clone();
        async move {
            cx.ready();
            cx.cancelled().await;
            let changed = own.change(Supervisor::one_for_one("app")).await;
            assert!(matches!(changed, Err(AdminError::ShuttingDown)));
            Ok::<(), Failure>(())
        }
    });
    tree.start_child(reloader).await.unwrap();

    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn stopped_intake_cannot_be_restarted_during_the_drain() {
    let intake = Child::future("intake", pending).intake();
    let tree = start(Supervisor::one_for_one("app").child(intake)).await;
    tree.spawn_once("work", sleep(3 * SECOND));

    let (_, restarted) = tokio::join!(tree.shutdown(), async {
        sleep(SECOND).await;
        tree.restart_child("intake").await
    });
    let is_refused = matches!(restarted, Err(AdminError::ShuttingDown));
    assert!(is_refused, "{restarted:?}");
}

#[tokio::test(start_paused = true)]
async fn wait_for_a_subtree_ends_if_it_will_never_start() {
    let app = Supervisor::one_for_one("app").child(slow("first"));
    let app = app.child(Supervisor::one_for_one("sub"));
    let tree = app.launch(&system()).unwrap();
    let subtree = tree.supervisor("sub").unwrap();

    let waiting = tokio::time::timeout(60 * SECOND, subtree.wait());
    let (reason, _) = tokio::join!(waiting, tree.shutdown());
    assert_eq!(reason.expect("the wait ends").kind(), "shutdown");
}

#[tokio::test(start_paused = true)]
async fn each_queued_call_gets_its_own_reply_among_spawns() {
    let app = Supervisor::one_for_one("app").start(&system()).await;
    let tree = app.unwrap();
    let count_after_a_spawn = |_| async {
        tree.spawn("loop", pending::<()>);
        tree.count_children().await.unwrap().specs
    };
    let counts = futures_util::future::join_all((0..20).map(count_after_a_spawn));
    let (started, counts) = tokio::join!(biased; tree.start_child(slow("slow")), counts);
    started.unwrap();
    assert!(counts.into_iter().eq(2..22));
}
