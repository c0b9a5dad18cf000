//! [`ClusterRef`], a reference to an actor on any node of the cluster.

use std::{fmt, sync::Arc};

use treewarden_runtime::{
    ActorRef, Deliver, Recipient, RecipientTell, Tell, TellError, plumbing::DirectTell,
};

use super::entry::Address;
use crate::remote::{RemoteMessage, RemoteRef, RemoteTell, RemoteTellError};

/// A reference to a local or remote actor that was found by name or in a group.
///
/// To call the actor, convert this reference with `From` into its generated client or an
/// [`ActorHandle`](crate::ActorHandle). Use it directly to find out where the actor runs.
///
/// Messages to a local actor do not use the network. Each variant has the guarantees of the
/// reference that it contains.
pub enum ClusterRef<M> {
    /// An actor on this node.
    Local(ActorRef<M>),
    /// An actor on another node.
    Remote(RemoteRef<M>),
}

impl<M: RemoteMessage> ClusterRef<M> {
    /// Queues `message` without waiting, in the local mailbox or for the link. A remote mailbox
    /// must have credit.
    ///
    /// # Errors
    ///
    /// Returns the message in a [`ClusterTellError`].
    pub fn try_tell(&self, message: M) -> Result<(), ClusterTellError<M>> {
        match self {
            Self::Local(actor) => actor.try_tell(message).map_err(ClusterTellError::Local),
            Self::Remote(actor) => actor.try_tell(message).map_err(ClusterTellError::Remote),
        }
    }

    /// Queues `message`, and waits for capacity if necessary.
    ///
    /// # Errors
    ///
    /// Returns the message in a [`ClusterTellError`].
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped, the message is either already queued or dropped.
    pub async fn tell(&self, message: M) -> Result<(), ClusterTellError<M>> {
        match self {
            Self::Local(actor) => {
                let tell = DirectTell::new(actor.tell(message), Tell::cancel);
                tell.await.map_err(ClusterTellError::Local)
            }
            Self::Remote(actor) => {
                let tell = DirectTell::new(actor.tell(message), RemoteTell::cancel);
                tell.await.map_err(ClusterTellError::Remote)
            }
        }
    }

    /// Returns whether the actor is on this node.
    pub fn is_local(&self) -> bool {
        matches!(self, Self::Local(_))
    }
}

/// Lets a [`Recipient`](treewarden_runtime::Recipient) send to local and remote actors in the same
/// way.
impl<T: Send + 'static, M: RemoteMessage + From<T>> Deliver<T> for ClusterRef<M> {
    fn try_deliver(&self, message: T) -> Result<(), TellError<()>> {
        self.try_tell(M::from(message)).map_err(plain)
    }

    fn deliver(&self, message: T) -> RecipientTell<'_> {
        // The tell starts before the first poll, so that a later one cannot overtake it.
        match self {
            Self::Local(actor) => {
                let telling = actor.tell(M::from(message));
                Box::pin(async move { telling.await.map_err(|error| error.map(drop)) })
            }
            Self::Remote(actor) => Deliver::deliver(actor, message),
        }
    }

    fn path(&self) -> Arc<str> {
        format!("{self:?}").into()
    }
}

/// Converts the error to the equivalent error of the local runtime.
fn plain<M>(error: ClusterTellError<M>) -> TellError<()> {
    match error {
        ClusterTellError::Local(error) => error.map(drop),
        ClusterTellError::Remote(error) => error.into_local(),
    }
}

impl<M: RemoteMessage> ClusterRef<M> {
    /// Returns a [`Recipient`] for any type `T` that converts into the actor's messages.
    pub fn recipient<T: Send + 'static>(&self) -> Recipient<T>
    where
        M: From<T>,
    {
        match self {
            Self::Local(actor) => actor.recipient(),
            Self::Remote(actor) => actor.recipient(),
        }
    }
}

impl<M> Clone for ClusterRef<M> {
    fn clone(&self) -> Self {
        match self {
            Self::Local(actor) => Self::Local(actor.clone()),
            Self::Remote(actor) => Self::Remote(actor.clone()),
        }
    }
}

impl<M: Send + 'static> fmt::Debug for ClusterRef<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Local(actor) => write!(f, "ClusterRef({})", actor.path()),
            Self::Remote(actor) => {
                let node = actor.node().clone();
                let target = actor.name().to_owned();
                write!(f, "ClusterRef({})", Address { node, target })
            }
        }
    }
}

/// The error of a tell through a [`ClusterRef`]. It contains the message, which was not sent.
#[derive(Clone, PartialEq, Eq, thiserror::Error)]
pub enum ClusterTellError<M> {
    /// The error of a local tell.
    #[error("{0}")]
    Local(TellError<M>),
    /// The error of a remote tell.
    #[error("{0}")]
    Remote(RemoteTellError<M>),
}

impl<M> ClusterTellError<M> {
    /// Returns the message.
    pub fn into_message(self) -> M {
        match self {
            Self::Local(error) => error.into_message(),
            Self::Remote(error) => error.into_message(),
        }
    }

    /// Returns whether the mailbox or link was full, so that a later attempt may succeed.
    pub fn is_full(&self) -> bool {
        matches!(
            self,
            Self::Local(TellError::Full(_)) | Self::Remote(RemoteTellError::Full(_))
        )
    }
}

impl<M> fmt::Debug for ClusterTellError<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ClusterTellError({self})")
    }
}
