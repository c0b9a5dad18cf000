//! How much each node has to do, and to whom a range goes.
//!
//! A range weighs 1 for being there, and as much again for each average share of all messages that it gets. So ranges are spread evenly while nothing
//! happens, and by what they cost when something does. Nodes are compared by weight for their health: one at 50 % gets half.
//!
//! A node that has the state of a range on its own disk reads it without the network, and is preferred as long as that tilts nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::{Member, View};
use crate::table::{Owner, RANGES, Range, Table};

/// Fewer messages a second and range than this count for nothing: moving costs more.
const BUSY_MIN: f32 = 10.0;
/// Balancing begins when the fullest and the emptiest node differ by this share of the average, and ends when they differ by less than the other.
const TILTED: f32 = 0.25;
const LEVEL: f32 = 0.1;
/// By this share of the average a node with the state of a range may be fuller than others, and get the range all the same.
const NEAR: f32 = 0.15;
const SMOOTHED_OVER: Duration = Duration::from_secs(30);

pub(super) struct Scales<'v> {
    view: &'v View,
    /// Who can be given something, with the weight that it has.
    pans: BTreeMap<&'v Owner, Pan<'v>>,
    weights: Vec<f32>,
    /// What was given away just now: it isn't where the table says.
    given: BTreeSet<Range>,
}

struct Pan<'v> {
    member: &'v Member,
    weight: f32,
}

impl Pan<'_> {
    /// How full it is, with so much more.
    fn fullness(&self, more: f32) -> f32 {
        (self.weight + more) * 100.0 / f32::from(self.member.health_percent)
    }
}

/// What each range weighs, smoothed: a short burst moves nothing, and a range keeps its weight while its next owner has not measured it yet.
#[derive(Debug)]
pub(super) struct Weights {
    weights: Vec<f32>,
    at: Duration,
}

impl Default for Weights {
    fn default() -> Self {
        Self {
            weights: vec![1.0; RANGES],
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

impl<'v> Scales<'v> {
    pub(super) fn new(table: &Table, view: &'v View, weights: &Weights) -> Self {
        let weights = weights.weights.clone();
        let candidates = view.candidates().into_iter();
        let mut pans: BTreeMap<&Owner, Pan<'_>> = candidates
            .map(|member| {
                (
                    &member.owner,
                    Pan {
                        member,
                        weight: 0.0,
                    },
                )
            })
            .collect();
        for (range, place) in table.places() {
            let owner = place.owner.as_ref();
            if let Some(pan) = owner.and_then(|owner| pans.get_mut(owner)) {
                pan.weight += weights[range.index()];
            }
        }
        Self {
            view,
            pans,
            weights,
            given: BTreeSet::new(),
        }
    }

    /// The node that is the least full with this range; among equals one in a zone that has less. `None`: there is none beside `not`.
    pub(super) fn give(&mut self, range: Range, not: Option<&Owner>) -> Option<Owner> {
        self.give_among(range, not, |_| true)
    }

    /// The same among some of the nodes.
    pub(super) fn give_among(
        &mut self,
        range: Range,
        not: Option<&Owner>,
        is_wanted: impl Fn(&Owner) -> bool,
    ) -> Option<Owner> {
        let view = self.view;
        self.choose(range, not, |member| {
            is_wanted(&member.owner) && view.finds_store(member, range)
        })
    }

    /// Chooses a node that refuses the range, for a range whose store no node has. That node
    /// reports the loss, and an operator can accept it there.
    pub(super) fn give_lost(&mut self, range: Range, not: Option<&Owner>) -> Option<Owner> {
        self.choose(range, not, |member| member.refuses(range))
    }

    fn choose(
        &mut self,
        range: Range,
        not: Option<&Owner>,
        is_wanted: impl Fn(&Member) -> bool,
    ) -> Option<Owner> {
        let weight = self.weights[range.index()];
        let mut zones: BTreeMap<&str, f32> = BTreeMap::new();
        for pan in self.pans.values() {
            *zones.entry(&pan.member.zone).or_default() += pan.weight;
        }
        let others = self
            .pans
            .iter()
            .filter(|(owner, pan)| Some(**owner) != not && is_wanted(pan.member));
        let bonus = NEAR * self.weights.iter().sum::<f32>() / self.pans.len() as f32;
        let key = |pan: &Pan<'_>| {
            let is_near = pan.member.near.contains(&range);
            let more = if is_near { weight - bonus } else { weight };
            (pan.fullness(more), zones[&*pan.member.zone])
        };
        let best = others.min_by(|(_, one), (_, other)| {
            let ((full, zone), (other_full, other_zone)) = (key(one), key(other));
            full.total_cmp(&other_full)
                .then(zone.total_cmp(&other_zone))
        });
        let next = (*best?.0).clone();
        if let Some(pan) = not.and_then(|not| self.pans.get_mut(not)) {
            pan.weight -= weight;
        }
        self.pans.get_mut(&next)?.weight += weight;
        Some(next)
    }

    /// Whether the difference between nodes is worth moves. Once it was, it is until they are nearly equal.
    pub(super) fn are_tilted(&self, were_tilted: bool) -> bool {
        let fullness = self.pans.values().map(|pan| pan.fullness(0.0));
        let (mut least, mut most, mut sum) = (f32::INFINITY, 0.0_f32, 0.0);
        for full in fullness {
            (least, most, sum) = (least.min(full), most.max(full), sum + full);
        }
        let share = if were_tilted { LEVEL } else { TILTED };
        self.pans.len() > 1 && most - least > share * sum / self.pans.len() as f32
    }

    /// The move that helps the most: the heaviest range of the fullest node that doesn't make the emptiest one fuller than that is then. So there are few.
    pub(super) fn level<'t>(
        &mut self,
        settled: &impl Fn(Range) -> Option<&'t Owner>,
    ) -> Option<(Range, Owner, Owner)> {
        if !self.are_tilted(true) {
            return None;
        }
        let by_fullness = |one: &(&&Owner, &Pan<'_>), other: &(&&Owner, &Pan<'_>)| {
            one.1.fullness(0.0).total_cmp(&other.1.fullness(0.0))
        };
        let (from, full) = self.pans.iter().max_by(by_fullness)?;
        let (to, empty) = self.pans.iter().min_by(by_fullness)?;
        let helps = |range: &Range| {
            let weight = self.weights[range.index()];
            empty.fullness(weight) <= full.fullness(-weight)
        };
        let is_theirs =
            |range: &Range| !self.given.contains(range) && settled(*range) == Some(*from);
        let theirs = Range::all().filter(is_theirs);
        let weight = |range: &Range| self.weights[range.index()];
        let merit = |range: &Range| match empty.member.near.contains(range) {
            true => 2.0 * weight(range),
            false => weight(range),
        };
        let best = theirs
            .filter(helps)
            .filter(|range| self.view.finds_store(empty.member, *range))
            .max_by(|one, other| merit(one).total_cmp(&merit(other)))?;
        let (from, to, weight) = ((*from).clone(), (*to).clone(), weight(&best));
        self.pans.get_mut(&from)?.weight -= weight;
        self.pans.get_mut(&to)?.weight += weight;
        self.given.insert(best);
        Some((best, from, to))
    }
}
