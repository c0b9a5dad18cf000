//! [`Kinds`], the types of actors that a node can start at the request of another.

use std::{collections::BTreeMap, fmt, sync::Arc};

use serde::de::DeserializeOwned;
use treewarden_cluster::{
    groups::{Address, ClusterGroups},
    remote::RemoteMessage,
};
use treewarden_runtime::wire::codec;
use treewarden_supervisor::{Child, ChildHandle};

use super::arguments::Arguments;

/// Creates a child from its ID and arguments, if they can be decoded for this kind.
type Make = dyn Fn(&str, &Arguments) -> Result<Child, codec::Error> + Send + Sync;
/// Adds the actor of a started child to groups.
type Enter = fn(&ClusterGroups, &ChildHandle, &[&str]) -> Result<Entered, String>;

/// The actor of a placed child, after it has joined its groups.
pub(super) struct Entered {
    pub(super) address: Address,
    /// Returns whether the child has exited and will not be restarted.
    pub(super) is_gone: Box<dyn Fn() -> bool + Send + Sync>,
    pub(super) kill: Box<dyn Fn() + Send + Sync>,
}

#[derive(Clone)]
pub(super) struct Kind {
    pub(super) make: Arc<Make>,
    pub(super) enter: Enter,
}

/// The kinds of actors, by name, that other nodes can start on this node. Every node that may run a
/// kind must register it.
///
/// ```
/// # use serde::{Deserialize, Serialize};
/// # use treewarden_cluster::remote::RemoteMessage;
/// # use treewarden_placement::Kinds;
/// # use treewarden_runtime::{Actor, Context, Failure, Reply};
/// # use treewarden_supervisor::Child;
/// # #[derive(Serialize, Deserialize)] enum CounterMsg { Total(Reply<u64>) }
/// # impl RemoteMessage for CounterMsg { const NAME: &'static str = "counter"; const VERSION: u32 = 1; }
/// # struct Counter { total: u64 }
/// # impl Actor for Counter {
/// #     type Msg = CounterMsg;
/// #     type Error = Failure;
/// #     async fn handle(&mut self, CounterMsg::Total(reply): CounterMsg, _: &mut Context<Self>) -> Result<(), Failure> {
/// #         reply.send(self.total);
/// #         Ok(())
/// #     }
/// # }
/// let kinds = Kinds::new().actor::<CounterMsg, u64>("counter", |id, first| {
///     Child::actor(id, move |_| async move { Ok(Counter { total: first }) })
/// });
/// # let _ = kinds;
/// ```
#[derive(Clone, Default)]
#[must_use = "kinds do nothing unless they are passed to `host`"]
pub struct Kinds {
    kinds: BTreeMap<Arc<str>, Kind>,
    children_max: Option<usize>,
}

impl Kinds {
    /// Creates an empty set of kinds.
    pub fn new() -> Self {
        Self::default()
    }

    /// Registers a kind of actor with messages of type `M`, replacing any kind of the same name.
    ///
    /// `make` receives the ID and the arguments of the request, and must return a child with that
    /// ID. The arguments are encoded like derived messages. If they do not fit `A`, the start is
    /// refused with [`BadArguments`](crate::Refusal::BadArguments), and the host logs the cause.
    ///
    /// The child is restarted on its node according to its [restart
    /// type](treewarden_supervisor::Restart), without an intensity limit. The backoff grows from
    /// 100 milliseconds to 10 seconds, and replaces the child's own backoff.
    pub fn actor<M: RemoteMessage, A: DeserializeOwned>(
        mut self,
        kind: impl Into<Arc<str>>,
        make: impl Fn(&str, A) -> Child + Send + Sync + 'static,
    ) -> Self {
        let make = move |id: &str, arguments: &Arguments| Ok(make(id, arguments.decode()?));
        let kind_of_actor = Kind {
            make: Arc::new(make),
            enter: enter::<M>,
        };
        self.kinds.insert(kind.into(), kind_of_actor);
        self
    }

    /// Limits the total number of children that can be placed on this node. The default is no
    /// limit.
    pub fn children_max(mut self, most: usize) -> Self {
        self.children_max = Some(most);
        self
    }

    pub(super) fn get(&self, kind: &str) -> Option<&Kind> {
        self.kinds.get(kind)
    }

    pub(super) fn most(&self) -> Option<usize> {
        self.children_max
    }
}

impl fmt::Debug for Kinds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Kinds")
            .field("kinds", &self.kinds.keys())
            .field("children_max", &self.children_max)
            .finish()
    }
}

fn enter<M: RemoteMessage>(
    groups: &ClusterGroups,
    child: &ChildHandle,
    names: &[&str],
) -> Result<Entered, String> {
    let actor = child.actor::<M>().map_err(|error| error.to_string())?;
    for name in names {
        groups
            .join(name, &actor)
            .map_err(|error| error.to_string())?;
    }
    let victim = actor.clone();
    Ok(Entered {
        address: groups.address(&actor),
        kill: Box::new(move || victim.kill()),
        is_gone: Box::new(move || actor.is_gone()),
    })
}
