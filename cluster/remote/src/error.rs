//! The errors of sending, asking and exposing, and of links.

use std::{fmt, io, sync::Arc};

use treewarden_runtime::{AskError, TellError, plumbing::routing::Outcome};

use super::{
    codec::CodecError,
    frame::{FrameError, Nack, OpenRefusal, Refusal},
};
use treewarden_membership::swim::NodeId;

use crate::transport::{self, Blame};

/// MessagePack writes a `Vec<u8>` as a sequence of numbers, so the limit can surprise its sender.
const USE_BYTES: &str = " (a `Vec<u8>` can take twice its length, and `Bytes` does not)";

/// The error of a remote tell. It contains the message, which was not sent.
#[derive(Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RemoteTellError<M> {
    /// The remote mailbox has no credit left, or the link's queue is full.
    /// [`tell`](super::RemoteRef::tell) waits in these cases, and returns this error only at
    /// [`channels_max`](super::LinkConfig::channels_max), or at
    /// [`asks_max`](super::LinkConfig::asks_max) if the message contains a reply. It also returns
    /// it in a deadlock across nodes, once the mailbox has used up its overdraft.
    #[error("the remote mailbox or the link is full; the message was not sent")]
    Full(M),
    /// The encoded message exceeds the size limit of the link.
    #[error(
        "the message exceeds the link's limit of {bytes_max} bytes; it was not sent{USE_BYTES}"
    )]
    TooLarge {
        /// The message.
        message: M,
        /// The limit in bytes.
        bytes_max: usize,
    },
    /// The message failed to serialize, or is nested deeper than [`DEPTH_MAX`](crate::DEPTH_MAX).
    #[error("the message cannot be encoded ({error}); it was not sent")]
    Unencodable {
        /// The message.
        message: M,
        /// The encoder's error message.
        error: String,
    },
    /// The link was lost or failed to connect while the message was waiting. Sending the message
    /// again reconnects.
    #[error("there is no link to the node; the message was not sent")]
    Disconnected(M),
    /// The target boot is down and never returns. The node may return under a new boot.
    #[error("the node is down; the message was not sent")]
    NodeDown(M),
    /// This node has been shut down.
    #[error("this node is shut down; the message was not sent")]
    ShutDown(M),
    /// The name had no reachable holder in time, or the router has no eligible member.
    #[error("no actor is available for {target}; the message was not sent")]
    NoReceiver {
        /// The message.
        message: M,
        /// A description of the name or the router.
        target: Arc<str>,
    },
}

impl<M> RemoteTellError<M> {
    /// Returns the message.
    pub fn into_message(self) -> M {
        match self {
            Self::Full(message)
            | Self::TooLarge { message, .. }
            | Self::Unencodable { message, .. }
            | Self::NoReceiver { message, .. }
            | Self::Disconnected(message)
            | Self::NodeDown(message)
            | Self::ShutDown(message) => message,
        }
    }

    /// Returns the same error with another message.
    #[doc(hidden)]
    pub fn map<N>(self, convert: impl FnOnce(M) -> N) -> RemoteTellError<N> {
        match self {
            Self::Full(message) => RemoteTellError::Full(convert(message)),
            Self::TooLarge { message, bytes_max } => {
                let message = convert(message);
                RemoteTellError::TooLarge { message, bytes_max }
            }
            Self::Unencodable { message, error } => {
                let message = convert(message);
                RemoteTellError::Unencodable { message, error }
            }
            Self::Disconnected(message) => RemoteTellError::Disconnected(convert(message)),
            Self::NodeDown(message) => RemoteTellError::NodeDown(convert(message)),
            Self::ShutDown(message) => RemoteTellError::ShutDown(convert(message)),
            Self::NoReceiver { message, target } => {
                let message = convert(message);
                RemoteTellError::NoReceiver { message, target }
            }
        }
    }

    /// Converts this to the equivalent error of a local tell.
    #[doc(hidden)]
    pub fn into_local(self) -> TellError<()> {
        match self {
            Self::Full(_) => TellError::Full(()),
            Self::TooLarge { .. } | Self::Unencodable { .. } => TellError::TooHeavy(()),
            // The link may be restored later.
            Self::Disconnected(_) | Self::NoReceiver { .. } => TellError::Stopped(()),
            Self::NodeDown(_) | Self::ShutDown(_) => TellError::Gone(()),
        }
    }

    #[doc(hidden)]
    pub fn from_encode(message: M, error: CodecError) -> Self {
        match error {
            CodecError::TooLarge { bytes_max } => Self::TooLarge { message, bytes_max },
            CodecError::Failed(error) => Self::Unencodable { message, error },
        }
    }
}

impl<M> fmt::Debug for RemoteTellError<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "RemoteTellError({self})")
    }
}

/// The reason why a remote ask has no reply.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RemoteAskError {
    /// An error that a local ask can also have, or [`AskError::Disconnected`].
    #[error("{0}")]
    Ask(AskError),
    /// The name is not exposed, or the actor accepts another type or version of message. The
    /// request was not handled.
    #[error("{}; the request was not handled", not_opened(.0))]
    NotOpened(OpenRefusal),
    /// The peer could not decode the request as the type that its name and version identify. The
    /// request was not handled.
    #[error("the other node could not decode the request; it was not handled")]
    Undecodable,
    /// The encoded request exceeds the size limit of the link. It was not sent.
    #[error(
        "the request exceeds the link's limit of {bytes_max} bytes; it was not sent{USE_BYTES}"
    )]
    TooLarge {
        /// The limit in bytes.
        bytes_max: usize,
    },
    /// The request failed to serialize, or is nested deeper than [`DEPTH_MAX`](crate::DEPTH_MAX).
    /// It was not sent.
    #[error("the request cannot be encoded ({error}); it was not sent")]
    Unencodable {
        /// The encoder's error message.
        error: String,
    },
    /// The request was handled, but its reply exceeds the size limit of this node, or the other
    /// node has too many replies queued for this one.
    #[error(
        "the request was handled, but its reply of {bytes} bytes exceeds the link's limit for one reply or for all queued replies"
    )]
    AnswerTooLarge {
        /// The size of the reply in bytes.
        bytes: u64,
    },
    /// The maximum number of asks to that node is pending. The request was not sent.
    #[error(
        "the limit of {asks_max} pending asks to that node is reached; the request was not sent"
    )]
    TooManyAsks {
        /// The limit.
        asks_max: usize,
    },
    /// The target boot was down before the request was sent.
    #[error("the node is down; the request was not sent")]
    NodeDown,
    /// This node has been shut down. The request was not sent.
    #[error("this node is shut down; the request was not sent")]
    ShutDown,
    /// No link to the actor's node could be opened. The request was not sent. Only an `ActorHandle`
    /// or a generated client returns this; other references return [`AskError::Disconnected`].
    #[error("failed to connect to the actor's node; the request was not sent")]
    NotConnected,
    /// The name had no reachable holder in time, or the router has no eligible member. The request
    /// was not handled.
    #[error("no actor is available for {target}; the request was not handled")]
    NoReceiver {
        /// A description of the name or the router.
        target: Arc<str>,
    },
}

fn not_opened(refusal: &OpenRefusal) -> String {
    match refusal {
        OpenRefusal::UnknownTarget => "nothing is exposed under this name on that node".into(),
        OpenRefusal::WrongType => "the actor accepts another message type".into(),
        OpenRefusal::WrongVersion { takes } => {
            format!("the actor accepts version {takes} of this message type")
        }
        OpenRefusal::TooManyChannels => {
            "that node accepts messages for no further actors; raise channels_max there".into()
        }
    }
}

impl RemoteAskError {
    /// Returns `true` if the request was certainly not handled, so that it is safe to send it
    /// again, to any actor.
    pub fn is_safe_to_retry(&self) -> bool {
        match self {
            Self::Ask(error) => error.is_safe_to_retry(),
            Self::AnswerTooLarge { .. } => false,
            Self::NotOpened(_)
            | Self::Undecodable
            | Self::TooLarge { .. }
            | Self::Unencodable { .. }
            | Self::TooManyAsks { .. }
            | Self::NotConnected
            | Self::NodeDown
            | Self::NoReceiver { .. }
            | Self::ShutDown => true,
        }
    }

    /// Returns whether the failure is attributable to the actor, its node or the network. It is not
    /// if this node or the request is at fault, or if the actor deliberately rejects work.
    #[doc(hidden)]
    pub fn blames_target(&self) -> bool {
        match self {
            Self::Ask(error) => Outcome::of(error) == Outcome::Failed,
            // These fail immediately, so a caller that keeps asking fails at a high rate.
            Self::NotOpened(_) | Self::Undecodable | Self::NotConnected | Self::NodeDown => true,
            Self::TooLarge { .. }
            | Self::Unencodable { .. }
            | Self::AnswerTooLarge { .. }
            | Self::TooManyAsks { .. }
            | Self::NoReceiver { .. }
            | Self::ShutDown => false,
        }
    }

    /// Returns the error for the references whose callers expect `Disconnected` after a failed dial.
    #[doc(hidden)]
    #[must_use]
    pub fn without_not_connected(self) -> Self {
        match self {
            Self::NotConnected => AskError::Disconnected.into(),
            error => error,
        }
    }

    pub(crate) fn from_encode(error: CodecError) -> Self {
        match error {
            CodecError::TooLarge { bytes_max } => Self::TooLarge { bytes_max },
            CodecError::Failed(error) => Self::Unencodable { error },
        }
    }

    pub(crate) fn from_nack(nack: Nack) -> (AskError, Option<Self>) {
        match nack {
            Nack::Undecodable => (AskError::Dead, Some(Self::Undecodable)),
            Nack::Full | Nack::TooHeavy => (AskError::Refused, None),
            Nack::Stopped | Nack::Gone => (AskError::Dead, None),
        }
    }
}

impl From<AskError> for RemoteAskError {
    fn from(error: AskError) -> Self {
        Self::Ask(error)
    }
}

impl From<RemoteAskError> for AskError {
    /// Converts to a local error. That error is safe to retry only if the request was not handled,
    /// and a retry can succeed.
    fn from(error: RemoteAskError) -> Self {
        match error {
            RemoteAskError::Ask(error) => error,
            RemoteAskError::AnswerTooLarge { .. } => Self::NoReply,
            RemoteAskError::TooLarge { bytes_max } => Self::TooLarge {
                bytes_max: bytes_max.try_into().unwrap_or(u32::MAX),
            },
            RemoteAskError::Unencodable { .. } => Self::NotEncoded,
            RemoteAskError::TooManyAsks { .. } => Self::Refused,
            RemoteAskError::NotOpened(_)
            | RemoteAskError::Undecodable
            | RemoteAskError::NotConnected
            | RemoteAskError::NodeDown
            | RemoteAskError::NoReceiver { .. }
            | RemoteAskError::ShutDown => Self::Dead,
        }
    }
}

/// The reason why an actor was not exposed. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ExposeError {
    /// Another actor is exposed under this name.
    #[error("another actor is exposed as {name:?}")]
    NameTaken {
        /// The name.
        name: Arc<str>,
    },
    /// The name is not exposed, or belongs to another actor.
    #[error("the actor is not exposed as {name:?}: expose it first")]
    NotExposed {
        /// The name.
        name: Arc<str>,
    },
    /// The name is empty or longer than [`TARGET_BYTES_MAX`](super::TARGET_BYTES_MAX).
    #[error(
        "an exposed name must have 1 to {} bytes, not {bytes}",
        crate::config::TARGET_BYTES_MAX
    )]
    NameLength {
        /// The length of the name in bytes.
        bytes: usize,
    },
}

/// The reason why a link failed to connect or ended.
#[derive(Clone, Debug)]
pub(crate) enum LinkError {
    /// Membership has no address for the node.
    Unlocated,
    /// Membership reports that the node is down.
    NodeDown,
    /// This node is shutting down.
    ShutDown,
    /// An I/O operation failed.
    Io(Arc<io::Error>),
    /// Nothing was received, or nothing could be written, for too long.
    Silent,
    /// A partly received frame was not completed in time.
    FrameTooSlow,
    /// This side refused.
    Refused(Refusal),
    /// The other side refused.
    WasRefused(Refusal),
    /// The peer sent an invalid frame.
    Frame(FrameError),
    /// The peer violated the protocol, for example with an unexpected frame or a credit overrun.
    Rules(&'static str),
    /// The peer closed the link gracefully.
    Goodbye,
    /// The link was replaced by a newer link, or by a newer boot of this node.
    Replaced,
}

impl fmt::Display for LinkError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unlocated => f.write_str("the address of the node is unknown"),
            Self::NodeDown => f.write_str("the node is down"),
            Self::ShutDown => f.write_str("this node is shut down"),
            Self::Io(error) => error.fmt(f),
            Self::Silent => f.write_str("the peer was silent for too long"),
            Self::FrameTooSlow => f.write_str("the peer took too long to send a frame"),
            Self::Refused(why) => write!(f, "refused: {why}"),
            Self::WasRefused(why) => write!(f, "refused by the peer: {why}"),
            Self::Frame(error) => error.fmt(f),
            Self::Rules(rule) => write!(f, "the peer violated the protocol: {rule}"),
            Self::Goodbye => f.write_str("closed by the peer"),
            Self::Replaced => f.write_str("replaced by a newer link or boot"),
        }
    }
}

impl From<io::Error> for LinkError {
    fn from(error: io::Error) -> Self {
        match transport::blames(&error) {
            Some(Blame::Them) => Self::Refused(Refusal::WrongCertificate),
            Some(Blame::Us) => Self::WasRefused(Refusal::WrongCertificate),
            None => Self::Io(Arc::new(error)),
        }
    }
}

impl From<FrameError> for LinkError {
    fn from(error: FrameError) -> Self {
        Self::Frame(error)
    }
}

/// The error for monitoring a name that is not exposed.
///
/// It is the reason of a [`Gone`](treewarden_runtime::MonitorEvent::Gone) event. Extract it with
/// [`Failure::downcast_ref`](treewarden_runtime::Failure::downcast_ref).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("nothing is exposed as {target:?} on {node}")]
#[non_exhaustive]
pub struct UnknownTarget {
    /// The node that was asked.
    pub node: NodeId,
    /// The name.
    pub target: Arc<str>,
}
