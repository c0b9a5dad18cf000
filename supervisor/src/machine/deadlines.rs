//! Handles a child that has not started, stopped, or exited after a kill by its deadline.

use std::time::Duration;

use super::supervisor::{Activity, Deadline, DeadlinePurpose};
use super::{ChildKey, ExitCause, Machine, Reason, Report, Status, Timer};

impl<H, R: Reason> Machine<H, R> {
    pub(super) fn handle_deadline(&mut self, timer: Timer, now: Duration) {
        let Some(deadline) = self.deadline.filter(|deadline| deadline.timer == timer) else {
            return;
        };
        self.deadline = None;
        match self.activity.clone() {
            Activity::StartAll { starting: key }
            | Activity::StartGroup { starting: key }
            | Activity::StartForCall { child: key, .. }
            | Activity::RestartOne { child: key }
            | Activity::StopGroup { stopping: key, .. }
            | Activity::TerminateForCall { child: key, .. } => {
                self.overdue(key, deadline, false, now)
            }
            Activity::StopAll {
                cause,
                stopping,
                next,
            } => {
                let abandon = self.flags.abandon_hung;
                self.overdue(stopping, deadline, abandon, now);
                if abandon && deadline.purpose == DeadlinePurpose::Hung {
                    self.stop_all_from(next, cause, now);
                }
            }
            Activity::StopTogether { cause, .. } => self.overdue_together(cause, deadline, now),
            Activity::NotBegun | Activity::Idle | Activity::Drain { .. } | Activity::Ended => {}
        }
    }

    /// Handles an expired deadline of one child.
    fn overdue(&mut self, key: ChildKey, deadline: Deadline, abandon: bool, now: Duration) {
        self.kill_overdue(key, deadline, abandon);
        if deadline.purpose != DeadlinePurpose::Hung {
            self.expect_end_of_killed(now);
        }
    }

    /// Reports a child that has missed `deadline`, and kills it unless it was killed before.
    /// `abandon` applies only to a hung child, which then counts as stopped without its exit.
    fn kill_overdue(&mut self, key: ChildKey, deadline: Deadline, abandon: bool) {
        let Some(child) = self.visit(key) else { return };
        let id = child.spec.id.clone();
        let generation = child.generation;

        // A hung child has been killed already, so it is only reported, and possibly abandoned.
        let starting = match deadline.purpose {
            DeadlinePurpose::Hung => {
                if abandon {
                    self.children.set_status(key, Status::Stopped);
                    self.close_address_if_last(key);
                }
                return self.report(
                    key,
                    Report::Hung {
                        id,
                        generation,
                        abandoned: abandon,
                    },
                );
            }
            DeadlinePurpose::Start => {
                // `handle_started` then ignores a late `Started`, so the exit is a failed start.
                child.is_start_overdue = true;
                true
            }
            DeadlinePurpose::Stop => false,
        };

        self.report(
            key,
            Report::Stalled {
                id,
                generation,
                waited: deadline.waited,
                starting,
            },
        );
        self.kill(key);
    }

    /// Handles the expired deadline of children that were stopped together.
    fn overdue_together(&mut self, cause: ExitCause<R>, deadline: Deadline, now: Duration) {
        let is_hung = deadline.purpose == DeadlinePurpose::Hung;
        let abandon = self.flags.abandon_hung && is_hung;
        let longest = self.longest_timeout;

        // `next_timeout` is the shortest timeout that has not expired. `left` counts the children
        // that are still awaited, which includes killed ones but not abandoned ones.
        let mut next_timeout: Option<Duration> = None;
        let mut left = 0;
        let mut next = self.children.first();
        while let Some(key) = next {
            next = self.children.later(key);
            let Some(child) = self.visit(key).filter(|child| child.status().is_live()) else {
                continue;
            };
            left += 1;
            // The shared deadline does not apply to children with `Shutdown::Infinity`.
            let is_overdue = match child.spec.timeout_together(longest) {
                // A child without a timeout has not been killed, and so cannot be hung, unless the
                // supervisor itself was killed.
                timeout if is_hung => timeout.is_some() || matches!(cause, ExitCause::Killed),
                Some(timeout) if timeout > deadline.waited => {
                    next_timeout = Some(next_timeout.map_or(timeout, |next| next.min(timeout)));
                    false
                }
                // A child with a shorter timeout has been killed already.
                timeout => timeout == Some(deadline.waited),
            };
            if is_overdue {
                self.kill_overdue(key, deadline, abandon);
                left -= usize::from(abandon);
            }
        }

        // There is only one timer. The next timeout also counts from the moment of the stop.
        if let Some(timeout) = next_timeout {
            let stopped_at = deadline.timer.at.saturating_sub(deadline.waited);
            self.set_deadline(DeadlinePurpose::Stop, timeout, stopped_at);
        } else if !is_hung {
            self.expect_end_of_killed(now);
        }

        self.activity = Activity::StopTogether { cause, left };
        self.end_if_all_ended();
    }
}
