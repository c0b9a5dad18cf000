//! [`RangeState`]: the tables of one range, and the worker that serves them.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::{BoxFuture, try_join_all};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use treewarden_base::backoff::grown;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::Store;
use treewarden_persistence::outbox::plumbing::{Rules, outbox_in};
use treewarden_persistence::outbox::{Outbox, SenderOptions};
use treewarden_resilience::backoff::{BackoffConfig, Jitter};
use treewarden_runtime::Failure;

use super::keys::Keys;
use super::ledger::{Kind, Ledger};
use super::outbox::rules_for_a_range;
use super::receipts::Receipts;
use super::table::{Followed, Table};
use super::{Messaging, courier, records, upkeep};
use crate::ranges::{Range, Ranges};
use crate::shared::Shared;

/// The first and the longest pause before a message or a timer is retried.
const RETRY: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(30));
/// The same before work restarts whose journal cannot be read or written.
const RESTART: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(2));
/// How long restarted work must run until its problem counts as solved.
const RECOVERED_AFTER: Duration = Duration::from_secs(10);

pub(super) struct RangeState {
    pub(super) range: Range,
    pub(super) store: Store,
    pub(super) messages: Arc<Followed<Ledger>>,
    pub(super) timers: Arc<Followed<Ledger>>,
    pub(super) receipts: Arc<Followed<Receipts>>,
    pub(super) keys: Arc<Followed<Keys>>,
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
            Followed::new(journal, Ledger::new(kind, entity_rules(), backlog))
        };
        Self {
            range,
            store: store.clone(),
            messages: ledger(Kind::Messages),
            timers: ledger(Kind::Timers),
            receipts: Followed::new(journal(records::RECEIPTS), Receipts::default()),
            keys: Followed::new(journal(records::KEYS), Keys::new(messaging.keys.clone())),
            outboxes: Mutex::default(),
            writers: AtomicU32::new(0),
            workers: AtomicU32::new(0),
            problems: Mutex::default(),
        }
    }

    /// Returns the ledger of the outbox `outbox/NAME`.
    pub(super) fn outbox(&self, messaging: &Messaging, name: &Arc<str>) -> Arc<Followed<Ledger>> {
        let mut outboxes = self.outboxes.locked();
        let outbox = outboxes.entry(name.clone()).or_insert_with(|| {
            let registered = messaging.outboxes.named(name);
            let rules = registered.map_or_else(entity_rules, |it| rules_for_a_range(&it.options));
            let ledger = Ledger::new(Kind::Outbox(name.clone()), rules, messaging.backlog.clone());
            Followed::new(self.store.journal(self.range.journal(name)), ledger)
        });
        outbox.clone()
    }

    pub(super) fn ledgers(&self) -> Vec<Arc<Followed<Ledger>>> {
        let mut ledgers = vec![self.messages.clone(), self.timers.clone()];
        ledgers.extend(self.outboxes.locked().values().cloned());
        ledgers
    }

    /// Returns the journals of a queue, with its dead letters. Only an outbox has any.
    pub(super) fn journals_of(&self, kind: &Kind) -> Outbox<()> {
        let name = kind.name();
        let dead = name.strip_prefix(records::OUTBOX).unwrap_or_default();
        let dead = format!("{}{dead}", records::DEAD_LETTERS);
        let journal = |name: &str| self.store.journal(self.range.journal(name));
        outbox_in(journal(name), journal(&dead))
    }

    pub(super) fn is_served(&self) -> bool {
        self.workers.load(Ordering::Relaxed) > 0
    }

    /// Runs `work` once the journal is in use. It restarts after an error, unless the store has
    /// failed, so one unreadable journal does not stop the others.
    async fn keep<'a, T: Table>(
        &self,
        followed: &Followed<T>,
        work: impl Fn() -> BoxFuture<'a, Failure>,
    ) -> Result<(), Failure> {
        let journal = followed.journal.name();
        let mut failures = 0;
        loop {
            followed.until_used().await;
            let mut working = work();
            let error = match Box::pin(timeout(RECOVERED_AFTER, &mut working)).await {
                Ok(error) => error,
                Err(_) => {
                    failures = 0;
                    self.problems.locked().remove(journal);
                    (&mut working).await
                }
            };
            drop(working);
            if self.store.has_failed() {
                return Err(error);
            }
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
            failures += 1;
            Box::pin(sleep(grown(RESTART.0, RESTART.1, 2.0, failures))).await;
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

    async fn run(self, shared: Arc<Shared>) -> Result<(), Failure> {
        let (state, shared) = (&*self.0, &shared);
        let (ledgers, retention) = (state.ledgers(), shared.messaging().retention);
        let couriers = ledgers.iter().map(|ledger| {
            state.keep(ledger, move || {
                Box::pin(courier::run(shared, state, ledger))
            })
        });
        let expire = || -> BoxFuture<'_, _> { Box::pin(upkeep::expire(state, retention)) };
        let compact = || -> BoxFuture<'_, _> { Box::pin(upkeep::compact(&state.receipts)) };
        tokio::try_join!(
            try_join_all(couriers),
            state.keep(&state.keys, expire),
            state.keep(&state.receipts, compact),
        )?;
        Ok(())
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        self.0.workers.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Serves the ranges of one store, until the store fails.
pub(super) async fn serve(
    shared: Arc<Shared>,
    ranges: Ranges,
    store: Store,
) -> Result<(), Failure> {
    let messaging = shared.messaging();
    let mut outboxes: Vec<Arc<str>> = messaging.outboxes.names().cloned().collect();
    // Messages in an outbox that this version does not have are reported as stuck.
    for journal in store.journals(Range::JOURNAL_PREFIX) {
        if let Some((_, name)) = Range::of_journal(&journal)
            && name.starts_with(records::OUTBOX)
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
        Worker::new(state).run(shared.clone())
    };
    if let Ranges::One(range) = ranges {
        return worker(range).await;
    }
    let mut workers: JoinSet<_> = ranges.iter().map(worker).collect();
    workers.join_next().await.expect("there are ranges")?
}

#[cfg(test)]
mod tests {
    use treewarden_persistence::outbox::plumbing::QUEUED;
    use treewarden_persistence::storage::SimulatedDisk;

    use super::super::backlog::Backlog;
    use super::super::records::{Record, TimerEnded, TimerSet};
    use super::*;

    #[tokio::test]
    async fn purge_does_not_copy_a_timer_that_was_just_cancelled() {
        let storage = SimulatedDisk::seeded(1).storage();
        let store = Store::open(storage).await.unwrap();
        let messaging = Messaging {
            outboxes: Default::default(),
            backlog: Arc::new(Backlog::new(1)),
            keys: Arc::default(),
            keys_max: 1,
            retention: Duration::ZERO,
            ranges: vec![Mutex::default()],
        };
        // The worker does not run, like one that is busy.
        let worker = Worker::new(messaging.range(Range(0), &store));
        let (timers, journal) = (&worker.0.timers, &worker.0.timers.journal);
        let set = TimerSet {
            entity: "t/1".into(),
            name: "n".into(),
            period_ms: None,
            command: Default::default(),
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
