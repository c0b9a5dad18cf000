//! [`Messaging`]: the limits of one process, and the state of its ranges.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, AtomicUsize};
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::Store;
use treewarden_persistence::outbox::plumbing::{Rules, is_same_opening};

use super::keys::renewal::OutsideCalls;
use super::{Drain, EVICTIONS_MAX, Quarantine, RangeState, Schedules, holds};
use crate::base::{Formats, Range, Settings};
use crate::node::Shared;
use crate::protocol::{ActivityStage, ActivityTimer, QueueKind};
use crate::scheduler::{Backlog, Policy};

/// The state of one process.
pub(crate) struct Messaging {
    pub(crate) declared: Declarations,
    pub(crate) formats: Formats,
    pub(crate) policy_of: PolicyOf,
    pub(crate) backlog: Arc<Backlog>,
    pub(crate) drain: Arc<Drain>,
    pub(crate) quarantine: Arc<Quarantine>,
    pub(crate) holds: holds::OpenHolds,
    pub(super) evictions: Semaphore,
    pub(crate) started: Instant,
    /// The number of idempotency keys in the ranges of this process.
    pub(crate) keys: Arc<AtomicUsize>,
    pub(crate) keys_max: usize,
    pub(crate) retention: Duration,
    pub(super) outside_calls: OutsideCalls,
    /// When each range last failed to list its replies for a request that times out.
    pub(crate) silent_at: Mutex<Vec<Option<Instant>>>,
    /// The time to which a simulation is about to skip.
    #[cfg(feature = "testkit")]
    skipping_to: Mutex<Instant>,
    /// For each range, one state for each opening of its store that is still in use.
    ranges: Vec<Mutex<Vec<Weak<RangeState>>>>,
}

/// Creates the policy of a queue.
pub(crate) type PolicyOf = fn(QueueKind) -> Box<dyn Policy>;

/// The counts of a function's activities, by their outcome.
pub(crate) type OutcomeCounts = [Arc<AtomicU64>; ActivityStage::OUTCOMES.len()];

/// What the tables need to know about the program.
#[derive(Default)]
pub(crate) struct Declarations {
    /// The rules of one range's share of each queue that the program has added.
    pub(crate) queues: BTreeMap<Arc<str>, Rules>,
    /// The counts by the name of their queue.
    pub(crate) outcomes: BTreeMap<Arc<str>, OutcomeCounts>,
    pub(crate) schedules: Schedules,
}

impl Messaging {
    pub(crate) fn new(
        shared: &Arc<Shared>,
        settings: &Settings,
        declared: Declarations,
        policy_of: PolicyOf,
    ) -> Arc<Self> {
        let drain = Arc::<Drain>::default();
        Arc::new(Self {
            declared,
            formats: shared.formats.clone(),
            policy_of,
            backlog: Arc::new(Backlog::new(settings.backlog_max)),
            quarantine: Quarantine::new(shared, drain.clone(), settings.suspects_wait),
            drain,
            holds: Default::default(),
            evictions: Semaphore::new(EVICTIONS_MAX),
            started: Instant::now(),
            keys: Arc::default(),
            keys_max: settings.idempotency_keys_max,
            retention: settings.idempotency_retention,
            outside_calls: OutsideCalls::default(),
            silent_at: Mutex::new(Range::all().map(|_| None).collect()),
            #[cfg(feature = "testkit")]
            skipping_to: Mutex::new(Instant::now()),
            ranges: Range::all().map(|_| Mutex::default()).collect(),
        })
    }

    /// Returns the state that the entities and the worker of a range share.
    pub(crate) fn range(&self, range: Range, store: &Store) -> Arc<RangeState> {
        let mut states = self.ranges[usize::from(range.0)].locked();
        states.retain(|state| state.strong_count() > 0);
        let mut live = states.iter().filter_map(Weak::upgrade);
        if let Some(state) = live.find(|state| is_same_opening(&state.store, store)) {
            return state;
        }
        let state = Arc::new(RangeState::new(self, range, store));
        states.push(Arc::downgrade(&state));
        state
    }

    /// Returns the counter of an activity's outcome, if the timer that has fired is an activity's.
    pub(crate) fn outcome_count(&self, timer: &str, is_result: bool) -> Option<&Arc<AtomicU64>> {
        let timer = ActivityTimer::parse(timer)?;
        let outcome = timer.outcome(is_result);
        Some(&self.declared.outcomes.get(&timer.queue())?[outcome as usize])
    }

    /// Returns the number of a store's timers that must still move to disk. It is at least 1 until
    /// they have been read.
    pub(super) fn unmigrated_timers(&self, store: &Store) -> u64 {
        let states = self
            .served()
            .filter(|state| is_same_opening(&state.store, store));
        let counts = states.map(|state| {
            let journal = &state.timers.journal;
            let events = (journal.last_sequence() + 1).saturating_sub(journal.first_sequence());
            state.timers.with(|queue, _| {
                if queue.is_loaded() {
                    queue.tracker().unmigrated() as u64
                } else {
                    events
                }
            })
        });
        counts.reduce(|sum, count| sum + count).unwrap_or(1)
    }

    /// Returns the time by which idempotency keys age.
    pub(super) fn key_clock(&self) -> Instant {
        #[cfg(feature = "testkit")]
        return Instant::now().max(*self.skipping_to.locked());
        #[cfg(not(feature = "testkit"))]
        Instant::now()
    }

    /// Ages the keys before a skip, because a node that has lost its session cannot save their ages.
    #[cfg(feature = "testkit")]
    pub(crate) fn prepare_skip(&self, skip: Duration) {
        *self.skipping_to.locked() = Instant::now() + skip;
        let used = self
            .served()
            .filter(|state| state.keys.with(|keys, _| !keys.is_empty()));
        used.for_each(|state| state.keys.wake());
    }

    /// Returns the time until the next timer of this process is due.
    #[cfg(feature = "testkit")]
    pub(crate) fn next_timer(&self) -> Option<Duration> {
        let next = |state: Arc<RangeState>| {
            [
                state.timers.with(|queue, _| queue.records.next_at()),
                state.disk_timers.next_at(),
            ]
        };
        let due = self.served().flat_map(next).flatten().min()?;
        Some(due.saturating_duration_since(tokio::time::Instant::now().into_std()))
    }

    #[cfg(feature = "testkit")]
    pub(crate) fn served_ranges(&self) -> Vec<Range> {
        self.served().map(|state| state.range).collect()
    }

    /// Returns the ranges that this process serves.
    pub(crate) fn served(&self) -> impl Iterator<Item = Arc<RangeState>> {
        self.ranges.iter().filter_map(|states| {
            let states = states.locked();
            let mut live = states.iter().filter_map(Weak::upgrade);
            live.rfind(|state| state.is_served())
        })
    }
}
