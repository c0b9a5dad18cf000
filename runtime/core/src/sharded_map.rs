//! A map that many threads use at once: shards with a lock each, so that those who look for different keys seldom meet.
//!
//! Nothing foreign runs under a lock: what is taken out is handed to the caller, who drops it.

use std::{
    borrow::Borrow,
    hash::Hash,
    sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard},
};

use treewarden_base::env::HashMap;

use crate::id::ActorId;

/// A power of two.
const SHARDS: usize = 16;

/// See the [module](self).
pub(crate) struct ShardedMap<K, V> {
    shards: [Shard<K, V>; SHARDS],
}

/// On cache lines of its own.
#[repr(align(64))]
struct Shard<K, V>(RwLock<HashMap<K, V>>);

/// Chooses a shard. This is no hash: that is computed once, by the map of the shard.
pub(crate) trait ShardKey {
    /// A number that differs for most keys in its lower bits.
    fn shard(&self) -> usize;
}

impl ShardKey for str {
    /// Names often begin alike, and end with a number.
    fn shard(&self) -> usize {
        let last = self.bytes().rev().take(3);
        last.fold(self.len(), |shard, byte| 7 * shard + usize::from(byte))
    }
}

impl ShardKey for Arc<str> {
    fn shard(&self) -> usize {
        (**self).shard()
    }
}

impl ShardKey for ActorId {
    fn shard(&self) -> usize {
        self.0 as usize
    }
}

impl<K, V> Default for ShardedMap<K, V> {
    fn default() -> Self {
        Self {
            shards: std::array::from_fn(|_| Shard(RwLock::default())),
        }
    }
}

impl<K, V> ShardedMap<K, V> {
    /// The shard that has `key`, if any does.
    pub(crate) fn read(
        &self,
        key: &(impl ShardKey + ?Sized),
    ) -> RwLockReadGuard<'_, HashMap<K, V>> {
        let shard = &self.shards[key.shard() % SHARDS].0;
        shard.read().unwrap_or_else(PoisonError::into_inner)
    }

    /// The same, to be changed.
    pub(crate) fn write(
        &self,
        key: &(impl ShardKey + ?Sized),
    ) -> RwLockWriteGuard<'_, HashMap<K, V>> {
        let shard = &self.shards[key.shard() % SHARDS].0;
        shard.write().unwrap_or_else(PoisonError::into_inner)
    }

    /// All shards, one after the other.
    pub(crate) fn read_all(&self) -> impl Iterator<Item = RwLockReadGuard<'_, HashMap<K, V>>> {
        let shards = self.shards.iter();
        shards.map(|shard| shard.0.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// The same, to be changed.
    pub(crate) fn write_all(&self) -> impl Iterator<Item = RwLockWriteGuard<'_, HashMap<K, V>>> {
        let shards = self.shards.iter();
        shards.map(|shard| shard.0.write().unwrap_or_else(PoisonError::into_inner))
    }

    pub(crate) fn len(&self) -> usize {
        self.read_all().map(|shard| shard.len()).sum()
    }
}

impl<K: Eq + Hash, V> ShardedMap<K, V> {
    /// Takes the value out if `is_meant` says so.
    pub(crate) fn remove_if<Q>(&self, key: &Q, is_meant: impl FnOnce(&V) -> bool) -> Option<V>
    where
        K: Borrow<Q>,
        Q: Eq + Hash + ShardKey + ?Sized,
    {
        let mut shard = self.write(key);
        match shard.get(key).is_some_and(is_meant) {
            true => shard.remove(key),
            false => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_that_are_counted_up_are_spread_over_all_shards() {
        let map = ShardedMap::<Arc<str>, usize>::default();
        for number in 0..1600 {
            let name: Arc<str> = format!("/app/worker-{number}").into();
            map.write(&name).insert(name, number);
        }
        assert_eq!(map.len(), 1600);
        for shard in map.read_all() {
            assert!(shard.len() > 50 && shard.len() < 200, "{}", shard.len());
        }
        assert_eq!(map.remove_if("/app/worker-7", |&number| number == 8), None);
        assert_eq!(map.remove_if("/app/worker-7", |_| true), Some(7));
        assert!(!map.read("/app/worker-7").contains_key("/app/worker-7"));
    }
}
