//! The process group of one incarnation: signaling it, and waiting until it is empty.
//!
//! The code that spawned the leader reaps it. Other members are reaped by their parents, or by
//! process 1 once they are orphaned. If the current process is process 1, as in a container, this
//! module reaps them so that they do not remain as zombies. It never reaps children outside the
//! group. A process that leaves the group is no longer supervised.
//!
//! The kernel does not reuse the ID of a group while the group has members.

use std::sync::Arc;
use std::time::Duration;

use nix::errno::Errno;
use nix::sys::signal::{Signal, killpg};
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::Pid;
use tokio::process::Child;
use treewarden_base::task;

use super::members::{self, Member};
use super::reaper::Reaper;

/// A group that is dropped with its runtime is polled up to `DROP_WAITS` times, `DROP_WAIT` apart,
/// so that no zombie remains. A killed process needs CPU time to exit, which can take a second or
/// two on a busy machine.
const DROP_WAITS: u32 = 3000;
const DROP_WAIT: Duration = Duration::from_millis(1);

/// The first and the longest interval between checks for remaining members. Checks are frequent at
/// first, because most members exit together.
const FIRST_LOOK: Duration = Duration::from_millis(1);
const LAST_LOOK: Duration = Duration::from_millis(50);

/// The polling interval from which `/proc` is also scanned. A scan costs a few microseconds for
/// each process on the machine.
const CLOSER_LOOK: Duration = Duration::from_millis(8);

/// A process group that may still have members. Dropping it kills them.
pub(super) struct Group {
    /// The ID of the leader and of the group, or `None` once the group is empty.
    id: Option<Pid>,
    /// The members that are known to remain.
    left: Vec<Member>,
    path: Arc<str>,
    reaper: Option<Arc<Reaper>>,
}

impl Group {
    /// The group that `child` leads.
    pub(super) fn of(child: &Child, path: Arc<str>, reaper: Option<Arc<Reaper>>) -> Self {
        let id = child.id().and_then(|id| i32::try_from(id).ok());
        let id = id.map(Pid::from_raw);
        if let (Some(id), Some(reaper)) = (id, &reaper) {
            reaper.watch(id);
        }
        Group {
            id,
            left: Vec::new(),
            path,
            reaper,
        }
    }

    /// Sends `SIGTERM` to the group. `SIGCONT` follows, so that processes that a terminal or
    /// debugger has stopped receive it too.
    pub(super) fn terminate(&self) {
        self.signal(Signal::SIGTERM);
        self.signal(Signal::SIGCONT);
    }

    pub(super) fn kill(&self) {
        self.signal(Signal::SIGKILL);
    }

    /// Kills the members that outlived the leader, and returns their names if they are available.
    pub(super) fn kill_left_over(&mut self) -> Vec<String> {
        if let Some(id) = self.id
            && !self.has_known_left(id)
        {
            self.left = members::of_group(id.as_raw()).unwrap_or_default();
        }
        self.kill();
        let killed: Vec<_> = self.left.iter().map(Member::to_string).collect();
        tracing::warn!(path = %self.path, ?killed, "the remaining processes of the group did not exit in time, and were killed");
        killed
    }

    /// Waits until the group is empty. The leader must have been reaped. Cancel safe.
    pub(super) async fn gone(&mut self) {
        let mut pause = FIRST_LOOK;
        while let Some(id) = self.id {
            if self.is_empty(id) || (pause >= CLOSER_LOOK && self.has_only_zombies(id).await) {
                return self.end();
            }
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(LAST_LOOK);
        }
    }

    /// Returns whether the group is empty, without scanning `/proc`. The leader must have been
    /// reaped.
    pub(super) fn is_gone(&mut self) -> bool {
        if self.id.is_some_and(|id| self.is_empty(id)) {
            self.end();
        }
        self.id.is_none()
    }

    fn is_empty(&self, id: Pid) -> bool {
        wait_for_dead(id);
        match killpg(id, None) {
            Ok(()) => false,
            // On Linux, a member exists that we may not signal. Other systems return this for
            // zombies.
            Err(Errno::EPERM) => !cfg!(target_os = "linux"),
            Err(_) => true,
        }
    }

    /// Returns whether only zombies remain, or `false` if that cannot be determined.
    async fn has_only_zombies(&mut self, id: Pid) -> bool {
        if self.has_known_left(id) {
            return false;
        }
        let look = move || members::of_group(id.as_raw());
        let Ok(Some(left)) = task::spawn_blocking(look).await else {
            return false;
        };
        if left.is_empty() {
            return true;
        }
        let names: Vec<_> = left.iter().map(Member::to_string).collect();
        tracing::info!(path = %self.path, left = ?names, "the process has ended; others of its group have not yet, and are waited for");
        self.left = left;
        false
    }

    fn has_known_left(&mut self, id: Pid) -> bool {
        self.left.retain(|member| member.is_still_in(id.as_raw()));
        !self.left.is_empty()
    }

    fn end(&mut self) {
        let Some(id) = self.id.take() else {
            return;
        };
        // Reap the members that exited since the last check, as no other process may do so.
        wait_for_dead(id);
        if let Some(reaper) = &self.reaper {
            reaper.forget(id);
        }
    }

    fn signal(&self, signal: Signal) {
        if let Some(id) = self.id {
            // An error is expected if the group is already empty, which is the goal.
            let _ = killpg(id, signal);
        }
    }
}

/// Reaps the exited members that are children of this process. Returns whether any such child is
/// still running.
fn wait_for_dead(group: Pid) -> bool {
    let any_of_group = Pid::from_raw(-group.as_raw());
    loop {
        match waitpid(any_of_group, Some(WaitPidFlag::WNOHANG)) {
            Ok(WaitStatus::StillAlive) => return true,
            // One member was reaped. `EINVAL` means that its status is not recognized.
            Ok(_) | Err(Errno::EINVAL) => {}
            Err(_) => return false,
        }
    }
}

impl Drop for Group {
    /// Kills the group and blocks briefly to reap it. The runtime is being dropped, so no task can
    /// do that.
    fn drop(&mut self) {
        let Some(id) = self.id else {
            return;
        };
        self.kill();
        for _ in 0..DROP_WAITS {
            if !wait_for_dead(id) {
                break;
            }
            std::thread::sleep(DROP_WAIT);
        }
        self.end();
    }
}
