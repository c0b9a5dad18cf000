//! The reminders in memory, indexed by id and by key and name.

use std::hash::{BuildHasher, RandomState};

use hashbrown::HashTable;
use slab::Slab;
use treewarden_base::random::mix;

use super::record::Record;

#[derive(Debug)]
pub(super) struct Entry {
    pub(super) record: Record,
    /// The time of the next attempt, in nanoseconds on the monotonic clock.
    pub(super) at: u64,
}

/// The indexes hold only slot numbers, so that no key or name is stored twice.
#[derive(Debug, Default)]
pub(super) struct Table {
    slots: Slab<Entry>,
    by_id: HashTable<u32>,
    by_name: HashTable<u32>,
    hasher: RandomState,
}

impl Table {
    pub(super) fn len(&self) -> usize {
        self.slots.len()
    }

    /// Returns the id of the reminder with this key and name.
    pub(super) fn find(&self, key: &str, name: &str) -> Option<u64> {
        let record = |slot: &u32| &self.slots[*slot as usize].record;
        let is_match = |slot: &u32| (record(slot).key(), record(slot).name()) == (key, name);
        let hash = self.hasher.hash_one((key, name));
        Some(record(self.by_name.find(hash, is_match)?).id)
    }

    pub(super) fn get(&self, id: u64) -> Option<&Entry> {
        Some(&self.slots[self.slot_of(id)? as usize])
    }

    pub(super) fn get_mut(&mut self, id: u64) -> Option<&mut Entry> {
        let slot = self.slot_of(id)?;
        Some(&mut self.slots[slot as usize])
    }

    /// Adds a reminder. No other may have its id, or its key and name.
    pub(super) fn insert(&mut self, entry: Entry) {
        let slot = self.slots.insert(entry);
        let slot = u32::try_from(slot).expect("four billion reminders do not fit in memory");
        let record = |slot: &u32| &self.slots[*slot as usize].record;
        let of_id = |slot: &u32| mix(record(slot).id);
        let of_name = |slot: &u32| {
            let record = record(slot);
            self.hasher.hash_one((record.key(), record.name()))
        };
        self.by_id.insert_unique(of_id(&slot), slot, of_id);
        self.by_name.insert_unique(of_name(&slot), slot, of_name);
    }

    pub(super) fn remove(&mut self, id: u64) -> Option<Entry> {
        let slot = self.slot_of(id)?;
        let entry = self.slots.remove(slot as usize);
        let of_name = self
            .hasher
            .hash_one((entry.record.key(), entry.record.name()));
        for (index, hash) in [(&mut self.by_id, mix(id)), (&mut self.by_name, of_name)] {
            if let Ok(found) = index.find_entry(hash, |other| *other == slot) {
                found.remove();
            }
        }
        if self.slots.is_empty() {
            // Releases the memory of a burst.
            *self = Self::default();
        }
        Some(entry)
    }

    pub(super) fn records(&self) -> impl Iterator<Item = &Record> {
        self.slots.iter().map(|(_, entry)| &entry.record)
    }

    /// Returns a number above all used slots. A reminder keeps its slot until it is removed.
    pub(super) fn slots(&self) -> usize {
        self.slots.capacity()
    }

    pub(super) fn in_slot(&self, slot: usize) -> Option<&Record> {
        self.slots.get(slot).map(|entry| &entry.record)
    }

    /// Returns the size of all allocations, with 16 bytes of allocator overhead for each.
    #[cfg(test)]
    pub(super) fn heap_bytes(&self) -> usize {
        let bodies: usize = self.records().map(|record| record.heap_bytes() + 16).sum();
        let indexes = self.by_id.allocation_size() + self.by_name.allocation_size();
        self.slots.capacity() * size_of::<Entry>() + indexes + bodies
    }

    fn slot_of(&self, id: u64) -> Option<u32> {
        let is_match = |slot: &u32| self.slots[*slot as usize].record.id == id;
        self.by_id.find(mix(id), is_match).copied()
    }
}
