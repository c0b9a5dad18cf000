//! What the mailbox of a host takes: messages for entities, and what the host tells itself.

use std::sync::{Arc, Mutex};

use tokio::time::Instant;
use treewarden_base::lease::Token;
use treewarden_runtime::plumbing::guest::Travelling;
use treewarden_runtime::{MessageContext, Reply};

use crate::context::EntityTimer;
use crate::key::ShardId;
use crate::locate::EntityState;
use crate::plumbing::{Letter, OpenShardError, ReplyGuard, ShardClosed};

/// No part of the interface, though it is in the type of an ask.
pub enum Order<K, M> {
    /// A message for an entity.
    Message {
        /// Of its key.
        hash: u64,
        /// Which entity.
        key: K,
        /// The message.
        message: M,
    },
    /// All else.
    Own(Box<Own<K, M>>),
}

/// What a host is told that is for no entity, or from its own timers.
pub enum Own<K, M> {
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
    /// A handler that waits can go on.
    Woken,
    /// It is time to look for those who are idle.
    Tick,
    /// There are more of them to look at.
    Sweep,
    /// The timer of an entity is due.
    Timer {
        /// Which one.
        timer: EntityTimer,
        /// Whether it does not come again.
        is_last: bool,
        /// Of the key.
        hash: u64,
        /// Whose it is.
        key: K,
        /// What the entity gets.
        message: M,
    },
    /// Starts an entity if it is asleep.
    Wake(u64, K, Reply<()>),
    /// Passivates an entity if its actor has stopped itself.
    ActorStopped(u64, K),
    /// It is time to look at an entity that failed.
    Look(u64, K),
    /// Says how an entity is.
    Inspect(u64, K, Reply<EntityState>),
    /// Adds the keys that have most messages, and how many each had; answers with how many there were.
    Busiest(Arc<Mutex<Vec<(K, u64)>>>, Reply<u64>),
    /// Takes a shard over.
    Open(ShardId, Token, Reply<Result<(), OpenShardError>>),
    /// Gives a shard up.
    Close(ShardId, Instant, Reply<ShardClosed>),
    /// What has not ended of a shard is to end now.
    CutOff(ShardId),
    /// So many stragglers are in front of this, at the host of this hash. Whoever waits for that is told.
    Mark(u64, u64, Option<Reply<()>>),
}

impl<K, M> Order<K, M> {
    #[inline(always)]
    pub(crate) fn letter(hash: u64, key: K, message: M) -> Self {
        Self::Message { hash, key, message }
    }

    #[inline(always)]
    pub(crate) fn guarded(hash: u64, key: K, message: M, guard: ReplyGuard) -> Self {
        match guard.is_armed() {
            false => Self::letter(hash, key, message),
            true => Self::own(Own::Guarded {
                hash,
                key,
                message,
                guard,
            }),
        }
    }

    pub(crate) fn own(own: Own<K, M>) -> Self {
        Self::Own(Box::new(own))
    }

    /// With the context, which travels beside it.
    pub(crate) fn posted(hash: u64, letter: Letter<K, M>) -> (Self, Option<MessageContext>) {
        let Letter {
            key,
            message,
            travelling,
            guard,
        } = letter;
        (
            Self::guarded(hash, key, message, guard),
            travelling.into_context(),
        )
    }

    /// Of an order that was made by [`letter`](Self::letter).
    #[inline]
    pub(crate) fn into_message(self) -> M {
        match self {
            Self::Message { message, .. } => message,
            guarded => guarded.into_letter(Travelling::default()).message,
        }
    }

    pub(crate) fn into_letter(self, travelling: Travelling) -> Letter<K, M> {
        let (key, message, guard) = match self {
            Self::Message { key, message, .. } => (key, message, ReplyGuard::default()),
            Self::Own(own) => match *own {
                Own::Guarded {
                    key,
                    message,
                    guard,
                    ..
                } => (key, message, guard),
                _ => unreachable!("only messages are sent from outside"),
            },
        };
        Letter {
            key,
            message,
            travelling,
            guard,
        }
    }
}
