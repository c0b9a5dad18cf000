//! A copy that needs segments which its source has retired.
//!
//! What it fetches behind such a *gap* is no log until it has the entry that retires the missing segments: only then it has everything that was
//! written again. Until then the segments before the gap are its log. An empty file `gap-<segment>` says where the gap is; `gap-0` says that nothing
//! is before it.
//!
//! The marker is durable before the first segment behind the gap is begun, and goes when the removal of one side is durable. So whoever finds it after
//! a crash can [`settle`] it in the same way.

use super::survey::{OnDamage, Survey};
use super::{OpenError, file_of, segment_of};
use crate::storage::{FileInfo, FileName, Storage, StorageError};

/// The marker of a gap before this segment.
pub(crate) fn marker(behind: u64) -> FileName {
    FileName::new(&format!("gap-{behind}")).expect("only letters and digits")
}

/// Returns the segment after the gap, if `file` is a marker.
pub(super) fn of_marker(file: &FileName) -> Option<u64> {
    let behind = file.as_str().strip_prefix("gap-")?.parse().ok()?;
    (marker(behind) == *file).then_some(behind)
}

/// Says durably that there is a gap before this segment.
pub(crate) fn mark(storage: &mut dyn Storage, behind: u64) -> Result<(), StorageError> {
    storage.create(&marker(behind))?;
    storage.truncate(&marker(behind), 0)?;
    storage.sync()
}

/// Removes the segments of one side, and then the marker.
pub(crate) async fn close(
    storage: &mut dyn Storage,
    behind: u64,
    segments: impl IntoIterator<Item = u64>,
) -> Result<(), StorageError> {
    for segment in segments {
        storage.io().remove(&file_of(segment)).await?;
    }
    storage.io().sync().await?;
    storage.io().remove(&marker(behind)).await?;
    storage.io().sync().await
}

/// Leaves one log, if there is a gap: the one behind it if that is whole, else the one before it. Returns the files that are left.
///
/// # Errors
///
/// [`OpenError::Incomplete`]: there is neither. Nothing was changed.
pub(crate) async fn settle(storage: &mut dyn Storage) -> Result<Vec<FileInfo>, OpenError> {
    let files = storage.io().list().await?;
    let Some(behind) = files.iter().find_map(|file| of_marker(&file.name)) else {
        return Ok(files);
    };
    let segments = files.into_iter();
    let (before, later): (Vec<_>, Vec<_>) = segments
        .filter(|file| segment_of(&file.name).is_some())
        .partition(|file| segment_of(&file.name) < Some(behind));
    // It may be in the cache alone.
    storage.io().sync().await?;
    let needless = match Survey::new(storage.reader(), OnDamage::Refuse)
        .run(&later)
        .await
    {
        Ok(segments) if !segments.headers.is_empty() => before,
        // Nobody was told that the copy has any of it.
        Ok(_) | Err(OpenError::Damaged(_)) if !before.is_empty() => later,
        Ok(_) | Err(OpenError::Damaged(_)) => {
            let file = marker(behind);
            return Err(OpenError::Incomplete { file });
        }
        Err(error) => return Err(error),
    };
    let needless = Vec::from_iter(needless.iter().filter_map(|file| segment_of(&file.name)));
    close(storage, behind, needless).await?;
    Ok(storage.io().list().await?)
}
