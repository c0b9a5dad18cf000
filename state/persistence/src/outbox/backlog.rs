//! The state of an outbox, for programs, system snapshots and metrics.

use std::sync::{Arc, Mutex};
use std::time::SystemTime;

use treewarden_base::sync::MutexExt;
use treewarden_runtime::System;
use treewarden_runtime::protection::{MetricValue, Passage, ProtectionSnapshot};

use crate::group::{Group, Member, Membership};

/// A summary of the undelivered messages in an outbox.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Backlog {
    /// The number of undelivered messages, not counting dead letters.
    pub waiting: usize,
    /// The number of undelivered messages that are in flight.
    pub under_way: usize,
    /// The number of undelivered messages that have failed and wait for their next attempt.
    pub retrying: usize,
    /// When the oldest undelivered message was queued. An old time means that delivery is stuck.
    pub oldest: Option<SystemTime>,
    /// Whether delivery is paused because the circuit breaker is open.
    pub is_paused: bool,
    /// The number of messages that have become dead letters since the sender started.
    pub died: u64,
}

impl Backlog {
    fn snapshot(&self, name: &Arc<str>) -> ProtectionSnapshot {
        let (state, passage) = match self {
            Self {
                is_paused: true, ..
            } => ("paused", Passage::Blocked),
            Self { retrying: 1.., .. } => ("retrying", Passage::Limited),
            Self { waiting: 0, .. } => ("empty", Passage::Free),
            _ => ("delivering", Passage::Free),
        };
        let age = self.oldest.and_then(|oldest| oldest.elapsed().ok());
        let gauge = |count: usize| MetricValue::Gauge(count as f64);
        ProtectionSnapshot::new(name.clone(), "outbox", state, passage)
            .metric("waiting", gauge(self.waiting))
            .metric("under_way", gauge(self.under_way))
            .metric("retrying", gauge(self.retrying))
            .metric(
                "oldest_s",
                MetricValue::Gauge(age.unwrap_or_default().as_secs() as f64),
            )
            .metric("died", MetricValue::Count(self.died))
    }
}

/// The latest backlog of one running sender.
#[derive(Default)]
pub(super) struct Reported(pub(super) Mutex<Backlog>);

impl Member for Reported {
    type Totals = u64;

    fn add_to(&self, died: &mut u64) {
        *died += self.0.locked().died;
    }
}

/// Reports a sender among the protections of `system`, summed with the others of its name.
pub(super) fn register(
    system: &System,
    name: &Arc<str>,
    reported: &Arc<Reported>,
) -> Membership<Reported> {
    Group::join(system, name.clone(), reported.clone(), |system, group| {
        system.protections().add(move || {
            let (senders, died) = group.read()?;
            let mut sum = Backlog {
                died,
                ..Backlog::default()
            };
            for sender in senders {
                let backlog = *sender.0.locked();
                sum.waiting += backlog.waiting;
                sum.under_way += backlog.under_way;
                sum.retrying += backlog.retrying;
                sum.oldest = sum.oldest.into_iter().chain(backlog.oldest).min();
                sum.is_paused |= backlog.is_paused;
            }
            Some(sum.snapshot(&group.name))
        });
    })
}
