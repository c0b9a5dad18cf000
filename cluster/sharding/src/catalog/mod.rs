//! The catalog records, for the whole cluster, which store each range has had.
//!
//! The owner of a range writes its entry after it has opened the store and before any entity uses
//! it. The next owner compares its storage with that entry, so it can tell a missing store from a
//! range that never had one.
//!
//! With a Raft store, each entry is a key in it. With external leases, every node keeps the entries
//! in memory and `peers` replicates them.

mod peers;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::Semaphore;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::membership::NodeId;
use treewarden_runtime::wire::codec::take_from_bytes;

pub(crate) use self::peers::expose;
use crate::authority::{AuthorityError, StoredKey};
use crate::state::NodeState;
use crate::stores::Registry;
use crate::table::Range;

/// The most concurrent calls of one node to the Raft store. When all ranges open at once, more
/// calls would delay the renewals of the sessions, and an expired session opens all ranges again.
const RAFT_CALLS_MAX: usize = 4;
/// The most stores that a node opens at a time if a database is the authority. They share each
/// statement. On a slow CPU, the work of all ranges at once would delay the renewals.
const DATABASE_OPENINGS_MAX: usize = 48;

/// The name of a `Stores`, which is that of its first entity type, and one of its ranges.
pub(crate) type Slot = (String, Range);

/// What is known about the store of one range. Of two entries, the greater one is the newer.
///
/// New fields go to the end.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Entry {
    /// The store has been opened with this fencing token. 0 if that is not known.
    pub(crate) token: u64,
    /// Counts the changes to the entry, which orders entries with the same token.
    pub(crate) revision: u64,
    /// The ID of the store. `None` until an owner that writes the catalog has opened it.
    pub(crate) store: Option<u128>,
}

/// An entry as this node has read or written it.
#[derive(Clone, Copy)]
pub(crate) struct Known {
    pub(crate) entry: Option<Entry>,
    /// The revision of its key, if the authority has one.
    revision: Option<u64>,
}

pub(crate) struct Catalog {
    pub(crate) state: Arc<NodeState>,
    pub(crate) registry: Registry,
    pub(crate) backups: Arc<crate::backups::State>,
    calls: Semaphore,
    pub(crate) openings: Semaphore,
    /// The entries, if there is no Raft store.
    entries: Mutex<BTreeMap<Slot, Entry>>,
    /// Ranges whose first entry has come from another node since the last [`sync`](Self::sync).
    learned: Mutex<BTreeSet<Slot>>,
    /// The nodes whose entries have been fetched.
    synced: Mutex<BTreeSet<NodeId>>,
}

impl Catalog {
    pub(crate) fn new(state: Arc<NodeState>) -> Self {
        // An opening makes two calls at a time. Without a database, its steps have their own limits.
        let (calls_max, openings_max) = if state.config.is_on_database() {
            (2 * DATABASE_OPENINGS_MAX, DATABASE_OPENINGS_MAX)
        } else {
            (RAFT_CALLS_MAX, Semaphore::MAX_PERMITS)
        };
        Self {
            state,
            registry: Registry::default(),
            backups: Arc::default(),
            calls: Semaphore::new(calls_max),
            openings: Semaphore::new(openings_max),
            entries: Mutex::default(),
            learned: Mutex::default(),
            synced: Mutex::default(),
        }
    }

    /// Reads the entry of a range, which is `None` if it is not known to have had a store.
    pub(crate) async fn read(&self, slot: &Slot) -> Result<Known, AuthorityError> {
        self.update(slot, None, |_| None).await
    }

    /// Atomically replaces an entry with what `change` returns, unless that is `None`. Returns the
    /// entry as it is afterwards.
    ///
    /// `known` takes the place of the first read. If it is outdated, a write conflicts.
    pub(crate) async fn update(
        &self,
        slot: &Slot,
        mut known: Option<Known>,
        change: impl Fn(Option<Entry>) -> Option<Entry>,
    ) -> Result<Known, AuthorityError> {
        // Every change increments the entry's own revision, whatever `change` returns for it.
        // `Known::revision` is a different number: that of the key, on which the write is
        // conditional.
        let change = |old: Option<Entry>| {
            let revision = old.map_or(0, |old| old.revision + 1);
            change(old).map(|new| Entry { revision, ..new })
        };

        // Without a Raft store, the entries are in memory, and changes are sent to the peers.
        let Some(key) = self.key_of(slot) else {
            let mut entries = self.entries.locked();
            let old = entries.get(slot).copied();
            let Some(new) = change(old) else {
                return Ok(Known {
                    entry: old,
                    revision: None,
                });
            };
            entries.insert(slot.clone(), new);
            drop(entries);
            self.announce(slot, new);
            return Ok(Known {
                entry: Some(new),
                revision: None,
            });
        };

        // This case makes no call, so it must not queue behind those of other ranges.
        if let Some(unchanged) = known.filter(|known| change(known.entry).is_none()) {
            return Ok(unchanged);
        }

        // The semaphore is never closed.
        let _permit = self.calls.acquire().await;
        loop {
            let old = match known.take() {
                Some(known) => known,
                None => read_entry(&key).await?,
            };
            let Some(new) = change(old.entry) else {
                return Ok(old);
            };
            let bytes = postcard::to_vec(&new).expect("encoding into memory cannot fail");
            match key.write(bytes, old.revision).await {
                // The entry has changed since the read, so `change` must see the new one.
                Err(AuthorityError::Conflict) => {}
                written => {
                    return Ok(Known {
                        entry: Some(new),
                        revision: Some(written?),
                    });
                }
            }
        }
    }

    /// Returns how long an evicted node may still be working.
    pub(crate) async fn evicted_for(&self) -> Result<Duration, AuthorityError> {
        let config = &self.state.config;
        let Some(key) = config
            .assignment
            .as_ref()
            .filter(|_| config.is_on_database())
        else {
            return Ok(Duration::ZERO);
        };
        let _permit = self.calls.acquire().await;
        key.authority.evicted_for().await
    }

    /// The key is outside the prefix that nodes watch for the assignment.
    fn key_of(&self, (kind, range): &Slot) -> Option<StoredKey> {
        let config = &self.state.config;
        Some(StoredKey {
            authority: config.assignment.as_ref()?.authority.clone(),
            key: format!("sharding-stores/{}/{kind}/{range}", config.name),
        })
    }
}

async fn read_entry(key: &StoredKey) -> Result<Known, AuthorityError> {
    let stored = key.read().await?;
    let entry = stored
        .as_ref()
        .map(|stored| take_from_bytes(&stored.value).map(|(entry, _)| entry));
    let entry = entry.transpose().map_err(|_| {
        AuthorityError::Failed(format!("the key {:?} holds no catalog entry", key.key))
    })?;
    let revision = stored.map(|stored| stored.revision);
    Ok(Known { entry, revision })
}
