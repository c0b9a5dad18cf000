//! Starts that are not the supervisor's activity.
//!
//! The start or the cleanup of a child may ask a sibling. If that sibling has exited, and its next
//! start waited until the supervisor is idle, the two would deadlock. Three kinds of start therefore
//! happen *out of turn*, while the activity continues:
//!
//! - The start that completes a renewal. It needs no decision, so it follows the exit at once. That
//!   also holds during a shutdown, until the child's own turn to stop has come.
//! - The restart of a child that the awaited child [uses](super::using), directly or through
//!   others. This excludes a child that restarts its group or may end the supervisor, because that
//!   would interrupt the activity.
//! - The start that is in progress when a shutdown begins. The later children stop first.
//!
//! Such a start has its own deadline. A stop of the child adds the deadline of that stop, and the
//! earlier of the two kills the child.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::time::Duration;

use super::command::TimerSubject;
use super::supervisor::{Activity, Deadline, DeadlinePurpose};
use super::{ChildKey, Command, Machine, Reason, Shutdown, Status, Strategy, Timer};

/// How long a start without a timeout may continue during a shutdown, before the child is stopped
/// ahead of its turn. The documentation of `Child::start_timeout` states it.
const START_TIME_IN_SHUTDOWN: Duration = Duration::from_secs(5);

/// The children that are starting out of turn, or that an abandoned activity has waited for, each
/// with its own deadline if it has one.
pub(super) type StartsOutOfTurn = BTreeMap<ChildKey, Option<Deadline>>;

impl<H, R: Reason> Machine<H, R> {
    /// Returns whether the activity does not wait for this child.
    pub(super) fn is_out_of_turn(&self, key: ChildKey) -> bool {
        self.busy_with() != Some(key)
    }

    /// Returns the siblings that a child uses, directly or through others.
    pub(super) fn dependencies_of(&self, user: ChildKey) -> HashSet<ChildKey> {
        let mut next = Some(user);
        let mut unvisited = Vec::new();
        let mut dependencies = HashSet::new();
        while let Some(user) = next {
            let used = self.siblings_used_by(user);
            unvisited.extend(used.filter(|key| dependencies.insert(*key)));
            next = unvisited.pop();
        }
        dependencies
    }

    /// Returns the dependencies of the awaited child whose exit or restart must not wait for it.
    pub(super) fn dependencies_to_restart(&self) -> BTreeSet<ChildKey> {
        let has_restarts = self.flags.strategy != Strategy::Dynamic && self.exit_cause().is_none();
        let Some(user) = self.busy_with().filter(|_| has_restarts) else {
            return BTreeSet::new();
        };

        let is_handled_alone = |key: &ChildKey| {
            let is_down = self.children.get(*key).is_some_and(|child| {
                matches!(child.status(), Status::Ended | Status::Restarting)
                    && !child.spec.significant
            });

            // Such an exit restarts no group, and closes the address that the start may wait for.
            let is_last_exit = self.awaited_start().is_some() && self.has_final_exit(*key);
            is_down && (!self.takes_siblings(*key) || is_last_exit) && !self.is_held(*key)
        };
        let dependencies = self.dependencies_of(user).into_iter();
        dependencies.filter(is_handled_alone).collect()
    }

    /// Records that a child is starting out of turn, and sets its deadline.
    pub(super) fn watch_out_of_turn(
        &mut self,
        key: ChildKey,
        purpose: DeadlinePurpose,
        timeout: Option<Duration>,
        now: Duration,
    ) {
        let deadline = timeout.map(|waited| Deadline {
            timer: self.set_timer(TimerSubject::Start(key), now.saturating_add(waited)),
            purpose,
            waited,
        });
        self.starts_out_of_turn.insert(key, deadline);
    }

    /// Cancels the own deadline of a child, if it has one.
    pub(super) fn forget_out_of_turn(&mut self, key: ChildKey) {
        if let Some(Some(Deadline { timer, .. })) = self.starts_out_of_turn.remove(&key) {
            self.command(Command::CancelTimer { timer });
        }
    }

    /// Sets the deadline of a start that is out of turn.
    ///
    /// During a shutdown, every such start needs one. The cleanup of a later child may wait for it,
    /// and the turn to stop a hung start would then never come.
    pub(super) fn watch_start(&mut self, key: ChildKey, timeout: Option<Duration>, now: Duration) {
        if timeout.is_none() && self.exit_cause().is_some() {
            let limit = Some(START_TIME_IN_SHUTDOWN);
            self.watch_out_of_turn(key, DeadlinePurpose::Interrupt, limit, now);
        } else {
            self.watch_out_of_turn(key, DeadlinePurpose::Start, timeout, now);
        }
    }

    /// Gives a deadline to each start that has none, after a shutdown has begun. Intake has that of
    /// its stop.
    pub(super) fn limit_starts(&mut self, now: Duration) {
        let is_unlimited = |key: &ChildKey| {
            self.starts_out_of_turn[key].is_none()
                && !self.is_asked_as_intake(*key)
                && self.children.get(*key).is_some_and(|child| {
                    child.status() == Status::Starting && !child.is_start_overdue
                })
        };
        let watched = self.starts_out_of_turn.keys().copied();
        let unlimited: Vec<_> = watched.filter(is_unlimited).collect();
        for key in unlimited {
            self.watch_start(key, None, now);
        }
    }

    /// Passes the deadline of an abandoned activity on to the child that it has waited for.
    pub(super) fn hand_over_deadline(&mut self, key: ChildKey) {
        let deadline = self.deadline;
        self.clear_deadline();

        // A child that was stopped during a start out of turn has two deadlines.
        if let Some(Some(own)) = self.starts_out_of_turn.get(&key)
            && own.purpose != DeadlinePurpose::Hung
            && deadline.is_none_or(|deadline| own.timer.at <= deadline.timer.at)
        {
            return;
        }

        self.forget_out_of_turn(key);
        let deadline = deadline.map(|deadline| Deadline {
            timer: self.set_timer(TimerSubject::Start(key), deadline.timer.at),
            ..deadline
        });
        self.starts_out_of_turn.insert(key, deadline);
    }

    /// Cancels the own deadline of a child that has started, unless it is the deadline of a stop.
    pub(super) fn forget_start_out_of_turn(&mut self, key: ChildKey) {
        let deadline = self.starts_out_of_turn.get(&key).copied().flatten();
        if deadline.is_none_or(|deadline| deadline.purpose != DeadlinePurpose::Stop) {
            self.forget_out_of_turn(key);
        }
    }

    /// Stops or kills a child that has missed its own deadline, or reports it as hung afterwards.
    pub(super) fn handle_own_deadline(&mut self, key: ChildKey, timer: Timer, now: Duration) {
        let deadline = self.starts_out_of_turn.get_mut(&key);
        let deadline = deadline.and_then(|deadline| deadline.take_if(|set| set.timer == timer));
        let status = self.children.get(key).map(|child| child.status());
        let Some((deadline, status)) = deadline.zip(status) else {
            return;
        };

        match (deadline.purpose, status) {
            (DeadlinePurpose::Interrupt, Status::Starting) => self.interrupt_start(key, now),
            (DeadlinePurpose::Hung, Status::Starting) => self.kill_overdue(key, deadline, false),
            (DeadlinePurpose::Start | DeadlinePurpose::Stop, Status::Stopping) => {
                self.kill_overdue(key, deadline, false);
                self.expect_end_of_overdue(now);
            }
            (DeadlinePurpose::Start | DeadlinePurpose::Stop, _) if status.is_live() => {
                self.kill_overdue(key, deadline, false);
                self.watch_out_of_turn(key, DeadlinePurpose::Hung, self.flags.hung_after, now);
            }
            // The activity that stops the child also finds out whether it hangs.
            _ => {}
        }
    }

    /// Updates the deadline of the activity, after a child that it stops has been killed early.
    fn expect_end_of_overdue(&mut self, now: Duration) {
        // The other children of a concurrent stop keep their time. The check for hung ones follows.
        let is_shared = matches!(self.activity, Activity::StopTogether { .. });
        let purpose = self.deadline.map(|deadline| deadline.purpose);
        if is_shared && purpose == Some(DeadlinePurpose::Stop) {
            return;
        }
        self.clear_deadline();
        self.expect_end_of_killed(now);
    }

    /// Stops a starting child ahead of its turn, without making that the supervisor's activity.
    fn interrupt_start(&mut self, key: ChildKey, now: Duration) {
        let Some((child, cause)) = self.children.get(key).zip(self.exit_cause()) else {
            return;
        };
        let (purpose, timeout) = match child.spec.shutdown {
            Shutdown::BrutalKill => (DeadlinePurpose::Hung, self.flags.hung_after),
            Shutdown::Timeout(after) => (DeadlinePurpose::Stop, Some(after)),
            Shutdown::Infinity => (DeadlinePurpose::Stop, None),
        };

        self.tell_own_restart(key, self.restart_after_end(key, cause));
        self.command_end(key);
        self.watch_out_of_turn(key, purpose, timeout, now);
    }

    /// Queues the retry of a start that has failed out of turn, unless that failure is final.
    pub(super) fn retry_out_of_turn(
        &mut self,
        key: ChildKey,
        generation: u64,
        is_final: bool,
        now: Duration,
    ) {
        if is_final {
            return self.settle_failed_restart(key, now);
        }
        self.await_restart(key, Status::Restarting);
        self.try_again_later(key, generation);
    }
}
