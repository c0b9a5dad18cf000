//! Distinguishes a takeover from damage.
//!
//! A new owner moves the last frame to its own segment unless a seal follows it. The previous
//! owner's index still names the old offset, so that owner reads bytes that appear to be corrupt.

use super::Shared;
use super::format::header::{self, Header};
use crate::common::error::ReadError;
use crate::common::files::file_of;
use crate::storage::{StorageError, StorageErrorKind};

/// The number of later segments to look for. An open that fails or writes nothing leaves a gap.
const SUCCESSORS_MAX: u64 = 8;

impl Shared {
    /// Returns an error of the kind `Fenced` if a later owner has started a segment.
    pub(crate) async fn takeover(&self) -> Option<StorageError> {
        let last = self.last_segment()?;
        let own = self.epoch_of(last).await?;
        for segment in last + 1..=last + SUCCESSORS_MAX {
            if self.epoch_of(segment).await > Some(own) {
                let attempt = format!("read the end of {}", file_of(last));
                return Some(StorageError::new(StorageErrorKind::Fenced, attempt));
            }
        }
        None
    }

    /// Replaces apparent damage in the last segment with the takeover that explains it, if any.
    pub(crate) async fn takeover_or(&self, error: ReadError) -> ReadError {
        if let ReadError::Damaged(damage) = &error
            && self.last_segment().map(file_of).as_ref() == Some(&damage.file)
            && let Some(fenced) = Box::pin(self.takeover()).await
        {
            return fenced.into();
        }
        error
    }

    fn last_segment(&self) -> Option<u64> {
        let last = self.index().begun().keys().next_back().copied();
        last.map(u64::from)
    }

    async fn epoch_of(&self, segment: u64) -> Option<u64> {
        let file = file_of(segment);
        let mut bytes = vec![0; header::LENGTH as usize];
        let read = self.reader.read_at(&file, 0, &mut bytes).await.ok()?;
        let header = Header::decode(&bytes[..read]).ok()?;
        (header.store == self.store).then_some(header.epoch)
    }
}
