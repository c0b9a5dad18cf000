//! The actions that a tree offers to an operator.

use std::future::pending;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::sleep;
use treewarden_runtime::{ActionOrder, Failure};
use treewarden_supervisor::{
    Backoff, Child, Restart, Shutdown, Status, Supervisor, TaskContext, Tree,
};

use crate::common::{Log, Order, actor, failing, puppet, settle, system};

fn verbs(tree: &Tree, path: &str) -> Vec<&'static str> {
    let actions = tree.system().actions_at(path);
    actions.iter().map(|action| action.verb).collect()
}

#[tokio::test(start_paused = true)]
async fn restart_is_not_offered_for_a_future_that_a_stop_removes() {
    let app = Supervisor::one_for_one("app");
    let tree = app.start(&system()).await.unwrap();
    tree.spawn("loop", pending::<()>);
    settle().await;
    assert_eq!(verbs(&tree, "/app/loop"), ["stop"]);
}

#[tokio::test(start_paused = true)]
async fn restart_is_not_offered_if_it_would_leave_a_group_stopped() {
    let log = Log::default();
    let slow = puppet("a", &log).backoff(Backoff::constant(Duration::from_secs(60)));
    let app = Supervisor::one_for_all("app").children([slow, puppet("b", &log)]);
    let tree = app.start(&system()).await.unwrap();
    assert_eq!(verbs(&tree, "/app/a"), ["restart", "stop"]);

    actor(&tree, "a").tell(Order::Fail).await.unwrap();
    settle().await;
    assert_eq!(verbs(&tree, "/app/a"), ["stop"]);
}

/// Starts a group in which `db` fails after 10 seconds, and its second start after another 30.
async fn group_with_a_slow_failed_start() -> Tree {
    let db = Child::task("db", |cx: TaskContext| async move {
        match cx.incarnation() {
            1 => {
                cx.ready();
                sleep(Duration::from_secs(10)).await;
            }
            2 => sleep(Duration::from_secs(30)).await,
            _ => {
                cx.ready();
                cx.cancelled().await;
                return Ok(());
            }
        }
        Err(Failure::msg("no connection"))
    });
    let app = Supervisor::rest_for_one("app").intensity(10, Duration::from_secs(60));
    let app = app.children([db, Child::future("http", pending::<()>)]);
    app.start(&system()).await.unwrap()
}

#[tokio::test(start_paused = true)]
async fn stop_of_a_starting_child_warns_of_its_group() {
    let tree = group_with_a_slow_failed_start().await;
    sleep(Duration::from_secs(20)).await;
    assert_eq!(verbs(&tree, "/app/db"), ["stop"]);
    let stop = tree.system().actions_at("/app/db").remove(0);
    assert!(stop.effect.contains("the siblings that wait for it"));
}

#[tokio::test(start_paused = true)]
async fn action_offered_before_a_failure_does_not_cancel_the_group_restart() {
    for verb in ["restart", "stop"] {
        let tree = group_with_a_slow_failed_start().await;
        let spawned = tree.spawn("loop", pending::<()>);
        let mut offered = tree.system().actions_at("/app/db").into_iter();
        let action = offered.find(|action| action.verb == verb).unwrap();

        sleep(Duration::from_secs(20)).await;
        let outcome = action.act(ActionOrder::by("eve")).await;
        sleep(Duration::from_secs(60)).await;

        let children = tree.which_children().await.unwrap();
        let statuses: Vec<_> = children.iter().map(|child| child.status).collect();
        assert_eq!(statuses, [Status::Running; 3], "{verb}");
        assert!(!spawned.is_finished());
        let refusal = outcome.unwrap_err().to_string();
        assert!(refusal.contains("nothing was changed"), "{refusal}");
    }
}

#[tokio::test(start_paused = true)]
async fn stop_says_whether_a_failure_of_a_sibling_ends_it() {
    for (app, expected) in [
        (Supervisor::one_for_one("app"), false),
        (Supervisor::one_for_all("app"), true),
        (Supervisor::rest_for_one("app"), true),
    ] {
        let children = ["a", "b"].map(|id| Child::future(id, pending::<()>));
        let tree = app.children(children).start(&system()).await.unwrap();
        let stop = tree.system().actions_at("/app/b").pop().unwrap();
        let warns = stop
            .effect
            .contains("a sibling's failure restarts its group");
        assert_eq!(warns, expected);
    }
}

#[tokio::test(start_paused = true)]
async fn restart_completes_before_a_group_restart_that_arrives_during_it() {
    let log = Log::default();
    let app = Supervisor::one_for_all("app").children([puppet("a", &log), puppet("b", &log)]);
    let tree = app.start(&system()).await.unwrap();
    let busy = Order::Busy(Duration::from_secs(2));
    actor(&tree, "b").tell(busy).await.unwrap();

    let restart = tree.system().actions_at("/app/b").remove(0);
    let fail = async {
        sleep(Duration::from_secs(1)).await;
        actor(&tree, "a").tell(Order::Fail).await.unwrap();
    };
    let (outcome, ()) = tokio::join!(restart.act(ActionOrder::by("eve")), fail);
    outcome.unwrap();
    settle().await;
    assert_eq!(actor(&tree, "b").incarnation(), 3);
}

#[tokio::test(start_paused = true)]
async fn action_in_a_backoff_warns_that_the_queue_is_lost() {
    let backoff = Backoff::constant(Duration::from_secs(60));
    let child = puppet("a", &Log::default()).drain(true).backoff(backoff);
    let app = Supervisor::one_for_one("app").child(child);
    let tree = app.start(&system()).await.unwrap();
    for order in [Order::Fail, Order::Note("x")] {
        actor(&tree, "a").tell(order).await.unwrap();
    }
    settle().await;

    let stop = tree.system().actions_at("/app/a").pop().unwrap();
    assert!(stop.effect.ends_with("One message waits: it is lost."));
    stop.act(ActionOrder::by("eve")).await.unwrap();
    settle().await;
    assert_eq!(tree.system().dead_letters().total(), 1);
}

#[tokio::test(start_paused = true)]
async fn failed_restart_leaves_a_child_waiting_for_its_group() {
    for is_offered_before in [false, true] {
        let log = Log::default();
        let failures = Arc::new(Mutex::new(0));
        let slow = puppet("a", &log).backoff(Backoff::constant(Duration::from_secs(60)));
        let app = Supervisor::one_for_all("app").children([slow, failing("b", &log, &failures)]);
        let tree = app.start(&system()).await.unwrap();
        let offer = || tree.system().actions_at("/app/b").remove(0);

        let earlier = is_offered_before.then(offer);
        actor(&tree, "a").tell(Order::Fail).await.unwrap();
        settle().await;
        actor(&tree, "b").tell(Order::Note("queued")).await.unwrap();
        log.take();

        *failures.lock().unwrap() = 1;
        let restart = earlier.unwrap_or_else(offer);
        let effect = restart.effect.clone();
        assert!(restart.act(ActionOrder::by("eve")).await.is_err());
        sleep(Duration::from_secs(120)).await;
        assert_eq!(log.take(), "!b +a +b queued");
        assert_eq!(effect.contains("lost"), is_offered_before, "{effect}");
    }
}

#[tokio::test(start_paused = true)]
async fn restart_that_meets_the_failure_of_a_sibling_stays_in_the_group() {
    let log = Log::default();
    let failures = Arc::new(Mutex::new(0));
    let slow = puppet("a", &log).backoff(Backoff::constant(Duration::from_secs(60)));
    let children = [slow, failing("b", &log, &failures), puppet("c", &log)];
    let app = Supervisor::one_for_all("app").children(children);
    let tree = app.start(&system()).await.unwrap();
    *failures.lock().unwrap() = 1;

    // While `c` stops, the action and then the failure queue up.
    let busy = Order::Busy(Duration::from_secs(2));
    actor(&tree, "c").tell(busy).await.unwrap();
    let restart = tree.system().actions_at("/app/b").remove(0);
    let fail = async {
        sleep(Duration::from_secs(1)).await;
        actor(&tree, "a").tell(Order::Fail).await.unwrap();
    };
    let restart = restart.act(ActionOrder::by("eve"));
    let (_, outcome, ()) = tokio::join!(biased; tree.terminate_child("c"), restart, fail);
    assert!(outcome.is_err());

    sleep(Duration::from_secs(120)).await;
    assert_eq!(tree.count_children().await.unwrap().active, 3);
}

#[tokio::test(start_paused = true)]
async fn restart_does_not_end_the_retries_of_a_child() {
    let failures = Arc::new(Mutex::new(0));
    let db = failing("db", &Log::default(), &failures);
    let db = db.backoff(Backoff::constant(Duration::from_secs(10)));
    let app = Supervisor::one_for_one("app").child(db);
    let tree = app.start(&system()).await.unwrap();
    let restart = tree.system().actions_at("/app/db").remove(0);

    *failures.lock().unwrap() = 2;
    actor(&tree, "db").tell(Order::Fail).await.unwrap();
    settle().await;
    assert_eq!(verbs(&tree, "/app/db"), ["stop"]);
    assert!(restart.act(ActionOrder::by("eve")).await.is_err());
    sleep(Duration::from_secs(60)).await;
    assert_eq!(tree.count_children().await.unwrap().active, 1);
}

#[tokio::test(start_paused = true)]
async fn offers_name_what_is_lost_permanently() {
    let a = puppet("a", &Log::default()).backoff(Backoff::constant(Duration::from_secs(60)));
    let app = Supervisor::one_for_all("app").children([a, Supervisor::dynamic("sub").into()]);
    let tree = app.start(&system()).await.unwrap();
    let effect = |path| tree.system().actions_at(path).remove(0).effect;
    assert!(effect("/app/a").contains("If the start fails, it stays stopped"));
    assert!(effect("/app/sub").contains("added at run time are removed"));

    actor(&tree, "a").tell(Order::Fail).await.unwrap();
    settle().await;
    assert!(effect("/app/a").contains("removed permanently"));
}

#[tokio::test(start_paused = true)]
async fn restart_does_not_wait_for_a_loop_without_a_token() {
    let patient = Shutdown::Timeout(Duration::from_secs(30));
    let looping = || Child::spawned("loop", pending::<()>).shutdown(patient);
    let app = Supervisor::one_for_one("app").child(looping());
    let app = app.child(Supervisor::one_for_one("sub").child(looping()));
    let tree = app.start(&system()).await.unwrap();

    let began = tokio::time::Instant::now();
    for path in ["/app/loop", "/app/sub"] {
        let mut offered = tree.system().actions_at(path).into_iter();
        let restart = offered.find(|action| action.verb == "restart").unwrap();
        restart.act(ActionOrder::by("eve")).await.unwrap();
        assert_eq!(began.elapsed(), Duration::ZERO, "{path}");
    }
}

#[tokio::test(start_paused = true)]
async fn stop_says_what_a_restart_of_the_supervisor_does() {
    let log = Log::default();
    let app = Supervisor::one_for_one("app");
    let listed = puppet("listed", &log).restart(Restart::Temporary);
    let tree = app.child(listed).start(&system()).await.unwrap();
    tree.start_child(puppet("added", &log)).await.unwrap();

    for (path, expected) in [
        ("/app/listed", "removed until its supervisor restarts"),
        ("/app/added", "A restart of its supervisor removes it"),
    ] {
        let effect = tree.system().actions_at(path).pop().unwrap().effect;
        assert!(effect.contains(expected), "{effect}");
    }
}
