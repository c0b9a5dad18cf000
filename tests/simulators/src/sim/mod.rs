//! A seeded discrete-event simulation of the membership layer.
//!
//! Many [`Machine`](treewarden_cluster::membership::Machine)s run in one thread on one virtual
//! clock. The network delays, drops, duplicates and reorders packets, and can be cut in either
//! direction. Processes crash, restart, pause, lose their I/O or become slow. The simulation is
//! deterministic: the same seed gives the same bytes. The [`invariants`] are checked after every
//! step of a machine.
//!
//! It does not model bandwidth, clock drift, or corrupted packets (the wire tests cover those).

pub mod fault;
pub mod formed;
pub mod invariants;
pub mod network;
pub mod process;
pub mod scenario;
mod streams;
pub mod trace;
pub mod truth;
pub mod world;

pub use fault::Fault;
pub use network::{Latency, Network};
pub use scenario::{Outcome, Scenario};
pub use world::{Broken, World, WorldConfig, keep_majority};
