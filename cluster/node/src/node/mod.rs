//! The [`Node`], which combines [`membership`](crate::membership) with [`remote`](crate::remote)
//! references, and its configuration.
//!
//! A node listens on one port. It uses UDP for gossip, and TCP for links and for gossip when UDP
//! fails. It publishes its TCP address in its metadata, so every member can connect to it. When
//! membership finds a member unreachable or down, the node updates the links to that member.

mod actions;
#[doc(hidden)]
pub mod addresses;
mod admission;
mod bridge;
mod config;
mod connectivity;
mod consensus;
mod environment;
mod file;
mod observe;
mod operations;
mod overview;
mod readiness;
mod secrets;
mod setup;

use std::{
    fmt, io,
    net::SocketAddr,
    pin::Pin,
    sync::{
        Arc, OnceLock, Weak,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use tokio::{sync::mpsc, time::timeout};
use treewarden_base::env::net::{TcpListener, UdpSocket};
use treewarden_base::random::fresh_seed;
use treewarden_base::task;
use treewarden_runtime::{
    ActorRef, Failure, Inspect, Setup, System, SystemEvent, TreeSnapshot, keys,
    plumbing::{Root, RootAttachment},
};

use self::{
    bridge::{Members, keep_address, look_at_suspects, tell_links},
    readiness::Readiness,
};
use crate::{
    agent::{Agent, AgentCallError, AgentHandle, Events, Incoming, SharedPort, check_runtime},
    datagram::Keyring,
    groups::{self, ClusterGroups, Directory, Replica},
    membership::{MemberInfo, Metadata, NodeId, State, canonical},
    remote::{
        ExposeError, LinkConfig, LinkCounters, LinkIdentity, LinkKeys, Links, LinksError,
        RemoteMessage, RemoteRef,
    },
    singleton::{Elections, SingletonConfig, SingletonElection},
    topic::{self, Hub},
    transport::{Credentials, Gate, GatedLinks, Tcp, Tls, Transport},
};

pub use crate::{
    agent::{Preset, Rejoin, Seed},
    datagram::Key,
};
#[doc(hidden)]
pub use admission::Admission;
pub use config::{LinkSecurity, NodeConfig, NodeError, Protocol};
pub use consensus::{ConsensusSettings, VotersError};
pub use file::{NodeFileError, Wrong};
pub use operations::Drained;

/// The maximum number of attempts to find a port that is free for both TCP and UDP.
const PORT_ATTEMPTS_MAX: usize = 16;

/// The capacity of the queue of incoming gossip streams. Further streams are closed.
const CONVERSATIONS_WAITING_MAX: usize = 16;

/// The timeout of a leave. The leave is gossiped within the preset's `leave_linger`.
const LEAVE_TIME_MAX: Duration = Duration::from_secs(10);

/// How long a node that leaves waits for its pending asks in both directions.
const ASK_TIME_MAX: Duration = Duration::from_secs(5);

/// A member of a cluster, whose actors other nodes can reach.
///
/// A node belongs to its [`System`]. It appears in the system's snapshot, and shutting down the
/// system shuts the node down gracefully.
///
/// Dropping the node without [`shutdown`](Self::shutdown) looks like a crash to the other nodes. It
/// releases its ports immediately, so a restarted child can start a new node at the same address.
/// The exception is a node that is started in the `start` future of `supervisor::run`. It runs
/// without a handle, and shuts down gracefully after the program's trees.
///
/// ```no_run
/// # use serde::{Deserialize, Serialize};
/// # use treewarden_cluster::{Node, NodeConfig, node::Key, remote::{RemoteMessage, RemoteRef}};
/// # use treewarden_cluster::transport::Credentials;
/// # use treewarden_runtime::{ActorRef, Failure, Reply, System};
/// # #[derive(Serialize, Deserialize)] enum Words { Count(String, Reply<u64>) }
/// # impl RemoteMessage for Words { const NAME: &'static str = "words"; const VERSION: u32 = 1; }
/// # async fn run(worker: ActorRef<Words>) -> Result<(), Failure> {
/// let system = System::new("words");
/// let config = NodeConfig::new("demo", "node-1")
///     .listen("127.0.0.1:7001".parse()?)
///     .seeds(["127.0.0.1:7002".parse::<std::net::SocketAddr>()?])
///     .key(Key::from_hex(&std::env::var("CLUSTER_KEY")?)?)
///     .credentials(Credentials::from_dir("certs", "node-1")?);
/// let node = Node::start(&system, config).await?;
/// node.expose("workers/1", &worker)?;
///
/// for member in node.members() {
///     let worker: RemoteRef<Words> = node.remote(&member.id, "workers/1");
///     let count = worker.ask(|reply| Words::Count("one two".into(), reply)).await?;
///     println!("{} counted {count}", member.id);
/// }
/// node.shutdown().await;
/// # Ok(())
/// # }
/// ```
#[doc(alias = "net_kernel", alias = "NodeServer")]
#[derive(Debug)]
pub struct Node {
    inner: Arc<Inner>,
    /// `None` only during the drop.
    attachment: Option<RootAttachment>,
}

struct Inner {
    system: System,
    cluster: String,
    links: Links,
    agent: AgentHandle,
    local_addr: SocketAddr,
    /// See [`NodeConfig::secondary`].
    is_secondary: bool,
    seeds: setup::Seeds,
    readiness: Readiness,
    elections: Elections,
    is_stopped_by_owner: bool,
    /// The health that the node was started with.
    initial_health_percent: u8,
    /// Whether `supervisor::run` keeps this node running, and will shut it down.
    is_held: AtomicBool,
    /// Keeps a held node attached to its system after its handle was dropped.
    attachment: OnceLock<RootAttachment>,
    directory: Arc<Directory>,
    topics: Arc<Hub>,
    consensus: Option<consensus::Kept>,
    /// `None` if the links are not encrypted.
    credentials: Option<Credentials>,
    /// The configuration file, if the node was started from one.
    file: Option<file::Kept>,
    /// Held while the file is reloaded.
    reload_turn: tokio::sync::Mutex<()>,
}

impl Node {
    /// Starts listening, and starts joining the cluster in the background.
    /// [`joined`](Self::joined) waits for that.
    ///
    /// If the system has been shut down, the returned node has been shut down too.
    ///
    /// # Errors
    ///
    /// See [`NodeError`]. The start also fails if the tokio runtime has no timers or no I/O.
    /// Nothing is left running after an error.
    ///
    /// # Panics
    ///
    /// Panics outside a tokio runtime.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// let key = Key::generate()?;
    /// let config = |name| {
    ///     NodeConfig::new("demo", name).key(key.clone()).plaintext_links_on_loopback()
    /// };
    /// let a = Node::start(&System::new("a"), config("a")).await?;
    /// let b = Node::start(&System::new("b"), config("b").seeds([a.local_addr()])).await?;
    ///
    /// # until_joined(&b).await;
    /// // Once `b` has joined:
    /// assert_eq!(b.member("a").map(|member| member.id), Some(a.id()));
    /// # Ok(())
    /// # }
    /// ```
    pub async fn start(system: &System, config: NodeConfig) -> Result<Self, NodeError> {
        Self::start_boxed(system, config).await
    }

    /// The box makes the compiler generate the node's tasks here, and not in every program.
    fn start_boxed(
        system: &System,
        config: NodeConfig,
    ) -> std::pin::Pin<Box<dyn Future<Output = Result<Self, NodeError>> + Send + '_>> {
        Box::pin(Self::bind_and_start(system, config))
    }

    /// Binds the port, and starts the membership agent, the links, the directory and the background
    /// tasks, each of which needs the ones before it.
    async fn bind_and_start(system: &System, config: NodeConfig) -> Result<Self, NodeError> {
        let (keyring, security) = config.checked()?;
        check_runtime().map_err(NodeError::Agent)?;
        let (file, config) = config.without_file();
        let ready_file = config.ready_file.clone();
        let link_config = config.links.clone();
        let key_file = config.key_file.0.clone();

        let (listener, socket) = listen(config.listen).await?;
        let local_addr = listener
            .local_addr()
            .map_err(|error| NodeError::from_bind(config.listen, Protocol::Tcp, error))?;

        // The metadata needs the bound port. `into_agent` consumes the configuration, so everything
        // else is copied out first.
        let metadata = config.metadata_at(local_addr);
        let initial_health_percent = metadata.health_percent;
        let is_secondary = config.is_secondary;
        let is_stopped_by_owner = config.is_stopped_by_owner;
        let entries_max = config.directory_entries_max;
        let closes_unused_links = config.closes_unused_links;
        let admission = config.admission.clone();
        let topic_limits = topic::Limits::new(config.preset, link_config.window, entries_max);

        let has_seeds = !config.seeds.is_empty();
        let readiness = Readiness::new(config.members_min, has_seeds, is_stopped_by_owner);

        // Such a node is a cluster by itself, so it runs singletons without having met a member.
        let founds = readiness.members_min() == 1;
        let seeds = setup::Seeds::of(&config.seeds);
        let cluster = config.cluster.clone();
        let key = keyring.sealing().clone();
        let gate = config.gate.clone();
        let consensus = config.consensus.clone().map(consensus::Kept::new);
        let agent_config = config.into_agent(key, keyring.clone(), metadata);
        let checks_broken_links = !agent_config.policy.is_advisory();

        // The links own the TCP listener, and pass the gossip streams on to the agent.
        let (stream_sender, gossip_streams) = mpsc::channel(CONVERSATIONS_WAITING_MAX);
        let gossip_streams = Incoming::Handed(gossip_streams);
        let agent = Agent::start_on_socket(socket, gate.clone(), gossip_streams, agent_config)
            .map_err(NodeError::Agent)?;
        let port = SharedPort::new(stream_sender);

        // `tell_links` needs every event since the links were started, so it subscribes before
        // that.
        let events = agent.subscribe();

        let identity = LinkIdentity {
            id: agent.id(),
            cluster: cluster.clone(),
            keys: link_keys(&keyring),
        };
        let members = Arc::new(Members {
            agent: agent.clone(),
            local_addr,
            closes_unused_links,
            checks_broken_links,
            admission,
        });
        let credentials = match &security {
            LinkSecurity::Tls(credentials) => Some(credentials.clone()),
            LinkSecurity::PlaintextOnLoopback => None,
        };
        let started = match security {
            LinkSecurity::Tls(credentials) => {
                let transport = Tls::on(listener, credentials).on_shared_port(port);
                start_links(transport, gate, identity, link_config, members)
            }
            LinkSecurity::PlaintextOnLoopback => {
                let transport = Tcp::on(listener).on_shared_port(port);
                start_links(transport, gate, identity, link_config, members)
            }
        };
        let links = match started {
            Ok(links) => links,
            Err(error) => {
                // A failed start must leave nothing running, and the agent has already started.
                agent.shutdown().await;
                return Err(match error {
                    LinksError::Config(error) => NodeError::Links(error),
                    other => NodeError::from_bind(local_addr, Protocol::Tcp, other.into()),
                });
            }
        };

        let replica = Replica::new(agent.id(), groups::SYNC_INTERVAL, fresh_seed())
            .with_entries_max(entries_max);
        let directory = Directory::new(system, replica, links.weak());
        let directory_actor = groups::server(directory.clone())
            .start(system, &links, "node/directory", groups::TARGET)
            .expect("nothing is exposed yet");
        groups::drain::serve(&links, &directory);
        groups::cycles::serve(&links, &directory);
        let groups = ClusterGroups::new(directory.clone());
        let topics = Hub::start(system, groups, &agent, &links, topic_limits);

        let has_joined = readiness.has_joined.subscribe();
        let elections = Elections::new(system, &cluster, &agent, founds, has_joined);

        let inner = Arc::new(Inner {
            elections,
            readiness,
            system: system.clone(),
            cluster,
            links,
            agent,
            local_addr,
            seeds,
            is_secondary,
            is_stopped_by_owner,
            initial_health_percent,
            is_held: AtomicBool::new(false),
            attachment: OnceLock::new(),
            directory: directory.clone(),
            topics,
            consensus,
            credentials,
            file,
            reload_turn: tokio::sync::Mutex::default(),
        });

        // The tasks hold weak references, so that dropping the node ends them.
        if inner.consensus.is_some() {
            // This logs a warning if the program never starts the configured Raft store.
            task::detach(consensus::hint(Arc::downgrade(&inner)));
        }

        // This lets the messages of this node carry references to actors.
        groups::calls::add_site(&directory);
        let look = Membership(Arc::downgrade(&inner));
        task::detach(groups::run(
            directory,
            directory_actor,
            inner.agent.subscribe(),
            inner.agent.metadata_changes(),
            look,
        ));
        task::detach(tell_links(Arc::downgrade(&inner), events));
        keep_address(&inner);
        observe::show_figures(Arc::downgrade(&inner));
        readiness::start(&inner);
        actions::offer(&inner);
        overview::offer(&inner);
        secrets::watch(&inner, key_file, keyring);
        let events_to_report = inner.agent.subscribe();
        task::detach(observe::tell_events(
            Arc::downgrade(&inner),
            events_to_report,
        ));
        let suspicions = inner.agent.subscribe();
        task::detach(look_at_suspects(Arc::downgrade(&inner), suspicions));

        // This makes the node appear in the system's snapshot, and stop when the system shuts down.
        let root: Weak<dyn Root> = Arc::downgrade(&inner) as Weak<dyn Root>;
        let node = Self {
            attachment: Some(system.attach_root(root)),
            inner,
        };

        // A shutdown of the system that began before the attachment has missed the node.
        if system.is_closed() {
            node.shutdown().await;
            return Ok(node);
        }

        if let Some(ready_file) = ready_file {
            node.report_to_dev(ready_file, !founds);
        }
        Ok(node)
    }

    // Membership.

    /// Returns the name and boot of this node. The boot changes when the node rejoins after being
    /// declared down.
    pub fn id(&self) -> NodeId {
        self.inner.agent.id()
    }

    /// Returns the address on which the node listens with TCP and UDP.
    pub fn local_addr(&self) -> SocketAddr {
        self.inner.local_addr
    }

    /// Returns the system that the node belongs to.
    pub fn system(&self) -> &System {
        &self.inner.system
    }

    /// Returns a copy of the current view of the other members, including those that are down but
    /// not yet forgotten. Use [`member`](Self::member) to look up only one.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// # let (a, b) = two_nodes().await?;
    /// // The cluster consists of the nodes `a` and `b`.
    /// let others: Vec<_> = a.members().into_iter().map(|member| member.id).collect();
    /// assert_eq!(others, [b.id()]);
    /// # Ok(())
    /// # }
    /// ```
    pub fn members(&self) -> Vec<MemberInfo> {
        self.inner.agent.members()
    }

    /// Returns the current view of one other member.
    pub fn member(&self, name: &str) -> Option<MemberInfo> {
        self.inner.agent.member(name)
    }

    /// Returns a function that lists the listening addresses of the other members by name, for as
    /// long as this node exists. Fault injection uses it to cut this node off.
    #[doc(hidden)]
    pub fn whereabouts(&self) -> impl Fn() -> Vec<(String, Vec<SocketAddr>)> + Send + Sync + use<> {
        let inner = Arc::downgrade(&self.inner);
        move || {
            let members = inner.upgrade().map(|inner| inner.agent.members());
            let place = |member: MemberInfo| {
                let record = &member.record;
                let mut addrs = vec![record.addr];
                addrs.extend(
                    record
                        .metadata
                        .stream_addr
                        .filter(|addr| *addr != record.addr),
                );
                (member.id.name.to_string(), addrs)
            };
            members.unwrap_or_default().into_iter().map(place).collect()
        }
    }

    /// Subscribes to future membership events. A subscriber that falls behind misses the oldest
    /// events, and can query how many.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// # use treewarden_cluster::membership::Event;
    /// # let a = Node::start(&System::new("a"), config("a")).await?;
    /// let mut events = a.events();
    /// let b = Node::start(&System::new("b"), config("b").seeds([a.local_addr()])).await?;
    ///
    /// while let Some(event) = events.next().await {
    ///     if let Event::MemberJoined(member) = event {
    ///         assert_eq!(member.id, b.id());
    ///         break;
    ///     }
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub fn events(&self) -> Events {
        self.inner.agent.subscribe()
    }

    /// Returns the membership agent, which manages keys, metadata and counters, and declares
    /// members down.
    ///
    /// Changing the keys there affects only gossip. Links keep the keys that the node was started
    /// with.
    pub fn agent(&self) -> &AgentHandle {
        &self.inner.agent
    }

    // Actors.

    /// Makes an actor reachable from other nodes under a name of 1 to
    /// [`TARGET_BYTES_MAX`](crate::remote::TARGET_BYTES_MAX) bytes.
    ///
    /// The name belongs to the actor's address. It survives restarts, and is released when the
    /// address is gone. Exposing the same actor under the same name again succeeds.
    ///
    /// Use this if callers must select the node themselves. Otherwise, give the actor a cluster-wide
    /// name with [`ClusterGroups::register`](crate::groups::ClusterGroups::register).
    ///
    /// # Errors
    ///
    /// See [`ExposeError`].
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// # let (a, b) = two_nodes().await?;
    /// let counter = a.system().spawn(Counter(0));
    /// a.expose("counter", &counter)?;
    ///
    /// // On another node:
    /// let remote = b.remote::<Msg>(&a.id(), "counter");
    /// remote.tell(Msg::Add(2)).await?;
    /// assert_eq!(remote.ask(Msg::Total).await?, 2);
    /// # Ok(())
    /// # }
    /// ```
    pub fn expose<M: RemoteMessage>(
        &self,
        name: &str,
        target: &ActorRef<M>,
    ) -> Result<(), ExposeError> {
        self.inner.links.expose(name, target)?;
        self.groups().note_exposed(name, target);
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
        self.inner.links.expose_also::<W, M>(name, target)
    }

    /// Removes a name, and returns whether it was exposed. Open channels to the actor stay open
    /// until their senders close them, or another actor is exposed under the name.
    ///
    /// That actor then also gets the messages that still wait for the earlier actor's mailbox. If
    /// the two actors have different Rust message types, those messages stay with the earlier actor.
    /// Later messages wait for them only if their node has closed the channel in the meantime, as it
    /// does on an unused link. Stop the earlier actor if it is stuck.
    pub fn withdraw(&self, name: &str) -> bool {
        self.inner.links.withdraw(name)
    }

    /// Returns a reference to the actor that one boot of a node exposes as `name`.
    ///
    /// Use this to reach one particular node. Otherwise, call the actor by its cluster-wide name with
    /// [`ClusterGroups::named`](crate::groups::ClusterGroups::named), which follows it to other nodes.
    ///
    /// Nothing is checked or sent until the reference is used. With this node's own ID, messages
    /// travel over loopback.
    pub fn remote<M: RemoteMessage>(&self, node: &NodeId, name: &str) -> RemoteRef<M> {
        self.inner.links.remote(node, name)
    }

    /// Returns the links, for the endpoints of sharding.
    #[doc(hidden)]
    pub fn links(&self) -> &Links {
        &self.inner.links
    }

    /// Returns the counters of the node's links since its start.
    pub fn counters(&self) -> &LinkCounters {
        self.inner.links.counters()
    }

    /// Returns the cluster-wide names and groups.
    ///
    /// # Examples
    ///
    /// ```
    /// # mod treewarden { pub use {treewarden_cluster as cluster, treewarden_macros::actor, treewarden_runtime as runtime}; }
    /// # use treewarden::cluster::{Node, NodeConfig, node::Key};
    /// # use treewarden::runtime::{Failure, System};
    /// # struct Greeter;
    /// # #[treewarden::actor(remote = "example/greeter", crate = treewarden)]
    /// # impl Greeter {
    /// #     #[ask]
    /// #     fn greet(&self, name: String) -> String { format!("hello, {name}") }
    /// # }
    /// # #[tokio::main]
    /// # async fn main() -> Result<(), Failure> {
    /// # let config = NodeConfig::new("demo", "a").key(Key::generate()?).plaintext_links_on_loopback();
    /// # let node = Node::start(&System::new("a"), config).await?;
    /// node.groups().register("greeter", &node.system().spawn(Greeter))?;
    ///
    /// // On any node:
    /// let greeter = GreeterClient::from(node.groups().named("greeter"));
    /// assert_eq!(greeter.greet("ann".into()).await?, "hello, ann");
    /// # Ok(())
    /// # }
    /// ```
    pub fn groups(&self) -> ClusterGroups {
        ClusterGroups::new(self.inner.directory.clone())
    }

    pub(crate) fn topics(&self) -> &Arc<Hub> {
        &self.inner.topics
    }

    // Singletons and consensus.

    /// Joins the election for the singleton `name`, which runs on the oldest member that has joined
    /// this election and has the configured role.
    ///
    /// Every candidate node calls this once for each singleton, with the same configuration, and
    /// follows the [commands](SingletonElection::next) of the election.
    ///
    /// The node's gossip record has room for about 100 singletons. Beyond that, this method logs an
    /// error, and the node is no candidate in the election.
    ///
    /// # Panics
    ///
    /// Panics outside a tokio runtime.
    pub fn singleton(&self, name: &str, config: SingletonConfig) -> SingletonElection {
        let election = SingletonElection::new(&self.inner.elections, name, config);
        if let Err(error) = election.check_room() {
            tracing::error!(%error, "this node is no candidate for a singleton");
        }
        election
    }

    /// Like [`singleton`](Self::singleton), for work that is a supervision tree. A leave waits for
    /// it as long as the shutdown timeouts of its children allow. Fails if the candidacy does not fit
    /// beside the node's metadata.
    #[doc(hidden)]
    pub fn singleton_of_tree(
        &self,
        name: &str,
        config: SingletonConfig,
    ) -> Result<SingletonElection, Failure> {
        let election = SingletonElection::for_tree(&self.inner.elections, name, config);
        election.check_room()?;
        Ok(election)
    }

    /// Returns whether this node hands over its singletons in order to leave, or has left.
    #[doc(hidden)]
    #[must_use]
    pub fn is_leaving(&self) -> bool {
        self.inner.elections.is_leaving()
    }

    /// Returns the configuration of the Raft store, for `treewarden-consensus`. If it is configured
    /// but never requested, the node logs a warning.
    pub fn consensus_settings(&self) -> Option<&ConsensusSettings> {
        let kept = self.inner.consensus.as_ref()?;
        kept.is_wanted.store(true, Ordering::Relaxed);
        Some(&kept.settings)
    }

    // Shutdown.

    /// Finishes this node's work as [`shutdown`](Self::shutdown) does, leaves the cluster, and then
    /// gossips the leave for the membership's `leave_linger`.
    ///
    /// Its links are closed after that, and calls through them fail with `ShutDown`. The other nodes
    /// close their links as soon as they learn of the leave, so queued replies may be lost. Prefer
    /// [`shutdown`](Self::shutdown), which sends them first.
    ///
    /// # Errors
    ///
    /// Returns an [`AgentCallError`] if the node has already left, stopped or been declared down.
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped before the tells are delivered, the node stays in the cluster and
    /// restarts its singletons.
    pub async fn leave(&self) -> Result<(), AgentCallError> {
        let _withdrawn = self.inner.withdraw(None).await;

        // From here on, the node leaves even if this future is dropped.
        let mut closing = ClosingLinks(Some(&self.inner.links));
        let left = self.inner.agent.leave().await;
        if matches!(left, Err(AgentCallError::Refused(_))) {
            // The node was already declared down, and may rejoin.
            self.inner.elections.resume();
            closing.0 = None;
        }
        left
    }

    /// Shuts down gracefully: stops the singletons, finishes the accepted calls, closes the links,
    /// and leaves the cluster.
    ///
    /// Each `Singleton`, `singleton::child` and `Keyed` has its own time to stop. They stop one at a
    /// time in reverse start order, so their times add up. Other singletons then have 10 seconds.
    /// The tells of other nodes then have up to 10 seconds to reach this node's mailboxes.
    /// This node's own tells have five times the links' [`close_timeout`][close], 10 seconds by
    /// default, and a warning reports the rest. The leave is then gossiped for the membership's
    /// `leave_linger`, but for at most 10 seconds.
    ///
    /// [close]: crate::remote::LinkConfig::close_timeout
    ///
    /// Before its own tells, the pending asks in both directions have 5 seconds, including those that
    /// follow a moving actor to its next node. New asks then fail with `ShutDown`, and those that were
    /// sent in the meantime have one `close_timeout`. An ask that is still in flight after that fails with
    /// [`AskError::Disconnected`](treewarden_runtime::AskError::Disconnected).
    pub async fn shutdown(&self) {
        self.inner.end(None).await;
    }
}

/// Closes the links of a node that has left when it is dropped. Every member refuses that node, so
/// its links would accept tells that can never arrive.
struct ClosingLinks<'n>(Option<&'n Links>);

impl Drop for ClosingLinks<'_> {
    fn drop(&mut self) {
        if let Some(links) = self.0 {
            links.close();
        }
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        if self.inner.is_held.load(Ordering::SeqCst) {
            if let Some(attachment) = self.attachment.take() {
                self.inner.attachment.get_or_init(|| attachment);
            }
            return;
        }

        // A system that is shutting down holds the node until it has left the cluster.
        if !self.inner.system.is_closed() {
            self.inner.abort();
        }
    }
}

impl Drop for Inner {
    fn drop(&mut self) {
        self.abort();
    }
}

impl Inner {
    /// Releases both ports now, although tasks, elections and handles of the agent still exist.
    fn abort(&self) {
        self.links.close();
        self.agent.abort();
    }

    /// Emits a system event, unless it would be mistaken for one of the process's main node.
    fn emit_event(&self, event: impl FnOnce() -> SystemEvent) {
        if !self.is_secondary {
            self.system.emit_event(event);
        }
    }

    /// Returns when this node's certificate expires, as time since the Unix epoch.
    fn certificate_ends(&self) -> Option<Duration> {
        self.credentials.as_ref()?.ends_at()
    }

    /// Takes the steps that each way to leave has before it leaves the membership. Dropping the future
    /// reverts them, and dropping the result lets the links accept messages again.
    ///
    /// A `retirement` has its own time for asks, and also waits for those of Treewarden's protocols.
    async fn withdraw(&self, retirement: Option<Duration>) -> impl Send + Sync + '_ {
        let handed_over = self.elections.hand_over().await;
        self.directory.relay_answers().await;
        let has_subscribers = self.topics.has_subscribers();
        let leaving = groups::drain::Leaving::announce(&self.directory, has_subscribers).await;

        // Only the callers' confirmations show that the replies have arrived.
        let has_asks = self.links.counters().asks_in_hand() > 0;
        let incoming = async {
            match (retirement, &leaving) {
                (Some(time), _) => _ = self.wait_for_replies(time).await,
                (None, Some(leaving)) if has_asks => {
                    let _ = timeout(ASK_TIME_MAX, leaving.asks_ended()).await;
                }
                (None, _) => {}
            }
        };

        // An ask by name may need further attempts, so the links still accept messages.
        let by_name = async { drop(self.directory.asks_by_name.write().await) };
        let outgoing = async { tokio::join!(biased; by_name, self.links.asks_ended()) };
        let time = retirement.map_or(ASK_TIME_MAX, |time| time.min(ASK_TIME_MAX));
        let _ = tokio::join!(biased; incoming, timeout(time, outgoing));

        let flush = self.links.flush().await;
        handed_over.make_permanent();
        (flush, leaving)
    }

    /// Leaves the cluster and stops.
    async fn end(&self, retirement: Option<Duration>) -> Drained {
        let _withdrawn = self.withdraw(retirement).await;
        let asks_left = self.links.counters().asks_in_hand();

        // Other nodes drop their links when they learn of the leave, so the links finish first.
        self.links.finish().await;

        match timeout(LEAVE_TIME_MAX, self.agent.leave()).await {
            Ok(Ok(())) => {}
            // The node has already left, or was declared down.
            Ok(Err(error)) => tracing::debug!(%error, "the node had already left or was down"),
            // The leave has been gossiped since it began, and only a long linger is cut short.
            Err(_) if self.agent.state().is_down() => {}
            Err(_) => tracing::warn!(
                "leaving the cluster timed out; other members will find this node unreachable"
            ),
        }
        self.agent.shutdown().await;
        Drained { asks_left }
    }
}

impl Root for Inner {
    fn hold(&self) -> bool {
        !self.is_stopped_by_owner && !self.is_held.swap(true, Ordering::SeqCst)
    }

    fn failed(&self) -> Pin<Box<dyn Future<Output = Failure> + Send + '_>> {
        Box::pin(self.until_down_permanently())
    }

    fn setups(self: Arc<Self>) -> Vec<Setup> {
        if self.is_secondary || self.agent.has_stopped() {
            Vec::new()
        } else {
            setup::of(&self)
        }
    }

    fn shutdown(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(async { _ = self.end(None).await })
    }
}

impl Inspect for Inner {
    fn inspect(&self) -> TreeSnapshot {
        let id = self.agent.id();
        let path = format!("/node:{}", id.name);
        let snapshot = |path: String, kind: &'static str, state: State| {
            TreeSnapshot::new(path, kind, state_kind(state))
        };
        let members = self.agent.members();
        let member =
            |info: MemberInfo| snapshot(format!("{path}/{}", info.id.name), "member", info.state);
        let mut node = snapshot(path.clone(), "node", self.agent.state());
        node.children = members.into_iter().map(member).collect();
        node
    }
}

/// Returns a one-word label for a member's state.
fn state_kind(state: State) -> &'static str {
    match state {
        State::Alive => keys::member_state::ALIVE,
        State::Suspect => keys::member_state::SUSPECT,
        State::Unreachable => keys::member_state::UNREACHABLE,
        State::Down(_) => keys::member_state::DOWN,
    }
}

/// Provides the membership view to the directory task.
struct Membership(Weak<Inner>);

impl groups::Look for Membership {
    fn look(&self) -> Option<(NodeId, Metadata, Vec<MemberInfo>)> {
        let agent = &self.0.upgrade()?.agent;
        Some((agent.id(), agent.metadata(), agent.members()))
    }
}

fn start_links(
    transport: impl Transport + 'static,
    gate: Option<Gate>,
    identity: LinkIdentity,
    config: LinkConfig,
    directory: Arc<Members>,
) -> Result<Links, LinksError> {
    match gate {
        Some(gate) => {
            let transport = GatedLinks::new(transport, gate);
            Links::start(transport, identity, config, directory)
        }
        None => Links::start(transport, identity, config, directory),
    }
}

/// Binds a TCP listener and a UDP socket to the same port.
async fn listen(addr: SocketAddr) -> Result<(TcpListener, UdpSocket), NodeError> {
    let addr = canonical(addr);
    let attempts_max = if addr.port() == 0 {
        PORT_ATTEMPTS_MAX
    } else {
        1
    };
    let mut attempt = 1;
    loop {
        let listener = TcpListener::bind(addr)
            .await
            .map_err(|error| NodeError::from_bind(addr, Protocol::Tcp, error))?;
        let both = listener
            .local_addr()
            .map_err(|error| NodeError::from_bind(addr, Protocol::Tcp, error))?;
        match UdpSocket::bind(both).await {
            Ok(socket) => return Ok((listener, socket)),
            Err(error) if error.kind() == io::ErrorKind::AddrInUse && attempt < attempts_max => {
                attempt += 1;
            }
            Err(error) => return Err(NodeError::from_bind(both, Protocol::Udp, error)),
        }
    }
}

fn link_keys(keyring: &Keyring) -> LinkKeys {
    LinkKeys::derive(keyring.sealing_first().map(crate::datagram::Key::to_bytes))
}

impl fmt::Debug for Inner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Node")
            .field("id", &self.agent.id())
            .field("addr", &self.local_addr)
            .finish_non_exhaustive()
    }
}
