//! Test nodes that are voters or clients of a store, on loopback.

use std::path::Path;
use std::sync::Arc;

use treewarden_cluster::{Node, NodeConfig};
use treewarden_consensus::{Consensus, ConsensusConfig, Timing};
use treewarden_runtime::{HealthProblem, System};
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_test_node as test_node;
use treewarden_test_support::{TempDir, until};

pub(crate) const ABC: [&str; 3] = ["a", "b", "c"];

#[derive(Clone, Copy)]
pub(crate) struct Options {
    pub(crate) timing: Timing,
    pub(crate) node: fn(NodeConfig) -> NodeConfig,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            timing: Timing::default(),
            node: |config| config,
        }
    }
}

pub(crate) struct Part {
    pub(crate) node: Arc<Node>,
    pub(crate) consensus: Consensus,
    pub(crate) tree: Tree,
}

impl Part {
    /// Starts a node with the default timing. With shorter timeouts, a busy machine would look like
    /// a lost majority.
    pub(crate) async fn start(name: &str, list: &[&str], dir: &Path, seeds: &[&Part]) -> Self {
        Self::with(Options::default(), name, list, dir, seeds).await
    }

    pub(crate) async fn with(
        options: Options,
        name: &str,
        list: &[&str],
        dir: &Path,
        seeds: &[&Part],
    ) -> Self {
        let system = System::new(name);
        let started = Self::try_start(&system, options, name, list, dir, seeds).await;
        started.unwrap()
    }

    /// Returns the error of the tree, with its causes, if the voter does not start.
    pub(crate) async fn try_start(
        system: &System,
        options: Options,
        name: &str,
        list: &[&str],
        dir: &Path,
        seeds: &[&Part],
    ) -> Result<Self, String> {
        let config = test_node::config(name).seeds(seeds.iter().map(|seed| seed.node.local_addr()));
        let node = Arc::new(Node::start(system, (options.node)(config)).await.unwrap());
        let config = ConsensusConfig::new(list.to_vec(), dir).timing(options.timing);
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
        until("a healthy voter", || self.problem().is_none()).await;
    }

    /// Waits for a problem that contains `text`, and fails if the node is ready in the meantime.
    pub(crate) async fn stays_unready_until(&self, text: &str) {
        until(text, || {
            let problem = self.problem().expect("the node is healthy");
            assert!(problem.blocks_readiness, "{problem}");
            problem.to_string().contains(text)
        })
        .await;
    }

    /// Stops the node without removing its voter, so the other voters report it as missing.
    pub(crate) async fn stop(self) {
        self.tree.shutdown().await;
        self.node.shutdown().await;
    }
}

/// Starts nodes with these names, of which a, b and c are voters.
pub(crate) async fn start(scratch: &TempDir, names: &[&str]) -> Vec<Part> {
    let mut parts: Vec<Part> = Vec::new();
    for name in names {
        let seeds: Vec<&Part> = parts.iter().collect();
        let part = Part::start(name, &ABC, &scratch.path().join(name), &seeds).await;
        parts.push(part);
    }
    parts
}
