//! A connection that comes back, and what errors mean.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::timeout;
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, Error};
use treewarden_base::postgres::{Address, Encryption, text};

use super::statements::Statements;
use crate::provider::Failure;

/// A server that takes longer to let somebody in is out of order.
const CONNECT_MAX: Duration = Duration::from_secs(20);

/// Requests follow each other over one connection without waiting for answers.
pub(super) struct Link {
    address: Address,
    encryption: Encryption,
    client: Arc<Mutex<Option<Arc<Client>>>>,
}

impl Link {
    pub(super) fn new(address: Address) -> Result<Self, String> {
        Ok(Self {
            encryption: address.encryption()?,
            address,
            client: Arc::default(),
        })
    }

    /// The connection, opened again if it was lost.
    ///
    /// Opening may take longer than whoever asks has time, with encryption and a password. It goes on then, for the next who asks.
    pub(super) async fn client(&self) -> Result<Arc<Client>, Failure> {
        // While one connects, the others wait for the same connection.
        let mut current = self.client.clone().lock_owned().await;
        if let Some(client) = current.as_ref().filter(|client| !client.is_closed()) {
            return Ok(client.clone());
        }
        let (config, encryption) = (self.address.config.clone(), self.encryption.0.clone());
        let connecting = tokio::spawn(async move {
            let connected = timeout(CONNECT_MAX, config.connect(encryption)).await;
            let (client, connection) = connected.map_err(|_| None)?.map_err(Some)?;
            // Whoever uses the connection gets the error as well.
            tokio::spawn(async move { drop(connection.await) });
            let client = Arc::new(client);
            *current = Some(client.clone());
            Ok(client)
        });
        match connecting.await {
            Ok(Ok(client)) => Ok(client),
            Ok(Err(Some(error))) => Err(self.explain(&error)),
            Ok(Err(None)) | Err(_) => {
                let place = &self.address.place;
                Err(Failure::passing(format!("{place}: it doesn't let us in")))
            }
        }
    }

    /// The connection is silent, or leads to a server that can't help. The next one may lead to another.
    pub(super) async fn forget(&self, client: &Arc<Client>) {
        let mut current = self.client.lock().await;
        current.take_if(|current| Arc::ptr_eq(current, client));
    }

    /// What an error means. Another connection is opened next, since that may lead to another server; and missing tables are created.
    pub(super) async fn failed(
        &self,
        client: &Arc<Client>,
        error: &Error,
        statements: &Statements,
    ) -> Failure {
        let is_missing = [SqlState::UNDEFINED_TABLE, SqlState::INVALID_SCHEMA_NAME]
            .iter()
            .any(|code| error.code() == Some(code));
        if is_missing {
            return match client.batch_execute(&statements.setup).await {
                Ok(()) => Failure::passing("the tables of leases were missing until now"),
                // Somebody else creates them at the same time.
                Err(error) if is_duplicate(&error) => Failure::passing(text(&error)),
                Err(error) => self.explain(&error),
            };
        }
        let failure = self.explain(error);
        if matches!(failure, Failure::Passing { .. }) {
            self.forget(client).await;
        }
        failure
    }

    fn explain(&self, error: &Error) -> Failure {
        let place = &self.address.place;
        let said = text(error);
        let code = error.code().map(SqlState::code);
        let remedy = match code {
            Some("28000" | "28P01") => {
                "check the user and the password in the address, and pg_hba.conf"
            }
            Some("3D000") => "create the database, or name another one in the address",
            Some("42501") => {
                "the role may not use or create the tables of leases: run what treewarden_leases::postgres::setup returns, as somebody who may"
            }
            Some("42601") => "PostgreSQL 12 or later is needed",
            None if said.contains("UnknownIssuer") => {
                "name the file with the authority's certificate in the address: ?sslrootcert=FILE"
            }
            _ => "",
        };
        let why = match remedy {
            "" => format!("{place}: {said}"),
            _ => format!("{place}: {said}; {remedy}"),
        };
        // The connection; two transactions that met; a server that starts, ends, or is a standby by now; too many connections; a lock.
        let passing_classes = ["08", "40", "57", "25006", "53300", "55P03"];
        let may_pass =
            code.is_none_or(|code| passing_classes.iter().any(|class| code.starts_with(class)));
        match may_pass && remedy.is_empty() {
            true => Failure::passing(why),
            false => Failure::Lasting(why),
        }
    }
}

/// Whether the server has certainly not carried out the statement.
pub(super) fn is_refused(error: &Error) -> bool {
    let is_cut_off = |code: &SqlState| {
        ["08", "57"]
            .iter()
            .any(|class| code.code().starts_with(class))
    };
    error.code().is_some_and(|code| !is_cut_off(code))
}

/// Whether something of that name is there already.
fn is_duplicate(error: &Error) -> bool {
    let codes = [
        SqlState::UNIQUE_VIOLATION,
        SqlState::DUPLICATE_SCHEMA,
        SqlState::DUPLICATE_TABLE,
        SqlState::DUPLICATE_FUNCTION,
        // Two who replace a function at once: "tuple concurrently updated".
        SqlState::INTERNAL_ERROR,
    ];
    error.code().is_some_and(|code| codes.contains(code))
}

impl fmt::Debug for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The address may have a password.
        f.write_str(&self.address.place)
    }
}
