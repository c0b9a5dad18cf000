//! The control messages between nodes: status requests and the assignment.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize};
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

/// The current state of a node. Earlier releases neither send nor read the trailing fields.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Status {
    /// `None` if the node has no session, and therefore no ranges.
    pub(crate) member: Option<Member>,
    /// The version of its assignment.
    pub(crate) version: u64,
    /// See [`Member::refused`].
    #[serde(deserialize_with = "if_present")]
    pub(crate) refused: Option<BTreeSet<Range>>,
    #[serde(deserialize_with = "if_present")]
    pub(crate) progress: Option<Progress>,
    /// See [`Member::primary`].
    #[serde(deserialize_with = "if_present")]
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
            refused: self.refused,
            awaited: self.progress.unwrap_or_default().awaited,
            primary: self.primary.unwrap_or_default(),
            ..self.member?
        })
    }
}

/// Reads an optional trailing field. The encoding has no field tags, so its absence is an early
/// end.
fn if_present<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    bytes: D,
) -> Result<Option<T>, D::Error> {
    Ok(Option::deserialize(bytes).unwrap_or(None))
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
    fn a_status_is_compatible_with_earlier_releases() {
        type Released = (Option<Member>, u64);
        let member = Member {
            refused: None,
            ..Member::active(owner("a", 1))
        };
        let released: Released = (Some(member), 7);
        let bytes = postcard::to_vec(&released).unwrap();
        let (mut status, _) = take_from_bytes::<Status>(&bytes).unwrap();
        assert_eq!(status.version, 7);
        assert!(status.refused.is_none() && status.progress.is_none());
        assert_eq!(status.primary.replace(BTreeSet::from([Range(5)])), None);

        status.refused = Some(BTreeSet::from([Range(3)]));
        status.progress = Some(Progress {
            unreachable: BTreeSet::from([owner("b", 1).node.name]),
            awaited: BTreeSet::from([Range(4)]),
        });
        let bytes = postcard::to_vec(&status).unwrap();
        assert_eq!(postcard::from_bytes::<Released>(&bytes).unwrap(), released);
        let (read, _) = take_from_bytes::<Status>(&bytes).unwrap();
        assert_eq!(
            (read.refused, read.progress, read.primary),
            (status.refused, status.progress, status.primary)
        );
    }
}
