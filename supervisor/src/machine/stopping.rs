//! Stops one child, and resumes the supervisor's activity after the child exits.

use std::time::Duration;

use super::draining::DrainCommand;
use super::settling::Settles;
use super::supervisor::Activity;
use super::{
    AdminError, Answer, CallId, ChildKey, ExitCause, ExitClass, Machine, Reason, Report, Restart,
    Shutdown, Status,
};

/// Whether the supervisor must wait for a child that it stops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stopping {
    /// An event will report the child's exit.
    Waits,
    /// The child has no live incarnation.
    Done,
}

impl<H, R: Reason> Machine<H, R> {
    /// Ends whatever a child is doing, including a pending restart.
    /// `restart_after` is the restart type that applies to this exit.
    ///
    /// If it returns [`Stopping::Done`], the child's status is unchanged, and the caller must set
    /// it.
    pub(super) fn stop(
        &mut self,
        key: ChildKey,
        restart_after: Restart,
        now: Duration,
    ) -> Stopping {
        let Some(child) = self.visit(key) else {
            return Stopping::Done;
        };
        match child.status() {
            Status::Starting | Status::Running | Status::Stopping => {
                self.begin_stop(key, restart_after, now);
                Stopping::Waits
            }
            Status::Ended => {
                // The child exited before its turn. That exit counts as this stop, and is not
                // handled again.
                let has_failed = self.has_unhandled_failure(key);
                if let Some(child) = self.visit(key)
                    && let Some(reason) = child.ended_with.take()
                {
                    if has_failed {
                        child.record_failure(now, reason.clone());
                    }
                    self.report_stop(key, reason);
                }
                Stopping::Done
            }
            Status::Restarting => {
                self.cancel_backoff(key);
                Stopping::Done
            }
            Status::Stopped | Status::AwaitingGroup => Stopping::Done,
        }
    }

    /// Returns whether the child has failed, and the supervisor has not handled that yet.
    pub(super) fn has_unhandled_failure(&self, key: ChildKey) -> bool {
        self.children.get(key).is_some_and(|child| {
            match child.ended_with.as_ref().map(R::class) {
                Some(ExitClass::Failure) => true,
                // The supervisor itself kills such a child if it stops it before its turn.
                Some(ExitClass::Killed) => child.spec.shutdown != Shutdown::BrutalKill,
                _ => false,
            }
        })
    }

    /// Reports the exit of a child that the supervisor stops: as `Stopped` if the reason is
    /// expected, and as `StoppedBadly` otherwise.
    fn report_stop(&mut self, key: ChildKey, reason: R) {
        let Some(child) = self.children.get(key) else {
            return;
        };
        let id = child.spec.id.clone();
        let generation = child.generation;

        // A kill of the supervisor overrides each child's shutdown setting, so any reason is
        // expected, unless the child had exited before.
        let is_killed_with_all =
            matches!(self.exit_cause(), Some(ExitCause::Killed)) && child.status() != Status::Ended;

        // A consumer may return before its turn, because its producer has released their channel.
        let has_lost_producer = self.has_released_child && child.status() == Status::Ended;

        // In that case, and while the whole program shuts down, a permanent child counts as
        // transient, so that its normal exit is expected.
        let restart = child
            .spec
            .restart
            .in_force(self.winds_down || has_lost_producer);
        let is_expected = child.spec.shutdown.is_expected(reason.class(), restart);
        let report = if is_expected || is_killed_with_all {
            Report::Stopped { id, generation }
        } else {
            Report::StoppedBadly {
                id,
                generation,
                reason,
            }
        };
        self.report(key, report);
    }

    /// A child that had been told to stop has ended.
    pub(super) fn handle_stopped(&mut self, key: ChildKey, reason: R, now: Duration) {
        let class = reason.class();
        if class == ExitClass::Failure
            && let Some(child) = self.visit(key)
        {
            child.record_failure(now, reason.clone());
        }
        self.report_stop(key, reason);
        self.proceed_after_stop(key, Some(class), now);
    }

    /// Marks a child as stopped after its exit, and resumes the activity that has waited for it.
    pub(super) fn proceed_after_stop(
        &mut self,
        key: ChildKey,
        exit: Option<ExitClass>,
        now: Duration,
    ) {
        self.children.set_status(key, Status::Stopped);
        self.close_address_if_last(key);

        if let Activity::StopTogether { left, .. } = &mut self.activity {
            *left = left.saturating_sub(1);
            return self.end_if_all_ended();
        }

        // The activity resumes only if it has been waiting for this child.
        match self.activity.clone() {
            Activity::StopGroup {
                origin,
                then,
                stopping,
            } if stopping == key => {
                // This is read first, because `leave_in_group` removes a temporary child.
                let next = self.children.earlier(key);
                self.leave_in_group(key, exit, |spec| spec.queue_on_group_restart, now);
                if self.is_intake_of_group(key) {
                    self.stop_group_intake(origin, then, now);
                } else {
                    self.stop_group_from(next, origin, then, now);
                }
            }
            Activity::TerminateForCall {
                call,
                child,
                is_for_restart,
            } if child == key => {
                self.activity = Activity::Idle;
                if is_for_restart {
                    return self.complete_replacement(call, key, now);
                }
                self.settle(key, Settles::Otherwise, now);
                self.reply(call, Ok(Answer::Done));
            }
            Activity::StopAll {
                cause,
                stopping,
                next,
            } if stopping == key => {
                self.stop_all_from(next, cause, now);
            }
            // A shutdown has stopped the child ahead of its turn.
            _ => {}
        }
    }

    /// Stops a child that a call then starts again. Its mailbox stays open in between.
    pub(super) fn replace_for_call(&mut self, call: CallId, key: ChildKey, now: Duration) {
        self.command_drain(DrainCommand::StopConnections { child: key, call });
        match self.stop(key, Restart::Permanent, now) {
            Stopping::Done => self.complete_replacement(call, key, now),
            Stopping::Waits => {
                self.activity = Activity::TerminateForCall {
                    call,
                    child: key,
                    is_for_restart: true,
                };
            }
        }
    }

    fn complete_replacement(&mut self, call: CallId, key: ChildKey, now: Duration) {
        // A shutdown has taken the stop of its intake over.
        if self.is_finished_with(key) {
            self.settle(key, Settles::Otherwise, now);
            return self.reply(call, Err(AdminError::ShuttingDown));
        }
        self.await_restart(key, Status::Stopped);
        self.start_for_call(call, key, now);
    }

    pub(super) fn terminate_for_call(&mut self, call: CallId, key: ChildKey, now: Duration) {
        let Some(child) = self.visit(key) else { return };
        let status = child.status();
        child.awaits_deleted = false;

        // Connections may outlive their accept loop, so this does not depend on the status.
        self.command_drain(DrainCommand::StopConnections { child: key, call });

        if self.stop(key, Restart::Temporary, now) == Stopping::Waits {
            self.activity = Activity::TerminateForCall {
                call,
                child: key,
                is_for_restart: false,
            };
            return;
        }

        // A plan is part of a shutdown, whose report names the children that get no restart.
        let is_planned = self.is_excluded_by_plan(key);
        if is_planned && matches!(status, Status::Restarting | Status::AwaitingGroup) {
            self.command_drain(DrainCommand::CancelRestart { child: key });
        }

        // A plan stops only this child, because its later phases may need the rest of the group.
        let is_awaited_by_group = status == Status::Restarting && self.takes_siblings(key);
        if is_awaited_by_group && is_planned {
            self.start_group_from(self.first_in_group(key), now);
        } else if is_awaited_by_group {
            self.leave_group_stopped(key, now);
        }

        // A spawned child may have been left stopped with its group, and is removed only now.
        if status != Status::Stopped || self.forgets(key) {
            self.settle(key, Settles::Otherwise, now);
        }
        self.reply(call, Ok(Answer::Done));
    }
}
