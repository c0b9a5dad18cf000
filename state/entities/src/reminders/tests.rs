//! A model-based test of the [`Machine`], and its memory bound.
//!
//! Random callers, entities, writes and crashes act on the machine. The model is a plain map of
//! the reminders that should exist, and each message carries a serial number that identifies it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use treewarden_test_support::seeds::{Random, for_seeds};

use super::machine::{Limits, Machine, Now, Outcome};
use super::record::{self, Encoded, Event, Record};
use crate::ticket::Ticket;

const LIMITS: Limits = Limits {
    attempts: 3,
    backoff: (Duration::from_millis(10), Duration::from_millis(15)),
    in_flight: 5,
    in_flight_per_entity: 2,
    step_bytes: 200,
};

fn at(ms: u64) -> Now {
    Now {
        elapsed: Duration::from_millis(ms),
        unix_ms: 1_800_000_000_000 + ms,
    }
}

/// A key and a name.
type Name = (String, String);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Model {
    /// The serial number and the failure count of each reminder.
    reminders: BTreeMap<Name, (u64, u32)>,
    remembered: BTreeSet<String>,
}

impl Model {
    fn of(machine: &Machine) -> Self {
        let entry = |record: &Record| {
            assert_eq!(record.is_dead, record.failures == LIMITS.attempts);
            (name_of(record), (serial_of(record), record.failures))
        };
        Self {
            reminders: machine.records().map(entry).collect(),
            remembered: machine.remembered().map(String::from).collect(),
        }
    }
}

fn name_of(record: &Record) -> Name {
    (record.key().into(), record.name().into())
}

fn serial_of(record: &Record) -> u64 {
    u64::from_le_bytes(record.message().try_into().unwrap())
}

/// A message in the queue or the handler of an entity.
struct Sent {
    id: u64,
    name: Name,
    serial: u64,
    ticket: Arc<Ticket>,
    has_started: bool,
}

struct World {
    random: Random,
    ms: u64,
    machine: Machine,
    model: Model,
    /// The model at the last time when everything was durable.
    durable: Model,
    /// The earliest time at which each serial number may be delivered.
    not_before: Vec<u64>,
    sent: Vec<Sent>,
    /// The journal. The first `snapshot.0` events count as deleted.
    events: Vec<Encoded>,
    snapshot: (u64, Vec<u8>),
}

impl World {
    fn new(seed: u64) -> Self {
        Self {
            random: Random::new(seed),
            ms: 0,
            machine: Machine::new(LIMITS),
            model: Model::default(),
            durable: Model::default(),
            not_before: Vec::new(),
            sent: Vec::new(),
            events: Vec::new(),
            snapshot: (0, record::empty_snapshot(0)),
        }
    }

    fn step(&mut self) {
        let name = (
            self.random.below(4).to_string(),
            self.random.below(6).to_string(),
        );
        match self.random.below(100) {
            0..22 => self.set(name),
            22..30 => self.cancel(&name),
            30..33 => {
                let is_remembered = self.random.one_in(2);
                self.machine.remember(&name.1, is_remembered);
                if is_remembered {
                    self.model.remembered.insert(name.1);
                } else {
                    self.model.remembered.remove(&name.1);
                };
            }
            33..48 => self.commit(),
            48..60 => self.dispatch(),
            60..88 if !self.sent.is_empty() => {
                let index = self.random.below(self.sent.len() as u64) as usize;
                let succeeds = self.random.one_in(2);
                self.run_entity(index, succeeds);
            }
            97 => self.retry_dead(),
            98 => {
                let before = self.model.reminders.len();
                let is_live = |_: &Name, entry: &mut (u64, u32)| entry.1 < LIMITS.attempts;
                self.model.reminders.retain(is_live);
                let discarded = before - self.model.reminders.len();
                assert_eq!(self.machine.discard_dead(), discarded);
            }
            99 => self.crash(),
            _ => self.ms += self.random.below(15),
        }
        assert_eq!(Model::of(&self.machine), self.model);
    }

    fn set(&mut self, name: Name) {
        let serial = self.not_before.len() as u64;
        let delay = self.random.below(20);
        self.not_before.push(self.ms + delay);
        let record = Record::new(&name.0, &name.1, ("serial", 1), &serial.to_le_bytes());
        self.machine
            .set(record, Duration::from_millis(delay), at(self.ms));
        self.model.reminders.insert(name, (serial, 0));
    }

    fn cancel(&mut self, name: &Name) {
        let is_running = |serial| {
            let mut sent = self.sent.iter();
            sent.any(|sent| sent.serial == serial && sent.has_started)
        };
        let removed = self.model.reminders.remove(name);
        let expected = removed.is_some_and(|(serial, _)| !is_running(serial));
        assert_eq!(self.machine.cancel(&name.0, &name.1), expected);
    }

    fn retry_dead(&mut self) {
        let mut retried = 0;
        for (serial, failures) in self.model.reminders.values_mut() {
            if *failures == LIMITS.attempts {
                *failures = 0;
                self.not_before[*serial as usize] = 0;
                retried += 1;
            }
        }
        assert_eq!(self.machine.retry_dead(at(self.ms)), retried);
    }

    fn commit(&mut self) {
        self.machine.compact();
        while let Some((last, events)) = self.machine.log.next_append() {
            assert_eq!(last, self.events.len() as u64);
            let count = events.len();
            self.events.extend_from_slice(events);
            self.machine.log.appended(count);
        }
        self.durable = self.model.clone();
        // The truncation may be delayed, or be lost in a crash.
        if let Some(sequence) = self.machine.log.next_truncation()
            && !self.random.one_in(4)
        {
            self.snapshot = (sequence, record::empty_snapshot(self.machine.last_id()));
            self.machine.log.truncated();
            assert_eq!(Model::of(&self.recover(Machine::new(LIMITS))), self.model);
        }
    }

    fn dispatch(&mut self) {
        while let Some((record, ticket)) = self.machine.dispatch(at(self.ms)) {
            let name = name_of(record);
            let serial = serial_of(record);
            assert_eq!(self.durable.reminders[&name], (serial, record.failures));
            assert!(!record.is_dead && self.not_before[serial as usize] <= self.ms);
            assert!(self.sent.iter().all(|sent| sent.serial != serial));
            let to_entity = self.sent.iter().filter(|sent| sent.name.0 == name.0);
            assert!(to_entity.count() < LIMITS.in_flight_per_entity);
            assert!(self.sent.len() < LIMITS.in_flight);
            self.sent.push(Sent {
                id: record.id,
                name,
                serial,
                ticket,
                has_started: false,
            });
        }
    }

    /// Starts the handler of a message, or ends it.
    fn run_entity(&mut self, index: usize, succeeds: bool) {
        let sent = &mut self.sent[index];
        let current = self.model.reminders.get_mut(&sent.name);
        let current = current.filter(|(serial, _)| *serial == sent.serial);
        let outcome = match (sent.has_started, succeeds) {
            (false, _) if sent.ticket.start() => {
                assert!(current.is_some(), "it was handled, cancelled or replaced");
                sent.has_started = true;
                return;
            }
            (false, _) => Outcome::Withdrawn,
            (true, true) => Outcome::Handled,
            (true, false) => Outcome::Failed,
        };
        let mut dies = false;
        match (outcome, current) {
            (Outcome::Handled, Some(_)) => drop(self.model.reminders.remove(&sent.name)),
            (Outcome::Failed, Some((serial, failures))) => {
                *failures += 1;
                dies = *failures == LIMITS.attempts;
                self.not_before[*serial as usize] = self.ms + (5 << *failures).min(15);
            }
            _ => {}
        }
        let id = self.sent.swap_remove(index).id;
        let dead = self.machine.settle(id, outcome, at(self.ms));
        assert_eq!(dead.is_some(), dies);
    }

    /// Restarts the scheduler alone, or with the entities. Unwritten events are lost.
    fn crash(&mut self) {
        let mut next = Machine::new(LIMITS);
        if self.random.one_in(2) {
            next.adopt(self.machine.stop());
        } else {
            self.sent.clear();
        }
        for (name, entry) in &self.durable.reminders {
            if self.model.reminders.get(name) != Some(entry) {
                self.not_before[entry.0 as usize] = 0;
            }
        }
        // A failure and a retry of the dead letters can cancel out.
        for (serial, _) in self.model.reminders.values().filter(|entry| entry.1 > 0) {
            self.not_before[*serial as usize] = 0;
        }
        self.machine = self.recover(next);
        self.model = self.durable.clone();
    }

    fn recover(&self, mut machine: Machine) -> Machine {
        let (sequence, snapshot) = &self.snapshot;
        let (last_id, events) = record::decode_snapshot("reminders", 1, snapshot).unwrap();
        machine.restore(last_id, events, at(self.ms));
        machine.log.recovered(*sequence, snapshot.len());
        for (event, sequence) in self.events.iter().zip(1..).skip(*sequence as usize) {
            let decoded = Event::decode(event.name, 1, &event.payload).unwrap();
            machine.replay(decoded, at(self.ms));
            machine.log.recovered(sequence, event.payload.len());
        }
        machine
    }

    /// Lets all handlers succeed. Only dead letters may remain, in a short journal.
    fn finish(mut self) {
        for _ in 0..100 {
            self.ms += 5;
            self.commit();
            self.dispatch();
            while !self.sent.is_empty() {
                self.run_entity(0, true);
            }
        }
        let dead = self.model.reminders.len();
        assert_eq!(self.machine.counts(), [0, dead as u64]);
        let kept = self.events.len() - self.snapshot.0 as usize;
        assert!(kept <= 8 * dead + 25, "{kept} events for {dead} reminders");
    }
}

#[test]
fn machine_agrees_with_the_model_in_random_histories() {
    for_seeds(40, |seed| {
        let mut world = World::new(seed);
        for _ in 0..200 + world.random.below(600) {
            world.step();
        }
        world.finish();
    });
}

/// The default count is just above a doubling of the table, which is the worst case.
#[test]
fn reminder_uses_at_most_200_bytes_beyond_its_payload() {
    let count: usize =
        std::env::var("TREEWARDEN_REMINDERS").map_or(16_385, |text| text.parse().unwrap());
    let mut machine = Machine::new(Limits::default());
    let name = "trial-over";
    let format = "over";
    let message = [0; 8];
    for number in 0..count {
        let record = Record::new(&format!("{number:036}"), name, (format, 1), &message);
        machine.set(record, Duration::from_secs(86_400), at(0));
        while let Some((_, events)) = machine.log.next_append() {
            let count = events.len();
            machine.log.appended(count);
        }
    }
    let payload = 36 + name.len() + message.len();
    let overhead = machine.heap_bytes() / count - payload;
    assert!(overhead <= 200, "{overhead} bytes per reminder");
}
