//! The bounded connection pool of a server, and the log messages about its availability.
//!
//! A request holds at most one connection, so a pool of any size makes progress.

use std::ops::Deref;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use deadpool::managed::{self, Metrics, PoolError, QueueMode, RecycleError, RecycleResult};
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout, timeout_at};
use tokio_postgres::{Client, Row};
use treewarden_base::sync::MutexExt;
use treewarden_postgres::{Address, describe};

use super::failure::Failure;
use super::session::{Parameter, Session};
use crate::storage::StorageErrorKind::Failed;

/// Older versions are unmaintained and untested.
const VERSION_MIN: i32 = 12;
/// The timeout for getting a connection, including the TLS handshake and authentication. An
/// address with several servers gets the time to try them all.
const READY: Duration = Duration::from_secs(20);
/// The interval of warnings about slow requests.
pub(super) const SLOW: Duration = Duration::from_secs(10);
/// A statement that takes this long starts the search for a new primary.
const PROBE_AFTER: Duration = Duration::from_secs(3);
const PROBE_EVERY: Duration = Duration::from_secs(1);
/// After this many unanswered probes in a row, the network counts as interrupted.
const UNANSWERED_MIN: u32 = 2;
/// The interval of probes while the network is interrupted, and at which slow requests check whether
/// the interruption has ended.
const RECHECK_EVERY: Duration = Duration::from_millis(200);
/// After a refused connection, requests wait this long for a working one before another is opened.
const REFUSAL_PAUSE: Duration = Duration::from_secs(1);
/// How long a refused connection is reported if none is opened afterwards.
const REFUSAL_REPORTED_FOR: Duration = Duration::from_secs(30);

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
    has_slow_statement: Notify,
}

struct Connector {
    address: Address,
    /// Connections of earlier generations are not used again.
    generation: AtomicU64,
    /// The start time of the server that the newest connection has reached, which identifies it.
    instance: AtomicI64,
    /// The number of interruptions of the network that have ended.
    interruptions: AtomicU64,
    /// Wakes [`Pool::watch_network`].
    is_waiting: Notify,
    /// When and why the last attempt to connect failed.
    refusal: Mutex<Option<(Instant, String)>>,
}

struct Pooled {
    client: Client,
    session: Session,
    generation: u64,
    instance: i64,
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
            instance: AtomicI64::new(0),
            interruptions: AtomicU64::new(0),
            is_waiting: Notify::new(),
            refusal: Mutex::default(),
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
            has_slow_statement: Notify::new(),
        }
    }

    /// Returns the server's address without credentials, for messages.
    pub(super) fn place(&self) -> &str {
        self.connections.manager().address.place()
    }

    pub(super) fn is_connected(&self) -> bool {
        self.connections.status().size > 0
    }

    /// Returns why the server refuses new connections, if it has done so recently.
    pub(super) fn refusal(&self) -> Option<String> {
        self.refusal_within(REFUSAL_REPORTED_FOR)
    }

    fn refusal_within(&self, age: Duration) -> Option<String> {
        let refusal = self.connections.manager().refusal.locked();
        let (_, cause) = refusal.as_ref().filter(|(at, _)| at.elapsed() < age)?;
        Some(cause.clone())
    }

    pub(super) async fn get(&self) -> Result<Connection<'_>, Failure> {
        let mut taking = pin!(self.take_or_open());
        let mut limit = READY;
        let mut pooled = timeout(limit, &mut taking).await;
        if pooled.is_err() {
            limit = limit.max(Box::pin(self.connections.manager().address.search_time()).await);
            pooled = timeout(limit - READY, taking).await;
        }
        let pooled = pooled.map_err(|_| {
            let silence = || format!("failed to connect within {} s", limit.as_secs());
            Failure::Unready(self.refusal_within(limit).unwrap_or_else(silence))
        })??;
        Ok(Connection { pool: self, pooled })
    }

    /// While the server refuses new connections, the requests share those that still work.
    async fn take_or_open(&self) -> Result<managed::Object<Connector>, Failure> {
        loop {
            while self.refusal_within(REFUSAL_PAUSE).is_some()
                && self.is_connected()
                && self.connections.status().available == 0
            {
                sleep(Duration::from_millis(2)).await;
            }
            match self.connections.get().await {
                Ok(pooled) => return Ok(pooled),
                Err(PoolError::Backend(it)) if it.is_unconnected() && self.is_connected() => {}
                Err(PoolError::Backend(failure)) => return Err(failure),
                Err(error) => return Err(Failure::found(Failed, format!("{error:?}"))),
            }
        }
    }

    /// Opens a connection whenever a statement is slow, to find a server that has replaced the
    /// current one. A frozen server neither responds nor closes its connections.
    pub(super) async fn search_for_new_primary(self: Arc<Self>) {
        loop {
            self.has_slow_statement.notified().await;
            let _ = self.connections.manager().open().await;
            sleep(PROBE_EVERY).await;
        }
    }

    /// Notices the end of an interruption of the network while requests wait. They then start again
    /// on new connections, because TCP retransmits at ever longer intervals.
    pub(super) async fn watch_network(self: Arc<Self>) {
        let connector = self.connections.manager();
        loop {
            connector.is_waiting.notified().await;
            let mut unanswered = 0_u32;
            while unanswered < UNANSWERED_MIN && connector.address.drops_packets(PROBE_EVERY).await
            {
                unanswered += 1;
            }
            if unanswered == UNANSWERED_MIN {
                connector.wait_for_network().await;
                connector.interruptions.fetch_add(1, Relaxed);
            }
            sleep(PROBE_EVERY).await;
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
            let server = self.place();
            let error = failure.text();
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
            let server = self.place();
            let seconds = waited.as_secs();
            tracing::warn!(server, seconds, cause, "still waiting for PostgreSQL");
        }
    }
}

impl Connection<'_> {
    /// Returns whether the connection has its own server process, with no pooler in between.
    pub(super) fn is_direct(&self) -> bool {
        self.pooled.session.is_direct()
    }

    /// Runs a frequent statement, which is prepared if the connection is direct.
    pub(super) async fn query_prepared(
        &self,
        text: &str,
        parameters: &[Parameter<'_>],
    ) -> Result<Vec<Row>, Failure> {
        let Pooled {
            client, session, ..
        } = &*self.pooled;
        Ok(session.query(client, text, parameters).await?)
    }

    /// Runs `work`, which uses this connection, and reports if it is slow or finds an outage.
    pub(super) async fn watch<T>(
        &self,
        work: impl Future<Output = Result<T, Failure>>,
    ) -> Result<T, Failure> {
        let pool = self.pool;
        let begun = Instant::now();
        let mut work = Box::pin(work);
        let connector = pool.connections.manager();
        let interruptions = connector.interruptions.load(Relaxed);
        let mut next_warning = SLOW;
        let mut interval = PROBE_EVERY;
        let result = loop {
            if let Ok(result) = timeout(interval, &mut work).await {
                break result;
            }
            interval = RECHECK_EVERY;
            if self.pooled.instance != connector.instance.load(Relaxed) {
                break Err(Failure::Abandoned);
            }
            if begun.elapsed() >= PROBE_AFTER {
                if interruptions != connector.interruptions.load(Relaxed) {
                    break Err(Failure::Abandoned);
                }
                connector.is_waiting.notify_one();
                pool.has_slow_statement.notify_one();
            }
            if begun.elapsed() >= next_warning {
                next_warning += SLOW;
                pool.report_slow(begun.elapsed(), "a statement has not completed");
            }
        };
        match &result {
            // After a failover, the other connections also lead to the wrong server.
            Err(failure) if failure.is_outage() => {
                (connector.generation).fetch_max(self.pooled.generation + 1, Relaxed);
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
        &self.pooled.client
    }
}

impl Connector {
    /// Returns once a probe is answered. The probes overlap, so a distant server has time to respond.
    async fn wait_for_network(&self) {
        let mut probes = FuturesUnordered::new();
        loop {
            probes.push(self.address.drops_packets(PROBE_EVERY));
            let next = Instant::now() + RECHECK_EVERY;
            while let Ok(Some(is_dropped)) = timeout_at(next, probes.next()).await {
                if !is_dropped {
                    return;
                }
            }
        }
    }

    async fn open(&self) -> Result<Pooled, Failure> {
        let interruptions = self.interruptions.load(Relaxed);
        let mut opening = Box::pin(self.open_once());
        let mut interval = PROBE_EVERY;
        while interruptions == self.interruptions.load(Relaxed) {
            if let Ok(opened) = timeout(interval, &mut opening).await {
                return opened;
            }
            interval = RECHECK_EVERY;
            self.is_waiting.notify_one();
        }
        opening.set(self.open_once());
        opening.await
    }

    async fn open_once(&self) -> Result<Pooled, Failure> {
        let generation = self.generation.load(Relaxed);
        let client = self.address.connect().await.map_err(Failure::Connect)?;
        let checked = timeout(READY, check(&client, &self.address)).await;
        let (instance, backend) =
            checked.map_err(|_| Failure::Unready("the server does not respond".into()))??;
        self.instance.store(instance, Relaxed);
        Ok(Pooled {
            session: Session::new(&client, backend).await,
            client,
            generation,
            instance,
        })
    }
}

impl managed::Manager for Connector {
    type Type = Pooled;
    type Error = Failure;

    async fn create(&self) -> Result<Pooled, Failure> {
        // Connecting needs a large future, which every request would otherwise contain.
        let opened = Box::pin(self.open()).await;
        let failure = opened.as_ref().err();
        *self.refusal.locked() = failure.map(|failure| (Instant::now(), failure.text()));
        opened
    }

    async fn recycle(&self, pooled: &mut Pooled, _: &Metrics) -> RecycleResult<Failure> {
        if pooled.client.is_closed() || pooled.generation != self.generation.load(Relaxed) {
            Err(RecycleError::message("the connection is obsolete"))
        } else {
            Ok(())
        }
    }
}

/// Checks that the server can keep the storage's guarantees, and returns its start time and the ID of
/// its process. Connecting has checked that it is writable, and each transaction sets
/// `synchronous_commit`.
async fn check(client: &Client, address: &Address) -> Result<(i64, i32), Failure> {
    let settings = "SELECT current_setting('server_version_num')::int / 10000, \
                    current_setting('fsync'), \
                    (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint, \
                    pg_backend_pid()";
    // A pooler may connect to its server only now.
    let settings = client.query_typed_one(settings, &[]).await;
    let settings = settings.map_err(|error| Failure::Unready(describe(&error)))?;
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
    Ok((settings.try_get(2)?, settings.try_get(3)?))
}
