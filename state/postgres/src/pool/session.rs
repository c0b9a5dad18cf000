//! [`Session`]: the prepared statements and the settings of a direct connection.
//!
//! Behind a pooler, the next transaction can run in the session of another client, where the same
//! name stands for another statement. So nothing is prepared or set there. A server announces the ID
//! of its process when a connection starts, and a pooler announces an ID of its own. A connection
//! is *direct* if the announced ID is that of the process which runs its statements.

use std::future::{Ready, ready};
use std::io;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};

use futures_util::future::join3;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_postgres::error::SqlState;
use tokio_postgres::tls::{ChannelBinding, TlsConnect, TlsStream};
use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Client, Error, Row, Statement};
use treewarden_base::sync::MutexExt;

/// A schema needs three statements. Beyond this number, the least recently used one is closed.
const STATEMENTS_MAX: usize = 24;

/// The settings that the functions of the stores have. A plain statement cannot set them itself,
/// because it is planned and locks its tables before it runs.
const SETTINGS: &str = "SET lock_timeout = 100; SET plan_cache_mode = force_generic_plan; \
    SET enable_seqscan = off; SET enable_bitmapscan = off; SET jit = off; \
    SET client_min_messages = warning; SET default_transaction_isolation = 'read committed'";

/// A value for a statement, with its type.
pub type Parameter<'a> = (&'a (dyn ToSql + Sync), Type);

pub(super) struct Session {
    is_direct: AtomicBool,
    /// The most recently used one is last.
    statements: Mutex<Vec<(String, Statement)>>,
}

impl Session {
    /// `backend` is the ID of the server process that has run a statement of this client.
    pub(super) async fn new(client: &Client, backend: i32) -> Self {
        Self {
            is_direct: AtomicBool::new(announced_process(client).await == Some(backend)),
            statements: Mutex::default(),
        }
    }

    pub(super) fn is_direct(&self) -> bool {
        self.is_direct.load(Relaxed)
    }

    /// Runs a statement once, in one round trip. A direct connection keeps its plan.
    pub(super) async fn query(
        &self,
        client: &Client,
        text: &str,
        parameters: &[Parameter<'_>],
    ) -> Result<Vec<Row>, Error> {
        let Some((text, statement)) = self.take(text) else {
            return Box::pin(self.query_unprepared(client, text, parameters)).await;
        };
        let values: Vec<_> = parameters.iter().map(|(value, _)| *value).collect();
        match client.query(&statement, &values).await {
            Ok(rows) => {
                self.statements.locked().push((text, statement));
                Ok(rows)
            }
            // The server has run nothing.
            Err(error) if error.code() == Some(&SqlState::INVALID_SQL_STATEMENT_NAME) => {
                self.stop_preparing();
                Box::pin(self.query_unprepared(client, &text, parameters)).await
            }
            Err(error) => Err(error),
        }
    }

    fn take(&self, text: &str) -> Option<(String, Statement)> {
        let mut statements = self.statements.locked();
        let index = statements.iter().position(|(known, _)| known == text)?;
        Some(statements.remove(index))
    }

    /// Runs a statement that is not in the cache. A direct connection also prepares it for the next
    /// use, in the same round trip.
    async fn query_unprepared(
        &self,
        client: &Client,
        text: &str,
        parameters: &[Parameter<'_>],
    ) -> Result<Vec<Row>, Error> {
        let querying = client.query_typed(text, parameters);

        // Behind a pooler, the next query may reach a session that lacks the prepared statement.
        if !self.is_direct() {
            return querying.await;
        }

        // The three requests are sent together, in this order.
        let types: Vec<_> = parameters.iter().map(|(_, kind)| kind.clone()).collect();
        let preparing = client.prepare_typed(text, &types);
        let (set, prepared, rows) =
            join3(client.batch_execute(SETTINGS), preparing, querying).await;

        // The query does not use the prepared statement, so its result stands in every case.
        match set.and(prepared) {
            Ok(statement) => {
                let mut statements = self.statements.locked();
                if statements.len() == STATEMENTS_MAX {
                    statements.remove(0);
                }
                statements.push((text.to_owned(), statement));
            }
            Err(error) if error.code() == Some(&SqlState::DUPLICATE_PSTATEMENT) => {
                self.stop_preparing();
            }
            // The next use tries again. If the cause has lasted, the query reports it.
            Err(_) => {}
        }
        rows
    }

    /// The session is shared after all, by a pooler that passes on the ID of a server process.
    fn stop_preparing(&self) {
        self.is_direct.store(false, Relaxed);
        self.statements.locked().clear();
    }
}

/// Returns the process ID of the message `BackendKeyData`. The client reveals it only in a request to
/// cancel a statement, which ends with the ID and a key of four bytes.
async fn announced_process(client: &Client) -> Option<i32> {
    let [id @ .., _, _, _, _] = *cancel_request(client).await?.last_chunk::<8>()?;
    Some(i32::from_be_bytes(id))
}

/// Returns the client's message `CancelRequest`. Nothing is sent.
pub(super) async fn cancel_request(client: &Client) -> Option<[u8; 16]> {
    let written = Arc::new(Mutex::default());
    let token = client.cancel_token();
    let writing = token.cancel_query_raw(Recorder(written.clone()), Recorder(written.clone()));
    writing.await.ok()?;
    written.locked().last_chunk().copied()
}

/// A stream that keeps what is written to it. It accepts a request for TLS, and encrypts nothing.
struct Recorder(Arc<Mutex<Vec<u8>>>);

impl AsyncRead for Recorder {
    fn poll_read(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        buffer.put_slice(b"S");
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Recorder {
    fn poll_write(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.0.locked().extend(bytes);
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

impl TlsStream for Recorder {
    fn channel_binding(&self) -> ChannelBinding {
        ChannelBinding::none()
    }
}

impl TlsConnect<Self> for Recorder {
    type Stream = Self;
    type Error = io::Error;
    type Future = Ready<io::Result<Self>>;

    fn connect(self, stream: Self) -> Self::Future {
        ready(Ok(stream))
    }
}
