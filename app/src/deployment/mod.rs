//! [`Deployment`]: the only part of an app that differs between one process and a cluster.

mod cluster;
mod database;
mod database_monitor;
pub(crate) mod schema;
mod single;

use std::sync::Arc;

use futures_util::future::BoxFuture;
use treewarden_base::lease::Token;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::{Entities, Entity, Kind, ShardId};
use treewarden_persistence::Store;
use treewarden_persistence::backup::service::Backups;
use treewarden_runtime::{Failure, System};
use treewarden_sharding::Leaving;
use treewarden_supervisor::Supervisor;

pub(super) use self::cluster::Cluster;
pub(super) use self::database::store_name;
use self::single::Single;
use super::backups::placement;
use super::config::AppConfig;
use super::error::AppError;
use super::ranges::Ranges;

/// Returns the store of a shard that this process owns with this fencing token.
pub(super) type StoreOf =
    Arc<dyn Fn(ShardId, Token) -> BoxFuture<'static, Result<Store, Failure>> + Send + Sync>;

type Work = Box<dyn Fn(Ranges, Store) -> BoxFuture<'static, Result<(), Failure>> + Send + Sync>;

pub(super) enum Deployment {
    Single(Single),
    Cluster(Cluster),
}

impl Deployment {
    pub(super) async fn open(system: &System, config: &mut AppConfig) -> Result<Self, AppError> {
        Ok(match cluster::node_config(config)? {
            Some(node) => Self::Cluster(Cluster::open(system, config, node).await?),
            None => Self::Single(Single::open(system, config).await?),
        })
    }

    pub(super) fn cluster(&self) -> Option<&Cluster> {
        match self {
            Self::Single(_) => None,
            Self::Cluster(cluster) => Some(cluster),
        }
    }

    pub(super) fn store_of(&self) -> StoreOf {
        match self {
            Self::Single(single) => single.store_of(),
            Self::Cluster(cluster) => Arc::new(cluster.stores.by_shard()),
        }
    }

    /// Adds an entity type. The store of a range stays open while its entities run.
    pub(super) fn add<E>(&mut self, kind: Kind<E>) -> Result<Entities<String, E::Msg>, AppError>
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
            Self::Cluster(cluster) => {
                let added = cluster.sharding.kind_with_stores(kind, &cluster.stores);
                added.map_err(AppError::invalid)
            }
        }
    }

    /// Runs `work` once for each store that this process owns, from the moment it owns it.
    ///
    /// The future is dropped before the store is closed. After an error or a panic, or if the store
    /// was opened again, the work restarts with backoff. `what` names it in the log.
    pub(super) fn for_each_store<F>(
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
            Self::Cluster(cluster) => cluster.stores.for_each_range(what, move |range, store| {
                work(Ranges::One(super::ranges::Range(range)), store)
            }),
        }
    }

    /// Like [`for_each_store`](Self::for_each_store). In a cluster, the work gets a signal when its
    /// range moves, and the move waits until it has returned.
    pub(super) fn for_each_store_gracefully<F>(
        &mut self,
        what: &str,
        work: impl Fn(Ranges, Store, Option<Leaving>) -> F + Send + Sync + 'static,
    ) where
        F: Future<Output = Result<(), Failure>> + Send + 'static,
    {
        let Self::Cluster(Cluster { stores, .. }) = self else {
            return self.for_each_store(what, move |ranges, store| work(ranges, store, None));
        };
        stores.for_each_range_gracefully(what, move |range, store, leaving| {
            work(
                Ranges::One(super::ranges::Range(range)),
                store,
                Some(leaving),
            )
        });
    }

    pub(super) fn backups(&self, system: &System, config: &AppConfig) -> Backups {
        match self {
            Self::Single(single) => {
                Backups::new(system, &config.name, config.backups(), single.source())
            }
            Self::Cluster(cluster) => cluster.sharding.backups_with(config.backups(), placement),
        }
    }

    pub(super) fn into_supervisor(self, id: &str) -> Supervisor {
        match self {
            Self::Single(single) => single.into_supervisor(id),
            Self::Cluster(cluster) => cluster.into_supervisor(id),
        }
    }
}
