//! Backups and restores of all stores of a sharding.
//!
//! The node that takes a backup first makes a consistent [`cut`]. Each [`owner`] pauses the commits
//! of its stores until all owners have done so. The cut is therefore what a power failure of the
//! whole cluster would have left, however the entities communicate.
//!
//! In a [`restore`], the owner of each range fills its store before anything else can use it.

mod cut;
mod owner;
mod restore;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock};

use treewarden_base::sync::MutexExt;
use treewarden_persistence::Store;
use treewarden_persistence::backup::service::internal::{PartId, Placement};
use treewarden_persistence::backup::service::{BackupConfig, Backups, RestoreSource};

pub(crate) use self::owner::expose;
pub(crate) use self::restore::{register, until_decided};
use crate::Sharding;
use crate::shared::Shared;
use crate::stores::Stores;

/// What one node knows about the backups and the restore of a sharding.
#[derive(Default)]
pub(crate) struct State {
    /// It is set if this node takes part in backups.
    placement: OnceLock<Placement>,
    /// The open stores of the ranges that this node owns.
    stores: Mutex<BTreeMap<PartId, Arc<Store>>>,
    cuts: owner::Cuts,
    restore: restore::State,
}

impl Sharding {
    /// Sets up backups of all [`Stores`] of this sharding. Call it once on every node, before
    /// [`child`](Self::child), and start the [child of the result](Backups::child) after that one.
    ///
    /// A backup is a consistent cut of all ranges. To make it, all writes pause for one round trip
    /// between the nodes, and for at most four seconds if a node fails just then. Each owner keeps
    /// the stores of all its ranges open.
    pub fn backups(&self, config: BackupConfig) -> Backups {
        self.backups_with(Some(config), |_| Some(0))
    }

    #[doc(hidden)]
    pub fn backups_with(&self, config: Option<BackupConfig>, placement: Placement) -> Backups {
        let state = &self.shared.state;
        let source = Arc::downgrade(&self.shared);
        self.shared
            .catalog
            .backups
            .placement
            .get_or_init(|| placement);
        let system = state.node.system();
        Backups::new(system, &state.config.name, config, cut::Source(source))
    }

    /// Makes a new cluster start with the data of a backup. Call it on every node, before
    /// [`child`](Self::child). The sharding must use the Raft store, and have the name and the
    /// sets of [`Stores`] that the backup was taken with.
    ///
    /// The first node records the backup in the Raft store. Each range is then restored by its
    /// owner before it serves, also after a restart or on a node that did not call this. The call
    /// has no effect once the restore has finished.
    ///
    /// A restore never overwrites data. If the cluster has other data, or if the backup cannot be
    /// read, this node takes no ranges, is not ready, and reports the reason in its health.
    pub fn restore_from(&self, source: RestoreSource) {
        *self.shared.catalog.backups.restore.wish.locked() = Some(source);
    }
}

/// Returns the name of a set of stores in a backup.
fn name_of(stores: &Stores) -> String {
    stores.kinds().into_iter().min().unwrap_or_default()
}

/// Makes each owner open its stores and list them, if backups or a restore need that.
pub(crate) fn install(shared: &Shared) {
    let state = &shared.catalog.backups;
    if state.placement.get().is_none() && state.restore.wish.locked().is_none() {
        return;
    }
    for stores in shared.catalog.registry.all() {
        let state = state.clone();
        let name = name_of(&stores);
        stores.for_each_range("backups", move |range, store| {
            let stores = name.clone();
            let listed = Listed::new(state.clone(), PartId { stores, range }, store);
            async move {
                let _listed = listed;
                std::future::pending().await
            }
        });
    }
}

/// Lists a store until its range leaves or the store is replaced.
struct Listed(Arc<State>, PartId, Arc<Store>);

impl Listed {
    fn new(state: Arc<State>, part: PartId, store: Store) -> Self {
        let store = Arc::new(store);
        state.stores.locked().insert(part.clone(), store.clone());
        Self(state, part, store)
    }
}

impl Drop for Listed {
    fn drop(&mut self) {
        let Self(state, part, store) = self;
        let mut stores = state.stores.locked();
        if stores
            .get(part)
            .is_some_and(|known| Arc::ptr_eq(known, store))
        {
            stores.remove(part);
        }
    }
}
