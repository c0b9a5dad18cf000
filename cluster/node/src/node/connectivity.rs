//! [`Connectivity`], a sans-I/O state machine that decides whether a node can call and be called.
//!
//! Gossip can work while links do not, because of a wrong certificate or a firewall. The directory
//! dials every new member and keeps using the links to some, so a node always has recent results.
//! One broken link says nothing about which end is at fault, so the majority decides, as in a
//! partition.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::membership::{NodeId, NodeName};
use crate::remote::LinkStatus;

/// How long a link must fail before it counts as broken. A crashed node is suspected sooner.
const BROKEN_AFTER: Duration = Duration::from_secs(10);

/// Another node that gossip can reach.
#[derive(Clone, Debug)]
pub(super) struct Neighbor {
    pub(super) id: NodeId,
    pub(super) link: LinkStatus,
    pub(super) is_older: bool,
    pub(super) is_suspect: bool,
    /// Whether it reports that the fault is its own.
    pub(super) is_cut_off: bool,
}

/// What a node knows about its place in the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Verdict {
    pub(super) join: Join,
    /// Whether this node must leave its work to others.
    pub(super) is_cut_off: bool,
    /// The nodes with which links have failed for [`BROKEN_AFTER`].
    pub(super) broken: Vec<NodeName>,
}

/// The steps of the join. A process never goes back to an earlier one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Join {
    AwaitsMembers,
    AwaitsSeeds,
    AwaitsLink,
    Complete,
}

#[derive(Debug)]
pub(super) struct Connectivity {
    members_min: usize,
    join: Join,
    is_cut_off: bool,
    failing_since: BTreeMap<NodeId, Duration>,
}

impl Connectivity {
    pub(super) fn new(members_min: usize) -> Self {
        Self {
            members_min,
            join: Join::AwaitsMembers,
            is_cut_off: false,
            failing_since: BTreeMap::new(),
        }
    }

    pub(super) fn members_min(&self) -> usize {
        self.members_min
    }

    /// Records that all other members have left gracefully. No node is left to judge this one's
    /// links, and none can still hold its work.
    pub(super) fn outlive_others(&mut self) {
        if self.join == Join::AwaitsLink {
            self.join = Join::Complete;
        }
    }

    /// Evaluates the current state. `members` is the number of reachable members, including this one
    /// and those without links. It is 0 while this node is down. `has_seeds` is whether they are a
    /// quorum of the seeds.
    pub(super) fn observe(
        &mut self,
        now: Duration,
        members: usize,
        has_seeds: bool,
        nodes: &[Neighbor],
    ) -> Verdict {
        // Not every node has a reason to call this one, but some node always has.
        let is_called = nodes.iter().any(|node| node.link.is_called);
        let fails = |node: &&Neighbor| node.link.is_broken || !is_called;
        let is_working = |node: &&Neighbor| node.link.is_open && is_called;
        let working = nodes.iter().filter(is_working).count();

        let before = std::mem::take(&mut self.failing_since);
        let since = |node: &Neighbor| before.get(&node.id).copied().unwrap_or(now);
        let failing = nodes.iter().filter(fails);
        self.failing_since = failing.map(|node| (node.id.clone(), since(node))).collect();

        // A suspect may have crashed, which is the business of membership.
        let is_lasting = |node: &&Neighbor| !node.is_suspect && since(node) + BROKEN_AFTER <= now;
        let broken: Vec<_> = nodes.iter().filter(fails).filter(is_lasting).collect();

        if self.join == Join::AwaitsMembers && members >= self.members_min {
            self.join = Join::AwaitsSeeds;
        }
        if self.join == Join::AwaitsSeeds && has_seeds {
            self.join = Join::AwaitsLink;
        }

        // A new node has to prove itself to the older ones. The oldest has no such judge, but a node
        // that has merely lost sight of the others is not the oldest.
        let has_elder = nodes.iter().any(|node| node.is_older && !node.is_cut_off);
        let is_oldest = !has_elder && members >= self.members_min;
        if self.join == Join::AwaitsLink && (working > 0 || is_oldest) {
            self.join = Join::Complete;
        }

        // On a tie, a node stays as it is, unless it has never had a link.
        let this_side = 1 + working;
        self.is_cut_off = if self.is_cut_off {
            let failing = self.failing_since.len();
            this_side < failing || (this_side == failing && working == 0)
        } else {
            let other_side = broken.iter().filter(|node| !node.is_cut_off).count();
            this_side < other_side || (self.join == Join::AwaitsLink && other_side > 0)
        };

        Verdict {
            join: self.join,
            is_cut_off: self.is_cut_off,
            broken: broken.iter().map(|node| node.id.name.clone()).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::membership::BootUid;

    /// Creates an older node for each letter: `w`orking, `b`roken, `c`ut off, `s`uspect, `u`nused, or
    /// reached by a link but never a `d`ialer itself.
    fn nodes(letters: &str) -> Vec<Neighbor> {
        let node = |(number, letter)| Neighbor {
            id: NodeId {
                name: NodeName::new(&format!("n{number}")).unwrap(),
                boot: BootUid(1),
            },
            link: LinkStatus {
                is_open: "wd".contains(letter),
                is_broken: "bcs".contains(letter),
                is_called: letter == 'w',
            },
            is_older: true,
            is_suspect: letter == 's',
            is_cut_off: letter == 'c',
        };
        letters.chars().enumerate().map(node).collect()
    }

    /// Holds each state for `BROKEN_AFTER`, and returns the last verdict.
    fn after(states: &[&str]) -> Verdict {
        let mut connectivity = Connectivity::new(2);
        let mut now = Duration::ZERO;
        let mut hold = |letters: &&str| {
            connectivity.observe(now, 1 + letters.len(), true, &nodes(letters));
            now += BROKEN_AFTER;
            connectivity.observe(now, 1 + letters.len(), true, &nodes(letters))
        };
        states.iter().map(&mut hold).reduce(|_, last| last).unwrap()
    }

    #[test]
    fn node_is_cut_off_while_it_is_on_the_smaller_side() {
        let cases: [(&[&str], bool); 13] = [
            (&["ww", "wb"], false),
            (&["ww", "bb"], true),
            (&["ww", "dd"], true),
            (&["ww", "ss"], false),
            (&["ww", "cc"], false),
            (&["w", "b"], false),
            (&["b"], true),
            (&["wwww", "wbbb"], true),
            (&["wuuuu", "wbuuu"], false),
            (&["ww", "bb", "b"], true),
            (&["ww", "bb", "cc"], true),
            (&["ww", "bb", "wb"], false),
            (&["ww", "bb", ""], false),
        ];
        for (states, is_cut_off) in cases {
            assert_eq!(after(states).is_cut_off, is_cut_off, "{states:?}");
        }
    }

    #[test]
    fn join_needs_members_and_a_link_in_each_direction() {
        assert_eq!(after(&[""]).join, Join::AwaitsMembers);
        assert_eq!(after(&["b"]).join, Join::AwaitsLink);
        assert_eq!(after(&["d"]).join, Join::AwaitsLink);
        assert_eq!(after(&["c"]).join, Join::Complete);
        assert_eq!(after(&["w", ""]).join, Join::Complete);
    }
}
