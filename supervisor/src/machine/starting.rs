//! Starts children sequentially, each after the previous one has started or declined.

use std::time::Duration;

use super::settling::Settles;
use super::supervisor::{Activity, DeadlinePurpose};
use super::{
    AdminError, Answer, ChildKey, Command, ExitCause, Machine, Mark, Reason, Report, Restart,
    Status,
};

impl<H, R: Reason> Machine<H, R> {
    pub(super) fn begin_starting_all(&mut self, now: Duration) {
        let first = self.children.first();
        self.start_all_from(first, now);
    }

    fn start_all_from(&mut self, next: Option<ChildKey>, now: Duration) {
        let mut next = next;
        while let Some(key) = next.filter(|key| self.is_held(*key)) {
            next = self.children.later(key);
            self.settle(key, Settles::Otherwise, now);
        }

        match next {
            Some(starting) => {
                self.activity = Activity::StartAll { starting };
                self.start(starting, now);
            }
            None => {
                self.activity = Activity::Idle;
                self.command(Command::Ready);
            }
        }
    }

    /// Starts the group of a failed child, from this child on, in start order.
    pub(super) fn start_group_from(&mut self, next: Option<ChildKey>, now: Duration) {
        // A child that has been terminated or added since the failure may be left out.
        let mut next = next;
        while let Some(key) = next
            && let Some(status) = self.children.get(key).map(|child| child.status())
            && (status != Status::AwaitingGroup || self.is_held(key))
        {
            next = self.children.later(key);
            if status == Status::AwaitingGroup {
                self.settle(key, Settles::Otherwise, now);
            }
        }

        match next {
            Some(starting) => {
                self.activity = Activity::StartGroup { starting };
                if let Some(child) = self.visit(starting) {
                    child.restarts += u64::from(child.generation > 0);
                }
                self.start(starting, now);
            }
            None => self.activity = Activity::Idle,
        }
    }

    /// Commands the start of the next incarnation.
    pub(super) fn start(&mut self, key: ChildKey, now: Duration) {
        self.children.set_status(key, Status::Starting);
        let Some(child) = self.visit(key) else { return };
        child.generation += 1;
        child.is_start_overdue = false;
        child.has_failed_permanently = false;
        child.has_declined = false;
        child.awaits_deleted = false;
        let generation = child.generation;
        let timeout = child.spec.start_timeout;
        let restart = child.spec.restart;
        self.tell_own_restart(key, restart);
        self.command(Command::Start {
            child: key,
            generation,
        });
        if self.is_out_of_turn(key) {
            self.watch_start(key, timeout, now);
        } else if let Some(timeout) = timeout {
            self.set_deadline(DeadlinePurpose::Start, timeout, now);
        }
    }

    /// Cancels the deadline of a start that has ended.
    fn clear_start_deadline(&mut self, key: ChildKey) {
        if self.is_out_of_turn(key) {
            self.forget_start_out_of_turn(key);
        } else {
            self.clear_deadline();
        }
    }

    /// Marks a starting child as running, and continues the activity that has started it.
    pub(super) fn handle_started(&mut self, key: ChildKey, generation: u64, now: Duration) {
        let Some(child) = self.visit(key) else { return };
        if child.generation != generation || child.is_start_overdue {
            return;
        }

        // A child that was stopped while starting may still report that it started. From then on,
        // only the deadline of that stop applies.
        match child.status() {
            Status::Starting => {}
            Status::Stopping => return self.forget_start_out_of_turn(key),
            _ => return,
        }

        child.started_at = now;
        let id = child.spec.id.clone();
        let has_extras = child.spec.extras.is_some();
        let brings_work = child.spec.brings_work();
        self.children.set_status(key, Status::Running);
        self.clear_start_deadline(key);

        // Only a child with extras can have a recycling policy.
        if has_extras {
            self.expect_renewal(key, now);
        }

        // A child that brings in new work may have to stop again at once, if a shutdown has begun
        // while it was starting.
        if brings_work {
            self.review_intake(key, now);
        }
        self.report(key, Report::Started { id, generation });

        match self.activity {
            _ if self.is_out_of_turn(key) => {}
            Activity::StartAll { .. } => self.start_all_from(self.children.later(key), now),
            Activity::StartGroup { .. } => self.start_group_from(self.children.later(key), now),
            Activity::StartForCall { call, .. } => {
                self.activity = Activity::Idle;
                self.reply(call, Ok(Answer::Started(key)));
            }
            Activity::RestartOne { .. } => self.activity = Activity::Idle,
            _ => {}
        }
    }

    /// Handles a child that declined to start. Its specification is kept, unless it could never be
    /// started again.
    pub(super) fn handle_ignored(&mut self, key: ChildKey, generation: u64, now: Duration) {
        let is_shutting_down = self.exit_cause().is_some();
        let Some(child) = self
            .visit(key)
            .filter(|child| child.generation == generation)
        else {
            return;
        };
        match child.status() {
            Status::Starting if !is_shutting_down => {}
            // The child has been asked to stop, or is about to be, so this event is its exit.
            Status::Starting | Status::Stopping => {
                self.note_exit_in_drain(key);
                self.forget_out_of_turn(key);
                return self.handle_stopped_without_reason(key, now);
            }
            _ => return,
        }

        child.has_declined = true;
        let id = child.spec.id.clone();
        // The successor is read now, because the child may be removed below.
        let later = self.children.later(key);
        self.clear_start_deadline(key);
        self.report(key, Report::Ignored { id, generation });
        if self.is_out_of_turn(key) {
            return self.settle(key, Settles::Otherwise, now);
        }

        match self.activity {
            Activity::StartForCall {
                before: Some(Status::AwaitingGroup),
                ..
            } => self.await_restart(key, Status::AwaitingGroup),
            _ => self.settle(key, Settles::Otherwise, now),
        }

        match self.activity {
            Activity::StartAll { .. } => self.start_all_from(later, now),
            Activity::StartGroup { .. } => self.start_group_from(later, now),
            Activity::StartForCall { call, .. } => {
                self.activity = Activity::Idle;
                self.reply(call, Ok(Answer::Ignored));
            }
            Activity::RestartOne { .. } => self.activity = Activity::Idle,
            _ => {}
        }
    }

    /// Handles the exit of a child that was still starting. The activity that has started it
    /// decides whether the start is retried. The caller has checked the generation and the status.
    pub(super) fn handle_start_failed(&mut self, key: ChildKey, reason: R, now: Duration) {
        self.clear_start_deadline(key);
        self.children.set_status(key, Status::Stopped);
        let Some(child) = self.visit(key) else { return };
        child.record_failure(now, reason.clone());
        child.count_failure(now);
        child.has_failed_permanently = reason.is_permanent();
        let id = child.spec.id.clone();
        let generation = child.generation;

        // Recycling starts a temporary child again, but no failure does.
        let is_final = reason.is_permanent()
            || (child.spec.restart == Restart::Temporary
                && self.is_asked_to_renew(key, generation - 1));
        self.report(
            key,
            Report::StartFailed {
                id: id.clone(),
                generation,
                reason: reason.clone(),
            },
        );

        match self.activity {
            _ if self.is_out_of_turn(key) => self.retry_out_of_turn(key, generation, is_final, now),
            // This supervisor does not retry. It stops the children that have already started.
            Activity::StartAll { .. } => {
                self.begin_shutdown(ExitCause::StartFailed { id, reason }, now)
            }
            Activity::StartForCall { call, before, .. } => {
                self.activity = Activity::Idle;

                // A call that fails leaves the child as it has found it.
                match before {
                    None => self.remove_child(key),
                    Some(Status::AwaitingGroup) => self.await_restart(key, Status::AwaitingGroup),
                    Some(_) => self.command(Command::Mark {
                        child: key,
                        mark: Mark::Stopped,
                    }),
                }
                self.reply(call, Err(AdminError::StartFailed(reason)));
            }
            // Retrying a permanent failure would only use up the shared intensity. The rest of a
            // group starts without the child, as it would if the child had declined.
            Activity::RestartOne { .. } | Activity::StartGroup { .. } if is_final => {
                let later = self
                    .children
                    .later(key)
                    .filter(|_| self.is_starting_group());
                self.settle_failed_restart(key, now);
                if self.exit_cause().is_none() && !self.has_ended() {
                    self.start_group_from(later, now);
                }
            }
            // Siblings that were already restarted keep running until the next attempt.
            Activity::RestartOne { .. } | Activity::StartGroup { .. } => {
                self.await_restart(key, Status::Restarting);

                // The retry goes through the inbox, so that calls which arrived earlier are handled
                // first. It counts toward the limits like any other restart.
                self.try_again_later(key, generation);

                // The retry of a child that stands alone would not start the rest of the group.
                let goes_on = self.is_starting_group() && !self.takes_siblings(key);
                self.start_group_from(self.children.later(key).filter(|_| goes_on), now);
            }
            _ => {}
        }
    }

    /// Leaves a child stopped after a restart whose failure is final.
    pub(super) fn settle_failed_restart(&mut self, key: ChildKey, now: Duration) {
        self.settle(key, Settles::ByOwnEnd, now);
        self.await_deleted_dependency(key);
    }

    /// Gives a child the status in which it waits for its next start, and keeps its address open.
    pub(super) fn await_restart(&mut self, key: ChildKey, status: Status) {
        self.children.set_status(key, status);
        self.command(Command::Mark {
            child: key,
            mark: Mark::Restarting,
        });
    }
}
