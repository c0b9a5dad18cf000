//! The order in which a supervisor stops its children. It is the same for a shutdown, a stop by the
//! parent, giving up and a group restart.
//!
//! 1. **Intake** is asked to stop, all at once. These are the children that bring in new work.
//! 2. **Work in flight** drains. It consists of the one-shot futures, which the driver keeps. After
//!    a failure outside a shutdown the driver drops them instead, because nothing has asked them to
//!    return.
//! 3. **The other children** stop; see `ending` and `groups`. If one of them leaves new work
//!    behind, step 2 is repeated before the next one stops.
//!
//! During steps 1 and 2 of a requested shutdown, the supervisor still restarts its other children
//! and answers calls, because the work in flight depends on that. It restarts no group, and nothing
//! at all in step 3, which includes the drain of its subtrees.
//!
//! A spawn has no caller that could handle a rejection. Step 3 therefore begins with the start of the
//! spawns that have waited for a busy supervisor.
//!
//! A supervisor without intake and work goes straight to step 3, which is OTP's behavior.

use std::collections::VecDeque;
use std::time::Duration;

use super::operation::Kill;
use super::supervisor::{Activity, QueuedSpawn};
use super::{
    Answer, CallId, ChildKey, ChildRole, ChildSpec, ExitCause, Machine, Reason, Shutdown, Status,
    Strategy,
};

/// An action that only a driver with work in flight and a shutdown report has to execute.
#[derive(Clone, Copy, Debug)]
pub(crate) enum DrainCommand {
    /// The supervisor has begun to stop. Start the shutdown time of the work in flight, or drop
    /// that work if a failure is the cause.
    StopWork,
    /// Send `WorkAwaited` when no work is in flight, or when the present work has had its time.
    AwaitWork,
    /// Drop the work in flight because a group restarts, unless a shutdown has promised it its time.
    DropWork,
    /// Start the shutdown time of this child's connections if it is a server, and hold back the reply
    /// to this call until they have ended.
    StopConnections { child: ChildKey, call: CallId },
    /// Let this child accept messages after its drain, because the supervisor will be restarted.
    AwaitRestart { child: ChildKey },
    /// Keep this child from waiting for the others that have joined and exited, until its next start.
    JoinRestartGroup { child: ChildKey },
    /// Record that the supervisor stops while this child is waiting for its restart.
    CancelRestart { child: ChildKey },
}

/// The state of the steps, for one incarnation of a supervisor.
#[derive(Debug)]
pub(super) struct Drain<R> {
    /// Why the supervisor stops all its children. It is set from step 1 on.
    cause: Option<ExitCause<R>>,
    has_work: bool,
    wait: WaitForWork,
    /// Whether any child has been declared as intake, or has spawned work.
    has_had_intake: bool,
    /// The intake for which step 1 waits, in reverse start order. Some may have exited.
    intake: VecDeque<ChildKey>,
}

/// What step 1 has done with a child, while the supervisor stops all its children.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Intake {
    No,
    /// It would have been stopped, but was not running.
    Selected,
    /// It has been asked to stop, and does not start again.
    Asked,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum WaitForWork {
    Idle,
    /// The driver has not answered `AwaitWork` yet.
    Waiting,
    /// New work has arrived throughout a wait. Another wait is futile until its source has stopped.
    Expired,
}

impl<R> Drain<R> {
    pub(super) fn new() -> Self {
        Drain {
            cause: None,
            has_work: false,
            wait: WaitForWork::Idle,
            has_had_intake: false,
            intake: VecDeque::new(),
        }
    }
}

impl<H, R: Reason> Machine<H, R> {
    /// Records whether any work is in flight that has not had its time yet.
    pub(crate) fn set_has_work(&mut self, has_work: bool) {
        self.drain.has_work = has_work;

        // The supply has ended, so a wait for later work is no longer futile.
        if !has_work && self.drain.wait == WaitForWork::Expired {
            self.drain.wait = WaitForWork::Idle;
        }
    }

    /// Returns why the supervisor stops, from step 1 until it is started again.
    pub(crate) fn stop_cause(&self) -> Option<&ExitCause<R>> {
        self.drain.cause.as_ref()
    }

    /// Returns whether this incarnation of the supervisor will never start the child again.
    pub(crate) fn is_finished_with(&self, key: ChildKey) -> bool {
        self.exit_cause().is_some() || self.has_ended() || self.intake_of(key) == Intake::Asked
    }

    /// Returns whether a requested shutdown is in steps 1 and 2.
    pub(super) fn is_shutdown_pending(&self) -> bool {
        self.drain.cause.is_some() && self.exit_cause().is_none() && !self.has_ended()
    }

    /// Handles a request to shut down.
    pub(super) fn request_shutdown(&mut self, now: Duration) {
        // A group restart has dropped the work already, and must not start the intake again.
        if matches!(
            self.activity,
            Activity::StopGroup { .. } | Activity::StartGroup { .. }
        ) {
            self.begin_shutdown(ExitCause::Shutdown, now);
        } else if self.drain.cause.is_none() {
            self.begin_drain(ExitCause::Shutdown, now);
        }
    }

    /// Begins steps 1 and 2. If they have begun already, it only changes the cause.
    pub(super) fn begin_drain(&mut self, cause: ExitCause<R>, now: Duration) {
        let is_kill = matches!(cause, ExitCause::Killed);
        if self.drain.cause.replace(cause).is_some() || is_kill {
            return;
        }

        self.command_drain(DrainCommand::StopWork);
        for key in self.intake_after(None) {
            self.stop_intake(key, now);
        }
    }

    /// Begins steps 1 and 2 for the group of a failed child. `stop_group_intake` awaits the intake.
    pub(super) fn drain_group(&mut self, origin: ChildKey, now: Duration) {
        let after = (self.flags.strategy == Strategy::RestForOne).then_some(origin);
        for key in self.intake_after(after) {
            if self.is_running(key) {
                self.begin_stop(key, self.restart_in_group(key), now);
            }
            self.drain.intake.push_back(key);
        }
        self.command_drain(DrainCommand::DropWork);
    }

    /// Returns the next intake of the stopping group that has yet to exit.
    pub(super) fn next_intake_of_group(&mut self) -> Option<ChildKey> {
        while let Some(&key) = self.drain.intake.front() {
            if self.is_live(key) {
                return Some(key);
            }
            self.drain.intake.pop_front();
        }
        None
    }

    /// Returns whether a group restart is in step 1, which includes this child.
    pub(super) fn is_intake_of_group(&self, key: ChildKey) -> bool {
        self.is_stopping_group() && self.drain.intake.contains(&key)
    }

    /// Returns the children that stop in step 1, among all children or those after `after`.
    fn intake_after(&self, after: Option<ChildKey>) -> Vec<ChildKey> {
        let mut intake = Vec::new();
        let mut is_used = false;
        let mut next = self.children.last().filter(|_| self.drain.has_had_intake);

        while let Some(key) = next.filter(|_| next != after)
            && let Some(child) = self.children.get(key)
        {
            if stops_first(&child.spec, is_used) {
                intake.push(key);
            }
            is_used |= self.may_use_earlier_children(&child.spec);
            next = self.children.earlier(key);
        }
        intake
    }

    /// Returns whether a child has a cleanup, which in a start order may use any earlier child.
    fn may_use_earlier_children(&self, spec: &ChildSpec) -> bool {
        !self.stops_together() && spec.shutdown != Shutdown::BrutalKill
    }

    fn is_used_by_later_child(&self, key: ChildKey) -> bool {
        let later =
            std::iter::successors(self.children.later(key), |key| self.children.later(*key));
        let mut later = later.filter_map(|key| self.children.get(key));
        !self.stops_together() && later.any(|child| self.may_use_earlier_children(&child.spec))
    }

    /// Checks whether a child that has just started or changed is intake. During a drain, it is
    /// then stopped at once.
    pub(super) fn review_intake(&mut self, key: ChildKey, now: Duration) {
        let Some(child) = self
            .children
            .get(key)
            .filter(|child| child.spec.brings_work())
        else {
            return;
        };
        self.drain.has_had_intake = true;
        if self.drain.cause.is_none() {
            return;
        }

        // The rule is that of step 1, so the time of a child's first work does not change the order.
        let is_used = self.is_used_by_later_child(key);
        if stops_first(&child.spec, is_used) || self.intake_of(key) != Intake::No {
            self.stop_intake(key, now);
        }
    }

    fn intake_of(&self, key: ChildKey) -> Intake {
        let child = self.children.get(key);
        child.map_or(Intake::No, |child| child.intake)
    }

    pub(crate) fn is_live(&self, key: ChildKey) -> bool {
        let child = self.children.get(key);
        child.is_some_and(|child| child.status().is_live())
    }

    pub(crate) fn is_running(&self, key: ChildKey) -> bool {
        let child = self.children.get(key);
        child.is_some_and(|child| child.status() == Status::Running)
    }

    /// Asks intake to stop if it has started, and otherwise remembers it.
    fn stop_intake(&mut self, key: ChildKey, now: Duration) {
        let Some(child) = self.children.get_mut(key) else {
            return;
        };
        if child.intake == Intake::Asked {
            return;
        }
        child.intake = Intake::Selected;
        if matches!(child.status(), Status::Running | Status::Stopping) {
            self.ask_intake(key, now);
        }
    }

    /// Completes step 1 for the intake that is still starting when step 3 could begin. A spawn is
    /// stopped at the end of its start instead; see `is_starting_spawn`.
    pub(super) fn stop_starting_intake(&mut self, now: Duration) {
        if !self.drain.has_had_intake {
            return;
        }
        for key in self.starting_children() {
            let child = self.children.get(key);
            if child.is_some_and(|child| child.intake == Intake::Selected && !child.spec.is_spawn())
            {
                self.ask_intake(key, now);
            }
        }
    }

    /// Stops a live child, without making that the supervisor's activity.
    fn ask_intake(&mut self, key: ChildKey, now: Duration) {
        if let Some(child) = self.children.get_mut(key)
            && let Some(cause) = &self.drain.cause
        {
            child.intake = Intake::Asked;
            self.begin_stop(key, self.restart_after_end(key, cause), now);
            self.drain.intake.push_back(key);
        }
    }

    /// Returns whether step 1 of a shutdown is incomplete. Step 3 deals with intake that hangs.
    fn awaits_intake(&mut self) -> bool {
        while let Some(&key) = self.drain.intake.front() {
            let child = self.children.get(key).filter(|c| c.kill != Kill::Ignored);
            if child.is_some_and(|child| child.status() == Status::Stopping) {
                return true;
            }
            self.drain.intake.pop_front();
        }
        false
    }

    /// Records the exit of a child.
    pub(super) fn note_exit_in_drain(&mut self, key: ChildKey) {
        // The source of the work is gone, or it may have been in that subtree.
        if self.drain.wait == WaitForWork::Expired
            && let Some(child) = self.children.get(key)
            && (child.spec.brings_work() || child.spec.role == ChildRole::Supervisor)
        {
            self.drain.wait = WaitForWork::Idle;
        }
    }

    /// Handles the response to `AwaitWork`.
    pub(super) fn handle_work_awaited(&mut self) {
        self.drain.wait = if self.drain.has_work {
            WaitForWork::Expired
        } else {
            WaitForWork::Idle
        };
    }

    /// Returns whether step 3 may proceed. If it may not, a later event resumes it.
    pub(super) fn poll_drain(&mut self) -> bool {
        if self.awaits_intake() || self.is_starting_spawn() {
            return false;
        }
        match self.drain.wait {
            WaitForWork::Waiting => false,
            WaitForWork::Idle if self.drain.has_work && !self.has_only_unordered_loops() => {
                self.drain.wait = WaitForWork::Waiting;
                self.command_drain(DrainCommand::AwaitWork);
                false
            }
            WaitForWork::Idle | WaitForWork::Expired => true,
        }
    }

    /// Starts the queued spawns out of turn, so that they are stopped like earlier ones.
    pub(super) fn start_queued_spawns(&mut self, cause: &ExitCause<R>, now: Duration) {
        // A spawned future may rely on the start of all listed children.
        let has_started = !matches!(
            self.activity,
            Activity::NotBegun | Activity::StartAll { .. }
        );
        let is_orderly = matches!(cause, ExitCause::Shutdown | ExitCause::AutoShutdown { .. });
        if !has_started || !is_orderly {
            return;
        }

        for QueuedSpawn { call, spec, handle } in self.take_queued_spawns() {
            let admitted = self.admit(spec, handle);
            if let Ok(child) = admitted {
                self.start(child, now);
            }
            self.reply(call, admitted.map(Answer::Started));
        }
    }

    /// Returns whether the latest spawn is starting. Its stop must wait, because the driver applies
    /// its shutdown setting at that start. The driver confirms each such start at once.
    fn is_starting_spawn(&self) -> bool {
        let last = self.children.last().and_then(|key| self.children.get(key));
        last.is_some_and(|child| child.status() == Status::Starting && child.spec.is_spawn())
    }

    /// Returns whether the supervisor is a mere set of spawned futures, like a `JoinSet`. Nothing
    /// relates its loops to its work, so both stop at the same time.
    fn has_only_unordered_loops(&self) -> bool {
        let mut children = self.children.iter_in_start_order();
        self.flags.strategy == Strategy::Dynamic
            && !self.drain.has_had_intake
            && children.all(|(_, child)| child.spec.is_spawned())
    }

    /// Begins or resumes step 3, if the latest event has completed steps 1 and 2.
    pub(super) fn advance_drain(&mut self, now: Duration) {
        if let Activity::Drain { cause, next } = &self.activity {
            self.stop_all_from(*next, cause.clone(), now);
        } else if self.is_shutdown_pending() && self.poll_drain() {
            self.begin_shutdown(ExitCause::Shutdown, now);
        }
    }
}

/// Returns whether a child stops in step 1. `is_used` is whether a sibling may still need it.
fn stops_first(spec: &ChildSpec, is_used: bool) -> bool {
    let Some(extras) = &spec.extras else {
        return false;
    };
    if extras.is_intake {
        return true;
    }

    // A stop does not reach such a loop. It would only use up the loop's time.
    let is_only_awaited = extras.ignores_stop && extras.has_own_deadline;
    let has_no_cleanup = spec.shutdown == Shutdown::BrutalKill;
    extras.has_spawned_work && (has_no_cleanup || !(is_used || is_only_awaited))
}
