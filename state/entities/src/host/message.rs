//! The messages in a host's mailbox.

use std::sync::{Arc, Mutex};

use tokio::time::Instant;
use treewarden_base::lease::Token;
use treewarden_runtime::plumbing::guest::Travelling;
use treewarden_runtime::{MessageContext, Panic, Reply};

use crate::context::EntityTimer;
use crate::internal::{Envelope, OpenShardError, ReplyGuard, ShardClosed};
use crate::key::ShardId;
use crate::locate::EntityState;

/// A message to a host. It is not part of the public API, although it appears in the type of an
/// ask.
pub enum HostMessage<K, M> {
    /// A message for an entity.
    Message {
        /// The hash of the key.
        hash: u64,
        /// The key of the target entity.
        key: K,
        /// The message to deliver.
        message: M,
    },
    /// A suspended handler can continue. It follows most commits, so it has no box.
    Woken,
    /// Any other message.
    Control(Box<Control<K, M>>),
}

/// A command to a host, or a message that is too large for the fast path.
pub enum Control<K, M> {
    /// A message with an armed guard. It is boxed here so that other messages stay small.
    Guarded {
        /// The hash of the key.
        hash: u64,
        /// The key of the target entity.
        key: K,
        /// The message to deliver.
        message: M,
        /// The guard of its replies.
        guard: ReplyGuard,
    },
    /// Starts a check for idle entities.
    Tick,
    /// Continues a check for idle entities.
    Sweep,
    /// Refuses the requests that have waited too long.
    CheckBacklogs,
    /// Evicts entities, because the memory budget has shrunk.
    Evict,
    /// Repeats an eviction that has found no idle entity.
    EvictAgain,
    /// Requests whether any message is queued or being handled.
    HasWork(Reply<bool>),
    /// A timer of an entity is due.
    Timer {
        /// The timer.
        timer: EntityTimer,
        /// Whether the timer fires only once.
        is_last: bool,
        /// The hash of the key.
        hash: u64,
        /// The key of the timer's entity.
        key: K,
        /// The message to deliver.
        message: M,
    },
    /// The function that creates the messages of an entity's timer has panicked.
    TimerPanicked(u64, K, EntityTimer, Panic),
    /// Activates an entity if it is passivated.
    Wake(u64, K, Reply<()>),
    /// Passivates an entity if its actor has stopped itself.
    ActorStopped(u64, K),
    /// The pause or the downtime of a failed entity is over.
    RestOver(u64, K),
    /// Requests the state of an entity.
    Inspect(u64, K, Reply<EntityState>),
    /// Adds the hot keys with their counts to the list, and replies with the total count.
    Busiest(Arc<Mutex<Vec<(K, u64)>>>, Reply<u64>),
    /// Starts the suspension with this ID, or checks whether its entity has stopped.
    Suspend(u64, K, u64, Reply<Option<bool>>),
    /// Ends the suspension with this ID.
    Resume(u64, K, u64, Option<Reply<bool>>),
    /// Opens a shard.
    Open(ShardId, Token, Reply<Result<(), OpenShardError>>),
    /// Closes a shard.
    Close(ShardId, Instant, Reply<ShardClosed>),
    /// Cancels the remaining handlers of a closing shard.
    CutOff(ShardId),
    /// Holds a key hash, the number of stragglers before this mark, and a reply for a waiting
    /// sender.
    Mark(u64, u64, Option<Reply<()>>),
}

impl<K, M> HostMessage<K, M> {
    #[inline(always)]
    pub(crate) fn envelope(hash: u64, key: K, message: M) -> Self {
        Self::Message { hash, key, message }
    }

    #[inline(always)]
    pub(crate) fn guarded(hash: u64, key: K, message: M, guard: ReplyGuard) -> Self {
        if guard.is_armed() {
            Self::control(Control::Guarded {
                hash,
                key,
                message,
                guard,
            })
        } else {
            Self::envelope(hash, key, message)
        }
    }

    pub(crate) fn control(control: Control<K, M>) -> Self {
        Self::Control(Box::new(control))
    }

    /// Splits an envelope into a host message and the context that is sent with it.
    pub(crate) fn posted(hash: u64, envelope: Envelope<K, M>) -> (Self, Option<MessageContext>) {
        let Envelope {
            key,
            message,
            travelling,
            guard,
        } = envelope;
        (
            Self::guarded(hash, key, message, guard),
            travelling.into_context(),
        )
    }

    /// Returns the message of an entity. This must not be called for a command.
    #[inline]
    pub(crate) fn into_message(self) -> M {
        match self {
            Self::Message { message, .. } => message,
            guarded => guarded.into_envelope(Travelling::default()).message,
        }
    }

    pub(crate) fn into_envelope(self, travelling: Travelling) -> Envelope<K, M> {
        let (key, message, guard) = match self {
            Self::Message { key, message, .. } => (key, message, ReplyGuard::default()),
            Self::Control(control) => match *control {
                Control::Guarded {
                    key,
                    message,
                    guard,
                    ..
                } => (key, message, guard),
                _ => unreachable!("only messages are sent from outside"),
            },
            Self::Woken => unreachable!("only messages are sent from outside"),
        };
        Envelope {
            key,
            message,
            travelling,
            guard,
        }
    }
}
