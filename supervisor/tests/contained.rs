//! A panic in a user's value, such as in its destructor, affects only the child that owns it.

use std::borrow::Cow;
use std::error::Error;
use std::fmt;
use std::future::{Future, pending};
use std::panic::panic_any;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Wake, Waker};
use std::time::Duration;

use tokio::time::{sleep, timeout};
use tracing::Level;
use treewarden_runtime::host::Life;
use treewarden_runtime::{
    Actor, ActorRef, Context, EventSink, ExitReason, Failure, MissedTicks, Reply, SystemEvent,
    TreeSnapshot,
};
use treewarden_supervisor::{
    Child, ChildContext, ChildKind, Need, Recycle, ShutdownReport, Supervisor, Tree,
};
use treewarden_testkit::LogCapture;

use crate::common::{Log, Order, actor, puppet, settle, system};

const HOUR: Duration = Duration::from_secs(3600);

/// Panics when it is dropped.
#[derive(Debug)]
struct Bomb;

impl Bomb {
    /// Makes a closure capture the value.
    fn hold(&self) {}
}

impl Drop for Bomb {
    fn drop(&mut self) {
        panic!("a poisoned lock");
    }
}

impl fmt::Display for Bomb {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a bomb")
    }
}

impl Error for Bomb {}

/// Starts a tree with these children after the actor `neighbor`.
async fn start(children: impl IntoIterator<Item = Child>) -> Tree {
    Supervisor::one_for_one("app")
        .intensity(100, HOUR)
        .child(puppet("neighbor", &Log::default()))
        .children(children)
        .start(&system())
        .await
        .expect("it starts")
}

/// Checks that the supervisor still restarts `neighbor`, and shuts the tree down.
async fn assert_unharmed(tree: Tree) -> ShutdownReport {
    settle().await;
    let neighbor = actor(&tree, "neighbor");
    neighbor.tell(Order::Fail).await.expect("it runs");
    assert_eq!(neighbor.ask(Order::Count).timeout(HOUR).await, Ok(1));
    let report = timeout(HOUR, tree.shutdown()).await.expect("it returns");
    assert!(matches!(report.reason, ExitReason::Shutdown), "{report}");
    report
}

#[track_caller]
fn assert_logged(log: &LogCapture, owner: &str) {
    let lines = log.lines();
    let mut texts = lines
        .iter()
        .map(|line| format!("{} {}", line.message, line.fields));
    assert!(
        texts.any(|text| text.contains(owner) && text.contains("a poisoned lock")),
        "{lines:?}"
    );
}

fn closure_with_bomb() -> impl FnMut() -> std::future::Pending<()> + Send {
    let bomb = Bomb;
    move || {
        bomb.hold();
        pending()
    }
}

#[tokio::test(start_paused = true)]
async fn closures_that_panic_at_shutdown_are_named_in_the_report() {
    let inner = Child::spawned("inner", closure_with_bomb());
    let tree = start([
        Child::spawned("listed", closure_with_bomb()),
        Supervisor::one_for_one("sub").child(inner).into(),
    ])
    .await;
    let spawned = tree.spawn("spawned", closure_with_bomb());
    let report = assert_unharmed(tree).await;
    let mut paths: Vec<_> = report.ended_badly.iter().map(|(path, _)| &**path).collect();
    paths.sort_unstable();
    assert_eq!(paths, ["/app/listed", "/app/spawned", "/app/sub/inner"]);
    assert!(matches!(spawned.await, ExitReason::Panicked(_)));
}

#[tokio::test(start_paused = true)]
async fn closure_that_panics_on_removal_is_logged_with_its_child() {
    let log = LogCapture::start(Level::WARN);
    let tree = start([]).await;
    let bomb = Bomb;
    let job = tree.spawn("job", move || {
        bomb.hold();
        async {}
    });
    assert!(matches!(job.await, ExitReason::Panicked(_)));

    let future = Child::future("future", closure_with_bomb());
    let bomb = Bomb;
    let factory = Child::actor("factory", move |_| {
        bomb.hold();
        async { Ok(Owner) }
    });
    let bomb = Bomb;
    let probe = Need::probe("database", move || {
        bomb.hold();
        async { true }
    });
    let bomb = Bomb;
    let recycle = Recycle::default().memory(1, move || {
        bomb.hold();
        0
    });
    let settings = Child::future("settings", pending::<()>)
        .waits_for(probe)
        .recycle(recycle);
    for child in [future, factory, settings] {
        let child = tree.start_child(child).await.expect("it starts");
        tree.terminate_child(&child).await.expect("it stops");
        tree.delete_child(&child).await.expect("it is deleted");
    }
    let duplicate = Child::future("neighbor", closure_with_bomb());
    assert!(tree.start_child(duplicate).await.is_err());
    assert!(assert_unharmed(tree).await.is_clean());
    for owner in ["/app/job", "/app/future", "/app/factory", "database"] {
        assert_logged(&log, owner);
    }
}

#[tokio::test(start_paused = true)]
async fn errors_and_payloads_may_panic_when_they_are_dropped() {
    /// A payload whose destructor panics with another such payload.
    struct Nested;

    impl Drop for Nested {
        fn drop(&mut self) {
            panic_any(Bomb);
        }
    }

    let tree = start([]).await;
    let failing = tree.spawn("error", || async { Err::<(), _>(Bomb) });
    let panicking = tree.spawn("payload", || async { panic_any::<Nested>(Nested) });
    sleep(HOUR).await;
    let snapshot = tree.inspect();
    assert!(snapshot.children[1..].iter().all(|node| node.restarts > 20));
    assert_eq!(snapshot.children[2].last_exits[0].kind(), "panicked");
    drop((failing, panicking, snapshot));
    assert_unharmed(tree).await;
}

/// An error whose conversion to a failure panics.
struct Unconvertible;

impl From<Unconvertible> for Failure {
    fn from(_: Unconvertible) -> Self {
        panic!("a poisoned lock")
    }
}

/// Sets timers, monitors and tasks that own a bomb, and then fails.
struct Owner;

enum Errand {
    ArmAndFail(ActorRef<Order>),
    FailUnconvertibly,
    Carry(#[allow(dead_code)] Bomb),
    Incarnation(Reply<u64>),
}

enum OwnerError {
    Plain,
    Unconvertible,
}

impl From<OwnerError> for Failure {
    fn from(error: OwnerError) -> Self {
        match error {
            OwnerError::Plain => Failure::msg("told to"),
            OwnerError::Unconvertible => Unconvertible.into(),
        }
    }
}

impl Actor for Owner {
    type Msg = Errand;
    type Error = OwnerError;

    async fn handle(&mut self, errand: Errand, cx: &mut Context<Self>) -> Result<(), OwnerError> {
        match errand {
            Errand::ArmAndFail(subject) => {
                cx.send_after(HOUR, Errand::Carry(Bomb));
                let bomb = Bomb;
                cx.send_every(HOUR, MissedTicks::Skip, move || {
                    bomb.hold();
                    Errand::FailUnconvertibly
                });
                let bomb = Bomb;
                cx.monitor(&subject, move |_| {
                    bomb.hold();
                    Errand::FailUnconvertibly
                });
                let bomb = Bomb;
                cx.pipe(pending(), move |()| Errand::Carry(bomb)).await;
                return Err(OwnerError::Plain);
            }
            Errand::FailUnconvertibly => return Err(OwnerError::Unconvertible),
            Errand::Carry(_) => {}
            Errand::Incarnation(reply) => reply.send(cx.incarnation()),
        }
        Ok(())
    }
}

fn owner() -> Child {
    Child::actor("owner", |_| async { Ok(Owner) })
}

#[tokio::test(start_paused = true)]
async fn timers_monitors_and_tasks_that_panic_end_no_address() {
    let log = LogCapture::start(Level::WARN);
    let tree = start([owner()]).await;
    let owner = tree.actor::<Errand>("owner").expect("it is there");
    let errand = Errand::ArmAndFail(actor(&tree, "neighbor"));
    owner.tell(errand).await.expect("it runs");
    assert_eq!(owner.ask(Errand::Incarnation).timeout(HOUR).await, Ok(2));
    // The exit of the neighbor drops the monitor, in the neighbor's task.
    assert!(assert_unharmed(tree).await.is_clean());
    let lines = log.take();
    let of_owner = lines.iter().filter(|line| {
        line.fields.contains("/app/owner") && line.fields.contains("a poisoned lock")
    });
    assert_eq!(of_owner.count(), 4, "{lines:?}");
}

#[tokio::test(start_paused = true)]
async fn panicking_conversion_of_an_error_is_a_panic_of_its_child() {
    let joined = Child::join_handle("joined", || {
        tokio::spawn(async {
            sleep(HOUR).await;
            Err(Unconvertible)
        })
    });
    let tree = start([owner(), joined]).await;
    let owner = tree.actor::<Errand>("owner").expect("it is there");
    let errand = Errand::FailUnconvertibly;
    owner.tell(errand).await.expect("it runs");
    assert_eq!(owner.ask(Errand::Incarnation).timeout(HOUR).await, Ok(2));
    sleep(HOUR + HOUR / 2).await;
    for node in &tree.inspect().children[1..] {
        assert_eq!(node.last_exits[0].kind(), "panicked", "{}", node.path);
    }
    assert_unharmed(tree).await;
}

#[tokio::test(start_paused = true)]
async fn probe_that_panics_when_it_times_out_is_repeated() {
    let log = LogCapture::start(Level::WARN);
    let mut is_first = Some(());
    let hangs = std::sync::Mutex::new(move || is_first.take().is_some());
    let probe = Need::probe("database", move || {
        let bomb = (hangs.lock().expect("no panic"))().then(|| Bomb);
        async move {
            if bomb.is_some() {
                pending::<()>().await;
            }
            true
        }
    });
    let tree = start([puppet("a", &Log::default()).waits_for(probe)]).await;
    actor(&tree, "a").tell(Order::Fail).await.expect("it runs");
    assert_eq!(
        actor(&tree, "a").ask(Order::Count).timeout(HOUR).await,
        Ok(1)
    );
    assert_logged(&log, "database");
}

/// A custom kind whose other methods all panic.
struct Broken(ChildContext, #[allow(dead_code)] Bomb);

impl ChildKind for Broken {
    fn kind(&self) -> Cow<'static, str> {
        panic!("kind")
    }

    fn start(&mut self, incarnation: u64) {
        self.0.observer().on_life(Life::Started { incarnation });
    }

    fn stop(&mut self) {
        panic!("stop")
    }

    fn kill(&mut self) {
        panic!("kill")
    }

    fn retire(&mut self) {
        panic!("retire")
    }

    fn inspect(&self, _: &mut TreeSnapshot) {
        panic!("inspect")
    }
}

#[tokio::test(start_paused = true)]
async fn panics_of_a_custom_kind_count_against_its_child() {
    let broken = Child::custom("broken", |context| Ok(Box::new(Broken(context, Bomb))));
    let tree = start([broken]).await;
    assert_eq!(tree.inspect().children.len(), 2);
    let report = assert_unharmed(tree).await;
    let (path, reason) = &report.ended_badly[0];
    assert_eq!(format!("{path} {reason}"), "/app/broken panicked: stop");
}

#[tokio::test(start_paused = true)]
async fn panicking_event_sink_does_not_stop_the_tree() {
    struct Sink;

    impl EventSink for Sink {
        fn record(&self, _: SystemEvent) {
            panic!("a poisoned lock");
        }
    }

    let tree = start([]).await;
    tree.system().event_sink_or(|| Arc::new(Sink));
    assert!(assert_unharmed(tree).await.is_clean());
}

#[tokio::test(start_paused = true)]
async fn supervisor_gives_up_with_an_error_that_cannot_be_displayed() {
    #[derive(Debug)]
    struct Unspeakable;

    impl fmt::Display for Unspeakable {
        fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
            panic!("a poisoned lock")
        }
    }

    impl Error for Unspeakable {}

    let failing = Child::spawned("a", || async { Err::<(), _>(Unspeakable) });
    let tree = Supervisor::one_for_one("app").child(failing);
    let tree = tree.launch(&system()).expect("it is valid");
    assert_eq!(tree.wait().await.kind(), "escalated");
}

/// Panics in the supervisor's task, which wakes the caller with this waker.
fn crash(tree: &Tree) -> impl Future<Output = ()> {
    struct Panics;

    impl Wake for Panics {
        fn wake(self: Arc<Self>) {
            panic!("a broken waker");
        }
    }

    async move {
        let waker = Waker::from(Arc::new(Panics));
        let mut call = pin!(tree.count_children());
        let polled = call
            .as_mut()
            .poll(&mut std::task::Context::from_waker(&waker));
        assert!(polled.is_pending());
        settle().await;
    }
}

#[tokio::test(start_paused = true)]
async fn crash_of_a_supervisor_ends_all_waits_and_fails_health() {
    for crashes in [1, 2] {
        let tree = start([]).await;
        let neighbor = actor(&tree, "neighbor");
        let spawned = tree.spawn("loop", pending::<()>);
        settle().await;
        assert!(tree.system().health().is_ready());
        futures_util::future::join_all((0..crashes).map(|_| crash(&tree))).await;
        let waits = async {
            assert_eq!(tree.wait().await.to_string(), "panicked: a broken waker");
            tree.shutdown().await;
            assert!(tree.which_children().await.is_err());
            spawned.await;
            neighbor.closed().await;
        };
        timeout(HOUR, waits).await.expect("they all return");
        assert!(!tree.system().health().is_ready());
    }
}

#[tokio::test(start_paused = true)]
async fn crashed_subtree_is_restarted_and_healthy_again() {
    let log = Log::default();
    let sub = Supervisor::one_for_one("sub").child(puppet("a", &log));
    let tree = start([sub.into()]).await;
    crash(&tree.supervisor("sub").expect("it is there")).await;
    assert_eq!(log.take(), "+a +a");
    assert!(tree.system().health().is_ready());
    assert_unharmed(tree).await;
}

#[tokio::test(start_paused = true)]
async fn error_shows_the_line_of_the_user_or_none() {
    let log = LogCapture::start(Level::WARN);
    let fail = async || {
        sleep(HOUR).await;
        Err::<(), _>(std::io::Error::other("the database is down"))
    };
    let task = Child::task("task", move |_| fail());
    let joined = Child::join_handle("joined", move || tokio::spawn(fail()));
    let tree = start([Child::spawned("listed", fail), task, joined]).await;
    tree.spawn("spawned", fail);
    sleep(HOUR + HOUR / 2).await;
    let lines = log.take();
    assert_eq!(lines.len(), 4, "{lines:?}");
    for line in lines {
        let is_spawned = line.message.contains("listed") || line.message.contains("spawned");
        let place = line.message.split_once(" (at ");
        assert_eq!(place.is_some(), is_spawned, "{line:?}");
        assert!(place.is_none_or(|(_, place)| place.starts_with(file!())));
    }
}

#[test]
fn destructor_of_a_closure_may_call_its_tree() {
    struct Inspects(Tree, std::sync::mpsc::Sender<usize>);

    impl Drop for Inspects {
        fn drop(&mut self) {
            let _ = self.1.send(self.0.inspect().children.len());
        }
    }

    let (sender, children) = std::sync::mpsc::channel();
    // A deadlock blocks the runtime's thread, so the deadline is on another thread.
    std::thread::spawn(move || {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_time().build().expect("a runtime");
        runtime.block_on(async {
            let tree = start([]).await;
            let guard = Inspects(tree.clone(), sender);
            let job = tree.spawn("job", move || {
                let _held = &guard;
                async {}
            });
            job.await;
        });
    });
    assert_eq!(children.recv_timeout(Duration::from_secs(30)), Ok(1));
}
