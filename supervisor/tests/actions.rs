//! The actions that a tree offers to an operator.

use std::future::pending;
use std::time::Duration;

use treewarden_supervisor::{Backoff, Supervisor, Tree};

use crate::common::{Log, Order, actor, puppet, settle, system};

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
