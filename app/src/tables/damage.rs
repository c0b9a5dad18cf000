//! Repairs a journal of a range that has unreadable records, or gives those records up.
//!
//! Only the start of a journal can be deleted. So the intact records before the last unreadable one
//! are first copied to the end. Each step is safe to repeat.

use std::time::Duration;

use tokio::time::{sleep, timeout};
use treewarden_base::sync::MutexExt;
use treewarden_persistence::outbox::OutboxError;
use treewarden_persistence::outbox::plumbing::{self, DONE, numbers};
use treewarden_persistence::{Expected, Journal, NewEvent, ReadError, Store};
use treewarden_runtime::Failure;

use super::{Messaging, Queue, RangeState, append, maintenance};
use crate::base::{Range, read_failure};
use crate::node::Shared;
use crate::protocol::command_history::COMMANDS;
use crate::protocol::{
    CALLS, IDEMPOTENCY, KeyAges, KnownTypes, LEVEL_3, QueueKind, RECEIPTS, Record,
    outbox_of_dead_letters,
};

/// The pause between two attempts to repair the journals of a store.
const REPAIR_EVERY: Duration = Duration::from_secs(30);
/// How long a dispatcher has to compact its journal.
const COMPACTION_TIMEOUT: Duration = Duration::from_secs(30);

/// Reports damaged dead letters, and returns any other error.
pub(crate) fn report_dead(
    state: &RangeState,
    queue: &str,
    error: OutboxError,
) -> Result<(), Failure> {
    let journal = state.dead_journal(queue);
    if let OutboxError::Unreadable(cause) = &error
        && let Some(cause) = cause
            .downcast_ref::<ReadError>()
            .filter(|error| error.is_damage())
    {
        state.report(journal.name(), &read_failure(&journal, cause.clone()));
        return Ok(());
    }
    Err(error.into())
}

/// Repairs what the scrubber of a store finds, as far as that loses nothing. It never returns.
pub(crate) async fn watch(shared: &Shared, store: &Store) {
    loop {
        for journal in store.damaged_journals().await {
            if let Some((range, name)) = Range::of_journal(&journal) {
                let state = shared.get::<Messaging>().range(range, store);
                // The health check reports the damage until it is gone.
                if let Err(error) = Box::pin(repair(&state, name, false)).await {
                    tracing::debug!(target: "treewarden::app", %journal, %error, "failed to repair a journal");
                }
            }
        }
        sleep(REPAIR_EVERY).await;
    }
}

/// Returns the sequence numbers of the unreadable events or state of a journal.
async fn unreadable(journal: &Journal) -> Result<Vec<u64>, ReadError> {
    let last = journal.load().await?;
    let mut found = Vec::new();
    match journal.snapshot(u64::MAX).await {
        Ok(Some(_)) => {}
        Err(failed) if failed.error.is_damage() => found.push(failed.sequence),
        Err(failed) => return Err(failed.error),
        Ok(None) => {
            let all = journal.first_sequence()..=last;
            journal
                .replay_past_damage(all, &mut |piece| {
                    found.extend(piece.err().map(|failure| failure.0));
                    true
                })
                .await?;
        }
    }
    Ok(found)
}

/// Removes the unreadable records of the journal `name` of a range, and returns their number.
///
/// The automatic repair does not set `may_lose`. It removes only records whose content is derived
/// or in memory, and returns 0 for a journal that never has such records. An operator's request to
/// discard the damage sets `may_lose`.
pub(crate) async fn repair(
    state: &RangeState,
    name: &str,
    may_lose: bool,
) -> Result<usize, Failure> {
    let journal = state.store.journal(state.range.journal(name));

    // `outbox` is `Some` if the journal has the dead letters of that outbox. `queue` is the queue
    // that the journal belongs to, with either its pending records or its dead letters.
    let outbox = outbox_of_dead_letters(name);
    let queue_name = outbox.as_deref().unwrap_or(name);
    let mut queues = state.queues().into_iter();
    let queue = queues.find(|queue| queue.with(|pending, _| *pending.name == *queue_name));

    // The content of these journals exists nowhere else, so every repair loses data.
    let is_data = name == IDEMPOTENCY
        || outbox.is_some()
        || name.starts_with("timer/due/")
        || name.starts_with(COMMANDS);
    if is_data && !may_lose {
        return Ok(0);
    }
    let damaged = unreadable(&journal).await?;
    let Some(&last) = damaged.last() else {
        return Ok(0);
    };

    let put = |name, payload| journal.put(Expected::At(last), NewEvent::new(name, 1, payload));
    match (name, queue) {
        // New messages would get the IDs of old ones, which their receivers ignore.
        (_, Some(queue))
            if journal.is_lost()
                && queue.with(|pending, _| pending.kind == QueueKind::Messages) =>
        {
            return Err(Failure::msg(
                "all rows of the messages are missing; restore a backup",
            ));
        }
        (_, Some(queue)) if outbox.is_some() => {
            let journals = state.journals_of(&queue);
            plumbing::discard_damaged_dead(&journals).await?;
            let dead = plumbing::count_dead(&journals).await?;
            queue.with(|queue, _| queue.dead_letters = dead);
        }
        (_, Some(queue)) => compact(&queue, &damaged, may_lose).await?,
        (IDEMPOTENCY, _) => state.key_index.discard_keys_to(last).await?,
        (CALLS, _) => state.calls.expire_all().await?,
        (RECEIPTS, _) => {
            state
                .receipts
                // With 0, no damaged event is skipped, so the table must already have them.
                .catch_up_past(if may_lose { last } else { 0 })
                .await?;
            maintenance::merge(&state.receipts).await?;
        }
        // This journal marks the format level of the range by its name. Its events are empty.
        (LEVEL_3, _) => maintenance::delete_to(&journal, last).await?,
        ("key-digests", _) => state.key_index.rewrite().await?,
        // The ages of the idempotency keys start again, so the keys are kept for longer.
        (KeyAges::NAME, _) => drop(put(KeyAges::NAME, &KeyAges::default().encode()).await?),
        // The next start records its entity types again.
        (KnownTypes::NAME, _) => {
            put(KnownTypes::NAME, &KnownTypes::default().encode()).await?;
        }
        ("holds", _) => state.holds.rewrite(may_lose).await?,
        ("read-model-reset", _) => drop(put(name, &[]).await?),
        _ if name.starts_with(COMMANDS) => maintenance::delete_to(&journal, last).await?,
        _ if name.starts_with("timer") => state.disk_timers.repair(name, last).await?,
        _ => {
            return Err(Failure::msg(format!(
                "{journal:?} cannot be repaired; rebuild it if it is of a read model, or restore a backup"
            )));
        }
    }

    state.problems.locked().remove(journal.name());
    tracing::warn!(
        target: "treewarden::app",
        journal = %journal.name(), count = damaged.len(), may_lose, "removed unreadable records"
    );
    Ok(damaged.len())
}

/// Ends the records that cannot be read, and lets the dispatcher move the others past the damage.
///
/// The dispatcher is the task that delivers the records of the queue, and the only one that
/// compacts its journal. `damaged` has the sequence numbers of the unreadable events. It is sorted
/// and not empty.
async fn compact(queue: &Queue, damaged: &[u64], may_lose: bool) -> Result<(), Failure> {
    let journal = &queue.journal;
    let last = damaged[damaged.len() - 1];

    // With 0, no damaged event is skipped, so this fails unless the queue has read them before they
    // were damaged.
    queue.catch_up_past(if may_lose { last } else { 0 }).await?;

    // A pending record is lost only if its event is damaged and it has no copy in memory.
    let lost = queue.with(|scheduler, _| {
        let records = &scheduler.records;
        let is_lost = |id: &u64| match records.find(*id) {
            Some((sequence, None)) => damaged.binary_search(&sequence).is_ok(),
            _ => false,
        };
        records
            .ids()
            .filter(is_lost)
            .map(|id| numbers(&[id]))
            .collect::<Vec<_>>()
    });
    if !lost.is_empty() && !may_lose {
        return Err(Failure::msg("a pending record is unreadable"));
    }

    // A journal whose rows are all missing accepts no `done` events, but it accepts a deletion.
    if journal.is_lost() {
        return Ok(maintenance::delete_to(journal, last).await?);
    }
    if !lost.is_empty() {
        append(journal, DONE, &lost).await?;
        queue.catch_up().await?;
    }

    // `purge_to` makes the dispatcher copy the pending records to the end, and delete the events up
    // to `last`. The lost records have ended, so it does not try to copy them.
    queue.with(|queue, _| queue.purge_to = queue.purge_to.max(last));
    queue.wake();
    let compacted = async {
        while journal.first_sequence() <= last {
            sleep(Duration::from_millis(50)).await;
        }
    };
    let late = |_| {
        Failure::msg(format!(
            "{journal:?} was not compacted in time; a retry is safe"
        ))
    };
    timeout(COMPACTION_TIMEOUT, compacted).await.map_err(late)
}
