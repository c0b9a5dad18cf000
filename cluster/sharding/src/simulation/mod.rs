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
//! `TREEWARDEN_SEED=7` replays one run, `TREEWARDEN_SEEDS=1000` does more.

mod node;
mod store;
mod world;

use self::world::{Trouble, World};

fn seeds(few: u64) -> Vec<u64> {
    let number = |name| std::env::var(name).ok()?.parse::<u64>().ok();
    match number("TREEWARDEN_SEED") {
        Some(seed) => vec![seed],
        None => (0..number("TREEWARDEN_SEEDS").unwrap_or(few)).collect(),
    }
}

#[test]
fn a_range_is_never_open_twice_while_nodes_crash_drain_and_lose_messages() {
    for seed in seeds(3) {
        let trouble = Trouble {
            pauses: false,
            lost: 0.1,
        };
        World::new(seed, trouble).run();
    }
}

#[test]
fn effects_are_one_line_also_when_nodes_stand_still_past_their_session() {
    let mut refused = 0;
    for seed in seeds(8) {
        let trouble = Trouble {
            pauses: true,
            lost: 0.1,
        };
        refused += World::new(seed, trouble).run();
    }
    assert!(refused > 0, "no late write was tried, so nothing was shown");
}
