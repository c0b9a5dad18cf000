//! [`Sharding`]: what users hold.

use std::fmt;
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
use crate::kind::{Part, RemoteKey, Way};
use crate::reminders::ShardedReminders;
use crate::report::{self, Report, Whereabouts};
use crate::shared::Shared;
use crate::space::Space;
use crate::stores::Stores;
use crate::{figures, health, offers, service};

/// A node's share of entities that live on all nodes of a cluster. Clones are the same share.
///
/// The same on each node: [kinds](Self::kind) first, then the [child](Self::child).
#[derive(Clone)]
pub struct Sharding {
    shared: Arc<Shared>,
    children: Arc<Mutex<Vec<Child>>>,
}

impl Sharding {
    /// The share of `node`. Nothing is started: that is what the [child](Self::child) does.
    ///
    /// # Errors
    ///
    /// The name of the sharding can't be one.
    pub fn new(node: Arc<Node>, config: ShardingConfig) -> Result<Self, NameError> {
        config.check()?;
        let system = node.system().clone();
        let shared = Arc::new(Shared::new(Arc::new(Space::new(node, config))));
        figures::show(&system, &shared);
        health::register(&system, &shared);
        offers::offer(&system, &shared);
        Ok(Self {
            shared,
            children: Arc::default(),
        })
    }

    /// Entities of this kind, wherever they are: the handle works as in one process.
    ///
    /// # Errors
    ///
    /// The name of the kind can't be one, or there is a kind with this name already.
    pub fn kind<E>(&self, kind: Kind<E>) -> Result<Entities<E::Key, E::Msg>, NameError>
    where
        E: Entity,
        E::Key: RemoteKey,
        E::Msg: RemoteMessage,
    {
        self.add(kind, None)
    }

    /// The same for entities that have their journals in `stores`: those are closed before a range goes to another node.
    ///
    /// # Errors
    ///
    /// As [`kind`](Self::kind).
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

    /// Reminders for a kind that was made [with these stores](Self::kind_with_stores). Ask for them once, before the [child](Self::child).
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
        let (reminders, child) = ShardedReminders::new(self.shared.space.clone(), entities, stores);
        self.children.locked().push(child);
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
        let part = Part::new(self.shared.space.clone(), stores.clone());
        let (entities, child) = kind.child_with(Arc::new(Way(Arc::downgrade(&part))));
        part.attach(&entities);
        check_name("entity type", entities.kind())?;
        if !self.shared.add(part) {
            return Err(NameError::taken(entities.kind().to_string()));
        }
        if let Some(stores) = stores {
            stores.register::<E::Key>(&self.shared.catalog, entities.kind());
        }
        self.children.locked().push(child);
        Ok(entities)
    }

    /// The child that runs it all, for the tree of the node. Ask for it once, when all kinds are there; put it behind the child of the replicated store.
    ///
    /// When it is stopped, other nodes take over first, for as long as [hand-overs](ShardingConfig::hand_over_within) may take. Then it ends.
    pub fn child(&self) -> Child {
        let shared = self.shared.clone();
        // To leave, to end what still runs, and to give things back.
        let limit =
            service::leave_max(&shared) + shared.space.config.hand_over + Duration::from_secs(4);
        let service = Child::task("service", move |cx| service::run(cx, shared.clone()));
        let kinds = std::mem::take(&mut *self.children.locked());
        let name = format!("sharding-{}", self.shared.space.config.name);
        Supervisor::one_for_one(name)
            .intensity(4, Duration::from_secs(10))
            .children(kinds)
            .child(service.shutdown(Shutdown::Timeout(limit)))
            .into()
    }

    /// Has other nodes take over all that is here, and returns how many of the 256 ranges found nobody within `limit`. Messages are handled meanwhile.
    ///
    /// The node gets nothing any more until its [child](Self::child) starts anew. Stopping the child does this too.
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
    /// # Errors
    ///
    /// Returns an error if this node does not own the range, does not refuse its store, or cannot
    /// open a store. A retry is safe.
    pub async fn accept_store_loss(&self, kind: &str, range: u16) -> Result<(), Failure> {
        health::accept_store_loss(&self.shared, kind, Some(range))
            .await
            .map(drop)
    }

    /// Where an entity lives, and why, as far as this node knows.
    pub fn locate(&self, key: &impl Key) -> Whereabouts {
        report::locate(&self.shared.space, ShardId::of(key))
    }

    /// Who has what, and what this node has to do with it.
    pub fn report(&self) -> Report {
        report::report(&self.shared)
    }
}

impl fmt::Debug for Sharding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sharding")
            .field("name", &self.shared.space.config.name)
            .field("node", &self.shared.space.name)
            .finish_non_exhaustive()
    }
}
