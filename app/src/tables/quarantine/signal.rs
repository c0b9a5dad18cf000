//! Delays an abort, so that another thread can record its cause.
//!
//! The handler of `SIGABRT` only writes single bytes to pipes, which is safe in a signal handler and
//! needs little stack. The last pipe is full, so the aborting thread blocks until it is read. That
//! thread may hold any lock, including the allocator's. A thread that needs none therefore ends the
//! process after [`DELAY_MAX`] in any case.
#![allow(
    clippy::disallowed_methods,
    reason = "only a real process gets signals"
)]

use std::io::{self, ErrorKind, PipeReader, Read, Write};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::thread;
use std::time::Duration;

use signal_hook::consts::SIGABRT;
use signal_hook::low_level::pipe::register;

const DELAY_MAX: Duration = Duration::from_secs(2);
/// How long the aborting thread gets to end the process itself, which a core dump then shows.
const EXIT_TIME: Duration = Duration::from_millis(100);

/// Runs `record` on a dedicated thread when the process aborts.
pub(super) fn before_abort(record: fn()) -> io::Result<()> {
    let (release, mut full) = io::pipe()?;
    // The standard library can switch the mode of a descriptor only through a socket type.
    let mode = UnixStream::from(OwnedFd::from(full.try_clone()?));
    mode.set_nonblocking(true)?;
    loop {
        match full.write(&[0; 4096]) {
            Ok(_) => {}
            Err(error) if error.kind() == ErrorKind::WouldBlock => break,
            Err(error) => return Err(error),
        }
    }
    on_abort(
        "abort-timer",
        || thread::sleep(DELAY_MAX),
        release.try_clone()?,
    )?;
    on_abort("abort-recorder", record, release)?;
    // The actions of a signal run in the order of their registration.
    register(SIGABRT, full)?;
    mode.set_nonblocking(false)
}

/// Starts a thread that waits for the signal, runs `work`, and ends the process.
fn on_abort(name: &str, work: fn(), mut release: PipeReader) -> io::Result<()> {
    let (mut signalled, signal) = io::pipe()?;
    thread::Builder::new().name(name.into()).spawn(move || {
        // A writer continues only when a whole page has been read.
        let mut page = vec![0; 64 << 10];
        if signalled.read_exact(&mut [0]).is_ok() {
            work();
            let _released = release.read(&mut page);
            thread::sleep(EXIT_TIME);
            // The signal came from outside, for example from a watchdog.
            std::process::abort();
        }
    })?;
    register(SIGABRT, signal).map(drop)
}
