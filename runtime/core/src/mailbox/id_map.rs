//! A map from numbers to values that is cheap to compile for each message type.
//!
//! A `BTreeMap` with messages as values would be compiled again for each message type, and is
//! several times the size of a slab's code. Here, all message types share the code of the tree.

use std::collections::BTreeMap;

use slab::Slab;

pub(super) struct IdMap<V> {
    slots: BTreeMap<u64, usize>,
    values: Slab<V>,
}

impl<V> IdMap<V> {
    pub(super) fn new() -> Self {
        Self {
            slots: BTreeMap::new(),
            values: Slab::new(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.slots.is_empty()
    }

    pub(super) fn get(&self, id: u64) -> Option<&V> {
        self.values.get(*self.slots.get(&id)?)
    }

    pub(super) fn get_mut(&mut self, id: u64) -> Option<&mut V> {
        self.values.get_mut(*self.slots.get(&id)?)
    }

    pub(super) fn get_or_insert_with(&mut self, id: u64, create: impl FnOnce() -> V) -> &mut V {
        let slot = self.slots.entry(id);
        let slot = *slot.or_insert_with(|| self.values.insert(create()));
        &mut self.values[slot]
    }

    pub(super) fn remove(&mut self, id: u64) -> Option<V> {
        self.values.try_remove(self.slots.remove(&id)?)
    }

    pub(super) fn shrink_to_fit(&mut self) {
        self.values.shrink_to_fit();
    }
}
