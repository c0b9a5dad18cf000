//! Whether this process works, has started, and wants new work. What Kubernetes, load balancers and people ask.
//!
//! | file | subject |
//! |---|---|
//! | `liveness` | does the runtime turn? |
//! | `readiness` | is anything wrong that is this node's own fault? Decided from what is told, with time handed in |
//! | `problems` | what the health checks of components report |
//! | `report` | what is answered |
//!
//! Nothing here asks a database, another node or an actor: what all replicas share would take all of them out of service together.

mod liveness;
mod misdirected;
mod problems;
mod readiness;
mod report;

pub(crate) use liveness::Pulse;
pub(crate) use misdirected::Misdirected;
pub(crate) use problems::Problems;
pub(crate) use readiness::{Change, Readiness};
pub use report::{HealthReport, HealthStatus, Why};
