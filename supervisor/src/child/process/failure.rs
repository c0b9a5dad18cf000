//! Errors that describe how a process exited.

use std::error::Error;
use std::fmt;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;

use nix::sys::signal::Signal;

/// The error for a process that exited unsuccessfully. It is the failure in
/// [`ExitReason::Failed`](treewarden_runtime::ExitReason::Failed), to be found with `downcast_ref`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[cfg(feature = "process")]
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

/// The error for a process group that did not stop in time.
///
/// The leader exited when asked to stop, but other members of its group outlasted the child's
/// shutdown timeout and were killed. Their unsaved data is lost.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[cfg(feature = "process")]
pub struct GroupKilled {
    /// The exit status of the group's leader.
    pub status: ExitStatus,
    /// The names and IDs of the killed processes, for example `worker (1234)`. The list is empty on
    /// systems without `/proc`.
    pub killed: Vec<String>,
}

impl fmt::Display for GroupKilled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.status.success() || was_terminated(self.status) {
            f.write_str("the process ended")?;
        } else {
            ProcessFailed {
                status: self.status,
            }
            .fmt(f)?;
        }
        f.write_str(", but what was left of its group had to be killed")?;
        if self.killed.is_empty() {
            Ok(())
        } else {
            write!(f, ": {}", self.killed.join(", "))
        }
    }
}

impl Error for GroupKilled {}

/// Returns whether `SIGTERM` ended the process. Shells and programs that catch the signal report
/// this with the exit code 128 plus the signal number.
pub(super) fn was_terminated(status: ExitStatus) -> bool {
    let signal = Signal::SIGTERM as i32;
    status.signal() == Some(signal) || status.code() == Some(128 + signal)
}

/// Returns whether `SIGKILL` ended the process.
pub(super) fn was_killed(status: ExitStatus) -> bool {
    status.signal() == Some(Signal::SIGKILL as i32)
}
