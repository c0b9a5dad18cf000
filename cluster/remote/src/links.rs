//! [`Links`], which manages one node's connections to other nodes and the actors that it exposes.
//!
//! A link is one TCP connection, dialed by the node that uses the references. Messages go out on
//! it, and credit, replies and actor exits come back. Two nodes that use each other's actors
//! therefore have two independent links, and each [lane](Lane) is a separate link. Only the newest
//! link from one boot on one lane is served. An older link ends completely before the newer one is
//! read.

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
    time::{sleep, timeout},
};
use treewarden_base::env::HashMap;
use treewarden_runtime::ActorRef;
use treewarden_runtime::plumbing::{erased, wire::Site};

use super::{
    TARGET_BYTES_MAX,
    auth::LinkKeys,
    config::{CLUSTER_BYTES_MAX, LinkConfig, LinkConfigError},
    counters::{LinkCount, LinkCounters},
    deliveries::{Deliveries, DeliveryId},
    dial::{drive, note_end},
    directory::{Directory, Location},
    endpoint::Resolver,
    error::{ExposeError, LinkError},
    exposed::Exposures,
    frame::{self, Frame, Refusal},
    handshake::{self, Caller, Greeted, Local},
    inbound::{self, Awaited, LinkEnvironment},
    lane::Lane,
    message::RemoteMessage,
    peer::{Peer, TargetKey},
    pipe::{StopSender, stopped},
    reference::RemoteRef,
    relay::{route::Via, tunnel},
    ticket::Unsent,
};
use treewarden_base::{drivers::MissingDriver, sync::MutexExt};
use treewarden_membership::swim::NodeId;

use crate::transport::{Arriving, Transport};

/// The delay after `accept` fails, for example for lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// The timeout of a flush, as a multiple of the `close_timeout`.
const FLUSH_TIMEOUT_FACTOR: u32 = 5;

/// The interval at which a flush checks for confirmations.
const FLUSH_CHECK_INTERVAL: Duration = Duration::from_millis(5);

/// The incoming and outgoing links of one node.
///
/// Dropping this value releases the listening address immediately and closes all links in the
/// background. [`shutdown`](Self::shutdown) also waits until they are closed.
pub struct Links {
    shared: Arc<Shared>,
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
    exposures: Exposures,
    peers: Mutex<HashMap<(NodeId, Lane), Arc<Peer>>>,
    callers: Mutex<HashMap<(NodeId, Lane), Served>>,
    pub(crate) routes: Mutex<HashMap<NodeId, watch::Sender<Via>>>,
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
}

/// Keeps the links from accepting the application's messages until it is dropped.
struct Flush<'l>(&'l Shared);

impl Drop for Flush<'_> {
    fn drop(&mut self) {
        let peers = self.0.peers.locked();
        if self.0.flushes.fetch_sub(1, Ordering::Relaxed) == 1 {
            peers.values().for_each(|peer| peer.end_flush());
        }
    }
}

/// A link that is being served.
struct Served {
    link: u64,
    stop: StopSender,
    /// Closed when all tasks of the link have stopped.
    ended: watch::Receiver<()>,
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
            exposures: Exposures::default(),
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
        });

        shared.spawn(accept(shared.clone(), transport));
        Ok(Self { shared, local_addr })
    }

    /// Returns the address at which this node accepts links.
    pub fn local_addr(&self) -> SocketAddr {
        self.local_addr
    }

    /// Makes an actor reachable from other nodes under a name of 1 to [`TARGET_BYTES_MAX`] bytes.
    ///
    /// The name belongs to the actor's address. It survives restarts, and is released when the
    /// address is gone.
    ///
    /// # Errors
    ///
    /// See [`ExposeError`]. Exposing the same actor under the same name again succeeds.
    pub fn expose<M: RemoteMessage>(
        &self,
        name: &str,
        target: &ActorRef<M>,
    ) -> Result<(), ExposeError> {
        self.shared.expose(name, target)
    }

    /// Like [`expose`](Self::expose), for an actor that accepts only messages of type `W`.
    ///
    /// # Errors
    ///
    /// See [`ExposeError`].
    #[doc(hidden)]
    pub fn expose_as<W: RemoteMessage, M: From<W> + Send + 'static>(
        &self,
        name: &str,
        target: &ActorRef<M>,
    ) -> Result<(), ExposeError> {
        self.shared.exposures.insert::<W, M>(name, target)?;
        self.shared.withdraw_when_gone(name, target);
        Ok(())
    }

    /// Lets the actor that is [exposed](Self::expose) as `name` also accept messages of type `W`,
    /// which are converted with `From`.
    ///
    /// `W` is usually an earlier version of the actor's messages during a rolling upgrade, or a
    /// subset of them.
    ///
    /// # Errors
    ///
    /// Returns [`ExposeError::NotExposed`] if `target` is not exposed as `name`.
    pub fn expose_also<W: RemoteMessage, M: From<W> + Send + 'static>(
        &self,
        name: &str,
        target: &ActorRef<M>,
    ) -> Result<(), ExposeError> {
        self.shared.exposures.also::<W, M>(name, target)
    }

    /// Removes a name, and returns whether it was exposed. Open channels to the actor stay open
    /// until their senders close them.
    pub fn withdraw(&self, name: &str) -> bool {
        self.shared.exposures.remove(name, None)
    }

    /// Returns a reference to the actor that `node` exposes as `name`.
    ///
    /// Nothing is checked or sent until the reference is used. A name of more than
    /// [`TARGET_BYTES_MAX`] bytes never matches an actor.
    pub fn remote<M: RemoteMessage>(&self, node: &NodeId, name: &str) -> RemoteRef<M> {
        self.shared.remote(node, name)
    }

    /// Exposes endpoints under all names of the form `PREFIX/SEGMENT` that no actor has.
    ///
    /// # Errors
    ///
    /// Returns [`ExposeError::NameTaken`] if the prefix is in use.
    #[doc(hidden)]
    pub fn expose_endpoints(&self, prefix: &str, resolver: Resolver) -> Result<(), ExposeError> {
        self.shared.exposures.insert_endpoints(prefix, resolver)
    }

    /// Removes a prefix. Open channels stay open until their endpoints report that they are gone.
    #[doc(hidden)]
    pub fn withdraw_endpoints(&self, prefix: &str) {
        self.shared.exposures.remove_endpoints(prefix);
    }

    /// Returns a reference to an endpoint, whose channel is opened with `version`. On a node of an
    /// earlier release, it reaches the actor with that name.
    #[doc(hidden)]
    pub fn remote_endpoint<M: RemoteMessage>(
        &self,
        node: &NodeId,
        name: &str,
        version: u32,
    ) -> RemoteRef<M> {
        let key = TargetKey {
            name: name.into(),
            message: M::NAME,
            version,
            is_endpoint: true,
        };
        let peer = self.shared.peer(node, Lane::default());
        RemoteRef::new(peer.target(key), name.into())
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

    /// Reports that this boot of a node is permanently down. Its links are closed, pending sends
    /// and asks fail, and its connections are refused.
    pub fn node_down(&self, node: &NodeId) {
        for lane in Lane::ALL {
            let link = (node.clone(), lane);
            let peer = self.shared.peers.locked().remove(&link);
            if let Some(peer) = peer {
                peer.end(Unsent::NodeDown);
            }
            if let Some(served) = self.shared.callers.locked().get(&link) {
                served.stop.send_replace(Some(LinkError::NodeDown));
            }
        }
    }

    /// Reports that `node` has replaced all earlier boots of the same name, which are now
    /// permanently down.
    pub fn node_superseded(&self, node: &NodeId) {
        let is_older = |other: &NodeId| other.name == node.name && other.boot < node.boot;
        let older: Vec<NodeId> = {
            let peers = self.shared.peers.locked();
            let callers = self.shared.callers.locked();
            peers
                .keys()
                .chain(callers.keys())
                .map(|(other, _)| other)
                .filter(|other| is_older(other))
                .cloned()
                .collect()
        };
        for other in older {
            self.node_down(&other);
        }
    }

    /// Reports that membership cannot reach a node. Monitors of its actors are notified, but its
    /// links stay open until they fail.
    pub fn node_unreachable(&self, node: &NodeId) {
        for peer in self.shared.peers_of(node) {
            peer.unreachable();
        }
    }

    /// Reports that membership can reach a node again.
    pub fn node_reachable(&self, node: &NodeId) {
        for peer in self.shared.peers_of(node) {
            peer.reachable();
        }
    }

    /// Switches this node to a new boot. All links of the previous boot are closed, and the
    /// operations that depend on them fail. Passing the current boot has no effect.
    pub fn begin_boot(&self, id: NodeId) {
        let before = std::mem::replace(&mut self.shared.local.locked().id, id.clone());
        if before != id {
            self.break_all();
        }
    }

    /// Closes every link as if its connection had failed. The next messages reconnect.
    pub fn break_all(&self) {
        let peers: Vec<_> = self.shared.peers.locked().values().cloned().collect();
        for peer in peers {
            peer.break_link();
        }
        for served in self.shared.callers.locked().values() {
            served.stop.send_replace(Some(LinkError::Replaced));
        }
    }

    /// Uses other keys for future handshakes. Established links stay open.
    pub fn set_keys(&self, keys: LinkKeys) {
        self.shared.local.locked().keys = keys;
    }

    /// Waits until the accepted tells have reached their mailboxes, as [`shutdown`](Self::shutdown)
    /// does. New messages are rejected until the result is dropped.
    #[doc(hidden)]
    pub async fn flush(&self) -> impl Send + Sync + '_ {
        let peers: Vec<_> = {
            let peers = self.shared.peers.locked();
            self.shared.flushes.fetch_add(1, Ordering::Relaxed);
            peers.values().cloned().collect()
        };
        let flush = Flush(&self.shared);
        peers.iter().for_each(|peer| peer.start_flush());

        let confirmed = async {
            while !peers.iter().all(|peer| peer.is_flushed()) {
                sleep(FLUSH_CHECK_INTERVAL).await;
            }
        };
        let close_timeout = self.shared.config.close_timeout;
        // After a timeout, the peers report what is left.
        let _ = timeout(
            close_timeout.saturating_mul(FLUSH_TIMEOUT_FACTOR),
            confirmed,
        )
        .await;
        peers.iter().for_each(|peer| peer.report_flush());
        flush
    }

    /// Delivers the accepted tells, closes all links, and waits until their tasks have stopped.
    ///
    /// New messages are rejected. Accepted tells have five times the
    /// [`close_timeout`](LinkConfig::close_timeout), 10 seconds by default, to reach their
    /// mailboxes. A warning names the receivers that have not confirmed them by then. After that,
    /// queued replies are written, and asks in flight fail.
    pub async fn shutdown(&self) {
        let _flush = self.flush().await;
        self.shared.close();

        let mut tasks = std::mem::take(&mut *self.shared.tasks.locked());
        let all_ended = async { while tasks.join_next().await.is_some() {} };
        // Allow one `close_timeout` for the goodbye, and another for a busy machine.
        if timeout(
            self.shared.config.close_timeout.saturating_mul(2),
            all_ended,
        )
        .await
        .is_err()
        {
            tasks.shutdown().await;
        }
    }

    /// Releases the address immediately and closes all links in the background, as a drop does.
    #[doc(hidden)]
    pub fn close(&self) {
        self.shared.close();
    }
}

impl Drop for Links {
    fn drop(&mut self) {
        self.shared.close();
    }
}

impl Shared {
    /// See [`Links::remote`].
    pub fn remote<M: RemoteMessage>(self: &Arc<Self>, node: &NodeId, name: &str) -> RemoteRef<M> {
        let on_the_wire = if name.len() <= TARGET_BYTES_MAX {
            name
        } else {
            // Nothing can be exposed under the empty name.
            ""
        };
        let key = TargetKey {
            name: on_the_wire.into(),
            message: M::NAME,
            version: M::VERSION,
            is_endpoint: false,
        };
        RemoteRef::new(self.peer(node, Lane::default()).target(key), name.into())
    }

    /// Returns the local actor that is exposed as `name`, if it takes messages of type `M`.
    pub fn exposed<M: 'static>(&self, name: &str) -> Option<ActorRef<M>> {
        self.exposures.find(name)?.actor().downcast_ref().cloned()
    }

    /// Returns the number by which references inside messages find this node.
    pub fn site(&self) -> Site {
        self.site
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

    /// See [`Links::expose`].
    ///
    /// # Errors
    ///
    /// See [`ExposeError`].
    pub fn expose<M: RemoteMessage>(
        self: &Arc<Self>,
        name: &str,
        target: &ActorRef<M>,
    ) -> Result<(), ExposeError> {
        self.exposures.insert::<M, M>(name, target)?;
        self.withdraw_when_gone(name, target);
        Ok(())
    }

    /// Starts a task that removes the name when the address is gone.
    fn withdraw_when_gone<M: Send + 'static>(self: &Arc<Self>, name: &str, target: &ActorRef<M>) {
        let links = Arc::downgrade(self);
        let target = target.clone();
        let name = Arc::<str>::from(name);
        let mut stop = self.stop.subscribe();
        self.spawn(async move {
            tokio::select! {
                _ = target.closed() => {}
                _ = stopped(&mut stop) => {}
            }
            if let Some(links) = links.upgrade() {
                links.exposures.remove(&name, Some(target.id()));
            }
        });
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

    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let mut tasks = self.tasks.locked();
        while tasks.try_join_next().is_some() {}
        tasks.spawn_on(erased(task), &self.runtime);
    }

    /// Signals all links and tasks to stop.
    fn close(&self) {
        if self.closed.swap(true, Ordering::SeqCst) {
            return;
        }
        self.stop.send_replace(Some(LinkError::ShutDown));
        let transport = self.transport.locked().take();
        if let Some(transport) = transport {
            transport.close();
        }
        let peers = std::mem::take(&mut *self.peers.locked());
        for peer in peers.into_values() {
            peer.end(Unsent::ShutDown);
        }
        for served in self.callers.locked().values() {
            served.stop.send_replace(Some(LinkError::ShutDown));
        }
        self.exposures.clear();
    }

    fn is_tunnel(&self, caller: &Caller) -> bool {
        caller.call.link == tunnel::NOT_A_LINK && self.directory.has_relays()
    }

    /// Decides whether to admit a dialer that has proven the key.
    fn judge(&self, caller: &Caller) -> Result<(), Refusal> {
        if self.closed.load(Ordering::SeqCst) {
            return Err(Refusal::Busy);
        }
        if self.directory.locate(&caller.id) == Location::Down {
            return Err(Refusal::DialerDown);
        }
        // The dialer retries, because it may only have registered a moment ago.
        if !self.directory.admits(&caller.id) {
            return Err(Refusal::Busy);
        }
        match self.callers.locked().get(&caller.key()) {
            _ if self.is_tunnel(caller) => Ok(()),
            Some(served) if served.link >= caller.call.link => Err(Refusal::Outdated),
            _ => Ok(()),
        }
    }

    /// Registers a link as the current one of its dialer. Stops the previous link, if any, and
    /// returns a receiver that is closed when that link has ended.
    fn take_over(
        &self,
        caller: &Caller,
        stop: StopSender,
        ended: watch::Receiver<()>,
    ) -> Result<Option<watch::Receiver<()>>, Refusal> {
        self.judge(caller)?;
        let mut callers = self.callers.locked();
        // `close` takes the same lock, so it stops every link that is registered here.
        if self.closed.load(Ordering::SeqCst) {
            return Err(Refusal::Busy);
        }
        match callers.get(&caller.key()) {
            Some(older) if older.link >= caller.call.link => return Err(Refusal::Outdated),
            _ => {}
        }
        let served = Served {
            link: caller.call.link,
            stop,
            ended,
        };
        let older = callers.insert(caller.key(), served);
        Ok(older.map(|older| {
            older.stop.send_replace(Some(LinkError::Replaced));
            older.ended
        }))
    }
}

/// Accepts connections until the node shuts down.
async fn accept(shared: Arc<Shared>, transport: Arc<dyn Transport>) {
    let mut stop = shared.stop.subscribe();
    loop {
        let accepted = tokio::select! {
            accepted = transport.accept() => accepted,
            _ = stopped(&mut stop) => return,
        };
        let arriving = match accepted {
            Ok(arriving) => arriving,
            Err(error) => {
                tracing::warn!(%error, "a link could not be accepted");
                sleep(ACCEPT_PAUSE).await;
                continue;
            }
        };

        // The peer is not authenticated yet, so the number of handshakes must be bounded.
        let Ok(permit) = shared.handshakes.clone().try_acquire_owned() else {
            turn_away(&shared, arriving);
            continue;
        };

        let links = shared.clone();
        shared.spawn(async move {
            let local = links.local();
            let greeted = greet(&links, arriving, &local).await;

            // The limit applies to handshakes, not to established links.
            drop(permit);
            match greeted {
                // A tunnel is not registered in `callers`, through which `close` stops the links,
                // so its task must watch for the shutdown.
                Ok((greeted, caller)) if links.is_tunnel(&caller) => {
                    links.spawn_until_closed(relay(links.clone(), greeted));
                }
                Ok((greeted, caller)) => serve(&links, greeted, caller).await,
                Err(LinkError::Refused(why)) => {
                    tracing::debug!(%why, "a link was refused");
                    links.counters.note_refused(why);
                }
                Err(LinkError::WasRefused(why)) => links.counters.note_was_refused(why),
                Err(why) => {
                    tracing::debug!(%why, "an incoming connection closed during the handshake");
                    links.counters.add(LinkCount::CallsLost, 1);
                }
            }
        });
    }
}

/// Establishes an incoming connection and runs the handshake.
async fn greet(
    links: &Shared,
    arriving: Box<dyn Arriving>,
    local: &Local,
) -> Result<(Greeted, Caller), LinkError> {
    let connection = timeout(links.config.connect_timeout, arriving.establish())
        .await
        .map_err(|_| LinkError::Refused(Refusal::TooSlow))??;
    handshake::accept(connection, local, |caller| links.judge(caller)).await
}

/// Refuses a connection as `Busy`, without waiting.
fn turn_away(shared: &Shared, arriving: Box<dyn Arriving>) {
    shared.counters.note_refused(Refusal::Busy);
    let mut bytes = Vec::new();
    frame::encode(
        &mut bytes,
        &Frame::Refuse {
            reason: Refusal::Busy,
        },
    );
    arriving.turn_away(&bytes);
}

/// Serves an incoming tunnel after its handshake.
async fn relay(shared: Arc<Shared>, greeted: Greeted) {
    let Ok(_permit) = shared.tunnels.try_acquire() else {
        return shared.counters.note_refused(Refusal::Busy);
    };
    if let Err(why) = tunnel::serve(&shared, greeted).await {
        tracing::debug!(%why, "a tunnel or a probe ended");
    }
}

/// Serves an incoming link after its handshake.
async fn serve(shared: &Arc<Shared>, greeted: Greeted, caller: Caller) {
    let stop = StopSender::new(None);
    let mut told_to_stop = stop.subscribe();

    // Nothing is sent on this channel. Dropping `at_work` signals that this link has ended.
    let (at_work, ended) = watch::channel(());
    let older = match shared.take_over(&caller, stop, ended) {
        Ok(older) => older,
        Err(reason) => {
            shared.counters.note_refused(reason);
            handshake::refuse(greeted.writer, reason).await;
            return;
        }
    };

    // Messages keep their order only if the older link has ended before this one is read.
    if let Some(mut older) = older {
        // This returns an error once the older link has ended and dropped the sender.
        let _ = older.changed().await;
    }

    shared.counters.add(LinkCount::LinksAccepted, 1);
    let why = inbound::serve(
        greeted,
        &LinkEnvironment {
            site: shared.site,
            exposures: &shared.exposures,
            config: &shared.config,
            counters: &shared.counters,
            deliveries: &shared.deliveries,
        },
        &caller.id,
        &mut told_to_stop,
    )
    .await;

    // This lets a newer link from the same caller start to read.
    drop(at_work);
    note_end(&shared.counters, &why);
    tracing::debug!(node = %caller.id, %why, "an accepted link ended");

    // A newer link may have taken the entry in the meantime.
    let mut callers = shared.callers.locked();
    if callers
        .get(&caller.key())
        .is_some_and(|served| served.link == caller.call.link)
    {
        callers.remove(&caller.key());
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
