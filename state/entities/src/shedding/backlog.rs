//! [`Backlog`]: stores the requests, so that the rules are not compiled for each type of request.

use std::mem;
use std::time::{Duration, Instant};

use slab::Slab;

use super::{Lanes, Slot, Terms};

/// The waiting requests of one entity. Each method appends those that it refuses to `shed`.
pub struct Backlog<T> {
    requests: Slab<T>,
    lanes: Lanes,
}

impl<T> Backlog<T> {
    /// Creates a queue that holds `capacity` calls while it is overloaded or has stalled.
    pub fn new(now: Instant, capacity: usize) -> Self {
        Self {
            // Most backlogs never get a second request.
            requests: Slab::with_capacity(1),
            lanes: Lanes::new(now, capacity),
        }
    }

    /// Returns whether the queue has never held more than one request at a time.
    pub(crate) fn is_small(&self) -> bool {
        self.requests.capacity() <= 1
    }

    /// Makes an empty queue like a new one, but keeps its memory.
    pub(crate) fn reset(&mut self, now: Instant) {
        debug_assert!(self.is_empty());
        self.lanes = Lanes {
            lanes: mem::take(&mut self.lanes.lanes),
            ..Lanes::new(now, self.lanes.capacity)
        };
    }

    /// Returns whether no request is waiting.
    pub fn is_empty(&self) -> bool {
        self.requests.is_empty()
    }

    pub(crate) fn len(&self) -> usize {
        self.requests.len()
    }

    /// Returns the number of waiting calls, without their repetitions.
    pub(crate) fn calls(&self) -> usize {
        self.lanes.calls()
    }

    /// Queues or refuses a request.
    pub fn push(&mut self, now: Instant, request: T, terms: Terms, shed: &mut Vec<T>) {
        let slot = self.requests.insert(request);
        let mut refused = Vec::new();
        self.lanes.push(now, slot, terms, &mut refused);
        self.take(refused, shed);
    }

    /// Refuses the requests that have waited too long.
    pub(crate) fn shed(&mut self, now: Instant, is_host_overloaded: bool, shed: &mut Vec<T>) {
        let mut refused = Vec::new();
        self.lanes.shed(now, is_host_overloaded, &mut refused);
        self.take(refused, shed);
    }

    /// Returns the next request, and the attempts that have joined it.
    pub fn pop(&mut self, now: Instant, shed: &mut Vec<T>) -> Option<(T, Vec<T>)> {
        let mut refused = Vec::new();
        let next = self.lanes.pop(now, &mut refused);
        self.take(refused, shed);
        let (slot, joined_slots) = next?;
        let mut joined = Vec::new();
        self.take(joined_slots, &mut joined);
        Some((self.requests.remove(slot), joined))
    }

    /// Records that the entity waits for its turn in the host. If it has a call, returns the
    /// duration of that wait and the call's patience.
    pub(crate) fn note_runnable(&mut self, now: Instant) -> Option<(Duration, Duration)> {
        self.lanes.note_runnable(now)
    }

    /// Returns all requests in the order of their arrival, followed by the repetitions.
    pub(crate) fn into_requests(mut self) -> Vec<T> {
        let mut requests = Vec::new();
        for slot in self.lanes.into_slots() {
            requests.push(self.requests.remove(slot));
        }
        requests
    }

    fn take(&mut self, slots: Vec<Slot>, taken: &mut Vec<T>) {
        for slot in slots {
            taken.push(self.requests.remove(slot));
        }
    }
}
