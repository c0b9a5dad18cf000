//! The sans-I/O admission queue of a bulkhead. It has no wakers and no lock.
//!
//! The operations are [`WaitQueue::enter`], [`WaitQueue::leave`] and [`WaitQueue::give_back`].
//! After either of the last two, call [`WaitQueue::poll_granted`] until it returns `None`, and wake
//! each granted caller.

use std::collections::VecDeque;
use std::fmt;

use super::BulkheadConfig;

/// Identifies a caller in the queue.
pub(super) type Ticket = u64;

/// The permits, the weight, and the callers that wait for them.
#[derive(Debug)]
pub(super) struct WaitQueue {
    permits: u32,
    /// Can temporarily exceed `permits` after that number was lowered.
    in_flight: u32,
    /// `u64::MAX` if weight is not counted.
    weight_left: u64,
    weight_max: Option<u64>,
    waiting_max: u32,
    /// The waiting callers and their weights, in arrival order.
    waiting: VecDeque<(Ticket, u64)>,
    next_ticket: Ticket,
    refused: u64,
    gave_up: u64,
}

/// A snapshot of the bulkhead for monitoring.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Occupancy {
    pub(crate) permits: u32,
    pub(crate) in_flight: u32,
    pub(crate) waiting: u32,
    pub(crate) weight_left: Option<u64>,
    /// The total number of rejected calls.
    pub(crate) refused: u64,
    /// The total number of callers that left before they used a permit.
    pub(crate) gave_up: u64,
}

/// The result of a call that was not rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Entry {
    /// The call was admitted immediately.
    Granted,
    /// The call was queued.
    Waiting(Ticket),
}

/// The reason why the bulkhead rejected a call. No permit was taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Full {
    /// No permit is free and the queue is full. Shed the call, or retry later.
    NoRoom {
        /// The number of callers in the queue.
        waiting: u32,
    },
    /// The weight exceeds that of the whole pool, so the call can never be admitted. Split it.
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

    /// Changes the number of permits. Calls in flight are not affected.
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

    /// Admits, queues or rejects a call. If `may_wait` is false, the call is never queued.
    pub(super) fn enter(&mut self, weight: u64, may_wait: bool) -> Result<Entry, Full> {
        let weight = self.counted(weight);
        if let Some(weight_max) = self.weight_max.filter(|weight_max| weight > *weight_max) {
            self.refused += 1;
            return Err(Full::TooHeavy { weight, weight_max });
        }
        // A new call never overtakes the queue, even if its weight would fit.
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

    /// Removes a caller from the queue. Returns `false` if its ticket was already granted.
    pub(super) fn leave(&mut self, ticket: Ticket) -> bool {
        self.gave_up += 1;
        // The queue is sorted by ticket.
        let position = self
            .waiting
            .binary_search_by_key(&ticket, |(ticket, _)| *ticket);
        position.is_ok_and(|position| self.waiting.remove(position).is_some())
    }

    /// Releases a permit of this weight.
    pub(super) fn give_back(&mut self, weight: u64) {
        self.in_flight -= 1;
        self.weight_left += self.counted(weight);
    }

    /// Grants a permit to the first caller in the queue if it fits, and returns its ticket.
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
