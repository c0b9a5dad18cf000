//! [`RemoteRef`]: a reference to an actor on another node, and the future of its tells.

pub(crate) mod acknowledged;
mod ask;
mod creating;
pub(crate) mod link_wait;
#[doc(hidden)]
pub(crate) mod packed;
pub mod repeatable;

use std::{
    cell::Cell,
    fmt,
    future::Future,
    hash::{Hash, Hasher},
    marker::PhantomData,
    mem::ManuallyDrop,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, Waker},
};

use tokio::task::coop;
use treewarden_base::local::LocalExt;
use treewarden_runtime::{
    Deliver, MessageContext, Monitorable, Recipient, RecipientTell, Reply, TellError,
    plumbing::{MonitorRequest, waits::ExternalWait},
};

pub use self::ask::RemoteAsk;
use self::{acknowledged::RemoteDelivery, link_wait::TellTo};
use crate::{
    codec::CodecError,
    error::RemoteTellError,
    lane::Lane,
    links::Shared,
    message::{Outgoing, RemoteMessage, hand_over},
    outbound::{
        monitor::RemoteMonitor,
        peer::Target,
        ticket::{Ticket, Unsent},
    },
};
use treewarden_membership::swim::NodeId;

/// A reference to an actor that one boot of a node exposes under a name.
///
/// To call an actor on another node, prefer the client that `#[treewarden::actor(remote = "..")]`
/// generates, which can also follow a name to another node. Use this type directly for
/// [`deliver`](Self::deliver), or to select a [lane](Self::on).
///
/// Creating a reference does not check that the actor or the node exists; the first message opens
/// the link. The reference survives restarts of the actor and link failures, and stops working when
/// the node's boot ends.
///
/// Cloning is cheap. All references to the same actor and type share one channel, so the messages
/// of one sender stay in order whichever reference it uses.
///
/// A tell is delivered at most once. It is lost if the link fails or the actor does not accept it.
/// Every loss is counted in a [`LinkCount`](super::LinkCount), at the sender if the sender can
/// detect it.
pub struct RemoteRef<M> {
    target: Arc<Target>,
    name: Arc<str>,
    takes: PhantomData<fn(M)>,
}

impl<M: RemoteMessage> RemoteRef<M> {
    pub(crate) fn new(target: Arc<Target>, name: Arc<str>) -> Self {
        Self {
            target,
            name,
            takes: PhantomData,
        }
    }

    /// Returns a reference to the same actor that uses another [lane](Lane). Messages on different
    /// lanes have no order between them.
    #[must_use]
    pub fn on(&self, lane: Lane) -> Self {
        Self::new(self.target.on(lane), self.name.clone())
    }

    /// Returns the lane that this reference uses.
    pub fn lane(&self) -> Lane {
        self.target.peer.lane
    }

    /// Queues `message` for the link without waiting.
    ///
    /// The message is returned if the remote mailbox has no credit, the link's queue is full, or
    /// other senders are waiting in [`tell`](Self::tell).
    ///
    /// # Errors
    ///
    /// See [`RemoteTellError`]. An unknown name or a wrong type is detected only after this method
    /// has returned `Ok`, and is counted as [`MessagesNacked`](super::LinkCount::MessagesNacked).
    pub fn try_tell(&self, message: M) -> Result<(), RemoteTellError<M>> {
        let otherwise = |message, outgoing| self.try_send(message, outgoing);
        self.target
            .encode_plain(message, |_bytes| Ok(()), otherwise)
    }

    /// Like [`try_tell`](Self::try_tell), but sends a context with the message.
    ///
    /// The deadline is sent as the remaining time, so transit time is not subtracted. A trace
    /// parent of more than 64 bytes is omitted.
    ///
    /// # Errors
    ///
    /// The same as for [`try_tell`](Self::try_tell).
    pub fn try_tell_with(
        &self,
        message: M,
        context: MessageContext,
    ) -> Result<(), RemoteTellError<M>> {
        let outgoing = self.target.encode(&message, Some(context), None);
        self.try_send(message, outgoing)
    }

    /// Like [`try_tell`](Self::try_tell), for a caller that sends a returned message again.
    ///
    /// If the channel is full, a message with replies stays in the channel's queue, and the result
    /// is `Ok(false)`. To keep that queue bounded, the caller must then await a
    /// [`tell`](Self::tell) before it calls this again.
    ///
    /// # Errors
    ///
    /// The same as for [`try_tell`](Self::try_tell).
    #[doc(hidden)]
    #[inline]
    pub fn offer(
        &self,
        message: M,
        context: Option<&MessageContext>,
    ) -> Result<bool, RemoteTellError<M>> {
        let Some(context) = context else {
            let otherwise = |message, outgoing| self.offer_encoded(message, outgoing);
            return self
                .target
                .encode_plain(message, |_bytes| Ok(true), otherwise);
        };
        let outgoing = self
            .target
            .encode(&message, Some(context.once_more()), None);
        self.offer_encoded(message, outgoing)
    }

    #[inline(never)]
    fn offer_encoded(
        &self,
        message: M,
        outgoing: Result<Outgoing, CodecError>,
    ) -> Result<bool, RemoteTellError<M>> {
        match outgoing {
            Ok(outgoing) if !outgoing.replies().is_empty() => match self.target.send(outgoing) {
                Ok(ticket) => {
                    hand_over(message);
                    Ok(ticket.is_none())
                }
                Err((unsent, outgoing)) => {
                    outgoing.disarm();
                    Err(tell_error(unsent, message))
                }
            },
            outgoing => self.try_send(message, outgoing).map(|()| true),
        }
    }

    #[inline(never)]
    fn try_send(
        &self,
        message: M,
        outgoing: Result<Outgoing, CodecError>,
    ) -> Result<(), RemoteTellError<M>> {
        let outgoing = match outgoing {
            Ok(outgoing) => outgoing,
            Err(error) => return Err(RemoteTellError::from_encode(message, error)),
        };
        match self.target.try_send(outgoing) {
            Ok(()) => {
                hand_over(message);
                Ok(())
            }
            Err((unsent, outgoing)) => {
                outgoing.disarm();
                Err(tell_error(unsent, message))
            }
        }
    }

    /// Queues `message` for the link, and waits for credit and queue capacity if necessary.
    ///
    /// This call encodes the message, and queues it immediately if it can. Otherwise the returned
    /// future waits. Senders to one actor are served first come, first served, so the messages of
    /// one sender arrive in order. A slow actor delays only its own senders.
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped, the message is either already queued or dropped. Use
    /// [`RemoteTell::cancel`] to get it back.
    #[inline]
    pub fn tell(&self, message: M) -> RemoteTell<'_, M> {
        let otherwise = |message, outgoing| self.send(message, outgoing);
        RemoteTell {
            target: &self.target,
            stage: ManuallyDrop::new(self.target.encode_plain(message, Stage::sent, otherwise)),
        }
    }

    /// Like [`tell`](Self::tell), but sends a context with the message. See
    /// [`try_tell_with`](Self::try_tell_with).
    pub fn tell_with(&self, message: M, context: MessageContext) -> RemoteTell<'_, M> {
        let outgoing = self.target.encode(&message, Some(context), None);
        RemoteTell {
            target: &self.target,
            stage: ManuallyDrop::new(self.send(message, outgoing)),
        }
    }

    #[inline(never)]
    fn send(&self, message: M, outgoing: Result<Outgoing, CodecError>) -> Stage<M> {
        match outgoing {
            Err(error) => Stage::failed(RemoteTellError::from_encode(message, error)),
            Ok(outgoing) => {
                let bytes = outgoing.payload.len();
                match self.target.send(outgoing) {
                    Ok(None) => {
                        hand_over(message);
                        Stage::sent(bytes)
                    }
                    Ok(Some(ticket)) => Stage::waiting(message, ticket),
                    Err((unsent, outgoing)) => {
                        outgoing.disarm();
                        Stage::failed(tell_error(unsent, message))
                    }
                }
            }
        }
    }

    /// Resends `message` until its handler has returned `Ok`. See [`RemoteDelivery`].
    pub fn deliver(&self, message: M) -> RemoteDelivery<'_, M> {
        RemoteDelivery::new(&self.target, message)
    }

    /// Sends a request and waits for the reply. `question` builds the message around a [`Reply`].
    /// See [`RemoteAsk`].
    pub fn ask<T, F>(&self, question: F) -> RemoteAsk<'_, M, T, F>
    where
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M,
    {
        RemoteAsk::new(&self.target, question)
    }

    /// Monitors the exits of the actor. Events use the [control lane](Lane::Control), so they can
    /// overtake messages. See [`RemoteMonitor`].
    pub fn monitor(&self) -> RemoteMonitor {
        RemoteMonitor::new(self.target.on(Lane::Control))
    }
}

impl<M> RemoteRef<M> {
    /// Returns the name and boot of the actor's node.
    pub fn node(&self) -> &NodeId {
        &self.target.peer.id
    }

    /// Returns the name under which the actor is exposed.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the links of the node that holds this reference, unless they were dropped.
    #[doc(hidden)]
    pub fn links(&self) -> Option<Arc<Shared>> {
        self.target.peer.links()
    }

    /// Returns whether the link to the actor's node is established.
    #[doc(hidden)]
    pub fn is_connected(&self) -> bool {
        self.target.peer.is_open()
    }

    /// Returns whether the last link to the actor's node has failed, and no new one is established.
    /// In that case, it also dials again.
    #[doc(hidden)]
    pub fn redial_if_broken(&self) -> bool {
        self.target.peer.redial_if_broken()
    }

    /// Dials the actor's node once if necessary, and waits for a round trip. The future stays
    /// pending if the dial fails.
    #[doc(hidden)]
    pub async fn connect(&self) {
        self.target.peer.echo().await;
    }
}

thread_local! {
    /// The weighted number of messages that this thread has sent since it last consumed a unit of
    /// tokio's cooperative budget.
    static SENT: Cell<usize> = const { Cell::new(0) };
}

/// The number of small messages that cost one unit of the cooperative budget.
const MESSAGES_A_UNIT: usize = 4;
/// The number of bytes that weigh as much as one additional message.
const BYTES_A_MESSAGE: usize = 256;

/// Returns whether to consume cooperative budget, which may yield to other tasks. One of them is
/// the link's writer, which should find a large batch when it runs.
#[inline]
fn is_turn_over(bytes: usize) -> bool {
    let now = SENT.load() + 1 + bytes / BYTES_A_MESSAGE;
    let is_over = now >= MESSAGES_A_UNIT;
    SENT.store(if is_over { 0 } else { now });
    is_over
}

fn tell_error<M>(unsent: Unsent, message: M) -> RemoteTellError<M> {
    match unsent {
        Unsent::Full | Unsent::TooManyAsks | Unsent::TooManyChannels => {
            RemoteTellError::Full(message)
        }
        Unsent::TooLarge { bytes_max } => RemoteTellError::TooLarge { message, bytes_max },
        Unsent::Disconnected => RemoteTellError::Disconnected(message),
        Unsent::NodeDown => RemoteTellError::NodeDown(message),
        Unsent::ShutDown => RemoteTellError::ShutDown(message),
    }
}

impl<M> Clone for RemoteRef<M> {
    fn clone(&self) -> Self {
        Self {
            target: self.target.clone(),
            name: self.name.clone(),
            takes: PhantomData,
        }
    }
}

impl<M> PartialEq for RemoteRef<M> {
    /// Compares the actor's name, the node and its boot.
    fn eq(&self, other: &Self) -> bool {
        self.node() == other.node() && self.name == other.name
    }
}

impl<M> Eq for RemoteRef<M> {}

impl<M> Hash for RemoteRef<M> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.node().hash(state);
        self.name.hash(state);
    }
}

/// Lets a [`Recipient`] send to a remote actor as to a local one.
impl<T: Send + 'static, M: RemoteMessage + From<T>> Deliver<T> for RemoteRef<M> {
    fn try_deliver(&self, message: T) -> Result<(), TellError<()>> {
        self.try_tell(M::from(message))
            .map_err(RemoteTellError::into_local)
    }

    fn deliver(&self, message: T) -> RecipientTell<'_> {
        // The tell starts before the first poll, so that a later one cannot overtake it.
        let telling = self.tell(M::from(message));
        Box::pin(async move { telling.await.map_err(RemoteTellError::into_local) })
    }

    fn path(&self) -> Arc<str> {
        format!("{self:?}").into()
    }
}

impl<M: RemoteMessage> RemoteRef<M> {
    /// Returns a [`Recipient`] for any type `T` that converts into the actor's messages. It is used
    /// like a local recipient.
    pub fn recipient<T: Send + 'static>(&self) -> Recipient<T>
    where
        M: From<T>,
    {
        Recipient::of(self.clone())
    }
}

impl<M: RemoteMessage> Monitorable<M> for RemoteRef<M> {
    fn attach_monitor(&self, request: MonitorRequest<'_>) {
        self.monitor().forward_to(request.into_feed());
    }
}

impl<M> fmt::Debug for RemoteRef<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "RemoteRef({} on {})", self.name, self.node())
    }
}

/// The future of [`RemoteRef::tell`].
#[must_use = "a full remote mailbox makes the sender wait: await it"]
pub struct RemoteTell<'a, M> {
    target: &'a Target,
    /// It is dropped manually, so that dropping a completed tell costs only a check.
    stage: ManuallyDrop<Stage<M>>,
}

/// The state of a tell. It is kept small, because most tells are sent before the first poll.
enum Stage<M> {
    /// The message was sent, and the sender need not yield yet.
    Sent,
    /// The message was sent, and the sender must consume cooperative budget.
    TurnIsOver,
    Failed(Box<RemoteTellError<M>>),
    Waiting(Box<WaitingTell<M>>),
    Taken,
}

/// A tell that waits for credit or queue capacity.
struct WaitingTell<M> {
    message: M,
    ticket: Arc<Ticket>,
    wait: ExternalWait,
}

impl<M> Stage<M> {
    #[inline]
    fn sent(bytes: usize) -> Self {
        if is_turn_over(bytes) {
            Self::TurnIsOver
        } else {
            Self::Sent
        }
    }

    #[cold]
    fn failed(error: RemoteTellError<M>) -> Self {
        Self::Failed(Box::new(error))
    }

    #[cold]
    fn waiting(message: M, ticket: Arc<Ticket>) -> Self {
        Self::Waiting(Box::new(WaitingTell {
            message,
            ticket,
            wait: ExternalWait::default(),
        }))
    }
}

impl<M> RemoteTell<'_, M> {
    /// Returns the message if it has not been queued for the link yet. Returns `None` if it was
    /// queued, or was already returned in an error.
    pub fn cancel(mut self) -> Option<M> {
        self.take_back()
    }

    #[cold]
    #[inline(never)]
    fn give_up(&mut self) {
        drop(self.take_back());
    }

    fn take_back(&mut self) -> Option<M> {
        match std::mem::replace(&mut *self.stage, Stage::Taken) {
            Stage::Failed(error) => Some(error.into_message()),
            Stage::Waiting(waiting) => {
                let WaitingTell {
                    message, ticket, ..
                } = *waiting;
                if self.target.cancel(&ticket) {
                    return Some(message);
                }
                // The message has left the wait queue, so it was sent or has failed.
                match ticket.poll(Waker::noop()) {
                    Poll::Ready(Ok(())) => {
                        hand_over(message);
                        None
                    }
                    Poll::Ready(Err(_)) | Poll::Pending => Some(message),
                }
            }
            Stage::Sent | Stage::TurnIsOver | Stage::Taken => None,
        }
    }

    #[cold]
    fn poll_slow(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), RemoteTellError<M>>> {
        let stage = std::mem::replace(&mut *self.stage, Stage::Taken);
        if let Stage::TurnIsOver | Stage::Failed(_) = stage {
            match coop::poll_proceed(cx) {
                Poll::Ready(turn) => turn.made_progress(),
                // A sender that never waits must yield sometimes, above all to the link's writer.
                Poll::Pending => {
                    *self.stage = stage;
                    return Poll::Pending;
                }
            }
        }
        match stage {
            Stage::Sent | Stage::TurnIsOver => Poll::Ready(Ok(())),
            Stage::Failed(error) => Poll::Ready(Err(*error)),
            Stage::Waiting(mut waiting) => {
                match poll_ticket(self.target, &waiting.ticket, &mut waiting.wait, cx) {
                    Poll::Ready(Ok(())) => {
                        hand_over(waiting.message);
                        Poll::Ready(Ok(()))
                    }
                    Poll::Ready(Err(unsent)) => {
                        Poll::Ready(Err(tell_error(unsent, waiting.message)))
                    }
                    Poll::Pending => {
                        *self.stage = Stage::Waiting(waiting);
                        Poll::Pending
                    }
                }
            }
            Stage::Taken => panic!("a tell was polled after completion"),
        }
    }
}

/// Polls the ticket of a tell. The tell is withdrawn if that must end a deadlock.
fn poll_ticket(
    target: &Target,
    ticket: &Arc<Ticket>,
    wait: &mut ExternalWait,
    cx: &mut Context<'_>,
) -> Poll<Result<(), Unsent>> {
    // A probe would miss a tell that has a waker of its own, as in a `FuturesUnordered`.
    wait.report(&TellTo(target));
    if wait.poll_ended(cx).is_ready() && target.cancel(ticket) {
        return Poll::Ready(Err(Unsent::Full));
    }
    ticket.poll(cx.waker())
}

impl<M> Unpin for RemoteTell<'_, M> {}

impl<M> Future for RemoteTell<'_, M> {
    type Output = Result<(), RemoteTellError<M>>;

    #[inline]
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        match *self.stage {
            Stage::Sent => {
                // There is nothing to drop.
                std::mem::forget(std::mem::replace(&mut *self.stage, Stage::Taken));
                Poll::Ready(Ok(()))
            }
            _ => self.poll_slow(cx),
        }
    }
}

impl<M> Drop for RemoteTell<'_, M> {
    #[inline]
    fn drop(&mut self) {
        if let Stage::Failed(_) | Stage::Waiting(_) = *self.stage {
            self.give_up();
        }
    }
}

impl<M> fmt::Debug for RemoteTell<'_, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &*self.stage {
            Stage::Sent | Stage::TurnIsOver => f.write_str("RemoteTell(Ok(()))"),
            Stage::Failed(error) => write!(f, "RemoteTell(Err({error:?}))"),
            Stage::Waiting(_) => f.write_str("RemoteTell(waiting)"),
            Stage::Taken => f.write_str("RemoteTell(taken)"),
        }
    }
}
