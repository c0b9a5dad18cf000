//! [`Deployment`]: the only part of an app that differs between one process and a cluster.

#[cfg(feature = "cluster")]
mod cluster;
pub(crate) mod conversion;
mod database;
mod database_monitor;
#[cfg(feature = "cluster")]
mod database_owner;
#[cfg(feature = "postgres")]
mod postgres;
pub(crate) mod schema;
mod single;
#[cfg(not(feature = "cluster"))]
mod without_cluster;

use std::sync::Arc;

use futures_util::future::BoxFuture;
use treewarden_base::lease::Token;
use treewarden_entities::{Entities, Entity, Kind, ShardId};
use treewarden_persistence::Store;
use treewarden_persistence::backup::service::Backups;
use treewarden_runtime::{Failure, System};
use treewarden_supervisor::Supervisor;
#[cfg(feature = "cluster")]
pub(super) use {
    treewarden_cluster::remote::RemoteMessage, treewarden_sharding::Leaving,
    treewarden_volumes::Volumes,
};

#[cfg(feature = "cluster")]
pub(super) use self::cluster::Cluster;
#[cfg(feature = "cluster")]
pub(super) use self::database::store_name;
use self::single::Single;
#[cfg(not(feature = "cluster"))]
pub(super) use self::without_cluster::{Leaving, RemoteMessage, Volumes};
use super::config::AppConfig;
use super::error::AppError;
use super::ranges::Ranges;

/// Returns the store of a shard that this process owns with this fencing token.
pub(super) type StoreOf =
    Arc<dyn Fn(ShardId, Token) -> BoxFuture<'static, Result<Store, Failure>> + Send + Sync>;

type Work = Box<dyn Fn(Ranges, Store) -> BoxFuture<'static, Result<(), Failure>> + Send + Sync>;

pub(super) enum Deployment {
    Single(Single),
    #[cfg(feature = "cluster")]
    Cluster(Cluster),
}

impl Deployment {
    pub(super) async fn open(system: &System, config: &mut AppConfig) -> Result<Self, AppError> {
        #[cfg(feature = "cluster")]
        if let Some(node) = cluster::node_config(config)? {
            return Ok(Self::Cluster(Cluster::open(system, config, node).await?));
        }
        #[cfg(not(feature = "cluster"))]
        if config.settings.node_file.is_some() {
            return Err(AppError::missing_feature("node_file", "app-cluster"));
        }
        Ok(Self::Single(Single::open(system, config).await?))
    }

    /// Checks the node's configuration and the database URL, and opens nothing.
    pub(super) fn check(config: &AppConfig) -> Result<(), AppError> {
        #[cfg(feature = "cluster")]
        cluster::check(config)?;
        #[cfg(not(feature = "cluster"))]
        if config.settings.node_file.is_some() {
            return Err(AppError::missing_feature("node_file", "app-cluster"));
        }
        database::Database::of(config, None).map(drop)
    }

    pub(super) fn is_cluster(&self) -> bool {
        !matches!(self, Self::Single(_))
    }

    pub(super) fn volumes(&self) -> Option<&Volumes> {
        match self {
            Self::Single(_) => None,
            #[cfg(feature = "cluster")]
            Self::Cluster(cluster) => cluster.volumes.as_ref(),
        }
    }

    #[cfg(feature = "cluster")]
    pub(super) fn cluster(&self) -> Option<&Cluster> {
        match self {
            Self::Single(_) => None,
            Self::Cluster(cluster) => Some(cluster),
        }
    }

    pub(super) fn store_of(&self) -> StoreOf {
        match self {
            Self::Single(single) => single.store_of(),
            #[cfg(feature = "cluster")]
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
            #[cfg(feature = "cluster")]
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
            #[cfg(feature = "cluster")]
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
        #[cfg(feature = "cluster")]
        if let Self::Cluster(Cluster { stores, .. }) = self {
            return stores.for_each_range_gracefully(what, move |range, store, leaving| {
                let ranges = Ranges::One(super::ranges::Range(range));
                work(ranges, store, Some(leaving))
            });
        }
        self.for_each_store(what, move |ranges, store| work(ranges, store, None));
    }

    pub(super) fn backups(&self, system: &System, config: &AppConfig) -> Backups {
        match self {
            Self::Single(single) => {
                Backups::new(system, &config.name, config.backups(), single.source())
            }
            #[cfg(feature = "cluster")]
            Self::Cluster(cluster) => cluster
                .sharding
                .backups_with(config.backups(), super::backups::placement),
        }
    }

    pub(super) fn into_supervisor(self, id: &str) -> Supervisor {
        match self {
            Self::Single(single) => single.into_supervisor(id),
            #[cfg(feature = "cluster")]
            Self::Cluster(cluster) => cluster.into_supervisor(id),
        }
    }
}

#[cfg(all(test, not(any(feature = "cluster", feature = "postgres"))))]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_setting_without_its_feature_is_refused_and_creates_no_data() {
        for (variable, feature) in [
            ("TREEWARDEN__NODE_FILE", "app-cluster"),
            ("TREEWARDEN__DATABASE_URL", "app-postgres"),
        ] {
            let dir = tempfile::tempdir().unwrap();
            let config = AppConfig::from_variables("shop", [(variable, "any")]).unwrap();
            let opened = crate::App::open(&System::new("test"), config.data_dir(dir.path())).await;
            assert!(
                matches!(&opened, Err(AppError::Invalid(text)) if text.contains(feature)),
                "{opened:?}"
            );
            assert_eq!(dir.path().read_dir().unwrap().count(), 0);
        }
    }
}
