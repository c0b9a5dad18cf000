//! Proofs that this voter leads, which many share.

use std::sync::Arc;

use openraft::AsyncRuntime;
use openraft::async_runtime::Select2;
use tokio::sync::oneshot;
use treewarden_base::sync::MutexExt;

use super::Refusal;
use super::core::{Core, Parts};
use super::tenure::Office;
use crate::raft::GroupError;

/// That this voter led after it was asked for, in which office.
pub(super) type Proof = Result<Office, Refusal>;

impl<R: AsyncRuntime> Core<R> {
    /// Proves that this voter leads, after this call began, and has applied all that was agreed on before. Whoever asks meanwhile shares the next proof.
    pub(super) async fn prove(&self) -> Proof {
        self.parts().check()?;
        let (ready, proof) = oneshot::channel();
        let is_first = {
            let mut proofs = self.parts().proofs.locked();
            let is_first = proofs.is_none();
            proofs.get_or_insert_default().push(ready);
            is_first
        };
        if is_first {
            drop(R::spawn(prove_all(self.parts().clone())));
        }
        match R::select2(proof, self.parts().lost()).await {
            Select2::First(Ok(proof)) => proof,
            Select2::First(Err(_)) => Err(self.parts().stopped()),
            Select2::Second(()) => Err(self.parts().no_majority()),
        }
    }
}

/// Gives proofs as long as somebody waits for one.
async fn prove_all<R: AsyncRuntime>(parts: Arc<Parts<R>>) {
    loop {
        let waiting = {
            let mut proofs = parts.proofs.locked();
            match proofs.as_mut() {
                Some(waiting) if !waiting.is_empty() => std::mem::take(waiting),
                _ => {
                    *proofs = None;
                    return;
                }
            }
        };
        let proof = parts.prove_once().await;
        for waiting in waiting {
            // It may have stopped waiting.
            let _ = waiting.send(proof.clone());
        }
    }
}

impl<R: AsyncRuntime> Parts<R> {
    async fn prove_once(&self) -> Proof {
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
