//! Lets a simulation check the shortcuts of large services with little data. Not part of the public
//! API.
//!
//! If a cache lacks a value, its caller reads the value. These shortcuts instead answer "absent"
//! without a read, so a mistake in them loses data:
//!
//! | Shortcut | Saves the read of | Verified |
//! |---|---|---|
//! | The names and the held heads of a store with rows | a new journal | in every simulation |
//! | The Bloom filters of an index file | a leaf | after [`stress`] |
//! | An app's filter of idempotency keys | the older keys | after [`stress`] |
//! | An app's count of the timers on disk | an entity's timers | after [`stress`] |
//!
//! The last three reads take simulated time, which could hide a race, so only some runs make them.
//! Each run has a new thread for all its nodes, so its state is in thread-locals.

use std::cell::{Cell, OnceCell};
use std::fmt::Arguments;

use treewarden_base::env;

thread_local! {
    static ITEMS_MAX: Cell<Option<usize>> = const { Cell::new(None) };
    static FIRST_WRONG_ANSWER: OnceCell<String> = const { OnceCell::new() };
}

/// Limits the pages and caches of this thread's simulation, and makes it verify all shortcuts.
pub fn stress(items_max: usize) {
    ITEMS_MAX.set(Some(items_max));
}

/// Returns whether a shortcut must also make the read that it saves.
#[inline]
pub fn are_verified() -> bool {
    env::is_simulated() && ITEMS_MAX.get().is_some()
}

/// Returns the number of items in a page or a cache, which a simulation may have lowered.
#[inline]
pub fn sized(items: usize) -> usize {
    if env::is_simulated() {
        items.min(ITEMS_MAX.get().unwrap_or(items))
    } else {
        items
    }
}

/// Fails the simulation, because a shortcut has missed this data. A panic would not do, because a
/// supervisor could catch it.
pub fn report_missed(data: Arguments<'_>) {
    FIRST_WRONG_ANSWER.with(|first| {
        first.get_or_init(|| format!("a shortcut has reported {data} as absent, but it exists"));
    });
}

/// Describes the first wrong answer in this thread's simulation.
pub fn wrong_answer() -> Option<String> {
    FIRST_WRONG_ANSWER.with(|first| first.get().cloned())
}
