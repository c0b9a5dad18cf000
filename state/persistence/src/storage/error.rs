//! What a storage reports when it cannot do something.

use std::io;
use std::sync::Arc;

/// Why a storage did not do something, with the place.
#[derive(Clone, Debug, thiserror::Error)]
#[error(
    "{}: {attempt}{}",
    .kind.summary(),
    .cause.as_ref().map_or(String::new(), |cause| format!(": {cause}"))
)]
pub struct StorageError {
    /// What it means for the caller.
    pub kind: StorageErrorKind,
    /// What was attempted, and on what: `append to data/log-0001`.
    pub attempt: String,
    /// What the operating system or the database said.
    pub cause: Option<Arc<io::Error>>,
}

/// What the failure of a storage means for its caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StorageErrorKind {
    /// There is no room. An ordinary state: reading goes on, and writing can be tried again.
    Full,
    /// Somebody else has claimed the storage since: this handle writes no more.
    Fenced,
    /// Another process writes to it, and was not disturbed.
    InUse,
    /// There is no such file.
    NotFound,
    /// Anything else: a broken disk, missing rights, a lost connection.
    Failed,
}

impl StorageError {
    /// An error without a cause of its own.
    pub fn new(kind: StorageErrorKind, attempt: impl Into<String>) -> Self {
        Self {
            kind,
            attempt: attempt.into(),
            cause: None,
        }
    }

    /// What an I/O error means: no room and exceeded quotas are [`Full`](StorageErrorKind::Full).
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
