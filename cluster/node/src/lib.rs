//! The cluster node of Treewarden: SWIM membership, remote actor references, cluster-wide names and
//! groups, and singletons.
//!
//! **Maturity: stable.** It is covered by black-box tests, and its API is settled.
//!
//! For one actor per key, use `treewarden::keyed::Keyed`. If its state must survive, use
//! [`treewarden::app`][app-guide], which starts its node itself.
//!
//! [app-guide]: https://github.com/treewarden/treewarden/blob/main/docs/concepts/app.md
//!
//! A program starts a [`Node`], which takes part in its cluster's gossip. It gives its actors names
//! or puts them into groups. To call an actor on any node, use the client that
//! `#[treewarden::actor(remote = "..")]` generates, as this program does. That client wraps an
//! [`ActorHandle`], which also serves message types that you write by hand.
//!
//! ```
//! # mod treewarden { pub use {treewarden_cluster as cluster, treewarden_macros::actor, treewarden_runtime as runtime}; }
//! use treewarden::cluster::{Node, NodeConfig, node::Key};
//! use treewarden::runtime::{Failure, System};
//!
//! struct Greeter;
//!
//! #[treewarden::actor(
//!     remote = "example/greeter",
//! #   crate = treewarden,
//! )]
//! impl Greeter {
//!     #[ask]
//!     fn greet(&self, name: String) -> String {
//!         format!("hello, {name}")
//!     }
//! }
//!
//! #[tokio::main]
//! async fn main() -> Result<(), Failure> {
//!     let key = Key::generate()?;
//!     let config = |name| NodeConfig::new("demo", name).key(key.clone()).plaintext_links_on_loopback();
//!     let a = Node::start(&System::new("a"), config("a")).await?;
//!     let b = Node::start(&System::new("b"), config("b").seeds([a.local_addr()])).await?;
//!
//!     a.groups().register("greeter", &a.system().spawn(Greeter))?;
//!     let greeter = GreeterClient::from(b.groups().named("greeter"));
//!     assert_eq!(greeter.greet("b".into()).await?, "hello, b");
//!     Ok(())
//! }
//! ```
//!
//! The first node has no seeds only because this program never restarts it. In a deployment, give all
//! nodes the same [seeds](NodeConfig::seeds).
//!
//! # Tasks
//!
//! | To | Use |
//! |---|---|
//! | Start a node | `Node::from_env`, or [`Node::start`] |
//! | Call an actor by name | [`register`](groups::ClusterGroups::register), [`named`](groups::ClusterGroups::named) |
//! | Balance load over nodes | [`join`](groups::ClusterGroups::join), [`router`](groups::ClusterGroups::router) |
//! | Run one actor for each key | `treewarden::keyed::Keyed` |
//! | Publish to subscribers on all nodes | [`Node::topic`] |
//! | List who is in a topic | [`Node::presence`] |
//! | List or watch names and groups | [`snapshot`](groups::ClusterGroups::snapshot), [`watch`](groups::ClusterGroups::watch) |
//! | Run an actor on one node at a time | `treewarden::singleton::Singleton` |
//! | Notice failed actors and nodes | [`ActorHandle::monitor`], [`Node::events`] |
//!
//! # Modules
//!
//! | Module | Contents |
//! |---|---|
//! | [`node`] | [`Node`] and its configuration |
//! | [`groups`] | Cluster-wide names, groups and routers |
//! | [`singleton`] | Work that runs on one member at a time, with failover |
//! | [`topic`] | Publish and subscribe across nodes |
//! | [`presence`] | The actors that are present in a topic |
//! | [`agent`], [`datagram`], [`membership`], [`partition`] | Membership, from `treewarden-membership` |
//! | [`remote`], [`transport`] | Remote references and their transports, from `treewarden-remote` |
//!
//! # Features
//!
//! | Feature | Adds |
//! |---|---|
//! | `fuzzing` | Internal API for the fuzz targets, which can change in any version |
#![cfg_attr(
    test,
    allow(clippy::disallowed_methods, reason = "tests spawn as programs do")
)]
#![forbid(unsafe_code)]
#![cfg_attr(docsrs, feature(doc_cfg))]

pub mod groups;
#[doc(hidden)]
pub mod internal;
pub mod node;
pub mod presence;
mod server;
pub mod singleton;
pub mod topic;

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
