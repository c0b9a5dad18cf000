//! The steps of a shutdown plan that stop children.

use std::future::pending;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden_supervisor::{
    Backoff, Child, Recycle, Restart, Shutdown, ShutdownPlan, Supervisor, Tree,
};

use crate::common::{Log, Order, actor, puppet, settle, slow_to_stop, system};

const SECOND: Duration = Duration::from_secs(1);

async fn start(supervisor: Supervisor) -> Tree {
    supervisor.start(&system()).await.expect("it starts")
}

async fn fail(tree: Tree, path: &str) {
    actor(&tree, path).tell(Order::Fail).await.expect("it runs");
    settle().await;
}

#[tokio::test(start_paused = true)]
async fn siblings_in_one_phase_stop_concurrently() {
    let ids = ["http", "grpc", "queue"];
    let children = ids.map(|id| slow_to_stop(id, 4 * SECOND));
    let tree = start(Supervisor::one_for_one("app").children(children)).await;

    let plan = ShutdownPlan::new().phase("intake", 5 * SECOND);
    let report = ids.into_iter().fold(plan, ShutdownPlan::child);
    let report = report.run(&tree).await;
    assert!(report.is_clean(), "{report}");
    assert_eq!(report.phases[0].took, 4 * SECOND);
}

#[tokio::test(start_paused = true)]
async fn slow_sibling_leaves_only_its_own_step_unfinished() {
    let log = Log::default();
    let children = [slow_to_stop("slow", 4 * SECOND), puppet("quick", &log)];
    let tree = start(Supervisor::one_for_one("app").children(children)).await;

    let plan = ShutdownPlan::new().phase("intake", SECOND);
    let plan = plan.child("slow").child("quick").phase("wait", 60 * SECOND);
    let report = plan.action("wait", sleep(10 * SECOND)).run(&tree).await;
    assert_eq!(report.phases[0].unfinished, ["slow".into()]);
    assert!(report.tree.is_clean(), "{report}");
    assert_eq!(log.take(), "+quick -quick");
}

#[tokio::test(start_paused = true)]
async fn restart_of_a_subtree_leaves_out_a_stopped_child() {
    for restart in [Restart::Permanent, Restart::Temporary] {
        for is_in_backoff in [true, false] {
            let log = Log::default();
            let front = Supervisor::one_for_one("front")
                .intensity(0, SECOND)
                .child(puppet("a", &Log::default()))
                .child(puppet("consumer", &log).restart(restart));
            let front = Child::from(front).backoff(Backoff::constant(SECOND));
            let tree = start(Supervisor::one_for_one("app").child(front)).await;
            let a = actor(&tree, "front/a");

            let plan = ShutdownPlan::new().phase("intake", SECOND);
            let mut plan = plan.child("front/consumer").phase("drain", 60 * SECOND);
            if is_in_backoff {
                fail(tree.clone(), "front/a").await;
            } else {
                plan = plan.action("fail", fail(tree.clone(), "front/a"));
            }
            let report = plan.action("wait", sleep(10 * SECOND)).run(&tree).await;
            assert!(report.is_clean(), "{report}");
            assert_eq!(log.take(), "+consumer -consumer");
            assert_eq!(a.incarnation(), 2);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn group_restart_leaves_out_a_stopped_child() {
    let log = Log::default();
    let children = [puppet("a", &Log::default()), puppet("consumer", &log)];
    let tree = start(Supervisor::one_for_all("app").children(children)).await;

    let plan = ShutdownPlan::new().phase("intake", SECOND);
    let plan = plan.child("consumer").phase("drain", SECOND);
    let plan = plan.action("fail", fail(tree.clone(), "a"));
    assert!(plan.run(&tree).await.is_clean());
    assert_eq!(log.take(), "+consumer -consumer");
}

#[tokio::test(start_paused = true)]
async fn subtree_that_ran_a_plan_restarts_with_all_its_children() {
    let log = Log::default();
    let sub = Supervisor::one_for_one("sub").child(puppet("a", &log));
    let tree = start(Supervisor::one_for_one("app").child(sub)).await;

    let plan = ShutdownPlan::new().child("a");
    let sub = tree.supervisor("sub").unwrap();
    let running = tokio::spawn(async move { plan.run(&sub).await });
    running.await.unwrap();
    settle().await;
    assert_eq!(log.take(), "+a -a +a");
}

#[tokio::test(start_paused = true)]
async fn dropped_plan_does_not_affect_later_restarts() {
    let log = Log::default();
    let endless = Child::spawned("loop", pending::<()>).shutdown(Shutdown::Timeout(30 * SECOND));
    let children = [puppet("a", &log), puppet("b", &log), endless];
    let tree = start(Supervisor::one_for_all("app").children(children)).await;
    let plan = ShutdownPlan::new().child("b").action("hang", pending());
    assert!(timeout(SECOND, plan.run(&tree)).await.is_err());

    let began = Instant::now();
    fail(tree.clone(), "a").await;
    assert_eq!(tree.count_children().await.unwrap().active, 3);
    assert_eq!(began.elapsed(), Duration::ZERO);
    assert!(tree.shutdown().await.unfinished.is_empty());
}

#[tokio::test(start_paused = true)]
async fn stop_of_a_child_in_its_backoff_keeps_the_queues_of_its_group() {
    let log = Log::default();
    let a = puppet("a", &log).backoff(Backoff::constant(SECOND));
    let children = [a, puppet("writer", &log).drain(true)];
    let tree = start(Supervisor::rest_for_one("app").children(children)).await;
    fail(tree.clone(), "a").await;
    let writer = actor(&tree, "writer");
    writer.tell(Order::Note("queued")).await.unwrap();

    let report = ShutdownPlan::new().child("a").run(&tree).await;
    assert!(report.is_clean(), "{report}");
    assert!(log.take().ends_with("+writer queued -writer"));
}

#[tokio::test(start_paused = true)]
async fn group_restarts_without_a_child_that_is_stopped_in_its_backoff() {
    for app in [
        Supervisor::one_for_all("app"),
        Supervisor::rest_for_one("app"),
    ] {
        let log = Log::default();
        let http = puppet("http", &log).backoff(Backoff::constant(60 * SECOND));
        let tree = start(app.children([http, puppet("db", &log)])).await;
        fail(tree.clone(), "http").await;
        log.take();

        let plan = ShutdownPlan::new().child("http").phase("wait", 9 * SECOND);
        plan.action("wait", sleep(SECOND)).run(&tree).await;
        assert_eq!(log.take(), "+db -db");
    }
}

#[tokio::test(start_paused = true)]
async fn loop_that_is_stopped_in_its_backoff_is_unfinished() {
    let writer = slow_to_stop("writer", SECOND).backoff(Backoff::constant(60 * SECOND));
    let tree = start(Supervisor::one_for_one("app").child(writer)).await;
    assert!(tree.system().kill_at("/app/writer"));
    settle().await;
    let report = ShutdownPlan::new().child("writer").run(&tree).await;
    assert_eq!(report.tree.unfinished, ["/app/writer".into()]);
}

#[tokio::test(start_paused = true)]
async fn child_that_is_gone_by_its_step_counts_as_stopped() {
    let sub = Supervisor::one_for_one("sub").child(puppet("a", &Log::default()));
    let tree = start(Supervisor::one_for_one("app").child(sub)).await;
    tree.spawn("consumer", || sleep(SECOND));
    settle().await;
    let plan = ShutdownPlan::new().action("wait", sleep(2 * SECOND));
    let report = plan
        .phase("stop", SECOND)
        .child("consumer")
        .run(&tree)
        .await;
    assert!(report.is_clean(), "{report}");

    let report = ShutdownPlan::new().child("sub/a").run(&tree).await;
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn step_does_not_use_up_the_grace_period_of_the_shutdown() {
    let tree = start(Supervisor::one_for_one("app")).await;
    tree.spawn("writer", async || {
        sleep(5 * SECOND).await;
        sleep(2 * SECOND).await;
    });
    tree.spawn("poll", async || {
        for _ in 0..1000 {
            sleep(SECOND / 10).await;
        }
    });
    sleep(SECOND).await;
    let report = ShutdownPlan::new().child("poll").run(&tree).await;
    assert_eq!(report.tree.dropped, ["/app/poll".into()]);
}

#[tokio::test(start_paused = true)]
async fn step_waits_for_its_child_if_the_supervisor_is_stopping() {
    // The shutdown begins before the step, or during it.
    for delay in [Duration::ZERO, 2 * SECOND] {
        let children = [
            slow_to_stop("last", 4 * SECOND),
            slow_to_stop("consumer", 4 * SECOND),
        ];
        let tree = start(Supervisor::one_for_one("app").children(children)).await;
        let stopped = tree.clone();
        tokio::spawn(async move {
            sleep(delay).await;
            stopped.shutdown().await
        });
        settle().await;

        let plan = ShutdownPlan::new().phase("drain", 5 * SECOND);
        let report = plan.child("consumer").run(&tree).await;
        assert_eq!(report.phases[0].took, 4 * SECOND);
        assert!(report.is_clean(), "{report}");
    }
}

#[tokio::test(start_paused = true)]
async fn step_waits_for_its_child_in_a_subtree_that_is_recycled() {
    let web = Supervisor::one_for_one("web").child(slow_to_stop("consumer", 4 * SECOND));
    let web = Child::from(web).recycle(Recycle::new().age(10 * SECOND));
    let tree = start(Supervisor::one_for_one("app").child(web)).await;
    sleep(11 * SECOND).await;

    let report = ShutdownPlan::new().child("web/consumer").run(&tree).await;
    assert!(report.phases[0].took >= 2 * SECOND, "{report}");
}

#[tokio::test(start_paused = true)]
async fn step_waits_for_connections_if_the_supervisor_is_stopping() {
    let (clients, listener) = tokio::sync::mpsc::channel(1);
    let server = Child::server("http", listener, |(), _| sleep(4 * SECOND));
    let app = Supervisor::one_for_one("app").intensity(0, SECOND);
    let tree = start(app.children([puppet("a", &Log::default()), server])).await;
    clients.send(()).await.unwrap();
    settle().await;

    let plan = ShutdownPlan::new().action("give up", fail(tree.clone(), "a"));
    let plan = plan.phase("drain", 5 * SECOND).child("http");
    assert_eq!(plan.run(&tree).await.phases[1].took, 4 * SECOND);
}
