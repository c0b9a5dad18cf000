//! Active-active replication of [entities](treewarden_entities) across regions, with CRDTs.
//!
//! Each region serves requests from its own disks, even during a partition, and the states are
//! merged when the regions reconnect. Build a state from the types in [`crdt`], and implement
//! [`Replicated`] for it.
//!
//! **Maturity: experimental.** It is maintained, but not being extended.
//!
//! ```no_run
//! use serde::{Deserialize, Serialize};
//! use treewarden_cluster::NodeConfig;
//! use treewarden_persistence::Store;
//! use treewarden_regions::crdt::{Convergent, Set};
//! use treewarden_regions::{Change, Regions, RegionsConfig, Replicated, ReplicatedKind};
//! use treewarden_runtime::{Failure, Reply, System};
//! use treewarden_supervisor::Supervisor;
//!
//! #[derive(Clone, Default, Serialize, Deserialize)]
//! struct Cart {
//!     items: Set<String>,
//! }
//!
//! impl Convergent for Cart {
//!     fn merge(&mut self, other: &Self) {
//!         self.items.merge(&other.items);
//!     }
//! }
//!
//! struct Add(String, Reply<usize>);
//!
//! impl Replicated for Cart {
//!     type Key = String;
//!     type Msg = Add;
//!
//!     fn handle(&mut self, Add(item, reply): Add, cx: &mut Change<'_, Self>) -> Result<(), Failure> {
//!         self.items.insert(cx.replica(), item);
//!         cx.reply(reply, self.items.len()); // when it is durable in this region
//!         Ok(())
//!     }
//! }
//!
//! # async fn run(system: System, world: NodeConfig, store: Store) -> Result<(), Failure> {
//! let regions = Regions::join(&system, world, RegionsConfig::new("eu", ["eu", "us"])).await?;
//! let (carts, child) = regions.kind(ReplicatedKind::<Cart>::new("carts"), &store);
//! let tree = Supervisor::one_for_one("app").child(child).start(&system).await?;
//!
//! carts.ask(&"alice".to_owned(), |reply| Add("apples".into(), reply)).await?;
//! # Ok(())
//! # }
//! ```
//!
//! # Guarantees
//!
//! - Regions keep serving during a partition. When they reconnect, all converge to the same state,
//!   in which every change counts once.
//! - An acknowledged change is on the disks of its region. If the process exits, the change is sent
//!   when the store is opened again.
//! - If a region loses its store or restores it from a backup, the other regions notice and send
//!   all states again.
//! - If a region is lost permanently, so are its changes that no other region had received.
//!
#![doc = include_str!("../docs/guide.md")]
#![forbid(unsafe_code)]

mod config;
pub mod crdt;
mod entity;
mod handle;
mod kind;
mod progress;
mod receiver;
mod record;
mod regions;
mod replicated;
mod report;
mod sender;

pub use config::{JoinError, RegionsConfig};
pub use entity::{Input, ReplicatedEntity};
pub use handle::ReplicatedEntities;
pub use kind::ReplicatedKind;
pub use regions::Regions;
pub use replicated::{Change, Replicated, STATE_BYTES_MAX};
pub use report::{RegionReport, Report};
