//! [`LinkWait`]: what a tell or an ask reports to the search for deadlocks across nodes.

use std::sync::Arc;

use treewarden_membership::swim::NodeId;
use treewarden_runtime::plumbing::waits::{Describe, Subject};

use crate::outbound::peer::Target;

/// The subject of a wait for credit from a remote actor, or for its reply.
#[derive(Debug)]
pub struct LinkWait {
    /// The node of the actor.
    pub node: NodeId,
    /// The name under which that node exposes the actor.
    pub name: Arc<str>,
    /// Whether a tell waits. It returns its message if a search ends the wait.
    pub is_tell: bool,
}

impl LinkWait {
    fn subject(target: &Target, is_tell: bool) -> Subject {
        Arc::new(Self {
            node: target.peer.id.clone(),
            name: target.key.name.clone(),
            is_tell,
        })
    }
}

/// Describes the wait of a tell.
pub(super) struct TellTo<'a>(pub(super) &'a Target);

impl Describe for TellTo<'_> {
    fn subject(&self) -> Subject {
        let is_tell = true;
        LinkWait::subject(self.0, is_tell)
    }
}

/// Describes the wait of an ask or a delivery.
impl Describe for Target {
    fn subject(&self) -> Subject {
        let is_tell = false;
        LinkWait::subject(self, is_tell)
    }
}
