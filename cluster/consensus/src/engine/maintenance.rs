//! The background tasks of a voter. They send heartbeats, expire leases, compact the log and
//! publish the status.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::{AsyncRuntime, ServerState};

use super::core::Parts;
use crate::raft::{Compaction, Leader, Proposal};
use crate::state::{Command, TTL_MIN};

/// The poll interval while there are no leases to expire.
const IDLE: Duration = Duration::from_millis(250);
/// The longest poll interval while there are leases. No new lease can expire sooner.
const BUSY: Duration = TTL_MIN;

/// Drives the heartbeats and the election timer.
pub(super) async fn beat<R: AsyncRuntime>(parts: Weak<Parts<R>>) {
    while let Some(parts) = parts.upgrade().filter(|parts| !parts.is_stopped()) {
        parts.group.beat(None).await;
        let interval = parts.timing().heartbeat;
        drop(parts);
        R::sleep(interval).await;
    }
}

pub(super) async fn run<R: AsyncRuntime>(parts: Weak<Parts<R>>) {
    let Some(mut metrics) = parts
        .upgrade()
        .map(|parts| parts.group.raft.server_metrics())
    else {
        return;
    };
    let mut compaction = Compaction::default();
    while let Some(parts) = parts.upgrade().filter(|parts| !parts.is_closed()) {
        parts.update_status();
        super::voters::complete_change(&parts);
        let now = (parts.applied.clock)();
        parts.group.compact(&mut compaction, now).await;
        let pause = expire(&parts).await;
        drop(parts);
        // The channel closes when openraft stops: after a shutdown, a disk error or a panic.
        if let Ok(Err(_)) = R::timeout(pause, metrics.changed()).await {
            break;
        }
    }
    if let Some(parts) = parts.upgrade() {
        parts.has_stopped.store(true, Ordering::Release);
        parts.update_status();
    }
}

/// Proposes the expiry of overdue leases, if this voter leads. Returns the time until the next
/// check.
async fn expire<R: AsyncRuntime>(parts: &Arc<Parts<R>>) -> Duration {
    // In openraft, a vote is committed once a majority has granted it.
    let server = parts.group.raft.server_metrics().borrow_watched().clone();
    if server.state != ServerState::Leader || !server.vote.committed {
        return IDLE;
    }
    let Leader { term, node_id } = server.vote.leader_id;

    // The timers are only valid in the term that started them, and they may already be in a later
    // term than these metrics.
    let now = (parts.applied.clock)();
    let (overdue, next) = {
        let mut inner = parts.applied.lock();
        let super::applied::Inner { state, timers, .. } = &mut *inner;

        // Unless they already belong to this term or a later one, this restarts all timers with
        // their full TTL, because most renewals in earlier terms were not logged.
        timers.begin((term, node_id), now, state, parts.timing());
        if timers.leader_term() != (term, node_id) {
            return BUSY;
        }
        (timers.overdue(now, state), timers.next())
    };

    for overdue in overdue {
        let command = Command::Expire {
            name: overdue.name,
            // The expiry has no effect if a command after this log index has extended the lease.
            touched: overdue.touched,
        };
        // This only submits the proposal. If this term has ended, openraft rejects it and the next
        // leader restarts the timers. Otherwise `overdue` returns the lease again until its expiry
        // has been applied.
        let proposed = parts
            .group
            .raft
            .write(Proposal(Arc::new(command)))
            .with_leader(Leader { term, node_id })
            .await;

        // An error means that openraft has stopped, which `run` detects.
        if proposed.is_err() {
            return IDLE;
        }
    }

    // Even if the next timer is far away, a lease that is granted in the meantime may expire
    // sooner, so the pause is limited to `BUSY`.
    match next {
        None => IDLE,
        Some(next) => next
            .saturating_sub(now)
            .clamp(Duration::from_millis(1), BUSY),
    }
}
