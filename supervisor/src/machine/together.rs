//! Stops or kills all children concurrently, and handles their deadlines (OTP:
//! `terminate_dynamic_children/1`).
//!
//! Each of these is a *sweep* over the children, of which there may be a million. A sweep therefore
//! advances only as its commands are polled, so that a driver can pause between any two. Any other
//! input completes the sweep first, so the commands are the same as if it had run at once.
//!
//! The children share one timer, except those whose start or stop has a deadline already.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use super::command::TimerSubject;
use super::operation::{Deadline, Kill, Purpose};
use super::supervisor::Activity;
use super::{ChildKey, Command, ExitCause, Machine, Reason, Restart, Status, Timer};

/// The state of a concurrent stop.
#[derive(Debug, Default)]
pub(super) struct Together {
    sweep: Option<Sweep>,
    deadline: Option<Deadline>,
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
    /// Reports the killed children that have not exited.
    ReportHung(Option<ChildKey>),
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
        self.clear_shared_deadline();
        self.activity = Activity::StopTogether { cause, left: 0 };
        self.together = Together {
            sweep: Some(sweep),
            now,
            ..Together::default()
        };
    }

    fn set_shared_deadline(&mut self, purpose: Purpose, after: Option<Duration>, from: Duration) {
        self.together.deadline = after.map(|waited| Deadline {
            timer: self.set_timer(TimerSubject::Together, from.saturating_add(waited)),
            purpose,
            waited,
        });
    }

    fn clear_shared_deadline(&mut self) {
        if let Some(Deadline { timer, .. }) = self.together.deadline.take() {
            self.command(Command::CancelTimer { timer });
        }
    }

    fn expect_end_of_killed(&mut self, now: Duration) {
        self.set_shared_deadline(Purpose::Hung, self.flags.hung_after, now);
    }

    pub(super) fn handle_shared_deadline(&mut self, timer: Timer, now: Duration) {
        let Some(deadline) = self.together.deadline.take_if(|set| set.timer == timer) else {
            return;
        };
        self.together.now = now;
        self.together.sweep = Some(match deadline.purpose {
            Purpose::Hung => Sweep::ReportHung(self.children.first()),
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
            Some(Sweep::ReportHung(Some(key))) => {
                self.report_if_hung(key, now);
                Some(Sweep::ReportHung(self.children.later(key)))
            }
            Some(Sweep::ReportHung(None)) | None => None,
        };

        if !self.is_sweeping() {
            self.end_if_all_ended();
            #[cfg(debug_assertions)]
            self.check_invariants();
        }
    }

    fn stop_with_others(&mut self, key: ChildKey, now: Duration) {
        let Some(restart_after) = self.await_if_live(key, now) else {
            return;
        };
        let has_own_terms = self.children.get(key).is_some_and(|child| {
            child.status() == Status::Stopping || child.deadline.is_some() || child.kill != Kill::No
        });
        if has_own_terms {
            return self.begin_stop(key, restart_after, now);
        }

        if let Some(timeout) = self.stop_time(key) {
            let with_same_timeout = self.together.by_timeout.entry(timeout).or_default();
            with_same_timeout.push_back(key);
        }
        self.command_end(key, now);
    }

    /// Even a killed child is awaited, so that it cannot overlap with its next incarnation.
    fn kill_with_others(&mut self, key: ChildKey, now: Duration) {
        if self.await_if_live(key, now).is_some() {
            self.children.set_status(key, Status::Stopping);
            self.clear_deadline(key);
            self.command_kill(key);
        }
    }

    /// Counts a live child as awaited, and returns the restart type for its exit. Any other child is
    /// left stopped.
    fn await_if_live(&mut self, key: ChildKey, now: Duration) -> Option<Restart> {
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
        Some(restart_after)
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
        self.set_shared_deadline(Purpose::Stop, Some(shortest), now);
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
            self.set_shared_deadline(Purpose::Stop, Some(timeout), stopped_at);
            return None;
        }

        earliest.get_mut().pop_front();
        if is_live {
            self.kill_overdue(key, &deadline);
        }
        Some(Sweep::KillOverdue(deadline))
    }

    fn report_if_hung(&mut self, key: ChildKey, now: Duration) {
        let is_hung = self.visit(key).is_some_and(|child| {
            child.status().is_live() && child.kill == Kill::Ordered && child.deadline.is_none()
        });
        if is_hung {
            self.report_hung(key, now);
        }
    }

    pub(super) fn end_if_all_ended(&mut self) {
        if let Activity::StopTogether { left: 0, cause } = &self.activity
            && !self.is_sweeping()
        {
            let cause = cause.clone();
            self.clear_shared_deadline();
            self.together = Together::default();
            self.end(cause);
        }
    }
}
