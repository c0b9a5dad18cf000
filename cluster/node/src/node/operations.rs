//! Operations on a running node: cordoning, uncordoning and graceful retirement.

use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_runtime::{SystemEvent, keys};

use super::{Inner, Node};
use crate::{
    agent::AgentCallError,
    membership::{CORDON, Metadata},
};

/// The interval at which a retiring node checks for pending asks.
const LOOK_INTERVAL: Duration = Duration::from_millis(10);

/// The most time of a retirement that is reserved for the asks that precede its announcement.
const RESERVE_MAX: Duration = Duration::from_secs(5);

/// The result of [retiring](Node::retire) a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Drained {
    /// The number of asks from other nodes that had no reply in time. They fail with
    /// [`AskError::Disconnected`](treewarden_runtime::AskError::Disconnected).
    pub asks_left: u64,
}

impl Node {
    /// Marks this node as [cordoned](crate::membership::Metadata::is_cordoned), so that group
    /// routers and placement give it no new work.
    ///
    /// The node stays a member, keeps its singletons, and handles the messages that are sent to it.
    /// `note` tells operators the reason, and replaces an earlier note.
    ///
    /// # Errors
    ///
    /// Returns an [`AgentCallError`] if the note is too long or the node is not running. Nothing is
    /// changed then.
    pub async fn cordon(&self, note: &str) -> Result<(), AgentCallError> {
        self.inner.cordon(note).await
    }

    /// Returns this node to service after it was [cordoned](Self::cordon) or drained. Otherwise it
    /// has no effect.
    ///
    /// A drained node returns to its configured health, or to 100 if that is 0.
    ///
    /// # Errors
    ///
    /// Returns an [`AgentCallError`] if the node is not running. Nothing is changed then.
    pub async fn uncordon(&self) -> Result<(), AgentCallError> {
        self.inner.uncordon().await
    }

    /// Returns whether this node is cordoned.
    pub fn is_cordoned(&self) -> bool {
        self.agent().metadata().is_cordoned()
    }

    /// Finishes the pending asks of other nodes, and then shuts this node down.
    ///
    /// The node first announces that it is draining, by setting its
    /// [health](crate::membership::Metadata::health_percent) to 0. It waits until its actors have
    /// replied to all remote asks. Asks that arrive in the meantime are still handled. The node then
    /// [shuts down](Self::shutdown), which hands over its singletons, writes the queued messages and
    /// leaves the cluster. Asks that arrive before the other nodes have learned of the shutdown get
    /// the rest of `timeout`, which limits the sum of the two waits.
    /// This node's own asks get at most 5 seconds of that rest.
    ///
    /// Steady calls by name or reference can keep the node busy until the shutdown stops them, so
    /// choose a finite timeout. Its last 5 seconds, or its second half if that is shorter, are
    /// reserved for the second wait.
    ///
    /// The node does not wait for tells. A sender that needs to know that a message was handled
    /// uses [`deliver`](crate::remote::RemoteRef::deliver).
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped while it waits, the node keeps running, and keeps or restarts its
    /// singletons, but gets no new work.
    pub async fn retire(&self, timeout: Duration) -> Drained {
        self.inner.retire(timeout).await
    }
}

impl Inner {
    pub(super) async fn cordon(&self, note: &str) -> Result<(), AgentCallError> {
        let cordon =
            |metadata: &mut Metadata| drop(metadata.values.insert(CORDON.into(), note.into()));
        self.agent.change_metadata(cordon).await?;
        let told = || {
            SystemEvent::new(
                "node",
                keys::event::NODE_CORDONED,
                format!("taken out of service: {note}"),
            )
        };
        self.emit_event(told);
        Ok(())
    }

    pub(super) async fn uncordon(&self) -> Result<(), AgentCallError> {
        if !self.is_out_of_service() {
            return Ok(());
        }
        let health_percent = match self.configured_health_percent() {
            0 => 100,
            configured => configured,
        };
        let uncordon = |metadata: &mut Metadata| {
            metadata.values.remove(CORDON);
            if metadata.is_draining() {
                metadata.health_percent = health_percent;
            }
        };
        self.agent.change_metadata(uncordon).await?;
        self.emit_event(|| {
            SystemEvent::new("node", keys::event::NODE_UNCORDONED, "back in service")
        });
        Ok(())
    }

    fn configured_health_percent(&self) -> u8 {
        if let Some(reloaded) = self
            .file
            .as_ref()
            .and_then(super::file::Kept::reloaded_health)
        {
            return reloaded;
        }
        self.initial_health_percent
    }

    /// Returns whether the node is cordoned or draining.
    pub(super) fn is_out_of_service(&self) -> bool {
        let metadata = self.agent.metadata();
        metadata.is_cordoned() || metadata.is_draining()
    }

    pub(super) async fn retire(&self, timeout: Duration) -> Drained {
        self.emit_event(|| {
            SystemEvent::new(
                "node",
                keys::event::NODE_RETIRES,
                "this node stops when its pending asks are done",
            )
        });
        let drain = |metadata: &mut Metadata| metadata.health_percent = 0;
        if let Err(error) = self.agent.change_metadata(drain).await {
            tracing::debug!(%error, "failed to announce that this node is draining");
        }

        let reserve = RESERVE_MAX.min(timeout / 2);
        let unused = self.wait_for_replies(timeout - reserve).await;

        // Stop the singletons only now, because other members start them only after the leave.
        self.end(Some(unused + reserve)).await
    }

    /// Waits until all asks of other nodes have their replies, for at most `limit`. Returns the
    /// unused part of that time.
    pub(super) async fn wait_for_replies(&self, limit: Duration) -> Duration {
        let began = Instant::now();
        loop {
            let unused = limit.saturating_sub(began.elapsed());
            if unused.is_zero() || self.links.counters().asks_in_hand() == 0 {
                return unused;
            }
            sleep(LOOK_INTERVAL.min(unused)).await;
        }
    }
}
