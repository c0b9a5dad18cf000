//! Durable messages, timers, outboxes, activities and idempotency keys.
//!
//! A command's effects are appended to journals of its entity's range, in the transaction of its
//! events. A [table](table) in memory follows each journal, and a worker for each range acts on
//! the tables. Nothing depends on a store's identity or log positions: a message is identified by
//! its range and its sequence number.
//!
//! | Journal of a range | Table | Worker |
//! |---|---|---|
//! | `messages`, `timers`, `outbox/NAME` | [`ledger`], built on the outbox's queue | [`courier`] |
//! | `activity/NAME` | the same, as the outbox of [`activities`] | [`courier`] |
//! | `timer/...`, `timer-lanes@2` | none: the [`distant`] timers | [`courier`] |
//! | `received` | [`receipts`] | [`upkeep`] |
//! | `idempotency`, `key-digests`, `key-ages` | [`keys`], [`key_ages`] | [`upkeep`] |
//! | `holds` | [`holds`]: pauses, [`quarantine`] and [`handover`] | |
//!
//! The worker of an unused range is a task that waits for a notification.

mod actions;
pub(super) mod activities;
mod attempt;
mod backlog;
mod courier;
mod damage;
mod delivered;
mod distant;
mod drain;
mod handover;
mod holds;
mod key;
mod key_ages;
mod keys;
mod ledger;
mod lineage;
pub(super) mod listing;
mod monitor;
mod outbox;
pub(super) mod owner;
mod pipeline;
mod purge;
pub(super) mod quarantine;
mod range;
mod receipts;
mod records;
mod retries;
pub(super) mod schedules;
mod senders;
mod session;
mod table;
#[cfg(test)]
mod tests;
mod timer_names;
mod trace;
mod upkeep;

use std::sync::atomic::AtomicUsize;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::Store;
use treewarden_persistence::outbox::plumbing::is_same_opening;

use self::backlog::Backlog;
use self::drain::Drain;
pub(super) use self::holds::ENTITIES;
pub use self::key::IdempotencyKey;
pub use self::outbox::OutboxHandler;
pub(super) use self::outbox::{Outboxes, is_outbox};
use self::quarantine::Quarantine;
use self::range::Departure;
pub(super) use self::range::RangeState;
pub(super) use self::records::OUTBOX;
pub(super) use self::retries::Names;
use self::schedules::Schedules;
#[cfg(test)]
pub(super) use self::session::Sent;
pub(super) use self::session::{Admission, Effect, Handled, Origin, Session, Timer, Writes};
pub(super) use self::timer_names::TIMER_NAME_BYTES_MAX;
pub(super) use self::trace::Trace;
use super::builder::App;
use super::config::Settings;
use super::ranges::Range;
use super::shared::Shared;

/// The size limit of a stored command or reply.
pub(super) const PAYLOAD_BYTES_MAX: usize = 1 << 20;

/// The state of one process.
pub(super) struct Messaging {
    pub(super) outboxes: Outboxes,
    schedules: Schedules,
    backlog: Arc<Backlog>,
    drain: Arc<Drain>,
    quarantine: Arc<Quarantine>,
    holds: holds::OpenHolds,
    evictions: Semaphore,
    started: Instant,
    is_cluster: bool,
    /// The number of idempotency keys in the ranges of this process.
    keys: Arc<AtomicUsize>,
    keys_max: usize,
    retention: Duration,
    /// The time to which a simulation is about to skip.
    #[cfg(feature = "testkit")]
    skipping_to: Mutex<Instant>,
    /// For each range, one state for each opening of its store that is still in use.
    ranges: Vec<Mutex<Vec<Weak<RangeState>>>>,
}

/// Adds the workers, metrics, health check and actions to an app that is about to start.
pub(super) fn install(app: &mut App) {
    let settings = &app.config.settings;
    let (outboxes, shared) = (
        std::mem::take(&mut app.registry.outboxes),
        app.shared.clone(),
    );
    let messaging = Messaging::new(
        settings,
        (outboxes, std::mem::take(&mut app.registry.schedules)),
        Arc::downgrade(&shared),
        app.deployment.is_cluster(),
    );
    let drain = messaging
        .drain
        .clone()
        .child(settings.drain_timeout.min(ledger::DELAY_MAX));
    monitor::register(&shared.system, &shared.name, &messaging);
    let weak = Arc::downgrade(&messaging);
    shared
        .formats
        .add_step("timers to move to disk", move |store| {
            weak.upgrade().map_or(0, |it| it.unmigrated_timers(store))
        });
    actions::install(app, &messaging);
    damage::install(app);
    attempt::serve(app);
    handover::serve(app);
    activities::serve(app);
    schedules::install(app, &messaging.schedules);
    messaging.quarantine.install(app);
    app.supervise(drain);
    app.registry.messaging = Some(messaging);
    app.deployment
        .for_each_store_gracefully("messaging", move |ranges, store, leaving| {
            range::serve(shared.clone(), ranges, store, Departure(leaving))
        });
}

impl Messaging {
    fn new(
        settings: &Settings,
        (outboxes, schedules): (Outboxes, Schedules),
        shared: Weak<Shared>,
        is_cluster: bool,
    ) -> Arc<Self> {
        let drain = Arc::<Drain>::default();
        Arc::new(Self {
            outboxes,
            schedules,
            backlog: Arc::new(Backlog::new(settings.backlog_max)),
            quarantine: Quarantine::new(shared, drain.clone(), settings.suspects_wait),
            drain,
            holds: Default::default(),
            evictions: Semaphore::new(distant::EVICTIONS_MAX),
            started: Instant::now(),
            is_cluster,
            keys: Arc::default(),
            keys_max: settings.idempotency_keys_max,
            retention: settings.idempotency_retention,
            #[cfg(feature = "testkit")]
            skipping_to: Mutex::new(Instant::now()),
            ranges: Range::all().map(|_| Mutex::default()).collect(),
        })
    }

    /// Returns the state that the entities and the worker of a range share.
    pub(super) fn range(&self, range: Range, store: &Store) -> Arc<RangeState> {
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

    /// Returns the number of a store's timers that must still move to disk. It is at least 1 until
    /// they have been read.
    fn unmigrated_timers(&self, store: &Store) -> u64 {
        let states = self.served().filter(|it| is_same_opening(&it.store, store));
        let counts = states.map(|state| {
            let journal = &state.timers.journal;
            let events = (journal.last_sequence() + 1).saturating_sub(journal.first_sequence());
            state.timers.with(|ledger, _| match ledger.is_loaded() {
                true => ledger.distant.unmigrated() as u64,
                false => events,
            })
        });
        counts.reduce(|sum, count| sum + count).unwrap_or(1)
    }

    /// Returns the time by which idempotency keys age.
    fn key_clock(&self) -> Instant {
        #[cfg(feature = "testkit")]
        return Instant::now().max(*self.skipping_to.locked());
        #[cfg(not(feature = "testkit"))]
        Instant::now()
    }

    /// Ages the keys before a skip, because a node that has lost its session cannot save their ages.
    #[cfg(feature = "testkit")]
    pub(super) fn prepare_skip(&self, skip: Duration) {
        *self.skipping_to.locked() = Instant::now() + skip;
        let used = self
            .served()
            .filter(|state| state.keys.with(|keys, _| !keys.is_empty()));
        used.for_each(|state| state.keys.wake());
    }

    /// Returns the time until the next timer of this process is due.
    #[cfg(feature = "testkit")]
    pub(super) fn next_timer(&self) -> Option<Duration> {
        let next = |state: Arc<RangeState>| {
            [
                state.timers.with(|ledger, _| ledger.queue.next_at()),
                state.distant.next_at(),
            ]
        };
        let due = self.served().flat_map(next).flatten().min()?;
        Some(due.saturating_duration_since(tokio::time::Instant::now().into_std()))
    }

    #[cfg(feature = "testkit")]
    pub(super) fn served_ranges(&self) -> Vec<Range> {
        self.served().map(|state| state.range).collect()
    }

    /// Returns the ranges that this process serves.
    fn served(&self) -> impl Iterator<Item = Arc<RangeState>> {
        self.ranges.iter().filter_map(|states| {
            let states = states.locked();
            let mut live = states.iter().filter_map(Weak::upgrade);
            live.rfind(|state| state.is_served())
        })
    }
}
