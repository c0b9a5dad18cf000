//! Frees the memory and the disk space of idempotency keys and receipts.

use std::convert::Infallible;
use std::time::Duration;

use futures_util::future::try_join_all;
use tokio::time::timeout;
use treewarden_persistence::outbox::plumbing::now_ms;
use treewarden_persistence::{AppendError, Expected, Journal, NewEvent};
use treewarden_runtime::Failure;

use super::keys::Keys;
use super::ledger::DELAY_MAX;
use super::receipts::Receipts;
use super::records::{Received, Record};
use super::table::Followed;

/// Keys expire in batches, up to a sixteenth of their retention or this much later.
const EXPIRY_STEP_MAX: Duration = Duration::from_secs(600);
/// The receipts of a range are merged when their journal has this many events.
const RECEIPTS_MAX: u64 = 2048;

/// Deletes the keys of a range as they expire. It returns only after an error.
pub(super) async fn expire(keys: &Followed<Keys>, retention: Duration) -> Failure {
    let Err(error) = try_expire(keys, retention.min(DELAY_MAX)).await;
    error
}

async fn try_expire(keys: &Followed<Keys>, retention: Duration) -> Result<Infallible, Failure> {
    let retention_ms = retention.as_millis() as u64;
    let step_ms = (retention / 16).min(EXPIRY_STEP_MAX).as_millis() as u64 + 1;
    loop {
        keys.settle().await?;
        let Some(oldest_ms) = keys.with(|keys, _| keys.oldest_ms()) else {
            keys.woken().await;
            continue;
        };
        let (due_ms, now_ms) = (oldest_ms.saturating_add(retention_ms + step_ms), now_ms());
        if now_ms < due_ms {
            let wait = Duration::from_millis(due_ms - now_ms).min(DELAY_MAX);
            let _ = timeout(wait, keys.woken()).await;
            continue;
        }
        let expired = keys.with(|keys, _| keys.expire(now_ms - retention_ms));
        delete_to(&keys.journal, expired).await?;
    }
}

/// Replaces the receipts of a range with their merged state whenever there are many. It returns
/// only after an error.
pub(super) async fn compact(receipts: &Followed<Receipts>) -> Failure {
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
        receipts.woken().await;
    }
}

/// Replaces the receipts that the table has read with their merged state.
pub(super) async fn merge(receipts: &Followed<Receipts>) -> Result<(), AppendError> {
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
pub(super) async fn delete_to(journal: &Journal, sequence: u64) -> Result<(), AppendError> {
    match journal.delete_to(sequence).await {
        Ok(_) | Err(AppendError::Full(_)) => Ok(()),
        Err(error) => Err(error),
    }
}
