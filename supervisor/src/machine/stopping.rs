//! Stops one child, and resumes the supervisor's activity after the child exits.

use std::time::Duration;

use super::draining::DrainCommand;
use super::settling::Settles;
use super::supervisor::{Activity, DeadlinePurpose};
use super::{
    Answer, CallId, ChildKey, Command, ExitCause, ExitClass, Machine, Reason, Report, Restart,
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
    /// Stops or kills a child according to its specification, and sets the deadline.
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
        let shutdown = child.spec.shutdown;
        let status = child.status();
        let is_killed_in_start = child.is_start_overdue;

        // A long run resets the backoff, even though it ends with a stop.
        if status == Status::Running {
            self.note_end_of_run(key, now);
        }

        match status {
            Status::Starting | Status::Running => {
                // A starting child also keeps its own deadline; see `out_of_turn`.
                self.order_to_end(key, restart_after);
                match shutdown {
                    Shutdown::Timeout(after) => {
                        self.set_deadline(DeadlinePurpose::Stop, after, now)
                    }
                    Shutdown::BrutalKill => self.expect_end_of_killed(now),
                    Shutdown::Infinity if is_killed_in_start => self.expect_end_of_killed(now),
                    Shutdown::Infinity => {}
                }
                Stopping::Waits
            }
            // The stop and its deadline stand. Only whether another incarnation follows may have
            // changed.
            Status::Stopping => {
                self.tell_own_restart(key, restart_after);

                // The child was reported as hung before this shutdown, which may now abandon it.
                let is_killed_by_now = is_killed_in_start || shutdown != Shutdown::Infinity;
                let has_no_deadline_left = self.deadline.is_none() && is_killed_by_now;
                if has_no_deadline_left && self.flags.abandon_hung {
                    self.expect_end_of_killed(now);
                }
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

    /// Records that the incarnation after `generation` continues the child's stop. The status and the
    /// deadline of that stop do not change.
    pub(crate) fn pass_stop_to_successor(&mut self, key: ChildKey, generation: u64) {
        if let Some(child) = self.visit(key) {
            child.generation = generation + 1;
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

    fn order_to_end(&mut self, key: ChildKey, restart_after: Restart) {
        self.tell_own_restart(key, restart_after);
        self.children.set_status(key, Status::Stopping);
        self.command_end(key);
    }

    /// Commands a stop or a kill, as the child's specification demands.
    pub(super) fn command_end(&mut self, key: ChildKey) {
        let Some(child) = self.visit(key) else { return };
        let generation = child.generation;
        match child.spec.shutdown {
            Shutdown::BrutalKill => self.kill(key),
            Shutdown::Timeout(_) | Shutdown::Infinity => self.command(Command::Stop {
                child: key,
                generation,
            }),
        }
    }

    /// Commands a kill, which makes the child's own deadline pointless.
    pub(super) fn kill(&mut self, key: ChildKey) {
        let Some(child) = self.visit(key) else { return };
        let generation = child.generation;
        self.command(Command::Kill {
            child: key,
            generation,
        });
        self.forget_out_of_turn(key);
    }

    pub(super) fn expect_end_of_killed(&mut self, now: Duration) {
        if let Some(after) = self.flags.hung_after {
            self.set_deadline(DeadlinePurpose::Hung, after, now);
        }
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

    /// A child that had been told to stop declined to start instead.
    pub(super) fn handle_stopped_without_reason(&mut self, key: ChildKey, now: Duration) {
        let Some(child) = self.visit(key) else { return };
        let id = child.spec.id.clone();
        let generation = child.generation;
        self.report(key, Report::Stopped { id, generation });
        self.proceed_after_stop(key, None, now);
    }

    /// Marks a child as stopped after its exit, and resumes the activity that has waited for it.
    fn proceed_after_stop(&mut self, key: ChildKey, exit: Option<ExitClass>, now: Duration) {
        self.children.set_status(key, Status::Stopped);
        self.close_address_if_last(key);

        // The deadline is shared with the other children, so it is not cleared here.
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
                self.clear_deadline();
                // This is read first, because `leave_in_group` removes a temporary child.
                let next = self.children.earlier(key);
                self.leave_in_group(key, exit, |spec| spec.queue_on_group_restart, now);
                if self.is_intake_of_group(key) {
                    self.stop_group_intake(origin, then, now);
                } else {
                    self.stop_group_from(next, origin, then, now);
                }
            }
            Activity::TerminateForCall { call, child, .. } if child == key => {
                self.clear_deadline();
                self.activity = Activity::Idle;
                self.settle(key, Settles::Otherwise, now);
                self.reply(call, Ok(Answer::Done));
            }
            Activity::StopAll {
                cause,
                stopping,
                next,
            } if stopping == key => {
                self.clear_deadline();
                self.stop_all_from(next, cause, now);
            }
            // The drain stops the children that bring in new work without making that the
            // supervisor's activity, so no activity waits for them; see `draining`.
            _ => {}
        }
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
        let is_planned = self.is_held_by_plan(key);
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
