//! An embedded Raft store for a Treewarden cluster. It provides [leases](treewarden_base::lease)
//! with fencing tokens, and a small key-value map with watches and compare-and-set.
//!
//! **Maturity: beta.** It is complete, but still being hardened.
//!
//! This is a building block. In a cluster with voters, [`treewarden::app`][app-guide] starts it,
//! and returns it from `App::consensus`.
//!
//! [app-guide]: https://github.com/treewarden/treewarden/blob/main/docs/concepts/app.md
//!
//! ```no_run
//! use std::{sync::Arc, time::Duration};
//! use treewarden_cluster::Node;
//! use treewarden_consensus::{Change, Consensus, ConsensusConfig};
//! use treewarden_runtime::{Failure, System};
//! use treewarden_supervisor::Supervisor;
//!
//! # async fn run(system: System, node: Arc<Node>) -> Result<(), Failure> {
//! // The same on each node: a, b and c vote, all others are clients.
//! let consensus = Consensus::new(node, ConsensusConfig::new(["a", "b", "c"], "data/consensus"))?;
//! let tree = Supervisor::one_for_one("app").child(consensus.child()).start(&system).await?;
//!
//! let token = consensus.leases().acquire("billing", "node-7", Duration::from_secs(15)).await?;
//!
//! let revision = consensus.put("config/limit", "100").await?;
//! consensus.put_if("config/limit", "200", Some(revision)).await?;
//! let mut watch = consensus.watch("config/");
//! while let Change::Put(entry) = watch.next().await {
//!     println!("{} is {:?}", entry.key, entry.value);
//! }
//! # Ok(())
//! # }
//! ```
//!
//! Start with [`Consensus`]. On Unix, the module `control` manages the voters of a running store.
//!
#![doc = include_str!("../docs/guide.md")]
#![forbid(unsafe_code)]

#[doc(hidden)]
pub mod engine;
#[doc(hidden)]
pub mod host;
mod log;
#[doc(hidden)]
pub mod raft;
mod service;
mod state;

#[doc(inline)]
pub use engine::{OpenError, Timing};
#[cfg(unix)]
pub use service::control;
pub use service::{
    Change, Consensus, ConsensusConfig, ConsensusError, Entry, NotConfigured, RecoverError,
    Recovered, Refused, Report, Unserved, VoterReport, VoterState, Watch, recover,
};
#[doc(hidden)]
pub use service::{disks, removal};
