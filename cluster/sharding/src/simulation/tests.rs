//! Runs the simulation with journals that only check fencing tokens.

use std::sync::atomic::{AtomicU64, Ordering};

use treewarden_test_support::seeds::for_seeds;

use super::Entities;
use super::world::{Trouble, World};

struct NoEntities;

impl Entities for NoEntities {
    fn work(&mut self, _: usize, _: u16, _: u64) {}

    fn close(&mut self, _: usize, _: u16) {}

    fn crash(&mut self, _: usize) {}
}

#[test]
fn a_range_is_never_open_twice_while_nodes_crash_drain_and_lose_messages() {
    for_seeds(2, |seed| {
        let trouble = Trouble {
            pauses: false,
            lost: 0.1,
        };
        World::new(seed, trouble, &mut NoEntities).run();
    });
}

#[test]
fn writes_stay_linear_when_nodes_pause_past_their_session() {
    let refused = AtomicU64::new(0);
    for_seeds(4, |seed| {
        let trouble = Trouble {
            pauses: true,
            lost: 0.1,
        };
        let late_writes = World::new(seed, trouble, &mut NoEntities).run();
        refused.fetch_add(late_writes, Ordering::Relaxed);
    });
    assert!(refused.into_inner() > 0, "no seed attempted a late write");
}
