//! The stores' use of the [connection layer](treewarden_postgres::pool): their errors, and the log
//! messages about outages.

use std::ops::Deref;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use futures_util::FutureExt;
use treewarden_postgres::Address;
use treewarden_postgres::pool::{self, Purpose};

use super::failure::Failure;
use super::path::NetworkPath;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Limits {
    pub(super) connections: usize,
    pub(super) idle_timeout: Duration,
}

pub(super) struct Pool {
    pub(super) connections: pool::Pool,
    pub(super) limits: Limits,
    pub(super) path: NetworkPath,
    /// Whether an outage was logged, and its end was not.
    is_unavailable: AtomicBool,
}

pub(super) struct Connection<'p> {
    pool: &'p Pool,
    connection: pool::Connection,
}

impl Pool {
    pub(super) fn new(address: Address, limits: Limits) -> Self {
        Self {
            connections: pool::Pool::new(address, limits.connections, Purpose::Stores),
            limits,
            path: NetworkPath::default(),
            is_unavailable: AtomicBool::new(false),
        }
    }

    /// Returns the server's address without credentials, for messages.
    pub(super) fn place(&self) -> &str {
        self.connections.address().place()
    }

    pub(super) async fn get(&self) -> Result<Connection<'_>, Failure> {
        Ok(Connection {
            pool: self,
            connection: self.connections.get().await?,
        })
    }

    /// Logs the start of an outage once for all stores.
    pub(super) fn report_unavailable(&self, failure: &Failure, retry_timeout: Duration) {
        if !self.is_unavailable.swap(true, Relaxed) {
            let server = self.place();
            let error = failure.text();
            let timeout_seconds = retry_timeout.as_secs();
            tracing::warn!(server, %error, timeout_seconds, "PostgreSQL is unavailable; retrying");
        }
    }
}

impl Connection<'_> {
    /// Runs `work`, which uses this connection, and replaces the connections if it finds an outage.
    pub(super) fn watch<'a, T>(
        &'a self,
        work: impl Future<Output = Result<T, Failure>> + Send + 'a,
    ) -> impl Future<Output = Result<T, Failure>> {
        // The future of an `async fn` would keep the space for `work`, which the layer boxes.
        self.connection
            .watch(work)
            .map(|watched| self.record(watched.map_err(|_| Failure::Abandoned)?))
    }

    fn record<T>(&self, result: Result<T, Failure>) -> Result<T, Failure> {
        match &result {
            Err(failure) if failure.is_outage() => self.connection.replace_all(),
            // Small statements can succeed while the large ones are still lost.
            Ok(_) if self.pool.path.has_unanswered_requests() => {}
            Ok(_) if self.pool.is_unavailable.swap(false, Relaxed) => {
                tracing::info!(server = self.pool.place(), "PostgreSQL is available again");
            }
            _ => {}
        }
        result
    }
}

impl Deref for Connection<'_> {
    type Target = pool::Connection;

    fn deref(&self) -> &pool::Connection {
        &self.connection
    }
}
