//! [`Recipient`]: a reference that is typed by the value it accepts, not by its actor.

use std::{any::TypeId, fmt, future::Future, pin::Pin, sync::Arc};

use tokio::sync::mpsc;

use crate::{
    actor::{host::Hosted, reference::ActorRef},
    message::{
        envelope::{Envelope, MessageContext, ReservationGuard},
        error::TellError,
    },
};

/// A type-erased receiver of `T`, such as an actor whose messages convert from that type.
///
/// It costs one dynamic call for each message, and a boxed future for a [`tell`](Self::tell).
pub struct Recipient<T> {
    target: Arc<dyn Receive<T>>,
}

/// The future of [`Recipient::tell`].
pub type RecipientTell<'a> = Pin<Box<dyn Future<Output = Result<(), TellError<()>>> + Send + 'a>>;

/// The identity of a [`Recipient`], which only equal recipients share for as long as it exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RecipientId {
    address: usize,
    wrap: TypeId,
}

trait Receive<T>: Send + Sync {
    fn try_tell(&self, message: T) -> Result<(), TellError<()>>;
    fn tell(&self, message: T) -> RecipientTell<'_>;
    fn address(&self) -> usize;
    fn path(&self) -> Arc<str>;
    /// Returns whether the target is known to be permanently closed.
    fn is_gone(&self) -> bool;

    /// Returns the type of the function that makes an actor's messages.
    fn wrap_type(&self) -> TypeId {
        TypeId::of::<()>()
    }

    /// Returns the address of the target, if that is a local actor.
    fn hosted(&self) -> Option<Arc<dyn Hosted>> {
        None
    }

    /// Queues a message beyond the capacity. Returns it unless the target is a local actor.
    fn tell_reserved(&self, message: T, slot: ReservationGuard) -> Option<(T, ReservationGuard)> {
        Some((message, slot))
    }
}

/// A local actor, with the function that makes a message from a value.
struct Wrapping<M, F> {
    actor: ActorRef<M>,
    wrap: F,
}

impl<T, M, F> Receive<T> for Wrapping<M, F>
where
    M: Send + 'static,
    F: Fn(T) -> M + Send + Sync + 'static,
{
    fn try_tell(&self, message: T) -> Result<(), TellError<()>> {
        let told = self.actor.try_tell((self.wrap)(message));
        told.map_err(|error| error.map(drop))
    }

    fn tell(&self, message: T) -> RecipientTell<'_> {
        let telling = self.actor.tell((self.wrap)(message));
        Box::pin(async move { telling.await.map_err(|error| error.map(drop)) })
    }

    fn address(&self) -> usize {
        self.actor.cell.address()
    }

    fn wrap_type(&self) -> TypeId {
        TypeId::of::<F>()
    }

    fn path(&self) -> Arc<str> {
        self.actor.path()
    }

    fn is_gone(&self) -> bool {
        self.actor.is_gone()
    }

    fn hosted(&self) -> Option<Arc<dyn Hosted>> {
        Some(self.actor.cell.clone())
    }

    fn tell_reserved(&self, message: T, slot: ReservationGuard) -> Option<(T, ReservationGuard)> {
        let mut context = MessageContext::new();
        context.reservation = Some(slot);
        // A closed mailbox refuses it. The message is no user's, so it is no dead letter.
        let _ = (self.actor.cell.queue).force_push(Envelope::with((self.wrap)(message), context));
        None
    }
}

/// A custom target of a [`Recipient`], such as a reference to an actor on another node.
pub trait Deliver<T>: Send + Sync + 'static {
    /// Sends a message without waiting.
    ///
    /// # Errors
    ///
    /// Returns the reason why the message was rejected. The message is not returned.
    fn try_deliver(&self, message: T) -> Result<(), TellError<()>>;
    /// Sends a message, and waits for capacity. Dropping the future either leaves the message
    /// queued, or drops it.
    fn deliver(&self, message: T) -> RecipientTell<'_>;
    /// Returns a human-readable name of the target.
    fn path(&self) -> Arc<str>;
}

struct Other<D>(D);

impl<T: Send + 'static, D: Deliver<T>> Receive<T> for Other<D> {
    fn try_tell(&self, message: T) -> Result<(), TellError<()>> {
        self.0.try_deliver(message)
    }

    fn tell(&self, message: T) -> RecipientTell<'_> {
        self.0.deliver(message)
    }

    fn address(&self) -> usize {
        std::ptr::from_ref(self).addr()
    }

    fn path(&self) -> Arc<str> {
        self.0.path()
    }

    fn is_gone(&self) -> bool {
        false
    }
}

/// Code outside actors can be a recipient as well.
impl<T: Send + 'static> Receive<T> for mpsc::Sender<T> {
    fn try_tell(&self, message: T) -> Result<(), TellError<()>> {
        self.try_send(message).map_err(|error| match error {
            mpsc::error::TrySendError::Full(_) => TellError::Full(()),
            mpsc::error::TrySendError::Closed(_) => TellError::Gone(()),
        })
    }

    fn tell(&self, message: T) -> RecipientTell<'_> {
        Box::pin(async move { self.send(message).await.map_err(|_| TellError::Gone(())) })
    }

    fn address(&self) -> usize {
        // A channel has no comparable identity, so use the sender's address, which never equals a
        // cell's.
        std::ptr::from_ref(self).addr()
    }

    fn path(&self) -> Arc<str> {
        "(a channel)".into()
    }

    fn is_gone(&self) -> bool {
        self.is_closed()
    }
}

impl<T: Send + 'static> From<mpsc::Sender<T>> for Recipient<T> {
    /// Creates a recipient from the sender of a tokio channel. Its clones are equal, but two
    /// recipients created from the same channel are not.
    fn from(sender: mpsc::Sender<T>) -> Self {
        Self {
            target: Arc::new(sender),
        }
    }
}

impl<T: Send + 'static> Recipient<T> {
    pub(crate) fn new<M: Send + 'static>(
        actor: ActorRef<M>,
        wrap: impl Fn(T) -> M + Send + Sync + 'static,
    ) -> Self {
        Self {
            target: Arc::new(Wrapping { actor, wrap }),
        }
    }

    /// Creates a recipient from a [`Deliver`] target. Its clones are equal, but two recipients
    /// created from the same target are not.
    #[must_use]
    pub fn of(target: impl Deliver<T>) -> Self {
        Self {
            target: Arc::new(Other(target)),
        }
    }

    /// Like [`ActorRef::try_tell`], but the error does not contain the message, which has been
    /// converted.
    pub fn try_tell(&self, message: T) -> Result<(), TellError<()>> {
        self.target.try_tell(message)
    }

    /// Like [`ActorRef::tell`], but the error does not contain the message, which has been
    /// converted.
    pub fn tell(&self, message: T) -> RecipientTell<'_> {
        self.target.tell(message)
    }

    pub(crate) fn is_gone(&self) -> bool {
        self.target.is_gone()
    }

    /// The path of the actor behind it.
    pub fn path(&self) -> Arc<str> {
        self.target.path()
    }
}

impl<T> Recipient<T> {
    /// Returns the address of the target, if that is a local actor.
    pub(crate) fn hosted(&self) -> Option<Arc<dyn Hosted>> {
        self.target.hosted()
    }

    /// Queues a message beyond the capacity. Returns it unless the target is a local actor.
    pub(crate) fn tell_reserved(
        &self,
        message: T,
        slot: ReservationGuard,
    ) -> Option<(T, ReservationGuard)> {
        self.target.tell_reserved(message, slot)
    }

    /// Returns the key under which a topic keeps this recipient.
    #[doc(hidden)]
    #[must_use]
    pub fn id(&self) -> RecipientId {
        RecipientId {
            address: self.target.address(),
            wrap: self.target.wrap_type(),
        }
    }
}

impl<T> Clone for Recipient<T> {
    fn clone(&self) -> Self {
        Self {
            target: self.target.clone(),
        }
    }
}

impl<T: Send + 'static> PartialEq for Recipient<T> {
    /// Recipients are equal if they refer to the same address, and make its messages with the same
    /// function.
    fn eq(&self, other: &Self) -> bool {
        self.id() == other.id()
    }
}

impl<T: Send + 'static> fmt::Debug for Recipient<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Recipient({})", self.path())
    }
}
