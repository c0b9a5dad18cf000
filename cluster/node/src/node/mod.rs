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
mod shutdown;
mod start;

use std::{
    fmt,
    net::SocketAddr,
    pin::Pin,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use treewarden_runtime::{
    ActorRef, Failure, Inspect, Setup, System, SystemEvent, TreeSnapshot, keys,
    plumbing::{Root, RootAttachment},
};

use self::readiness::Readiness;
use crate::{
    agent::{AgentCallError, AgentHandle, Events},
    datagram::Keyring,
    groups::{ClusterGroups, Directory},
    membership::{MemberInfo, NodeId, State},
    remote::{ExposeError, LinkCounters, LinkKeys, Links, RemoteMessage, RemoteRef},
    singleton::{Elections, SingletonConfig, SingletonElection},
    topic::Hub,
    transport::Credentials,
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
    is_retained: AtomicBool,
    /// Keeps a retained node attached to its system after its handle was dropped.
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

    /// Adds a step to each leave of this node, for which the links are still open.
    #[doc(hidden)]
    #[must_use]
    pub fn leave_turn(&self) -> crate::internal::LeaveTurn {
        self.inner.elections.leave_turn()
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

impl Inner {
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
}

impl Root for Inner {
    fn retain(&self) -> bool {
        !self.is_stopped_by_owner && !self.is_retained.swap(true, Ordering::SeqCst)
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
