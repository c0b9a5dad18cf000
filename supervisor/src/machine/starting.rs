//! Starts children sequentially, each after the previous one has started or declined.

use std::time::Duration;

use super::operation::Kill;
use super::settling::Settles;
use super::supervisor::Activity;
use super::{
    AdminError, Answer, ChildKey, Command, ExitCause, Machine, Mark, Reason, Report, Status,
};

impl<H, R: Reason> Machine<H, R> {
    pub(super) fn begin_starting_all(&mut self, now: Duration) {
        let first = self.children.first();
        self.start_all_from(first, now);
    }

    fn start_all_from(&mut self, next: Option<ChildKey>, now: Duration) {
        let mut next = next;
        while let Some(key) = next.filter(|key| self.is_excluded(*key)) {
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
            && (status != Status::AwaitingGroup || self.is_excluded(key))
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

    /// Marks a starting child as running, and continues the activity that has started it.
    pub(super) fn handle_started(&mut self, key: ChildKey, generation: u64, now: Duration) {
        let Some(child) = self.visit(key) else { return };

        // A child that has been killed for its timeout has failed to start, whatever it reports.
        if child.generation != generation || child.kill != Kill::No {
            return;
        }

        child.is_unready = false;

        // The child may have been stopped in the meantime, or the driver has replaced it.
        if child.status() != Status::Starting {
            return self.end_start_deadline(key);
        }

        child.started_at = now;
        let id = child.spec.id.clone();
        let brings_work = child.spec.brings_work();
        let has_deadline = child.deadline.is_some();
        self.children.set_status(key, Status::Running);
        if has_deadline {
            self.end_start_deadline(key);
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
        let Some(child) = self
            .visit(key)
            .filter(|child| child.generation == generation)
        else {
            return;
        };
        if !child.status().is_live() {
            return;
        }
        let is_stopping = child.status() == Status::Stopping;
        let id = child.spec.id.clone();
        self.end_operation(key);

        // The child has been asked to stop, or is about to be, so this event is its exit.
        if is_stopping || self.exit_cause().is_some() {
            self.report(key, Report::Stopped { id, generation });
            return self.proceed_after_stop(key, None, now);
        }

        if let Some(child) = self.children.get_mut(key) {
            child.has_declined = true;
        }
        // The successor is read now, because the child may be removed below.
        let later = self.children.later(key);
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
        self.children.set_status(key, Status::Stopped);
        let Some(child) = self.visit(key) else { return };
        child.record_failure(now, reason.clone());
        child.count_failure(now);
        child.has_failed_permanently = reason.is_permanent();
        let id = child.spec.id.clone();
        let generation = child.generation;
        let is_final = reason.is_permanent();
        self.report(
            key,
            Report::StartFailed {
                id: id.clone(),
                generation,
                reason: reason.clone(),
            },
        );

        match self.activity {
            _ if self.is_out_of_turn(key) && is_final => self.settle_failed_restart(key, now),
            _ if self.is_out_of_turn(key) => {
                self.await_restart(key, Status::Restarting);
                self.try_again_later(key, generation);
            }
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
    fn settle_failed_restart(&mut self, key: ChildKey, now: Duration) {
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
