//! Rarely used child settings. They are stored behind one pointer, so other children use no memory
//! for them.

use std::sync::Arc;
use std::time::Duration;

use super::{ChildSpec, Machine, Reason, Shutdown, Strategy};
use crate::machine::ChildKey;
use crate::policy::Need;
use crate::policy::Recycle;

/// Rarely used settings of a child.
#[derive(Clone, Debug, Default, PartialEq)]
#[allow(
    clippy::exhaustive_structs,
    reason = "public under `unstable-machines` alone"
)]
pub struct Extras {
    /// Whether the specification is removed when the child exits permanently, which frees its ID.
    /// Under [`Strategy::Dynamic`] this applies to all children.
    pub leaves: bool,
    /// Whether the child's failures are isolated: they restart no sibling, and do not count toward
    /// the supervisor's intensity. Only the child's backoff limits them.
    pub stands_alone: bool,
    /// The child's dependencies. A restart waits while one of them is unavailable.
    pub needs: Vec<Need>,
    /// The paths of the children whose references the child, or a descendant of it, receives.
    pub uses: Vec<Arc<str>>,
    /// When the child is restarted although it has not failed.
    pub recycle: Option<Recycle>,
    /// Whether the child is a spawned future.
    pub is_spawned: bool,
    /// Whether the child is a spawned future whose shutdown the program has set.
    pub has_own_deadline: bool,
    /// Whether the child is a spawned future without a token, which a stop command does not reach.
    pub ignores_stop: bool,
    /// Whether the child is declared as intake, so that it stops first.
    pub is_intake: bool,
    /// Whether the child has spawned a one-shot future under its own supervisor.
    pub has_spawned_work: bool,
}

impl ChildSpec {
    /// Returns the rarely used settings for modification, and creates them if necessary.
    pub(crate) fn extras_mut(&mut self) -> &mut Extras {
        Arc::make_mut(self.extras.get_or_insert_default())
    }

    /// Sets the shutdown explicitly. For a spawned future, such a setting is exact.
    pub(crate) fn set_shutdown(&mut self, shutdown: Shutdown) {
        self.shutdown = shutdown;
        if self.is_spawned() {
            self.extras_mut().has_own_deadline = true;
        }
    }

    pub(super) fn is_spawned(&self) -> bool {
        self.extras.as_ref().is_some_and(|extras| extras.is_spawned)
    }

    /// Returns whether the child comes from `Tree::spawn`, and not from a specification.
    pub(super) fn is_spawn(&self) -> bool {
        self.is_spawned() && self.leaves()
    }

    /// Returns whether the child is known to bring in new work.
    pub(crate) fn brings_work(&self) -> bool {
        let extras = self.extras.as_ref();
        extras.is_some_and(|extras| extras.is_intake || extras.has_spawned_work)
    }

    /// Returns whether the program expects a stop to let this child finish its work.
    pub(crate) fn has_time_to_finish(&self) -> bool {
        let extras = self.extras.as_ref();
        let lacks_setting =
            extras.is_some_and(|extras| extras.ignores_stop && !extras.has_own_deadline);
        self.shutdown != Shutdown::BrutalKill && !lacks_setting
    }

    pub(crate) fn has_own_deadline(&self) -> bool {
        let extras = self.extras.as_ref();
        extras.is_some_and(|extras| extras.has_own_deadline)
    }

    pub(crate) fn recycle(&self) -> Option<&Recycle> {
        self.extras.as_ref()?.recycle.as_ref()
    }

    pub(crate) fn leaves(&self) -> bool {
        self.extras.as_ref().is_some_and(|extras| extras.leaves)
    }

    pub(crate) fn stands_alone(&self) -> bool {
        let extras = self.extras.as_ref();
        extras.is_some_and(|extras| extras.stands_alone)
    }
}

impl<H, R: Reason> Machine<H, R> {
    /// Changes the policies of a child. A stop that has begun keeps its deadline. Poll the commands
    /// afterwards.
    pub(crate) fn change_child(
        &mut self,
        key: ChildKey,
        now: Duration,
        change: impl FnOnce(&mut ChildSpec),
    ) {
        // A sweep stops every child, although it may not have reached this one yet.
        if let Some(child) = self.children.get(key).filter(|_| !self.is_sweeping()) {
            let mut spec = child.spec().clone();
            change(&mut spec);
            self.children.set_spec(key, spec);
            self.review_intake(key, now);
        }
    }

    /// Returns whether this child is removed when it exits permanently.
    pub(crate) fn forgets(&self, key: ChildKey) -> bool {
        let leaves = || self.children.get(key).is_some_and(|c| c.spec.leaves());
        self.flags.strategy == Strategy::Dynamic || leaves()
    }

    /// Returns whether this child's failures are isolated from its siblings.
    pub(super) fn stands_alone(&self, key: ChildKey) -> bool {
        let child = self.children.get(key);
        child.is_some_and(|child| child.spec.stands_alone())
    }

    /// Whether siblings are restarted when this child is.
    pub(crate) fn takes_siblings(&self, key: ChildKey) -> bool {
        self.flags.strategy.restarts_siblings() && !self.stands_alone(key)
    }
}
