//! Looks after a voter: leases that run out, a log that grows, a disk that hangs, and what others see of it.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::{AsyncRuntime, ServerState};

use super::core::Parts;
use crate::raft::{Compaction, Leader, Proposal};
use crate::state::Command;

/// How long nothing is looked at when nothing happens.
const IDLE: Duration = Duration::from_millis(250);
/// The shortest lease is longer than this, so none ends unseen.
const BUSY: Duration = Duration::from_millis(50);

pub(super) async fn keep<R: AsyncRuntime>(parts: Weak<Parts<R>>) {
    let Some(mut metrics) = parts
        .upgrade()
        .map(|parts| parts.group.raft.server_metrics())
    else {
        return;
    };
    let (mut disk, mut compaction) = (DiskWatch::default(), Compaction::default());
    while let Some(parts) = parts.upgrade().filter(|parts| !parts.is_closed()) {
        parts.update_status();
        disk.look(&parts);
        super::voters::complete_change(&parts);
        let now = (parts.applied.clock)();
        parts.group.compact(&mut compaction, now).await;
        let pause = expire(&parts).await;
        drop(parts);
        // It tells no more when it has ended: closed, without its disk, or by a panic.
        if let Ok(Err(_)) = R::timeout(pause, metrics.changed()).await {
            break;
        }
    }
    if let Some(parts) = parts.upgrade() {
        parts.has_ended.store(true, Ordering::Release);
        parts.update_status();
    }
}

/// Proposes the end of leases that have run out, if this voter leads, and returns when to look again.
async fn expire<R: AsyncRuntime>(parts: &Arc<Parts<R>>) -> Duration {
    let server = parts.group.raft.server_metrics().borrow_watched().clone();
    if server.state != ServerState::Leader || !server.vote.committed {
        return IDLE;
    }
    let Leader { term, node_id } = server.vote.leader_id;
    let now = (parts.applied.clock)();
    let (overdue, next) = {
        let mut inner = parts.applied.lock();
        let super::applied::Inner { state, tenure, .. } = &mut *inner;
        tenure.begin((term, node_id), now, state, parts.timing());
        if tenure.office() != (term, node_id) {
            return BUSY;
        }
        (tenure.overdue(now, state), tenure.next())
    };
    for overdue in overdue {
        let command = Command::Expire {
            name: overdue.name,
            touched: overdue.touched,
        };
        // If this time in office is over, the next leader counts anew.
        let proposed = parts
            .group
            .raft
            .write(Proposal(Arc::new(command)))
            .with_leader(Leader { term, node_id })
            .await;
        if proposed.is_err() {
            return IDLE;
        }
    }
    match next {
        None => IDLE,
        Some(next) => next
            .saturating_sub(now)
            .clamp(Duration::from_millis(1), BUSY),
    }
}

/// Has a voter whose disk hangs neither lead nor stand for election.
#[derive(Default)]
struct DiskWatch {
    /// Which write is under way, and since when.
    write: Option<(u64, Duration)>,
    is_off: bool,
}

impl DiskWatch {
    fn look<R: AsyncRuntime>(&mut self, parts: &Parts<R>) {
        let turns = parts.disk.state().turns();
        let now = (parts.applied.clock)();
        let is_under_way = turns % 2 == 1;
        let since = match self.write {
            Some((turn, since)) if turn == turns && is_under_way => since,
            _ => now,
        };
        self.write = is_under_way.then_some((turns, since));
        let hangs = now.saturating_sub(since) > parts.timing().election.1;
        if hangs != self.is_off {
            self.is_off = hangs;
            match hangs {
                true => tracing::warn!("the disk of this voter hangs; others may lead meanwhile"),
                false => tracing::info!("the disk of this voter writes again"),
            }
            parts.group.raft.runtime_config().heartbeat(!hangs);
            parts.group.raft.runtime_config().elect(!hangs);
        }
    }
}
