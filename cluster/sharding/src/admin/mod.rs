//! Lists, inspects and deletes the stored entities of a sharding, and purges deleted data.
//!
//! Each request goes to the [`owner`] of a range, which uses that range's store. No entity is
//! activated. An app has its own operations, and shares the parts in [`internal`].

mod client;
mod owner;

use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, Mutex};

use futures_util::{StreamExt, TryStreamExt, stream};
use treewarden_base::sync::MutexExt;
pub use treewarden_entities::admin::{
    self as internal, AdminError, EventPage, KeyPage, StoredEvent,
};
use treewarden_entities::admin::{
    CONCURRENT_PURGES, Merge, Operations, READER_TIMEOUT, STEP_TIMEOUT,
};
use treewarden_entities::{Entities, Key};
use treewarden_persistence::storage::Replicas;
use treewarden_runtime::{Failure, System};

pub(crate) use self::owner::expose;
use self::owner::{Operation, Response};
use crate::Sharding;
use crate::kind::AnyKind;
use crate::reminders::AnyReminders;
use crate::shared::Shared;
use crate::table::Range;

/// The number of ranges that are asked for their keys at a time. Each may have to open its store.
const CONCURRENT_LISTS: usize = 32;

/// Lists, inspects and deletes the persistent entities of a [`Sharding`], through any node. Create
/// it with [`Sharding::admin`]. Clones are cheap.
///
/// It covers the types from `Kind::persistent_in` and `Kind::state_stored_in`. Keys are given as
/// their [text](Key::text), so the key type must implement [`Key::parse`].
///
/// # Examples
///
/// ```no_run
/// # async fn run(sharding: treewarden_sharding::Sharding) -> Result<(), treewarden_sharding::AdminError> {
/// let admin = sharding.admin();
/// for key in admin.keys("carts", None, 100).await?.keys {
///     if key.starts_with("test-") {
///         admin.delete("carts", &key).await?;
///     }
/// }
/// admin.purge().await?;
/// # Ok(())
/// # }
/// ```
///
#[doc = include_str!("deleting.md")]
#[derive(Clone)]
pub struct Admin(Arc<Shared>);

type TimersName = Arc<dyn Fn(&str) -> Option<String> + Send + Sync>;

/// The data that belongs to entities besides their journals, by the name of their type.
#[derive(Default)]
pub(crate) struct Related {
    pub(crate) reminders: Mutex<HashMap<String, Arc<dyn AnyReminders>>>,
    timers: Mutex<HashMap<String, TimersName>>,
}

impl Sharding {
    /// Returns the handle that lists, inspects and deletes the stored entities.
    #[must_use]
    pub fn admin(&self) -> Admin {
        Admin(self.shared.clone())
    }

    /// Declares the name that the entities of a type pass to `Timers::load`, so that
    /// [`Admin::delete`] deletes their timers. The default is `TYPE/KEY`. Call it on every node.
    pub fn timers_named<K: Key, M: Send + 'static>(
        &self,
        entities: &Entities<K, M>,
        name: impl Fn(&K) -> String + Send + Sync + 'static,
    ) {
        let name: TimersName = Arc::new(move |key| K::parse(key).map(|key| name(&key)));
        let mut timers = self.shared.related.timers.locked();
        timers.insert(entities.kind().to_string(), name);
    }
}

impl Admin {
    /// Returns up to `limit` keys of stored entities, in the order of their text. Pass `None` for
    /// the first page, and then each page's [`next`](KeyPage::next).
    ///
    /// The pages are not a snapshot, but an entity that exists throughout is listed exactly once.
    /// Each page asks all 256 ranges.
    ///
    /// # Errors
    ///
    /// Fails if `limit` is not from 1 to 1,000, if the type is not persistent, or if a range cannot
    /// be reached within the [delivery timeout](crate::ShardingConfig::delivery_timeout).
    pub async fn keys(
        &self,
        kind: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<KeyPage, AdminError> {
        internal::check_limit(limit)?;
        self.0.persistent_kind(kind)?;
        let mut merge = Merge::new(Range::all(), after, limit);
        while let Some(requests) = merge.requests() {
            let mut lists = Vec::new();
            for (range, (after, limit)) in requests {
                lists.push(client::call(
                    &self.0,
                    kind,
                    range,
                    Operation::Keys(after, limit),
                ));
            }
            let lists = stream::iter(lists).buffered(CONCURRENT_LISTS);
            let lists: Vec<Response> = lists.try_collect().await?;
            merge.add(lists.into_iter().map(|list| list.keys).collect());
        }
        let (keys, next) = merge.finish();
        Ok(KeyPage::new(keys, next))
    }

    /// Returns up to `limit` stored events of an entity, from the sequence number `from` on. The
    /// entity is not activated, so this also works if it fails to recover.
    ///
    /// # Errors
    ///
    /// Returns the errors of [`keys`](Self::keys), and fails if `key` is not a key of the type.
    pub async fn events(
        &self,
        kind: &str,
        key: &str,
        from: u64,
        limit: usize,
    ) -> Result<EventPage, AdminError> {
        internal::check_limit(limit)?;
        let (range, key) = self.locate(kind, key)?;
        let response = client::call(&self.0, kind, range, Operation::Events(key, from, limit));
        Ok(response.await?.events)
    }

    /// Deletes an entity with its events, state, snapshots, [timers](Sharding::timers_named) and
    /// reminders. It also succeeds for an entity that does not exist or cannot recover.
    ///
    /// An active entity is stopped after its current handler, so that handler must not wait for
    /// this call. Its stashed messages become dead letters. Its queued messages wait, and the next
    /// one finds the default state.
    ///
    /// # Errors
    ///
    /// Fails if the type is not persistent, or if `key` is not one of its keys.
    ///
    /// Returns [`AdminError::Unavailable`] if the range moves during the deletion, or if its owner
    /// does not confirm it within the [delivery timeout](crate::ShardingConfig::delivery_timeout).
    /// The deletion may then be complete, or may have removed only the reminders. Repeat the call.
    pub async fn delete(&self, kind: &str, key: &str) -> Result<(), AdminError> {
        let (range, key) = self.locate(kind, key)?;
        let deleted = client::call(&self.0, kind, range, Operation::Delete(key));
        deleted.await.map(drop)
    }

    /// Removes the data that was deleted before this call from the disks of all [`Stores`] of the
    /// sharding, including those of all replicas. The entities keep serving in the meantime.
    ///
    /// It rewrites all live data, so delete many entities and then purge once. See
    /// [Listing and deleting entities](https://github.com/treewarden/treewarden/blob/main/docs/operations/deleting.md) for what remains.
    ///
    /// # Errors
    ///
    /// Fails if a range or a replica cannot be reached, or if a follower of a store is stalled.
    /// Deleted data may then remain on a disk.
    ///
    /// # Cancel safety
    ///
    /// The steps that have started continue, and no live data is lost.
    ///
    /// [`Stores`]: crate::Stores
    pub async fn purge(&self) -> Result<(), AdminError> {
        let kinds = self.0.kinds();
        let mut purges = Vec::new();
        let mut replicas = Vec::<Arc<dyn Replicas>>::new();
        for kind in &kinds {
            let Some(stores) = kind.reported_stores().filter(|store| !store.is_of_app()) else {
                continue;
            };
            for range in Range::all() {
                let found = stores.replicas(range).map_err(AdminError::Unsupported)?;
                let found = found
                    .filter(|replica| !replicas.iter().any(|known| Arc::ptr_eq(known, replica)));
                replicas.extend(found);
                purges.push(client::call(&self.0, kind.name(), range, Operation::Purge));
            }
        }
        if purges.is_empty() {
            let error = "this sharding has no stores of its own; in an app, use App::admin";
            return Err(AdminError::Unsupported(error.into()));
        }
        let mut purges = stream::iter(purges).buffer_unordered(CONCURRENT_PURGES);
        while purges.try_next().await?.is_some() {}
        for replicas in replicas {
            let purged = replicas.purge(STEP_TIMEOUT).await;
            purged.map_err(|error| AdminError::Unavailable(error.to_string()))?;
        }
        Ok(())
    }

    /// Returns the range of a key, and the text under which it is stored.
    fn locate(&self, kind: &str, key: &str) -> Result<(Range, String), AdminError> {
        let parsed = self.0.persistent_kind(kind)?.parse_key(key);
        let invalid = || AdminError::Unsupported(format!("{key:?} is not a valid key of {kind}"));
        let (shard, text) = parsed.ok_or_else(invalid)?;
        Ok((Range::of(shard), text))
    }
}

impl Shared {
    /// Returns the entity type with this name, if its journals are known to be `TYPE/KEY`.
    fn persistent_kind(&self, name: &str) -> Result<Arc<dyn AnyKind>, AdminError> {
        let kind = self.kinds().into_iter().find(|kind| kind.name() == name);
        let problem = match kind {
            None => "is not part of this sharding",
            Some(kind) => match kind.stores() {
                None => "was not added with Sharding::kind_with_stores",
                Some(stores) if stores.is_of_app() => "belongs to an app; use App::entities",
                Some(_) if !kind.has_named_journals() => {
                    "writes its own journals; delete them with Journal::delete in its handler"
                }
                Some(_) => return Ok(kind),
            },
        };
        let error = format!("the entity type {name:?} {problem}");
        Err(AdminError::Unsupported(error))
    }
}

impl Operations for Shared {
    async fn keys(
        self: Arc<Self>,
        kind: String,
        after: Option<String>,
        limit: usize,
    ) -> Result<KeyPage, AdminError> {
        Admin(self).keys(&kind, after.as_deref(), limit).await
    }

    async fn events(
        self: Arc<Self>,
        kind: String,
        key: String,
        from: u64,
        limit: usize,
    ) -> Result<EventPage, AdminError> {
        Admin(self).events(&kind, &key, from, limit).await
    }

    async fn delete(self: Arc<Self>, kind: String, key: String) -> Result<(), Failure> {
        Ok(Admin(self).delete(&kind, &key).await?)
    }

    async fn purge(self: Arc<Self>) -> Result<(), AdminError> {
        Admin(self).purge().await
    }
}

/// Registers the operator's actions, which last as long as the sharding.
pub(crate) fn register(system: &System, shared: &Arc<Shared>) {
    let weak = Arc::downgrade(shared);
    system.actions().add(move || {
        let shared = weak.upgrade()?;
        let mut offered = Vec::new();
        for kind in shared.kinds() {
            if shared.persistent_kind(kind.name()).is_ok() {
                offered.extend(internal::entity_actions(&weak, kind.name()));
            }
        }
        if shared
            .catalog
            .registry
            .all()
            .iter()
            .any(|kind| !kind.is_of_app())
        {
            offered.push(internal::purge_action(&weak, &shared.state.control_name()));
        }
        Some(offered)
    });
}

impl fmt::Debug for Admin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Admin({})", self.0.state.config.name)
    }
}
