//! The `Describe` implementations of the policies.

use std::time::Instant;

use super::{Describe, Passage, Status};
use crate::breaker::{Breaker, State};
use crate::budget::Budget;
use crate::bulkhead::Bulkhead;
use crate::degradation::Degradation;
use crate::idempotency::IdempotencyStore;
use crate::limiter::Limiter;
use crate::rate::Rate;
use crate::throttle::Throttle;

impl Describe for Breaker {
    /// `open` while it rejects. Once its wait is over it is `open until the next call`, which is a
    /// probe.
    fn status(&self, now: Instant) -> Status {
        let history = self.history(now);
        let (state, passage) = match history.state {
            State::Closed => ("closed", Passage::Free),
            State::Open if history.probes_next => ("open until the next call", Passage::Limited),
            State::Open => ("open", Passage::Blocked),
            State::HalfOpen => ("half-open", Passage::Limited),
            State::ForcedOpen => ("forced open", Passage::Blocked),
            State::ForcedClosed => ("forced closed", Passage::Free),
        };
        let counts = self.counts(now);
        let mut status = Status::new("breaker", state, passage)
            .gauge("calls", counts.calls as f64)
            .gauge("failed", counts.failed as f64)
            .gauge("slow", counts.slow as f64)
            .count("opened", history.opened);
        // After its wait, the breaker is open only for lack of calls, so report no duration.
        status.since = history.since.filter(|_| !history.probes_next);
        status
    }
}

impl Describe for Limiter {
    fn status(&self, _: Instant) -> Status {
        let in_flight = self.in_flight();
        let limit = self.limit();
        at_limit("limiter", in_flight >= limit)
            .gauge("in_flight", in_flight)
            .gauge("limit", limit)
            .count("refused", self.refused())
    }
}

impl Describe for Bulkhead {
    fn status(&self, _: Instant) -> Status {
        let occupancy = self.occupancy();
        let is_full = occupancy.in_flight >= occupancy.permits || occupancy.waiting > 0;
        let status = at_limit("bulkhead", is_full)
            .gauge("in_flight", occupancy.in_flight)
            .gauge("limit", occupancy.permits)
            .gauge("waiting", occupancy.waiting);
        let status = match occupancy.weight_left {
            Some(left) => status.gauge("weight_left", left as f64),
            None => status,
        };
        status
            .count("refused", occupancy.refused)
            .count("gave_up", occupancy.gave_up)
    }
}

impl Describe for Rate {
    fn status(&self, now: Instant) -> Status {
        let permits_left = self.permits_left(now);
        at_limit("rate", permits_left == 0)
            .gauge("permits_left", permits_left)
            .gauge("waiting", self.waiting() as f64)
            .count("refused", self.refused())
    }
}

impl Describe for Budget {
    fn status(&self, now: Instant) -> Status {
        let available = self.available(now);
        let (state, passage) = match available {
            0 => ("exhausted", Passage::Blocked),
            _ => ("available", Passage::Free),
        };
        Status::new("budget", state, passage)
            .gauge("available", available as f64)
            .count("refused", self.refused())
    }
}

impl Describe for Throttle {
    fn status(&self, now: Instant) -> Status {
        let held_back = self.rejection_probability(now);
        let (state, passage) = if held_back > 0.0 {
            ("holding back", Passage::Limited)
        } else {
            ("sending all", Passage::Free)
        };
        Status::new("throttle", state, passage)
            .gauge("held_back_ratio", held_back)
            .count("refused", self.refused())
    }
}

impl Describe for Degradation {
    fn status(&self, _: Instant) -> Status {
        let level = self.level();
        let (state, passage) = match level {
            0 => ("everything on", Passage::Free),
            _ => ("features off", Passage::Limited),
        };
        Status::new("degradation", state, passage).gauge("level", level)
    }
}

impl<A: Clone> Describe for IdempotencyStore<A> {
    fn status(&self, now: Instant) -> Status {
        let (keys, keys_max) = self.occupancy(now);
        let (state, passage) = if keys < keys_max {
            ("has room", Passage::Free)
        } else {
            ("full", Passage::Blocked)
        };
        Status::new("idempotency", state, passage)
            .gauge("keys", keys as f64)
            .gauge("limit", keys_max as f64)
    }
}

fn at_limit(kind: &'static str, is_at_limit: bool) -> Status {
    if is_at_limit {
        Status::new(kind, "at its limit", Passage::Limited)
    } else {
        Status::new(kind, "below its limit", Passage::Free)
    }
}
