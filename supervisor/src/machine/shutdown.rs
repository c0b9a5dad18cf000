//! How long a child may take to stop, and which exit reasons are expected when it does.

use std::time::Duration;

use super::{ExitClass, Restart};

/// How a child is stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Shutdown {
    /// Kill it at once.
    BrutalKill,
    /// Ask it to stop, and kill it if it has not ended after this time.
    Timeout(Duration),
    /// Ask it to stop, and wait without a limit. This suits supervisors, because their own children
    /// have deadlines.
    Infinity,
}

impl Shutdown {
    /// OTP's default for a worker: 5 s.
    pub const WORKER: Shutdown = Shutdown::Timeout(Duration::from_secs(5));
    /// OTP's default for a supervisor: as long as it takes.
    pub const SUPERVISOR: Shutdown = Shutdown::Infinity;

    /// Returns whether this class of exit is expected after a stop command, as in `shutdown/1` of
    /// OTP's `supervisor`. Other exits are reported as
    /// [`StoppedBadly`](super::Report::StoppedBadly) (OTP: `shutdown_error`).
    #[must_use]
    pub fn is_expected(self, exit: ExitClass, restart: Restart) -> bool {
        match (self, exit) {
            (Shutdown::BrutalKill, ExitClass::Killed) => true,
            (Shutdown::Timeout(_) | Shutdown::Infinity, ExitClass::Shutdown) => true,
            // A permanent child is not expected to exit on its own, even during a stop.
            (_, ExitClass::Shutdown | ExitClass::Normal) => restart != Restart::Permanent,
            (_, ExitClass::Killed | ExitClass::Failure) => false,
        }
    }
}

impl Default for Shutdown {
    fn default() -> Self {
        Shutdown::WORKER
    }
}
