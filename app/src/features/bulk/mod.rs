//! The activity of a bulk operation. It lists keys, and hands them to its entity at a limited rate.
//!
//! The entity commits the messages with the cursor, and counts their answers. An attempt keeps only
//! a page of keys, so it can be interrupted or overlap with another at any point.
//!
//! An operation that only waits for failing or paused entities must not hold up the others. So the
//! activity has a high concurrency, and an attempt holds one of its [`Limits::slots`] only while it
//! advances.

mod listing;
mod marks;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use tokio::time::{Instant, sleep, sleep_until};
use treewarden_base::backoff::grown;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::actor::cbor;
use treewarden_runtime::Failure;

use self::listing::Listing;
use self::marks::Marks;
pub(crate) use self::marks::serve;
use crate::base::{AppError, CallError};
use crate::client::ask_once;
use crate::entity::{
    ActivityContext, ActivityOptions, Calling, Functions, NodeSlots, Reporter, encode,
};
use crate::protocol::{
    BULK_WINDOW, Batch, Bulk, BulkCounts, BulkProgress, Origin, Outcome, Record, Report,
};

/// Small batches delay other calls least.
const BATCHES_PER_SECOND: u32 = 20;
/// The first pause while an operation makes no progress.
const POLL_MIN: Duration = Duration::from_millis(5);
/// The longest pause while an operation makes no progress.
const POLL_MAX: Duration = Duration::from_secs(2);
/// An operation frees its slot after this many polls without progress, which take about a second.
const STALLS_MAX: u32 = 8;
/// The most operations of one name that send commands on a node.
const SENDING_MAX: usize = 32;
/// The same, including the operations that wait for a slot or for answers.
const ATTEMPTS_MAX: usize = 10_000;

/// What the rate of a bulk operation limits.
pub(crate) enum RateScope {
    Operation,
    /// All operations of the name on one node together.
    Node,
}

/// What the operations of one name share on this node.
struct Limits {
    per_second: u32,
    scope: RateScope,
    slots: NodeSlots,
    /// The only slot in which an operation waits for `next_batch_at`.
    turn: NodeSlots,
    next_batch_at: Mutex<Option<Instant>>,
}

impl Limits {
    /// Waits until a shared rate allows a batch that uses up this much time.
    async fn admit(&self, share: u32, cost: Duration) {
        if let RateScope::Operation = self.scope {
            return;
        }
        let _turn = self.turn.take(share, 1).await;
        let next_batch_at = *self.next_batch_at.locked();
        if let Some(at) = next_batch_at {
            sleep_until(at).await;
        }
        *self.next_batch_at.locked() = Some(Instant::now() + cost);
    }
}

/// Adds the activity that runs the bulk operations with this name. `per_second` is the most
/// commands that it sends in a second, within `scope`.
pub(crate) fn add(
    functions: &mut Functions,
    name: &str,
    per_second: u32,
    scope: RateScope,
) -> Result<(), AppError> {
    if per_second == 0 {
        return Err(AppError::Invalid(format!(
            "the rate of the bulk operation {name:?} is 0; it must be positive"
        )));
    }

    let limits = Arc::new(Limits {
        per_second,
        scope,
        slots: NodeSlots::new(SENDING_MAX),
        turn: NodeSlots::new(1),
        next_batch_at: Mutex::default(),
    });
    let call = move |cx: ActivityContext, input: &[u8]| {
        let bulk = cbor::decode(input)?;
        let limits = limits.clone();
        Ok(Box::pin(async move {
            let counts = run(&cx.reporter, &bulk, &limits).await?;
            Ok(encode(&Outcome::Done(counts))?)
        }) as Calling)
    };

    // The duration depends on the number of entities, so no timeout fits every operation.
    let options = ActivityOptions::new()
        .retry_forever()
        .attempt_timeout(Duration::MAX)
        .concurrency(ATTEMPTS_MAX);
    functions.insert(name, None, options, Box::new(call))
}

/// Runs one attempt of a bulk operation, until each selected entity has answered or the operation
/// is cancelled. It continues from the progress that the operation's entity has stored.
async fn run(reporter: &Reporter, bulk: &Bulk, limits: &Limits) -> Result<BulkCounts, Failure> {
    let mut listing = Listing::default();
    let mut marks = Marks::default();
    let mut known = BulkProgress::default();
    let mut stalls = 0;
    let mut slot = None;

    loop {
        let mut begun = Instant::now();
        // An empty batch only asks the entity for its progress.
        let progress =
            cbor::decode::<Option<BulkProgress>>(&send(reporter, Batch::default()).await?);
        // Without a progress, the operation was cancelled, and its entity ignores the result.
        let Some(progress) = progress.map_err(Failure::boxed)? else {
            return Ok(known.counts);
        };

        // Sending a batch does not remove its keys from the listing. Only the entity's cursor does,
        // which an earlier or overlapping attempt may also have advanced.
        if progress.sent != known.sent {
            listing.skip_past(&progress.last_key);
        }
        stalls = if progress == known { stalls + 1 } else { 0 };
        known = progress;

        // A later attempt adopts the stored marks, so that it omits the same new entities.
        if marks.horizon.is_none() {
            marks.horizon.clone_from(&known.horizon);
        }

        // The wait for a slot does not count toward the pause that enforces the rate.
        let window_left = BULK_WINDOW.saturating_sub(known.unanswered.len());
        if slot.is_none() && window_left > 0 && !listing.has_ended() {
            // The 1 requests the slot as a first attempt, which needs no slot for retries.
            slot = Some(limits.slots.take(reporter.share, 1).await);
            begun = Instant::now();
        }
        if slot.is_some() {
            listing.fill(&reporter.shared, bulk, &mut marks).await?;
        }
        if listing.has_ended() && known.unanswered.is_empty() {
            return Ok(known.counts);
        }

        // `cost` is the time that the batch uses up at the configured rate.
        let batch_max = limits.per_second.div_ceil(BATCHES_PER_SECOND);
        let count = batch_max.min(window_left.min(listing.keys.len()) as u32);
        let cost = Duration::from_secs(count.into()) / limits.per_second;
        if count > 0 {
            limits.admit(reporter.share, cost).await;
            let batch = Batch {
                sent: known.sent,
                entity_type: bulk.entity_type.clone(),
                keys: listing.keys.iter().take(count as usize).cloned().collect(),
                command: bulk.command.clone(),
                within: bulk.selected.condition(),
                horizon: marks.horizon.clone(),
            };
            send(reporter, batch).await?;
        }

        // An operation that only waits for replies must not keep others from sending.
        if listing.has_ended() || stalls >= STALLS_MAX {
            slot = None;
        }

        // The first pause slows the polls of an operation without progress. The second enforces the
        // rate.
        sleep(grown(POLL_MIN, POLL_MAX, 2.0, stalls + 1)).await;
        sleep_until(begun + cost).await;
    }
}

async fn send(reporter: &Reporter, batch: Batch) -> Result<Bytes, CallError> {
    let started = &reporter.started;
    let report = Report::Batch(batch).encode().into();
    let origin = Origin::Report {
        timer: started.timer.clone(),
    };
    Ok(ask_once(&reporter.shared, &started.entity, report, &origin).await??)
}
