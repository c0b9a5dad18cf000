//! A concurrent map with one lock per shard, so that threads with different keys rarely contend.
//!
//! No foreign code runs under a lock. Removed values are returned to the caller, which drops them.

use std::{
    borrow::Borrow,
    hash::Hash,
    sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard},
};

use treewarden_base::env::HashMap;

use crate::base::id::ActorId;

/// A power of two.
const SHARDS: usize = 16;

/// See the [module](self).
pub(crate) struct ShardedMap<K, V> {
    shards: [Shard<K, V>; SHARDS],
}

/// Aligned so that shards do not share a cache line.
#[repr(align(64))]
struct Shard<K, V>(RwLock<HashMap<K, V>>);

/// Selects a shard cheaply. The full hash is computed only once, by the shard's map.
pub(crate) trait ShardKey {
    /// A number that differs for most keys in its lower bits.
    fn shard(&self) -> usize;
}

impl ShardKey for str {
    /// Uses the last bytes, because names often share a prefix and end with a number.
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
    /// Locks the shard of `key` for reading.
    pub(crate) fn read(
        &self,
        key: &(impl ShardKey + ?Sized),
    ) -> RwLockReadGuard<'_, HashMap<K, V>> {
        let shard = &self.shards[key.shard() % SHARDS].0;
        shard.read().unwrap_or_else(PoisonError::into_inner)
    }

    /// Locks the shard of `key` for writing.
    pub(crate) fn write(
        &self,
        key: &(impl ShardKey + ?Sized),
    ) -> RwLockWriteGuard<'_, HashMap<K, V>> {
        let shard = &self.shards[key.shard() % SHARDS].0;
        shard.write().unwrap_or_else(PoisonError::into_inner)
    }

    /// Locks each shard in turn for reading.
    pub(crate) fn read_all(&self) -> impl Iterator<Item = RwLockReadGuard<'_, HashMap<K, V>>> {
        let shards = self.shards.iter();
        shards.map(|shard| shard.0.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// Locks each shard in turn for writing.
    pub(crate) fn write_all(&self) -> impl Iterator<Item = RwLockWriteGuard<'_, HashMap<K, V>>> {
        let shards = self.shards.iter();
        shards.map(|shard| shard.0.write().unwrap_or_else(PoisonError::into_inner))
    }

    pub(crate) fn len(&self) -> usize {
        self.read_all().map(|shard| shard.len()).sum()
    }
}

impl<K: Eq + Hash, V> ShardedMap<K, V> {
    /// Removes the value if `is_meant` returns `true` for it.
    pub(crate) fn remove_if<Q>(&self, key: &Q, is_meant: impl FnOnce(&V) -> bool) -> Option<V>
    where
        K: Borrow<Q>,
        Q: Eq + Hash + ShardKey + ?Sized,
    {
        let mut shard = self.write(key);
        if shard.get(key).is_some_and(is_meant) {
            shard.remove(key)
        } else {
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sequential_names_are_spread_over_all_shards() {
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
