//! Guests: lightweight actors whose handlers are polled inside the handler of an ordinary actor,
//! their host.
//!
//! While a guest is polled, the runtime treats it as distinct from its host. A guest can therefore
//! ask another guest of the same host without causing a self-ask. Its panic ends only its own
//! handler, replies that it drops are settled by the outcome of that handler, and its asks inherit
//! the context of its own message.
//!
//! The host moves a message's context out of its own `Context` ([`Travelling::take`]), because the
//! message counts as handled when the guest has handled it, not when the host has deferred it.

use std::{
    any::type_name,
    fmt,
    future::Future,
    panic::{AssertUnwindSafe, catch_unwind},
    pin::Pin,
    sync::Arc,
    task::{Context as TaskContext, Poll},
};

use tokio::time::Instant;

use crate::{
    actor::{Actor, context::Context, reference::ActorRef, tell::Tell},
    base::{criticality::Criticality, dead_letter_reason::DeadLetterReason},
    failure::{exit::Panic, panics},
    message::{
        dead_letter::DeadLetter,
        envelope::{Envelope, MessageContext},
        error::{AskError, TellError},
        scope,
    },
    system::System,
};

/// The context of a message that has not been handled yet. Dropping it settles its receipt as
/// unhandled.
#[derive(Default)]
pub struct Travelling {
    pub(crate) context: Option<Arc<MessageContext>>,
    /// Whether the message is the request of an ask. A host that passes a request on to its guest
    /// has not handled it, so the ask can still fail with an error that is safe to retry.
    pub is_request: bool,
}

impl Travelling {
    /// Takes the context of the message that `host` is handling.
    #[inline]
    pub fn take<A: Actor>(host: &mut Context<A>) -> Self {
        let context = match &host.message {
            None => None,
            Some(_) => host.message.take().map(MessageContext::put_aside),
        };
        Self {
            context,
            is_request: host.is_request,
        }
    }

    /// The context, if there is one.
    #[inline]
    pub fn get(&self) -> Option<&MessageContext> {
        self.context.as_deref()
    }

    /// Returns whether a receipt waits for the message to be handled.
    #[inline]
    pub fn has_receipt(&self) -> bool {
        self.get().is_some_and(MessageContext::has_receipt)
    }

    /// Returns whether the message's deadline has passed.
    #[inline]
    pub fn is_expired(&self) -> bool {
        let deadline = self.get().and_then(MessageContext::deadline);
        deadline.is_some_and(|deadline| deadline <= Instant::now())
    }

    /// Settles the receipt as handled.
    #[inline]
    pub fn handled(self) {
        if let Some(context) = self.context {
            context.settle(true);
        }
    }

    /// Returns the context, including the receipt, for forwarding the message.
    pub fn into_context(self) -> Option<MessageContext> {
        self.context
            .map(|context| Arc::unwrap_or_clone(context.put_aside()))
    }
}

impl From<Option<MessageContext>> for Travelling {
    fn from(context: Option<MessageContext>) -> Self {
        Self {
            context: context.map(Arc::new),
            is_request: false,
        }
    }
}

impl fmt::Debug for Travelling {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.context.fmt(f)
    }
}

/// The identity and inherited context of a guest while it handles one message.
#[derive(Debug)]
pub struct Guest {
    id: usize,
    inherited: Option<Arc<MessageContext>>,
}

impl Guest {
    /// Creates a guest. `id` must be unique among guests, and odd, because the addresses of actors
    /// are even. With 0, the code runs as if it were outside any actor.
    #[inline]
    pub fn new(id: usize, travelling: &Travelling) -> Self {
        let inherited = travelling.context.as_ref();
        Self {
            id,
            inherited: inherited.and_then(MessageContext::inherited_context),
        }
    }

    /// Polls the guest's future. A finished future is dropped before this returns. `has_failed`
    /// decides whether its output is a failure.
    ///
    /// A panic is caught and returned as an error. The replies that the guest drops unanswered get
    /// [`AskError::CrashedWhileHandling`] after a panic or a failure, and [`AskError::NoReply`]
    /// otherwise.
    #[inline]
    pub fn poll<F: Future>(
        &self,
        mut future: Pin<&mut Option<F>>,
        cx: &mut TaskContext<'_>,
        has_failed: impl FnOnce(&F::Output) -> bool,
    ) -> Poll<Result<F::Output, Panic>> {
        let _scope = scope::enter_guest(self.id, self.inherited.as_ref());
        let polled = catch_unwind(AssertUnwindSafe(|| {
            let running = future.as_mut().as_pin_mut();
            let polled = running
                .expect("a guest is not polled after completion")
                .poll(cx);
            if polled.is_ready() {
                // The drop happens inside `catch_unwind`, because a destructor can panic too.
                future.set(None);
            }
            polled
        }));

        let (polled, reply_error) = match polled {
            Ok(Poll::Pending) => (Poll::Pending, AskError::NoReply),
            Ok(Poll::Ready(output)) => {
                let reply_error = if has_failed(&output) {
                    AskError::CrashedWhileHandling
                } else {
                    AskError::NoReply
                };
                (Poll::Ready(Ok(output)), reply_error)
            }
            Err(payload) => {
                let panic = panics::describe(payload);
                self.drop_quietly(future);
                (Poll::Ready(Err(panic)), AskError::CrashedWhileHandling)
            }
        };

        // Settle the dropped replies now. Otherwise they would get the outcome of the host's
        // handler.
        if scope::is_unsettled() {
            scope::settle_unanswered(reply_error);
        }
        polled
    }

    /// Drops the future of a cancelled handler.
    pub fn cut_off<F>(&self, future: Pin<&mut Option<F>>) {
        let _scope = scope::enter_guest(self.id, None);
        self.drop_quietly(future);
        if scope::is_unsettled() {
            scope::settle_unanswered(AskError::CrashedWhileHandling);
        }
    }

    /// Drops the future and only logs a panic in its destructors, because the original exit reason
    /// takes precedence.
    #[cold]
    fn drop_quietly<F>(&self, mut future: Pin<&mut Option<F>>) {
        if let Err(payload) = catch_unwind(AssertUnwindSafe(|| future.set(None))) {
            let panic = panics::describe(payload);
            tracing::error!(%panic, "a value that a handler left behind panicked when it was dropped");
        }
    }
}

/// Returns the ID of the guest, or the address of the actor, that this thread is polling. Returns 0
/// if there is none.
#[inline]
pub fn current() -> usize {
    scope::current()
}

/// Rejects the message that is being handled, without failing its handler.
///
/// `error` goes to the replies in `remains`, and to those that the handler has dropped during the
/// current poll.
#[cold]
pub fn reject<T>(error: AskError, remains: T) {
    scope::discarding(error, || drop(remains));
    scope::settle_unanswered(error);
}

/// Returns whether this thread is failing a reply that is in another message than its request. The
/// function of such a reply must not pass on a safe error if a handler has seen that request.
pub fn is_outside_its_request() -> bool {
    scope::is_outside_its_request()
}

/// Queues a message at the actor of a guest or at another host. A request stays a request.
pub fn pass_on<M: Send + 'static>(
    actor: &ActorRef<M>,
    message: M,
    context: Option<MessageContext>,
    is_request: bool,
) -> Tell<'_, M> {
    Tell::new(&actor.cell, envelope(message, context, is_request))
}

/// Completes a tell at once. A message that waits for capacity is queued beyond it, as an overdraft.
///
/// # Errors
///
/// Fails like the tell, and with [`TellError::Full`] if the mailbox has used up its overdraft.
#[doc(hidden)]
pub fn overdraw<M: Send + 'static>(tell: Tell<'_, M>) -> Result<(), TellError<M>> {
    tell.overdraw()
}

/// Queues a message that takes none of the mailbox's capacity. The caller must limit their number.
///
/// # Errors
///
/// Returns the message if the mailbox is closed.
#[doc(hidden)]
pub fn tell_beyond_capacity<M: Send + 'static>(actor: &ActorRef<M>, message: M) -> Result<(), M> {
    let pushed = actor.cell.queue.force_push(Envelope::bare(message));
    pushed.map_err(|envelope| envelope.message)
}

/// Like [`pass_on`], without waiting.
///
/// # Errors
///
/// Fails like [`ActorRef::try_tell`].
#[inline]
pub fn try_pass_on<M: Send + 'static>(
    actor: &ActorRef<M>,
    message: M,
    context: Option<MessageContext>,
    is_request: bool,
) -> Result<(), TellError<M>> {
    actor.try_send(envelope(message, context, is_request))
}

#[inline]
fn envelope<M>(message: M, context: Option<MessageContext>, is_request: bool) -> Envelope<M> {
    match context {
        context if is_request => Envelope::request(message, context),
        Some(context) => Envelope::with(message, context),
        None => Envelope::bare(message),
    }
}

/// Drops a message that cannot be sent. The replies in it get `error`.
#[cold]
pub fn refuse<M>(error: AskError, message: M) {
    scope::discarding(error, || drop(message));
}

/// Drops a message that will not be handled, counts it as a dead letter and fails its ask. `path`
/// returns the path of the intended recipient.
#[cold]
pub fn discard<M: Send + 'static>(
    system: &System,
    path: impl FnOnce() -> Arc<str>,
    message: M,
    travelling: Travelling,
    reason: DeadLetterReason,
) {
    let criticality = travelling
        .get()
        .map_or(Criticality::Default, MessageContext::criticality);
    let describe = || DeadLetter {
        path: path(),
        message_type: type_name::<M>(),
        reason,
        context: travelling.get().cloned(),
    };
    system.dead_letters().record(reason, criticality, describe);

    give_up(reason.told_to_asker(), message, &travelling);
}

/// Like [`discard`], for a message that is no dead letter, because its sender can send it again.
#[cold]
pub fn give_up<M: Send + 'static>(error: AskError, message: M, travelling: &Travelling) {
    let context = travelling.get().map(MessageContext::once_more);
    let envelope = envelope(message, context, travelling.is_request);
    let drop_message = || envelope.give_up(error, scope::Carrier::of(travelling.is_request));
    if let Err(payload) = catch_unwind(AssertUnwindSafe(drop_message)) {
        let panic = panics::describe(payload);
        tracing::error!(%panic, "the drop of a discarded message panicked");
    }
}

#[cfg(test)]
mod tests {
    use std::{future::pending, pin::pin, task::Waker};

    use super::*;
    use crate::message::reply::Reply;

    fn poll<F: Future>(future: F) -> Poll<Result<F::Output, Panic>> {
        let guest = Guest::new(1, &Travelling::default());
        let mut cx = TaskContext::from_waker(Waker::noop());
        guest.poll(pin!(Some(future)).as_mut(), &mut cx, |_| false)
    }

    fn fate_of(asked: impl FnOnce(Reply<()>)) -> Option<Result<(), AskError>> {
        let (reply, mut answer) = Reply::channel(Waker::noop().clone());
        let _host = scope::enter(2);
        asked(reply);
        match answer.poll(Waker::noop()) {
            Poll::Ready(answer) => answer,
            Poll::Pending => None,
        }
    }

    #[test]
    fn panic_ends_only_the_guest_and_fails_its_ask() {
        let fate = fate_of(|reply| {
            let polled = poll(async move {
                let _reply = reply;
                panic!("its own");
            });
            let Poll::Ready(Err::<(), _>(panic)) = polled else {
                unreachable!("it panicked");
            };
            assert_eq!(panic.message(), "its own");
            assert_eq!(current(), 2, "the host goes on");
        });
        assert_eq!(fate, Some(Err(AskError::CrashedWhileHandling)));
    }

    #[test]
    fn reply_dropped_by_a_guest_fails_the_ask_after_the_poll() {
        let fate = fate_of(|reply| {
            let polled = poll(async move {
                drop(reply);
                pending::<()>().await;
            });
            assert!(polled.is_pending());
        });
        assert_eq!(fate, Some(Err(AskError::NoReply)));
    }

    #[tokio::test]
    async fn a_discarded_message_is_counted_and_its_asker_learns_why() {
        for (is_request, error) in [(true, AskError::Expired), (false, AskError::NoReply)] {
            let system = System::new("test");
            let fate = fate_of(|reply| {
                let travelling = Travelling {
                    context: None,
                    is_request,
                };
                discard(
                    &system,
                    || "/x".into(),
                    reply,
                    travelling,
                    DeadLetterReason::Expired,
                );
            });
            assert_eq!(fate, Some(Err(error)));
            assert_eq!(system.dead_letters().count(DeadLetterReason::Expired), 1);
        }
    }
}
