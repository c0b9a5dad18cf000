//! Exits that are handled inline in the actor's task, without the supervisor's task.

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use tokio::runtime::Builder;
use treewarden_runtime::host::Life;
use treewarden_runtime::{Actor, Context, Dispatcher, ExitReason, Failure, Init, System};
use treewarden_supervisor::{Child, ChildContext, ChildKind, Supervisor};

use crate::common::{Log, Order, actor, puppet, system};

#[test]
fn actor_on_other_dispatcher_restarts_while_supervisor_is_blocked() {
    let runtime = || Builder::new_current_thread().enable_all().build().unwrap();
    let own = runtime();
    let other = runtime();
    let system = System::builder("test")
        .dispatcher("other", other.handle().clone())
        .build();
    let log = Log::default();
    let there = puppet("there", &log).dispatcher(Dispatcher::Dispatcher("other".into()));
    let tree = Supervisor::one_for_one("app").child(there);
    // Drive both runtimes until the tree has started.
    let (started, is_started) = tokio::sync::oneshot::channel::<()>();
    let driver = std::thread::spawn(move || {
        let _ = other.block_on(is_started);
        other
    });
    let tree = own.block_on(tree.start(&system)).expect("the tree starts");
    drop(started);
    let other = driver.join().unwrap();

    // From here on, the supervisor's runtime is not driven.
    let there = actor(&tree, "there");
    let handled = other.block_on(async {
        there.tell(Order::Panic).await.unwrap();
        there.ask(Order::Count).await
    });
    assert_eq!(handled, Ok(1));
    assert_eq!(log.take(), "+there +there");
}

/// Fails as soon as it has started, from the second incarnation on.
struct Doomed;

impl Actor for Doomed {
    type Msg = ();
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        match cx.myself().incarnation() {
            1 => Ok(()),
            _ => Err(Failure::msg("doomed")),
        }
    }

    async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
        Err(Failure::msg("told to"))
    }
}

#[tokio::test]
async fn endless_restart_loop_yields_to_other_tasks() {
    let doomed = Child::actor("doomed", |_: Init<()>| async { Ok(Doomed) });
    let tree = Supervisor::one_for_one("app")
        .intensity(u32::MAX, Duration::from_secs(1))
        .child(doomed)
        .start(&system())
        .await
        .expect("the first incarnation starts");
    let doomed = tree.actor::<()>("doomed").unwrap();
    doomed.tell(()).await.unwrap();
    // This loop would never run again if the restarts did not yield the thread.
    while doomed.incarnation() < 10 {
        tokio::task::yield_now().await;
    }
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn panic_in_a_custom_stop_does_not_end_a_group_restart() {
    struct Faulty(ChildContext);
    impl ChildKind for Faulty {
        fn kind(&self) -> Cow<'static, str> {
            "faulty".into()
        }
        fn start(&mut self, incarnation: u64) {
            self.0.observer().on_life(Life::Started { incarnation });
        }
        fn stop(&mut self) {
            panic!("it does not know how");
        }
        fn kill(&mut self) {
            self.0.observer().on_life(Life::Exited {
                incarnation: 1,
                reason: ExitReason::Killed,
                suspect: None,
            });
        }
    }
    let log = Log::default();
    let tree = Supervisor::one_for_all("app")
        .child(puppet("a", &log))
        .child(Child::custom("faulty", |place| Ok(Box::new(Faulty(place)))))
        .start(&system())
        .await
        .expect("the tree starts");
    actor(&tree, "a").tell(Order::Fail).await.unwrap();
    assert_eq!(actor(&tree, "a").ask(Order::Count).await, Ok(1));
    assert_eq!(log.take(), "+a -a +a");
    let faulty = &tree.inspect().children[1];
    assert_eq!(faulty.last_exits[0].kind(), "panicked");
}

#[tokio::test(start_paused = true)]
async fn panic_in_an_inline_command_kills_the_supervisor() {
    let lines_too_many = Arc::<AtomicU32>::default();
    let _log = treewarden_testkit::subscribe(FullDisk(lines_too_many.clone()));
    let tree = Supervisor::one_for_one("app")
        .child(puppet("a", &Log::default()))
        .start(&system())
        .await
        .expect("the tree starts");
    let child = actor(&tree, "a");
    // Panic on the failure's log line, and on the line that reports that panic.
    lines_too_many.store(2, Ordering::SeqCst);
    child.tell(Order::Fail).await.unwrap();
    assert_eq!(tree.wait().await.to_string(), "panicked: no space left");
    child.closed().await;
    assert!(!tree.system().health().is_ready());
}

/// A log subscriber that panics on the given number of events.
struct FullDisk(Arc<AtomicU32>);

impl tracing::Subscriber for FullDisk {
    fn enabled(&self, _: &tracing::Metadata<'_>) -> bool {
        true
    }
    fn new_span(&self, _: &tracing::span::Attributes<'_>) -> tracing::span::Id {
        tracing::span::Id::from_u64(1)
    }
    fn record(&self, _: &tracing::span::Id, _: &tracing::span::Record<'_>) {}
    fn record_follows_from(&self, _: &tracing::span::Id, _: &tracing::span::Id) {}
    fn event(&self, _: &tracing::Event<'_>) {
        let one_less = |left: u32| left.checked_sub(1);
        let panics = self
            .0
            .try_update(Ordering::SeqCst, Ordering::SeqCst, one_less);
        assert!(panics.is_err(), "no space left");
    }
    fn enter(&self, _: &tracing::span::Id) {}
    fn exit(&self, _: &tracing::span::Id) {}
}

#[tokio::test(start_paused = true)]
async fn escalating_supervisor_exits_even_if_logging_panics() {
    let lines_too_many = Arc::<AtomicU32>::default();
    let _log = treewarden_testkit::subscribe(FullDisk(lines_too_many.clone()));
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .intensity(0, Duration::from_secs(1))
        .child(puppet("a", &log))
        .start(&system())
        .await
        .expect("the tree starts");
    // Panic on the failure's log line, and on the line that reports that panic.
    lines_too_many.store(2, Ordering::SeqCst);
    actor(&tree, "a").tell(Order::Fail).await.unwrap();
    let ended = tokio::time::timeout(Duration::from_secs(60), tree.wait()).await;
    assert!(ended.is_ok());
    assert_eq!(lines_too_many.load(Ordering::SeqCst), 0);
}
