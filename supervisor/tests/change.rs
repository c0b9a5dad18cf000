//! Changing settings and child specifications at run time.

use std::time::Duration;

use crate::common::{Log, Order, actor, puppet, settle, system};
use tokio::time::{sleep, timeout};
use treewarden_runtime::Failure;
use treewarden_supervisor::{AdminError, Backoff, Child, Restart, Shutdown, Status, Supervisor};

const SECOND: Duration = Duration::from_secs(1);

#[tokio::test(start_paused = true)]
async fn change_leaves_running_children_and_applies_at_next_exit() {
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .children(["a", "b", "c"].map(|id| puppet(id, &log)))
        .start(&system())
        .await
        .expect("the tree starts");
    let a = actor(&tree, "a");
    let c = actor(&tree, "c");
    log.take();
    let changed = tree
        .change(
            Supervisor::one_for_all("app")
                .intensity(10, Duration::from_secs(10))
                .child(puppet("d", &log))
                .child(puppet("c", &log).restart(Restart::Temporary))
                .child(puppet("a", &log)),
        )
        .await
        .expect("it makes sense");
    let ids = |ids: &[std::sync::Arc<str>]| ids.join(" ");
    assert_eq!(ids(&changed.changed), "c a");
    assert_eq!(ids(&changed.missing), "d");
    assert_eq!(ids(&changed.kept), "b");
    assert_eq!(log.take(), "", "nothing was started or stopped");
    let listed = tree.which_children().await.expect("it runs");
    let listed: Vec<_> = listed
        .iter()
        .map(|child| (&*child.id, child.status == Status::Running))
        .collect();
    assert_eq!(
        listed,
        [("d", false), ("c", true), ("a", true), ("b", true)]
    );

    // The new strategy, order and restart types apply. `d` has never run, and starts with the
    // group.
    a.tell(Order::Fail).await.expect("a runs");
    settle().await;
    assert_eq!(log.take(), "-a -b -c +d +a +b");
    assert!(c.is_gone(), "c is temporary now");
    assert!(!a.is_gone(), "a has its address still");
}

#[tokio::test(start_paused = true)]
async fn change_waits_for_a_stop_and_survives_a_supervisor_restart() {
    let log = Log::default();
    let sub = Supervisor::one_for_one("sub").intensity(0, Duration::from_secs(5));
    let tree = Supervisor::one_for_one("app")
        .child(sub.child(puppet("a", &log)).child(puppet("b", &log)))
        .start(&system())
        .await
        .expect("the tree starts");
    let sub = tree.supervisor("sub").expect("it is there");
    actor(&tree, "sub/a")
        .tell(Order::Busy(Duration::from_secs(3)))
        .await
        .expect("a runs");
    settle().await;
    let stopping = tokio::spawn({
        let sub = sub.clone();
        async move { sub.terminate_child("a").await }
    });
    settle().await;
    log.take();
    sub.change(
        Supervisor::one_for_one("sub")
            .intensity(0, Duration::from_secs(5))
            .child(puppet("b", &log))
            .child(puppet("x", &log)),
    )
    .await
    .expect("it makes sense");
    assert!(stopping.is_finished(), "the stop came first");
    sub.restart_child("x").await.expect("x was added");
    log.take();
    actor(&tree, "sub/b")
        .tell(Order::Fail)
        .await
        .expect("b runs");
    settle().await;
    assert_eq!(
        log.take(),
        "-b -x +b +x",
        "a is not of the specification any more"
    );
}

#[tokio::test(start_paused = true)]
async fn invalid_change_has_no_effect() {
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .child(puppet("a", &log))
        .start(&system())
        .await
        .expect("the tree starts");
    for senseless in [
        Supervisor::dynamic("app"),
        Supervisor::one_for_one("app").children([puppet("b", &log), puppet("b", &log)]),
        Supervisor::one_for_one("app").child(puppet("b", &log).significant(true)),
    ] {
        let refused = tree.change(senseless).await;
        assert!(
            matches!(refused, Err(AdminError::Invalid(_))),
            "{refused:?}"
        );
    }
    let impossible = Child::custom("c", |_place| {
        Err(treewarden_runtime::Failure::msg("no such thing"))
    });
    let refused = tree
        .change(
            Supervisor::one_for_one("app")
                .child(puppet("b", &log))
                .child(impossible),
        )
        .await;
    assert!(
        matches!(refused, Err(AdminError::StartFailed(_))),
        "{refused:?}"
    );
    assert_eq!(tree.count_children().await.expect("it runs").specs, 1);
    tree.start_child(puppet("b", &log).shutdown(Shutdown::BrutalKill))
        .await
        .expect("nothing of the refused b is left");
}

#[tokio::test(start_paused = true)]
async fn change_keeps_an_unlisted_child_whose_dependency_was_deleted() {
    let log = Log::default();
    let children = [puppet("a", &log), puppet("b", &log).waits_for("a")];
    let app = Supervisor::one_for_one("app");
    let tree = app.clone().children(children).start(&system()).await;
    let tree = tree.unwrap();
    tree.terminate_child("a").await.unwrap();
    tree.delete_child("a").await.unwrap();

    assert_eq!(tree.change(app).await.unwrap().kept, ["b".into()]);
}

#[tokio::test(start_paused = true)]
async fn change_rejects_a_dependency_between_dynamic_children() {
    let log = Log::default();
    let tree = Supervisor::dynamic("app").start(&system()).await.unwrap();
    let children = [puppet("a", &log), puppet("b", &log).waits_for("a")];
    let changed = Supervisor::dynamic("app").children(children);
    let refused = tree.change(changed).await;
    assert!(matches!(refused, Err(AdminError::Invalid(_))));
}

#[tokio::test(start_paused = true)]
async fn change_takes_its_turn_between_failed_restarts() {
    let db = Child::task("db", |cx| async move {
        if cx.incarnation() == 1 {
            cx.ready();
        }
        sleep(10 * SECOND).await;
        Err(Failure::msg("no connection"))
    });
    let app = Supervisor::one_for_one("app");
    let tree = app.clone().child(db.clone()).start(&system()).await;
    let tree = tree.unwrap();
    sleep(15 * SECOND).await;

    let patient = app.child(db.backoff(Backoff::constant(60 * SECOND)));
    let changed = timeout(6 * SECOND, tree.change(patient)).await;
    changed.expect("it waits for one start").unwrap();
    sleep(SECOND).await;
    let children = tree.which_children().await.unwrap();
    assert_eq!(children[0].status, Status::Restarting);
}

#[tokio::test(start_paused = true)]
async fn change_precedes_the_calls_that_arrive_after_it() {
    let log = Log::default();
    let app = Supervisor::one_for_one("app").child(puppet("a", &log));
    let tree = app.clone().start(&system()).await.unwrap();
    actor(&tree, "a").tell(Order::Busy(SECOND)).await.unwrap();

    let (stopped, changed, started) = tokio::join!(
        biased;
        tree.terminate_child("a"),
        tree.change(app.child(puppet("b", &log))),
        tree.restart_child("b"),
    );
    stopped.unwrap();
    changed.unwrap();
    started.unwrap();
}

#[tokio::test(start_paused = true)]
async fn change_during_a_drain_is_rejected() {
    let log = Log::default();
    let sub = Supervisor::one_for_one("sub");
    let app = Supervisor::one_for_one("app").child(sub.clone());
    let tree = app.start(&system()).await.unwrap();
    let running = tree.supervisor("sub").unwrap();
    let listener = puppet("listener", &log).intake();
    running.start_child(listener.clone()).await.unwrap();
    running.spawn_once("request", sleep(2 * SECOND));

    let change = async {
        sleep(SECOND).await;
        running.change(sub.child(listener)).await
    };
    let (_, changed) = tokio::join!(running.shutdown(), change);
    assert!(timeout(SECOND, tree.wait()).await.is_err(), "it runs");
    assert!(matches!(changed, Err(AdminError::ShuttingDown)));
}

#[tokio::test(start_paused = true)]
async fn added_child_refuses_asks_until_it_is_started() {
    let log = Log::default();
    let app = Supervisor::one_for_one("app");
    let tree = app.clone().start(&system()).await.unwrap();
    let sub = Supervisor::one_for_one("sub").child(puppet("b", &log));
    let changed = app.child(puppet("a", &log)).child(sub);
    tree.change(changed).await.unwrap();

    for (id, path) in [("a", "a"), ("sub", "sub/b")] {
        let child = actor(&tree, path);
        let asked = timeout(SECOND, child.ask(Order::Count)).await;
        assert!(matches!(asked, Ok(Err(_))), "{path}: {asked:?}");
        tree.restart_child(id).await.unwrap();
        assert_eq!(child.ask(Order::Count).await, Ok(1));
    }
}

#[tokio::test(start_paused = true)]
async fn change_rejects_the_id_of_another_kind_of_child() {
    let log = Log::default();
    let app = || Supervisor::one_for_one("app");
    let running = app().child(puppet("worker", &log));
    let running = running.child(Supervisor::one_for_one("sub"));
    let tree = running.start(&system()).await.unwrap();
    tree.spawn("loop", std::future::pending::<()>);
    settle().await;

    let subtree = Supervisor::one_for_one("worker").into();
    for child in [subtree, puppet("sub", &log), puppet("loop", &log)] {
        let changed = tree.change(app().child(child)).await;
        assert!(changed.is_err(), "{changed:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn listed_child_of_a_dynamic_supervisor_is_not_missing() {
    let log = Log::default();
    let app = Supervisor::dynamic("app").child(puppet("a", &log));
    let tree = app.clone().start(&system()).await.unwrap();
    let changed = tree.change(app.child(puppet("b", &log))).await.unwrap();
    assert_eq!(changed.changed, ["a".into()]);
    assert_eq!(changed.missing, ["b".into()]);
}

#[tokio::test(start_paused = true)]
async fn handle_of_another_supervisor_names_no_child() {
    let log = Log::default();
    let app = Supervisor::one_for_one("app").child(puppet("db", &log));
    let app = app.child(Supervisor::dynamic("sessions"));
    let tree = app.start(&system()).await.unwrap();
    let sessions = tree.supervisor("sessions").unwrap();
    let session = sessions.start_child(puppet("s", &log)).await.unwrap();
    let refused = tree.terminate_child(&session).await;
    assert!(matches!(refused, Err(AdminError::NotFound)), "{refused:?}");
}
