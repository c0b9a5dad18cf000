//! Reports of an escalation: the exceeded limit, its values, and the child that exceeded it.

use std::time::Duration;

use crate::common::{Log, Order, actor, next, puppet, settle, system};
use treewarden_runtime::ExitReason;
use treewarden_supervisor::{Backoff, Child, Escalation, GaveUp, Limit, Report, Supervisor};

const SECOND: Duration = Duration::from_secs(1);

/// Crashes the child until `app` gives up, and checks the event and the exit reason.
async fn check(app: Supervisor, child: Child, limit: Limit, said: &str) {
    let tree = app.child(child).start(&system()).await.expect("it starts");
    let mut events = tree.events();
    let child = actor(&tree, "a");
    let failing = tokio::spawn(async move { while child.tell(Order::Fail).await.is_ok() {} });
    let exceeded = |report: &Report<ExitReason>| matches!(report, Report::LimitExceeded { .. });
    let event = next(&mut events, exceeded).await;
    assert_eq!(
        event.to_string(),
        format!("/app/a was restarted too often: {said}")
    );
    let ExitReason::Escalated(failure) = tree.wait().await else {
        panic!("it gives up");
    };
    let last = "the last to fail was /app/a (failed: told to)";
    assert_eq!(failure.to_string(), format!("{said}; {last}"));
    let gave_up = failure.downcast_ref::<GaveUp>().expect("it says why");
    assert_eq!((gave_up.limit, &*gave_up.child), (limit, "/app/a"));
    failing.abort();
}

#[tokio::test(start_paused = true)]
async fn the_event_and_the_exit_reason_name_the_limit_with_its_numbers() {
    let app = || Supervisor::one_for_one("app");
    let log = Log::default();
    let a = || puppet("a", &log);
    let often = app().intensity(1000, SECOND);
    let said = "more restarts than the intensity allows (2 within 10s)";
    check(app().intensity(2, 10 * SECOND), a(), Limit::Intensity, said).await;
    let backoff = Backoff::constant(SECOND).max_consecutive(3);
    let said = "more failures in a row than the backoff allows (3)";
    check(
        often.clone(),
        a().backoff(backoff),
        Limit::Consecutive,
        said,
    )
    .await;
    let backoff = Backoff::constant(SECOND).give_up_after(60 * SECOND);
    let said = "failures for longer than the backoff allows (60s)";
    check(often, a().backoff(backoff), Limit::Time, said).await;
}

#[tokio::test(start_paused = true)]
async fn shutdown_report_names_the_limit_when_exit_reason_does_not() {
    let app = Supervisor::one_for_one("app").escalation(Escalation::Shutdown);
    let app = app.child(puppet("a", &Log::default())).intensity(0, SECOND);
    let tree = app.start(&system()).await.expect("it starts");
    actor(&tree, "a").tell(Order::Fail).await.expect("it runs");
    tree.wait().await;
    assert_eq!(
        tree.shutdown().await.to_string(),
        "ended (shutdown) after 0ns\n\
         /app/a was restarted too often: more restarts than the intensity allows (0 within 1s)"
    );
}

#[tokio::test(start_paused = true)]
async fn a_dynamic_child_is_named_by_its_path() {
    let app = Supervisor::dynamic("app").intensity(0, SECOND);
    let tree = app.start(&system()).await.expect("it starts");
    for _ in 0..2 {
        let child = tree.start_child(puppet("a", &Log::default()));
        child.await.expect("it starts");
    }
    actor(&tree, "a#2")
        .tell(Order::Fail)
        .await
        .expect("it runs");
    settle().await;
    let reason = tree.wait().await.to_string();
    assert!(
        reason.contains("the last to fail was /app/a#2 ("),
        "{reason}"
    );
}
