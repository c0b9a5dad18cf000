//! The connection that all requests share, and the classification of errors.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex};

use tokio::sync::oneshot;
use tokio_postgres::Error;
use tokio_postgres::error::SqlState;
use treewarden_base::sync::MutexExt;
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
    current: Arc<Current>,
    /// Until the server has been reached, a wrong address is more likely than an outage.
    has_connected: AtomicBool,
}

#[derive(Debug, Default)]
struct Current {
    client: Mutex<Option<Arc<Connection>>>,
    /// Only tasks take this lock, because a caller may stop polling its future without dropping it.
    connecting: tokio::sync::Mutex<()>,
}

type Connected = Result<Arc<Connection>, PoolError>;

impl Current {
    fn open(&self) -> Option<Arc<Connection>> {
        let mut client = self.client.locked();
        client.take_if(|client| client.is_closed());
        client.clone()
    }

    /// While one task connects, the others wait for the same connection. A task that has begun to
    /// connect stores the connection even if its caller is cancelled.
    async fn connect(self: Arc<Self>, pool: Pool, mut reply: oneshot::Sender<Connected>) {
        let _turn = tokio::select! {
            biased;
            turn = self.connecting.lock() => turn,
            () = reply.closed() => return,
        };

        let store = |client| self.client.locked().insert(Arc::new(client)).clone();
        let connected = match self.open() {
            Some(client) => Ok(client),
            None => pool.get().await.map(store),
        };
        // The caller may have given up.
        let _ = reply.send(connected);
    }
}

impl Link {
    pub(super) fn new(address: Address) -> Self {
        Self {
            pool: Pool::new(address, CONNECTIONS, Purpose::Statements),
            current: Arc::default(),
            has_connected: AtomicBool::new(false),
        }
    }

    /// Returns the connection, and reconnects if it was lost.
    ///
    /// Connecting can outlast the caller's timeout. It continues in a task, for the next caller.
    pub(super) async fn client(&self) -> Result<Arc<Connection>, Failure> {
        if let Some(client) = self.current.open() {
            return Ok(client);
        }

        let (reply, connecting) = oneshot::channel();
        task::spawn(self.current.clone().connect(self.pool.clone(), reply));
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
    pub(super) fn timed_out(&self, client: &Arc<Connection>) -> Failure {
        self.forget(client);
        let place = self.pool.address().place();
        Failure::passing(format!("{place}: the request timed out"))
    }

    /// Discards a connection. The next one may reach another server.
    fn forget(&self, client: &Arc<Connection>) {
        client.replace_all();
        let mut current = self.current.client.locked();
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
                return self.timed_out(client);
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
            self.forget(client);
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

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use treewarden_test_support::{free_port, soon};

    use super::*;

    #[tokio::test]
    async fn caller_that_stops_polling_holds_up_no_other_caller() {
        let url = format!("postgres://me@127.0.0.1:{}/db?sslmode=disable", free_port());
        let link = Link::new(Address::parse(&url).unwrap());
        let mut paused = [link.client(), link.client()].map(Box::pin);
        for caller in &mut paused {
            assert!(caller.now_or_never().is_none());
        }
        assert!(soon(link.client()).await.is_err());
    }
}
