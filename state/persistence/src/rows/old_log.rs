//! [`OldLog`]: the files that a conversion or the opening has made obsolete.
//!
//! The writer deletes them between its commits, because a removal changes the stamp of the claim.

use std::sync::Mutex;
use std::time::{Duration, Instant};

use treewarden_base::env;

use crate::storage::{FileInfo, FileName, Storage, StorageError};

/// The time that a busy writer has for its commits between two removals.
const PAUSE: Duration = Duration::from_secs(1);

pub(super) struct OldLog {
    /// It is never locked, and only makes the writer `Sync`.
    storage: Mutex<Box<dyn Storage>>,
    files: Vec<FileInfo>,
    /// The fencing tokens of earlier owners.
    tokens: Vec<FileName>,
    removed_at: Instant,
}

impl OldLog {
    pub(super) fn new(
        storage: Box<dyn Storage>,
        files: Vec<FileInfo>,
        tokens: Vec<FileName>,
    ) -> Self {
        Self {
            storage: storage.into(),
            files,
            tokens,
            removed_at: env::now(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.files.is_empty()
    }

    pub(super) fn is_due(&self) -> bool {
        !self.is_empty() && env::since(self.removed_at) >= PAUSE
    }

    pub(super) async fn remove_tokens(&mut self) -> Result<(), StorageError> {
        let storage = self.storage.get_mut().expect("it is never locked");
        for file in std::mem::take(&mut self.tokens) {
            storage.io().remove(&file).await?;
        }
        Ok(())
    }

    /// Removes files until at least this many bytes are gone.
    pub(super) async fn remove(&mut self, mut bytes: u64) -> Result<(), StorageError> {
        let storage = self.storage.get_mut().expect("it is never locked");
        while bytes > 0
            && let Some(file) = self.files.last()
        {
            storage.io().remove(&file.name).await?;
            bytes = bytes.saturating_sub(file.length);
            self.removed_at = env::now();
            self.files.pop();
        }
        Ok(())
    }
}
