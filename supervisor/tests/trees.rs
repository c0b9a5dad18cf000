//! Subtrees, look-ups, snapshots and administration.

use std::time::Duration;

use crate::common::{Log, Order, actor, puppet, settle, system};
use treewarden_runtime::{
    Actor, ActorRef, AddressState, Context, ExitReason, Failure, LookupError,
};
use treewarden_supervisor::{AdminError, Child, Escalation, Restart, Status, Supervisor, Tree};

#[tokio::test(start_paused = true)]
async fn references_into_a_subtree_outlive_the_restart_of_its_supervisor() {
    let log = Log::default();
    let sub = Supervisor::one_for_one("sub").intensity(0, Duration::from_secs(5));
    let tree = Supervisor::one_for_one("app")
        .child(sub.child(puppet("a", &log)).child(puppet("b", &log)))
        .start(&system())
        .await
        .expect("the tree starts");
    let a = actor(&tree, "sub/a");
    let b = actor(&tree, "sub/b");
    a.tell(Order::Fail).await.expect("a runs");
    let handled = b
        .ask(Order::Count)
        .await
        .expect("the next incarnation answers");
    assert_eq!(log.take(), "+a +b -a -b +a +b");
    assert_eq!((handled, a.incarnation(), b.incarnation()), (1, 2, 2));
    // A second escalation exceeds the root's intensity.
    b.tell(Order::Fail).await.expect("b runs");
    assert!(matches!(tree.wait().await, ExitReason::Escalated(_)));
    assert_eq!(log.take(), "-b -a");
    settle().await;
    assert!(a.is_gone() && b.is_gone());
}

#[tokio::test(start_paused = true)]
async fn a_restarted_subtree_has_the_children_of_its_specification() {
    let log = Log::default();
    let sub = Supervisor::one_for_one("sub").intensity(0, Duration::from_secs(5));
    let tree = Supervisor::one_for_one("app")
        .child(sub.child(puppet("a", &log)).child(puppet("b", &log)))
        .start(&system())
        .await
        .expect("the tree starts");
    let sub = tree.supervisor("sub").expect("it is there");
    sub.terminate_child("a").await.expect("a is there");
    sub.delete_child("a").await.expect("a does not run");
    let extra: ActorRef<Order> = sub
        .start_child(puppet("x", &log))
        .await
        .expect("x starts")
        .actor()
        .expect("x is an actor");
    actor(&tree, "sub/b")
        .tell(Order::Fail)
        .await
        .expect("b runs");
    settle().await;
    assert_eq!(log.take(), "+a +b -a +x -b -x +a +b");
    assert!(extra.is_gone());
    let ids: Vec<_> = sub
        .which_children()
        .await
        .expect("it runs")
        .into_iter()
        .map(|child| child.id)
        .collect();
    assert_eq!(ids.iter().map(|id| &**id).collect::<Vec<_>>(), ["a", "b"]);
}

/// Checks whether a transient subtree is restarted after it gives up.
async fn check_escalation(escalation: Escalation, expected: &str) {
    let log = Log::default();
    let sub = Supervisor::one_for_one("sub")
        .intensity(0, Duration::from_secs(5))
        .escalation(escalation);
    let tree = Supervisor::one_for_one("app")
        .child(Child::from(sub.child(puppet("a", &log))).restart(Restart::Transient))
        .start(&system())
        .await
        .expect("the tree starts");
    actor(&tree, "sub/a")
        .tell(Order::Fail)
        .await
        .expect("a runs");
    settle().await;
    assert_eq!(log.take(), expected);
}

#[tokio::test(start_paused = true)]
async fn a_transient_subtree_that_gave_up_is_restarted() {
    check_escalation(Escalation::Escalated, "+a -a +a").await;
}

#[tokio::test(start_paused = true)]
async fn transient_subtree_is_not_restarted_with_otp_escalation() {
    check_escalation(Escalation::Shutdown, "+a -a").await;
}

#[tokio::test(start_paused = true)]
async fn an_actor_in_a_tree_is_found_by_its_path_from_the_system() {
    let system = system();
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .child(Supervisor::one_for_one("sub").child(puppet("a", &log)))
        .start(&system)
        .await
        .expect("the tree starts");
    let found = system.actor::<Order>("/app/sub/a");
    assert_eq!(found, Ok(actor(&tree, "sub/a")));
    for (path, is_there) in [("/app/sub", true), ("/app", false), ("/apps/a", false)] {
        let error = system.actor::<Order>(path).expect_err("it is no actor");
        assert_eq!(
            matches!(error, LookupError::OtherType { .. }),
            is_there,
            "{path}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn lookup_errors_name_the_actual_type() {
    let tree = Supervisor::one_for_one("app")
        .child(puppet("a", &Log::default()))
        .child(Supervisor::one_for_one("sub"))
        .start(&system())
        .await
        .expect("the tree starts");
    assert!(matches!(
        tree.actor::<Order>("x"),
        Err(LookupError::NotFound { .. })
    ));
    assert!(matches!(
        tree.actor::<Order>("sub/x"),
        Err(LookupError::NotFound { .. })
    ));
    assert!(matches!(
        tree.actor::<Order>("a/x"),
        Err(LookupError::NotFound { .. })
    ));
    assert!(tree.supervisor("/app/sub").is_ok(), "as logs name it");
    assert!(tree.actor::<Order>("/app/a").is_ok(), "as logs name it");
    assert!(tree.supervisor("/app").is_ok() && tree.actor::<Order>("/app").is_err());
    assert!(tree.supervisor("/apps").is_err());
    let error = tree.actor::<String>("a").expect_err("it takes orders");
    assert!(
        error.to_string().contains("supervisor::common::Order"),
        "{error}"
    );
    let error = tree.actor::<Order>("sub").expect_err("it is no actor");
    assert!(error.to_string().ends_with("it is a supervisor"), "{error}");
    let error = tree.supervisor("a").expect_err("it is no supervisor");
    assert!(
        error.to_string().contains("supervisor::common::Order"),
        "{error}"
    );
}

#[tokio::test(start_paused = true)]
async fn a_snapshot_shows_the_whole_tree() {
    let system = system();
    let log = Log::default();
    let tree = Supervisor::rest_for_one("app")
        .child(puppet("a", &log))
        .child(Supervisor::one_for_one("sub").child(puppet("b", &log)))
        .child(Child::future("f", std::future::pending))
        .start(&system)
        .await
        .expect("the tree starts");
    actor(&tree, "sub/b")
        .tell(Order::Panic)
        .await
        .expect("b runs");
    tree.terminate_child("f").await.expect("f is there");
    settle().await;
    assert_eq!(
        system.snapshot().to_string(),
        "test (0 dead letters)\n\
         └─ app [supervisor (rest_for_one)] running\n   \
            ├─ a [actor] running, 0 queued, 0 handled\n   \
            ├─ sub [supervisor (one_for_one)] running\n   \
            │  └─ b [actor] running, 0 queued, 1 handled, 1 restart, last exit 0 s ago: panicked: told to\n   \
            └─ f [future] stopped\n"
    );
}

#[tokio::test(start_paused = true)]
async fn administration_has_the_errors_of_otp() {
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .child(puppet("a", &log))
        .start(&system())
        .await
        .expect("the tree starts");
    assert!(matches!(
        tree.start_child(puppet("a", &log)).await,
        Err(AdminError::AlreadyStarted(_))
    ));
    assert!(matches!(
        tree.restart_child("a").await,
        Err(AdminError::Running)
    ));
    assert!(matches!(
        tree.delete_child("a").await,
        Err(AdminError::Running)
    ));
    assert!(matches!(
        tree.terminate_child("x").await,
        Err(AdminError::NotFound)
    ));
    let a = actor(&tree, "a");
    tree.terminate_child("a").await.expect("a runs");
    assert_eq!(a.state(), AddressState::Stopped);
    assert!(matches!(
        tree.start_child(puppet("a", &log)).await,
        Err(AdminError::AlreadyPresent)
    ));
    let children = tree.which_children().await.expect("it runs");
    assert_eq!((children.len(), children[0].status), (1, Status::Stopped));
    tree.delete_child("a").await.expect("a does not run");
    settle().await;
    assert!(a.is_gone());
    tree.shutdown().await;
    assert!(matches!(
        tree.which_children().await,
        Err(AdminError::ShuttingDown)
    ));
}

#[tokio::test(start_paused = true)]
async fn dynamic_children_are_added_restarted_and_removed() {
    let log = Log::default();
    let tree = Supervisor::dynamic("pool")
        .children_max(2)
        .start(&system())
        .await
        .expect("the tree starts");
    let first = tree
        .start_child(puppet("w", &log))
        .await
        .expect("it starts");
    let second = tree
        .start_child(puppet("w", &log))
        .await
        .expect("ids need not be unique");
    assert_eq!(
        (&**first.path(), &**second.path()),
        ("/pool/w#1", "/pool/w#2")
    );
    assert!(matches!(
        tree.start_child(puppet("w", &log)).await,
        Err(AdminError::MaxChildren)
    ));
    let reference: ActorRef<Order> = second.actor().expect("it is an actor");
    assert_eq!(actor(&tree, "w#2"), reference);
    reference.tell(Order::Fail).await.expect("it runs");
    settle().await;
    assert_eq!(reference.incarnation(), 2);
    assert!(matches!(
        tree.terminate_child("w").await,
        Err(AdminError::Dynamic)
    ));
    tree.terminate_child(&second).await.expect("it runs");
    tree.terminate_child(&second)
        .await
        .expect("it is gone, which is what was asked for");
    assert!(reference.is_gone());
    assert_eq!(tree.count_children().await.expect("it runs").active, 1);
}

#[tokio::test(start_paused = true)]
async fn a_child_that_declines_is_kept_without_an_instance() {
    let tree = Supervisor::one_for_one("app")
        .start(&system())
        .await
        .expect("the tree starts");
    let declining = Child::actor_or_ignore("a", |_| async { Ok(None::<crate::common::Puppet>) });
    assert!(matches!(
        tree.start_child(declining).await,
        Err(AdminError::Declined)
    ));
    assert_eq!(
        tree.which_children().await.expect("it runs")[0].status,
        Status::Stopped
    );
    assert_eq!(actor(&tree, "a").state(), AddressState::Stopped);
}

#[tokio::test(start_paused = true)]
async fn the_shutdown_of_a_subtree_has_its_own_report() {
    let log = Log::default();
    let sub = Child::from(Supervisor::one_for_one("sub").child(puppet("a", &log)));
    let tree = Supervisor::one_for_one("app")
        .child(sub.restart(Restart::Transient))
        .start(&system())
        .await
        .expect("the tree starts");
    let sub = tree.supervisor("sub").expect("it is there");
    for _ in 0..2 {
        actor(&tree, "sub/a")
            .tell(Order::Busy(Duration::from_secs(60)))
            .await
            .expect("a runs");
        settle().await;
        let report = sub.shutdown().await;
        assert_eq!(
            (report.took, report.stalled.len()),
            (Duration::from_secs(5), 1),
            "{report}"
        );
        settle().await;
        // The parent saw an unrequested exit with `Shutdown`, so the transient subtree stayed
        // stopped.
        tree.restart_child("sub").await.expect("it starts again");
    }
    assert!(tree.shutdown().await.is_clean());
}

#[tokio::test(start_paused = true)]
async fn rejected_child_is_dropped() {
    let log = Log::default();
    let held = std::sync::Arc::new(());
    let child = |id: &str| {
        let held = held.clone();
        Child::actor(id, move |_| {
            let _held = held.clone();
            std::future::pending::<Result<crate::common::Puppet, treewarden_runtime::Failure>>()
        })
    };
    let named = Supervisor::one_for_one("named").child(puppet("a", &log));
    let full = Supervisor::dynamic("full").children_max(0);
    let tree = Supervisor::one_for_one("app")
        .child(named)
        .child(full)
        .start(&system())
        .await
        .expect("the tree starts");
    for (path, refusal) in [("named", "AlreadyStarted"), ("full", "MaxChildren")] {
        let supervisor = tree.supervisor(path).expect("it is there");
        let error = supervisor.start_child(child("a")).await.map(drop);
        let error = format!("{:?}", error.expect_err("it is refused"));
        assert!(error.starts_with(refusal), "{error}");
        settle().await;
        assert_eq!(std::sync::Arc::strong_count(&held), 1, "{path}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_child_whose_blueprint_panics_is_refused() {
    let log = Log::default();
    let tree = Supervisor::one_for_one("app")
        .child(puppet("a", &log))
        .start(&system())
        .await
        .expect("the tree starts");
    let bad = Child::custom("bad", |_| panic!("it was never tried"));
    let refused = tree.start_child(bad).await.map(drop);
    assert!(
        matches!(refused, Err(AdminError::StartFailed(_))),
        "{refused:?}"
    );
    let handled = actor(&tree, "a").ask(Order::Count).await;
    assert_eq!(handled, Ok(1));
    assert_eq!(log.take(), "+a");
}

#[tokio::test(start_paused = true)]
async fn monitor_callback_may_inspect_the_tree() {
    /// Logs the number of children whenever `a` exits.
    struct Neighbour {
        tree: Tree,
        log: Log,
    }

    impl Actor for Neighbour {
        type Msg = usize;
        type Error = Failure;

        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            let tree = self.tree.clone();
            let subject = actor(&tree, "a");
            cx.monitor(&subject, move |_| tree.inspect().children.len());
            Ok(())
        }

        async fn handle(&mut self, children: usize, _: &mut Context<Self>) -> Result<(), Failure> {
            self.log.note(format!("{children}"));
            Ok(())
        }
    }

    let log = Log::default();
    let system = system();
    let tree = Supervisor::one_for_one("app")
        .child(puppet("a", &log))
        .start(&system)
        .await
        .expect("the tree starts");
    system.spawn(Neighbour {
        tree: tree.clone(),
        log: log.clone(),
    });
    settle().await;
    actor(&tree, "a").tell(Order::Fail).await.expect("a runs");
    settle().await;
    let mut log: Vec<_> = log.take().split(' ').map(str::to_owned).collect();
    log.sort();
    assert_eq!(log.join(" "), "+a +a -a 1");
}

#[tokio::test(start_paused = true)]
async fn handle_finds_its_actor_only_by_its_type_and_until_it_is_removed() {
    use treewarden_runtime::{Actor, Context, Failure, LookupError, System};

    struct Idle;
    impl Actor for Idle {
        type Msg = ();
        type Error = Failure;
        async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
            Ok(())
        }
    }

    let tree = Supervisor::dynamic("app")
        .start(&System::new("test"))
        .await
        .unwrap();
    let idle = Child::actor("idle", |_| async { Ok(Idle) });
    let child = tree.start_child(idle).await.unwrap();
    assert_eq!(&child.actor::<()>().unwrap().path(), child.path());
    assert!(matches!(
        child.actor::<u8>(),
        Err(LookupError::OtherType { .. })
    ));
    tree.terminate_child(&child).await.unwrap();
    assert!(matches!(
        child.actor::<()>(),
        Err(LookupError::NotFound { .. })
    ));
}

#[tokio::test(start_paused = true)]
async fn listed_dynamic_child_is_found_by_an_id_with_a_number() {
    let app = Supervisor::dynamic("app").child(puppet("shard#7", &Log::default()));
    let tree = app.start(&system()).await.unwrap();
    assert_eq!(actor(&tree, "shard#7"), actor(&tree, "shard#7#1"));
}
