//! [`TestClient`].

use std::collections::BTreeMap;
use std::fmt;

use tokio::sync::watch;
use treewarden_base::random::{below, fresh_seed};

use super::TestCluster;

/// Chooses among the running nodes of a [`TestCluster`], like a load balancer.
///
/// It does not borrow the cluster, so a workload can use it while the test kills and restarts
/// nodes. In a simulation, a call through a node that is killed fails with `Disconnected`.
#[derive(Clone)]
pub struct TestClient<T>(watch::Receiver<BTreeMap<usize, T>>);

impl<T: Clone + Send + Sync + 'static> TestCluster<T> {
    /// Returns a client that follows the kills and restarts of the nodes.
    pub fn client(&mut self) -> TestClient<T> {
        let running = self.running().into_iter();
        let running: BTreeMap<_, _> = running
            .map(|node| (node, self.node(node).clone()))
            .collect();
        let (sender, receiver) = watch::channel(running);
        self.observers.push(Box::new(move |node, built| {
            sender.send_modify(|running| match built {
                Some(built) => drop(running.insert(node, built.clone())),
                None => drop(running.remove(&node)),
            });
        }));
        TestClient(receiver)
    }
}

impl<T: Clone> TestClient<T> {
    /// Returns what `build` has returned on a random running node, which may have a fault. It waits
    /// while no node is running.
    ///
    /// # Panics
    ///
    /// Panics if the cluster is dropped during that wait.
    pub async fn node(&self) -> T {
        let mut running = self.0.clone();
        let running = running.wait_for(|running| !running.is_empty()).await;
        let running = running.expect("the cluster has been dropped");
        let chosen = running.values().nth(below(fresh_seed(), running.len()));
        chosen.expect("the index is below the length").clone()
    }
}

impl<T> fmt::Debug for TestClient<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("TestClient")
            .field(&self.0.borrow().keys())
            .finish()
    }
}
