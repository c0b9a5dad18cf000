//! [`Timers`]: the policy of the queue of timers, with their names and due times.
//!
//! Unlike the other policies it is in this layer, because a transaction reads its entity's timers.

mod tracker;
mod wall;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;
use std::time::{Duration, Instant};

use treewarden_persistence::outbox::plumbing::VERSION;

pub(crate) use self::{tracker::*, wall::*};
use super::{Applied, Pending, Policy, QueueEvent, Terms};
use crate::base::{DELAY_MAX, Now};
use crate::protocol::{
    ActivityStage, ActivityTimer, REQUEST, RETURNED, Record, Tag, TimerEnded, TimerSet, envelope,
    id_of, is_internal,
};

/// The entity and the name of a timer.
pub(crate) type TimerName = (Arc<str>, Arc<str>);

#[derive(Default)]
pub(crate) struct Timers {
    ids: BTreeMap<TimerName, u64>,
    names: BTreeMap<u64, TimerName>,
    wall: WallTimers,
    pub(crate) tracker: Tracker,
    /// When the timers of activities are due.
    deadlines: BTreeMap<u64, Instant>,
    /// The entities with a timer in flight, and their other timers that are due.
    firing: BTreeMap<Arc<str>, (u64, Vec<u64>)>,
    /// The tags of the activities that have no outcome yet.
    pub(super) running: BTreeSet<u64>,
    /// The queues and tags of those that have got one, until their queue has noticed that.
    pub(super) stopped: Vec<(Arc<str>, u64)>,
}

/// Returns the activity that has a record for as long as this timer is pending.
pub(crate) fn running_activity(timer: &str) -> Option<ActivityTimer<'_>> {
    ActivityTimer::parse(timer)
        .filter(|activity| activity.stage == ActivityStage::Running && activity.function != REQUEST)
}

impl Timers {
    /// Adds a timer that an entity has set, a compaction has copied, or the mover has returned from
    /// its row on disk.
    ///
    /// The ID of a timer is the sequence number of the event that first set it. A copy and a
    /// returned timer keep that ID, so a higher ID means a newer timer. In the record of a timer,
    /// `queued_ms` is the Unix time at which it is due.
    fn add_timer(&mut self, pending: &mut Pending, event: QueueEvent<'_>) -> Applied {
        let sequence = event.sequence;
        let now = event.now;
        let record = envelope(event.payload)?;
        let timer = TimerSet::of_envelope(&record)?;
        let id = id_of(&record, sequence);
        // Internal timers stay in memory. Other timers may be evicted to rows on disk.
        let may_leave = !is_internal(&timer.name);
        let name: TimerName = (timer.entity.into(), timer.name.into());

        // A copy must not bring back a timer that has been replaced or has ended.
        let id_with_same_name = self.ids.get(&name).copied();
        if id_with_same_name > Some(id) || !self.tracker.is_live(&name, id) {
            pending.stale_copies.push(id);
            return Ok(());
        }

        // The replaced timer may be on disk, and `end_timer` marks its row as dead. Only the
        // original event does that. A copy or a returned timer only displaces one in memory.
        if timer.replaces && id == sequence {
            self.end_timer(pending, name.clone(), sequence, now.instant);
        } else if let Some(older) = id_with_same_name {
            pending.end(self, older, now.instant);
        }
        if let Some(activity) = running_activity(&name.1) {
            let tag = activity.key as u64;
            self.running.insert(tag);
            // Ending the replaced timer above has listed the activity as stopped, but it continues
            // with the new timer.
            self.stopped.pop_if(|stopped| stopped.1 == tag);
        }

        self.ids.insert(name.clone(), id);
        self.names.insert(id, name);
        let left_ms = record.queued_ms.saturating_sub(now.unix_ms);
        let delay = Duration::from_millis(left_ms.min(timer.delay_ms.unwrap_or(u64::MAX)));
        pending.records.queued(sequence, event.payload);
        let valid_from_ms = timer
            .schedule
            .map_or(0, |schedule| schedule.valid_from_ms());
        let due = if timer.is_absolute {
            // Before `valid_from_ms`, the due time is from a wrong clock, and the timer does not
            // wait for it.
            self.wall.add(id, valid_from_ms..record.queued_ms, now)
        } else {
            // `delay` is at most the whole delay, even if the wall clock has gone back.
            // A timer that returns from disk keeps the deadline that the mover has computed for it.
            (self.tracker.arriving.get(&id).copied()).unwrap_or(now.instant + delay.min(DELAY_MAX))
        };

        if may_leave {
            // The tracker makes a distant timer a candidate for eviction.
            self.tracker.add(id, due, now.instant);
        }
        pending.records.schedule(id, due);
        self.deadlines.extend(timer.activity.map(|_| (id, due)));
        Ok(())
    }

    /// Ends the timer that the event `sequence` cancels or replaces, in memory or on disk.
    fn end_timer(&mut self, pending: &mut Pending, name: TimerName, sequence: u64, now: Instant) {
        let id = self.ids.get(&name).copied();
        match id {
            _ if is_internal(&name.1) => {}
            Some(id) if !pending.is_loaded() => {
                drop(self.tracker.replayed.insert(id, (name, sequence)))
            }
            Some(id) if !self.tracker.leaving.contains(&id) => {}
            _ => self.tracker.change(name, sequence),
        }
        if let Some(id) = id {
            pending.end(self, id, now);
        }
    }

    /// Returns the ID of a pending timer.
    pub(crate) fn timer(&self, entity: &str, name: &str) -> Option<u64> {
        self.ids.get(&(entity.into(), name.into())).copied()
    }

    pub(super) fn name(&self, id: u64) -> Option<&str> {
        self.names.get(&id).map(|(_, name)| &**name)
    }

    /// Returns when the timer of an activity is due.
    pub(crate) fn deadline(&self, id: u64) -> Option<Instant> {
        self.deadlines.get(&id).copied()
    }

    /// Returns the names of the pending timers of an entity.
    pub(crate) fn timers_of(&self, entity: &str) -> impl Iterator<Item = &str> {
        let first: TimerName = (entity.into(), "".into());
        let timers = self.ids.range((Bound::Included(first), Bound::Unbounded));
        let timers = timers.take_while(move |((other, _), _)| **other == *entity);
        timers.map(|((_, name), _)| &**name)
    }

    /// Passes the slot of the timer `id` to the entity's timer that was due first.
    fn fire_earliest(&mut self, pending: &mut Pending, id: u64, is_candidate: bool, now: Instant) {
        let Some((entity, _)) = self.names.get(&id) else {
            return;
        };
        let Some((firing, due)) = self.firing.get_mut(entity).filter(|entry| entry.0 == id) else {
            return;
        };
        due.retain(|other| *other != id && pending.records.contains(*other));
        due.extend(is_candidate.then_some(id));
        match due
            .iter()
            .min_by_key(|&&id| (pending.records.queued_ms(id), id))
        {
            Some(&next) => {
                *firing = next;
                pending.records.schedule(next, now);
            }
            None => drop(self.firing.remove(entity)),
        }
    }
}

impl Policy for Timers {
    fn terms(&self) -> Terms {
        Terms {
            is_ended_by_receiver: true,
            ..Terms::default()
        }
    }

    fn add(&mut self, pending: &mut Pending, _: u64, event: QueueEvent<'_>) -> Applied {
        self.add_timer(pending, event)
    }

    fn apply(&mut self, pending: &mut Pending, event: QueueEvent<'_>) -> Applied {
        if (event.name, event.version) == (RETURNED, VERSION) {
            return self.add_timer(pending, event);
        }
        let ended = TimerEnded::decode(event.name, event.version, event.payload)?;
        let name = (ended.entity.into(), ended.name.into());
        self.end_timer(pending, name, event.sequence, event.now.instant);
        Ok(())
    }

    fn done(&mut self, id: u64) {
        self.tracker.done(id);
    }

    fn remove(&mut self, pending: &mut Pending, id: u64, now: Instant) {
        self.release(pending, id, now);
        if let Some(name) = self.names.remove(&id) {
            if let Some(activity) = running_activity(&name.1) {
                let tag = activity.key as u64;
                self.running.remove(&tag);
                // Until then, no queue has looked up any of its records.
                if pending.is_loaded() {
                    self.stopped.push((activity.queue(), tag));
                }
            }
            self.ids.remove(&name);
            self.deadlines.remove(&id);
            self.wall.remove(id);
            self.tracker.remove(id);
        }
    }

    fn first_needed(&self) -> Option<u64> {
        self.tracker.first_unswept()
    }

    fn account<'a>(&self, _: &'a Pending, _: u64) -> Option<(&'a Arc<str>, Tag)> {
        None
    }

    fn entity<'a>(&'a self, _: &'a Pending, id: u64) -> Option<&'a Arc<str>> {
        self.names.get(&id).map(|name| &name.0)
    }

    fn follow_clock(&mut self, pending: &mut Pending, now: Now) -> bool {
        if self.wall.is_empty() {
            return false;
        }
        for id in self.wall.diverged(now) {
            self.tracker.rescheduled(id);
            if !pending.is_tried(id) {
                self.release(pending, id, now.instant);
                let due = self.wall.waits_until(id).unwrap_or(now.instant);
                pending.records.schedule(id, due);
            }
        }
        true
    }

    fn admit(&mut self, pending: &mut Pending, id: u64, now: Instant) -> bool {
        self.tracker.remove(id);
        if let Some(due) = self.wall.waits_until(id).filter(|due| *due > now)
            && !pending.is_tried(id)
        {
            self.release(pending, id, now);
            pending.records.schedule(id, due);
            return false;
        }
        // One timer of an entity fires at a time, so a stalled entity takes only one slot.
        if let Some((entity, _)) = self.names.get(&id) {
            let (firing, due) = self.firing.entry(entity.clone()).or_insert((id, vec![]));
            if *firing != id {
                due.push(id);
                pending.records.schedule(id, now + DELAY_MAX);
                return false;
            }
        }
        true
    }

    fn begin(&mut self, pending: &Pending, id: u64) -> bool {
        pending.records.queued_ms(id) <= Some(pending.inherited.due_ms)
    }

    /// Lets the next timer of the entity fire.
    fn release(&mut self, pending: &mut Pending, id: u64, now: Instant) {
        self.fire_earliest(pending, id, false, now);
    }

    fn resume(&mut self, pending: &mut Pending, id: u64, now: Instant) {
        self.fire_earliest(pending, id, true, now);
    }

    fn target(&self, _: &Pending, id: u64) -> String {
        let (entity, name) = self.names.get(&id).cloned().unwrap_or_default();
        format!("timer {:?} of {entity:?}", ActivityTimer::shown(&name))
    }

    fn oldest_ms(&self, pending: &Pending) -> Option<u64> {
        let tried = pending.tried.keys();
        tried.filter_map(|&id| pending.records.queued_ms(id)).min()
    }
}
