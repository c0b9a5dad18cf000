//! Rarely used child settings. They are stored behind one pointer, so other children use no memory
//! for them.

use super::{ChildSpec, Machine, Reason, Strategy};
use crate::machine::ChildKey;
use crate::need::Need;
use crate::recycle::Recycle;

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
    /// When the child is restarted although it has not failed.
    pub recycle: Option<Recycle>,
}

impl ChildSpec {
    /// Returns the rarely used settings for modification, and creates them if necessary.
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
    /// Returns whether this child is removed when it exits permanently.
    pub(super) fn forgets(&self, key: ChildKey) -> bool {
        let leaves = || self.children.get(key).is_some_and(|c| c.spec.leaves());
        self.flags.strategy == Strategy::Dynamic || leaves()
    }

    /// Returns whether this child's failures are isolated from its siblings.
    pub(super) fn stands_alone(&self, key: ChildKey) -> bool {
        let child = self.children.get(key);
        child.is_some_and(|child| child.spec.stands_alone())
    }

    /// Whether siblings are restarted when this child is.
    pub(super) fn takes_siblings(&self, key: ChildKey) -> bool {
        self.flags.strategy.restarts_siblings() && !self.stands_alone(key)
    }
}
