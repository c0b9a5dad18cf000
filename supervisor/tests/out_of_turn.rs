//! Children that start again while their supervisor waits for a sibling which needs them.

use std::future::pending;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{sleep, timeout};
use treewarden_runtime::{ActorRef, ExitReason, Failure};
use treewarden_supervisor::machine::{
    CallId, ChildKey, ChildSpec, Command, Event, Extras, Flags, Machine, Request, Restart, Strategy,
};
use treewarden_supervisor::{Backoff, Child, Recycle, Report, Supervisor, Tree};

use crate::common::{Log, Order, actor, failing, next, puppet, system};

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);

async fn start(children: impl IntoIterator<Item = Child>) -> Tree {
    let app = Supervisor::one_for_one("app").intensity(10, SECOND);
    app.children(children).start(&system()).await.unwrap()
}

/// Returns a child that asks the store after two seconds of its start, and of its cleanup.
fn user(log: &Log) -> Child {
    let log = log.clone();
    Child::using("store").task("user", move |cx, store: ActorRef<Order>| {
        let log = log.clone();
        async move {
            sleep(2 * SECOND).await;
            store.ask(Order::Count).await?;
            cx.ready();

            cx.cancelled().await;
            sleep(2 * SECOND).await;
            store.ask(Order::Count).await?;
            log.note("flushed");
            Ok::<(), Failure>(())
        }
    })
}

fn recycled_store(log: &Log) -> Child {
    puppet("store", log).recycle(Recycle::new().age(10 * SECOND))
}

/// Returns when the store has been asked to exit for recycling, and is still in a handler.
async fn begin_recycling(tree: &Tree) {
    let mut events = tree.events();
    let store = actor(tree, "store");
    let keep_busy = async {
        loop {
            store.tell(Order::Busy(SECOND)).await.unwrap();
            sleep(SECOND).await;
        }
    };
    tokio::select! {
        _ = next(&mut events, |report| matches!(report, Report::Renewing { .. })) => {}
        () = keep_busy => {}
    }
}

#[tokio::test(start_paused = true)]
async fn recycled_child_returns_while_a_sibling_starts() {
    let log = Log::default();
    let tree = start([recycled_store(&log)]).await;
    begin_recycling(&tree).await;
    let started = timeout(MINUTE, tree.start_child(user(&log))).await;
    assert!(matches!(started, Ok(Ok(_))), "{}", tree.inspect());
}

#[tokio::test(start_paused = true)]
async fn recycled_child_returns_while_a_sibling_is_terminated() {
    let log = Log::default();
    let tree = start([recycled_store(&log), user(&log)]).await;
    begin_recycling(&tree).await;
    tree.terminate_child("user").await.unwrap();
    assert_eq!(log.take(), "+store -store +store flushed");
}

#[tokio::test(start_paused = true)]
async fn recycled_child_keeps_its_place_in_the_stop_order() {
    let log = Log::default();
    let tree = start([recycled_store(&log), user(&log)]).await;
    begin_recycling(&tree).await;
    let report = tree.shutdown().await;
    assert_eq!(log.take(), "+store -store +store flushed -store");
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn start_after_recycling_has_its_timeout() {
    let hangs_once = Child::task("store", |cx| async move {
        if cx.incarnation() == 2 {
            pending::<()>().await;
        }
        cx.ready();
        cx.cancelled().await;
        Ok::<(), Failure>(())
    });
    let store = hangs_once.recycle(Recycle::new().age(10 * SECOND));
    let tree = start([store.start_timeout(SECOND)]).await;
    let mut events = tree.events();
    let is_back = |report: &Report<_>| matches!(report, Report::Started { generation: 3, .. });
    assert!(timeout(MINUTE, next(&mut events, is_back)).await.is_ok());
}

#[tokio::test(start_paused = true)]
async fn failed_dependency_returns_while_its_user_starts() {
    for is_nested in [false, true] {
        let log = Log::default();
        let failures = Arc::new(Mutex::new(0));
        let store = failing("store", &log, &failures).backoff(Backoff::constant(SECOND));
        let tree = start([store]).await;
        *failures.lock().unwrap() = 2;

        let store = actor(&tree, "store");
        store.tell(Order::Busy(SECOND)).await.unwrap();
        store.tell(Order::Fail).await.unwrap();
        let user = if is_nested {
            Supervisor::one_for_one("sub").child(user(&log)).into()
        } else {
            user(&log)
        };
        let started = timeout(MINUTE, tree.start_child(user)).await;
        assert!(matches!(started, Ok(Ok(_))), "{}", tree.inspect());
    }
}

#[tokio::test(start_paused = true)]
async fn user_that_fails_before_its_dependency_is_restarted() {
    let log = Log::default();
    let tree = start([puppet("store", &log), user(&log)]).await;
    assert!(tree.system().kill_at("/app/user"));
    sleep(SECOND).await;
    actor(&tree, "store").tell(Order::Fail).await.unwrap();

    let counts = timeout(MINUTE, tree.count_children()).await;
    assert_eq!(counts.expect("no deadlock").unwrap().active, 2);
}

#[tokio::test(start_paused = true)]
async fn dependency_that_is_added_again_starts_before_its_user() {
    let log = Log::default();
    let children = [puppet("first", &log), puppet("store", &log), user(&log)];
    let app = Supervisor::one_for_all("app").children(children);
    let tree = app.start(&system()).await.unwrap();
    tree.terminate_child("store").await.unwrap();
    tree.delete_child("store").await.unwrap();
    tree.start_child(puppet("store", &log)).await.unwrap();

    actor(&tree, "first").tell(Order::Fail).await.unwrap();
    sleep(MINUTE).await;
    let children = timeout(MINUTE, tree.which_children()).await;
    let children = children.expect("no deadlock").unwrap();
    let ids: Vec<_> = children.iter().map(|child| &*child.id).collect();
    assert_eq!(ids, ["first", "store", "user"]);
}

type BareMachine = Machine<(), ExitReason>;

/// Returns a machine whose children have all started, and their keys.
fn running_machine(specs: impl Iterator<Item = ChildSpec>) -> (BareMachine, Vec<ChildKey>) {
    let mut machine = Machine::new(Flags::new(Strategy::OneForOne), 0);
    let keys = specs.map(|spec| machine.add(spec, ()).unwrap()).collect();
    machine.handle(Event::Begin, Duration::ZERO);
    while let Some(command) = machine.poll_command() {
        if let Command::Start { child, generation } = command {
            machine.handle(Event::Started { child, generation }, Duration::ZERO);
        }
    }
    (machine, keys)
}

fn kill_first_incarnation(machine: &mut BareMachine, child: ChildKey) {
    let exited = Event::Exited {
        child,
        generation: 1,
        reason: ExitReason::Killed,
    };
    machine.handle(exited, Duration::ZERO);
}

#[test]
fn exits_take_constant_time_while_a_user_waits_for_its_dependency() {
    const WORKERS: u64 = 1000;

    let store = ChildSpec {
        backoff: Some(Arc::new(Backoff::constant(MINUTE))),
        ..ChildSpec::worker("store")
    };
    let workers = (0..WORKERS).map(|number| ChildSpec {
        restart: Restart::Temporary,
        ..ChildSpec::worker(number.to_string())
    });
    let (mut machine, keys) = running_machine([store].into_iter().chain(workers));
    kill_first_incarnation(&mut machine, keys[0]);

    // The start of the user never ends, and the store is in its backoff.
    let extras = Extras {
        uses: vec!["store".into()],
        ..Extras::default()
    };
    let spec = Box::new(ChildSpec {
        extras: Some(Arc::new(extras)),
        ..ChildSpec::worker("user")
    });
    let call = Event::Call {
        call: CallId(1),
        request: Request::StartChild { spec, handle: () },
    };
    machine.handle(call, Duration::ZERO);

    let before = machine.children_visited();
    for worker in &keys[1..] {
        kill_first_incarnation(&mut machine, *worker);
    }
    let visits = machine.children_visited() - before;
    assert!(visits < 10 * WORKERS, "{visits}");
}
