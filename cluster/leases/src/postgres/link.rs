//! The connection that all requests share, and the classification of errors.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use tokio::sync::Mutex;
use tokio_postgres::Error;
use tokio_postgres::error::SqlState;
use treewarden_base::task;
use treewarden_postgres::pool::{Connection, Pool, PoolError, Purpose};
use treewarden_postgres::{Address, ConnectErrorKind, describe, ends_session, is_transient};

use super::statements::Statements;
use crate::provider::Failure;

/// One connection is in use. The others have statements that have timed out, but not yet ended.
const CONNECTIONS: usize = 4;

/// One connection, on which concurrent requests are pipelined.
#[derive(Debug)]
pub(super) struct Link {
    pool: Pool,
    client: Arc<Mutex<Option<Arc<Connection>>>>,
    /// Until the server has been reached, a wrong address is more likely than an outage.
    has_connected: AtomicBool,
}

impl Link {
    pub(super) fn new(address: Address) -> Self {
        Self {
            pool: Pool::new(address, CONNECTIONS, Purpose::Statements),
            client: Arc::default(),
            has_connected: AtomicBool::new(false),
        }
    }

    /// Returns the connection, and reconnects if it was lost.
    ///
    /// Connecting can outlast the caller's timeout. It continues in a task, for the next caller.
    pub(super) async fn client(&self) -> Result<Arc<Connection>, Failure> {
        // While one caller connects, the others wait for the same connection.
        let mut current = self.client.clone().lock_owned().await;
        if let Some(client) = current.as_ref().filter(|client| !client.is_closed()) {
            return Ok(client.clone());
        }

        // The task takes the lock guard with it. It thus stores the connection, and holds back the
        // other callers, even if this caller is cancelled.
        *current = None;
        let pool = self.pool.clone();
        let connecting = task::spawn(async move {
            let connected = pool.get().await;
            connected.map(|client| current.insert(Arc::new(client)).clone())
        });
        let place = self.pool.address().place();
        match connecting.await {
            Ok(Ok(client)) => {
                self.has_connected.store(true, Relaxed);
                Ok(client)
            }
            Ok(Err(error)) => {
                let why = format!("{place}: {error}");
                let is_refused = matches!(error, PoolError::Connect(error) if error.kind() != ConnectErrorKind::Transient);

                // A refusal needs an operator only if no connection has ever succeeded. After a
                // success, the address is known to be right, so the request can be retried.
                let is_outage = !is_refused || self.has_connected.load(Relaxed);
                Err(if is_outage {
                    Failure::passing(why)
                } else {
                    Failure::Lasting(why)
                })
            }

            // The task panicked, or its runtime is shutting down.
            Err(_) => Err(Failure::passing(format!(
                "{place}: the attempt to connect was interrupted"
            ))),
        }
    }

    /// Discards a connection after a request on it has timed out.
    pub(super) async fn timed_out(&self, client: &Arc<Connection>) -> Failure {
        self.forget(client).await;
        let place = self.pool.address().place();
        Failure::passing(format!("{place}: the request timed out"))
    }

    /// Discards a connection. The next one may reach another server.
    async fn forget(&self, client: &Arc<Connection>) {
        client.replace_all();
        let mut current = self.client.lock().await;
        current.take_if(|current| Arc::ptr_eq(current, client));
    }

    /// Classifies an error. Creates missing tables, and reconnects after a transient error.
    pub(super) async fn failed(
        &self,
        client: &Arc<Connection>,
        error: &Error,
        statements: &Statements,
    ) -> Failure {
        let is_missing = [SqlState::UNDEFINED_TABLE, SqlState::INVALID_SCHEMA_NAME]
            .iter()
            .any(|code| error.code() == Some(code));
        if is_missing {
            let Ok(created) = client.watch(client.batch_execute(&statements.setup)).await else {
                return self.timed_out(client).await;
            };
            return match created {
                Ok(()) => Failure::passing("the lease table was missing and has been created"),
                // Another client is creating them at the same time.
                Err(error) if is_duplicate(&error) => Failure::passing(describe(&error)),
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
        let why = format!("{}: {}", self.pool.address().place(), describe(error));
        match error.code().map(SqlState::code) {
            Some("42501") => Failure::Lasting(format!(
                "{why}; the role may not use or create the lease table, so an administrator must \
                 run the SQL that treewarden_leases::postgres::setup returns and grant access"
            )),
            Some("42601") => Failure::Lasting(format!("{why}; PostgreSQL 12 or later is required")),
            _ if is_transient(error) => Failure::passing(why),
            _ => Failure::Lasting(why),
        }
    }
}

/// Returns whether the server has certainly not executed the statement.
pub(super) fn is_refused(error: &Error) -> bool {
    let is_cut_off = |code: &SqlState| {
        ["08", "57"]
            .iter()
            .any(|class| code.code().starts_with(class))
    };
    error.code().is_some_and(|code| !is_cut_off(code)) && !ends_session(error)
}

/// Returns whether the object to create already exists.
fn is_duplicate(error: &Error) -> bool {
    let codes = [
        SqlState::UNIQUE_VIOLATION,
        SqlState::DUPLICATE_SCHEMA,
        SqlState::DUPLICATE_TABLE,
        SqlState::DUPLICATE_FUNCTION,
        // Two clients replaced the function at once: "tuple concurrently updated".
        SqlState::INTERNAL_ERROR,
    ];
    error.code().is_some_and(|code| codes.contains(code))
}
