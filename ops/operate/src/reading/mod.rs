//! A [`Reading`]: all figures of a system at about one moment, taken when somebody asks.
//!
//! It is taken slice by slice in a thread that may block, holds sums and no names of actors, and is shared for a second by all who ask.
//!
//! | file | subject |
//! |---|---|
//! | `groups` | sums by supervisor: a bounded number, none of which falls |
//! | `process`, `workers` | what the operating system and tokio say |
//! | `collect` | how a reading is taken |

mod census;
mod collect;
mod groups;
mod process;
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
pub use workers::WorkersReading;
pub(crate) use workers::lag_of;

/// Who asks within this time is given what others were.
pub(crate) const SHARED_FOR: Duration = Duration::from_secs(1);

/// All figures of a system at about one moment. Parts of it are read one after the other, so compare no two figures exactly.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Reading {
    /// When it was begun.
    pub at: SystemTime,
    /// The same for measuring: the difference of two of these is the time between two readings.
    pub instant: Instant,
    /// How long it took.
    pub took: Duration,
    /// The name of the system.
    pub system: Arc<str>,
    /// The children of all supervisors, by [group](GroupReading::name); at most 30.
    pub groups: Vec<GroupReading>,
    /// The nodes of clusters that this system has, mostly one or none.
    pub nodes: Vec<ClusterNode>,
    /// Messages that were not handled, by reason and class.
    pub dead_letters: Vec<(DeadLetterReason, Criticality, u64)>,
    /// Handlers that were given up and still hold their thread.
    pub handlers_hung: usize,
    /// Breakers, limiters and other guards of calls.
    pub protections: Vec<ProtectionSnapshot>,
    /// What parts of the system show: links, members, pools.
    pub parts: Vec<MetricFamily>,
    /// Requests that the application measures.
    pub requests: Vec<RequestsReading>,
    /// Whether this node wants new work: what `/readyz` says.
    pub ready: bool,
    /// The problems that the system's health checks report.
    pub problems: Vec<HealthProblem>,
    /// How many events there were.
    pub events: u64,
    /// How many of them were forgotten to make room.
    pub events_forgotten: u64,
    /// What tokio says of its worker threads.
    pub workers: Option<WorkersReading>,
    /// What the operating system says of this process; Linux only.
    pub process: Option<ProcessReading>,
    pub(crate) census: Census,
}

/// This process in a cluster, and whom it sees.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct ClusterNode {
    /// Its name.
    pub name: String,
    /// `alive`, or `down` if the others go on without it.
    pub state: String,
    /// The other members by name, with `alive`, `suspect`, `unreachable` or `down`.
    pub members: Vec<(String, String)>,
}

/// The children of one supervisor, or of all that were started alike.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct GroupReading {
    /// The path of the supervisor, with `*` for each dynamic child in it: `/app/sessions/*/carts`. `/` for trees and for actors outside any tree,
    /// `other` for all groups beyond the first 29.
    pub name: Arc<str>,
    /// Children that run.
    pub running: u64,
    /// Children that are being started, restarted or stopped, or wait for that.
    pub waiting: u64,
    /// Children that do not run, and will not by themselves.
    pub stopped: u64,
    /// Messages that wait.
    pub queued: u64,
    /// The fullest mailbox of a child: 1 is full.
    pub queue_fullness: f64,
    /// How long the oldest message has waited, in mailboxes that shed.
    pub oldest_wait: Duration,
    /// What has been counted since the start, also by children that have left. None of it falls.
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

    /// How many there are.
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
    /// All groups together.
    pub fn sum(&self) -> GroupReading {
        let mut sum = GroupReading::new("".into());
        for group in &self.groups {
            sum.add(group);
        }
        sum
    }
}

/// Of a system with nothing in it.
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
    }
}
