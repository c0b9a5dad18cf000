//! Figures of a host, written by it alone and read by whoever looks.

use std::sync::atomic::{AtomicU64, Ordering};

use crate::entity::EndReason;

/// A number with one writer, so it needs no read-modify-write.
#[derive(Debug, Default)]
pub(crate) struct Figure(AtomicU64);

impl Figure {
    #[inline]
    pub(crate) fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }

    #[inline]
    pub(crate) fn set(&self, value: u64) {
        self.0.store(value, Ordering::Relaxed);
    }

    #[inline]
    pub(crate) fn add(&self, more: u64) {
        self.set(self.get().wrapping_add(more));
    }

    #[inline]
    pub(crate) fn subtract(&self, less: u64) {
        self.set(self.get().wrapping_sub(less));
    }
}

/// See the [module](self).
#[derive(Debug, Default)]
pub(crate) struct Figures {
    /// Entities in memory.
    pub(crate) awake: Figure,
    /// Those whose handler waits for something.
    pub(crate) waiting: Figure,
    /// Messages in the queues of entities.
    pub(crate) queued: Figure,
    /// What the entities say that they take.
    pub(crate) memory_bytes: Figure,
    pub(crate) handled: Figure,
    pub(crate) started: Figure,
    pub(crate) failed: Figure,
    /// Entities that take nothing for a time, because they failed too often.
    pub(crate) down: Figure,
    ended: [Figure; 5],
}

impl Figures {
    /// The reasons in the order of the counters. A failure has one of its own.
    pub(crate) const REASONS: [&str; 5] = ["idle", "displaced", "stopped", "moved", "shutdown"];

    pub(crate) fn note_end(&self, reason: &EndReason) {
        let kind = reason.kind();
        if let Some(at) = Self::REASONS.iter().position(|reason| *reason == kind) {
            self.ended[at].add(1);
        }
    }

    /// How many ended for the reason at this place.
    pub(crate) fn ended(&self, at: usize) -> u64 {
        self.ended[at].get()
    }

    /// The host has ended, and everything in it.
    pub(crate) fn clear(&self) {
        for gauge in [
            &self.awake,
            &self.waiting,
            &self.queued,
            &self.memory_bytes,
            &self.down,
        ] {
            gauge.set(0);
        }
    }
}
