//! Who should have which range: a table and what is known of the nodes in, changes out. Pure; `now` comes from outside.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | what comes first, and the deadline of each step |
//! | `view` | what is known of the nodes |
//! | `scales` | how much each node has to do, and to whom a range goes |
//! | `tests` | the decisions as a table |
//!
//! In this order:
//!
//! 1. **What nobody has** is given away at once, all of it: its owner's session is over.
//! 2. **A move that is done** is noted. One whose next owner didn't take the range in time goes to one that has not tried yet, or else to each in turn. Each
//!    has twice the time of the one before, so a move that is merely slow is not begun anew for ever.
//! 3. **A range whose owner refuses its store** goes back to its previous owner, or to another
//!    node that does not refuse it.
//! 4. **What a draining node has** goes to others.
//! 5. **Balance**: a node that has to do much more than another gives something away, until they are nearly equal.
//!
//! The last three are planned moves, of which few are under way at a time. While nodes run different versions of the application, what moves goes to the
//! version that came last, and nothing is balanced: otherwise the same range would move with each node that is updated.

mod scales;
#[cfg(test)]
mod tests;
mod view;

use std::collections::HashMap;
use std::time::Duration;

use self::scales::{Scales, Weights};
pub(crate) use self::view::{Member, Standing, View};
use crate::table::{Change, Owner, Ownership, Range, Table, To, Why};

/// When so many may have a range, it only goes round among them: its next owner has to ask each.
const FROM_MAX: usize = 3;
/// How often the time for a step is doubled.
const DOUBLINGS_MAX: u32 = 4;
/// With so many planned moves at a time it begins, because each takes longer beside others. They double each second, so that a drain ends in time.
const MOVES_FIRST: usize = 2;

/// Where the limits of a planner are.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Pace {
    /// How many ranges are on the move at a time, beside those that were lost.
    pub(crate) moves_max: usize,
    /// How long the first next owner may take.
    pub(crate) step_max: Duration,
    /// How long the nodes have to be the same ones before anything is balanced.
    pub(crate) calm: Duration,
}

/// Somebody is to take a range.
#[derive(Clone, Copy, Debug)]
struct Step {
    token: u64,
    due: Duration,
    doublings: u32,
}

/// What a planner remembers from one look to the next. Nothing of it matters when another node takes over.
#[derive(Debug)]
pub(crate) struct Planner {
    pace: Pace,
    steps: HashMap<Range, Step>,
    /// The node that handed each range over last.
    previous: HashMap<Range, Owner>,
    /// Who is there, and since when.
    members: (Vec<Owner>, Duration),
    is_balancing: bool,
    weights: Weights,
    /// Since when planned moves have followed each other.
    moving_since: Option<Duration>,
}

impl Planner {
    pub(crate) fn new(pace: Pace) -> Self {
        Self {
            pace,
            steps: HashMap::new(),
            previous: HashMap::new(),
            members: (Vec::new(), Duration::ZERO),
            is_balancing: false,
            weights: Weights::default(),
            moving_since: None,
        }
    }

    /// What is to change. Each range is in it once at most.
    pub(crate) fn decide(&mut self, now: Duration, table: &Table, view: &View) -> Vec<Change> {
        self.note_members(now, view);
        self.weights.update(now, table, view);
        let mut scales = Scales::new(table, view, &self.weights);
        let mut changes = Vec::new();
        let mut moving = 0;
        let mut free = Vec::new();
        let mut steps = HashMap::new();
        for (range, place) in table.places() {
            if let Some(previous) = place.from.first() {
                self.previous.insert(range, previous.clone());
            }
            let may_have_it = |owner: &&Owner| !view.is_over(owner);
            let from: Vec<Owner> = place.from.iter().filter(may_have_it).cloned().collect();
            let Some(owner) = place.owner.as_ref().filter(may_have_it) else {
                let why = match place.owner {
                    None => Why::Free,
                    Some(_) => Why::Lost,
                };
                free.push((range, from, why));
                continue;
            };
            if view.has_opened(owner, range, place.token) {
                if !place.from.is_empty() {
                    changes.push(same(range, Vec::new()));
                }
                continue;
            }
            moving += 1;
            let step = self.step(now, range, place);
            steps.insert(range, step);
            if now >= step.due
                && let Some(next) = next_to_try(&mut scales, range, owner, &from)
            {
                let mut from = from;
                from.retain(|other| *other != next);
                from.push(owner.clone());
                changes.push(give(range, next, from, Why::Overdue));
                continue;
            }
            if from.len() < place.from.len() {
                changes.push(same(range, from));
            }
        }
        self.steps = steps;
        for (range, from, why) in free {
            if let Some(next) = scales
                .give(range, None)
                .or_else(|| scales.give_lost(range, None))
            {
                changes.push(give(range, next, from, why));
            }
        }
        let since = self.moving_since.unwrap_or(now);
        let at_once = MOVES_FIRST << now.saturating_sub(since).as_secs().min(8);
        let room = at_once.min(self.pace.moves_max).saturating_sub(moving);
        let moves = self.moves(now, table, view, &mut scales, room);
        self.moving_since = (moving > 0 || !moves.is_empty()).then_some(since);
        changes.extend(moves);
        changes
    }

    /// When to look again if nothing happens before: a step may be overdue then.
    pub(crate) fn poll_timeout(&self, now: Duration) -> Option<Duration> {
        let first = self.steps.values().map(|step| step.due).min()?;
        Some(first.saturating_sub(now))
    }

    /// The step that the table asks for; it begins now if it is new.
    fn step(&self, now: Duration, range: Range, place: &Ownership) -> Step {
        let doublings = match (self.steps.get(&range), place.why) {
            (Some(step), _) if step.token == place.token => return *step,
            (Some(before), Why::Overdue) => (before.doublings + 1).min(DOUBLINGS_MAX),
            (None, Why::Overdue) => 1,
            _ => 0,
        };
        Step {
            token: place.token,
            due: now.saturating_add(self.pace.step_max.saturating_mul(1 << doublings)),
            doublings,
        }
    }

    fn note_members(&mut self, now: Duration, view: &View) {
        let members: Vec<Owner> = view.members().map(|member| member.owner.clone()).collect();
        if members != self.members.0 {
            self.members = (members, now);
            self.is_balancing = false;
        }
    }

    /// Planned moves: of ranges whose owners have them, to others.
    fn moves(
        &mut self,
        now: Duration,
        table: &Table,
        view: &View,
        scales: &mut Scales<'_>,
        room: usize,
    ) -> Vec<Change> {
        let mut changes = Vec::new();
        let holder = |range: Range| {
            let place = table.place(range);
            let owner = place.owner.as_ref()?;
            let is_settled = place.from.is_empty() && view.has_opened(owner, range, place.token);
            view.member(owner).filter(|_| is_settled)
        };
        for range in Range::all() {
            if changes.len() < room
                && let Some(holder) = holder(range).filter(|holder| holder.refuses(range))
                && let Some(next) = self.next_with_store(view, scales, range, holder)
            {
                changes.push(give(range, next, vec![holder.owner.clone()], Why::Overdue));
            }
        }
        let settled = |range: Range| {
            let holder = holder(range).filter(|holder| !holder.refuses(range));
            holder.map(|holder| &holder.owner)
        };
        for member in view.members().filter(|member| member.is_to_be_emptied()) {
            for range in Range::all() {
                if changes.len() >= room {
                    return changes;
                }
                if settled(range) == Some(&member.owner)
                    && let Some(next) = scales.give(range, Some(&member.owner))
                {
                    let from = vec![member.owner.clone()];
                    changes.push(give(range, next, from, Why::Drain));
                }
            }
        }
        let is_calm = now.saturating_sub(self.members.1) >= self.pace.calm;
        if !changes.is_empty() || !is_calm || view.has_several_versions() {
            return changes;
        }
        self.is_balancing = scales.are_tilted(self.is_balancing);
        while self.is_balancing && changes.len() < room {
            let Some((range, from, next)) = scales.level(&settled) else {
                break;
            };
            changes.push(give(range, next, vec![from], Why::Balance));
        }
        changes
    }

    /// Returns the node that gets a range whose store its `holder` refuses.
    fn next_with_store(
        &self,
        view: &View,
        scales: &mut Scales<'_>,
        range: Range,
        holder: &Member,
    ) -> Option<Owner> {
        let previous = self
            .previous
            .get(&range)
            .and_then(|owner| view.member(owner));
        if let Some(previous) = previous.filter(|node| node.takes_ranges() && !node.refuses(range))
        {
            return Some(previous.owner.clone());
        }
        let not = Some(&holder.owner);
        match scales.give(range, not) {
            None if holder.is_to_be_emptied() => scales.give_lost(range, not),
            next => next,
        }
    }
}

/// Who gets a range that `late` did not take in time.
fn next_to_try(
    scales: &mut Scales<'_>,
    range: Range,
    late: &Owner,
    from: &[Owner],
) -> Option<Owner> {
    let is_new = |other: &Owner| from.len() < FROM_MAX && !from.contains(other);
    scales.give_among(range, Some(late), is_new).or_else(|| {
        let mut in_turn = from.iter();
        in_turn.find_map(|next| scales.give_among(range, Some(late), |other| other == next))
    })
}

fn same(range: Range, from: Vec<Owner>) -> Change {
    Change {
        range,
        to: To::Same,
        from,
        why: Why::Done,
    }
}

fn give(range: Range, next: Owner, from: Vec<Owner>, why: Why) -> Change {
    Change {
        range,
        to: To::New(next),
        from,
        why,
    }
}
