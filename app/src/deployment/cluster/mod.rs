//! A node of a cluster, with one store for each range on volumes or in PostgreSQL.

mod clocks;
mod disks;
mod formats;
mod gossip;
mod peers;
mod reports;
mod suspects;

use std::sync::Arc;
use std::time::Duration;

use treewarden_cluster::node::ConsensusSettings;
use treewarden_cluster::{Node, NodeConfig};
use treewarden_consensus::{Consensus, ConsensusConfig};
use treewarden_runtime::System;
use treewarden_sharding::{Sharding, ShardingConfig, Stores};
use treewarden_supervisor::{Child, Supervisor};
use treewarden_volumes::{Volumes, VolumesConfig};

use self::peers::{Peers, RaftAgreement};
use super::database::{Database, store_name};
use super::database_monitor::DatabaseMonitor;
use super::database_owner::Membership;
use super::{StartOrder, Wiring};
use crate::base::backups::restore_source;
use crate::base::data_dir::{self, DataDir, Mode};
use crate::base::{AppConfig, AppError};
use crate::node::{Disk, Shared, disk};

const REPLICAS: usize = 3;
/// The Raft log keeps about three files, although a checkpoint soon makes their entries obsolete.
const RAFT_FILE_LENGTH: u64 = 16 << 20;

/// How long a leaving node waits for its last replies to other nodes. It is the default timeout of
/// a call, because the node relays the replies to the calls that it has handed to the next owners.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(30);

pub(crate) struct Cluster {
    pub(crate) peers: Arc<Peers>,
    pub(crate) stores: Stores,
    format_level: Box<Child>,
    database_monitor: Option<(Arc<DatabaseMonitor>, Membership)>,
}

/// Returns the node's configuration, or `None` if the app runs in one process.
pub(super) fn node_config(config: &mut AppConfig) -> Result<Option<NodeConfig>, AppError> {
    if let Some(node) = config.node.take() {
        return Ok(Some(node));
    }
    let Some(file) = &config.settings.node_file else {
        return Ok(None);
    };
    let node = NodeConfig::from_file(file)?;
    // By default a node keeps its Raft data beside its file. An app has a directory for data.
    let beside_file = file.with_file_name(data_dir::CONSENSUS);
    let Some(settings) = node
        .consensus_settings()
        .filter(|it| it.dir() == beside_file)
    else {
        return Ok(Some(node));
    };
    let dir = config.dir().join(data_dir::CONSENSUS);
    let settings = ConsensusSettings::new(settings.voters(), dir).map_err(AppError::invalid)?;
    Ok(Some(node.consensus(settings)))
}

/// Checks the node file, unless the program has replaced it.
pub(super) fn check(config: &AppConfig) -> Result<(), AppError> {
    let (None, Some(file)) = (&config.node, &config.settings.node_file) else {
        return Ok(());
    };
    let node = NodeConfig::from_file(file)?;
    voter_count(&node)?;
    let checked = node.check();
    checked.map_err(|error| AppError::Invalid(format!("{}: {error}", file.display())))
}

fn voter_count(node: &NodeConfig) -> Result<usize, AppError> {
    let voters = node.consensus_settings().map(|it| it.voters().len());
    voters.ok_or_else(|| {
        AppError::invalid(
            "the node's configuration has no section [consensus]; add it on all nodes, with the \
             same voters = [\"a\", \"b\", \"c\"]",
        )
    })
}

impl Cluster {
    pub(super) async fn open(
        system: &System,
        config: &mut AppConfig,
        node: NodeConfig,
    ) -> Result<Self, AppError> {
        let voters = voter_count(&node)?;
        let name = &*config.name;
        let mode = match config.settings.database_url {
            Some(_) => Mode::ClusterOnPostgres,
            None => Mode::Cluster,
        };
        let dir = DataDir::check(config.dir(), name, mode, Some(node.name()))?;
        let database = Database::of(config, Some(node.cluster_identity().0))?;
        let membership = Membership::of(&node);
        let mut has_data = false;
        if let Some(database) = &database {
            database.check(mode, &dir).await?;
            has_data = !database.store_names().await?.is_empty();
        }
        let restore = restore_source(config)?;
        let gossip = gossip::Gossip::default();
        let node = Arc::new(Node::start(system, gossip.configure(node)).await?);
        dir.record().await?;

        let raft = ConsensusConfig::of(&node).map_err(AppError::invalid)?;
        let consensus = Consensus::new(node.clone(), raft).map_err(AppError::invalid)?;
        let database_monitor = database.as_ref().map(|it| {
            (
                DatabaseMonitor::register(system, name, it, true),
                membership,
            )
        });
        let (volumes, stores) = match database {
            Some(database) => (None, Stores::new(move |range| database.of_range(range))),
            None => {
                let replicas = config.settings.replicas.unwrap_or(voters.min(REPLICAS));
                let volumes =
                    VolumesConfig::new(name, &consensus, dir.path.join(data_dir::VOLUMES))
                        .log_file_length(disk::file_length(&dir.path).min(RAFT_FILE_LENGTH));
                let volumes = Volumes::new(node.clone(), volumes.replicas(replicas));
                let replicated = volumes.clone();
                let stores = Stores::new(move |range| replicated.storage(store_name(range)));
                (Some(volumes), stores)
            }
        };
        let mut sharding = ShardingConfig::new(name, &consensus);
        if let Some(session) = config.settings.session {
            sharding = sharding.session(session.0);
        }
        let sharding = Sharding::new(node.clone(), sharding);
        let sharding = sharding.map_err(AppError::invalid)?;
        if let Some(source) = restore {
            sharding.restore_from(source);
        }
        let peers = Arc::new(Peers {
            app: name.into(),
            node,
            consensus,
            sharding,
            volumes,
            formats: config.formats.clone(),
            has_data,
            announced: Arc::default(),
        });
        gossip.attach(&peers);
        Ok(Self {
            format_level: Box::new(peers.clone().format_level_child()),
            peers,
            stores: stores.of_app().index_cache(config.index_cache()),
            database_monitor,
        })
    }

    pub(super) fn shared(&self, system: &System, config: &AppConfig) -> Arc<Shared> {
        let agreement = RaftAgreement(Arc::downgrade(&self.peers));
        Shared::new(system, config, peers::PROFILE, Arc::new(agreement))
    }

    /// The children stop in reverse, so ranges move away while the volumes still serve.
    pub(super) fn into_supervisor(self, id: &str) -> Supervisor {
        let peers = &self.peers;
        let monitor = self
            .database_monitor
            .map(|(monitor, membership)| monitor.node_child(membership, peers.consensus.clone()));
        Supervisor::one_for_one(id)
            .intensity(5, Duration::from_secs(30))
            .child(peers.consensus.child())
            .children(peers.volumes.as_ref().map(Volumes::child))
            .children(monitor)
            .child(*self.format_level)
            .child(peers.sharding.child())
    }
}

impl Peers {
    /// Adds the monitors of a node, and the work that copies the format level to its stores.
    pub(super) fn install(self: Arc<Self>, wiring: &mut Wiring) {
        let system = wiring.shared.system.clone();
        wiring.add_child(StartOrder::Monitors, reports::child(&system, self.clone()));
        wiring.add_child(StartOrder::Monitors, clocks::child(&system, self.clone()));
        let formats = self.formats.clone();
        wiring
            .deployment
            .for_each_store("formats", move |_, store| {
                formats::copy_level(formats.clone(), store)
            });
        let disk = Disk::register(&wiring.shared, &wiring.config, false);
        let child = disk.child(move |disk| disks::share(self.clone(), disk));
        wiring.add_child(StartOrder::Disk, child);
    }
}

/// Leaves the cluster after the app has stopped.
pub(crate) async fn retire(node: &Node) {
    let requests = node.retire(LEAVE_TIMEOUT).await.asks_left;
    if requests > 0 {
        tracing::warn!(
            target: "treewarden::app",
            requests, "left the cluster before all requests of other nodes had their replies"
        );
    }
}
