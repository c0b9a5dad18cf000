//! Restarts that wait for a child's dependencies.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use crate::common::{Log, Order, actor, next, puppet, settle, system};
use tokio::time::{sleep, timeout};
use treewarden_runtime::ExitReason;
use treewarden_supervisor::{
    Backoff, Child, Need, Report, SpecError, StartError, Supervisor, Tree,
};

const SECOND: Duration = Duration::from_secs(1);

/// A dependency that the test can make unavailable.
#[derive(Clone, Default)]
struct Server(Arc<AtomicBool>);

impl Server {
    fn set_away(&self, is_away: bool) {
        self.0.store(is_away, Ordering::SeqCst);
    }

    fn need(&self) -> Need {
        let is_away = self.0.clone();
        Need::probe("server", move || {
            let is_away = is_away.load(Ordering::SeqCst);
            async move { !is_away }
        })
    }
}

async fn fail(tree: &Tree, id: &str) {
    actor(tree, id).tell(Order::Fail).await.expect("it runs");
    settle().await;
}

fn state_of(tree: &Tree, id: &str) -> String {
    let snapshot = tree.inspect();
    let child = snapshot.children.iter().find(|child| child.name() == id);
    child.expect("it is there").state.to_string()
}

#[tokio::test(start_paused = true)]
async fn a_child_waits_for_a_sibling_and_uses_up_no_restarts() {
    let log = Log::default();
    let database = puppet("database", &log).backoff(Backoff::constant(60 * SECOND));
    let tree = Supervisor::one_for_one("app")
        .intensity(1, 3600 * SECOND)
        .child(database)
        .child(puppet("importer", &log).waits_for("database"))
        .start(&system())
        .await
        .expect("it starts");
    let mut events = tree.events();
    fail(&tree, "database").await;
    fail(&tree, "importer").await;
    let waiting = next(&mut events, |report| {
        matches!(report, Report::Waiting { .. })
    });
    let text = waiting.await.to_string();
    assert_eq!(
        text,
        "/app/importer is restarted when database is available"
    );
    assert_eq!(state_of(&tree, "importer"), "waiting for database");
    log.take();
    sleep(59 * SECOND).await;
    assert_eq!(log.take(), "");
    sleep(3 * SECOND).await;
    assert_eq!(log.take(), "+database +importer");
    assert_eq!(state_of(&tree, "importer"), "running");
}

#[tokio::test(start_paused = true)]
async fn children_waiting_for_one_dependency_restart_together() {
    let log = Log::default();
    let server = Server::default();
    let ids = ["a", "b", "c", "d"];
    let tree = Supervisor::one_for_one("app")
        .intensity(0, SECOND)
        .children(ids.map(|id| puppet(id, &log).waits_for(server.need())))
        .start(&system())
        .await
        .expect("it starts");
    server.set_away(true);
    for id in ids {
        fail(&tree, id).await;
        assert_eq!(state_of(&tree, id), "waiting for server");
    }
    let a = actor(&tree, "a");
    let asked = tokio::spawn(async move { a.ask(Order::Count).await });
    sleep(600 * SECOND).await;
    server.set_away(false);
    sleep(2 * SECOND).await;
    assert_eq!(tree.count_children().await.expect("it runs").active, 4);
    assert_eq!(
        asked.await.expect("no panic"),
        Ok(1),
        "messages waited, too"
    );
    // A failure while all dependencies are available counts toward the intensity.
    fail(&tree, "a").await;
    assert!(matches!(tree.wait().await, ExitReason::Escalated(_)));
}

#[tokio::test(start_paused = true)]
async fn failed_restart_also_waits_for_dependencies() {
    let log = Log::default();
    let failures = Arc::default();
    // The server is available at the first probe, unavailable at the second, and then available
    // again.
    let looks = AtomicU32::new(0);
    let server = Need::probe("server", move || {
        let is_there = looks.fetch_add(1, Ordering::SeqCst) != 1;
        async move { is_there }
    });
    let child = crate::common::failing("a", &log, &failures).waits_for(server);
    let tree = Supervisor::one_for_one("app")
        .intensity(1, 3600 * SECOND)
        .child(child)
        .start(&system())
        .await
        .expect("it starts");
    *failures.lock().expect("nobody panics") = 1;
    fail(&tree, "a").await;
    assert_eq!(state_of(&tree, "a"), "waiting for server");
    sleep(2 * SECOND).await;
    assert_eq!(state_of(&tree, "a"), "running");
}

#[tokio::test(start_paused = true)]
async fn group_stays_stopped_while_one_member_waits() {
    let log = Log::default();
    let server = Server::default();
    let tree = Supervisor::one_for_all("app")
        .child(puppet("a", &log))
        .child(puppet("b", &log).waits_for("a").waits_for(server.need()))
        .child(puppet("c", &log))
        .start(&system())
        .await
        .expect("it starts");
    log.take();
    server.set_away(true);
    fail(&tree, "b").await;
    assert_eq!(log.take(), "-b -c -a");
    sleep(60 * SECOND).await;
    assert_eq!(log.take(), "");
    server.set_away(false);
    sleep(2 * SECOND).await;
    assert_eq!(log.take(), "+a +b +c");
}

#[tokio::test(start_paused = true)]
async fn hanging_or_panicking_probe_is_unavailable_and_blocks_nothing() {
    let log = Log::default();
    let hangs = Need::probe("one that hangs", std::future::pending);
    let panics = Need::probe("one that panics", || async { panic!("told to") });
    let tree = Supervisor::one_for_one("app")
        .intensity(1, SECOND)
        .child(puppet("a", &log).waits_for(hangs))
        .child(puppet("b", &log).waits_for(panics))
        .child(puppet("c", &log))
        .start(&system())
        .await
        .expect("it starts");
    for id in ["a", "b", "c"] {
        fail(&tree, id).await;
    }
    assert_eq!(state_of(&tree, "b"), "waiting for one that panics");
    assert_eq!(state_of(&tree, "c"), "running");
    sleep(11 * SECOND).await;
    assert_eq!(state_of(&tree, "a"), "waiting for one that hangs");
    let stopped = timeout(SECOND, tree.shutdown()).await;
    assert!(stopped.expect("it waits for no probe").is_clean());
}

#[tokio::test(start_paused = true)]
async fn dependency_on_a_later_sibling_is_rejected() {
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .child(puppet("a", &log).waits_for("b"))
        .child(puppet("b", &log));
    let error = tree.start(&system()).await.expect_err("it is wrong");
    let StartError::Invalid { error, .. } = error else {
        panic!("{error}");
    };
    assert!(matches!(error, SpecError::UnknownNeed { .. }), "{error}");
    assert_eq!(log.take(), "");
}

#[tokio::test(start_paused = true)]
async fn deleted_sibling_is_not_waited_for() {
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .child(Child::future("a", std::future::pending::<()>))
        .child(puppet("b", &log).waits_for("a"))
        .start(&system())
        .await
        .expect("it starts");
    tree.terminate_child("a").await.expect("it stops");
    fail(&tree, "b").await;
    assert_eq!(state_of(&tree, "b"), "waiting for a");
    tree.delete_child("a").await.expect("it is gone");
    sleep(2 * SECOND).await;
    assert_eq!(state_of(&tree, "b"), "running");
}

#[tokio::test(start_paused = true)]
async fn child_does_not_wait_for_a_sibling_that_restarts_after_it() {
    let log = Log::default();
    let server = Server::default();
    let user = puppet("user", &log).waits_for("database");
    let app = Supervisor::rest_for_one("app")
        .child(puppet("database", &log))
        .child(user.waits_for(server.need()));
    let tree = app.start(&system()).await.unwrap();

    // The replacement is added last, so it belongs to the group of its user.
    tree.terminate_child("database").await.unwrap();
    tree.delete_child("database").await.unwrap();
    tree.start_child(puppet("database", &log)).await.unwrap();

    server.set_away(true);
    fail(&tree, "user").await;
    log.take();
    server.set_away(false);
    sleep(10 * SECOND).await;
    assert_eq!(log.take(), "+user +database");
}

#[tokio::test(start_paused = true)]
async fn slow_probe_does_not_make_a_first_failure_the_last() {
    let server = Need::probe("server", || async {
        sleep(3 * SECOND).await;
        true
    });
    let backoff = Backoff::constant(SECOND).give_up_after(2 * SECOND);
    let child = puppet("a", &Log::default()).backoff(backoff);
    let tree = Supervisor::one_for_one("app")
        .intensity(10, SECOND)
        .child(child.waits_for(server))
        .start(&system())
        .await
        .expect("it starts");
    fail(&tree, "a").await;
    assert!(timeout(8 * SECOND, tree.wait()).await.is_err());
    assert_eq!(state_of(&tree, "a"), "running");

    // The second failure comes after eight seconds without a healthy run.
    fail(&tree, "a").await;
    let reason = timeout(5 * SECOND, tree.wait()).await;
    assert!(matches!(reason, Ok(ExitReason::Escalated(_))));
}
