//! The file names that show whether a storage has a log, rows or a backup.

use super::error::OpenError;
use crate::storage::{FileInfo, FileName, StorageError, StorageErrorKind};

/// The name of an empty file. If a store has it, its data is in rows and its log is obsolete.
pub const MARKER: &str = "rows-format-1";

/// The name of the marker file that exists until a restore has finished.
pub(crate) const RESTORING: &str = "restoring";

/// Returns the name of a backup's manifest.
pub(crate) fn manifest_file(number: u64) -> FileName {
    FileName::new(&format!("backup-{number:010}")).expect("only letters and digits")
}

/// Returns the number of a backup's manifest, if `file` is one.
pub(crate) fn manifest_of(file: &FileName) -> Option<u64> {
    let number = file.as_str().strip_prefix("backup-")?.parse().ok()?;
    (manifest_file(number) == *file).then_some(number)
}

/// Refuses files that resemble a log but must not be written to.
pub(crate) fn check(files: &[FileInfo]) -> Result<(), OpenError> {
    refuse_as_log(files)?;
    for FileInfo { name, .. } in files {
        if name.as_str() == RESTORING {
            return Err(OpenError::Unfinished { file: name.clone() });
        }
        if manifest_of(name).is_some() {
            return Err(OpenError::Backup { file: name.clone() });
        }
    }
    Ok(())
}

/// Returns the file name of a segment.
pub(crate) fn file_of(segment: u64) -> FileName {
    FileName::new(&format!("log-{segment:010}")).expect("only letters and digits")
}

/// Returns the number of a segment, if `file` is one.
pub(crate) fn segment_of(file: &FileName) -> Option<u64> {
    let segment = file.as_str().strip_prefix("log-")?.parse().ok()?;
    (file_of(segment) == *file).then_some(segment)
}

pub(crate) fn has_marker(files: &[FileInfo]) -> bool {
    files.iter().any(|file| file.name.as_str() == MARKER)
}

/// Fails if these are the files of a store with rows.
pub(crate) fn refuse_as_log(files: &[FileInfo]) -> Result<(), StorageError> {
    let attempt = "read the store as a log, because its app keeps it in rows; query the view \
                   store_history, or use `treewarden backup`";
    if has_marker(files) {
        Err(StorageError::new(StorageErrorKind::Failed, attempt))
    } else {
        Ok(())
    }
}
