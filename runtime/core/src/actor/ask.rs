//! Request and response: a message that carries a [`Reply`], and the future of the answer.

use std::{
    any::type_name,
    fmt,
    future::Future,
    mem::ManuallyDrop,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use tokio::time::Instant;

use crate::{
    actor::{
        cell::Cell,
        deadline::Deadline,
        deadlock::{self, ExitWatch, Question, Registration, Wait},
        reference::ActorRef,
    },
    base::dead_letter_reason::DeadLetterReason,
    mailbox::{Joined, MessageHeader, Rejected, Stop, WaitKey},
    message::{
        coop,
        envelope::{Envelope, MessageContext},
        error::AskError,
        reply::{Answer, Reply},
        scope::{self, Carrier},
    },
};

/// The future of an answer, created by [`ActorRef::ask`]. Nothing is sent before it is first
/// polled.
///
/// Without a [`timeout`](Self::timeout) or [`deadline`](Self::deadline) it waits until there is an
/// answer, or until there can be none: because the actor ended, crashed in the handler, or dropped
/// the reply.
///
/// Actors that ask each other in their handlers cannot continue. Such a cycle within one system is
/// logged as a warning within ten seconds, and snapshots show it below each of its actors. If it
/// still exists a minute later, one of its asks without a timeout fails with [`AskError::Timeout`].
///
/// An asked actor may tell the asker before it replies: a full mailbox then accepts those messages
/// beyond its capacity. This holds within one system, and after a longer delay between the nodes of
/// a cluster. An actor in another system of the same process waits for capacity, and so does not
/// reply. Ask it from a [task](crate::Context::pipe) instead, or set a timeout.
///
/// An ask waits through a restart of its target, unless the supervisor must stop the asker before
/// that restart. It then fails with [`AskError::Dead`], or with [`AskError::Timeout`] if the request
/// is already queued and may still be handled.
///
/// Cancel safety: if you drop the future before the request is queued, the request is withdrawn. If
/// you drop it later, the request is still handled, and its answer discarded and counted
/// ([`ReplyDiscarded`](crate::DeadLetterReason::ReplyDiscarded)).
#[must_use = "the request is sent only when the future is polled"]
pub struct Ask<'a, M: Send + 'static, T: Send + 'static, F> {
    target: &'a ActorRef<M>,
    /// Present until the request is sent.
    question: Option<F>,
    /// Present from the send until the ask ends. This field and `more` are dropped manually, so
    /// that dropping a completed ask costs only a check.
    answer: ManuallyDrop<Option<Answer<T>>>,
    more: ManuallyDrop<Option<More>>,
}

/// State that an ask needs only if it has a context or deadline, or must wait for capacity.
#[derive(Default)]
struct More {
    /// Set while the request is in the mailbox's wait list.
    wait_key: Option<WaitKey>,
    context: Option<Arc<MessageContext>>,
    deadline: Option<Instant>,
    /// Created if the reply is not immediately available.
    timer: Option<Deadline>,
    /// The deadlock detector's entry for the current wait, which is for capacity or for the reply.
    registration: Option<Box<Registration>>,
    /// Set while an asker that is being stopped for a restart waits.
    exit_watch: Option<Box<ExitWatch>>,
    /// The error of an ask that has failed at once, and yields before it returns the error.
    failure: Option<AskError>,
}

impl More {
    /// Returns the context to send with the request, and sets the ask's effective deadline.
    #[cold]
    fn make_context(&mut self) -> Option<Arc<MessageContext>> {
        let given = self.context.take();
        let context = given.or_else(|| scope::inherited().map(MessageContext::of_ask));
        if let Some(context) = &context {
            self.deadline = context.deadline_of_ask(self.deadline);
        }

        match (context, self.deadline) {
            (None, None) => None,
            (Some(context), deadline) if context.deadline() == deadline => Some(context),
            (context, deadline) => {
                let context = context.map(Arc::unwrap_or_clone).unwrap_or_default();
                Some(Arc::new(match deadline {
                    Some(deadline) => context.with_deadline(deadline),
                    None => context,
                }))
            }
        }
    }

    /// Returns whether the effective deadline has passed.
    fn is_late(&self) -> bool {
        self.deadline.is_some_and(|at| at <= Instant::now())
    }
}

// The question is moved out, and never pinned.
impl<M: Send + 'static, T: Send + 'static, F> Unpin for Ask<'_, M, T, F> {}

impl<'a, M, T, F> Ask<'a, M, T, F>
where
    M: Send + 'static,
    T: Send + 'static,
    F: FnOnce(Reply<T>) -> M,
{
    pub(crate) fn new(target: &'a ActorRef<M>, question: F) -> Self {
        Self {
            target,
            question: Some(question),
            answer: ManuallyDrop::new(None),
            more: ManuallyDrop::new(None),
        }
    }

    /// Gives up after `timeout` from now. If the request is still in the mailbox then, it is
    /// dropped there too.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// # use std::time::Duration;
    /// let counter = system.spawn(Counter(0));
    /// let total = counter.ask(Msg::Total).timeout(Duration::from_secs(1)).await?;
    /// assert_eq!(total, 0);
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "call_t")]
    pub fn timeout(self, timeout: Duration) -> Self {
        // A timeout that overflows means no deadline.
        match Instant::now().checked_add(timeout) {
            Some(deadline) => self.deadline(deadline),
            None => self,
        }
    }

    /// Gives up at `deadline`. If the request is still in the mailbox then, it is dropped there
    /// too. If the deadline has passed at the first poll, the ask times out without queueing its
    /// request.
    pub fn deadline(mut self, deadline: Instant) -> Self {
        self.more.get_or_insert_default().deadline = Some(deadline);
        self
    }

    /// Sends `context` along. The ask gives up at the context's deadline, or at its own if that is
    /// earlier.
    ///
    /// Without this, an ask that is first polled inside a handler inherits the context of the
    /// current message: criticality, attempt, request id and trace parent. To inherit nothing, pass
    /// an empty context. Asks in separately spawned tasks inherit nothing, unless they run in a
    /// [`MessageContext::scope`].
    ///
    /// The deadline is not inherited, so a handler that has started can finish. To pass it on, give
    /// this method a clone of [`Context::message`](crate::Context::message). If the message had a
    /// deadline, an ask without any timeout gets one of ten minutes, which ends a cycle of asks.
    pub fn context(mut self, context: MessageContext) -> Self {
        let more = self.more.get_or_insert_default();
        more.context = Some(Arc::new(context).of_ask());
        self
    }

    /// Shortens `timeout` to the deadline that this unsent ask has, or will get from its context.
    pub(crate) fn limit(&self, timeout: Duration) -> Duration {
        let more = self.more.as_ref();
        let own = more.and_then(|more| more.deadline);
        let given = more.and_then(|more| more.context.clone());
        let of_context = given
            .or_else(scope::inherited)
            .and_then(|context| context.deadline());
        match own.into_iter().chain(of_context).min() {
            Some(deadline) => timeout.min(deadline.saturating_duration_since(Instant::now())),
            None => timeout,
        }
    }

    /// Sends the request or polls its answer. `pending` gives the result while there is no answer.
    #[inline(always)]
    pub(crate) fn poll_with(
        &mut self,
        cx: &mut Context<'_>,
        pending: impl FnOnce(&mut Self, &mut Context<'_>) -> Poll<Result<T, AskError>>,
    ) -> Poll<Result<T, AskError>> {
        if let Some(question) = self.question.take() {
            if let Err(error) = self.send(question, cx) {
                return self.fail_at_once(error, cx);
            }
        } else if self.more.is_none() || self.poll_wait(cx)?.is_ready() {
            let answer = self.answer.as_mut();
            let answer = answer.expect("an ask is not polled after completion");
            if let Poll::Ready(answer) = answer.poll(cx.waker()) {
                if let Some(taken) = self.answer.take() {
                    taken.end();
                }
                // Rebuild the result by variant. Otherwise it is copied in pieces and then read as
                // a whole, which is slow on processors.
                return Poll::Ready(match answer {
                    Some(Ok(answer)) => Ok(answer),
                    Some(Err(error)) => Err(error),
                    // A dropped `Reply` also sends an error, unless its thread is exiting.
                    None => Err(AskError::NoReply),
                });
            }
        }
        pending(self, cx)
    }

    /// Sends the request. The reply wakes the asker, so no earlier poll of the slot is needed.
    #[inline]
    fn send(&mut self, question: F, cx: &mut Context<'_>) -> Result<(), AskError> {
        let cell = &self.target.cell;
        // This is the actor or guest that is being polled, or 0 for code outside any actor.
        let asker = scope::current();
        if asker != 0 || scope::is_in_task() {
            if asker == cell.address() {
                // The actor cannot handle the request while its handler waits for the reply.
                return Err(AskError::SelfAsk);
            }
            // This ask may close a cycle. The search for such cycles starts from the sweep of the
            // idle list, so the target must be on that list.
            if !cell.core.is_listed() {
                cell.join_idle_list();
            }
        }
        if deadlock::blocks_restart_of(&cell.core) {
            return Err(AskError::Dead);
        }

        let (reply, answer) = Reply::channel(cx.waker().clone());
        let mut is_expired = false;
        // `more` holds the rarely used options. A plain ask that inherits no context needs none.
        let context = if self.more.is_none() && !scope::inherits() {
            None
        } else {
            let more = self.more.get_or_insert_default();
            let context = more.make_context();
            // A closed mailbox rejects the request below, so that the caller learns of the stop.
            is_expired = more.is_late() && !cell.queue.is_closed();
            context
        };
        // Without a context, the header holds two addresses that the reply will write to, so that
        // the target can prefetch them.
        let header = match context {
            None => MessageHeader::hint([answer.at(), cx.waker().data()]),
            context => MessageHeader::request(context),
        };
        let envelope = Envelope {
            message: question(reply),
            header,
        };
        if is_expired {
            // The request would never be handled, but it could displace a message that would be.
            cell.discard(envelope, DeadLetterReason::Expired);
            return Err(AskError::Timeout);
        }
        if let Err(rejected) = cell.push(envelope) {
            wait_for_room(cell, rejected, &mut self.more, cx)?;
        }
        // The field was `None`, so nothing is leaked.
        self.answer = ManuallyDrop::new(Some(answer));
        Ok(())
    }
}

/// Handles a rejected request: it waits for capacity, is queued after all, or fails.
#[cold]
fn wait_for_room<M: Send + 'static>(
    cell: &Arc<Cell<M>>,
    rejected: Rejected<Envelope<M>>,
    more: &mut Option<More>,
    cx: &mut Context<'_>,
) -> Result<(), AskError> {
    let rejected = match rejected {
        Rejected::Full(envelope) => match cell.join_wait(envelope, cx.waker()) {
            Ok(Joined::Queued) => return Ok(()),
            Ok(Joined::Waiting(key)) => {
                let more = more.get_or_insert_default();
                more.registration = deadlock::begin_capacity_wait(cell, &key, cx.waker());
                more.wait_key = Some(key);
                return Ok(());
            }
            Err(rejected) => rejected,
        },
        rejected => rejected,
    };
    Err(refused(cell, rejected))
}

/// Drops a request that its mailbox has rejected, and returns the error of its ask.
fn refused<M: Send + 'static>(cell: &Cell<M>, rejected: Rejected<Envelope<M>>) -> AskError {
    match Stop::split(rejected) {
        (Stop::Closed, envelope) => {
            super::drain_refusal::note(&cell.core);
            unsent(envelope, AskError::Dead)
        }
        (Stop::TooHeavy, envelope) => unsent(envelope, cell.too_heavy()),
        (Stop::Full | Stop::Refused | Stop::Dropped, envelope) => {
            unsent(envelope, AskError::Refused)
        }
    }
}

/// Reports the wait for a reply to the deadlock detector.
#[cold]
#[inline(never)]
fn answer_probe<M: Send + 'static>(
    target: &Arc<Cell<M>>,
    more: &mut Option<More>,
    constructor: &'static str,
    cx: &Context<'_>,
) {
    let more = more.get_or_insert_default();
    // A request that is not queued yet has reported its wait for capacity.
    if more.wait_key.is_none() {
        let message = type_name::<M>();
        let wait = Wait::Reply(Question {
            message,
            constructor,
        });
        Registration::report(
            &mut more.registration,
            wait,
            Arc::new([target.clone()]),
            cx.waker(),
        );
    }
}

/// Drops a request that was not queued.
fn unsent<M: Send + 'static>(envelope: Envelope<M>, error: AskError) -> AskError {
    // The ask returns its error directly. Any other reply in its message is a forwarded one.
    envelope.give_up(error, Carrier::Other);
    error
}

impl<M, T, F> Future for Ask<'_, M, T, F>
where
    M: Send + 'static,
    T: Send + 'static,
    F: FnOnce(Reply<T>) -> M,
{
    type Output = Result<T, AskError>;

    #[inline]
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        self.poll_with(cx, |this, cx| {
            if scope::restart_group().is_some() && this.blocks_restart(cx) {
                // The target may have replied just before its exit.
                return this.poll_with(cx, |this, _| Poll::Ready(Err(this.yield_to_restart())));
            }
            if scope::is_probed() {
                answer_probe(&this.target.cell, &mut this.more, type_name::<F>(), cx);
            }
            match *this.more {
                Some(_) => this.poll_deadline(cx).map(Err),
                None => Poll::Pending,
            }
        })
    }
}

impl<M: Send + 'static, T: Send + 'static, F> Ask<'_, M, T, F> {
    fn take_wait_key(&mut self) -> Option<WaitKey> {
        self.more.as_mut()?.wait_key.take()
    }

    /// Returns the error of a request that was not sent. A loop of such asks never waits, so it
    /// sometimes yields first.
    #[cold]
    fn fail_at_once(&mut self, error: AskError, cx: &Context<'_>) -> Poll<Result<T, AskError>> {
        if coop::spend(1) && coop::must_yield() {
            self.more.get_or_insert_default().failure = Some(error);
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }
        Poll::Ready(Err(error))
    }

    /// Whether the request has been queued.
    #[cold]
    fn poll_wait(&mut self, cx: &mut Context<'_>) -> Result<Poll<()>, AskError> {
        let more = self.more.get_or_insert_default();
        if let Some(error) = more.failure {
            return Err(error);
        }
        let Some(key) = &more.wait_key else {
            return Ok(Poll::Ready(()));
        };

        let cell = &self.target.cell;
        let polled = match cell.queue.poll_wait(key, cx.waker()) {
            Poll::Ready(queued) => Poll::Ready(queued.map_err(Rejected::Closed)),
            Poll::Pending => {
                deadlock::poll_capacity_wait(cell, key, &mut more.registration, cx.waker())
            }
        };
        let Poll::Ready(queued) = polled else {
            return Ok(Poll::Pending);
        };

        more.wait_key = None;
        more.registration = None;
        match queued {
            Ok(()) => Ok(Poll::Ready(())),
            Err(rejected) => {
                *self.answer = None;
                Err(refused(cell, rejected))
            }
        }
    }

    #[cold]
    fn poll_deadline(&mut self, cx: &mut Context<'_>) -> Poll<AskError> {
        let expired = match &mut *self.more {
            Some(More {
                deadline: Some(deadline),
                timer,
                ..
            }) => {
                let timer = timer.get_or_insert_with(|| Deadline::new(*deadline));
                timer.poll(*deadline, cx)
            }
            Some(More {
                registration: Some(registration),
                wait_key: None,
                ..
            }) => registration.poll_cycle_timeout(cx),
            _ => Poll::Pending,
        };
        expired.map(|()| self.time_out())
    }

    /// Returns whether the target has exited, and its restart waits for the asker.
    #[cold]
    fn blocks_restart(&mut self, cx: &Context<'_>) -> bool {
        let more = self.more.get_or_insert_default();
        ExitWatch::poll(&mut more.exit_watch, self.target.cell.clone(), cx.waker())
    }

    /// Ends an ask that blocks the restart of its target, and returns the error.
    #[cold]
    fn yield_to_restart(&mut self) -> AskError {
        match self.give_up(AskError::Dead) {
            Some(()) => AskError::Dead,
            // The request stays queued for the next incarnation, so a retry is not safe.
            None => AskError::Timeout,
        }
    }

    /// Ends the ask at its deadline, and returns the error.
    pub(crate) fn time_out(&mut self) -> AskError {
        if let Some(error) = self.more.as_ref().and_then(|more| more.failure) {
            return error;
        }
        match self.give_up(AskError::Expired) {
            // It never got into the mailbox.
            Some(()) => AskError::Expired,
            None => AskError::Timeout,
        }
    }

    /// Ends the ask. Returns `Some` if the request was withdrawn with `error` before it was queued.
    #[cold]
    fn give_up(&mut self, error: AskError) -> Option<()> {
        let answer = self.answer.take()?;
        let cell = &self.target.cell;
        if let Some(wait_key) = self.take_wait_key()
            && let Some(taken_back) = cell.queue.cancel_wait(&wait_key)
        {
            unsent(taken_back, error);
            return Some(());
        }
        cell.discard_reply(answer);
        None
    }

    #[cold]
    #[inline(never)]
    fn drop_all(&mut self) {
        self.give_up(AskError::Expired);
        if let Some(timer) = self.more.as_mut().and_then(|more| more.timer.take()) {
            timer.recycle();
        }
        *self.more = None;
    }
}

impl<M: Send + 'static, T: Send + 'static, F> Drop for Ask<'_, M, T, F> {
    #[inline(always)]
    fn drop(&mut self) {
        if self.answer.is_some() || self.more.is_some() {
            self.drop_all();
        }
    }
}

impl<M: Send + 'static, T: Send + 'static, F> fmt::Debug for Ask<'_, M, T, F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Ask")
            .field("target", &self.target.path())
            .field(
                "deadline",
                &self.more.as_ref().and_then(|more| more.deadline),
            )
            .finish_non_exhaustive()
    }
}
