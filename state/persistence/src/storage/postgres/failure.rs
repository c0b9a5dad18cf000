//! What an error of the server means, and what to do about it.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio_postgres::error::SqlState;
use treewarden_base::postgres::text;

use crate::storage::{StorageError, StorageErrorKind};

/// Why a request did not succeed.
#[derive(Debug)]
pub(super) enum Failure {
    /// The server, or the way to it.
    Server(tokio_postgres::Error),
    /// No connection was ready in time.
    Silence(Duration),
    /// What its answer means for a storage.
    Found(StorageErrorKind, String),
    /// It cannot be done, and nothing was changed.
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

    /// Whether it may succeed later without anybody's help: the server restarts, another one takes over, two transactions met.
    pub(super) fn may_pass(&self) -> bool {
        let error = match self {
            Self::Server(error) => error,
            Self::Silence(_) => return true,
            Self::Found(..) | Self::Refused(_) => return false,
        };
        let Some(code) = error.code() else {
            return true; // The connection, not the server.
        };
        let passing_classes = ["08", "40", "57"];
        passing_classes
            .iter()
            .any(|class| code.code().starts_with(class))
            || [
                SqlState::TOO_MANY_CONNECTIONS,
                SqlState::LOCK_NOT_AVAILABLE,
                SqlState::READ_ONLY_SQL_TRANSACTION,
            ]
            .contains(code)
    }

    /// Whether it is certain that nothing was changed, and that others changes can follow.
    pub(super) fn is_certain(&self) -> bool {
        match self {
            Self::Refused(_) => true,
            Self::Found(kind, _) => *kind == StorageErrorKind::NotFound,
            Self::Silence(_) => false,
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

    /// The same for the caller of a storage, who attempted this.
    pub(super) fn into_storage(self, attempt: String) -> StorageError {
        let mut cause = io::ErrorKind::Other;
        let (kind, text) = match self {
            Self::Found(kind, text) => (kind, text),
            Self::Refused(text) => (StorageErrorKind::Failed, text),
            Self::Silence(_) => (StorageErrorKind::Failed, self.text()),
            Self::Server(ref error) => {
                if is_denied(error) {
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
            Self::Silence(time) => format!("no connection after {} s", time.as_secs()),
            Self::Server(error) => text(error),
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

/// Whether this user gets nothing from this database, whatever is tried: another address is needed, or another right.
fn is_denied(error: &tokio_postgres::Error) -> bool {
    let code = error.code().map(SqlState::code);
    matches!(code, Some("28000" | "28P01" | "3D000" | "42501"))
}

/// What the server or the network said, with a remedy where there is one.
fn explain(error: &tokio_postgres::Error) -> String {
    let text = text(error);
    let remedy = match error.code().map(SqlState::code) {
        Some("28000" | "28P01") => {
            "check the user and the password in the address, and pg_hba.conf"
        }
        Some("3D000") => "create the database, or name another one in the address",
        Some("3F000" | "42501") => {
            "the role needs a schema of its own: CREATE SCHEMA name AUTHORIZATION role"
        }
        Some("42703" | "42P07") => {
            "the schema has tables of somebody else: choose another one with Postgres::schema"
        }
        Some("53300") => {
            "a store needs two connections: raise max_connections, or put a pooler in front"
        }
        Some("25006") => "it is a standby, or its disk is full: name the primary in the address",
        None if text.contains("UnknownIssuer") => {
            "name the file with the authority's certificate in the address: ?sslrootcert=FILE"
        }
        None if text.contains("does not allow writes") => {
            "it is a standby: name the primary in the address, or all servers"
        }
        _ => return text,
    };
    format!("{text}; {remedy}")
}
