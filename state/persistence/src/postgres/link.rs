//! A store's link to its server, which runs and retries its requests.

use std::any::Any;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use futures_util::TryFutureExt;
use futures_util::future::BoxFuture;
use tokio::time::{Instant, sleep};
use tokio_postgres::Row;
use tokio_postgres::error::SqlState;
use treewarden_base::task;
use treewarden_postgres::pool::SLOW;

use super::batch::{Call, Function};
use super::cache::Cache;
use super::failure::Failure;
use super::schema::{Layout, Schema};
use super::server::Server;
use super::service::{Guard, Member};
use crate::storage::StorageErrorKind::Failed;

const PAUSE: Duration = Duration::from_millis(5);
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// A locked store is retried at least this long, because a lock is not an outage.
const LOCKED_MIN: Duration = Duration::from_secs(10);
/// How often a request is repeated because the tables have changed under it.
const OUTDATED_MAX: u32 = 3;

type Reply = Box<dyn Any + Send>;
/// Requests are boxed, so that the task and the retries are compiled once.
type Request = Box<dyn FnMut(Attempt) -> BoxFuture<'static, Result<Reply, Failure>> + Send>;

/// A storage shares its link with its readers.
pub(super) struct Link {
    pub(super) server: Arc<Server>,
    pub(super) schema: Schema,
    pub(super) layout: Arc<Layout>,
    /// The name of the store, which is empty for the default store of the schema.
    pub(super) store: Arc<str>,
    pub(super) cache: Cache,
    /// This is set for the stores of a service.
    pub(super) member: Option<Member>,
    /// How long requests are retried while the server is unavailable.
    retry_timeout: Duration,
    /// Until the server has been reached, a wrong address is more likely than an outage.
    has_answered: AtomicBool,
    /// Whether the server has rejected the last call. The next one then stays out of batches.
    is_failing: AtomicBool,
}

/// One attempt of a request.
pub(super) struct Attempt {
    pub(super) link: Arc<Link>,
    /// Whether an earlier attempt may have been executed.
    pub(super) is_again: bool,
    /// When an attempt first found the store locked.
    pub(super) locked_since: Option<Instant>,
    /// The guard of the service at the start of the attempt.
    pub(super) guard: Option<Arc<Guard>>,
}

impl Link {
    pub(super) fn new(
        server: Arc<Server>,
        schema: Schema,
        store: Arc<str>,
        retry_timeout: Duration,
        member: Option<Member>,
    ) -> Self {
        Self {
            layout: server.layouts.get(schema.clone(), Layout::default),
            cache: Cache::new(server.blocks.clone()),
            server,
            schema,
            store,
            member,
            retry_timeout,
            has_answered: AtomicBool::new(false),
            is_failing: AtomicBool::new(false),
        }
    }

    /// Returns the server, the schema and the store, for messages.
    pub(super) fn place(&self) -> String {
        let server = self.server.pool.place();
        let schema = self.schema.name();
        match &*self.store {
            "" => format!("{server}, schema {schema}"),
            store => format!("{server}, schema {schema}, name {store}"),
        }
    }

    /// Returns the member if its next claim must not replace another process.
    pub(super) fn reclaiming_member(&self) -> Option<&Member> {
        self.member.as_ref().filter(|member| member.is_reclaiming())
    }

    /// Runs a request on the server's runtime, and retries it while the server is unavailable.
    ///
    /// The future works with any executor. The request completes even if the future is dropped, so
    /// no connection returns to the pool within a transaction.
    pub(super) async fn request<T, F>(
        self: &Arc<Self>,
        mut request: impl FnMut(Attempt) -> F + Send + 'static,
    ) -> Result<T, Failure>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, Failure>> + Send + 'static,
    {
        let request: Request = Box::new(move |attempt| {
            Box::pin(request(attempt).map_ok(|reply| Box::new(reply) as Reply))
        });
        self.run(request).await.map(task::downcast)
    }

    async fn run(self: &Arc<Self>, request: Request) -> Result<Reply, Failure> {
        let running = task::spawn_on(&self.server.runtime, self.clone().repeat(request));
        let panicked = |_| Failure::found(Failed, "a request to the server has panicked");
        running.await.map_err(panicked)?
    }

    /// Runs a request, and retries it with backoff after transient failures.
    async fn repeat(self: Arc<Self>, mut request: Request) -> Result<Reply, Failure> {
        let pool = &self.server.pool;
        let mut is_again = false;
        let mut failing_since = None;
        let mut locked_since = None;
        let mut pause = PAUSE;
        let mut outdated = 0;
        let mut _unanswered = None;
        loop {
            let attempt = async {
                let guard = match &self.member {
                    // A *member* is a store of a service. `prepare` verifies the database if
                    // necessary, which can revoke the claims of all stores of the service.
                    Some(member) => Some(member.prepare().await?),
                    None => None,
                };
                let attempt = Attempt {
                    link: self.clone(),
                    is_again,
                    locked_since,
                    guard: guard.clone(),
                };
                request(attempt).await.inspect_err(|failure| {
                    if let Some((member, guard)) = self.member.as_ref().zip(guard) {
                        // A loss or a failed guard concerns all stores of the service. It makes the
                        // next `prepare` verify the database.
                        member.failed(&guard, failure);
                    }
                })
            };
            let failure = match attempt.await {
                Ok(reply) => {
                    self.has_answered.store(true, Relaxed);
                    return Ok(reply);
                }
                Err(failure) => failure,
            };

            // This value lasts through the next attempt. While it exists, the success of another
            // statement does not end the outage, because large statements may still be lost.
            _unanswered = failure
                .is_unanswered()
                .then(|| pool.path.count_unanswered());

            // The pool is shared, so another store's connection also proves that the address is
            // right.
            if !failure.is_unconnected() || pool.connections.is_connected() {
                self.has_answered.store(true, Relaxed);
            }

            // The schema lacks the expected tables, as after a migration. The next attempt needs no
            // pause, because it looks the format of the tables up again.
            if failure.is_outdated() && outdated < OUTDATED_MAX {
                outdated += 1;
                self.layout.forget().await;
                continue;
            }
            // A full disk tells the caller that nothing was written, but it has rejected only this
            // attempt.
            if is_again && failure.is(&SqlState::DISK_FULL) {
                let text = format!("{}; an earlier attempt may have succeeded", failure.text());
                return Err(Failure::found(Failed, text));
            }
            // Until the server has been reached, a wrong address is more likely than an outage.
            if !failure.may_pass() || !self.has_answered.load(Relaxed) {
                return Err(failure);
            }

            // The failure may pass, so the request is repeated until its time is up.
            let waited = failing_since.get_or_insert_with(Instant::now).elapsed();
            let mut timeout = self.retry_timeout;
            // An attempt that was sent and met an outage may have been executed. After a lock or a
            // conflict, it has had no effect.
            is_again |= failure.is_outage() && !failure.is_unconnected();
            // The statements of a verification succeed, and each would log the end of an outage.
            let is_verifying = matches!(failure, Failure::Unverified(_)) || failure.is_of_guard();
            if failure.is_outage() && !is_verifying {
                pool.report_unavailable(&failure, timeout);
            } else if waited >= SLOW {
                pool.connections
                    .report_slow(waited, &format!("{}: {}", self.place(), failure.text()));
            }
            if failure.is_locked() {
                // A claim uses this time to queue for the lock, and later to terminate its holder.
                locked_since.get_or_insert_with(Instant::now);
                timeout = timeout.max(LOCKED_MIN);
            }
            if waited + pause > timeout {
                return Err(failure);
            }
            sleep(pause).await;
            pause = (pause * 2).min(PAUSE_MAX);
        }
    }

    /// Makes a call in a batch, unless this store would probably fail the batch.
    pub(super) async fn call(&self, call: Call) -> Result<Vec<Row>, Failure> {
        let batches = &self.server.batches;
        let call = self.guarded(call)?;
        let result = if self.is_failing() {
            batches.call_isolated(call).await
        } else {
            batches.call(call).await
        };
        self.record(result)
    }

    /// Makes a call in a batch, on any executor. Returns `None` without making the call if it
    /// needs its own statement.
    pub(super) async fn call_if_batched(&self, call: Call) -> Option<Result<Vec<Row>, Failure>> {
        if call.is_large() || self.is_failing() {
            return None;
        }
        let call = self.guarded(call).ok()?;
        Some(self.record(self.server.batches.call(call).await))
    }

    /// Restricts a call to the database that the store's service has verified.
    pub(super) fn guarded(&self, mut call: Call) -> Result<Call, Failure> {
        if let Some(member) = &self.member {
            call.guard = member.condition(call.function)?;
        }
        Ok(call)
    }

    /// Returns the same restriction for a commit of rows.
    pub(super) fn guard_of_rows(&self) -> Result<Option<Arc<str>>, Failure> {
        let member = self.member.as_ref();
        member.map_or(Ok(None), |member| member.condition(Function::Append))
    }

    pub(super) fn is_failing(&self) -> bool {
        self.is_failing.load(Relaxed)
    }

    /// Keeps the next call out of batches.
    pub(super) fn suspect(&self) {
        self.is_failing.store(true, Relaxed);
    }

    /// Notes whether the server has rejected a call.
    pub(super) fn record<T>(&self, result: Result<T, Failure>) -> Result<T, Failure> {
        let is_failing = result.as_ref().is_err_and(Failure::is_rejection);
        self.is_failing.store(is_failing, Relaxed);
        result
    }
}
