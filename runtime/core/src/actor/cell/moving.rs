//! What a host needs to move an actor to another address, usually on another node.
//!
//! The old address offers its unhandled messages to an [`Heir`], and keeps only those of its own timers,
//! tasks, monitors and streams. The new address [inherits](ActorRef::inherit) them ahead of its mailbox.

use std::sync::Arc;

use super::{Cell, command};
use crate::{
    actor::{Actor, context::Context, reference::ActorRef},
    base::dead_letter_reason::DeadLetterReason,
    failure::panics::{Owner, contain},
    message::{
        envelope::{Envelope, MessageContext},
        error::AskError,
        scope::Carrier,
    },
};

/// Why the actor of a key or of a cluster singleton is stopped. See [`Context::stop_cause`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StopCause {
    /// It has had no call for its idle timeout.
    Idle,
    /// Another node continues its work, and starts after this stop.
    Moved,
    /// Its node or its tree stops, and no other node can take over.
    ShutDown,
    /// Its node has lost its majority or its lease. A successor may already be running, so do not
    /// write to a shared resource without a fencing token.
    Deposed,
}

/// The kind of a message that an actor has not handled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unhandled {
    /// Its sender waits for a reply or a receipt, and can send it again. If the heir takes it, an ask
    /// fails with [`AskError::Dead`].
    Request,
    /// A tell from the mailbox.
    Tell,
    /// A message from the stash, which is older than all of the mailbox.
    Stashed,
}

/// The receiver of an address's unhandled messages. It is dropped when the address has ended.
pub trait Heir<M>: Send + Sync {
    /// Returns whether it has taken care of the message, which is then dropped. Otherwise the actor
    /// handles the message, or it becomes a dead letter.
    fn takes(&self, message: &M, context: Option<&MessageContext>, kind: Unhandled) -> bool;
}

impl<M: Send + 'static> ActorRef<M> {
    /// Queues a tell behind the earlier inherited ones, ahead of the mailbox and beyond its capacity.
    #[doc(hidden)]
    pub fn inherit(&self, message: M, context: Option<MessageContext>) {
        self.cell.inherit(match context {
            Some(context) => Envelope::with(message, context),
            None => Envelope::bare(message),
        });
    }

    /// Offers each message to `heir` from now on, before it is handled or discarded.
    #[doc(hidden)]
    pub fn bequeath(&self, heir: Arc<dyn Heir<M>>) {
        self.cell.set_heir(Some(heir));
        self.cell.core.send_command(command::BEQUEATH);
        self.cell.queue.signal().wake();

        // An ending address records that before it drops its heir, so one side drops this one.
        if self.cell.core.is_closed() {
            self.cell.set_heir(None);
        }
    }

    /// Sets what [`Context::stop_cause`] returns once the host has asked for the exit.
    #[doc(hidden)]
    pub fn set_stop_cause(&self, cause: Option<StopCause>) {
        self.cell.core.set_stop_cause(cause);
    }

    /// See [`Context::stop_cause`].
    #[doc(hidden)]
    pub fn stop_cause(&self) -> Option<StopCause> {
        self.cell.core.stop_cause()
    }
}

impl<A: Actor> Context<A> {
    /// Returns why the cluster stops this actor of a `Keyed` or a `Singleton`. Read it in
    /// [`Actor::stopped`], whose reason is [`Shutdown`](crate::ExitReason::Shutdown) for all causes.
    ///
    /// Returns `None` for any other actor, and if the actor has stopped itself or is recycled.
    pub fn stop_cause(&self) -> Option<StopCause> {
        self.cell.core.stop_cause()
    }
}

impl<M> Cell<M> {
    pub(crate) fn has_heir(&self) -> bool {
        self.core.commands() & command::BEQUEATH != 0
    }
}

impl<M: Send + 'static> Cell<M> {
    /// Gives up a message that no incarnation will handle.
    pub(crate) fn bequeath_or_discard(&self, envelope: Envelope<M>, reason: DeadLetterReason) {
        let was_stashed = reason == DeadLetterReason::Stashed;
        if let Some(declined) = self.offer_to_heir(envelope, was_stashed) {
            self.discard(declined, reason);
        }
    }

    /// Offers a message to the heir, and returns it unless that takes it.
    #[cold]
    pub(crate) fn offer_to_heir(
        &self,
        envelope: Envelope<M>,
        was_stashed: bool,
    ) -> Option<Envelope<M>> {
        let context = envelope.header.get();
        let stays = |context: &MessageContext| {
            context.reservation.is_some() || context.discard_reason.is_some()
        };
        let Some(heir) = self.heir().filter(|_| !context.is_some_and(stays)) else {
            return Some(envelope);
        };

        let is_request = envelope.header.is_request();
        let kind = if is_request || context.is_some_and(MessageContext::has_receipt) {
            Unhandled::Request
        } else if was_stashed {
            Unhandled::Stashed
        } else {
            Unhandled::Tell
        };

        // The encoder and the destructor of a message are the user's code.
        let is_taken = contain(|| heir.takes(&envelope.message, context, kind));
        if !is_taken.unwrap_or(false) {
            return Some(envelope);
        }
        let carrier = Carrier::of(is_request);
        let discard = || envelope.give_up(AskError::Dead, carrier);
        if let Err(panic) = contain(discard) {
            self.core.path().blame(panic);
        }
        None
    }
}
