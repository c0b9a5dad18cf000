//! Changing settings and child specifications at run time.

use std::time::Duration;

use crate::common::{Log, Order, actor, puppet, settle, system};
use tokio::time::{sleep, timeout};
use treewarden_runtime::{Failure, Mailbox};
use treewarden_supervisor::{AdminError, Backoff, Child, Restart, Status, Supervisor};

const SECOND: Duration = Duration::from_secs(1);

#[tokio::test(start_paused = true)]
async fn change_leaves_running_children_and_applies_at_next_exit() {
    let log = Log::default();
    let [a, b] = ["a", "b"].map(|id| puppet(id, &log));
    let app = Supervisor::one_for_all("app").intensity(0, SECOND);
    let tree = app.children([a, b.clone()]).start(&system()).await.unwrap();
    let [a_ref, b_ref] = ["a", "b"].map(|id| actor(&tree, id));
    log.take();

    let tolerant = Supervisor::one_for_all("app").intensity(10, SECOND);
    let changed = tolerant.child(b.restart(Restart::Temporary));
    tree.change(changed).await.unwrap();
    assert_eq!(log.take(), "", "nothing was started or stopped");

    a_ref.tell(Order::Fail).await.unwrap();
    settle().await;
    assert_eq!(log.take(), "-a -b +a");
    assert!(b_ref.is_gone(), "b is temporary now");
}

#[tokio::test(start_paused = true)]
async fn change_survives_a_supervisor_restart() {
    let log = Log::default();
    let a = puppet("a", &log);
    let sub = Supervisor::one_for_one("sub");
    let app = Supervisor::one_for_one("app").child(sub.clone().child(a.clone()));
    let tree = app.start(&system()).await.unwrap();
    let running = tree.supervisor("sub").unwrap();
    let patient = a.backoff(Backoff::constant(60 * SECOND));
    running.change(sub.child(patient)).await.unwrap();

    running.kill();
    settle().await;
    log.take();
    actor(&tree, "sub/a").tell(Order::Fail).await.unwrap();
    sleep(30 * SECOND).await;
    assert_eq!(log.take(), "-a");
}

#[tokio::test(start_paused = true)]
async fn change_that_cannot_be_applied_is_refused_and_has_no_effect() {
    let log = Log::default();
    let [a, b] = ["a", "b"].map(|id| puppet(id, &log));
    let app = Supervisor::one_for_one("app").children([a.clone(), b.clone()]);
    let tree = app.start(&system()).await.unwrap();
    tree.spawn("loop", std::future::pending::<()>);
    settle().await;

    let strict = || Supervisor::one_for_one("app").intensity(0, SECOND);
    for changed in [
        Supervisor::one_for_all("app").intensity(0, SECOND),
        strict().child(puppet("a", &log)),
        strict().child(puppet("new", &log)),
        strict().child(puppet("loop", &log)),
        strict().child(a.clone().mailbox(Mailbox::bounded(1))),
        strict().child(a.clone().drain(false)),
        strict().child(a.clone().significant(true)),
        strict().child(a.clone().waits_for("b")),
        strict().children([a.clone(), a.clone()]),
        strict().children([b, a]),
    ] {
        let refused = tree.change(changed).await;
        let is_invalid = matches!(refused, Err(AdminError::Invalid(_)));
        assert!(is_invalid, "{refused:?}");
    }

    log.take();
    actor(&tree, "a").tell(Order::Fail).await.unwrap();
    settle().await;
    assert_eq!(log.take(), "-a +a", "the intensity is still the default");
}

#[tokio::test(start_paused = true)]
async fn refused_change_names_the_setting_that_is_fixed() {
    let a = puppet("a", &Log::default());
    let app = Supervisor::one_for_one("app");
    let tree = app.clone().child(a.clone()).start(&system()).await.unwrap();

    let refused = tree.change(app.child(a.drain(false))).await.unwrap_err();
    let expected = "the setting `drain` of child \"a\" cannot be changed";
    assert!(refused.to_string().contains(expected), "{refused}");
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

    tree.change(app).await.unwrap();
    assert_eq!(tree.count_children().await.unwrap().active, 1);
}

#[tokio::test(start_paused = true)]
async fn change_rejects_a_dependency_between_dynamic_children() {
    let log = Log::default();
    let [a, b] = ["a", "b"].map(|id| puppet(id, &log));
    let app = Supervisor::dynamic("app").child(a);
    let tree = app.clone().child(b.clone()).start(&system()).await.unwrap();
    let refused = tree.change(app.child(b.waits_for("a"))).await;
    assert!(matches!(refused, Err(AdminError::Invalid(_))));
}

#[tokio::test(start_paused = true)]
async fn change_does_not_wait_for_a_start() {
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
    let changed = timeout(SECOND, tree.change(patient)).await;
    changed.unwrap().unwrap();
    sleep(10 * SECOND).await;
    let children = tree.which_children().await.unwrap();
    assert_eq!(children[0].status, Status::Restarting);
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
