//! Stops or kills all children concurrently, and handles their deadlines (OTP:
//! `terminate_dynamic_children/1`).
//!
//! Each of these is a *sweep* over the children, of which there may be a million. A sweep therefore
//! advances only as its commands are polled, so that a driver can pause between any two. Any other
//! input completes the sweep first, so the commands are the same as if it had run at once.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use super::supervisor::{Activity, Deadline, DeadlinePurpose};
use super::{ChildKey, ExitCause, Machine, Reason, Shutdown, Status};

/// The state of a concurrent stop.
#[derive(Debug, Default)]
pub(super) struct Together {
    sweep: Option<Sweep>,
    /// The time from which a deadline counts if the sweep sets one.
    now: Duration,
    /// The children that will be killed, by their timeout and then in start order. Children that
    /// have exited are skipped later.
    by_timeout: BTreeMap<Duration, VecDeque<ChildKey>>,
}

/// The remaining part of a sweep. A key is that of the next child in start order.
#[derive(Clone, Copy, Debug)]
enum Sweep {
    Stop(Option<ChildKey>),
    Kill(Option<ChildKey>),
    /// Kills the children whose timeout has expired with this deadline.
    KillOverdue(Deadline),
    /// Reports the killed children that have not exited by this deadline.
    ReportHung(Option<ChildKey>, Deadline),
}

impl<H, R: Reason> Machine<H, R> {
    /// Stops all children. Each is killed when its own timeout expires.
    pub(super) fn stop_together(&mut self, cause: ExitCause<R>, now: Duration) {
        self.begin_together(Sweep::Stop(self.children.first()), cause, now);
    }

    pub(super) fn kill_together(&mut self, now: Duration) {
        self.begin_together(Sweep::Kill(self.children.first()), ExitCause::Killed, now);
    }

    fn begin_together(&mut self, sweep: Sweep, cause: ExitCause<R>, now: Duration) {
        self.clear_deadline();
        self.activity = Activity::StopTogether { cause, left: 0 };
        self.together = Together {
            sweep: Some(sweep),
            now,
            ..Together::default()
        };
    }

    /// Handles the expired deadline of children that were stopped together.
    pub(super) fn overdue_together(&mut self, deadline: Deadline, now: Duration) {
        self.together.now = now;
        self.together.sweep = Some(match deadline.purpose {
            DeadlinePurpose::Hung => Sweep::ReportHung(self.children.first(), deadline),
            _ => Sweep::KillOverdue(deadline),
        });
    }

    pub(super) fn is_sweeping(&self) -> bool {
        self.together.sweep.is_some()
    }

    /// Records that the driver polls commands again after a pause, so that the children which are
    /// stopped last still get their whole timeout.
    pub(crate) fn resume_at(&mut self, now: Duration) {
        self.together.now = now;
    }

    #[inline]
    pub(super) fn finish_sweep(&mut self) {
        while self.is_sweeping() {
            self.advance_sweep();
        }
    }

    /// Handles the next child of the sweep, or completes the sweep.
    #[cold]
    pub(super) fn advance_sweep(&mut self) {
        let now = self.together.now;
        self.together.sweep = match self.together.sweep {
            Some(Sweep::Stop(Some(key))) => {
                self.stop_with_others(key, now);
                Some(Sweep::Stop(self.children.later(key)))
            }
            Some(Sweep::Stop(None)) => {
                self.set_first_deadline(now);
                None
            }
            Some(Sweep::Kill(Some(key))) => {
                self.kill_with_others(key, now);
                Some(Sweep::Kill(self.children.later(key)))
            }
            Some(Sweep::Kill(None)) => {
                self.expect_end_of_killed(now);
                None
            }
            Some(Sweep::KillOverdue(deadline)) => self.kill_next_overdue(deadline, now),
            Some(Sweep::ReportHung(Some(key), deadline)) => {
                self.report_if_hung(key, deadline);
                Some(Sweep::ReportHung(self.children.later(key), deadline))
            }
            Some(Sweep::ReportHung(None, _)) | None => None,
        };

        if !self.is_sweeping() {
            self.end_if_all_ended();
            #[cfg(debug_assertions)]
            self.check_invariants();
        }
    }

    fn stop_with_others(&mut self, key: ChildKey, now: Duration) {
        let Some(status) = self.await_if_live(key, now) else {
            return;
        };
        let Some(child) = self.children.get(key) else {
            return;
        };

        if let Shutdown::Timeout(timeout) = child.spec.shutdown {
            let with_same_timeout = self.together.by_timeout.entry(timeout).or_default();
            with_same_timeout.push_back(key);
        }

        // A child that is stopping already gets no second command.
        if status != Status::Stopping {
            self.children.set_status(key, Status::Stopping);
            self.command_end(key);
        }
    }

    /// Even a killed child is awaited, so that it cannot overlap with its next incarnation.
    fn kill_with_others(&mut self, key: ChildKey, now: Duration) {
        if self.await_if_live(key, now).is_some() {
            self.children.set_status(key, Status::Stopping);
            self.kill(key);
        }
    }

    /// Counts a live child as awaited, and returns its status. Any other child is left stopped.
    fn await_if_live(&mut self, key: ChildKey, now: Duration) -> Option<Status> {
        let status = self.visit(key)?.status();
        let restart_after = self.restart_after_end(key, self.exit_cause()?);
        if !status.is_live() {
            // This only reports an unhandled exit or cancels a backoff.
            self.stop(key, restart_after, now);
            self.children.set_status(key, Status::Stopped);
            return None;
        }

        if let Activity::StopTogether { left, .. } = &mut self.activity {
            *left += 1;
        }
        self.tell_own_restart(key, restart_after);
        Some(status)
    }

    /// Sets the one timer for the earliest deadline. `kill_next_overdue` sets the later ones.
    fn set_first_deadline(&mut self, now: Duration) {
        if matches!(self.activity, Activity::StopTogether { left: 0, .. }) {
            return;
        }
        let Some(&shortest) = self.together.by_timeout.keys().next() else {
            // No child has a timeout, so each one was either killed or is awaited without a limit.
            return self.expect_end_of_killed(now);
        };
        self.set_deadline(DeadlinePurpose::Stop, shortest, now);
    }

    /// Kills the next child if it is overdue, or else sets its deadline. Returns the rest of the
    /// sweep.
    fn kill_next_overdue(&mut self, deadline: Deadline, now: Duration) -> Option<Sweep> {
        let Some(mut earliest) = self.together.by_timeout.first_entry() else {
            self.expect_end_of_killed(now);
            return None;
        };
        let timeout = *earliest.key();
        let Some(&key) = earliest.get().front() else {
            earliest.remove();
            return Some(Sweep::KillOverdue(deadline));
        };
        let child = self.children.get(key);
        let is_live = child.is_some_and(|child| child.status().is_live());

        // The next timeout also counts from the moment of the stop.
        if is_live && timeout > deadline.waited {
            let stopped_at = deadline.timer.at.saturating_sub(deadline.waited);
            self.set_deadline(DeadlinePurpose::Stop, timeout, stopped_at);
            return None;
        }

        earliest.get_mut().pop_front();
        if is_live {
            self.kill_overdue(key, deadline, false);
        }
        Some(Sweep::KillOverdue(deadline))
    }

    fn report_if_hung(&mut self, key: ChildKey, deadline: Deadline) {
        // A child without a timeout has not been killed, unless the supervisor itself was, or the
        // child has exceeded its start timeout.
        let are_all_killed = matches!(self.exit_cause(), Some(ExitCause::Killed));
        let is_hung = self.visit(key).is_some_and(|child| {
            let is_killed = are_all_killed
                || child.is_start_overdue
                || child.spec.shutdown != Shutdown::Infinity;
            is_killed && child.status().is_live()
        });
        if !is_hung {
            return;
        }

        let abandon = self.flags.abandon_hung;
        self.kill_overdue(key, deadline, abandon);
        if abandon && let Activity::StopTogether { left, .. } = &mut self.activity {
            *left -= 1;
        }
    }

    pub(super) fn end_if_all_ended(&mut self) {
        if let Activity::StopTogether { left: 0, cause } = &self.activity {
            let cause = cause.clone();
            self.together = Together::default();
            self.end(cause);
        }
    }
}
