//! The mailbox of a channel, and the nack frames that the sending node receives for it.
//!
//! Both the reader and the forwarder drop rejected messages here, which fails their asks with the
//! reason.

use std::{
    cell::Cell,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{Arc, atomic::Ordering},
};

use treewarden_runtime::{AskError, MessageContext, TellError};

use super::inlet::Inlet;
use crate::{
    codec::CodecError,
    counters::LinkCount,
    frame::{Frame, Nack, OpenRefusal},
    inbound::{
        Answering,
        endpoint::{Endpoint, Offered},
        exposed::{Exposed, Holder},
    },
    message::is_of_application,
};

pub(crate) enum Receiver<M> {
    Actor(Box<dyn Inlet<M>>),
    Endpoint(Arc<dyn Endpoint<M>>),
}

/// One receiver of a channel. The channel gets another when its name passes to another actor.
pub(super) struct Mailbox<M> {
    /// The number of the channel.
    pub(super) number: u32,
    pub(super) target: Receiver<M>,
    /// The name of an actor. An endpoint has none.
    pub(super) holder: Option<Holder>,
    pub(super) answering: Arc<Answering>,
}

/// The actor that has taken over the name of a mailbox.
pub(super) enum Succession<M> {
    /// The name has the same actor, or none.
    None,
    /// Its mailbox has the same Rust type, so it can also take decoded messages.
    SameType(Arc<Mailbox<M>>),
    /// It takes the channel's messages, but converts them to another Rust type.
    OtherType(Arc<dyn Exposed>, Holder),
    /// It does not take the channel's messages.
    Incompatible,
}

impl<M: Send + 'static> Mailbox<M> {
    pub(super) fn succession(&self) -> Succession<M> {
        let (Some(holder), Receiver::Actor(actor)) = (&self.holder, &self.target) else {
            return Succession::None;
        };
        if !holder.is_removed() {
            return Succession::None;
        }

        let successor = match holder.current(&self.answering.exposures) {
            Ok(successor) => successor,
            Err(OpenRefusal::UnknownTarget) => return Succession::None,
            Err(_) => return Succession::Incompatible,
        };
        let holder = holder.passed_to(&successor);
        match actor.of_successor(successor.actor()) {
            Some(inlet) => Succession::SameType(Arc::new(Self {
                number: self.number,
                target: Receiver::Actor(inlet),
                holder: Some(holder),
                answering: self.answering.clone(),
            })),
            None => Succession::OtherType(successor, holder),
        }
    }

    /// Offers a message to the mailbox without waiting. Returns the message if it has to wait.
    pub(super) fn try_tell(
        &self,
        message: M,
        context: Option<&MessageContext>,
        has_reply: bool,
        sequence: u64,
    ) -> Option<M> {
        let told = match &self.target {
            Receiver::Actor(actor) => {
                match offering(|| actor.try_tell(message, context, has_reply)) {
                    Some(Err(TellError::Full(message))) if !actor.is_full_final() => {
                        return Some(message);
                    }
                    Some(told) => told,
                    None => {
                        self.panicked(sequence);
                        return None;
                    }
                }
            }
            Receiver::Endpoint(endpoint) => match endpoint.offer(message, context) {
                Offered::Taken => return None,
                Offered::Congested => {
                    self.answering.is_congested.store(true, Ordering::Relaxed);
                    return None;
                }
                Offered::Full(message) => return Some(message),
                Offered::Gone(message) => Err(TellError::Gone(message)),
            },
        };
        if let Err(error) = told {
            self.not_told(error, sequence);
        }
        None
    }

    /// Drops and nacks a message that the mailbox has rejected.
    pub(super) fn not_told(&self, error: TellError<M>, sequence: u64) {
        let (nack, verdict) = match &error {
            TellError::Full(_) => (Nack::Full, AskError::Refused),
            TellError::TooHeavy(_) => match &self.target {
                Receiver::Actor(actor) => (Nack::TooHeavy, actor.too_heavy()),
                Receiver::Endpoint(_) => (Nack::TooHeavy, AskError::Refused),
            },
            TellError::Stopped(_) => (Nack::Stopped, AskError::Dead),
            TellError::Gone(_) => (Nack::Gone, AskError::Dead),
        };
        drop_refused(error.into_message(), verdict);
        self.refused(sequence, nack);
    }

    /// Nacks a message that was lost because the mailbox panicked while [`offering`] it.
    #[cold]
    pub(super) fn panicked(&self, sequence: u64) {
        if let Receiver::Actor(actor) = &self.target {
            tracing::error!(
                path = %actor.path(), node = %self.answering.caller,
                "a message from another node was rejected: a function of its mailbox panicked"
            );
        }
        self.refused(sequence, Nack::Full);
    }

    /// Runs a decoder. The replies that it drops when it fails get the error of the whole message.
    #[inline]
    pub(super) fn decoding<R>(&self, decode: impl FnOnce() -> R) -> R {
        if let Receiver::Actor(_) = self.target {
            return decode();
        }
        VERDICT.set(Some(AskError::Incompatible));
        let decoded = decode();
        VERDICT.set(None);
        decoded
    }

    pub(super) fn undecodable(&self, sequence: u64, payload: &[u8], error: &CodecError) {
        match &self.target {
            Receiver::Endpoint(endpoint) => {
                endpoint.undecodable(&self.answering.caller, payload, error)
            }
            Receiver::Actor(actor) => {
                let holder = self.holder.as_ref().expect("an actor has a name");
                let path = actor.path();
                self.answering.log_undecodable(&path, holder.message, error);
            }
        }
        self.refused(sequence, Nack::Undecodable);
    }

    pub(super) fn refused(&self, sequence: u64, reason: Nack) {
        let counters = self.answering.counters();
        let is_own_protocol = |holder: &Holder| !is_of_application(holder.message);
        match reason {
            Nack::Undecodable => counters.add(LinkCount::MessagesUndecodable, 1),
            // Treewarden's own protocols expect that a component stops.
            Nack::Stopped | Nack::Gone if self.holder.as_ref().is_some_and(is_own_protocol) => {}
            Nack::Full | Nack::TooHeavy | Nack::Stopped | Nack::Gone => {
                counters.add(LinkCount::MessagesRefused, 1);
            }
        }
        if let Receiver::Actor(actor) = &self.target {
            tracing::debug!(path = %actor.path(), ?reason, "a message from another node was not accepted");
        }
        self.answering.send(&Frame::Nack {
            channel: self.number,
            sequence,
            reason,
        });
    }
}

/// Offers a message to a mailbox. Returns `None` if that has panicked, and so dropped the message.
///
/// A mailbox runs user code, such as a key function, whose panic must not close the shared link.
#[inline]
pub(super) fn offering<R>(offer: impl FnOnce() -> R) -> Option<R> {
    catch_unwind(AssertUnwindSafe(offer)).ok()
}

thread_local! {
    /// The error for the replies inside messages that this thread is currently dropping.
    static VERDICT: Cell<Option<AskError>> = const { Cell::new(None) };
}

/// Drops a message that the mailbox has rejected. Its asks fail with `verdict`.
pub(super) fn drop_refused<M>(message: M, verdict: AskError) {
    VERDICT.set(Some(verdict));
    // The message's `Drop` is user code. Its panic must not close the shared link.
    let dropped = catch_unwind(AssertUnwindSafe(|| drop(message)));
    VERDICT.set(None);
    if dropped.is_err() {
        tracing::error!("dropping a message from another node panicked");
    }
}

/// Returns whether [`verdict_over`] replaces the error of a reply that is dropped now.
pub(super) fn has_verdict() -> bool {
    VERDICT.get().is_some()
}

/// Returns the error for a dropped reply: `error`, unless this module is discarding its message.
pub(crate) fn verdict_over(error: AskError) -> AskError {
    match error {
        AskError::NoReply => VERDICT.get().unwrap_or(error),
        error => error,
    }
}
