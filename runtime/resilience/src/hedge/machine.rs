//! The sans-I/O state machine that decides when to start another attempt.
//!
//! [`Hedge::begin`] starts the first attempt. At [`Race::hedge_at`], call [`Race::hedge`], and
//! start another attempt if it returns a number. When an attempt ends, call [`Race::succeeded`] or
//! [`Race::failed`].

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use treewarden_base::sync::MutexExt;

use super::latencies::Latencies;
use super::{HedgeConfig, HedgeDelay};
use crate::retry::Idempotency;

/// A hedging policy and its recent latencies, which clones share. Built by [`HedgeConfig::build`].
#[derive(Clone, Debug)]
pub struct Hedge(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    config: HedgeConfig,
    latencies: Mutex<Latencies>,
}

impl Hedge {
    pub(super) fn new(config: HedgeConfig) -> Self {
        Self(Arc::new(Shared {
            config,
            latencies: Mutex::default(),
        }))
    }

    /// Returns the current delay after which another attempt starts.
    #[must_use]
    pub fn delay(&self) -> Duration {
        match self.0.config.delay {
            HedgeDelay::Fixed(delay) => delay,
            HedgeDelay::Percentile { at_first, .. } => {
                self.0.latencies.locked().percentile().unwrap_or(at_first)
            }
        }
    }

    /// Starts an operation, whose first attempt begins at `now`.
    #[must_use]
    pub fn begin(&self, idempotency: Idempotency, now: Instant) -> Race {
        let config = &self.0.config;
        if let Some(budget) = &config.budget {
            budget.deposit(now);
        }
        let attempts_max = match idempotency {
            Idempotency::No => 1,
            Idempotency::Natural | Idempotency::Key(_) => config.attempts_max,
        };
        let delay = self.delay();
        Race {
            hedge: self.clone(),
            attempts_max,
            delay,
            under_way: vec![(1, now)],
            begun: 1,
            hedge_at: (attempts_max > 1).then_some(now + delay),
        }
    }
}

/// The attempts in flight for one operation.
#[derive(Debug)]
pub struct Race {
    hedge: Hedge,
    attempts_max: u32,
    delay: Duration,
    /// The number of each attempt, starting at 1, and its start time.
    under_way: Vec<(u32, Instant)>,
    begun: u32,
    hedge_at: Option<Instant>,
}

impl Race {
    /// Returns when to call [`hedge`](Race::hedge), or `None` if no further attempt will start.
    #[must_use]
    pub fn hedge_at(&self) -> Option<Instant> {
        self.hedge_at
    }

    /// Returns the number of the attempt to start now. Returns `None` if no attempt is due yet, and
    /// permanently once the budget is exhausted.
    pub fn hedge(&mut self, now: Instant) -> Option<u32> {
        if self.hedge_at.is_none_or(|at| now < at) {
            return None;
        }
        let budget = self.hedge.0.config.budget.as_ref();
        if budget.is_some_and(|budget| budget.withdraw(now).is_err()) {
            self.hedge_at = None;
            return None;
        }
        self.begun += 1;
        self.under_way.push((self.begun, now));
        self.hedge_at = (self.begun < self.attempts_max).then_some(now + self.delay);
        Some(self.begun)
    }

    /// Records a failed attempt. Returns true if no other attempt is in flight, so the operation
    /// has failed.
    pub fn failed(&mut self, attempt: u32) -> bool {
        self.under_way.retain(|(number, _)| *number != attempt);
        if self.under_way.is_empty() {
            self.hedge_at = None;
        }
        self.under_way.is_empty()
    }

    /// Ends the race after a success, and records the latencies of all attempts in flight. The
    /// caller should cancel the other attempts.
    pub fn succeeded(self, now: Instant) {
        if let HedgeDelay::Percentile { share, .. } = self.hedge.0.config.delay {
            let mut latencies = self.hedge.0.latencies.locked();
            for (_, began) in &self.under_way {
                latencies.record(now.saturating_duration_since(*began), share);
            }
        }
    }
}
