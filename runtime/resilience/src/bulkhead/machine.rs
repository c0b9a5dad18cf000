//! Who gets in, and who is next. No waker, no lock.
//!
//! Call [`WaitQueue::enter`], [`WaitQueue::leave`] or [`WaitQueue::give_back`]; after each of the last two, [`WaitQueue::poll_granted`] until it returns
//! `None`, and tell each.

use std::collections::VecDeque;
use std::fmt;

use super::BulkheadConfig;

/// Names a place in the queue.
pub(super) type Ticket = u64;

/// Permits, weight, and those who wait for them.
#[derive(Debug)]
pub(super) struct WaitQueue {
    permits: u32,
    /// More than there are permits, for a time, after there have been more.
    in_flight: u32,
    /// `u64::MAX` permits every weight, if weight is not counted.
    weight_left: u64,
    weight_max: Option<u64>,
    waiting_max: u32,
    /// In the order in which they came.
    waiting: VecDeque<(Ticket, u64)>,
    next_ticket: Ticket,
    refused: u64,
    gave_up: u64,
}

/// Who is where, for those who look from outside.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Occupancy {
    pub(crate) permits: u32,
    pub(crate) in_flight: u32,
    pub(crate) waiting: u32,
    pub(crate) weight_left: Option<u64>,
    /// Not let in, and not in the queue either; so far.
    pub(crate) refused: u64,
    /// Left before they used a permit; so far.
    pub(crate) gave_up: u64,
}

/// What became of somebody who came.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Entry {
    /// In, at once.
    Granted,
    /// In queue.
    Waiting(Ticket),
}

/// The reason why the bulkhead rejected a call. No permit was taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Full {
    /// No permit is free and the queue is full. Shed the call, or retry later.
    NoRoom {
        /// Callers in the queue before this one.
        waiting: u32,
    },
    /// The weight is above that of the whole pool: it would wait for ever. Split the call.
    TooHeavy {
        /// The requested weight.
        weight: u64,
        /// The maximum weight of the pool.
        weight_max: u64,
    },
    /// The call timed out in the queue.
    TimedOut,
}

impl fmt::Display for Full {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Full::NoRoom { waiting } => {
                write!(
                    f,
                    "the bulkhead is full and {waiting} are waiting: the call was rejected"
                )
            }
            Full::TooHeavy { weight, weight_max } => write!(
                f,
                "a weight of {weight} is above the bulkhead's {weight_max} and can never be admitted: split it"
            ),
            Full::TimedOut => {
                f.write_str("the bulkhead stayed full for too long: the call was rejected")
            }
        }
    }
}

impl std::error::Error for Full {}

impl WaitQueue {
    pub(super) fn new(config: BulkheadConfig) -> Self {
        Self {
            permits: config.permits,
            in_flight: 0,
            weight_left: config.weight_max.unwrap_or(u64::MAX),
            weight_max: config.weight_max,
            waiting_max: config.waiting_max,
            waiting: VecDeque::new(),
            next_ticket: 0,
            refused: 0,
            gave_up: 0,
        }
    }

    pub(super) fn occupancy(&self) -> Occupancy {
        Occupancy {
            permits: self.permits,
            in_flight: self.in_flight,
            waiting: self.waiting(),
            weight_left: self.weight_left(),
            refused: self.refused,
            gave_up: self.gave_up,
        }
    }

    /// From now on. Those who are in stay.
    pub(super) fn set_permits(&mut self, permits: u32) {
        self.permits = permits;
    }

    pub(super) fn permits_left(&self) -> u32 {
        self.permits.saturating_sub(self.in_flight)
    }

    pub(super) fn weight_left(&self) -> Option<u64> {
        self.weight_max.map(|_| self.weight_left)
    }

    pub(super) fn waiting(&self) -> u32 {
        // Bounded by `waiting_max`.
        self.waiting.len() as u32
    }

    /// Somebody comes. `may_wait` is false for those who would rather not wait.
    pub(super) fn enter(&mut self, weight: u64, may_wait: bool) -> Result<Entry, Full> {
        let weight = self.counted(weight);
        if let Some(weight_max) = self.weight_max.filter(|weight_max| weight > *weight_max) {
            self.refused += 1;
            return Err(Full::TooHeavy { weight, weight_max });
        }
        // Who comes later waits behind those in the queue, even if there is room for something so light.
        if self.waiting.is_empty() && self.has_room(weight) {
            self.take(weight);
            return Ok(Entry::Granted);
        }
        let waiting = self.waiting();
        if !may_wait || waiting >= self.waiting_max {
            self.refused += 1;
            return Err(Full::NoRoom { waiting });
        }
        let ticket = self.next_ticket;
        self.next_ticket += 1;
        self.waiting.push_back((ticket, weight));
        Ok(Entry::Waiting(ticket))
    }

    /// Somebody leaves the queue. False if the ticket is not in it, because it was granted.
    pub(super) fn leave(&mut self, ticket: Ticket) -> bool {
        self.gave_up += 1;
        // Tickets only rise along the queue.
        let position = self
            .waiting
            .binary_search_by_key(&ticket, |(ticket, _)| *ticket);
        position.is_ok_and(|position| self.waiting.remove(position).is_some())
    }

    /// A permit of this weight comes back.
    pub(super) fn give_back(&mut self, weight: u64) {
        self.in_flight -= 1;
        self.weight_left += self.counted(weight);
    }

    /// The next in the queue for whom there is room now. Nothing is granted while the first one has none.
    pub(super) fn poll_granted(&mut self) -> Option<Ticket> {
        let &(ticket, weight) = self.waiting.front()?;
        if !self.has_room(weight) {
            return None;
        }
        self.waiting.pop_front();
        self.take(weight);
        Some(ticket)
    }

    fn has_room(&self, weight: u64) -> bool {
        self.in_flight < self.permits && self.weight_left >= weight
    }

    fn take(&mut self, weight: u64) {
        self.in_flight += 1;
        self.weight_left -= weight;
    }

    fn counted(&self, weight: u64) -> u64 {
        if self.weight_max.is_some() { weight } else { 0 }
    }
}
