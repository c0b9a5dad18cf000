//! Resolves the names that are visible from a child's position in the tree.

use std::sync::{Arc, Weak};

use super::SupervisorCell;
use super::cell::splits;
use super::core::Core;
use crate::error::SiblingError;
use crate::spec::{Child, Found};
use crate::tree::Tree;

/// The children that a child can use. Names are resolved among its siblings first, and then among
/// the children of its ancestors.
pub struct View<'a>(Seen<'a>);

enum Seen<'a> {
    /// A tree that is being built. The builder holds the core's lock.
    Built(Building<'a>, &'a Core),
    /// A tree that is already built. No supervisor is locked. The path is the child's own.
    Running(Arc<SupervisorCell>, &'a str),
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
            Seen::Running(..) => true,
        }
    }

    /// Returns the view from a child of a supervisor that is already built.
    pub(crate) fn of_running(supervisor: Arc<SupervisorCell>, child: &'a str) -> Self {
        View(Seen::Running(supervisor, child))
    }

    pub(crate) fn find(&self, path: &str) -> Result<Found, SiblingError> {
        match &self.0 {
            Seen::Built(..) => self.find_built(path),
            Seen::Running(supervisor, child) => find_running(supervisor, child, path),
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

    fn find_built(&self, path: &str) -> Result<Found, SiblingError> {
        let mut levels = Vec::new();
        let mut next = Some(self);
        while let Some(View(Seen::Built(building, core))) = next {
            levels.push(Level { building, core });
            if let Some(found) = find_in_levels(&levels, path, path) {
                return found;
            }
            next = building.above;
        }
        Err(SiblingError::Missing {
            name: path.into(),
            present: self.names(),
        })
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
        names.truncate(SiblingError::PRESENT_MAX);
        names
    }
}

/// A supervisor that is being built.
struct Level<'a> {
    building: &'a Building<'a>,
    core: &'a Core,
}

/// Resolves `path` in the last of `levels`, which lead from a child's supervisor upward. `name` is
/// the whole path, for errors.
fn find_in_levels(
    levels: &[Level<'_>],
    path: &str,
    name: &str,
) -> Option<Result<Found, SiblingError>> {
    let (level, lower) = levels.split_last()?;
    splits(path).find_map(|(id, below)| {
        if let Some(child) = level.core.find(id) {
            let exists = || {
                below.is_empty()
                    || child
                        .supervisor()
                        .is_some_and(|cell| cell.locate(below).is_some())
            };
            let found = child.kind.find(below);
            return found.or_else(|| exists().then(without_address)).map(Ok);
        }

        let mut rest = level.building.rest.iter();
        match rest.position(|child| **child.id() == *id)? {
            // The path leads back down, through an ancestor of the child.
            0 if !below.is_empty() => find_in_levels(lower, below, name),
            0 => Some(Err(SiblingError::Itself { name: name.into() })),
            _ => Some(Err(SiblingError::StartsLater { name: name.into() })),
        }
    })
}

/// Resolves `path` for the child whose own path is `child`.
fn find_running(
    supervisor: &Arc<SupervisorCell>,
    child: &str,
    path: &str,
) -> Result<Found, SiblingError> {
    let lineage = || supervisor.clone().lineage();
    let exists = || lineage().any(|cell| cell.locate(path).is_some());
    let found = lineage().find_map(|cell| {
        let found = cell.find_below(path)?;
        if cell.path_below(child) == Some(path) {
            return Some(Err(SiblingError::Itself { name: path.into() }));
        }
        Some(Ok(found))
    });
    found
        .or_else(|| exists().then(without_address).map(Ok))
        .unwrap_or_else(|| Err(SiblingError::missing(path)))
}

fn without_address() -> Found {
    Found::other(Box::new(()), "a child that takes no messages")
}
