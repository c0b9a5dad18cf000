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

struct Host {
    node: Weak<Node>,
    /// The ID of the child that is being started.
    starting: watch::Receiver<Option<String>>,
}

static HOSTS: PerProcess<Mutex<Vec<Host>>> = PerProcess::new(Mutex::default);

/// Returns the channel in which a host of `node` sets the ID of the child that it is starting.
pub(super) fn publish(node: &Arc<Node>) -> watch::Sender<Option<String>> {
    let (sender, starting) = watch::channel(None);
    let node = Arc::downgrade(node);

    let hosts = HOSTS.get();
    let mut hosts = hosts.locked();
    hosts.retain(|host| host.starting.has_changed().is_ok());
    hosts.push(Host { node, starting });
    sender
}

/// Waits up to `limit` for a start on the host of `node`, and returns whether it is still under way.
pub(super) async fn is_starting_after(node: &Node, limit: Duration) -> bool {
    let Some(mut starting) = under_way(node) else {
        return false;
    };
    let ended = timeout(limit, starting.wait_for(Option::is_none));
    ended.await.is_err()
}

fn under_way(node: &Node) -> Option<watch::Receiver<Option<String>>> {
    let hosts = HOSTS.get();
    let hosts = hosts.locked();
    let is_meant =
        |host: &&Host| std::ptr::eq(host.node.as_ptr(), node) && host.starting.borrow().is_some();
    Some(hosts.iter().rfind(is_meant)?.starting.clone())
}
