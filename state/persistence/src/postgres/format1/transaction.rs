//! Durable transactions of several statements.

use tokio_postgres::Client;

use crate::postgres::failure::Failure;

/// Raises `synchronous_commit` from `off` to `on` for this transaction, and keeps stricter values.
/// It also shows the warning about a commit whose wait for replication was cancelled.
pub(in super::super) const DURABLY: &str = "set_config('synchronous_commit', \
    CASE current_setting('synchronous_commit') WHEN 'off' THEN 'on' ELSE current_setting('synchronous_commit') END, true) <> 'off' \
    AND set_config('client_min_messages', 'warning', true) <> ''";

/// The server ends the transaction of a hung client, which unlocks the store's row. A transaction
/// that waits for a lock gives its connection back to the pool, and is retried.
const BEGIN: &str = "BEGIN ISOLATION LEVEL READ COMMITTED; \
    SET LOCAL idle_in_transaction_session_timeout = '10s'; SET LOCAL lock_timeout = '1s'; \
    SET LOCAL client_min_messages = warning";

/// Commits if `work` succeeds.
pub(in super::super) async fn transaction<T>(
    client: &Client,
    work: impl Future<Output = Result<T, Failure>>,
) -> Result<T, Failure> {
    let done = async {
        client.batch_execute(BEGIN).await?;
        work.await
    };
    let done = done.await;
    match &done {
        Ok(_) => client.batch_execute("COMMIT").await?,
        // If this fails as well, the connection is gone, and the transaction with it.
        Err(_) => drop(client.batch_execute("ROLLBACK").await),
    }
    done
}
