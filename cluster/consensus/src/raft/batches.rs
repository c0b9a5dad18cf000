//! Group commit: writes that arrive while a batch is in flight form the next batch.
//!
//! If openraft received them one by one, every few writes would cause a sync on the leader, only to
//! wait for the request that is in flight to the followers. A single write is not delayed.
//! Callers that form their own batches use [`Group::write_all`](super::Group::write_all) instead.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::StreamExt;
use openraft::errors::{ClientWriteError, RaftError};
use openraft::raft::{WriteOption, WriteResponse};
use openraft::{AsyncRuntime, Raft};
use tokio::sync::oneshot;
use treewarden_base::sync::MutexExt;

use super::{MachineAdapter, Proposal, Types};

/// How long a batch delays the next one. It may never complete, for example after a change of
/// the leader, which the next batch has to find out about.
const WAIT_MAX: Duration = Duration::from_millis(10);

pub(super) type Written<R> =
    Result<WriteResponse<Types<R>>, RaftError<Types<R>, ClientWriteError<Types<R>>>>;
type Batch<R> = Vec<(Proposal, oneshot::Sender<Written<R>>)>;

/// The pending writes of one group, or `None` while no batch is in flight.
pub(super) struct Batches<R: AsyncRuntime>(Arc<Mutex<Option<Batch<R>>>>);

impl<R: AsyncRuntime> Default for Batches<R> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<R: AsyncRuntime> Batches<R> {
    /// Adds a write to the next batch. Its sender is dropped if openraft has stopped.
    pub(super) fn submit(
        &self,
        raft: &Raft<Types<R>, MachineAdapter>,
        write: (Proposal, oneshot::Sender<Written<R>>),
    ) {
        let mut waiting = self.0.locked();
        let is_first = waiting.is_none();
        waiting.get_or_insert_default().push(write);
        drop(waiting);
        if is_first {
            drop(R::spawn(Self(self.0.clone()).write_all(raft.clone())));
        }
    }

    fn next(&self) -> Option<Batch<R>> {
        let mut waiting = self.0.locked();
        waiting.take_if(|batch| batch.is_empty());
        waiting.as_mut().map(std::mem::take)
    }

    /// If openraft has stopped, the senders are dropped, which wakes the callers.
    async fn write_all(self, raft: Raft<Types<R>, MachineAdapter>) {
        while let Some(batch) = self.next() {
            let (all, waiting): (Vec<_>, Vec<_>) = batch.into_iter().unzip();
            let Ok(mut results) = raft.client_write_many(all, WriteOption::default()).await else {
                continue;
            };
            let mut answering = Box::pin(async move {
                for done in waiting {
                    let Some(Ok(result)) = results.next().await else {
                        return;
                    };
                    // The caller may have been cancelled.
                    let _ = done.send(result.map_err(RaftError::APIError));
                }
            });
            if R::timeout(WAIT_MAX, &mut answering).await.is_err() {
                drop(R::spawn(answering));
            }
        }
    }
}
