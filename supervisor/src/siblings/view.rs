//! Resolves the names that are visible from a child's position in the tree.

use std::sync::{Arc, Weak};

use treewarden_runtime::Failure;

use super::{SiblingError, Siblings};
use crate::cell::SupervisorCell;
use crate::child::{Child, ChildContext, Found};
use crate::core::Core;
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
}

/// The position of a new child in the tree.
pub(crate) struct ChildSite<'a> {
    supervisor: &'a Weak<SupervisorCell>,
    /// `None` if the tree is already built.
    pub(crate) view: Option<View<'a>>,
}

impl<'a> ChildSite<'a> {
    pub(crate) fn new(
        cell: &'a SupervisorCell,
        core: &'a Core,
        built: Option<Building<'a>>,
    ) -> Self {
        ChildSite {
            supervisor: &cell.myself,
            view: built.map(|building| View(Seen::Built(building, core))),
        }
    }

    pub(crate) fn supervisor(&self) -> Weak<SupervisorCell> {
        self.supervisor.clone()
    }

    /// Returns a resolver of the child's dependencies, for use at each start. If the tree is being
    /// built, this also checks them now.
    pub(super) fn found_at_start<S, Given>(
        &self,
        siblings: &Arc<S>,
        child: &ChildContext,
    ) -> Result<FoundAtStart<S>, Failure>
    where
        S: Siblings<Given>,
    {
        if let Some(view) = &self.view
            && let Err(error) = siblings.look_up(view)
        {
            let text = match child.options.specified_at {
                Some(line) => format!("{error} (the child is specified at {line})"),
                None => error.to_string(),
            };
            return Err(Failure::with_text(error, text));
        }
        Ok(FoundAtStart {
            siblings: siblings.clone(),
            supervisor: self.supervisor(),
        })
    }
}

/// The dependencies of a child, which are resolved at each start.
pub(super) struct FoundAtStart<S> {
    siblings: Arc<S>,
    supervisor: Weak<SupervisorCell>,
}

impl<S> FoundAtStart<S> {
    /// Resolves the dependencies. Call it in the child's own task.
    pub(super) fn find<Given>(&self) -> Result<Given, Failure>
    where
        S: Siblings<Given>,
    {
        let supervisor = self.supervisor.upgrade();
        let supervisor = supervisor.ok_or_else(|| Failure::msg("its supervisor is gone"))?;
        // The failure is permanent, because retrying will not bring back a deleted dependency.
        let found = self.siblings.look_up(&View(Seen::Running(supervisor)));
        found.map_err(Failure::permanent)
    }
}

impl View<'_> {
    pub(super) fn find(&self, path: &str) -> Result<Found, SiblingError> {
        match &self.0 {
            Seen::Built(building, core) => self.find_built(building, core, path),
            Seen::Running(supervisor) => find_running(supervisor, path),
        }
    }

    pub(super) fn supervisor(&self, path: &str) -> Result<Tree, SiblingError> {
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
