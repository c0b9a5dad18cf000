//! [`Deployment`]: the only part of an app that differs between one process and a cluster.
//!
//! Higher layers add their parts to a [`Wiring`], and at run time use the deployment's
//! [`Agreement`](crate::node::Agreement) and [`Profile`](crate::node::Profile).

pub(crate) mod alone;
#[cfg(feature = "cluster")]
pub(crate) mod cluster;
mod conversion;
mod database;
mod database_monitor;
#[cfg(feature = "cluster")]
mod database_owner;
pub(crate) mod entity_types;
#[cfg(feature = "postgres")]
mod postgres;
mod read_lease;
#[cfg(feature = "cluster")]
mod replicas;
pub(crate) mod schema;
mod single;
mod wiring;
#[cfg(not(feature = "cluster"))]
mod without_cluster;

use std::io;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use treewarden_entities::{Entities, Entity, Kind};
use treewarden_persistence::Store;
use treewarden_persistence::backup::service::Backups;
use treewarden_runtime::{Failure, System};
use treewarden_supervisor::{Child, Supervisor};

#[cfg(feature = "cluster")]
use self::cluster::Cluster;
use self::single::Single;
pub(crate) use self::wiring::*;
#[cfg(not(feature = "cluster"))]
pub(crate) use self::without_cluster::{Leaving, Volumes};
use crate::base::{AppConfig, AppError, Ranges};
#[cfg(feature = "cluster")]
use crate::base::{Range, backups::placement};
use crate::node::{Shared, StoreOf};
use crate::protocol::{KnownTypes, RemoteMessage};
#[cfg(feature = "cluster")]
pub(crate) use {treewarden_sharding::Leaving, treewarden_volumes::Volumes};

type Work = Box<dyn Fn(Ranges, Store) -> BoxFuture<'static, Result<(), Failure>> + Send + Sync>;

pub(crate) enum Deployment {
    Single(Single),
    #[cfg(feature = "cluster")]
    Cluster(Cluster),
}

impl Deployment {
    pub(crate) async fn open(system: &System, config: &mut AppConfig) -> Result<Self, AppError> {
        #[cfg(feature = "cluster")]
        if let Some(cluster) = Cluster::open(system, config).await? {
            return Ok(Self::Cluster(cluster));
        }
        #[cfg(not(feature = "cluster"))]
        without_cluster::check(config)?;
        Ok(Self::Single(Single::open(system, config).await?))
    }

    /// Checks the node's configuration and the database URL, and opens nothing.
    pub(crate) fn check(config: &AppConfig) -> Result<(), AppError> {
        #[cfg(feature = "cluster")]
        cluster::check(config)?;
        #[cfg(not(feature = "cluster"))]
        without_cluster::check(config)?;
        database::Database::of(config, None).map(drop)
    }

    fn shared(&self, system: &System, config: &AppConfig) -> Arc<Shared> {
        match self {
            Self::Single(single) => {
                Shared::new(system, config, alone::PROFILE, Arc::new(single.agreement()))
            }
            #[cfg(feature = "cluster")]
            Self::Cluster(cluster) => cluster.shared(system, config),
        }
    }

    /// Returns the child that receives the suspects of other nodes, if there can be any. It calls
    /// `on_start` at each start.
    #[cfg_attr(not(feature = "cluster"), allow(unused_variables))]
    pub(crate) fn suspects_child(&self, on_start: fn() -> io::Result<()>) -> Option<Child> {
        match self {
            Self::Single(_) => None,
            #[cfg(feature = "cluster")]
            Self::Cluster(cluster) => Some(cluster.peers.clone().suspects_child(on_start)),
        }
    }

    pub(crate) fn member(&self) -> Member {
        #[cfg(feature = "cluster")]
        return Member(self.cluster().map(|cluster| cluster.peers.node.clone()));
        #[cfg(not(feature = "cluster"))]
        Member()
    }

    pub(crate) fn volumes(&self) -> Option<&Volumes> {
        match self {
            Self::Single(_) => None,
            #[cfg(feature = "cluster")]
            Self::Cluster(cluster) => cluster.peers.volumes.as_ref(),
        }
    }

    #[cfg(feature = "cluster")]
    pub(crate) fn cluster(&self) -> Option<&Cluster> {
        match self {
            Self::Single(_) => None,
            Self::Cluster(cluster) => Some(cluster),
        }
    }

    pub(crate) fn store_of(&self) -> StoreOf {
        match self {
            Self::Single(single) => single.store_of(),
            #[cfg(feature = "cluster")]
            Self::Cluster(cluster) => Arc::new(cluster.stores.by_shard()),
        }
    }

    /// Adds an entity type. The store of a range stays open while its entities run.
    pub(crate) fn add<E>(&mut self, kind: Kind<E>) -> Result<Entities<String, E::Msg>, AppError>
    where
        E: Entity<Key = String>,
        E::Msg: RemoteMessage,
    {
        match self {
            Self::Single(single) => {
                let (entities, child) = kind.child();
                single.entity_types.push(child);
                Ok(entities)
            }
            #[cfg(feature = "cluster")]
            Self::Cluster(cluster) => {
                let added = cluster
                    .peers
                    .sharding
                    .kind_with_stores(kind, &cluster.stores);
                added.map_err(AppError::invalid)
            }
        }
    }

    /// Declares the entity types of this release. It serves nothing if it may have renamed one.
    pub(crate) fn declare_types(&self, release: KnownTypes) {
        let declared = match self {
            Self::Single(single) => single.declared_types(),
            #[cfg(feature = "cluster")]
            Self::Cluster(cluster) => cluster.declared_types(),
        };
        declared.get_or_init(|| release);
    }

    /// Runs `work` once for each store that this process owns, from the moment it owns it.
    ///
    /// The future is dropped before the store is closed. After an error or a panic, or if the store
    /// was opened again, the work restarts with backoff. `what` names it in the log.
    pub(crate) fn for_each_store<F>(
        &mut self,
        what: impl Into<String>,
        work: impl Fn(Ranges, Store) -> F + Send + Sync + 'static,
    ) where
        F: Future<Output = Result<(), Failure>> + Send + 'static,
    {
        match self {
            Self::Single(single) => {
                let work: Work = Box::new(move |ranges, store| Box::pin(work(ranges, store)));
                single.works.push((what.into(), work));
            }
            #[cfg(feature = "cluster")]
            Self::Cluster(cluster) => cluster.stores.for_each_range(what, move |range, store| {
                work(Ranges::One(Range(range)), store)
            }),
        }
    }

    /// Like [`for_each_store`](Self::for_each_store). In a cluster, the work gets a signal when its
    /// range moves, and the move waits until it has returned.
    pub(crate) fn for_each_store_gracefully<F>(
        &mut self,
        what: &str,
        work: impl Fn(Ranges, Store, Option<Leaving>) -> F + Send + Sync + 'static,
    ) where
        F: Future<Output = Result<(), Failure>> + Send + 'static,
    {
        #[cfg(feature = "cluster")]
        if let Self::Cluster(Cluster { stores, .. }) = self {
            return stores.for_each_range_gracefully(what, move |range, store, leaving| {
                let ranges = Ranges::One(Range(range));
                work(ranges, store, Some(leaving))
            });
        }
        self.for_each_store(what, move |ranges, store| work(ranges, store, None));
    }

    pub(crate) fn backups(&self, system: &System, config: &AppConfig) -> Backups {
        match self {
            Self::Single(single) => {
                Backups::new(system, &config.name, config.backups(), single.source())
            }
            #[cfg(feature = "cluster")]
            Self::Cluster(cluster) => cluster
                .peers
                .sharding
                .backups_with(config.backups(), placement),
        }
    }

    pub(crate) fn into_supervisor(self, id: &str) -> Supervisor {
        match self {
            Self::Single(single) => single.into_supervisor(id),
            #[cfg(feature = "cluster")]
            Self::Cluster(cluster) => cluster.into_supervisor(id),
        }
    }
}

/// The place of this process in its cluster, if it has one. It outlasts the app's child.
#[derive(Clone, Default)]
pub(crate) struct Member(#[cfg(feature = "cluster")] Option<Arc<treewarden_cluster::Node>>);

impl Member {
    /// Leaves the cluster after the app has stopped.
    pub(crate) async fn leave(self) {
        #[cfg(feature = "cluster")]
        if let Some(node) = self.0 {
            cluster::retire(&node).await;
        }
    }
}
