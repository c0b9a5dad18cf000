//! The table of keys, in the order of their last use.
//!
//! `by_key` and `by_turn` always have the same keys. Policies are created and dropped without the
//! lock, because that can run the user's code.

use std::borrow::Borrow;
use std::collections::{BTreeMap, HashMap};
use std::fmt;
use std::hash::Hash;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use treewarden_base::sync::MutexExt;

use super::policies::has_clones;
use super::{PerKeyConfig, Policy};
use crate::status::{Describe, Passage, Status, Watch, Watched};

/// The number of old keys that one lookup inspects, which bounds its time under the lock.
const INSPECTED_MAX: usize = 16;

type Create<K, P> = Box<dyn Fn(&K) -> P + Send + Sync>;

/// One policy of type `P` for each key of type `K`. Cheap to clone; clones share the policies.
/// Built by [`PerKeyConfig::build`]. Takes a short lock for each lookup.
pub struct PerKey<K, P>(Arc<Shared<K, P>>);

struct Shared<K, P> {
    config: PerKeyConfig,
    create: Create<K, P>,
    table: Mutex<Table<K, P>>,
}

struct Table<K, P> {
    by_key: HashMap<K, Entry<P>>,
    /// The keys, from the least to the most recently used.
    by_turn: BTreeMap<u64, K>,
    next_turn: u64,
    /// The number of keys that were removed before their idle timeout.
    evicted: u64,
}

struct Entry<P> {
    policy: Arc<P>,
    turn: u64,
    used_at: Instant,
    /// Whether the policy had clones when it was created, as when several keys share it. Its clones
    /// then do not show that a caller holds it.
    was_shared: bool,
}

impl<P: Policy> Entry<P> {
    fn is_in_use(&self, now: Instant) -> bool {
        Arc::strong_count(&self.policy) > 1
            || (!self.was_shared && has_clones(&*self.policy))
            || self.policy.is_busy(now)
    }
}

impl<K, P> PerKey<K, P> {
    pub(super) fn new(config: PerKeyConfig, create: Create<K, P>) -> Self {
        let table = Table {
            by_key: HashMap::new(),
            by_turn: BTreeMap::new(),
            next_turn: 0,
            evicted: 0,
        };
        Self(Arc::new(Shared {
            config,
            create,
            table: Mutex::new(table),
        }))
    }

    /// Returns the number of keys. It includes expired keys that no lookup has removed yet.
    #[must_use]
    pub fn keys(&self) -> usize {
        self.0.table.locked().by_key.len()
    }
}

impl<K: Clone + Eq + Hash, P: Policy> PerKey<K, P> {
    /// Returns the policy of `key`, and creates it if the key is new or has expired.
    pub fn get<Q>(&self, key: &Q, now: Instant) -> Arc<P>
    where
        K: Borrow<Q>,
        Q: Eq + Hash + ToOwned<Owned = K> + ?Sized,
    {
        let Shared {
            config,
            create,
            table,
        } = &*self.0;

        // This is declared before the guards, so its policies are dropped after them.
        let mut removed = Vec::new();
        {
            let mut table = table.locked();
            table.expire(config.idle_timeout, now, &mut removed);
            removed.extend(table.expire_key(key, config.idle_timeout, now));
            if let Some(policy) = table.touch(key, now) {
                return policy.clone();
            }
        }

        let owned = key.to_owned();
        let created = Arc::new(create(&owned));

        // Another thread may have added the key in the meantime.
        let mut table = table.locked();
        if let Some(policy) = table.touch(key, now) {
            return policy.clone();
        }
        if table.by_key.len() >= config.keys_max {
            removed.extend(table.evict(now));
        }
        table.insert(owned, created.clone(), now);
        created
    }
}

impl<K: Clone + Eq + Hash, P: Policy> Table<K, P> {
    /// Marks a key as the most recently used one, and returns its policy.
    fn touch<Q>(&mut self, key: &Q, now: Instant) -> Option<&Arc<P>>
    where
        K: Borrow<Q>,
        Q: Eq + Hash + ?Sized,
    {
        let entry = self.by_key.get_mut(key)?;
        let key = self.by_turn.remove(&entry.turn)?;
        entry.turn = self.next_turn;
        entry.used_at = entry.used_at.max(now);
        self.by_turn.insert(entry.turn, key);
        self.next_turn += 1;
        Some(&entry.policy)
    }

    fn insert(&mut self, key: K, policy: Arc<P>, now: Instant) {
        let entry = Entry {
            was_shared: has_clones(&*policy),
            policy,
            turn: self.next_turn,
            used_at: now,
        };
        self.next_turn += 1;
        self.by_turn.insert(entry.turn, key.clone());
        self.by_key.insert(key, entry);
    }

    fn remove(&mut self, turn: u64) -> Option<Arc<P>> {
        let key = self.by_turn.remove(&turn)?;
        Some(self.by_key.remove(&key)?.policy)
    }

    /// Moves the policies of some expired keys to `removed`.
    fn expire(&mut self, idle_timeout: Duration, now: Instant, removed: &mut Vec<Arc<P>>) {
        for _ in 0..INSPECTED_MAX {
            let Some((&turn, key)) = self.by_turn.first_key_value() else {
                return;
            };
            let oldest = &self.by_key[key];
            if now.saturating_duration_since(oldest.used_at) < idle_timeout {
                return;
            }

            // A key in use starts another idle period, so that it does not hide the keys behind it.
            if oldest.is_in_use(now) {
                self.touch(&key.clone(), now);
            } else {
                removed.extend(self.remove(turn));
            }
        }
    }

    /// Removes `key` if it has expired. [`expire`](Self::expire) may stop before it reaches it.
    fn expire_key<Q>(&mut self, key: &Q, idle_timeout: Duration, now: Instant) -> Option<Arc<P>>
    where
        K: Borrow<Q>,
        Q: Eq + Hash + ?Sized,
    {
        let entry = self.by_key.get(key)?;
        if now.saturating_duration_since(entry.used_at) < idle_timeout || entry.is_in_use(now) {
            return None;
        }
        self.remove(entry.turn)
    }

    /// Removes one key to make room for another, and returns its policy.
    fn evict(&mut self, now: Instant) -> Option<Arc<P>> {
        let mut oldest = self.by_turn.iter().take(INSPECTED_MAX);
        let unused = oldest.find(|(_, key)| !self.by_key[*key].is_in_use(now));
        let (&turn, _) = unused.or(self.by_turn.first_key_value())?;
        self.evicted += 1;
        self.remove(turn)
    }
}

impl<K, P> Describe for PerKey<K, P> {
    /// A full table still admits every key, so its passage is always free.
    fn status(&self, _: Instant) -> Status {
        let table = self.0.table.locked();
        let keys_max = self.0.config.keys_max;
        let is_full = table.by_key.len() >= keys_max;
        let state = if is_full { "full" } else { "has room" };
        Status::new("keyed", state, Passage::Free)
            .gauge("keys", table.by_key.len() as f64)
            .gauge("limit", keys_max as f64)
            .count("evicted", table.evicted)
    }
}

impl<K: Send + 'static, P: Policy> Watch for PerKey<K, P> {
    fn watch(&self, name: impl Into<Arc<str>>) -> Watched {
        let shared = Arc::downgrade(&self.0);
        Watched::new(name, move |now| Some(PerKey(shared.upgrade()?).status(now)))
    }
}

impl<K, P> Clone for PerKey<K, P> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<K, P> fmt::Debug for PerKey<K, P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PerKey")
            .field("config", &self.0.config)
            .field("keys", &self.keys())
            .finish_non_exhaustive()
    }
}
