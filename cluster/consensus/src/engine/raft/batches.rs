//! Writes that come while others are on their way go together.
//!
//! Given to openraft one by one, each few of them get a sync on the leader and wake its tasks, only to wait for the request that is on its way to the followers. A
//! write that comes alone waits for nothing.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::StreamExt;
use openraft::errors::{ClientWriteError, Fatal, RaftError};
use openraft::raft::WriteResponse;
use openraft::storage::RaftStateMachine;
use openraft::{AsyncRuntime, Raft, RaftTypeConfig};
use tokio::sync::oneshot;
use treewarden_base::sync::MutexExt;

/// How long a batch holds up the next one. Its answers may never come, and the next one has to hear who leads by now.
const WAIT_MAX: Duration = Duration::from_millis(10);

type Written<C> = Result<WriteResponse<C>, RaftError<C, ClientWriteError<C>>>;
type Batch<C> = Vec<(<C as RaftTypeConfig>::D, oneshot::Sender<Written<C>>)>;

/// The writes of one group that wait; `None` while none is on its way.
#[derive(Clone, Default)]
pub struct Batches<C: RaftTypeConfig>(Arc<Mutex<Option<Batch<C>>>>);

impl<C: RaftTypeConfig> Batches<C> {
    /// As [`Raft::client_write`].
    pub async fn write<M: RaftStateMachine<C>>(&self, raft: &Raft<C, M>, data: C::D) -> Written<C> {
        let (done, written) = oneshot::channel();
        let is_first = {
            let mut waiting = self.0.locked();
            let is_first = waiting.is_none();
            waiting.get_or_insert_default().push((data, done));
            is_first
        };
        if is_first {
            drop(C::AsyncRuntime::spawn(self.clone().write_all(raft.clone())));
        }
        written.await.unwrap_or(Err(Fatal::Stopped.into()))
    }

    fn next(&self) -> Option<Batch<C>> {
        let mut waiting = self.0.locked();
        waiting.take_if(|batch| batch.is_empty());
        waiting.as_mut().map(std::mem::take)
    }

    /// If openraft has ended, those who wait hear of it because their senders are dropped.
    async fn write_all<M: RaftStateMachine<C>>(self, raft: Raft<C, M>) {
        while let Some(batch) = self.next() {
            let (all, waiting): (Vec<_>, Vec<_>) = batch.into_iter().unzip();
            let Ok(mut results) = raft.client_write_many(all).await else {
                continue;
            };
            let mut answering = Box::pin(async move {
                for done in waiting {
                    let Some(Ok(result)) = results.next().await else {
                        return;
                    };
                    // It may have stopped waiting.
                    let _ = done.send(result.map_err(RaftError::APIError));
                }
            });
            if C::AsyncRuntime::timeout(WAIT_MAX, &mut answering)
                .await
                .is_err()
            {
                drop(C::AsyncRuntime::spawn(answering));
            }
        }
    }
}
