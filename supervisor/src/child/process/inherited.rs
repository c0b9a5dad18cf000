//! Prevents child processes from accidentally inheriting ignored signals, blocked signals and
//! standard input.
//!
//! The parent of this process may have ignored or blocked signals, and that state survives `exec`.
//! If `SIGCHLD` is ignored, the kernel discards the exit codes of children. A child that ignores or
//! blocks `SIGTERM` cannot be stopped gracefully. The standard library resets only `SIGPIPE`.

use std::io;
use std::process::Stdio;

use nix::sys::signal::{SigSet, SigmaskHow, Signal};
use tokio::process::Command;
use tokio::signal::unix::{SignalKind, signal};

/// Stops ignoring `SIGCHLD` and `SIGTERM`. Call it before the first child is spawned.
///
/// It installs no-op handlers, which have the same effect on this process but are not inherited.
pub(super) fn stop_ignoring_signals() -> io::Result<()> {
    // This is harmless if `SIGCHLD` was not ignored, because its default action is to do nothing.
    let _handled_from_now_on = signal(SignalKind::child())?;
    if is_ignored(Signal::SIGTERM) {
        let _handled_from_now_on = signal(SignalKind::terminate())?;
    }
    Ok(())
}

/// Works only on Linux. On other systems, children inherit an ignored `SIGTERM`.
fn is_ignored(signal: Signal) -> bool {
    let status = std::fs::read_to_string("/proc/thread-self/status").unwrap_or_default();
    is_in_mask(&status, "SigIgn:", signal)
}

fn is_in_mask(status: &str, field: &str, signal: Signal) -> bool {
    let mask = status.lines().find_map(|line| line.strip_prefix(field));
    let mask = mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok());
    mask.is_some_and(|mask| mask >> (signal as u32 - 1) & 1 == 1)
}

/// Calls `start` with no signal blocked, because a child inherits the mask of the spawning thread.
pub(super) fn with_no_signal_blocked<T>(start: impl FnOnce() -> T) -> T {
    struct Restore(Option<SigSet>);
    impl Drop for Restore {
        fn drop(&mut self) {
            if let Some(mask) = &self.0 {
                // This mask was valid a moment ago, so restoring it cannot fail.
                let _ = mask.thread_set_mask();
            }
        }
    }
    let _restore = Restore(
        SigSet::empty()
            .thread_swap_mask(SigmaskHow::SIG_SETMASK)
            .ok(),
    );
    start()
}

/// Returns whether the command sets its standard input, or `None` if that cannot be determined.
///
/// `Command` has no getter for it. However, its alternate debug format is documented to show more
/// than the program and arguments, and has a `stdin` line if one was set. A probe command verifies
/// that the format still works this way.
pub(super) fn chooses_input(command: &Command) -> Option<bool> {
    fn shows_input(command: &std::process::Command) -> bool {
        // User-supplied strings are escaped, so they cannot start a line.
        format!("{command:#?}").contains("\n    stdin: ")
    }
    let mut known = std::process::Command::new("");
    let shows_none = !shows_input(&known);
    let shows_some = shows_input(known.stdin(Stdio::null()));
    (shows_none && shows_some).then(|| shows_input(command.as_std()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn explicit_stdin_of_a_command_is_detected() {
        let mut command = Command::new("cat");
        command.args(["a\n    stdin: b"]).stdout(Stdio::null());
        assert_eq!(chooses_input(&command), Some(false));
        for chosen in [Stdio::null(), Stdio::inherit(), Stdio::piped()] {
            assert_eq!(chooses_input(command.stdin(chosen)), Some(true));
        }
    }

    #[test]
    fn ignored_signal_is_found_in_proc_status() {
        let status = "Name:\tsh\nSigBlk:\t0000000000000000\nSigIgn:\t0000000000004000\n";
        assert!(is_in_mask(status, "SigIgn:", Signal::SIGTERM));
        assert!(!is_in_mask(status, "SigIgn:", Signal::SIGINT));
        assert!(!is_in_mask(status, "SigBlk:", Signal::SIGTERM));
        assert!(!is_in_mask("", "SigIgn:", Signal::SIGTERM));
    }
}
