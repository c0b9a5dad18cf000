//! Writes the sender's events to the outbox journals, in order and with one append in flight.

use std::collections::VecDeque;

use tokio::time::Instant;

use super::dead_letters::dead;
use super::outbox::Inner;
use super::record::{DEAD, DONE, Letter, VERSION, numbers};
use crate::{AppendError, Appending, Expected, Journal, NewEvent, ReadError};

/// An append has at most `EVENTS` events, and exceeds `BYTES` by at most one event.
const EVENTS: usize = 1024;
const BYTES: usize = 1 << 20;

/// Events that are not known to be durable.
#[derive(Debug, Default)]
pub struct Unwritten {
    events: VecDeque<Record>,
    /// The append in flight, with the number of `events` that it covers.
    writing: Option<(Appending, usize)>,
    not_before: Option<Instant>,
}

#[derive(Debug)]
struct Record {
    name: &'static str,
    payload: Vec<u8>,
    /// An event for the dead-letter journal, which is written in the same transaction.
    dead: Option<Vec<u8>>,
}

impl Unwritten {
    /// Adds an event.
    pub fn push(&mut self, name: &'static str, payload: Vec<u8>) {
        self.events.push_back(Record {
            name,
            payload,
            dead: None,
        });
    }

    /// Adds the events that mark a letter as done and record it as a dead letter.
    pub fn push_dead(&mut self, id: u64, letter: &Letter<'_>, reason: &str) {
        self.events.push_back(Record {
            name: DONE,
            payload: numbers(&[id]),
            dead: Some(dead(letter, reason)),
        });
    }

    /// Starts an append, unless one is in flight or a retry is not due yet.
    pub(super) fn write(&mut self, journals: &Inner, now: Instant) {
        if self.writing.is_some() || self.events.is_empty() || self.next_at() > Some(now) {
            return;
        }
        self.not_before = None;
        let mut bytes = 0;
        let fits = |record: &&Record| {
            let has_room = bytes < BYTES;
            bytes += record.payload.len() + record.dead.as_ref().map_or(0, Vec::len);
            has_room
        };
        let now: Vec<&Record> = self.events.iter().take(EVENTS).take_while(fits).collect();
        let events = now
            .iter()
            .map(|record| NewEvent::new(record.name, VERSION, &record.payload));
        let events: Vec<_> = events.collect();
        let dead = now.iter().filter_map(|record| record.dead.as_ref());
        let dead: Vec<_> = dead
            .map(|dead| NewEvent::new(DEAD, VERSION, dead))
            .collect();
        let mut transaction = journals.letters.store().transaction();
        transaction = transaction.append(&journals.letters, Expected::Any, &events);
        if !dead.is_empty() {
            transaction = transaction.append(&journals.dead, Expected::Any, &dead);
        }
        self.writing = Some((transaction.commit(), now.len()));
    }

    /// Returns whether events are in flight or ready to be written. Events that wait for disk space
    /// do not count.
    pub fn is_writing(&self) -> bool {
        self.writing.is_some() || (!self.events.is_empty() && self.not_before.is_none())
    }

    /// Waits for the append in flight, or forever if there is none. After an error, the events are
    /// kept for a retry. This is cancel safe.
    pub async fn written(&mut self) -> Result<(), AppendError> {
        let Some((appending, count)) = &mut self.writing else {
            return std::future::pending().await;
        };
        let outcome = appending.await;
        let count = *count;
        self.writing = None;
        outcome?;
        self.events.drain(..count);
        Ok(())
    }

    /// Delays the next append until `at`.
    pub fn wait_until(&mut self, at: Instant) {
        self.not_before = Some(at);
    }

    /// Returns when the next append may start, if it is delayed.
    pub fn next_at(&self) -> Option<Instant> {
        self.not_before
    }
}

/// Returns the sequence number of a journal's first remaining event, or of its next event if it has
/// none.
pub(super) async fn follow_from(journal: &Journal) -> Result<u64, ReadError> {
    match journal.replay(1..=1).next().await {
        Ok(_) => Ok(1),
        Err(ReadError::Gone { first }) => Ok(first),
        Err(error) => Err(error),
    }
}
