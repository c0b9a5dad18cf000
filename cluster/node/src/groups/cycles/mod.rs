//! Finds and ends the deadlocks that the detector of one system cannot see.
//!
//! Each of them has an *origin*: an actor whose [full mailbox](flood) holds up its senders, on this node
//! or on others.
//!
//! The node of the origin runs a [search](search). It follows the waits of the origin from node to
//! node, and has found a cycle if it arrives at a tell that waits for the origin. Each node
//! [inspects](inspection) its own actors for that search.

mod flood;
mod inspection;
mod search;

use serde::{Deserialize, Serialize};
use treewarden_runtime::plumbing::waits::Subject;

pub(super) use self::flood::BacklogWatch;
pub(crate) use self::inspection::serve;
use super::Address;
use crate::{membership::NodeId, remote::LinkWait};

/// An actor that a handler or a task waits for.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Party {
    Exposed(Address),
    Key {
        set: String,
        key: String,
        /// A host that may still run the key after a move. `None` stands for the current host.
        predecessor: Option<NodeId>,
    },
}

/// The subject of a call's wait.
#[derive(Clone)]
pub(super) struct CallWait {
    pub(super) party: Party,
    /// Only a tell can end a cycle. The origin could not reply to an ask while it waits.
    pub(super) is_tell: bool,
}

impl CallWait {
    fn of(subject: &Subject) -> Option<Self> {
        let Some(wait) = subject.downcast_ref::<LinkWait>() else {
            return subject.downcast_ref().cloned();
        };
        Some(Self {
            party: Party::Exposed(Address {
                node: wait.node.clone(),
                target: wait.name.to_string(),
            }),
            is_tell: wait.is_tell,
        })
    }
}
