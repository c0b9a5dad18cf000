//! Fencing: the right to write, and the changes that need it.
//!
//! Each claim raises the epoch and draws a new *stamp*, which is a random number. A change names
//! the stamp that it expects, and locks the store's row until it commits. A claim therefore waits
//! for a change in progress, and no change of the old writer starts after a claim. An
//! ordinary commit of rows locks the store's head instead, which the next writer replaces before it
//! opens the store.
//!
//! The epoch alone is not enough, because a restored server or a lagging standby issues the same
//! epoch again.
//!
//! Creating, truncating or removing a file also changes the stamp. If such a change was retried on
//! a new connection, the original has no effect when it arrives late.

use std::time::Duration;

use tokio_postgres::types::Type;

use super::failure::Failure;
use super::link::Attempt;
use crate::storage::StorageErrorKind::{Failed, Fenced, InUse};

/// How long a claim waits for the previous writer's transaction before terminating it.
const OTHERS_MAX: Duration = Duration::from_secs(3);

/// A row that a writer locks.
#[derive(Clone, Copy)]
pub(super) struct LockedRow {
    table: &'static str,
    /// Selects the row from the table `s`, given the store's name `$1`.
    condition: &'static str,
}

pub(super) const FORMAT1_ROW: LockedRow = LockedRow {
    table: "store",
    condition: "$1 = ''",
};
pub(super) const LOG_ROW: LockedRow = LockedRow {
    table: "log",
    condition: "s.name = $1",
};
pub(super) const HEAD_ROW: LockedRow = LockedRow {
    table: "store_head",
    condition: "s.name = $1",
};

/// The right to write.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Right {
    pub(super) epoch: i64,
    pub(super) stamp: i64,
}

impl Right {
    /// Returns whether this is a later claim of another process than the one that has `own`. The
    /// stamp identifies a claim of that process whose response has not arrived.
    pub(super) fn succeeds(self, own: Self) -> bool {
        self.epoch > own.epoch && self.stamp != own.stamp
    }

    /// Explains why the store has another stamp, given the epoch that it has now.
    pub(super) fn superseded(self, found: i64) -> Failure {
        let Self { epoch, .. } = self;
        if found > epoch {
            Failure::found(Fenced, format!("the epoch is {found} now, and was {epoch}"))
        } else {
            lost("the right to write")
        }
    }
}

/// Terminates the transaction that has locked the store's row, once its next writer has waited long
/// enough.
///
/// That transaction was not acknowledged. If it is a batch, its other stores repeat their requests.
/// `Ok` does not mean that the lock is free, which only the caller's next attempt shows.
pub(super) async fn terminate_stuck_writer(
    attempt: &Attempt,
    locked: LockedRow,
) -> Result<(), Failure> {
    let since = attempt.locked_since;
    if since.is_none_or(|since| since.elapsed() < OTHERS_MAX) {
        return Ok(());
    }

    let link = &attempt.link;
    let schema = &attempt.link.schema;
    let table = locked.table;
    let row = locked.condition;
    // A locked row has the id of the locking transaction in its column `xmax`. If the whole table
    // is locked, as by a migration, the query would wait, and nothing is terminated.
    let table_locks = format!(
        "SELECT FROM pg_catalog.pg_locks WHERE relation = '{schema}.{table}'::regclass \
         AND database = (SELECT oid FROM pg_catalog.pg_database WHERE datname = current_database()) \
         AND locktype = 'relation' AND mode = 'AccessExclusiveLock'"
    );
    // A transaction holds an `ExclusiveLock` on its own id, unlike those that wait for it. A
    // prepared transaction has no process to terminate.
    let holders = format!(
        "SELECT l.pid FROM {schema}.{table} s JOIN pg_catalog.pg_locks l ON l.transactionid = s.xmax \
         WHERE {row} AND l.granted AND l.mode = 'ExclusiveLock' AND l.pid IS NOT NULL"
    );

    let client = link.server.pool.get().await?;
    let terminate = async {
        // For a `SELECT`, `execute_typed` returns the number of rows.
        if client.execute_typed(&table_locks, &[]).await? > 0 {
            return Ok(());
        }

        let store: &str = &link.store;
        for holder in client
            .query_typed(&holders, &[(&store, Type::TEXT)])
            .await?
        {
            let pid: i32 = holder.try_get(0)?;
            let terminate = "SELECT pg_terminate_backend($1)";
            let terminated = client.query_typed(terminate, &[(&pid, Type::INT4)]).await;
            match terminated.map_err(Failure::from) {
                // A retry does not give this role the privilege, so the request fails at once.
                Err(failure) if failure.is_rejection() => {
                    let text = format!(
                        "the server process {pid} has locked the store in an open transaction, and \
                         this role may not terminate it: {}",
                        failure.text()
                    );
                    return Err(Failure::found(InUse, text));
                }
                terminated => terminated?,
            };

            let server = link.place();
            tracing::warn!(
                server,
                pid,
                "terminated a transaction of the store's previous writer"
            );
        }
        Ok(())
    };
    client.watch(terminate).await
}

/// Returns the failure for a server that has lost acknowledged data.
pub(super) fn lost(what: &str) -> Failure {
    let text = format!(
        "the server has lost {what}, that it had acknowledged: it was restored, or replaced by a standby that was behind"
    );
    Failure::Lost(text)
}

/// Returns a random stamp that identifies one change.
pub(super) fn new_stamp() -> Result<i64, Failure> {
    let random = getrandom::u64().map_err(|error| {
        let text = format!("failed to get a random number from the operating system: {error}");
        Failure::found(Failed, text)
    })?;
    Ok((random >> 1) as i64)
}
