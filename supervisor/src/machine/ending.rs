//! Shuts the supervisor down. Children stop sequentially in reverse start order, or concurrently
//! (dynamic and identical children), or are all killed.

use std::time::Duration;

use super::draining::DrainCommand;
use super::stopping::Stopping;
use super::supervisor::{Activity, DeadlinePurpose};
use super::{
    AdminError, ChildKey, Command, ExitCause, Machine, Reason, Shutdown, Status, Strategy,
};

impl<H, R: Reason> Machine<H, R> {
    /// Starts a graceful shutdown and abandons the current activity. A child that is currently
    /// starting or stopping is stopped first.
    ///
    /// The *drain* stops the children that bring in work, and waits for the work in flight; see
    /// `draining`. If it is incomplete, `stop_all_from` stops the other children later.
    pub(super) fn begin_shutdown(&mut self, cause: ExitCause<R>, now: Duration) {
        // `cancel_restarts` below only records the pending restarts for the shutdown report. `stop`
        // cancels their backoffs.
        let busy_with = match self.activity {
            Activity::Drain { .. }
            | Activity::StopAll { .. }
            | Activity::StopTogether { .. }
            | Activity::Ended => return,
            Activity::NotBegun | Activity::Idle => None,
            Activity::StartAll { starting } | Activity::StartGroup { starting } => Some(starting),
            Activity::RestartOne { child } => Some(child),
            Activity::StopGroup { stopping, .. } => Some(stopping),
            Activity::StartForCall { call, child, .. }
            | Activity::TerminateForCall { call, child } => {
                self.reply(call, Err(AdminError::ShuttingDown));
                Some(child)
            }
        };

        self.refuse_waiting_calls();
        self.begin_drain(cause.clone(), now);
        self.cancel_restarts();
        self.close_addresses_without_instance(&cause);
        if self.stops_together() && self.poll_drain() {
            return self.stop_together(cause, now);
        }

        // The busy child stops out of turn, because only one child at a time may be starting or
        // stopping. The others then follow from the last one.
        let last = self.children.last();
        if let Some(stopping) = busy_with
            && self.stop(stopping, self.restart_after_end(stopping, &cause), now) == Stopping::Waits
        {
            self.activity = Activity::StopAll {
                cause,
                stopping,
                next: last,
            };
            return;
        }
        self.stop_all_from(last, cause, now);
    }

    /// Returns whether the children have no order, so that they stop concurrently.
    pub(super) fn stops_together(&self) -> bool {
        self.flags.strategy == Strategy::Dynamic || self.flags.stop_together
    }

    /// Names the children that are waiting for a restart, which will not happen now.
    fn cancel_restarts(&mut self) {
        let mut next = self.children.first().filter(|_| !self.children.all_run());
        while let Some(child) = next {
            next = self.children.later(child);
            let status = self.children.get(child).map(|child| child.status());
            match status {
                Some(Status::Restarting | Status::AwaitingGroup) => {
                    self.command_drain(DrainCommand::CancelRestart { child })
                }
                Some(Status::Ended) => self.cancel_renewal(child),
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
            self.clear_deadline();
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

    /// Stops all children concurrently, with the longest of their timeouts as the deadline (OTP:
    /// `terminate_dynamic_children/1`). A child with its own deadline is killed earlier.
    fn stop_together(&mut self, cause: ExitCause<R>, now: Duration) {
        self.clear_deadline();
        let mut left = 0;
        // Intake that has stopped already still counts for the shared deadline.
        let mut longest = Some(self.longest_timeout).filter(|longest| !longest.is_zero());
        let mut shortest_own = Duration::MAX;
        let mut next = self.children.first();

        while let Some(key) = next {
            next = self.children.later(key);
            let Some(child) = self.visit(key) else {
                continue;
            };
            let status = child.status();
            let shutdown = child.spec.shutdown;
            let own_timeout = child.spec.timeout_together(Duration::MAX);
            let restart_after = self.restart_after_end(key, &cause);
            if !status.is_live() {
                // For a child that is not live, `stop` only reports an unhandled exit or cancels a
                // backoff.
                self.stop(key, restart_after, now);
                self.children.set_status(key, Status::Stopped);
                continue;
            }

            // A child that is stopping already gets no second command, but is awaited like the
            // others.
            left += 1;
            shortest_own = shortest_own.min(own_timeout.unwrap_or(Duration::MAX));
            if let Shutdown::Timeout(after) = shutdown {
                longest = Some(longest.map_or(after, |longest| longest.max(after)));
            }
            match status {
                Status::Stopping => self.tell_own_restart(key, restart_after),
                _ => self.order_to_end(key, restart_after),
            }
        }

        // The one timer is set for the earliest deadline. `overdue_together` sets the later ones.
        match longest {
            Some(longest) if left > 0 => {
                self.longest_timeout = longest;
                self.set_deadline(DeadlinePurpose::Stop, longest.min(shortest_own), now);
            }
            // No child has a timeout, so each one was either killed or is awaited without a limit.
            None if left > 0 => self.expect_end_of_killed(now),
            _ => {}
        }

        self.activity = Activity::StopTogether { cause, left };
        self.end_if_all_ended();
    }

    pub(super) fn end_if_all_ended(&mut self) {
        if let Activity::StopTogether { left: 0, cause } = &self.activity {
            let cause = cause.clone();
            self.end(cause);
        }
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
        self.clear_deadline();
        let cause = ExitCause::Killed;

        // For a kill, this only records the cause. No work in flight is awaited.
        self.begin_drain(cause.clone(), now);
        self.close_addresses_without_instance(&cause);

        // Even a killed child is awaited, so that it cannot overlap with its next incarnation.
        let mut left = 0;
        let mut next = self.children.first();
        while let Some(key) = next {
            next = self.children.later(key);
            let restart_after = self.restart_after_end(key, &cause);
            if self
                .visit(key)
                .is_some_and(|child| child.status().is_live())
            {
                left += 1;
                self.tell_own_restart(key, restart_after);
                self.children.set_status(key, Status::Stopping);
                self.kill(key);
            } else {
                // For a child that is not live, `stop` only reports an unhandled exit or cancels a
                // backoff.
                self.stop(key, restart_after, now);
                self.children.set_status(key, Status::Stopped);
            }
        }

        self.expect_end_of_killed(now);
        self.activity = Activity::StopTogether { cause, left };
        self.end_if_all_ended();
    }

    pub(super) fn end(&mut self, cause: ExitCause<R>) {
        self.clear_deadline();
        self.activity = Activity::Ended;
        self.command(Command::Exit(cause));
    }
}
