//! Keeps an idempotency key for as long as the app may repeat its call.
//!
//! The record of such a key names its [`Retrier`]. When the record is about to expire, its range
//! asks whether that work is still pending. If so, it writes the record again, which starts another
//! retention. Calls and their retries therefore pay nothing for this.
//!
//! The own key of an activity or a delivery can also travel as data, for example in a message. An
//! idempotency key that contains it is therefore kept too, whichever caller has used it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use tokio::sync::Mutex;
use tokio::time::Instant;
use treewarden_base::join::{join_all, try_join_all};
use treewarden_persistence::{AppendError, Expected, NewEvent};
use treewarden_runtime::Failure;

use crate::base::Range;
use crate::deployment::Wiring;
use crate::node::Shared;
use crate::protocol::{
    OUTSIDE_CALLS, QueueKind, RETRIED, Record, Replied, RetriedWork, Retrier, outside_calls_in,
};
use crate::tables::{Messaging, Queue, RangeState, serve_range};

/// The most keys in one request to another range.
const ASKED_MAX: usize = 4096;
/// The most keys that are written at a time.
const WRITTEN_MAX: usize = 64;

/// The sequence number of a key, and the work that has used it.
type UsedKey = (u64, RetriedWork);

/// The keys that may belong to pending work.
#[derive(Default)]
struct Candidates {
    /// The keys that have a retrier, by the retrier's range.
    used: BTreeMap<Range, Vec<UsedKey>>,
    /// The keys that may contain the key of other work, with their sequence numbers.
    containing: Vec<(u64, String)>,
}

/// The pending activities and deliveries of all ranges, and when this process has listed them. A
/// list that is younger than a key has the work that the key contains, unless that work has ended.
#[derive(Default)]
pub(in crate::tables) struct OutsideCalls(Mutex<Option<(Instant, Arc<BTreeSet<u64>>)>>);

/// Writes the keys up to the sequence number `last` again whose work is pending. Returns the number
/// up to which the keys can be deleted.
pub(crate) async fn renew(shared: &Shared, state: &RangeState, last: u64) -> Result<u64, Failure> {
    let Candidates { used, containing } = candidates(state, last).await?;
    let mut queries = Vec::new();
    for (range, keys) in &used {
        let chunks = keys.chunks(ASKED_MAX);
        queries.extend(chunks.map(|keys| still_needed(shared, *range, keys)));
    }
    let mut needed = join_all(queries).await.concat();
    needed.extend(containing_pending(shared, containing).await);
    needed.sort_unstable();
    needed.dedup();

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

/// Returns the candidates among the keys up to `last`.
async fn candidates(state: &RangeState, last: u64) -> Result<Candidates, Failure> {
    let journal = &state.keys.journal;
    let mut found = Candidates::default();
    let expiring = journal.first_sequence()..=last;
    if expiring.is_empty() {
        return Ok(found);
    }

    // An unreadable record expires, because it could not return its reply anyway.
    journal
        .replay_past_damage(expiring, &mut |piece| {
            for event in piece.into_iter().flat_map(|events| events.iter()) {
                if let Ok(replied) = Replied::of_event(&event) {
                    found.add(event.sequence, replied);
                }
            }
            true
        })
        .await?;
    Ok(found)
}

impl Candidates {
    fn add(&mut self, sequence: u64, Replied { key, retrier, .. }: Replied) {
        if let Some(Retrier { range, work }) = retrier {
            self.used.entry(range).or_default().push((sequence, work));
        }
        let work = retrier.map(|retrier| retrier.work);
        if outside_calls_in(&key).any(|tag| work != Some(RetriedWork::OutsideCall(tag))) {
            self.containing.push((sequence, key));
        }
    }
}

/// Returns the keys that contain the key of pending work, or all of them if a range cannot tell.
async fn containing_pending(shared: &Shared, mut keys: Vec<(u64, String)>) -> Vec<u64> {
    if keys.is_empty() {
        return Vec::new();
    }
    match all_outside_calls(shared).await {
        Ok(tags) => keys.retain(|(_, key)| outside_calls_in(key).any(|tag| tags.contains(&tag))),
        Err(error) => {
            tracing::debug!(target: "treewarden::app", %error, "keeping idempotency keys for another retention");
        }
    }
    keys.into_iter().map(|key| key.0).collect()
}

/// Asks all ranges, because a key does not reveal its range. The ranges of a process share the list.
async fn all_outside_calls(shared: &Shared) -> Result<Arc<BTreeSet<u64>>, Failure> {
    let messaging = shared.get::<Messaging>();
    let mut listed = messaging.outside_calls.0.lock().await;
    let now = messaging.key_clock();
    if let Some((at, tags)) = &*listed
        && now - *at < messaging.retention / 16
    {
        return Ok(tags.clone());
    }

    let ask = |range| shared.query_range::<Vec<u64>>(range, OUTSIDE_CALLS, &());
    let lists = try_join_all(Range::all().map(ask).collect::<Vec<_>>()).await?;
    let tags = Arc::new(lists.into_iter().flatten().collect());
    Ok(listed.insert((now, tags)).1.clone())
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
    serve_range(wiring, OUTSIDE_CALLS, |_, state, (): ()| async move {
        outside_calls(&state).await
    });
    serve_range(wiring, RETRIED, |_, state, keys: Vec<UsedKey>| async move {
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
    // The worker opens the queues of the outboxes and activities.
    if !state.is_served() {
        return Err(Failure::msg("the range has not started its deliveries"));
    }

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
