//! The bounded connection pool of a server, and the log messages about its availability.
//!
//! A request holds at most one connection, so a pool of any size makes progress.

use std::ops::Deref;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use deadpool::managed::{self, Metrics, PoolError, QueueMode, RecycleError, RecycleResult};
use tokio::time::{Instant, sleep, timeout};
use tokio_postgres::Client;
use treewarden_base::sync::MutexExt;
use treewarden_postgres::Address;

use super::failure::Failure;
use crate::storage::StorageErrorKind::Failed;

/// Older versions are unmaintained and untested.
const VERSION_MIN: i32 = 12;
/// The timeout for getting a connection, including the TLS handshake and authentication.
const READY: Duration = Duration::from_secs(20);
/// The interval of warnings about slow requests.
pub(super) const SLOW: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Limits {
    pub(super) connections: usize,
    pub(super) idle_timeout: Duration,
}

pub(super) struct Pool {
    connections: managed::Pool<Connector>,
    pub(super) limits: Limits,
    /// Whether an outage was logged, and its end was not.
    is_unavailable: AtomicBool,
    last_warning: Mutex<Option<Instant>>,
}

struct Connector {
    address: Address,
    /// Connections of earlier generations are not used again.
    generation: AtomicU64,
}

/// A connection that returns to the pool when it is dropped.
pub(super) struct Connection<'p> {
    pool: &'p Pool,
    pooled: managed::Object<Connector>,
}

impl Pool {
    pub(super) fn new(address: Address, limits: Limits) -> Self {
        let connector = Connector {
            address,
            generation: AtomicU64::new(0),
        };
        // The last connection is reused first, so that surplus ones become idle.
        let connections = managed::Pool::builder(connector)
            .max_size(limits.connections)
            .queue_mode(QueueMode::Lifo)
            .build()
            .expect("only a pool with timeouts can be invalid");
        Self {
            connections,
            limits,
            is_unavailable: AtomicBool::new(false),
            last_warning: Mutex::default(),
        }
    }

    /// Returns the server's address without credentials, for messages.
    pub(super) fn place(&self) -> &str {
        self.connections.manager().address.place()
    }

    pub(super) fn is_connected(&self) -> bool {
        self.connections.status().size > 0
    }

    pub(super) async fn get(&self) -> Result<Connection<'_>, Failure> {
        // Connecting needs a large future, which every request would otherwise contain.
        match timeout(READY, Box::pin(self.connections.get())).await {
            Ok(Ok(pooled)) => Ok(Connection { pool: self, pooled }),
            Ok(Err(PoolError::Backend(failure))) => Err(failure),
            Ok(Err(error)) => Err(Failure::found(Failed, format!("{error:?}"))),
            Err(_) => Err(Failure::Silence(READY)),
        }
    }

    pub(super) async fn close_idle_connections(self: Arc<Self>) {
        let idle_timeout = self.limits.idle_timeout;
        loop {
            sleep(idle_timeout / 4).await;
            self.connections
                .retain(|_, metrics| metrics.last_used() < idle_timeout);
        }
    }

    /// Logs the start of an outage once for all stores.
    pub(super) fn report_unavailable(&self, failure: &Failure, retry_timeout: Duration) {
        if !self.is_unavailable.swap(true, Relaxed) {
            let (server, error) = (self.place(), failure.text());
            let timeout_seconds = retry_timeout.as_secs();
            tracing::warn!(server, %error, timeout_seconds, "PostgreSQL is unavailable; retrying");
        }
    }

    /// Logs at most one warning for all stores in each interval.
    pub(super) fn report_slow(&self, waited: Duration, cause: &str) {
        let mut last = self.last_warning.locked();
        if last.is_none_or(|last| last.elapsed() >= SLOW) {
            *last = Some(Instant::now());
            drop(last);
            let (server, seconds) = (self.place(), waited.as_secs());
            tracing::warn!(server, seconds, cause, "still waiting for PostgreSQL");
        }
    }
}

impl Connection<'_> {
    /// Runs `work`, which uses this connection, and reports if it is slow or finds an outage.
    pub(super) async fn watch<T>(
        &self,
        work: impl Future<Output = Result<T, Failure>>,
    ) -> Result<T, Failure> {
        let (pool, begun) = (self.pool, Instant::now());
        let mut work = Box::pin(work);
        let result = loop {
            match timeout(SLOW, &mut work).await {
                Ok(result) => break result,
                Err(_) => pool.report_slow(begun.elapsed(), "a statement has not completed"),
            }
        };
        match &result {
            // After a failover, the other connections also lead to the wrong server.
            Err(failure) if failure.is_outage() => {
                let generation = &pool.connections.manager().generation;
                generation.fetch_max(self.pooled.1 + 1, Relaxed);
            }
            Ok(_) if pool.is_unavailable.swap(false, Relaxed) => {
                tracing::info!(server = pool.place(), "PostgreSQL is available again");
            }
            _ => {}
        }
        result
    }
}

impl Deref for Connection<'_> {
    type Target = Client;

    fn deref(&self) -> &Client {
        &self.pooled.0
    }
}

impl managed::Manager for Connector {
    /// A client and its generation.
    type Type = (Client, u64);
    type Error = Failure;

    async fn create(&self) -> Result<Self::Type, Failure> {
        let generation = self.generation.load(Relaxed);
        let client = self.address.connect().await.map_err(Failure::Connect)?;
        check(&client, &self.address).await?;
        Ok((client, generation))
    }

    async fn recycle(&self, pooled: &mut Self::Type, _: &Metrics) -> RecycleResult<Failure> {
        let (client, generation) = pooled;
        match client.is_closed() || *generation != self.generation.load(Relaxed) {
            true => Err(RecycleError::message("the connection is obsolete")),
            false => Ok(()),
        }
    }
}

/// Checks that the server can keep the storage's guarantees. Connecting has checked that it is
/// writable, and each transaction sets `synchronous_commit`.
async fn check(client: &Client, address: &Address) -> Result<(), Failure> {
    let settings =
        "SELECT current_setting('server_version_num')::int / 10000, current_setting('fsync')";
    let settings = client.query_typed_one(settings, &[]).await?;
    let version: i32 = settings.try_get(0)?;
    if version < VERSION_MIN {
        let text = format!("PostgreSQL {version} is too old; {VERSION_MIN} or later is required");
        return Err(Failure::found(Failed, text));
    }
    let fsync: &str = settings.try_get(1)?;
    if fsync != "on" && !address.allows_fsync_off() {
        let text = "the server has fsync = off, so a power cut can corrupt all its data; turn it \
                    on, or add allow_fsync_off=true to the URL if the provider makes commits \
                    durable in another way";
        return Err(Failure::found(Failed, text));
    }
    Ok(())
}
