//! Liveness, startup and readiness.
//!
//! Nothing here queries a database, another node or an actor, because the failure of a shared
//! dependency would make all nodes unready at once.

mod liveness;
mod misdirected;
mod problems;
mod readiness;
mod report;

pub(crate) use liveness::Pulse;
pub(crate) use misdirected::Misdirected;
pub(crate) use problems::Problems;
pub(crate) use readiness::{Change, Readiness};
pub use report::{HealthReason, HealthReport, HealthStatus};
