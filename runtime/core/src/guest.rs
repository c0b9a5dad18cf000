//! Guests: small actors that live in an ordinary one, which polls their handlers within its own.
//!
//! To the runtime each of them is somebody else than its host while it is polled. So one guest can ask another of the same host, which would be an ask
//! to oneself otherwise; its panic ends nothing but its own handler; replies that it drops are settled by what became of that handler; and its asks
//! inherit the context of its own message.
//!
//! The host takes what travelled with a message out of its own context ([`Travelling::take`]), because the message is handled when the guest has
//! handled it, and not when the host has put it aside.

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
    actor::Actor,
    ask::AskError,
    context::Context,
    dead_letter::{DeadLetter, DeadLetterReason},
    envelope::{Criticality, MessageContext},
    exit::Panic,
    panics, scope,
    system::System,
};

/// What travels with a message, in the hands of whoever has yet to handle it. If it is dropped, its receipt hears that the message was not handled.
#[derive(Default)]
pub struct Travelling(pub(crate) Option<Arc<MessageContext>>);

impl Travelling {
    /// What came with the message that `host` handles just now.
    #[inline]
    pub fn take<A: Actor>(host: &mut Context<A>) -> Self {
        match &host.message {
            None => Self(None),
            Some(_) => Self(host.message.take().map(MessageContext::put_aside)),
        }
    }

    /// The context, if there is one.
    #[inline]
    pub fn get(&self) -> Option<&MessageContext> {
        self.0.as_deref()
    }

    /// Returns whether a receipt waits for the message to be handled.
    #[inline]
    pub fn has_receipt(&self) -> bool {
        self.get().is_some_and(MessageContext::has_receipt)
    }

    /// Whether the message is worth nothing any more.
    #[inline]
    pub fn is_expired(&self) -> bool {
        let deadline = self.get().and_then(MessageContext::deadline);
        deadline.is_some_and(|deadline| deadline <= Instant::now())
    }

    /// The message has been handled.
    #[inline]
    pub fn handled(self) {
        if let Some(context) = self.0 {
            context.settle(true);
        }
    }

    /// To be sent on with the message, receipt included.
    pub fn into_context(self) -> Option<MessageContext> {
        self.0
            .map(|context| Arc::unwrap_or_clone(context.put_aside()))
    }
}

impl From<Option<MessageContext>> for Travelling {
    fn from(context: Option<MessageContext>) -> Self {
        Self(context.map(Arc::new))
    }
}

impl fmt::Debug for Travelling {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A guest while it handles one message.
#[derive(Debug)]
pub struct Guest {
    id: usize,
    inherited: Option<Arc<MessageContext>>,
}

impl Guest {
    /// The number has to be odd, and different from those of other guests: addresses of actors are even.
    /// With 0, the code runs as if it were outside any actor.
    #[inline]
    pub fn new(id: usize, travelling: &Travelling) -> Self {
        let inherited = travelling.0.as_ref();
        Self {
            id,
            inherited: inherited.map(MessageContext::inherited_context),
        }
    }

    /// Polls its future, which is dropped when it has ended, before this returns. `has_failed` looks at what it returned.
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
                .expect("a guest is not polled after it has ended")
                .poll(cx);
            if polled.is_ready() {
                future.set(None);
            }
            polled
        }));
        let (polled, error) = match polled {
            Ok(Poll::Pending) => (Poll::Pending, AskError::NoReply),
            Ok(Poll::Ready(output)) => {
                let error = match has_failed(&output) {
                    true => AskError::CrashedWhileHandling,
                    false => AskError::NoReply,
                };
                (Poll::Ready(Ok(output)), error)
            }
            Err(payload) => {
                let panic = panics::describe(payload);
                self.drop_quietly(future);
                (Poll::Ready(Err(panic)), AskError::CrashedWhileHandling)
            }
        };
        if scope::is_unsettled() {
            scope::settle_unanswered(error);
        }
        polled
    }

    /// Drops the future of a handler that is cut off.
    pub fn cut_off<F>(&self, future: Pin<&mut Option<F>>) {
        let _scope = scope::enter_guest(self.id, None);
        self.drop_quietly(future);
        if scope::is_unsettled() {
            scope::settle_unanswered(AskError::CrashedWhileHandling);
        }
    }

    /// Its destructors are the user's. What ended it matters more than what happens in them.
    #[cold]
    fn drop_quietly<F>(&self, mut future: Pin<&mut Option<F>>) {
        if let Err(payload) = catch_unwind(AssertUnwindSafe(|| future.set(None))) {
            let panic = panics::describe(payload);
            tracing::error!(%panic, "a value that a handler left behind panicked when it was dropped");
        }
    }
}

/// The number of the guest, or the address of the actor, that is polled on this thread; 0 outside.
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

/// Drops a message that cannot be sent. The replies in it get `error`.
#[cold]
pub fn refuse<M>(error: AskError, message: M) {
    scope::discarding(error, || drop(message));
}

/// Drops a message that nobody will handle: counts it, and tells its asker. `path` says for whom it was.
#[cold]
pub fn discard<M>(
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
    let drop_message = || scope::discarding(reason.told_to_asker(), || drop(message));
    if let Err(payload) = catch_unwind(AssertUnwindSafe(drop_message)) {
        let panic = panics::describe(payload);
        tracing::error!(%panic, "the drop of a discarded message panicked");
    }
}

#[cfg(test)]
mod tests {
    use std::{future::pending, pin::pin, task::Waker};

    use super::*;
    use crate::reply::Reply;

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
    fn a_panic_ends_the_guest_alone_and_tells_its_asker() {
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
    fn a_reply_that_a_guest_forgot_says_so_when_its_poll_ends() {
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
        let system = System::new("test");
        let fate = fate_of(|reply| {
            let reason = DeadLetterReason::Expired;
            discard(
                &system,
                || "/x".into(),
                reply,
                Travelling::default(),
                reason,
            );
        });
        assert_eq!(fate, Some(Err(AskError::Expired)));
        assert_eq!(system.dead_letters().count(DeadLetterReason::Expired), 1);
    }
}
