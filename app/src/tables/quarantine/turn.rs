//! [`Turn`]: lets one suspect start at a time, in a process and in a cluster.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::OwnedMutexGuard;
use tokio::time::{Instant, timeout};
use treewarden_base::lease::Token;
use treewarden_base::sync::MutexExt;

use super::Quarantine;
use crate::node::{AGREEMENT_TIMEOUT, Agreement, TAKEN};
use crate::protocol::Subject;

/// How long a suspect queues for its turn in one attempt.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(2);

/// The right to be the only suspect that starts.
pub(super) struct Turn {
    lease: Option<(Arc<dyn Agreement>, Token)>,
    _target: Arc<String>,
    _local: OwnedMutexGuard<()>,
}

impl Turn {
    /// Returns the turn, or the reason to wait.
    pub(super) async fn take(quarantine: &Quarantine, subject: &Subject) -> Result<Self, String> {
        let local = timeout(QUEUE_TIMEOUT, quarantine.turn.clone().lock_owned()).await;
        let local = local.map_err(|_| TAKEN)?;
        let agreement = &quarantine.agreement;
        let token = timeout(AGREEMENT_TIMEOUT, agreement.take_turn()).await;
        let token = token.map_err(|_| "some nodes do not respond")??;
        let lease = token.map(|token| (agreement.clone(), token));
        let target = Arc::new(subject.target.clone());
        *quarantine.turn_of.locked() = Arc::downgrade(&target);
        Ok(Self {
            lease,
            _target: target,
            _local: local,
        })
    }

    pub(super) async fn end(turn: Option<Self>) {
        if let Some((agreement, token)) = turn.as_ref().and_then(|turn| turn.lease.as_ref()) {
            // Otherwise the lease expires.
            let _ = timeout(AGREEMENT_TIMEOUT, agreement.end_turn(*token)).await;
        }
    }
}

impl Quarantine {
    /// Records that `subject` runs beyond its turn, until `until` or until the result is dropped.
    pub(super) fn overrun(&self, subject: &Subject, until: Instant) -> Arc<String> {
        let target = Arc::new(subject.target.clone());
        let mut overruns = self.overruns.locked();
        overruns.retain(|(_, until)| Instant::now() < *until);
        overruns.push((Arc::downgrade(&target), until));
        target
    }

    /// Returns whether another suspect runs beyond its turn, and may still kill the process. A
    /// recovery ignores the commands of its own entity, because they wait for it.
    pub(super) fn has_overrun_beside(&self, subject: &Subject) -> bool {
        let overruns = self.overruns.locked();
        let current = overruns.iter().filter(|(_, until)| Instant::now() < *until);
        current
            .filter_map(|(target, _)| target.upgrade())
            .any(|target| !subject.is_recovery() || *target != subject.target)
    }
}
