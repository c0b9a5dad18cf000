//! [`EntityContext`]: what the handler of an entity can use.
//!
//! What it calls for (timers, the stash, its end) is noted here, and done by the host when the handler has returned. Until then no further message is
//! handled anyway, so nobody can tell the difference.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::lease::Token;
use treewarden_runtime::plumbing::guest::Travelling;
use treewarden_runtime::{MessageContext, StashFull, System};

use crate::entity::Entity;
use crate::handle::Entities;

/// What a handler can use besides its state: its key, its kind, the system, timers, a stash, and a way to stop.
pub struct EntityContext<E: Entity> {
    pub(crate) key: E::Key,
    pub(crate) entities: Entities<E::Key, E::Msg>,
    /// What travelled with the message that is being handled.
    pub(crate) travelling: Travelling,
    pub(crate) token: Token,
    /// How many messages may still be stashed.
    pub(crate) stash_room: u32,
    pub(crate) wishes: Option<Box<Wishes<E::Msg>>>,
}

/// What a handler has called for.
pub(crate) struct Wishes<M> {
    pub(crate) stops: bool,
    pub(crate) timers: Vec<NewTimer<M>>,
    pub(crate) cancelled: Vec<EntityTimer>,
    pub(crate) stashed: Vec<(M, Travelling)>,
    /// What was in the stash is handled next, with so many of the messages that were stashed just now.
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

/// A timer of an entity, to [cancel](EntityContext::cancel_timer) it by.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct EntityTimer(pub(crate) u64);

impl<M> Default for Wishes<M> {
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

impl<E: Entity> EntityContext<E> {
    /// Its key.
    #[must_use]
    pub fn key(&self) -> &E::Key {
        &self.key
    }

    /// All entities of its kind, to write to others or to give them to a task.
    #[must_use]
    pub fn entities(&self) -> &Entities<E::Key, E::Msg> {
        &self.entities
    }

    /// The system in which it runs.
    #[must_use]
    pub fn system(&self) -> &System {
        self.entities.host_system()
    }

    /// Where it lives, for logs: `/app/carts/alice`.
    #[must_use]
    pub fn path(&self) -> Arc<str> {
        self.entities.path_of(&self.key)
    }

    /// The context that was sent with the current message: deadline, criticality, request id and so on.
    #[must_use]
    pub fn message(&self) -> Option<&MessageContext> {
        self.travelling.get()
    }

    /// By which right this process has the entity: the token of its shard. Resources that keep the highest one that they have seen refuse an owner
    /// whose time is over. 0 in a process that shares its entities with nobody.
    #[must_use]
    pub fn token(&self) -> Token {
        self.token
    }

    /// Ends this entity after the current message, with [`EndReason::Stopped`](crate::EndReason::Stopped). The next message starts it anew, also one
    /// that waits already.
    pub fn stop(&mut self) {
        self.wishes().stops = true;
    }

    /// Sends a message to this entity after `delay`.
    ///
    /// Timers end with the entity, and an entity with a timer does not go to sleep. To be woken after days, use a reminder.
    pub fn send_after(&mut self, delay: Duration, message: E::Msg) -> EntityTimer {
        // An instant cannot hold all times.
        const FAR: Duration = Duration::from_secs(100 * 365 * 24 * 3600);
        self.set_timer(Due::Once(Instant::now() + delay.min(FAR), message))
    }

    /// Sends a message to this entity every `period`, for the first time when one has passed, until it is cancelled. `message` makes it and must not
    /// block. A tick that comes while the one before still waits is left out.
    ///
    /// # Panics
    ///
    /// If the period is zero.
    pub fn send_every(
        &mut self,
        period: Duration,
        message: impl FnMut() -> E::Msg + Send + 'static,
    ) -> EntityTimer {
        assert!(!period.is_zero(), "a period of zero has no ticks");
        self.set_timer(Due::Every(period, Box::new(message)))
    }

    /// Cancels a timer. Its message is not handled any more, even if it waits already.
    pub fn cancel_timer(&mut self, timer: EntityTimer) {
        let wishes = self.wishes();
        wishes.timers.retain(|new| new.timer != timer);
        wishes.cancelled.push(timer);
    }

    /// Sets the message that is being handled aside, with what travelled with it, until [`unstash`](Self::unstash).
    ///
    /// # Errors
    ///
    /// [`StashFull`] hands it back: the stash holds as many messages as the [queue](crate::Kind::queue).
    pub fn stash(&mut self, message: E::Msg) -> Result<(), StashFull<E::Msg>> {
        let Some(room) = self.stash_room.checked_sub(1) else {
            return Err(StashFull {
                message,
                capacity: self.entities.queue_capacity(),
            });
        };
        self.stash_room = room;
        let travelling = std::mem::take(&mut self.travelling);
        self.wishes().stashed.push((message, travelling));
        Ok(())
    }

    /// Handles everything that is in the stash, in order, after this message and before any other.
    pub fn unstash(&mut self) {
        let wishes = self.wishes();
        wishes.unstash = Some(wishes.stashed.len());
    }

    fn set_timer(&mut self, due: Due<E::Msg>) -> EntityTimer {
        let timer = self.entities.next_timer();
        self.wishes().timers.push(NewTimer { timer, due });
        timer
    }

    fn wishes(&mut self) -> &mut Wishes<E::Msg> {
        self.wishes.get_or_insert_default()
    }
}

impl<E: Entity> fmt::Debug for EntityContext<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EntityContext")
            .field("key", &self.key)
            .finish_non_exhaustive()
    }
}
