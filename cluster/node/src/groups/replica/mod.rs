//! One node's replica of the directory, as a sans-I/O state machine.
//!
//! The driver calls [`Replica::observe`] after each membership change, and [`Replica::receive`] for
//! each message. It calls [`Replica::handle_timeout`] at [`Replica::poll_timeout`] and after local
//! changes, and [`Replica::renew_claims`] before that. It then sends the messages from
//! [`Replica::poll_transmit`], and publishes the changes from [`Replica::poll_change`]. Messages may
//! be lost.
//!
//! | File | Subject |
//! |---|---|
//! | `mod` | The state, this node's own entries, and the changes for subscribers |
//! | `lookups` | Queries of names and groups |
//! | `membership` | Members that join, leave or become unreachable; this node's rejoin |
//! | `exchange` | Digests and deltas to and from other replicas |
//! | `gossip` | The wire messages |
//! | `versioned_entries` | The entries of one node, and their deltas |
//! | `tests`, `fuzz` | Seeded simulations; the body of the fuzz target |

mod exchange;
#[cfg(feature = "fuzzing")]
#[doc(hidden)]
pub mod fuzz;
mod gossip;
mod lookups;
mod membership;
#[cfg(test)]
mod tests;
mod versioned_entries;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use super::change::Change;
use super::drain::STOPPED;
use super::entry::{
    Address, CLAIMED_BY_SINGLETON, ENTRIES_CEILING, ENTRIES_MAX, GroupError, Key, Standing,
    check_topic,
};
use crate::membership::{NodeId, Rng};
use exchange::Request;
use membership::Claims;
use versioned_entries::VersionedEntries;

pub(super) use gossip::Gossip;

#[derive(Debug)]
pub(crate) struct Replica {
    me: NodeId,
    mine: VersionedEntries,
    /// The keys of each local actor, by target.
    held: BTreeMap<String, BTreeSet<Key>>,
    /// The entries of the other nodes that are not down.
    others: BTreeMap<NodeId, VersionedEntries>,
    /// The other members that are not down.
    members: BTreeMap<NodeId, Standing>,
    my_standing: Standing,
    is_cut_off: bool,
    claims: Claims,
    /// The last published holder of each name.
    holders: BTreeMap<String, Address>,
    /// The version of this node's entries up to which changes have been sent.
    told: u64,
    entries_max: usize,
    /// The members that have received only a part of what they lack. They request the rest batch by
    /// batch, so a large change does not overrun their links.
    lagging: Vec<NodeId>,
    prompt_at: Option<Duration>,
    /// The requests that got a large response since the last anti-entropy round. Each delta after a
    /// lost one causes the same request, which is answered only once.
    answered: Vec<Request>,
    interval: Duration,
    sync_at: Option<Duration>,
    rng: Rng,
    transmits: VecDeque<(NodeId, Gossip)>,
    changes: VecDeque<Change>,
    refused: u64,
}

impl Replica {
    /// Creates an empty replica, which syncs with a random member about once per `interval`.
    pub(crate) fn new(me: NodeId, interval: Duration, seed: u64) -> Self {
        Self {
            me,
            mine: VersionedEntries::default(),
            held: BTreeMap::new(),
            others: BTreeMap::new(),
            members: BTreeMap::new(),
            my_standing: Standing::default(),
            is_cut_off: false,
            claims: Claims::Regular,
            holders: BTreeMap::new(),
            told: 0,
            entries_max: ENTRIES_MAX,
            lagging: Vec::new(),
            prompt_at: None,
            answered: Vec::new(),
            interval,
            sync_at: None,
            rng: Rng::new(seed),
            transmits: VecDeque::new(),
            changes: VecDeque::new(),
            refused: 0,
        }
    }

    pub(crate) fn with_entries_max(mut self, entries_max: usize) -> Self {
        self.entries_max = entries_max;
        self
    }

    pub(crate) fn id(&self) -> &NodeId {
        &self.me
    }

    /// Returns the number of deltas that were rejected because they exceeded a limit.
    pub(crate) fn refused(&self) -> u64 {
        self.refused
    }

    /// Returns the number of entries of all nodes.
    pub(super) fn entry_count(&self) -> usize {
        self.all().map(|(_, entries)| entries.count()).sum()
    }

    // This node's own entries.

    pub(crate) fn join(&mut self, group: &str, target: &str) -> Result<(), GroupError> {
        self.join_with_note(group, target, String::new())
    }

    /// Adds a membership. One that exists keeps its note.
    pub(crate) fn join_with_note(
        &mut self,
        group: &str,
        target: &str,
        note: String,
    ) -> Result<(), GroupError> {
        check_topic(group)?;
        let key = Key::Group {
            group: group.to_owned(),
            target: target.to_owned(),
        };
        if self.mine.entry(&key).is_none() {
            // A stop that is not announced would lose messages, so it may exceed the node's limit.
            self.check_room(match group {
                STOPPED => ENTRIES_CEILING,
                _ => self.entries_max,
            })?;
            self.hold(target, &key);
            self.mine.set(key, note, 0);
            self.changes.push_back(Change::Joined {
                group: group.to_owned(),
                member: self.at(target),
            });
        }
        Ok(())
    }

    pub(crate) fn leave(&mut self, group: &str, target: &str) -> bool {
        self.remove_mine(&Key::Group {
            group: group.to_owned(),
            target: target.to_owned(),
        })
    }

    /// Claims `name` for the local actor `target`. Repeating a claim succeeds and changes nothing.
    ///
    /// `claimed_ms` is the wall-clock time of the claim, or [`CLAIMED_BY_SINGLETON`]. Only the
    /// claims that this replica knows are checked, so another node can claim the name concurrently.
    /// The oldest claim then wins.
    pub(crate) fn register(
        &mut self,
        name: &str,
        target: &str,
        claimed_ms: u64,
    ) -> Result<(), GroupError> {
        check_topic(name)?;

        // A local claim always blocks, because a node has only one entry for a name. The entry of a
        // singleton's predecessor on another node may still be visible, and must not block it.
        let rival = match self.local_claimant(name) {
            Some(claimant) => Some(self.at(claimant)),
            None if claimed_ms == CLAIMED_BY_SINGLETON => None,
            None => self.holder(name),
        };
        match rival {
            Some(holder) if holder == self.at(target) => return Ok(()),
            Some(holder) => {
                return Err(GroupError::NameTaken {
                    name: name.to_owned(),
                    holder,
                });
            }
            None => {}
        }

        self.check_room(self.entries_max)?;
        let key = Key::Name {
            name: name.to_owned(),
        };
        self.hold(target, &key);
        self.mine.set(key, target.to_owned(), claimed_ms);
        self.settle_name(name);
        Ok(())
    }

    /// Returns the target of the local actor that claims a name.
    pub(crate) fn local_claimant(&self, name: &str) -> Option<&str> {
        let key = Key::Name {
            name: name.to_owned(),
        };
        Some(&self.mine.entry(&key)?.target)
    }

    pub(crate) fn unregister(&mut self, name: &str) -> bool {
        self.remove_mine(&Key::Name {
            name: name.to_owned(),
        })
    }

    /// Removes all entries of a local actor.
    pub(crate) fn withdraw(&mut self, target: &str) {
        for key in self.held.get(target).cloned().unwrap_or_default() {
            self.remove_mine(&key);
        }
    }

    fn hold(&mut self, target: &str, key: &Key) {
        let held = self.held.entry(target.to_owned()).or_default();
        held.insert(key.clone());
    }

    /// Removes an entry of this node, and returns whether it existed.
    fn take_mine(&mut self, key: &Key) -> bool {
        let Some(entry) = self.mine.entry(key) else {
            return false;
        };
        let target = match key {
            Key::Group { target, .. } => target,
            Key::Name { .. } => &entry.target,
        };
        if let Some(held) = self.held.get_mut(target) {
            held.remove(key);
            if held.is_empty() {
                self.held.remove(target);
            }
        }
        self.mine.remove(key)
    }

    fn check_room(&self, entries_max: usize) -> Result<(), GroupError> {
        if self.mine.count() < entries_max {
            Ok(())
        } else {
            Err(GroupError::TooManyEntries)
        }
    }

    fn remove_mine(&mut self, key: &Key) -> bool {
        let was_there = self.take_mine(key);
        if was_there {
            self.tell_removed(key, &self.me.clone());
        }
        was_there
    }

    // Changes for subscribers.

    fn tell_removed(&mut self, key: &Key, node: &NodeId) {
        match key {
            Key::Group { group, target } => {
                let member = Address {
                    node: node.clone(),
                    target: target.clone(),
                };
                self.changes.push_back(Change::Left {
                    group: group.clone(),
                    member,
                });
            }
            Key::Name { name } => self.settle_name(name),
        }
    }

    /// Emits a change if the name has a new holder, and withdraws this node's claim if it is not
    /// the oldest. The claim of a singleton stays, and takes effect when its predecessor's is gone.
    fn settle_name(&mut self, name: &str) {
        let holder = self.holder(name);
        let key = Key::Name {
            name: name.to_owned(),
        };
        if let (Some(holder), Some(claim)) = (&holder, self.mine.entry(&key))
            && holder.node != self.me
            && claim.claimed_ms != CLAIMED_BY_SINGLETON
        {
            let loser = self.at(&claim.target);
            self.take_mine(&key);
            self.changes.push_back(Change::NameLost {
                name: name.to_owned(),
                loser,
                holder: holder.clone(),
            });
        }
        if self.holders.get(name) != holder.as_ref() {
            match &holder {
                Some(holder) => self.holders.insert(name.to_owned(), holder.clone()),
                None => self.holders.remove(name),
            };
            self.changes.push_back(Change::Name {
                name: name.to_owned(),
                holder,
            });
        }
    }

    pub(crate) fn poll_change(&mut self) -> Option<Change> {
        self.changes.pop_front()
    }
}
