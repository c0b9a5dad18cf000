//! [`ServiceStatus`], which a simulated database reports too.

use std::time::Instant;

/// What a process has learned about its schema. Not part of the public API.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ServiceStatus {
    /// The timeline that this process uses.
    pub timeline: Option<u64>,
    /// Why this process must not use the schema.
    pub refusal: Option<String>,
    /// Whether another process has claimed the store of this single process.
    pub has_successor: bool,
    /// The number of consecutive checks at which that successor has shown no sign of life.
    pub silent_checks: u32,
    /// The start of the last check that has found no successor of this single process.
    pub without_successor_at: Option<Instant>,
    /// How often the database was replaced, whether or not commits were lost.
    pub replacements: u64,
    /// How often the database has lost commits of this process.
    pub rollbacks: u64,
    /// Why the last attempt to open a connection has failed, if it was recent.
    pub connect_error: Option<String>,
    /// Whether a request is being repeated because it got no response.
    pub has_unanswered_requests: bool,
    /// Why a request has been waiting for more than ten seconds.
    pub delay: Option<String>,
}

impl ServiceStatus {
    /// Records the result of a check for a successor, whose query was sent after `started`.
    /// `is_silent` is whether the challenge of an earlier check is still unanswered.
    pub fn note_successor(&mut self, has_successor: bool, is_silent: bool, started: Instant) {
        self.has_successor = has_successor;
        self.silent_checks = if has_successor && is_silent {
            self.silent_checks.saturating_add(1)
        } else {
            0
        };
        if !has_successor {
            self.without_successor_at = self.without_successor_at.max(Some(started));
        }
    }
}
