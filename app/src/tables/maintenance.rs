//! Frees the memory and the disk space of idempotency keys and receipts.

use std::convert::Infallible;
use std::time::Duration;

use tokio::time::{Instant, timeout_at};
use treewarden_base::join::try_join_all;
use treewarden_persistence::{AppendError, Expected, Journal, NewEvent};
use treewarden_runtime::Failure;

use super::keys::renewal::renew;
use super::{Followed, Messaging, RangeState, Receipts};
use crate::base::DELAY_MAX;
use crate::node::Shared;
use crate::protocol::{KeyAges, Received, Record};

/// Keys age in steps. The steps start this short, so that a process that often restarts still saves
/// most of its time.
const EXPIRY_STEP_MIN: Duration = Duration::from_secs(30);
/// The steps grow to this length. They never exceed a sixteenth of the retention.
const EXPIRY_STEP_MAX: Duration = Duration::from_secs(600);
/// The receipts of a range are merged when their journal has this many events.
const RECEIPTS_MAX: u64 = 2048;

/// Indexes the keys of a range, and deletes them as they expire. It returns only after an error.
pub(crate) async fn expire(state: &RangeState, shared: &Shared) -> Failure {
    let Err(error) = try_expire(state, shared).await;
    error
}

/// Runs the loop of [`expire`], one step of time in each round.
///
/// [`KeyAges`] has the ages of the keys by their sequence numbers, and is stored so that the next
/// owner continues with them. During a step, full blocks of new keys move from memory to the index.
async fn try_expire(state: &RangeState, shared: &Shared) -> Result<Infallible, Failure> {
    let messaging = shared.get::<Messaging>();
    let retention = messaging.retention.min(DELAY_MAX);
    let now = || messaging.key_clock();
    let keys = &state.keys;
    let started = Instant::now();

    let journal = state.store.journal(state.range.journal(KeyAges::NAME));
    // `u64::MAX` selects the newest state.
    let mut ages = match journal.snapshot(u64::MAX).await {
        Ok(Some(saved)) => {
            KeyAges::decode(&saved.name, saved.version, &saved.payload).map_err(Failure::boxed)?
        }
        Err(failed) if !failed.error.is_damage() => return Err(failed.into()),
        // Without their ages, the keys are kept for longer. The first step replaces the record.
        _ => KeyAges::default(),
    };

    state.key_index.start().await?;
    loop {
        keys.settle().await?;
        // A range without keys has nothing to age, so it neither runs a timer nor writes.
        let Some(newest) = keys.with(|keys, read| (!keys.is_empty()).then_some(read)) else {
            keys.woken().await;
            continue;
        };

        // Keys age by elapsed time, so that a jump of the wall clock cannot expire them.
        // The ages are saved only at the end of a step. The first steps are short, so that keys
        // also age under an owner that does not last long.
        ages.observe(newest);
        let observed = now();
        let step = (started.elapsed() / 2).clamp(EXPIRY_STEP_MIN, EXPIRY_STEP_MAX);
        let due = observed + step.min(retention / 16) + Duration::from_millis(1);
        // Under steady load a notification can always be ready, and the timeout would not fire.
        while now() < due {
            let full_at = state.key_index.flush().await?;
            let _ = timeout_at(due, keys.woken_at(full_at)).await;
            keys.settle().await?;
        }
        ages.advance((now() - observed).as_millis() as u64);
        if let Some(expired) = ages.take_expired(retention.as_millis() as u64) {
            let deletable = Box::pin(renew(shared, state, expired)).await?;
            state.key_index.expire(deletable).await?;
        }

        let record = ages.encode();
        let event = NewEvent::new(KeyAges::NAME, 1, &record);
        match journal.put(Expected::Any, event).await {
            // The ages stay in memory, so after a full disk the next step saves them.
            Ok(_) | Err(AppendError::Full(_)) => {}
            Err(error) => return Err(error.into()),
        }
    }
}

/// Replaces the receipts of a range with their merged state whenever there are many. It returns
/// only after an error.
pub(crate) async fn compact(receipts: &Followed<Receipts>) -> Failure {
    let Err(error) = try_compact(receipts).await;
    error
}

async fn try_compact(receipts: &Followed<Receipts>) -> Result<Infallible, Failure> {
    let journal = &receipts.journal;
    loop {
        receipts.settle().await?;
        if journal.last_sequence() + 1 - journal.first_sequence() >= RECEIPTS_MAX {
            merge(receipts).await?;
        }
        let full_at = journal.first_sequence() + RECEIPTS_MAX - 1;
        receipts.woken_at(full_at).await;
    }
}

/// Replaces the receipts that the table has read with their merged state.
pub(crate) async fn merge(receipts: &Followed<Receipts>) -> Result<(), AppendError> {
    let journal = &receipts.journal;
    let (merged, read) = receipts.with(|receipts, read| (receipts.0.clone(), read));
    let appends = merged.into_iter().map(|(from, progress)| {
        let record = Received { from, progress }.encode();
        journal.append(Expected::Any, &[NewEvent::new(Received::NAME, 1, &record)])
    });
    try_join_all(appends).await?;
    delete_to(journal, read).await
}

/// Deletes events that are no longer needed. On a full disk, a later deletion includes them.
pub(crate) async fn delete_to(journal: &Journal, sequence: u64) -> Result<(), AppendError> {
    match journal.delete_to(sequence).await {
        Ok(_) | Err(AppendError::Full(_)) => Ok(()),
        Err(error) => Err(error),
    }
}
