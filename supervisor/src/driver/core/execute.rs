//! Executes the machine's commands, and computes how a supervisor ends.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Weak};

use treewarden_runtime::host::{Life, Observer, RestartGroup};
use treewarden_runtime::{AddressState, ExitReason, Failure, Panic};

use super::{ChildEntry, Core, Message};
use crate::driver::SupervisorCell;
use crate::error::{GaveUp, StartError};
use crate::events::occurrence::in_words;
use crate::events::report::{ShutdownReport, TreeEvent, state_of};
use crate::events::tree_log::Circumstances;
use crate::machine::{
    Answer, ChildKey, ChildRole, ChildSpec, Command, DrainCommand, Escalation, ExitCause,
    LOOK_EVERY, Mark, Output, Reason, Report, Restart,
};

/// The number of commands after which the supervisor's task yields. Most commands wake a task, and
/// these fit into the queue of a tokio worker, so they delay other tasks only briefly.
pub(super) const SLICE: usize = 128;

impl Core {
    /// Executes the machine's commands, and ends the waits for the children that have exited.
    pub(super) fn execute(&mut self, cell: &SupervisorCell) {
        self.execute_commands(cell);
        self.exit_waiters
            .retain(|(key, _)| self.machine.is_live(*key));
    }

    /// Executes a slice of the machine's commands. If the slice is full,
    /// the supervisor's task continues in its next turn, and no message is handled until then.
    pub(super) fn execute_commands(&mut self, cell: &SupervisorCell) {
        if std::mem::take(&mut self.has_commands_left) {
            self.machine.resume_at(self.now());
        }

        for _ in 0..SLICE {
            let Some(output) = self.machine.poll_output() else {
                return;
            };
            let command = match output {
                Output::Command(command) => command,
                Output::Drain(command) => {
                    self.execute_drain(cell, command);
                    continue;
                }
            };

            match command {
                Command::Start { child, generation } => self.start(cell, child, generation),
                Command::Stop { child, .. } => self.stop(cell, child),
                Command::Kill { child, .. } => self.kill(cell, child),
                Command::SetOwnRestart { child, restart } => self.with(child, |entry| {
                    if let Some(supervisor) = entry.supervisor() {
                        supervisor.set_own_restart(restart);
                    }
                }),
                Command::Look { child, generation } => self.look(cell, child, generation),
                Command::Mark { child, mark } => self.mark(cell, child, mark),
                Command::DiscardQueue { child } => {
                    self.with(child, |entry| entry.kind.discard_queue())
                }
                Command::Remove {
                    child,
                    handle,
                    restarts,
                    role,
                } => {
                    self.release_specification(cell, child);
                    self.remove_entry(child, handle, restarts, role);
                }
                Command::SetTimer { timer } => {
                    self.timers.insert((timer.at, timer.sequence), timer);
                }
                Command::CancelTimer { timer } => {
                    self.timers.remove(&(timer.at, timer.sequence));
                }
                Command::Reply { call, mut result } => {
                    // One-shot futures bypass the machine, so its counts omit them.
                    if let Ok(Answer::Counts(counts)) = &mut result {
                        counts.active += self.one_shots.len();
                        counts.workers += self.one_shots.len();
                    }

                    // The calls are sorted by ID. A call whose reply is discarded is not among them.
                    let position = self.calls.binary_search_by_key(&call.0, |(id, _)| id.0);
                    if let Some((_, reply)) = position.ok().and_then(|at| self.calls.remove(at)) {
                        // The call takes effect even if the caller has stopped waiting.
                        let _ = reply.send(result);
                    }
                }
                Command::Ready => cell.announce_start(),
                Command::Report { child, report } => self.report(cell, child, report),
                // One-shot futures may still be running, so the cause is only recorded. `end`
                // completes the exit once they are gone.
                Command::Exit(cause) => {
                    self.cause = Some(cause);
                    return;
                }
            }
        }
        self.has_commands_left = true;
        cell.inbox.wake();
    }

    fn execute_drain(&mut self, cell: &SupervisorCell, command: DrainCommand) {
        match command {
            DrainCommand::AwaitRestart { child } => self.with(child, |entry| {
                // Only a drain closes the mailbox.
                if entry.may_drain && entry.kind.host().is_some() {
                    entry.mark(AddressState::Restarting);
                }
            }),
            DrainCommand::JoinRestartGroup { child } => self.join_restart_group(cell, child),
            DrainCommand::StopWork => {
                // The tokens come first, because they decide whether the work gets its time.
                cell.cancel_tokens();
                self.release_removed(cell);
                self.stop_work(cell);
            }
            DrainCommand::StopConnections { child, call } => self.drain_server(cell, child, call),
            DrainCommand::AwaitWork => self.await_work(cell),
            // During a shutdown or its plan, the work keeps its time even after a failure.
            DrainCommand::DropWork
                if self.machine.stop_cause().is_some() || cell.grace_period().is_some() => {}
            DrainCommand::DropWork => self.drop_work(cell),
            DrainCommand::CancelRestart { child } => self.cancel_restart(cell, child),
        }
    }

    pub(super) fn join_restart_group(&mut self, cell: &SupervisorCell, child: ChildKey) {
        self.with(child, |entry| {
            entry.is_in_restart_group = true;
            entry.kind.join_restart_group(RestartGroup::of(&cell.path));
        });
    }

    /// Sets the restart policy that applies when this supervisor exits.
    pub(crate) fn set_own_restart(&mut self, cell: &SupervisorCell, restart: Restart) {
        self.machine.set_own_restart(restart);
        self.execute_commands(cell);
    }

    pub(super) fn with(&mut self, child: ChildKey, order: impl FnOnce(&mut ChildEntry)) {
        if let Some(entry) = self.machine.handle_mut(child) {
            order(entry);
        }
    }

    fn mark(&mut self, cell: &SupervisorCell, child: ChildKey, mark: Mark) {
        // The release comes first, so that the handle of a spawned child learns of a panic in it.
        if mark == Mark::Stopped {
            self.release_if_last(cell, child);
        }
        self.with(child, |entry| entry.mark(state_of(mark)));
    }

    pub(super) fn start(&mut self, cell: &SupervisorCell, child: ChildKey, generation: u64) {
        if generation == 1 {
            self.assign_key(child);
        }
        self.prepare_start(child, generation);
        let spec = self.machine.child(child).map(|child| child.spec());
        let (restart, shutdown) = spec
            .map(|spec| (spec.restart, spec.shutdown))
            .unwrap_or_default();

        // A start ends a membership, but the ancestor has yet to stop this whole subtree.
        let outer_group = self.outer_group;
        self.with(child, |entry| {
            entry.is_overdue = false;
            entry.may_drain = false;
            entry.is_reported = false;
            entry.is_in_restart_group = false;
            let ordered = catch_unwind(AssertUnwindSafe(|| {
                entry.kind.configure(restart, shutdown);
                entry.kind.start(generation);
                if let Some(group) = outer_group {
                    entry.kind.join_restart_group(group);
                }
            }));
            let reason = match ordered {
                // The address may have been dropped with its dispatcher's runtime. If the host has
                // also reported that, the first report counts.
                Ok(()) => entry.kind.is_gone().then_some(ExitReason::Killed),
                Err(payload) => Some(ExitReason::Panicked(Panic::from_payload(payload))),
            };
            if let Some(reason) = reason {
                entry.observer.on_life(Life::StartFailed {
                    incarnation: generation,
                    reason,
                });
            }
        });
        self.confirm_start_of_spawned(cell, child, generation);
    }

    /// Exchanges what a subtree and the recycling of a child must know before a start.
    fn prepare_start(&mut self, key: ChildKey, generation: u64) {
        let Some(child) = self.machine.child(key) else {
            return;
        };

        // A subtree that was restored may first start as part of a restart.
        if generation == 1
            && child.spec().role == ChildRole::Supervisor
            && self.machine.retries_start()
            && let Some(subtree) = child.handle().supervisor()
        {
            subtree.core.locked().machine.expect_retry_of_start();
        }

        if child.spec().recycle().is_some() {
            self.with(key, ChildEntry::begin_count);
        }
    }

    /// Runs a child's dependency probes sequentially, or waits for its deleted dependency, in a
    /// dedicated task.
    fn look(&self, cell: &SupervisorCell, child: ChildKey, generation: u64) {
        if self.machine.deleted_dependency(child, generation).is_some() {
            let supervisor = cell.myself.clone();
            let waiting = await_deleted_dependency(supervisor, child, generation);
            cell.system.spawn_task(&cell.runtime, waiting);
            return;
        }

        let extras = self.machine.child(child).map(|child| &child.spec().extras);
        let Some(extras) = extras.cloned().flatten() else {
            return;
        };
        let supervisor = cell.myself.clone();
        cell.system.spawn_task(&cell.runtime, async move {
            let mut missing = None;
            for need in &extras.needs {
                if !need.is_there().await {
                    missing = Some(need.name().clone());
                    break;
                }
            }
            if let Some(supervisor) = supervisor.upgrade() {
                supervisor.inbox.send(Message::Looked {
                    child,
                    generation,
                    missing,
                });
            }
        });
    }

    /// Counts a report of the machine, adds the child's path, and publishes it as a tree event.
    pub(super) fn report(
        &mut self,
        cell: &SupervisorCell,
        child: ChildKey,
        report: Report<ExitReason>,
    ) {
        let is_stopping = self.machine.stop_cause().is_some();
        let spec = self.machine.child(child).map(|child| child.spec());
        let is_permanent = spec.is_some_and(|spec| spec.restart == Restart::Permanent);
        let is_forgotten = cell.is_dynamic() || spec.is_some_and(ChildSpec::leaves);
        let Some(entry) = self.machine.handle_mut(child) else {
            return;
        };

        // The *suspect* is the message that the child was handling when it exited. The machine does
        // not know it, so the entry has kept it for the report of that exit.
        let suspect = match report {
            Report::Exited { .. } | Report::Stopped { .. } | Report::StoppedBadly { .. } => {
                entry.suspect.take().map(|suspect| *suspect)
            }
            _ => None,
        };
        let path = entry.path().clone();

        match &report {
            Report::Exited { reason, .. }
            | Report::StartFailed { reason, .. }
            | Report::StoppedBadly { reason, .. } => self.outcomes.exits.note(reason),
            Report::Escalated { .. } => self.outcomes.escalations += 1,
            _ => {}
        }

        // A dynamic child or a spawned future is removed if it is not restarted.
        if !is_forgotten && !is_stopping && !matches!(report, Report::Started { .. }) {
            cell.incomplete.add(cell);
        }

        // Later reports and the supervisor's own exit refer to what is recorded here.
        match report {
            Report::Stalled {
                starting: false, ..
            } => entry.is_overdue = true,
            Report::Stopped { .. } if entry.is_overdue => {
                // Without a recorded reason, the child declined to start, which counts as an
                // orderly exit. It may also have stopped gracefully just at the deadline.
                let late_exit = entry.late_exit.take();
                let reason = late_exit.map_or(ExitReason::Shutdown, |reason| *reason);
                cell.log.stopped_late(&path, &reason, suspect.as_ref());
            }
            Report::StartFailed { .. } => self.blamed = Some((path.clone(), None)),
            Report::LimitExceeded { exceeded, .. } => {
                self.blamed = Some((path.clone(), Some(exceeded)));
                cell.begin_shutdown_after(entry);
                cell.log.note_giving_up(&cell.path);
            }
            Report::AutoShutdown { .. } => {
                cell.begin_shutdown_after(entry);
                if cell.is_root() {
                    cell.begin_grace_period();
                }
            }
            _ => {}
        }

        // The machine reports `LimitExceeded` just before `Escalated`. Only the former has the
        // configured values, which the log line of the escalation shows.
        let exceeded = match report {
            Report::Escalated { .. } => self.blamed.as_ref().and_then(|(_, exceeded)| *exceeded),
            _ => None,
        };
        let event = TreeEvent {
            path,
            report,
            suspect,
        };
        let circumstances = Circumstances {
            exceeded,
            is_permanent,
        };
        cell.log.record_with(event, circumstances);
    }

    /// Returns how the supervisor ends, once the machine has commanded its exit and the one-shot
    /// futures are gone.
    pub(crate) fn end(&mut self, cell: &SupervisorCell) -> Option<End> {
        // The order matters: `finish_drain` stops the remaining one-shot futures, so it must not
        // run before the exit. The cause stays in place until the drain is complete.
        if self.cause.is_none() || !self.finish_drain(cell) {
            return None;
        }

        let cause = self.cause.take()?;
        let blamed = self.blamed.take();
        // Prefer the recorded path to the ID, because dynamic children may share an ID.
        let path_of = |id: &str| {
            blamed
                .as_ref()
                .map_or_else(|| cell.path_of(id), |(path, _)| path.clone())
        };

        Some(match cause {
            ExitCause::Shutdown | ExitCause::AutoShutdown { .. } => End::of(ExitReason::Shutdown),
            ExitCause::Killed => End::of(ExitReason::Killed),
            ExitCause::StartFailed { id, reason } => {
                let is_permanent = reason.is_permanent();
                let error = StartError::Child {
                    path: path_of(&id),
                    reason,
                };
                End {
                    reason: ExitReason::Failed(failure_of_start(error.clone(), is_permanent)),
                    start_error: Some(error),
                    report: None,
                }
            }
            ExitCause::Escalated { id, limit, reason } => match self.machine.flags().escalation {
                // With this setting, giving up is an orderly exit, as in OTP.
                Escalation::Shutdown => End::of(ExitReason::Shutdown),
                Escalation::Escalated => {
                    let gave_up = GaveUp {
                        child: path_of(&id),
                        limit,
                        reason,
                    };
                    let text = in_words(|| match &blamed {
                        Some((_, Some(exceeded))) => gave_up.text(exceeded),
                        _ => gave_up.to_string(),
                    });
                    End::of(ExitReason::Escalated(Failure::with_text(gave_up, text)))
                }
            },
        })
    }
}

/// Reports when the deleted dependency of a child runs again, unless the child has stopped waiting.
/// It checks at intervals, so that the addition of a child needs no search for its users.
async fn await_deleted_dependency(
    supervisor: Weak<SupervisorCell>,
    child: ChildKey,
    generation: u64,
) {
    loop {
        tokio::time::sleep(LOOK_EVERY).await;
        let Some(cell) = supervisor.upgrade() else {
            return;
        };
        let core = cell.core.locked();
        let Some(path) = core.machine.deleted_dependency(child, generation).cloned() else {
            return;
        };
        drop(core);

        if cell.sees_running(&path) {
            return cell.inbox.send(Message::Looked {
                child,
                generation,
                missing: None,
            });
        }
    }
}

/// Returns the failure of a supervisor whose child did not start. If that is permanent, the next
/// start of the supervisor would fail too.
#[track_caller]
fn failure_of_start(error: StartError, is_permanent: bool) -> Failure {
    if is_permanent {
        Failure::passed_on(Failure::permanent(error))
    } else {
        Failure::passed_on(error)
    }
}

/// How a supervisor ended.
#[derive(Clone, Debug)]
pub(crate) struct End {
    pub(crate) reason: ExitReason,
    pub(crate) start_error: Option<StartError>,
    /// The report of a supervisor that has ended on its own or at the program's request.
    pub(crate) report: Option<Arc<ShutdownReport>>,
}

impl End {
    pub(crate) fn of(reason: ExitReason) -> Self {
        End {
            reason,
            start_error: None,
            report: None,
        }
    }

    /// Returns a copy of the report, which the supervisor keeps for later callers.
    pub(crate) async fn into_report(self) -> ShutdownReport {
        match self.report {
            Some(report) => report.clone_in_slices().await,
            None => ShutdownReport::empty(self.reason),
        }
    }
}
