//! The errors of storage operations.

use std::io;
use std::sync::Arc;

/// A failed operation of a storage.
#[derive(Clone, Debug, thiserror::Error)]
#[error(
    "{}: {attempt}{}",
    .kind.summary(),
    .cause.as_ref().map_or(String::new(), |cause| format!(": {cause}"))
)]
pub struct StorageError {
    /// The category of the error, which determines how the caller can react.
    pub kind: StorageErrorKind,
    /// The operation and its object, such as `append to data/log-0001`.
    pub attempt: String,
    /// The error from the operating system or the database.
    pub cause: Option<Arc<io::Error>>,
}

/// The category of a [`StorageError`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StorageErrorKind {
    /// There is no space left. Reads still work, and the write can be retried.
    Full,
    /// Another handle has claimed the storage, so this one can no longer write.
    Fenced,
    /// Another process is writing to the storage. It was not disturbed.
    InUse,
    /// The file does not exist.
    NotFound,
    /// Any other failure, such as a broken disk, a missing permission or a lost connection.
    Failed,
}

impl StorageError {
    /// Creates an error without an underlying cause.
    pub fn new(kind: StorageErrorKind, attempt: impl Into<String>) -> Self {
        Self {
            kind,
            attempt: attempt.into(),
            cause: None,
        }
    }

    /// Creates an error from an I/O error. A full disk or an exceeded quota becomes
    /// [`Full`](StorageErrorKind::Full).
    pub fn io(attempt: impl Into<String>, error: io::Error) -> Self {
        let kind = match error.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => StorageErrorKind::Full,
            io::ErrorKind::NotFound => StorageErrorKind::NotFound,
            _ => StorageErrorKind::Failed,
        };
        Self {
            kind,
            attempt: attempt.into(),
            cause: Some(Arc::new(error)),
        }
    }

    /// Returns whether the server of the storage is unavailable for now. Its cause then has the
    /// kind [`NotConnected`](io::ErrorKind::NotConnected). Not part of the public API.
    #[doc(hidden)]
    #[must_use]
    pub fn is_outage(&self) -> bool {
        let cause = self.cause.as_ref();
        cause.is_some_and(|cause| cause.kind() == io::ErrorKind::NotConnected)
    }
}

impl StorageErrorKind {
    fn summary(self) -> &'static str {
        match self {
            Self::Full => "no space left",
            Self::Fenced => "fenced by another writer",
            Self::InUse => "in use by another process",
            Self::NotFound => "not found",
            Self::Failed => "failed",
        }
    }
}
