//! The reaper kills the remaining process groups if this process dies without cleaning up: from
//! `SIGKILL`, a kill by the kernel, or an abort.
//!
//! The reaper is a shell that reads a pipe whose write end only this process holds. It receives a
//! line whenever a process group starts or exits. When the pipe closes for any reason, it kills the
//! remaining groups and exits. It must outlive this process. It therefore runs in its own process
//! group, out of reach of terminal signals, and ignores the signals that a service manager sends to
//! all processes of a service.
//!
//! A process is unprotected between its spawn and its registration with the reaper.
//! `PR_SET_PDEATHSIG` has no such gap, but it exists only on Linux, fires when the spawning thread
//! exits, and does not reach grandchildren.

use std::io::Write;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::sync::Mutex;

use nix::unistd::Pid;

use treewarden_base::sync::MutexExt;

const SCRIPT: &str = r#"
trap '' TERM INT HUP QUIT
left=" "
while read -r what group; do
    case $what in
        +) left="$left$group " ;;
        -) left="${left%% $group *} ${left#* $group }" ;;
    esac
done
for group in $left; do
    kill -s KILL -- "-$group" 2>/dev/null
done
"#;

/// The reaper for all incarnations of one child. It starts with the first incarnation and exits
/// when this value is dropped.
#[derive(Debug, Default)]
pub(super) struct Reaper(Mutex<Option<Child>>);

impl Reaper {
    /// Starts the reaper unless it is running. If that fails, the child process is still started.
    pub(super) fn prepare(&self) {
        let mut shell = self.0.locked();
        let runs = shell
            .as_mut()
            .is_some_and(|shell| matches!(shell.try_wait(), Ok(None)));
        if runs {
            return;
        }
        let started = Command::new("/bin/sh")
            .env_clear()
            .args(["-c", SCRIPT, "treewarden-reaper"])
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .process_group(0)
            .spawn();
        match started {
            Ok(started) => *shell = Some(started),
            Err(error) => tracing::warn!(
                %error,
                "there is no reaper: should this process be killed, its children keep running"
            ),
        }
    }

    /// Registers a group that has started.
    pub(super) fn watch(&self, leader: Pid) {
        self.tell('+', leader);
    }

    /// Unregisters a group that has exited.
    pub(super) fn forget(&self, leader: Pid) {
        self.tell('-', leader);
    }

    fn tell(&self, what: char, leader: Pid) {
        if let Some(stdin) = self
            .0
            .locked()
            .as_mut()
            .and_then(|shell| shell.stdin.as_mut())
        {
            let line = format!("{what} {}\n", leader.as_raw());
            if let Err(error) = stdin.write_all(line.as_bytes()) {
                tracing::warn!(%error, "the reaper has ended: should this process be killed, its children keep running");
            }
        }
    }
}

impl Drop for Reaper {
    fn drop(&mut self) {
        if let Some(mut shell) = self.0.locked().take() {
            // The shell exits as soon as its input closes, so the wait is short.
            drop(shell.stdin.take());
            let _ = shell.wait();
        }
    }
}
