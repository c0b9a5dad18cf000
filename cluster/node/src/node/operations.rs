//! What an operator does with a node that runs: taking it out of service and back, and letting it go without losing anything.

use std::time::Duration;

use tokio::time::{sleep, timeout};
use treewarden_runtime::Occurrence;

use super::{Inner, Node};
use crate::{
    agent::CallError,
    membership::{CORDON, Metadata},
};

/// How often it is looked whether asks are answered.
const LOOK_INTERVAL: Duration = Duration::from_millis(10);

/// What came of [retiring](Node::retire) a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Drained {
    /// Asks of other nodes that were not answered in time. Their askers hear
    /// [`AskError::Disconnected`](treewarden_runtime::AskError::Disconnected).
    pub asks_left: u64,
}

impl Node {
    /// Takes this node out of service: the others are told that it is [cordoned](crate::membership::Metadata::is_cordoned), so routers over
    /// groups and placement give it nothing new. It stays a member, keeps its singletons, and handles what is sent to it. `note` says to
    /// people why; it replaces an earlier one.
    ///
    /// # Errors
    ///
    /// [`CallError`]; nothing has changed.
    pub async fn cordon(&self, note: &str) -> Result<(), CallError> {
        self.inner.cordon(note).await
    }

    /// Puts this node back into service, after a [cordon](Self::cordon) or after it was drained. Otherwise it changes nothing.
    ///
    /// # Errors
    ///
    /// [`CallError`]; nothing has changed.
    pub async fn uncordon(&self) -> Result<(), CallError> {
        self.inner.uncordon().await
    }

    /// Whether this node was taken out of service.
    pub fn is_cordoned(&self) -> bool {
        self.agent().metadata().is_cordoned()
    }

    /// Ends this node without losing work: tells the others that it drains (its
    /// [health](crate::membership::Metadata::health_percent) becomes 0), waits until its actors have answered the asks of other nodes or
    /// `patience` has passed, and then [shuts it down](Self::shutdown): its singletons are handed over, what is queued for links is written, the
    /// others are told that it leaves, and it ends. Later asks of nodes that do not know yet are answered as long as it waits. Tells are not
    /// waited for: whoever needs to know that one was handled uses [`deliver`](crate::remote::RemoteRef::deliver).
    ///
    /// If this future is dropped while it waits, the node goes on, with its singletons and without new work.
    pub async fn retire(&self, patience: Duration) -> Drained {
        self.inner.retire(patience).await
    }

    /// The earlier name of [`retire`](Self::retire). To drain is to let others take over what runs here, and to stay.
    #[deprecated(since = "0.1.0", note = "renamed to `retire`")]
    pub async fn drain(&self, patience: Duration) -> Drained {
        self.retire(patience).await
    }
}

impl Inner {
    pub(super) async fn cordon(&self, note: &str) -> Result<(), CallError> {
        let cordon =
            |metadata: &mut Metadata| drop(metadata.values.insert(CORDON.into(), note.into()));
        self.agent.change_metadata(cordon).await?;
        let told = || {
            Occurrence::new(
                "node",
                "node.cordoned",
                format!("taken out of service: {note}"),
            )
        };
        self.system.tell_event(told);
        Ok(())
    }

    pub(super) async fn uncordon(&self) -> Result<(), CallError> {
        if !self.is_out_of_service() {
            return Ok(());
        }
        let uncordon = |metadata: &mut Metadata| {
            metadata.values.remove(CORDON);
            if metadata.is_draining() {
                metadata.health_percent = 100;
            }
        };
        self.agent.change_metadata(uncordon).await?;
        self.system
            .tell_event(|| Occurrence::new("node", "node.uncordoned", "back in service"));
        Ok(())
    }

    /// Cordoned, or drained.
    pub(super) fn is_out_of_service(&self) -> bool {
        let metadata = self.agent.metadata();
        metadata.is_cordoned() || metadata.is_draining()
    }

    pub(super) async fn retire(&self, patience: Duration) -> Drained {
        self.system.tell_event(|| {
            Occurrence::new("node", "node.retires", "it ends when its work is done")
        });
        let drain = |metadata: &mut Metadata| metadata.health_percent = 0;
        if let Err(error) = self.agent.change_metadata(drain).await {
            tracing::debug!(%error, "the others cannot be told that this node wants no work");
        }
        let all_answered = async {
            while self.links.counters().asks_in_hand() > 0 {
                sleep(LOOK_INTERVAL).await;
            }
        };
        // What is left is told below.
        let _ = timeout(patience, all_answered).await;
        // Only now: the others begin the work when this node has left, and not before.
        let _handed_over = self.hand_over().await;
        let asks_left = self.links.counters().asks_in_hand();
        self.end().await;
        Drained { asks_left }
    }
}
