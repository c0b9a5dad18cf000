//! The outcomes of the calls that this process makes to one entity type, and their retry budget.

use std::collections::VecDeque;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_resilience::budget::{Budget, BudgetConfig};
use treewarden_runtime::AskError;

use crate::CallError;

/// The retries per second that need no calls to earn them. A failover interrupts all calls at once.
const RETRY_RESERVE: f64 = 100.0;
/// The number of checks that health looks back.
const WINDOW: usize = 10;
/// An outcome is frequent if it has this many calls in the window, and at least one call in five.
const FREQUENT_MIN: u64 = 10;

#[derive(Clone, Copy)]
pub(super) enum Outcome {
    Ok,
    Shed,
    Busy,
    Invalid,
    Failed,
}

pub(super) const OUTCOMES: [&str; 5] = ["ok", "shed", "busy", "invalid", "failed"];

type Counts = [u64; OUTCOMES.len()];

pub(crate) struct Calls {
    counts: [AtomicU64; OUTCOMES.len()],
    /// The counts at the recent checks, the oldest first.
    window: Mutex<VecDeque<Counts>>,
    /// The key and the error of the latest call with each outcome.
    examples: Mutex<[Option<(String, CallError)>; OUTCOMES.len()]>,
    budget: Budget,
    pub(super) retries: AtomicU64,
    pub(super) delayed_retries: AtomicU64,
}

impl Calls {
    pub(crate) fn new() -> Self {
        let budget = BudgetConfig::default().reserve_per_second(RETRY_RESERVE);
        Self {
            counts: Default::default(),
            window: Mutex::new([Counts::default(); WINDOW].into()),
            examples: Mutex::default(),
            budget: budget.build().expect("the reserve is within its bounds"),
            retries: AtomicU64::new(0),
            delayed_retries: AtomicU64::new(0),
        }
    }

    /// Records the first attempt of a call that can be retried.
    pub(crate) fn earn_retry(&self, now: Instant) {
        self.budget.deposit(now.into_std());
    }

    /// Returns whether the budget allows a retry now, and if so spends it.
    pub(crate) fn spend_retry(&self, now: Instant) -> bool {
        let is_granted = self.budget.withdraw(now.into_std()).is_ok();
        let count = if is_granted {
            &self.retries
        } else {
            &self.delayed_retries
        };
        count.fetch_add(1, Ordering::Relaxed);
        is_granted
    }

    /// Records the end of a call.
    pub(crate) fn note(&self, key: &str, error: Option<&CallError>) {
        let outcome = match error {
            None => Outcome::Ok,
            Some(CallError::Ask(AskError::Shed | AskError::Refused)) => Outcome::Shed,
            Some(CallError::Busy(_)) => Outcome::Busy,
            Some(CallError::KeyReused | CallError::Ask(AskError::TooLarge { .. })) => {
                Outcome::Invalid
            }
            Some(_) => Outcome::Failed,
        };
        self.counts[outcome as usize].fetch_add(1, Ordering::Relaxed);
        if let (Outcome::Shed | Outcome::Failed, Some(error)) = (outcome, error) {
            self.examples.locked()[outcome as usize] = Some((key.into(), error.clone()));
        }
    }

    pub(super) fn counts(&self) -> Counts {
        self.counts
            .each_ref()
            .map(|count| count.load(Ordering::Relaxed))
    }

    /// Advances the window, and returns whether it has any calls.
    pub(super) fn check(&self) -> bool {
        let (mut window, counts) = (self.window.locked(), self.counts());
        window.pop_front();
        window.push_back(counts);
        window[0] != counts
    }

    /// If the outcome has been frequent, returns its percentage, and a key and error as an example.
    pub(super) fn frequent(&self, outcome: Outcome) -> Option<(u64, String, CallError)> {
        let before = self.window.locked()[0];
        let (now, at) = (self.counts(), outcome as usize);
        let count = now[at] - before[at];
        let all = now.iter().sum::<u64>() - before.iter().sum::<u64>();
        if count < FREQUENT_MIN || 5 * count < all {
            return None;
        }
        let (key, error) = self.examples.locked()[at].clone()?;
        Some((100 * count / all, key, error))
    }
}
