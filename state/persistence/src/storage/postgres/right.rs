//! Fencing: the right to write, and the changes that need it.
//!
//! Each claim raises the epoch and draws a new *stamp*, which is a random number. A change names
//! the stamp that it expects, and locks the store's row until it commits. A claim therefore waits
//! for a change in progress, and no change of the old writer starts after a claim.
//!
//! The epoch alone is not enough, because a restored server or a lagging standby issues the same
//! epoch again.
//!
//! Creating, truncating or removing a file also changes the stamp. If such a change was retried on
//! a new connection, the original has no effect when it arrives late.

use std::time::Duration;

use tokio::time::{sleep, timeout};
use tokio_postgres::Client;
use tokio_postgres::types::Type;
use treewarden_postgres::describe;

use super::failure::Failure;
use super::schema::Schema;
use super::server::Server;
use crate::storage::Epoch;
use crate::storage::StorageErrorKind::{Failed, Fenced, InUse};

/// Raises `synchronous_commit` from `off` to `on` for this transaction, and keeps stricter values.
pub(super) const DURABLY: &str = "set_config('synchronous_commit', \
    CASE current_setting('synchronous_commit') WHEN 'off' THEN 'on' ELSE current_setting('synchronous_commit') END, true) <> 'off'";

/// The server ends a hung client's transaction after this time, which unlocks the store's row.
const IDLE_MAX: Duration = Duration::from_secs(10);
/// How long a claim waits for the previous writer's transaction before terminating it.
const OTHERS_MAX: Duration = Duration::from_secs(3);
/// The time that a terminated transaction needs to disappear.
const LOOK_AGAIN: Duration = Duration::from_millis(50);
/// The timeout for the lock on the store's row.
const LOCK_MAX: Duration = Duration::from_secs(10);

/// Who may write.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Right {
    pub(super) epoch: i64,
    pub(super) stamp: i64,
}

/// Raises the epoch above the current one and above `floor`.
pub(super) async fn claim(
    server: &Server,
    client: &Client,
    schema: &Schema,
    floor: Epoch,
) -> Result<Right, Failure> {
    let floor = i64::try_from(floor.0).unwrap_or(i64::MAX);
    let stamp = new_stamp()?;
    let raise = format!(
        "UPDATE {schema}.store SET epoch = greatest(epoch, $1) + 1, stamp = $2 WHERE {DURABLY} RETURNING epoch"
    );
    transaction(client, async {
        let prepare = "SELECT pg_backend_pid(), set_config('lock_timeout', $1, true)";
        let lock_timeout = LOCK_MAX.as_millis().to_string();
        let own = client
            .query_typed_one(prepare, &[(&lock_timeout, Type::TEXT)])
            .await?;
        let own: i32 = own.try_get(0)?;
        let parameters = [(&floor as _, Type::INT8), (&stamp as _, Type::INT8)];
        let mut raising = std::pin::pin!(client.query_typed_one(&raise, &parameters));
        let raised = match timeout(OTHERS_MAX, &mut raising).await {
            Ok(raised) => raised,
            Err(_) => {
                end_others(server, own).await?;
                raising.await
            }
        };
        let epoch = raised?.try_get(0)?;
        Ok(Right { epoch, stamp })
    })
    .await
}

/// Terminates the transactions that block the backend `waiting`. None of them was acknowledged.
///
/// A blocker can itself be queued behind another one, so this repeats until none is left.
async fn end_others(server: &Server, waiting: i32) -> Result<(), Failure> {
    let client = server.connect().await?;
    let others = "SELECT unnest(pg_blocking_pids($1))";
    loop {
        let blocking = client
            .query_typed(others, &[(&waiting, Type::INT4)])
            .await?;
        if blocking.is_empty() {
            return Ok(());
        }
        for other in blocking {
            let pid: i32 = other.try_get(0)?;
            let end = "SELECT pg_terminate_backend($1)";
            if let Err(error) = client.query_typed(end, &[(&pid, Type::INT4)]).await {
                // Otherwise the rollback would wait for the lock timeout, which is the fallback.
                let cancel = "SELECT pg_cancel_backend($1)";
                let _ = client.query_typed(cancel, &[(&waiting, Type::INT4)]).await;
                let text = format!(
                    "the server process {pid} has locked the store in an open transaction, and \
                     this role may not terminate it: {}",
                    describe(&error)
                );
                return Err(Failure::found(InUse, text));
            }
            tracing::warn!(
                server = server.place(),
                pid,
                "terminated a transaction of the store's previous writer"
            );
        }
        sleep(LOOK_AGAIN).await;
    }
}

impl Right {
    /// Creates, truncates or removes a file in one transaction, and returns the new right.
    ///
    /// `next` is the new stamp. It identifies a transaction whose commit was not acknowledged.
    pub(super) async fn change(
        self,
        client: &Client,
        schema: &Schema,
        next: i64,
        work: impl Future<Output = Result<(), Failure>>,
    ) -> Result<Self, Failure> {
        let own = Self {
            stamp: next,
            ..self
        };
        let stamp = format!("UPDATE {schema}.store SET stamp = $2 WHERE stamp = $1 AND {DURABLY}");
        let changed = transaction(client, async {
            let parameters = [(&self.stamp as _, Type::INT8), (&next as _, Type::INT8)];
            if client.execute_typed(&stamp, &parameters).await? == 0 {
                return Ok(false);
            }
            work.await?;
            Ok(true)
        });
        if !changed.await? {
            // Either an earlier attempt did it, or the right is lost.
            own.check(client, schema).await?;
        }
        Ok(own)
    }

    /// Checks that no other writer has claimed the store, and that all earlier changes are durable.
    ///
    /// # Errors
    ///
    /// Returns [`Fenced`], or an error that the server has lost changes.
    pub(super) async fn check(self, client: &Client, schema: &Schema) -> Result<(), Failure> {
        // Locking the row makes this a writing transaction, so its commit waits until earlier ones
        // are on disk and on synchronous standbys.
        let current = format!("SELECT epoch, stamp FROM {schema}.store WHERE {DURABLY} FOR UPDATE");
        let row = client.query_typed_one(&current, &[]).await?;
        let found = Self {
            epoch: row.try_get(0)?,
            stamp: row.try_get(1)?,
        };
        if found.stamp == self.stamp {
            return Ok(());
        }
        let Self { epoch, .. } = self;
        Err(match found.epoch > epoch {
            true => {
                let text = format!("the epoch is {} now, and was {epoch}", found.epoch);
                Failure::found(Fenced, text)
            }
            false => lost("the right to write"),
        })
    }
}

/// The server does not have what it had confirmed.
pub(super) fn lost(what: &str) -> Failure {
    let text = format!(
        "the server has lost {what}, that it had acknowledged: it was restored, or replaced by a standby that was behind"
    );
    Failure::found(Failed, text)
}

/// A number that no other change has.
pub(super) fn new_stamp() -> Result<i64, Failure> {
    let random = getrandom::u64().map_err(|error| {
        let text = format!("failed to get a random number from the operating system: {error}");
        Failure::found(Failed, text)
    })?;
    Ok((random >> 1) as i64)
}

/// Commits if `work` succeeds.
async fn transaction<T>(
    client: &Client,
    work: impl Future<Output = Result<T, Failure>>,
) -> Result<T, Failure> {
    let begin = format!(
        "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL idle_in_transaction_session_timeout = {}",
        IDLE_MAX.as_millis()
    );
    client.batch_execute(&begin).await?;
    let done = work.await;
    match &done {
        Ok(_) => client.batch_execute("COMMIT").await?,
        // If this fails as well, the connection is gone, and the transaction with it.
        Err(_) => drop(client.batch_execute("ROLLBACK").await),
    }
    done
}
