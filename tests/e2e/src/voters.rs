//! Nodes of a Raft store, as separate processes ([`run`]) or in-process ([`Part`]). Start the
//! processes with [`Cluster`](crate::nodes::Cluster).
//!
//! The first three nodes are voters, and the others are clients. Each input line is a command, and
//! its reply is an output line:
//!
//! | command | reply |
//! |---|---|
//! | `acquire NAME OWNER MILLISECONDS` | the token |
//! | `put KEY VALUE` | the revision |
//! | `get KEY` | the value, or `none` |
//! | `leader` | the leader's name |

use std::sync::Arc;
use std::time::Duration;

use treewarden::cluster::node::Key;
use treewarden::cluster::transport::Credentials;
use treewarden::cluster::{Node, NodeConfig};
use treewarden::prelude::*;
use treewarden_consensus::{Consensus, ConsensusConfig};

use crate::nodes::{NodeSettings, Said, orders, say};

/// The voters of each such cluster.
pub const VOTERS: [&str; 3] = ["n00", "n01", "n02"];

/// A node with its handle to the Raft store.
#[derive(Debug)]
pub struct Part {
    /// The node.
    pub node: Arc<Node>,
    /// The handle to the Raft store.
    pub consensus: Consensus,
    tree: Tree,
}

impl Part {
    /// Starts a node and its Raft store, with its files under the certificate directory.
    ///
    /// # Errors
    ///
    /// Fails if the node or the store cannot start.
    pub async fn start(settings: &NodeSettings) -> Result<Self, Failure> {
        let system = System::new(settings.name.as_str());
        let config = NodeConfig::new("lab", &settings.name)
            .listen(settings.listen)
            .seeds(settings.seeds.iter().copied())
            .key(Key::from_file(settings.dir.join("gossip.key"))?)
            .credentials(Credentials::from_dir(&settings.dir, &settings.name)?);
        let node = Arc::new(Node::start(&system, config).await?);
        let dir = settings.dir.join(format!("consensus-{}", settings.name));
        let config = ConsensusConfig::new(VOTERS, dir);
        let consensus = Consensus::new(node.clone(), config)?;
        let tree = Supervisor::one_for_one("app").child(consensus.child());
        let tree = tree.start(&system).await?;
        Ok(Self {
            node,
            consensus,
            tree,
        })
    }

    /// Shuts the store and the node down gracefully.
    pub async fn stop(self) {
        self.tree.shutdown().await;
        self.node.shutdown().await;
    }

    async fn obey(&self, order: &str) -> Result<String, String> {
        let words: Vec<&str> = order.split(' ').collect();
        let consensus = &self.consensus;
        match words[..] {
            ["acquire", name, owner, ttl_ms] => {
                let ttl = Duration::from_millis(ttl_ms.parse().map_err(|_| "no time")?);
                let token = consensus.leases().acquire(name, owner, ttl).await;
                token
                    .map(|token| token.to_string())
                    .map_err(|e| e.to_string())
            }
            ["put", key, value] => {
                let put = consensus.put(key, value).await;
                put.map(|revision| revision.to_string())
                    .map_err(|e| e.to_string())
            }
            ["get", key] => match consensus.get(key).await {
                Ok(Some(entry)) => Ok(String::from_utf8_lossy(&entry.value).into_owned()),
                Ok(None) => Ok("none".to_owned()),
                Err(error) => Err(error.to_string()),
            },
            ["leader"] => match consensus.report().await {
                Ok(report) => report.leader.ok_or_else(|| "there is none".to_owned()),
                Err(error) => Err(error.to_string()),
            },
            _ => Err("there is no such order".to_owned()),
        }
    }
}

/// Runs a node until its input ends.
///
/// # Errors
///
/// Fails if the node cannot start.
pub fn run(settings: &str) -> Result<(), String> {
    let settings: NodeSettings =
        serde_json::from_str(settings).map_err(|error| format!("the settings: {error}"))?;
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()
        .map_err(|error| error.to_string())?;
    runtime.block_on(async {
        let part = Part::start(&settings).await.map_err(|e| e.to_string())?;
        let part = Arc::new(part);
        say(Said::Started {
            boot: part.node.id().boot.0,
        });
        let mut orders = orders();
        while let Some(order) = orders.recv().await {
            let part = part.clone();
            tokio::spawn(async move {
                let answer = part.obey(&order).await;
                say(Said::Answer { order, answer });
            });
        }
        part.node.shutdown().await;
        Ok(())
    })
}
