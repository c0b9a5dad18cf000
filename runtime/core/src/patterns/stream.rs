//! Streams into actors, and actors as sinks.
//!
//! [`Context::attach`] forwards a [`Stream`] into an actor's mailbox. Each item becomes a message,
//! and the next item is read once that message is queued. [`ActorSink`] exposes an actor as a sink.
//! They use only one task per attached stream and the mailbox's wait list, with no other buffer.

use std::fmt;
use std::future::{Future, poll_fn};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context as TaskContext, Poll};

use futures_core::Stream;
use futures_sink::Sink;
use tokio::sync::{mpsc, oneshot};
use tokio::task::coop::consume_budget;

use crate::actor::Actor;
use crate::actor::cell::poll_budget::YieldNow;
use crate::actor::cell::stream_gate::{LateFate, StreamGate, Unhandled};
use crate::actor::context::Context;
use crate::actor::reference::{ActorRef, AddressState};
use crate::actor::tasks::owned::OwnedTask;
use crate::actor::tell::{OwnedTell, Tell};
use crate::base::dead_letter_reason::DeadLetterReason;
use crate::failure::panics::{self, Contained};
use crate::mailbox::Rejected;
use crate::message::coop;
use crate::message::envelope::{Envelope, MessageContext, Reservation, ReservationGuard};
use crate::message::error::TellError;

impl<A: Actor> Context<A> {
    /// Forwards the items of a stream to this actor. `message` makes a message of each item, and of
    /// `None` at the end of the stream; it must not block. If it panics, this actor fails.
    ///
    /// A full mailbox applies backpressure to the stream if its overflow policy lets senders wait.
    /// Under another policy, an item that does not fit becomes a dead letter. The message for the end
    /// needs no capacity, is never shed, and comes after the items.
    ///
    /// A [drain](ActorRef::drain) stops the reading, without a message for the end. The actor handles
    /// all items that were already read, including one that waits for capacity.
    ///
    /// The stream is dropped when the incarnation ends; what it has put into the mailbox by then is
    /// not handled by the next one. An actor that is recycled first stops reading its streams, as
    /// under backpressure, and handles the items that it has read. A stream that panics has ended.
    ///
    /// ```
    /// # use treewarden_runtime::{Actor, Context, Failure, System, of_receiver};
    /// use tokio::sync::{mpsc, watch};
    ///
    /// struct Adder {
    ///     total: watch::Sender<u64>,
    ///     input: Option<mpsc::Receiver<u64>>,
    /// }
    ///
    /// enum AdderMsg {
    ///     Number(u64),
    ///     End,
    /// }
    ///
    /// impl Actor for Adder {
    ///     type Msg = AdderMsg;
    ///     type Error = Failure;
    ///
    ///     async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
    ///         if let Some(input) = self.input.take() {
    ///             cx.attach(of_receiver(input), |item| item.map_or(AdderMsg::End, AdderMsg::Number));
    ///         }
    ///         Ok(())
    ///     }
    ///
    ///     async fn handle(&mut self, msg: AdderMsg, cx: &mut Context<Self>) -> Result<(), Failure> {
    ///         match msg {
    ///             AdderMsg::Number(n) => self.total.send_modify(|total| *total += n),
    ///             AdderMsg::End => cx.stop(),
    ///         }
    ///         Ok(())
    ///     }
    /// }
    ///
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// let (numbers, input) = mpsc::channel(8);
    /// let (total, sum) = watch::channel(0);
    /// let adder = system.spawn(Adder { total, input: Some(input) });
    ///
    /// numbers.send(2).await?;
    /// numbers.send(3).await?;
    /// drop(numbers); // ends the stream
    /// adder.closed().await;
    /// assert_eq!(*sum.borrow(), 5);
    /// # Ok(())
    /// # }
    /// ```
    pub fn attach<S>(
        &mut self,
        stream: S,
        message: impl FnMut(Option<S::Item>) -> A::Msg + Send + 'static,
    ) -> Attachment
    where
        S: Stream + Send + 'static,
        S::Item: Send,
    {
        let to = self.myself();
        let owner = Arc::downgrade(&self.cell);
        let mut stream = Contained::new(Box::pin(stream), owner.clone());
        let mut message = Contained::new(message, owner);

        let gate = self.cell.core.make_stream_gate(&|| {
            let cell = Arc::downgrade(&self.cell);
            Arc::new(StreamGate::new(Box::new(move || {
                if let Some(cell) = cell.upgrade() {
                    cell.queue.signal().wake();
                }
            })))
        });

        let attached = OwnedTask::spawn(&self.cell, |attached| async move {
            flow(&to, stream.as_mut(), &mut *message, &attached, &gate).await;
        });
        Attachment { attached }
    }
}

/// A handle to a stream that is attached to an actor. Dropping the handle has no effect.
#[derive(Clone)]
pub struct Attachment {
    attached: Arc<OwnedTask>,
}

impl Attachment {
    /// Drops the stream, and sends no message for its end. The items that were already read are
    /// still handled, including one that waits for capacity.
    pub fn detach(&self) {
        self.attached.abort();
    }

    /// Returns whether the stream is still attached.
    #[must_use]
    pub fn is_active(&self) -> bool {
        self.attached.is_running()
    }
}

impl fmt::Debug for Attachment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Attachment")
            .field("is_active", &self.is_active())
            .finish()
    }
}

/// Sends each item of `stream` to `to`, and then the message for its end. `message` converts an
/// item, or `None` at the end. `attached` is the task that runs this function.
async fn flow<M, S>(
    to: &ActorRef<M>,
    mut stream: Pin<&mut S>,
    mut message: impl FnMut(Option<S::Item>) -> M,
    attached: &OwnedTask,
    gate: &Arc<StreamGate>,
) where
    M: Send + 'static,
    S: Stream,
{
    let (on_drop, items_have_left) = oneshot::channel();
    let on_drop = Arc::new(on_drop);

    let (end, unhandled) = loop {
        // Yield cooperatively, because the stream and the mailbox may both always be ready. A detach
        // can end this task at any yield, so the task holds no item here.
        consume_budget().await;
        gate.wait_while_suspended().await;
        let Some(Read { item, unhandled }) = next_item(stream.as_mut(), to, gate).await else {
            return;
        };
        let is_end = item.is_none();

        // A panic of `message` fails the actor, because there is no message to send.
        let message = match catch_unwind(AssertUnwindSafe(|| message(item))) {
            Ok(message) => message,
            Err(payload) => {
                let place = "the mapping function of a stream";
                let panic = panics::describe(payload);
                return to.cell.fail_by_panic(attached.incarnation(), place, &panic);
            }
        };
        if is_end {
            break (message, unhandled);
        }
        let reservation: Arc<dyn Reservation> = Arc::new(Item {
            incarnation: attached.incarnation(),
            _unhandled: unhandled,
            _on_drop: Some(on_drop.clone()),
        });

        // The mailbox runs the user's functions for a key and a weight.
        let told = {
            let mut telling = pin!(tell_item(to, message, &reservation, gate));
            poll_fn(|cx| match panics::contain(|| telling.as_mut().poll(cx)) {
                Ok(polled) => polled.map(Ok),
                Err(panic) => Poll::Ready(Err(panic)),
            })
            .await
        };
        let told = match told {
            Ok(told) => told,
            Err(panic) => {
                let place = "a function of the mailbox";
                return to.cell.fail_by_panic(attached.incarnation(), place, &panic);
            }
        };

        // A closed mailbox ends the stream. A full one loses one item.
        match told {
            Ok(()) => {}
            Err(TellError::Stopped(late) | TellError::Gone(late)) => {
                return push_beyond_capacity(to, late, reservation, gate);
            }
            Err(TellError::Full(unsent) | TellError::TooHeavy(unsent)) => discard(to, unsent),
        }
    };

    // The end must not overtake the items, which a reserved slot would do in some mailboxes.
    drop(on_drop);
    if to.cell.queue.serves_reserved_first() {
        let _ = items_have_left.await;
    }
    let reservation = Arc::new(Item {
        incarnation: attached.incarnation(),
        _unhandled: unhandled,
        _on_drop: None,
    });
    push_beyond_capacity(to, end, reservation, gate);
}

/// The result of reading a stream.
struct Read<T> {
    /// `None` at the end of the stream.
    item: Option<T>,
    unhandled: Unhandled,
}

/// Reads the next item, or returns `None` if the gate or the mailbox is closed. A stream that panics
/// has ended.
fn next_item<'a, M: Send + 'static, S: Stream>(
    mut stream: Pin<&'a mut S>,
    to: &'a ActorRef<M>,
    gate: &'a Arc<StreamGate>,
) -> impl Future<Output = Option<Read<S::Item>>> + 'a {
    poll_fn(move |cx| {
        let Some(unhandled) = gate.enter() else {
            return Poll::Ready(None);
        };
        if to.cell.queue.is_closed() {
            return Poll::Ready(None);
        }

        let polled = panics::contain(|| stream.as_mut().poll_next(cx)).unwrap_or_else(|_| {
            tracing::error!(path = %to.path(), "a stream attached to this actor panicked; it has ended");
            Poll::Ready(None)
        });
        polled.map(|item| Some(Read { item, unhandled }))
    })
}

/// The reservation of an item, or of the end of a stream. It ties the message to its incarnation,
/// so that recycling or a drain waits for it, and the successor of any other exit discards it.
struct Item {
    incarnation: u64,
    _unhandled: Unhandled,
    /// The items share it, so it is dropped when the stream has ended, and its last item has left
    /// the mailbox.
    _on_drop: Option<Arc<oneshot::Sender<()>>>,
}

impl Reservation for Item {
    fn incarnation(&self) -> u64 {
        self.incarnation
    }

    fn release(self: Arc<Self>) {}
}

fn context_of(reservation: Arc<dyn Reservation>) -> MessageContext {
    let mut context = MessageContext::new();
    context.reservation = Some(ReservationGuard(reservation));
    context
}

/// Tells an item. It has already left its stream, so it is still queued if this future is dropped
/// while it waits for capacity.
async fn tell_item<M: Send + 'static>(
    to: &ActorRef<M>,
    message: M,
    reservation: &Arc<dyn Reservation>,
    gate: &StreamGate,
) -> Result<(), TellError<M>> {
    struct Guard<'a, M: Send + 'static> {
        to: &'a ActorRef<M>,
        reservation: &'a Arc<dyn Reservation>,
        gate: &'a StreamGate,
        tell: Option<Tell<'a, M>>,
    }

    impl<M: Send + 'static> Drop for Guard<'_, M> {
        fn drop(&mut self) {
            // A tell that has been rejected may yield before it returns its error.
            let is_waiting = self.tell.as_ref().is_some_and(Tell::is_waiting);
            match self.tell.take().and_then(Tell::cancel) {
                Some(unsent) if is_waiting || self.to.cell.queue.is_closed() => {
                    push_beyond_capacity(self.to, unsent, self.reservation.clone(), self.gate);
                }
                Some(unsent) => discard(self.to, unsent),
                None => {}
            }
        }
    }

    let mut guard = Guard {
        to,
        reservation,
        gate,
        tell: None,
    };
    let tell = to.tell_with(message, context_of(reservation.clone()));
    guard.tell.insert(tell).await
}

/// Queues the last message of a stream, which no overflow policy may refuse, displace or shed. If a
/// drain has closed the mailbox, the message reaches the actor like the result of a task.
fn push_beyond_capacity<M: Send + 'static>(
    to: &ActorRef<M>,
    message: M,
    reservation: Arc<dyn Reservation>,
    gate: &StreamGate,
) {
    let envelope = Envelope::with(message, context_of(reservation));
    let Err(envelope) = to.cell.queue.force_push(envelope) else {
        return;
    };

    let cell = to.cell.clone();
    gate.keep_late(Box::new(move |fate| match (fate, cell.core.state()) {
        (LateFate::Deliver, _) => cell.replay(envelope),
        (LateFate::Discard, AddressState::Gone) => cell.discard(envelope, DeadLetterReason::Gone),
        (LateFate::Discard, _) => cell.discard(envelope, DeadLetterReason::Stopped),
    }));
}

/// Makes a dead letter of an item that does not fit, because it has no sender to return to.
fn discard<M: Send + 'static>(to: &ActorRef<M>, item: M) {
    let reason = DeadLetterReason::DroppedNewest;
    to.cell.discard(Envelope::bare(item), reason);
}

/// The receiving end of a tokio channel as a stream. Dropping it closes the channel.
pub fn of_receiver<T>(receiver: mpsc::Receiver<T>) -> ReceiverStream<T> {
    ReceiverStream { receiver }
}

/// See [`of_receiver`].
#[derive(Debug)]
pub struct ReceiverStream<T> {
    receiver: mpsc::Receiver<T>,
}

impl<T> Stream for ReceiverStream<T> {
    type Item = T;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut TaskContext<'_>) -> Poll<Option<T>> {
        self.receiver.poll_recv(cx)
    }
}

/// An actor as a [`Sink`]: made by [`ActorRef::sink`]. It is ready when its last message has been
/// queued; closing it does not stop the actor.
///
/// A message that waits for capacity keeps its place ahead of later messages, as that of a
/// [`tell`](ActorRef::tell) does. Dropping the sink withdraws it, unless it has been queued.
pub struct ActorSink<M, F> {
    target: ActorRef<M>,
    message: F,
    telling: Option<Telling<M>>,
}

type Telling<M> = Pin<Box<dyn Future<Output = Result<(), TellError<M>>> + Send>>;

impl<M: Send + 'static> ActorRef<M> {
    /// Returns this actor as a sink, whose items `message` converts into messages.
    ///
    /// ```
    /// # use treewarden_runtime::{Actor, Context, Failure, System};
    /// # struct Adder;
    /// # impl Actor for Adder {
    /// #     type Msg = u64;
    /// #     type Error = Failure;
    /// #     async fn handle(&mut self, _: u64, _: &mut Context<Self>) -> Result<(), Failure> { Ok(()) }
    /// # }
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// use futures_util::{SinkExt, StreamExt, stream};
    ///
    /// let adder = System::new("demo").spawn(Adder);
    /// let mut numbers = stream::iter(1..=3_u64).map(Ok);
    /// adder.sink(|number| number).send_all(&mut numbers).await?;
    /// # Ok(())
    /// # }
    /// ```
    pub fn sink<T, F>(&self, message: F) -> ActorSink<M, F>
    where
        F: FnMut(T) -> M,
    {
        ActorSink {
            target: self.clone(),
            message,
            telling: None,
        }
    }
}

impl<M, F> Unpin for ActorSink<M, F> {}

impl<M: Send + 'static, T, F: FnMut(T) -> M> Sink<T> for ActorSink<M, F> {
    type Error = TellError<M>;

    fn poll_ready(
        mut self: Pin<&mut Self>,
        cx: &mut TaskContext<'_>,
    ) -> Poll<Result<(), TellError<M>>> {
        let Some(telling) = &mut self.telling else {
            return Poll::Ready(Ok(()));
        };
        let told = std::task::ready!(telling.as_mut().poll(cx));
        self.telling = None;
        Poll::Ready(told)
    }

    fn start_send(mut self: Pin<&mut Self>, item: T) -> Result<(), TellError<M>> {
        let message = (self.message)(item);
        match self.target.cell.push(Envelope::bare(message)) {
            // A refusal is final, because the policy would count and judge a second offer again.
            // The error is returned by the next poll.
            Err(Rejected::Refused(envelope)) => {
                let error = TellError::Full(envelope.message);
                self.telling = Some(Box::pin(async {
                    // The caller may retry in a loop.
                    coop::cooperate(1).await;
                    Err(error)
                }));
                Ok(())
            }
            // The message joins the wait list now, so that no later message overtakes it.
            Err(Rejected::Full(envelope)) => {
                let cell = self.target.cell.clone();
                self.telling = Some(Box::pin(OwnedTell::after_full(cell, envelope)));
                Ok(())
            }
            Err(rejected) => Err(self.target.cell.tell_error(rejected)),
            // A sink that never waits would keep the other tasks from its worker.
            Ok(()) if coop::spend(1) && coop::must_yield() => {
                self.telling = Some(Box::pin(async {
                    YieldNow::default().await;
                    Ok(())
                }));
                Ok(())
            }
            Ok(()) => Ok(()),
        }
    }

    fn poll_flush(
        self: Pin<&mut Self>,
        cx: &mut TaskContext<'_>,
    ) -> Poll<Result<(), TellError<M>>> {
        Sink::<T>::poll_ready(self, cx)
    }

    fn poll_close(
        self: Pin<&mut Self>,
        cx: &mut TaskContext<'_>,
    ) -> Poll<Result<(), TellError<M>>> {
        Sink::<T>::poll_ready(self, cx)
    }
}

impl<M, F> fmt::Debug for ActorSink<M, F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ActorSink")
            .field("is_waiting", &self.telling.is_some())
            .finish_non_exhaustive()
    }
}
