//! Exposes local actors and endpoints to other nodes, and withdraws them.

use std::sync::Arc;

use treewarden_membership::swim::NodeId;
use treewarden_runtime::{ActorRef, plumbing::waits::Inspected};

use super::{Links, Shared};
use crate::{
    connection::pipe::stopped,
    error::ExposeError,
    inbound::{endpoint::Resolver, exposed::Removal, overdraft::Overdraft},
    message::RemoteMessage,
    outbound::peer::TargetKey,
};

impl Links {
    /// Makes an actor reachable from other nodes under a name of 1 to
    /// [`TARGET_BYTES_MAX`](crate::TARGET_BYTES_MAX) bytes.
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
        let removal = self.shared.exposures.insert::<W, M>(name, target)?;
        self.shared.withdraw_when_gone(name, target, removal);
        Ok(())
    }

    /// Lets the actor that is exposed as `name` also accept messages of type `W`. See
    /// `Node::expose_also`.
    pub fn expose_also<W: RemoteMessage, M: From<W> + Send + 'static>(
        &self,
        name: &str,
        target: &ActorRef<M>,
    ) -> Result<(), ExposeError> {
        self.shared.exposures.also::<W, M>(name, target)
    }

    /// Removes a name, and returns whether it was exposed. See `Node::withdraw`.
    pub fn withdraw(&self, name: &str) -> bool {
        self.shared.exposures.remove(name)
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
}

impl Shared {
    /// Returns the local actor that is exposed as `name`, if it takes messages of type `M`.
    pub fn exposed<M: 'static>(&self, name: &str) -> Option<ActorRef<M>> {
        self.exposures.find(name)?.actor().downcast_ref().cloned()
    }

    /// Returns the local actor that is exposed as `name`, for a search for deadlocks.
    pub fn inspected(&self, name: &str) -> Option<Inspected> {
        Some(self.exposures.find(name)?.inspected())
    }

    /// Returns the names for whose mailboxes received messages wait on this node.
    pub fn names_with_backlog(&self) -> Vec<Arc<str>> {
        self.exposures.names_with_backlog()
    }

    /// Lets the messages from `sender` to `name` exceed the capacity, until the result is dropped.
    #[must_use]
    pub fn grant_overdraft(&self, name: &str, sender: &NodeId) -> Arc<Overdraft> {
        self.exposures.grant_overdraft(name, sender)
    }

    /// Returns whether the calling code runs inside the local actor that `key` names.
    pub(crate) fn is_current(&self, key: &TargetKey) -> bool {
        let found = self.exposures.find_for(&key.name, key.message, key.version);
        !key.is_endpoint && found.is_ok_and(|actor| actor.is_current())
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
        let removal = self.exposures.insert::<M, M>(name, target)?;
        self.withdraw_when_gone(name, target, removal);
        Ok(())
    }

    /// Starts a task that removes the name when the address is gone. It ends early at `removal`.
    fn withdraw_when_gone<M: Send + 'static>(
        self: &Arc<Self>,
        name: &str,
        target: &ActorRef<M>,
        removal: Removal,
    ) {
        let links = Arc::downgrade(self);
        let target = target.clone();
        let name = Arc::<str>::from(name);
        let mut stop = self.stop.subscribe();
        self.spawn(async move {
            tokio::select! {
                _ = removal => return,
                _ = target.closed() => {}
                _ = stopped(&mut stop) => {}
            }
            if let Some(links) = links.upgrade() {
                links.exposures.remove_of(&name, &target);
            }
        });
    }
}
