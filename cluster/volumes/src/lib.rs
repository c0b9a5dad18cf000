//! Raft-replicated storage for the stores of a Treewarden cluster, without a database.
//!
//! **Maturity: beta.** It is complete, but still being hardened.
//!
//! This is a building block, which [`treewarden::app`][app-guide] sets up in a cluster without a
//! database.
//!
//! [app-guide]: https://github.com/treewarden/treewarden/blob/main/docs/concepts/app.md
//!
//! By default, a write is acknowledged once two of three replicas have it on disk.
//!
//! ```no_run
//! use std::sync::Arc;
//! use treewarden_cluster::Node;
//! use treewarden_consensus::{Consensus, ConsensusConfig};
//! use treewarden_persistence::Store;
//! use treewarden_runtime::{Failure, System};
//! use treewarden_supervisor::Supervisor;
//! use treewarden_volumes::{Volumes, VolumesConfig};
//!
//! # async fn run(system: System, node: Arc<Node>) -> Result<(), Failure> {
//! // The same on each node.
//! let consensus = Consensus::new(node.clone(), ConsensusConfig::new(["a", "b", "c"], "data/consensus"))?;
//! let volumes = Volumes::new(node, VolumesConfig::new("shop", &consensus, "data/volumes"));
//! let app = Supervisor::one_for_one("app").child(consensus.child()).child(volumes.child());
//! let tree = app.start(&system).await?;
//!
//! // On one of them: a store like any other.
//! let orders = Store::open(volumes.storage("orders")).await?;
//! # Ok(())
//! # }
//! ```
//!
//! # Guarantees
//!
//! | Failure | Result |
//! |---|---|
//! | A minority of the replicas is lost or unreachable | Synced writes survive, and writing continues. |
//! | Half of the replicas or more are unreachable | Reads and writes wait for up to a minute. |
//! | All nodes lose power at once | Synced writes are available once a majority is back. |
//! | A node is lost permanently | Its replicas are rebuilt on other nodes, a few at a time. |
//! | A file of a replica is corrupt or missing | It is repaired from the other replicas. |
//! | The Raft log of a node is corrupt or missing | The node does not vote until its replicas are rebuilt. |
//! | The disk of a node is full, hangs or fails | Other replicas lead, and the node returns when its disk does. |
//! | Two writers open one folder | The later one writes, and the earlier one is fenced. |
//!
#![doc = include_str!("../docs/guide.md")]
#![forbid(unsafe_code)]

mod client;
mod commit;
mod config;
mod files;
mod group;
mod handle;
mod health;
mod leadership;
mod maintenance;
mod message;
mod metrics;
mod peers;
mod planner;
mod purge;
mod removal;
mod report;
mod service;
mod set_aside;
mod shared;
mod storage;
mod table;

pub use config::VolumesConfig;
pub use handle::Volumes;
pub use report::{Report, VolumeReport};
pub use storage::VolumeStorage;
