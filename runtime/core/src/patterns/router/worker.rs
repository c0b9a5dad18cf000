//! A local worker of a router: its reference and the router's measurements of it.

use std::{fmt, future::Future, sync::Arc};

use super::{
    target::{AskTerms, Measured, Outcome, Refusal, RefusalOf, Target},
    wait::tell_until,
};
use crate::{
    actor::{
        monitor::Monitor,
        reference::{ActorRef, AddressState},
        tell::Tell,
        withdrawal::DirectTell,
    },
    base::hash::hash_of,
    message::{
        envelope::Envelope,
        error::{AskError, TellError},
        reply::Reply,
    },
};

/// An actor of this process as the target of a router.
pub struct Worker<M> {
    pub(super) reference: ActorRef<M>,
    identity: u64,
    /// The number of workers that its router has added earlier.
    pub(super) number: u64,
    pub(super) measured: Arc<Measured>,
}

impl<M: Send + 'static> Worker<M> {
    /// Creates the target for an actor.
    #[must_use]
    pub fn new(reference: ActorRef<M>) -> Self {
        Self {
            identity: hash_of(&*reference.path()),
            number: 0,
            reference,
            measured: Arc::default(),
        }
    }
}

impl<M> fmt::Debug for Worker<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Worker").finish_non_exhaustive()
    }
}

impl<M> Clone for Worker<M> {
    fn clone(&self) -> Self {
        Self {
            reference: self.reference.clone(),
            identity: self.identity,
            number: self.number,
            measured: self.measured.clone(),
        }
    }
}

impl<M: Send + 'static> Target for Worker<M> {
    type Message = M;
    type Name = Arc<str>;
    type TellError = TellError<M>;
    type AskError = AskError;

    fn name(&self) -> Arc<str> {
        self.reference.path()
    }

    fn identity(&self) -> u64 {
        self.identity
    }

    /// A path is unique only within its system.
    fn tie_breaker(&self) -> u64 {
        hash_of(self.reference.system().name())
    }

    fn measured(&self) -> &Measured {
        &self.measured
    }

    /// Running or about to run for the first time, and not about to end.
    fn is_available(&self) -> bool {
        let serves = match self.reference.state() {
            AddressState::Running => true,
            // Before the first start, nothing has failed and the mailbox accepts messages. A newly
            // spawned actor can therefore be used immediately.
            AddressState::Restarting => self.reference.cell.core.last_exit().is_none(),
            AddressState::Stopped | AddressState::Gone => false,
        };
        let cell = &self.reference.cell;
        serves && !cell.queue.is_closed() && !cell.core.is_ending()
    }

    fn has_open_mailbox(&self) -> bool {
        // An unsupervised actor that is ending would never handle the message.
        let cell = &self.reference.cell;
        cell.core.is_supervised() && !cell.queue.is_closed()
    }

    fn is_current(&self) -> bool {
        self.reference.is_current()
    }

    fn sheds_load(&self) -> bool {
        self.reference.cell.queue.sheds_load()
    }

    fn queued(&self) -> Option<usize> {
        Some(self.reference.queue_depth())
    }

    fn is_handling(&self) -> bool {
        self.reference.is_handling()
    }

    #[inline]
    fn try_tell(&self, message: M) -> Result<(), RefusalOf<Self>> {
        self.reference.try_tell(message).map_err(refusal)
    }

    #[inline]
    fn probe(&self, message: M) -> Result<(), RefusalOf<Self>> {
        if !self.sheds_load() {
            return self.try_tell(message);
        }
        let cell = &self.reference.cell;
        let probed = cell.probe(Envelope::bare(message));
        probed.map_err(|rejected| refusal(cell.tell_error(rejected)))
    }

    /// Each mailbox has its own weight limit.
    fn reclaim(error: TellError<M>) -> Result<M, TellError<M>> {
        match error {
            TellError::TooHeavy(message) => Ok(message),
            error => Err(error),
        }
    }

    fn weight_bytes_max(&self) -> Option<usize> {
        match self.reference.state() {
            AddressState::Running | AddressState::Restarting => {
                Some(self.reference.cell.queue.weight_bytes_max())
            }
            AddressState::Stopped | AddressState::Gone => None,
        }
    }

    async fn tell(&self, message: M) -> Result<(), RefusalOf<Self>> {
        let tell = DirectTell::new(self.reference.tell(message), Tell::cancel);
        tell.await.map_err(refusal)
    }

    async fn tell_until(
        &self,
        message: M,
        leave: impl Future<Output = ()> + Send,
    ) -> Result<(), RefusalOf<Self>> {
        let tell = DirectTell::new(self.reference.tell(message), Tell::cancel);
        tell_until(tell, leave, refusal).await
    }

    fn monitor(&self) -> Option<Monitor> {
        Some(self.reference.monitor())
    }

    fn ask<T, F>(
        &self,
        terms: AskTerms,
        question: F,
    ) -> impl Future<Output = Result<T, AskError>> + Send
    where
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M + Send + Unpin,
    {
        let mut ask = self.reference.ask(question);
        if let Some(context) = terms.context {
            ask = ask.context(context);
        }
        match terms.deadline {
            Some(deadline) => ask.deadline(deadline),
            None => ask,
        }
    }

    fn outcome(error: &AskError) -> Outcome {
        Outcome::of(error)
    }
}

fn refusal<M>(error: TellError<M>) -> Refusal<M, TellError<M>> {
    match error {
        TellError::Full(message) => Refusal::Full(message),
        TellError::Stopped(message) | TellError::Gone(message) => Refusal::Ended(message),
        TellError::TooHeavy(_) => Refusal::Final(error),
    }
}
