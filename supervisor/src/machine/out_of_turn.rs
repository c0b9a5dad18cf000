//! Restarts that cannot wait until the supervisor is idle.
//!
//! The start or the cleanup of a child may ask a sibling. If that sibling has exited, and its next
//! start waited for the activity, the two would deadlock. A child that the awaited child
//! [uses](super::using), directly or through others, therefore restarts *out of turn*. This excludes
//! a child that restarts its group or may end the supervisor, because that would interrupt the
//! activity.

use std::collections::{BTreeSet, HashSet};

use super::{ChildKey, Machine, Reason, Status, Strategy};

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
            is_down && (!self.takes_siblings(*key) || is_last_exit) && !self.is_excluded(*key)
        };
        let dependencies = self.dependencies_of(user).into_iter();
        dependencies.filter(is_handled_alone).collect()
    }
}
