//! A shutdown report covers the stops that have led to the end of its tree.

use std::future::pending;
use std::time::Duration;

use treewarden_runtime::Failure;
use treewarden_supervisor::{
    AutoShutdown, Child, Restart, Shutdown, ShutdownPlan, ShutdownReport, Supervisor, Tree,
};

use crate::common::{Log, Order, actor, puppet, system};

const SECOND: Duration = Duration::from_secs(1);

/// Returns a child that ignores a stop, and is killed after one second.
fn stubborn() -> Child {
    let child = Child::task("stubborn", |_| pending::<Result<(), Failure>>());
    child.shutdown(Shutdown::Timeout(SECOND))
}

fn significant(child: impl Into<Child>) -> Child {
    child.into().restart(Restart::Transient).significant(true)
}

fn ending(id: &str) -> Supervisor {
    Supervisor::one_for_one(id).auto_shutdown(AutoShutdown::AnySignificant)
}

fn strict(id: &str) -> Supervisor {
    Supervisor::one_for_one(id).intensity(0, SECOND)
}

fn job() -> Child {
    puppet("job", &Log::default())
}

async fn start(supervisor: Supervisor) -> Tree {
    supervisor.start(&system()).await.expect("it starts")
}

fn killed(report: &ShutdownReport) -> Vec<&str> {
    let stalls = report.stalled.iter();
    let killed = stalls.filter(|stall| stall.reason.is_some());
    killed.map(|stall| &*stall.path).collect()
}

#[tokio::test(start_paused = true)]
async fn report_has_the_stalls_of_the_subtree_that_ended_the_tree() {
    let finishes = ending("sub").child(stubborn()).child(significant(job()));
    let finishes = ending("app").child(significant(ending("mid").child(significant(finishes))));
    let fails = strict("sub").child(stubborn()).child(job());
    let fails = strict("app").child(strict("mid").child(fails));

    for (app, order) in [(finishes, Order::Stop), (fails, Order::Fail)] {
        let tree = start(app).await;
        let subtree = tree.supervisor("mid/sub").unwrap();
        actor(&tree, "mid/sub/job").tell(order).await.unwrap();
        tree.wait().await;
        for tree in [tree, subtree] {
            assert_eq!(killed(&tree.shutdown().await), ["/app/mid/sub/stubborn"]);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn report_omits_the_stalls_of_a_subtree_that_was_restarted() {
    let sub = strict("sub").child(stubborn()).child(job());
    let tree = start(Supervisor::one_for_one("app").child(sub)).await;
    actor(&tree, "sub/job").tell(Order::Fail).await.unwrap();
    tokio::time::sleep(10 * SECOND).await;
    assert_eq!(killed(&tree.shutdown().await), ["/app/sub/stubborn"]);
}

#[tokio::test(start_paused = true)]
async fn report_has_the_stalls_of_the_phases_of_a_plan() {
    let tree = start(Supervisor::one_for_one("app").child(stubborn())).await;
    let plan = ShutdownPlan::new().phase("first", 10 * SECOND);
    let report = plan.child("stubborn").run(&tree).await;
    assert_eq!(killed(&report.tree), ["/app/stubborn"]);
}

#[tokio::test(start_paused = true)]
async fn plan_finds_the_children_of_a_dynamic_supervisor() {
    let tree = start(Supervisor::dynamic("app").child(job())).await;
    let added = tree.start_child(job()).await.unwrap();
    let plan = ShutdownPlan::new().child("job").child(added.path().clone());
    let report = plan.run(&tree).await;
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn report_names_the_message_that_failed_during_the_shutdown() {
    let sub = Supervisor::one_for_one("sub").child(job().drain(true));
    let tree = start(Supervisor::one_for_one("app").child(sub)).await;
    let job = actor(&tree, "sub/job");
    job.tell(Order::Busy(SECOND)).await.unwrap();
    job.tell(Order::Fail).await.unwrap();

    let text = tree.shutdown().await.to_string();
    assert!(text.contains("/app/sub/job exited abnormally"), "{text}");
    assert!(text.contains("; it was handling order"), "{text}");
}
