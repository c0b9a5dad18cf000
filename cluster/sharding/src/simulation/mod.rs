//! A cluster from a seed: the decisions of this crate, with nodes that join, drain, crash and pause, and with messages that are lost.
//!
//! Real are the session's machine, the planner, the holdings and the table. Simulated are time, links, the store, and entities that write all the time to
//! journals that refuse lower tokens.
//!
//! What is checked, at each step:
//!
//! - A token of a range has one owner. So what the journals accept is one line of effects.
//! - Without pauses a range is never open on two nodes, whatever else happens.
//! - After the trouble every range is open on exactly one node, and soon nothing moves any more.
//!
//! The tests of `volumes` [`run`] it with real stores, on copies that fail as well.
//!
//! `TREEWARDEN_SEED=7` replays one run, `TREEWARDEN_SEEDS=1000` does more.

mod node;
mod store;
#[cfg(test)]
mod tests;
mod world;

use self::world::{Trouble, World};

/// What the nodes do with their ranges. Nodes have numbers.
pub trait Entities {
    /// Those of a range may write now, by this token.
    fn work(&mut self, node: usize, range: u16, token: u64);
    /// They end in order.
    fn close(&mut self, node: usize, range: u16);
    /// The process of a node is gone.
    fn crash(&mut self, node: usize);
}

/// One run with all kinds of trouble.
///
/// # Panics
///
/// A promise was broken.
pub fn run(seed: u64, entities: &mut dyn Entities) {
    let trouble = Trouble {
        pauses: true,
        lost: 0.1,
    };
    World::new(seed, trouble, entities).run();
}
