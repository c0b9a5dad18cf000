//! Tests of slow hosts and outdated controllers. A single node sends requests to itself over
//! loopback.

use std::{
    convert::Infallible,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    time::Duration,
};

use serde::{Deserialize, Serialize};
use tokio::sync::Semaphore;
use treewarden_cluster::{
    Node, groups::TOPIC_BYTES_MAX, remote::RemoteMessage, singleton::SingletonConfig,
};
use treewarden_runtime::{Actor, Context, Dispatcher, Failure};
use treewarden_supervisor::{Child, Shutdown, Supervisor, Tree};
use treewarden_test_node as test_node;
use treewarden_test_support::{until, until_async};

use super::{
    arguments::Arguments,
    host::{Refusal, Start, host},
    kinds::Kinds,
    order::{StartError, order, order_until_known, stop, stop_in_term},
};

/// A timeout against hangs. Nothing here should take nearly this long.
const LIMIT: Duration = Duration::from_secs(60);

#[derive(Serialize, Deserialize)]
struct Nothing;

impl RemoteMessage for Nothing {
    const NAME: &'static str = "test/nothing";
    const VERSION: u32 = 1;
}

struct Idle;

impl Actor for Idle {
    type Msg = Nothing;
    type Error = Infallible;

    async fn handle(&mut self, _: Nothing, _: &mut Context<Self>) -> Result<(), Infallible> {
        Ok(())
    }
}

async fn node() -> Arc<Node> {
    Arc::new(test_node::start("a", &[]).await)
}

/// Starts a host with one kind. Each child signals `begun`, and then waits for `let_in`.
async fn hosting(node: &Arc<Node>, begun: &Arc<Semaphore>, let_in: &Arc<Semaphore>) -> Tree {
    let begun = begun.clone();
    let let_in = let_in.clone();
    let kinds = Kinds::new().actor::<Nothing, ()>("idle", move |id, ()| {
        let begun = begun.clone();
        let let_in = let_in.clone();
        Child::actor(id, move |_| {
            let begun = begun.clone();
            let let_in = let_in.clone();
            async move {
                begun.add_permits(1);
                let _stays_open = let_in.acquire().await;
                Ok(Idle)
            }
        })
    });
    let tree = Supervisor::one_for_one("app").child(host("host", node.clone(), kinds));
    tree.start(node.system()).await.unwrap()
}

fn start(id: &str, epoch: u64) -> Start {
    Start {
        kind: "idle".into(),
        id: id.into(),
        group: id.into(),
        arguments: Arguments::encode(&()).unwrap(),
        term: Some(("keeper".into(), epoch)),
    }
}

#[tokio::test]
async fn a_slow_start_is_waited_for_and_other_orders_are_refused_meanwhile() {
    let node = node().await;
    let begun = Arc::new(Semaphore::new(0));
    let let_in = Arc::new(Semaphore::new(0));
    let _tree = hosting(&node, &begun, &let_in).await;
    let here = node.id();
    let slow = tokio::spawn({
        let node = node.clone();
        let here = here.clone();
        let limit = Duration::from_millis(100);
        async move { order_until_known(&node, &here, start("slow", 1), limit, LIMIT).await }
    });
    let _has_begun = begun.acquire().await.unwrap();
    let refusal = loop {
        match order(&node, &here, start("other", 1), Duration::from_secs(1)).await {
            Err(StartError::Refused(refusal)) => break refusal.to_string(),
            // A timeout on a busy machine. Retry.
            Err(StartError::NoAnswer(_)) => {}
            other => panic!("{other:?}"),
        }
    };
    assert!(refusal.contains("still starting slow"), "{refusal}");
    let_in.add_permits(1);
    assert!(slow.await.unwrap().is_ok());
    assert!(order(&node, &here, start("other", 1), LIMIT).await.is_ok());
    assert_eq!(node.groups().addresses("slow").len(), 1);
}

#[tokio::test]
async fn outdated_controller_cannot_stop_its_successors_children() {
    let node = node().await;
    let begun = Arc::new(Semaphore::new(0));
    let let_in = Arc::new(Semaphore::new(1));
    let _tree = hosting(&node, &begun, &let_in).await;
    let here = node.id();
    order(&node, &here, start("x", 2), LIMIT).await.unwrap();
    let stopped = async |epoch| {
        let term = ("keeper".to_owned(), epoch);
        stop_in_term(&node, &here, "x", term, LIMIT).await
    };
    assert_eq!(stopped(1).await, Ok(Err(Refusal::Outdated)));
    assert_eq!(node.groups().addresses("x").len(), 1);
    assert_eq!(stopped(2).await, Ok(Ok(true)));
    assert_eq!(stopped(2).await, Ok(Ok(false)));
}

/// How often a [`Port`] was taken and released.
#[derive(Default)]
struct Uses {
    taken: AtomicU32,
    released: AtomicU32,
}

/// An actor with a resource that is slow to release.
struct Port(Arc<Uses>);

impl Drop for Port {
    fn drop(&mut self) {
        std::thread::sleep(Duration::from_millis(100));
        self.0.released.fetch_add(1, Ordering::SeqCst);
    }
}

impl Actor for Port {
    type Msg = Nothing;
    type Error = Failure;

    async fn handle(&mut self, _: Nothing, _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

/// A child that holds the port on a thread of its own.
fn listener(id: &str, uses: &Arc<Uses>) -> Child {
    let uses = uses.clone();
    let child = Child::actor(id, move |_| {
        uses.taken.fetch_add(1, Ordering::SeqCst);
        std::future::ready(Ok(Port(uses.clone())))
    });
    child.dispatcher(Dispatcher::OwnThread)
}

#[tokio::test]
async fn killed_host_and_singleton_release_everything_before_their_restart() {
    let node = node().await;
    let ports = [(); 2].map(|()| Arc::new(Uses::default()));
    let [placed_port, singleton_port] = ports.clone();
    let kinds = Kinds::new().actor::<Nothing, ()>("idle", move |id, ()| listener(id, &placed_port));
    let mut at_once = SingletonConfig::new(LIMIT);
    at_once.settling = Duration::ZERO;
    let singleton = crate::singleton::child("singleton", node.clone(), at_once, move |_| {
        Supervisor::one_for_one("work").child(listener("listener", &singleton_port))
    });
    let children = [host("host", node.clone(), kinds), singleton];
    let children = children.map(|child| child.shutdown(Shutdown::BrutalKill));
    let tree = Supervisor::one_for_one("app").children(children);
    let tree = tree.start(node.system()).await.unwrap();
    for (id, port) in ["host", "singleton"].into_iter().zip(&ports) {
        for round in 1..=2 {
            if id == "host" {
                // The first request after a restart finds its channel to the old host closed.
                let place = async || order(&node, &node.id(), start("x", 1), LIMIT).await.is_ok();
                until_async("the child is placed", place).await;
            }
            until("the port is taken", || {
                port.taken.load(Ordering::SeqCst) == round
            })
            .await;
            tree.terminate_child(id).await.unwrap();
            tree.restart_child(id).await.unwrap();
            assert_eq!(port.released.load(Ordering::SeqCst), round, "{id}");
        }
    }
}

#[test]
fn item_with_a_name_that_no_group_can_have_is_refused() {
    let longest = "n".repeat(TOPIC_BYTES_MAX);
    assert!(crate::Item::new(&longest, "idle", &()).is_ok());
    for name in [String::new(), longest + "n"] {
        let error = crate::Item::new(name, "idle", &()).unwrap_err();
        assert!(error.contains(&TOPIC_BYTES_MAX.to_string()), "{error}");
    }
}

// A worker of this runtime runs the task that it has spawned last before the earlier ones.
#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn stop_does_not_overtake_an_earlier_start() {
    let node = node().await;
    let begun = Arc::new(Semaphore::new(0));
    let let_in = Arc::new(Semaphore::new(1));
    let _tree = hosting(&node, &begun, &let_in).await;
    let there = node.id();

    for number in 0..50 {
        let id = number.to_string();
        let starting = crate::start::<Nothing>(&node, &there, "idle", &id, &(), LIMIT);
        let (started, stopped) = tokio::join!(biased; starting, stop(&node, &there, &id, LIMIT));
        started.unwrap();
        assert_eq!(stopped, Ok(true), "round {number}");
    }
}
