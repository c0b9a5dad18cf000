//! The errors of tells and asks.

use std::fmt;

/// The text of the errors of a routed tell, blocking or not, that found no worker.
pub(crate) const NO_WORKER_FOR_TELL: &str = "no worker is eligible: there are none, or all are \
    restarting, stopped or ejected; the message was not queued";

/// The same for a routed ask.
pub(crate) const NO_WORKER_FOR_ASK: &str = "no worker is eligible: there are none, or all are \
    restarting, stopped or ejected; the request was not sent";

/// Why a message was not accepted. The message is returned.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum TellError<M> {
    /// The mailbox is full, or it sheds load and does not expect to reach a message of this class
    /// in time.
    ///
    /// [`try_tell`](crate::ActorRef::try_tell) returns this under every policy that does not drop
    /// messages. [`tell`](crate::ActorRef::tell) returns it only if the policy is to refuse, or if
    /// it would wait forever. That happens if an actor tells itself in its own handler. It also
    /// happens if actors wait for each other in a cycle, once the mailbox has accepted 16,384
    /// messages beyond its capacity to let them continue. The log then names the cycle, and so
    /// does the failure of a handler that returns this error.
    Full(M),
    /// The message alone weighs more than the mailbox may hold, so it can never be accepted.
    TooHeavy(M),
    /// The address is stopped; its supervisor may start it again.
    Stopped(M),
    /// The address has ended and never comes back.
    Gone(M),
}

impl<M> TellError<M> {
    /// The message.
    pub fn into_message(self) -> M {
        match self {
            Self::Full(message)
            | Self::TooHeavy(message)
            | Self::Stopped(message)
            | Self::Gone(message) => message,
        }
    }

    /// Converts the message, and keeps the reason.
    pub fn map<N>(self, f: impl FnOnce(M) -> N) -> TellError<N> {
        match self {
            Self::Full(message) => TellError::Full(f(message)),
            Self::TooHeavy(message) => TellError::TooHeavy(f(message)),
            Self::Stopped(message) => TellError::Stopped(f(message)),
            Self::Gone(message) => TellError::Gone(f(message)),
        }
    }
}

impl<M> fmt::Display for TellError<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Full(_) => "the mailbox is full or overloaded; the message was not queued",
            Self::TooHeavy(_) => {
                "the message weighs more than the mailbox holds; it was not queued"
            }
            Self::Stopped(_) => "the actor is stopped; the message was not queued",
            Self::Gone(_) => "the actor is gone; the message was not queued",
        })
    }
}

impl<M> fmt::Debug for TellError<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Full(_) => "Full(..)",
            Self::TooHeavy(_) => "TooHeavy(..)",
            Self::Stopped(_) => "Stopped(..)",
            Self::Gone(_) => "Gone(..)",
        })
    }
}

impl<M> std::error::Error for TellError<M> {}

/// Why an ask got no answer. [`is_safe_to_retry`](Self::is_safe_to_retry) tells whether you can
/// send it again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum AskError {
    /// The request was not handled, for one of three reasons: the mailbox was full and its policy
    /// refuses or drops messages, the mailbox sheds load and did not expect to reach a request of
    /// this class in time, or a cycle of waiting actors has
    /// [used up its overdraft](TellError::Full).
    Refused,
    /// The deadline passed while the request waited in the mailbox, or for mailbox capacity. It was
    /// dropped and not handled.
    Expired,
    /// The deadline passed before an answer came, or the actor has exited and restarts only after
    /// the asker has stopped. The request may have been handled, or may still be.
    Timeout,
    /// The address is stopped or gone, or restarts only after the asker has stopped. The request was
    /// not handled.
    Dead,
    /// The request was in the mailbox when the actor crashed or its group was restarted, and was
    /// discarded. It was not handled.
    CrashedBeforeHandling,
    /// The actor crashed or was killed while handling this request. It may have been partly
    /// handled.
    CrashedWhileHandling,
    /// The overloaded mailbox discarded the request after it had been queued: it had waited too
    /// long, or a more critical message needed its slot. It was not handled. Retrying at once adds
    /// to the overload.
    Shed,
    /// The actor received the request, and dropped the reply without answering, or forwarded it in
    /// a message that was not handled.
    NoReply,
    /// An actor asked itself from its own handler, which would deadlock. Nothing was sent.
    SelfAsk,
    /// The link to the actor's node was lost. The request may have been handled.
    Disconnected,
    /// The request weighs more than the mailbox may hold, or something that the actor would store
    /// exceeds a size limit, such as an event or a key. Nothing was stored, and a retry fails in the
    /// same way.
    TooLarge {
        /// The limit in bytes.
        bytes_max: u32,
    },
    /// The actor rejected the request because it would exceed a limit on a number of items, such
    /// as durable timers. Nothing was stored.
    TooMany {
        /// The limit.
        count_max: u32,
    },
    /// A remote request, or a value that the actor would store, failed to encode. Nothing was
    /// stored. For a stored value, the actor's node logs the cause.
    NotEncoded,
    /// The entity's node runs another version of the program, which lacks the entity type or cannot
    /// decode the request. It was not handled, and can succeed when the rolling update is complete.
    Incompatible,
}

impl AskError {
    /// Whether the request was certainly not handled, so that it can safely be sent again.
    pub fn is_safe_to_retry(self) -> bool {
        match self {
            Self::Refused
            | Self::Shed
            | Self::Expired
            | Self::Dead
            | Self::CrashedBeforeHandling
            | Self::Incompatible
            | Self::SelfAsk => true,
            Self::Timeout | Self::CrashedWhileHandling | Self::NoReply | Self::Disconnected => {
                false
            }
            // The handler may have run, and the request would be rejected again.
            Self::TooLarge { .. } | Self::TooMany { .. } | Self::NotEncoded => false,
        }
    }
}

impl AskError {
    /// Returns the error for an ask whose reply was forwarded in a message that has failed with
    /// this error. A handler has seen that ask, so the result is never safe to retry.
    #[doc(hidden)]
    #[must_use]
    pub fn after_forwarding(self) -> Self {
        if self.is_safe_to_retry() {
            Self::NoReply
        } else {
            self
        }
    }
}

impl fmt::Display for AskError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            // The request never reached a handler.
            Self::Refused => "the mailbox is full or overloaded; the request was not handled",
            Self::Shed => {
                "the actor is overloaded and shed the request; it was not handled, try later"
            }
            Self::Expired => "the request expired in the mailbox and was not handled",
            Self::Dead => "the actor is stopped or gone; the request was not handled",
            Self::CrashedBeforeHandling => {
                "the actor crashed before it handled the request; it can be sent again"
            }
            Self::SelfAsk => "an actor cannot ask itself in its own handler",
            Self::Incompatible => {
                "the entity's node runs another version of the program, which lacks the entity \
                 type or cannot decode the request; it was not handled"
            }

            // The request may have had an effect, so these texts must not suggest a retry.
            Self::Timeout => "no answer before the deadline; the request may have been handled",
            Self::CrashedWhileHandling => {
                "the actor crashed while it handled the request; it may have been partly handled"
            }
            Self::NoReply => "the reply was dropped unanswered",
            Self::Disconnected => {
                "the link to the actor's node was lost; the request may have been handled"
            }

            // The content of the request was rejected.
            Self::TooLarge { bytes_max } => {
                return write!(
                    f,
                    "the request exceeds a limit of {bytes_max} bytes; nothing was stored"
                );
            }
            Self::TooMany { count_max } => {
                return write!(
                    f,
                    "the request exceeds a limit of {count_max} items; nothing was stored"
                );
            }
            Self::NotEncoded => "a value of the request failed to encode; nothing was stored",
        })
    }
}

impl std::error::Error for AskError {}
