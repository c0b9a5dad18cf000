//! The children of each kind of supervisor, and the futures that a tree spawns.

use std::future::pending;

use tokio::time::sleep;
use treewarden_runtime::{ActorRef, ExitReason, Failure, System};
use treewarden_supervisor::{
    AutoShutdown, Backoff, Child, Recycle, Restart, Shutdown, Supervisor, Tree,
};

use crate::members::{
    HOUR, MILLI, Member, Msg, SECOND, child, count_concurrently, settle, tell, tell_all,
};

crate::meter::linear![
    dynamic_children_by_concurrent_calls,
    dynamic_children_that_fail,
    dynamic_children_that_are_stuck,
    dynamic_children_of_a_killed_subtree,
    dynamic_subtrees,
    listed_children_by_calls,
    listed_children_that_are_stuck,
    changed_children_with_dependencies,
    group_restarts,
    group_that_fails_during_its_start,
    temporary_children_that_fail_during_a_start,
    group_that_grows_during_its_backoffs,
    group_that_fails_permanently,
    recycled_children,
    stuck_intake,
    spawned_futures_with_different_deadlines,
    one_shot_futures,
];

async fn start(supervisor: Supervisor) -> Tree {
    let supervisor = supervisor.intensity(1_000_000, HOUR);
    supervisor.start(&System::new("test")).await.unwrap()
}

async fn add(tree: &Tree, children: impl Iterator<Item = Child>) -> Vec<ActorRef<Msg>> {
    let mut actors = Vec::new();
    for child in children {
        actors.push(tree.start_child(child).await.unwrap().actor().unwrap());
    }
    actors
}

fn listed(tree: &Tree, size: usize) -> Vec<ActorRef<Msg>> {
    let find = |number: usize| tree.actor(&number.to_string()).unwrap();
    (0..size).map(find).collect()
}

async fn active(tree: &Tree) -> usize {
    tree.count_children().await.unwrap().active
}

async fn dynamic_children_by_concurrent_calls(size: usize) {
    let tree = start(Supervisor::dynamic("app")).await;
    let started = count_concurrently(size, |number| {
        let tree = tree.clone();
        async move {
            let handle = tree.start_child(child(number)).await.unwrap();
            tree.system().actor::<Msg>(handle.path()).is_ok() && active(&tree).await > 0
        }
    });
    assert_eq!(started.await, size);

    assert_eq!(tree.inspect().children.len(), size);
    assert_eq!(tree.read().top(size, |node| node.queued).len(), size);
    let children = tree.which_children().await.unwrap();
    let stopped = count_concurrently(size, |number| {
        let tree = tree.clone();
        let key = children[number].key;
        async move { tree.terminate_child(key).await.is_ok() }
    });
    assert_eq!((stopped.await, active(&tree).await), (size, 0));
}

async fn dynamic_children_that_fail(size: usize) {
    let tree = start(Supervisor::dynamic("app")).await;
    let children = (0..size).map(|number| match number % 3 {
        0 => child(number),
        1 => child(number).restart(Restart::Temporary),
        _ => child(number).backoff(Backoff::constant(HOUR)),
    });
    tell_all(&add(&tree, children).await, || Msg::Fail);
    settle().await;
    assert_eq!(active(&tree).await, size.div_ceil(3));
    tree.shutdown().await;
}

async fn dynamic_children_that_are_stuck(size: usize) {
    let tree = start(Supervisor::dynamic("app")).await;
    tell_all(&add(&tree, (0..size).map(child)).await, || Msg::sleep(HOUR));
    settle().await;
    let report = tree.shutdown().await;
    assert_eq!(report.stalled.len(), size);
    assert!(report.to_string().contains("did not stop"));
}

async fn dynamic_children_of_a_killed_subtree(size: usize) {
    let tree = start(Supervisor::one_for_one("app").child(Supervisor::dynamic("sub"))).await;
    let subtree = tree.supervisor("sub").unwrap();
    let actors = add(&subtree, (0..size).map(child)).await;
    subtree.kill();
    settle().await;
    assert!(actors.iter().all(ActorRef::is_gone));
}

async fn dynamic_subtrees(size: usize) {
    let tree = start(Supervisor::dynamic("app")).await;
    for _ in 0..size {
        let subtree = Supervisor::one_for_one("sub").child(child(0));
        tree.start_child(subtree).await.unwrap();
    }
    assert!(tree.shutdown().await.is_clean());
}

async fn listed_children_by_calls(size: usize) {
    let tree = start(Supervisor::one_for_one("app").children((0..size).map(child))).await;
    tell_all(&listed(&tree, size), || Msg::Fail);
    settle().await;
    for number in 0..size {
        let id = &*number.to_string();
        tree.terminate_child(id).await.unwrap();
        tree.restart_child(id).await.unwrap();
        tree.terminate_child(id).await.unwrap();
        tree.delete_child(id).await.unwrap();
    }
    assert_eq!(active(&tree).await, 0);
}

async fn listed_children_that_are_stuck(size: usize) {
    let children = (0..size).map(|number| child(number).shutdown(Shutdown::Timeout(MILLI)));
    let tree = start(Supervisor::one_for_one("app").children(children)).await;
    tell_all(&listed(&tree, size), || Msg::sleep(HOUR));
    settle().await;
    assert_eq!(tree.shutdown().await.stalled.len(), size);
}

async fn changed_children_with_dependencies(size: usize) {
    let rest = (1..size).map(|number| child(number).waits_for(&*(number - 1).to_string()));
    let chain = Supervisor::one_for_one("app").child(child(0));
    let chain = chain.children(rest);
    let tree = start(chain.clone()).await;
    tree.change(chain).await.unwrap();
    assert!(tree.shutdown().await.is_clean());
}

async fn group_restarts(size: usize) {
    for supervisor in [
        Supervisor::one_for_all("app"),
        Supervisor::rest_for_one("app"),
    ] {
        let tree = start(supervisor.children((0..size / 2).map(child))).await;
        let actors = listed(&tree, size / 2);
        tell_all(&actors, || Msg::Fail);
        settle().await;
        assert!(actors.iter().all(|actor| actor.incarnation() > 1));
    }
}

/// Returns a child whose first incarnation fails as soon as it has started.
fn fails_once(number: usize) -> Child {
    Child::actor(number.to_string(), |init| async move {
        if init.incarnation() == 1 {
            tell(&init.myself(), Msg::Fail);
        }
        Ok(Member)
    })
}

async fn group_that_fails_during_its_start(size: usize) {
    for supervisor in [
        Supervisor::one_for_all("app"),
        Supervisor::rest_for_one("app"),
    ] {
        let tree = start(supervisor.children((0..size).map(fails_once))).await;
        settle().await;
        let actors = listed(&tree, size);
        assert!(actors.iter().all(|actor| actor.incarnation() == 2));
    }
}

async fn temporary_children_that_fail_during_a_start(size: usize) {
    let temporary = (1..size).map(|number| fails_once(number).restart(Restart::Temporary));
    let group = Supervisor::one_for_all("app").child(fails_once(0));
    let tree = start(group.children(temporary)).await;
    settle().await;
    assert_eq!(tree.count_children().await.unwrap().specs, 1);
}

async fn group_that_grows_during_its_backoffs(size: usize) {
    let tree = start(Supervisor::rest_for_one("app")).await;
    for number in 0..size {
        let child = fails_once(number).backoff(Backoff::constant(HOUR));
        tree.start_child(child).await.unwrap();
        settle().await;
    }
    assert_eq!(active(&tree).await, 0);
}

async fn group_that_fails_permanently(size: usize) {
    let starts_once = |number: usize| {
        let child = Child::actor(number.to_string(), |init| async move {
            let is_first = init.incarnation() == 1;
            is_first.then_some(Member).ok_or(Failure::permanent("once"))
        });
        child.restart(Restart::Transient).significant(true)
    };
    let group = Supervisor::one_for_all("app").auto_shutdown(AutoShutdown::AllSignificant);
    let tree = start(group.children((0..size).map(starts_once))).await;
    tell(&tree.actor("0").unwrap(), Msg::Fail);
    assert!(matches!(tree.wait().await, ExitReason::Shutdown));
}

async fn recycled_children(size: usize) {
    let tree = start(Supervisor::dynamic("app")).await;
    let children = (0..size).map(|number| child(number).recycle(Recycle::new().age(SECOND)));
    let actors = add(&tree, children).await;
    sleep(2 * SECOND).await;
    assert!(actors.iter().any(|actor| actor.incarnation() > 1));
}

async fn stuck_intake(size: usize) {
    let tree = start(Supervisor::dynamic("app")).await;
    let children = (0..size).map(|number| child(number).intake());
    tell_all(&add(&tree, children).await, || Msg::sleep(HOUR));
    settle().await;
    assert_eq!(tree.shutdown().await.stalled.len(), size);
}

async fn spawned_futures_with_different_deadlines(size: usize) {
    let tree = start(Supervisor::dynamic("app")).await;
    for number in 1..=size {
        let timeout = Shutdown::Timeout(MILLI * number as u32);
        tree.spawn("loop", pending::<()>).shutdown(timeout);
    }
    settle().await;
    assert_eq!(tree.shutdown().await.stalled.len(), size);
}

async fn one_shot_futures(size: usize) {
    let tree = start(Supervisor::one_for_one("app")).await;
    for number in 1..=size {
        let time = MILLI * number as u32;
        tree.spawn_once("ends", sleep(time));
        tree.spawn_once("aborted", pending::<()>()).abort();
        let stuck = tree.spawn_once("stuck", pending::<()>());
        stuck.shutdown(Shutdown::Timeout(time));
    }
    settle().await;
    assert_eq!(tree.shutdown().await.stalled.len(), size);
}
