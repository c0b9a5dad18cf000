//! Keeps release 0.1.2 from using the stores and backups of an app whose formats were upgraded.
//!
//! That release would ignore the new journals. The marker of a restore is the only record that it
//! checks in every store, so an upgraded store has version 2 of that marker. It still names the
//! backup if there was a restore, and is empty otherwise.

use super::error::{Result, ServiceBackupError};
use super::restoring::{MARKER, MARKER_FORMAT};
use crate::{Expected, NewEvent, Snapshot, Store};

pub(super) const UPGRADED: u32 = 2;

/// Returns whether a backup with this journal needs format 2. Its name is `$range/N/NAME@2`.
pub(super) fn is_upgraded_journal(journal: &str) -> bool {
    journal.ends_with("@2") && journal.starts_with("$range/") && journal.matches('/').count() == 2
}

async fn marker(store: &Store) -> Result<Option<Snapshot>> {
    let marker = store.journal(MARKER).snapshot(u64::MAX).await;
    marker.map_err(ServiceBackupError::unavailable)
}

/// Returns whether the store has been [marked](mark_upgraded).
pub async fn is_upgraded(store: &Store) -> Result<bool> {
    Ok(marker(store)
        .await?
        .is_some_and(|marker| marker.version >= UPGRADED))
}

/// Makes release 0.1.2 refuse the store. A restore must have finished.
pub async fn mark_upgraded(store: &Store) -> Result<()> {
    let marker = marker(store).await?;
    let source: &[u8] = match &marker {
        Some(marker) if marker.version >= UPGRADED => return Ok(()),
        Some(marker) => &marker.payload,
        None => &[],
    };
    let state = NewEvent::new(MARKER_FORMAT.0, UPGRADED, source);
    let put = store.journal(MARKER).put(Expected::Any, state).await;
    put.map(drop).map_err(ServiceBackupError::unavailable)
}
