//! Synchronous replication. It holds back each acknowledgement until a standby replica has the
//! write, so that the loss of this machine loses no acknowledged write.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::{Duration, Instant};

use tokio::sync::{Notify, oneshot, watch};
use treewarden_base::env;
use treewarden_base::sync::MutexExt;

use super::queue::Queue;
use crate::common::error::AppendError;
use crate::common::transaction::Outcome;
use crate::pool::Alarm;
use crate::storage::{StorageError, StorageErrorKind};

/// The reply channel and the outcome of each transaction.
pub(super) type Answers = Vec<(oneshot::Sender<Outcome>, Outcome)>;

/// Whether acknowledgements wait for a replica.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Waiting {
    #[default]
    No,
    /// They wait for at most this time, or indefinitely for `None`.
    Yes(Option<Duration>),
}

/// The progress of a store's replicas, and the acknowledgements that wait for them.
pub(crate) struct Copies {
    waiting: Waiting,
    queue: Arc<Queue>,
    /// Publishes the position after the last acknowledged entry. It is `None` if the writer
    /// publishes that itself. It is also `None` after the close, which tells the receivers that
    /// nothing more will be acknowledged.
    durable: Mutex<Option<watch::Sender<u64>>>,
    state: Mutex<State>,
    /// Notified when deferred acknowledgements were sent.
    answered: Notify,
}

/// How long a closing store waits for a replica, if it has no configured limit.
const CLOSING_MAX: Duration = Duration::from_secs(10);

#[derive(Default)]
struct State {
    /// Some replica has, or had, everything before this position. `None` if no replica has ever
    /// sent a request.
    copied: Option<u64>,
    deferred: VecDeque<Deferred>,
    /// Whether the store has stopped waiting, because no replica caught up in time.
    is_alone: bool,
}

/// The deferred acknowledgements of one commit.
struct Deferred {
    /// The position after its last entry.
    position: u64,
    since: Instant,
    /// The capacity that it occupies in the write queue.
    weight: usize,
    answers: Answers,
}

impl Copies {
    pub(super) fn new(waiting: Waiting, queue: Arc<Queue>, durable: watch::Sender<u64>) -> Self {
        Self {
            waiting,
            queue,
            durable: Mutex::new((waiting != Waiting::No).then_some(durable)),
            state: Mutex::default(),
            answered: Notify::new(),
        }
    }

    pub(super) fn are_awaited(&self) -> bool {
        self.waiting != Waiting::No
    }

    /// Returns whether the entries before `position` must not be exposed yet, because no replica
    /// has them all.
    pub(super) fn lack(&self, position: u64) -> bool {
        self.are_awaited() && self.state.locked().copied.unwrap_or_default() < position
    }

    /// Defers the acknowledgements of a locally durable commit until a replica has everything before
    /// `position`.
    pub(super) fn hold(&self, position: u64, weight: usize, answers: Answers) {
        let mut state = self.state.locked();
        state.deferred.push_back(Deferred {
            position,
            since: env::now(),
            weight,
            answers,
        });
        let released = state.release();
        drop(state);
        self.answer(released);
    }

    /// Records that a replica has everything before `position`.
    pub(super) fn have(&self, position: u64, written: u64) {
        let mut state = self.state.locked();
        state.copied = state.copied.max(Some(position));
        if state.is_alone && position >= written {
            state.is_alone = false;
            tracing::info!(
                position,
                "a standby has caught up; appends wait for it again"
            );
        }
        let released = state.release();
        drop(state);
        self.answer(released);
    }

    /// Returns the time until [`expire`](Self::expire) is due.
    pub(super) fn time_until_expiry(&self) -> Option<Duration> {
        let Waiting::Yes(Some(limit)) = self.waiting else {
            return None;
        };
        let state = self.state.locked();
        let oldest = state.deferred.front()?;
        Some(limit.saturating_sub(env::since(oldest.since)))
    }

    /// Stops waiting for replicas if the oldest deferred acknowledgement has timed out.
    pub(super) fn expire(&self) {
        if self.time_until_expiry() != Some(Duration::ZERO) {
            return;
        }
        let mut state = self.state.locked();
        state.is_alone = true;
        let copied = state.copied;
        let released = state.release();
        drop(state);
        tracing::error!(
            ?copied,
            "no standby is keeping up; the store continues alone, and new writes would be lost with this machine"
        );
        self.answer(released);
    }

    /// Waits for the remaining acknowledgements when the store is closed.
    pub(super) async fn settle(&self) {
        let limit = match self.waiting {
            Waiting::Yes(limit) => limit.unwrap_or(CLOSING_MAX),
            Waiting::No => return,
        };
        let mut alarm = Alarm::default();
        let deadline = env::now().checked_add(limit);
        let mut all_answered = pin!(async {
            while !self.state.locked().deferred.is_empty() {
                self.answered.notified().await;
            }
        });
        poll_fn(|cx| {
            if all_answered.as_mut().poll(cx).is_ready() {
                Poll::Ready(())
            } else {
                alarm.poll(cx, deadline)
            }
        })
        .await;
        let attempt = "replicate an append to a standby before the store was closed";
        let error = StorageError::new(StorageErrorKind::Failed, attempt);
        self.end(&AppendError::Unknown(error));
        self.durable.locked().take();
    }

    /// Fails the deferred acknowledgements, because another writer has taken over and no replica has
    /// their entries.
    pub(super) fn refuse(&self, error: &StorageError) {
        self.end(&AppendError::Fenced(error.clone()));
    }

    fn end(&self, error: &AppendError) {
        let deferred = std::mem::take(&mut self.state.locked().deferred);
        self.answered.notify_one();
        for Deferred {
            weight, answers, ..
        } in deferred
        {
            self.queue.release(weight);
            for (answer, outcome) in answers {
                let _ = answer.send(outcome.and(Err(error.clone())));
            }
        }
    }

    /// Returns the highest position that a replica has reached, and whether the store has stopped
    /// waiting for replicas.
    pub(super) fn seen(&self) -> (Option<u64>, bool) {
        let state = self.state.locked();
        (state.copied, state.is_alone)
    }

    fn answer(&self, released: Vec<Deferred>) {
        let Some(last) = released.last() else { return };
        self.answered.notify_one();
        let position = last.position;
        if let Some(durable) = &*self.durable.locked() {
            durable.send_if_modified(|durable| {
                let is_news = position > *durable;
                *durable = position.max(*durable);
                is_news
            });
        }
        for deferred in released {
            self.queue.release(deferred.weight);
            for (answer, outcome) in deferred.answers {
                // The caller may have stopped waiting.
                let _ = answer.send(outcome);
            }
        }
    }
}

impl State {
    /// Takes the acknowledgements that no longer need to wait.
    fn release(&mut self) -> Vec<Deferred> {
        let copied = self.copied.unwrap_or_default();
        let is_due = |deferred: &Deferred| self.is_alone || deferred.position <= copied;
        let due = self
            .deferred
            .iter()
            .take_while(|deferred| is_due(deferred))
            .count();
        self.deferred.drain(..due).collect()
    }
}
