//! What nodes tell each other beside messages for entities: how they are, and the newest assignment.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize};
use treewarden_cluster::membership::NodeId;
use treewarden_cluster::remote::{RemoteMessage, SharedBytes};
use treewarden_runtime::{Actor, Context, Reply};

use crate::planner::Member;
use crate::shared::Shared;
use crate::table::{Range, Table};

/// New variants go to the end.
#[derive(Serialize, Deserialize)]
pub(crate) enum Control {
    /// How are you? From whoever plans.
    Status {
        planner: NodeId,
        reply: Reply<Status>,
    },
    /// Something has changed at a node. To whoever plans.
    Nudge,
    /// This was written.
    Table(SharedBytes),
    /// Which assignment do you know, if it is newer than that?
    Newer {
        than: u64,
        reply: Reply<Option<SharedBytes>>,
    },
    /// This node is about to leave. Answer when nothing of yours is on its way to it.
    Farewell { node: String, reply: Reply<()> },
}

impl RemoteMessage for Control {
    const NAME: &'static str = "treewarden/sharding";
    const VERSION: u32 = 2;
}

/// A node as it is now.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Status {
    /// `None`: it has no session, and so it has nothing.
    pub(crate) member: Option<Member>,
    /// Which assignment it knows.
    pub(crate) version: u64,
    /// See [`Member::refused`]. Earlier releases do not send this field, and ignore it.
    #[serde(deserialize_with = "if_present")]
    pub(crate) refused: Option<BTreeSet<Range>>,
}

impl Status {
    pub(crate) fn into_member(self) -> Option<Member> {
        let refused = self.refused;
        self.member.map(|member| Member { refused, ..member })
    }
}

/// Reads an optional last field. The encoding has no field tags, so its absence is an early end.
fn if_present<'de, D: Deserializer<'de>>(bytes: D) -> Result<Option<BTreeSet<Range>>, D::Error> {
    Ok(Option::deserialize(bytes).unwrap_or(None))
}

/// Answers for this node.
pub(crate) struct Answerer(pub(crate) Arc<Shared>);

impl Actor for Answerer {
    type Msg = Control;
    type Error = Infallible;

    async fn handle(&mut self, message: Control, _: &mut Context<Self>) -> Result<(), Infallible> {
        let space = &self.0.space;
        match message {
            Control::Status { planner, reply } => {
                space.hear_planner(planner);
                reply.send(self.0.status());
            }
            Control::Nudge => space.nudged.notify_one(),
            Control::Table(bytes) => match Table::decode(&bytes) {
                Ok(table) => self.0.adopt(table),
                Err(error) => tracing::warn!(%error, "another node told its assignment"),
            },
            Control::Newer { than, reply } => {
                let table = space.table();
                let newer = (table.version() > than).then(|| SharedBytes(table.encode().into()));
                reply.send(newer);
            }
            Control::Farewell { node, reply } => {
                let shared = self.0.clone();
                // Others are answered meanwhile.
                tokio::spawn(async move {
                    for kind in shared.kinds() {
                        kind.settle_all(&node).await;
                    }
                    reply.send(());
                });
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_status_is_compatible_with_earlier_releases() {
        type Released = (Option<Member>, u64);
        let released: Released = (None, 7);
        let read: Status =
            postcard::from_bytes(&postcard::to_allocvec(&released).unwrap()).unwrap();
        assert_eq!((read.version, &read.refused), (7, &None));

        let refused = Some(BTreeSet::from([Range(3)]));
        let bytes = postcard::to_allocvec(&Status {
            refused: refused.clone(),
            ..read
        })
        .unwrap();
        assert_eq!(postcard::from_bytes::<Released>(&bytes).unwrap(), released);
        assert_eq!(
            postcard::from_bytes::<Status>(&bytes).unwrap().refused,
            refused
        );
    }
}
