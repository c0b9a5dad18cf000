//! Keeps a range from starting empty: compares this node's storage with the
//! [catalog](crate::catalog) before a store is opened, and in the background.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use tokio::sync::OnceCell;
use tokio::time::Instant;
use treewarden_base::join::try_join_all;
use treewarden_base::lease::Token;
use treewarden_base::sync::MutexExt;
use treewarden_entities::{Key, KeyTypeError};
use treewarden_persistence::storage::{FileInfo, StorageErrorKind};
use treewarden_persistence::{OpenError, Store};

use super::keys::KeyType;
use super::refusal::{Found, Refusal};
use super::registry::{Marker, Unverified};
use super::users::Users;
use super::{Stores, close, failed};
use crate::authority::AuthorityError;
use crate::catalog::{Catalog, Entry, Known, Slot};
use crate::table::Range;

/// How long other nodes have to respond about a store that this node finds.
const EXCHANGE_TIMEOUT: Duration = Duration::from_millis(100);
/// The same if this node is about to create the store, which is wrong if a response is missed.
const CREATION_TIMEOUT: Duration = Duration::from_secs(2);
/// The pause between the audits of two replicated stores. Each takes two quorum reads, which would
/// compete with the opening of the stores, and all nodes find the same data anyway.
const REPLICATED_AUDIT_PAUSE: Duration = Duration::from_millis(200);

/// Connects stores with the sharding that moves them.
pub(super) struct Guard {
    catalog: Weak<Catalog>,
    /// The entity types in the stores.
    pub(super) types: Vec<KeyType>,
    /// The name of the stores in the catalog, once the layout has been verified.
    name: OnceLock<String>,
    keys_verdict: OnceCell<Result<(), KeyTypeError>>,
}

impl Guard {
    pub(super) fn name(&self) -> Option<&str> {
        self.name.get().map(String::as_str)
    }

    /// Verifies the layout, and returns the name of the stores in the catalog.
    async fn resolve_name(&self, catalog: &Catalog) -> Result<&String, Unverified> {
        let layout = catalog.layout().await?;
        let first = &*self.types[0].kind;
        let name = || layout.name_of(first).unwrap_or(first).to_owned();
        Ok(self.name.get_or_init(name))
    }

    /// Writes the marker of this node, unless the store has it.
    async fn mark(&self, catalog: &Catalog, store: &Store, stored: Option<Marker>) {
        if let Ok(layout) = catalog.layout().await {
            let keys = self.types.iter().map(KeyType::marked).collect();
            let layout = (*layout).clone();
            let marker = Marker { keys, layout };
            if stored.as_ref() != Some(&marker) {
                marker.write(store).await;
            }
        }
    }
}

/// What happens if a node does not find the store that a range has had.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OnLoss {
    Refuse,
    /// The range continues with whatever the node finds, or with a new store.
    Accept,
}

impl Stores {
    /// Registers an entity type with keys of type `K` that uses these stores.
    pub(crate) fn register<K: Key>(
        &self,
        catalog: &Arc<Catalog>,
        kind: &Arc<str>,
        has_named_journals: bool,
    ) {
        let weak = Arc::downgrade(catalog);
        let same = self.0.guard.locked().clone();
        let same = same.filter(|guard| guard.catalog.ptr_eq(&weak));
        if same.is_none() {
            catalog.registry.add(self);
            for local in &self.0.ranges {
                local.users.send_replace(Users::default());
            }
        }
        let mut types = same.map_or_else(Vec::new, |guard| guard.types.clone());
        types.push(KeyType::of::<K>(kind, has_named_journals));
        *self.0.guard.locked() = Some(Arc::new(Guard {
            catalog: weak,
            types,
            name: OnceLock::new(),
            keys_verdict: OnceCell::new(),
        }));
    }

    /// Returns the names of the entity types that use these stores, in the order of registration.
    pub(crate) fn kinds(&self) -> Vec<String> {
        let guard = self.0.guard.locked().clone();
        let types = guard.iter().flat_map(|guard| &guard.types);
        types.map(|own| own.kind.to_string()).collect()
    }

    pub(super) fn type_count(&self) -> usize {
        let guard = self.0.guard.locked();
        guard.as_ref().map_or(0, |guard| guard.types.len())
    }

    /// Returns whether `kind` is the entity type under whose name these stores are reported.
    pub(crate) fn is_reported_by(&self, kind: &str) -> bool {
        let guard = self.0.guard.locked();
        (guard.as_ref()).is_some_and(|guard| *guard.types[0].kind == *kind)
    }

    /// Sets or clears the refusal of all ranges.
    pub(super) fn refuse_all(&self, refusal: Option<Refusal>) {
        for local in &self.0.ranges {
            local.refusal.locked().clone_from(&refusal);
        }
    }

    /// Notes that the previous owner of a range had its store open. If that owner runs an earlier
    /// release, the catalog does not show this.
    pub(crate) fn expect_store(&self, range: Range) {
        self.local(range).is_expected.store(true, Ordering::Relaxed);
    }

    /// Returns the ranges whose store this node refuses to open, whether it owns them or not.
    pub(crate) fn refusals(&self) -> Vec<(Range, Refusal)> {
        let refusal = |range| Some((range, self.local(range).refusal.locked().clone()?));
        Range::all().filter_map(refusal).collect()
    }

    /// Opens the store of a range if it is the one that the range has had, and records it.
    ///
    /// The catalog has an entry for each range that has had a store, with the ID of that store and
    /// its latest fencing token. If the cluster is restoring a backup, this also restores the
    /// range.
    pub(super) async fn open_guarded(
        &self,
        range: Range,
        token: Token,
        on_loss: OnLoss,
    ) -> Result<Store, OpenError> {
        let Some((guard, catalog)) = self.guard() else {
            // No sharding uses these stores, so there is no catalog, and no files have been listed.
            return self.open(range, token, Vec::new()).await;
        };

        // This limits how many stores open at a time. The semaphore is never closed.
        let _permit = catalog.openings.acquire().await;

        // These reads share one round trip. An error of the storage says the most, so it is first.
        let unavailable = |error: AuthorityError| {
            failed(
                range,
                format_args!("the catalog of stores is unavailable: {error}"),
            )
        };
        let reading = async {
            // The name of the stores is unknown until the layout is verified. In that case, the
            // call of `update` below reads the entry.
            let slot = (guard.name()?.to_owned(), range);
            Some(catalog.read(&slot).await)
        };
        let asking = async { Ok(tokio::join!(reading, catalog.evicted_for())) };
        let earlier = self.local(range).refusal.locked().clone();
        let (mut files, (known, evicted_for)) =
            tokio::try_join!(self.list(&catalog, range), asking)?;
        let known = known.transpose().map_err(unavailable)?;
        self.note_eviction(range, evicted_for.map_err(unavailable)?);

        let mut found = Found::among(&files);
        let name = guard.resolve_name(&catalog).await;
        let slot = (name.map_err(|error| failed(range, error))?.clone(), range);
        let refuse = |refusal: Refusal| {
            let error = failed(range, &refusal);
            self.set_refusal(&catalog, &slot, Some(refusal));
            error
        };

        if let Err(error) = self.check_keys(&guard, &catalog, range).await {
            return Err(failed(range, error));
        }
        // A restore can start only while no range has a store, so the cluster decides whether to
        // restore a backup before this store is opened.
        if let Err(error) = catalog.origin().await {
            return Err(failed(range, format_args!("{error:#}")));
        }

        // Without a Raft store, only other nodes may know that the range has had a store.
        let timeout = match found {
            Found::Nothing => CREATION_TIMEOUT,
            _ => EXCHANGE_TIMEOUT,
        };
        catalog.exchange(&slot, timeout).await;

        // If a previous owner had the store open, the range gets an entry even if the catalog has
        // none, so that a missing store is refused.
        let is_expected = self.local(range).is_expected.load(Ordering::Relaxed);
        let expect = |entry: Option<Entry>| (entry.is_none() && is_expected).then(Entry::default);
        let known = catalog.update(&slot, known, expect).await;
        let mut known = known.map_err(unavailable)?;
        check_token(known.entry, token)?;

        // This check precedes the opening, which would create an empty store if there is none. If
        // the loss is accepted, nothing is expected, so any store passes.
        let expected = |known: Known| known.entry.filter(|_| on_loss == OnLoss::Refuse);
        let refusal = |found| Refusal::before_opening(expected(known), found, earlier.as_ref());
        if refusal(found).is_some() {
            // The storage may have been listed before the entry was read.
            files = self.list(&catalog, range).await?;
            found = Found::among(&files);
            if let Some(refusal) = refusal(found) {
                return Err(refuse(refusal));
            }
        }

        // A restored store has a new ID. Opening it gives it a token, and it is then no longer
        // recognized, so the catalog must first forget the previous ID.
        if found == Found::Restored {
            let forget = |entry: Option<Entry>| {
                entry.map(|entry| Entry {
                    store: None,
                    ..entry
                })
            };
            let forgotten = catalog.update(&slot, Some(known), forget).await;
            known = forgotten.map_err(unavailable)?;
            check_token(known.entry, token)?;
        }
        let (entry, expected) = (known.entry, expected(known));

        // The ID of a store is known only once it is open.
        let store = self.open(range, token, files).await?;
        let was_served = entry.is_some_and(|entry| entry.store.is_some());
        let restore = || async {
            let restored = Box::pin(catalog.restore((self, range), &store, was_served)).await;
            restored.map_err(|error| failed(range, format_args!("{error:#}")))
        };
        let record = || record(&catalog, &slot, known, token, &store);
        let recorded = match expected.and_then(|entry| entry.store) {
            Some(expected) if expected != store.id().0 => Err(refuse(Refusal::Foreign {
                found: token.0,
                expected,
            })),
            // Nothing is restored into the store that the catalog has, so no step needs another.
            Some(_) => {
                let (restored, recorded, marker) =
                    tokio::join!(restore(), record(), Marker::of(&store));
                restored.and(recorded).map(|()| marker)
            }
            // The store is recorded only after the restore. An entry with a store ID marks the
            // range as served, and such a range is never restored.
            None => match restore().await {
                Ok(()) => {
                    let (recorded, marker) = tokio::join!(record(), Marker::of(&store));
                    recorded.map(|()| marker)
                }
                Err(error) => Err(error),
            },
        };
        let marker = match recorded {
            Ok(marker) => marker,
            Err(error) => {
                close(range, &store).await;
                return Err(error);
            }
        };

        if found == Found::Nothing {
            // The other nodes must know of the store before it holds acknowledged writes.
            catalog.exchange(&slot, CREATION_TIMEOUT).await;
        }
        guard.mark(&catalog, &store, marker).await;
        self.set_refusal(&catalog, &slot, None);
        Ok(store)
    }

    /// Records how long an evicted owner of a range may still be working.
    fn note_eviction(&self, range: Range, left: Duration) {
        if !left.is_zero() {
            // This clock may be 2% faster than that of the database.
            *self.local(range).exclusive_at.locked() = Some(Instant::now() + left + left / 50);
        }
    }

    /// Compares the storage with the catalog for the ranges that are unchecked, refused or newly
    /// `learned`. Stores that the catalog does not have are added to it.
    ///
    /// `learned` has the ranges whose first entry has just come from another node. After a failure,
    /// the next periodic call tries again.
    pub(crate) async fn audit(&self, learned: &BTreeSet<Slot>) {
        let Some((guard, catalog)) = self.guard() else {
            return;
        };
        let Ok(name) = guard.resolve_name(&catalog).await else {
            return;
        };

        // The key types are checked as soon as the storage responds, before the first message.
        let is_available =
            guard.keys_verdict.initialized() || self.find(&catalog, Range(0)).await.is_ok();
        if is_available && self.check_keys(&guard, &catalog, Range(0)).await.is_err() {
            return;
        }

        let is_same_for_all_nodes = self.is_replicated() || catalog.state.config.is_on_database();
        let is_checked_by_owners = self.is_of_app() && is_same_for_all_nodes;
        let mut slot = (name.clone(), Range(0));
        for range in Range::all() {
            slot.1 = range;
            let local = self.local(range);
            let is_audited = local.is_audited.load(Ordering::Relaxed) && !learned.contains(&slot);
            let earlier_refusal = local.refusal.locked().clone();
            // This refusal applies to all ranges, and `audit_one` must not clear it.
            if matches!(earlier_refusal, Some(Refusal::KeyType(_))) {
                return;
            }
            if is_audited && earlier_refusal.is_none() {
                continue;
            }

            // A routine audit is a first check without any sign of a problem. Only such an audit is
            // skipped or slowed down.
            let is_routine = earlier_refusal.is_none() && !learned.contains(&slot);
            // The owners of an app open and check all its stores, and each node would find the
            // same.
            if is_routine && is_checked_by_owners {
                local.is_audited.store(true, Ordering::Relaxed);
                continue;
            }

            let audited = self.audit_one(&catalog, &slot, earlier_refusal).await;
            local.is_audited.store(audited.is_some(), Ordering::Relaxed);
            if is_routine && self.is_replicated() {
                tokio::time::sleep(REPLICATED_AUDIT_PAUSE).await;
            }
        }
    }

    /// Compares the storage of one range with its catalog entry, and sets or clears its refusal.
    /// `earlier` is the refusal that the caller has read. Returns `None` if the catalog or the
    /// storage is unavailable.
    async fn audit_one(
        &self,
        catalog: &Catalog,
        slot: &Slot,
        earlier: Option<Refusal>,
    ) -> Option<()> {
        // The entry is read first, because a store gets its token before the catalog does. In the
        // other order, an intact store could appear outdated.
        let entry = catalog.read(slot).await.ok()?.entry;
        let found = self.find(catalog, slot.1).await.ok()?;

        // A store that an earlier release has opened is not in the catalog. An entry with a store
        // ID comes from an owner, and is never replaced here.
        let token = match found {
            Found::Nothing => None,
            // A restored store was never opened with a token, and 0 stands for an unknown one.
            Found::Restored => Some(0),
            Found::Opened(token) => Some(token),
        };
        let adopt = |entry: Option<Entry>| {
            let token = token?;
            let is_newer = entry.is_none_or(|entry| entry.store.is_none() && entry.token < token);
            is_newer.then(|| Entry {
                token,
                ..Entry::default()
            })
        };
        // `update` reads the entry again and repeats the test, because an owner may have written
        // it.
        if adopt(entry).is_some() {
            catalog.update(slot, None, adopt).await.ok()?;
        }

        // An attempt to open the store in the meantime has the more recent result.
        if *self.local(slot.1).refusal.locked() == earlier {
            self.set_refusal(catalog, slot, Refusal::of(entry, found, earlier.as_ref()));
        }
        Some(())
    }

    /// Checks the key types once. If one is wrong, this node refuses the stores of all ranges.
    async fn check_keys(
        &self,
        guard: &Guard,
        catalog: &Catalog,
        first: Range,
    ) -> Result<(), KeyTypeError> {
        let inspect = async || {
            if self.is_of_app() {
                return Ok(());
            }
            let probes = &catalog.registry.probes;
            let verdict = self.inspect_keys(probes, &guard.types, first).await;
            if let Err(error) = &verdict {
                tracing::error!("this node refuses all stores: {error}");
                self.refuse_all(Some(Refusal::KeyType(error.clone())));
                catalog.state.nudge();
            }
            verdict
        };
        guard.keys_verdict.get_or_init(inspect).await.clone()
    }

    /// Returns whether the storage of any range has a store.
    pub(crate) async fn has_any_store(&self, catalog: &Catalog) -> Result<bool, OpenError> {
        let found = try_join_all(Range::all().map(|range| self.find(catalog, range))).await?;
        Ok(found.iter().any(|found| *found != Found::Nothing))
    }

    /// Returns whether the storage of a range has a store.
    pub(super) async fn has_store(&self, range: Range) -> Result<bool, OpenError> {
        let Some((_, catalog)) = self.guard() else {
            return Ok(false);
        };
        Ok(self.find(&catalog, range).await? != Found::Nothing)
    }

    async fn find(&self, catalog: &Catalog, range: Range) -> Result<Found, OpenError> {
        Ok(Found::among(&self.list(catalog, range).await?))
    }

    async fn list(&self, catalog: &Catalog, range: Range) -> Result<Vec<FileInfo>, OpenError> {
        let mut storage = (self.0.probe)(range.0);

        // A database lists all ranges in one statement, and needs no thread for that.
        let is_database = storage.row_backend().is_some();
        let listed = match storage.as_async().filter(|_| is_database) {
            Some(database) => database.list().await,
            None => {
                let listing = catalog.registry.probes.run(move || storage.list());
                listing.await.map_err(|error| failed(range, error))?
            }
        };

        match listed {
            Err(error) if error.kind == StorageErrorKind::NotFound => Ok(Vec::new()),
            listed => Ok(listed?),
        }
    }

    fn set_refusal(&self, catalog: &Catalog, (kind, range): &Slot, refusal: Option<Refusal>) {
        let before = std::mem::replace(&mut *self.local(*range).refusal.locked(), refusal.clone());
        if before == refusal {
            return;
        }
        match refusal {
            Some(refusal) => {
                tracing::error!(kind, %range, "this node refuses the store of a range: {refusal}")
            }
            None => {
                tracing::info!(kind, %range, "this node no longer refuses the store of a range")
            }
        }
        catalog.state.nudge();
    }

    /// Returns `None` for stores that no sharding uses.
    pub(super) fn guard(&self) -> Option<(Arc<Guard>, Arc<Catalog>)> {
        let guard = self.0.guard.locked().clone()?;
        let catalog = guard.catalog.upgrade()?;
        Some((guard, catalog))
    }
}

/// Records that a range has this store, unless a later owner has recorded one.
async fn record(
    catalog: &Catalog,
    slot: &Slot,
    known: Known,
    token: Token,
    store: &Store,
) -> Result<(), OpenError> {
    let new = Entry {
        token: token.0,
        store: Some(store.id().0),
        ..Entry::default()
    };
    let replace = |old: Option<Entry>| old.is_none_or(|old| old.token <= token.0).then_some(new);
    let known = catalog.update(slot, Some(known), replace).await;
    let known = known.map_err(|error| {
        failed(
            slot.1,
            format_args!("it cannot be recorded in the catalog of stores: {error}"),
        )
    })?;
    check_token(known.entry, token)
}

fn check_token(entry: Option<Entry>, token: Token) -> Result<(), OpenError> {
    match entry.map(|entry| Token(entry.token)) {
        Some(seen) if seen > token => Err(OpenError::Fenced { token, seen }),
        _ => Ok(()),
    }
}
