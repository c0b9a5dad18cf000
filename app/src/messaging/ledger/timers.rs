//! The names and the due times of a ledger's timers.

use std::ops::Bound;
use std::time::{Duration, Instant};

use treewarden_persistence::actor::CodecError;

use super::{DELAY_MAX, Ledger, TimerName};
use crate::messaging::records::{self, Record, TimerSet};
use crate::messaging::table::Now;
use crate::messaging::timer_names::is_internal;

impl Ledger {
    /// Adds a timer that was set, copied or returned.
    pub(super) fn add_timer(
        &mut self,
        sequence: u64,
        bytes: &[u8],
        now: Now,
    ) -> Result<(), CodecError> {
        let letter = records::letter(bytes)?;
        let timer = TimerSet::of_letter(&letter)?;
        let id = if letter.id == 0 { sequence } else { letter.id };
        let may_leave = !is_internal(&timer.name);
        let name: TimerName = (timer.entity.into(), timer.name.into());
        let other = self.timers.get(&name).copied();
        if other > Some(id) || !self.distant.is_live(&name, id) {
            self.stale_copies.push(id);
            return Ok(());
        }
        if timer.replaces && id == sequence {
            self.end_timer(name.clone(), sequence, now.instant);
        } else if let Some(older) = other {
            self.end(older, now.instant);
        }
        self.timers.insert(name.clone(), id);
        self.timer_names.insert(id, name);
        let left_ms = letter.queued_ms.saturating_sub(now.unix_ms);
        let delay = Duration::from_millis(left_ms.min(timer.delay_ms.unwrap_or(u64::MAX)));
        self.queue.queued(sequence, bytes);
        let valid_from_ms = timer.schedule.map_or(0, |it| it.valid_from_ms());
        let due = match timer.is_absolute {
            true => self
                .wall_timers
                .add(id, valid_from_ms..letter.queued_ms, now),
            false => (self.distant.arriving.get(&id).copied())
                .unwrap_or(now.instant + delay.min(DELAY_MAX)),
        };
        if may_leave {
            self.distant.add(id, due, now.instant);
        }
        self.queue.schedule(id, due);
        self.deadlines.extend(timer.activity.map(|_| (id, due)));
        Ok(())
    }

    /// Ends the timer that the event `sequence` cancels or replaces, in memory or on disk.
    pub(super) fn end_timer(&mut self, name: TimerName, sequence: u64, now: Instant) {
        let id = self.timers.get(&name).copied();
        match id {
            _ if is_internal(&name.1) => {}
            Some(id) if !self.is_loaded() => {
                drop(self.distant.replayed.insert(id, (name, sequence)))
            }
            Some(id) if !self.distant.leaving.contains(&id) => {}
            _ => self.distant.change(name, sequence),
        }
        if let Some(id) = id {
            self.end(id, now);
        }
    }

    /// Returns the ID of a pending timer.
    pub(in crate::messaging) fn timer(&self, entity: &str, name: &str) -> Option<u64> {
        self.timers.get(&(entity.into(), name.into())).copied()
    }

    /// Returns when the timer of an activity is due.
    pub(in crate::messaging) fn deadline(&self, id: u64) -> Option<Instant> {
        self.deadlines.get(&id).copied()
    }

    /// Returns the names of the pending timers of an entity.
    pub(in crate::messaging) fn timers_of(&self, entity: &str) -> impl Iterator<Item = &str> {
        let first: TimerName = (entity.into(), "".into());
        let timers = self
            .timers
            .range((Bound::Included(first), Bound::Unbounded));
        let timers = timers.take_while(move |((other, _), _)| **other == *entity);
        timers.map(|((_, name), _)| &**name)
    }

    /// Moves the timers that follow the wall clock, if that was set. It precedes each
    /// [`begin`](Self::begin).
    pub(in crate::messaging) fn follow_clock(&mut self, now: Now) {
        for id in self.wall_timers.diverged(now) {
            self.distant.rescheduled(id);
            if !self.tried.contains_key(&id) {
                self.release_entity(id, now.instant);
                self.queue
                    .schedule(id, self.wall_timers.waits_until(id).unwrap_or(now.instant));
            }
        }
    }

    /// Lets the next timer of an entity fire.
    pub(super) fn release_entity(&mut self, id: u64, now: Instant) {
        self.fire_earliest(id, false, now);
    }

    /// Passes the slot of the timer `id` to the entity's timer that was due first.
    pub(super) fn fire_earliest(&mut self, id: u64, is_candidate: bool, now: Instant) {
        let Some((entity, _)) = self.timer_names.get(&id) else {
            return;
        };
        let Some((firing, due)) = self.firing.get_mut(entity).filter(|entry| entry.0 == id) else {
            return;
        };
        due.retain(|other| *other != id && self.queue.contains(*other));
        due.extend(is_candidate.then_some(id));
        match due.iter().min_by_key(|&&id| (self.queue.queued_ms(id), id)) {
            Some(&next) => {
                *firing = next;
                self.queue.schedule(next, now);
            }
            None => drop(self.firing.remove(entity)),
        }
    }
}
