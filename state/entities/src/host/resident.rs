//! A host's entry for one entity.
//!
//! An idle entity takes its key, its state and a few bytes. Rarely needed data, such as a queue, a
//! stash, timers and failures, is in a box that exists only while it is needed.

use std::any::type_name;
use std::collections::VecDeque;

use tokio::time::Instant;
use treewarden_runtime::Timer;

use super::handlers::Work;
use super::lifecycle::EnvelopeOf;
use crate::contain;
use crate::context::EntityTimer;
use crate::entity::{EndReason, Entity};
use crate::eviction::USES_MAX;
use crate::failures::Failures;
use crate::internal::Envelope;
use crate::shedding::Backlog;

pub(super) struct Resident<E: Entity> {
    pub(super) hash: u64,
    pub(super) key: E::Key,
    pub(super) stage: Stage<E>,
    pub(super) extra: Option<Box<Extra<E>>>,
    /// The memory that the entity last reported.
    pub(super) memory_bytes: u32,
    /// The tick of its last use.
    pub(super) used_at: u16,
    /// The number of its uses since the eviction policy last inspected it.
    pub(super) uses: u8,
    /// Whether it had no data after its last task, and is listed for early eviction.
    pub(super) has_no_data: bool,
}

pub(super) enum Stage<E> {
    /// The entity has no state, and is activated when it has work.
    Passivated,
    Idle(E),
    /// Its handler is suspended, and owns the state.
    Waiting,
    /// Its start has failed, and will be retried.
    Retrying,
    /// It has failed too often, and rejects messages for a while.
    Down,
}

/// The rarely needed data of an entity.
pub(super) struct Extra<E: Entity> {
    pub(super) queue: VecDeque<Envelope<E::Key, E::Msg>>,
    /// The waiting requests of a protected entity. It is never empty.
    pub(super) backlog: Option<Box<Backlog<EnvelopeOf<E>>>>,
    /// The ID of the request whose handler is suspended.
    pub(super) running: Option<u64>,
    pub(super) stash: VecDeque<Envelope<E::Key, E::Msg>>,
    /// The host's timer is added after the handler has returned.
    pub(super) timers: Vec<(EntityTimer, Option<Timer>)>,
    pub(super) failures: Failures,
    /// The earliest time of its next start after a failure.
    pub(super) rests_until: Option<Instant>,
    /// The timer that ends its pause or downtime.
    rest_timer: Option<Timer>,
    /// The reason, if it must stop after the current message.
    pub(super) ends: Option<EndReason>,
    /// The work that failed, until the entity has stopped.
    pub(super) failed_at: Option<Work>,
    /// Whether the entity asked to stop during its activation.
    pub(super) stopped_at_start: bool,
    /// The ID of the suspension that keeps it stopped.
    pub(super) suspended_by: Option<u64>,
    /// Whether its gate is closed.
    pub(super) is_full: bool,
    /// Whether it is in the run queue.
    pub(super) is_scheduled: bool,
}

impl<E: Entity> Resident<E> {
    pub(super) fn passivated(hash: u64, key: E::Key) -> Self {
        Self {
            hash,
            key,
            stage: Stage::Passivated,
            extra: None,
            memory_bytes: 0,
            used_at: 0,
            uses: 0,
            has_no_data: false,
        }
    }

    /// Returns whether the entry can be removed.
    #[inline]
    pub(super) fn is_gone(&self) -> bool {
        matches!(self.stage, Stage::Passivated) && self.extra.is_none()
    }

    /// Returns whether it can be passivated without losing work.
    #[inline]
    pub(super) fn is_idle(&self) -> bool {
        self.is_at_rest()
            && matches!(&self.stage, Stage::Idle(entity) if !entity.is_busy_by_itself())
    }

    /// Like [`is_idle`](Self::is_idle), but considers only the state that the host controls.
    #[inline]
    pub(super) fn is_at_rest(&self) -> bool {
        let is_needed = |extra: &Extra<E>| {
            extra.queued() > 0 || !extra.stash.is_empty() || !extra.timers.is_empty()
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
        extra.is_some_and(|extra| extra.queued() > 0)
    }

    #[inline]
    pub(super) fn is_suspended(&self) -> bool {
        let extra = self.extra.as_deref();
        extra.is_some_and(|extra| extra.suspended_by.is_some())
    }

    /// Returns whether the entity can handle a queued message or run a requested stop now.
    pub(super) fn is_runnable(&self) -> bool {
        let must_stop = || {
            self.extra
                .as_ref()
                .is_some_and(|extra| extra.ends.is_some())
        };
        match self.stage {
            Stage::Idle(_) => self.has_queue() || must_stop() || self.is_suspended(),
            Stage::Passivated => self.has_queue() && !self.is_suspended(),
            Stage::Waiting | Stage::Retrying | Stage::Down => false,
        }
    }

    /// Releases the box if it is empty.
    pub(super) fn tidy(&mut self) {
        self.extra.take_if(|extra| extra.is_empty());
    }
}

impl<E: Entity> Extra<E> {
    /// Returns the number of waiting messages.
    #[inline]
    pub(super) fn queued(&self) -> usize {
        self.queue.len() + self.backlog.as_ref().map_or(0, |backlog| backlog.len())
    }

    /// Removes all waiting messages.
    pub(super) fn take_queue(&mut self) -> VecDeque<EnvelopeOf<E>> {
        if E::FORWARDS
            && let Some(backlog) = self.backlog.take()
        {
            for request in backlog.into_requests() {
                self.queue.push_back(request);
            }
        }
        std::mem::take(&mut self.queue)
    }

    /// Returns the reason if the entity must stop before its next message.
    #[inline]
    pub(super) fn take_end(&mut self) -> Option<EndReason> {
        let suspended = self.suspended_by.map(|_| EndReason::Stopped);
        self.ends.take().or(suspended)
    }

    pub(super) fn set_rest_timer(&mut self, rest_timer: Timer) {
        self.cancel_rest_timer();
        self.rest_timer = Some(rest_timer);
    }

    pub(super) fn cancel_rest_timer(&mut self) {
        if let Some(rest_timer) = self.rest_timer.take() {
            rest_timer.cancel();
            // The timer's message holds a key.
            if let Err(panic) = contain::attempt(|| drop(rest_timer)) {
                contain::report_key(type_name::<E::Key>(), "destructor", &panic);
            }
        }
    }

    fn is_empty(&self) -> bool {
        self.queued() == 0
            && self.running.is_none()
            && self.stash.is_empty()
            && self.timers.is_empty()
            && self.failures.is_empty()
            && self.rests_until.is_none()
            && self.ends.is_none()
            && self.suspended_by.is_none()
            && !self.is_full
            && !self.is_scheduled
    }
}

impl<E: Entity> Default for Extra<E> {
    fn default() -> Self {
        Self {
            queue: VecDeque::new(),
            backlog: None,
            running: None,
            stash: VecDeque::new(),
            timers: Vec::new(),
            failures: Failures::default(),
            rests_until: None,
            rest_timer: None,
            ends: None,
            failed_at: None,
            stopped_at_start: false,
            suspended_by: None,
            is_full: false,
            is_scheduled: false,
        }
    }
}

impl<E: Entity> Drop for Extra<E> {
    fn drop(&mut self) {
        self.cancel_rest_timer();
    }
}
