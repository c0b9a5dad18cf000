//! The errors with which a process ends.

use std::error::Error;
use std::fmt;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;

use nix::sys::signal::Signal;

/// The error for a process that exited unsuccessfully. It is the failure in
/// [`ExitReason::Failed`](treewarden_runtime::ExitReason::Failed), to be found with `downcast_ref`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(clippy::exhaustive_structs, reason = "released with public fields")]
pub struct ProcessFailed {
    /// Its exit code or signal.
    pub status: ExitStatus,
}

impl fmt::Display for ProcessFailed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.status.code(), self.status.signal()) {
            (Some(code), _) => write!(f, "the process ended with exit code {code}"),
            (None, Some(signal)) => write!(f, "the process was ended by signal {signal}"),
            (None, None) => write!(f, "the process ended: {}", self.status),
        }
    }
}

impl Error for ProcessFailed {}

/// A process was asked to stop and did, but others of its group did not within the child's time, and were killed. What they had not saved is
/// lost.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct GroupKilled {
    /// How the process itself, the leader of the group, had ended.
    pub status: ExitStatus,
    /// The names and ids of those that were killed, for example `worker (1234)`. Empty where the system has no `/proc` to read them from.
    pub killed: Vec<String>,
}

impl fmt::Display for GroupKilled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.status.success() || was_terminated(self.status) {
            true => f.write_str("the process ended")?,
            false => ProcessFailed {
                status: self.status,
            }
            .fmt(f)?,
        }
        f.write_str(", but what was left of its group had to be killed")?;
        match self.killed.is_empty() {
            true => Ok(()),
            false => write!(f, ": {}", self.killed.join(", ")),
        }
    }
}

impl Error for GroupKilled {}

/// Whether `SIGTERM` ended it. Shells, and programs that catch the signal, say so with 128 and its number.
pub(super) fn was_terminated(status: ExitStatus) -> bool {
    let signal = Signal::SIGTERM as i32;
    status.signal() == Some(signal) || status.code() == Some(128 + signal)
}

/// Whether `SIGKILL` ended it.
pub(super) fn was_killed(status: ExitStatus) -> bool {
    status.signal() == Some(Signal::SIGKILL as i32)
}
