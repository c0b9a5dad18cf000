//! The worker of a range: runs its dispatchers and its maintenance, and restarts them after errors.
//!
//! The worker of an unused range is a task that waits for a notification.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, try_join5};
use tokio::task::JoinSet;
use tokio::time::timeout;
use treewarden_base::backoff::grown;
use treewarden_base::join::try_join_all;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_persistence::Store;
use treewarden_runtime::Failure;

use super::attempt::Departure;
use super::dispatcher;
use crate::base::{Range, Ranges};
use crate::node::Shared;
use crate::protocol::QueueKind;
use crate::tables::{Followed, Messaging, RangeState, Table, damage, maintenance};

/// The first pause before work restarts whose journal cannot be read or written.
const RESTART_PAUSE_MIN: Duration = Duration::from_millis(100);
const RESTART_PAUSE_MAX: Duration = Duration::from_secs(2);
/// How long restarted work must run until its problem counts as solved.
const RECOVERED_AFTER: Duration = Duration::from_secs(10);

/// Runs `work` once the journal is in use. It restarts after an error, unless the store has
/// failed, so one unreadable journal does not stop the others.
async fn supervise<'a, T: Table>(
    state: &RangeState,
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

        // The timeout does not cancel the work. It marks the point at which the work has recovered.
        let mut working = work();
        let ended = match Box::pin(timeout(RECOVERED_AFTER, &mut working)).await {
            Ok(ended) => ended,
            Err(_) => {
                failures = 0;
                state.problems.locked().remove(journal);
                (&mut working).await
            }
        };
        drop(working);

        let Err(error) = ended else {
            return Ok(());
        };

        // A restart cannot help with a failed store, and a leaving range needs none.
        if state.store.has_failed() || departure.has_started() {
            return Err(error);
        }

        state.report(journal, &error);
        failures += 1;
        let pause = grown(RESTART_PAUSE_MIN, RESTART_PAUSE_MAX, 2.0, failures);
        let _ = Box::pin(timeout(pause, departure.started())).await;

        // `until_used` waits for a notification if the journal is empty, and the failed work may
        // have consumed the last one.
        followed.wake();
    }
}

/// Counts as a worker of its range until it is dropped.
pub(super) struct Worker(pub(super) Arc<RangeState>);

impl Worker {
    pub(super) fn new(state: Arc<RangeState>) -> Self {
        state.workers.fetch_add(1, Ordering::Relaxed);
        state.problems.locked().clear();
        Self(state)
    }

    /// Returns when the range is leaving, and its outboxes have been handed over.
    async fn run(self, shared: Arc<Shared>, departure: Departure) -> Result<(), Failure> {
        let state = &*self.0;
        let shared = &shared;
        let departure = &departure;

        // The load adds the suspects that an aborting node has reported, and the save stores them.
        // After a failed load, the dispatcher of messages is woken, because it repeats the load and
        // reports the error.
        match state.holds.load().await {
            Ok(()) => drop(Box::pin(state.holds.save()).await),
            Err(_) => state.messages.wake(),
        }

        let outboxes = state.added_queues();
        let dispatch = |queue| {
            supervise(state, Arc::as_ref(queue), departure, move || {
                dispatcher::run(shared, state, queue, departure).boxed()
            })
        };

        // These three maintain the journals of idempotency keys, message receipts and call IDs.
        // They return only after an error.
        let expire = || maintenance::expire(state, shared).map(Err).boxed();
        let compact = || maintenance::compact(&state.receipts).map(Err).boxed();
        let forget = || {
            state
                .calls
                .maintain(shared.call_timeout)
                .map(|result| result.map(drop))
                .boxed()
        };

        // On departure, the outboxes must finish their handover. The other work is dropped at once.
        let outboxes: Vec<_> = outboxes.iter().map(dispatch).collect();
        let others = async {
            let others = try_join5(
                dispatch(&state.messages),
                dispatch(&state.timers),
                supervise(state, &state.keys, departure, expire),
                supervise(state, &state.receipts, departure, compact),
                supervise(state, &state.calls, departure, forget),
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

/// Returns the names of the outboxes and activity queues that are declared or stored.
fn added_queue_names(messaging: &Messaging, store: &Store) -> Vec<Arc<str>> {
    let mut outboxes: Vec<Arc<str>> = messaging.declared.queues.keys().cloned().collect();
    // Messages in an outbox that this version does not have are reported as stuck.
    for journal in store.resident_journals(Range::JOURNAL_PREFIX) {
        if let Some((_, name)) = Range::of_journal(&journal)
            && QueueKind::parse(name).is_some()
            && !outboxes.iter().any(|known| **known == *name)
        {
            outboxes.push(name.into());
        }
    }
    outboxes
}

/// Serves the ranges of one store, until the store fails or its range leaves.
pub(super) async fn serve(
    shared: Arc<Shared>,
    ranges: Ranges,
    store: Store,
    departure: Departure,
) -> Result<(), Failure> {
    let messaging = shared.get::<Messaging>();
    let outboxes = added_queue_names(messaging, &store);

    let worker = |range| {
        let state = messaging.range(range, &store);

        // `Worker::run` starts dispatchers only for the queues that exist by then.
        for name in &outboxes {
            let outbox = state.added_queue(messaging, name);
            // The dispatcher counts the dead letters, also if no message is pending.
            if outbox.journal.last_sequence() > 0 {
                outbox.wake();
            }
        }

        // Gathered calls and timers on disk are not events of these journals, so they do not start
        // the work that maintains them.
        if state.calls.has_gathered() {
            state.calls.wake();
        }
        if state.disk_timers.is_used() {
            state.timers.wake();
        }
        Worker::new(state).run(shared.clone(), departure.clone())
    };

    let work = async {
        if let Ranges::One(range) = ranges {
            return worker(range).await;
        }

        // The first worker that ends stops all others, because dropping the set aborts them.
        let mut workers: JoinSet<_> = ranges.iter().map(worker).map(task::erased).collect();
        workers.join_next().await.expect("there are ranges")?
    };
    tokio::select! {
        biased;
        ended = work => ended,
        // This repairs damaged journals in the background, and never returns.
        () = damage::watch(&shared, &store) => Ok(()),
    }
}
