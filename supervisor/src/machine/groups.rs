//! Group restarts: the siblings of a failed child are stopped in reverse start order, and then
//! started in start order (OTP: `restart_multiple_children/3`).

use std::time::Duration;

use super::draining::DrainCommand;
use super::settling::Settles;
use super::stopping::Stopping;
use super::supervisor::{Activity, AfterGroupStop};
use super::{
    Child, ChildKey, ChildSpec, Command, ExitCause, ExitClass, Machine, Mark, QueueFate, Reason,
    Restart, Status, Strategy,
};

impl<H, R: Reason> Machine<H, R> {
    /// Stops the siblings that restart with `origin`, in reverse start order.
    pub(super) fn stop_group(&mut self, origin: ChildKey, then: AfterGroupStop, now: Duration) {
        // A group with a backoff is stopped twice. Work that has arrived in between has never seen
        // the old children, so it may wait for the new ones.
        let is_new_failure = self.visit(origin).is_some_and(Child::note_group_stop);
        if is_new_failure {
            self.drain_group(origin, now);
        }

        // The restart would bring back the intake that the shutdown has stopped.
        if self.is_shutdown_pending() {
            return self.begin_shutdown(ExitCause::Shutdown, now);
        }

        if is_new_failure {
            self.include_stopped(origin, now);
            self.join_restart_group_from(self.first_in_group(origin));
        }
        let then = match then {
            AfterGroupStop::Start if !is_new_failure => AfterGroupStop::Resume,
            then => then,
        };
        self.stop_group_intake(origin, then, now);
    }

    /// Awaits the intake of the group of `origin`, whose last work may need any other child, and then
    /// stops those. The exit of each intake resumes this.
    pub(super) fn stop_group_intake(
        &mut self,
        origin: ChildKey,
        then: AfterGroupStop,
        now: Duration,
    ) {
        if let Some(stopping) = self.next_intake_of_group()
            && self.stop_in_group(stopping, now) == Stopping::Waits
        {
            self.activity = Activity::StopGroup {
                origin,
                then,
                stopping,
            };
        } else {
            self.stop_group_from(self.children.last(), origin, then, now);
        }
    }

    fn stop_in_group(&mut self, key: ChildKey, now: Duration) -> Stopping {
        // The child, or one of its descendants, may have started since the failure.
        if self.is_live(key) {
            self.join_restart_group(key);
        }
        self.stop(key, self.restart_in_group(key), now)
    }

    /// Makes the stopped siblings of `origin` restart with its group, as in OTP. This happens once
    /// for each failure, so a child that is terminated during the backoff stays stopped.
    fn include_stopped(&mut self, origin: ChildKey, now: Duration) {
        let mut next = self.children.last();
        while let Some(key) = next.filter(|key| !self.is_group_end(*key, origin)) {
            next = self.children.earlier(key);
            let child = self.children.get(key);
            let would_fail = child.is_some_and(|child| child.has_failed_permanently);
            if self.is_stopped(key) && !self.is_excluded(key) && !would_fail {
                self.await_group(key, now);
            }
        }
    }

    /// Returns whether the child neither runs nor waits for a restart.
    fn is_stopped(&self, key: ChildKey) -> bool {
        let child = self.children.get(key);
        child.is_some_and(|child| child.status() == Status::Stopped)
    }

    /// Returns whether the child has started since its group was stopped, and would lose or repeat
    /// its work if it were stopped again. That applies to temporary children and spawned futures.
    pub(super) fn is_new_job(&self, key: ChildKey) -> bool {
        self.children.get(key).is_some_and(|child| {
            let is_job = child.spec.restart == Restart::Temporary || child.spec.stands_alone();
            is_job && !child.status().is_without_instance()
        })
    }

    /// Stops `next` and the earlier children in the group of `origin`, which is the child that
    /// failed. When all have stopped, `then` decides whether the group starts at once.
    pub(super) fn stop_group_from(
        &mut self,
        next: Option<ChildKey>,
        origin: ChildKey,
        then: AfterGroupStop,
        now: Duration,
    ) {
        let mut next = next;
        while let Some(key) = next {
            next = self
                .children
                .earlier(key)
                .filter(|_| !self.is_group_end(key, origin));
            if key == origin {
                // The origin has already exited. During its backoff, its status stays `Restarting`.
                if then != AfterGroupStop::Wait {
                    self.children.set_status(key, Status::AwaitingGroup);
                }
                continue;
            }
            if then == AfterGroupStop::Resume && self.is_new_job(key) {
                continue;
            }

            // This is read before `stop`, which consumes an unhandled exit.
            let unhandled_exit = self
                .visit(key)
                .and_then(|child| child.ended_with.as_ref().map(R::class));
            let queue: fn(&ChildSpec) -> QueueFate = if self.has_unhandled_failure(key) {
                |spec| spec.queue_on_own_restart
            } else {
                |spec| spec.queue_on_group_restart
            };

            // If the child has to be awaited, its exit resumes this loop.
            match self.stop_in_group(key, now) {
                Stopping::Waits => {
                    self.activity = Activity::StopGroup {
                        origin,
                        then,
                        stopping: key,
                    };
                    return;
                }
                // The child's unhandled exit counts as this stop. It is treated like a sibling that
                // was stopped, except that a failed child keeps its queue by default.
                Stopping::Done if unhandled_exit.is_some() => {
                    self.leave_in_group(key, unhandled_exit, queue, now)
                }
                // The child has been stopped since the failure; see `include_stopped`.
                Stopping::Done if self.is_stopped(key) => {}
                Stopping::Done => self.await_group(key, now),
            }
        }

        match then {
            AfterGroupStop::Start | AfterGroupStop::Resume => {
                let first = self.first_in_group(origin);
                self.start_group_from(first, now);
            }
            // The end of the origin's pause stops the group once more, and then starts it.
            AfterGroupStop::Wait => self.activity = Activity::Idle,
        }
    }

    /// Returns the restart type for a child that a group restart stops. Only a temporary child is
    /// not restarted with the group.
    pub(super) fn restart_in_group(&self, key: ChildKey) -> Restart {
        match self.children.get(key).map(|child| child.spec.restart) {
            Some(Restart::Temporary) => Restart::Temporary,
            _ => Restart::Permanent,
        }
    }

    /// Returns the earliest child in the restart group of `origin`.
    pub(super) fn first_in_group(&self, origin: ChildKey) -> Option<ChildKey> {
        match self.flags.strategy {
            Strategy::RestForOne => Some(origin),
            _ => self.children.first(),
        }
    }

    /// Returns whether `key` is the earliest child in the restart group of `origin`.
    fn is_group_end(&self, key: ChildKey, origin: ChildKey) -> bool {
        self.flags.strategy == Strategy::RestForOne && key == origin
    }

    /// Handles the exit of a sibling that a group restart stopped. `exit` is `None` if the sibling
    /// declined to start. `queue` selects the setting for its queued messages.
    pub(super) fn leave_in_group(
        &mut self,
        key: ChildKey,
        exit: Option<ExitClass>,
        queue: fn(&ChildSpec) -> QueueFate,
        now: Duration,
    ) {
        // The child may have spawned more work while it was stopping.
        let child = self.children.get(key);
        let leaves = child.is_some_and(|child| child.spec.leaves());
        if child.is_some_and(|child| child.spec.brings_work()) {
            self.command_drain(DrainCommand::DropWork);
        }

        // A spawned future that has returned on its own is done. A restart would repeat its work.
        if leaves && exit == Some(ExitClass::Normal) {
            return self.settle(key, Settles::Otherwise, now);
        }

        self.await_group(key, now);
        if self.visit(key).is_some() {
            self.command(Command::Mark {
                child: key,
                mark: Mark::Restarting,
            });
            self.discard_queue_if(key, queue);
        }
    }

    /// Marks a child as waiting for the group restart, or removes it if it is temporary.
    fn await_group(&mut self, key: ChildKey, now: Duration) {
        let leaves = self
            .visit(key)
            .is_some_and(|child| child.spec.restart == Restart::Temporary);
        if leaves {
            self.settle(key, Settles::Otherwise, now);
        } else {
            self.children.set_status(key, Status::AwaitingGroup);
        }
    }

    /// Cancels a group restart. Siblings that were not yet restarted remain stopped, as in OTP.
    pub(super) fn leave_group_stopped(&mut self, origin: ChildKey, now: Duration) {
        let mut next = self.first_in_group(origin);
        while let Some(key) = next {
            next = self.children.later(key);
            let child = self.visit(key);
            let Some(child) = child.filter(|child| child.status() == Status::AwaitingGroup) else {
                continue;
            };

            // Settling would remove a spawned child, although it has neither returned nor been
            // terminated. Its handle and its listener wait for the next start instead.
            if child.spec.is_spawn() {
                self.children.set_status(key, Status::Stopped);
            } else {
                self.settle(key, Settles::Otherwise, now);
            }
        }
    }
}
