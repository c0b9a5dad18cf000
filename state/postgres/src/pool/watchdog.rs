//! [`Watchdog`]: finds the statements that will get no response, for one of three causes.
//!
//! | Cause | Evidence |
//! |---|---|
//! | A frozen server was replaced | A new connection reaches another server process. |
//! | The network was interrupted | New TCP connections were ignored, and are answered again. |
//! | One connection is dead | It is [silent](Silence), and the server is not working for it. |
//!
//! Probes run only while a statement is silent. If the server refuses to show its processes, a
//! silence has a fixed limit instead.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, UNIX_EPOCH};

use deadpool::managed::WeakPool;
use futures_util::StreamExt;
use futures_util::future::{BoxFuture, Either, select};
use futures_util::stream::FuturesUnordered;
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep, timeout, timeout_at};
use tokio_postgres::{Client, Error, SimpleQueryMessage, SimpleQueryRow};
use treewarden_base::sync::MutexExt;
use treewarden_base::task;

use super::connector::Connector;
use super::silence::{Backend, LIMIT, Report, Silence, Working};
use super::{Abandoned, Pool, READY};
use crate::socket::Socket;
use crate::{Address, describe, is_transient};

/// The interval of warnings about slow requests.
pub const SLOW: Duration = Duration::from_secs(10);
pub(super) const PROBE_EVERY: Duration = Duration::from_secs(1);
/// The interval of probes while the network is interrupted, and at which slow requests check the
/// results of probes.
pub(super) const RECHECK_EVERY: Duration = Duration::from_millis(200);
/// After this many unanswered probes in a row, the network counts as interrupted.
const UNANSWERED_MIN: u32 = 2;
/// A statement that begins this soon after one was given up may be its repetition.
const REPEATED_WITHIN: Duration = Duration::from_secs(5);
/// The longest silence of a repetition. It bounds the recovery from a long fault.
const LIMIT_MAX: Duration = Duration::from_secs(32);
/// How long a probe may use a connection of the pool, which can be dead too.
const BORROWED_FOR: Duration = Duration::from_secs(3);
/// A slow request reports itself more often than this, until it has ended.
const DELAY_VALID_FOR: Duration = Duration::from_secs(3);

/// The start time of the server, which identifies it.
pub(super) const INSTANCE: &str =
    "(extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint";

pub(super) struct Watchdog {
    server: Arc<Server>,
    /// Connections of earlier generations are not used again.
    pub(super) generation: AtomicU64,
    /// When the last silent statement was given up, and its limit.
    last_silence: Mutex<Option<(Instant, Duration)>>,
    last_warning: Mutex<Option<Instant>>,
    last_delay: Mutex<Option<Delay>>,
    server_probe: Probe,
    network_probe: Probe,
}

/// A request that has been waiting for longer than [`SLOW`].
struct Delay {
    reported_at: Instant,
    cause: String,
}

/// What the probes have found.
struct Server {
    address: Address,
    pool: OnceLock<WeakPool<Connector>>,
    /// The server that the newest connection has reached.
    instance: AtomicI64,
    /// The number of interruptions of the network that have ended.
    interruptions: AtomicU64,
    report: Mutex<Option<Report>>,
    /// Why the last probe got no new connection.
    refusal: Mutex<Option<String>>,
    /// The processes that have not been terminated yet. They may hold locks.
    orphans: Mutex<VecDeque<Orphan>>,
}

/// The server process of a dead connection.
#[derive(Clone, Copy)]
struct Orphan {
    instance: i64,
    backend: Backend,
}

/// A task that runs at most once at a time, and no longer than its pool exists.
#[derive(Default)]
struct Probe(Mutex<Option<AbortHandle>>);

impl Probe {
    fn start(&self, probe: impl Future<Output = ()> + Send + 'static) {
        let mut running = self.0.locked();
        if running.as_ref().is_none_or(AbortHandle::is_finished) {
            *running = Some(task::spawn(probe).abort_handle());
        }
    }
}

impl Drop for Probe {
    fn drop(&mut self) {
        self.0.locked().iter().for_each(AbortHandle::abort);
    }
}

impl Watchdog {
    pub(super) fn new(address: Address) -> Self {
        Self {
            server: Arc::new(Server {
                address,
                pool: OnceLock::new(),
                instance: AtomicI64::new(0),
                interruptions: AtomicU64::new(0),
                report: Mutex::default(),
                refusal: Mutex::default(),
                orphans: Mutex::default(),
            }),
            generation: AtomicU64::new(0),
            last_silence: Mutex::default(),
            last_warning: Mutex::default(),
            last_delay: Mutex::default(),
            server_probe: Probe::default(),
            network_probe: Probe::default(),
        }
    }

    pub(super) fn attach(&self, pool: WeakPool<Connector>) {
        self.server.pool.get_or_init(|| pool);
    }

    pub(super) fn address(&self) -> &Address {
        &self.server.address
    }

    pub(super) fn interruptions(&self) -> u64 {
        self.server.interruptions.load(Relaxed)
    }

    pub(super) fn note_instance(&self, instance: i64) {
        self.server.instance.store(instance, Relaxed);
    }

    pub(super) fn probe_network(&self) {
        self.network_probe
            .start(self.server.clone().probe_network());
    }

    fn probe_server(&self) {
        self.server_probe.start(self.server.clone().probe());
    }

    /// A large statement in the buffers of a slow network looks like a dead connection. Each
    /// repetition gets twice the time, so that one of them completes.
    fn silence_limit(&self, begun: Instant) -> Duration {
        match *self.last_silence.locked() {
            Some((at, limit)) if (at..at + REPEATED_WITHIN).contains(&begun) => {
                LIMIT_MAX.min(2 * limit)
            }
            _ => LIMIT,
        }
    }

    pub(super) fn delay(&self) -> Option<String> {
        let last = self.last_delay.locked();
        let delay = last.as_ref()?;
        (delay.reported_at.elapsed() < DELAY_VALID_FOR).then(|| delay.cause.clone())
    }

    /// Explains a statement that has been running for longer than [`SLOW`].
    fn cause_of_delay(&self) -> String {
        if let Some(Report {
            working: Err(refusal),
            ..
        }) = &*self.server.report.locked()
        {
            return format!(
                "a statement has not completed, and pg_stat_activity cannot be read to check it: {refusal}"
            );
        }

        match &*self.server.refusal.locked() {
            None => "a statement has not completed; check pg_stat_activity for a lock or a wait \
                     for a synchronous standby"
                .into(),
            Some(refusal) => format!(
                "a statement has not completed, and no connection can be opened to check it: {refusal}"
            ),
        }
    }

    pub(super) fn report_slow(&self, waited: Duration, cause: &str) {
        *self.last_delay.locked() = Some(Delay {
            reported_at: Instant::now(),
            cause: cause.into(),
        });

        let mut last = self.last_warning.locked();
        if last.is_none_or(|last| last.elapsed() >= SLOW) {
            *last = Some(Instant::now());
            drop(last);
            let server = self.address().place();
            let seconds = waited.as_secs();
            tracing::warn!(server, seconds, cause, "still waiting for PostgreSQL");
        }
    }
}

impl Server {
    /// Asks the server on a new connection, and again while there are orphans to terminate.
    async fn probe(self: Arc<Self>) {
        loop {
            let opened = self.address.open(None).await;
            *self.refusal.locked() = opened.as_ref().err().map(ToString::to_string);
            let asked = match opened {
                Ok((client, socket)) => timeout(READY, socket.track(self.ask(&client))).await.ok(),
                Err(_) => self.ask_through_pool().await,
            };
            if let Some(Err(error)) = &asked {
                tracing::debug!(error = describe(error), "failed to probe PostgreSQL");
            }

            sleep(PROBE_EVERY).await;
            if asked.is_none() || self.orphans.locked().is_empty() {
                return;
            }
        }
    }

    /// A server without a free slot still responds on the other connections of the pool.
    async fn ask_through_pool(&self) -> Option<Result<(), Error>> {
        let pool = Pool(self.pool.get()?.upgrade()?);
        let connection = timeout(PROBE_EVERY, pool.get()).await.ok()?.ok()?;
        let asking = connection.watch(self.ask(&connection));
        timeout(BORROWED_FOR, asking).await.ok()?.ok()
    }

    /// Terminates the server processes of dead connections (*orphans*), which may hold locks. Then
    /// records which other processes are working.
    async fn ask(&self, client: &Client) -> Result<(), Error> {
        let instance = client
            .query_typed_one(&format!("SELECT {INSTANCE}"), &[])
            .await?;
        let instance = instance.try_get(0)?;
        self.instance.store(instance, Relaxed);
        self.terminate_orphans(client, instance).await?;

        let asked_at = Instant::now();
        let working = match working_processes(client).await {
            Ok(working) => Ok(working),
            Err(error) if is_refusal(&error) => Err(describe(&error)),
            Err(error) => return Err(error),
        };

        // A statement may have ended just now, so its response gets time to arrive.
        sleep(RECHECK_EVERY).await;
        let refusal = working.as_ref().err().cloned();
        let before = self.report.locked().replace(Report { asked_at, working });

        if let Some(error) = refusal
            && before.is_none_or(|before| before.working.is_ok())
        {
            tracing::warn!(
                server = self.address.place(),
                error,
                "failed to read pg_stat_activity, so a statement that is silent for 30 seconds \
                 counts as lost; grant SELECT on that view to the login role"
            );
        }
        Ok(())
    }

    /// An orphan is forgotten only after the server has responded, because the connection of a
    /// probe can fail too.
    async fn terminate_orphans(&self, client: &Client, instance: i64) -> Result<(), Error> {
        let oldest = || self.orphans.locked().front().copied();
        while let Some(orphan) = oldest() {
            // The processes of an earlier instance have ended with it.
            let mut outcome = Ok(());
            if orphan.instance == instance {
                outcome = terminate(client, orphan.backend).await;
            }

            // A role without the privilege would be refused on each further attempt.
            match outcome {
                Err(error) if !is_refusal(&error) => return Err(error),
                _ => drop(self.orphans.locked().pop_front()),
            }
        }
        Ok(())
    }

    /// Notices the end of an interruption of the network. The waiting requests then start again on
    /// new connections, because TCP retransmits at ever longer intervals.
    async fn probe_network(self: Arc<Self>) {
        let mut unanswered = 0;
        while unanswered < UNANSWERED_MIN && self.address.drops_packets(PROBE_EVERY).await {
            unanswered += 1;
        }
        if unanswered == UNANSWERED_MIN {
            self.wait_for_network().await;
            self.interruptions.fetch_add(1, Relaxed);
        }
        sleep(PROBE_EVERY).await;
    }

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
}

/// Returns whether the server would reject the same statement again.
fn is_refusal(error: &Error) -> bool {
    error.code().is_some() && !is_transient(error)
}

/// Runs a query with the rights of the login role. A role that the login has switched to, as with
/// `ALTER ROLE .. SET role`, can neither see nor terminate the login's processes.
///
/// Both statements are one transaction, so the session of a pooler does not change.
async fn query_as_login(client: &Client, query: &str) -> Result<Vec<SimpleQueryRow>, Error> {
    let statements = format!("SET LOCAL ROLE NONE; {query}");
    let messages = client.simple_query(&statements).await?;
    let rows = messages.into_iter().filter_map(|message| match message {
        SimpleQueryMessage::Row(row) => Some(row),
        _ => None,
    });
    Ok(rows.collect())
}

/// Returns the other processes of this database that are not waiting for their clients.
async fn working_processes(client: &Client) -> Result<Vec<Working>, Error> {
    // PgBouncer can append ` - ADDRESS:PORT` of each client to the application name.
    let select = "SELECT pid, \
            usename = session_user AND split_part(application_name, ' - ', 1) \
                = split_part(current_setting('application_name'), ' - ', 1), \
            date_part('epoch', clock_timestamp() - query_start) \
        FROM pg_catalog.pg_stat_activity WHERE datname = current_database() \
            AND pid <> pg_backend_pid() AND wait_event_type IS DISTINCT FROM 'Client'";
    let working = |row: &SimpleQueryRow| {
        let seconds = row.get(2).and_then(|seconds| seconds.parse().ok());
        Some(Working {
            pid: row.get(0)?.parse().ok()?,
            is_alike: row.get(1) == Some("t"),
            age: seconds.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok()),
        })
    };
    let rows = query_as_login(client, select).await?;
    Ok(rows.iter().filter_map(working).collect())
}

async fn terminate(client: &Client, Backend { pid, seen_at }: Backend) -> Result<(), Error> {
    let since_epoch = seen_at.duration_since(UNIX_EPOCH).unwrap_or_default();
    let terminate = format!(
        "SELECT pg_terminate_backend(pid) FROM pg_catalog.pg_stat_activity WHERE pid = {pid} \
         AND backend_start <= timestamptz 'epoch' + {} * interval '1 microsecond'",
        since_epoch.as_micros()
    );
    query_as_login(client, &terminate).await.map(drop)
}

/// Why a statement will get no response.
#[derive(PartialEq)]
enum Loss {
    /// The server was replaced or unreachable.
    Server,
    Connection,
}

/// One connection, as the watchdog knows it.
pub(super) struct Watched {
    pub(super) watchdog: Arc<Watchdog>,
    pub(super) socket: Socket,
    pub(super) generation: u64,
    pub(super) instance: i64,
    /// It is unknown behind a pooler.
    pub(super) backend: Mutex<Option<Backend>>,
}

impl Watched {
    pub(super) fn is_obsolete(&self) -> bool {
        self.generation != self.watchdog.generation.load(Relaxed)
    }

    pub(super) fn replace_all(&self) {
        let next = self.generation + 1;
        self.watchdog.generation.fetch_max(next, Relaxed);
    }

    pub(super) async fn watch<T>(&self, mut work: BoxFuture<'_, T>) -> Result<T, Abandoned> {
        let begun = Instant::now();
        let interruptions = self.watchdog.interruptions();
        let watching = async {
            if let Ok(output) = timeout_at(begun + PROBE_EVERY, &mut work).await {
                return Ok(output);
            }
            match select(work, self.close_when_lost(begun, interruptions)).await {
                Either::Left((output, _)) => Ok(output),
                Either::Right(_) => Err(Abandoned),
            }
        };
        self.socket.track(watching).await
    }

    fn close_when_lost(&self, begun: Instant, interruptions: u64) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let loss = self.until_lost(begun, interruptions).await;
            self.socket.close();

            // Whatever has hit this connection has probably hit the idle ones too. They stay only
            // if one of them has just worked, and the server would not replace them.
            if loss == Loss::Server || self.watchdog.server.refusal.locked().is_none() {
                self.replace_all();
            }
            if let Some(backend) = self.backend.locked().take() {
                let orphan = Orphan {
                    instance: self.instance,
                    backend,
                };
                self.watchdog.server.orphans.locked().push_back(orphan);
                self.watchdog.probe_server();
            }
        })
    }

    /// Returns when the connection counts as dead. The caller then closes it.
    ///
    /// `begun` is when the request began, and `interruptions` is the number of network outages that
    /// had ended by then. A statement that the server is working on has no timeout.
    async fn until_lost(&self, begun: Instant, interruptions: u64) -> Loss {
        let watchdog = &*self.watchdog;
        let mut activity = self.socket.activity.load(Relaxed);
        let mut silence = Silence {
            begun,
            since: Instant::now(),
            limit: watchdog.silence_limit(begun),
            pid: self.backend.locked().map(|backend| backend.pid),
        };
        // An *instance* is the start time of a server, so it changes with a restart or a failover.
        while self.instance == watchdog.server.instance.load(Relaxed) {
            sleep(RECHECK_EVERY).await;
            let now = Instant::now();
            if now - begun >= SLOW {
                watchdog.report_slow(now - begun, &watchdog.cause_of_delay());
            }

            // The counter changes whenever bytes move, which restarts the silence.
            let current = self.socket.activity.load(Relaxed);
            if std::mem::replace(&mut activity, current) != current {
                silence.since = now;
            }

            // Probing starts after the fixed limit. `silence.limit` can be longer, and only delays
            // the verdict of `is_fatal`.
            if now - silence.since < LIMIT {
                continue;
            }

            // A network outage has ended since the request began, and the connection is still
            // silent.
            if interruptions != watchdog.interruptions() {
                return Loss::Server;
            }

            // The silence is fatal if a recent probe found no server process that works on the
            // statement. Recording the limit gives a repetition of the statement more time.
            if silence.is_fatal(watchdog.server.report.locked().as_ref(), now) {
                *watchdog.last_silence.locked() = Some((now, silence.limit));
                let server = watchdog.address().place();
                tracing::warn!(server, "replacing a silent connection to PostgreSQL");
                return Loss::Connection;
            }

            // There is no verdict yet. The probes run in the background, and a later round reads
            // their results.
            watchdog.probe_network();
            watchdog.probe_server();
        }
        Loss::Server
    }
}
