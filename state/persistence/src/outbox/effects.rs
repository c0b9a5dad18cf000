//! What a persistent actor wants done elsewhere, written together with its events.

use treewarden_resilience::IdempotencyKey;

use super::error::OutboxError;
use super::outgoing::Outgoing;
use super::record::{QUEUED, VERSION};
use super::{Outbox, outbox};
use crate::actor::{Effects, EventSourced, Stored};
use crate::{Expected, NewEvent};

impl<A: EventSourced> Effects<'_, A> {
    /// Queues a message in an outbox, together with the events of this message: it is delivered, at least once, if they are written, and never
    /// otherwise. The key is the one that the receiver gets.
    ///
    /// # Errors
    ///
    /// Fails if the message cannot be encoded, or if the outbox belongs to
    /// [another store](crate::AppendError::OtherStore) than the actor. Return the error from the
    /// handler, and nothing of this message is written.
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
