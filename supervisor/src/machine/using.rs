//! The dependencies that a child names with `Child::using`. A child starts after the siblings that
//! it uses, because its start may wait for their replies.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use super::{ChildKey, ChildSpec, Machine, Reason};

/// Returns the IDs with which a path may begin, shortest first. There are several, because an ID may
/// contain a slash.
pub(crate) fn ids_in(path: &str) -> impl Iterator<Item = &str> {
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
