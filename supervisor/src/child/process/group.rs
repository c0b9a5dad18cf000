//! The process group of one incarnation: signals to all of it, and waiting until nothing is left of it.
//!
//! The leader is waited for by whoever has started it. The others are children of their own parents, and after those of process 1; where that is
//! this process, as in a container, they are waited for here, or they would stay as zombies. Nobody else is ever waited for: other children of
//! this process are none of our business. Who leaves the group is out of reach.
//!
//! The kernel does not give the id of a group to another process as long as the group has members.

use std::sync::Arc;
use std::time::Duration;

use nix::errno::Errno;
use nix::sys::signal::{Signal, killpg};
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::Pid;
use tokio::process::Child;

use super::members::{self, Member};
use super::reaper::Reaper;

/// How long a group that is dropped with its runtime is waited for, so that no zombie stays: so many times so long.
/// Who is killed needs a processor to end, which a busy machine may withhold for a second or two.
const DROP_WAITS: u32 = 3000;
const DROP_WAIT: Duration = Duration::from_millis(1);

/// How often one looks whether something is left: often at first, because most end together.
const FIRST_LOOK: Duration = Duration::from_millis(1);
const LAST_LOOK: Duration = Duration::from_millis(50);

/// From when on `/proc` is looked at as well: that costs some microseconds for each process of the machine.
const CLOSER_LOOK: Duration = Duration::from_millis(8);

/// A process group of which something may be left. Dropping it kills it.
pub(super) struct Group {
    /// The id of the leader, and of the group. `None` when nothing is left.
    id: Option<Pid>,
    /// Those of whom is known that they are left.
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

    /// Asks all to end, also those that a terminal or a debugger has stopped: they get the signal when they go on.
    pub(super) fn terminate(&self) {
        self.signal(Signal::SIGTERM);
        self.signal(Signal::SIGCONT);
    }

    pub(super) fn kill(&self) {
        self.signal(Signal::SIGKILL);
    }

    /// Kills what has outlived the leader, and says who that was, as far as the system tells.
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

    /// Resolves when nothing is left, once the leader has been waited for. Cancel safe.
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

    /// Whether nothing is left, at a glance, once the leader has been waited for.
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
            // Somebody is there whom we may not signal. Other systems say so of zombies.
            Err(Errno::EPERM) => !cfg!(target_os = "linux"),
            Err(_) => true,
        }
    }

    /// `false` also if it cannot be told.
    async fn has_only_zombies(&mut self, id: Pid) -> bool {
        if self.has_known_left(id) {
            return false;
        }
        let look = move || members::of_group(id.as_raw());
        let Ok(Some(left)) = tokio::task::spawn_blocking(look).await else {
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
        // Those who have died since the last look, and may be nobody else's.
        wait_for_dead(id);
        if let Some(reaper) = &self.reaper {
            reaper.forget(id);
        }
    }

    fn signal(&self, signal: Signal) {
        if let Some(id) = self.id {
            // Nobody there any more is no error: that is what was wanted.
            let _ = killpg(id, signal);
        }
    }
}

/// Waits for those of the group that are children of this process and have ended. Whether others of its children have not.
fn wait_for_dead(group: Pid) -> bool {
    let any_of_group = Pid::from_raw(-group.as_raw());
    loop {
        match waitpid(any_of_group, Some(WaitPidFlag::WNOHANG)) {
            Ok(WaitStatus::StillAlive) => return true,
            // One more of them; `EINVAL`: with a status that has no name.
            Ok(_) | Err(Errno::EINVAL) => {}
            Err(_) => return false,
        }
    }
}

impl Drop for Group {
    /// Its runtime is being dropped: there is nobody to wait for the end but this thread, so it waits a moment.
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
