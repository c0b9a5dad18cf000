//! Group commit across the stores of a node.
//!
//! One task sends the writes of all stores, in the batches that [`Rounds`] forms. A batch is one
//! call to the leader of its volume, which appends it with one request to each follower and one
//! sync on each node. Each write has its own outcome, so a fenced or invalid write does not affect
//! the others.

mod rounds;

use std::pin::pin;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep};
use treewarden_base::task;
use treewarden_consensus::raft::Command as _;

use self::rounds::Rounds;
use crate::client::{CALL_TIMEOUT, CallError};
use crate::files::state::{Command, Outcome, SharedCommand};
use crate::message::{Call, Served};
use crate::shared::Shared;

/// How long the next round waits for the batches of the previous one.
const ROUND_MAX: Duration = Duration::from_millis(5);
/// How often the task yields to [gather] a round, at most.
const YIELDS_MAX: usize = 10;
/// Gathering ends after this many consecutive yields without a new write.
const EMPTY_YIELDS_MAX: usize = 3;
/// A write whose timeout is at most this far away when its batch fails is not sent again.
const RETRY_MIN: Duration = Duration::from_secs(1);

/// The outcome of a write, and the index before which a replica must have applied all entries to
/// see it.
type Written = Result<(Outcome, u64), CallError>;

struct Write {
    volume: u16,
    command: Arc<Command>,
    done: oneshot::Sender<Written>,
    /// The end of its timeout, once the task has received it.
    until: Option<Instant>,
}

/// The queue of the task, which starts with the first write. Each storage has at most one write
/// in it.
#[derive(Default)]
pub(crate) struct Committer(OnceLock<mpsc::UnboundedSender<Write>>);

impl Shared {
    /// Commits a command together with those of other stores. It can be polled on any thread.
    pub(crate) async fn commit(self: &Arc<Self>, volume: u16, command: Command) -> Written {
        let queue = self.committer.0.get_or_init(|| {
            let (queue, writes) = mpsc::unbounded_channel();
            task::detach_on(&self.handle, run(Arc::downgrade(self), writes));
            queue
        });
        let (done, written) = oneshot::channel();
        let write = Write {
            volume,
            command: Arc::new(command),
            done,
            until: None,
        };
        // If the task has stopped, `done` is dropped.
        let _ = queue.send(write);
        let written = task::reply_unless_closed(written, queue.closed()).await;
        written.unwrap_or_else(|| Err(CallError::shut_down()))
    }
}

/// Sends writes until the last handle and storage of the node are dropped.
async fn run(shared: Weak<Shared>, mut writes: mpsc::UnboundedReceiver<Write>) {
    let mut rounds = Rounds::default();
    let mut in_flight = FuturesUnordered::new();
    let mut overdue = pin!(sleep(ROUND_MAX));
    let mut arrived: Vec<Write> = Vec::new();
    // Whether more than one write had arrived for the latest round that had any.
    let mut has_several_writers = false;

    loop {
        tokio::select! {
            biased;
            Some((volume, to_retry)) = in_flight.next() => {
                rounds.finish(volume);
                arrived.extend::<Vec<Write>>(to_retry);
            }
            // The batches of an overdue round continue, but then delay only their own volumes.
            () = &mut overdue, if rounds.is_running() => rounds.end(),
            // During a round, new writes stay in the channel and accumulate for the next one.
            write = writes.recv(), if !rounds.is_running() => match write {
                Some(write) => arrived.push(write),
                None => return,
            },
        }
        if rounds.is_running() {
            continue;
        }

        // A lone writer has no other writes to wait for, so it is not delayed.
        if has_several_writers {
            gather(|| writes.len()).await;
        }
        while let Ok(write) = writes.try_recv() {
            arrived.push(write);
        }
        // A wakeup without writes, as at the end of a round, says nothing about the writers.
        if !arrived.is_empty() {
            has_several_writers = arrived.len() > 1;
        }

        // A write that is sent again keeps its first deadline.
        let now = Instant::now();
        for mut write in arrived.drain(..) {
            write.until.get_or_insert(now + CALL_TIMEOUT);
            let volume = write.volume;
            let bytes = write.command.size();
            rounds.push(volume, write, bytes);
        }

        let Some(shared) = shared.upgrade() else {
            return;
        };
        for (volume, batch) in rounds.start() {
            let shared = shared.clone();
            in_flight.push(async move { (volume, send(&shared, volume, batch).await) });
        }
        overdue.as_mut().reset(now + ROUND_MAX);
    }
}

/// Lets other tasks run while that increases `queued`. Writes that are still in a socket, a mailbox
/// or a store's queue then join the next round. An idle runtime resumes this task immediately.
async fn gather(queued: impl Fn() -> usize) {
    let until = Instant::now() + ROUND_MAX;
    let mut empty = 0;
    for _ in 0..YIELDS_MAX {
        let before = queued();
        tokio::task::yield_now().await;
        empty = if queued() > before { 0 } else { empty + 1 };
        if empty == EMPTY_YIELDS_MAX || Instant::now() >= until {
            return;
        }
    }
}

/// Commits a batch and replies to its stores. It gives up when the oldest write times out, and
/// returns the writes that have more time.
async fn send(shared: &Shared, volume: u16, batch: Vec<Write>) -> Vec<Write> {
    let until = batch.iter().filter_map(|write| write.until).min();
    let until = until.unwrap_or_else(Instant::now);
    let commands = batch.iter().map(|write| write.command.clone());
    let call = Call::Writes(commands.map(SharedCommand).collect());
    let served = shared.call(volume, call, until).await;
    reply(batch, served, until)
}

/// Passes the result of a batch to its stores, and returns the writes to send again.
fn reply(batch: Vec<Write>, served: Result<Served, CallError>, until: Instant) -> Vec<Write> {
    let error = match served {
        Ok(Served::AllWritten(results)) if results.len() == batch.len() => {
            for (write, result) in batch.into_iter().zip(results) {
                // The store may have been dropped.
                let _ = write.done.send(Ok(result));
            }
            return Vec::new();
        }
        Ok(other) => CallError::Failed(format!("unexpected response: {other:?}")),
        Err(error) => error,
    };
    let has_time = |write: &Write| write.until > Some(until + RETRY_MIN);
    let (again, failed): (Vec<_>, Vec<_>) = batch.into_iter().partition(has_time);
    for write in failed {
        let _ = write.done.send(Err(error.clone()));
    }
    again
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns how many writes are gathered from a task that queues one in each of its turns.
    async fn gathered(offered: usize) -> usize {
        let (queue, writes) = mpsc::unbounded_channel();
        let offering = async {
            for _ in 0..offered {
                queue.send(()).unwrap();
                tokio::task::yield_now().await;
            }
            std::future::pending().await
        };
        tokio::select! {
            biased;
            () = gather(|| writes.len()) => {}
            () = offering => {}
        }
        writes.len()
    }

    #[tokio::test(start_paused = true)]
    async fn gathering_is_bounded_and_waits_for_no_timer() {
        let started = Instant::now();
        assert_eq!(gathered(0).await, 0);
        assert_eq!(gathered(6).await, 6);
        assert_eq!(gathered(1000).await, YIELDS_MAX);
        assert_eq!(started.elapsed(), Duration::ZERO);
    }

    #[test]
    fn a_write_does_not_time_out_with_an_older_one_in_its_batch() {
        let now = Instant::now();
        let write = |until| {
            let (done, written) = oneshot::channel();
            let folder = "orders".into();
            let floor = 0;
            let write = Write {
                volume: 0,
                command: Arc::new(Command::Claim { folder, floor }),
                done,
                until: Some(until),
            };
            (write, written)
        };
        let (old, mut old_result) = write(now);
        let (young, mut young_result) = write(now + CALL_TIMEOUT / 2);
        let error = CallError::Failed("no majority".into());
        let again = reply(vec![old, young], Err(error.clone()), now);
        assert_eq!(old_result.try_recv(), Ok(Err(error)));
        assert!(young_result.try_recv().is_err());

        let served = Served::AllWritten(vec![(Outcome::Written, 7)]);
        assert!(reply(again, Ok(served), now).is_empty());
        assert_eq!(young_result.try_recv(), Ok(Ok((Outcome::Written, 7))));
    }
}
