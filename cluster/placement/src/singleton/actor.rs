//! [`Singleton`], an actor that runs on one node and can be called from all of them.
//!
//! Its tree has two children: the actor, and a task that holds the actor's cluster-wide name. The
//! task starts last and stops first, so callers find only an actor that is running.

use std::{
    fmt,
    sync::{Arc, OnceLock},
    time::Duration,
};

use tokio::{
    sync::Notify,
    time::{Instant, sleep, timeout},
};
use treewarden_cluster::{
    ActorHandle, Node,
    groups::{GroupError, TOPIC_BYTES_MAX},
    remote::RemoteMessage,
    singleton::{SingletonConfig, Term},
};
use treewarden_runtime::{
    Actor, ActorRef, AddressState, ExitReason, Failure, Init, Monitor, MonitorEvent, WeakActorRef,
    host::TaskWait,
};
use treewarden_supervisor::{
    AutoShutdown, Backoff, Child, Restart, Shutdown, Supervisor, TaskContext,
};

use super::{Deposed, Owner, presence::Presence, tree_child};
use crate::HANDOVER_TASK_TIME;

/// How long a busy actor keeps its name at the start of a handover.
const IDLE_WAIT_TIMEOUT: Duration = Duration::from_secs(2);

/// How long a handover waits for the accepted calls after it has withdrawn the name.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);

/// How often a handover checks whether it should still wait for the actor.
const DRAIN_CHECK_INTERVAL: Duration = Duration::from_millis(10);

const WITHOUT_TASKS: TaskWait = TaskWait::For(Duration::ZERO);

/// An actor that runs on one node of the cluster at a time, and that every node can call. It
/// corresponds to Pekko's cluster singleton with its proxy.
///
/// Declare it on each node that may run it, take its [`handle`](Self::handle), and add it to a
/// supervisor as a child. A node that only calls it uses
/// [`ClusterGroups::named`](treewarden_cluster::groups::ClusterGroups::named) with the same name.
/// [`cluster::singleton`](treewarden_cluster::singleton) describes the election and its guarantees.
///
/// The actor's state does not move: each holder builds a new actor. An actor that fails, also at its
/// start, is restarted with a backoff from 100 ms to 10 s, and never stops the enclosing tree. If its
/// first start on a holder fails, that node is no candidate during the backoff, so the next one tries.
/// The same applies if a restart fails with [`Failure::permanent`]. The queued tells then become dead
/// letters.
///
/// A start has no time limit, unless you [configure](Self::configure_actor) a
/// [`start_timeout`](Child::start_timeout). If the actor runs nowhere for 10 seconds beyond the
/// margin, the health check `singleton/NAME` is degraded on each node whose start fails or hangs.
///
/// The actor gets its name after it has started. In `started`, its own tell to that name is queued,
/// and its own ask fails at once.
///
/// # Calls during a failover
///
/// Calls wait for the next holder, within their timeout and the handle's
/// [limits](treewarden_cluster::groups::WaitLimits).
///
/// - When the holder stops gracefully, it keeps the name and accepts calls until it is idle or its
///   backlog has doubled, for at most 2 seconds. It then withdraws the name, and has up to 5 seconds
///   to handle the calls that any node has accepted for it, and to send its deferred replies. Asks
///   that it has not begun go to the next holder, and tells that are left over become dead letters.
///   An actor that exits or waits for its restart is not restarted, which ends that time early.
///   A [recycled](Child::recycle) actor starts again, and continues with the calls.
///   Its own calls to the name do not wait for the next holder.
/// - After its calls, the actor handles the results of its [tasks](treewarden_runtime::Context::pipe)
///   for up to 2 of those seconds. Its stop waits for the other tasks, but drops their results. To
///   handle those too, [configure](Self::configure_actor) [`drain`](Child::drain). The actor then also
///   handles its mailbox after it has lost its majority, so it can overlap with its successor.
/// - Once the name is withdrawn, other actors' calls wait for the next holder. If the old holder's
///   handler or task waits for such a caller, on any node, that caller's tells are buffered for the
///   next holder. The caller's ask keeps waiting, so the handover then exceeds its time.
/// - A node that stops or leaves hands over its singletons one at a time, in reverse start order.
///   They can therefore tell each other while they finish their calls.
/// - A handover does not wait for a deferred `Reply` that was forwarded in a *tell* on the holder's
///   own node, because such a tell goes directly into the mailbox. Its caller then gets `NoReply`.
///   To pass on a request whose reply the singleton defers, ask the singleton and relay the answer.
/// - When a node stops and no other node can take the singleton, the calls of that node fail with
///   `NoReceiver` instead of waiting.
/// - When the holder crashes or is cut off, the asks that were sent to it fail with an error that is
///   not [safe to retry](treewarden_cluster::remote::RemoteAskError::is_safe_to_retry). They are not
///   repeated, and the tells that were sent to it may be lost.
///
/// # Examples
///
/// ```
/// # use std::sync::Arc;
/// # use serde::{Deserialize, Serialize};
/// # use treewarden_cluster::{Node, NodeConfig, node::Key, remote::RemoteMessage};
/// # use treewarden_placement::singleton::Singleton;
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
/// let singleton = Singleton::new("counter", &node, |_term| async { Ok(Counter(0)) });
/// let counter = singleton.handle();
/// let tree = Supervisor::one_for_one("app").child(singleton).start(node.system()).await?;
///
/// assert_eq!(counter.ask(Next).await?, 1);
/// # Ok(())
/// # }
/// ```
#[doc(alias = "ClusterSingleton", alias = "global")]
#[must_use = "a singleton runs only as the child of a supervisor"]
pub struct Singleton<M> {
    name: Arc<str>,
    node: Arc<Node>,
    config: SingletonConfig,
    handle: ActorHandle<M>,
    actor: Box<dyn Fn(Term, OwnActor<M>) -> Child + Send + Sync>,
    starts: Arc<Notify>,
}

/// The actor of one term, from its first start on. Its path cannot identify it, because several roots
/// can have one name.
type OwnActor<M> = Arc<OnceLock<WeakActorRef<M>>>;

impl<M: RemoteMessage> Singleton<M> {
    /// Declares the singleton `name`, which is also its cluster-wide name. The child fails to start
    /// unless the name has 1 to 200 bytes, and differs from those of this node's other singletons.
    ///
    /// `factory` builds the actor when this node becomes the holder, and again at each restart.
    pub fn new<A, F, Fut>(name: &str, node: &Arc<Node>, factory: F) -> Self
    where
        A: Actor<Msg = M>,
        F: Fn(Term) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        let factory = Arc::new(factory);
        let groups = node.groups();
        let own_name: Arc<str> = name.into();
        let starts = Arc::new(Notify::new());
        let for_actor = starts.clone();
        let actor = move |term: Term, own_actor: OwnActor<M>| {
            let factory = factory.clone();
            let groups = groups.clone();
            let name = own_name.clone();
            let starts = for_actor.clone();
            let child = Child::actor("actor", move |init: Init<M>| {
                // A later incarnation can start in a handover, when the name must stay withdrawn.
                own_actor.get_or_init(|| {
                    let myself = init.myself();
                    groups.expect_singleton(&name, &myself);
                    myself.downgrade()
                });
                starts.notify_one();
                factory(term)
            });
            child.backoff(backoff())
        };

        Self {
            name: name.into(),
            node: node.clone(),
            config: SingletonConfig::default(),
            handle: node.groups().named(name),
            actor: Box::new(actor),
            starts,
        }
    }

    /// Sets the configuration of the election, such as a role or a
    /// [lease](SingletonConfig::exclusive). It must be the same on all nodes.
    pub fn config(mut self, config: SingletonConfig) -> Self {
        self.config = config;
        self
    }

    /// Changes the settings of the actor's [`Child`], such as its mailbox, backoff or shutdown time.
    pub fn configure_actor(
        mut self,
        configure: impl Fn(Child) -> Child + Send + Sync + 'static,
    ) -> Self {
        let actor = self.actor;
        self.actor = Box::new(move |term, own_actor| configure(actor(term, own_actor)));
        self
    }

    /// Returns a handle that calls the singleton, wherever it runs. It converts into the actor's
    /// generated client.
    #[must_use]
    pub fn handle(&self) -> ActorHandle<M> {
        self.handle.clone()
    }
}

impl<M: RemoteMessage> From<Singleton<M>> for Child {
    fn from(singleton: Singleton<M>) -> Self {
        let Singleton {
            name,
            node,
            config,
            actor,
            starts,
            ..
        } = singleton;

        let supervisor = never_giving_up(&name);

        // Only the holder registers the name, and its failure would not reach the enclosing tree.
        let bytes = name.len();
        if !(1..=TOPIC_BYTES_MAX).contains(&bytes) {
            let refusal = Child::task("name", move |_| async move {
                Err(Failure::from(GroupError::NameLength { bytes }))
            });
            return supervisor.child(refusal).into();
        }

        let presence = Presence {
            node: node.clone(),
            name: name.clone(),
            config: config.clone(),
            starts,
        };

        // The candidate's ID is the singleton's name, which can be any text.
        let presence = Child::task(format!("{name}.presence"), move |cx| {
            presence.clone().run::<M>(cx)
        });

        // The tree exits if the actor's first start in a term fails, or a later one fails permanently.
        // The cause may be this node.
        let candidate = tree_child(
            name.clone(),
            node.clone(),
            config,
            Owner::Singleton,
            move |term, deposed| {
                let own_actor = OwnActor::default();
                let tree = never_giving_up(&name).child(actor(term, own_actor.clone()));
                let holder = NameHolder {
                    node: node.clone(),
                    name: name.clone(),
                    deposed,
                };
                let holder =
                    Child::task("name", move |cx| holder.clone().run(cx, own_actor.clone()));

                // The task ends the term by returning, and limits its own wait in a handover.
                let holder = holder
                    .restart(Restart::Transient)
                    .significant(true)
                    .shutdown(Shutdown::Infinity);
                tree.auto_shutdown(AutoShutdown::AnySignificant)
                    .child(holder)
            },
        );

        supervisor
            .child(presence)
            .child(candidate.backoff(backoff()))
            .into()
    }
}

/// Returns a supervisor without a restart limit. A failure that escalated would end this node, move
/// to the next one with the singleton, and so end the whole cluster.
fn never_giving_up(name: &Arc<str>) -> Supervisor {
    Supervisor::one_for_one(name.clone()).intensity(u32::MAX, Duration::from_secs(1))
}

fn backoff() -> Backoff {
    Backoff::exponential(Duration::from_millis(100), Duration::from_secs(10))
}

/// The task that holds the actor's name during one term.
#[derive(Clone)]
struct NameHolder {
    node: Arc<Node>,
    name: Arc<str>,
    deposed: Deposed,
}

impl NameHolder {
    /// Registers the actor's name until the tree shuts down. In a handover, it then delays the
    /// actor's stop until its calls are done, because the actor stops only after this task.
    ///
    /// Returns before a shutdown if the actor's restart has failed permanently.
    async fn run<M: RemoteMessage>(
        self,
        cx: TaskContext,
        own_actor: OwnActor<M>,
    ) -> Result<(), Failure> {
        let actor = own_actor.get().and_then(WeakActorRef::upgrade);
        let actor = actor.ok_or_else(|| Failure::msg("the singleton's actor has not started"))?;
        let monitor = actor.monitor();
        self.node.groups().register(&self.name, &actor)?;
        cx.ready();

        let failure = tokio::select! {
            biased;
            () = cx.cancelled() => None,
            failure = permanently_failed_restart(&actor, monitor) => Some(failure),
        };
        if failure.is_none() {
            self.wait_until_idle(&actor).await;
        }
        self.node.groups().unregister_singleton(&self.name, &actor);

        match failure {
            None => self.hand_over(&actor).await,
            Some(failure) => tracing::warn!(
                singleton = &*self.name,
                %failure,
                "the restart of the singleton's actor failed permanently, so this node ends its term"
            ),
        }
        self.node.groups().announce_singleton_stop(&actor);
        Ok(())
    }

    /// Lets the actor work off its backlog while it still has its name, for at most
    /// [`IDLE_WAIT_TIMEOUT`].
    ///
    /// Without the name, callers wait for the next holder, which waits for this actor. A handler that
    /// awaits one of those callers then depends on a search, which is slower and misses some waits.
    async fn wait_until_idle<M: RemoteMessage>(&self, actor: &ActorRef<M>) {
        // An overloaded actor would accept more than it can handle in the rest of the handover.
        let depth_max = 2 * (actor.queue_depth() + 1);
        let keeps_up = || actor.queue_depth() <= depth_max;
        let is_futile = async {
            while keeps_up() && self.can_finish(actor) {
                sleep(DRAIN_CHECK_INTERVAL).await;
            }
        };
        let idle = async {
            tokio::select! {
                biased;
                () = is_futile => {}
                _ = actor.finished(WITHOUT_TASKS) => {}
            }
        };

        // An actor that is never idle becomes so once its callers wait for the next holder.
        let _ = timeout(IDLE_WAIT_TIMEOUT, idle).await;
    }

    /// Returns whether a handover should wait for the actor. Nothing empties the mailbox of an actor
    /// that has exited, and a deposed holder that worked off its mailbox would overlap with its successor.
    fn can_finish<M>(&self, actor: &ActorRef<M>) -> bool {
        actor.state() == AddressState::Running && !self.deposed.is_set()
    }

    /// Waits until the actor has handled its accepted calls, for at most [`DRAIN_TIMEOUT`].
    async fn hand_over<M: RemoteMessage>(&self, actor: &ActorRef<M>) {
        let groups = self.node.groups();
        let mut awaits_calls = true;
        let finished = async {
            groups.finish_calls(actor).await;
            actor.finished(WITHOUT_TASKS).await;

            awaits_calls = false;
            let tasks_began_at = Instant::now();
            actor.finished(TaskWait::For(HANDOVER_TASK_TIME)).await;
            let task_time_left = HANDOVER_TASK_TIME.saturating_sub(tasks_began_at.elapsed());

            // If the singleton has no successor, its callers send their buffered tells here.
            awaits_calls = true;
            groups.flush_buffered_tells(actor).await;
            awaits_calls = false;
            actor.finished(TaskWait::For(task_time_left)).await;
        };

        let interrupted = async {
            while self.can_finish(actor) {
                sleep(DRAIN_CHECK_INTERVAL).await;
            }
        };
        let drained = async {
            tokio::select! {
                biased;
                () = interrupted => {}
                () = finished => {}
            }
        };
        let has_timed_out = timeout(DRAIN_TIMEOUT, drained).await.is_err();

        if self.deposed.is_set() {
            tracing::warn!(
                singleton = &*self.name,
                queued = actor.queue_depth(),
                has_stashed = actor.has_stashed(),
                "the singleton stops at once, because this node has lost its majority or its lease, \
                 or was not confirmed after a pause; queued asks go to the next holder, and tells become dead letters"
            );
        } else if has_timed_out && (awaits_calls || actor.is_handling() || actor.has_stashed()) {
            tracing::warn!(
                singleton = &*self.name,
                queued = actor.queue_depth(),
                has_stashed = actor.has_stashed(),
                "the singleton did not finish its calls within {DRAIN_TIMEOUT:?} of a handover; \
                 the queued asks go to the next holder if there is one, and the tells become dead letters"
            );
        }
    }
}

/// Resolves when a permanent failure has left the actor stopped. It does not resolve for an actor
/// that stays stopped because of its restart type, or at the request of an operator.
async fn permanently_failed_restart<M>(actor: &ActorRef<M>, mut monitor: Monitor) -> Failure {
    while let Some(event) = monitor.next().await {
        if let MonitorEvent::Down {
            reason: ExitReason::Failed(failure),
            ..
        } = event
            && failure.is_permanent()
            && actor.state() == AddressState::Stopped
        {
            return failure;
        }
    }
    std::future::pending().await
}

impl<M> fmt::Debug for Singleton<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Singleton")
            .field("name", &self.name)
            .finish_non_exhaustive()
    }
}
