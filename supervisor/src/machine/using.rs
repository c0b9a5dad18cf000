//! The dependencies that a child names with `Child::using`. A child starts after the siblings that
//! it uses, because its start may wait for their replies.
//!
//! A restart fails permanently if a dependency has been deleted, so that a deletion cannot use up the
//! intensity. The driver then reports when that dependency runs again, because it may belong to any
//! supervisor of the tree. The child restarts alone, as it would for a call.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;
use std::time::Duration;

use super::{ChildKey, ChildSpec, Command, Machine, Reason, Status};

/// Returns the IDs with which a path may begin, shortest first. There are several, because an ID may
/// contain a slash.
fn ids_in(path: &str) -> impl Iterator<Item = &str> {
    let slashes = path.match_indices('/');
    slashes.map(|(at, _)| &path[..at]).chain([path])
}

impl ChildSpec {
    pub(crate) fn uses(&self) -> &[Arc<str>] {
        self.extras.as_ref().map_or(&[], |extras| &extras.uses)
    }

    /// Returns the IDs of the siblings that the child may use.
    pub(super) fn used_ids(&self) -> impl Iterator<Item = &str> {
        self.uses().iter().flat_map(|path| ids_in(path))
    }

    /// Makes a subtree use everything that its children use outside of it.
    pub(crate) fn inherit_uses<'c>(&mut self, children: impl Iterator<Item = &'c Self> + Clone) {
        let mut used: BTreeSet<_> = children.clone().flat_map(Self::uses).collect();
        if used.is_empty() {
            return;
        }

        let inside: HashSet<_> = children.map(|child| &*child.id).collect();
        used.retain(|path| !ids_in(path).any(|id| inside.contains(id)));
        self.extras_mut().uses = used.into_iter().cloned().collect();
    }
}

impl<H, R: Reason> Machine<H, R> {
    /// Returns the siblings that a child uses, or whose descendants it uses.
    pub(super) fn siblings_used_by(&self, user: ChildKey) -> impl Iterator<Item = ChildKey> {
        let user = self.children.get(user).into_iter();
        let ids = user.flat_map(|user| user.spec.used_ids());
        ids.filter_map(|id| self.children.by_id(id))
    }

    /// Lets a child that has just been left stopped wait for the dependency that its start lacked.
    pub(super) fn await_deleted_dependency(&mut self, key: ChildKey) {
        let Some(child) = self.children.get_mut(key) else {
            return;
        };
        child.awaits_deleted = true;
        let generation = child.generation;
        if self.deleted_dependency(key, generation).is_some() {
            let child = key;
            self.command(Command::Look { child, generation });
        }
    }

    /// Returns the path of the deleted dependency for which this incarnation's successor waits.
    pub(crate) fn deleted_dependency(&self, key: ChildKey, generation: u64) -> Option<&Arc<str>> {
        let child = self.children.get(key)?;
        let is_waiting = child.awaits_deleted
            && child.generation == generation
            && child.status() == Status::Stopped
            && !self.is_finished_with(key);
        let missing = child.failures().last()?.reason.missing_dependency()?;

        // A subtree may also lack one of its own children, which no other supervisor can add.
        (is_waiting && child.spec.uses().contains(missing)).then_some(missing)
    }

    /// Restarts a child whose deleted dependency runs again, unless a shutdown has begun.
    pub(super) fn restart_after_deletion(&mut self, key: ChildKey, now: Duration) {
        if self.stop_cause().is_none() && !self.is_excluded(key) {
            self.restart_alone(key, now);
        }
    }

    /// Moves a child that has just been added before the first sibling that uses it. It stays the
    /// last child if it would then precede one of its own dependencies.
    pub(super) fn place_before_users(&mut self, added: ChildKey) {
        let child = self.children.get(added);
        let Some(child) = child.filter(|child| self.children.is_used(&child.spec.id)) else {
            return;
        };

        let all = self.children.iter_in_start_order().map(|(key, _)| key);
        let is_user = |key: ChildKey| self.siblings_used_by(key).any(|used| used == added);
        let mut order: Vec<_> = all.take_while(|key| !is_user(*key)).collect();

        let needs = child.spec.needs().iter().filter(|need| need.is_sibling());
        let needed = needs.filter_map(|need| self.children.by_id(need.name()));
        let is_earlier = |key| key == added || order.contains(&key);
        if self.siblings_used_by(added).chain(needed).all(is_earlier) {
            order.push(added);
            self.children.reorder(&order);
        }
    }
}
