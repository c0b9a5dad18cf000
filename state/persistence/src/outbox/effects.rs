//! Lets a persistent actor queue outbox messages atomically with its events.

use treewarden_resilience::IdempotencyKey;

use super::error::OutboxError;
use super::outgoing::Outgoing;
use super::record::{QUEUED, VERSION};
use super::{Outbox, outbox};
use crate::actor::{Effects, EventSourced, Stored};
use crate::{Expected, NewEvent};

impl<A: EventSourced> Effects<'_, A> {
    /// Queues a message in an outbox, atomically with the events of this message, and returns its
    /// idempotency key. It is delivered at least once if the events are written, and never
    /// otherwise.
    ///
    /// # Errors
    ///
    /// Fails if the message is too large or cannot be encoded, or if the outbox belongs to [another
    /// store](crate::AppendError::OtherStore) than the actor. Return the error from the handler, so
    /// that nothing of this message is written. In the first two cases, the caller gets a typed
    /// error and the actor keeps running.
    pub fn deliver<T: Stored>(
        &mut self,
        outbox: &Outbox<T>,
        message: impl Into<Outgoing<T>>,
    ) -> Result<IdempotencyKey, OutboxError> {
        let outbox::Inner { letters, .. } = &*outbox.inner;
        self.store.check_owns(letters)?;
        let (key, bytes) = outbox.encode(message.into())?;
        let event = NewEvent::new(QUEUED, VERSION, &bytes);
        self.persist_beside(letters, Expected::Any, event);
        Ok(key)
    }
}
