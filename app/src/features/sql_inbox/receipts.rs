//! Reads and expires [`Receipt`]s.
//!
//! The receipts of a lane are a journal of its range. They are read only if the database has not
//! recorded the deletion of their rows: after a kill, a failover or a restore.

use std::time::Duration;

use treewarden_persistence::outbox::plumbing::now_ms;
use treewarden_persistence::{Journal, Store};
use treewarden_runtime::Failure;

use super::transfer::range_of;
use crate::base::read_failure;
use crate::protocol::Record;
use crate::protocol::sql_inbox::Receipt;
use crate::tables::maintenance::delete_to;

/// The number of receipts that are read together, and the number between two expiries.
const PAGE: u64 = 128;
pub(super) const EXPIRE_EVERY: u64 = 32;

pub(super) fn journal(store: &Store, lane: u16) -> Journal {
    store.journal(range_of(lane).journal(&format!("sql-received-{lane}")))
}

/// Returns the first receipts that remain after a sequence number, each with its own.
pub(super) async fn after(
    journal: &Journal,
    sequence: u64,
) -> Result<Vec<(u64, Receipt)>, Failure> {
    let first = journal.first_sequence().max(sequence + 1);
    let mut replay = journal.replay(first..first + PAGE);
    let events = replay.next().await;
    let events = events.map_err(|error| read_failure(journal, error))?;
    let mut receipts = Vec::new();
    for event in events.iter().flat_map(|events| events.iter()) {
        let receipt = Receipt::of_event(&event).map_err(Failure::boxed)?;
        receipts.push((event.sequence, receipt));
    }
    Ok(receipts)
}

/// Deletes some of the receipts that are older than `retention`, up to the number `confirmed`.
pub(super) async fn expire(
    journal: &Journal,
    confirmed: u64,
    retention: Duration,
) -> Result<(), Failure> {
    let age = |receipt: &Receipt| Duration::from_millis(now_ms().saturating_sub(receipt.at_ms));
    let oldest = after(journal, 0).await?.into_iter();
    let expired = oldest.take_while(|(own, receipt)| *own <= confirmed && age(receipt) > retention);
    if let Some((last, _)) = expired.last() {
        delete_to(journal, last).await?;
    }
    Ok(())
}
