//! [`Sharding`]: the public handle.

use std::collections::BTreeSet;
use std::fmt;
use std::pin::Pin;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::{Entities, Entity, Key, Kind, ShardId};
use treewarden_persistence::actor::Stored;
use treewarden_runtime::Failure;
use treewarden_supervisor::{Child, Shutdown, Supervisor};

use crate::config::{NameError, ShardingConfig, check_name};
use crate::kind::{RemoteKey, Router, ShardedKind};
use crate::reminders::ShardedReminders;
use crate::report::{self, EntityLocation, Report};
use crate::shared::Shared;
use crate::state::NodeState;
use crate::stores::Stores;
use crate::table::Range;
use crate::{actions, admin, backups, cycles, health, metrics, service};

/// One node's handle to a set of entity types that are sharded over a cluster. Clones share the
/// same state.
///
/// For one actor per key, prefer `#[treewarden::entity]` in an app, which sets up its own sharding.
/// Use this type for entities without stored state, or for another lease provider.
///
/// Every node runs the same setup: it adds all [entity types](Self::kind), and then starts the
/// [child](Self::child) in its supervision tree.
///
#[doc = include_str!("kind/upgrades.md")]
#[derive(Clone)]
pub struct Sharding {
    pub(crate) shared: Arc<Shared>,
    children: Arc<Mutex<Vec<Child>>>,
}

impl Sharding {
    /// Creates a sharding on `node`. Nothing runs until its [child](Self::child) is started.
    ///
    /// # Errors
    ///
    /// Returns an error if the name in `config` is empty, longer than 64 bytes, or contains a slash
    /// or a control character.
    pub fn new(node: Arc<Node>, config: ShardingConfig) -> Result<Self, NameError> {
        config.check()?;
        let system = node.system().clone();
        let shared = Arc::new(Shared::new(Arc::new(NodeState::new(node, config))));
        metrics::register(&system, &shared);
        health::register(&system, &shared);
        actions::register(&system, &shared);
        admin::register(&system, &shared);
        backups::register(&system, &shared.catalog);
        Ok(Self {
            shared,
            children: Arc::default(),
        })
    }

    /// Adds an entity type, and returns a handle that reaches its entities on any node.
    ///
    /// # Errors
    ///
    /// Returns an error if the type's name is taken, or breaks the rules for [names](Self::new).
    pub fn kind<E>(&self, kind: Kind<E>) -> Result<Entities<E::Key, E::Msg>, NameError>
    where
        E: Entity,
        E::Key: RemoteKey,
        E::Msg: RemoteMessage,
    {
        self.add(kind, None)
    }

    /// Adds an entity type whose journals are in `stores`. Pass the same stores for all types, so
    /// that each range has one store. It is closed before the range moves.
    ///
    /// # Errors
    ///
    /// See [`kind`](Self::kind).
    pub fn kind_with_stores<E>(
        &self,
        kind: Kind<E>,
        stores: &Stores,
    ) -> Result<Entities<E::Key, E::Msg>, NameError>
    where
        E: Entity,
        E::Key: RemoteKey,
        E::Msg: RemoteMessage,
    {
        self.add(kind, Some(stores.clone()))
    }

    /// Creates the reminders of an entity type that was added [with these
    /// stores](Self::kind_with_stores). Call it once for the type, before [`child`](Self::child).
    pub fn reminders<K, M, R>(
        &self,
        entities: &Entities<K, M>,
        stores: &Stores,
    ) -> ShardedReminders<K, R>
    where
        K: RemoteKey,
        M: From<R> + Send + 'static,
        R: Stored + Send + 'static,
    {
        let (reminders, child) = ShardedReminders::new(self.shared.state.clone(), entities, stores);
        self.children.locked().push(child);
        let mut by_kind = self.shared.related.reminders.locked();
        by_kind.insert(entities.kind().to_string(), reminders.erased());
        reminders
    }

    fn add<E>(
        &self,
        kind: Kind<E>,
        stores: Option<Stores>,
    ) -> Result<Entities<E::Key, E::Msg>, NameError>
    where
        E: Entity,
        E::Key: RemoteKey,
        E::Msg: RemoteMessage,
    {
        let sharded = ShardedKind::new(self.shared.state.clone(), stores.clone());
        let can_have_timers = kind.can_have_durable_timers();
        let (entities, child) = kind.child_with(Arc::new(Router::new(&sharded)));
        sharded.attach(&entities);
        let state = &self.shared.state;
        entities.join_wait_scope(cycles::scope(&state.node), &state.config.name);
        check_name("entity type", entities.kind())?;
        if !self.shared.add(sharded) {
            return Err(NameError::taken(entities.kind().to_string()));
        }
        if let Some(stores) = stores {
            let is_named = entities.shards().has_named_journals();
            stores.register::<E::Key>(&self.shared.catalog, entities.kind(), is_named);
            if can_have_timers {
                stores.wake_for_timers(&entities);
            }
        }
        self.children.locked().push(child);
        Ok(entities)
    }

    /// Returns the child that runs this sharding. Call it once, after adding all entity types, and
    /// place it after the child of the Raft store.
    ///
    /// When the child is stopped, it first hands its ranges to other nodes. It gives up if none has
    /// moved for twice [`hand_over_within`](ShardingConfig::hand_over_within) plus one second, and
    /// after six times as long in total. When it is killed,
    /// it closes its ranges and stores and releases its leases in the background.
    pub fn child(&self) -> Child {
        let shared = self.shared.clone();
        backups::install(&shared);
        // The time to hand off the ranges, to stop the remaining entities, and to release the
        // leases.
        let limit =
            service::leave_max(&shared) + shared.state.config.hand_over + Duration::from_secs(4);
        let service = Child::task("service", move |cx| service::run(cx, shared.clone()));
        let kinds = std::mem::take(&mut *self.children.locked());
        let state = &self.shared.state;
        let name = format!("sharding-{}", state.config.name);
        Supervisor::one_for_one(name)
            .intensity(4, Duration::from_secs(10))
            .child(cycles::child(state.node.clone(), &state.config.name))
            .children(kinds)
            .child(service.shutdown(Shutdown::Timeout(limit)))
            .into()
    }

    /// Moves all ranges to other nodes, and returns how many this node still owns after `limit`.
    /// The entities keep handling messages in the meantime.
    ///
    /// The node gets no ranges until its [child](Self::child) restarts. Stopping the child also
    /// drains the node.
    pub async fn drain(&self, limit: Duration) -> usize {
        service::leave(&self.shared, limit).await
    }

    /// Accepts that the store of a range of the entity type `kind` is lost.
    ///
    /// The range continues with the store that this node finds, which may be outdated, or with an
    /// empty one. **The acknowledged writes in the lost store are given up**, and that store is
    /// refused if it reappears. Call this on the node that owns the range and reports it in its
    /// health. Operators can use the action `accept-store-loss` instead.
    ///
    /// A store that several entity types share is given up for all of them. If the node refuses all
    /// stores because `kind` now uses other [`Stores`] than before, this gives up the previous data
    /// of `kind` in all ranges instead.
    ///
    /// # Errors
    ///
    /// Returns an error if this node does not own the range, does not refuse its store, or cannot
    /// open a store. A retry is safe.
    pub async fn accept_store_loss(&self, kind: &str, range: u16) -> Result<(), Failure> {
        health::accept_store_loss(&self.shared, kind, Some(range))
            .await
            .map(drop)
    }

    /// Returns whether the [child](Self::child) is running. Not part of the public API.
    #[doc(hidden)]
    #[must_use]
    pub fn is_running(&self) -> bool {
        self.shared.is_running.load(Ordering::Relaxed)
    }

    /// Sets whether this node does without a session. It then closes all its ranges at once, and
    /// only forwards messages. Not part of the public API.
    #[doc(hidden)]
    pub fn stand_aside(&self, is_aside: bool) {
        self.shared.state.stands_aside.send_replace(is_aside);
    }

    /// Returns the owner of a key, according to the latest assignment that this node knows.
    pub fn locate(&self, key: &impl Key) -> EntityLocation {
        report::locate(&self.shared.state, ShardId::of(key))
    }

    /// Waits until a node is lost that has held this range at any time since this call. Not part of
    /// the public API.
    #[doc(hidden)]
    pub fn failover(&self, range: u16) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        let state = self.shared.state.clone();
        let range = Range(range);
        let mut tables = state.tables();
        let mut known = tables.borrow_and_update().clone();
        Box::pin(async move {
            let mut holders = BTreeSet::new();
            while tables.changed().await.is_ok() {
                let older = std::mem::replace(&mut known, tables.borrow_and_update().clone());
                let old = older.place(range);
                let new = known.place(range);
                holders.extend(old.owner.iter().chain(&old.from).cloned());
                let is_replaced = old.owner.is_some() && new.token != old.token && new.was_lost();
                if is_replaced || holders.iter().any(|holder| state.is_lost(holder)) {
                    return;
                }
            }
        })
    }

    /// Returns the assignment and the state of this node.
    pub fn report(&self) -> Report {
        report::report(&self.shared)
    }
}

impl fmt::Debug for Sharding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sharding")
            .field("name", &self.shared.state.config.name)
            .field("node", &self.shared.state.name)
            .finish_non_exhaustive()
    }
}
