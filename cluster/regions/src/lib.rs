//! [Entities](treewarden_entities) that live in several regions at once (*active-active*). Each region answers from its own disks, also while it is cut off, and
//! their states are merged when they meet.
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
//!         cx.reply(reply, self.items.len()); // once it is durable in this region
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
//! # What it promises
//!
//! | what happens | what follows |
//! |---|---|
//! | regions can't reach each other | each goes on; when they meet, all get the same state, in which every change counts once |
//! | a process ends | what it had answered is on its region's disks, and is sent when the store is open again |
//! | a region loses its store, or gets it back from a backup | the others notice, and send everything again |
//! | a region is lost for good | so are its changes that no other region had yet |
//!
//! | module | subject |
//! |---|---|
//! | [`crdt`] | the convergent types (pure) |
//! | `replicated`, `entity`, `record` | what users implement; the entity around it; its state as it is written and sent |
//! | `progress` | what another region has of a store (pure) |
//! | `sender`, `receiver` | the way there, and in |
//! | `regions`, `config`, `kind`, `handle`, `report` | what users hold, set and see |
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
