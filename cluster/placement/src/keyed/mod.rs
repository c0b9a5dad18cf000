//! One actor for each key across a cluster, without disks. Start with [`Keyed`].

// Keys are hashed into buckets. A coordinator, which is a singleton, assigns the buckets to hosts.
// The holder of a bucket registers a name for it, so callers need nothing but a call by name.

mod actors;
mod bucket;
mod coordinator;
mod host;
mod metrics;
mod orders;
mod pace;
mod plan;
mod protocol;
mod reports;

use std::{
    fmt,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use treewarden_base::duration::capped;
pub use treewarden_cluster::groups::KeyedHandle;
use treewarden_cluster::{Node, remote::RemoteMessage, singleton::SingletonConfig};
use treewarden_runtime::{Actor, DeadLetterReason, Failure, Mailbox};
use treewarden_supervisor::{Child, Shutdown, Supervisor};

use self::actors::Spawner;
pub use crate::handover::{Handoff, Origin, Start};
use crate::handover::{Provider, Slot};

/// The names of the buckets add a prefix and a number to this.
const NAME_BYTES_MAX: usize = 128;

/// A set of actors with one for each key, such as a game's rooms, that is spread over the nodes of
/// a cluster. It corresponds to Pekko's cluster sharding without persistence, Orleans' grains and
/// Horde.
///
/// Declare it on each node that may run its actors, take its [`handle`](Self::handle), and add it to
/// a supervisor as a child. A node that only calls them uses
/// [`ClusterGroups::keyed`](treewarden_cluster::groups::ClusterGroups::keyed) with the same name.
///
/// **State is only in memory.** It is lost when an actor fails or stops, or its node crashes. With
/// [`Handoff`], it survives moves and deploys. For state that must survive a crash, use the durable
/// entities of `treewarden::app`.
///
#[doc = include_str!("../../docs/keyed.md")]
///
/// # Examples
///
/// ```
/// # use std::sync::Arc;
/// # use serde::{Deserialize, Serialize};
/// # use treewarden_cluster::{Node, NodeConfig, node::Key, remote::RemoteMessage};
/// # use treewarden_placement::keyed::Keyed;
/// # use treewarden_runtime::{Actor, Context, Failure, Reply, System};
/// # use treewarden_supervisor::Supervisor;
/// # #[derive(Serialize, Deserialize)] struct Next(Reply<u64>);
/// # impl RemoteMessage for Next { const NAME: &'static str = "next"; const VERSION: u32 = 1; }
/// # struct Counter(u64);
/// # impl Actor for Counter {
/// #     type Msg = Next;
/// #     type Error = Failure;
/// #     async fn handle(&mut self, Next(reply): Next, _: &mut Context<Self>) -> Result<(), Failure> {
/// #         self.0 += 1;
/// #         reply.send(self.0);
/// #         Ok(())
/// #     }
/// # }
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Failure> {
/// # let config = NodeConfig::new("demo", "a").key(Key::generate()?).plaintext_links_on_loopback();
/// # let node = Arc::new(Node::start(&System::new("demo"), config).await?);
/// let keyed = Keyed::new("counter", &node, |_key| async { Ok(Counter(0)) });
/// let counters = keyed.handle();
/// let tree = Supervisor::one_for_one("app").child(keyed).start(node.system()).await?;
///
/// assert_eq!(counters.of("a").ask(Next).await?, 1);
/// assert_eq!(counters.of("a").ask(Next).await?, 2);
/// assert_eq!(counters.of("b").ask(Next).await?, 1);
/// # Ok(())
/// # }
/// ```
#[doc(alias = "ClusterSharding", alias = "Horde", alias = "virtual actor")]
#[must_use = "a keyed set runs only as the child of a supervisor"]
pub struct Keyed<M> {
    settings: Settings,
    handle: KeyedHandle<M>,
    spawner: Spawner<M>,
}

struct Settings {
    name: Arc<str>,
    node: Arc<Node>,
    config: SingletonConfig,
    mailbox: Mailbox,
    idle_timeout: Option<Duration>,
    start_timeout: Duration,
    shutdown_timeout: Duration,
    stall_timeout: Duration,
    move_interval: Duration,
    keys_max: usize,
    active_keys: AtomicUsize,
    provider: Arc<Provider>,
}

impl<M: RemoteMessage> Keyed<M> {
    /// Declares the keyed set `name`. The name has 1 to 128 bytes, and differs from those of the
    /// cluster's singletons and other keyed sets.
    ///
    /// `factory` builds the actor of a key at each of its starts. Its state does not move; see
    /// [`with_handoff`](Self::with_handoff).
    pub fn new<A, F, Fut>(name: &str, node: &Arc<Node>, factory: F) -> Self
    where
        A: Actor<Msg = M>,
        F: Fn(String) -> Fut + Send + Sync + 'static, // to capture handles, use `cloning`
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        let build = move |slot: Slot| factory(slot.key.to_string());
        Self::with_factory(name, node, false, build)
    }

    /// Like [`new`](Self::new), for actors whose state moves with them.
    ///
    /// The active keys of a bucket start on its new host without a call. Each gets its state before any
    /// message. For a [`Start`] without a state, use `State = ()`.
    pub fn with_handoff<A, F, Fut>(name: &str, node: &Arc<Node>, factory: F) -> Self
    where
        A: Handoff<Msg = M>,
        F: Fn(String, Start<A::State>) -> Fut + Send + Sync + 'static, // or use `cloning`
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        let factory = Arc::new(factory);
        let build = move |slot: Slot| {
            let (factory, key) = (factory.clone(), slot.key.to_string());
            slot.build(move |start| factory(key, start))
        };
        Self::with_factory(name, node, true, build)
    }

    fn with_factory<A, F, Fut>(name: &str, node: &Arc<Node>, has_states: bool, factory: F) -> Self
    where
        A: Actor<Msg = M>,
        F: Fn(Slot) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        let factory = Arc::new(factory);
        let system = node.system().clone();
        let spawner = move |spec, slot: Slot, observer| {
            let factory = factory.clone();
            let start = move |_init| {
                let (factory, slot) = (factory.clone(), slot.clone());
                async move { factory(slot).await.map(Some) }
            };
            system.host(spec, start, observer)
        };

        Self {
            settings: Settings {
                name: name.into(),
                node: node.clone(),
                config: SingletonConfig::default(),
                mailbox: Mailbox::default(),
                idle_timeout: None,
                start_timeout: Duration::from_secs(10),
                shutdown_timeout: Duration::from_secs(5),
                stall_timeout: Duration::from_secs(5),
                move_interval: Duration::from_millis(100),
                keys_max: 1_000_000,
                active_keys: AtomicUsize::new(0),
                provider: Provider::new::<M>(node, name, has_states),
            },
            handle: node.groups().keyed(name),
            spawner: Arc::new(spawner),
        }
    }

    /// Stops an actor that has had no call through its key for this long, and has no queued or
    /// stashed message and no unanswered ask. The stop can be a quarter of the timeout late, or
    /// later if the actor is busy with its own timers or tasks at that time.
    ///
    /// The stop waits for the tasks that run when the actor becomes idle, and for their results, so
    /// a task that never ends keeps its actor running. It does not wait for the results of tasks
    /// that start later, so a chain of polling tasks does not.
    ///
    /// By default, an idle actor keeps running.
    pub fn idle_timeout(mut self, timeout: Duration) -> Self {
        self.settings.idle_timeout = Some(capped(timeout));
        self
    }

    /// Sets the mailbox of each actor. The default is that of other actors.
    ///
    /// With [`Overflow::Refuse`](treewarden_runtime::Overflow::Refuse), a key counts as
    /// [stalled](Self::stall_timeout) as soon as a tell finds its mailbox full. The tells that were
    /// accepted until then are still handled.
    ///
    /// A sender cannot apply the rules of a mailbox that [weighs](Mailbox::weigh),
    /// [sheds](Mailbox::shed) or [is fair](Mailbox::fair_by). A tell that is too heavy, or that such
    /// a policy rejects, therefore becomes a dead letter on the host.
    pub fn mailbox(mut self, mailbox: Mailbox) -> Self {
        self.settings.mailbox = mailbox;
        self
    }

    /// Sets how long the factory and [`Actor::started`] may take together. The default is 10 seconds.
    ///
    /// A start that takes longer is killed and not retried. The queued tells become dead letters, and
    /// the queued asks fail with `Dead`.
    pub fn start_timeout(mut self, timeout: Duration) -> Self {
        self.settings.start_timeout = capped(timeout);
        self
    }

    /// Sets how long an actor that stops has for its tasks and [`Actor::stopped`] before it is killed.
    /// If no other node can take its key, it first has as long for its queued calls. The default is 5
    /// seconds.
    pub fn shutdown_timeout(mut self, timeout: Duration) -> Self {
        self.settings.shutdown_timeout = capped(timeout);
        self
    }

    /// Sets how long a full mailbox may take no message before its key counts as stalled. The default
    /// is 5 seconds.
    ///
    /// Tells to a stalled key are returned as `Full`, and asks fail with `Refused`. The calls that
    /// were accepted before keep waiting. Other keys never wait for a full mailbox.
    pub fn stall_timeout(mut self, timeout: Duration) -> Self {
        self.settings.stall_timeout = capped(timeout);
        self
    }

    /// Sets how many keys may be active on this node. The default is a million, which takes about 3 GB
    /// in addition to their states.
    ///
    /// From 80% of the limit, the health check `keyed/NAME` is degraded. At the limit, an ask to a
    /// further key fails with `Refused`, and a tell becomes a dead letter. Keys that move to this node
    /// are not refused.
    pub fn keys_max(mut self, count: usize) -> Self {
        self.settings.keys_max = count;
        self
    }

    /// Sets the least time between two moves of a bucket with actors to a node that has too few. The
    /// default is 100 milliseconds, so a second node has half of the keys after 7 seconds.
    pub fn move_interval(mut self, interval: Duration) -> Self {
        self.settings.move_interval = capped(interval);
        self
    }

    /// Sets the role that a node needs to run actors, and the timing of a failover. It must be the
    /// same on all nodes. A keyed set takes no lease, so its child fails to start with an
    /// [exclusive](SingletonConfig::exclusive) configuration.
    ///
    /// A node that loses the role gives up its keys like a node that drains: as soon as another host
    /// is in service.
    pub fn config(mut self, config: SingletonConfig) -> Self {
        self.settings.config = config;
        self
    }

    /// Returns a handle that calls the actors, wherever they run.
    #[must_use]
    pub fn handle(&self) -> KeyedHandle<M> {
        self.handle.clone()
    }
}

impl Settings {
    fn active_keys(&self) -> usize {
        self.active_keys.load(Ordering::Relaxed)
    }

    /// Counts a dead letter for this keyed set, unless it is no call.
    fn count_dead_letter(&self, reason: DeadLetterReason) {
        if !matches!(
            reason,
            DeadLetterReason::Stale | DeadLetterReason::ReplyDiscarded
        ) {
            self.provider.dead_letters.fetch_add(1, Ordering::Relaxed);
        }
    }

    fn check(&self) -> Result<(), Failure> {
        if self.config.is_exclusive() {
            return Err(Failure::msg(
                "a `Keyed` cannot be exclusive; remove the lease from its configuration",
            ));
        }

        let bytes = self.name.len();
        if (1..=NAME_BYTES_MAX).contains(&bytes) {
            return Ok(());
        }
        Err(Failure::msg(format!(
            "the name of a `Keyed` must have 1 to {NAME_BYTES_MAX} bytes, not {bytes}"
        )))
    }
}

impl<M: RemoteMessage> From<Keyed<M>> for Child {
    fn from(keyed: Keyed<M>) -> Self {
        let settings = Arc::new(keyed.settings);
        let supervisor = Supervisor::one_for_one(settings.name.clone());

        let for_host = settings.clone();
        let host = Child::task("host", move |cx| {
            host::serve(cx, for_host.clone(), keyed.spawner.clone())
        });
        let coordinator = Child::task("coordinator", move |cx| {
            coordinator::serve(cx, settings.clone())
        });

        // The coordinator stops first, so that its successor can reassign the buckets of this node.
        // The host limits its own wait.
        let host = host.shutdown(Shutdown::Infinity);
        supervisor.child(host).child(coordinator).into()
    }
}

impl<M> fmt::Debug for Keyed<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Keyed")
            .field("name", &self.settings.name)
            .finish_non_exhaustive()
    }
}
