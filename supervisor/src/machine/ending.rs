//! Shuts the supervisor down. Children stop sequentially in reverse start order, or concurrently
//! (dynamic and identical children), or are all killed. `together` has the last two.

use std::time::Duration;

use super::draining::DrainCommand;
use super::stopping::Stopping;
use super::supervisor::Activity;
use super::{AdminError, ChildKey, Command, ExitCause, Machine, Reason, Status, Strategy};

impl<H, R: Reason> Machine<H, R> {
    /// Starts a graceful shutdown and abandons the current activity. A child that is currently
    /// stopping is awaited first. One that is starting continues until its turn to stop.
    ///
    /// The *drain* stops the children that bring in work, and waits for the work in flight; see
    /// `draining`. If it is incomplete, `stop_all_from` stops the other children later.
    pub(super) fn begin_shutdown(&mut self, cause: ExitCause<R>, now: Duration) {
        match self.activity {
            Activity::Drain { .. }
            | Activity::StopAll { .. }
            | Activity::StopTogether { .. }
            | Activity::Ended => return,
            Activity::StartForCall { call, .. } | Activity::TerminateForCall { call, .. } => {
                self.reply(call, Err(AdminError::ShuttingDown));
            }
            _ => {}
        }
        let stopping = self.busy_with().filter(|key| {
            let child = self.children.get(*key);
            child.is_some_and(|child| child.status() == Status::Stopping)
        });
        self.start_queued_spawns(&cause, now);

        self.refuse_waiting_calls();
        self.begin_drain(cause.clone(), now);

        // This only records the pending restarts for the report. `stop` cancels their backoffs.
        self.cancel_restarts();
        self.close_addresses_without_instance(&cause);

        // Intake stops first even if it is starting. The cleanup of later children may need any
        // other starting child.
        self.stop_starting_intake(now);

        if self.stops_together() && self.poll_drain() {
            return self.stop_together(cause, now);
        }

        // A stop in progress ends first, because only one child stops at a time.
        let last = self.children.last();
        if let Some(stopping) = stopping
            && self.stop(stopping, self.restart_after_end(stopping, &cause), now) == Stopping::Waits
        {
            self.activity = Activity::StopAll {
                cause,
                stopping,
                next: last,
            };
        } else {
            self.stop_all_from(last, cause, now);
        }
        self.limit_starts(now);
    }

    /// Returns whether the children have no order, so that they stop concurrently.
    pub(super) fn stops_together(&self) -> bool {
        self.flags.strategy == Strategy::Dynamic || self.flags.stop_together
    }

    /// Names the children that are waiting for a restart, which will not happen now.
    fn cancel_restarts(&mut self) {
        // A restart of the supervisor itself has not reached the children after the starting one.
        let is_own_restart = matches!(self.activity, Activity::StartAll { .. })
            && !self.is_first_run
            && matches!(self.stop_cause(), Some(ExitCause::Shutdown));
        let mut is_unreached = false;

        let mut next = self.children.first().filter(|_| !self.children.all_run());
        while let Some(child) = next {
            next = self.children.later(child);
            let status = self.children.get(child).map(|child| child.status());
            match status {
                Some(Status::Restarting | Status::AwaitingGroup) => {
                    self.command_drain(DrainCommand::CancelRestart { child })
                }
                Some(Status::Starting) if !self.is_out_of_turn(child) => {
                    is_unreached = is_own_restart
                }
                Some(Status::Stopped) if is_unreached && !self.is_excluded(child) => {
                    self.command_drain(DrainCommand::CancelRestart { child })
                }
                _ => {}
            }
        }
    }

    /// Stops `next` and the children before it, once no work in flight needs them.
    pub(super) fn stop_all_from(
        &mut self,
        next: Option<ChildKey>,
        cause: ExitCause<R>,
        now: Duration,
    ) {
        // The drain is polled again after each awaited child, which may have left new work behind.
        // A later event resumes the shutdown at `next`.
        if !self.poll_drain() {
            self.activity = Activity::Drain { cause, next };
            return;
        }
        if self.stops_together() {
            return self.stop_together(cause, now);
        }

        let mut next = next;
        while let Some(key) = next {
            next = self.children.earlier(key);

            // If the child has to be awaited, its exit resumes this loop.
            if self.stop(key, self.restart_after_end(key, &cause), now) == Stopping::Waits {
                self.activity = Activity::StopAll {
                    cause,
                    stopping: key,
                    next,
                };
                return;
            }
            self.children.set_status(key, Status::Stopped);
        }
        self.end(cause);
    }

    /// Kills all children together.
    ///
    /// A kill also takes over a graceful shutdown that is in progress.
    pub(super) fn begin_kill(&mut self, now: Duration) {
        match self.activity {
            Activity::Ended
            | Activity::StopTogether {
                cause: ExitCause::Killed,
                ..
            } => return,
            Activity::StartForCall { call, .. } | Activity::TerminateForCall { call, .. } => {
                self.reply(call, Err(AdminError::ShuttingDown));
            }
            _ => {}
        }

        self.refuse_waiting_calls();
        let cause = ExitCause::Killed;

        // For a kill, this only records the cause. No work in flight is awaited.
        self.begin_drain(cause.clone(), now);
        self.close_addresses_without_instance(&cause);
        self.kill_together(now);
    }

    pub(super) fn end(&mut self, cause: ExitCause<R>) {
        self.activity = Activity::Ended;
        self.command(Command::Exit(cause));
    }

    /// Removes the children of a supervisor that has exited, unless its next incarnation starts
    /// them. It visits up to `count` children from `first`, and returns the next one.
    pub(crate) fn remove_finished(
        &mut self,
        first: ChildKey,
        count: usize,
        is_last_incarnation: bool,
    ) -> Option<ChildKey> {
        let mut key = first;
        for _ in 0..count {
            let later = self.children.later(key);
            if is_last_incarnation || !self.children.get(key)?.is_specified {
                self.remove_child(key);
            }
            key = later?;
        }
        Some(key)
    }
}
