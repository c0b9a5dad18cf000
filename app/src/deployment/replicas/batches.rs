//! [`Batches`]: sends the requests of a replica to its table, in one statement at a time.
//!
//! Requests that only poll wait for the next renewal of the session, and share its statement.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep, timeout, timeout_at};
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_persistence::storage::cluster_table::{EVICTION_SILENCE, Entry, Request, Verb};
use treewarden_persistence::storage::{StorageError, StorageErrorKind};

use crate::deployment::schema::Schema;

/// How long a poll waits for another request. A default session is renewed every 350 ms.
pub(super) const POLL_DELAY: Duration = Duration::from_millis(450);
/// The most requests in a statement, and in the queue.
const REQUESTS_MAX: usize = 256;
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// After a statement that takes this long, the next renewal of an evictable session is due already.
/// It gets a moment to join the next statement, because waiting behind it would double its time.
const SLOW_STATEMENT: Duration = Duration::from_millis(100);
const PAUSE_FOR_RENEWALS: Duration = Duration::from_millis(10);

/// A renewal can wait behind one statement, so this much keeps it well within the silence that
/// allows an eviction.
const PROMPT_STATEMENT: Duration = Duration::from_millis(EVICTION_SILENCE.as_millis() as u64 / 3);
/// After a slow or failed statement, this many prompt ones give the peers time for their renewals.
const PROMPT_NEEDED: u32 = 3;

/// How long the last three successful statements have taken.
type Latencies = Mutex<[Duration; 3]>;
type Reply = Result<Vec<Entry>, StorageError>;

struct Waiting {
    request: Request,
    due: Instant,
    reply: oneshot::Sender<Reply>,
}

/// Its task ends when the last clone is dropped.
#[derive(Clone, Debug)]
pub(super) struct Batches {
    sender: mpsc::Sender<Waiting>,
    latencies: Arc<Latencies>,
}

impl Batches {
    pub(super) fn start(schema: Arc<dyn Schema>) -> Self {
        let (sender, queue) = mpsc::channel(REQUESTS_MAX);
        let latencies = Arc::<Latencies>::default();
        task::detach(run(schema, queue, latencies.clone()));
        Self { sender, latencies }
    }

    /// Returns the time that each of the last statements has taken at least.
    pub(super) fn latency(&self) -> Duration {
        let latencies = *self.latencies.locked();
        latencies.into_iter().fold(Duration::MAX, Duration::min)
    }

    /// Sends a request at once. After an error, its outcome is unknown.
    pub(super) async fn send(&self, request: Request) -> Result<Option<Entry>, StorageError> {
        Ok(self.send_within(Duration::ZERO, request).await?.pop())
    }

    /// Sends a request with the next statement, or after `delay`.
    pub(super) async fn send_within(&self, delay: Duration, request: Request) -> Reply {
        let (reply, replied) = oneshot::channel();
        let due = Instant::now() + delay;
        let replied = timeout(REQUEST_TIMEOUT, async {
            self.sender
                .send(Waiting {
                    request,
                    due,
                    reply,
                })
                .await
                .ok()?;
            replied.await.ok()
        });
        let silent =
            || StorageError::new(StorageErrorKind::Failed, "get a response from PostgreSQL");
        replied.await.ok().flatten().ok_or_else(silent)?
    }
}

/// Executes the queued requests in batches, with one database statement for each batch.
async fn run(
    schema: Arc<dyn Schema>,
    mut queue: mpsc::Receiver<Waiting>,
    latencies: Arc<Latencies>,
) {
    // The database assigns new revisions above this one, so they keep increasing even if a failover
    // has lost the newest rows.
    let mut highest = 0;
    // The number of prompt statements that must still follow the last slow or failed one.
    let mut prompt_missing = 0;
    while let Some(first) = queue.recv().await {
        // The batch collects requests until the earliest of them is due.
        let mut due = first.due;
        let mut batch = vec![first];
        while batch.len() < REQUESTS_MAX
            && let Ok(Some(next)) = timeout_at(due, queue.recv()).await
        {
            due = due.min(next.due);
            batch.push(next);
        }

        // The request of a caller that has given up, for example during an outage, must not take
        // effect later.
        batch.retain(|call| !call.reply.is_closed());

        // While the renewals of this replica are late, those of a running peer can be late too. The
        // check is here, because a request can wait behind the first slow statement.
        if prompt_missing > 0 {
            for refused in batch.extract_if(.., |call| call.request.verb == Verb::Evict) {
                // The caller may have given up.
                let _ = refused.reply.send(Ok(Vec::new()));
            }
        }
        if batch.is_empty() {
            continue;
        }

        let (requests, callers): (Vec<_>, Vec<_>) = batch
            .into_iter()
            .map(|call| (call.request, call.reply))
            .unzip();
        let sent = Instant::now();
        let exchanged = schema.exchange(requests, highest).await;
        prompt_missing = if exchanged.is_ok() && sent.elapsed() <= PROMPT_STATEMENT {
            u32::saturating_sub(prompt_missing, 1)
        } else {
            PROMPT_NEEDED
        };

        let replies = match exchanged {
            Ok(replies) => {
                let mut latencies = latencies.locked();
                latencies.rotate_right(1);
                latencies[0] = sent.elapsed();
                replies.into_iter().map(Ok).collect()
            }
            Err(error) => vec![Err(error); callers.len()],
        };

        for (caller, reply) in callers.into_iter().zip(replies) {
            highest = reply
                .iter()
                .flatten()
                .map(|entry| entry.revision)
                .fold(highest, u64::max);
            // The caller may have given up.
            let _ = caller.send(reply);
        }

        // The next renewals may already be due. They get a moment to join the next statement,
        // because waiting behind it would double their time.
        if sent.elapsed() >= SLOW_STATEMENT {
            sleep(PAUSE_FOR_RENEWALS).await;
        }
    }
}
