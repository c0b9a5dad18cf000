//! The integration tests of the Raft store, as one binary. `engine` uses simulated disks and paused
//! time. The other modules use real nodes, sockets and files.
#![allow(missing_docs)]

mod beginning;
mod calls;
mod damage;
mod engine;
mod kills;
mod lab;
mod operator;
mod readiness;
mod resources;
mod singletons;
mod watches;
