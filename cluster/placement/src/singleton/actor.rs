//! [`Singleton`], an actor that runs on one node and can be called from all of them.
//!
//! The tree of a term has three children: a task that waits for the predecessors, the actor, and a task
//! that gives the actor its name. Callers therefore find only an actor that is running.

use std::{fmt, sync::Arc, time::Duration};

use tokio::sync::Notify;
use treewarden_base::duration::capped;
use treewarden_cluster::{
    ActorHandle, Node,
    groups::{GroupError, TOPIC_BYTES_MAX},
    remote::RemoteMessage,
    singleton::{SingletonConfig, Term},
};
use treewarden_runtime::{
    Actor, ActorRef, AddressState, ExitReason, Failure, Init, Monitor, MonitorEvent,
};
use treewarden_supervisor::{
    AutoShutdown, Backoff, Child, Restart, Shutdown, Supervisor, TaskContext,
};

use super::{Owner, presence::Presence, seat::SingletonSeat, tree_child};
use crate::handover::{Handoff, Provider, Slot, Start};

/// An actor that runs on one node of the cluster at a time, and that every node can call. It
/// corresponds to Pekko's cluster singleton with its proxy.
///
/// Declare it on each node that may run it, take its [`handle`](Self::handle), and add it to a
/// supervisor as a child. A node that only calls it uses
/// [`ClusterGroups::named`](treewarden_cluster::groups::ClusterGroups::named) with the same name.
/// [`cluster::singleton`](treewarden_cluster::singleton) describes the election and its guarantees.
///
#[doc = include_str!("../../docs/singleton.md")]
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
    has_state: bool,
    actor: MakeChild<M>,
    starts: Arc<Notify>,
}

/// Returns the actor's child for one term.
type MakeChild<M> = Box<dyn Fn(Term, Arc<SingletonSeat<M>>) -> Child + Send + Sync>;

impl<M: RemoteMessage> Singleton<M> {
    /// Declares the singleton `name`, which is also its cluster-wide name. The child fails to start
    /// unless the name has 1 to 200 bytes, and differs from those of this node's other singletons.
    ///
    /// `factory` builds the actor when this node becomes the holder, and again at each restart. Its
    /// state does not move; see [`with_handoff`](Self::with_handoff).
    pub fn new<A, F, Fut>(name: &str, node: &Arc<Node>, factory: F) -> Self
    where
        A: Actor<Msg = M>,
        F: Fn(Term) -> Fut + Send + Sync + 'static, // to capture handles, use `cloning`
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        Self::with_factory(name, node, false, move |slot| factory(slot.term))
    }

    /// Like [`new`](Self::new), for an actor whose state moves with it. It gets that state before any
    /// message.
    pub fn with_handoff<A, F, Fut>(name: &str, node: &Arc<Node>, factory: F) -> Self
    where
        A: Handoff<Msg = M>,
        F: Fn(Start<A::State>) -> Fut + Send + Sync + 'static, // to capture handles, use `cloning`
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        let factory = Arc::new(factory);
        Self::with_factory(name, node, true, move |slot| {
            let factory = factory.clone();
            slot.build(move |start| factory(start))
        })
    }

    fn with_factory<A, F, Fut>(name: &str, node: &Arc<Node>, has_state: bool, factory: F) -> Self
    where
        A: Actor<Msg = M>,
        F: Fn(Slot) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        let factory = Arc::new(factory);
        let starts = Arc::new(Notify::new());
        let for_actor = starts.clone();
        let actor = move |term: Term, seat: Arc<SingletonSeat<M>>| {
            let factory = factory.clone();
            let starts = for_actor.clone();
            let child = Child::actor("actor", move |init: Init<M>| {
                seat.set_actor(init.myself());
                starts.notify_one();
                factory(seat.slot(term))
            });
            child.backoff(backoff())
        };

        Self {
            name: name.into(),
            node: node.clone(),
            config: SingletonConfig::default(),
            handle: node.groups().named(name),
            has_state,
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
        self.actor = Box::new(move |term, seat| configure(actor(term, seat)));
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
            has_state,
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

        let provider = Provider::new::<M>(&node, &name, has_state);
        let seat = SingletonSeat::new(provider.clone(), config.clone());
        let provider = Arc::downgrade(&provider);
        let metrics = move || Some(vec![provider.upgrade()?.lost_states()?]);
        node.system().metrics().add(metrics);

        // The candidate's ID is the singleton's name, which can be any text. The task limits its own
        // wait in a handover.
        let for_presence = seat.clone();
        let presence = Child::task(format!("{name}.presence"), move |cx| {
            presence.clone().run(cx, for_presence.clone())
        });
        let presence = presence.shutdown(Shutdown::Infinity);

        // The tree exits if the actor's first start in a term fails, or a later one fails permanently.
        // The cause may be this node.
        let owner = Owner::Singleton(seat.clone());
        let candidate = tree_child(name, node, config, owner, move |term| {
            tree_of_term(&seat, actor(term, seat.clone()))
        });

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

fn tree_of_term<M: RemoteMessage>(seat: &Arc<SingletonSeat<M>>, actor: Child) -> Supervisor {
    seat.set_shutdown_time(match actor.spec().shutdown {
        Shutdown::BrutalKill => Duration::ZERO,
        Shutdown::Timeout(time) => capped(time),
        Shutdown::Infinity => capped(Duration::MAX),
    });

    let for_gate = seat.clone();
    let gate = Child::task("inheritance", move |cx| inherit(cx, for_gate.clone()));
    let for_name = seat.clone();
    let name = Child::task("name", move |cx| hold_name(cx, for_name.clone()));

    // That task ends the term by returning. A stop must not cut its start short, which is limited.
    let name = name
        .restart(Restart::Transient)
        .significant(true)
        .shutdown(Shutdown::Infinity);
    never_giving_up(&seat.provider.name)
        .auto_shutdown(AutoShutdown::AnySignificant)
        .child(gate)
        .child(actor)
        .child(name)
}

/// Delays the start of the actor until it can get its state, so that its start timeout excludes that.
async fn inherit<M: RemoteMessage>(
    cx: TaskContext,
    seat: Arc<SingletonSeat<M>>,
) -> Result<(), Failure> {
    tokio::select! {
        biased;
        () = cx.cancelled() => return Ok(()),
        inherited = seat.inherit() => inherited?,
    }
    cx.ready();
    cx.cancelled().await;
    Ok(())
}

/// Registers the actor's name. Returns before a shutdown if the actor's restart has failed permanently.
async fn hold_name<M: RemoteMessage>(
    cx: TaskContext,
    seat: Arc<SingletonSeat<M>>,
) -> Result<(), Failure> {
    let Provider { node, name, .. } = &*seat.provider;
    let actor = seat
        .actor()
        .ok_or_else(|| Failure::msg("the singleton's actor has not started"))?;
    let monitor = actor.monitor();
    tokio::select! {
        biased;
        served = seat.serve(&actor) => served?,
        () = seat.until_deposed() => {}
    }
    cx.ready();

    tokio::select! {
        biased;
        () = cx.cancelled() => {}
        failure = permanently_failed_restart(&actor, monitor) => tracing::warn!(
            singleton = &**name,
            %failure,
            "the restart of the singleton's actor failed permanently, so this node ends its term"
        ),
    }
    node.groups().unregister(name);
    Ok(())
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
