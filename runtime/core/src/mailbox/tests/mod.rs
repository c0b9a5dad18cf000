//! Tests of the mailbox with `std` primitives. The loom and shuttle models are in the parent
//! directory.

mod answer;
mod choosing;
mod random_operations;
mod semantics;
mod served;
mod sizes;
mod stress;

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use super::*;

fn queue_of<T: 'static>(mailbox: &Mailbox) -> Queue<T> {
    mailbox
        .queue_config::<T, T>(|value| value, Accessors::plain())
        .map(Queue::new)
        .expect("weighs these messages")
}

/// A number that maintains a count of its live instances.
#[derive(Debug)]
struct Counted {
    value: u64,
    alive: Arc<AtomicI64>,
}

impl Counted {
    fn new(value: u64, alive: &Arc<AtomicI64>) -> Self {
        alive.fetch_add(1, Ordering::Relaxed);
        Self {
            value,
            alive: alive.clone(),
        }
    }
}

impl Drop for Counted {
    fn drop(&mut self) {
        self.alive.fetch_sub(1, Ordering::Relaxed);
    }
}

/// A seeded random number generator that returns `u64`, like the values of the test messages.
struct Random(treewarden_base::random::Random);

impl Random {
    fn new(seed: u64) -> Self {
        Self(treewarden_base::random::Random::new(seed))
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.0.up_to(bound - 1)
    }
}

/// `TREEWARDEN_SEED`, or the default.
fn seed(default: u64) -> u64 {
    std::env::var("TREEWARDEN_SEED")
        .ok()
        .and_then(|text| text.parse().ok())
        .unwrap_or(default)
}

/// Reduces an iteration count under Miri.
fn scaled(count: u64) -> u64 {
    if cfg!(miri) {
        (count / 1000).max(10)
    } else {
        count
    }
}
