//! The load of each node, and the choice of a range's next owner.
//!
//! A range weighs 1, plus its message rate divided by the average rate of all ranges. Ranges are
//! therefore spread by number in an idle cluster, and also by traffic in a busy one. A node's load
//! is relative to its health, so a node at 50% gets half the weight.
//!
//! The [primary](View::primary) of a range is preferred, and then any node that has the range's
//! data on its own disk, within the limit of [`NEAR`].

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::{Member, View};
use crate::table::{Owner, Range, Table, range_count};

/// The lowest average rate, in messages per second and range. It keeps light traffic from causing
/// moves.
const BUSY_MIN: f32 = 10.0;
/// Rebalancing starts when two nodes differ by more than this share of the average load.
const START_AT: f32 = 0.2;
/// Rebalancing stops when no two nodes differ by more than this share.
const STOP_AT: f32 = 0.1;
/// A node with a range's data gets the range even if it is fuller by this share of the average.
const NEAR: f32 = 0.15;
/// The same for a node with a range's data if another node is the range's primary.
const NEAR_BESIDE_PRIMARY: f32 = 0.05;
const SMOOTHED_OVER: Duration = Duration::from_secs(30);

pub(super) struct Loads<'v> {
    view: &'v View,
    /// The nodes that can get ranges.
    nodes: BTreeMap<&'v Owner, NodeLoad<'v>>,
    weights: Vec<f32>,
    /// The ranges that this round has already reassigned.
    given: BTreeSet<Range>,
}

struct NodeLoad<'v> {
    member: &'v Member,
    /// The sum of the weights of its ranges.
    weight: f32,
    /// The part of that weight that comes from messages.
    traffic: f32,
}

impl NodeLoad<'_> {
    /// Returns its load with an additional weight of `more`.
    fn fullness(&self, more: f32) -> f32 {
        self.scaled(self.weight + more)
    }

    /// Returns a weight relative to the node's capacity.
    fn scaled(&self, weight: f32) -> f32 {
        weight * 100.0 / f32::from(self.member.health_percent)
    }

    fn add(&mut self, range_weight: f32) {
        self.weight += range_weight;
        self.traffic += range_weight - 1.0;
    }

    fn remove(&mut self, range_weight: f32) {
        self.weight -= range_weight;
        self.traffic -= range_weight - 1.0;
    }
}

/// The weight of each range. It is smoothed, so that a burst causes no move, and a range keeps its
/// weight until its next owner has measured it.
#[derive(Debug)]
pub(super) struct Weights {
    weights: Vec<f32>,
    at: Duration,
}

impl Default for Weights {
    fn default() -> Self {
        Self {
            weights: vec![1.0; range_count()],
            at: Duration::ZERO,
        }
    }
}

impl Weights {
    pub(super) fn update(&mut self, now: Duration, table: &Table, view: &View) {
        let busy = |range: Range| {
            let owner = table.place(range).owner.as_ref();
            let member =
                owner.and_then(|owner| view.members().find(|member| member.owner == *owner));
            let busy = member.and_then(|member| member.busy.get(&range)).copied();
            busy.filter(|busy| busy.is_finite()).unwrap_or(0.0).max(0.0)
        };
        let busy: Vec<f32> = Range::all().map(busy).collect();
        let average = (busy.iter().sum::<f32>() / busy.len() as f32).max(BUSY_MIN);
        let passed = now.saturating_sub(std::mem::replace(&mut self.at, now));
        let share = 1.0 - (-passed.div_duration_f32(SMOOTHED_OVER)).exp();
        for (weight, busy) in self.weights.iter_mut().zip(busy) {
            *weight += share * (1.0 + busy / average - *weight);
        }
    }
}

impl<'v> Loads<'v> {
    pub(super) fn new(table: &Table, view: &'v View, weights: &Weights) -> Self {
        let weights = weights.weights.clone();
        let candidates = view.candidates().into_iter();
        let mut nodes: BTreeMap<&Owner, NodeLoad<'_>> = candidates
            .map(|member| {
                (
                    &member.owner,
                    NodeLoad {
                        member,
                        weight: 0.0,
                        traffic: 0.0,
                    },
                )
            })
            .collect();
        for (range, place) in table.places() {
            let owner = place.owner.as_ref();
            if let Some(node) = owner.and_then(|owner| nodes.get_mut(owner)) {
                node.add(weights[range.index()]);
            }
        }
        Self {
            view,
            nodes,
            weights,
            given: BTreeSet::new(),
        }
    }

    /// Assigns a range to the least loaded node other than `not`. A tie goes to the less loaded
    /// zone.
    pub(super) fn give(&mut self, range: Range, not: Option<&Owner>) -> Option<Owner> {
        self.give_among(range, not, |_| true)
    }

    /// Does the same as [`give`](Self::give), among the nodes that `is_wanted` accepts.
    pub(super) fn give_among(
        &mut self,
        range: Range,
        not: Option<&Owner>,
        is_wanted: impl Fn(&Owner) -> bool,
    ) -> Option<Owner> {
        self.choose(range, not, |member| {
            is_wanted(&member.owner) && !member.refuses(range)
        })
    }

    /// Chooses a node that refuses the range, for a range whose store no node has. That node
    /// reports the loss, and an operator can accept it there.
    pub(super) fn give_lost(&mut self, range: Range, not: Option<&Owner>) -> Option<Owner> {
        self.choose(range, not, |member| member.refuses(range))
    }

    /// Returns the least loaded node that `is_wanted` accepts, and adds the range to its load.
    /// `not` is the current owner, if any, which is excluded and loses the range's weight. Returns
    /// `None` if no node qualifies.
    fn choose(
        &mut self,
        range: Range,
        not: Option<&Owner>,
        is_wanted: impl Fn(&Member) -> bool,
    ) -> Option<Owner> {
        let weight = self.weights[range.index()];

        // The total weight of each zone breaks ties between nodes.
        let mut zones: BTreeMap<&str, f32> = BTreeMap::new();
        for node in self.nodes.values() {
            *zones.entry(&node.member.zone).or_default() += node.weight;
        }

        let others = self
            .nodes
            .iter()
            .filter(|(owner, node)| Some(**owner) != not && is_wanted(node.member));

        // A node that has the range's data counts as less loaded than it is.
        let average = self.weights.iter().sum::<f32>() / self.nodes.len() as f32;

        // If the range is leaving its primary, the other nodes with its data get the full
        // preference.
        let primary = self.view.primary(range).filter(|owner| Some(*owner) != not);
        let key = |node: &NodeLoad<'_>| {
            let share = match (primary, node.member.near.contains(&range)) {
                (Some(primary), _) if *primary == node.member.owner => NEAR,
                (None, true) => NEAR,
                (Some(_), true) => NEAR_BESIDE_PRIMARY,
                (_, false) => 0.0,
            };
            let more = weight - share * average;
            (node.fullness(more), zones[&*node.member.zone])
        };

        let best = others.min_by(|(_, one), (_, other)| {
            let (full, zone) = key(one);
            let (other_full, other_zone) = key(other);
            full.total_cmp(&other_full)
                .then(zone.total_cmp(&other_zone))
        });
        let next = (*best?.0).clone();

        // Later choices in this round must see the range on its next owner.
        if let Some(node) = not.and_then(|not| self.nodes.get_mut(not)) {
            node.remove(weight);
        }
        self.nodes.get_mut(&next)?.add(weight);
        Some(next)
    }

    /// Returns the next move that evens out the load: a range, its owner and its next owner.
    ///
    /// It tries the fullest and the emptiest node first, and then other pairs, because a node with
    /// a single hot range or without the stores must not keep the others from being balanced.
    pub(super) fn rebalance<'t>(
        &mut self,
        settled: &impl Fn(Range) -> Option<&'t Owner>,
        has_started: bool,
    ) -> Option<(Range, Owner, Owner)> {
        let mut nodes: Vec<&NodeLoad<'_>> = self.nodes.values().collect();
        nodes.sort_by(|one, other| one.fullness(0.0).total_cmp(&other.fullness(0.0)));
        let total: f32 = nodes.iter().map(|node| node.fullness(0.0)).sum();
        let share = if has_started { STOP_AT } else { START_AT };
        let gap_min = share * total / nodes.len() as f32;
        let (range, from, to) = nodes.iter().rev().find_map(|full| {
            let from = &full.member.owner;
            let has_gap =
                |empty: &&&NodeLoad<'_>| full.fullness(0.0) - empty.fullness(0.0) > gap_min;
            let mut emptier = nodes.iter().take_while(has_gap).peekable();
            emptier.peek()?;
            let can_go =
                |range: &Range| !self.given.contains(range) && settled(*range) == Some(from);
            let ranges: Vec<Range> = Range::all().filter(can_go).collect();
            emptier.find_map(|empty| {
                let range = self.best_range(&ranges, full, empty)?;
                Some((range, from.clone(), empty.member.owner.clone()))
            })
        })?;
        self.reassign(range, &from, &to)?;
        Some((range, from, to))
    }

    /// Assigns a range to `to` if the nodes stay balanced, and returns whether it did.
    ///
    /// The gap between the fullest and the emptiest node may grow only to where rebalancing stops,
    /// so rebalancing does not undo the move.
    pub(super) fn give_if_balanced(&mut self, range: Range, from: &Owner, to: &Owner) -> bool {
        let can_move = self.nodes.contains_key(from)
            && !self.given.contains(&range)
            && (self.nodes.get(to)).is_some_and(|to| !to.member.refuses(range));
        if !can_move {
            return false;
        }
        let gap_after = |weight: f32| {
            let loads = self.nodes.iter().map(|(owner, node)| match *owner {
                owner if owner == from => node.fullness(-weight),
                owner if owner == to => node.fullness(weight),
                _ => node.fullness(0.0),
            });
            loads.clone().fold(0.0, f32::max) - loads.fold(f32::MAX, f32::min)
        };
        let total: f32 = self.nodes.values().map(|node| node.fullness(0.0)).sum();
        let gap_max = STOP_AT * total / self.nodes.len() as f32;
        gap_after(self.weights[range.index()]) <= gap_max.max(gap_after(0.0))
            && self.reassign(range, from, to).is_some()
    }

    fn reassign(&mut self, range: Range, from: &Owner, to: &Owner) -> Option<()> {
        let weight = self.weights[range.index()];
        self.nodes.get_mut(from)?.remove(weight);
        self.nodes.get_mut(to)?.add(weight);
        self.given.insert(range);
        Some(())
    }

    /// Chooses one of the `ranges` of `full` for `empty`, such that `empty` does not become the
    /// fuller node. That rule keeps ranges from moving back and forth.
    ///
    /// Heavy ranges go first, so that few moves are needed, but only until `empty` has its share
    /// of the traffic. After that, the lightest ranges go.
    fn best_range(
        &self,
        ranges: &[Range],
        full: &NodeLoad<'_>,
        empty: &NodeLoad<'_>,
    ) -> Option<Range> {
        let weight = |range: &Range| self.weights[range.index()];
        let helps = |range: &Range| {
            empty.fullness(weight(range)) <= full.fullness(-weight(range))
                && !empty.member.refuses(*range)
        };
        let merit = |range: &Range| {
            let bonus = match self.view.primary(*range) {
                Some(primary) if *primary == empty.member.owner => 4.0,
                Some(primary) if *primary == full.member.owner => 0.5,
                _ if empty.member.near.contains(range) => 2.0,
                _ => 1.0,
            };
            let traffic = weight(range) - 1.0;
            if empty.scaled(empty.traffic + traffic) <= full.scaled(full.traffic - traffic) {
                weight(range) * bonus
            } else {
                -weight(range) / bonus
            }
        };
        let helping = ranges.iter().copied().filter(helps);
        helping.max_by(|one, other| merit(one).total_cmp(&merit(other)))
    }
}
