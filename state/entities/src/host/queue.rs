//! The message queues of entities, their backpressure, and the run queue of the host.

use std::mem;

use treewarden_runtime::DeadLetterReason;

use super::handlers::{Done, Task};
use super::lifecycle::{EnvelopeOf, Lifecycle};
use super::resident::{Resident, Stage};
use crate::contain::ContainedKey;
use crate::context::EntityContext;
use crate::entity::Entity;

/// When the queues of a host's entities hold this many messages, senders wait until half are gone.
const QUEUED_MAX: usize = 64 << 10;

impl<E, F, R> Lifecycle<E, F, R>
where
    E: Entity,
    F: Future<Output = Done<E>>,
    R: Fn(E, EntityContext<E>, Task<E::Msg>) -> F,
{
    /// Queues a message until its entity's turn.
    pub(super) fn defer(&mut self, resident: &mut Resident<E>, envelope: EnvelopeOf<E>) {
        self.enqueue(resident, envelope);
        if resident.is_runnable() {
            self.schedule(resident);
        }
    }

    /// Adds a message to the queue of its entity.
    pub(super) fn enqueue(&mut self, resident: &mut Resident<E>, envelope: EnvelopeOf<E>) {
        let hash = resident.hash;
        let capacity = self.config.queue;
        if matches!(resident.stage, Stage::Down) {
            // The message was sent before the gate closed.
            return self.discard(envelope, DeadLetterReason::Stopped);
        }
        if E::FORWARDS
            && let Some(protection) = self.protection
        {
            return self.admit(resident, envelope, protection);
        }
        let extra = resident.extra();
        extra.queue.push_back(envelope);
        if extra.queue.len() >= capacity && !extra.is_full {
            extra.is_full = true;
            self.gates().close(hash);
        }
        self.note_enqueued();
    }

    pub(super) fn note_enqueued(&mut self) {
        self.queued += 1;
        self.metrics().queued.set(self.queued as u64);
        if self.queued >= QUEUED_MAX && !self.is_closed {
            self.is_closed = true;
            self.gates().close_host();
        }
    }

    pub(super) fn dequeue(&mut self, resident: &mut Resident<E>) -> Option<EnvelopeOf<E>> {
        let extra = resident.extra.as_mut()?;
        if E::FORWARDS && extra.queue.is_empty() {
            return self.next_admitted(extra);
        }
        let envelope = extra.queue.pop_front()?;
        if extra.is_full {
            if extra.queue.is_empty() {
                extra.is_full = false;
                self.gates().open(resident.hash);
            } else {
                let has_capacity = extra.queue.len() < self.config.queue;
                self.gates().note_taken(resident.hash, has_capacity);
            }
        }
        self.note_dequeued(1);
        Some(envelope)
    }

    pub(super) fn note_dequeued(&mut self, count: usize) {
        self.queued -= count;
        self.metrics().queued.set(self.queued as u64);
        if self.is_closed && self.queued <= QUEUED_MAX / 2 {
            self.is_closed = false;
            self.gates().open_host();
        }
    }

    /// Adds an entity to the run queue.
    pub(super) fn schedule(&mut self, resident: &mut Resident<E>) {
        let extra = resident.extra();
        if !mem::replace(&mut extra.is_scheduled, true) {
            self.run_queue
                .push_back((resident.hash, ContainedKey::new(resident.key.clone())));
            if !self.is_crowded() {
                self.handlers.raise_alarm();
            }
        }
    }
}
