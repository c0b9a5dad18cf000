//! Reads a whole backup, and compares it with its checksums.

use super::reading::Reading;
use super::{Backup, BackupError, Checked, Progress, place};
use crate::log::{Damage, file_of};

impl Backup {
    /// Reads every file, and compares it with its checksums. What is damaged is part of the result.
    ///
    /// # Errors
    ///
    /// [`NoBackup`](BackupError::NoBackup), or that it cannot be read at all.
    pub fn check(&mut self) -> Result<Checked, BackupError> {
        self.check_before(u64::MAX)
    }

    /// The same for the segments before this one.
    pub(super) fn check_before(&mut self, segment: u64) -> Result<Checked, BackupError> {
        let found = place::find(&mut *self.storage)?;
        let manifest = found.manifest.ok_or(BackupError::NoBackup)?;
        let mut checked = Checked::default();
        checked.damages.extend(found.broken.map(|file| {
            let what = "it was never finished, or is damaged; the backup before it counts, and the next one mends it";
            Damage::in_file(file, 0, what)
        }));
        let reading = Reading {
            reader: self.storage.reader(),
            manifest: &manifest,
        };
        let segments = manifest.segments.iter();
        for kept in segments.filter(|kept| kept.segment < segment) {
            let header = reading.header(kept.segment);
            let read = header.and_then(|header| reading.scan(kept, &header, |_| Some(())));
            match read {
                Ok(()) => checked.bytes += kept.end.offset,
                Err(BackupError::Damaged(damage)) => checked.damages.push(damage),
                Err(error) => return Err(error),
            }
            checked.files += 1;
            (self.progress)(Progress {
                file: file_of(kept.segment),
                bytes: checked.bytes,
            });
        }
        checked.opens = checked.damages.is_empty();
        Ok(checked)
    }
}
