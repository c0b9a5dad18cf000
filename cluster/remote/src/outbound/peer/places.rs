//! A slab with generational keys, which are never reused. A lookup is an index and a comparison.

use slab::Slab;

/// The key of a value in [`Places`]. It matches nothing after that value is removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Place {
    index: usize,
    serial: u64,
}

pub(super) struct Places<T> {
    values: Slab<(u64, T)>,
    inserted: u64,
}

impl<T> Places<T> {
    pub(super) fn new() -> Self {
        Self {
            values: Slab::new(),
            inserted: 0,
        }
    }

    pub(super) fn insert(&mut self, value: T) -> Place {
        self.inserted += 1;
        let serial = self.inserted;
        let index = self.values.insert((serial, value));
        Place { index, serial }
    }

    pub(super) fn get(&self, place: Place) -> Option<&T> {
        let (serial, value) = self.values.get(place.index)?;
        (*serial == place.serial).then_some(value)
    }

    #[inline]
    pub(super) fn get_mut(&mut self, place: Place) -> Option<&mut T> {
        let (serial, value) = self.values.get_mut(place.index)?;
        (*serial == place.serial).then_some(value)
    }

    pub(super) fn remove(&mut self, place: Place) -> Option<T> {
        self.get(place)?;
        Some(self.values.remove(place.index).1)
    }

    pub(super) fn values_mut(&mut self) -> impl Iterator<Item = &mut T> {
        self.values.iter_mut().map(|(_, (_, value))| value)
    }

    pub(super) fn retain(&mut self, mut stays: impl FnMut(&T) -> bool) {
        self.values.retain(|_, (_, value)| stays(value));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stale_key_does_not_match_a_reused_slot() {
        let mut places = Places::new();
        let old = places.insert("old");
        assert_eq!(places.remove(old), Some("old"));
        let new = places.insert("new");
        assert_eq!(new.index, old.index);
        assert_eq!(places.get(old), None);
        assert_eq!(places.get_mut(old), None);
        assert_eq!(places.remove(old), None);
        assert_eq!(places.get(new), Some(&"new"));
    }
}
