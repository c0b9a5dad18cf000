//! The mailbox at the end of a channel, and what the sending node hears of it: credit, and what was not accepted.
//!
//! A message that the mailbox does not take is dropped here, and its askers are told why, whoever had it in hand.

use std::{
    cell::Cell,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Arc,
};

use treewarden_runtime::{ActorRef, AskError, MessageContext, TellError};

use crate::{
    counters::LinkCount,
    credit::Window,
    frame::{Frame, Nack},
    inbound::Answering,
};

pub(super) struct Mailbox<M> {
    /// Of the channel.
    pub(super) number: u32,
    pub(super) target: ActorRef<M>,
    pub(super) answering: Arc<Answering>,
}

impl<M: Send + 'static> Mailbox<M> {
    /// Gives the mailbox a message, if it takes or refuses it at once.
    pub(super) fn try_tell(
        &self,
        message: M,
        context: Option<&MessageContext>,
        sequence: u64,
    ) -> Option<M> {
        let told = match context {
            None => self.target.try_tell(message),
            Some(context) => self.target.try_tell_with(message, context.once_more()),
        };
        match told {
            Ok(()) => {}
            // Whether its policy is to wait is found out by waiting.
            Err(TellError::Full(message)) => return Some(message),
            Err(error) => self.not_told(error, sequence),
        }
        None
    }

    /// The mailbox did not take a message, and will not.
    pub(super) fn not_told(&self, error: TellError<M>, sequence: u64) {
        let (nack, verdict) = match &error {
            TellError::Full(_) => (Nack::Full, AskError::Refused),
            TellError::TooHeavy(_) => (Nack::TooHeavy, AskError::Refused),
            TellError::Stopped(_) => (Nack::Stopped, AskError::Dead),
            TellError::Gone(_) => (Nack::Gone, AskError::Dead),
        };
        drop_refused(error.into_message(), verdict);
        self.refused(sequence, nack);
    }

    pub(super) fn refused(&self, sequence: u64, reason: Nack) {
        let counters = self.answering.counters();
        counters.add(
            match reason {
                Nack::Undecodable => LinkCount::MessagesUndecodable,
                Nack::Full | Nack::TooHeavy | Nack::Stopped | Nack::Gone => {
                    LinkCount::MessagesRefused
                }
            },
            1,
        );
        tracing::debug!(path = %self.target.path(), ?reason, "a message from another node was not accepted");
        self.answering.send(&Frame::Nack {
            channel: self.number,
            sequence,
            reason,
        });
    }

    pub(super) fn grant(&self, grant: Window) {
        self.answering.send(&Frame::Credit {
            channel: self.number,
            messages: grant.messages,
            bytes: grant.bytes,
        });
    }

    pub(super) fn say_closed(&self) {
        self.answering.send(&Frame::Closed {
            channel: self.number,
        });
    }
}

thread_local! {
    /// What to tell the askers of messages that are dropped just now on this thread.
    static VERDICT: Cell<Option<AskError>> = const { Cell::new(None) };
}

/// Drops a message that the mailbox did not take. Its replies say `verdict`.
pub(super) fn drop_refused<M>(message: M, verdict: AskError) {
    VERDICT.set(Some(verdict));
    // The drop of a message is foreign code, and its panic must not end the link of others.
    let dropped = catch_unwind(AssertUnwindSafe(|| drop(message)));
    VERDICT.set(None);
    if dropped.is_err() {
        tracing::error!("dropping a message from another node panicked");
    }
}

/// The error of a reply that is dropped unanswered: what the runtime says, unless it is being discarded here.
pub(crate) fn verdict_over(error: AskError) -> AskError {
    match error {
        AskError::NoReply => VERDICT.get().unwrap_or(error),
        error => error,
    }
}
