//! Resolves the names that are visible from a child's position in the tree.

use std::sync::{Arc, Weak};

use super::SupervisorCell;
use super::core::Core;
use crate::error::SiblingError;
use crate::spec::{Child, Found};
use crate::tree::Tree;

/// The maximum number of names that an error lists.
const PRESENT_MAX: usize = 10;

/// The children that a child can use. Names are resolved among its siblings first, and then among
/// the children of its ancestors.
pub struct View<'a>(Seen<'a>);

enum Seen<'a> {
    /// A tree that is being built. The builder holds the core's lock.
    Built(Building<'a>, &'a Core),
    /// A tree that is already built. No supervisor is locked.
    Running(Arc<SupervisorCell>),
}

/// The progress of building a child's supervisor.
#[derive(Clone, Copy)]
pub(crate) struct Building<'a> {
    /// The child itself, and those that start after it.
    pub(crate) rest: &'a [Child],
    /// The supervisor's own view, or `None` for a root.
    pub(crate) above: Option<&'a View<'a>>,
    pub(crate) is_root: bool,
}

/// The position of a new child in the tree.
pub(crate) struct ChildSite<'a> {
    supervisor: &'a Weak<SupervisorCell>,
    /// `None` if the tree is already built.
    pub(crate) view: Option<View<'a>>,
}

impl<'a> ChildSite<'a> {
    pub(crate) fn new(cell: &'a SupervisorCell, view: Option<View<'a>>) -> Self {
        ChildSite {
            supervisor: &cell.myself,
            view,
        }
    }

    pub(crate) fn supervisor(&self) -> Weak<SupervisorCell> {
        self.supervisor.clone()
    }
}

impl<'a> View<'a> {
    /// Returns the view from a child that is being built together with its tree.
    pub(crate) fn of_built(building: Building<'a>, core: &'a Core) -> Self {
        View(Seen::Built(building, core))
    }

    /// Returns whether the view reaches the root. That of a subtree which is added to a running
    /// tree ends at that subtree, because its ancestors cannot be locked from there.
    pub(crate) fn is_complete(&self) -> bool {
        match &self.0 {
            Seen::Built(building, _) => building.above.map_or(building.is_root, View::is_complete),
            Seen::Running(_) => true,
        }
    }

    /// Returns the view from a child of a supervisor that is already built.
    pub(crate) fn of_running(supervisor: Arc<SupervisorCell>) -> Self {
        View(Seen::Running(supervisor))
    }

    pub(crate) fn find(&self, path: &str) -> Result<Found, SiblingError> {
        match &self.0 {
            Seen::Built(building, core) => self.find_built(building, core, path),
            Seen::Running(supervisor) => find_running(supervisor, path),
        }
    }

    pub(crate) fn supervisor(&self, path: &str) -> Result<Tree, SiblingError> {
        let found = self.find(path)?;
        found.downcast().map_err(|found| SiblingError::OtherType {
            name: path.into(),
            expected: "a supervisor",
            found,
        })
    }

    fn find_built(
        &self,
        building: &Building<'_>,
        core: &Core,
        path: &str,
    ) -> Result<Found, SiblingError> {
        let (id, below) = path.split_once('/').unwrap_or((path, ""));
        let missing = || SiblingError::Missing {
            name: path.into(),
            present: self.names(),
        };
        if let Some(child) = core.find(id) {
            let found = child.kind.find(below);
            let is_without_address = found.is_none() && below.is_empty();
            let itself = || Found::other(Box::new(()), "a child that takes no messages");
            return found
                .or_else(|| is_without_address.then(itself))
                .ok_or_else(missing);
        }
        match building.rest.iter().position(|child| **child.id() == *id) {
            Some(0) => Err(SiblingError::Itself { name: path.into() }),
            Some(_) => Err(SiblingError::StartsLater { name: path.into() }),
            None => match building.above.map(|above| above.find(path)) {
                None | Some(Err(SiblingError::Missing { .. })) => Err(missing()),
                Some(found) => found,
            },
        }
    }

    /// Returns the names that the child can use, nearest first.
    fn names(&self) -> Vec<Arc<str>> {
        let Seen::Built(building, core) = &self.0 else {
            return Vec::new();
        };
        let children = core.machine.children_in_start_order();
        let mut names: Vec<_> = children.map(|(_, child)| child.spec().id.clone()).collect();
        names.reverse();
        names.extend(building.above.map(View::names).unwrap_or_default());
        names.truncate(PRESENT_MAX);
        names
    }
}

fn find_running(supervisor: &Arc<SupervisorCell>, path: &str) -> Result<Found, SiblingError> {
    let mut next = Some(supervisor.clone());
    while let Some(supervisor) = next {
        if let Some(found) = supervisor.find_below(path) {
            return Ok(found);
        }
        next = supervisor.above.upgrade();
    }
    Err(SiblingError::missing(path))
}
