//! Primary-backup replication for one store, also called hot standby.
//!
//! One node, the primary, writes the store. The other nodes replicate its log, and one of them
//! takes over when the primary is lost.
//!
//! **Maturity: experimental.** It is maintained, but not being extended.
//!
//! For a new service, prefer [`treewarden::app`][app-guide], which replicates with Raft or stores
//! its data in PostgreSQL.
//!
//! [app-guide]: https://github.com/treewarden/treewarden/blob/main/docs/concepts/app.md
//!
//! ```no_run
//! use std::{sync::Arc, time::Duration};
//! use treewarden_cluster::{Node, singleton::SingletonConfig};
//! use treewarden_runtime::{Failure, System};
//! use treewarden_standby::Replica;
//! use treewarden_supervisor::Supervisor;
//!
//! # async fn run(system: System, node: Arc<Node>) -> Result<(), Failure> {
//! // Every node runs this code. The inner tree runs only on the primary.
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
//! # Guarantees
//!
//! A cluster [singleton](treewarden_cluster::singleton) chooses the primary, and its guarantees
//! apply. A primary that learns of a later one stops at once. So does a primary with synchronous
//! replication whose standbys have left it for a later one.
//!
//! An append is acknowledged only when a standby has it, so appends wait while there is none. No
//! acknowledged write is lost, provided that this standby or the primary's disk is reachable at the
//! failover. [`Replica::with`] can limit or remove the wait.
//!
//! A node that returns with events that no other node has renames its directory, logs an error, and
//! replicates the store again.
//!
#![doc = include_str!("../docs/guide.md")]
#![forbid(unsafe_code)]

mod follow;
mod message;
mod replica;
mod take_over;

pub use replica::{Replica, Role, Status};
pub use take_over::TakeOverError;
