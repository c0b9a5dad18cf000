//! The sans-I/O state machine of the reminders in one journal.
//!
//! Invariants:
//!
//! - Each reminder is in exactly one state: scheduled (`due`), waiting for capacity of its entity
//!   (`blocked`), in flight, or dead.
//! - A delivery stays in flight until its receipt reports the outcome, however long that takes and
//!   even if its reminder is removed. There is no timeout, so a slow entity gets no duplicates.
//! - Nothing is dispatched while events are unwritten, so every delivered id is durable.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use treewarden_base::backoff::grown;

use super::log::{Log, weight};
use super::record::{Encoded, Event, Record};
use super::table::{Entry, Table};
use crate::ticket::Ticket;

/// Longer delays are shortened to this, which every clock can represent.
pub(super) const DELAY_MAX: Duration = Duration::from_secs(100 * 365 * 24 * 3600);

/// The limits of a [`Machine`]. Only tests use other values than the defaults.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    /// A reminder becomes a dead letter after this many failed deliveries.
    pub(super) attempts: u32,
    /// The first and the longest pause after a failure.
    pub(super) backoff: (Duration, Duration),
    pub(super) in_flight: usize,
    /// This keeps a stalled entity from using all of `in_flight`.
    pub(super) in_flight_per_entity: usize,
    /// See [`Log`].
    pub(super) step_bytes: u64,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            attempts: 16,
            backoff: (Duration::from_secs(1), Duration::from_secs(3600)),
            in_flight: 4096,
            in_flight_per_entity: 16,
            step_bytes: 256 << 10,
        }
    }
}

/// The current time. The monotonic clock schedules, and the wall clock is stored for restarts.
#[derive(Clone, Copy, Debug)]
pub(super) struct Now {
    pub(super) elapsed: Duration,
    pub(super) unix_ms: u64,
}

impl Now {
    /// Returns the monotonic time after `delay`, in nanoseconds.
    fn after(self, delay: Duration) -> u64 {
        (self.elapsed + delay.min(DELAY_MAX)).as_nanos() as u64
    }
}

/// The result of one delivery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Handled,
    /// The handler failed, or the entity did not accept the message.
    Failed,
    /// The delivery was withdrawn before a handler started. This does not count as an attempt.
    Withdrawn,
}

/// A delivery whose outcome is not known yet.
#[derive(Debug)]
pub(super) struct Delivery {
    /// The hash of the key's text.
    entity: u64,
    ticket: Arc<Ticket>,
}

/// Deliveries by the id of their reminder.
pub(super) type InFlight = BTreeMap<u64, Delivery>;

#[derive(Debug)]
pub(super) struct Machine {
    limits: Limits,
    table: Table,
    remembered: BTreeSet<Box<str>>,
    last_id: u64,
    dead: usize,
    /// The size of the events that describe the current state.
    live_bytes: u64,
    pub(super) log: Log,
    /// The time and id of each scheduled reminder.
    due: BTreeSet<(u64, u64)>,
    /// The entity, time and id of each due reminder whose entity has reached its limit.
    blocked: BTreeSet<(u64, u64, u64)>,
    in_flight: InFlight,
    in_flight_per_entity: HashMap<u64, usize>,
}

impl Machine {
    /// Creates an empty machine, which [`replay`](Self::replay) fills.
    pub(super) fn new(limits: Limits) -> Self {
        Self {
            limits,
            table: Table::default(),
            remembered: BTreeSet::new(),
            last_id: 0,
            dead: 0,
            live_bytes: 0,
            log: Log::new(limits.step_bytes),
            due: BTreeSet::new(),
            blocked: BTreeSet::new(),
            in_flight: InFlight::new(),
            in_flight_per_entity: HashMap::new(),
        }
    }

    /// Takes over the deliveries of the previous incarnation. Call it before the recovery.
    pub(super) fn adopt(&mut self, in_flight: InFlight) {
        for delivery in in_flight.values() {
            *self
                .in_flight_per_entity
                .entry(delivery.entity)
                .or_default() += 1;
        }
        self.in_flight = in_flight;
    }

    /// Withdraws the deliveries that have not started, and returns all for the next incarnation.
    pub(super) fn stop(&mut self) -> InFlight {
        for delivery in self.in_flight.values() {
            delivery.ticket.withdraw();
        }
        std::mem::take(&mut self.in_flight)
    }

    /// Applies the contents of a snapshot.
    pub(super) fn restore(&mut self, last_id: u64, events: Vec<Event<'_>>, now: Now) {
        self.last_id = last_id;
        for event in events {
            self.replay(event, now);
        }
    }

    /// Applies a stored event.
    pub(super) fn replay(&mut self, event: Event<'_>, now: Now) {
        match event {
            Event::Set(record) => {
                if let Some(replaced) = self.table.find(record.key(), record.name()) {
                    self.remove(replaced);
                }
                let delay = Duration::from_millis(record.due_ms.saturating_sub(now.unix_ms));
                self.insert(record, now.after(delay));
            }
            Event::Gone(id) => drop(self.remove(id)),
            Event::Remembered(key, is_remembered) => drop(self.mark(key, is_remembered)),
        }
    }

    /// Sets a reminder, and replaces the one with the same key and name.
    pub(super) fn set(&mut self, mut record: Record, delay: Duration, now: Now) {
        if let Some(replaced) = self.table.find(record.key(), record.name()) {
            self.withdraw(replaced);
            self.remove(replaced);
        }
        record.id = self.last_id + 1;
        self.schedule(record, delay, now);
    }

    /// Removes a reminder. Returns `true` if it existed and no handler is running for it.
    pub(super) fn cancel(&mut self, key: &str, name: &str) -> bool {
        let Some(id) = self.table.find(key, name) else {
            return false;
        };
        self.delete(id);
        self.withdraw(id)
    }

    /// Removes all reminders of an entity, and forgets it. Returns the number of reminders.
    pub(super) fn cancel_all(&mut self, key: &str) -> usize {
        let own = self.records().filter(|record| record.key() == key);
        let ids: Vec<_> = own.map(|record| record.id).collect();
        for id in &ids {
            self.delete(*id);
            self.withdraw(*id);
        }
        self.remember(key, false);
        ids.len()
    }

    pub(super) fn remember(&mut self, key: &str, is_remembered: bool) {
        if self.mark(key, is_remembered) {
            self.log.push(Encoded::remembered(key, is_remembered));
        }
    }

    /// Schedules all dead letters again, and returns their number.
    pub(super) fn retry_dead(&mut self, now: Now) -> usize {
        let ids = self.dead_ids();
        for id in &ids {
            if let Some(mut record) = self.remove(*id) {
                record.failures = 0;
                record.is_dead = false;
                self.schedule(record, Duration::ZERO, now);
            }
        }
        ids.len()
    }

    /// Deletes all dead letters, and returns their number.
    pub(super) fn discard_dead(&mut self) -> usize {
        let ids = self.dead_ids();
        for id in &ids {
            self.delete(*id);
        }
        ids.len()
    }

    /// Starts the next due delivery, if the limits allow one.
    pub(super) fn dispatch(&mut self, now: Now) -> Option<(&Record, Arc<Ticket>)> {
        while self.next_due()? <= now.elapsed && self.log.is_durable() {
            let (at, id) = self.due.pop_first()?;
            let record = &self.table.get(id).expect("it is scheduled").record;
            let entity = entity_of(record);
            let count = self.in_flight_per_entity.entry(entity).or_default();
            if *count >= self.limits.in_flight_per_entity {
                self.blocked.insert((entity, at, id));
                continue;
            }
            *count += 1;
            let ticket = Arc::new(Ticket::default());
            let delivery = Delivery {
                entity,
                ticket: ticket.clone(),
            };
            self.in_flight.insert(id, delivery);
            return Some((record, ticket));
        }
        None
    }

    /// Returns when the next reminder is due, unless it must wait for an outcome anyway.
    pub(super) fn next_due(&self) -> Option<Duration> {
        let (at, _) = self.due.first()?;
        (self.in_flight.len() < self.limits.in_flight).then(|| Duration::from_nanos(*at))
    }

    /// Records the outcome of a delivery. Returns the reminder if it became a dead letter.
    pub(super) fn settle(&mut self, id: u64, outcome: Outcome, now: Now) -> Option<&Record> {
        let Delivery { entity, .. } = self.in_flight.remove(&id)?;
        match self.in_flight_per_entity.get_mut(&entity) {
            Some(count) if *count > 1 => *count -= 1,
            _ => drop(self.in_flight_per_entity.remove(&entity)),
        }
        // The entity has capacity for another delivery, whatever has become of this reminder.
        self.unblock(entity);

        let (first_pause, longest_pause) = self.limits.backoff;
        // The reminder may have been cancelled or replaced in the meantime.
        let entry = self.table.get_mut(id)?;
        match outcome {
            Outcome::Handled => self.delete(id),
            // No attempt was made, so the stored record is unchanged and no event is written. The
            // pause prevents a busy loop while the shard is not open here.
            Outcome::Withdrawn => {
                entry.at = now.after(first_pause);
                self.due.insert((entry.at, id));
            }
            Outcome::Failed => {
                let mut record = self.remove(id)?;
                record.failures = record.failures.saturating_add(1);
                record.is_dead = record.failures >= self.limits.attempts;
                // A dead letter is stored but never dispatched, so it needs no pause. Otherwise the
                // pause doubles with each failure.
                let pause = if record.is_dead {
                    Duration::ZERO
                } else {
                    grown(first_pause, longest_pause, 2.0, record.failures)
                };
                self.schedule(record, pause, now);
            }
        }

        let record = &self.table.get(id)?.record;
        record.is_dead.then_some(record)
    }

    /// Runs one step of a compaction, if one is needed.
    pub(super) fn compact(&mut self) {
        self.log
            .compact(&self.table, &self.remembered, self.live_bytes);
    }

    pub(super) fn last_id(&self) -> u64 {
        self.last_id
    }

    pub(super) fn records(&self) -> impl Iterator<Item = &Record> {
        self.table.records()
    }

    pub(super) fn remembered(&self) -> impl Iterator<Item = &str> {
        self.remembered.iter().map(|key| &**key)
    }

    /// Returns the number of pending reminders and the number of dead letters.
    pub(super) fn counts(&self) -> [u64; 2] {
        [(self.table.len() - self.dead) as u64, self.dead as u64]
    }

    /// Returns an upper bound on the memory of the scheduled reminders.
    #[cfg(test)]
    pub(super) fn heap_bytes(&self) -> usize {
        // A B-tree node of the standard library has 11 slots, of which it uses at least 5. A leaf
        // has 16 more bytes and an inner node 112, and the allocator adds 16.
        let leaves = self.due.len().div_ceil(6);
        let node = 11 * size_of::<(u64, u64)>() + 16;
        self.table.heap_bytes() + leaves * (node + 16) + leaves.div_ceil(5) * (node + 112)
    }

    fn schedule(&mut self, mut record: Record, delay: Duration, now: Now) {
        let delay_ms = delay.min(DELAY_MAX).as_millis() as u64;
        record.due_ms = now.unix_ms.saturating_add(delay_ms);
        self.log.push(Encoded::set(&record));
        self.insert(record, now.after(delay));
    }

    fn delete(&mut self, id: u64) {
        self.remove(id);
        self.log.push(Encoded::gone(id));
    }

    fn insert(&mut self, record: Record, at: u64) {
        self.last_id = self.last_id.max(record.id);
        self.live_bytes += weight(record.encoded_len());
        if record.is_dead {
            self.dead += 1;
        } else if !self.in_flight.contains_key(&record.id) {
            self.due.insert((at, record.id));
        }
        self.table.insert(Entry { record, at });
    }

    fn remove(&mut self, id: u64) -> Option<Record> {
        let Entry { record, at } = self.table.remove(id)?;
        self.live_bytes -= weight(record.encoded_len());
        self.dead -= usize::from(record.is_dead);
        let was_scheduled = self.due.remove(&(at, id));
        if !self.blocked.is_empty() {
            let entity = entity_of(&record);
            self.blocked.remove(&(entity, at, id));
            if was_scheduled {
                // It may have been unblocked just now, and the next one takes its place.
                self.unblock(entity);
            }
        }
        Some(record)
    }

    /// Returns `false` if a handler has already received the reminder.
    fn withdraw(&self, id: u64) -> bool {
        let delivery = self.in_flight.get(&id);
        delivery.is_none_or(|delivery| delivery.ticket.withdraw())
    }

    /// Schedules the first blocked reminder of an entity.
    fn unblock(&mut self, entity: u64) {
        let of_entity = (entity, 0, 0)..=(entity, u64::MAX, u64::MAX);
        if let Some(&(_, at, id)) = self.blocked.range(of_entity).next() {
            self.blocked.remove(&(entity, at, id));
            self.due.insert((at, id));
        }
    }

    /// Adds or removes a remembered key, and returns whether that changed the set.
    fn mark(&mut self, key: &str, is_remembered: bool) -> bool {
        let bytes = weight(8 + key.len());
        if is_remembered && self.remembered.insert(key.into()) {
            self.live_bytes += bytes;
        } else if !is_remembered && self.remembered.remove(key) {
            self.live_bytes -= bytes;
        } else {
            return false;
        }
        true
    }

    fn dead_ids(&self) -> Vec<u64> {
        let dead = self.records().filter(|record| record.is_dead);
        dead.map(|record| record.id).collect()
    }
}

fn entity_of(record: &Record) -> u64 {
    crate::key::hash_text(record.key())
}
