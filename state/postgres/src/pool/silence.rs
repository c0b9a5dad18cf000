//! [`Silence`]: decides whether a connection that carries no bytes is dead. Sans-I/O.
//!
//! A fixed timeout would either end slow statements or notice a dead connection late. So the server
//! is asked, on another connection, which statements it is working on.

use std::time::{Duration, SystemTime};

use tokio::time::Instant;

/// The silence after which the server is asked.
pub(super) const LIMIT: Duration = Duration::from_secs(2);
/// If the server refuses to tell what it is working on, a silence is fatal after this multiple of
/// its limit.
const UNCHECKED_FACTOR: u32 = 15;
/// The tolerance for comparing the age of a statement on the server with its age here.
const SLACK: Duration = Duration::from_secs(1);

/// The server process of a direct connection.
#[derive(Clone, Copy)]
pub(super) struct Backend {
    pub(super) pid: i32,
    /// A time on the server's clock. A process that has started later only has the same ID.
    pub(super) seen_at: SystemTime,
}

/// A server process that is not waiting for its client.
pub(super) struct Working {
    pub(super) pid: i32,
    /// Whether it has the role and the application name of this pool.
    pub(super) is_alike: bool,
    /// The age of its statement, unless the server hides it.
    pub(super) age: Option<Duration>,
}

/// What the server was doing at some time after `asked_at`.
pub(super) struct Report {
    pub(super) asked_at: Instant,
    /// The error is the reason why the server has refused to tell.
    pub(super) working: Result<Vec<Working>, String>,
}

pub(super) struct Silence {
    /// When the statements began, and when bytes last moved.
    pub(super) begun: Instant,
    pub(super) since: Instant,
    pub(super) limit: Duration,
    /// It is unknown behind a pooler.
    pub(super) pid: Option<i32>,
}

impl Silence {
    pub(super) fn is_fatal(&self, report: Option<&Report>, now: Instant) -> bool {
        let Some(report) = report else { return false };
        let own_ages = SLACK..now - self.begun + SLACK;
        let may_be_own = |process: &Working| match self.pid {
            Some(pid) => process.pid == pid,
            None => process.is_alike && process.age.is_none_or(|age| own_ages.contains(&age)),
        };
        let silent_for = report.asked_at.saturating_duration_since(self.since);
        match &report.working {
            Ok(working) => silent_for >= self.limit && !working.iter().any(may_be_own),
            Err(_) => silent_for >= UNCHECKED_FACTOR * self.limit,
        }
    }
}
