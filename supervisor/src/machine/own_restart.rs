//! Tracks whether this supervisor and each child will be restarted, so that callers do not wait for
//! a child that is gone permanently.
//!
//! During a supervisor's shutdown, callers may be waiting for a reply or for mailbox
//! capacity from a stopped sibling. If the supervisor's next incarnation will restart that sibling,
//! outside callers keep waiting. Otherwise the sibling's address is marked as stopped immediately, so
//! that all callers get an error now instead of at a deadline.
//!
//! A child must not wait for a restart that follows its own stop, because the two would deadlock.
//! The children that stop before a restart therefore join a *restart group* with the exited ones.
//! The runtime ends the waits of a member for another member that has exited. A child
//! whose start delays the restart of its own group joins too, with the rest of that group.
//!
//! This information is expressed as a restart type. Until a stop is commanded, it is the type in
//! the specification. With a stop command, *permanent* means that another incarnation follows, and
//! *temporary* means that none follows automatically.

use std::time::Duration;

use super::children::Child;
use super::draining::DrainCommand;
use super::supervisor::Activity;
use super::{
    ChildKey, ChildRole, Command, Escalation, ExitCause, ExitClass, Machine, Mark, Reason, Restart,
    RestartDecision, Status, Strategy,
};

impl<H, R> Child<H, R> {
    /// Returns whether another incarnation follows the stop that has been commanded.
    pub(crate) fn restarts_after_stop(&self) -> bool {
        self.told_restart == Restart::Permanent
    }
}

impl<H, R: Reason> Machine<H, R> {
    /// Sets the restart type that applies when this supervisor exits. A root is never restarted, so
    /// it uses [`Restart::Temporary`]. The default is [`Restart::Permanent`].
    pub fn set_own_restart(&mut self, own_restart: Restart) {
        self.finish_sweep();
        self.own_restart = own_restart;
        if let Some(cause) = self.exit_cause().cloned() {
            self.close_addresses_without_instance(&cause);
        }
    }

    /// Returns whether another attempt follows if the start that is under way fails.
    pub(crate) fn retries_start(&self) -> bool {
        match self.activity {
            Activity::RestartOne { .. } | Activity::StartGroup { .. } => true,
            Activity::StartAll { .. } => !self.is_first_run,
            Activity::StartForCall { before, .. } => before == Some(Status::AwaitingGroup),
            _ => false,
        }
    }

    /// Records that this supervisor's first start is part of a restart above it, and so is retried.
    pub(crate) fn expect_retry_of_start(&mut self) {
        self.is_first_run = false;
    }

    /// Returns whether this child will be restarted after the supervisor exits with this cause.
    fn will_restart(&self, key: ChildKey, cause: &ExitCause<R>) -> bool {
        let is_specified = self.children.get(key).is_some_and(|c| c.is_specified);
        self.is_restarted_after(cause) && is_specified && !self.is_excluded(key)
    }

    /// Returns whether the supervisor will be restarted after it exits with this cause.
    fn is_restarted_after(&self, cause: &ExitCause<R>) -> bool {
        let class = match cause {
            ExitCause::Shutdown | ExitCause::AutoShutdown { .. } => ExitClass::Shutdown,
            ExitCause::Killed => ExitClass::Killed,
            // A failed first start is not retried.
            ExitCause::StartFailed { .. } if self.is_first_run => return false,
            ExitCause::StartFailed { .. } => ExitClass::Failure,
            ExitCause::Escalated { .. } => match self.flags.escalation {
                Escalation::Escalated => ExitClass::Failure,
                Escalation::Shutdown => ExitClass::Shutdown,
            },
        };
        self.own_restart.decide(class) == RestartDecision::Restart
    }

    /// Returns the restart type for a child that stops because the supervisor exits.
    pub(super) fn restart_after_end(&self, key: ChildKey, cause: &ExitCause<R>) -> Restart {
        if self.will_restart(key, cause) {
            Restart::Permanent
        } else {
            Restart::Temporary
        }
    }

    /// Sends a child supervisor the restart type for its next exit, if the type has changed.
    pub(crate) fn tell_own_restart(&mut self, key: ChildKey, restart: Restart) {
        let Some(child) = self.children.get_mut(key) else {
            return;
        };
        let is_news = std::mem::replace(&mut child.told_restart, restart) != restart;
        if is_news && child.spec.role == ChildRole::Supervisor {
            let child = key;
            self.command(Command::SetOwnRestart { child, restart });
        }
    }

    /// Closes the address of a child that has exited, if the supervisor is shutting down and the
    /// child will not be restarted. If it will be, its messages wait for that.
    pub(super) fn close_address_if_last(&mut self, key: ChildKey) {
        let Some(cause) = self.stop_cause().filter(|_| self.is_finished_with(key)) else {
            return;
        };
        if self.will_restart(key, cause) {
            self.command_drain(DrainCommand::AwaitRestart { child: key });
        } else {
            self.close_address(key);
        }
    }

    /// At the start of a shutdown, closes the addresses of children that are not running and will
    /// not be restarted. This includes children with a pending restart or an unhandled exit. If the
    /// supervisor will be restarted, its children also join the restart group.
    pub(super) fn close_addresses_without_instance(&mut self, cause: &ExitCause<R>) {
        self.join_all_before_own_restart(cause);
        if self.children.all_run() {
            return;
        }
        let mut next = self.children.first();
        while let Some(key) = next {
            next = self.children.later(key);
            let is_live = self.visit(key).is_some_and(|c| c.status().is_live());
            if !is_live && !self.will_restart(key, cause) {
                self.close_address(key);
            }
        }
    }

    /// Puts all children into the restart group, if they stop for a restart of the supervisor.
    fn join_all_before_own_restart(&mut self, cause: &ExitCause<R>) {
        if self.has_group_at_exit(cause) {
            self.join_restart_group_from(self.children.first());
        }
    }

    /// Returns whether the children form a restart group when the supervisor exits with this cause.
    fn has_group_at_exit(&self, cause: &ExitCause<R>) -> bool {
        // A kill ends all waits. Dynamic children may be very many, and are rarely restarted.
        !matches!(cause, ExitCause::Killed)
            && self.flags.strategy != Strategy::Dynamic
            && self.is_restarted_after(cause)
    }

    /// Puts `first` and all later children into the restart group.
    pub(super) fn join_restart_group_from(&mut self, first: Option<ChildKey>) {
        let mut next = first;
        while let Some(key) = next {
            next = self.children.later(key);
            self.join_restart_group(key);
        }
    }

    /// Puts a child that has just exited into the restart group, if its exit is handled only after a
    /// stop in progress. The child of that stop joins too.
    pub(super) fn join_stop_in_progress(&mut self, exited: ChildKey) {
        let (Activity::StopGroup { stopping, .. }
        | Activity::TerminateForCall {
            child: stopping, ..
        }) = self.activity
        else {
            return;
        };
        if !self.dependencies_to_restart().contains(&exited) {
            self.join_restart_group(exited);
            self.join_restart_group(stopping);
        }
    }

    /// Records that a child has exited unasked, and may restart its group.
    pub(super) fn note_group_origin(&mut self, exited: ChildKey) {
        if self.takes_siblings(exited) {
            self.children.add_group_origin(exited);
            self.join_restart_group(exited);
        }
    }

    /// Puts a starting child into the restart group, if a restart of that child's group waits only
    /// for its start. It may wait through any other child of that group, so these join too.
    ///
    /// A membership lasts until the next start, so only the children that the restart stops may join.
    pub(super) fn join_start_in_progress(&mut self, now: Duration) {
        let joined_from = self.delayed_group.take();

        // The group of the earliest origin includes those of the others.
        let Some(origin) = self.earliest_due_origin(now) else {
            return;
        };
        let starting = self.awaited_start();
        let Some(starting) = starting.filter(|key| self.is_in_group_of(origin, *key)) else {
            return;
        };
        self.join_delayed_group(origin, joined_from);

        // These may have started since the group has joined. The order is fixed, so that a
        // simulation replays exactly.
        let mut members = Vec::from_iter(self.dependencies_of(starting));
        members.retain(|key| self.is_in_group_of(origin, *key));
        members.sort_unstable();
        for key in members.into_iter().chain([starting]) {
            self.join_restart_group(key);
        }
    }

    /// Returns the earliest child in start order whose group restart is due.
    ///
    /// The origins before it are forgotten, so that each further event does not visit them again.
    /// Such an origin can become due only after another exit or the end of a pause. Both events
    /// record it again.
    fn earliest_due_origin(&mut self, now: Duration) -> Option<ChildKey> {
        loop {
            let origin = self.children.first_group_origin()?;
            if self.is_group_restart_due(origin, now) {
                return Some(origin);
            }
            self.children.forget_first_group_origin();
        }
    }

    /// Puts the children that the restart of `origin` will stop into the restart group. Those from
    /// `joined_from` on are skipped, so that each further event does not visit them again.
    fn join_delayed_group(&mut self, origin: ChildKey, joined_from: Option<ChildKey>) {
        self.delayed_group = self.first_in_group(origin);

        // The stop at the end of a backoff leaves new jobs running.
        let origin = self.children.get(origin);
        let keeps_new_jobs = origin.is_some_and(|origin| origin.has_stopped_group());

        let mut next = self.delayed_group;
        while let Some(key) = next.filter(|key| Some(*key) != joined_from) {
            next = self.children.later(key);
            if !(keeps_new_jobs && self.is_new_job(key)) {
                self.join_restart_group(key);
            }
        }
    }

    /// Returns whether the child has exited, and the supervisor has yet to restart it.
    fn awaits_own_restart(&self, key: ChildKey) -> bool {
        let status = self.children.get(key).map(|child| child.status());
        matches!(status, Some(Status::Ended | Status::Restarting)) && !self.has_final_exit(key)
    }

    /// Returns whether an idle supervisor would now proceed with the restart of this child's group.
    fn is_group_restart_due(&self, origin: ChildKey, now: Duration) -> bool {
        let pause = self
            .children
            .get(origin)
            .and_then(|child| child.pause.as_ref());
        let is_paused = pause.is_some_and(|pause| now < pause.timer.at);
        self.awaits_own_restart(origin) && self.takes_siblings(origin) && !is_paused
    }

    fn is_in_group_of(&self, origin: ChildKey, key: ChildKey) -> bool {
        self.flags.strategy == Strategy::OneForAll || self.children.is_before(origin, key)
    }

    pub(super) fn join_restart_group(&mut self, child: ChildKey) {
        self.command_drain(DrainCommand::JoinRestartGroup { child });
    }

    pub(super) fn close_address(&mut self, child: ChildKey) {
        let mark = Mark::Stopped;
        self.command(Command::Mark { child, mark });
    }
}
