//! Tests of exclusive singleton trees and placement controllers, on a real node on loopback.

use treewarden_test_node as test_node;
use treewarden_test_support::lease_server as server;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden::cluster::Node;
use treewarden::cluster::remote::RemoteMessage;
use treewarden::cluster::singleton::SingletonConfig;
use treewarden::placement::{self, Item, KeeperConfig, Kinds};
use treewarden::prelude::*;
use treewarden::singleton;
use treewarden_base::lease::Lease;
use treewarden_test_support::until;

use server::{Fault, Server};

const LIMIT: Duration = Duration::from_secs(30);
const TTL: Duration = Duration::from_secs(2);

async fn start() -> (System, Arc<Node>) {
    let system = System::new("a");
    let config = test_node::config("a");
    let node = Node::start(&system, config).await.unwrap();
    (system, Arc::new(node))
}

/// Returns a configuration without a settling period, which tolerates pauses on a busy machine.
fn at_once() -> SingletonConfig {
    let mut config = SingletonConfig::new(Duration::from_millis(200));
    config.settling = Duration::ZERO;
    config.contact = LIMIT;
    config
}

#[tokio::test]
async fn work_that_ignores_stop_is_killed_when_the_lease_lapses() {
    let server = Server::new();
    let (system, node) = start().await;
    let exclusive = at_once().exclusive(server.clone()).ttl(TTL);
    let begun = Arc::new(AtomicU64::new(0));
    let counted = begun.clone();
    let work = singleton::child("work", node, exclusive, move |_term| {
        counted.fetch_add(1, Ordering::Relaxed);
        // This child ignores the request to stop.
        let stubborn = Child::task("stubborn", |cx| async move {
            cx.ready();
            std::future::pending::<Result<(), Failure>>().await
        });
        Supervisor::one_for_one("work").child(stubborn.shutdown(Shutdown::Infinity))
    });
    let app = Supervisor::one_for_one("app").child(work);
    let _tree = app.start(&system).await.unwrap();
    let runs = || system.snapshot().find("/work/stubborn").is_some();
    until("it begins", runs).await;
    server.set(Some(Fault::Unavailable));
    until("it is killed", || !runs()).await;
    // No other owner could have acquired the lease until now.
    server.set(None);
    until("it begins again", runs).await;
    assert_eq!(begun.load(Ordering::Relaxed), 2);
}

#[tokio::test]
async fn a_tree_that_ends_by_itself_begins_again_without_waiting_for_its_own_lease() {
    let server = Server::new();
    let (system, node) = start().await;
    let exclusive = at_once().exclusive(server).ttl(LIMIT * 10);
    let begun = Arc::new(AtomicU64::new(0));
    let counted = begun.clone();
    let work = singleton::child("work", node, exclusive, move |_term| {
        let is_first = counted.fetch_add(1, Ordering::Relaxed) == 0;
        let worker = Child::future("worker", move || async move {
            if is_first {
                panic!("on purpose")
            } else {
                std::future::pending::<()>().await
            }
        });
        let work = Supervisor::one_for_one("work").child(worker);
        work.intensity(0, Duration::from_secs(1))
    });
    let app = Supervisor::one_for_one("app").child(work);
    let _tree = app.start(&system).await.unwrap();
    until("it begins again", || begun.load(Ordering::Relaxed) == 2).await;
}

#[derive(Serialize, Deserialize)]
struct Nothing;

impl RemoteMessage for Nothing {
    const NAME: &'static str = "test/nothing";
    const VERSION: u32 = 1;
}

struct Idle;

impl Actor for Idle {
    type Msg = Nothing;
    type Error = Failure;

    async fn handle(&mut self, Nothing: Nothing, _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }
}

#[tokio::test]
async fn an_exclusive_keeper_places_nothing_before_it_has_the_lease() {
    let server = Server::new();
    let (system, node) = start().await;
    let name = "singleton/test/keeper";
    let other = server.acquire(name, "somebody", LIMIT).await.unwrap();
    let kinds = Kinds::new().actor::<Nothing, ()>("idle", |id, ()| {
        Child::actor(id, move |_| async move { Ok(Idle) })
    });
    let mut keeper = KeeperConfig::new(Duration::from_millis(200));
    keeper.pace.settling = Duration::ZERO;
    let items = vec![Item::new("one", "idle", &()).unwrap()];
    let app = Supervisor::one_for_one("app")
        .child(placement::host("host", node.clone(), kinds))
        .child(placement::keeper(
            "keeper",
            node.clone(),
            keeper.exclusive(server.clone()),
            items,
        ));
    let _tree = app.start(&system).await.unwrap();
    sleep(Duration::from_secs(1)).await;
    let placed = || !node.groups().addresses("one").is_empty();
    assert!(!placed());
    server.release(name, "somebody", other).await.unwrap();
    until("it is placed", placed).await;
}
