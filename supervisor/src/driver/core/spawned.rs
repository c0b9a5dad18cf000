//! Applies the requests of [`Spawned`](crate::Spawned) handles, and decides whether the supervisor
//! waits for a spawned future that it stops.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use tokio::sync::oneshot;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::host::Life;

use super::{Core, Message};
use crate::driver::control::{Control, Wait};
use crate::driver::{StopCause, SupervisorCell};
use crate::machine::{CallId, ChildKey, ChildRole, Exclusion, ExitCause, Request, Target};
use crate::spawn::Serving;

impl Core {
    /// Executes a stop command. A spawned future or a subtree first learns why it is stopped.
    pub(super) fn stop(&mut self, cell: &SupervisorCell, key: ChildKey) {
        let Some(child) = self.machine.child(key) else {
            return;
        };
        let may_drain = !child.restarts_after_stop() || child.handle().always_drains;

        if let Some(control) = child.handle().kind.spawned() {
            // Only a future without a token uses this, once the stop below reaches it. After a
            // failure or for a restart, nothing has asked it to return, so it is not awaited.
            control.set_wait(match self.stop_cause_of(cell, key) {
                _ if control.requests.locked().is_aborted => Wait::No,
                StopCause::Replacement => Wait::No,
                StopCause::Failure => Wait::Interrupted {
                    had_time: child.spec().has_time_to_finish(),
                },
                StopCause::Request if child.spec().has_own_deadline() => Wait::UntilKilled,
                StopCause::Request => Wait::ForGracePeriod,
            });
        } else if child.spec().role == ChildRole::Supervisor
            && let Some(subtree) = child.handle().supervisor()
        {
            // The subtree sees an ordinary shutdown, and needs the cause to stop its own futures.
            subtree.set_parents_cause(self.stop_cause_of(cell, key));

            // If the subtree never starts again, its children's values can be dropped as they stop.
            if self.is_last_stop(cell, key) {
                subtree.is_last.store(true, Ordering::SeqCst);
                self.release_specification(cell, key);
            }
        }

        self.with(key, |entry| {
            entry.may_drain = may_drain;
            if may_drain {
                entry.kind.stop();
            } else {
                entry.kind.stop_before_restart();
            }
        });
    }

    /// Returns the listener and the connections of a child that is a server.
    pub(crate) fn serving(&self, key: ChildKey) -> Option<Arc<Serving>> {
        let control = self.machine.child(key)?.handle().kind.spawned()?;
        control.serving.get().cloned()
    }

    /// Makes the listeners of a server, or of all servers in a subtree, close when they stop.
    pub(crate) fn release_listeners(&self, key: ChildKey) {
        let Some(child) = self.machine.child(key) else {
            return;
        };
        if let Some(server) = self.serving(key) {
            server.release_listener(child.handle().path());
        } else if child.spec().role == ChildRole::Supervisor
            && let Some(subtree) = child.handle().supervisor()
        {
            let subtree = subtree.core.locked();
            for (key, _) in subtree.machine.children_in_start_order() {
                subtree.release_listeners(key);
            }
        }
    }

    /// Executes `StopConnections`.
    pub(super) fn drain_server(&mut self, cell: &SupervisorCell, key: ChildKey, call: CallId) {
        let Some(server) = self.serving(key) else {
            return;
        };
        let connections = self.stop_connections(cell, &server);

        // An abort has no caller.
        let Ok(position) = self.calls.binary_search_by_key(&call.0, |(id, _)| id.0) else {
            return;
        };

        // The machine replies when the accept loop has exited. A task passes that reply on later.
        let (relay, relayed) = oneshot::channel();
        let reply = std::mem::replace(&mut self.calls[position].1, relay);
        let supervisor_ended = cell.ended();
        cell.system.spawn_task(&cell.runtime, async move {
            let Ok(result) = relayed.await else { return };
            if result.is_ok() {
                tokio::select! {
                    biased;
                    () = connections.drained() => {}
                    // The supervisor may have abandoned a hung connection.
                    _ = supervisor_ended => {}
                }
            }
            // The call takes effect even if the caller has stopped waiting.
            let _ = reply.send(result);
        });
    }

    /// Executes a kill command. A kill of the supervisor denies a spawned future its shutdown time.
    pub(super) fn kill(&mut self, cell: &SupervisorCell, key: ChildKey) {
        if matches!(self.machine.stop_cause(), Some(ExitCause::Killed))
            && let Some(entry) = self.machine.child(key).map(|child| child.handle())
            && let Some(control) = entry.kind.spawned()
            && !entry.is_overdue
            && !control.requests.locked().is_aborted
        {
            self.note_unfinished(cell, key);
        }
        self.with(key, |entry| entry.kind.kill());
    }

    fn stop_cause_of(&self, cell: &SupervisorCell, key: ChildKey) -> StopCause {
        let is_replaced = cell.parents_cause() == StopCause::Replacement
            || self.machine.is_stopping_for_restart(key);
        if is_replaced && cell.grace_period().is_none() {
            StopCause::Replacement
        } else if self.stops_for_failure(cell) {
            StopCause::Failure
        } else {
            StopCause::Request
        }
    }

    /// Returns whether the supervisor is stopping its children because of a failure that the
    /// program does not know of. Nothing has then asked the futures without a token to return.
    pub(super) fn stops_for_failure(&self, cell: &SupervisorCell) -> bool {
        let is_failure = match self.machine.stop_cause() {
            None => self.machine.is_stopping_group(),
            Some(ExitCause::Shutdown) => cell.parents_cause() == StopCause::Failure,
            Some(ExitCause::Escalated { .. } | ExitCause::StartFailed { .. }) => true,
            Some(ExitCause::Killed | ExitCause::AutoShutdown { .. }) => false,
        };
        is_failure && cell.grace_period().is_none()
    }

    /// Returns whether the supervisor is full or stopping.
    pub(crate) fn may_reject_child(&self) -> bool {
        self.is_full() || self.machine.stop_cause().is_some()
    }

    /// Counts a child of `Tree::spawn` as started as soon as its task exists. Otherwise the next
    /// spawn would wait for that task, and a shutdown in the meantime would reject it. The task
    /// does not report its start.
    pub(super) fn confirm_start_of_spawned(
        &mut self,
        cell: &SupervisorCell,
        key: ChildKey,
        generation: u64,
    ) {
        let child = self.machine.child(key);
        let control = child.and_then(|child| child.handle().kind.spawned());
        let Some(control) = control.filter(|control| control.has_handle).cloned() else {
            return;
        };
        if control.key.set(key).is_ok() {
            self.apply_requests(cell, &control);
        }
        let life = Life::Started {
            incarnation: generation,
        };
        self.tell_machine(cell, Message::Life { child: key, life });
    }

    /// Applies the requests of a handle, unless its child has not started yet or is gone.
    pub(super) fn apply_requests(&mut self, cell: &SupervisorCell, control: &Control) {
        let Some(&key) = control.key.get() else {
            return;
        };
        let requests = *control.requests.locked();
        if requests.shutdown.is_some() || requests.is_intake {
            self.machine.change_child(key, self.now(), |spec| {
                spec.extras_mut().is_intake |= requests.is_intake;
                if let Some(shutdown) = requests.shutdown {
                    spec.set_shutdown(shutdown);
                }
            });
        }
        if requests.is_aborted {
            // The call below does not reach a server that has already left the tree.
            if let Some(server) = control.serving.get() {
                self.stop_connections(cell, server);
            }
            self.machine.exclude(key, Exclusion::Permanent);
            let call = self.detached_call(Request::TerminateChild(Target::Key(key)));
            self.machine.handle(call, self.now());
        }
    }
}
