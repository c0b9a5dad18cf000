//! Decides which node owns which range. Sans-I/O: it takes the assignment, the state of the nodes
//! and the time, and returns changes.
//!
//! The rules, in order of priority:
//!
//! 1. Ranges without an owner, or whose owner's session has ended, are all assigned at once.
//! 2. A finished move is recorded. If the next owner has not opened a range in time, the range goes
//!    to a node that has not tried yet, or else to each in turn. Each attempt has twice the time of
//!    the previous one, so that a slow move finishes eventually.
//! 3. A range whose owner refuses its store goes back to its previous owner, or to another node
//!    that does not refuse it.
//! 4. The ranges of a draining node go to other nodes.
//! 5. If the load of two nodes differs too much, ranges move until it is nearly equal.
//! 6. A range moves to its [primary](primaries) if the load stays nearly equal.
//!
//! The last four are *planned moves*, of which few run at a time. While nodes run different
//! versions of the application, ranges move to the newest version, and nothing is rebalanced.
//! Otherwise a range could move again with each node that is updated.

mod links;
mod loads;
mod primaries;
#[cfg(test)]
mod tests;
mod view;

use std::time::Duration;

use treewarden_base::env::HashMap;

pub(crate) use self::links::{BrokenLinks, Reports};
use self::loads::{Loads, Weights};
use self::primaries::Primaries;
pub(crate) use self::view::{Availability, Member, View};
use crate::table::{Change, Owner, Ownership, Range, Table, To, Why};

/// The most previous owners of a range. The next owner must ask each, so further attempts rotate
/// among these nodes.
const FROM_MAX: usize = 3;
/// How often the time for an attempt is doubled.
const DOUBLINGS_MAX: u32 = 4;
/// The number of concurrent planned moves at first, which keeps each move short. It doubles every
/// second, so that a drain finishes in time.
const MOVES_FIRST: usize = 2;
/// How long a slow move delays the next wave.
const WAVE_MAX: Duration = Duration::from_secs(1);

/// The limits of an [`Allocator`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Limits {
    /// The most concurrent planned moves.
    pub(crate) moves_max: usize,
    /// The time for the first attempt at a move.
    pub(crate) step_max: Duration,
    /// How long the membership must be stable before ranges are rebalanced.
    pub(crate) calm: Duration,
}

/// One attempt of a node to take over a range.
#[derive(Clone, Copy, Debug)]
struct Step {
    token: u64,
    started: Duration,
    due: Duration,
    doublings: u32,
}

/// The state between two decisions. A new coordinator can start without it.
#[derive(Debug)]
pub(crate) struct Allocator {
    limits: Limits,
    steps: HashMap<Range, Step>,
    /// The node that handed each range over last.
    previous: HashMap<Range, Owner>,
    members: Vec<Owner>,
    members_changed_at: Duration,
    is_balancing: bool,
    weights: Weights,
    primaries: Primaries,
    /// The start of the current series of planned moves.
    moving_since: Option<Duration>,
    has_waves: bool,
}

impl Allocator {
    pub(crate) fn new(limits: Limits) -> Self {
        Self {
            limits,
            steps: HashMap::default(),
            previous: HashMap::default(),
            members: Vec::new(),
            members_changed_at: Duration::ZERO,
            is_balancing: false,
            weights: Weights::default(),
            primaries: Primaries::default(),
            moving_since: None,
            has_waves: false,
        }
    }

    /// Makes planned moves start together, after the previous ones have finished. On a database,
    /// the stores of a wave share each statement, instead of competing for connections.
    pub(crate) fn in_waves(self, has_waves: bool) -> Self {
        Self { has_waves, ..self }
    }

    /// Returns the changes to the assignment, at most one for each range.
    pub(crate) fn decide(&mut self, now: Duration, table: &Table, view: &View) -> Vec<Change> {
        self.note_members(now, view);
        self.weights.update(now, table, view);
        self.primaries.update(now, view);
        let mut loads = Loads::new(table, view, &self.weights);

        let mut changes = Vec::new();
        let mut moving = 0;
        let mut unowned = Vec::new();

        // The map of attempts is rebuilt in each round, which drops those of finished moves.
        let mut steps = HashMap::default();
        for (range, place) in table.places() {
            // Rule 3 needs the previous owner after the assignment has stopped naming it.
            if let Some(previous) = place.from.first() {
                self.previous.insert(range, previous.clone());
            }

            // A node whose session has ended has nothing to hand over, so no move waits for it.
            let may_have_it = |owner: &&Owner| !view.is_over(owner);
            let from: Vec<Owner> = place.from.iter().filter(may_have_it).cloned().collect();
            let Some(owner) = place.owner.as_ref().filter(may_have_it) else {
                let why = match place.owner {
                    None => Why::Free,
                    Some(_) => Why::Lost,
                };
                unowned.push((range, from, why));
                continue;
            };

            // A move has finished once the owner has opened the range.
            if view.has_opened(owner, range, place.token) {
                if !place.from.is_empty() {
                    changes.push(same(range, Vec::new()));
                }
                continue;
            }

            moving += 1;
            let mut step = self.step(now, range, place);

            // If the move only waits for the previous owner, another node would wait just as long,
            // and a redirection can reorder messages.
            if awaits_handoff(view, range, place) {
                step.due = step.due.max(self.extended(now, &step));
            }
            steps.insert(range, step);

            // The late owner may have opened the range by now, so the next one must ask it too.
            if now >= step.due
                && let Some(next) = next_to_try(&mut loads, range, owner, &from)
            {
                let mut from = from;

                // `next` can be an earlier owner that gets another turn, and must not wait for
                // itself.
                from.retain(|other| *other != next);
                from.push(owner.clone());
                changes.push(give(range, next, from, Why::Overdue));
                continue;
            }

            // The session of a previous owner has ended, so the owner must stop waiting for it.
            if from.len() < place.from.len() {
                changes.push(same(range, from));
            }
        }
        self.steps = steps;

        // These ranges are unavailable, so the limit on planned moves does not apply to them.
        for (range, from, why) in unowned {
            // If no node has the store, `give_lost` chooses one that refuses it. That node reports
            // the loss, and an operator can accept it there.
            if let Some(next) = loads
                .give(range, None)
                .or_else(|| loads.give_lost(range, None))
            {
                changes.push(give(range, next, from, why));
            }
        }

        // The limit grows with the duration of a series of moves. A round without moves ends the
        // series.
        let since = self.moving_since.unwrap_or(now);
        let allowed = self.moves_allowed(view, now.saturating_sub(since));

        // On a database, planned moves start in waves, so that their stores share statements. A
        // slow move delays the next wave only for a limited time.
        let is_recent = |step: &Step| now < step.started + WAVE_MAX;
        let room = if self.has_waves && self.steps.values().any(is_recent) {
            0
        } else {
            allowed.saturating_sub(moving)
        };
        let moves = self.planned_moves(now, table, view, &mut loads, room);
        self.moving_since = (moving > 0 || !moves.is_empty()).then_some(since);
        changes.extend(moves);
        changes
    }

    /// Returns how many moves may run at once in a series that has lasted for `elapsed`.
    fn moves_allowed(&self, view: &View, elapsed: Duration) -> usize {
        if view.members().any(|member| member.has_broken_link) {
            // Keys are unavailable until these moves are done.
            return self.limits.moves_max;
        }

        let doubled = MOVES_FIRST << elapsed.as_secs().min(8);
        doubled.min(self.limits.moves_max)
    }

    /// Returns the time until an attempt can become overdue.
    pub(crate) fn poll_timeout(&self, now: Duration) -> Option<Duration> {
        let first = self.steps.values().map(|step| step.due).min()?;
        Some(first.saturating_sub(now))
    }

    /// Returns the current attempt of a range, which starts now if it is new.
    fn step(&self, now: Duration, range: Range, place: &Ownership) -> Step {
        let doublings = match (self.steps.get(&range), place.why) {
            (Some(step), _) if step.token == place.token => return *step,
            (Some(before), Why::Overdue) => (before.doublings + 1).min(DOUBLINGS_MAX),
            (None, Why::Overdue) => 1,
            _ => 0,
        };
        Step {
            token: place.token,
            started: now,
            due: now.saturating_add(self.limits.step_max.saturating_mul(1 << doublings)),
            doublings,
        }
    }

    /// Returns the deadline of a move whose next owner is still waiting for the handoff.
    fn extended(&self, now: Duration, step: &Step) -> Duration {
        let longest = self.limits.step_max.saturating_mul(1 << DOUBLINGS_MAX);
        let latest = step.started.saturating_add(longest);
        now.saturating_add(self.limits.step_max).min(latest)
    }

    fn note_members(&mut self, now: Duration, view: &View) {
        let members: Vec<Owner> = view.members().map(|member| member.owner.clone()).collect();
        if members != self.members {
            self.members = members;
            self.members_changed_at = now;
            self.is_balancing = false;
        }
    }

    /// Returns up to `room` planned moves.
    fn planned_moves(
        &mut self,
        now: Duration,
        table: &Table,
        view: &View,
        loads: &mut Loads<'_>,
        room: usize,
    ) -> Vec<Change> {
        let mut changes = Vec::new();

        // A range can move only after its previous move has finished. Until then, it has no holder.
        let holder = |range: Range| {
            let place = table.place(range);
            let owner = place.owner.as_ref()?;
            let is_settled = place.from.is_empty() && view.has_opened(owner, range, place.token);
            view.member(owner).filter(|_| is_settled)
        };

        // Rule 3: a range whose owner refuses its store cannot be served, so it moves first.
        for range in Range::all() {
            if changes.len() < room
                && let Some(holder) = holder(range).filter(|holder| holder.refuses(range))
                && let Some(next) = self.next_with_store(view, loads, range, holder)
            {
                changes.push(give(range, next, vec![holder.owner.clone()], Why::Overdue));
            }
        }

        // Rule 4: draining nodes give up their ranges. Ranges that their owner refuses are left to
        // rule 3, so that no range gets two changes.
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
                    && let Some(next) = loads.give(range, Some(&member.owner))
                {
                    let from = vec![member.owner.clone()];
                    changes.push(give(range, next, from, Why::Drain));
                }
            }
        }

        // The other moves are optional. While members or versions change, they might be undone.
        let is_calm = now.saturating_sub(self.members_changed_at) >= self.limits.calm;
        if !changes.is_empty() || !is_calm || view.has_several_versions() {
            return changes;
        }

        // Rule 5: once balancing has started, it continues until the gap is below a lower limit.
        while changes.len() < room {
            let next = loads.rebalance(&settled, self.is_balancing);
            self.is_balancing = next.is_some();
            let Some((range, from, to)) = next else {
                break;
            };
            changes.push(give(range, to, vec![from], Why::Balance));
        }

        // Rule 6: a range moves to its primary only if rule 5 would not move it back.
        for range in Range::all() {
            if changes.len() < room
                && let Some(to) = self.primaries.due(now, range, self.limits.calm)
                && let Some(from) = settled(range).filter(|from| *from != to)
                && loads.give_if_balanced(range, from, to)
            {
                changes.push(give(range, to.clone(), vec![from.clone()], Why::Balance));
                self.primaries.moved(now, range);
            }
        }
        changes
    }

    /// Returns the node that gets a range whose store its `holder` refuses.
    fn next_with_store(
        &self,
        view: &View,
        loads: &mut Loads<'_>,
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
        match loads.give(range, not) {
            None if holder.is_to_be_emptied() => loads.give_lost(range, not),
            next => next,
        }
    }
}

/// Returns whether a planned move only waits for its previous owner. Another node would have to
/// wait just as long, and a redirection can reorder messages.
fn awaits_handoff(view: &View, range: Range, place: &Ownership) -> bool {
    let next = place.owner.as_ref().and_then(|owner| view.member(owner));
    matches!(place.why, Why::Drain | Why::Balance)
        && next.is_some_and(|next| next.awaited.contains(&range))
}

/// Returns the node that gets a range that `late` did not open in time.
fn next_to_try(loads: &mut Loads<'_>, range: Range, late: &Owner, from: &[Owner]) -> Option<Owner> {
    let is_new = |other: &Owner| from.len() < FROM_MAX && !from.contains(other);
    loads.give_among(range, Some(late), is_new).or_else(|| {
        let mut in_turn = from.iter();
        in_turn.find_map(|next| loads.give_among(range, Some(late), |other| other == next))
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
