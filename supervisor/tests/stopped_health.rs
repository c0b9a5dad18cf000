//! A permanent child that stays stopped degrades the health of its system.

use std::future::pending;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::sleep;
use treewarden_supervisor::{Backoff, Child, Restart, Supervisor, Tree};

use crate::common::{Log, Order, Puppet, actor, failing, puppet, settle, slow_to_stop, system};

const SECOND: Duration = Duration::from_secs(1);

fn components(tree: &Tree) -> Vec<String> {
    let problems = tree.system().health().read().into_iter();
    problems.map(|problem| problem.component).collect()
}

#[tokio::test(start_paused = true)]
async fn stopped_child_is_a_problem_until_it_is_started_or_deleted() {
    let log = Log::default();
    let shop = Supervisor::one_for_one("shop").child(puppet("mail", &log));
    let app = Supervisor::one_for_one("app").child(shop);
    let tree = app.start(&system()).await.unwrap();
    let shop = tree.supervisor("shop").unwrap();

    shop.terminate_child("mail").await.unwrap();
    let problems = tree.system().health().read();
    let start = ("/app/shop/mail".to_owned(), "start".to_owned());
    assert_eq!(components(&tree), ["/app/shop/mail"]);
    assert_eq!(problems[0].action, Some(start));
    assert!(tree.system().health().is_ready());

    shop.restart_child("mail").await.unwrap();
    assert_eq!(components(&tree), [""; 0]);

    // A stopped subtree is one problem, whatever its children are.
    shop.terminate_child("mail").await.unwrap();
    tree.terminate_child("shop").await.unwrap();
    assert_eq!(components(&tree), ["/app/shop"]);
    tree.delete_child("shop").await.unwrap();
    assert_eq!(components(&tree), [""; 0]);
}

#[tokio::test(start_paused = true)]
async fn cancelled_restart_reports_the_whole_group() {
    let log = Log::default();
    let failures = Arc::new(Mutex::new(0));
    let app = Supervisor::one_for_all("app")
        .child(failing("a", &log, &failures).backoff(Backoff::constant(60 * SECOND)))
        .child(puppet("b", &log));
    let tree = app.start(&system()).await.unwrap();

    actor(&tree, "a").tell(Order::Fail).await.unwrap();
    settle().await;
    assert_eq!(components(&tree), [""; 0], "they restart by themselves");

    tree.terminate_child("a").await.unwrap();
    assert_eq!(components(&tree), ["/app/a", "/app/b"]);
}

#[tokio::test(start_paused = true)]
async fn child_that_need_not_run_is_no_problem() {
    let log = Log::default();
    let declining = Child::actor_or_ignore("optional", |_| async { Ok(None::<Puppet>) });
    let app = Supervisor::one_for_one("app")
        .child(slow_to_stop("slow", 2 * SECOND))
        .child(declining)
        .child(puppet("job", &log).restart(Restart::Transient))
        .child(puppet("last", &log));
    let tree = app.start(&system()).await.unwrap();

    tree.terminate_child("job").await.unwrap();
    tree.spawn("loop", pending::<()>).abort();
    settle().await;
    assert_eq!(components(&tree), [""; 0]);

    let during_shutdown = async {
        sleep(SECOND).await;
        components(&tree)
    };
    assert_eq!(tokio::join!(tree.shutdown(), during_shutdown).1, [""; 0]);
}

#[tokio::test(start_paused = true)]
async fn name_of_an_added_child_is_only_in_the_detail() {
    let app = Supervisor::one_for_one("app");
    let tree = app.start(&system()).await.unwrap();
    let session = puppet("ann@example.com", &Log::default());
    tree.start_child(session).await.unwrap();
    tree.terminate_child("ann@example.com").await.unwrap();

    let problem = tree.system().health().read().remove(0);
    assert_eq!(problem.component, "/app/*");
    assert!(problem.detail.unwrap().contains("/app/ann@example.com"));
}
