//! Compares the setup that a tree reports with its actual behavior.

use std::time::Duration;

use crate::common::{Log, Order, a_life, actor, puppet, settle, system};
use treewarden_runtime::{HandlerBudget, Mailbox, Setup};
use treewarden_supervisor::{Backoff, Child, Supervisor, Tree};

const SECOND: Duration = Duration::from_secs(1);

fn setup(tree: &Tree, kind: &str, path: &str) -> Setup {
    let setups = tree.system().read_setups().into_iter();
    let mut found: Vec<_> = setups
        .filter(|setup| setup.kind == kind && *setup.path == *path)
        .collect();
    assert_eq!(found.len(), 1, "{path}: {found:?}");
    found.remove(0)
}

#[tokio::test(start_paused = true)]
async fn reported_crash_tolerance_matches_the_actual_one() {
    let tree = a_life().await;
    let said = setup(&tree, "child", "/app/sub/a").count("crashes");
    assert_eq!(said, Some(3));
    assert_eq!(
        setup(&tree, "child", "/app/slow").count("crashes"),
        None,
        "it is never restarted"
    );
    let mut crashes = 0;
    while let Ok(child) = tree.actor::<Order>("sub/a") {
        if child.tell(Order::Panic).await.is_err() {
            break;
        }
        crashes += 1;
        settle().await;
    }
    assert_eq!(Some(crashes), said);
    tree.wait().await;
}

#[tokio::test(start_paused = true)]
async fn backoff_longer_than_the_period_never_escalates() {
    let log = Log::default();
    let patient = puppet("patient", &log).backoff(Backoff::constant(10 * SECOND));
    let tree = Supervisor::one_for_one("app").child(patient);
    let tree = tree.start(&system()).await.expect("it starts");
    assert_eq!(setup(&tree, "child", "/app/patient").count("crashes"), None);
    for _ in 0..20 {
        let told = actor(&tree, "patient").tell(Order::Panic).await;
        told.expect("it is restarted");
        tokio::time::sleep(11 * SECOND).await;
    }
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn setup_reports_limits_and_merges_identical_children() {
    let log = Log::default();
    let forever = || async { std::future::pending::<()>().await };
    let watched = puppet("watched", &log)
        .handler_budget(HandlerBudget::report(SECOND))
        .start_timeout(SECOND)
        .mailbox(Mailbox::bounded(7));
    let sessions = (0..1000).map(|_| Child::future("session", forever));
    let app = Supervisor::one_for_one("app")
        .child(watched)
        .child(puppet("wide", &log).mailbox(Mailbox::unbounded()))
        .child(Supervisor::dynamic("sessions").children(sessions));
    let tree = app.start(&system()).await.expect("it starts");
    let watched = setup(&tree, "child", "/app/watched");
    assert!(watched.is("budget") && !watched.is("unbounded"));
    assert_eq!(watched.count("capacity"), Some(7));
    assert_eq!(watched.time("start_timeout"), Some(SECOND));
    let wide = setup(&tree, "child", "/app/wide");
    assert!(!wide.is("budget") && wide.is("unbounded"));
    assert_eq!(
        setup(&tree, "child", "/app/sessions/*").text("what"),
        "future"
    );
    assert_eq!(watched.time("stop_time"), Some(5 * SECOND));
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn no_number_of_crashes_of_a_spawned_future_ends_the_tree() {
    let app = Supervisor::one_for_one("app");
    let tree = app.start(&system()).await.expect("it starts");
    tree.spawn("loop", std::future::pending::<()>);
    settle().await;
    assert_eq!(setup(&tree, "child", "/app/loop").count("crashes"), None);
}

#[tokio::test(start_paused = true)]
async fn limits_beyond_a_thousand_failures_are_reported() {
    let backoff = Backoff::constant(10 * SECOND);
    let limited = [
        (backoff.give_up_after(86_400 * SECOND), 8641),
        (backoff.max_consecutive(5000), 5001),
    ];
    for (backoff, crashes) in limited {
        let child = puppet("a", &Log::default()).backoff(backoff);
        let tree = Supervisor::one_for_one("app").child(child);
        let tree = tree.start(&system()).await.expect("it starts");
        let reported = setup(&tree, "child", "/app/a").count("crashes");
        assert_eq!(reported, Some(crashes));
    }
}
