//! One node's replica of the directory, as a sans-I/O state machine.
//!
//! The driver calls [`Replica::observe`] after each membership change, and [`Replica::receive`] for
//! each message. It calls [`Replica::handle_timeout`] at [`Replica::poll_timeout`] and after local
//! changes, and [`Replica::renew_claims`] before that. It then sends the messages from
//! [`Replica::poll_transmit`], and publishes the changes from [`Replica::poll_change`]. Messages may
//! be lost.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use super::change::Change;
use super::drain::STOPPED;
use super::entry::{
    Address, CLAIMED_BEFORE_REJOIN, CLAIMED_BY_SINGLETON, ENTRIES_CEILING, ENTRIES_MAX, Found,
    GroupError, Key, Standing, check_topic,
};
use super::gossip::Gossip;
use super::snapshot::{DirectorySnapshot, is_internal};
use super::versioned_entries::{
    Applied, CHANGES_PER_BATCH, CHANGES_PER_DELTA, Delta, VersionedEntries,
};
use crate::membership::{NodeId, Rng};

/// The delay after which a member that lacks deltas is prompted to request them.
const PROMPT_DELAY: Duration = Duration::from_millis(20);

/// A member's request for the entries of `owner` after version `since`.
#[derive(Debug, PartialEq)]
pub(super) struct Request {
    from: NodeId,
    owner: NodeId,
    since: u64,
}

/// The state of this node's claims to names.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Claims {
    Regular,
    /// They are marked with [`CLAIMED_BEFORE_REJOIN`].
    Demoted,
    /// They are still marked, but this node has caught up, and has withdrawn those with a rival.
    Uncontested,
}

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
    pub(super) answered: Vec<Request>,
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

    // Lookups.

    /// Returns the members of a group, sorted by address.
    pub(crate) fn group(&self, group: &str) -> Vec<Found> {
        let mut all = Vec::new();
        for (node, entries) in self.all() {
            all.extend(
                entries
                    .targets(group)
                    .map(|target| self.found(node, target)),
            );
        }
        all.sort_by(|one, other| one.address.cmp(&other.address));
        all
    }

    /// Returns the members of a group that are on one node.
    pub(crate) fn members_on(&self, group: &str, node: &NodeId) -> Vec<Address> {
        let entries = self.entries_of(node).into_iter();
        let on_node = |target: &str| Address {
            node: node.clone(),
            target: target.to_owned(),
        };
        entries
            .flat_map(|entries| entries.targets(group))
            .map(on_node)
            .collect()
    }

    /// Returns the note of a membership.
    pub(crate) fn note(&self, group: &str, member: &Address) -> Option<&str> {
        let key = Key::Group {
            group: group.to_owned(),
            target: member.target.clone(),
        };
        Some(&self.entries_of(&member.node)?.entry(&key)?.target)
    }

    /// Returns the holder of each name.
    pub(super) fn holders(&self) -> &BTreeMap<String, Address> {
        &self.holders
    }

    pub(super) fn snapshot(&self) -> DirectorySnapshot {
        let names = self.holders.iter().filter(|(name, _)| !is_internal(name));
        let names = names.map(|(name, holder)| (name.clone(), holder.clone()));
        let mut snapshot = DirectorySnapshot {
            names: names.collect(),
            ..DirectorySnapshot::default()
        };
        for (node, entries) in self.all() {
            for key in entries.keys() {
                if let Key::Group { group, target } = key {
                    snapshot.add_member(group, node, target);
                }
            }
        }
        snapshot
    }

    /// Returns all groups, each with the node name of each of its actors.
    pub(crate) fn nodes_of_groups(&self) -> BTreeMap<String, Vec<String>> {
        let mut groups: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for (node, entries) in self.all() {
            for key in entries.keys() {
                if let Key::Group { group, .. } = key {
                    let nodes = groups.entry(group.clone()).or_default();
                    nodes.push(node.name.to_string());
                }
            }
        }
        groups
    }

    /// Returns whether the actor that `node` exposes as `target` is in a group.
    pub(super) fn is_in_group(&self, group: &str, node: &NodeId, target: &str) -> bool {
        let key = Key::Group {
            group: group.to_owned(),
            target: target.to_owned(),
        };
        let entries = self.entries_of(node);
        entries.is_some_and(|entries| entries.entry(&key).is_some())
    }

    /// Returns whether a local actor has a name or is in a group.
    pub(super) fn has_entries(&self, target: &str) -> bool {
        self.held.contains_key(target)
    }

    /// Returns the version up to which this replica has the entries of a node.
    pub(super) fn version_of(&self, node: &NodeId) -> u64 {
        self.entries_of(node).map_or(0, VersionedEntries::version)
    }

    /// Returns the holder of a name.
    pub(crate) fn name(&self, name: &str) -> Option<Found> {
        let holder = self.holder(name)?;
        Some(self.found(&holder.node, &holder.target))
    }

    /// Returns the oldest known claim to a name. On a tie, the oldest node wins.
    fn holder(&self, name: &str) -> Option<Address> {
        let key = Key::Name {
            name: name.to_owned(),
        };
        let claims = self.all().filter_map(|(node, entries)| {
            let claim = entries.entry(&key)?;
            Some((claim.claimed_ms, node.boot, &node.name, node, &claim.target))
        });
        let (.., node, target) = claims.min()?;
        Some(Address {
            node: node.clone(),
            target: target.clone(),
        })
    }

    fn all(&self) -> impl Iterator<Item = (&NodeId, &VersionedEntries)> {
        std::iter::once((&self.me, &self.mine)).chain(&self.others)
    }

    /// Returns the address of a local actor.
    pub(crate) fn at(&self, target: &str) -> Address {
        Address {
            node: self.me.clone(),
            target: target.to_owned(),
        }
    }

    fn found(&self, node: &NodeId, target: &str) -> Found {
        let is_mine = *node == self.me;
        let standing = if is_mine {
            Some(&self.my_standing)
        } else {
            self.members.get(node)
        };
        Found {
            address: Address {
                node: node.clone(),
                target: target.to_owned(),
            },
            is_reachable: is_mine || standing.is_some_and(|standing| standing.is_reachable),
            is_draining: standing.is_some_and(|standing| standing.is_draining),
            is_cordoned: standing.is_some_and(|standing| standing.is_cordoned),
            zone: standing
                .map(|standing| standing.zone.clone())
                .unwrap_or_default(),
        }
    }

    /// Returns the failure domain of this node.
    pub(crate) fn zone(&self) -> &str {
        &self.my_standing.zone
    }

    // Membership changes.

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

    pub(super) fn reachable(&self) -> impl Iterator<Item = &NodeId> {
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

    // Incoming messages.

    pub(crate) fn receive(&mut self, gossip: Gossip) {
        match gossip {
            Gossip::Digest {
                from,
                versions,
                is_answer,
            } => self.receive_digest(from, versions, is_answer),
            Gossip::Deltas { from, deltas } => {
                let announcement = deltas.last().filter(|last| last.is_announcement());
                let announced = announcement.map(|announcement| announcement.version);
                let mut deltas = deltas.into_iter().filter(|delta| !delta.is_announcement());
                let is_complete = deltas.all(|delta| self.receive_delta(delta, announced));
                if !is_complete && self.members.contains_key(&from) {
                    self.send_digest(from, true);
                }
            }
        }
    }

    fn receive_digest(&mut self, from: NodeId, versions: Vec<(NodeId, u64)>, is_answer: bool) {
        if !self.members.contains_key(&from) {
            // The sender is down, or is not yet known to membership.
            return;
        }

        if self.claims == Claims::Demoted && !self.is_cut_off {
            let is_known = |(owner, version): &(NodeId, u64)| self.version_of(owner) >= *version;
            if versions.iter().all(is_known) {
                self.claims = Claims::Uncontested;
            }
        }

        let queued_before = self.transmits.len();
        let mut changes_sent = 0;
        let mut lacks = false;
        for (owner, since) in versions {
            let known = self.entries_of(&owner).map_or(0, VersionedEntries::version);
            lacks |= since > known && self.members.contains_key(&owner);
            if known <= since {
                continue;
            }

            let from = from.clone();
            let deltas_sent = self.transmits.len() - queued_before;
            if changes_sent.max(deltas_sent * CHANGES_PER_DELTA) < CHANGES_PER_BATCH {
                changes_sent += self.answer(Request { from, owner, since });
            } else {
                self.note_lagging(from);
            }
        }

        if lacks && !is_answer {
            self.send_digest(from, true);
        }
    }

    fn entries_of(&self, owner: &NodeId) -> Option<&VersionedEntries> {
        if *owner == self.me {
            Some(&self.mine)
        } else {
            self.others.get(owner)
        }
    }

    /// Sends the next batch for a request, and returns its number of changes.
    fn answer(&mut self, request: Request) -> usize {
        let Some(entries) = self.entries_of(&request.owner) else {
            return 0;
        };
        if self.answered.contains(&request) {
            return 0;
        }

        let deltas = entries.deltas(&request.owner, request.since);
        let changes = deltas.iter().map(Delta::changes).sum();
        self.send_batch(&request.from, deltas, entries.version());
        if changes >= CHANGES_PER_DELTA {
            self.answered.push(request);
        }
        changes
    }

    /// Applies a delta, and queues the resulting changes for subscribers.
    ///
    /// Returns `false` only if an earlier delta is missing, which the caller then requests. A delta
    /// that is ignored returns `true`. `announced` is the version of the message's
    /// [announcement](Delta::announcement), if it has one.
    fn receive_delta(&mut self, delta: Delta, announced: Option<u64>) -> bool {
        let node = delta.node.clone();

        // Only this node changes its own entries. A node that is down or unknown has no entries,
        // and a delayed delta must not restore them.
        if node == self.me || !self.members.contains_key(&node) {
            return true;
        }

        let entries = self.others.entry(node.clone()).or_default();
        let removed = delta.removed.iter().map(|(_, key)| key);
        let touched = removed.chain(delta.set.iter().map(|(key, _)| key));
        let before: BTreeSet<Key> = touched
            .filter(|key| entries.entry(key).is_some())
            .cloned()
            .collect();

        let changed = match entries.apply(delta) {
            Applied::Changed(changed) => changed,
            Applied::Known => return true,
            Applied::Gap => return false,
            // The delta exceeds the limits. It is not reported as a gap, because the caller would
            // then request the same delta again.
            Applied::Refused => {
                self.refused += 1;
                return true;
            }
        };

        if let Some(version) = announced {
            entries.confirm_by(version);
        }
        let outdated = entries.remove_outdated();
        for key in &outdated {
            self.tell_removed(key, &node);
        }

        // A whole set touches every key, but subscribers get only the actual differences.
        for key in changed.into_iter().filter(|key| !outdated.contains(key)) {
            let is_there = self
                .others
                .get(&node)
                .is_some_and(|entries| entries.entry(&key).is_some());
            let was_there = before.contains(&key);
            match (&key, was_there, is_there) {
                // A claim can change its target or time while its key stays, and the holder also
                // depends on the claims of other nodes.
                (Key::Name { name }, ..) => self.settle_name(&name.clone()),
                (Key::Group { .. }, true, false) => self.tell_removed(&key, &node),
                (Key::Group { group, target }, false, true) => {
                    let member = Address {
                        node: node.clone(),
                        target: target.clone(),
                    };
                    self.changes.push_back(Change::Joined {
                        group: group.clone(),
                        member,
                    });
                }
                (Key::Group { .. }, ..) => {}
            }
        }
        true
    }

    // Outgoing messages.

    /// Sends local changes to all reachable members, and starts anti-entropy when it is due.
    pub(crate) fn handle_timeout(&mut self, now: Duration) {
        // `told` advances even if some members get nothing now. Digests repair that later, and
        // `observe` sends one as soon as an unreachable member returns.
        if self.mine.version() > self.told {
            let deltas = self.mine.deltas(&self.me, self.told);
            self.told = self.mine.version();
            for node in self.reachable().cloned().collect::<Vec<_>>() {
                // A lagging member lacks earlier changes, and requests its batches itself.
                if !self.lagging.contains(&node) {
                    self.send_batch(&node, deltas.clone(), self.told);
                }
            }
        }

        // A member responds to a digest with its own if it lacks anything, and that is its request
        // for the next batch. `false` marks a digest that is not itself such a response. The first
        // call that finds a lagging member starts the delay.
        if !self.lagging.is_empty() && now >= *self.prompt_at.get_or_insert(now + PROMPT_DELAY) {
            self.prompt_at = None;
            for node in std::mem::take(&mut self.lagging) {
                self.send_digest(node, false);
            }
        }

        if self.sync_at.is_none_or(|at| now >= at) {
            // A large response is sent only once per round. If it was lost, its request can now be
            // answered again.
            self.answered.clear();

            // Jitter keeps the nodes from syncing at the same time.
            let pause = self.interval / 2 + self.rng.duration_below(self.interval);
            self.sync_at = Some(now + pause);
            let mut partners = self.partners();
            if !partners.is_empty() {
                let peer = partners.swap_remove(self.rng.below(partners.len()));
                self.send_digest(peer, false);
            }
        }
    }

    /// Records that a member has missed messages, because of the batch size or a congested link.
    pub(crate) fn note_lagging(&mut self, member: NodeId) {
        if !self.lagging.contains(&member) {
            self.lagging.push(member);
        }
    }

    /// Handles a message that exceeds the size limit of its link. Returns the smaller messages to
    /// send in its place, or `None` if this node cannot deliver its content.
    pub(super) fn replace_oversized(
        &mut self,
        to: &NodeId,
        gossip: &Gossip,
    ) -> Option<Vec<Gossip>> {
        let Gossip::Deltas { deltas, .. } = gossip else {
            return None;
        };
        // Only an announcement can follow the first delta.
        let delta = deltas.first()?;

        // A whole set cannot be split, but its owner can turn it into ordinary changes. The member
        // is prompted to repeat its request, which then has another answer.
        if delta.since.is_none() && delta.node == self.me {
            self.mine.renew_old_entries();
            self.answered.retain(|request| request.from != *to);
            self.note_lagging(to.clone());
            return Some(Vec::new());
        }
        Some(delta.halves()?.map(|half| self.message_of(half)).into())
    }

    fn message_of(&self, delta: Delta) -> Gossip {
        // Without an announcement, the receiver of a whole set would remove the entries that only
        // the later deltas have. In one message, neither can be lost without the other.
        let announcement = self
            .entries_of(&delta.node)
            .map(VersionedEntries::complete_version)
            .filter(|complete| delta.since.is_none() && *complete > delta.version)
            .map(|complete| Delta::announcement(delta.node.clone(), complete));
        Gossip::Deltas {
            from: self.me.clone(),
            deltas: std::iter::once(delta).chain(announcement).collect(),
        }
    }

    /// Sends deltas of a set whose current version is `newest`.
    fn send_batch(&mut self, to: &NodeId, deltas: Vec<Delta>, newest: u64) {
        if deltas.last().is_some_and(|last| last.version < newest) {
            self.note_lagging(to.clone());
        }
        for delta in deltas {
            let gossip = self.message_of(delta);
            self.transmits.push_back((to.clone(), gossip));
        }
    }

    /// Returns the neighbors, and the members whose distance in the ring is a power of two. As in
    /// Chord, both the links of a node and the hops of an update grow only logarithmically.
    fn partners(&self) -> Vec<NodeId> {
        let mut ring: Vec<_> = self.reachable().collect();
        ring.sort_by_key(|node| **node < self.me);
        (1usize..)
            .zip(ring)
            .filter(|(distance, _)| *distance <= crate::NEIGHBORS || distance.is_power_of_two())
            .map(|(_, node)| node.clone())
            .collect()
    }

    pub(crate) fn poll_timeout(&self) -> Option<Duration> {
        if self.lagging.is_empty() {
            self.sync_at
        } else {
            // Without a time for the prompt, `handle_timeout` is due at once to set one.
            Some(self.prompt_at.unwrap_or_default())
        }
    }

    pub(crate) fn poll_transmit(&mut self) -> Option<(NodeId, Gossip)> {
        self.transmits.pop_front()
    }

    pub(crate) fn poll_change(&mut self) -> Option<Change> {
        self.changes.pop_front()
    }

    fn send_digest(&mut self, to: NodeId, is_answer: bool) {
        let mine = (self.me.clone(), self.mine.version());
        let others = self.members.keys().map(|node| {
            let version = self.others.get(node).map_or(0, VersionedEntries::version);
            (node.clone(), version)
        });
        let gossip = Gossip::Digest {
            from: self.me.clone(),
            versions: std::iter::once(mine).chain(others).collect(),
            is_answer,
        };
        self.transmits.push_back((to, gossip));
    }
}
