//! Records the format level of an app in its stores and backups.
//!
//! A program that does not read a level would ignore its journals. The marker of a restore is
//! checked in every store, so the version of that marker is the store's format level. The marker
//! still names the backup if there was a restore, and is empty otherwise.

use super::error::{Result, ServiceBackupError};
use super::restoring::{MARKER, MARKER_FORMAT};
use crate::{AppendError, Expected, NewEvent, Snapshot, Store};

pub(super) const OLDEST: u32 = 1;
pub(super) const NEWEST: u32 = 3;

/// Returns the level that a backup with this journal needs. `$range/N/NAME@2` needs level 2.
pub(super) fn level_of_journal(journal: &str) -> u32 {
    let is_of_range = journal.starts_with("$range/") && journal.matches('/').count() == 2;
    let level = journal.rsplit_once('@').filter(|_| is_of_range);
    let level = level.and_then(|(_, level)| level.parse().ok());
    level
        .filter(|level| (OLDEST..=NEWEST).contains(level))
        .unwrap_or(OLDEST)
}

async fn marker(store: &Store) -> Result<Option<Snapshot>> {
    let marker = store.journal(MARKER).snapshot(u64::MAX).await;
    marker.map_err(ServiceBackupError::unavailable)
}

/// Returns the level with which the store has been [marked](mark_level).
pub async fn level_of(store: &Store) -> Result<u32> {
    Ok(marker(store).await?.map_or(OLDEST, |marker| marker.version))
}

/// Makes the releases that do not read this level refuse the store. A restore must have finished.
pub async fn mark_level(store: &Store, level: u32) -> Result<()> {
    loop {
        let marker = marker(store).await?;
        let (version, revision, source) = marker.as_ref().map_or((OLDEST, 0, &[][..]), |marker| {
            (marker.version, marker.sequence, &marker.payload)
        });
        if version >= level {
            return Ok(());
        }
        if let Some(table) = &store.inner.shared.rows
            && version > OLDEST
        {
            // An earlier release may have created the functions. They still work if this fails.
            drop(table.backend.create_tables().await);
        }
        let state = NewEvent::new(MARKER_FORMAT, level, source);
        match store
            .journal(MARKER)
            .put(Expected::At(revision), state)
            .await
        {
            Err(AppendError::Conflict { .. }) => {}
            put => return put.map(drop).map_err(ServiceBackupError::unavailable),
        }
    }
}
