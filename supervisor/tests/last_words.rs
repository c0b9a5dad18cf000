//! Callers wait for an exited child only as long as it may be restarted.

use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::common::{Log, Order, actor, failing, puppet, settle, system};
use treewarden_runtime::{
    Actor, ActorRef, Context, ExitReason, Failure, Mailbox, MessageContext, MonitorEvent, Receipt,
    Router, Routing,
};
use treewarden_supervisor::{Backoff, Child, Restart, Supervisor, Tree};

const SECOND: Duration = Duration::from_secs(1);

/// The function that an actor runs in `stopped`, with a reference to another actor.
type LastWill =
    Arc<dyn Fn(ActorRef<Order>) -> Pin<Box<dyn Future<Output = String> + Send>> + Send + Sync>;

/// An actor that runs its `LastWill` when it stops, and logs the result.
struct Testator {
    other: Arc<Mutex<Option<ActorRef<Order>>>>,
    will: LastWill,
    log: Log,
}

impl Actor for Testator {
    type Msg = Order;
    type Error = Failure;

    async fn handle(&mut self, _: Order, _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }

    async fn stopped(&mut self, _: &ExitReason, _: &mut Context<Self>) {
        let other = self.other.lock().expect("nobody panics").clone();
        let heard = (self.will)(other.expect("it is known by now")).await;
        self.log.note(heard);
    }
}

/// Builds a `Testator`, and holds its target actor and its log.
struct Scene {
    other: Arc<Mutex<Option<ActorRef<Order>>>>,
    log: Log,
}

impl Scene {
    fn new() -> Self {
        Scene {
            other: Arc::default(),
            log: Log::default(),
        }
    }

    fn testator<F, Fut>(&self, will: F) -> Child
    where
        F: Fn(ActorRef<Order>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = String> + Send + 'static,
    {
        let will: LastWill = Arc::new(move |other| Box::pin(will(other)));
        let other = self.other.clone();
        let log = self.log.clone();
        Child::actor("testator", move |_| {
            let other = other.clone();
            let will = will.clone();
            let log = log.clone();
            async move { Ok(Testator { other, will, log }) }
        })
    }

    /// Sets the target actor by its path.
    fn name(&self, tree: &Tree, path: &str) {
        *self.other.lock().expect("nobody panics") = Some(actor(tree, path));
    }
}

/// The `LastWill` of most tests: asks the target for its message count.
async fn asks(other: ActorRef<Order>) -> String {
    format!("{:?}", other.ask(Order::Count).await)
}

async fn start(supervisor: Supervisor) -> Tree {
    supervisor.start(&system()).await.expect("the tree starts")
}

/// Asserts that the tree shuts down without delay, and that the testator logged `heard`.
async fn check_shutdown(tree: Tree, scene: &Scene, heard: &str) {
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
    assert_eq!(
        (report.took, scene.log.take()),
        (Duration::ZERO, heard.to_owned())
    );
}

#[tokio::test(start_paused = true)]
async fn ask_to_a_stopped_sibling_fails_at_once_during_shutdown() {
    let scene = Scene::new();
    let app = Supervisor::one_for_one("app").child(scene.testator(asks));
    let tree = start(app.child(puppet("other", &Log::default()))).await;
    scene.name(&tree, "other");
    check_shutdown(tree, &scene, "Err(Dead)").await;
}

#[tokio::test(start_paused = true)]
async fn queued_ask_fails_when_the_sibling_stops() {
    let scene = Scene::new();
    // The children of a dynamic supervisor stop concurrently.
    let app = Supervisor::dynamic("app").child(scene.testator(asks));
    let tree = start(app.child(puppet("other", &Log::default()))).await;
    scene.name(&tree, "other#2");
    let busy = Order::Busy(SECOND);
    actor(&tree, "other#2").tell(busy).await.expect("it runs");
    settle().await;
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
    assert_eq!((report.took, &*scene.log.take()), (SECOND, "Err(Dead)"));
}

#[tokio::test(start_paused = true)]
async fn tell_to_a_stopped_sibling_fails_instead_of_waiting() {
    let scene = Scene::new();
    let testator = scene.testator(|other| async move {
        loop {
            if let Err(error) = other.tell(Order::Note("farewell")).await {
                return error.to_string();
            }
        }
    });
    let other = puppet("other", &Log::default()).mailbox(Mailbox::bounded(1));
    let tree = start(Supervisor::one_for_one("app").child(testator).child(other)).await;
    scene.name(&tree, "other");
    let heard = "the actor is stopped; the message was not queued";
    check_shutdown(tree, &scene, heard).await;
}

#[tokio::test(start_paused = true)]
async fn a_message_with_a_receipt_is_acknowledged_as_not_handled() {
    let scene = Scene::new();
    let testator = scene.testator(|other| async move {
        let (told, handled) = tokio::sync::oneshot::channel();
        let receipt = Receipt::new(move |handled| {
            let _ = told.send(handled);
        });
        let context = MessageContext::new().with_receipt(receipt);
        let accepted = other.tell_with(Order::Note("farewell"), context).await;
        format!("{} {:?}", accepted.is_ok(), handled.await)
    });
    let app = Supervisor::one_for_one("app").child(testator);
    let tree = start(app.child(puppet("other", &Log::default()))).await;
    scene.name(&tree, "other");
    check_shutdown(tree, &scene, "false Ok(false)").await;
}

#[tokio::test(start_paused = true)]
async fn gather_does_not_wait_for_a_stopped_sibling() {
    let scene = Scene::new();
    let testator = scene.testator(|other| async move {
        let router = Router::builder(Routing::RoundRobin).build();
        router.add(other);
        format!("enough: {}", router.gather(Order::Count).await.is_ok())
    });
    let app = Supervisor::one_for_one("app").child(testator);
    let tree = start(app.child(puppet("other", &Log::default()))).await;
    scene.name(&tree, "other");
    check_shutdown(tree, &scene, "enough: false").await;
}

#[tokio::test(start_paused = true)]
async fn ask_into_a_stopped_subtree_fails_at_once() {
    for other in ["sub/other", "sub/failed"] {
        let scene = Scene::new();
        let failed = puppet("failed", &Log::default()).backoff(Backoff::constant(3600 * SECOND));
        let sub = Supervisor::one_for_one("sub").child(puppet("other", &Log::default()));
        let app = Supervisor::one_for_one("app").child(scene.testator(asks));
        let tree = start(app.child(sub.child(failed))).await;
        scene.name(&tree, other);
        actor(&tree, "sub/failed")
            .tell(Order::Fail)
            .await
            .expect("it runs");
        settle().await;
        check_shutdown(tree, &scene, "Err(Dead)").await;
    }
}

#[tokio::test(start_paused = true)]
async fn ask_fails_at_once_in_a_subtree_that_will_not_restart() {
    for restart in [Restart::Permanent, Restart::Transient, Restart::Temporary] {
        let scene = Scene::new();
        let sub = Supervisor::one_for_one("sub").child(scene.testator(asks));
        let sub = Child::from(sub.child(puppet("other", &Log::default())));
        let tree = start(Supervisor::one_for_one("app").child(sub.restart(restart))).await;
        scene.name(&tree, "sub/other");
        let ended = async {
            match restart {
                Restart::Permanent => tree.terminate_child("sub").await.expect("it is there"),
                _ => drop(
                    tree.supervisor("sub")
                        .expect("it is there")
                        .shutdown()
                        .await,
                ),
            }
        };
        let ended = tokio::time::timeout(SECOND, ended).await;
        assert!(ended.is_ok(), "{restart:?}");
        assert_eq!(scene.log.take(), "Err(Dead)", "{restart:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn ask_to_the_failed_child_fails_at_once_on_escalation() {
    let scene = Scene::new();
    let app = Supervisor::one_for_one("app").intensity(0, SECOND);
    let app = app.child(puppet("other", &Log::default()));
    let tree = start(app.child(scene.testator(asks))).await;
    scene.name(&tree, "other");
    actor(&tree, "other")
        .tell(Order::Fail)
        .await
        .expect("it runs");
    let ended = tokio::time::timeout(SECOND, tree.wait()).await;
    assert!(matches!(ended, Ok(ExitReason::Escalated(_))), "{ended:?}");
    assert_eq!(scene.log.take(), "Err(Dead)");
}

#[tokio::test(start_paused = true)]
async fn ask_to_an_unstarted_child_fails_when_the_start_fails() {
    let scene = Scene::new();
    let sub = Supervisor::one_for_one("sub")
        .child(scene.testator(asks))
        .child(failing(
            "failing",
            &Log::default(),
            &Arc::new(Mutex::new(1)),
        ))
        .child(puppet("other", &Log::default()));
    let app = Supervisor::one_for_one("app").child(sub);
    let tree = app.launch(&system()).expect("the specification is good");
    scene.name(&tree, "sub/other");
    let ended = tokio::time::timeout(SECOND, tree.wait()).await;
    assert!(matches!(ended, Ok(ExitReason::Failed(_))), "{ended:?}");
    assert_eq!(scene.log.take(), "Err(Dead)");
}

#[tokio::test(start_paused = true)]
async fn ask_waits_for_a_child_that_restarts_with_its_supervisor() {
    let log = Log::default();
    let slow = puppet("slow", &log);
    let sub = Supervisor::one_for_one("sub").intensity(0, SECOND);
    let sub = sub.child(slow).child(puppet("failed", &log));
    let tree = start(Supervisor::one_for_one("app").child(sub)).await;
    let slow = actor(&tree, "sub/slow");
    let failed = actor(&tree, "sub/failed");
    // The supervisor gives up, but cannot exit until `slow` has stopped.
    slow.tell(Order::Busy(SECOND)).await.expect("it runs");
    settle().await;
    failed.tell(Order::Fail).await.expect("it runs");
    settle().await;
    assert_eq!(failed.ask(Order::Count).await, Ok(1));
    assert_eq!(log.take(), "+slow +failed -failed -slow +slow +failed");
}

#[tokio::test(start_paused = true)]
async fn monitor_reports_that_no_restart_follows_during_shutdown() {
    let log = Log::default();
    let app = Supervisor::one_for_one("app").child(puppet("slow", &log));
    let tree = start(app.child(puppet("other", &log))).await;
    let busy = Order::Busy(SECOND);
    actor(&tree, "slow").tell(busy).await.expect("it runs");
    settle().await;
    let mut monitor = actor(&tree, "other").monitor();
    let began = tokio::time::Instant::now();
    let (event, _) = tokio::join!(monitor.next(), tree.shutdown());
    let Some(MonitorEvent::Down {
        restart_follows, ..
    }) = event
    else {
        panic!("{event:?}");
    };
    assert_eq!(
        (restart_follows, began.elapsed()),
        (false, SECOND),
        "the shutdown takes longer"
    );
}
