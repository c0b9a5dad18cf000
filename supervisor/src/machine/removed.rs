//! The removed children whose `Remove` command has not been polled. The commands before that one
//! may still refer to them.

use std::collections::BTreeMap;

use super::{Child, ChildKey};

/// A map of removed children. One event may remove a whole group, so a lookup must not scan them.
#[derive(Debug)]
pub(super) struct RemovedChildren<H, R> {
    /// Most events remove at most one child, which then avoids the cost of the map.
    one: Option<(ChildKey, Child<H, R>)>,
    others: BTreeMap<ChildKey, Child<H, R>>,
}

impl<H, R> RemovedChildren<H, R> {
    pub(super) fn new() -> Self {
        RemovedChildren {
            one: None,
            others: BTreeMap::new(),
        }
    }

    pub(super) fn insert(&mut self, key: ChildKey, child: Child<H, R>) {
        if self.one.is_none() {
            self.one = Some((key, child));
        } else {
            self.others.insert(key, child);
        }
    }

    pub(super) fn get(&self, key: ChildKey) -> Option<&Child<H, R>> {
        match &self.one {
            Some((one, child)) if *one == key => Some(child),
            _ => self.others.get(&key),
        }
    }

    pub(super) fn get_mut(&mut self, key: ChildKey) -> Option<&mut Child<H, R>> {
        match &mut self.one {
            Some((one, child)) if *one == key => Some(child),
            _ => self.others.get_mut(&key),
        }
    }

    /// Drops a child, and returns its handle.
    pub(super) fn take_handle(&mut self, key: ChildKey) -> Option<H> {
        match self.one.take_if(|(one, _)| *one == key) {
            Some((_, child)) => Some(child.handle),
            None => Some(self.others.remove(&key)?.handle),
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&ChildKey, &Child<H, R>)> {
        let one = self.one.iter().map(|(key, child)| (key, child));
        one.chain(&self.others)
    }
}
