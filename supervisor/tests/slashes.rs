//! Children whose ID contains a slash, so that their path does not show their supervisor.

use std::future::pending;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::sleep;
use treewarden_runtime::{ActorRef, Failure};
use treewarden_supervisor::{Child, Escalation, Shutdown, ShutdownPlan, Supervisor, Tree};

use crate::common::{Log, Order, actor, puppet, system};

const SECOND: Duration = Duration::from_secs(1);

#[tokio::test(start_paused = true)]
async fn giving_up_with_an_orderly_reason_is_a_failure() {
    let app = Supervisor::one_for_one("app").escalation(Escalation::Shutdown);
    let app = app.child(Child::future("a/b", || sleep(SECOND)));
    let tree = app.start(&system()).await.unwrap();
    assert!(tree.run_until(pending::<()>()).await.is_err());
}

#[tokio::test(start_paused = true)]
async fn child_is_found_by_its_path() {
    let log = Log::default();
    let user = Child::using("x/y/a/b").task("user", |cx, _: ActorRef<Order>| async move {
        cx.ready();
        cx.cancelled().await;
        Ok::<(), Failure>(())
    });
    let sub = Supervisor::one_for_one("x/y").child(puppet("a/b", &log));
    let app = Supervisor::one_for_one("app").child(puppet("x", &log));
    let tree = app.child(sub).child(user).start(&system()).await.unwrap();

    let path = "/app/x/y/a/b";
    assert_eq!(&*actor(&tree, path).path(), path);
    assert_eq!(tree.system().actions_at(path).len(), 2);
    let report = ShutdownPlan::new().child("x/y/a/b").run(&tree).await;
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn loop_that_spawns_work_stops_before_the_drain() {
    let (started, tree) = watch::channel(None::<Tree>);
    let listener = Child::future("api/v1", move || {
        let tree = tree.clone();
        async move {
            for _ in 0..100 {
                sleep(SECOND).await;
                let tree = tree.borrow().clone().unwrap();
                tree.spawn_once("request", sleep(2 * SECOND));
            }
        }
    });
    let app = Supervisor::one_for_one("app").child(listener.shutdown(Shutdown::BrutalKill));
    let tree = app.start(&system()).await.unwrap();
    started.send_replace(Some(tree.clone()));

    sleep(SECOND * 3 / 2).await;
    let report = tree.shutdown().await;
    assert!(report.took < 2 * SECOND, "{report}");
}
