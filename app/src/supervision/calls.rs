//! The outcomes of the calls that this process makes to one entity type, and their retry budget.

use std::collections::VecDeque;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::random::fresh_seed;
use treewarden_base::sync::MutexExt;
use treewarden_resilience::budget::{Budget, BudgetConfig};
use treewarden_runtime::AskError;

use crate::base::CallError;
use crate::protocol::CallId;

/// The retries per second that need no calls to earn them. A failover interrupts all calls at once.
const RETRY_RESERVE: f64 = 100.0;
/// The number of checks that health looks back.
const WINDOW: usize = 10;
/// An outcome is frequent if it has this many calls in the window, and at least one call in five.
const FREQUENT_MIN: u64 = 10;
/// A call that is dropped after this time is abandoned. Clients and proxies often have a shorter
/// timeout than the app, so a slow service would otherwise see no failures.
pub(super) const ABANDONED_AFTER: Duration = Duration::from_secs(5);
/// Two abandoned calls within this time are reported.
const ABANDONED_WITHIN: Duration = Duration::from_secs(15);

#[derive(Clone, Copy)]
pub(super) enum Outcome {
    Ok,
    Shed,
    Busy,
    Invalid,
    Failed,
    Abandoned,
}

pub(super) const OUTCOMES: [&str; 6] = ["ok", "shed", "busy", "invalid", "failed", "abandoned"];

type Counts = [u64; OUTCOMES.len()];

pub(crate) struct Calls {
    counts: [AtomicU64; OUTCOMES.len()],
    /// The counts at the recent checks, the oldest first.
    window: Mutex<VecDeque<Counts>>,
    /// The key and the error of the latest call with each outcome.
    examples: Mutex<[Option<(String, CallError)>; OUTCOMES.len()]>,
    /// The time and the key of the last two abandoned calls, the earlier first.
    abandoned: Mutex<[Option<(Instant, String)>; 2]>,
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
            abandoned: Mutex::default(),
            budget: budget.build().expect("the reserve is within its bounds"),
            retries: AtomicU64::new(0),
            delayed_retries: AtomicU64::new(0),
        }
    }

    /// Records the first attempt of a call that can be retried.
    pub(crate) fn earn_retry(&self, now: Instant) {
        self.budget.deposit(now.into_std());
    }

    /// Counts a retry that needs no budget.
    pub(crate) fn note_retry(&self) {
        self.retries.fetch_add(1, Ordering::Relaxed);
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

    pub(crate) fn start<'a>(&'a self, key: &'a str) -> Pending<'a> {
        Pending {
            calls: self,
            key,
            since: Some(Instant::now()),
        }
    }

    /// Returns an affected key if callers keep abandoning their calls.
    pub(super) fn abandoned(&self) -> Option<String> {
        let (at, key) = self.abandoned.locked()[0].clone()?;
        (at.elapsed() < ABANDONED_WITHIN).then_some(key)
    }

    fn note(&self, key: &str, error: Option<&CallError>) {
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
        let mut window = self.window.locked();
        let counts = self.counts();
        window.pop_front();
        window.push_back(counts);
        window[0] != counts
    }

    /// If the outcome has been frequent, returns its percentage, and a key and error as an example.
    pub(super) fn frequent(&self, outcome: Outcome) -> Option<(u64, String, CallError)> {
        let before = self.window.locked()[0];
        let now = self.counts();
        let at = outcome as usize;
        let count = now[at] - before[at];
        let all = now.iter().sum::<u64>() - before.iter().sum::<u64>();
        if count < FREQUENT_MIN || 5 * count < all {
            return None;
        }
        let (key, error) = self.examples.locked()[at].clone()?;
        Some((100 * count / all, key, error))
    }
}

/// A call in progress.
pub(crate) struct Pending<'a> {
    calls: &'a Calls,
    key: &'a str,
    since: Option<Instant>,
}

impl Pending<'_> {
    pub(crate) fn finish(mut self, error: Option<&CallError>) {
        self.since = None;
        self.calls.note(self.key, error);
    }
}

impl Drop for Pending<'_> {
    fn drop(&mut self) {
        if self
            .since
            .is_some_and(|since| since.elapsed() >= ABANDONED_AFTER)
        {
            self.calls.counts[Outcome::Abandoned as usize].fetch_add(1, Ordering::Relaxed);
            let mut last = self.calls.abandoned.locked();
            *last = [last[1].take(), Some((Instant::now(), self.key.into()))];
        }
    }
}

/// Issues the IDs of this app's calls.
pub(crate) struct CallIds {
    caller: u64,
    next: AtomicU64,
}

impl Default for CallIds {
    fn default() -> Self {
        Self {
            caller: fresh_seed(),
            next: AtomicU64::new(0),
        }
    }
}

impl CallIds {
    pub(crate) fn issue(&self) -> CallId {
        CallId {
            caller: self.caller,
            number: self.next.fetch_add(1, Ordering::Relaxed),
        }
    }
}
