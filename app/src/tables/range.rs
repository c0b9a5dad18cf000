//! [`RangeState`]: the tables of one range, and the services that use them.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::outbox::plumbing::{Rules, now_ms, outbox_in, rules_of};
use treewarden_persistence::outbox::{Outbox, SenderOptions};
use treewarden_persistence::{Journal, Store};
use treewarden_resilience::backoff::{BackoffConfig, Jitter};
use treewarden_runtime::Failure;

use super::{DiskTimers, Followed, Holds, KeyIndex, Keys, Messaging, Queue, Receipts, RecentCalls};
use crate::base::{RANGES, Range};
use crate::deployment::Wiring;
use crate::node::Shared;
use crate::protocol::inspection::Census;
use crate::protocol::{CALLS, IDEMPOTENCY, LEVEL_3, QueueKind, RECEIPTS, dead_letters};
use crate::scheduler::{Inherited, Scheduler};

/// The first pause before a message or a timer is retried.
const RETRY_FIRST: Duration = Duration::from_millis(100);
/// The longest pause before a message or a timer is retried.
const RETRY_MAX: Duration = Duration::from_secs(30);

pub(crate) struct RangeState {
    pub(crate) range: Range,
    pub(crate) holds: Arc<Holds>,
    pub(crate) store: Store,
    pub(crate) messages: Arc<Queue>,
    pub(crate) timers: Arc<Queue>,
    pub(crate) disk_timers: DiskTimers,
    pub(crate) receipts: Arc<Followed<Receipts>>,
    pub(crate) calls: Arc<Followed<RecentCalls>>,
    pub(crate) keys: Arc<Followed<Keys>>,
    pub(crate) key_index: KeyIndex,
    /// It gets an event with the range's first record of format level 3.
    pub(crate) level_3: Journal,
    /// The queues that a program has added, by name.
    added: Mutex<BTreeMap<Arc<str>, Arc<Queue>>>,
    /// The number of the last entity incarnation that has used this state.
    pub(crate) writers: AtomicU32,
    pub(crate) workers: AtomicU32,
    /// How many runs of a schedule were skipped for an activity, by its entity and its timer.
    overlaps: Mutex<BTreeMap<(String, String), u32>>,
    /// The errors of the journals whose work has failed.
    pub(crate) problems: Mutex<BTreeMap<Arc<str>, String>>,
    /// The stored work that this release cannot run, as of the last census.
    pub(crate) unsupported: Mutex<Census>,
}

/// Returns the rules for messages and timers, which are retried without limit.
pub(crate) fn entity_rules() -> Rules {
    let backoff = BackoffConfig::default().first(RETRY_FIRST).cap(RETRY_MAX);
    let backoff = backoff.jitter(Jitter::Equal).build();
    let options = SenderOptions::new()
        .attempts_max(u32::MAX)
        .backoff(backoff.expect("the constants are within their bounds"));
    rules_for_a_range(&options)
}

/// Creates the table of a queue. It inherits the records that the journal has now. The records of
/// activities end with their `timers`.
fn open_queue(
    messaging: &Messaging,
    range: Range,
    store: &Store,
    kind: QueueKind,
    name: Arc<str>,
    timers: Option<Arc<Queue>>,
) -> Arc<Queue> {
    let journal = store.journal(range.journal(&name));
    let rules = messaging.declared.queues.get(&name).cloned();
    let rules = rules.unwrap_or_else(entity_rules);
    let policy = (messaging.policy_of)(kind);
    let mut scheduler = Scheduler::new(kind, name, policy, rules, messaging.backlog.clone());
    scheduler.inherited = Inherited {
        last_id: journal.last_sequence(),
        due_ms: now_ms(),
    };
    Followed::with_leader(journal, scheduler, timers)
}

impl RangeState {
    pub(crate) fn new(messaging: &Messaging, range: Range, store: &Store) -> Self {
        let journal = |name: &str| store.journal(range.journal(name));
        let queue =
            |kind: QueueKind| open_queue(messaging, range, store, kind, kind.queue(""), None);
        let timers = queue(QueueKind::Timers);
        let keys = Followed::new(journal(IDEMPOTENCY), Keys::new(messaging.keys.clone()));
        Self {
            range,
            holds: messaging.holds.get(range, store, &messaging.quarantine),
            store: store.clone(),
            messages: queue(QueueKind::Messages),
            disk_timers: DiskTimers::new(range, &timers),
            timers,
            receipts: Followed::new(journal(RECEIPTS), Receipts::default()),
            calls: Followed::new(journal(CALLS), RecentCalls::default()),
            key_index: KeyIndex::new(range, &keys),
            keys,
            level_3: journal(LEVEL_3),
            added: Mutex::default(),
            writers: AtomicU32::new(0),
            workers: AtomicU32::new(0),
            overlaps: Mutex::default(),
            problems: Mutex::default(),
            unsupported: Mutex::default(),
        }
    }

    /// Returns a queue that this release or another one has added, such as `outbox/NAME`.
    pub(crate) fn added_queue(&self, messaging: &Messaging, name: &Arc<str>) -> Arc<Queue> {
        let mut added = self.added.locked();
        let queue = added.entry(name.clone()).or_insert_with(|| {
            let kind = QueueKind::parse(name).map_or(QueueKind::Outbox, |parsed| parsed.0);
            let timers = (kind == QueueKind::Activity).then(|| self.timers.clone());
            open_queue(
                messaging,
                self.range,
                &self.store,
                kind,
                name.clone(),
                timers,
            )
        });
        queue.clone()
    }

    pub(crate) fn added_queues(&self) -> Vec<Arc<Queue>> {
        self.added.locked().values().cloned().collect()
    }

    pub(crate) fn queues(&self) -> Vec<Arc<Queue>> {
        let mut queues = vec![self.messages.clone(), self.timers.clone()];
        queues.extend(self.added_queues());
        queues
    }

    /// Returns the journals of a queue, with its dead letters. Only an outbox has any.
    pub(crate) fn journals_of(&self, queue: &Queue) -> Outbox<()> {
        let dead = queue.with(|queue, _| self.dead_journal(&queue.name));
        outbox_in(queue.journal.clone(), dead)
    }

    pub(crate) fn dead_journal(&self, queue: &str) -> Journal {
        self.store.journal(self.range.journal(&dead_letters(queue)))
    }

    /// Restarts the deliveries that are no longer paused.
    pub(crate) fn resume(&self) {
        for queue in self.queues() {
            let is_used = queue.with(|queue, _| {
                queue.resume(tokio::time::Instant::now().into_std());
                !queue.records.is_empty()
            });
            if is_used {
                queue.wake();
            }
        }
    }

    /// Calls `use_counts` with the skipped runs of the activities that have not ended.
    pub(crate) fn overlaps<R>(
        &self,
        use_counts: impl FnOnce(&mut BTreeMap<(String, String), u32>) -> R,
    ) -> R {
        let mut overlaps = self.overlaps.locked();
        overlaps.retain(|(entity, name), _| {
            self.timers
                .with(|queue, _| queue.timers().timer(entity, name).is_some())
        });
        use_counts(&mut overlaps)
    }

    pub(super) fn is_served(&self) -> bool {
        self.workers.load(Ordering::Relaxed) > 0
    }

    /// Degrades the health until the problem is removed, and logs it once.
    pub(crate) fn report(&self, journal: &Arc<str>, error: &Failure) {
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
}

/// Returns the rules of one range's share of a queue.
pub(crate) fn rules_for_a_range(options: &SenderOptions) -> Rules {
    let mut rules = rules_of(options);
    rules.memory /= usize::from(RANGES);
    rules
}

/// Adds a service that gets the state of its range, with the holds loaded.
pub(crate) fn serve_range<Q, R, F>(
    wiring: &mut Wiring,
    name: &str,
    serve: fn(Arc<Shared>, Arc<RangeState>, Q) -> F,
) where
    Q: DeserializeOwned + Send + 'static,
    R: Serialize,
    F: Future<Output = Result<R, Failure>> + Send + 'static,
{
    let shared = wiring.shared.clone();
    wiring.services.add(name, move |range, store, request| {
        let state = shared.get::<Messaging>().range(range, &store);
        let shared = shared.clone();
        async move {
            state.holds.load().await?;
            serve(shared, state, request).await
        }
    });
}
