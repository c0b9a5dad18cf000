//! [`Target`], a router's destination such as a local actor or a cluster member, and the router's
//! measurements of it.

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
use crate::{
    actor::monitor::Monitor,
    message::{envelope::MessageContext, error::AskError, reply::Reply},
};

/// A destination that a router can select and send to.
pub trait Target: Send + Sync + 'static {
    /// The message type.
    type Message: Send + 'static;
    /// The type of the target's name.
    type Name: fmt::Display + Send;
    /// The error for a message that the target can never accept. It contains the message.
    type TellError: Send;
    /// The error of a failed ask.
    type AskError: Send;

    /// Returns the target's name.
    fn name(&self) -> Self::Name;
    /// Returns an identity that is stable across restarts and resizes. Keys are assigned by it.
    fn identity(&self) -> u64;
    /// Returns a stable number that divides the keys among targets with the same identity.
    fn tie_breaker(&self) -> u64 {
        0
    }
    /// Returns the router's measurements of this target.
    fn measured(&self) -> &Measured;
    /// Returns whether the target accepts messages, as far as is known locally. The router handles
    /// ejections separately.
    fn is_available(&self) -> bool;
    /// Returns whether a message would wait for the target, even if it is not available now.
    fn has_open_mailbox(&self) -> bool {
        false
    }
    /// Whether it is the actor that is being polled on this thread: it cannot ask itself.
    fn is_current(&self) -> bool;
    /// Whether it is preferred by routers that [stay near](super::Balancer::stay_near).
    fn is_near(&self) -> bool {
        true
    }
    /// Returns the number of messages in the target's mailbox, if that is known locally.
    fn queued(&self) -> Option<usize>;
    /// Returns whether the target is known to be handling a message.
    fn is_handling(&self) -> bool {
        false
    }
    /// Returns whether the target counts a message that finds it full as shed, and lets no sender
    /// wait. A second offer would count the message again.
    #[doc(hidden)]
    fn sheds_load(&self) -> bool {
        false
    }

    /// Queues a message without waiting.
    ///
    /// # Errors
    ///
    /// See [`Refusal`].
    fn try_tell(&self, message: Self::Message) -> Result<(), RefusalOf<Self>>;

    /// Like `try_tell`, for a message that may still go to another target. A target that sheds load
    /// displaces nothing for the message, and does not count the message if it returns it.
    #[doc(hidden)]
    fn probe(&self, message: Self::Message) -> Result<(), RefusalOf<Self>> {
        self.try_tell(message)
    }

    /// Returns the message of a [final](Refusal::Final) error if it exceeds only this target's own
    /// limit. Otherwise returns the error.
    #[doc(hidden)]
    fn reclaim(error: Self::TellError) -> Result<Self::Message, Self::TellError> {
        Err(error)
    }

    /// Returns the weight limit of a target that may take messages now or after its restart, if that
    /// limit is known locally.
    #[doc(hidden)]
    fn weight_bytes_max(&self) -> Option<usize> {
        None
    }

    /// Queues a message, waiting for capacity.
    fn tell(
        &self,
        message: Self::Message,
    ) -> impl Future<Output = Result<(), RefusalOf<Self>>> + Send;

    /// Like `tell`, but returns the message as `Ended` if `leave` completes during the wait.
    #[doc(hidden)]
    fn tell_until(
        &self,
        message: Self::Message,
        _leave: impl Future<Output = ()> + Send,
    ) -> impl Future<Output = Result<(), RefusalOf<Self>>> + Send {
        self.tell(message)
    }

    /// Returns a monitor of the target's exits, or `None` if its state is not known locally.
    #[doc(hidden)]
    fn monitor(&self) -> Option<Monitor> {
        None
    }

    /// Asks the target once, without retries.
    fn ask<T, F>(
        &self,
        terms: AskTerms,
        question: F,
    ) -> impl Future<Output = Result<T, Self::AskError>> + Send
    where
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> Self::Message + Send + Unpin;

    /// Classifies an ask error for the target's health.
    fn outcome(error: &Self::AskError) -> Outcome;
}

/// Why a [`Target`] did not take a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal<M, E> {
    /// The target is full.
    Full(M),
    /// The target has ended, and reports itself as unavailable from now on. A message that has left
    /// its wait is also returned in this way.
    Ended(M),
    /// The target is unreachable, but may still appear available. It must not be selected again for
    /// this message.
    Unreachable(M),
    /// The target can never accept the message. No other target would either, unless
    /// `Target::reclaim` returns the message.
    Final(E),
}

/// The [`Refusal`] of a target.
pub type RefusalOf<T> = Refusal<<T as Target>::Message, <T as Target>::TellError>;

/// The options of an ask.
#[derive(Clone, Debug, Default)]
pub struct AskTerms {
    /// When to give up.
    pub deadline: Option<Instant>,
    /// The context to send with the request.
    pub context: Option<MessageContext>,
}

impl AskTerms {
    /// Sets the deadline to `timeout` from now.
    pub fn timeout(&mut self, timeout: Duration) {
        // A timeout that overflows means no deadline.
        self.deadline = Instant::now().checked_add(timeout).or(self.deadline);
    }
}

/// The outcome of an ask, for the target's health and latency.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The target replied.
    Answered,
    /// The target, or the connection to it, failed.
    Failed,
    /// The failure does not reflect the target's health: it was caused by overload, an orderly
    /// stop, or a request that no target could accept.
    NotToBlame,
    /// The asker dropped the ask before it ended, or gave the target too little time.
    Dropped,
}

impl Outcome {
    /// Classifies the error of a local ask.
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

/// A router's measurements of a target, kept while the target is in the router.
#[derive(Debug, Default)]
pub struct Measured {
    /// Asks through the router that have not ended.
    in_flight: AtomicUsize,
    latency: Mutex<Latency>,
    health: Mutex<Health>,
    /// Whether `health` records anything. Each message checks this instead of taking the lock.
    has_history: AtomicBool,
    /// Notified when the last ask in flight ends.
    idle: Notify,
}

impl Measured {
    /// Asks through the router that have not ended.
    #[inline]
    pub fn in_flight(&self) -> usize {
        self.in_flight.load(Ordering::Relaxed)
    }

    /// Returns whether the target is ejected.
    pub fn is_ejected(&self) -> bool {
        self.has_history() && self.health.locked().is_ejected(Instant::now())
    }

    pub(super) fn is_ejected_by_hand(&self) -> bool {
        self.has_history() && self.health.locked().is_ejected_by_hand(Instant::now())
    }

    /// Returns the expected reply time in nanoseconds, if it is known.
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
    /// The start time and the decay time, if latencies are measured.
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
        // `AcqRel`, so that a woken waiter sees the new count.
        if self.measured.in_flight.fetch_sub(1, Ordering::AcqRel) == 1 {
            self.measured.idle.notify_waiters();
        }
    }
}
