//! A drill restores each range into a temporary store, opens that again, and reads it.

use std::path::Path;

use treewarden_base::env::fs;

use super::chain::ServiceBackup;
use super::error::{Result, ServiceBackupError};
use super::format::Value;
use super::location::directory::blocking;
use crate::storage::Files;
use crate::{Journal, StoreOptions};

const FILE_LENGTH: u64 = 1 << 20;

impl ServiceBackup {
    /// Tests the backup: restores one range after the other into `scratch`, reads it, and compares
    /// it with the backup. It sends no messages and fires no timers.
    ///
    /// `scratch` must not exist. It needs the space of the largest range, and is removed
    /// afterwards. `progress` gets the number of ranges that are done and that of all ranges. A
    /// successful drill is [recorded](super::Archive::drilled_at) if the archive is writable.
    ///
    /// # Errors
    ///
    /// Fails if the backup is damaged, or if `scratch` exists or cannot be written.
    pub async fn drill(
        &self,
        scratch: &Path,
        mut progress: impl FnMut(usize, usize),
    ) -> Result<()> {
        let parts = &self.newest().1.parts;
        let failed = |error| ServiceBackupError::Io {
            path: scratch.to_owned(),
            error,
        };
        for (index, part) in parts.iter().enumerate() {
            if part.journals > 0 {
                let create = |dir: &Path| crate::storage::Mode::OWNER_ONLY.create_directory(dir);
                blocking(scratch.to_owned(), create).await.map_err(failed)?;
                let drilled = self.drill_part(index, scratch).await;
                let removed = blocking(scratch.to_owned(), |dir| fs::remove_dir_all(dir)).await;
                drilled.and(removed.map_err(failed))?;
            }
            progress(index + 1, parts.len());
        }
        if let Err(error) = self.archive.note_drill().await {
            tracing::warn!(%error, "failed to record the time of the drill");
        }
        Ok(())
    }

    /// Restores one part into `scratch`, reopens that store, and compares its journals with the
    /// summaries in the backup.
    ///
    /// A part is the backup of one range of one set of stores.
    async fn drill_part(&self, index: usize, scratch: &Path) -> Result<()> {
        let (name, manifest) = self.newest();
        let id = &manifest.parts[index].id;
        let open = async || {
            // A rate of 0 disables the background verification, because the drill reads all data.
            let opened = StoreOptions::new()
                .scrub_rate(0)
                .open(Files::at(scratch).file_length(FILE_LENGTH))
                .await;
            opened.map_err(ServiceBackupError::unavailable)
        };
        let store = open().await?;
        let select = |stores: &str, range| stores == id.stores && range == id.range;
        let restored = self.restore_into(&store, select).await;
        // The store is closed even after a failure, because the caller removes its directory.
        let closed = store.close().await;
        restored?;
        closed.map_err(ServiceBackupError::unavailable)?;

        let store = open().await?;
        let compared = async {
            // `fold` applies all changes of the backup chain, which gives the final summaries.
            for (journal, folded) in self.fold(index).await? {
                let Digest {
                    events,
                    checksum,
                    snapshots,
                } = digest(&store.journal(&*journal)).await?;
                let summary = folded.summary;
                // A summary has no checksum if events were deleted after they were backed up.
                if events != summary.last - summary.deleted
                    || summary
                        .checksum
                        .is_some_and(|expected| expected != checksum)
                    || snapshots != summary.snapshots
                {
                    let problem = format!("differs from the restored journal {journal:?}");
                    return Err(ServiceBackupError::damaged(
                        self.archive.path(*name),
                        problem,
                    ));
                }
            }
            Ok(())
        };
        let compared = compared.await;
        let closed = store.close().await;
        compared.and(closed.map_err(ServiceBackupError::unavailable))
    }
}

/// The properties of a restored journal that are compared with its summary in the backup.
struct Digest {
    /// The number of events.
    events: u64,
    /// The checksum of the events.
    checksum: u32,
    /// The sequence number and the checksum of each snapshot, the newest first.
    snapshots: Vec<(u64, u32)>,
}

/// Reads all events and snapshots of a journal, and computes their checksums as a backup does.
async fn digest(journal: &Journal) -> Result<Digest> {
    let value = |name: &str, version, payload: &[u8]| Value {
        name: name.to_owned(),
        version,
        payload: payload.to_vec().into(),
    };

    let mut count = 0;
    let mut checksum = 0;
    let mut replay = journal.replay(journal.first_sequence()..);
    while let Some(events) = replay
        .next()
        .await
        .map_err(ServiceBackupError::unavailable)?
    {
        for event in events.iter() {
            count += 1;
            checksum = value(event.name, event.version, event.payload).add_to(checksum);
        }
    }

    let mut snapshots = Vec::new();
    // A journal keeps at most two snapshots. `u64::MAX` selects the newest one, or the state.
    let bounds = [Some(u64::MAX), journal.older_snapshot()];
    for at_most in bounds.into_iter().flatten() {
        let read = journal.snapshot(at_most).await;
        if let Some(snapshot) = read.map_err(ServiceBackupError::unavailable)? {
            let checksum = value(&snapshot.name, snapshot.version, &snapshot.payload).add_to(0);
            snapshots.push((snapshot.sequence, checksum));
        }
    }

    Ok(Digest {
        events: count,
        checksum,
        snapshots,
    })
}
