//! Where an entity lives and how it is, for people: [`Located`].

use std::fmt;
use std::sync::{Arc, Mutex};

use treewarden_base::sync::MutexExt;

use crate::handle::Entities;
use crate::host::Own;
use crate::key::{self, Key, SHARDS, ShardId};
use crate::plumbing::Order;

/// Where the messages for a key go, and how its entity is. Print it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Located {
    /// The path of the entity.
    pub path: Arc<str>,
    /// The shard of its key.
    pub shard: ShardId,
    /// The path of the actor in which it lives; `None`: its shard is not in this process.
    pub host: Option<Arc<str>>,
    /// How it is; `None`: it is not here, or its host does not answer.
    pub state: Option<EntityState>,
}

/// How an entity is.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct EntityState {
    /// What it does, in words: `asleep`, `idle`, ...
    pub stage: &'static str,
    /// How many messages wait for it, beside those that are in the mailbox of its host.
    pub queued: usize,
    /// How many it has stashed.
    pub stashed: usize,
    /// How many timers it has.
    pub timers: usize,
}

impl Default for EntityState {
    fn default() -> Self {
        Self {
            stage: "asleep",
            queued: 0,
            stashed: 0,
            timers: 0,
        }
    }
}

impl<K: Key, M: Send + 'static> Entities<K, M> {
    /// Says where an entity lives and how it is. It is not woken by that.
    pub async fn locate(&self, key: &K) -> Located {
        let shard = ShardId::of(key);
        let is_here = self.inner.token_here(shard).is_some();
        let host = self.inner.host_of(shard).filter(|_| is_here);
        let state = match host {
            Some(host) => {
                let (hash, key) = (key::hash(key), key.clone());
                let asking = host.ask(|reply| Order::own(Own::Inspect(hash, key, reply)));
                asking.await.ok()
            }
            None => None,
        };
        Located {
            path: self.path_of(key),
            shard,
            host: host.map(|host| host.path()),
            state,
        }
    }
}

/// A key with a large part of the messages.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct BusyKey<K> {
    /// Which.
    pub key: K,
    /// Its share of the latest messages in this process, from 0 to 1.
    pub share: f64,
}

/// With a smaller share a key is not worth a word.
const SHARE_MIN: f64 = 0.01;

impl<K: Key, M: Send + 'static> Entities<K, M> {
    /// The keys that have most of the messages in this process, if any have more than a hundredth; the busiest first. They are found by looking at a part of the messages.
    pub async fn busiest(&self) -> Vec<BusyKey<K>> {
        let (mut all, counted) = (0, Arc::new(Mutex::default()));
        for station in &self.inner.stations {
            let Some(host) = station.host.get() else {
                continue;
            };
            let counts = counted.clone();
            let asking = host.ask(|reply| Order::own(Own::Busiest(counts, reply)));
            all += asking.await.unwrap_or(0);
        }
        let counted = std::mem::take(&mut *counted.locked());
        let busy = counted.into_iter().map(|(key, count)| BusyKey {
            key,
            share: count as f64 / all as f64,
        });
        let mut busy: Vec<_> = busy.filter(|busy| busy.share >= SHARE_MIN).collect();
        busy.sort_by(|a, b| b.share.total_cmp(&a.share));
        busy
    }
}

impl fmt::Display for Located {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: shard {} of {SHARDS}", self.path, self.shard)?;
        match (&self.host, &self.state) {
            (None, _) => f.write_str(", which is not in this process"),
            (Some(host), None) => write!(f, ", in {host}, which does not run"),
            (Some(host), Some(state)) => write!(f, ", in {host}; {state}"),
        }
    }
}

impl fmt::Display for EntityState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.stage)?;
        let counts = [
            (self.queued, "queued"),
            (self.stashed, "stashed"),
            (self.timers, "timers"),
        ];
        for (count, what) in counts {
            if count > 0 {
                write!(f, ", {count} {what}")?;
            }
        }
        Ok(())
    }
}
