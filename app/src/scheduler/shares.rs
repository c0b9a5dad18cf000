//! [`Shares`]: decides whose work gets the next free slot (sans-I/O).
//!
//! A *share* is an entity or a tenant. The share with the fewest running items goes first, and equal
//! shares take turns. Within a share, the lowest ID goes first.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(crate) struct Shares {
    shares: BTreeMap<u32, Share>,
    /// The share of each waiting or running item.
    items: BTreeMap<u64, u32>,
    /// The [rank](Share::rank) of each share that has waiting items.
    ranks: BTreeSet<(usize, u64, u64)>,
    turns: u64,
}

struct Share {
    waiting: BTreeSet<u64>,
    running: usize,
    turn: u64,
}

impl Share {
    /// It ends with the next item.
    fn rank(&self) -> Option<(usize, u64, u64)> {
        Some((self.running, self.turn, *self.waiting.first()?))
    }
}

impl Shares {
    /// Adds a waiting item, unless it is known.
    pub(crate) fn add(&mut self, share: u32, id: u64) {
        if let Entry::Vacant(item) = self.items.entry(id) {
            item.insert(share);
            self.change(share, |share, _| share.waiting.insert(id));
        }
    }

    /// Returns the item that should start next.
    pub(crate) fn first(&self) -> Option<u64> {
        Some(self.ranks.first()?.2)
    }

    /// Notes that an item runs, if it was waiting.
    pub(crate) fn start(&mut self, id: u64) {
        if let Some(&share) = self.items.get(&id) {
            self.change(share, |share, turn| {
                share.running += usize::from(share.waiting.remove(&id));
                share.turn = turn;
            });
        }
    }

    /// Removes an item, and returns whether it was running.
    pub(crate) fn remove(&mut self, id: u64) -> bool {
        self.items.remove(&id).is_some_and(|share| {
            self.change(share, |share, _| {
                let was_running = !share.waiting.remove(&id);
                share.running -= usize::from(was_running);
                was_running
            })
        })
    }

    /// `change` also gets a turn that is behind all others.
    fn change<R>(&mut self, key: u32, change: impl FnOnce(&mut Share, u64) -> R) -> R {
        self.turns += 1;
        let share = self.shares.entry(key).or_insert(Share {
            waiting: BTreeSet::new(),
            running: 0,
            turn: self.turns,
        });
        if let Some(rank) = share.rank() {
            self.ranks.remove(&rank);
        }
        let result = change(share, self.turns);
        self.ranks.extend(share.rank());
        if share.running == 0 && share.waiting.is_empty() {
            self.shares.remove(&key);
        }
        result
    }
}
