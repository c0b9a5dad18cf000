//! Handlers that exceed their budget. Handlers block real threads, so these tests use real time.

use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use crate::common::system;
use tokio::sync::oneshot;
use treewarden_runtime::{
    Actor, ActorRef, AskError, Context, ExitReason, Failure, HandlerBudget, HandlerOverran,
    Measure, Overrun, OverrunLocation, Reply, System,
};
use treewarden_supervisor::{Child, Report, Supervisor, Tree, TreeEvent};
use treewarden_test_support::soon;

/// Long enough that scheduling delays on a busy machine do not exceed it.
const BUDGET: Duration = Duration::from_millis(400);

enum Order {
    /// Awaits forever.
    Await(Reply<()>),
    /// Blocks its thread until the test releases it, then stops the actor and replies.
    Block(Reply<()>),
    /// Blocks its thread until the test releases it, then panics.
    BlockAndPanic,
    /// Awaits for less than the budget, then blocks its thread until the test releases it.
    AwaitAndBlock,
    /// Blocks its thread until the test releases it, then yields once and replies.
    BlockAndYield(Reply<()>),
    Incarnation(Reply<(u64, u64)>),
}

struct Worker {
    gate: Arc<Mutex<Receiver<()>>>,
    handled: u64,
    /// Receives the incarnation number when the actor is dropped.
    dropped: Sender<u64>,
    incarnation: u64,
}

impl Drop for Worker {
    fn drop(&mut self) {
        let _ = self.dropped.send(self.incarnation);
    }
}

impl Actor for Worker {
    type Msg = Order;
    type Error = Failure;

    async fn handle(&mut self, order: Order, cx: &mut Context<Self>) -> Result<(), Failure> {
        self.handled += 1;
        let wait = || {
            let gate = self.gate.lock().expect("nobody panics while it waits");
            let _ = gate.recv();
        };
        match order {
            Order::Await(reply) => {
                std::future::pending::<()>().await;
                reply.send(());
            }
            Order::Block(reply) => {
                wait();
                cx.stash(Order::BlockAndPanic)?;
                cx.unstash();
                cx.send_after(Duration::ZERO, Order::BlockAndPanic);
                cx.stop();
                reply.send(());
            }
            Order::BlockAndPanic => {
                wait();
                panic!("after all");
            }
            Order::AwaitAndBlock => {
                tokio::time::sleep(BUDGET / 2).await;
                wait();
            }
            Order::BlockAndYield(reply) => {
                wait();
                tokio::task::yield_now().await;
                reply.send(());
            }
            Order::Incarnation(reply) => reply.send((cx.incarnation(), self.handled)),
        }
        Ok(())
    }

    fn label(order: &Order) -> &'static str {
        match order {
            Order::Await(_) => "await",
            Order::Block(_)
            | Order::BlockAndPanic
            | Order::AwaitAndBlock
            | Order::BlockAndYield(_) => "block",
            Order::Incarnation(_) => "incarnation",
        }
    }
}

struct Scene {
    tree: Tree,
    worker: ActorRef<Order>,
    events: tokio::sync::broadcast::Receiver<TreeEvent>,
    /// Events skipped while waiting for another. The watchdog and the supervisor emit theirs
    /// independently, so the order varies.
    earlier: Vec<TreeEvent>,
    /// A message releases one blocked handler. Dropping the sender releases all of them.
    gate: Sender<()>,
    dropped: Receiver<u64>,
    line: u32,
}

async fn scene(system: &System, budget: HandlerBudget) -> Scene {
    let (gate, closed) = channel();
    let closed = Arc::new(Mutex::new(closed));
    let (dropping, dropped) = channel();
    let line = line!() + 1;
    let child = Child::actor("worker", move |init| {
        let gate = closed.clone();
        let dropped = dropping.clone();
        let incarnation = init.incarnation();
        async move {
            Ok(Worker {
                gate,
                handled: 0,
                dropped,
                incarnation,
            })
        }
    });
    let tree = Supervisor::one_for_one("app")
        .intensity(10, Duration::from_secs(60))
        .child(child.handler_budget(budget))
        .start(system)
        .await
        .expect("it starts");
    Scene {
        worker: tree.actor("worker").expect("it is there"),
        events: tree.events(),
        earlier: Vec::new(),
        tree,
        gate,
        dropped,
        line,
    }
}

impl Scene {
    async fn event(&mut self, wanted: fn(&Report<ExitReason>) -> bool) -> TreeEvent {
        if let Some(at) = self.earlier.iter().position(|event| wanted(&event.report)) {
            return self.earlier.remove(at);
        }
        loop {
            let event = soon(self.events.recv()).await.expect("not behind");
            if wanted(&event.report) {
                return event;
            }
            self.earlier.push(event);
        }
    }

    async fn overrun(&mut self) -> Overrun {
        let event = self
            .event(|report| matches!(report, Report::Overran { .. }))
            .await;
        match event.report {
            Report::Overran { overrun, .. } => overrun,
            other => panic!("not an overrun: {other:?}"),
        }
    }

    async fn exit(&mut self) -> (ExitReason, Option<&'static str>) {
        let event = self
            .event(|report| matches!(report, Report::Exited { .. }))
            .await;
        match event.report {
            Report::Exited { reason, .. } => (reason, event.suspect.map(|suspect| suspect.label)),
            other => panic!("not an exit: {other:?}"),
        }
    }

    /// Queues a message that blocks, and returns the receiver for its reply.
    async fn block(&self) -> oneshot::Receiver<Result<(), AskError>> {
        let (sender, answer) = oneshot::channel();
        let reply = Reply::from_fn(move |answer| {
            let _ = sender.send(answer); // the test may have ended
        });
        let told = self.worker.tell(Order::Block(reply)).await;
        told.expect("it runs");
        answer
    }

    async fn ask<T: Send + 'static>(&self, order: fn(Reply<T>) -> Order) -> Result<T, AskError> {
        soon(self.worker.ask(order)).await
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn overrun_is_reported_with_message_and_source_line() {
    let mut scene = scene(&system(), HandlerBudget::report(BUDGET)).await;
    let answer = scene.block().await;
    let overrun = scene.overrun().await;
    assert_eq!(overrun.label, "block");
    assert_eq!(overrun.whereabouts, OverrunLocation::Blocking);
    assert_eq!(overrun.measure, Measure::Reported);
    assert!(overrun.elapsed >= BUDGET, "{overrun}");
    assert!(overrun.specified_at.file().ends_with("watchdog.rs"));
    assert_eq!(overrun.specified_at.line(), scene.line);
    // The handler is not interrupted, and its effects apply.
    scene.gate.send(()).expect("it waits");
    assert_eq!(soon(answer).await.expect("answered"), Ok(()));
    assert_eq!(scene.exit().await.0.kind(), "normal");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_handler_at_an_await_is_cancelled_and_counts_as_a_failure() {
    for budget in [
        HandlerBudget::cancel(BUDGET),
        HandlerBudget::give_up(BUDGET),
    ] {
        let mut scene = scene(&system(), budget).await;
        let answer = scene.ask(Order::Await).await;
        assert_eq!(answer, Err(AskError::CrashedWhileHandling));
        let overrun = scene.overrun().await;
        assert_eq!(overrun.whereabouts, OverrunLocation::Awaiting);
        assert_eq!(overrun.measure, Measure::Cancelled);
        let (reason, suspect) = scene.exit().await;
        let ExitReason::Failed(failure) = &reason else {
            panic!("{reason}");
        };
        let error = failure.downcast_ref::<HandlerOverran>().expect("typed");
        assert_eq!((error.label, error.limit), ("await", BUDGET));
        assert_eq!(suspect, Some("await"));
        assert_eq!(scene.ask(Order::Incarnation).await, Ok((2, 1)));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_handler_that_blocks_is_not_cancelled_before_it_comes_to_an_await() {
    let mut scene = scene(&system(), HandlerBudget::cancel(BUDGET)).await;
    let answer = scene.block().await;
    let overrun = scene.overrun().await;
    assert_eq!(overrun.measure, Measure::Reported);
    scene.gate.send(()).expect("it waits");
    // The handler has finished its work, so there is no reason to fail it now.
    assert_eq!(soon(answer).await.expect("answered"), Ok(()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn blocking_handler_is_abandoned_and_the_queue_continues() {
    let system = system();
    let mut scene = scene(&system, HandlerBudget::give_up(BUDGET)).await;
    let answer = scene.block().await;
    // This ask is queued behind the blocking message.
    assert_eq!(scene.ask(Order::Incarnation).await, Ok((2, 1)));
    let overrun = scene.overrun().await;
    assert_eq!(overrun.measure, Measure::GivenUp);
    let (reason, suspect) = scene.exit().await;
    assert_eq!((reason.kind(), suspect), ("hung", Some("block")));
    assert_eq!(system.hung(), 1);
    assert!(scene.dropped.try_recv().is_err(), "it keeps its state");
    // When the handler returns, its state is dropped. Its stop, reply, stash and timers have no
    // effect.
    scene.gate.send(()).expect("it waits");
    let answer = soon(answer).await.expect("answered");
    assert_eq!(answer, Err(AskError::CrashedWhileHandling));
    let dropped = scene.dropped;
    let dropped = tokio::task::spawn_blocking(move || dropped.recv());
    assert_eq!(soon(dropped).await.expect("no panic"), Ok(1));
    assert_eq!(scene.worker.ask(Order::Incarnation).await, Ok((2, 2)));
    soon(async {
        while system.hung() > 0 {
            tokio::task::yield_now().await;
        }
    })
    .await;
    let report = soon(scene.tree.shutdown()).await;
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn abandoned_handler_may_panic_without_effect() {
    let system = system();
    let mut scene = scene(&system, HandlerBudget::give_up(BUDGET)).await;
    scene
        .worker
        .tell(Order::BlockAndPanic)
        .await
        .expect("it runs");
    assert_eq!(scene.exit().await.0.kind(), "hung");
    scene.gate.send(()).expect("it waits");
    soon(async {
        while system.hung() > 0 {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    })
    .await;
    assert_eq!(scene.ask(Order::Incarnation).await, Ok((2, 1)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn abandoned_handlers_are_limited_by_hung_max() {
    let system = System::builder("test").hung_max(1).build();
    let mut scene = scene(&system, HandlerBudget::give_up(BUDGET)).await;
    scene
        .worker
        .tell(Order::BlockAndPanic)
        .await
        .expect("it runs");
    assert_eq!(scene.overrun().await.measure, Measure::GivenUp);
    assert_eq!(scene.ask(Order::Incarnation).await, Ok((2, 1)));
    scene
        .worker
        .tell(Order::BlockAndPanic)
        .await
        .expect("it runs");
    assert_eq!(scene.overrun().await.measure, Measure::NotGivenUp);
    assert_eq!(system.hung(), 1);
    drop(scene.gate);
}

#[test]
fn an_overrun_is_seen_while_all_workers_of_the_runtime_are_blocked() {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .build()
        .expect("a runtime");
    let mut scene = runtime
        .block_on(runtime.spawn(async {
            let scene = scene(&system(), HandlerBudget::report(BUDGET)).await;
            scene
                .worker
                .tell(Order::BlockAndPanic)
                .await
                .expect("it runs");
            scene
        }))
        .expect("no panic");
    // From here on the only worker thread is blocked, and this thread drives none of its tasks.
    let overrun = std::thread::spawn(move || {
        let event = loop {
            match scene.events.blocking_recv() {
                Ok(event) if matches!(event.report, Report::Overran { .. }) => break event,
                Ok(_) => {}
                Err(error) => panic!("{error}"),
            }
        };
        drop(scene.gate);
        event
    });
    let event = overrun.join().expect("no panic");
    assert_eq!(&*event.path, "/app/worker");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn kill_inside_a_handler_resets_the_watchdog() {
    // Retry if the watchdog fires before the kill, which can happen on a busy machine.
    let killed_in_time = async {
        loop {
            let mut scene = scene(&system(), HandlerBudget::cancel(BUDGET)).await;
            let begun = Instant::now();
            let reply = Reply::from_fn(drop::<Result<(), AskError>>);
            scene
                .worker
                .tell(Order::Await(reply))
                .await
                .expect("it runs");
            soon(async {
                while scene.worker.queue_depth() > 0 {
                    tokio::task::yield_now().await;
                }
            })
            .await;
            scene.worker.kill();
            let (reason, _) = scene.exit().await;
            if begun.elapsed() < BUDGET {
                assert_eq!(reason.kind(), "killed");
                break scene;
            }
        }
    };
    let mut scene = soon(killed_in_time).await;
    // Leave the actor idle for longer than the budget.
    tokio::time::sleep(3 * BUDGET).await;
    assert_eq!(scene.ask(Order::Incarnation).await, Ok((2, 1)));
    let is_overrun = |event: &TreeEvent| matches!(event.report, Report::Overran { .. });
    while let Ok(event) = scene.events.try_recv() {
        scene.earlier.push(event);
    }
    assert!(!scene.earlier.iter().any(is_overrun), "{:?}", scene.earlier);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn handler_that_blocks_after_an_await_is_abandoned() {
    let system = system();
    let mut scene = scene(&system, HandlerBudget::give_up(BUDGET)).await;
    // On a busy machine the await may exceed the budget. The handler is then cancelled there, so
    // retry with the next incarnation.
    let mut incarnation = 1;
    let reason = loop {
        scene
            .worker
            .tell(Order::AwaitAndBlock)
            .await
            .expect("it runs");
        let (reason, _) = scene.exit().await;
        incarnation += 1;
        if reason.kind() != "failed" || incarnation > 5 {
            break reason;
        }
    };
    assert_eq!(reason.kind(), "hung");
    assert_eq!(scene.ask(Order::Incarnation).await, Ok((incarnation, 1)));
    drop(scene.gate);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn handler_that_blocks_after_an_await_is_reported_as_blocking() {
    for budget in [HandlerBudget::report(BUDGET), HandlerBudget::cancel(BUDGET)] {
        let mut scene = scene(&system(), budget).await;
        scene.worker.tell(Order::AwaitAndBlock).await.unwrap();
        // The budget usually ends before the block alone has lasted that long.
        while scene.overrun().await.whereabouts != OverrunLocation::Blocking {}
        scene.gate.send(()).expect("it waits");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn handler_that_blocked_is_cancelled_at_a_short_await() {
    for (budget, measure) in [
        (HandlerBudget::cancel(BUDGET), Measure::Reported),
        (HandlerBudget::give_up(BUDGET), Measure::NotGivenUp),
    ] {
        let system = System::builder("test").hung_max(1).build();
        let mut hung = scene(&system, HandlerBudget::give_up(BUDGET)).await;
        hung.worker.tell(Order::BlockAndPanic).await.unwrap();
        assert_eq!(hung.overrun().await.measure, Measure::GivenUp);

        let mut scene = scene(&system, budget).await;
        let worker = scene.worker.clone();
        let answer = tokio::spawn(async move { worker.ask(Order::BlockAndYield).await });
        assert_eq!(scene.overrun().await.measure, measure);
        scene.gate.send(()).expect("it waits");

        let answer = soon(answer).await.expect("no panic");
        assert_eq!(answer, Err(AskError::CrashedWhileHandling));
        assert_eq!(scene.exit().await.0.kind(), "failed");
    }
}
