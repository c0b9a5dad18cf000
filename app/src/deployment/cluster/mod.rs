//! A node of a cluster, with one store for each range on volumes or in PostgreSQL.

mod boots;
mod capacity;
mod clocks;
mod database_access;
mod disks;
mod entity_types;
mod formats;
mod gossip;
mod peers;
mod probation;
mod reports;
mod suspects;

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use treewarden_cluster::node::ConsensusSettings;
use treewarden_cluster::{Node, NodeConfig};
use treewarden_consensus::{Consensus, ConsensusConfig};
use treewarden_runtime::System;
use treewarden_sharding::{Authority, Sharding, ShardingConfig, Stores};
use treewarden_supervisor::{Child, Supervisor};
use treewarden_volumes::{Volumes, VolumesConfig};

use self::boots::Boots;
use self::peers::{ClusterAgreement, Peers};
use super::database::{Database, store_name};
use super::database_monitor::DatabaseMonitor;
use super::database_owner::Membership;
use super::replicas::{self, Replica};
use super::{StartOrder, Wiring};
use crate::base::backups::restore_source;
use crate::base::data_dir::{self, DataDir, Mode};
use crate::base::{AppConfig, AppError, add_check};
use crate::node::{Disk, Shared, disk};
use crate::protocol::KnownTypes;

const REPLICAS: usize = 3;
/// The Raft log keeps about three files, although a checkpoint soon makes their entries obsolete.
const RAFT_FILE_LENGTH: u64 = 16 << 20;

/// How long a leaving node waits for its last replies to other nodes. It is the default timeout of
/// a call, because the node relays the replies to the calls that it has handed to the next owners.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(30);

pub(crate) struct Cluster {
    pub(crate) peers: Arc<Peers>,
    pub(crate) stores: Stores,
    /// The children that start before the sharding.
    children: Vec<Child>,
}

/// A running node with its authority and its storage.
pub(super) struct Foundation {
    pub(super) node: Arc<Node>,
    pub(super) authority: Arc<dyn Authority>,
    pub(super) stores: Stores,
    pub(super) volumes: Option<Volumes>,
    /// The monitor of the database, if the stores are there.
    pub(super) monitor: Option<Arc<DatabaseMonitor>>,
    /// Whether the database has stores.
    pub(super) has_data: bool,
    pub(super) children: Vec<Child>,
    pub(super) replica: Option<Arc<Replica>>,
}

/// Returns the node's configuration, if the program or the settings have one.
fn node_config(config: &mut AppConfig) -> Result<Option<NodeConfig>, AppError> {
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
        .filter(|settings| settings.dir() == beside_file)
    else {
        return Ok(Some(node));
    };
    let dir = config.dir().join(data_dir::CONSENSUS);
    let settings = ConsensusSettings::new(settings.voters(), dir).map_err(AppError::invalid)?;
    Ok(Some(node.consensus(settings)))
}

/// Checks the node file, unless the program has replaced it.
pub(super) fn check(config: &AppConfig) -> Result<(), AppError> {
    replicas::check(config)?;
    let (None, Some(file)) = (&config.node, &config.settings.node_file) else {
        return Ok(());
    };
    let node = NodeConfig::from_file(file)?;
    if config.is_replica() {
        replicas::check_node(&node)?;
    } else {
        _ = voter_count(&node)?;
    }
    let checked = node.check();
    checked.map_err(|error| AppError::Invalid(format!("{}: {error}", file.display())))
}

fn voter_count(node: &NodeConfig) -> Result<usize, AppError> {
    let voters = node
        .consensus_settings()
        .map(|settings| settings.voters().len());
    voters.ok_or_else(|| {
        AppError::invalid(
            "the node's configuration has no section [consensus]; add it on all nodes, with the \
             same voters = [\"a\", \"b\", \"c\"]",
        )
    })
}

impl Foundation {
    /// Starts a node whose authority, which grants the leases of ranges, is a Raft store. The
    /// stores of the ranges are in PostgreSQL if the settings name a database, and otherwise on
    /// volumes.
    async fn with_voters(
        system: &System,
        config: &mut AppConfig,
        mut node: NodeConfig,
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
        let mut boots = None;
        if let Some(database) = &database {
            database.check(mode, &dir).await?;
            has_data = !database.store_names().await?.is_empty();

            // A cluster on a copy of this database can have the same names, secrets and addresses.
            // Each start of a node has a unique ID, its boot. The boots that are registered in the
            // database keep the two clusters apart.
            let admission = Boots::read(&*database.service).await?;
            node = node.admission(admission.clone());
            boots = Some((admission, database.service.clone()));
        }

        // The node must outlive the app's children, so the app ends it with `retire`. The directory
        // is recorded only after the start, so that wrong settings leave no record behind.
        let node = Arc::new(Node::start(system, node.stopped_by_owner()).await?);
        dir.record().await?;

        let raft = ConsensusConfig::of(&node).map_err(AppError::invalid)?;
        let consensus = Consensus::new(node.clone(), raft).map_err(AppError::invalid)?;
        let mut children = Vec::new();
        if let Some((boots, schema)) = boots {
            children.push(boots.child(name, node.clone(), schema, config.formats.clone()));
        }
        children.push(consensus.child());
        let is_cluster = true;
        let monitor = database
            .as_ref()
            .map(|database| DatabaseMonitor::register(system, name, database, is_cluster));
        if let Some(monitor) = &monitor {
            let monitor = monitor.clone();
            children.push(monitor.node_child(membership, consensus.clone(), node.clone()));
        }
        let (volumes, stores) = match database {
            Some(database) => (None, Stores::new(move |range| database.of_range(range))),
            None => {
                let replicas = config.settings.replicas.unwrap_or(voters.min(REPLICAS));
                let mut volumes =
                    VolumesConfig::new(name, &consensus, dir.path.join(data_dir::VOLUMES))
                        .log_file_length(disk::file_length(&dir.path).min(RAFT_FILE_LENGTH));
                if let Some(count) = config.settings.volumes {
                    volumes = volumes.volumes(count);
                }
                let volumes = Volumes::new(node.clone(), volumes.replicas(replicas));
                children.push(volumes.child());
                children.push(capacity::child(node.clone(), volumes.clone(), replicas));
                let replicated = volumes.clone();
                let stores = Stores::new(move |range| replicated.storage(store_name(range)));
                (Some(volumes), stores)
            }
        };
        Ok(Self {
            node,
            authority: Arc::new(consensus),
            stores,
            volumes,
            monitor,
            has_data,
            children,
            replica: None,
        })
    }
}

impl Cluster {
    /// Starts the node, or returns `None` if the app runs in one process.
    pub(super) async fn open(
        system: &System,
        config: &mut AppConfig,
    ) -> Result<Option<Self>, AppError> {
        let node = node_config(config)?;
        if node.is_none() && !config.is_replica() {
            return Ok(None);
        }

        let restore = restore_source(config)?;

        // The node's partition policy needs the sharding, which needs a running node. `attach`
        // therefore completes the policy below.
        let gossip = gossip::Gossip::default();
        let Foundation {
            node,
            authority,
            stores,
            volumes,
            monitor,
            has_data,
            mut children,
            replica,
        } = match node {
            Some(node) if !config.is_replica() => {
                Foundation::with_voters(system, config, gossip.configure(node)).await?
            }

            // An identical replica has its database as its authority, and its own partition policy.
            node => replicas::start(system, config, node).await?,
        };

        let mut sharding_config =
            ShardingConfig::by_authority(config.name.clone(), authority.clone());
        if let Some(session) = config.settings.session {
            sharding_config = sharding_config.session(session.0);
        }
        let sharding = Sharding::new(node.clone(), sharding_config).map_err(AppError::invalid)?;
        if let Some(source) = restore {
            sharding.restore_from(source);
        }

        let peers = Arc::new(Peers {
            app: config.name.clone(),
            node,
            authority,
            sharding,
            volumes,
            formats: config.formats.clone(),
            has_data,
            announced: Arc::default(),
            types: Default::default(),
        });
        add_check(system, &peers, Peers::type_problems);
        gossip.attach(&peers);

        children.extend(replica.map(|replica| replica.child(peers.sharding.clone())));
        children.push(peers.clone().format_level_child());
        children.extend(monitor.map(|monitor| database_access::child(peers.clone(), monitor)));

        Ok(Some(Self {
            peers,
            stores: stores.of_app().index_cache(config.index_cache()),
            children,
        }))
    }

    pub(super) fn shared(&self, system: &System, config: &AppConfig) -> Arc<Shared> {
        let agreement = ClusterAgreement(Arc::downgrade(&self.peers));
        Shared::new(system, config, peers::PROFILE, Arc::new(agreement))
    }

    pub(super) fn declared_types(&self) -> &OnceLock<KnownTypes> {
        &self.peers.types.declared
    }

    /// The children stop in reverse, so ranges move away while the volumes still serve.
    pub(super) fn into_supervisor(self, id: &str) -> Supervisor {
        Supervisor::one_for_one(id)
            .intensity(5, Duration::from_secs(30))
            .children(self.children)
            .child(self.peers.sharding.child())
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
        // A replica does not use its disk.
        let Some(raft) = self.authority.raft().cloned() else {
            return;
        };
        let disk = Disk::register(&wiring.shared, &wiring.config, false);
        let child = disk.child(move |disk| disks::share(self.clone(), raft.clone(), disk));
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
