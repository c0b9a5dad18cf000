//! The control messages between nodes: status requests and the assignment.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use treewarden_base::task;
use treewarden_cluster::membership::{NodeId, NodeName};
use treewarden_cluster::remote::{RemoteMessage, SharedBytes};
use treewarden_runtime::Reply;

use crate::allocator::Member;
use crate::shared::Shared;
use crate::table::{Range, Table};

/// The order of the variants is the wire format.
#[derive(Serialize, Deserialize)]
pub(crate) enum Control {
    /// Requests the receiver's status, and names the coordinator.
    Status {
        coordinator: NodeId,
        reply: Reply<Status>,
    },
    /// Tells the coordinator that the sender's status has changed.
    Nudge,
    /// Delivers a committed assignment.
    Table(SharedBytes),
    /// Requests the receiver's assignment, if its version is above `than`.
    Newer {
        than: u64,
        reply: Reply<Option<SharedBytes>>,
    },
    /// Announces that `node` is leaving. The receiver replies when none of its messages is in
    /// flight to that node.
    Farewell { node: String, reply: Reply<()> },
}

impl RemoteMessage for Control {
    const NAME: &'static str = "treewarden/sharding";
    const VERSION: u32 = 2;
}

/// The current state of a node. The order of the fields is the wire format.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Status {
    /// `None` if the node has no session, and therefore no ranges.
    pub(crate) member: Option<Member>,
    /// The version of its assignment.
    pub(crate) version: u64,
    /// See [`Member::refused`]. `None` without a member.
    pub(crate) refused: Option<BTreeSet<Range>>,
    /// Always `Some`. It is an option in the wire format.
    pub(crate) progress: Option<Progress>,
    /// See [`Member::primary`]. `None` without a member.
    pub(crate) primary: Option<BTreeSet<Range>>,
}

/// The other nodes that hold a node up.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Progress {
    /// The [peers](crate::peers) that it cannot reach.
    pub(crate) unreachable: BTreeSet<NodeName>,
    /// See [`Member::awaited`].
    pub(crate) awaited: BTreeSet<Range>,
}

impl Status {
    pub(crate) fn into_member(self) -> Option<Member> {
        Some(Member {
            refused: self.refused.unwrap_or_default(),
            awaited: self.progress.unwrap_or_default().awaited,
            primary: self.primary.unwrap_or_default(),
            ..self.member?
        })
    }
}

/// Endpoints that other nodes can reach. Dropping this withdraws and stops them.
pub(crate) struct Exposed(Box<dyn Fn() + Send + Sync>);

impl Exposed {
    pub(crate) fn until(withdraw: impl Fn() + Send + Sync + 'static) -> Self {
        Self(Box::new(withdraw))
    }
}

impl Drop for Exposed {
    fn drop(&mut self) {
        (self.0)();
    }
}

/// Handles a control message of another node.
pub(crate) fn handle(shared: &Arc<Shared>, message: Control) {
    let state = &shared.state;
    match message {
        Control::Status { coordinator, reply } => {
            state.set_coordinator(coordinator);
            reply.send(shared.status());
        }
        Control::Nudge => state.nudged.notify_one(),
        Control::Table(bytes) => match Table::decode(&bytes) {
            Ok(table) => shared.adopt(table),
            Err(error) => tracing::warn!(%error, "ignored the assignment of another node"),
        },
        Control::Newer { than, reply } => {
            let table = state.table();
            let newer = (table.version() > than).then(|| SharedBytes(table.encode().into()));
            reply.send(newer);
        }
        Control::Farewell { node, reply } => {
            let shared = shared.clone();
            // A task, so that this actor keeps responding.
            task::spawn(async move {
                for kind in shared.kinds() {
                    kind.flush_node(&node).await;
                }
                reply.send(());
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use treewarden_runtime::wire::codec::take_from_bytes;

    use super::*;
    use crate::table::tests::owner;

    #[test]
    fn a_status_ends_with_the_further_fields_of_its_member() {
        let member = Member::active(owner("a", 1));
        let status = Status {
            member: Some(member.clone()),
            version: 7,
            refused: Some([Range(3)].into()),
            progress: Some(Progress {
                unreachable: [owner("b", 1).node.name].into(),
                awaited: [Range(4)].into(),
            }),
            primary: Some([Range(5)].into()),
        };
        let mut bytes = postcard::to_vec(&Some(member)).unwrap();
        bytes.extend([7, 1, 1, 3, 1, 1, 1, b'b', 1, 4, 1, 1, 5]);
        assert_eq!(postcard::to_vec(&status).unwrap(), bytes);

        let (read, _) = take_from_bytes::<Status>(&bytes).unwrap();
        let member = read.into_member().unwrap();
        assert_eq!(member.refused, [Range(3)].into());
        assert_eq!(member.awaited, [Range(4)].into());
        assert_eq!(member.primary, [Range(5)].into());
    }
}
