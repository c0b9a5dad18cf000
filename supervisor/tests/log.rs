//! The log of a tree.

use std::fmt;

use tracing::Level;
use treewarden_runtime::Failure;
use treewarden_supervisor::{Child, Need, Restart, Supervisor};
use treewarden_testkit::LogCapture;

use crate::common::{Log, Order, a_life, live, puppet, settle, system};

/// Returns the level and message of each line.
fn messages(log: &LogCapture) -> Vec<String> {
    let lines = log.take().into_iter();
    let of_trees = lines.filter(|line| line.target.starts_with("treewarden"));
    of_trees
        .map(|line| format!("{} {}", line.level, line.message))
        .collect()
}

#[tokio::test(start_paused = true)]
async fn each_event_is_logged_with_its_path_and_level() {
    let log = LogCapture::start(Level::INFO);
    let tree = a_life().await;
    live(&tree).await;
    let lines = messages(&log);
    let (failed, place) = lines[0].split_once(" (at ").expect("where it failed");
    assert!(place.contains("tests/common/mod.rs:"), "{place}");
    let (_, handling) = place.split_once(')').expect("a place ends");
    let failed = format!("{failed}{handling}");
    assert_eq!(
        [&[failed], &lines[1..]].concat(),
        [
            "WARN /app/calm exited: failed: told to; it was handling order",
            "INFO /app/calm restarts after 1s, 1 failure in a row",
            "INFO /app/calm started, incarnation 2",
            "WARN /app/sub/a exited: panicked: told to; it was handling order",
            "ERROR /app/sub/a was restarted too often: more restarts than the intensity allows (0 within 1s); its supervisor gives up; last: panicked: told to",
            "WARN /app/sub exited: escalated: more restarts than the intensity allows (0 within 1s); the last to fail was /app/sub/a (panicked: told to)",
            "INFO /app/sub restarts",
            "INFO /app/sub/a started, incarnation 2",
            "INFO /app/sub started, incarnation 2",
            "WARN /app/slow did not stop within 1s; killed",
            "WARN /app/slow was stopped, but exited abnormally: killed; it was handling busy",
        ]
    );
}

/// Returns the first line about an added child after it has received the command.
async fn line_after(supervisor: Supervisor, restart: Restart, order: Order) -> String {
    let tree = supervisor.start(&system()).await.unwrap();
    let child = tree.start_child(puppet("job", &Log::default()).restart(restart));
    let actor = child.await.unwrap().actor::<Order>().unwrap();

    let log = LogCapture::start(Level::DEBUG);
    actor.tell(order).await.unwrap();
    settle().await;
    messages(&log).remove(0)
}

#[tokio::test(start_paused = true)]
async fn only_the_routine_exit_of_a_numbered_child_is_a_debug_line() {
    let dynamic = || Supervisor::dynamic("app");
    for restart in [Restart::Temporary, Restart::Transient] {
        let line = line_after(dynamic(), restart, Order::Stop).await;
        assert!(
            line.starts_with("DEBUG /app/job#1 exited: normal"),
            "{line}"
        );
        let line = line_after(dynamic(), restart, Order::Fail).await;
        assert!(line.starts_with("WARN /app/job#1 exited: failed"), "{line}");
    }

    let line = line_after(dynamic(), Restart::Permanent, Order::Stop).await;
    assert!(line.starts_with("INFO /app/job#1 exited: normal"), "{line}");
    let listed = Supervisor::one_for_one("app");
    let line = line_after(listed, Restart::Temporary, Order::Stop).await;
    assert!(line.starts_with("INFO /app/job exited: normal"), "{line}");
}

#[tokio::test(start_paused = true)]
async fn failed_start_and_escalation_are_shown_with_their_location() {
    let log = LogCapture::start(Level::WARN);
    let child = Child::task("a", |cx| async move {
        if cx.incarnation() == 1 {
            cx.ready();
            settle().await;
        }
        Err::<(), _>(Failure::msg("boom"))
    });
    let app = Supervisor::one_for_one("app").child(child);
    app.start(&system()).await.expect("it starts").wait().await;

    let lines = messages(&log);
    for what in ["failed to start", "gives up; last"] {
        let expected = format!("{what}: failed: boom (at ");
        let is_shown = |line: &String| line.contains(&expected) && line.contains("tests/log.rs:");
        assert!(lines.iter().any(is_shown), "{what}: {lines:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn failure_during_a_stop_is_shown_with_its_location() {
    let log = LogCapture::start(Level::WARN);
    let child = Child::task("a", |cx| async move {
        cx.ready();
        cx.cancelled().await;
        Err::<(), _>(Failure::msg("boom"))
    });
    let app = Supervisor::one_for_one("app").child(child);
    let tree = app.start(&system()).await.expect("it starts");
    let report = tree.shutdown().await;

    for text in [messages(&log).concat(), report.to_string()] {
        assert!(
            text.contains("exited abnormally: failed: boom (at "),
            "{text}"
        );
        assert!(text.contains("tests/log.rs:"), "{text}");
    }
}

#[derive(Debug)]
struct Unspeakable;

impl fmt::Display for Unspeakable {
    fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        panic!("there are no words for it")
    }
}

impl std::error::Error for Unspeakable {}

#[tokio::test(start_paused = true)]
async fn panicking_display_of_an_error_fails_only_its_child() {
    let log = LogCapture::start(Level::INFO);
    let odd = Child::task("odd", |cx| async move {
        cx.ready();
        match cx.incarnation() {
            1 => Err(Unspeakable),
            _ => std::future::pending().await,
        }
    });
    let tree = Supervisor::one_for_one("app").child(odd);
    let tree = tree.start(&system()).await.expect("it starts");
    settle().await;
    assert_eq!(tree.inspect().state, "running");
    assert_eq!(
        messages(&log),
        [
            "ERROR its failure cannot be shown: the `Display` of the error panicked",
            "INFO /app/odd restarts",
            "INFO /app/odd started, incarnation 2",
        ]
    );
}

#[tokio::test(start_paused = true)]
async fn warnings_of_an_ignored_setting_are_limited() {
    let log = LogCapture::start(Level::WARN);
    let tree = Supervisor::dynamic("app").start(&system()).await.unwrap();
    for _ in 0..30 {
        let child = Child::future("loop", std::future::pending).drain(true);
        tree.start_child(child).await.unwrap();
    }
    assert_eq!(messages(&log).len(), 10);
}

#[tokio::test(start_paused = true)]
async fn settings_for_another_kind_of_child_are_logged() {
    let future = Child::future("a", std::future::pending);
    let children = [
        future.queue_on_own_restart(treewarden_supervisor::QueueFate::DeadLetters),
        #[cfg(all(unix, feature = "process"))]
        crate::common::puppet("a", &crate::common::Log::default())
            .recycle(treewarden_supervisor::Recycle::new().process_memory(1)),
    ];
    for child in children {
        let log = LogCapture::start(Level::WARN);
        let app = Supervisor::one_for_one("app").child(child);
        app.start(&system()).await.unwrap();
        assert_eq!(messages(&log).len(), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn errors_at_a_start_do_not_hide_a_panic() {
    let log = LogCapture::start(Level::WARN);
    let tree = Supervisor::dynamic("app").start(&system()).await.unwrap();
    for number in 0..12 {
        let session = Child::task("session", move |cx| async move {
            let _not_ready = cx;
            assert!(number < 11, "a bug");
            Err::<(), _>(Failure::msg("reset"))
        });
        tree.start_child(session).await.unwrap_err();
    }
    assert!(messages(&log).iter().any(|line| line.contains("a bug")));
}

#[tokio::test(start_paused = true)]
async fn warnings_are_limited_after_those_of_many_other_children() {
    let log = LogCapture::start(Level::WARN);
    let tree = Supervisor::dynamic("app").start(&system()).await.unwrap();
    let others = (0..300).map(|number| format!("user-{number}"));
    for id in others.chain(std::iter::repeat_n("session".to_owned(), 50)) {
        let fails = Child::task(id, |cx| async move {
            cx.ready();
            Err::<(), _>(Failure::msg("reset"))
        });
        let waits = fails.waits_for(Need::probe("db", async || false));
        tree.start_child(waits).await.unwrap();
        settle().await;
    }

    // Ten are about the exits, and ten about the waits.
    let mut lines = messages(&log);
    lines.retain(|line| line.contains("/session#"));
    assert_eq!(lines.len(), 20);
}
