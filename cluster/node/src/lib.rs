//! The cluster node of Treewarden: SWIM membership, remote actor references, cluster-wide names and
//! groups, and singletons.
//!
//! **Maturity: stable.** It is covered by black-box tests, and its API is settled.
//!
//! This is a building block. For one stateful actor per key, use [`treewarden::app`][app-guide],
//! which starts its node itself.
//!
//! [app-guide]: https://github.com/treewarden/treewarden/blob/main/docs/concepts/app.md
//!
//! An application starts a [`Node`]. The node takes part in its cluster's gossip, exposes local
//! actors to other nodes, and creates references to their actors.
//!
//! | Module | Contents |
//! |---|---|
//! | [`node`] | [`Node`] and its configuration |
//! | [`groups`] | Cluster-wide names, groups and routers |
//! | [`singleton`] | Work that runs on one member at a time, with failover |
//! | [`agent`], [`datagram`], [`membership`], [`partition`] | Membership, from `treewarden-membership` |
//! | [`remote`], [`transport`] | Remote references and their transports, from `treewarden-remote` |
//!
//! # Features
//!
//! | Feature | Adds |
//! |---|---|
//! | `file` | Node configuration from a TOML file |
//! | `fuzzing` | Internal API for the fuzz targets, which can change in any version |
#![forbid(unsafe_code)]
#![cfg_attr(docsrs, feature(doc_cfg))]

pub mod groups;
#[doc(hidden)]
pub mod internal;
pub mod node;
mod server;
pub mod singleton;

pub use groups::calls::ActorHandle;
#[cfg(feature = "fuzzing")]
#[doc(hidden)]
pub use groups::fuzz as fuzzing;
pub use node::{Node, NodeConfig, NodeError};
#[doc(inline)]
pub use treewarden_membership::{agent, datagram, partition, swim as membership};
#[doc(inline)]
pub use treewarden_remote::{self as remote, transport};

/// The number of members that a node contacts regularly, whatever the size of its cluster. Their
/// names follow its own in a ring. Not part of the public API.
#[doc(hidden)]
pub const NEIGHBORS: usize = 6;

/// The dependencies of generated code. Not part of the public API.
#[doc(hidden)]
pub mod __private {
    pub use serde;
}
