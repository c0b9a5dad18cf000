//! The children of one supervisor: a slab, linked in start order, with an index of ids.
//!
//! Every operation on one child takes constant time, regardless of the number of siblings. A key
//! includes its child's serial number, so it never refers to a later child in the same slot. The
//! counters are updated in [`Children::set_status`], the only place where a status changes.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, HashMap};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use super::draining::Intake;
use super::needs::Pause;
use super::operation::{Deadline, Kill};
use super::{ChildCounts, ChildRole, ChildSpec, Restart};

const NONE: u32 = u32::MAX;

/// The identifier of a child within its supervisor. It is never reused for another child.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ChildKey {
    index: u32,
    serial: u32,
}

impl ChildKey {
    /// Returns the child's slot in the table. Another child can reuse the slot after this one is
    /// removed.
    #[must_use]
    pub fn index(self) -> usize {
        self.index as usize
    }

    /// Encodes the key as one number, which is never [`NO_CHILD`].
    pub(crate) fn to_bits(self) -> u64 {
        u64::from(self.serial) << 32 | u64::from(self.index)
    }

    /// Decodes a key. Returns `None` for [`NO_CHILD`].
    pub(crate) fn from_bits(bits: u64) -> Option<Self> {
        let key = ChildKey {
            index: bits as u32,
            serial: (bits >> 32) as u32,
        };
        (key.index != NONE).then_some(key)
    }
}

/// The encoding of an absent [`ChildKey`].
pub(crate) const NO_CHILD: u64 = u64::MAX;

/// The current state of a child.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Status {
    /// No incarnation is running or scheduled (OTP: `undefined`).
    Stopped,
    /// No incarnation is running. One starts when the group restart reaches this child (OTP:
    /// `undefined`).
    AwaitingGroup,
    /// An incarnation is starting.
    Starting,
    /// An incarnation is running.
    Running,
    /// An incarnation was told to stop.
    Stopping,
    /// An incarnation has ended, and the supervisor has not handled its exit yet.
    Ended,
    /// The child failed and is about to be started again (OTP: `restarting`).
    Restarting,
}

impl Status {
    /// Whether an incarnation exists that has not ended.
    #[must_use]
    pub fn is_live(self) -> bool {
        matches!(self, Status::Starting | Status::Running | Status::Stopping)
    }

    /// Returns whether OTP would report this status as `undefined`.
    #[must_use]
    pub fn is_without_instance(self) -> bool {
        matches!(self, Status::Stopped | Status::AwaitingGroup)
    }
}

/// The machine's state for one child.
#[derive(Debug)]
pub struct Child<H, R> {
    /// Consecutive dynamic children with equal specifications share one allocation.
    pub(crate) spec: Arc<ChildSpec>,
    pub(crate) handle: H,
    pub(crate) generation: u64,
    status: Status,
    /// The failure history, allocated at the first failure.
    record: Option<Box<Record<R>>>,
    pub(crate) restarts: u64,
    pub(crate) started_at: Duration,
    /// The restart type that was last sent to the child. See
    /// [`Command::SetOwnRestart`](super::Command::SetOwnRestart).
    pub(crate) told_restart: Restart,
    /// Whether the child is part of the supervisor's specification, so that the supervisor's next
    /// incarnation starts it again.
    pub(crate) is_specified: bool,
    /// The deadline of its start or stop. It is absent if the child shares that of a concurrent stop.
    pub(super) deadline: Option<Box<Deadline>>,
    pub(super) kill: Kill,
    pub(super) intake: Intake,
    /// Whether the latest start has failed permanently, so that a group restart leaves the child out.
    pub(crate) has_failed_permanently: bool,
    /// Whether the child has declined its latest start, so that it is stopped by its own choice.
    pub(crate) has_declined: bool,
    /// Whether the current incarnation has yet to report its start. A recycled child stays `Running`.
    pub(super) is_unready: bool,
    /// Whether a failed restart has left the child stopped, and no call has concerned it since. If
    /// the cause was a [deleted dependency](super::using), the child waits for that.
    pub(crate) awaits_deleted: bool,
    /// Why the incarnation ended, while the status is `Ended`.
    pub(crate) ended_with: Option<R>,
    /// Why the restart is delayed, while the status is `Restarting`.
    pub(crate) pause: Option<Box<Pause>>,
}

/// The failure history of a child.
#[derive(Debug)]
struct Record<R> {
    /// The latest failures, oldest first; at most [`Child::FAILURES_KEPT`].
    failures: Vec<Failed<R>>,
    in_a_row: u32,
    /// The time of the first of the consecutive failures.
    failing_since: Option<Duration>,
    /// The total length of the runs that have ended since the latest failure.
    ran_for: Duration,
    /// The latest generation for whose failure the child's group was stopped.
    stopped_group: u64,
}

/// An entry of a child's history.
#[derive(Clone, Debug, PartialEq)]
#[allow(
    clippy::exhaustive_structs,
    reason = "public under `unstable-machines` alone"
)]
pub struct Failed<R> {
    /// The incarnation that failed.
    pub generation: u64,
    /// The time of the failure, on the clock of `now`.
    pub at: Duration,
    /// The reason.
    pub reason: R,
}

impl<H, R> Child<H, R> {
    /// How many failures the history of a child holds.
    pub const FAILURES_KEPT: usize = 8;

    /// The specification.
    #[must_use]
    pub fn spec(&self) -> &ChildSpec {
        &self.spec
    }

    /// Returns the handle that the driver supplied with the specification.
    #[must_use]
    pub fn handle(&self) -> &H {
        &self.handle
    }

    /// Returns the current or latest incarnation, counted from 1, or 0 before the first start.
    #[must_use]
    pub fn generation(&self) -> u64 {
        self.generation
    }

    /// Returns the current status.
    #[must_use]
    pub fn status(&self) -> Status {
        self.status
    }

    /// Returns how often the child was restarted because it or a sibling failed.
    #[must_use]
    pub fn restarts(&self) -> u64 {
        self.restarts
    }

    /// Returns the latest exits that were failures or caused a restart, oldest first.
    #[must_use]
    pub fn failures(&self) -> &[Failed<R>] {
        self.record.as_ref().map_or(&[], |record| &record.failures)
    }

    /// Returns the unavailable dependency that delays the child's restart.
    #[must_use]
    pub fn waits_for(&self) -> Option<&Arc<str>> {
        self.pause.as_ref()?.waits_for.as_ref()
    }

    pub(crate) fn failures_in_a_row(&self) -> u32 {
        self.record.as_ref().map_or(0, |record| record.in_a_row)
    }

    /// Returns the time from the first to the latest of the consecutive failures.
    pub(crate) fn failing_for(&self) -> Duration {
        let first = self.record.as_ref().and_then(|record| record.failing_since);
        match (first, self.failures().last()) {
            (Some(first), Some(latest)) => latest.at.saturating_sub(first),
            _ => Duration::ZERO,
        }
    }

    fn record(&mut self) -> &mut Record<R> {
        self.record.get_or_insert_with(|| {
            Box::new(Record {
                failures: Vec::new(),
                in_a_row: 0,
                failing_since: None,
                ran_for: Duration::ZERO,
                stopped_group: 0,
            })
        })
    }

    /// Counts one more consecutive failure.
    pub(crate) fn count_failure(&mut self, at: Duration) {
        let record = self.record();
        record.failing_since.get_or_insert(at);
        record.in_a_row = record.in_a_row.saturating_add(1);
        record.ran_for = Duration::ZERO;
    }

    /// Adds the run that ends now to those since the latest failure. Resets the count of
    /// consecutive failures if they have lasted for `healthy` in total.
    pub(super) fn add_run(&mut self, now: Duration, healthy: Duration) {
        let Some(record) = &mut self.record else {
            return;
        };
        let run = now.saturating_sub(self.started_at);
        record.ran_for = record.ran_for.saturating_add(run);
        if record.ran_for >= healthy {
            self.forget_failures();
        }
    }

    /// Discards the runs that have ended, so that they do not add up with later ones.
    pub(super) fn forget_runs(&mut self) {
        if let Some(record) = &mut self.record {
            record.ran_for = Duration::ZERO;
        }
    }

    /// Records that the child's group stops for the latest failure. Returns whether that is new.
    pub(super) fn note_group_stop(&mut self) -> bool {
        let generation = self.generation;
        std::mem::replace(&mut self.record().stopped_group, generation) != generation
    }

    /// Returns whether the group has been stopped since the child's latest start.
    pub(super) fn has_stopped_group(&self) -> bool {
        let record = self.record.as_ref();
        record.is_some_and(|record| record.stopped_group == self.generation)
    }

    /// Resets the count of consecutive failures.
    pub(crate) fn forget_failures(&mut self) {
        if let Some(record) = &mut self.record {
            record.in_a_row = 0;
            record.failing_since = None;
        }
    }

    pub(crate) fn record_failure(&mut self, at: Duration, reason: R) {
        let generation = self.generation;
        let failures = &mut self.record().failures;
        if failures.len() == Self::FAILURES_KEPT {
            failures.remove(0);
        }
        failures.push(Failed {
            generation,
            at,
            reason,
        });
    }
}

#[derive(Debug)]
struct LinkedChild<H, R> {
    serial: u32,
    earlier: u32,
    /// The next child in start order or, in a free slot, the next free slot.
    later: u32,
    /// Increases in start order.
    rank: u32,
    child: Option<Child<H, R>>,
}

/// The children of one supervisor.
#[derive(Debug)]
pub(crate) struct Children<H, R> {
    slots: Vec<LinkedChild<H, R>>,
    by_id: HashMap<Arc<str>, u32>,
    /// How often the children use each ID. No child needs to have that ID.
    uses_by_id: HashMap<Box<str>, usize>,
    /// The children whose exit may yet restart their group, lowest rank first. Some may be
    /// outdated.
    group_origins: BinaryHeap<Reverse<(u32, ChildKey)>>,
    /// The serial number of a new slot.
    first_serial: u32,
    first: u32,
    last: u32,
    ranks_given: u32,
    first_free: u32,
    ids_are_unique: bool,
    len: usize,
    supervisors: usize,
    active: usize,
    significant_present: usize,
    significant_awaiting: usize,
    /// The children that may have changed since the [invariants](super::invariants) were last
    /// checked. `changed_since_idle` holds those to check again when the supervisor is idle.
    #[cfg(debug_assertions)]
    changed: Vec<ChildKey>,
    #[cfg(debug_assertions)]
    changed_since_idle: Vec<ChildKey>,
}

impl<H, R> Children<H, R> {
    pub(crate) fn new(ids_are_unique: bool, first_serial: u32) -> Self {
        Children {
            slots: Vec::new(),
            by_id: HashMap::new(),
            uses_by_id: HashMap::new(),
            group_origins: BinaryHeap::new(),
            first_serial,
            first: NONE,
            last: NONE,
            ranks_given: 0,
            first_free: NONE,
            ids_are_unique,
            len: 0,
            supervisors: 0,
            active: 0,
            significant_present: 0,
            significant_awaiting: 0,
            #[cfg(debug_assertions)]
            changed: Vec::new(),
            #[cfg(debug_assertions)]
            changed_since_idle: Vec::new(),
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.len
    }

    /// Returns whether every child is running.
    pub(crate) fn all_run(&self) -> bool {
        self.active == self.len
    }

    /// Returns the number of significant children that are running or about to restart.
    pub(crate) fn significant_present(&self) -> usize {
        self.significant_present
    }

    /// Returns the number of significant children that wait for their group to restart.
    pub(crate) fn significant_awaiting(&self) -> usize {
        self.significant_awaiting
    }

    pub(crate) fn counts(&self) -> ChildCounts {
        ChildCounts {
            specs: if self.ids_are_unique { self.len } else { 1 },
            active: self.active,
            supervisors: self.supervisors,
            workers: self.len - self.supervisors,
        }
    }

    pub(crate) fn by_id(&self, id: &str) -> Option<ChildKey> {
        self.by_id.get(id).map(|index| self.key(*index))
    }

    pub(crate) fn get(&self, key: ChildKey) -> Option<&Child<H, R>> {
        let slot = self.slots.get(key.index())?;
        slot.child.as_ref().filter(|_| slot.serial == key.serial)
    }

    pub(crate) fn get_mut(&mut self, key: ChildKey) -> Option<&mut Child<H, R>> {
        #[cfg(debug_assertions)]
        if self.changed.last() != Some(&key) {
            self.changed.push(key);
        }
        let slot = self.slots.get_mut(key.index())?;
        slot.child.as_mut().filter(|_| slot.serial == key.serial)
    }

    /// Adds a child after all others, if its id is free.
    ///
    /// Returns `None` if the id is taken or the table is full. The child is not started.
    pub(crate) fn push(&mut self, spec: ChildSpec, handle: H) -> Option<ChildKey> {
        if self.ids_are_unique && self.by_id.contains_key(&spec.id) {
            return None;
        }
        let spec = self.shared(spec);

        // Free slots form a list through their `later` links.
        let index = match self.first_free {
            NONE => {
                // `NONE` marks the end of a list, so it cannot be the index of a slot.
                let index = u32::try_from(self.slots.len())
                    .ok()
                    .filter(|index| *index != NONE)?;
                self.slots.push(LinkedChild {
                    serial: self.first_serial,
                    earlier: NONE,
                    later: NONE,
                    rank: 0,
                    child: None,
                });
                index
            }
            free => {
                self.first_free = self.slots[free as usize].later;
                free
            }
        };

        if self.ids_are_unique {
            self.by_id.insert(spec.id.clone(), index);
            for id in spec.used_ids() {
                *self.uses_by_id.entry(id.into()).or_default() += 1;
            }
        }
        self.len += 1;
        self.supervisors += usize::from(spec.role == ChildRole::Supervisor);

        self.slots[index as usize].child = Some(Child {
            // This is what a child supervisor assumes until it is told another type.
            told_restart: Restart::Permanent,
            // `Machine::add` sets this afterwards. A child that a call adds stays unspecified.
            is_specified: false,
            spec,
            handle,
            generation: 0,
            status: Status::Stopped,
            record: None,
            restarts: 0,
            started_at: Duration::ZERO,
            deadline: None,
            kill: Kill::No,
            intake: Intake::No,
            has_failed_permanently: false,
            has_declined: false,
            is_unready: false,
            awaits_deleted: false,
            ended_with: None,
            pause: None,
        });
        self.link_last(index);
        Some(self.key(index))
    }

    /// Reuses the last child's specification if it is equal, because the same code may specify a
    /// million dynamic children.
    fn shared(&self, spec: ChildSpec) -> Arc<ChildSpec> {
        let last = if self.ids_are_unique {
            None
        } else {
            self.last().and_then(|last| self.get(last))
        };
        match last {
            Some(last) if *last.spec == spec => last.spec.clone(),
            _ => Arc::new(spec),
        }
    }

    pub(crate) fn remove(&mut self, key: ChildKey) -> Option<Child<H, R>> {
        self.get(key)?;
        self.set_status(key, Status::Stopped);
        let first_free = self.first_free;
        let slot = &mut self.slots[key.index()];
        let child = slot.child.take()?;
        let earlier = slot.earlier;
        let later = slot.later;
        slot.serial = slot.serial.wrapping_add(1);
        slot.later = first_free;
        self.first_free = key.index;
        match earlier {
            NONE => self.first = later,
            earlier => self.slots[earlier as usize].later = later,
        }
        match later {
            NONE => self.last = earlier,
            later => self.slots[later as usize].earlier = earlier,
        }
        if self.ids_are_unique {
            self.by_id.remove(&child.spec.id);
            child.spec.used_ids().for_each(|id| self.forget_use(id));
        }
        self.len -= 1;
        self.supervisors -= usize::from(child.spec.role == ChildRole::Supervisor);
        Some(child)
    }

    fn forget_use(&mut self, id: &str) {
        match self.uses_by_id.get_mut(id) {
            Some(count) if *count > 1 => *count -= 1,
            _ => {
                self.uses_by_id.remove(id);
            }
        }
    }

    /// Returns whether any child uses the sibling with this ID.
    pub(super) fn is_used(&self, id: &str) -> bool {
        self.uses_by_id.contains_key(id)
    }

    /// Records that a child's exit may restart its group. A stale key has no effect.
    pub(super) fn add_group_origin(&mut self, key: ChildKey) {
        if self.get(key).is_some() {
            let rank = self.slots[key.index()].rank;
            self.group_origins.push(Reverse((rank, key)));
        }
    }

    /// Returns the recorded origin that is earliest in start order. It may have been removed.
    pub(super) fn first_group_origin(&self) -> Option<ChildKey> {
        self.group_origins.peek().map(|Reverse((_, key))| *key)
    }

    pub(super) fn forget_first_group_origin(&mut self) {
        self.group_origins.pop();
    }

    /// Sorts the origins again, after the ranks have changed.
    fn rank_group_origins(&mut self) {
        for Reverse((_, key)) in std::mem::take(&mut self.group_origins) {
            self.add_group_origin(key);
        }
    }

    /// Sets a child's status. This is the only place where it changes. A stale key has no effect.
    pub(crate) fn set_status(&mut self, key: ChildKey, status: Status) {
        let Some(child) = self.get_mut(key) else {
            return;
        };
        let before = std::mem::replace(&mut child.status, status);
        let significant = child.spec.significant;
        let count = |total: &mut usize, was: bool, is: bool| match (was, is) {
            (false, true) => *total += 1,
            (true, false) => *total -= 1,
            _ => {}
        };
        count(
            &mut self.active,
            before == Status::Running,
            status == Status::Running,
        );
        if significant {
            let present = |status: Status| !status.is_without_instance();
            count(
                &mut self.significant_present,
                present(before),
                present(status),
            );
            count(
                &mut self.significant_awaiting,
                before == Status::AwaitingGroup,
                status == Status::AwaitingGroup,
            );
        }
    }

    /// Sets whether the supervisor's next incarnation starts this child. A stale key has no effect.
    pub(crate) fn set_specified(&mut self, key: ChildKey, is_specified: bool) {
        if let Some(child) = self.get_mut(key) {
            child.is_specified = is_specified;
        }
    }

    /// Replaces a child's specification with one that has the same ID and the same `uses`. A stale
    /// key has no effect.
    pub(crate) fn set_spec(&mut self, key: ChildKey, spec: ChildSpec) {
        let Some(child) = self.get_mut(key) else {
            return;
        };
        let status = child.status;
        let before = std::mem::replace(&mut child.spec, Arc::new(spec));
        let role = child.spec.role;
        let significant = child.spec.significant;
        let is_supervisor = |role| usize::from(role == ChildRole::Supervisor);
        self.supervisors = self.supervisors + is_supervisor(role) - is_supervisor(before.role);
        let total = match status {
            Status::Stopped => return,
            Status::AwaitingGroup => &mut self.significant_awaiting,
            _ => &mut self.significant_present,
        };
        *total = *total + usize::from(significant) - usize::from(before.significant);
    }

    pub(crate) fn first(&self) -> Option<ChildKey> {
        self.some_key(self.first)
    }

    pub(crate) fn last(&self) -> Option<ChildKey> {
        self.some_key(self.last)
    }

    pub(crate) fn later(&self, key: ChildKey) -> Option<ChildKey> {
        self.get(key)?;
        self.some_key(self.slots[key.index()].later)
    }

    pub(crate) fn earlier(&self, key: ChildKey) -> Option<ChildKey> {
        self.get(key)?;
        self.some_key(self.slots[key.index()].earlier)
    }

    /// Returns whether one present child starts before another.
    pub(crate) fn is_before(&self, one: ChildKey, other: ChildKey) -> bool {
        self.slots[one.index()].rank < self.slots[other.index()].rank
    }

    pub(crate) fn iter_in_start_order(&self) -> impl Iterator<Item = (ChildKey, &Child<H, R>)> {
        std::iter::successors(self.first(), |key| self.later(*key))
            .filter_map(|key| self.get(key).map(|child| (key, child)))
    }

    /// Returns the children in a range of slots, each with its rank. Ranks increase in start order.
    pub(crate) fn in_slots(
        &self,
        range: Range<usize>,
    ) -> impl Iterator<Item = (u32, &Child<H, R>)> {
        let end = range.end.min(self.slots.len());
        let slots = &self.slots[range.start.min(end)..end];
        slots
            .iter()
            .filter_map(|slot| Some((slot.rank, slot.child.as_ref()?)))
    }

    /// How many slots the table has, free ones included.
    pub(crate) fn slot_count(&self) -> usize {
        self.slots.len()
    }

    /// Relinks the children in a new order. Unlisted children follow in their previous order.
    pub(crate) fn reorder(&mut self, order: &[ChildKey]) {
        let mut linked = vec![false; self.slots.len()];
        let mut in_order = Vec::with_capacity(self.len);
        let old_order: Vec<_> = self.iter_in_start_order().map(|(key, _)| key).collect();
        for key in order.iter().copied().chain(old_order) {
            if self.get(key).is_some() && !std::mem::replace(&mut linked[key.index()], true) {
                in_order.push(key.index);
            }
        }
        self.first = NONE;
        self.last = NONE;
        for index in in_order {
            self.link_last(index);
        }
        self.rank_group_origins();
    }

    fn link_last(&mut self, index: u32) {
        if self.ranks_given == u32::MAX {
            self.renumber_ranks();
        }
        self.ranks_given += 1;
        let slot = &mut self.slots[index as usize];
        slot.rank = self.ranks_given;
        slot.earlier = self.last;
        slot.later = NONE;
        match self.last {
            NONE => self.first = index,
            last => self.slots[last as usize].later = index,
        }
        self.last = index;
    }

    /// Reassigns the ranks when the counter is exhausted, which is once in four billion additions.
    #[cold]
    fn renumber_ranks(&mut self) {
        self.ranks_given = 0;
        let mut next = self.first;
        while next != NONE {
            self.ranks_given += 1;
            let slot = &mut self.slots[next as usize];
            slot.rank = self.ranks_given;
            next = slot.later;
        }
        self.rank_group_origins();
    }

    /// Takes the children that may have changed since the last call or, if `is_idle`, since the
    /// supervisor was last idle.
    #[cfg(debug_assertions)]
    pub(super) fn take_changed(&mut self, is_idle: bool) -> Vec<ChildKey> {
        let changed = std::mem::take(&mut self.changed);
        self.changed_since_idle.extend(&changed);
        if is_idle {
            std::mem::take(&mut self.changed_since_idle)
        } else {
            changed
        }
    }

    #[cfg(debug_assertions)]
    pub(super) fn counts_are_possible(&self) -> bool {
        let parts = [self.active, self.supervisors, self.significant_present];
        parts.iter().all(|part| *part <= self.len) && self.len <= self.slots.len()
    }

    /// Returns whether a child's neighbors link back to it, and its rank exceeds its predecessor's.
    #[cfg(debug_assertions)]
    pub(super) fn is_linked(&self, key: ChildKey) -> bool {
        let slot = &self.slots[key.index()];
        let is_before = match slot.earlier {
            NONE => self.first == key.index,
            earlier => {
                let earlier = &self.slots[earlier as usize];
                earlier.later == key.index && earlier.rank < slot.rank
            }
        };
        let is_behind = match slot.later {
            NONE => self.last == key.index,
            later => self.slots[later as usize].earlier == key.index,
        };
        is_before && is_behind
    }

    fn some_key(&self, index: u32) -> Option<ChildKey> {
        (index != NONE).then(|| self.key(index))
    }

    fn key(&self, index: u32) -> ChildKey {
        ChildKey {
            index,
            serial: self.slots[index as usize].serial,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ids(children: &Children<(), ()>) -> String {
        children
            .iter_in_start_order()
            .map(|(_, child)| &*child.spec.id)
            .collect::<Vec<_>>()
            .join(" ")
    }

    #[test]
    fn start_order_survives_removal_and_reuse_of_slots() {
        let mut children = Children::new(true, 0);
        let add =
            |children: &mut Children<(), ()>, id: &str| children.push(ChildSpec::worker(id), ());
        let keys: Vec<_> = ["a", "b", "c"]
            .map(|id| add(&mut children, id).expect("the id is free"))
            .into();
        children.reorder(&[keys[2]]);
        assert_eq!(ids(&children), "c a b");
        children.reorder(&keys);
        assert_eq!(ids(&children), "a b c");
        assert!(children.remove(keys[1]).is_some());
        assert_eq!(ids(&children), "a c");
        let d = add(&mut children, "d").expect("the id is free");
        assert_eq!(ids(&children), "a c d");
        assert_eq!(d.index(), keys[1].index());
        assert!(
            children.get(keys[1]).is_none(),
            "a dead key does not mean the child that took over its slot"
        );
        assert!(add(&mut children, "a").is_none(), "the id is taken");
        for key in [keys[0], keys[2], d] {
            assert!(children.remove(key).is_some());
        }
        assert_eq!((ids(&children), children.len()), (String::new(), 0));
        assert_eq!((children.first(), children.last()), (None, None));
    }

    #[test]
    fn group_origins_follow_the_start_order() {
        let mut children = Children::<(), ()>::new(true, 0);
        let add = |id| children.push(ChildSpec::worker(id), ());
        let [a, b, c] = ["a", "b", "c"].map(add).map(Option::unwrap);
        for key in [c, a, b] {
            children.add_group_origin(key);
        }
        assert_eq!(children.first_group_origin(), Some(a));

        children.ranks_given = u32::MAX - 1;
        children.reorder(&[c, b]);
        assert_eq!(children.first_group_origin(), Some(c));
        children.forget_first_group_origin();
        assert_eq!(children.first_group_origin(), Some(b));
        children.forget_first_group_origin();
        assert_eq!(children.first_group_origin(), Some(a));
    }

    #[test]
    fn ranks_keep_start_order_after_the_counter_overflows() {
        let mut children = Children::new(true, 0);
        let mut keys = Vec::new();
        for id in ["a", "b", "c", "d"] {
            children.ranks_given = children.ranks_given.max(u32::MAX - 3);
            keys.extend(children.push(ChildSpec::worker(id), ()));
        }
        assert!(children.remove(keys[0]).is_some());
        children.reorder(&[keys[3]]);
        assert!(children.push(ChildSpec::worker("e"), ()).is_some());
        let mut ranked: Vec<_> = children.in_slots(0..children.slot_count()).collect();
        ranked.sort_by_key(|(rank, _)| *rank);
        let ranked: Vec<_> = ranked.iter().map(|(_, child)| &*child.spec.id).collect();
        assert_eq!(
            (ranked.join(" "), ids(&children)),
            ("d b c e".into(), "d b c e".into())
        );
    }
}
