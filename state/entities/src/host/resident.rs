//! What a host keeps of an entity.
//!
//! An idle one is its key and its state, and some bytes. What few of them need at a time (a queue, a stash, timers, failures) is in a box that is there
//! while it is needed.

use std::collections::VecDeque;

use tokio::time::Instant;
use treewarden_runtime::Timer;

use super::handlers::Work;
use crate::context::EntityTimer;
use crate::entity::{EndReason, Entity};
use crate::eviction::USES_MAX;
use crate::failures::Failures;
use crate::plumbing::Letter;

pub(super) struct Resident<E: Entity> {
    pub(super) hash: u64,
    pub(super) key: E::Key,
    pub(super) stage: Stage<E>,
    pub(super) extra: Option<Box<Extra<E>>>,
    /// What it said that it takes.
    pub(super) memory_bytes: u32,
    /// The tick at which it was needed last.
    pub(super) used_at: u16,
    /// How often it was needed since the policy looked at it.
    pub(super) uses: u8,
}

pub(super) enum Stage<E> {
    /// It has no state: it starts when there is something for it.
    Asleep,
    Idle(E),
    /// Its handler waits for something, and has the state meanwhile.
    Waiting,
    /// It could not start, and tries again later.
    Retrying,
    /// It failed too often, and takes nothing for a time.
    Down,
}

/// See the [module](self).
pub(super) struct Extra<E: Entity> {
    pub(super) queue: VecDeque<Letter<E::Key, E::Msg>>,
    pub(super) stash: VecDeque<Letter<E::Key, E::Msg>>,
    /// The second is there a moment later.
    pub(super) timers: Vec<(EntityTimer, Option<Timer>)>,
    pub(super) failures: Failures,
    /// When it may start again, after a failure.
    pub(super) rests_until: Option<Instant>,
    /// When the host looks at it, after a failure.
    look: Option<Timer>,
    /// Why it ends after the current message, if it does.
    pub(super) ends: Option<EndReason>,
    /// The work that failed, until the entity has stopped.
    pub(super) failed_at: Option<Work>,
    /// Whether the entity asked to stop during its activation.
    pub(super) stopped_at_start: bool,
    /// Whether its gate is closed.
    pub(super) is_full: bool,
    /// Whether it waits for its turn, because too many handlers wait.
    pub(super) is_lined_up: bool,
}

impl<E: Entity> Resident<E> {
    pub(super) fn asleep(hash: u64, key: E::Key) -> Self {
        Self {
            hash,
            key,
            stage: Stage::Asleep,
            extra: None,
            memory_bytes: 0,
            used_at: 0,
            uses: 0,
        }
    }

    /// Whether nothing is left to keep.
    #[inline]
    pub(super) fn is_gone(&self) -> bool {
        matches!(self.stage, Stage::Asleep) && self.extra.is_none()
    }

    /// Whether it can be sent to sleep without anybody noticing.
    #[inline]
    pub(super) fn is_idle(&self) -> bool {
        self.is_at_rest()
            && matches!(&self.stage, Stage::Idle(entity) if !entity.is_busy_by_itself())
    }

    /// The same as far as the host knows, which nobody else can change.
    #[inline]
    pub(super) fn is_at_rest(&self) -> bool {
        let is_needed = |extra: &Extra<E>| {
            !extra.queue.is_empty() || !extra.stash.is_empty() || !extra.timers.is_empty()
        };
        matches!(self.stage, Stage::Idle(_)) && !self.extra.as_deref().is_some_and(is_needed)
    }

    #[inline]
    pub(super) fn note_use(&mut self, now: u16) {
        self.used_at = now;
        self.uses = (self.uses + 1).min(USES_MAX);
    }

    pub(super) fn extra(&mut self) -> &mut Extra<E> {
        self.extra.get_or_insert_default()
    }

    pub(super) fn has_queue(&self) -> bool {
        let extra = self.extra.as_deref();
        extra.is_some_and(|extra| !extra.queue.is_empty())
    }

    /// Returns whether the entity can handle a queued message or run a requested stop now.
    pub(super) fn can_go_on(&self) -> bool {
        let must_stop = || {
            self.extra
                .as_ref()
                .is_some_and(|extra| extra.ends.is_some())
        };
        match self.stage {
            Stage::Idle(_) => self.has_queue() || must_stop(),
            Stage::Asleep => self.has_queue(),
            Stage::Waiting | Stage::Retrying | Stage::Down => false,
        }
    }

    /// Lets go of the box if there is nothing in it.
    pub(super) fn tidy(&mut self) {
        self.extra.take_if(|extra| extra.is_empty());
    }
}

impl<E: Entity> Extra<E> {
    pub(super) fn set_look(&mut self, look: Timer) {
        self.stop_looking();
        self.look = Some(look);
    }

    pub(super) fn stop_looking(&mut self) {
        if let Some(look) = self.look.take() {
            look.cancel();
        }
    }

    fn is_empty(&self) -> bool {
        self.queue.is_empty()
            && self.stash.is_empty()
            && self.timers.is_empty()
            && self.failures.is_empty()
            && self.rests_until.is_none()
            && self.ends.is_none()
            && !self.is_full
            && !self.is_lined_up
    }
}

impl<E: Entity> Default for Extra<E> {
    fn default() -> Self {
        Self {
            queue: VecDeque::new(),
            stash: VecDeque::new(),
            timers: Vec::new(),
            failures: Failures::default(),
            rests_until: None,
            look: None,
            ends: None,
            failed_at: None,
            stopped_at_start: false,
            is_full: false,
            is_lined_up: false,
        }
    }
}

impl<E: Entity> Drop for Extra<E> {
    fn drop(&mut self) {
        self.stop_looking();
    }
}
