//! Reads a whole backup, and compares it with its checksums.

use super::reading::Reading;
use super::{Backup, BackupError, Progress, guard, place};
use crate::common::error::{Damage, DamageKind};
use crate::common::files::file_of;
use crate::common::results::Checked;

impl Backup {
    /// Verifies the checksums of every file. Damage is reported in the result, not as an error.
    ///
    /// # Errors
    ///
    /// Fails with [`NoBackup`](BackupError::NoBackup) or [`Internal`](BackupError::Internal), or if
    /// the storage cannot be read.
    pub fn check(&mut self) -> Result<Checked, BackupError> {
        self.check_before(u64::MAX)
    }

    /// Like `check`, but verifies only the segments before `segment`.
    ///
    /// A drill passes the first segment that its restore has read, so that none is read twice.
    pub(super) fn check_before(&mut self, segment: u64) -> Result<Checked, BackupError> {
        let found = place::find(&mut *self.storage)?;
        let mut checked = Checked::default();
        let newest = found.newest_manifest();
        // A cut is the record of a finished backup run. The first run writes a manifest without one
        // before it copies anything.
        let Some(manifest) = found.manifest.filter(|manifest| !manifest.cuts.is_empty()) else {
            let what = "no manifest describes a finished backup, so nothing can be restored";
            let file = newest.ok_or(BackupError::NoBackup)?;
            checked.damages.push(Damage::in_file(file, 0, what));
            return Ok(checked);
        };
        // `broken` is an unreadable manifest that is newer than the one in use.
        checked.damages.extend(found.broken.map(|file| {
            let what = "it was never finished, or is damaged; the previous backup is used, and the next run repairs this";
            Damage::in_file(file, 0, what)
        }));

        // Damage does not end the loop, so that the result lists every damaged file.
        let reading = Reading {
            reader: self.storage.reader(),
            manifest: &manifest,
        };
        let mut is_internal = false;
        let segments = manifest.segments.iter();
        for listed in segments.filter(|listed| listed.segment < segment) {
            let header = reading.header(listed.segment);
            let read = header.and_then(|header| {
                reading.scan(listed, &header, |frame| {
                    is_internal |= guard::names_internal_journal(frame);
                    // `None` would report the frame as malformed.
                    Some(())
                })
            });
            match read {
                Ok(()) => checked.bytes += listed.end.offset,
                Err(BackupError::Damaged(damage)) => checked.damages.push(damage),
                Err(error) => return Err(error),
            }

            checked.files += 1;
            (self.progress)(Progress {
                file: file_of(listed.segment),
                bytes: checked.bytes,
            });
        }
        // An internal journal is the Raft log of one node's volumes. Such a backup cannot restore
        // the data of the cluster, so it must not pass even if it is intact.
        if is_internal {
            return Err(BackupError::Internal);
        }

        // This reads headers again, so it could fail on damage that is already recorded.
        if checked.damages.is_empty()
            && let Some(segment) = reading.first_missing()?
        {
            let damage = Damage::new(
                segment,
                0,
                "it was never backed up, and later files build on it",
            );
            checked.damages.push(damage.of_kind(DamageKind::Missing));
        }

        // Unlike a store, a backup counts as usable only if it has no damage at all.
        checked.opens = checked.damages.is_empty();
        Ok(checked)
    }
}
