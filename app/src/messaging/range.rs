//! [`RangeState`]: the tables of one range, and the worker that serves them.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, try_join_all, try_join4};
use tokio::task::JoinSet;
use tokio::time::timeout;
use treewarden_base::backoff::grown;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::outbox::plumbing::{Rules, now_ms, outbox_in};
use treewarden_persistence::outbox::{Outbox, SenderOptions};
use treewarden_persistence::{Journal, Store};
use treewarden_resilience::backoff::{BackoffConfig, Jitter};
use treewarden_runtime::Failure;

use super::distant::Distant;
use super::holds::Holds;
use super::keys::{Keys, Sealed};
use super::ledger::{Kind, Ledger};
use super::outbox::{is_outbox, rules_for_a_range};
use super::receipts::Receipts;
use super::table::{Followed, Table};
use super::{Messaging, courier, damage, records, upkeep};
use crate::deployment::Leaving;
use crate::ranges::{Range, Ranges};
use crate::shared::Shared;

/// The first and the longest pause before a message or a timer is retried.
const RETRY: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(30));
/// The same before work restarts whose journal cannot be read or written.
const RESTART: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(2));
/// How long restarted work must run until its problem counts as solved.
const RECOVERED_AFTER: Duration = Duration::from_secs(10);

/// The signal that a range is moving to another node. In a single process it never comes.
#[derive(Clone)]
pub(super) struct Departure(pub(super) Option<Leaving>);

impl Departure {
    pub(super) fn has_started(&self) -> bool {
        self.0.as_ref().is_some_and(Leaving::has_started)
    }

    pub(super) async fn started(&self) {
        match &self.0 {
            Some(leaving) => leaving.started().await,
            None => std::future::pending().await,
        }
    }
}

/// Creates the table of a queue. It inherits the letters that the journal has now.
fn follow(journal: Journal, mut ledger: Ledger) -> Arc<Followed<Ledger>> {
    ledger.inherited = (journal.last_sequence(), now_ms());
    Followed::new(journal, ledger)
}

pub(crate) struct RangeState {
    pub(crate) range: Range,
    pub(crate) holds: Arc<Holds>,
    pub(super) store: Store,
    pub(super) messages: Arc<Followed<Ledger>>,
    pub(super) timers: Arc<Followed<Ledger>>,
    pub(super) distant: Distant,
    pub(super) receipts: Arc<Followed<Receipts>>,
    pub(super) keys: Arc<Followed<Keys>>,
    pub(super) sealed: Sealed,
    outboxes: Mutex<BTreeMap<Arc<str>, Arc<Followed<Ledger>>>>,
    /// The number of the last entity incarnation that has used this state.
    pub(super) writers: AtomicU32,
    workers: AtomicU32,
    /// The errors of the journals whose work has failed.
    pub(super) problems: Mutex<BTreeMap<Arc<str>, String>>,
}

/// Returns the rules for messages and timers, which are retried without limit.
pub(super) fn entity_rules() -> Rules {
    let backoff = BackoffConfig::default().first(RETRY.0).cap(RETRY.1);
    let backoff = backoff.jitter(Jitter::Equal).build();
    let options = SenderOptions::new()
        .attempts_max(u32::MAX)
        .backoff(backoff.expect("the constants are within their bounds"));
    rules_for_a_range(&options)
}

impl RangeState {
    pub(super) fn new(messaging: &Messaging, range: Range, store: &Store) -> Self {
        let journal = |name: &str| store.journal(range.journal(name));
        let ledger = |kind: Kind| {
            let (journal, backlog) = (journal(kind.name()), messaging.backlog.clone());
            follow(journal, Ledger::new(kind, entity_rules(), backlog))
        };
        let timers = ledger(Kind::Timers);
        let keys = Followed::new(journal(records::KEYS), Keys::new(messaging.keys.clone()));
        Self {
            range,
            holds: messaging.holds.get(range, store, &messaging.quarantine),
            store: store.clone(),
            messages: ledger(Kind::Messages),
            distant: Distant::new(range, &timers),
            timers,
            receipts: Followed::new(journal(records::RECEIPTS), Receipts::default()),
            sealed: Sealed::new(range, &keys),
            keys,
            outboxes: Mutex::default(),
            writers: AtomicU32::new(0),
            workers: AtomicU32::new(0),
            problems: Mutex::default(),
        }
    }

    /// Returns the ledger of `outbox/NAME` or `activity/NAME`.
    pub(super) fn outbox(&self, messaging: &Messaging, name: &Arc<str>) -> Arc<Followed<Ledger>> {
        let mut outboxes = self.outboxes.locked();
        let outbox = outboxes.entry(name.clone()).or_insert_with(|| {
            let rules = messaging.outboxes.rules(name).unwrap_or_else(entity_rules);
            let ledger = Ledger::new(Kind::Outbox(name.clone()), rules, messaging.backlog.clone());
            follow(self.store.journal(self.range.journal(name)), ledger)
        });
        outbox.clone()
    }

    pub(super) fn ledgers(&self) -> Vec<Arc<Followed<Ledger>>> {
        let mut ledgers = vec![self.messages.clone(), self.timers.clone()];
        ledgers.extend(self.outboxes.locked().values().cloned());
        ledgers
    }

    /// Returns the journals of a queue, with its dead letters. Only an outbox has any.
    pub(super) fn journals_of(&self, ledger: &Followed<Ledger>) -> Outbox<()> {
        let dead = ledger.with(|ledger, _| self.dead_journal(&ledger.kind));
        outbox_in(ledger.journal.clone(), dead)
    }

    pub(super) fn dead_journal(&self, kind: &Kind) -> Journal {
        let name = kind
            .name()
            .strip_prefix(records::OUTBOX)
            .unwrap_or_default();
        let name = format!("{}{name}", records::DEAD_LETTERS);
        self.store.journal(self.range.journal(&name))
    }

    /// Restarts the deliveries that are no longer paused.
    pub(crate) fn resume(&self) {
        for ledger in self.ledgers() {
            let is_used = ledger.with(|ledger, _| {
                ledger.resume(tokio::time::Instant::now().into_std());
                !ledger.queue.is_empty()
            });
            if is_used {
                ledger.wake();
            }
        }
    }

    pub(super) fn is_served(&self) -> bool {
        self.workers.load(Ordering::Relaxed) > 0
    }

    /// Degrades the health until the problem is removed, and logs it once.
    pub(super) fn report(&self, journal: &Arc<str>, error: &Failure) {
        let error = format!("{error:#}");
        let known = self
            .problems
            .locked()
            .insert(journal.clone(), error.clone());
        if known.is_none() {
            tracing::error!(
                target: "treewarden::app",
                %journal, error, "failed to process a journal; retrying"
            );
        }
    }

    /// Runs `work` once the journal is in use. It restarts after an error, unless the store has
    /// failed, so one unreadable journal does not stop the others.
    async fn keep<'a, T: Table>(
        &self,
        followed: &Followed<T>,
        departure: &Departure,
        work: impl Fn() -> BoxFuture<'a, Result<(), Failure>>,
    ) -> Result<(), Failure> {
        let journal = followed.journal.name();
        let mut failures = 0;
        loop {
            tokio::select! {
                biased;
                () = departure.started() => return Ok(()),
                () = followed.until_used() => {}
            }
            let mut working = work();
            let ended = match Box::pin(timeout(RECOVERED_AFTER, &mut working)).await {
                Ok(ended) => ended,
                Err(_) => {
                    failures = 0;
                    self.problems.locked().remove(journal);
                    (&mut working).await
                }
            };
            drop(working);
            let Err(error) = ended else {
                return Ok(());
            };
            if self.store.has_failed() || departure.has_started() {
                return Err(error);
            }
            self.report(journal, &error);
            failures += 1;
            let pause = grown(RESTART.0, RESTART.1, 2.0, failures);
            let _ = Box::pin(timeout(pause, departure.started())).await;
            followed.wake();
        }
    }
}

/// Counts as a worker of its range until it is dropped.
struct Worker(Arc<RangeState>);

impl Worker {
    fn new(state: Arc<RangeState>) -> Self {
        state.workers.fetch_add(1, Ordering::Relaxed);
        state.problems.locked().clear();
        Self(state)
    }

    /// Returns when the range is leaving, and its outboxes have been handed over.
    async fn run(self, shared: Arc<Shared>, departure: Departure) -> Result<(), Failure> {
        let (state, shared, departure) = (&*self.0, &shared, &departure);
        // This stores what an aborting node has reported. A courier retries and reports an error.
        match state.holds.load().await {
            Ok(()) => drop(Box::pin(state.holds.save()).await),
            Err(_) => state.messages.wake(),
        }
        let outboxes: Vec<_> = state.outboxes.locked().values().cloned().collect();
        let courier = |ledger| {
            state.keep(Arc::as_ref(ledger), departure, move || {
                courier::run(shared, state, ledger, departure).boxed()
            })
        };
        let expire = || upkeep::expire(state, shared.messaging()).map(Err).boxed();
        let compact = || upkeep::compact(&state.receipts).map(Err).boxed();
        let outboxes: Vec<_> = outboxes.iter().map(courier).collect();
        let others = async {
            let others = try_join4(
                courier(&state.messages),
                courier(&state.timers),
                state.keep(&state.keys, departure, expire),
                state.keep(&state.receipts, departure, compact),
            );
            tokio::select! {
                biased;
                () = departure.started() => Ok(()),
                ended = others => ended.map(drop),
            }
        };
        tokio::try_join!(try_join_all(outboxes), others).map(drop)
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        self.0.workers.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Serves the ranges of one store, until the store fails or its range leaves.
pub(super) async fn serve(
    shared: Arc<Shared>,
    ranges: Ranges,
    store: Store,
    departure: Departure,
) -> Result<(), Failure> {
    let messaging = shared.messaging();
    let mut outboxes: Vec<Arc<str>> = messaging.outboxes.names().cloned().collect();
    // Messages in an outbox that this version does not have are reported as stuck.
    for journal in store.resident_journals(Range::JOURNAL_PREFIX) {
        if let Some((_, name)) = Range::of_journal(&journal)
            && is_outbox(name)
            && !outboxes.iter().any(|known| **known == *name)
        {
            outboxes.push(name.into());
        }
    }
    let worker = |range| {
        let state = messaging.range(range, &store);
        for name in &outboxes {
            let outbox = state.outbox(messaging, name);
            // The courier counts the dead letters, also if no message is pending.
            if outbox.journal.last_sequence() > 0 {
                outbox.wake();
            }
        }
        if state.distant.is_used() {
            state.timers.wake();
        }
        Worker::new(state).run(shared.clone(), departure.clone())
    };
    let work = async {
        if let Ranges::One(range) = ranges {
            return worker(range).await;
        }
        let mut workers: JoinSet<_> = ranges.iter().map(worker).collect();
        workers.join_next().await.expect("there are ranges")?
    };
    tokio::select! {
        biased;
        ended = work => ended,
        () = damage::watch(&shared, &store) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use treewarden_persistence::outbox::plumbing::QUEUED;
    use treewarden_persistence::storage::SimulatedDisk;

    use super::super::records::{Record, TimerEnded, TimerSet};
    use super::*;

    #[tokio::test]
    async fn purge_does_not_copy_a_timer_that_was_just_cancelled() {
        let storage = SimulatedDisk::seeded(1).storage();
        let store = Store::open(storage).await.unwrap();
        let messaging = Messaging::new(
            &Default::default(),
            Default::default(),
            Default::default(),
            false,
        );
        // The worker does not run, like one that is busy.
        let worker = Worker::new(messaging.range(Range(0), &store));
        let (timers, journal) = (&worker.0.timers, &worker.0.timers.journal);
        let set = TimerSet {
            entity: "t/1".into(),
            name: "n".into(),
            command: Default::default(),
            ..TimerSet::default()
        };
        let queued = [set.queued("", 0)];
        courier::append(journal, QUEUED, &queued).await.unwrap();
        timers.catch_up().await.unwrap();
        let TimerSet { entity, name, .. } = set;
        let ended = [TimerEnded { entity, name }.encode()];
        courier::append(journal, TimerEnded::NAME, &ended)
            .await
            .unwrap();

        messaging.purge(&store, Duration::ZERO).await.unwrap_err();
        timers.with(|ledger, _| {
            assert_eq!(ledger.purge_to, 2);
            assert!(ledger.queue.to_carry_past(2).is_empty());
        });
    }
}
