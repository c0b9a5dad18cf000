//! [`Links`], which manages one node's connections to other nodes and the actors that it exposes.
//!
//! A link is one TCP connection, dialed by the node that uses the references. Messages go out on
//! it, and credit, replies and actor exits come back. Two nodes that use each other's actors
//! therefore have two independent links, and each [lane](Lane) is a separate link. Only the newest
//! link from one boot on one lane is served. An older link ends completely before the newer one is
//! read.

mod accepting;
mod dialing;
pub(crate) mod directory;
mod exposing;
mod membership;
mod relay;
mod shutdown;
pub(crate) mod status;

use std::{
    fmt, io,
    net::SocketAddr,
    sync::{
        Arc, Mutex, Weak,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use tokio::{
    runtime::Handle,
    sync::{Semaphore, watch},
    task::JoinSet,
    time::sleep,
};
use treewarden_base::{drivers::MissingDriver, env::HashMap, sync::MutexExt};
use treewarden_membership::swim::NodeId;
use treewarden_runtime::plumbing::wire::Site;

use self::{
    accepting::{Served, accept},
    dialing::drive,
    directory::Directory,
    relay::{route::Via, tunnel},
};
use crate::{
    config::{CLUSTER_BYTES_MAX, LinkConfig, LinkConfigError},
    connection::{
        auth::LinkKeys,
        handshake::Local,
        pipe::{StopSender, stopped},
    },
    counters::LinkCounters,
    inbound::{
        Awaited,
        deliveries::{Deliveries, DeliveryId},
        exposed::Exposures,
    },
    lane::Lane,
    outbound::{peer::Peer, ticket::Unsent},
    transport::Transport,
};

/// The incoming and outgoing links of one node.
///
/// Dropping this value releases the listening address immediately and closes all links in the
/// background. [`shutdown`](Self::shutdown) also waits until they are closed.
pub struct Links {
    pub(crate) shared: Arc<Shared>,
    local_addr: SocketAddr,
}

/// The identity with which [`Links`] authenticate.
#[derive(Debug)]
pub struct LinkIdentity {
    /// The name and boot of this node.
    pub id: NodeId,
    /// The name of the cluster, of at most 768 bytes. Nodes of other clusters are refused.
    pub cluster: String,
    /// The keys that all nodes of the cluster share.
    pub keys: LinkKeys,
}

/// The state that link handles and tasks share. Cluster-wide names and groups also use it.
#[doc(hidden)]
pub struct Shared {
    local: Mutex<Local>,
    pub(crate) config: LinkConfig,
    pub(crate) directory: Arc<dyn Directory>,
    /// Dropped when the links close, so that the address can be bound again.
    transport: Mutex<Option<Arc<dyn Transport>>>,
    pub(crate) counters: Arc<LinkCounters>,
    site: Site,
    exposures: Arc<Exposures>,
    peers: Mutex<HashMap<(NodeId, Lane), Arc<Peer>>>,
    callers: Mutex<HashMap<(NodeId, Lane), Served>>,
    routes: Mutex<HashMap<NodeId, watch::Sender<Via>>>,
    tunnels: Semaphore,
    next_link: AtomicU64,
    next_delivery: AtomicU64,
    deliveries: Arc<Mutex<Deliveries<Awaited>>>,
    handshakes: Arc<Semaphore>,
    closed: AtomicBool,
    /// The number of flushes in progress. It changes only under the lock of `peers`.
    flushes: AtomicU64,
    stop: StopSender,
    runtime: Handle,
    tasks: Mutex<JoinSet<()>>,
    /// Held while a shutdown waits for `tasks`, which wakes only one waiter.
    joining: tokio::sync::Mutex<()>,
}

impl Links {
    /// Starts accepting links on `transport`. Outgoing links are opened when references are used.
    ///
    /// # Errors
    ///
    /// Returns an error if the configuration is invalid, the transport has no address, or the tokio
    /// runtime has no timers. Nothing is started then.
    ///
    /// # Panics
    ///
    /// Panics outside a tokio runtime.
    pub fn start(
        transport: impl Transport + 'static,
        identity: LinkIdentity,
        config: LinkConfig,
        directory: Arc<dyn Directory>,
    ) -> Result<Self, LinksError> {
        config.validate().map_err(LinksError::Config)?;
        if identity.cluster.len() > CLUSTER_BYTES_MAX {
            let bytes = identity.cluster.len();
            return Err(LinksError::Config(LinkConfigError::ClusterName { bytes }));
        }

        // Without timers, the tasks would panic later, where the caller cannot see it.
        let runtime = Handle::current();
        let timer = MissingDriver::Timers.detect(|| sleep(Duration::ZERO));
        drop(timer.map_err(|missing| LinksError::Io(missing.into()))?);

        let transport: Arc<dyn Transport> = Arc::new(transport);
        let local_addr = transport.local_addr().map_err(LinksError::Io)?;
        let shared = Arc::new(Shared {
            local: Mutex::new(Local {
                id: identity.id,
                cluster: identity.cluster,
                keys: identity.keys,
                message_bytes_max: config.message_bytes_max,
                timeout: config.connect_timeout,
            }),
            // `Semaphore::new` panics above this limit.
            handshakes: Arc::new(Semaphore::new(
                config.handshakes_max.min(Semaphore::MAX_PERMITS),
            )),
            config,
            directory,
            transport: Mutex::new(Some(transport.clone())),
            counters: Arc::default(),
            site: Site::unique(),
            exposures: Arc::default(),
            peers: Mutex::default(),
            callers: Mutex::default(),
            routes: Mutex::default(),
            tunnels: Semaphore::new(tunnel::TUNNELS_MAX),
            // The number 0 marks a tunnel or a probe.
            next_link: AtomicU64::new(1),
            next_delivery: AtomicU64::new(1),
            deliveries: Arc::default(),
            closed: AtomicBool::new(false),
            flushes: AtomicU64::new(0),
            stop: watch::Sender::new(None),
            runtime,
            tasks: Mutex::default(),
            joining: tokio::sync::Mutex::default(),
        });

        shared.spawn(accept(shared.clone(), transport));
        Ok(Self { shared, local_addr })
    }

    /// Returns the address at which this node accepts links.
    pub fn local_addr(&self) -> SocketAddr {
        self.local_addr
    }

    /// Returns a weak handle for names and groups. It keeps no link open.
    #[doc(hidden)]
    pub fn weak(&self) -> Weak<Shared> {
        Arc::downgrade(&self.shared)
    }

    /// See [`Directory::closes_unused_links`].
    #[doc(hidden)]
    pub fn closes_unused(&self) -> bool {
        self.shared.directory.closes_unused_links()
    }

    /// Returns the number of open links from other nodes.
    #[doc(hidden)]
    pub fn incoming(&self) -> usize {
        self.shared.callers.locked().len()
    }

    /// Returns the nodes whose links go through a relay, each with its relay.
    #[doc(hidden)]
    pub fn relayed(&self) -> std::collections::BTreeMap<NodeId, NodeId> {
        let routes = self.shared.routes.locked();
        let routes = routes.iter();
        routes
            .filter_map(|(node, via)| Some((node.clone(), via.borrow().clone()?)))
            .collect()
    }

    /// Returns the counters of all links since the start.
    pub fn counters(&self) -> &LinkCounters {
        &self.shared.counters
    }

    /// Uses other keys for future handshakes. Established links stay open.
    pub fn set_keys(&self, keys: LinkKeys) {
        self.shared.local.locked().keys = keys;
    }
}

impl Shared {
    /// Returns the number by which references inside messages find this node.
    pub fn site(&self) -> Site {
        self.site
    }

    /// Returns the counters of all links.
    pub fn counters(&self) -> Arc<LinkCounters> {
        self.counters.clone()
    }

    /// Returns the runtime on which the link tasks run.
    pub fn runtime(&self) -> &Handle {
        &self.runtime
    }

    pub(crate) fn peer(self: &Arc<Self>, node: &NodeId, lane: Lane) -> Arc<Peer> {
        let mut peers = self.peers.locked();
        let link = (node.clone(), lane);
        if let Some(peer) = peers.get(&link) {
            return peer.clone();
        }
        let peer = Peer::new(
            link.clone(),
            &self.config,
            &self.counters,
            Arc::downgrade(self),
        );
        if self.flushes.load(Ordering::Relaxed) > 0 {
            peer.start_flush();
        }
        if self.closed.load(Ordering::SeqCst) {
            peer.end(Unsent::ShutDown);
        } else {
            peers.insert(link, peer.clone());
        }
        peer
    }

    /// Returns the node's peers on all lanes that have been used.
    pub(crate) fn peers_of(&self, node: &NodeId) -> Vec<Arc<Peer>> {
        let peers = self.peers.locked();
        let of_lane = |lane| peers.get(&(node.clone(), lane)).cloned();
        Lane::ALL.into_iter().filter_map(of_lane).collect()
    }

    pub(crate) fn is_down(&self, node: &NodeId) -> bool {
        self.directory.locate(node) == directory::Location::Down
    }

    /// Returns the name and boot of this node.
    pub fn id(&self) -> NodeId {
        self.local.locked().id.clone()
    }

    /// Returns this node's handshake parameters.
    pub(crate) fn local(&self) -> Local {
        self.local.locked().clone()
    }

    /// Returns the transport, or `None` after the links were closed.
    pub(crate) fn transport(&self) -> Option<Arc<dyn Transport>> {
        self.transport.locked().clone()
    }

    pub(crate) fn next_link(&self) -> u64 {
        self.next_link.fetch_add(1, Ordering::Relaxed)
    }

    pub(crate) fn next_delivery(&self) -> DeliveryId {
        DeliveryId {
            boot: self.local.locked().id.boot,
            number: self.next_delivery.fetch_add(1, Ordering::Relaxed),
        }
    }

    pub(crate) fn spawn_dial(self: &Arc<Self>, peer: Arc<Peer>, pause: Duration) {
        self.spawn(drive(peer, self.clone(), pause));
    }

    pub(crate) fn spawn_until_closed(&self, task: impl Future<Output = ()> + Send + 'static) {
        let mut stop = self.stop.subscribe();
        self.spawn(async move {
            tokio::select! {
                () = task => {}
                _ = stopped(&mut stop) => {}
            }
        });
    }

    #[track_caller]
    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let mut tasks = self.tasks.locked();
        while tasks.try_join_next().is_some() {}
        tasks.spawn_on(treewarden_base::task::reporting(task), &self.runtime);
    }
}

/// The reason why links were not started.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum LinksError {
    /// The configuration is invalid.
    #[error("{0}")]
    Config(LinkConfigError),
    /// The transport failed, or the tokio runtime has no timers.
    #[error("{0}")]
    Io(io::Error),
}

impl From<LinksError> for io::Error {
    fn from(error: LinksError) -> Self {
        match error {
            LinksError::Config(error) => Self::new(io::ErrorKind::InvalidInput, error),
            LinksError::Io(error) => error,
        }
    }
}

impl fmt::Debug for Links {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Links")
            .field("id", &self.shared.local().id)
            .field("addr", &self.local_addr)
            .field("exposed", &self.shared.exposures)
            .finish_non_exhaustive()
    }
}
