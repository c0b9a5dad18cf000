//! Applies membership changes to a replica: those of other members, and this node's own absence.

use std::collections::BTreeMap;

use super::Replica;
use crate::groups::change::Change;
use crate::groups::entry::{Address, CLAIMED_BEFORE_REJOIN, Key, Standing};
use crate::membership::NodeId;

/// The state of this node's claims to names.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Claims {
    Regular,
    /// They are marked with [`CLAIMED_BEFORE_REJOIN`].
    Demoted,
    /// They are still marked, but this node has caught up, and has withdrawn those with a rival.
    Uncontested,
}

impl Replica {
    /// Updates the state of this node and of all other members that are not down. Returns whether
    /// the result of a lookup may have changed.
    pub(crate) fn observe(
        &mut self,
        me: Standing,
        members: impl IntoIterator<Item = (NodeId, Standing)>,
    ) -> bool {
        let members: BTreeMap<NodeId, Standing> = members.into_iter().collect();
        let differs = self.my_standing != me || self.members != members;
        self.my_standing = me;
        let before = std::mem::replace(&mut self.members, members);
        for (node, was) in &before {
            match self.members.get(node).map(|standing| standing.is_reachable) {
                None => self.forget(node),
                Some(is_reachable) if is_reachable != was.is_reachable => {
                    self.changes.push_back(if is_reachable {
                        Change::Reachable { node: node.clone() }
                    } else {
                        Change::Unreachable { node: node.clone() }
                    });
                }
                Some(_) => {}
            }
        }
        let could_be = |node: &NodeId| before.get(node).is_some_and(|was| was.is_reachable);
        let back = self.reachable().filter(|node| !could_be(node));
        for node in back.cloned().collect::<Vec<_>>() {
            self.send_digest(node, false);
        }
        differs
    }

    pub(crate) fn is_reachable(&self, node: &NodeId) -> bool {
        let standing = self.members.get(node);
        standing.is_some_and(|standing| standing.is_reachable)
    }

    pub(in crate::groups) fn reachable(&self) -> impl Iterator<Item = &NodeId> {
        let members = self.members.iter();
        members.filter_map(|(node, standing)| standing.is_reachable.then_some(node))
    }

    /// Switches to a new boot. All other members are forgotten, and this node keeps its own
    /// entries. It loses the names that other nodes have registered in the meantime.
    pub(crate) fn begin_boot(&mut self, me: NodeId) {
        if me == self.me {
            return;
        }
        for node in std::mem::take(&mut self.members).into_keys() {
            self.forget(&node);
        }
        let old = std::mem::replace(&mut self.me, me);
        self.told = 0;
        let keys: Vec<Key> = self.mine.keys().cloned().collect();
        for key in keys {
            match key {
                Key::Group { group, target } => {
                    let member = Address {
                        node: old.clone(),
                        target: target.clone(),
                    };
                    self.changes.push_back(Change::Left {
                        group: group.clone(),
                        member,
                    });
                    let member = self.at(&target);
                    self.changes.push_back(Change::Joined { group, member });
                }
                Key::Name { name } => self.demote_claim(&name),
            }
        }
    }

    /// Records whether this node has no links. The other nodes drop its entries in the meantime, so
    /// it loses the names that they register, as after a rejoin.
    pub(crate) fn set_cut_off(&mut self, is_cut_off: bool) {
        let was_cut_off = std::mem::replace(&mut self.is_cut_off, is_cut_off);
        if is_cut_off && !was_cut_off {
            for key in self.mine.keys().cloned().collect::<Vec<_>>() {
                if let Key::Name { name } = key {
                    self.demote_claim(&name);
                }
            }
        }
    }

    /// Turns the claims that have outlasted this node's absence into claims of the wall-clock time
    /// `now_ms`, once it has caught up. They would otherwise lose against every later claim.
    ///
    /// Their original time would win against a claim from the absence that has not arrived yet.
    pub(crate) fn renew_claims(&mut self, now_ms: u64) {
        if self.claims != Claims::Uncontested {
            return;
        }
        self.claims = Claims::Regular;
        for key in self.mine.keys().cloned().collect::<Vec<_>>() {
            if let Key::Name { name } = &key
                && let Some(claim) = self.mine.entry(&key).cloned()
                && claim.claimed_ms & CLAIMED_BEFORE_REJOIN != 0
            {
                self.mine.set(key.clone(), claim.target, now_ms);
                self.settle_name(name);
            }
        }
    }

    fn demote_claim(&mut self, name: &str) {
        self.claims = Claims::Demoted;
        let key = Key::Name {
            name: name.to_owned(),
        };
        if let Some(claim) = self.mine.entry(&key).cloned() {
            self.mine
                .set(key, claim.target, claim.claimed_ms | CLAIMED_BEFORE_REJOIN);
        }
        self.settle_name(name);
    }

    fn forget(&mut self, node: &NodeId) {
        let Some(entries) = self.others.remove(node) else {
            return;
        };
        for key in entries.keys() {
            self.tell_removed(key, node);
        }
    }
}
