//! A deterministic simulation of a cluster whose nodes join, drain, crash, pause and lose messages.
//!
//! It runs the real session state machine, allocator, holdings and assignment. Time, connections
//! and the Raft store are simulated, and so are entities that write continuously to fenced
//! journals.
//!
//! It checks these properties:
//!
//! - Each fencing token of a range has one owner, so the journals accept a single linear history.
//! - Without pauses, a range is never open on two nodes.
//! - After the faults, every range is open on exactly one node, and moves stop.
//!
//! The tests of `treewarden-volumes` [`run`] it with real stores on failing replicas.
//! `TREEWARDEN_SEED=7` replays one run, and `TREEWARDEN_SEEDS=1000` runs more.

mod node;
mod store;
#[cfg(test)]
mod tests;
mod world;

use self::world::{Trouble, World};

/// The entities of the simulated nodes, which are identified by number.
pub trait Entities {
    /// Lets the entities of a range write with this fencing token.
    fn work(&mut self, node: usize, range: u16, token: u64);
    /// Stops the entities of a range gracefully.
    fn close(&mut self, node: usize, range: u16);
    /// Ends the process of a node abruptly.
    fn crash(&mut self, node: usize);
}

/// Runs one simulation with all kinds of faults.
///
/// # Panics
///
/// Panics if a property is violated.
pub fn run(seed: u64, entities: &mut dyn Entities) {
    let trouble = Trouble {
        pauses: true,
        lost: 0.1,
    };
    World::new(seed, trouble, entities).run();
}
