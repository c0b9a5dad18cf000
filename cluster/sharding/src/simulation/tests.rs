//! The cluster with journals that only look at tokens.

use super::Entities;
use super::world::{Trouble, World};

struct Nobody;

impl Entities for Nobody {
    fn work(&mut self, _: usize, _: u16, _: u64) {}

    fn close(&mut self, _: usize, _: u16) {}

    fn crash(&mut self, _: usize) {}
}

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
        World::new(seed, trouble, &mut Nobody).run();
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
        refused += World::new(seed, trouble, &mut Nobody).run();
    }
    assert!(refused > 0, "no late write was tried, so nothing was shown");
}
