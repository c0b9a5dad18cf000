//! Settings that few children have. They lie behind one pointer, so that the others do not pay for them.

use super::{ChildSpec, Machine, Reason, Strategy};
use crate::machine::ChildKey;
use crate::need::Need;
use crate::recycle::Recycle;

/// What few children have.
#[derive(Clone, Debug, Default, PartialEq)]
#[allow(
    clippy::exhaustive_structs,
    reason = "public under `unstable-machines` alone"
)]
pub struct Extras {
    /// Whether its specification goes with it when it has ended for good, so that its id is free again. (Under
    /// [`Strategy::Dynamic`] that is so for all.)
    pub leaves: bool,
    /// Whether its failures concern it alone: no sibling is restarted with it, and they do not count for the intensity of the supervisor.
    /// Only its backoff limits them.
    pub stands_alone: bool,
    /// What it needs to run. While one of these is not there, a restart waits.
    pub needs: Vec<Need>,
    /// When the child is restarted although it has not failed.
    pub recycle: Option<Recycle>,
}

impl ChildSpec {
    /// Changes what few children have.
    pub(crate) fn extras_mut(&mut self) -> &mut Extras {
        std::sync::Arc::make_mut(self.extras.get_or_insert_default())
    }

    pub(super) fn leaves(&self) -> bool {
        self.extras.as_ref().is_some_and(|extras| extras.leaves)
    }

    fn stands_alone(&self) -> bool {
        let extras = self.extras.as_ref();
        extras.is_some_and(|extras| extras.stands_alone)
    }
}

impl<H, R: Reason> Machine<H, R> {
    /// Whether nothing is kept of this child once it has ended for good.
    pub(super) fn forgets(&self, key: ChildKey) -> bool {
        let leaves = || self.children.get(key).is_some_and(|c| c.spec.leaves());
        self.flags.strategy == Strategy::Dynamic || leaves()
    }

    /// Whether the failures of this child concern nobody else.
    pub(super) fn stands_alone(&self, key: ChildKey) -> bool {
        let child = self.children.get(key);
        child.is_some_and(|child| child.spec.stands_alone())
    }

    /// Whether siblings are restarted when this child is.
    pub(super) fn takes_siblings(&self, key: ChildKey) -> bool {
        self.flags.strategy.restarts_siblings() && !self.stands_alone(key)
    }
}
