//! A [`Reading`] is a snapshot of a system's metrics, which is taken on request.
//!
//! It is read slice by slice on a blocking thread, and shared by all callers for one second.

mod census;
mod collect;
mod groups;
mod process;
mod progress;
mod workers;

use std::{
    sync::Arc,
    time::{Duration, Instant, SystemTime},
};

use treewarden_runtime::{
    Criticality, DeadLetterReason, HealthProblem, MetricFamily, Totals,
    protection::ProtectionSnapshot,
};

use crate::requests::RequestsReading;

pub(crate) use census::Census;
pub(crate) use collect::Collector;
pub use process::ProcessReading;
pub(crate) use progress::{Backlog, Calls, RecentCalls};
pub use workers::WorkersReading;
pub(crate) use workers::lag_of;

/// How long a reading is cached and shared between callers.
pub(crate) const SHARED_FOR: Duration = Duration::from_secs(1);

/// A snapshot of a system's metrics. Its values are read one after the other, not atomically.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Reading {
    /// When the reading started.
    pub at: SystemTime,
    /// The same moment on the monotonic clock, to measure the time between readings.
    pub instant: Instant,
    /// How long the reading took.
    pub took: Duration,
    /// The name of the system.
    pub system: Arc<str>,
    /// The children of all supervisors, in at most 30 [groups](GroupReading::name).
    pub groups: Vec<GroupReading>,
    /// The cluster nodes of this system, usually one or none.
    pub nodes: Vec<ClusterNode>,
    /// The number of unhandled messages, by reason and criticality.
    pub dead_letters: Vec<(DeadLetterReason, Criticality, u64)>,
    /// Abandoned handlers that still block a thread.
    pub handlers_hung: usize,
    /// The states of circuit breakers, limiters and other protections.
    pub protections: Vec<ProtectionSnapshot>,
    /// The metrics that components have registered, such as links, members and pools.
    pub parts: Vec<MetricFamily>,
    /// The request counters of each service.
    pub requests: Vec<RequestsReading>,
    /// Whether `/readyz` returns 200.
    pub ready: bool,
    /// The problems that the system's health checks report.
    pub problems: Vec<HealthProblem>,
    /// The number of recorded events.
    pub events: u64,
    /// The number of events that were evicted from the buffer.
    pub events_forgotten: u64,
    /// Tokio's runtime metrics.
    pub workers: Option<WorkersReading>,
    /// The operating system's metrics for this process, on Linux.
    pub process: Option<ProcessReading>,
    pub(crate) census: Census,
    /// The calls of about the last 30 seconds.
    pub(crate) recent: Calls,
    /// The mailboxes without progress, by the path of their actor.
    pub(crate) stuck: Vec<(Arc<str>, Backlog)>,
}

/// A cluster node in this process, and its view of the membership.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct ClusterNode {
    /// The name of the node.
    pub name: String,
    /// `alive`, or `down` if the cluster has removed it.
    pub state: String,
    /// The name and state of each other member: `alive`, `suspect`, `unreachable` or `down`.
    pub members: Vec<(String, String)>,
}

/// The metrics for the children of one supervisor, or of similar dynamic supervisors.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct GroupReading {
    /// The supervisor's path, with `*` for each dynamic child, as in `/app/sessions/*/carts`. The
    /// group `/` has trees and unsupervised actors, and `other` has all groups after the first 29.
    pub name: Arc<str>,
    /// Running children.
    pub running: u64,
    /// Children that are starting, restarting or stopping, or waiting to.
    pub waiting: u64,
    /// Children that are stopped and will not restart automatically.
    pub stopped: u64,
    /// Queued messages.
    pub queued: u64,
    /// The fill ratio of the fullest mailbox, where 1 is full.
    pub queue_fullness: f64,
    /// The age of the oldest message in mailboxes with load shedding.
    pub oldest_wait: Duration,
    /// Cumulative counters, which include removed children and never decrease.
    pub totals: Totals,
}

impl GroupReading {
    fn new(name: Arc<str>) -> Self {
        Self {
            name,
            running: 0,
            waiting: 0,
            stopped: 0,
            queued: 0,
            queue_fullness: 0.0,
            oldest_wait: Duration::ZERO,
            totals: Totals::default(),
        }
    }

    /// Returns the number of children in all states.
    pub fn children(&self) -> u64 {
        self.running + self.waiting + self.stopped
    }

    fn add(&mut self, other: &Self) {
        self.running += other.running;
        self.waiting += other.waiting;
        self.stopped += other.stopped;
        self.queued += other.queued;
        self.queue_fullness = self.queue_fullness.max(other.queue_fullness);
        self.oldest_wait = self.oldest_wait.max(other.oldest_wait);
        self.totals += other.totals;
    }
}

impl Reading {
    /// Returns the sum of all groups.
    pub fn sum(&self) -> GroupReading {
        let mut sum = GroupReading::new("".into());
        for group in &self.groups {
            sum.add(group);
        }
        sum
    }
}

/// Returns the reading of an empty system.
#[cfg(test)]
pub(crate) fn nothing() -> Reading {
    Reading {
        at: SystemTime::now(),
        instant: Instant::now(),
        took: Duration::ZERO,
        system: "test".into(),
        groups: Vec::new(),
        nodes: Vec::new(),
        dead_letters: Vec::new(),
        handlers_hung: 0,
        protections: Vec::new(),
        parts: Vec::new(),
        requests: Vec::new(),
        ready: true,
        problems: Vec::new(),
        events: 0,
        events_forgotten: 0,
        workers: None,
        process: None,
        census: Census::default(),
        recent: Calls::default(),
        stuck: Vec::new(),
    }
}
