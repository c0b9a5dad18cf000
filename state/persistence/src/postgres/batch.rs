//! Group commit across stores: concurrent calls of a function in `schema.sql` share one statement,
//! which is one round trip and one transaction. Commits of rows have their own committer.
//!
//! - A call never waits for more calls. A batch consists of the calls that arrived while the
//!   previous batch was in flight.
//! - The functions report a fenced or locked store in their results, so it does not affect a batch.
//! - If the server rejects a statement, the batch is split until the error has reached only the
//!   calls that cause it.

use std::borrow::Cow;
use std::fmt::Write;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, join_all};
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, SemaphorePermit, mpsc, oneshot};
use tokio::time::timeout;
use tokio_postgres::Row;
use tokio_postgres::types::Type;
use treewarden_base::task::{self, erased};
use treewarden_postgres::SHOW_WARNINGS;
use treewarden_postgres::pool::Parameter;

use super::failure::Failure;
use super::operations::Chunks;
use super::pool::{Connection, Pool};
use super::schema::Schema;
use super::service::GUARD_SETTING;
use crate::storage::StorageErrorKind::Failed;

pub(super) const CALLS_MAX: usize = 256;
/// Each schema adds locks to the transaction, and the server's lock table is small.
const SCHEMAS_MAX: usize = 32;
/// A batch is closed when its calls move this many bytes.
const BYTES_MAX: usize = 4 << 20;
/// A call that moves more bytes would delay a batch, so it gets its own statement.
const LARGE: usize = 512 << 10;
/// The next batch starts after this time even if the previous one is still in flight.
const OVERLAP: Duration = Duration::from_millis(5);

/// The functions of `schema.sql` and `rows.sql`.
#[derive(Clone, Copy, Debug)]
pub(super) enum Function {
    Append,
    Change,
    List,
    Read,
    ReadRows,
    /// Long reads, which have their own queue so that activations do not wait for them.
    SearchRows,
    DeleteRows,
}

impl Function {
    const ALL: [Self; 7] = [
        Self::Append,
        Self::Change,
        Self::List,
        Self::Read,
        Self::ReadRows,
        Self::SearchRows,
        Self::DeleteRows,
    ];

    fn name(self) -> &'static str {
        match self {
            Self::Append => "log_append",
            Self::Change => "log_change",
            Self::List => "log_list",
            Self::Read => "log_read",
            Self::ReadRows | Self::SearchRows => "rows_read",
            Self::DeleteRows => "rows_delete",
        }
    }

    fn is_write(self) -> bool {
        !matches!(
            self,
            Self::List | Self::Read | Self::ReadRows | Self::SearchRows
        )
    }

    /// Returns the columns to select, if the statement already has this many requests and
    /// parameters.
    fn columns(self, requests: i64, parameters: usize) -> Cow<'static, str> {
        let Self::Read = self else {
            return "*".into();
        };
        // `starts` and `ends` are the fifth and the sixth array of `log_read`.
        let element = |array| format!("(${})[request + 1 - {requests}]", parameters + array);
        let chunk = Chunks::trimmed(("chunk_at", "chunk_bytes"), (&element(5), &element(6)));
        format!("request, {chunk}").into()
    }
}

pub(super) enum Argument {
    Number(i64),
    Text(Arc<str>),
    Bytes(Arc<[u8]>),
    /// Any number of elements.
    Numbers(Vec<i64>),
    ByteStrings(Vec<Arc<[u8]>>),
}

/// One store's request.
#[derive(Clone)]
pub(super) struct Call {
    pub(super) function: Function,
    pub(super) schema: Schema,
    /// An SQL condition. If it is false, the statement fails.
    pub(super) guard: Option<Arc<str>>,
    /// One element for each array that follows the function's parameter `requests`.
    pub(super) arguments: Arc<[Argument]>,
    /// The approximate number of bytes that the server writes, reads or deletes.
    pub(super) bytes: usize,
}

impl Call {
    /// Returns whether the call gets its own statement.
    pub(super) fn is_large(&self) -> bool {
        self.bytes > LARGE
    }
}

struct Waiting {
    call: Call,
    reply: oneshot::Sender<Result<Vec<Row>, Failure>>,
}

pub(super) struct Batches {
    pool: Arc<Pool>,
    /// One queue for each function.
    queues: [mpsc::Sender<Waiting>; Function::ALL.len()],
    /// Limits the connections of calls that may wait for a lock.
    isolated: Semaphore,
}

impl Batches {
    pub(super) fn start(pool: &Arc<Pool>, runtime: &Handle) -> Self {
        let share = (pool.limits.connections / 3).max(1);
        let queues = Function::ALL.map(|function| {
            let share = if let Function::DeleteRows = function {
                1
            } else {
                share
            };
            let (queue, calls) = mpsc::channel(4 * CALLS_MAX);
            task::detach_on(runtime, collect(pool.clone(), calls, share));
            queue
        });
        Self {
            pool: pool.clone(),
            queues,
            isolated: Semaphore::new(share),
        }
    }

    /// Makes a call together with those of other stores, and returns its rows.
    pub(super) async fn call(&self, call: Call) -> Result<Vec<Row>, Failure> {
        if call.is_large() {
            return Box::pin(query(&self.pool, &[&call])).await;
        }
        let queue = &self.queues[call.function as usize];
        let (reply, result) = oneshot::channel();
        // If the queue is closed, the reply is dropped with the call.
        let _ = queue.send(Waiting { call, reply }).await;
        let panicked = |_| Failure::found(Failed, "a batch of requests has panicked");
        result.await.map_err(panicked)?
    }

    /// Makes a call that is likely to fail or to wait for a lock, in its own statement.
    pub(super) async fn call_isolated(&self, call: Call) -> Result<Vec<Row>, Failure> {
        let _turn = self.isolate().await;
        Box::pin(query(&self.pool, &[&call])).await
    }

    /// Waits until such a statement may take a connection.
    pub(super) async fn isolate(&self) -> SemaphorePermit<'_> {
        let permit = self.isolated.acquire().await;
        permit.expect("the semaphore is never closed")
    }
}

/// Forms batches, and keeps up to `concurrency` of them in flight.
async fn collect(pool: Arc<Pool>, mut calls: mpsc::Receiver<Waiting>, concurrency: usize) {
    let slots = Arc::new(Semaphore::new(concurrency));
    while let Some(first) = calls.recv().await {
        let slot = slots.clone().acquire_owned().await;

        // The functions take turns on a small pool. A call that arrives while its function waits
        // for a connection joins this batch, instead of waiting for a whole further turn.
        let connection = match concurrency {
            1 => Some(pool.get().await),
            _ => None,
        };

        // Requests that have reached this runtime join the queue first.
        tokio::task::yield_now().await;
        let mut bytes = first.call.bytes;
        let mut schemas = vec![first.call.schema.clone()];
        let mut batch = vec![first];
        while batch.len() < CALLS_MAX
            && schemas.len() < SCHEMAS_MAX
            && bytes < BYTES_MAX
            && let Ok(next) = calls.try_recv()
        {
            bytes += next.call.bytes;
            if !schemas.contains(&next.call.schema) {
                schemas.push(next.call.schema.clone());
            }
            batch.push(next);
        }
        // `send` combines only adjacent calls of a schema into one function call.
        batch.sort_by(|a, b| a.call.schema.cmp(&b.call.schema));

        // The connection borrows the pool, so it cannot move into a task. With one slot, no other
        // batch could overlap this one anyway.
        if connection.is_some() {
            // A panic must fail only this batch, as it does in a task.
            let executing = AssertUnwindSafe(execute(&pool, connection, batch));
            let _ = executing.catch_unwind().await;
            continue;
        }
        let pool = pool.clone();
        let running = tokio::spawn(erased(async move {
            execute(&pool, None, batch).await;
            drop(slot);
        }));
        // The timeout does not cancel the batch. It only lets the next batch overlap a slow one.
        let _ = timeout(OVERLAP, running).await;
    }
}

/// Executes calls that are sorted by schema, and replies to each of them.
///
/// `connection` is the result of an earlier wait for the pool. With `None`, a connection is taken
/// here. The future is boxed, because the function is recursive.
fn execute<'p>(
    pool: &'p Pool,
    connection: Option<Result<Connection<'p>, Failure>>,
    batch: Vec<Waiting>,
) -> BoxFuture<'p, ()> {
    Box::pin(async move {
        let calls: Vec<&Call> = batch.iter().map(|waiting| &waiting.call).collect();
        // The connection returns to the pool here, before the parts of a failed batch need one.
        let result = match connection {
            Some(Ok(connection)) => connection.watch(send(&connection, &calls)).await,
            Some(Err(failure)) => Err(failure),
            None => query(pool, &calls).await,
        };

        let failure = match result.and_then(|rows| by_request(rows, calls.len())) {
            Ok(replies) => {
                for (waiting, rows) in batch.into_iter().zip(replies) {
                    let _ = waiting.reply.send(Ok(rows));
                }
                return;
            }
            Err(failure) => failure,
        };

        // The server has rolled a rejected statement back, so its calls can be repeated in parts.
        // If there are no parts, all calls remain in `batch` and receive the failure.
        let lengths = split(&calls, &failure);
        let mut batch = batch.into_iter();
        let parts = lengths.iter().map(|&length| {
            let part = batch.by_ref().take(length).collect();
            execute(pool, None, part)
        });
        let parts: Vec<_> = parts.collect();
        for waiting in batch {
            let _ = waiting.reply.send(Err(failure.clone()));
        }
        join_all(parts).await;
    })
}

/// Returns the lengths of the parts in which to repeat a failed batch, or none if the failure
/// applies to all of its calls.
fn split(calls: &[&Call], failure: &Failure) -> Vec<usize> {
    if calls.len() == 1 || !failure.is_rejection() {
        return Vec::new();
    }
    let schemas = calls.chunk_by(|a, b| a.schema == b.schema);
    let schemas: Vec<usize> = schemas.map(<[_]>::len).collect();
    match schemas[..] {
        // Rows are never waited for, so the lock is on a table.
        [_] if failure.is_locked() || failure.is_outdated() => Vec::new(),
        [all] => vec![all / 2, all - all / 2],
        _ => schemas,
    }
}

pub(super) fn by_request(rows: Vec<Row>, calls: usize) -> Result<Vec<Vec<Row>>, Failure> {
    let mut replies: Vec<Vec<Row>> = (0..calls).map(|_| Vec::new()).collect();
    for row in rows {
        let request: i64 = row.try_get(0)?;
        let unknown = || Failure::found(Failed, "the server has replied to an unknown request");
        let reply = replies.get_mut(request as usize).ok_or_else(unknown)?;
        reply.push(row);
    }
    Ok(replies)
}

async fn query(pool: &Pool, calls: &[&Call]) -> Result<Vec<Row>, Failure> {
    let connection = pool.get().await?;
    connection.watch(send(&connection, calls)).await
}

/// Sends one statement with a function call for each schema. All calls must be of the same
/// function.
pub(super) async fn send(client: &Connection<'_>, calls: &[&Call]) -> Result<Vec<Row>, Failure> {
    let mut statement = String::new();
    let mut arrays = Vec::new();
    let mut first_request = 0;
    for calls in calls.chunk_by(|a, b| a.schema == b.schema && a.guard == b.guard) {
        let schema = &calls[0].schema;
        let function = calls[0].function.name();
        let union = if first_request == 0 {
            ""
        } else {
            " UNION ALL "
        };
        let columns = calls[0].function.columns(first_request, arrays.len());
        let _ = write!(
            statement,
            "{union}SELECT {columns} FROM {schema}.{function}("
        );

        // The first argument is the schema's name. A *guard* is the condition that the database is
        // still the one that the service has verified. Plain SQL cannot raise an error, so a false
        // guard reads a setting that does not exist.
        let _ = match &calls[0].guard {
            None => write!(statement, "'{schema}'"),
            Some(guard) => write!(
                statement,
                "CASE WHEN {guard} THEN '{schema}' ELSE current_setting('{GUARD_SETTING}') END"
            ),
        };
        // This setting lasts for the whole transaction, so only the first function call needs it.
        if first_request == 0 && calls[0].function.is_write() {
            // The expression is an empty text. Its side effect makes the server send the warning
            // about a commit that was not replicated.
            let _ = write!(statement, " || {SHOW_WARNINGS}");
        }

        // The requests are numbered across all function calls, so that `by_request` can assign each
        // row to its caller.
        let requests = Array::Numbers((first_request..).take(calls.len()).collect());
        let arguments = (0..calls[0].arguments.len()).map(|index| Array::of(calls, index));
        for array in [requests].into_iter().chain(arguments) {
            arrays.push(array);
            let _ = write!(statement, ", ${}", arrays.len());
        }
        statement.push(')');
        first_request += calls.len() as i64;
    }

    let parameters: Vec<_> = arrays.iter().map(Array::parameter).collect();
    // Activations wait for these reads, whose text is always the same for one schema. They are
    // therefore worth preparing.
    let has_one_function_call = arrays.len() == 1 + calls[0].arguments.len();
    if matches!(calls[0].function, Function::ReadRows) && has_one_function_call {
        return Ok(client.query_prepared(&statement, &parameters).await?);
    }
    Ok(client.query_typed(&statement, &parameters).await?)
}

/// The same argument of several calls.
pub(super) enum Array<'c> {
    Numbers(Vec<i64>),
    Texts(Vec<&'c str>),
    Bytes(Vec<&'c [u8]>),
}

impl<'c> Array<'c> {
    fn of(calls: &[&'c Call], index: usize) -> Self {
        let mut array = match calls[0].arguments[index] {
            Argument::Number(_) | Argument::Numbers(_) => Self::Numbers(Vec::new()),
            Argument::Text(_) => Self::Texts(Vec::new()),
            Argument::Bytes(_) | Argument::ByteStrings(_) => Self::Bytes(Vec::new()),
        };
        for call in calls {
            match (&mut array, &call.arguments[index]) {
                (Self::Numbers(array), Argument::Number(number)) => array.push(*number),
                (Self::Texts(array), Argument::Text(text)) => array.push(text),
                (Self::Bytes(array), Argument::Bytes(bytes)) => array.push(bytes),
                (Self::Numbers(array), Argument::Numbers(numbers)) => array.extend(numbers),
                (Self::Bytes(array), Argument::ByteStrings(all)) => {
                    array.extend(all.iter().map(|call| &**call))
                }
                _ => unreachable!("all calls of a function have arguments of the same types"),
            }
        }
        array
    }

    pub(super) fn parameter(&self) -> Parameter<'_> {
        match self {
            Self::Numbers(array) => (array, Type::INT8_ARRAY),
            Self::Texts(array) => (array, Type::TEXT_ARRAY),
            Self::Bytes(array) => (array, Type::BYTEA_ARRAY),
        }
    }
}
