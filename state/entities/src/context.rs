//! [`EntityContext`]: the services available to the handler of an entity.
//!
//! The context records requests for timers, stashing and stopping, and the host applies them when
//! the handler has returned. The entity handles no other message before that, so the delay is not
//! observable.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::lease::Token;
use treewarden_runtime::plumbing::guest::Travelling;
use treewarden_runtime::{MessageContext, StashFull, System};

use crate::contain::{self, PathOf};
use crate::entity::Entity;
use crate::handle::Entities;

/// Gives a handler access to its key, its entity type, the system, timers and a stash.
pub struct EntityContext<E: Entity> {
    pub(crate) key: E::Key,
    pub(crate) entities: Entities<E::Key, E::Msg>,
    /// The context of the current message.
    pub(crate) travelling: Travelling,
    pub(crate) token: Token,
    /// The number of messages that can still be stashed.
    pub(crate) stash_capacity: u32,
    pub(crate) requests: Option<Box<Requests<E::Msg>>>,
    pub(crate) background: Option<Background>,
}

/// Work that the host runs after a handler, concurrently with the following handlers.
pub(crate) type Background = futures_util::future::BoxFuture<'static, ()>;

/// The requests that a handler has made through its context.
pub(crate) struct Requests<M> {
    pub(crate) stops: bool,
    pub(crate) timers: Vec<NewTimer<M>>,
    pub(crate) cancelled: Vec<EntityTimer>,
    pub(crate) stashed: Vec<(M, Travelling)>,
    /// If set, the stash is replayed, including this many messages that this handler has stashed.
    pub(crate) unstash: Option<usize>,
}

pub(crate) struct NewTimer<M> {
    pub(crate) timer: EntityTimer,
    pub(crate) due: Due<M>,
}

pub(crate) enum Due<M> {
    Once(Instant, M),
    Every(Duration, Box<dyn FnMut() -> M + Send>),
}

/// Identifies a timer of an entity, for [`EntityContext::cancel_timer`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct EntityTimer(pub(crate) u64);

impl<M> Default for Requests<M> {
    fn default() -> Self {
        Self {
            stops: false,
            timers: Vec::new(),
            cancelled: Vec::new(),
            stashed: Vec::new(),
            unstash: None,
        }
    }
}

impl<M> Requests<M> {
    /// Drops requests that will not be applied, because their entity has ended.
    #[cold]
    pub(crate) fn abandon(self, path: PathOf<'_>) {
        for new in self.timers {
            contain::drop_value(path, new);
        }
        for (message, _travelling) in self.stashed {
            contain::drop_value(path, message);
        }
    }
}

impl<E: Entity> EntityContext<E> {
    /// Returns the key of this entity.
    #[must_use]
    pub fn key(&self) -> &E::Key {
        &self.key
    }

    /// Returns the handle of this entity type, to send to other entities or to pass to a task.
    #[must_use]
    pub fn entities(&self) -> &Entities<E::Key, E::Msg> {
        &self.entities
    }

    /// Returns the system in which this entity runs.
    #[must_use]
    pub fn system(&self) -> &System {
        self.entities.host_system()
    }

    /// Returns the path of this entity for logs, such as `/app/carts/alice`.
    #[must_use]
    pub fn path(&self) -> Arc<str> {
        self.entities.path_of(&self.key)
    }

    /// Returns the context of the current message, such as its deadline and request id.
    #[must_use]
    pub fn message(&self) -> Option<&MessageContext> {
        self.travelling.get()
    }

    /// Returns the fencing token under which this process owns the entity's shard.
    ///
    /// A resource that remembers the highest token it has seen can reject a former owner. The token
    /// is 0 if the entity type is not sharded.
    #[must_use]
    pub fn token(&self) -> Token {
        self.token
    }

    /// Stops this entity after the current message, with
    /// [`EndReason::Stopped`](crate::EndReason::Stopped).
    ///
    /// The next message activates it again, even if that message is already queued. If you call
    /// this in [`Entity::started`], the message that caused the activation becomes a dead letter.
    pub fn stop(&mut self) {
        self.requests().stops = true;
    }

    /// Sends a message to this entity after `delay`.
    ///
    /// Timers end when the entity stops, and an entity with a timer is not passivated. For a delay
    /// of hours or days, use a reminder.
    pub fn send_after(&mut self, delay: Duration, message: E::Msg) -> EntityTimer {
        // `Instant` cannot represent every duration.
        const FAR: Duration = Duration::from_secs(100 * 365 * 24 * 3600);
        self.set_timer(Due::Once(Instant::now() + delay.min(FAR), message))
    }

    /// Sends a message to this entity every `period`, until the timer is cancelled.
    ///
    /// The first tick comes after one period. `message` creates each message and must not block. A
    /// tick is skipped if the previous one is still in the host's mailbox. If `message` panics, the
    /// entity fails as if a handler had returned an error.
    ///
    /// # Panics
    ///
    /// Panics if `period` is zero.
    pub fn send_every(
        &mut self,
        period: Duration,
        message: impl FnMut() -> E::Msg + Send + 'static,
    ) -> EntityTimer {
        assert!(!period.is_zero(), "the period of a timer must not be zero");
        self.set_timer(Due::Every(period, Box::new(message)))
    }

    /// Cancels a timer.
    ///
    /// Its message is discarded if it is still in the host's mailbox. A message that has reached
    /// the queue of this entity is handled.
    pub fn cancel_timer(&mut self, timer: EntityTimer) {
        let requests = self.requests();
        requests.timers.retain(|new| new.timer != timer);
        requests.cancelled.push(timer);
    }

    /// Sets the current message aside with its context, until [`unstash`](Self::unstash).
    ///
    /// # Errors
    ///
    /// Returns the message in [`StashFull`] if the stash is full. The stash has the same capacity
    /// as the [queue](crate::Kind::queue).
    pub fn stash(&mut self, message: E::Msg) -> Result<(), StashFull<E::Msg>> {
        let Some(room) = self.stash_capacity.checked_sub(1) else {
            return Err(StashFull {
                message,
                capacity: self.entities.queue_capacity(),
            });
        };
        self.stash_capacity = room;
        let travelling = std::mem::take(&mut self.travelling);
        self.requests().stashed.push((message, travelling));
        Ok(())
    }

    /// Replays the stashed messages in order, after the current message and before any other.
    pub fn unstash(&mut self) {
        let requests = self.requests();
        requests.unstash = Some(requests.stashed.len());
    }

    fn set_timer(&mut self, due: Due<E::Msg>) -> EntityTimer {
        let timer = self.entities.next_timer();
        self.requests().timers.push(NewTimer { timer, due });
        timer
    }

    fn requests(&mut self) -> &mut Requests<E::Msg> {
        self.requests.get_or_insert_default()
    }
}

impl<E: Entity> fmt::Debug for EntityContext<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EntityContext")
            .field("key", &self.key)
            .finish_non_exhaustive()
    }
}
