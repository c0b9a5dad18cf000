//! [`Batch`]: keeps the leases of a replica when their dedicated connection dies.
//!
//! A session ends before the pool can tell a dead connection from a slow statement. So a silent
//! batch is also sent on a connection of the stores, and the first response counts. That needs no
//! further connection, and a slow statement still completes.
//!
//! A batch can safely run twice. A holder counts its lease from before the first attempt, and a
//! write depends on a revision, so at most one attempt applies it.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{Either, select};
use tokio::task::AbortHandle;
use tokio::time::{Instant, timeout};
use treewarden_base::sync::MutexExt;
use treewarden_base::task;

use super::Service;
use super::cluster::STATEMENT_TIMEOUT;
use crate::postgres::failure::Failure;
use crate::postgres::server::Server;
use crate::storage::StorageErrorKind::Failed;
use crate::storage::cluster_table::{Entry, Request, Verb};

/// It exceeds the latency that a default session allows, and leaves a second for the repetition.
const REPEAT_AFTER: Duration = Duration::from_secs(1);

type Outcome = Result<Vec<Vec<Entry>>, Failure>;

/// The requests of one statement.
pub(super) struct Batch {
    pub(super) service: Arc<Service>,
    pub(super) requests: Vec<Request>,
    pub(super) highest: u64,
}

impl Batch {
    /// Sends the batch on the dedicated connection, and also on a connection of the stores if the
    /// first attempt is slow or cannot connect. If both fail, the first attempt's error is
    /// returned.
    pub(super) async fn execute(self: Arc<Self>, dedicated: &Arc<Server>) -> Outcome {
        let connections = &dedicated.pool.connections;
        let is_blocked = connections.is_busy() || connections.has_waiters();
        let delay = if is_blocked {
            // The connection still has a statement that was given up, or is still being opened.
            Duration::ZERO
        } else {
            // On a slow database, the locks of a repetition would only delay the next renewal.
            REPEAT_AFTER.max(3 * *self.service.exchange_time.locked())
        };

        let begun = Instant::now();
        let mut first = pin!(self.send(dedicated));
        // This future sends nothing until it is polled. Its timeout includes the wait for a
        // connection, which the stores may all be using.
        let second = pin!(async {
            let sent = timeout(STATEMENT_TIMEOUT, self.send(&self.service.link.server)).await;
            sent.ok()?.ok()
        });
        let replies = match timeout(delay, &mut first).await {
            // The dead connection may still occupy the last slot of the server. The first attempt
            // was never sent, so the replies of the second one are not ambiguous.
            Ok(Err(refusal @ Failure::Connect(_))) => second.await.ok_or(refusal)?,
            Ok(outcome) => outcome?,
            Err(_) => self.unless_ambiguous(match select(first, second).await {
                Either::Left((outcome, _)) => outcome?,
                Either::Right((Some(replies), _)) => {
                    // Dropping the first attempt cancels its statement, or its attempt to connect.
                    // A blocked connection is still in use or being opened, so it is not reopened.
                    if !is_blocked {
                        reconnect(dedicated);
                    }
                    replies
                }
                Either::Right((None, first)) => first.await?,
            })?,
        };

        // The next batch derives its delay from this time.
        *self.service.exchange_time.locked() = begun.elapsed();
        Ok(replies)
    }

    /// A refused write of one attempt is no conflict if the other attempt has applied it.
    fn unless_ambiguous(&self, replies: Vec<Vec<Entry>>) -> Outcome {
        let mut pairs = self.requests.iter().zip(&replies);
        if pairs.any(|(request, reply)| request.verb == Verb::Write && reply.is_empty()) {
            let text = "a write was repeated, and its outcome is unknown";
            return Err(Failure::found(Failed, text));
        }
        Ok(replies)
    }

    /// Makes one attempt on the thread of a pool. Dropping the future cancels the statement.
    async fn send(self: &Arc<Self>, server: &Arc<Server>) -> Outcome {
        let batch = self.clone();
        let own = server.clone();
        let running = task::spawn_on(&server.runtime, async move {
            let service = &batch.service;
            service.exchange(&own, &batch.requests, batch.highest).await
        });

        let _attempt = AbortOnDrop(running.abort_handle());
        let panicked = |_| Failure::found(Failed, "the request has panicked");
        running.await.map_err(panicked)?
    }
}

/// Opens the dedicated connection in the background. If each batch opened it, and new connections
/// hung, each would wait for its delay, and the session would end.
fn reconnect(dedicated: &Server) {
    let connections = dedicated.pool.connections.clone();
    // The pool records a failure, and the next batch tries again.
    let opening = async move { drop(connections.get().await) };
    task::spawn_on(&dedicated.runtime, opening);
}

struct AbortOnDrop(AbortHandle);

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.0.abort();
    }
}
