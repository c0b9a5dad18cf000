//! [`Inlet`]: the address of an exposed actor, behind a trait.
//!
//! A channel delivers to an actor or to an endpoint. Through this trait, the message type of an
//! endpoint does not compile a mailbox that it never uses.

use std::{
    any::Any,
    collections::VecDeque,
    future::ready,
    iter::from_fn,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
};

use treewarden_runtime::{ActorRef, AskError, MessageContext, Tell, TellError, plumbing::guest};

use super::mailbox::{drop_refused, offering};
use crate::{
    counters::LinkCount,
    inbound::{Answering, overdraft::Overdraft},
};

type Told<M> = Result<(), TellError<M>>;

/// A future that resolves when a message should stop waiting for capacity.
type Until<'a> = Pin<&'a mut (dyn Future<Output = Interruption> + Send + 'a)>;

/// What happens to a message that stops waiting for capacity.
pub(crate) enum Interruption {
    Withdraw,
    /// Its link has ended. It enters the mailbox beyond the capacity, or is discarded.
    Overdraw,
    /// It is part of a deadlock. It enters the mailbox beyond the capacity, or is withdrawn.
    EndDeadlock(Arc<Overdraft>),
}

/// The result of a waiting tell.
pub(crate) enum Waited<M> {
    Told(Told<M>),
    Withdrawn(M),
    /// The mailbox has used up its overdraft. The message was dropped and counted.
    Discarded,
    /// The mailbox has panicked, and the message is lost.
    Panicked,
}

/// The methods of [`ActorRef`] that a channel uses. A message that has a reply is queued as the
/// request of an ask, and any other as a tell.
pub(crate) trait Inlet<M>: Send + Sync {
    fn path(&self) -> Arc<str>;

    fn too_heavy(&self) -> AskError;

    /// Returns whether the mailbox has counted a message that it returned as full. Such a mailbox
    /// sheds or is fair, so it never lets a sender wait. For others, only a waiting tell reveals
    /// whether the overflow policy is to wait.
    fn is_full_final(&self) -> bool;

    /// Returns the inlet of `successor`, if that is the address of an actor with the same messages.
    fn of_successor(&self, successor: &dyn Any) -> Option<Box<dyn Inlet<M>>>;

    fn try_tell(&self, message: M, context: Option<&MessageContext>, has_reply: bool) -> Told<M>;

    /// `has_reply` has an entry for each of the messages.
    fn try_tell_all(&self, messages: &mut VecDeque<M>, has_reply: &[bool]) -> Told<M>;

    /// Waits for capacity, at most `until`. A message whose link ends first is counted in
    /// `answering`.
    fn tell<'a>(
        &'a self,
        message: M,
        context: Option<MessageContext>,
        has_reply: bool,
        answering: &'a Answering,
        until: Until<'a>,
    ) -> Pin<Box<dyn Future<Output = Waited<M>> + Send + 'a>>;
}

impl<M: Send + 'static> Inlet<M> for ActorRef<M> {
    fn path(&self) -> Arc<str> {
        Self::path(self)
    }

    fn too_heavy(&self) -> AskError {
        Self::too_heavy(self)
    }

    fn is_full_final(&self) -> bool {
        self.mailbox_load().refused.total() > 0
    }

    fn of_successor(&self, successor: &dyn Any) -> Option<Box<dyn Inlet<M>>> {
        Some(Box::new(successor.downcast_ref::<Self>()?.clone()))
    }

    fn try_tell(&self, message: M, context: Option<&MessageContext>, has_reply: bool) -> Told<M> {
        let context = context.map(MessageContext::once_more);
        guest::try_pass_on(self, message, context, has_reply)
    }

    fn try_tell_all(&self, messages: &mut VecDeque<M>, has_reply: &[bool]) -> Told<M> {
        if !has_reply.contains(&true) {
            return Self::try_tell_all(self, messages);
        }
        for (&has_reply, message) in has_reply.iter().zip(from_fn(|| messages.pop_front())) {
            guest::try_pass_on(self, message, None, has_reply)?;
        }
        Ok(())
    }

    fn tell<'a>(
        &'a self,
        message: M,
        context: Option<MessageContext>,
        has_reply: bool,
        answering: &'a Answering,
        until: Until<'a>,
    ) -> Pin<Box<dyn Future<Output = Waited<M>> + Send + 'a>> {
        let telling = offering(|| guest::pass_on(self, message, context, has_reply));
        if telling.is_none() {
            return Box::pin(ready(Waited::Panicked));
        }
        Box::pin(Telling {
            telling,
            until,
            answering,
        })
    }
}

/// A pending tell. If it is dropped with its link, it withdraws the message, fails its asks with
/// `Disconnected`, and counts it as discarded.
struct Telling<'a, M: Send + 'static> {
    telling: Option<Tell<'a, M>>,
    until: Until<'a>,
    answering: &'a Answering,
}

impl<M: Send + 'static> Telling<'_, M> {
    fn overdraw(&mut self, overdraft: Option<Arc<Overdraft>>) -> Waited<M> {
        let telling = self.telling.take();
        let told = offering(|| telling.map_or(Ok(()), guest::overdraw));
        match (told, overdraft) {
            (Some(Err(TellError::Full(message))), Some(overdraft)) => {
                overdraft.use_up();
                Waited::Withdrawn(message)
            }
            (Some(Err(TellError::Full(message))), None) => {
                self.discard(message);
                Waited::Discarded
            }
            (Some(told), _) => Waited::Told(told),
            (None, _) => Waited::Panicked,
        }
    }

    fn discard(&self, message: M) {
        drop_refused(message, AskError::Disconnected);
        self.answering
            .counters()
            .add(LinkCount::MessagesDiscarded, 1);
    }
}

impl<M: Send + 'static> Future for Telling<'_, M> {
    type Output = Waited<M>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let telling = self
            .telling
            .as_mut()
            .expect("a tell is not polled after completion");
        let waited = match offering(|| Pin::new(telling).poll(cx)) {
            Some(Poll::Ready(told)) => Waited::Told(told),
            None => Waited::Panicked,
            Some(Poll::Pending) => match std::task::ready!(self.until.as_mut().poll(cx)) {
                Interruption::Withdraw => {
                    // The mailbox may have taken the message just now.
                    let withdrawn = self.telling.take().and_then(Tell::cancel);
                    withdrawn.map_or(Waited::Told(Ok(())), Waited::Withdrawn)
                }
                Interruption::Overdraw => self.overdraw(None),
                Interruption::EndDeadlock(overdraft) => self.overdraw(Some(overdraft)),
            },
        };
        self.telling = None;
        Poll::Ready(waited)
    }
}

impl<M: Send + 'static> Drop for Telling<'_, M> {
    fn drop(&mut self) {
        if let Some(message) = self.telling.take().and_then(Tell::cancel) {
            self.discard(message);
        }
    }
}
