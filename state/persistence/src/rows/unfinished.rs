//! The rows that an interrupted conversion has left beside a log.

use super::header::Header;
use super::{Garbage, RowBackend};
use crate::storage::{StorageError, StorageErrorKind};

/// Returns the header of an unfinished conversion. Finished rows may be newer than the log, so only
/// an operator may delete them.
pub(crate) async fn unfinished(backend: &dyn RowBackend) -> Result<Option<Header>, StorageError> {
    let attempt = "use the tables for rows, which have another version of this log, as after a \
                   restore over a converted schema; restore into an empty schema";
    match Header::read(backend).await? {
        Some(header) if !header.segments.is_empty() => {
            Err(StorageError::new(StorageErrorKind::Failed, attempt))
        }
        header => Ok(header),
    }
}

/// Deletes the rows of an unfinished conversion. Returns the number of commits so far.
pub(crate) async fn discard(backend: &dyn RowBackend) -> Result<u64, StorageError> {
    let Some(mut header) = unfinished(backend).await? else {
        return Ok(0);
    };
    // No conversion continues these rows now, and the next one has another key.
    header.store = 0;
    backend.write(header.next_commit()).await?;
    while backend
        .delete(Garbage {
            key: header.key,
            spans: None,
        })
        .await?
        == 0
    {}
    Ok(header.version)
}
