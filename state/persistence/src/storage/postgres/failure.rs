//! The classification of errors, and their remedies.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio_postgres::error::SqlState;
use treewarden_postgres::{ConnectError, ConnectErrorKind, describe, is_transient};

use crate::storage::{StorageError, StorageErrorKind};

/// Why a request did not succeed.
#[derive(Debug)]
pub(super) enum Failure {
    /// An error from the server or the connection.
    Server(tokio_postgres::Error),
    /// No server accepted a connection.
    Connect(ConnectError),
    /// No connection was ready in time.
    Silence(Duration),
    /// A storage error that was derived from a response.
    Found(StorageErrorKind, String),
    /// The request is invalid, and nothing was changed.
    Refused(String),
}

impl From<tokio_postgres::Error> for Failure {
    fn from(error: tokio_postgres::Error) -> Self {
        Self::Server(error)
    }
}

impl Failure {
    pub(super) fn found(kind: StorageErrorKind, text: impl Into<String>) -> Self {
        Self::Found(kind, text.into())
    }

    /// Returns whether a retry can succeed, as after a restart, a failover or a deadlock.
    pub(super) fn may_pass(&self) -> bool {
        match self {
            Self::Server(error) => is_transient(error),
            // A certificate can be invalid for a moment while it is rotated.
            Self::Connect(error) => error.kind() <= ConnectErrorKind::Certificate,
            Self::Silence(_) => true,
            Self::Found(..) | Self::Refused(_) => false,
        }
    }

    /// Returns whether nothing was changed for certain, so that further changes are safe.
    pub(super) fn is_certain(&self) -> bool {
        match self {
            Self::Refused(_) => true,
            Self::Found(kind, _) => *kind == StorageErrorKind::NotFound,
            Self::Connect(_) | Self::Silence(_) => false,
            Self::Server(error) => kind(error) == StorageErrorKind::Full,
        }
    }

    /// Whether the server refused it with this code.
    pub(super) fn is(&self, code: &SqlState) -> bool {
        matches!(self, Self::Server(error) if error.code() == Some(code))
    }

    /// Whether something of that name or key is there already.
    pub(super) fn is_duplicate(&self) -> bool {
        let codes = [
            SqlState::UNIQUE_VIOLATION,
            SqlState::DUPLICATE_SCHEMA,
            SqlState::DUPLICATE_TABLE,
        ];
        codes.iter().any(|code| self.is(code))
    }

    /// Converts the failure to a storage error for the operation `attempt`.
    pub(super) fn into_storage(self, attempt: String) -> StorageError {
        let mut cause = io::ErrorKind::Other;
        let (kind, text) = match self {
            Self::Found(kind, text) => (kind, text),
            Self::Refused(text) => (StorageErrorKind::Failed, text),
            Self::Silence(_) => (StorageErrorKind::Failed, self.text()),
            Self::Connect(error) => {
                if error.kind() == ConnectErrorKind::Denied {
                    cause = io::ErrorKind::PermissionDenied;
                }
                (StorageErrorKind::Failed, error.to_string())
            }
            Self::Server(ref error) => {
                if error.code() == Some(&SqlState::INSUFFICIENT_PRIVILEGE) {
                    cause = io::ErrorKind::PermissionDenied;
                }
                (kind(error), explain(error))
            }
        };
        StorageError {
            kind,
            attempt,
            cause: Some(Arc::new(io::Error::new(cause, text))),
        }
    }

    /// For a log.
    pub(super) fn text(&self) -> String {
        match self {
            Self::Found(_, text) | Self::Refused(text) => text.clone(),
            Self::Silence(time) => format!("failed to connect within {} s", time.as_secs()),
            Self::Connect(error) => error.to_string(),
            Self::Server(error) => describe(error),
        }
    }
}

fn kind(error: &tokio_postgres::Error) -> StorageErrorKind {
    match error.code() {
        Some(code) if *code == SqlState::DISK_FULL => StorageErrorKind::Full,
        Some(code) if *code == SqlState::UNDEFINED_TABLE => StorageErrorKind::NotFound,
        _ => StorageErrorKind::Failed,
    }
}

/// Describes an error, with a remedy if there is one.
fn explain(error: &tokio_postgres::Error) -> String {
    let text = describe(error);
    let remedy = match error.code().map(SqlState::code) {
        Some("3F000" | "42501") => {
            "the role needs its own schema: CREATE SCHEMA name AUTHORIZATION role"
        }
        Some("42703" | "42P07") => {
            "the schema contains another application's tables; choose another with Postgres::schema"
        }
        Some("25006") => {
            "the server is a standby or its disk is full; name the primary in the address"
        }
        _ => return text,
    };
    format!("{text}; {remedy}")
}
