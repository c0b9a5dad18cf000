//! Confirms with a majority that this voter is the leader. Concurrent callers share one round of
//! heartbeats.

use std::sync::Arc;

use openraft::AsyncRuntime;
use openraft::async_runtime::Select2;
use tokio::sync::oneshot;
use treewarden_base::sync::MutexExt;

use super::Refusal;
use super::core::{Core, Parts};
use super::timers::LeaderTerm;
use crate::raft::GroupError;

/// The term in which this voter was confirmed as the leader.
pub(super) type Confirmation = Result<LeaderTerm, Refusal>;

impl<R: AsyncRuntime> Core<R> {
    /// Confirms that this voter was the leader at some time after this call began, and has applied
    /// all entries that were committed before. Callers that arrive during a round share the next
    /// one.
    pub(super) async fn confirm_leadership(&self) -> Confirmation {
        self.parts().check()?;
        let (ready, confirmation) = oneshot::channel();
        let is_first = {
            let mut confirmations = self.parts().confirmations.locked();
            let is_first = confirmations.is_none();
            confirmations.get_or_insert_default().push(ready);
            is_first
        };
        if is_first {
            drop(R::spawn(confirm_all(self.parts().clone())));
        }
        match R::select2(confirmation, self.parts().lost()).await {
            Select2::First(Ok(confirmation)) => confirmation,
            Select2::First(Err(_)) => Err(self.parts().stopped()),
            Select2::Second(()) => Err(self.parts().no_majority()),
        }
    }
}

/// Runs rounds of confirmation for as long as callers are waiting.
async fn confirm_all<R: AsyncRuntime>(parts: Arc<Parts<R>>) {
    loop {
        let waiting = {
            let mut confirmations = parts.confirmations.locked();
            match confirmations.as_mut() {
                Some(waiting) if !waiting.is_empty() => std::mem::take(waiting),
                _ => {
                    *confirmations = None;
                    return;
                }
            }
        };
        let confirmation = parts.confirm_once().await;
        for waiting in waiting {
            // The caller may have been cancelled.
            let _ = waiting.send(confirmation.clone());
        }
    }
}

impl<R: AsyncRuntime> Parts<R> {
    async fn confirm_once(&self) -> Confirmation {
        // A slow majority gets as much time as an election may take.
        let timeout = self.timing().election.1;
        match self.group.confirm_leadership(timeout).await {
            Ok(at) if self.applied.reached(at.index).await => Ok((at.term, at.leader)),
            Ok(_) | Err(GroupError::Failed(_)) => Err(self.stopped()),
            Err(GroupError::NotLeader(leader)) => Err(self.not_leader(leader)),
            Err(GroupError::NoMajority) => Err(self.no_majority()),
        }
    }
}
