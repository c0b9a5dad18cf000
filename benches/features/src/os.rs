//! The CPU time of processes, and the limit of open files.

use std::io;
use std::time::Duration;

use nix::sys::resource::{Resource, getrlimit, setrlimit};

/// Both ends of the 4,000 idle connections are in one process.
const OPEN_FILES: nix::sys::resource::rlim_t = 10_000;

/// Returns the CPU time of all threads of a process.
#[cfg(target_os = "linux")]
pub(crate) fn cpu_time(process: u32) -> io::Result<Duration> {
    use nix::time::{clock_getcpuclockid, clock_gettime};
    use nix::unistd::Pid;

    let clock = clock_getcpuclockid(Pid::from_raw(process.cast_signed()))?;
    Ok(clock_gettime(clock)?.into())
}

/// Returns zero, because this system has no clock for another process.
#[cfg(not(target_os = "linux"))]
pub(crate) fn cpu_time(_process: u32) -> io::Result<Duration> {
    Ok(Duration::ZERO)
}

/// Raises the soft limit of this process to what the rows need, within its hard limit.
pub(crate) fn allow_open_files() -> io::Result<()> {
    let (soft, hard) = getrlimit(Resource::RLIMIT_NOFILE)?;
    let wanted = soft.max(OPEN_FILES).min(hard);
    Ok(setrlimit(Resource::RLIMIT_NOFILE, wanted, hard)?)
}
