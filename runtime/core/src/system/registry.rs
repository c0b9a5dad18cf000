//! The name registry, which finds an address of this system by name.

use std::{
    any::{Any, type_name},
    fmt,
    sync::Arc,
};

use treewarden_base::env::HashSet;

use crate::{
    actor::reference::ActorRef,
    base::{id::ActorId, sharded_map::ShardedMap},
};

/// The names of one [`System`](crate::System).
///
/// A name belongs to an address, not to an incarnation: it survives restarts, and is free again
/// when the address is gone.
#[derive(Default)]
pub struct Registry {
    names: ShardedMap<Arc<str>, Named>,
    /// The names of each address, which are removed when it ends. Never locked together with
    /// `names`.
    names_of: NamesByActor,
}

struct Named {
    id: ActorId,
    reference: Box<dyn Any + Send + Sync>,
    message_type: &'static str,
    /// Returns whether the address of `reference` is gone.
    is_gone: fn(&dyn Any) -> bool,
}

impl Named {
    /// Returns whether the address still has its name. Senders learn that an address is gone before
    /// it has removed its names.
    fn is_held(&self) -> bool {
        !(self.is_gone)(&*self.reference)
    }
}

fn is_gone<M: 'static>(reference: &dyn Any) -> bool {
    let reference = reference.downcast_ref::<ActorRef<M>>();
    reference.is_some_and(ActorRef::is_gone)
}

impl Registry {
    /// Registers `target`, which must be an actor of this system, under a name.
    ///
    /// # Errors
    ///
    /// Returns [`NameTaken`], and changes nothing, if another address has the name. Registering the
    /// same address under the same name again succeeds. An address that is already gone gets no
    /// name.
    pub fn register<M: Send + 'static>(
        &self,
        name: impl Into<Arc<str>>,
        target: &ActorRef<M>,
    ) -> Result<(), NameTaken> {
        let name = name.into();
        let mut names = self.names.write(&name);
        match names.get(&name) {
            Some(holder) if holder.id == target.id() => return Ok(()),
            Some(holder) if holder.is_held() => return Err(NameTaken { name }),
            _ => {}
        }

        let named = Named {
            id: target.id(),
            reference: Box::new(target.clone()),
            message_type: type_name::<M>(),
            is_gone: is_gone::<M>,
        };
        // The previous holder may have the last reference, so it is dropped after the lock.
        let _previous = names.insert(name.clone(), named);
        drop(names);
        self.names_of.add(target.id(), name);
        target.cell.core.set_registered();
        // The address may have ended before it was marked as registered, and then skipped the
        // cleanup.
        if target.is_gone() {
            self.forget(target.id());
        }
        Ok(())
    }

    /// Returns the actor with this name.
    ///
    /// # Errors
    ///
    /// Returns [`LookupError::NotFound`] if the name is not registered, and
    /// [`LookupError::OtherType`] if the actor has another message type.
    pub fn lookup<M: Send + 'static>(&self, name: &str) -> Result<ActorRef<M>, LookupError> {
        let names = self.names.read(name);
        let Some(named) = names.get(name).filter(|named| named.is_held()) else {
            return Err(LookupError::NotFound { name: name.into() });
        };
        named
            .reference
            .downcast_ref::<ActorRef<M>>()
            .cloned()
            .ok_or_else(|| LookupError::OtherType {
                name: name.into(),
                expected: type_name::<M>(),
                found: named.message_type,
            })
    }

    /// Removes a name, and returns whether it was registered. The actor keeps running.
    pub fn unregister(&self, name: &str) -> bool {
        let Some(named) = self.names.remove_if(name, |_| true) else {
            return false;
        };
        self.names_of.remove(named.id, name);
        true
    }

    /// All names, in no particular order.
    pub fn names(&self) -> Vec<Arc<str>> {
        let shards = self.names.read_all();
        shards
            .flat_map(|names| {
                let held = names.iter().filter(|(_, named)| named.is_held());
                held.map(|(name, _)| name.clone()).collect::<Vec<_>>()
            })
            .collect()
    }

    /// Removes every name of an address that has ended.
    pub(crate) fn forget(&self, id: ActorId) {
        for name in self.names_of.take(id) {
            drop(self.names.remove_if(&*name, |named| named.id == id));
        }
    }
}

/// The names or groups of each address, so that they can be removed when it ends.
#[derive(Default)]
pub(crate) struct NamesByActor(ShardedMap<ActorId, HashSet<Arc<str>>>);

impl NamesByActor {
    pub(crate) fn add(&self, id: ActorId, name: Arc<str>) {
        self.0.write(&id).entry(id).or_default().insert(name);
    }

    pub(crate) fn remove(&self, id: ActorId, name: &str) {
        if let Some(names) = self.0.write(&id).get_mut(&id) {
            names.remove(name);
        }
    }

    /// Removes and returns all names of an address.
    pub(crate) fn take(&self, id: ActorId) -> HashSet<Arc<str>> {
        self.0.write(&id).remove(&id).unwrap_or_default()
    }
}

impl fmt::Debug for Registry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.names()).finish()
    }
}

/// The name belongs to another address. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NameTaken {
    /// The name.
    pub name: Arc<str>,
}

impl fmt::Display for NameTaken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "the name {:?} is taken by another actor of this system",
            self.name
        )
    }
}

impl std::error::Error for NameTaken {}

/// Why a look-up by name or path gave no reference.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum LookupError {
    /// The name is not registered.
    NotFound {
        /// The requested name or path.
        name: Arc<str>,
    },
    /// The target is not an actor, or has another message type.
    OtherType {
        /// The requested name or path.
        name: Arc<str>,
        /// The type of messages that was asked for.
        expected: &'static str,
        /// The actual message type, or the kind of the target if it is not an actor.
        found: &'static str,
    },
}

impl fmt::Display for LookupError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotFound { name } => write!(f, "no actor is named {name:?}"),
            Self::OtherType {
                name,
                expected,
                found,
            } => write!(
                f,
                "{name:?} does not take messages of type {expected}: it is {found}"
            ),
        }
    }
}

impl std::error::Error for LookupError {}
