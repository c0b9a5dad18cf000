//! The registry of names under which other nodes can reach local actors and endpoints.

use std::{
    any::Any,
    collections::hash_map::Entry,
    convert::Infallible,
    fmt,
    marker::PhantomData,
    sync::{Arc, Mutex, Weak},
};

use tokio::sync::{Notify, oneshot};
use treewarden_base::env::HashMap;
use treewarden_membership::swim::NodeId;
use treewarden_runtime::{ActorId, ActorRef, Monitor, plumbing::waits::Inspected};

use super::{
    channel::{Channel, Inbound, Receiver, Start},
    endpoint::{Entrance, Resolver},
    overdraft::{Overdraft, Overdrafts},
};
use crate::{
    config::TARGET_BYTES_MAX, error::ExposeError, frame::OpenRefusal, message::RemoteMessage,
};
use treewarden_base::sync::MutexExt;

/// The names of one node.
#[derive(Default)]
pub(crate) struct Exposures {
    actors: Mutex<HashMap<Arc<str>, Named>>,
    /// The resolvers by prefix, which is an endpoint's name without its last segment.
    endpoints: Mutex<HashMap<Arc<str>, Resolver>>,
    /// Notified when a name gets an actor, or its actor takes another message type, or it gets an
    /// overdraft.
    pub(super) added: Notify,
    overdrafts: Overdrafts,
    /// The number of running forwarders for each name of an actor that has any.
    backlogs: Mutex<HashMap<Arc<str>, usize>>,
}

/// Records that messages for a name wait on this node for their mailbox, until it is dropped.
pub(super) struct Backlog {
    exposures: Arc<Exposures>,
    name: Arc<str>,
}

impl Backlog {
    pub(super) fn begin(exposures: &Arc<Exposures>, holder: &Holder) -> Self {
        let name = holder.name.clone();
        *exposures.backlogs.locked().entry(name.clone()).or_default() += 1;
        Self {
            exposures: exposures.clone(),
            name,
        }
    }
}

impl Drop for Backlog {
    fn drop(&mut self) {
        let mut backlogs = self.exposures.backlogs.locked();
        match backlogs.get_mut(&self.name) {
            Some(count) if *count > 1 => *count -= 1,
            _ => _ = backlogs.remove(&self.name),
        }
    }
}

/// The actor that is exposed under a name.
struct Named {
    target: Arc<dyn Exposed>,
    /// The same actor for messages of other versions, or types.
    also: Vec<Arc<dyn Exposed>>,
    /// Dropping it resolves the [`Removal`] of `target`.
    _in_force: oneshot::Sender<Infallible>,
}

/// Resolves when a name is removed, or is exposed again.
pub(crate) type Removal = oneshot::Receiver<Infallible>;

impl Named {
    /// Compares the references, because the IDs of different systems can be equal.
    fn belongs_to<M: 'static>(&self, actor: &ActorRef<M>) -> bool {
        self.target.actor().downcast_ref() == Some(actor)
    }
}

/// A type-erased exposed actor.
pub(crate) trait Exposed: Send + Sync {
    fn id(&self) -> ActorId;
    fn is_gone(&self) -> bool;
    /// Returns whether the calling code runs inside the actor.
    fn is_current(&self) -> bool;
    /// Returns the name and version of the message type.
    fn message(&self) -> (&'static str, u32);
    /// Opens a channel through which another node sends to the actor.
    fn open(&self, start: Start) -> Box<dyn Inbound>;
    fn monitor(&self) -> Monitor;
    fn inspected(&self) -> Inspected;
    /// Returns the `ActorRef`.
    fn actor(&self) -> &dyn Any;
}

/// The entry of the registry that a channel delivers to.
pub(crate) struct Holder {
    name: Arc<str>,
    exposed: Weak<dyn Exposed>,
    /// The name of the message type.
    pub(super) message: &'static str,
    version: u32,
}

impl Holder {
    pub(super) fn new(name: Arc<str>, exposed: &Arc<dyn Exposed>) -> Self {
        let (message, version) = exposed.message();
        Self {
            name,
            exposed: Arc::downgrade(exposed),
            message,
            version,
        }
    }

    /// Returns whether the entry has left the registry.
    #[inline]
    pub(super) fn is_removed(&self) -> bool {
        self.exposed.strong_count() == 0
    }

    /// Returns the actor that has the name now, if it takes the same messages from other nodes.
    pub(super) fn current(&self, exposures: &Exposures) -> Result<Arc<dyn Exposed>, OpenRefusal> {
        exposures.find_for(&self.name, self.message, self.version)
    }

    /// Returns the overdraft that the messages from `sender` may use.
    pub(super) fn overdraft(
        &self,
        exposures: &Exposures,
        sender: &NodeId,
    ) -> Option<Arc<Overdraft>> {
        exposures.overdrafts.find(&self.name, sender)
    }

    pub(super) fn passed_to(&self, successor: &Arc<dyn Exposed>) -> Self {
        Self::new(self.name.clone(), successor)
    }
}

/// An actor that takes `M`, for messages that arrive as `W`.
struct Target<W, M>(ActorRef<M>, PhantomData<fn(W)>);

impl<W: RemoteMessage, M: From<W> + Send + 'static> Exposed for Target<W, M> {
    fn id(&self) -> ActorId {
        self.0.id()
    }

    fn is_gone(&self) -> bool {
        self.0.is_gone()
    }

    fn is_current(&self) -> bool {
        self.0.is_current()
    }

    fn message(&self) -> (&'static str, u32) {
        (W::NAME, W::VERSION)
    }

    fn open(&self, start: Start) -> Box<dyn Inbound> {
        let receiver = Receiver::Actor(Box::new(self.0.clone()));
        Box::new(Channel::<W, M>::new(start, receiver))
    }

    fn monitor(&self) -> Monitor {
        self.0.monitor()
    }

    fn inspected(&self) -> Inspected {
        Inspected::of(&self.0)
    }

    fn actor(&self) -> &dyn Any {
        &self.0
    }
}

impl Exposures {
    pub(crate) fn has_any_backlog(&self) -> bool {
        !self.backlogs.locked().is_empty()
    }

    pub(crate) fn names_with_backlog(&self) -> Vec<Arc<str>> {
        Vec::from_iter(self.backlogs.locked().keys().cloned())
    }

    pub(crate) fn grant_overdraft(&self, name: &str, sender: &NodeId) -> Arc<Overdraft> {
        let overdraft = self.overdrafts.grant(name, sender);
        self.added.notify_waiters();
        overdraft
    }

    /// Returns whether one of `names`, or with `None` any name, has a [`Backlog`] for `actor`.
    pub(crate) fn has_backlog(&self, actor: ActorId, names: Option<&[String]>) -> bool {
        // The backlog of a withdrawn name stays with its actor until another one takes the name.
        let has_passed = |name: &str| self.find(name).is_some_and(|holder| holder.id() != actor);

        // Many actors can drain at once, so each looks up only its own names.
        let Some(names) = names else {
            return self
                .names_with_backlog()
                .iter()
                .any(|name| !has_passed(name));
        };
        let is_behind = |name: &str| self.backlogs.locked().contains_key(name);
        names
            .iter()
            .any(|name| is_behind(name) && !has_passed(name))
    }

    /// Exposes `target` as `name`. A name is free again once its actor is gone.
    pub(crate) fn insert<W: RemoteMessage, M: From<W> + Send + 'static>(
        &self,
        name: &str,
        target: &ActorRef<M>,
    ) -> Result<Removal, ExposeError> {
        if !(1..=TARGET_BYTES_MAX).contains(&name.len()) {
            return Err(ExposeError::NameLength { bytes: name.len() });
        }

        let mut names = self.actors.locked();
        let also = match names.get_mut(name) {
            // The same actor may be exposed again, and then keeps its additional message types.
            Some(named) if named.belongs_to(target) => std::mem::take(&mut named.also),
            Some(named) if !named.target.is_gone() => {
                return Err(ExposeError::NameTaken { name: name.into() });
            }
            _ => Vec::new(),
        };

        let (in_force, removal) = oneshot::channel();
        let named = Named {
            target: Arc::new(Target::<W, M>(target.clone(), PhantomData)),
            also,
            _in_force: in_force,
        };
        names.insert(name.into(), named);
        drop(names);
        self.added.notify_waiters();
        Ok(removal)
    }

    /// Lets the actor that is exposed as `name` also accept another message version or type.
    pub(crate) fn also<W: RemoteMessage, M: From<W> + Send + 'static>(
        &self,
        name: &str,
        target: &ActorRef<M>,
    ) -> Result<(), ExposeError> {
        let also: Arc<dyn Exposed> = Arc::new(Target::<W, M>(target.clone(), PhantomData));
        let mut names = self.actors.locked();
        let Some(named) = names.get_mut(name).filter(|named| named.belongs_to(target)) else {
            return Err(ExposeError::NotExposed { name: name.into() });
        };
        named.also.retain(|other| other.message() != also.message());
        named.also.push(also);
        drop(names);
        self.added.notify_waiters();
        Ok(())
    }

    /// Removes a name, and returns whether it was exposed.
    pub(crate) fn remove(&self, name: &str) -> bool {
        self.actors.locked().remove(name).is_some()
    }

    /// Removes a name if it still belongs to `target`.
    pub(crate) fn remove_of<M: 'static>(&self, name: &str, target: &ActorRef<M>) {
        let mut names = self.actors.locked();
        if names
            .get(name)
            .is_some_and(|named| named.belongs_to(target))
        {
            names.remove(name);
        }
    }

    /// The actor with this name, unless it is gone.
    pub(crate) fn find(&self, name: &str) -> Option<Arc<dyn Exposed>> {
        let found = self
            .actors
            .locked()
            .get(name)
            .map(|named| named.target.clone());
        found.filter(|target| !target.is_gone())
    }

    /// The actor with this name, if it takes these messages.
    pub(crate) fn find_for(
        &self,
        name: &str,
        message: &str,
        version: u32,
    ) -> Result<Arc<dyn Exposed>, OpenRefusal> {
        let names = self.actors.locked();
        let named = names
            .get(name)
            .filter(|named| !named.target.is_gone())
            .ok_or(OpenRefusal::UnknownTarget)?;
        let wanted = (message, version);
        let all = std::iter::once(&named.target).chain(&named.also);
        if let Some(target) = all.clone().find(|target| target.message() == wanted) {
            return Ok(target.clone());
        }
        // Report the newest version that the actor accepts.
        let versions = all.map(|target| target.message());
        let takes = versions.filter(|(taken, _)| *taken == message);
        match takes.map(|(_, version)| version).max() {
            Some(takes) => Err(OpenRefusal::WrongVersion { takes }),
            None => Err(OpenRefusal::WrongType),
        }
    }

    pub(crate) fn insert_endpoints(
        &self,
        prefix: &str,
        resolver: Resolver,
    ) -> Result<(), ExposeError> {
        match self.endpoints.locked().entry(prefix.into()) {
            Entry::Occupied(_) => Err(ExposeError::NameTaken {
                name: prefix.into(),
            }),
            Entry::Vacant(entry) => {
                entry.insert(resolver);
                Ok(())
            }
        }
    }

    pub(crate) fn remove_endpoints(&self, prefix: &str) {
        let removed = self.endpoints.locked().remove(prefix);
        drop(removed);
    }

    /// Returns the endpoint with this name, if it takes these messages.
    pub(crate) fn find_endpoint(
        &self,
        name: &str,
        message: &str,
        version: u32,
    ) -> Result<Entrance, OpenRefusal> {
        let (prefix, last) = name.rsplit_once('/').ok_or(OpenRefusal::UnknownTarget)?;
        let resolver = self.endpoints.locked().get(prefix).cloned();
        resolver.ok_or(OpenRefusal::UnknownTarget)?(last, message, version)
    }

    pub(crate) fn clear(&self) {
        let endpoints = std::mem::take(&mut *self.endpoints.locked());
        drop(endpoints);
        self.actors.locked().clear();
    }
}

impl fmt::Debug for Exposures {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.actors.locked().keys()).finish()
    }
}
