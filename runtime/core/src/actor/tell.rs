//! The future of [`ActorRef::tell`](crate::ActorRef::tell), and its errors.
//!
//! Most tells find capacity, so the code is optimized for that case. The message moves from the
//! caller's registers into its slot, and the remaining future is two words that mean "done". All
//! other states are boxed and handled by cold functions.

use std::{
    collections::VecDeque,
    fmt,
    future::Future,
    iter::Fuse,
    mem::ManuallyDrop,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, Waker},
};

use crate::{
    actor::{
        cell::Cell,
        deadlock::{self, ExitWatch, Registration},
    },
    mailbox::{Joined, Rejected, WaitKey},
    message::{coop, envelope::Envelope, error::TellError, scope},
};

/// How many messages of an [`ActorRef::tell_all`](crate::ActorRef::tell_all) are queued by one
/// reservation.
const CHUNK: usize = 64;

/// Queues the messages in order and in chunks, and waits for capacity as a single tell does. Stops
/// at the first message that is rejected.
pub(crate) async fn tell_all<M, I>(
    cell: &Arc<Cell<M>>,
    messages: I,
) -> Result<(), TellAllError<M, I>>
where
    M: Send + 'static,
    I: Iterator<Item = M>,
{
    // An iterator such as `map_while` yields more items if it is called again after its end.
    let mut messages = messages.fuse();
    let mut chunk = VecDeque::new();
    loop {
        // A cancellation would lose the messages of a chunk, so only those that fit are read.
        if chunk.is_empty() {
            let fitting = cell.queue.batch_len_max(CHUNK);
            chunk.extend(messages.by_ref().take(fitting).map(Envelope::bare));
        }

        if chunk.is_empty() {
            let Some(message) = messages.next() else {
                return Ok(());
            };
            if let Err(error) = Tell::new(cell, Envelope::bare(message)).await {
                let rest = Unsent { chunk, messages };
                return Err(TellAllError { error, rest });
            }
            continue;
        }

        let offered = chunk.len();
        // Another sender may have taken the capacity. The first message that does not fit then waits
        // or gets an error, as a single tell does.
        let pushed = cell.push_all(&mut chunk);
        let last = pushed.is_err().then(|| Tell::after_push(cell, pushed));
        // A mailbox with capacity never suspends the sender. The queued messages therefore count
        // against the thread's cooperative budget, so that other tasks get a turn.
        coop::cooperate(offered - chunk.len()).await;

        if let Some(last) = last
            && let Err(error) = last.await
        {
            let rest = Unsent { chunk, messages };
            return Err(TellAllError { error, rest });
        }
    }
}

/// Why [`ActorRef::tell_all`](crate::ActorRef::tell_all) ended early.
pub struct TellAllError<M, I> {
    /// The message that was not accepted, and why. Those before it were queued.
    pub error: TellError<M>,
    /// The messages after it, in order.
    pub rest: Unsent<M, I>,
}

impl<M, I> fmt::Display for TellAllError<M, I> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}; those before it were queued", self.error)
    }
}

impl<M, I> fmt::Debug for TellAllError<M, I> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TellAllError")
            .field("error", &self.error)
            .finish_non_exhaustive()
    }
}

impl<M, I> std::error::Error for TellAllError<M, I> {}

/// The messages that an [`ActorRef::tell_all`](crate::ActorRef::tell_all) did not get to.
pub struct Unsent<M, I> {
    chunk: VecDeque<Envelope<M>>,
    messages: Fuse<I>,
}

impl<M, I: Iterator<Item = M>> Iterator for Unsent<M, I> {
    type Item = M;

    fn next(&mut self) -> Option<M> {
        match self.chunk.pop_front() {
            Some(envelope) => Some(envelope.message),
            None => self.messages.next(),
        }
    }
}

/// The future of [`ActorRef::tell`](crate::ActorRef::tell).
#[must_use = "a full mailbox makes the sender wait: await it"]
pub struct Tell<'a, M> {
    cell: &'a Arc<Cell<M>>,
    /// `None` once the message is queued or withdrawn. Dropped manually, so that dropping a
    /// completed tell costs only a check.
    stage: ManuallyDrop<Option<Box<Stage<M>>>>,
}

enum Stage<M> {
    Rejected(TellError<M>),
    /// The message is in the wait list, and the future has not been polled yet.
    Unpolled(WaitKey),
    Waiting(WaitKey, Option<Box<Registration>>, Option<Box<ExitWatch>>),
}

impl<M> Unpin for Tell<'_, M> {}

impl<'a, M: Send + 'static> Tell<'a, M> {
    #[inline(always)]
    pub(crate) fn new(cell: &'a Arc<Cell<M>>, envelope: Envelope<M>) -> Self {
        Self::after_push(cell, cell.push(envelope))
    }

    #[inline(always)]
    fn after_push(cell: &'a Arc<Cell<M>>, pushed: Result<(), Rejected<Envelope<M>>>) -> Self {
        let stage = match pushed {
            Ok(()) => None,
            Err(rejected) => Self::not_queued(cell, rejected),
        };
        Self {
            cell,
            stage: ManuallyDrop::new(stage),
        }
    }

    /// Joins the wait list of a full mailbox at once, so that no later message overtakes this one.
    /// The first poll supplies the waker.
    #[cold]
    #[inline(never)]
    fn not_queued(cell: &Arc<Cell<M>>, rejected: Rejected<Envelope<M>>) -> Option<Box<Stage<M>>> {
        let joined = match rejected {
            Rejected::Full(envelope) => cell.join_wait(envelope, Waker::noop()),
            rejected => Err(rejected),
        };
        Some(Box::new(match joined {
            Ok(Joined::Queued) => return None,
            Ok(Joined::Waiting(key)) => Stage::Unpolled(key),
            Err(rejected) => Stage::Rejected(cell.tell_error(rejected)),
        }))
    }

    /// Takes the message back if it is not queued yet. `None`: it was queued, or already handed
    /// back.
    pub fn cancel(mut self) -> Option<M> {
        self.take_back()
    }

    /// Completes the tell without waiting. A message in the wait list is queued as an overdraft.
    pub(crate) fn overdraw(mut self) -> Result<(), TellError<M>> {
        match self.stage.take().map(|stage| *stage) {
            None => Ok(()),
            Some(Stage::Rejected(error)) => Err(error),
            Some(Stage::Unpolled(key) | Stage::Waiting(key, ..)) => {
                let queued = deadlock::overdraw(self.cell, &key);
                queued.map_err(|rejected| self.cell.tell_error(rejected))
            }
        }
    }

    /// Returns whether the message is in the mailbox's wait list.
    pub(crate) fn is_waiting(&self) -> bool {
        matches!(
            self.stage.as_deref(),
            Some(Stage::Unpolled(_) | Stage::Waiting(..))
        )
    }

    fn is_to_myself(&self) -> bool {
        scope::current() == self.cell.address()
    }

    /// Completes a queued tell that has spent the cooperative budget, yielding first if necessary.
    #[cold]
    #[inline(never)]
    fn end_row(cx: &mut Context<'_>) -> Poll<Result<(), TellError<M>>> {
        if coop::must_yield() {
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }
        Poll::Ready(Ok(()))
    }

    fn poll_wait(&self, key: &WaitKey, cx: &Context<'_>) -> Poll<Result<(), TellError<M>>> {
        let polled = self.cell.queue.poll_wait(key, cx.waker());
        polled.map_err(|envelope| self.cell.tell_error(Rejected::Closed(envelope)))
    }

    /// Ends the wait of an actor for its own mailbox. It would last forever, because no more capacity
    /// can become free before the handler ends.
    fn end_own_wait(
        &mut self,
        key: &WaitKey,
        cx: &mut Context<'_>,
    ) -> Poll<Result<(), TellError<M>>> {
        // The capacity that is already free may be enough for the earlier senders and for this one.
        self.cell.queue.serve_waiters();
        let Some(envelope) = self.cell.queue.cancel_wait(key) else {
            return Poll::Ready(Ok(()));
        };

        let rejected = Stage::Rejected(TellError::Full(envelope.message));
        self.poll_slow(Box::new(rejected), cx)
    }

    /// Polls a tell whose message was not queued at once. The caller has taken `stage` out of
    /// `self`, so every path that returns `Pending` must put it back.
    #[cold]
    #[inline(never)]
    fn poll_slow(
        &mut self,
        mut stage: Box<Stage<M>>,
        cx: &mut Context<'_>,
    ) -> Poll<Result<(), TellError<M>>> {
        let mut waiting = match *stage {
            // Count rejections against the budget, because the caller may retry in a loop.
            Stage::Rejected(_) if coop::spend(1) && coop::must_yield() => {
                *self.stage = Some(stage);
                cx.waker().wake_by_ref();
                return Poll::Pending;
            }
            Stage::Rejected(error) => return Poll::Ready(Err(error)),
            Stage::Unpolled(key) => match self.poll_wait(&key, cx) {
                Poll::Ready(told) => return Poll::Ready(told),
                Poll::Pending if self.is_to_myself() => return self.end_own_wait(&key, cx),
                Poll::Pending => {
                    let registration = deadlock::begin_capacity_wait(self.cell, &key, cx.waker());
                    Stage::Waiting(key, registration, None)
                }
            },
            Stage::Waiting(key, mut registration, exit_watch) => match self.poll_wait(&key, cx) {
                Poll::Ready(told) => return Poll::Ready(told),
                Poll::Pending if self.is_to_myself() => return self.end_own_wait(&key, cx),
                Poll::Pending => {
                    let cell = self.cell;
                    match deadlock::poll_capacity_wait(cell, &key, &mut registration, cx.waker()) {
                        Poll::Ready(Ok(())) => return Poll::Ready(Ok(())),
                        Poll::Ready(Err(rejected)) => {
                            return Poll::Ready(Err(cell.tell_error(rejected)));
                        }
                        Poll::Pending => Stage::Waiting(key, registration, exit_watch),
                    }
                }
            },
        };

        // No capacity becomes free if the receiver's restart waits for this sender.
        if scope::restart_group().is_some()
            && let Stage::Waiting(key, _, exit_watch) = &mut waiting
            && ExitWatch::poll(exit_watch, self.cell.clone(), cx.waker())
        {
            let Err(rejected) = deadlock::overdraw(self.cell, key) else {
                return Poll::Ready(Ok(()));
            };
            *stage = Stage::Rejected(self.cell.tell_error(rejected));
            return self.poll_slow(stage, cx);
        }

        // The message is in the wait list. The box is reused for the key.
        *stage = waiting;
        *self.stage = Some(stage);
        Poll::Pending
    }
}

impl<M> Tell<'_, M> {
    #[cold]
    #[inline(never)]
    fn give_up(&mut self) {
        drop(self.take_back());
    }

    #[cold]
    #[inline(never)]
    fn take_back(&mut self) -> Option<M> {
        match *self.stage.take()? {
            Stage::Rejected(error) => Some(error.into_message()),
            Stage::Unpolled(key) | Stage::Waiting(key, ..) => {
                let envelope = self.cell.queue.cancel_wait(&key)?;
                Some(envelope.message)
            }
        }
    }
}

impl<M: Send + 'static> Future for Tell<'_, M> {
    type Output = Result<(), TellError<M>>;

    #[inline(always)]
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        match self.stage.take() {
            None if coop::spend(1) => Self::end_row(cx),
            None => Poll::Ready(Ok(())),
            Some(stage) => self.poll_slow(stage, cx),
        }
    }
}

impl<M> Drop for Tell<'_, M> {
    #[inline(always)]
    fn drop(&mut self) {
        if self.stage.is_some() {
            self.give_up();
        }
    }
}

/// A [`Tell`] that owns its target, so that it can be stored beside the sender's reference.
pub(crate) struct OwnedTell<M> {
    cell: Arc<Cell<M>>,
    stage: Option<Box<Stage<M>>>,
}

impl<M: Send + 'static> OwnedTell<M> {
    /// Continues a tell whose message a full mailbox has rejected. It joins the wait list at once.
    pub(crate) fn after_full(cell: Arc<Cell<M>>, envelope: Envelope<M>) -> Self {
        let stage = Tell::not_queued(&cell, Rejected::Full(envelope));
        Self { cell, stage }
    }
}

impl<M: Send + 'static> Future for OwnedTell<M> {
    type Output = Result<(), TellError<M>>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let Self { cell, stage } = self.get_mut();
        let mut tell = Tell {
            cell,
            stage: ManuallyDrop::new(stage.take()),
        };
        let polled = Pin::new(&mut tell).poll(cx);
        *stage = tell.stage.take();
        polled
    }
}

impl<M> Drop for OwnedTell<M> {
    // Withdraws a waiting message.
    fn drop(&mut self) {
        drop(Tell {
            cell: &self.cell,
            stage: ManuallyDrop::new(self.stage.take()),
        });
    }
}

impl<M> fmt::Debug for Tell<'_, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.stage.as_deref() {
            None => "Tell(queued)",
            Some(Stage::Rejected(_)) => "Tell(rejected)",
            Some(Stage::Unpolled(_) | Stage::Waiting(..)) => "Tell(waiting)",
        })
    }
}
