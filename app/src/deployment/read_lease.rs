//! [`ReadLease`]: keeps a single process on PostgreSQL from giving stale replies after a second
//! process has replaced it.
//!
//! The database fences writes, but an active entity serves reads from memory. So a process waits
//! for [`TAKEOVER_WAIT`] between claiming the store and serving it. A check that finds no successor
//! therefore shows that none writes within [`LEASE`] of its start. The reply to a request that has
//! arrived before the end of that time is current, however late it is sent.
//!
//! The periodic check of the database renews the lease, so a request needs no statement for it.

use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};
use treewarden_persistence::storage::ServiceStatus;
use treewarden_runtime::AskError;

/// Twice the time between two checks. A check that comes later only delays replies.
const LEASE: Duration = Duration::from_secs(1);
/// The lease of the previous process, with a margin for the rate of its clock.
pub(super) const TAKEOVER_WAIT: Duration = Duration::from_millis(1100);
/// A successor counts as gone after this many checks without a sign of life, or about 30 seconds.
/// An outage of the database silences it too, so the time itself does not count.
const SILENT_CHECKS_MAX: u32 = 60;

#[derive(Default)]
pub(super) struct ReadLease(watch::Sender<Standing>);

#[derive(Default)]
struct Standing {
    ends: Option<Instant>,
    has_successor: bool,
    is_successor_gone: bool,
}

impl Standing {
    fn covers(&self, arrival: Instant) -> bool {
        self.ends.is_some_and(|ends| arrival < ends)
    }
}

impl ReadLease {
    /// Applies the results of the checks so far.
    pub(super) fn update(&self, status: &ServiceStatus) {
        let checked_at = status.without_successor_at.map(Instant::from_std);
        let before = self.0.send_replace(Standing {
            ends: checked_at.map(|at| at + LEASE),
            has_successor: status.has_successor,
            is_successor_gone: status.silent_checks >= SILENT_CHECKS_MAX,
        });
        if status.has_successor && !before.has_successor {
            tracing::warn!(
                target: "treewarden::app",
                "another process has opened this app's store; this one no longer replies"
            );
        }
    }

    /// Waits until the process that has replaced this one no longer runs.
    pub(super) async fn until_successor_is_gone(&self) {
        let mut standing = self.0.subscribe();
        // `self` holds the sender.
        let _ = standing.wait_for(|it| it.is_successor_gone).await;
    }

    /// Implements [`Agreement::confirm_reply`](crate::node::Agreement::confirm_reply).
    pub(super) fn confirm(
        &self,
        arrival: Instant,
        deadline: Instant,
    ) -> Option<BoxFuture<'static, Result<(), AskError>>> {
        if self.0.borrow().covers(arrival) {
            return None;
        }
        let mut standing = self.0.subscribe();
        Some(Box::pin(async move {
            let is_decided =
                |standing: &Standing| standing.covers(arrival) || standing.has_successor;
            match timeout_at(deadline, standing.wait_for(is_decided)).await {
                Ok(Ok(standing)) if standing.covers(arrival) => Ok(()),
                Ok(_) => Err(AskError::Disconnected),
                Err(_) => Err(AskError::Timeout),
            }
        }))
    }
}
