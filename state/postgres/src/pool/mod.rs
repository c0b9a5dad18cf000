//! The connection layer of stores, coordination, leases, read models and the SQL inbox.
//!
//! - A [`Pool`] has a bounded number of connections, and one more while it probes its server.
//! - [`Connection::watch`] gives up on a silent statement unless the server is working on it. The
//!   caller decides whether a repetition is safe.
//! - A statement whose caller has given up is cancelled. Its connection counts against the bound
//!   until the statement has ended.
//! - A user with a [`Share`] leaves a connection for the other users.
//!
//! A request holds at most one connection, so a pool of any size makes progress.

mod connection;
mod connector;
mod session;
mod share;
mod silence;
mod watchdog;

use std::fmt;
use std::pin::pin;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use deadpool::managed::{self, QueueMode};
use tokio::time::{sleep, timeout};
use treewarden_base::sync::MutexExt;

pub use self::connection::{Connection, Work};
use self::connector::Connector;
pub use self::session::Parameter;
pub use self::share::Share;
pub use self::watchdog::SLOW;
use crate::connect::Listener;
use crate::{Address, ConnectError};

/// The timeout for getting a connection, including the TLS handshake and authentication. An
/// address with several servers gets the time to try them all.
const READY: Duration = Duration::from_secs(20);
/// After a refused connection, requests wait this long for a working one before another is opened.
const REFUSAL_PAUSE: Duration = Duration::from_secs(1);
/// How long a refused connection is reported if none is opened afterwards.
const REFUSAL_REPORTED_FOR: Duration = Duration::from_secs(30);

/// Why a pool has no connection. No statement was sent.
#[derive(Clone, Debug, thiserror::Error)]
pub enum PoolError {
    /// No server has accepted a connection.
    #[error(transparent)]
    Connect(ConnectError),
    /// No connection has become ready.
    #[error("{0}")]
    Unready(String),
    /// The server cannot keep the guarantees of a store.
    #[error("{0}")]
    Unsuitable(String),
}

/// A statement will get no response. Its outcome is unknown.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error(
    "the server does not respond; it was replaced or unreachable, or the connection is dead \
     (if this repeats, check the proxies and the MTU on the route)"
)]
pub struct Abandoned;

/// What the connections of a pool are for.
pub enum Purpose {
    /// The server must be recent, and make its commits durable.
    Stores,
    /// Any server that accepts writes will do.
    Statements,
    /// Like `Statements`. After a `LISTEN`, the function gets the payload of each notification.
    Notifications(Listener),
}

/// A bounded pool of connections. Clones share it.
#[derive(Clone)]
pub struct Pool(managed::Pool<Connector>);

impl Pool {
    /// Creates a pool, which connects and needs a runtime only when it is used.
    pub fn new(address: Address, connections: usize, purpose: Purpose) -> Self {
        // The last connection is reused first, so that surplus ones become idle.
        let pool = managed::Pool::builder(Connector::new(address, purpose))
            .max_size(connections)
            .queue_mode(QueueMode::Lifo)
            .build();
        let pool = pool.expect("only a pool with timeouts can be invalid");
        pool.manager().watchdog.attach(pool.weak());
        Self(pool)
    }

    fn connector(&self) -> &Connector {
        self.0.manager()
    }

    /// Returns the address of the servers.
    pub fn address(&self) -> &Address {
        self.connector().watchdog.address()
    }

    /// Returns whether the pool has a connection, which may be in use.
    pub fn is_connected(&self) -> bool {
        self.0.status().size > 0
    }

    /// Returns whether the pool has connections, and all of them are in use.
    pub fn is_busy(&self) -> bool {
        self.is_connected() && self.0.status().available == 0
    }

    /// Returns whether a request is opening a connection, or waiting for one.
    pub fn has_waiters(&self) -> bool {
        self.0.status().waiting > 0
    }

    /// Returns why the server refuses new connections, if it has done so recently.
    pub fn refusal(&self) -> Option<String> {
        self.refusal_within(REFUSAL_REPORTED_FOR)
    }

    fn refusal_within(&self, age: Duration) -> Option<String> {
        let refusal = self.connector().refusal.locked();
        let (_, cause) = refusal.as_ref().filter(|(at, _)| at.elapsed() < age)?;
        Some(cause.clone())
    }

    /// Adds a user. Call it for all users before the first one takes a connection.
    pub fn share(&self) -> Share {
        self.connector().users.fetch_add(1, Relaxed);
        Share::new(self.clone())
    }

    /// Takes a connection, or fails after 20 seconds.
    pub async fn get(&self) -> Result<Connection, PoolError> {
        let mut taking = pin!(self.take_or_open());
        if let Ok(taken) = timeout(READY, &mut taking).await {
            return taken;
        }

        let limit = READY.max(Box::pin(self.address().search_time()).await);
        timeout(limit - READY, taking).await.map_err(|_| {
            let silence = || format!("failed to connect within {} s", limit.as_secs());
            PoolError::Unready(self.refusal_within(limit).unwrap_or_else(silence))
        })?
    }

    /// While the server refuses new connections, the requests share those that still work.
    async fn take_or_open(&self) -> Result<Connection, PoolError> {
        loop {
            while self.refusal_within(REFUSAL_PAUSE).is_some() && self.is_busy() {
                sleep(Duration::from_millis(2)).await;
            }

            let error = match self.0.get().await {
                Ok(pooled) => return Ok(Connection::new(pooled)),
                Err(managed::PoolError::Backend(error)) => error,
                Err(other) => return Err(PoolError::Unready(other.to_string())),
            };
            if matches!(error, PoolError::Unsuitable(_)) || !self.is_connected() {
                return Err(error);
            }
        }
    }

    /// Keeps closing the connections that have not been used for this long.
    pub async fn close_idle_connections(self, idle_timeout: Duration) {
        loop {
            sleep(idle_timeout / 4).await;
            self.0
                .retain(|_, metrics| metrics.last_used() < idle_timeout);
        }
    }

    /// Returns the cause if a request has been waiting for longer than [`SLOW`].
    pub fn delay(&self) -> Option<String> {
        self.connector().watchdog.delay()
    }

    /// Logs at most one warning for all users in each interval of [`SLOW`].
    pub fn report_slow(&self, waited: Duration, cause: &str) {
        self.connector().watchdog.report_slow(waited, cause);
    }
}

impl fmt::Debug for Pool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Pool").field(self.address()).finish()
    }
}
