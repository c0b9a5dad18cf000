//! Identical replicas, whose authority is their database.
//!
//! A replica keeps nothing on its disk, and has a new name at each start. One table has the leases
//! and keys that a Raft store would have, the addresses of the replicas, and their secrets.
//!
//! - A lease cannot be renewed after a failover of the database, so all ranges then get new owners
//!   and higher fencing tokens, whichever grants were lost.
//! - A replica gossips and links only with the boots that have a row in its own database.
//! - Gossip declares no replica down by itself. A replica is gone when its row has expired, or
//!   after its [eviction].
//! - Of the replicas that reach the database but not each other, only some take leases.

mod address;
mod authority;
mod batches;
mod eviction;
mod links;
mod partition;
mod registry;
#[cfg(feature = "replicas")]
mod secrets;
mod trust;

use std::sync::Arc;
use std::time::Duration;

use treewarden_cluster::{Node, NodeConfig};
use treewarden_runtime::System;
use treewarden_sharding::Stores;

use self::authority::DatabaseAuthority;
use self::batches::Batches;
pub(super) use self::registry::Replica;
#[cfg(feature = "replicas")]
use self::secrets::Secrets;
use super::cluster::Foundation;
use super::database::Database;
use super::database_monitor::DatabaseMonitor;
use crate::base::data_dir::{DataDir, Mode};
use crate::base::{AppConfig, AppError, ON_POSTGRES};

/// The ID of the schema's owner. All replicas with access to the schema are one cluster.
const CLUSTER_ID: &str = "replicas";
/// The monitor can check rarely, because each renewal of the session also verifies the database.
const CHECK_EVERY: Duration = Duration::from_secs(2);

/// Checks the settings of a replica, and opens no connection.
#[cfg(feature = "replicas")]
pub(super) fn check(config: &AppConfig) -> Result<(), AppError> {
    address::advertised(&config.settings)?;
    let dir = config.settings.cluster_secrets.as_deref();
    dir.map(Secrets::from_dir).transpose().map(drop)
}

#[cfg(not(feature = "replicas"))]
pub(super) fn check(config: &AppConfig) -> Result<(), AppError> {
    match config.settings.cluster {
        Some(_) => Err(AppError::missing_feature("cluster", "app-replicas")),
        None => Ok(()),
    }
}

pub(super) fn check_node(node: &NodeConfig) -> Result<(), AppError> {
    match node.consensus_settings() {
        None => Ok(()),
        Some(_) => Err(AppError::invalid(
            "the setting cluster selects replicas without voters, but the node's configuration has \
             a section [consensus]; remove node_file or that section",
        )),
    }
}

/// Starts the node of a replica. `given` replaces its generated configuration.
pub(super) async fn start(
    system: &System,
    config: &mut AppConfig,
    given: Option<NodeConfig>,
) -> Result<Foundation, AppError> {
    check(config)?;
    given.as_ref().map(check_node).transpose()?;
    let name = &*config.name;
    let mode = Mode::ClusterOnPostgres;

    // A replica has a new name at each start, so the directory is checked without a node name. It
    // is never recorded, because a replica writes nothing to its disk.
    let dir = DataDir::check(config.dir(), name, mode, None)?;
    let database = Database::of(config, Some(ON_POSTGRES))?.expect("the settings were checked");
    database.check(mode, &dir).await?;
    let has_data = !database.store_names().await?.is_empty();
    let schema = database.service.clone();
    schema.identify(CLUSTER_ID.into(), Vec::new());
    schema.open_cluster_table().await?;

    let batches = Batches::start(schema.clone());
    let authority = DatabaseAuthority::new(batches.clone(), config.settings.fast_failover);
    let is_cluster = true;
    let monitor = DatabaseMonitor::register(system, name, &database, is_cluster);
    #[cfg_attr(not(feature = "replicas"), allow(unused_mut))]
    let mut children = vec![monitor.clone().child(CHECK_EVERY)];
    let policy = registry::ByDatabase::default();

    // With either configuration, the rows in the database decide which peers the node admits and
    // which it declares down. The app ends the node after its own children have stopped.
    let start = async |node: NodeConfig| {
        let node = node.relay_links().admission(policy.trust.clone());
        let node = node.policy(policy.clone()).stopped_by_owner();
        let started = Node::start(system, node).await;
        started.map(Arc::new)
    };
    let node = match given {
        Some(node) => start(node).await?,
        #[cfg(not(feature = "replicas"))]
        None => return Err(AppError::missing_feature("cluster", "app-replicas")),
        #[cfg(feature = "replicas")]
        None => {
            let secrets = match &config.settings.cluster_secrets {
                Some(dir) => Secrets::from_dir(dir)?,
                None => Secrets::from_database(name, &batches).await?,
            };
            let node =
                address::node_config(name, &config.settings, schema.local_ip().await).await?;
            let credentials = secrets.issue(name, node.name())?;
            let node = start(
                node.key(secrets.key.clone())
                    .credentials(credentials.clone()),
            )
            .await?;

            // This child renews the certificate, so the audit is told that no operator has to.
            children.push(secrets.child(node.clone(), credentials, batches));
            treewarden_operate::internal::declare_self_renewal(system);
            node
        }
    };
    let session = config.settings.session.map(|session| session.0);
    Ok(Foundation {
        replica: Some(Replica::new(
            name,
            node.clone(),
            authority.clone(),
            schema,
            policy,
            session,
        )),
        node,
        authority: Arc::new(authority),
        stores: Stores::new(move |range| database.of_range(range)),
        volumes: None,
        monitor: Some(monitor),
        has_data,
        children,
    })
}
