//! Children that use other children: the references that they receive, and the errors that are
//! detected before anything starts.

use std::sync::Arc;
use std::time::Duration;

use crate::common::{Log, Order, actor, puppet, settle, system};
use tokio::sync::Notify;
use treewarden_runtime::{Actor, ActorRef, Context, ExitReason, Failure};
use treewarden_supervisor::{
    AdminError, Backoff, Child, PartitionSupervisor, Partitions, Pool, Restart, Shutdown,
    SiblingError, StartError, Supervisor, Tree, Workers,
};

/// Returns a child that messages its sibling at each start, and fails when `fails` is notified.
fn caller(uses: &'static str, fails: &Arc<Notify>) -> Child {
    let fails = fails.clone();
    Child::using(uses).task("caller", move |cx, sibling: ActorRef<Order>| {
        let fails = fails.clone();
        async move {
            sibling.tell(Order::Note("called")).await?;
            cx.ready();
            tokio::select! {
                () = cx.cancelled() => Ok(()),
                () = fails.notified() => Err(Failure::msg("told to")),
            }
        }
    })
}

async fn refused(supervisor: Supervisor) -> SiblingError {
    let error = supervisor.start(&system()).await.expect_err("it is wrong");
    let StartError::Impossible { failure, .. } = &error else {
        panic!("{error}");
    };
    let inner = failure.downcast_ref::<StartError>();
    let failure = match inner {
        Some(StartError::Impossible { failure, .. }) => failure,
        _ => failure,
    };
    let error = failure.downcast_ref::<SiblingError>();
    error.unwrap_or_else(|| panic!("{failure}")).clone()
}

#[tokio::test(start_paused = true)]
async fn a_child_is_given_its_siblings_at_each_start() {
    let log = Log::default();
    let fails = Arc::new(Notify::new());
    let tree = Supervisor::one_for_one("app")
        .intensity(5, Duration::from_secs(5))
        .child(puppet("a", &log))
        .child(caller("a", &fails))
        .start(&system())
        .await
        .expect("it starts");
    settle().await;
    assert_eq!(log.take(), "+a called");
    fails.notify_one();
    settle().await;
    assert_eq!(log.take(), "called");
    let a = actor(&tree, "a");
    a.tell(Order::Panic).await.expect("it runs");
    fails.notify_one();
    settle().await;
    assert_eq!(log.take(), "+a called", "it is there again as well");
}

/// Forwards each message to another actor.
struct Forwarder {
    to: ActorRef<Order>,
}

impl Actor for Forwarder {
    type Msg = &'static str;
    type Error = Failure;

    async fn handle(&mut self, note: &'static str, _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(self.to.tell(Order::Note(note)).await?)
    }
}

#[tokio::test(start_paused = true)]
async fn actors_futures_and_threads_are_given_their_siblings_as_well() {
    let log = Log::default();
    let forwarder = Child::using("a").actor("forwarder", |_, to| async { Ok(Forwarder { to }) });
    let future =
        Child::using("forwarder").future("future", |to: ActorRef<&'static str>| async move {
            to.tell("future").await.expect("it runs");
            std::future::pending().await
        });
    let tree = Supervisor::one_for_one("app")
        .child(puppet("a", &log))
        .child(forwarder)
        .child(future)
        .start(&system())
        .await
        .expect("it starts");
    settle().await;
    assert_eq!(log.take(), "+a future");
    let (done, is_done) = tokio::sync::oneshot::channel();
    let done = std::sync::Mutex::new(Some(done));
    let blocking = Child::using("a").blocking("thread", move |cx, a: ActorRef<Order>| {
        cx.ready();
        let told = a.try_tell(Order::Note("thread")).is_ok();
        let done = done.lock().expect("nobody panics").take();
        let _ = done.expect("it runs once").send(told);
        let _ = cx.cancelled().recv();
        Ok::<(), Failure>(())
    });
    // A thread does not follow the test's paused clock, so it must have no deadline.
    let blocking = blocking.shutdown(Shutdown::Infinity);
    tree.start_child(blocking).await.expect("it starts");
    assert_eq!(is_done.await, Ok(true));
    settle().await;
    assert_eq!(log.take(), "thread");
    assert!(tree.shutdown().await.is_clean());
}

#[tokio::test(start_paused = true)]
async fn mistakes_are_found_before_anything_starts() {
    let log = Log::default();
    let fails = Arc::new(Notify::new());
    let app = || Supervisor::one_for_one("app");
    let name = |name: &str| Arc::<str>::from(name);

    let unknown = app()
        .child(puppet("b", &log))
        .child(puppet("a", &log))
        .child(caller("c", &fails));
    let present = vec![name("a"), name("b")];
    let expected = SiblingError::Missing {
        name: name("c"),
        present,
    };
    assert_eq!(refused(unknown).await, expected);

    let later = app().child(caller("a", &fails)).child(puppet("a", &log));
    let expected = SiblingError::StartsLater { name: name("a") };
    assert_eq!(refused(later).await, expected);

    let itself = app().child(caller("caller", &fails));
    let expected = SiblingError::Itself {
        name: name("caller"),
    };
    assert_eq!(refused(itself).await, expected);

    let circle = app().child(Supervisor::one_for_one("sub").child(caller("sub", &fails)));
    let expected = SiblingError::Itself { name: name("sub") };
    assert_eq!(refused(circle).await, expected);

    let wrong = |uses: &'static str| {
        let child = Child::using(uses).future("wrong", |_: ActorRef<u8>| async {});
        app()
            .child(puppet("a", &log))
            .child(Child::future("f", std::future::pending::<()>))
            .child(child)
    };
    for uses in ["a", "f"] {
        let error = refused(wrong(uses)).await;
        assert!(matches!(error, SiblingError::OtherType { .. }), "{error}");
    }
    let error = wrong("a").start(&system()).await.expect_err("it is wrong");
    let text = error.to_string();
    assert!(
        text.starts_with("/app/wrong cannot be made: it uses \"a\" as u8"),
        "{text}"
    );
    assert!(text.contains("siblings.rs:"), "{text}");
    assert_eq!(log.take(), "", "nothing has started");
}

#[tokio::test(start_paused = true)]
async fn names_resolve_across_levels_and_the_nearest_wins() {
    let log = Log::default();
    let fails = Arc::new(Notify::new());
    let pool = Pool::new("pool", 2, |_| {
        Child::using("outer").actor("", |_, to| async { Ok(Forwarder { to }) })
    });
    let inner = Supervisor::one_for_one("inner")
        .child(puppet("a", &log))
        .child(caller("a", &fails));
    let outer = Supervisor::one_for_one("app")
        .child(puppet("outer", &log))
        .child(Child::actor("a", |_| async { Ok(Silent) }))
        .child(pool.child())
        .child(inner)
        .child(
            Child::using("inner/a").future("below", |a: ActorRef<Order>| async move {
                a.tell(Order::Note("below")).await.expect("it runs");
                std::future::pending().await
            }),
        );
    let tree = outer.start(&system()).await.expect("it starts");
    settle().await;
    assert_eq!(log.take(), "+outer +a called below");
    let workers = pool.find::<&'static str>(&tree).expect("they are there");
    workers.router().tell("pool").await.expect("it runs");
    settle().await;
    assert_eq!(log.take(), "pool");
    // A child that is added later can use the same names.
    let sessions = Supervisor::dynamic("sessions");
    tree.start_child(sessions).await.expect("it starts");
    for supervisor in ["inner", "sessions"] {
        let supervisor = tree.supervisor(supervisor).expect("it is there");
        let late = Child::using("outer").future("late", |outer: ActorRef<Order>| async move {
            outer.tell(Order::Note("late")).await.expect("it runs");
        });
        let late = supervisor.start_child(late.restart(Restart::Temporary));
        late.await.expect("it starts");
        settle().await;
        assert_eq!(log.take(), "late");
    }
}

/// An actor with a different message type from the others.
struct Silent;

impl Actor for Silent {
    type Msg = u8;
    type Error = Failure;

    async fn handle(&mut self, _: u8, _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn pools_and_partitions_are_resolved_with_their_current_size() {
    let log = Log::default();
    let make = |log: &Log| {
        let log = log.clone();
        move |_: usize| puppet("worker", &log)
    };
    let pool = Pool::new("pool", 3, make(&log));
    let parts = PartitionSupervisor::new("parts", 2, make(&log));
    let (seen, mut counts) = tokio::sync::mpsc::unbounded_channel();
    let fails = Arc::new(Notify::new());
    let fail = fails.clone();
    let user = Child::using((pool.clone(), parts.clone(), "pool")).task(
        "user",
        move |cx, (workers, parts, tree): (Workers<Order>, Partitions<Order>, Tree)| {
            let _ = seen.send((workers.count(), parts.count(), tree.path().to_string()));
            let fails = fails.clone();
            async move {
                cx.ready();
                fails.notified().await;
                Err::<(), _>(Failure::msg("told to"))
            }
        },
    );
    let tree = Supervisor::one_for_one("app")
        .child(pool.child())
        .child(parts.child())
        .child(user)
        .start(&system())
        .await
        .expect("it starts");
    assert_eq!(counts.recv().await, Some((3, 2, "/app/pool".into())));
    let workers = pool.find::<Order>(&tree).expect("they are there");
    workers.resize(5).await.expect("it grows");
    fail.notify_one();
    assert_eq!(counts.recv().await, Some((5, 2, "/app/pool".into())));
}

#[tokio::test(start_paused = true)]
async fn deleted_sibling_fails_the_start_until_added_again() {
    let log = Log::default();
    let fails = Arc::new(Notify::new());
    let forwarder = Child::using("a").actor("forwarder", |_, to| async { Ok(Forwarder { to }) });
    let tree = Supervisor::one_for_one("app")
        .child(puppet("a", &log))
        .child(caller("a", &fails))
        .child(forwarder)
        .start(&system())
        .await
        .expect("it starts");
    settle().await;
    tree.terminate_child("a").await.expect("it stops");
    tree.delete_child("a").await.expect("it is gone");
    fails.notify_one();
    settle().await;
    for child in ["caller", "forwarder"] {
        tree.terminate_child(child).await.expect("it is known");
        let error = tree
            .restart_child(child)
            .await
            .expect_err("its sibling is gone");
        let AdminError::StartFailed(ExitReason::Failed(failure)) = error else {
            panic!("{error}");
        };
        assert!(
            failure.downcast_ref::<SiblingError>().is_some(),
            "{failure}"
        );
    }
    log.take();
    tree.start_child(puppet("a", &log))
        .await
        .expect("it starts");
    for child in ["caller", "forwarder"] {
        tree.restart_child(child)
            .await
            .expect("its sibling is there");
    }
    let forwarder = tree.actor::<&'static str>("forwarder").expect("it runs");
    forwarder.tell("forwarded").await.expect("it runs");
    settle().await;
    assert_eq!(log.take(), "+a called forwarded");
}

#[tokio::test(start_paused = true)]
async fn deleted_dependency_of_a_subtree_is_not_retried() {
    let log = Log::default();
    let inner = Supervisor::one_for_one("inner").child(caller("store", &Arc::default()));
    let tree = Supervisor::rest_for_one("app")
        .children([puppet("store", &log), puppet("first", &log)])
        .child(Supervisor::one_for_one("outer").child(inner));
    let tree = tree.start(&system()).await.unwrap();
    tree.terminate_child("store").await.unwrap();
    tree.delete_child("store").await.unwrap();

    actor(&tree, "first").kill();
    settle().await;
    assert_eq!(tree.count_children().await.unwrap().active, 1);
}

#[tokio::test(start_paused = true)]
async fn user_starts_when_its_deleted_dependency_runs_again() {
    let log = Log::default();
    let fails = Arc::new(Notify::new());
    let user = caller("store", &fails);
    let subtree = || Supervisor::one_for_one("sub").child(user.clone());

    // In the last tree, the whole subtree fails to restart.
    let escalating = subtree().intensity(0, Duration::from_secs(1));
    for user in [user.clone(), subtree().into(), escalating.into()] {
        let tree = Supervisor::one_for_one("app").children([puppet("store", &log), user]);
        let tree = tree.start(&system()).await.unwrap();
        tree.terminate_child("store").await.unwrap();
        tree.delete_child("store").await.unwrap();
        fails.notify_one();
        tokio::time::sleep(Duration::from_secs(60)).await;

        log.take();
        tree.start_child(puppet("store", &log)).await.unwrap();
        tokio::time::sleep(Duration::from_secs(60)).await;
        assert_eq!(log.take(), "+store called");
        tree.shutdown().await;
    }
}

#[tokio::test(start_paused = true)]
async fn terminated_user_stays_stopped_when_its_dependency_returns() {
    let log = Log::default();
    let fails = Arc::new(Notify::new());
    let children = [puppet("store", &log), caller("store", &fails)];
    let tree = Supervisor::one_for_one("app").children(children);
    let tree = tree.start(&system()).await.unwrap();
    tree.terminate_child("store").await.unwrap();
    tree.delete_child("store").await.unwrap();
    fails.notify_one();
    settle().await;

    log.take();
    tree.terminate_child("caller").await.unwrap();
    tree.start_child(puppet("store", &log)).await.unwrap();
    tokio::time::sleep(Duration::from_secs(60)).await;
    assert_eq!(log.take(), "+store");
}

#[tokio::test(start_paused = true)]
async fn path_of_a_dependency_may_lead_through_the_own_supervisor() {
    let app = |uses| {
        let log = Log::default();
        let user = caller(uses, &Arc::default());
        let children = [puppet("store", &log), user, puppet("later", &log)];
        Supervisor::one_for_one("app").child(Supervisor::one_for_one("sub").children(children))
    };
    app("sub/store").start(&system()).await.unwrap();

    let error = refused(app("sub/later")).await;
    assert!(matches!(error, SiblingError::StartsLater { .. }), "{error}");
    let error = refused(app("sub/typo")).await;
    assert!(matches!(error, SiblingError::Missing { .. }), "{error}");
    let error = refused(app("sub/caller")).await;
    assert!(matches!(error, SiblingError::Itself { .. }), "{error}");
}

#[tokio::test(start_paused = true)]
async fn error_says_that_it_lists_only_the_nearest_names() {
    let idle = |number| Child::future(format!("c{number}"), std::future::pending::<()>);
    let app = Supervisor::one_for_one("app").children((0..12).map(idle));
    let error = refused(app.child(caller("c00", &Arc::default()))).await;
    assert!(error.to_string().contains("the nearest are"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn dependency_without_an_address_is_not_reported_as_missing() {
    let idle = Child::future("idle", std::future::pending::<()>);
    let sub = Supervisor::one_for_one("sub").child(idle.clone());
    let app = Supervisor::one_for_one("app").child(idle).child(sub);
    for name in ["idle", "sub/idle"] {
        let user = caller(name, &Arc::default());
        let tree = app.clone().start(&system()).await.unwrap();
        let added = tree.start_child(user.clone()).await.unwrap_err();
        let built = refused(app.clone().child(user)).await;
        for error in [added.to_string(), built.to_string()] {
            assert!(error.contains("takes no messages"), "{error}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn future_that_awaits_its_group_has_no_unfinished_work() {
    let backoff = Backoff::constant(Duration::from_secs(10));
    let idle = |_: ActorRef<Order>| std::future::pending();
    let app = Supervisor::rest_for_one("app")
        .child(puppet("store", &Log::default()).backoff(backoff))
        .child(Child::using("store").future("poller", idle));
    let tree = app.start(&system()).await.unwrap();
    actor(&tree, "store").tell(Order::Fail).await.unwrap();
    settle().await;

    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn panic_in_the_factory_of_a_future_is_a_crash() {
    let mut starts = 0;
    let user = Child::using("store").future("user", move |_: ActorRef<Order>| {
        starts += 1;
        assert!(starts > 1, "the first call panics");
        std::future::pending()
    });
    let app = Supervisor::one_for_one("app").children([puppet("store", &Log::default()), user]);
    let tree = app.start(&system()).await.unwrap();
    settle().await;
    assert_eq!(tree.inspect().children[1].restarts, 1);
}

#[tokio::test(start_paused = true)]
async fn added_child_does_not_receive_itself() {
    let user = Child::using("store").actor("store", |_, _: ActorRef<Order>| async {
        Ok(crate::common::Puppet {
            id: "store",
            log: Log::default(),
            handled: 0,
        })
    });
    let tree = Supervisor::one_for_one("app").start(&system()).await;
    assert!(tree.unwrap().start_child(user).await.is_err());
}
