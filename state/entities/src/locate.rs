//! Reports on the location and state of entities, and on hot keys.

use std::fmt;
use std::sync::{Arc, Mutex};

use treewarden_base::sync::MutexExt;

use crate::handle::Entities;
use crate::host::Control;
use crate::internal::HostMessage;
use crate::key::{self, Key, ShardId};

/// The location and state of an entity. Its `Display` output is meant for operators.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Location {
    /// The path of the entity.
    pub path: Arc<str>,
    /// The shard of its key.
    pub shard: ShardId,
    /// The path of the entity's host, or `None` if its shard is not in this process.
    pub host: Option<Arc<str>>,
    /// The state of the entity, or `None` if its shard is not here or its host does not reply.
    pub state: Option<EntityState>,
}

/// The state of an entity at one moment.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct EntityState {
    /// A description of its activity, such as `asleep` (passivated) or `idle`.
    pub stage: &'static str,
    /// The number of messages in its queue, not counting those in the mailbox of its host.
    pub queued: usize,
    /// The number of its stashed messages.
    pub stashed: usize,
    /// The number of its timers.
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
    /// Returns the location and state of an entity, without activating it.
    pub async fn locate(&self, key: &K) -> Location {
        let shard = ShardId::of(key);
        let is_here = self.inner.token_here(shard).is_some();
        let host = self.inner.host_of(shard).filter(|_| is_here);
        let state = match host {
            Some(host) => {
                let hash = key::hash(key);
                let key = key.clone();
                let asking =
                    host.ask(|reply| HostMessage::control(Control::Inspect(hash, key, reply)));
                asking.await.ok()
            }
            None => None,
        };
        Location {
            path: self.path_of(key),
            shard,
            host: host.map(|host| host.path()),
            state,
        }
    }
}

/// A hot key, which receives a large share of the messages.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct BusyKey<K> {
    /// The key.
    pub key: K,
    /// Its share of the recent messages in this process, from 0 to 1.
    pub share: f64,
}

/// Keys with a smaller share are not reported.
const SHARE_MIN: f64 = 0.01;

impl<K: Key, M: Send + 'static> Entities<K, M> {
    /// Returns the keys that receive at least 1% of the messages in this process, busiest first.
    ///
    /// The shares are estimated from a sample of the messages.
    pub async fn busiest(&self) -> Vec<BusyKey<K>> {
        let mut all = 0;
        let counted = Arc::new(Mutex::default());
        for shared_host in &self.inner.shared_hosts {
            let Some(host) = shared_host.host.get() else {
                continue;
            };
            let counts = counted.clone();
            let asking = host.ask(|reply| HostMessage::control(Control::Busiest(counts, reply)));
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

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: ", self.path)?;
        match (&self.host, &self.state) {
            (None, _) => f.write_str("not in this process"),
            (Some(host), None) => write!(f, "in {host}, which is not running"),
            (Some(host), Some(state)) => write!(f, "in {host}; {state}"),
        }
    }
}

impl fmt::Display for EntityState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.stage)?;
        let counts = [
            (self.queued, "queued"),
            (self.stashed, "stashed"),
            (
                self.timers,
                if self.timers == 1 { "timer" } else { "timers" },
            ),
        ];
        for (count, what) in counts {
            if count > 0 {
                write!(f, ", {count} {what}")?;
            }
        }
        Ok(())
    }
}
