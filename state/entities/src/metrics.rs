//! The metrics of a host. Only that host writes them.

use std::sync::atomic::{AtomicU64, Ordering};

use crate::entity::EndReason;

/// A value with a single writer, which therefore needs no read-modify-write.
#[derive(Debug, Default)]
pub(crate) struct Metric(AtomicU64);

impl Metric {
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

/// The counters and gauges of one host.
#[derive(Debug, Default)]
pub(crate) struct HostMetrics {
    /// Active entities.
    pub(crate) awake: Metric,
    /// Entities whose handler is waiting.
    pub(crate) waiting: Metric,
    /// Messages in the queues of entities.
    pub(crate) queued: Metric,
    /// The memory that the entities report.
    pub(crate) memory_bytes: Metric,
    pub(crate) handled: Metric,
    pub(crate) shed: Metric,
    pub(crate) started: Metric,
    pub(crate) failed: Metric,
    /// Entities that reject messages because they failed too often.
    pub(crate) down: Metric,
    /// Evicted entities that are still stopping, if they alone have exceeded a limit for a while.
    pub(crate) lingering: Metric,
    ended: [Metric; 5],
}

impl HostMetrics {
    /// The reasons in the order of their counters. Failures are counted separately.
    pub(crate) const REASONS: [&str; 5] = ["idle", "displaced", "stopped", "moved", "shutdown"];

    pub(crate) fn note_end(&self, reason: &EndReason) {
        let kind = reason.kind();
        if let Some(at) = Self::REASONS.iter().position(|reason| *reason == kind) {
            self.ended[at].add(1);
        }
    }

    /// Returns the number of stops for the reason with this index.
    pub(crate) fn ended(&self, at: usize) -> u64 {
        self.ended[at].get()
    }

    /// Resets the gauges when the host has stopped.
    pub(crate) fn clear(&self) {
        for gauge in [
            &self.awake,
            &self.waiting,
            &self.queued,
            &self.memory_bytes,
            &self.down,
            &self.lingering,
        ] {
            gauge.set(0);
        }
    }
}
