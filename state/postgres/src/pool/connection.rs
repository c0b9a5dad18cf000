//! [`Connection`]: runs statements and transactions, and ends those that their callers give up.

use std::fmt;
use std::ops::Deref;
use std::time::Duration;

use deadpool::managed::Object;
use futures_util::future::{BoxFuture, Either, select};
use tokio::runtime::Handle;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{sleep, timeout};
use tokio_postgres::{Client, Error, IsolationLevel, Row, Transaction};
use treewarden_base::sync::MutexExt;
use treewarden_base::task;

use super::Abandoned;
use super::connector::{Connector, Pooled};
use super::session::{Parameter, cancel_request};
use super::watchdog::{PROBE_EVERY, RECHECK_EVERY};

const IS_HELD: &str = "only the drop takes the connection";
const CANCEL_TIMEOUT: Duration = Duration::from_secs(10);

/// The work of one transaction.
pub type Work<'t, T, E> = BoxFuture<'t, Result<T, E>>;

/// A connection that returns to its pool when it is dropped. Run all its statements within
/// [`watch`](Self::watch) or [`transact`](Self::transact).
pub struct Connection {
    pooled: Option<Object<Connector>>,
    pub(super) permit: Option<OwnedSemaphorePermit>,
}

impl Connection {
    pub(super) fn new(pooled: Object<Connector>) -> Self {
        Self {
            pooled: Some(pooled),
            permit: None,
        }
    }

    fn pooled(&self) -> &Pooled {
        self.pooled.as_ref().expect(IS_HELD)
    }

    /// Returns whether the connection has its own server process, with no pooler in between.
    pub fn is_direct(&self) -> bool {
        self.pooled().session.is_direct()
    }

    /// Makes the pool replace this connection and the others of its age. After a failover, they all
    /// lead to the wrong server.
    pub fn replace_all(&self) {
        self.pooled().watched.replace_all();
    }

    /// Runs a frequent statement, which is prepared if the connection is direct.
    pub async fn query_prepared(
        &self,
        text: &str,
        parameters: &[Parameter<'_>],
    ) -> Result<Vec<Row>, Error> {
        let pooled = self.pooled();
        let rows = pooled.session.query(&pooled.client, text, parameters).await;
        // The statement can have revealed a pooler, whose server processes must not be terminated.
        if !self.is_direct() {
            *pooled.watched.backend.locked() = None;
        }
        rows
    }

    /// Runs `work`, which waits only for this connection, unless it will get no response.
    pub fn watch<'a, T>(
        &'a self,
        work: impl Future<Output = T> + Send + 'a,
    ) -> impl Future<Output = Result<T, Abandoned>> {
        self.pooled().watched.watch(Box::pin(work))
    }

    /// Runs `work` in a watched transaction at `READ COMMITTED`, and commits if it succeeds.
    ///
    /// `work` may wait for other things too. Its second argument lets it borrow from its caller.
    pub async fn transact<'a, T: Send, E: From<Error> + From<Abandoned> + Send>(
        &mut self,
        work: impl for<'t> FnOnce(&'t Transaction<'t>, &'t &'a ()) -> Work<'t, T, E> + Send,
    ) -> Result<T, E> {
        let Pooled {
            client, watched, ..
        } = &mut **self.pooled.as_mut().expect(IS_HELD);
        let transacting = async {
            let transaction = begin(client).await?;
            let output = match select(work(&transaction, &&()), keep_busy(&transaction)).await {
                Either::Left((output, _)) => output?,
                Either::Right(((), work)) => work.await?,
            };
            transaction.commit().await?;
            Ok(output)
        };
        let result = watched.watch(Box::pin(transacting)).await?;

        // The error is the caller's own, so it does not show whether the server is a standby now.
        if result.is_err() && !self.is_writable().await {
            self.replace_all();
        }
        result
    }

    fn is_writable(&self) -> BoxFuture<'_, bool> {
        Box::pin(async {
            let select = "SELECT WHERE current_setting('transaction_read_only') = 'off'";
            matches!(self.watch(self.execute_typed(select, &[])).await, Ok(Ok(1)))
        })
    }
}

/// Makes the server end a transaction, and release its locks, if this process is paused between two
/// statements or dies during one. The second setting exists since PostgreSQL 14, and servers on
/// some other operating systems reject it.
const END_WITHOUT_CLIENT: &str = "SET LOCAL idle_in_transaction_session_timeout = '20s';
    SELECT set_config('client_connection_check_interval', '1s', true)
    WHERE current_setting('client_connection_check_interval', true) = '0'
    AND version() LIKE '%linux%'";

/// Starts a transaction that does not outlive this process.
fn begin(client: &mut Client) -> Work<'_, Transaction<'_>, Error> {
    Box::pin(async {
        let builder = client.build_transaction();
        let builder = builder.isolation_level(IsolationLevel::ReadCommitted);
        let transaction = builder.start().await?;
        transaction.batch_execute(END_WITHOUT_CLIENT).await?;
        Ok(transaction)
    })
}

/// Sends empty requests until the connection closes, so that a pause between two statements is not
/// taken for a dead connection.
fn keep_busy<'t>(transaction: &'t Transaction<'_>) -> BoxFuture<'t, ()> {
    Box::pin(async {
        sleep(PROBE_EVERY / 2).await;
        while transaction.client().check_connection().await.is_ok() {
            sleep(PROBE_EVERY / 2).await;
        }
    })
}

/// Cancels the statements of a connection until all have ended. Closing the socket would not do,
/// because a server process that waits for a lock does not notice that.
async fn end_statements(pooled: &Pooled) {
    let Pooled {
        client, watched, ..
    } = pooled;
    // The response to this request follows those of all earlier ones.
    let mut ended = Box::pin(watched.watch(Box::pin(client.check_connection())));
    let mut pause = RECHECK_EVERY;
    while timeout(pause, &mut ended).await.is_err() {
        if let Some(request) = cancel_request(client).await {
            // The task keeps the request open even if the statement ends first. If it fails, the
            // next round tries again.
            let cancelling = watched.socket.peer.clone().cancel(request);
            task::spawn(async { drop(timeout(CANCEL_TIMEOUT, cancelling).await) });
        }
        pause = PROBE_EVERY;
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        let pooled = self.pooled.take().expect(IS_HELD);
        if pooled.watched.socket.is_busy()
            && let Ok(runtime) = Handle::try_current()
        {
            let permit = self.permit.take();
            task::spawn_on(&runtime, async move {
                end_statements(&pooled).await;
                // It is not used again, because a late cancellation would hit another statement.
                drop((Object::take(pooled), permit));
            });
        } else if pooled.watched.socket.is_busy() || pooled.watched.is_obsolete() {
            drop(Object::take(pooled));
        }
    }
}

impl Deref for Connection {
    type Target = Client;

    fn deref(&self) -> &Client {
        &self.pooled().client
    }
}

impl fmt::Debug for Connection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Connection").finish_non_exhaustive()
    }
}
