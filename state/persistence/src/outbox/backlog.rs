//! [`Backlog`]: what waits in an outbox, for programs, snapshots of the system and metrics.

use std::sync::{Arc, Weak};
use std::time::SystemTime;

use treewarden_runtime::System;
use treewarden_runtime::protection::{Figure, Passage, ProtectionSnapshot};

use super::outbox::Inner;

/// What waits in an outbox.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Backlog {
    /// Messages that are not delivered yet, dead letters aside.
    pub waiting: usize,
    /// How many of them are under way.
    pub under_way: usize,
    /// How many of them have failed, and wait for their next attempt.
    pub retrying: usize,
    /// When the oldest of them was queued. If it falls behind, something is wrong.
    pub oldest: Option<SystemTime>,
    /// Nothing is sent at present, because the breaker is open.
    pub is_paused: bool,
    /// So many became dead letters since the sender started.
    pub died: u64,
}

impl Backlog {
    fn picture(&self, name: &Arc<str>) -> ProtectionSnapshot {
        let (state, passage) = match self {
            Self {
                is_paused: true, ..
            } => ("paused", Passage::Blocked),
            Self { retrying: 1.., .. } => ("retrying", Passage::Limited),
            Self { waiting: 0, .. } => ("empty", Passage::Free),
            _ => ("delivering", Passage::Free),
        };
        let age = self.oldest.and_then(|oldest| oldest.elapsed().ok());
        let gauge = |count: usize| Figure::Gauge(count as f64);
        ProtectionSnapshot::new(name.clone(), "outbox", state, passage)
            .figure("waiting", gauge(self.waiting))
            .figure("under_way", gauge(self.under_way))
            .figure("retrying", gauge(self.retrying))
            .figure(
                "oldest_s",
                Figure::Gauge(age.unwrap_or_default().as_secs() as f64),
            )
            .figure("died", Figure::Count(self.died))
    }
}

/// Shows an outbox among the protections of the system, for as long as its sender has the value that is returned.
pub(super) fn show(system: &System, outbox: &Arc<Inner>) -> Arc<()> {
    let running = Arc::new(());
    let (is_running, outbox): (_, Weak<Inner>) = (Arc::downgrade(&running), Arc::downgrade(outbox));
    system.protections().add(move || {
        is_running.upgrade()?;
        let outbox = outbox.upgrade()?;
        let backlog = (*outbox.backlog()).unwrap_or_default();
        Some(backlog.picture(&outbox.name))
    });
    running
}
