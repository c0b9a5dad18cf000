//! [`Predecessors`], which keeps a key from starting while an earlier holder may still run it.
//!
//! A bucket opens on its new host while the actors on the old one work off their mailboxes. Each key
//! waits only for its own previous actor. If it waited for the whole bucket, an actor that calls
//! another key of its bucket could never finish.

use std::{sync::Arc, time::Duration};

use tokio::{sync::watch, time::sleep};
use treewarden_cluster::membership::NodeId;

use super::{
    Settings,
    protocol::{Predecessor, Request, host_on, only},
};

const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// The hosts that had one bucket before this host opened it, and may still run its actors.
pub(super) struct Predecessors {
    settings: Arc<Settings>,
    bucket: usize,
    hosts: watch::Sender<Vec<Predecessor>>,
}

impl Predecessors {
    pub(super) fn new(settings: &Arc<Settings>, bucket: usize, all: &[Predecessor]) -> Arc<Self> {
        let hosts = all.iter().filter(|host| host.buckets & only(bucket) != 0);
        Arc::new(Self {
            settings: settings.clone(),
            bucket,
            hosts: watch::Sender::new(hosts.cloned().collect()),
        })
    }

    /// Removes the hosts that the coordinator no longer lists for the bucket.
    pub(super) fn retain(&self, listed: &[Predecessor]) {
        let is_listed = |host: &Predecessor| {
            let mut same = listed.iter().filter(|other| other.node == host.node);
            same.any(|other| other.buckets & only(self.bucket) != 0)
        };
        self.hosts.send_if_modified(|hosts| {
            let before = hosts.len();
            hosts.retain(is_listed);
            hosts.len() != before
        });
    }

    pub(super) fn nodes(&self) -> Vec<NodeId> {
        Vec::from_iter(self.hosts.borrow().iter().map(|host| host.node.clone()))
    }

    /// Waits until each predecessor has confirmed that the key has stopped, or was removed.
    pub(super) async fn wait_for(&self, key: &str) {
        let hosts = self.hosts.borrow().clone();
        for host in hosts {
            let mut listed = self.hosts.subscribe();
            let removed = async { listed.wait_for(|all| !all.contains(&host)).await.is_ok() };

            // The box keeps the start of an actor small, which rarely has a predecessor.
            tokio::select! {
                biased;
                _ = removed => {}
                () = Box::pin(self.ask(&host, key)) => {}
            }
        }
    }

    async fn ask(&self, host: &Predecessor, key: &str) {
        let there = host_on(&self.settings.node, &host.node, &self.settings.name);
        let question = |stopped| Request::WhenStopped {
            bucket: self.bucket,
            revision: host.revision,
            key: key.to_owned(),
            stopped,
        };
        while there.ask(question).await.is_err() {
            sleep(RETRY_INTERVAL).await;
        }
    }
}
