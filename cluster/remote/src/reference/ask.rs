//! [`RemoteAsk`]: a request to an actor on another node, and the wait for its reply.

use std::{
    fmt,
    future::{Future, IntoFuture, poll_fn},
    marker::PhantomData,
    pin::Pin,
    sync::Arc,
    time::Duration,
};

use tokio::{
    sync::oneshot,
    task::coop,
    time::{Instant, timeout_at},
};
use treewarden_runtime::{
    AskError, MessageContext, Reply,
    plumbing::{routing::AskTerms, waits::Reporting},
};

use crate::{
    error::RemoteAskError,
    message::{Note, Outgoing, RemoteMessage, hand_over},
    outbound::{
        peer::{Peer, Target},
        ticket::Ticket,
    },
};

/// A request to an actor on another node, created by [`RemoteRef::ask`](super::RemoteRef::ask).
/// Nothing is sent before it is awaited.
///
/// Without a [`timeout`](Self::timeout) or [`deadline`](Self::deadline), the ask waits until the
/// reply arrives or becomes impossible. It fails for the same reasons as a local ask, and when the
/// link is lost. The deadline is sent as the remaining time, and a request that expires in the
/// remote mailbox is not handled.
///
/// # Cancel safety
///
/// Dropping the future before the request is queued for the link withdraws the request. After that,
/// the request is still handled, and its reply is discarded and counted in
/// [`LinkCount::RepliesLate`](crate::LinkCount::RepliesLate).
#[must_use = "an ask is not sent until it is awaited"]
pub struct RemoteAsk<'a, M, T, F> {
    target: &'a Target,
    question: F,
    terms: AskTerms,
    asks: PhantomData<fn(M) -> T>,
}

impl<'a, M, T, F> RemoteAsk<'a, M, T, F> {
    pub(super) fn new(target: &'a Target, question: F) -> Self {
        Self {
            target,
            question,
            terms: AskTerms::default(),
            asks: PhantomData,
        }
    }

    /// Fails the ask after `timeout` from now.
    pub fn timeout(self, timeout: Duration) -> Self {
        // If the sum overflows, there is no deadline.
        match Instant::now().checked_add(timeout) {
            Some(deadline) => self.deadline(deadline),
            None => self,
        }
    }

    /// Fails the ask at `deadline`.
    pub fn deadline(mut self, deadline: Instant) -> Self {
        self.terms.deadline = Some(deadline);
        self
    }

    /// Sends `context` with the request. The ask fails at the context's deadline, or at its own if
    /// that is earlier.
    ///
    /// By default, an ask that is first polled in a handler inherits the context of the current
    /// message, as [local asks](treewarden_runtime::Ask::context) do.
    pub fn context(mut self, context: MessageContext) -> Self {
        self.terms.context = Some(context);
        self
    }
}

impl<'a, M, T, F> IntoFuture for RemoteAsk<'a, M, T, F>
where
    M: RemoteMessage,
    T: Send + 'static,
    F: FnOnce(Reply<T>) -> M + Send + 'a,
{
    type Output = Result<T, RemoteAskError>;
    type IntoFuture = Pin<Box<dyn Future<Output = Self::Output> + Send + 'a>>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async {
            self.run()
                .await
                .map_err(RemoteAskError::without_not_connected)
        })
    }
}

/// Returns the error of an ask that was not sent. A loop of such asks never waits, so it must
/// sometimes yield.
pub(super) async fn fail_at_once<T>(error: RemoteAskError) -> Result<T, RemoteAskError> {
    coop::consume_budget().await;
    Err(error)
}

impl<M, T, F> RemoteAsk<'_, M, T, F>
where
    M: RemoteMessage,
    T: Send + 'static,
    F: FnOnce(Reply<T>) -> M + Send,
{
    /// Runs the ask, which unlike an awaited one can fail with [`RemoteAskError::NotConnected`].
    #[doc(hidden)]
    pub async fn run(self) -> Result<T, RemoteAskError> {
        let (exchange, context, reply) = match Exchange::begin(self.target, self.terms) {
            Ok(begun) => begun,
            Err(error) => return fail_at_once(error).await,
        };

        let message = (self.question)(reply);
        let note = exchange.note.clone();
        match self.target.encode(&message, context, Some(note)) {
            // `hand_over` only drops the message, whose reply the encoding has taken out.
            Ok(outgoing) => exchange.finish(outgoing, || hand_over(message)).await,
            Err(error) => fail_at_once(RemoteAskError::from_encode(error)).await,
        }
    }
}

/// One request to a target, from before its encoding until its answer.
pub(super) struct Exchange<'a, T> {
    target: &'a Target,
    deadline: Option<Instant>,
    /// If the ask fails with an error that `AskError` cannot express, the peer stores it here.
    note: Note,
    answer: oneshot::Receiver<Result<T, AskError>>,
}

impl<'a, T: Send + 'static> Exchange<'a, T> {
    /// Returns the exchange, the context for its request, and the reply that completes it.
    pub(super) fn begin(
        target: &'a Target,
        terms: AskTerms,
    ) -> Result<(Self, Option<MessageContext>, Reply<T>), RemoteAskError> {
        // An actor cannot handle the request while its handler waits for the reply.
        if target.is_current() {
            return Err(AskError::SelfAsk.into());
        }

        // Like a local ask, inherit the context of the current message unless one was given.
        let context = terms.context.or_else(MessageContext::inherited);
        let deadline = match &context {
            Some(context) => context.deadline_of_ask(terms.deadline),
            None => terms.deadline,
        };
        let context = match deadline {
            Some(deadline) => Some(context.unwrap_or_default().with_deadline(deadline)),
            None => context,
        };

        let (answered, answer) = oneshot::channel();
        let reply = Reply::from_fn(move |result| {
            // The receiver is gone if the ask was dropped.
            let _ = answered.send(result);
        });
        let exchange = Self {
            target,
            deadline,
            note: Note::default(),
            answer,
        };
        Ok((exchange, context, reply))
    }

    pub(super) fn note(&self) -> &Note {
        &self.note
    }

    /// Sends the request and waits for its answer. Calls `on_sent` once the request is queued.
    pub(super) async fn finish(
        self,
        outgoing: Outgoing,
        on_sent: impl FnOnce(),
    ) -> Result<T, RemoteAskError> {
        let Self {
            target,
            deadline,
            note,
            answer,
        } = self;
        let peer = &*target.peer;

        // The guard exists before the request is queued, so that every exit unregisters the ask.
        let mut in_flight = InFlight::new(peer, &outgoing);
        if !answer.is_empty() {
            // The question has used up its reply, so a reply in the message is another asker's.
            in_flight.number = None;
        }

        match target.send(outgoing) {
            Ok(None) => on_sent(),
            Err((unsent, outgoing)) => {
                outgoing.disarm();
                return fail_at_once(peer.ask_error(unsent)).await;
            }
            // The request waits for credit or queue capacity.
            Ok(Some(ticket)) => {
                Waiting { target, ticket }.until_sent(deadline).await?;
                on_sent();
            }
        }

        let outcome = by(deadline, Reporting::new(answer, target)).await;
        if matches!(outcome, Some(Ok(Ok(_)))) {
            // The ask was already unregistered when its reply arrived, so the guard need not take
            // the peer's lock.
            in_flight.number = None;
        }
        drop(in_flight);
        match outcome {
            Some(Ok(Ok(answer))) => Ok(answer),
            Some(Ok(Err(error))) => Err(note.get().cloned().unwrap_or(error.into())),
            Some(Err(_)) => Err(AskError::NoReply.into()),
            None => Err(AskError::Timeout.into()),
        }
    }
}

/// Returns the output of `future`, or `None` if the deadline passes first.
async fn by<F: Future>(deadline: Option<Instant>, future: F) -> Option<F::Output> {
    match deadline {
        Some(deadline) => timeout_at(deadline, future).await.ok(),
        None => Some(future.await),
    }
}

/// The position of an ask or a delivery in its channel's wait queue. Dropping it leaves the queue.
pub(super) struct Waiting<'a> {
    pub(super) target: &'a Target,
    pub(super) ticket: Arc<Ticket>,
}

impl Waiting<'_> {
    /// Waits until the message is queued for the link. After an error, it is never sent.
    pub(super) async fn until_sent(self, deadline: Option<Instant>) -> Result<(), RemoteAskError> {
        let settled = || poll_fn(|cx| self.ticket.poll(cx.waker()));

        // The link can take the message until the moment of its withdrawal. `Expired` is safe to
        // retry, so the timer alone must not decide it.
        let reporting = Reporting::new(settled(), self.target);
        if by(deadline, reporting).await.is_none() && self.target.cancel(&self.ticket) {
            return Err(AskError::Expired.into());
        }

        // This does not wait, because a ticket is settled under the lock that removes it.
        let outcome = settled().await;
        outcome.map_err(|unsent| self.target.peer.ask_error(unsent))
    }
}

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        // This has no effect if the message has already left the queue.
        self.target.cancel(&self.ticket);
    }
}

/// A guard that unregisters an ask when its caller stops waiting.
struct InFlight<'a> {
    peer: &'a Peer,
    number: Option<u64>,
}

impl<'a> InFlight<'a> {
    fn new(peer: &'a Peer, outgoing: &Outgoing) -> Self {
        // Further replies belong to other askers, which still wait. Each of them stays registered
        // until it is answered or the link ends.
        let number = match outgoing.replies() {
            [only] => Some(only.number),
            _ => None,
        };
        Self { peer, number }
    }
}

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        if let Some(number) = self.number {
            self.peer.forget_ask(number);
        }
    }
}

impl<M, T, F> fmt::Debug for RemoteAsk<'_, M, T, F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RemoteAsk")
            .field("target", &self.target)
            .field("deadline", &self.terms.deadline)
            .finish_non_exhaustive()
    }
}
