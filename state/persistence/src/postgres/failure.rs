//! The classification of errors, and their remedies.

use std::io;
use std::sync::Arc;

use tokio_postgres::error::SqlState;
use treewarden_postgres::pool::{Abandoned, PoolError};
use treewarden_postgres::{ConnectError, ConnectErrorKind, describe, is_transient};

use super::service::GUARD_SETTING;
use crate::storage::{StorageError, StorageErrorKind};

/// Why a request did not succeed.
#[derive(Clone, Debug)]
pub(super) enum Failure {
    /// An error from the server or the connection.
    Server(Arc<tokio_postgres::Error>),
    /// No server accepted a connection.
    Connect(ConnectError),
    /// No connection became ready, for this reason.
    Unready(String),
    /// The request was sent, but will get no response.
    Abandoned,
    /// Another transaction has locked the store, and nothing was changed.
    Locked,
    /// A storage error that was derived from a response.
    Found(StorageErrorKind, String),
    /// The request is invalid, and nothing was changed.
    Refused(String),
    /// The server does not have what it had acknowledged.
    Lost(String),
    /// The request was not sent, because the server may be the wrong one.
    Unverified(String),
}

impl From<tokio_postgres::Error> for Failure {
    fn from(error: tokio_postgres::Error) -> Self {
        Self::Server(Arc::new(error))
    }
}

impl From<PoolError> for Failure {
    fn from(error: PoolError) -> Self {
        match error {
            PoolError::Connect(error) => Self::Connect(error),
            PoolError::Unready(text) => Self::Unready(text),
            PoolError::Unsuitable(text) => Self::Found(StorageErrorKind::Failed, text),
        }
    }
}

impl Failure {
    pub(super) fn found(kind: StorageErrorKind, text: impl Into<String>) -> Self {
        Self::Found(kind, text.into())
    }

    pub(super) fn no_file() -> Self {
        Self::found(StorageErrorKind::NotFound, "there is no such file")
    }

    pub(super) fn file_exists() -> Self {
        Self::Refused("it already exists".into())
    }

    /// Returns whether a retry can succeed, as after a restart, a failover or a deadlock.
    pub(super) fn may_pass(&self) -> bool {
        match self {
            Self::Server(error) => is_transient(error) || self.is_of_guard(),
            // Proxies report outages with any code, and credentials lag while they are rotated.
            Self::Connect(_) | Self::Unready(_) => true,
            Self::Abandoned | Self::Locked | Self::Unverified(_) => true,
            Self::Found(..) | Self::Refused(_) | Self::Lost(_) => false,
        }
    }

    /// Returns whether the server is unavailable, or the connection can no longer be used.
    pub(super) fn is_outage(&self) -> bool {
        let conflicts = [
            SqlState::T_R_SERIALIZATION_FAILURE,
            SqlState::T_R_DEADLOCK_DETECTED,
            SqlState::QUERY_CANCELED,
        ];
        self.may_pass() && !self.is_locked() && !conflicts.iter().any(|code| self.is(code))
    }

    /// Returns whether the request was not sent, because there was no connection.
    pub(super) fn is_unconnected(&self) -> bool {
        matches!(self, Self::Connect(_) | Self::Unready(_))
    }

    /// Returns whether the request was sent on a connection that then fell silent or broke.
    pub(super) fn is_unanswered(&self) -> bool {
        match self {
            Self::Abandoned => true,
            Self::Server(error) => error.code().is_none() && is_transient(error),
            _ => false,
        }
    }

    /// Returns whether a working server has rolled the statement back.
    pub(super) fn is_rejection(&self) -> bool {
        matches!(self, Self::Server(_)) && !self.is_outage()
    }

    /// Returns whether the [guard](super::service::Guard) of a statement has failed it.
    pub(super) fn is_of_guard(&self) -> bool {
        self.is(&SqlState::UNDEFINED_OBJECT)
            && matches!(self, Self::Server(error) if describe(error).contains(GUARD_SETTING))
    }

    pub(super) fn is_locked(&self) -> bool {
        matches!(self, Self::Locked) || self.is(&SqlState::LOCK_NOT_AVAILABLE)
    }

    /// Returns whether the schema does not have the expected tables, as after a migration.
    pub(super) fn is_outdated(&self) -> bool {
        let codes = [
            SqlState::INVALID_SCHEMA_NAME,
            SqlState::UNDEFINED_TABLE,
            SqlState::UNDEFINED_COLUMN,
            SqlState::UNDEFINED_FUNCTION,
        ];
        codes.iter().any(|code| self.is(code))
    }

    /// Returns whether nothing was changed for certain, so that further changes are safe.
    pub(super) fn is_certain(&self) -> bool {
        match self {
            Self::Refused(_) => true,
            Self::Found(kind, _) => *kind == StorageErrorKind::NotFound,
            // An earlier attempt may have been executed.
            Self::Connect(_) | Self::Unready(_) | Self::Abandoned | Self::Locked => false,
            Self::Lost(_) | Self::Unverified(_) => false,
            Self::Server(error) => kind(error) == StorageErrorKind::Full,
        }
    }

    /// Returns whether the server rejected the request with this code.
    pub(super) fn is(&self, code: &SqlState) -> bool {
        matches!(self, Self::Server(error) if error.code() == Some(code))
    }

    /// Returns whether an object with that name, or a row with that key, already exists.
    pub(super) fn is_duplicate(&self) -> bool {
        let codes = [
            SqlState::UNIQUE_VIOLATION,
            SqlState::DUPLICATE_SCHEMA,
            SqlState::DUPLICATE_TABLE,
            SqlState::DUPLICATE_OBJECT,
        ];
        codes.iter().any(|code| self.is(code))
    }

    /// Converts the failure to a storage error for the operation `attempt`.
    pub(super) fn into_storage(self, attempt: String) -> StorageError {
        // `StorageError::is_outage` recognizes an outage by the cause `NotConnected`.
        let mut cause = match &self {
            // `is_outage` includes every failure to connect, because all are retried. A permanent
            // one, such as a wrong password, is still not reported as an outage.
            Self::Connect(error) if error.kind() != ConnectErrorKind::Transient => {
                io::ErrorKind::Other
            }
            _ if self.is_outage() => io::ErrorKind::NotConnected,
            _ => io::ErrorKind::Other,
        };
        let (kind, text) = match self {
            Self::Found(kind, text) => (kind, text),
            Self::Refused(text) | Self::Lost(text) | Self::Unverified(text) => {
                (StorageErrorKind::Failed, text)
            }
            Self::Unready(_) | Self::Abandoned | Self::Locked => {
                (StorageErrorKind::Failed, self.text())
            }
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

    /// Describes the failure for a log message.
    pub(super) fn text(&self) -> String {
        match self {
            Self::Found(_, text) | Self::Refused(text) => text.clone(),
            Self::Lost(text) | Self::Unverified(text) => text.clone(),
            Self::Server(_) if self.is_of_guard() => {
                "the database was restarted or replaced".into()
            }
            Self::Unready(text) => text.clone(),
            Self::Abandoned => Abandoned.to_string(),
            Self::Locked => "another transaction has locked the store; see pg_locks".into(),
            Self::Connect(error) => error.to_string(),
            Self::Server(error) => describe(error),
        }
    }
}

fn kind(error: &tokio_postgres::Error) -> StorageErrorKind {
    match error.code() {
        Some(code) if *code == SqlState::DISK_FULL => StorageErrorKind::Full,
        _ => StorageErrorKind::Failed,
    }
}

/// Describes an error, with a remedy if there is one.
fn explain(error: &tokio_postgres::Error) -> String {
    let text = describe(error);
    let remedy = match error.code().map(SqlState::code) {
        Some("3F000" | "42501") => {
            "apply the output of `treewarden store schema --role ROLE` as an administrator, or give \
             the role its own schema: CREATE SCHEMA name AUTHORIZATION role"
        }
        Some("42703" | "42P07") => {
            "the schema contains another application's tables; choose another with Postgres::schema"
        }
        Some("42P01" | "42883") => {
            "if the schema was migrated, reopen the store; otherwise restore a backup"
        }
        Some("25006") => {
            "the server is a standby or its disk is full; name the primary in the address"
        }
        _ => return text,
    };
    format!("{text}; {remedy}")
}
