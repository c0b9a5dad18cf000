//! A store on several nodes of a cluster: one of them writes it, the others follow within moments, and one of those takes over when it is lost.
//!
//! **Maturity: experimental.** It is maintained, but not being extended.
//!
//! ```no_run
//! use std::{sync::Arc, time::Duration};
//! use treewarden_cluster::{Node, singleton::SingletonConfig};
//! use treewarden_runtime::{Failure, System};
//! use treewarden_standby::Replica;
//! use treewarden_supervisor::Supervisor;
//!
//! # async fn run(system: System, node: Arc<Node>) -> Result<(), Failure> {
//! // The same on each node. What belongs to the store runs where the store is written.
//! let orders = Replica::new(node, "orders", "data/orders");
//! let service = orders.child(SingletonConfig::new(Duration::from_secs(3)), |store, _term| {
//!     let journal = store.journal("orders");
//!     Supervisor::one_for_one("orders") // with Child::persistent("cart-7", store, ...) and so on
//! });
//! let tree = Supervisor::one_for_one("app").child(service).start(&system).await?;
//! # Ok(())
//! # }
//! ```
//!
//! # What it is worth
//!
//! Who writes is decided by a [singleton](treewarden_cluster::singleton), with its promises. A writer that hears of a later one ends at once, and
//! so does one whose answers wait for a copy, because no copy follows it any more.
//!
//! By default a copy is some milliseconds behind, and what it lacks is lost with the writer's machine. With
//! [`StoreOptions::standby`](treewarden_persistence::StoreOptions::standby) an append is answered when a copy has it, and nothing that was answered is lost as long as that copy, or
//! the writer's disk, can be reached when another node takes over.
//!
//! A node that comes back with events that nobody else has puts its files aside, says so, and begins a new copy.
//!
//! | file | subject |
//! |---|---|
//! | `replica` | a node's part, and who writes |
//! | `follow` | follows whoever writes |
//! | `take_over` | begins to write |
//! | `message` | what replicas say to each other |

#![forbid(unsafe_code)]

mod follow;
mod message;
mod replica;
mod take_over;

pub use replica::{Replica, Role, Status};
pub use take_over::TakeOverError;
