//! Errors, their classification and their remedies.

use std::collections::BTreeSet;
use std::error::Error as _;
use std::sync::Mutex;

use tokio_postgres::Error;
use tokio_postgres::error::{Severity, SqlState};
use treewarden_base::sync::MutexExt;

/// An invalid address, or an unusable file that it names. The message never contains the password.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid PostgreSQL address: {0}")]
pub struct AddressError(String);

impl AddressError {
    pub(crate) fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// Names the environment variables that contributed to the address, as the cause may be there.
    pub(crate) fn with_variables(self, variables: &[&str]) -> Self {
        match variables {
            [] => self,
            _ => Self(format!(
                "{} (the environment sets {})",
                self.0,
                variables.join(", ")
            )),
        }
    }
}

/// A failure to connect to any server of an address. The message has each cause and its remedy.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{text}")]
pub struct ConnectError {
    pub(crate) kind: ConnectErrorKind,
    pub(crate) text: String,
}

impl ConnectError {
    /// Returns the kind of the failure. With several servers, it is the least permanent kind.
    #[must_use]
    pub fn kind(&self) -> ConnectErrorKind {
        self.kind
    }
}

/// The cause of a [`ConnectError`], ordered from the least to the most permanent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ConnectErrorKind {
    /// The server is unreachable, starting, overloaded or a standby.
    Transient,
    /// A certificate is not trusted, or a certificate file is unusable.
    Certificate,
    /// The server rejected the user, the credentials or the database.
    Denied,
    /// The server reported another error.
    Other,
}

/// Logs a warning about the configuration once, although hundreds of stores may share it.
pub(crate) fn warn_once(message: String) {
    static LOGGED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    let is_new = LOGGED.locked().insert(message.clone());
    if is_new {
        tracing::warn!("{message}");
    }
}

/// Returns the server's message with its SQLSTATE, or else the error with all its causes.
#[must_use]
pub fn describe(error: &Error) -> String {
    if let Some(error) = error.as_db_error() {
        return format!("{} ({})", error.message(), error.code().code());
    }
    let mut text = error.to_string();
    for cause in std::iter::successors(error.source(), |&cause| cause.source()) {
        text = format!("{text}: {cause}");
    }
    text
}

/// Returns whether a retry on a new connection can succeed without an operator's help.
#[must_use]
pub fn is_transient(error: &Error) -> bool {
    has_transient_code(error) || ends_session(error)
}

/// Returns whether the server, or a proxy, has closed the connection with this error. The outcome of
/// the statement is then unknown, whatever the code is.
#[must_use]
pub fn ends_session(error: &Error) -> bool {
    let severity = error
        .as_db_error()
        .and_then(|error| error.parsed_severity());
    // Some proxies send only the field that a server would translate.
    let is_fatal = error
        .as_db_error()
        .is_some_and(|error| error.severity() == "FATAL");
    is_fatal || matches!(severity, Some(Severity::Fatal | Severity::Panic))
}

pub(crate) fn has_transient_code(error: &Error) -> bool {
    // An error without a code comes from the connection.
    let Some(code) = error.code() else {
        return true;
    };
    // Connection exceptions, transaction rollbacks, and a server that starts or stops.
    let classes = ["08", "40", "57"];
    let codes = [
        SqlState::TOO_MANY_CONNECTIONS,
        SqlState::LOCK_NOT_AVAILABLE,
        SqlState::READ_ONLY_SQL_TRANSACTION,
    ];
    classes.iter().any(|class| code.code().starts_with(class)) || codes.contains(code)
}
