//! Starts that are not the supervisor's activity.
//!
//! The start or the cleanup of a child may ask a sibling. If that sibling has exited, and its next
//! start waited until the supervisor is idle, the two would deadlock. Two kinds of start therefore
//! happen *out of turn*, while the activity continues:
//!
//! - The start that completes a renewal. It needs no decision, so it follows the exit at once. That
//!   also holds during a shutdown, until the child's own turn to stop has come.
//! - The restart of a child that the awaited child [uses](super::using), directly or through
//!   others. This excludes a child that restarts its group or may end the supervisor, because that
//!   would interrupt the activity.
//!
//! Such a start has its own deadline. A stop treats the child like any other that is starting.

use std::collections::{BTreeMap, HashSet};
use std::time::Duration;

use super::command::TimerSubject;
use super::settling::Settles;
use super::supervisor::{Deadline, DeadlinePurpose};
use super::{ChildKey, Command, Machine, Reason, Status, Strategy, Timer};

/// The children that are starting out of turn, each with its deadline if it has one.
pub(super) type StartsOutOfTurn = BTreeMap<ChildKey, Option<Deadline>>;

impl<H, R: Reason> Machine<H, R> {
    /// Returns whether the activity does not wait for this child.
    pub(super) fn is_out_of_turn(&self, key: ChildKey) -> bool {
        self.busy_with() != Some(key)
    }

    /// Returns the dependencies of the awaited child whose restart must not wait for it.
    pub(super) fn dependencies_to_restart(&self) -> Vec<ChildKey> {
        let has_restarts = self.flags.strategy != Strategy::Dynamic && self.exit_cause().is_none();
        let mut next = self.busy_with().filter(|_| has_restarts);
        let mut unvisited = Vec::new();
        let mut dependencies = HashSet::new();
        while let Some(user) = next {
            let used = self.siblings_used_by(user);
            unvisited.extend(used.filter(|key| dependencies.insert(*key)));
            next = unvisited.pop();
        }

        let restarts_alone = |key: &ChildKey| {
            let is_down = self.children.get(*key).is_some_and(|child| {
                matches!(child.status(), Status::Ended | Status::Restarting)
                    && !child.spec.significant
            });
            is_down && !self.takes_siblings(*key) && !self.is_held(*key)
        };
        dependencies.into_iter().filter(restarts_alone).collect()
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

    /// Cancels the deadline of a start that has ended, if that start was out of turn.
    pub(super) fn forget_out_of_turn(&mut self, key: ChildKey) {
        if let Some(Some(Deadline { timer, .. })) = self.starts_out_of_turn.remove(&key) {
            self.command(Command::CancelTimer { timer });
        }
    }

    /// Kills a child whose start has taken too long, or reports it as hung afterwards.
    pub(super) fn handle_start_deadline(&mut self, key: ChildKey, timer: Timer, now: Duration) {
        let deadline = self.starts_out_of_turn.get_mut(&key);
        let deadline = deadline.and_then(|deadline| deadline.take_if(|set| set.timer == timer));

        // A child that is being stopped has the deadline of that stop instead.
        let status = self.children.get(key).map(|child| child.status());
        let Some(deadline) = deadline.filter(|_| status == Some(Status::Starting)) else {
            return;
        };

        self.kill_overdue(key, deadline, false);
        if deadline.purpose == DeadlinePurpose::Start {
            self.watch_out_of_turn(key, DeadlinePurpose::Hung, self.flags.hung_after, now);
        }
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
            return self.settle(key, Settles::ByOwnEnd, now);
        }
        self.await_restart(key, Status::Restarting);
        self.try_again_later(key, generation);
    }
}
