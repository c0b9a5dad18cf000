//! Placement of supervised children on other nodes, cluster [singletons](singleton) as children, and
//! [one actor for each key](keyed).
//!
//! **Maturity: stable.** It is covered by black-box tests, and its API is settled.
//!
//! A node registers the [`Kinds`] of actors that it can run, and runs a [`host()`]. Another node
//! can then [`start()`] and [`stop`] a child there. A placement controller, [`keeper()`], keeps a
//! number of replicas of each [`Item`] running. [`cordon`] and [`drain`] take a node out of
//! service.
//!
//! Requests travel over links. A placed child is supervised on the node where it runs, and is
//! listed in the cluster's [groups](treewarden_cluster::groups).
//!
//! ```no_run
//! # use std::{sync::Arc, time::Duration};
//! # use treewarden_cluster::Node;
//! # use treewarden_placement::{self as placement, Item, KeeperConfig, Kinds};
//! # use treewarden_runtime::{Failure, System};
//! # use treewarden_supervisor::Supervisor;
//! # async fn run(system: System, node: Arc<Node>, kinds: Kinds) -> Result<(), Failure> {
//! let items = vec![Item::new("sessions", "counter", &0_u64).map_err(Failure::msg)?.replicas(3)];
//! let tree = Supervisor::one_for_one("app")
//!     .child(placement::host("placed", node.clone(), kinds))
//!     .child(placement::keeper("keeper", node, KeeperConfig::new(Duration::from_secs(3)), items))
//!     .start(&system)
//!     .await?;
//! # Ok(())
//! # }
//! ```
//!
//! # Guarantees
//!
//! An item is placed again when its node is *down*. It is not placed again while the node is
//! *unreachable*, because it may still be running. State is not moved: a new replica starts empty.
//!
//! One controller is active at a time, within the limits of a
//! [singleton](treewarden_cluster::singleton). Outside those limits two can be active, and an item
//! can have an extra replica until one of them notices. An [exclusive
//! controller](KeeperConfig::exclusive) prevents that.
//!
//! Use replicas for capacity and redundancy. Work that must never run twice needs an [exclusive
//! singleton](treewarden_cluster::singleton::SingletonConfig::exclusive) or a fencing token.
//!
#![doc = include_str!("../docs/guide.md")]
#![cfg_attr(
    test,
    allow(clippy::disallowed_methods, reason = "tests spawn as programs do")
)]
#![forbid(unsafe_code)]

mod arguments;
mod deadlines;
mod handover;
mod host;
#[cfg(test)]
mod host_tests;
mod keeper;
pub mod keyed;
mod kinds;
mod log_limit;
mod margins;
mod order;
mod pending;
mod placed;
mod plan;
#[cfg(test)]
mod plan_tests;
mod replicas;
mod shortage;
pub mod singleton;
mod starts;
mod succession;
mod terms;
mod upkeep;

pub use handover::{Handoff, Origin, Start};
pub use host::{Refusal, host};
pub use keeper::{Item, KeeperConfig, keeper};
pub use kinds::Kinds;
pub use order::{StartError, start, stop};
pub use plan::Pace;
// Internal API for simulations.
#[doc(hidden)]
pub use plan::{Assignment, Command, Planner, Site, Standing, Wanted};
pub use upkeep::{cordon, drain, uncordon};
