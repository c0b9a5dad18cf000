//! Requests the lease that some partition policies need, and passes the result to the state
//! machine.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc;
use treewarden_base::task;

use super::run::Command;
use crate::partition::{Lease, LeaseAnswer};
use crate::swim::NodeId;

/// The lease provider, and the channel for its results.
pub(super) struct LeaseDesk {
    pub(super) lease: Option<Arc<dyn Lease>>,
    /// The timeout of a request. A timeout counts as a refusal.
    pub(super) timeout: Duration,
    /// Weak, so that a request in flight does not keep the agent alive.
    pub(super) commands: mpsc::WeakSender<Command>,
}

impl LeaseDesk {
    /// Requests the lease in a separate task, so that the agent keeps handling packets.
    pub(super) fn ask(&self, number: u64, owner: NodeId) {
        let lease = self.lease.clone();
        let timeout = self.timeout;
        let commands = self.commands.clone();
        task::detach(async move {
            // The provider may panic, so it runs in a nested task. Without a result, the policy
            // would never decide.
            let asked = task::spawn(async move {
                match lease {
                    Some(lease) => tokio::time::timeout(timeout, lease.acquire(&owner))
                        .await
                        .unwrap_or(LeaseAnswer::Refused),
                    None => LeaseAnswer::Refused,
                }
            });
            let answer = asked.await.unwrap_or(LeaseAnswer::Refused);
            if let Some(commands) = commands.upgrade() {
                // The agent may have stopped.
                let _ = commands.send(Command::Lease(number, answer)).await;
            }
        });
    }
}
