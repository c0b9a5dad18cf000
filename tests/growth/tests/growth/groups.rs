//! The groups of a node, whose members change while routers use them.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden_cluster::{Node, groups::GroupRouter, remote::RemoteMessage};
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Mailbox, Routing, SpawnOptions};

use crate::members::{MILLI, SECOND, settle};

crate::meter::linear![
    routing_beside_joins_and_leaves,
    routing_beside_drains_of_another_group,
    drains_with_backlogs_on_a_link,
];

/// A message whose handler takes this time.
#[derive(Serialize, Deserialize)]
struct Work(Duration);

impl RemoteMessage for Work {
    const NAME: &'static str = "test/work";
    const VERSION: u32 = 1;
}

struct Worker;

impl Actor for Worker {
    type Msg = Work;
    type Error = Failure;

    async fn handle(&mut self, Work(time): Work, _: &mut Context<Self>) -> Result<(), Failure> {
        sleep(time).await;
        Ok(())
    }
}

async fn start() -> (Node, GroupRouter<Work>) {
    let node = treewarden_test_node::start("a", &[]).await;
    let router = node.groups().router("workers", Routing::RoundRobin);
    (node, router)
}

fn join(node: &Node, group: &str, mailbox: Mailbox) -> ActorRef<Work> {
    let options = SpawnOptions::new().mailbox(mailbox);
    let worker = node.system().spawn_with(options, Worker).unwrap();
    node.groups().join(group, &worker).unwrap();
    worker
}

async fn routing_beside_joins_and_leaves(size: usize) {
    let (node, router) = start().await;
    let mut workers = Vec::new();
    for _ in 0..size {
        workers.push(join(&node, "workers", Mailbox::unbounded()));
        assert!(router.try_tell(Work(Duration::ZERO)).is_ok());
    }

    for worker in &workers {
        assert!(router.try_tell(Work(Duration::ZERO)).is_ok());
        assert!(node.groups().leave("workers", worker));
    }
    assert!(router.members().is_empty());
}

async fn routing_beside_drains_of_another_group(size: usize) {
    let (node, router) = start().await;
    join(&node, "workers", Mailbox::unbounded());
    for _ in 0..size {
        let session = join(&node, "sessions", Mailbox::unbounded());
        assert!(session.try_tell(Work(10 * SECOND)).is_ok());
        session.drain();
        settle().await;
        assert!(router.try_tell(Work(Duration::ZERO)).is_ok());
    }
    assert_eq!(node.groups().addresses("sessions").len(), size);
}

async fn drains_with_backlogs_on_a_link(size: usize) {
    let (node, _) = start().await;
    let mut workers = Vec::new();
    for _ in 0..size {
        let worker = join(&node, "workers", Mailbox::bounded(1));
        let address = node.groups().address(&worker);
        let through_link = node.remote::<Work>(&address.node, &address.target);
        for _ in 0..4 {
            assert!(through_link.tell(Work(60 * SECOND)).await.is_ok());
        }
        workers.push(worker);
    }
    while workers.iter().any(|worker| worker.queue_depth() == 0) {
        sleep(100 * MILLI).await;
    }

    // From its third second on, a drain checks whether the link still has messages for it.
    workers.iter().for_each(ActorRef::drain);
    sleep(3 * SECOND + 30 * MILLI).await;
    assert!(workers.iter().all(|worker| worker.queue_depth() == 1));
}
