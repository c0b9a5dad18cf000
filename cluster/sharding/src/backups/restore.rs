//! Starts a cluster from a backup.
//!
//! Before the first store is opened, the Raft store records the cluster's *origin*: empty, or one
//! backup. It never changes. Every owner follows the origin rather than its own settings, so all
//! ranges come from the same backup and none starts empty.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::{OnceCell, Semaphore};
use tokio::time::sleep;
use treewarden_base::join::join_all;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::backup::service::{RestoreSource, RestoreState, ServiceBackup};
use treewarden_persistence::{OpenError, Store};
use treewarden_runtime::wire::codec::take_from_bytes;
use treewarden_runtime::{Failure, HealthProblem, MessageContext, System};

use super::owner::{self, Request};
use crate::authority::{AuthorityError, StoredKey};
use crate::catalog::Catalog;
use crate::service::others;
use crate::stores::Stores;
use crate::table::Range;

/// The number of ranges that one node restores at a time.
const CONCURRENCY: usize = 8;
const RETRY_AFTER: Duration = Duration::from_millis(250);
const ASK_TIMEOUT: Duration = Duration::from_secs(2);

pub(super) struct State {
    /// This node's setting.
    pub(super) wish: Mutex<Option<RestoreSource>>,
    origin: OnceCell<Option<RestoreSource>>,
    /// Why this node cannot follow its setting.
    problem: Mutex<Option<String>>,
    backup: OnceCell<ServiceBackup>,
    slots: Semaphore,
    /// The number of ranges that are being restored or wait for a slot.
    pending: AtomicUsize,
}

impl Default for State {
    fn default() -> Self {
        Self {
            wish: Mutex::default(),
            origin: OnceCell::new(),
            problem: Mutex::default(),
            backup: OnceCell::new(),
            slots: Semaphore::new(CONCURRENCY),
            pending: AtomicUsize::new(0),
        }
    }
}

pub(crate) fn register(system: &System, catalog: &Arc<Catalog>) {
    let weak = Arc::downgrade(catalog);
    system.health().add(move || {
        let catalog = weak.upgrade()?;
        let state = &catalog.backups.restore;
        let name = catalog.state.control_name();
        let problem = match (state.problem.locked().clone(), state.pending.load(Relaxed)) {
            (Some(problem), _) => {
                HealthProblem::not_ready(name, "the restore cannot start").with_detail(problem)
            }
            (None, 0) => return Some(Vec::new()),
            (None, left) => {
                let reason = format!("ranges that this node is restoring from a backup: {left}");
                HealthProblem::not_ready(name, reason)
            }
        };
        Some(vec![problem])
    });
}

/// Keeps a node that is set to restore a backup from taking ranges until the cluster agrees.
pub(crate) async fn until_decided(catalog: &Catalog) {
    let state = &catalog.backups.restore;
    if state.wish.locked().is_none() {
        return;
    }
    while let Err(error) = catalog.origin().await {
        // These are usual while a cluster starts, and their components report them.
        let is_unavailable = error.downcast_ref::<AuthorityError>().is_some()
            || error.downcast_ref::<OpenError>().is_some();
        let error = format!("{error:#}");
        let before = state.problem.locked().replace(error.clone());
        if !is_unavailable && before.as_ref() != Some(&error) {
            tracing::error!(
                error,
                "the restore cannot start, so this node takes no ranges"
            );
        }
        sleep(RETRY_AFTER).await;
    }
    *state.problem.locked() = None;
}

impl Catalog {
    /// Returns the entity types in the backup that this node is set to restore.
    pub(crate) async fn kinds_to_restore(&self) -> BTreeSet<String> {
        let Some(wish) = self.backups.restore.wish.locked().clone() else {
            return BTreeSet::new();
        };
        let reading = async {
            wish.open(&self.state.config.name)
                .await?
                .entity_types()
                .await
        };
        // The restore reports a backup that cannot be read.
        reading.await.unwrap_or_default()
    }

    /// Returns the backup that the cluster has started from, if any.
    pub(crate) async fn origin(&self) -> Result<Option<&RestoreSource>, Failure> {
        let origin = self
            .backups
            .restore
            .origin
            .get_or_try_init(|| self.decide());
        Ok(origin.await?.as_ref())
    }

    /// Returns the cluster's origin: the backup that it has started from, if any. If the Raft store
    /// records no origin yet, this node proposes one.
    async fn decide(&self) -> Result<Option<RestoreSource>, Failure> {
        let config = &self.state.config;
        let wish = self.backups.restore.wish.locked().clone();

        // Without a Raft store, the nodes cannot agree on an origin, so none of them restores.
        let Some(assignment) = &config.assignment else {
            return match wish {
                None => Ok(None),
                Some(_) => Err(Failure::msg(
                    "this sharding has no Raft store; restore its stores with \
                     ServiceBackup::restore_into before any node starts",
                )),
            };
        };

        let key = StoredKey {
            authority: assignment.authority.clone(),
            key: format!("sharding-origin/{}", config.name),
        };
        let mut proposal = None;
        let recorded: Option<RestoreSource> = loop {
            // Another node may have decided since this one failed to make its proposal.
            if let Some(stored) = key.read().await? {
                break take_from_bytes(&stored.value)?.0;
            }
            let Some(proposed) = proposal.take() else {
                // An error is kept until after the next read, because it does not matter if another
                // node has recorded an origin by then.
                proposal = Some(self.propose(wish.as_ref()).await);
                continue;
            };
            // The first write wins. Either way, the next round reads the recorded origin. With
            // `None`, the write succeeds only if the key does not exist.
            match key.write(postcard::to_vec(&proposed?)?, None).await {
                Ok(_) | Err(AuthorityError::Conflict) => {}
                Err(error) => return Err(error.into()),
            }
        };

        match (wish, recorded) {
            // A node that is not set to restore a backup uses the cluster's origin.
            (None, recorded) => Ok(recorded),
            // This fails if the setting names another backup. Otherwise it returns the recorded
            // backup, in the directory that this node's setting names.
            (Some(wish), Some(recorded)) => Ok(Some(wish.continuing(&recorded).await?)),
            (Some(wish), None) => Err(wish.refusal("has started without a backup").into()),
        }
    }

    /// Returns the origin to record. `wish` is the backup that this node is set to restore.
    async fn propose(
        &self,
        wish: Option<&RestoreSource>,
    ) -> Result<Option<RestoreSource>, Failure> {
        // The origin never changes, so an empty start would rule out another node's restore.
        let Some(wish) = wish else {
            let asks = others(&self.state.node)
                .into_iter()
                .map(|member| async move {
                    let peer = owner::on(&self.state, &member.id);
                    let ask = peer
                        .ask(Request::WantsRestore)
                        .context(MessageContext::new());
                    matches!(ask.timeout(ASK_TIMEOUT).await, Ok(true)).then_some(member.id.name)
                });
            return match join_all(asks).await.into_iter().flatten().next() {
                None => Ok(None),
                Some(node) => Err(Failure::msg(format!(
                    "the node {node} is set to restore a backup, but has not started the restore; \
                     see its health"
                ))),
            };
        };

        // Stores in the backup that no entity type uses would silently be left out.
        let backup = wish.open(&self.state.config.name).await?;
        let all = self.registry.all();
        let names: Vec<_> = all.iter().map(|stores| name_in(&backup, stores)).collect();
        let names = names.into_iter().collect::<Result<Vec<_>, _>>()?;
        if let Some(name) = backup
            .stores()
            .into_iter()
            .find(|store| !names.contains(&Some(*store)))
        {
            return Err(Failure::msg(format!(
                "failed to restore {wish}: it has the stores of the entity type {name:?}, which \
                 this program does not have"
            )));
        }

        // A restore needs empty stores. Existing ones would mix with the data of the backup.
        for stores in &all {
            if stores.has_any_store(self).await? {
                return Err(wish.refusal("already has stores").into());
            }
        }
        Ok(Some(backup.source()))
    }

    /// Restores a store that has just been opened, unless its range has been served before.
    ///
    /// `was_served` is whether the catalog records a store for the range.
    pub(crate) async fn restore(
        &self,
        (stores, range): (&Stores, Range),
        store: &Store,
        was_served: bool,
    ) -> Result<(), Failure> {
        let state = &self.backups.restore;
        let found = RestoreState::of(store).await?;

        // `found` is the store's record of an earlier restore. The source is `None` if the cluster
        // started empty or the range has been served.
        let source = match (self.origin().await?.filter(|_| !was_served), found) {
            (Some(source), Some(found)) if found.is_finished && found.source.id == source.id => {
                return Ok(());
            }
            // `restore_into` continues an unfinished restore, and fails if the store has other
            // data.
            (Some(source), _) => source,
            // The store has only a part of a backup, so it must not be served.
            (None, Some(found)) if !found.is_finished => {
                let source = found.source;
                return Err(Failure::msg(format!(
                    "it has an unfinished restore of {source}; finish that, or restore into new storage"
                )));
            }
            (None, _) => return Ok(()),
        };

        // The range is counted before it waits for a slot, so that the health check includes it.
        state.pending.fetch_add(1, Relaxed);
        let _pending = Pending(state);
        let _slot = state.slots.acquire().await;

        let open = async || {
            let opened = source.open(&self.state.config.name).await;
            opened.inspect(|_| tracing::info!("restoring the ranges of this node from {source}"))
        };
        let backup = state.backup.get_or_try_init(open).await?;

        // If all entity types of these stores are new, `name` is `None` and nothing is selected.
        let name = name_in(backup, stores)?;
        let select = |stores: &str, other| name == Some(stores) && other == range.0;
        Ok(backup.restore_into(store, select).await?)
    }
}

/// Returns the name that these stores have in a backup, or `None` if all their types are new.
fn name_in<'b>(backup: &'b ServiceBackup, stores: &Stores) -> Result<Option<&'b str>, Failure> {
    let kinds = stores.kinds();
    let mut names = backup.stores();
    names.retain(|name| kinds.iter().any(|kind| kind == name));
    match names.len() {
        0 | 1 => Ok(names.pop_first()),
        _ => Err(Failure::msg(format!(
            "the entity types {names:?} have separate stores in the backup, but share them here"
        ))),
    }
}

struct Pending<'a>(&'a State);

impl Drop for Pending<'_> {
    fn drop(&mut self) {
        self.0.pending.fetch_sub(1, Relaxed);
    }
}
