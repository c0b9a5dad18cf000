//! Each way to request the stop of a child, for each kind of child that has work in progress.

use std::time::Duration;

use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};
use treewarden_runtime::{ActionOrder, Failure};
use treewarden_supervisor::{Child, Pool, Shutdown, ShutdownPlan, Supervisor, TaskContext, Tree};

use crate::common::{Log, Order, Puppet, actor, puppet, settle, system};

const SECOND: Duration = Duration::from_secs(1);
/// The default shutdown timeout.
const TIME: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    Shutdown,
    Plan,
    /// A step whose supervisor is busy with a sibling.
    PlanAheadOfTurn,
    Terminate,
    Operator(&'static str),
}

#[derive(Clone, Copy, Debug)]
enum Kind {
    DrainingActor,
    Task,
    FutureWithToken,
    Server,
    ServerWhoseListenerHasEnded,
    SubtreeWithJob,
    SubtreeWithServer,
    Pool,
}

const WAYS: [Way; 6] = [
    Way::Shutdown,
    Way::Plan,
    Way::PlanAheadOfTurn,
    Way::Terminate,
    Way::Operator("stop"),
    Way::Operator("restart"),
];

const KINDS: [Kind; 8] = [
    Kind::DrainingActor,
    Kind::Task,
    Kind::FutureWithToken,
    Kind::Server,
    Kind::ServerWhoseListenerHasEnded,
    Kind::SubtreeWithJob,
    Kind::SubtreeWithServer,
    Kind::Pool,
];

/// Starts a tree whose child `x` needs `time` from now to complete its work, and then notes `done`.
async fn start_working(kind: Kind, time: Duration, log: &Log) -> (Tree, mpsc::Sender<()>) {
    let noted = log.clone();
    let work = move || {
        let log = noted.clone();
        async move {
            sleep(time).await;
            log.note("done");
        }
    };
    let job = work();
    let (mut clients, listener) = mpsc::channel(1);
    clients.try_send(()).unwrap();
    let handle = work.clone();
    let server = move |id| Child::server(id, listener, move |(), _| handle());

    let child = match kind {
        Kind::DrainingActor => puppet("x", log).drain(true),
        Kind::Task => Child::task("x", move |cx: TaskContext| {
            let work = work();
            async move {
                cx.ready();
                work.await;
                cx.cancelled().await;
                Ok::<(), Failure>(())
            }
        }),
        Kind::FutureWithToken => Child::spawned_with_token("x", move |_| work()),
        Kind::Server => server("x"),
        Kind::ServerWhoseListenerHasEnded => {
            clients = mpsc::channel(1).0;
            server("x")
        }
        Kind::SubtreeWithJob => Supervisor::one_for_one("x").into(),
        Kind::SubtreeWithServer => Supervisor::one_for_one("x").child(server("tcp")).into(),
        Kind::Pool => {
            let log = log.clone();
            let worker = move |_| {
                let log = log.clone();
                Child::actor("worker", move |_| {
                    std::future::ready(Ok(Puppet {
                        id: "worker",
                        log: log.clone(),
                        handled: 0,
                    }))
                })
                .drain(true)
            };
            Pool::new("x", 1, worker).child().into()
        }
    };
    let app = Supervisor::one_for_one("app").children([puppet("other", log), child]);
    let tree = app.start(&system()).await.unwrap();

    let queue = |path| {
        for order in [Order::Busy(time), Order::Note("done")] {
            actor(&tree, path).try_tell(order).unwrap();
        }
    };
    match kind {
        Kind::DrainingActor => queue("x"),
        Kind::Pool => queue("x/0"),
        Kind::SubtreeWithJob => drop(tree.supervisor("x").unwrap().spawn_once("job", job)),
        _ => {}
    }
    settle().await;
    (tree, clients)
}

/// Stops `x`, and returns how long that took. Returns `None` if this way is not available.
async fn stop(tree: &Tree, way: Way) -> Option<Duration> {
    let began = Instant::now();
    match way {
        Way::Shutdown => drop(tree.shutdown().await),
        Way::Plan | Way::PlanAheadOfTurn => {
            let mut plan = ShutdownPlan::new().phase("stop", 100 * SECOND);
            if way == Way::PlanAheadOfTurn {
                plan = plan.child("other");
            }
            return Some(plan.child("x").run(tree).await.phases[0].took);
        }
        Way::Terminate => tree.terminate_child("x").await.unwrap(),
        Way::Operator(verb) => {
            let mut offered = tree.system().actions_at("/app/x").into_iter();
            let action = offered.find(|action| action.verb == verb)?;
            action.act(ActionOrder::by("eve")).await.unwrap();
        }
    }
    Some(began.elapsed())
}

#[tokio::test(start_paused = true)]
async fn every_stop_waits_for_the_work_until_its_timeout() {
    let mut faults = Vec::new();
    for way in WAYS {
        for kind in KINDS {
            for time in [SECOND, 60 * SECOND] {
                let log = Log::default();
                let (tree, _clients) = start_working(kind, time, &log).await;
                let stopped = timeout(200 * SECOND, stop(&tree, way)).await;
                let Some(took) = stopped.expect("the stop ends") else {
                    continue;
                };

                // A restarted child begins its work again, and needs the whole time for it.
                sleep(time - took.min(time) + SECOND / 2).await;
                let is_done = log.take().contains("done");
                let keeps_queue = way == Way::Operator("restart")
                    && matches!(kind, Kind::DrainingActor | Kind::Pool);
                if took != time.min(TIME) || is_done != (time < TIME || keeps_queue) {
                    faults.push(format!("{way:?} {kind:?} {time:?}: {took:?} {is_done}"));
                }
                tree.kill();
            }
        }
    }
    assert!(faults.is_empty(), "{faults:#?}");
}

#[tokio::test(start_paused = true)]
async fn plan_closes_the_listener_while_the_connections_drain() {
    for kind in [Kind::Server, Kind::SubtreeWithServer] {
        let (tree, clients) = start_working(kind, 3 * SECOND, &Log::default()).await;
        let plan = ShutdownPlan::new().phase("stop", 2 * SECOND).child("x");
        let plan = plan.action("closed", async move { clients.closed().await });
        let report = plan.run(&tree).await;
        assert_eq!(report.phases[0].unfinished, ["x".into()], "{kind:?}");
        assert!(report.tree.is_clean(), "{report}");
    }
}

#[tokio::test(start_paused = true)]
async fn plan_leaves_a_shared_listener_to_the_other_copy() {
    let (clients, listener) = mpsc::channel(1);
    let (served, mut has_served) = mpsc::unbounded_channel();
    let server = Child::server("tcp", listener, move |(), _| {
        std::future::ready(served.send(()))
    });
    let copies = ["a", "b"].map(|id| Supervisor::one_for_one(id).child(server.clone()));
    let app = Supervisor::one_for_one("app").children(copies.map(Child::from));
    let tree = app.start(&system()).await.unwrap();

    let client = clients.clone();
    let request = async move {
        client.send(()).await.unwrap();
        has_served.recv().await.unwrap();
    };
    let plan = ShutdownPlan::new().child("a/tcp");
    let plan = plan.phase("request", SECOND).action("request", request);
    let plan = plan.phase("last", SECOND).child("b");
    let plan = plan.action("closed", async move { clients.closed().await });
    let report = plan.run(&tree).await;
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn server_accepts_again_after_the_plan_of_its_subtree() {
    let (tree, clients) = start_working(Kind::SubtreeWithServer, SECOND, &Log::default()).await;
    let subtree = tree.supervisor("x").unwrap();
    ShutdownPlan::new().child("tcp").run(&subtree).await;
    clients.send(()).await.unwrap();
    settle().await;
    assert!(tree.inspect().to_string().contains("tcp-connection"));
}

#[tokio::test(start_paused = true)]
async fn connections_of_a_restarted_server_have_no_deadline() {
    let log = Log::default();
    let (tree, clients) = start_working(Kind::Server, 60 * SECOND, &log).await;
    tree.terminate_child("x").await.unwrap();
    tree.restart_child("x").await.unwrap();
    clients.send(()).await.unwrap();
    sleep(61 * SECOND).await;
    assert_eq!(log.take(), "+other done");
}

#[tokio::test(start_paused = true)]
async fn supervisor_restarts_children_while_a_stopped_server_drains() {
    let log = Log::default();
    let (tree, _clients) = start_working(Kind::Server, 3 * SECOND, &log).await;
    assert!(timeout(SECOND, tree.terminate_child("x")).await.is_err());
    actor(&tree, "other").tell(Order::Fail).await.unwrap();
    sleep(TIME).await;
    assert_eq!(log.take(), "+other -other +other done");
}

#[tokio::test(start_paused = true)]
async fn abort_limits_the_connections_of_only_its_server() {
    for has_listener_ended in [false, true] {
        let app = Supervisor::one_for_one("app");
        let tree = app.start(&system()).await.unwrap();
        let serve = |name| {
            let (clients, listener) = mpsc::channel(1);
            clients.try_send(()).unwrap();
            let server = tree.serve(name, listener, |(), _| sleep(60 * SECOND));
            let clients = (!has_listener_ended).then_some(clients);
            (server.shutdown(Shutdown::Timeout(2 * SECOND)), clients)
        };
        let servers = [serve("a"), serve("b")];
        settle().await;
        servers[0].0.abort();

        let is_open = |name| tree.inspect().to_string().contains(name);
        sleep(SECOND).await;
        assert!(is_open("a-connection"));
        sleep(2 * SECOND).await;
        assert!(!is_open("a-connection") && is_open("b-connection"));
    }
}

#[tokio::test(start_paused = true)]
async fn plan_drains_a_server_that_has_left_the_tree_since_it_began() {
    let app = Supervisor::one_for_one("app");
    let tree = app.start(&system()).await.unwrap();
    let (clients, listener) = mpsc::channel(1);
    clients.try_send(()).unwrap();
    tree.serve("jobs", listener, |(), _| sleep(3 * SECOND));
    settle().await;

    let plan = ShutdownPlan::new().action("close", async move {
        drop(clients);
        sleep(SECOND).await;
    });
    let report = plan.phase("drain", TIME).child("jobs").run(&tree).await;
    assert_eq!(report.phases[1].took, 2 * SECOND);
}
