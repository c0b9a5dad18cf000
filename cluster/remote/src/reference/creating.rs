//! Creates references from the links of a node.

use std::sync::Arc;

use treewarden_membership::swim::NodeId;

use super::RemoteRef;
use crate::{
    config::TARGET_BYTES_MAX,
    lane::Lane,
    links::{Links, Shared},
    message::RemoteMessage,
    outbound::peer::TargetKey,
};

impl Links {
    /// Returns a reference to the actor that `node` exposes as `name`.
    ///
    /// Nothing is checked or sent until the reference is used. A name of more than
    /// [`TARGET_BYTES_MAX`] bytes never matches an actor.
    pub fn remote<M: RemoteMessage>(&self, node: &NodeId, name: &str) -> RemoteRef<M> {
        self.shared.remote(node, name)
    }

    /// Returns a reference to an endpoint, whose channel is opened with `version`. An actor that is
    /// exposed under that name takes precedence.
    #[doc(hidden)]
    pub fn remote_endpoint<M: RemoteMessage>(
        &self,
        node: &NodeId,
        name: &str,
        version: u32,
    ) -> RemoteRef<M> {
        let key = TargetKey {
            name: name.into(),
            message: M::NAME,
            version,
            is_endpoint: true,
        };
        let peer = self.shared.peer(node, Lane::default());
        RemoteRef::new(peer.target(key), name.into())
    }
}

impl Shared {
    /// See [`Links::remote`].
    pub fn remote<M: RemoteMessage>(self: &Arc<Self>, node: &NodeId, name: &str) -> RemoteRef<M> {
        let on_the_wire = if name.len() <= TARGET_BYTES_MAX {
            name
        } else {
            // Nothing can be exposed under the empty name.
            ""
        };
        let key = TargetKey {
            name: on_the_wire.into(),
            message: M::NAME,
            version: M::VERSION,
            is_endpoint: false,
        };
        RemoteRef::new(self.peer(node, Lane::default()).target(key), name.into())
    }
}
