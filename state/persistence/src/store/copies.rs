//! Answers that wait until a copy has what they are about, so that nothing which was answered is lost with this machine.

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
use crate::log::{AppendError, Outcome};
use crate::pool::Alarm;
use crate::storage::{StorageError, StorageErrorKind};

/// Whom to tell what.
pub(super) type Answers = Vec<(oneshot::Sender<Outcome>, Outcome)>;

/// Whether answers wait for a copy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Waiting {
    #[default]
    No,
    /// At most so long, if there is a limit.
    Yes(Option<Duration>),
}

/// What the store knows of its copies.
pub(crate) struct Copies {
    waiting: Waiting,
    queue: Arc<Queue>,
    /// The position behind the last entry that was answered. `None`: others tell that, or nothing is answered any more, and whoever waits is to hear
    /// of it.
    durable: Mutex<Option<watch::Sender<u64>>>,
    state: Mutex<State>,
    /// Notified when held answers were sent.
    answered: Notify,
}

/// How long a store that is closed waits for a copy, if it has no limit of its own.
const CLOSING_MAX: Duration = Duration::from_secs(10);

#[derive(Default)]
struct State {
    /// Some copy has, or had, everything before this position. `None`: none has ever asked.
    copied: Option<u64>,
    held: VecDeque<Held>,
    /// No copy had what was written for too long.
    is_alone: bool,
}

/// The answers of one commit.
struct Held {
    /// Behind its last entry.
    position: u64,
    since: Instant,
    /// How much of the queue it takes.
    weight: usize,
    answers: Answers,
}

impl Copies {
    pub(super) fn new(waiting: Waiting, queue: Arc<Queue>, durable: watch::Sender<u64>) -> Self {
        Self {
            waiting,
            queue,
            durable: Mutex::new(Some(durable).filter(|_| waiting != Waiting::No)),
            state: Mutex::default(),
            answered: Notify::new(),
        }
    }

    pub(super) fn are_awaited(&self) -> bool {
        self.waiting != Waiting::No
    }

    /// Whether what is before this position may not be told to anybody yet.
    pub(super) fn lack(&self, position: u64) -> bool {
        self.are_awaited() && self.state.locked().copied.unwrap_or_default() < position
    }

    /// Everything before this position is durable here. Answers when a copy has it as well.
    pub(super) fn hold(&self, position: u64, weight: usize, answers: Answers) {
        let mut state = self.state.locked();
        state.held.push_back(Held {
            position,
            since: env::now(),
            weight,
            answers,
        });
        let released = state.release();
        drop(state);
        self.answer(released);
    }

    /// A copy has everything before this position.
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

    /// When [`expire`](Self::expire) has something to do.
    pub(super) fn patience(&self) -> Option<Duration> {
        let Waiting::Yes(Some(limit)) = self.waiting else {
            return None;
        };
        let state = self.state.locked();
        let oldest = state.held.front()?;
        Some(limit.saturating_sub(env::since(oldest.since)))
    }

    /// Goes on alone if no copy has had the oldest answer for too long.
    pub(super) fn expire(&self) {
        if self.patience() != Some(Duration::ZERO) {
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

    /// The store is closed: waits for the answers that are left.
    pub(super) async fn settle(&self) {
        let limit = match self.waiting {
            Waiting::Yes(limit) => limit.unwrap_or(CLOSING_MAX),
            Waiting::No => return,
        };
        let (mut alarm, deadline) = (Alarm::default(), env::now().checked_add(limit));
        let mut all_answered = pin!(async {
            while !self.state.locked().held.is_empty() {
                self.answered.notified().await;
            }
        });
        poll_fn(|cx| match all_answered.as_mut().poll(cx).is_ready() {
            true => Poll::Ready(()),
            false => alarm.poll(cx, deadline),
        })
        .await;
        let attempt = "replicate an append to a standby before the store was closed";
        let error = StorageError::new(StorageErrorKind::Failed, attempt);
        self.end(&AppendError::Unknown(error));
        self.durable.locked().take();
    }

    /// Somebody else writes the store now: what no copy has is not answered.
    pub(super) fn refuse(&self, error: &StorageError) {
        self.end(&AppendError::Fenced(error.clone()));
    }

    fn end(&self, error: &AppendError) {
        let held = std::mem::take(&mut self.state.locked().held);
        self.answered.notify_one();
        for Held {
            weight, answers, ..
        } in held
        {
            self.queue.release(weight);
            for (answer, outcome) in answers {
                let _ = answer.send(outcome.and(Err(error.clone())));
            }
        }
    }

    /// What a copy has, and whether the store went on without one.
    pub(super) fn seen(&self) -> (Option<u64>, bool) {
        let state = self.state.locked();
        (state.copied, state.is_alone)
    }

    fn answer(&self, released: Vec<Held>) {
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
        for held in released {
            self.queue.release(held.weight);
            for (answer, outcome) in held.answers {
                // Whoever has gone away has no use for the answer.
                let _ = answer.send(outcome);
            }
        }
    }
}

impl State {
    /// Takes what need not wait any longer.
    fn release(&mut self) -> Vec<Held> {
        let copied = self.copied.unwrap_or_default();
        let is_due = |held: &Held| self.is_alone || held.position <= copied;
        let due = self.held.iter().take_while(|held| is_due(held)).count();
        self.held.drain(..due).collect()
    }
}
