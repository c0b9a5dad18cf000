//! The exchange of digests and deltas with other replicas, including anti-entropy.

use std::collections::BTreeSet;
use std::time::Duration;

use super::versioned_entries::{
    Applied, CHANGES_PER_BATCH, CHANGES_PER_DELTA, Delta, VersionedEntries,
};
use super::{Replica, gossip::Gossip, membership::Claims};
use crate::groups::change::Change;
use crate::groups::entry::{Address, Key};
use crate::membership::NodeId;

/// The delay after which a member that lacks deltas is prompted to request them.
const PROMPT_DELAY: Duration = Duration::from_millis(20);

/// A member's request for the entries of `owner` after version `since`.
#[derive(Debug, PartialEq)]
pub(super) struct Request {
    from: NodeId,
    owner: NodeId,
    since: u64,
}

impl Replica {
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
    pub(in crate::groups) fn replace_oversized(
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

    pub(super) fn send_digest(&mut self, to: NodeId, is_answer: bool) {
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
