//! [Entities](treewarden_entities) spread over the nodes of a cluster: found by key from any node, and taken over by others when theirs is lost, drained or busy.
//!
//! **Maturity: beta.** It is complete, but still being hardened.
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
//! // The same on each node.
//! let consensus = Consensus::new(node.clone(), ConsensusConfig::new(["a", "b", "c"], "data/consensus"))?;
//! let sharding = Sharding::new(node, ShardingConfig::new("shop", &consensus))?;
//! let carts = sharding.kind(Kind::new("carts", |_key: &String| Cart::default()))?;
//! let app = Supervisor::one_for_one("app").child(consensus.child()).child(sharding.child());
//! let tree = app.start(&system).await?;
//!
//! let alice = "alice".to_owned();
//! carts.tell(&alice, CartMsg::Add("apples".into())).await?; // wherever she is
//! let count = carts.ask(&alice, CartMsg::Count).await?;
//! # Ok(())
//! # }
//! ```
//!
//! # What it is worth
//!
//! Each key has one owner at a time, with a token that only rises; it is the entity's [`token`](treewarden_entities::EntityContext::token). What an entity
//! writes to a resource that refuses lower ones, such as its journal in [`Stores`], is one line, whatever happens to nodes and networks. Two are awake for
//! one key only if a process is stopped past the end of its session, or clocks run at rates that differ by more than some percent.
//!
//! Reads are linearizable as long as clock rates differ by at most 2%: a node checks its session
//! before an entity receives a message, and again when the reply is released.
//!
//! A planned move (a node joins, drains, or has too much to do) loses no message, and keeps the order of each sender unless an old owner takes seconds to answer. When a node is lost, so is what was on
//! its way to it.
//!
//! | module | subject |
//! |---|---|
//! | `table` | who has which range of shards; pure |
//! | `planner` | who should have it; pure |
//! | `holdings`, `route` | what a node has, and where its messages go; pure |
//! | `simulation` | these four, with nodes that crash, pause and lose messages |
//! | `session`, `board` | by which right a node owns something; the table in the replicated store |
//! | `planning`, `service` | the node that plans, and every node's share |
//! | `kind` | the entities of one kind: doors for other nodes, the way there, hand-overs |
//! | `stores`, `reminders` | durable state and reminders that move with their entities |
//! | `catalog`, `health` | which ranges have had a store, and the report of missing stores |
//! | `fencing` | fencing tokens for ranges; sans-I/O |
//! | `handle`, `config`, `report`, `figures`, `offers` | what users hold, set, see and do |
//! | `shared`, `space`, `control` | what these have in common, and what nodes say to each other |

#![forbid(unsafe_code)]

mod board;
mod catalog;
mod config;
mod control;
mod fencing;
mod figures;
mod handle;
mod health;
mod holdings;
mod kind;
mod offers;
mod planner;
mod planning;
mod reminders;
mod report;
mod route;
mod service;
mod session;
mod shared;
#[cfg(any(test, feature = "simulation"))]
#[doc(hidden)]
pub mod simulation;
mod space;
mod stores;
mod table;

pub use config::{NameError, ShardingConfig};
pub use handle::Sharding;
pub use kind::RemoteKey;
pub use reminders::ShardedReminders;
pub use report::{KindReport, NodeReport, Report, Whereabouts};
pub use stores::Stores;
pub use table::Why;
