//! Keeps an idempotency key for as long as the app may repeat its call.
//!
//! The record of such a key names its [`Retrier`]. When the record is about to expire, its range
//! asks whether that work is still pending. If so, it writes the record again, which starts another
//! retention. Calls and their retries therefore pay nothing for this.

use std::collections::{BTreeMap, BTreeSet};

use treewarden_base::join::{join_all, try_join_all};
use treewarden_persistence::{AppendError, Expected, NewEvent};
use treewarden_runtime::Failure;

use crate::base::Range;
use crate::deployment::Wiring;
use crate::node::Shared;
use crate::protocol::{QueueKind, RETRIED, Record, Replied, RetriedWork, Retrier};
use crate::tables::{Queue, RangeState, serve_range};

/// The most keys in one request to another range.
const ASKED_MAX: usize = 4096;
/// The most keys that are written at a time.
const WRITTEN_MAX: usize = 64;

/// The sequence number of a key, and the work that has used it.
type UsedKey = (u64, RetriedWork);

/// Writes the keys up to the sequence number `last` again whose work is pending. Returns the number
/// up to which the keys can be deleted.
pub(crate) async fn renew(shared: &Shared, state: &RangeState, last: u64) -> Result<u64, Failure> {
    let used = used_keys(state, last).await?;
    let mut queries = Vec::new();
    for (range, keys) in &used {
        let chunks = keys.chunks(ASKED_MAX);
        queries.extend(chunks.map(|keys| still_needed(shared, *range, keys)));
    }
    let mut needed = join_all(queries).await.concat();
    needed.sort_unstable();

    let keys = &state.keys;
    let mut deletable = last;
    for sequences in needed.chunks(WRITTEN_MAX) {
        let mut appends = Vec::new();
        for &sequence in sequences {
            if let Some(replied) = keys.record::<Replied>(sequence).await? {
                let record = replied.encode();
                let event = NewEvent::new(Replied::NAME, 1, &record);
                appends.push(keys.journal.append(Expected::Any, &[event]));
            }
        }
        match try_join_all(appends).await {
            Ok(_) => {}
            // The remaining keys stay where they are, and the next expiry includes them.
            Err(AppendError::Full(_)) => {
                deletable = sequences[0] - 1;
                break;
            }
            Err(error) => return Err(error.into()),
        }
    }

    // A lookup must find the copies before the originals are gone.
    keys.catch_up().await?;
    Ok(deletable)
}

/// Returns the keys up to `last` that have a retrier, by the retrier's range.
async fn used_keys(
    state: &RangeState,
    last: u64,
) -> Result<BTreeMap<Range, Vec<UsedKey>>, Failure> {
    let journal = &state.keys.journal;
    let mut used = BTreeMap::<_, Vec<_>>::new();
    let expiring = journal.first_sequence()..=last;
    if expiring.is_empty() {
        return Ok(used);
    }

    // An unreadable record expires, because it could not return its reply anyway.
    journal
        .replay_past_damage(expiring, &mut |piece| {
            for event in piece.into_iter().flat_map(|events| events.iter()) {
                let replied = Replied::of_event(&event).ok();
                if let Some(Retrier { range, work }) = replied.and_then(|replied| replied.retrier) {
                    used.entry(range).or_default().push((event.sequence, work));
                }
            }
            true
        })
        .await?;
    Ok(used)
}

/// Returns the keys whose work is pending in a range, or all of them if the range cannot tell.
async fn still_needed(shared: &Shared, range: Range, keys: &[UsedKey]) -> Vec<u64> {
    let asked = shared.query_range(range, RETRIED, &keys).await;
    asked.unwrap_or_else(|error| {
        tracing::debug!(target: "treewarden::app", %error, "keeping idempotency keys for another retention");
        keys.iter().map(|key| key.0).collect()
    })
}

/// Tells other ranges which of their keys belong to pending work of this one.
pub(in crate::tables) fn serve(wiring: &mut Wiring) {
    serve_range(wiring, RETRIED, |_, state, keys: Vec<UsedKey>| async move {
        // The worker opens the queues of the outboxes and activities.
        if !state.is_served() {
            return Err(Failure::msg("the range has not started its deliveries"));
        }
        let outside_calls = outside_calls(&state).await?;
        state.messages.catch_up().await?;
        state.timers.catch_up().await?;

        let has = |queue: &Queue, id| queue.with(|queue, _| queue.records.contains(id));
        let pending = keys.into_iter().filter(|(_, work)| match *work {
            RetriedWork::OutsideCall(tag) => outside_calls.contains(&tag),
            RetriedWork::Message(id) => has(&state.messages, id),
            RetriedWork::Timer(id) => has(&state.timers, id),
        });
        Ok(pending.map(|key| key.0).collect::<Vec<_>>())
    });
}

/// Returns the lower half of the key of each activity and delivery that can still run.
async fn outside_calls(state: &RangeState) -> Result<BTreeSet<u64>, Failure> {
    let mut tags = BTreeSet::new();
    for queue in state.added_queues() {
        add_pending(&queue, &mut tags).await?;
        if queue.with(|queue, _| queue.kind) != QueueKind::Outbox {
            continue;
        }

        // An operator can queue a dead letter again, with its key. That can also happen during this
        // read, so the queue is read once more.
        let letters = state.journals_of(&queue).dead_letters(usize::MAX).await?;
        tags.extend(letters.iter().map(|letter| letter.key.bits() as u64));
        add_pending(&queue, &mut tags).await?;
    }
    Ok(tags)
}

async fn add_pending(queue: &Queue, tags: &mut BTreeSet<u64>) -> Result<(), Failure> {
    queue.catch_up().await?;
    queue.with(|queue, _| {
        let records = &queue.records;
        tags.extend(records.ids().map(|id| records.tag(id)));
    });
    Ok(())
}
