//! Nodes with a part in a store, on loopback.

use std::future::Future;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use treewarden_cluster::node::{Key, Preset};
use treewarden_cluster::{Node, NodeConfig};
use treewarden_consensus::{Consensus, ConsensusConfig, Timing};
use treewarden_runtime::{HealthProblem, System};
use treewarden_supervisor::{Supervisor, Tree};

/// Nothing here takes long; whoever waits longer waits for ever.
const SAFETY_NET: Duration = Duration::from_secs(60);

pub(crate) const ABC: [&str; 3] = ["a", "b", "c"];

/// A folder for all nodes of a test, gone with it.
pub(crate) struct Scratch(PathBuf);

impl Scratch {
    pub(crate) fn new(name: &str) -> Self {
        let name = format!("treewarden-consensus-{}-{name}", std::process::id());
        let dir = std::env::temp_dir().join(name);
        let _ = std::fs::remove_dir_all(&dir);
        std::fs::create_dir_all(&dir).unwrap();
        Self(dir)
    }

    pub(crate) fn of(&self, node: &str) -> PathBuf {
        self.0.join(node)
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

pub(crate) struct Part {
    pub(crate) node: Arc<Node>,
    pub(crate) consensus: Consensus,
    pub(crate) tree: Tree,
}

impl Part {
    /// With the usual times: with shorter ones, a busy machine is taken for a lost majority.
    pub(crate) async fn start(name: &str, list: &[&str], dir: &Path, seeds: &[&Part]) -> Self {
        Self::with(Timing::default(), name, list, dir, seeds).await
    }

    pub(crate) async fn with(
        timing: Timing,
        name: &str,
        list: &[&str],
        dir: &Path,
        seeds: &[&Part],
    ) -> Self {
        let system = System::new(name);
        let started = Self::try_start(&system, timing, name, list, dir, seeds).await;
        started.unwrap()
    }

    /// Returns the error of the tree, with its causes, if the voter does not start.
    pub(crate) async fn try_start(
        system: &System,
        timing: Timing,
        name: &str,
        list: &[&str],
        dir: &Path,
        seeds: &[&Part],
    ) -> Result<Self, String> {
        let config = NodeConfig::new("test", name)
            .preset(Preset::Local)
            .key(Key::from_bytes([7; 32]))
            .plaintext_links_on_loopback()
            .seeds(seeds.iter().map(|seed| seed.node.local_addr()));
        let node = Arc::new(Node::start(system, config).await.unwrap());
        let config = ConsensusConfig::new(list.to_vec(), dir).timing(timing);
        let consensus = Consensus::new(node.clone(), config).unwrap();
        let tree = Supervisor::one_for_one("app").child(consensus.child());
        let tree = tree.start(system).await;
        Ok(Self {
            node,
            consensus,
            tree: tree.map_err(|error| format!("{error}: {error:?}"))?,
        })
    }

    /// Returns the problem that the voter's health check reports.
    pub(crate) fn problem(&self) -> Option<HealthProblem> {
        let mut problems = self.node.system().health().read().into_iter();
        problems.find(|problem| problem.component == "consensus")
    }

    pub(crate) async fn until_healthy(&self) {
        until(|| async { self.problem().is_none().then_some(()) }).await;
    }

    /// Waits for a problem that contains `text`, and fails if the node is ready in the meantime.
    pub(crate) async fn stays_unready_until(&self, text: &str) {
        until(|| async {
            let problem = self.problem().expect("the node is healthy");
            assert!(problem.blocks_readiness, "{problem}");
            problem.to_string().contains(text).then_some(())
        })
        .await;
    }

    /// Ends without a goodbye to the voters: the others miss it.
    pub(crate) async fn stop(self) {
        self.tree.shutdown().await;
        self.node.shutdown().await;
    }
}

/// Nodes with these names, of which a, b and c vote.
pub(crate) async fn start(scratch: &Scratch, names: &[&str]) -> Vec<Part> {
    let mut parts: Vec<Part> = Vec::new();
    for name in names {
        let seeds: Vec<&Part> = parts.iter().collect();
        let part = Part::start(name, &ABC, &scratch.of(name), &seeds).await;
        parts.push(part);
    }
    parts
}

pub(crate) async fn soon<F: IntoFuture>(what: F) -> F::Output {
    tokio::time::timeout(SAFETY_NET, what.into_future())
        .await
        .expect("it takes much longer than it may")
}

/// Asks until something holds, and returns it.
pub(crate) async fn until<T, F: Future<Output = Option<T>>>(mut look: impl FnMut() -> F) -> T {
    soon(async {
        loop {
            if let Some(found) = look().await {
                return found;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    })
    .await
}
