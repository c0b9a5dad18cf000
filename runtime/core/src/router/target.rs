//! [`Target`]: what a router can choose and send to, a local actor or a member of a cluster; and what a router measures of it.

use std::{
    fmt,
    future::Future,
    sync::{
        Mutex,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use tokio::{sync::Notify, time::Instant};
use treewarden_base::sync::MutexExt;

use super::{ejection::Health, latency::Latency};
use crate::{ask::AskError, envelope::MessageContext, reply::Reply};

/// Something that a router can choose and send to.
pub trait Target: Send + Sync {
    /// What it takes.
    type Message: Send + 'static;
    /// Says who it is.
    type Name: fmt::Display + Send;
    /// Why a message was not taken that nobody else would take either. It hands the message back.
    type TellError: Send;
    /// Why there is no answer.
    type AskError: Send;

    /// Who it is.
    fn name(&self) -> Self::Name;
    /// What stays the same about it, across restarts and resizes: keys go by this.
    fn identity(&self) -> u64;
    /// What its router has measured of it.
    fn measured(&self) -> &Measured;
    /// Whether it takes messages, as far as is known here. Ejections are the router's business.
    fn is_available(&self) -> bool;
    /// Whether it is the actor that is being polled on this thread: it cannot ask itself.
    fn is_current(&self) -> bool;
    /// Whether it is preferred by routers that [stay near](super::Balancer::stay_near).
    fn is_near(&self) -> bool {
        true
    }
    /// How many messages are in its mailbox, if that can be seen from here.
    fn queued(&self) -> Option<usize>;

    /// Queues a message without waiting.
    ///
    /// # Errors
    ///
    /// See [`Refusal`].
    fn try_tell(&self, message: Self::Message) -> Result<(), RefusalOf<Self>>;

    /// Queues a message, and waits for room.
    fn tell(
        &self,
        message: Self::Message,
    ) -> impl Future<Output = Result<(), RefusalOf<Self>>> + Send;

    /// Asks it, once.
    fn ask<T, F>(
        &self,
        terms: AskTerms,
        question: F,
    ) -> impl Future<Output = Result<T, Self::AskError>> + Send
    where
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> Self::Message + Send + Unpin;

    /// What the failure of an ask says of it.
    fn outcome(error: &Self::AskError) -> Outcome;
}

/// Why a [`Target`] did not take a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal<M, E> {
    /// It has no room now.
    Full(M),
    /// It has ended, which can be seen from now on.
    Ended(M),
    /// It cannot be reached, though it may look as if it could: it is not to be chosen again for this message.
    Unreachable(M),
    /// Nobody else would take it either.
    Final(E),
}

/// The [`Refusal`] of a target.
pub type RefusalOf<T> = Refusal<<T as Target>::Message, <T as Target>::TellError>;

/// What is said of an ask beside its question.
#[derive(Clone, Debug, Default)]
pub struct AskTerms {
    /// When to give up.
    pub deadline: Option<Instant>,
    /// What travels along.
    pub context: Option<MessageContext>,
}

impl AskTerms {
    /// With a deadline so long from now.
    pub fn timeout(&mut self, timeout: Duration) {
        // A sum past the end of time is no deadline.
        self.deadline = Instant::now().checked_add(timeout).or(self.deadline);
    }
}

/// How an ask ended, for the one who measures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// There is an answer.
    Answered,
    /// The target is to blame, or the way there.
    Failed,
    /// It says nothing of the target: overload, an end in good order, or a request that nobody could be sent.
    NotToBlame,
    /// The asker went away first.
    Dropped,
}

impl Outcome {
    /// What the failure of a local ask says of the actor that was asked.
    #[must_use]
    pub fn of(error: &AskError) -> Self {
        match error {
            AskError::Timeout
            | AskError::CrashedBeforeHandling
            | AskError::CrashedWhileHandling
            | AskError::NoReply
            | AskError::Disconnected => Self::Failed,
            AskError::Refused
            | AskError::Shed
            | AskError::Expired
            | AskError::Dead
            | AskError::SelfAsk
            | AskError::TooLarge { .. }
            | AskError::TooMany { .. }
            | AskError::Incompatible
            | AskError::NotEncoded => Self::NotToBlame,
        }
    }
}

/// What a router knows of a target, for as long as it is one.
#[derive(Debug, Default)]
pub struct Measured {
    /// Asks through the router that have not ended.
    in_flight: AtomicUsize,
    latency: Mutex<Latency>,
    health: Mutex<Health>,
    /// Whether there is anything in `health`: it is looked at for each message.
    has_history: AtomicBool,
    /// Is woken when the last ask has ended.
    idle: Notify,
}

impl Measured {
    /// Asks through the router that have not ended.
    pub fn in_flight(&self) -> usize {
        self.in_flight.load(Ordering::Relaxed)
    }

    /// Whether it is left out for a time.
    pub fn is_ejected(&self) -> bool {
        self.has_history() && self.health.locked().is_ejected(Instant::now())
    }

    /// How many nanoseconds an answer is expected to take, if any is known.
    pub(super) fn latency(&self, now: Instant, decay: Duration) -> Option<f64> {
        self.latency.locked().read(now, decay)
    }

    pub(super) fn has_history(&self) -> bool {
        self.has_history.load(Ordering::Relaxed)
    }

    /// Reads or changes the health.
    pub(super) fn health<R>(&self, change: impl FnOnce(&mut Health) -> R) -> R {
        let mut health = self.health.locked();
        let result = change(&mut health);
        self.has_history
            .store(!health.is_clean(), Ordering::Relaxed);
        result
    }

    /// Waits until no ask is in flight.
    pub(super) async fn answered(&self) {
        loop {
            let idle = self.idle.notified();
            tokio::pin!(idle);
            idle.as_mut().enable();
            if self.in_flight() == 0 {
                return;
            }
            idle.await;
        }
    }
}

/// Counts an ask as in flight for as long as it lives, and measures it.
pub(super) struct InFlight<'a> {
    measured: &'a Measured,
    /// If latencies are measured: since when, and how they fade.
    measure: Option<(Instant, Duration)>,
    pub(super) outcome: Outcome,
}

impl<'a> InFlight<'a> {
    pub(super) fn new(measured: &'a Measured, decay: Option<Duration>) -> Self {
        measured.in_flight.fetch_add(1, Ordering::Relaxed);
        Self {
            measured,
            measure: decay.map(|decay| (Instant::now(), decay)),
            outcome: Outcome::Dropped,
        }
    }
}

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        if let Some((began, decay)) = self.measure {
            let now = Instant::now();
            let took = now.duration_since(began);
            let mut latency = self.measured.latency.locked();
            match self.outcome {
                Outcome::Answered => latency.answered(took, now, decay),
                Outcome::Failed | Outcome::Dropped => latency.unanswered(took, now, decay),
                Outcome::NotToBlame => {}
            }
        }
        // Ordered, so that whoever is woken sees the count.
        if self.measured.in_flight.fetch_sub(1, Ordering::AcqRel) == 1 {
            self.measured.idle.notify_waiters();
        }
    }
}
