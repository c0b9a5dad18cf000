//! The right to write, and changes that only its owner can make.
//!
//! Each claim raises the epoch and draws a new *stamp*, a random number. A change names the stamp that it builds on, and holds the row
//! of the store until it is committed. So a claimant waits for a change that has begun, and no change begins after a claim.
//!
//! An epoch alone would not do: a server that was restored, or replaced by a standby that was behind, gives the same one out again.
//!
//! The stamp changes with each file that is created, cut or removed, too. Should a change arrive late, because it was on its way when a connection
//! broke and was made again over the next one, it has no effect.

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

/// Never without waiting for the disk, also if the role has it so; more than that (standbys) is the server's choice.
pub(super) const DURABLY: &str = "set_config('synchronous_commit', \
    CASE current_setting('synchronous_commit') WHEN 'off' THEN 'on' ELSE current_setting('synchronous_commit') END, true) <> 'off'";

/// A transaction whose client stands still ends after this time, and gives the row of the store back.
const IDLE_MAX: Duration = Duration::from_secs(10);
/// How long a claimant waits for the change of the last owner, before it ends that transaction.
const OTHERS_MAX: Duration = Duration::from_secs(3);
/// So long an ended transaction takes to be gone.
const LOOK_AGAIN: Duration = Duration::from_millis(50);
/// How long it waits altogether.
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
        let patience = LOCK_MAX.as_millis().to_string();
        let own = client
            .query_typed_one(prepare, &[(&patience, Type::TEXT)])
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

/// Ends the transactions that this process of the server waits for. Whoever they belong to has not been told that they succeeded.
///
/// Behind one that waits in front of it there may be another, on which both wait: so it looks again, until nothing is in the way.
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
                let text = format!(
                    "the process {pid} of the server has changed it in a transaction that does not end, and this role may not end it: {}",
                    describe(&error)
                );
                return Err(Failure::found(InUse, text));
            }
            tracing::warn!(
                server = server.place(),
                pid,
                "ended a transaction that kept the last owner's right to write"
            );
        }
        sleep(LOOK_AGAIN).await;
    }
}

impl Right {
    /// Changes which files there are, or cuts one, in one transaction. Returns the right that holds afterwards.
    ///
    /// `next` is the stamp to leave; with it, a transaction whose end nobody heard of is recognised.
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

    /// Makes sure that nobody else has claimed the store, and that all that was changed before is durable.
    ///
    /// # Errors
    ///
    /// [`Fenced`], or that the server has lost changes.
    pub(super) async fn check(self, client: &Client, schema: &Schema) -> Result<(), Failure> {
        // A row that is locked makes this a transaction that writes: its end waits for all before it, on the disk and on standbys.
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
        "the server has lost {what}, which it had confirmed: it was restored, or replaced by a standby that was behind"
    );
    Failure::found(Failed, text)
}

/// A number that no other change has.
pub(super) fn new_stamp() -> Result<i64, Failure> {
    let random = getrandom::u64().map_err(|error| {
        let text = format!("draw a random number from the operating system: {error}");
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
