//! Handles a standby replica that lacks segments which its source has already retired.
//!
//! The segments that the replica fetches after such a *gap* are not a complete log until they
//! include the entry that retires the missing segments. Only then do they have all data that
//! compaction has copied. Until then, the segments before the gap are the replica's log. An empty
//! file `gap-<segment>` marks the gap, and `gap-0` means that no segment precedes it.
//!
//! The marker is durable before the first segment after the gap is created. It is removed once the
//! removal of one side is durable. An open that finds the marker after a crash can therefore
//! [`settle`] the gap in the same way.

use super::survey::{OnDamage, Survey};
use crate::common::error::OpenError;
use crate::common::files::{file_of, segment_of};
use crate::storage::{FileInfo, FileName, Storage, StorageError};

/// Returns the name of the marker for a gap before the segment `next`.
pub(crate) fn marker(next: u64) -> FileName {
    FileName::new(&format!("gap-{next}")).expect("only letters and digits")
}

/// Returns the segment after the gap, if `file` is a marker.
pub(super) fn of_marker(file: &FileName) -> Option<u64> {
    let next = file.as_str().strip_prefix("gap-")?.parse().ok()?;
    (marker(next) == *file).then_some(next)
}

/// Durably records that there is a gap before the segment `next`.
pub(crate) fn mark(storage: &mut dyn Storage, next: u64) -> Result<(), StorageError> {
    storage.create(&marker(next))?;
    storage.truncate(&marker(next), 0)?;
    storage.sync()
}

/// Removes the segments of one side, and then the marker.
pub(crate) async fn close(
    storage: &mut dyn Storage,
    next: u64,
    segments: impl IntoIterator<Item = u64>,
) -> Result<(), StorageError> {
    for segment in segments {
        storage.io().remove(&file_of(segment)).await?;
    }
    storage.io().sync().await?;
    storage.io().remove(&marker(next)).await?;
    storage.io().sync().await
}

/// Resolves a gap, if there is one, and returns the remaining files. It keeps the segments after
/// the gap if they form a complete log, and those before the gap otherwise.
///
/// # Errors
///
/// Fails with [`OpenError::Incomplete`] if neither side is a complete log. Nothing was changed.
pub(crate) async fn settle(storage: &mut dyn Storage) -> Result<Vec<FileInfo>, OpenError> {
    let files = storage.io().list().await?;
    let Some(next) = files.iter().find_map(|file| of_marker(&file.name)) else {
        return Ok(files);
    };

    let segments = files.into_iter();
    let (before, later): (Vec<_>, Vec<_>) = segments
        .filter(|file| segment_of(&file.name).is_some())
        .partition(|file| segment_of(&file.name) < Some(next));

    // The later segments may be only in the page cache. They must be durable before they justify
    // the removal of the earlier ones.
    storage.io().sync().await?;
    // The survey reports damage if the later segments build on a missing one that they do not
    // retire.
    let obsolete = match Survey::new(storage.reader(), OnDamage::Refuse)
        .run(&later)
        .await
    {
        Ok(segments) if !segments.headers.is_empty() => before,
        // The later segments are unused or incomplete. They can be dropped, because the replica has
        // not acknowledged any data after the gap.
        Ok(_) | Err(OpenError::Damaged(_)) if !before.is_empty() => later,
        Ok(_) | Err(OpenError::Damaged(_)) => {
            let file = marker(next);
            return Err(OpenError::Incomplete { file });
        }
        Err(error) => return Err(error),
    };

    let obsolete: Vec<_> = obsolete
        .iter()
        .filter_map(|file| segment_of(&file.name))
        .collect();
    close(storage, next, obsolete).await?;
    Ok(storage.io().list().await?)
}
