//! A cluster for Treewarden: nodes that find each other, reach each other's actors, and agree on names.
//!
//! **Maturity: stable.** It is covered by black-box tests, and its API is settled.
//!
//! A [`Node`] is what an application starts: it takes part in the gossip of its cluster, exposes actors to the other
//! nodes, and holds references to theirs.
//!
//! | where | what |
//! |---|---|
//! | [`node`] | the parts joined |
//! | [`groups`] | names and groups of the cluster |
//! | [`singleton`] | work that one member does, and another takes over |
//! | [`agent`], [`datagram`], [`membership`], [`partition`] | who is there: the crate `treewarden-membership` |
//! | [`remote`], [`transport`] | references to actors on other nodes, and what links run over: the crate `treewarden-remote` |
//!
//! # Features
//!
//! | feature | adds |
//! |---|---|
//! | `file` | settings of a node from a TOML file |
//! | `fuzzing` | what fuzz targets see of the inside. It may change with any version |
#![forbid(unsafe_code)]

pub mod groups;
pub mod node;
pub mod singleton;

#[cfg(feature = "fuzzing")]
#[doc(hidden)]
pub use groups::fuzz as fuzzing;
pub use node::{Node, NodeConfig, NodeError};
#[doc(inline)]
pub use treewarden_membership::{agent, datagram, partition, swim as membership};
#[doc(inline)]
pub use treewarden_remote::{self as remote, transport};
