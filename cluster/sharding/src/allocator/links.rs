//! Keeps ranges off the nodes at the ends of a broken link. Sans-I/O.
//!
//! If two nodes cannot reach each other, neither can serve the other's requests, and either may be
//! unable to reach storage on the other. Moving their ranges to third nodes solves both problems
//! if links are not relayed. The moves are ordinary drains.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use treewarden_cluster::membership::NodeName;

use super::{Availability, Member};

/// How long a link must be reported before ranges move. When a node fails or returns, its peers
/// notice at different times, and in between it seems that only some of its links are broken.
const CONFIRM_AFTER: Duration = Duration::from_secs(4);
/// Ranges move only if at least one of this many nodes remains to own them.
const REMAINING_ONE_IN: usize = 3;

/// For each node, the peers that it cannot reach.
pub(crate) type Reports = BTreeMap<NodeName, BTreeSet<NodeName>>;

/// The broken links that a coordinator knows.
#[derive(Debug)]
pub(crate) struct BrokenLinks {
    /// How long a node gets no ranges after its link has healed, in case the link breaks again.
    hold: Duration,
    /// The time since which each link has been reported.
    links: BTreeMap<[NodeName; 2], Duration>,
    /// The latest time at which each node was at the end of a confirmed broken link.
    affected: BTreeMap<NodeName, Duration>,
}

impl BrokenLinks {
    pub(crate) fn new(hold: Duration) -> Self {
        Self {
            hold,
            links: BTreeMap::new(),
            affected: BTreeMap::new(),
        }
    }

    /// Takes the latest reports, and changes the availability of the affected members.
    pub(crate) fn apply(&mut self, now: Duration, reports: &Reports, members: &mut [Member]) {
        self.update(now, reports);
        let affected_at = |member: &Member| self.affected.get(&member.owner.node.name).copied();
        let remaining = || members.iter().filter(|one| affected_at(one).is_none());
        if REMAINING_ONE_IN * remaining().count() < members.len()
            || !remaining().any(Member::takes_ranges)
        {
            return;
        }
        for member in members {
            match affected_at(member) {
                Some(at) if at == now => {
                    member.availability = Availability::Draining;
                    member.has_broken_link = true;
                    member.awaited.clear();
                }
                Some(_) if member.takes_ranges() => member.availability = Availability::Cordoned,
                _ => {}
            }
        }
    }

    /// Records the reported links, and marks the ends of those that have been broken for
    /// [`CONFIRM_AFTER`] as affected at `now`.
    fn update(&mut self, now: Duration, reports: &Reports) {
        // The ends are sorted, so that the reports of both name the same link.
        let mut links = BTreeSet::new();
        for (node, unreachable) in reports {
            links.extend(unreachable.iter().map(|peer| {
                let mut link = [node.clone(), peer.clone()];
                link.sort();
                link
            }));
        }

        // A node that most nodes cannot reach has failed. Its peers are not affected.
        let is_isolated = |node: &NodeName| {
            let others = reports.iter().filter(|(other, _)| *other != node);
            let is_cut = |(other, unreachable): &(&NodeName, &BTreeSet<NodeName>)| {
                unreachable.contains(node)
                    || reports.get(node).is_some_and(|own| own.contains(*other))
            };
            2 * others.clone().filter(is_cut).count() > others.count()
        };
        let link_ends: BTreeSet<&NodeName> = links.iter().flatten().collect();
        let isolated: BTreeSet<NodeName> = link_ends
            .into_iter()
            .filter(|end| is_isolated(end))
            .cloned()
            .collect();
        links.retain(|link| !link.iter().any(|end| isolated.contains(end)));

        // A link must be reported without interruption until it is confirmed.
        self.links.retain(|link, _| links.contains(link));
        for link in links {
            if now - *self.links.entry(link.clone()).or_insert(now) >= CONFIRM_AFTER {
                self.affected.extend(link.map(|end| (end, now)));
            }
        }

        // The ends of a healed link stay affected for the hold time.
        self.affected.retain(|_, at| now - *at <= self.hold);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::table::tests::owner;

    const HOLD: u64 = 20;

    /// Applies one report. `cut` lists pairs of a reporting node and its unreachable peer. Returns
    /// the nodes that are drained, and in upper case those that only get no new ranges.
    fn apply(links: &mut BrokenLinks, now: u64, nodes: &str, cut: &[&str]) -> String {
        let name = |name: &str| owner(name, 1).node.name;
        let names = || nodes.split_inclusive(|_| true);
        let mut reports: Reports = names().map(|one| (name(one), BTreeSet::new())).collect();
        for (node, peer) in cut.iter().map(|pair| pair.split_at(1)) {
            reports.get_mut(&name(node)).unwrap().insert(name(peer));
        }
        let mut members: Vec<_> = names().map(|one| Member::active(owner(one, 1))).collect();
        links.apply(Duration::from_secs(now), &reports, &mut members);
        let show = |member: Member| match member.availability {
            Availability::Active => String::new(),
            Availability::Cordoned => member.owner.to_string().to_uppercase(),
            Availability::Draining => member.owner.to_string(),
        };
        members.into_iter().map(show).collect()
    }

    fn confirmed(nodes: &str, cut: &[&str]) -> String {
        let mut links = BrokenLinks::new(Duration::from_secs(HOLD));
        assert_eq!(apply(&mut links, 0, nodes, cut), "");
        apply(&mut links, CONFIRM_AFTER.as_secs(), nodes, cut)
    }

    #[test]
    fn both_ends_of_a_broken_link_are_drained() {
        assert_eq!(confirmed("abcde", &["ab", "ba"]), "ab");
        assert_eq!(
            confirmed("abcde", &["ab"]),
            "ab",
            "the report of one end is enough"
        );
        assert_eq!(confirmed("abcde", &["ab", "cb"]), "abc");
        assert_eq!(confirmed("abc", &["ab", "ba"]), "ab");
    }

    #[test]
    fn a_failed_node_does_not_drain_its_peers() {
        assert_eq!(confirmed("abcd", &["ax", "bx", "cx"]), "");
        assert_eq!(confirmed("abcde", &["ab", "ac", "ad", "ae"]), "");
        assert_eq!(confirmed("abcd", &["ax", "bx", "cx", "dx", "ab"]), "ab");
        assert_eq!(confirmed("a", &["ax"]), "");
    }

    #[test]
    fn nothing_moves_if_too_few_nodes_would_remain() {
        assert_eq!(confirmed("ab", &["ab", "ba"]), "");
        assert_eq!(confirmed("abcde", &["ab", "cd"]), "");
    }

    #[test]
    fn a_flapping_link_moves_ranges_once() {
        let mut links = BrokenLinks::new(Duration::from_secs(HOLD));
        let mut at = |now, cut: &[&str]| apply(&mut links, now, "abcde", cut);
        assert_eq!(at(0, &["ab"]) + &at(3, &[]) + &at(4, &["ab"]), "");
        assert_eq!(at(8, &["ab"]), "ab");
        assert_eq!(at(9, &[]), "AB");
        assert_eq!(at(8 + HOLD, &[]), "AB");
        assert_eq!(at(9 + HOLD, &[]), "");
    }

    #[test]
    fn the_ends_get_ranges_again_when_the_other_nodes_are_gone() {
        let mut links = BrokenLinks::new(Duration::from_secs(HOLD));
        apply(&mut links, 0, "abc", &["ab"]);
        assert_eq!(apply(&mut links, 4, "abc", &["ab"]), "ab");
        assert_eq!(apply(&mut links, 5, "ab", &["ab"]), "");
    }
}
