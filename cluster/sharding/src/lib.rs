//! Cluster sharding: distributes [entities](treewarden_entities) over the nodes of a cluster.
//!
//! Any node can send to an entity by its key. Other nodes take over when a node is lost, drained or
//! overloaded. Start with [`Sharding`], and add [`Stores`] for persistent entities.
//!
//! **Maturity: beta.** It is complete, but still being hardened.
//!
//! This is a building block, which [`treewarden::app`][app-guide] sets up for its durable entities.
//! Use it directly for another lease provider. `Keyed` runs actors without stored state.
//!
//! [app-guide]: https://github.com/treewarden/treewarden/blob/main/docs/concepts/app.md
//!
//! ```no_run
//! use std::sync::Arc;
//!
//! use serde::{Deserialize, Serialize};
//! use treewarden_cluster::{Node, remote::RemoteMessage};
//! use treewarden_consensus::{Consensus, ConsensusConfig};
//! use treewarden_entities::{Entity, EntityContext, Kind};
//! use treewarden_runtime::{Failure, Reply, System};
//! use treewarden_sharding::{Sharding, ShardingConfig};
//! use treewarden_supervisor::Supervisor;
//!
//! #[derive(Default)]
//! struct Cart {
//!     items: Vec<String>,
//! }
//!
//! #[derive(Serialize, Deserialize)]
//! enum CartMsg {
//!     Add(String),
//!     Count(Reply<usize>),
//! }
//!
//! impl RemoteMessage for CartMsg {
//!     const NAME: &'static str = "shop/cart";
//!     const VERSION: u32 = 1;
//! }
//!
//! impl Entity for Cart {
//!     type Key = String;
//!     type Msg = CartMsg;
//!     type Error = Failure;
//!
//!     async fn handle(&mut self, msg: CartMsg, _cx: &mut EntityContext<Self>) -> Result<(), Failure> {
//!         match msg {
//!             CartMsg::Add(item) => self.items.push(item),
//!             CartMsg::Count(reply) => reply.send(self.items.len()),
//!         }
//!         Ok(())
//!     }
//! }
//!
//! # async fn run(system: System, node: Arc<Node>) -> Result<(), Failure> {
//! // Every node runs the same code.
//! let consensus = Consensus::new(node.clone(), ConsensusConfig::new(["a", "b", "c"], "data/consensus"))?;
//! let sharding = Sharding::new(node, ShardingConfig::new("shop", &consensus))?;
//! let carts = sharding.kind(Kind::new("carts", |_key: &String| Cart::default()))?;
//! let app = Supervisor::one_for_one("app").child(consensus.child()).child(sharding.child());
//! let tree = app.start(&system).await?;
//!
//! let alice = "alice".to_owned();
//! carts.tell(&alice, CartMsg::Add("apples".into())).await?; // reaches the owner from any node
//! let count = carts.ask(&alice, CartMsg::Count).await?;
//! # Ok(())
//! # }
//! ```
//!
//! # Guarantees
//!
//! Keys hash to 256 *ranges*. Each range has one owner at a time, and each owner has a higher
//! [fencing token](treewarden_entities::EntityContext::token) than the previous one. If a resource
//! rejects stale tokens, as the journals in [`Stores`] do, an entity's writes form a single linear
//! history despite any failure of nodes or the network.
//!
//! A node owns ranges only while it holds a lease, its *session*. An entity is active on two nodes
//! only if a process is paused past the end of its session, or if clock rates differ by more than
//! 2%. Within that clock limit, reads are linearizable: a node checks its session before an entity
//! receives a message, and again when the reply is released.
//!
//! A planned move, which happens when a node joins, is drained or is overloaded, loses no message
//! and keeps the order of each sender. The order can break if the move is redirected to another
//! node, or if the previous owner stops responding. If a node or a connection is lost, the messages
//! in flight to it are lost too.
//!
//! Nodes can differ in their entity types and [message
//! versions](treewarden_cluster::remote::RemoteMessage::COMPATIBLE_SINCE) during a rolling update.
//! An ask that the owner's version lacks fails with
//! [`AskError::Incompatible`](treewarden_runtime::AskError::Incompatible).
//!
//! The feature `simulation` exports the cluster simulation for the tests of other crates. It is not
//! part of the stable API.
//!
#![doc = include_str!("../docs/guide.md")]
#![forbid(unsafe_code)]

mod actions;
mod admin;
mod allocator;
mod authority;
mod backups;
mod catalog;
mod config;
mod control;
mod coordinator;
mod cycles;
mod fencing;
mod formats;
mod handle;
mod health;
mod holdings;
mod kind;
mod metrics;
mod peers;
mod reminders;
mod report;
mod route;
mod service;
mod session;
mod shared;
#[cfg(any(test, feature = "simulation"))]
#[doc(hidden)]
pub mod simulation;
mod state;
mod stores;
mod table;

#[doc(hidden)]
pub use admin::internal;
pub use admin::{Admin, AdminError, EventPage, KeyPage, StoredEvent};
#[doc(hidden)]
pub use authority::{Authority, AuthorityError, AuthorityFuture, Versioned};
pub use config::{NameError, ShardingConfig};
pub use handle::Sharding;
pub use kind::RemoteKey;
pub use reminders::ShardedReminders;
pub use report::{EntityLocation, KindReport, NodeReport, Report};
pub use stores::{Leaving, Stores};
pub use table::{RANGES, Why, range_count, range_of};
