//! Notifies systemd of readiness, shutdown and liveness, with the protocol of `sd_notify(3)`.

#[cfg(unix)]
mod machine;
#[cfg(unix)]
mod socket;

use std::io;

#[cfg(unix)]
pub(crate) use socket::Systemd;

use crate::Operate;

impl Operate {
    /// Reports the health of this process to systemd, for a unit with `Type=notify`.
    ///
    /// A dedicated thread sends these notifications until the process exits:
    ///
    /// - `READY=1` when the node is [ready](Self::ready) for the first time.
    /// - `STATUS=` with the current reasons, which `systemctl status` shows.
    /// - `WATCHDOG=1` while the process is [live](Self::live), if the unit sets `WatchdogSec`.
    /// - `STOPPING=1` when the system or its last tree starts to shut down. Do not start another
    ///   tree after that, because systemd then expects the process to exit.
    ///
    /// This does nothing if `NOTIFY_SOCKET` is not set, or if it was called before.
    ///
    /// # Errors
    ///
    /// Returns an error if `NOTIFY_SOCKET` or `WATCHDOG_USEC` is invalid, or if the socket or the
    /// thread cannot be created.
    pub fn notify_systemd(&self) -> io::Result<()> {
        #[cfg(unix)]
        socket::start(self)?;
        Ok(())
    }
}
