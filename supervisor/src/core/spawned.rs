//! Applies the requests of [`Spawned`](crate::Spawned) handles, and decides whether the supervisor
//! waits for a spawned future that it stops.

use std::sync::atomic::Ordering;

use treewarden_base::sync::MutexExt;

use super::Core;
use crate::cell::SupervisorCell;
use crate::machine::{ChildKey, ChildRole, Event, ExitCause, Request, Target};
use crate::spawn::{Control, Wait};

impl Core {
    /// Executes a stop command. A spawned future or a subtree first learns why it is stopped.
    pub(super) fn stop(&mut self, cell: &SupervisorCell, key: ChildKey) {
        let Some(child) = self.machine.child(key) else {
            return;
        };
        if let Some(control) = child.handle().kind.spawned() {
            let is_aborted = control.requests.locked().is_aborted;
            control.set_wait(if is_aborted || self.stops_for_restart(cell) {
                Wait::No
            } else if child.spec().has_own_deadline() {
                Wait::UntilKilled
            } else {
                Wait::IfRecentlyWoken
            });
        } else if child.spec().role == ChildRole::Supervisor
            && let Some(subtree) = child.handle().supervisor()
        {
            let is_restart = self.stops_for_restart(cell);
            subtree.restart_follows.store(is_restart, Ordering::SeqCst);
        }
        self.with(key, |entry| entry.kind.stop());
    }

    /// Returns whether the supervisor is stopping its children because of a failure, and not
    /// because the program has asked for that or is ending.
    pub(super) fn stops_for_restart(&self, cell: &SupervisorCell) -> bool {
        match self.machine.exit_cause().or(self.cause.as_ref()) {
            None => self.machine.is_stopping_group() && cell.grace_period().is_none(),
            Some(ExitCause::Shutdown) => cell.is_stopped_for_restart(),
            Some(ExitCause::Escalated { .. } | ExitCause::StartFailed { .. }) => {
                !cell.is_root() && cell.grace_period().is_none()
            }
            Some(ExitCause::Killed | ExitCause::AutoShutdown { .. }) => false,
        }
    }

    /// Counts a child of `Tree::spawn` as started as soon as its task exists. Otherwise the next
    /// spawn would wait for that task, and a shutdown in the meantime would reject it.
    pub(super) fn confirm_start_of_spawned(&mut self, key: ChildKey, generation: u64) {
        let child = self.machine.child(key);
        let control = child.and_then(|child| child.handle().kind.spawned());
        let Some(control) = control.filter(|control| control.has_handle).cloned() else {
            return;
        };
        let started = Event::Started {
            child: key,
            generation,
        };
        if control.key.set(key).is_ok() {
            self.apply_requests(&control);
        }
        self.machine.handle(started, self.now());
    }

    /// Applies the requests of a handle, unless its child has not started yet or is gone.
    pub(super) fn apply_requests(&mut self, control: &Control) {
        let Some(&key) = control.key.get() else {
            return;
        };
        let requests = *control.requests.locked();
        if let Some(shutdown) = requests.shutdown {
            self.machine.set_shutdown(key, shutdown);
        }
        if requests.is_aborted {
            let call = self.detached_call(Request::TerminateChild(Target::Key(key)));
            self.machine.handle(call, self.now());
        }
    }
}
