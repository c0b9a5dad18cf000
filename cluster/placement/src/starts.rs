//! The starts that are under way on the hosts of this process.
//!
//! A drain reads them here. A request to its own host would need a link, which can be broken.

use std::{
    sync::{Arc, Mutex, Weak},
    time::Duration,
};

use tokio::{sync::watch, time::timeout};
use treewarden_base::{env::PerProcess, sync::MutexExt};
use treewarden_cluster::Node;

/// The progress of the start request that a host is executing.
pub(super) enum Stage {
    /// The host executes no start request.
    Idle,
    /// The request waits for the host's tree, which may be restarting a child. It can still be
    /// refused.
    AwaitingTree,
    /// The child with this ID is being started.
    Starting(String),
}

impl Stage {
    fn is_starting(&self) -> bool {
        matches!(self, Self::Starting(_))
    }
}

struct Host {
    node: Weak<Node>,
    stage: watch::Receiver<Stage>,
}

static HOSTS: PerProcess<Mutex<Vec<Host>>> = PerProcess::new(Mutex::default);

/// Returns the channel in which a host of `node` reports the progress of its starts.
pub(super) fn publish(node: &Arc<Node>) -> watch::Sender<Stage> {
    let (sender, stage) = watch::channel(Stage::Idle);
    let node = Arc::downgrade(node);

    let hosts = HOSTS.get();
    let mut hosts = hosts.locked();
    hosts.retain(|host| host.stage.has_changed().is_ok());
    hosts.push(Host { node, stage });
    sender
}

/// Waits up to `limit` for a start on the host of `node`, and returns whether it is still under way.
pub(super) async fn is_starting_after(node: &Node, limit: Duration) -> bool {
    let Some(mut stage) = under_way(node) else {
        return false;
    };
    let ended = timeout(limit, stage.wait_for(|stage| !stage.is_starting()));
    ended.await.is_err()
}

fn under_way(node: &Node) -> Option<watch::Receiver<Stage>> {
    let hosts = HOSTS.get();
    let hosts = hosts.locked();
    let is_meant =
        |host: &&Host| std::ptr::eq(host.node.as_ptr(), node) && host.stage.borrow().is_starting();
    Some(hosts.iter().rfind(is_meant)?.stage.clone())
}
