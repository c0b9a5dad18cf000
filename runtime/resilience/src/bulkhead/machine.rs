//! The sans-I/O admission queue of a bulkhead. It has no lock, and neither calls nor drops a waker.
//!
//! The operations are [`WaitQueue::enter`], [`WaitQueue::leave`] and [`WaitQueue::give_back`].
//! After either of the last two, call [`WaitQueue::poll_granted`] until it returns `None`, and wake
//! each granted caller.

use std::collections::VecDeque;
use std::fmt;
use std::task::Waker;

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
    /// The places in the order of their tickets. A caller that leaves only empties its place, because
    /// a removal would move the others. The first place is never empty, and at most half of them are.
    places: VecDeque<(Ticket, Option<Waiter>)>,
    waiting: u32,
    next_ticket: Ticket,
    refused: u64,
    gave_up: u64,
}

#[derive(Debug)]
struct Waiter {
    weight: u64,
    waker: Waker,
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
            places: VecDeque::new(),
            waiting: 0,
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
        self.waiting
    }

    /// Admits a call if it need not wait, and otherwise changes nothing.
    pub(super) fn take_if_free(&mut self, weight: u64) -> bool {
        // A new call never overtakes the queue, even if its weight would fit.
        let weight = self.counted(weight);
        let is_free = self.waiting == 0 && self.has_room(weight);
        if is_free {
            self.take(weight);
        }
        is_free
    }

    /// Admits, queues or rejects a call. A queued call takes `waker`, and one without a waker is
    /// never queued.
    pub(super) fn enter(&mut self, weight: u64, waker: &mut Option<Waker>) -> Result<Entry, Full> {
        if self.take_if_free(weight) {
            return Ok(Entry::Granted);
        }

        let weight = self.counted(weight);
        if let Some(weight_max) = self.weight_max.filter(|weight_max| weight > *weight_max) {
            self.refused += 1;
            return Err(Full::TooHeavy { weight, weight_max });
        }
        let waiting = self.waiting;
        let Some(waker) = waker.take_if(|_| waiting < self.waiting_max) else {
            self.refused += 1;
            return Err(Full::NoRoom { waiting });
        };

        let ticket = self.next_ticket;
        self.next_ticket += 1;
        self.places
            .push_back((ticket, Some(Waiter { weight, waker })));
        self.waiting += 1;
        Ok(Entry::Waiting(ticket))
    }

    /// Returns the waker of a queued caller, or `None` if its ticket was granted.
    pub(super) fn waker_of(&mut self, ticket: Ticket) -> Option<&mut Waker> {
        Some(&mut self.place_of(ticket)?.as_mut()?.waker)
    }

    /// Removes a caller from the queue, and returns its waker. Returns `None` if its ticket was
    /// already granted.
    pub(super) fn leave(&mut self, ticket: Ticket) -> Option<Waker> {
        self.gave_up += 1;
        let waiter = self.place_of(ticket)?.take()?;
        self.note_empty_place();
        Some(waiter.waker)
    }

    fn place_of(&mut self, ticket: Ticket) -> Option<&mut Option<Waiter>> {
        // Most callers are polled only once their ticket was granted, which needs no search.
        if ticket < self.places.front()?.0 {
            return None;
        }
        let position = self
            .places
            .binary_search_by_key(&ticket, |(ticket, _)| *ticket);
        Some(&mut self.places[position.ok()?].1)
    }

    fn note_empty_place(&mut self) {
        self.waiting -= 1;
        while let Some((_, None)) = self.places.front() {
            self.places.pop_front();
        }
        if self.places.len() > 2 * self.waiting as usize {
            self.places.retain(|(_, waiter)| waiter.is_some());
        }
    }

    /// Releases a permit of this weight.
    pub(super) fn give_back(&mut self, weight: u64) {
        self.in_flight -= 1;
        self.weight_left += self.counted(weight);
    }

    /// Grants a permit to the first caller in the queue if it fits, and returns its waker.
    pub(super) fn poll_granted(&mut self) -> Option<Waker> {
        let weight = self.places.front()?.1.as_ref()?.weight;
        if !self.has_room(weight) {
            return None;
        }

        let (_, waiter) = self.places.pop_front()?;
        self.note_empty_place();
        self.take(weight);
        Some(waiter?.waker)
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
