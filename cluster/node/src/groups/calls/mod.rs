//! [`ActorHandle`], which calls an actor in the same way wherever it runs.

mod ask;
mod blocking;
pub(crate) mod hints;
pub(crate) mod keyed;
mod monitor;
pub(crate) mod named;
mod tell;
mod travel;

use std::{
    fmt,
    hash::{Hash, Hasher},
    ptr,
    sync::Arc,
};

use treewarden_runtime::{ActorClient, ActorRef, Router, plumbing::routing::Routes};

pub(crate) use self::travel::add_site;
pub use self::{
    ask::HandleAsk, blocking::BlockingCallError, keyed::KeyedHandle, monitor::ClusterMonitor,
    named::WaitLimits, tell::HandleTell,
};
use self::{keyed::KeyRoute, named::Named};
use super::{ClusterGroups, ClusterRef, GroupRouter};
use crate::remote::{RemoteMessage, RemoteRef};

/// A handle through which you [`tell`](Self::tell), [`ask`](Self::ask) and
/// [`monitor`](Self::monitor) an actor, wherever it runs. It is cheap to clone.
///
/// To call an actor on another node, prefer the client that `#[treewarden::actor(remote = "..")]`
/// generates. It is this handle with a method for each message. Use the handle itself for a message
/// type that you write by hand. Both are created with `From`:
///
/// | From | Calls go to |
/// |---|---|
/// | [`ActorRef`] | An actor on this node, without encoding |
/// | [`RemoteRef`], [`ClusterRef`] | One actor on one boot of a node |
/// | [`ClusterGroups::named`] | The current holder of a name, such as a singleton |
/// | [`KeyedHandle::of`] | The actor of a key |
/// | [`Router`], [`GroupRouter`] | One of the router's members |
///
/// # Handles in messages
///
/// A handle of an actor, a name or a key can be part of a remote message or a reply, and its receiver
/// can pass it on. Sending the handle of a local actor exposes that actor, and no other, until it is
/// gone. A handle cannot be stored, and a router cannot be sent.
///
/// Two handles are equal if they lead to the same actor, however they have travelled. The handle of
/// a name equals only handles of that name. The same applies to a name of
/// [`Node::expose`](crate::Node::expose).
///
/// # Examples
///
/// ```
/// # use serde::{Deserialize, Serialize};
/// # use treewarden_cluster::{ActorHandle, Node, NodeConfig, node::Key, remote::RemoteMessage};
/// # use treewarden_runtime::{Actor, Context, Failure, Reply, System};
/// # #[derive(Serialize, Deserialize)] struct Double(u64, Reply<u64>);
/// # impl RemoteMessage for Double { const NAME: &'static str = "double"; const VERSION: u32 = 1; }
/// # struct Doubler;
/// # impl Actor for Doubler {
/// #     type Msg = Double;
/// #     type Error = Failure;
/// #     async fn handle(&mut self, Double(n, reply): Double, _: &mut Context<Self>) -> Result<(), Failure> {
/// #         reply.send(2 * n);
/// #         Ok(())
/// #     }
/// # }
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Failure> {
/// # let system = System::new("demo");
/// # let config = NodeConfig::new("demo", "a").key(Key::generate()?).plaintext_links_on_loopback();
/// # let node = Node::start(&system, config).await?;
/// node.groups().register("doubler", &system.spawn(Doubler))?;
///
/// // On any node:
/// let doubler: ActorHandle<Double> = node.groups().named("doubler");
/// assert_eq!(doubler.ask(|reply| Double(21, reply)).await?, 42);
/// # Ok(())
/// # }
/// ```
#[doc(
    alias = "Pid",
    alias = "RemoteActorRef",
    alias = "ClusterSingletonProxy"
)]
pub struct ActorHandle<M>(Route<M>);

enum Route<M> {
    Actor(ClusterRef<M>),
    Name(Arc<Named<M>>),
    Key(Arc<dyn KeyRoute<M>>),
    Router(Router<M>),
    Group(GroupRouter<M>),
}

impl ClusterGroups {
    /// Returns a handle whose calls go to the current holder of a name, on any node.
    ///
    /// While the name has no holder with a working link, calls wait within the default
    /// [`WaitLimits`]. An ask that a holder has certainly not handled, because it has stopped, goes
    /// to the next holder. An ask that may have been handled is never repeated, and
    /// [`is_safe_to_retry`](crate::remote::RemoteAskError::is_safe_to_retry) is false for its error.
    ///
    /// A holder on this node gets each message without encoding, as through an `ActorRef`. An ask
    /// that its handler refuses is therefore not repeated.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// # let (a, b) = two_nodes().await?;
    /// // The handle can be created before the name has a holder.
    /// let counter = b.groups().named("counter");
    /// a.groups().register("counter", &a.system().spawn(Counter(0)))?;
    ///
    /// counter.tell(Msg::Add(2)).await?; // waits until `b` knows the holder
    /// assert_eq!(counter.ask(Msg::Total).await?, 2);
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "whereis_name")]
    #[must_use]
    pub fn named<M: RemoteMessage>(&self, name: &str) -> ActorHandle<M> {
        self.named_with(name, WaitLimits::default())
    }

    /// Like [`named`](Self::named), with other limits for the calls that wait for a holder.
    #[must_use]
    pub fn named_with<M: RemoteMessage>(&self, name: &str, limits: WaitLimits) -> ActorHandle<M> {
        ActorHandle(Route::Name(Arc::new(Named::new(
            self.clone(),
            name,
            name.into(),
            limits,
        ))))
    }
}

impl<M> ActorHandle<M> {
    /// Returns the local reference if this is the handle of one actor on this node. Use it to stop
    /// the actor, or to give it a name.
    pub fn local(&self) -> Option<&ActorRef<M>> {
        match &self.0 {
            Route::Actor(ClusterRef::Local(actor)) => Some(actor),
            _ => None,
        }
    }
}

impl<M: RemoteMessage> ActorHandle<M> {
    /// Describes the handle's destination for an error.
    fn describe(&self) -> Arc<str> {
        match &self.0 {
            Route::Actor(actor) => format!("{actor:?}").into(),
            Route::Name(named) => named.describe(),
            Route::Key(key) => key.describe(),
            Route::Router(_) => "the router".into(),
            Route::Group(router) => format!("the group {:?}", router.group()).into(),
        }
    }
}

impl<M> From<ClusterRef<M>> for ActorHandle<M> {
    fn from(actor: ClusterRef<M>) -> Self {
        Self(Route::Actor(actor))
    }
}

impl<M> From<ActorRef<M>> for ActorHandle<M> {
    fn from(actor: ActorRef<M>) -> Self {
        ClusterRef::Local(actor).into()
    }
}

impl<M> ActorClient for ActorHandle<M> {
    type Msg = M;
}

impl<M> From<RemoteRef<M>> for ActorHandle<M> {
    fn from(actor: RemoteRef<M>) -> Self {
        ClusterRef::Remote(actor).into()
    }
}

impl<M> From<Router<M>> for ActorHandle<M> {
    fn from(router: Router<M>) -> Self {
        Self(Route::Router(router))
    }
}

impl<M> From<GroupRouter<M>> for ActorHandle<M> {
    fn from(router: GroupRouter<M>) -> Self {
        Self(Route::Group(router))
    }
}

impl<M> Clone for ActorHandle<M> {
    fn clone(&self) -> Self {
        Self(match &self.0 {
            Route::Actor(actor) => Route::Actor(actor.clone()),
            Route::Name(named) => Route::Name(named.clone()),
            Route::Key(key) => Route::Key(key.clone()),
            Route::Router(router) => Route::Router(router.clone()),
            Route::Group(router) => Route::Group(router.clone()),
        })
    }
}

impl<M: RemoteMessage> PartialEq for ActorHandle<M> {
    fn eq(&self, other: &Self) -> bool {
        match (&self.0, &other.0) {
            (Route::Actor(one), Route::Actor(other)) => one == other,
            (Route::Name(one), Route::Name(other)) => one.name == other.name,
            (Route::Key(one), Route::Key(other)) => one.identity() == other.identity(),
            // Exactly the clones of a router share its balancer.
            (Route::Router(one), Route::Router(other)) => ptr::eq(one.balancer(), other.balancer()),
            (Route::Group(one), Route::Group(other)) => ptr::eq(one.balancer(), other.balancer()),
            _ => false,
        }
    }
}

impl<M: RemoteMessage> Eq for ActorHandle<M> {}

impl<M: RemoteMessage> Hash for ActorHandle<M> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        match &self.0 {
            Route::Actor(actor) => actor.hash(state),
            Route::Name(named) => named.name.hash(state),
            Route::Key(key) => key.identity().hash(state),
            Route::Router(router) => ptr::hash(router.balancer(), state),
            Route::Group(router) => router.group().hash(state),
        }
    }
}

impl<M: RemoteMessage> fmt::Debug for ActorHandle<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ActorHandle({})", self.describe())
    }
}
