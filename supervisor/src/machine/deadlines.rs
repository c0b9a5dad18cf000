//! Handles a child that has not started, stopped, or exited after a kill by its deadline.

use std::time::Duration;

use super::supervisor::{Activity, Deadline, DeadlinePurpose};
use super::{ChildKey, Machine, Reason, Report, Status, Timer};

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
            Activity::StopTogether { .. } => self.overdue_together(deadline, now),
            Activity::NotBegun
            | Activity::Idle
            | Activity::Change
            | Activity::Drain { .. }
            | Activity::Ended => {}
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
    pub(super) fn kill_overdue(&mut self, key: ChildKey, deadline: Deadline, abandon: bool) {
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
            DeadlinePurpose::Interrupt | DeadlinePurpose::Stop => false,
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
        self.stop_awaiting_intake(key);
    }
}
