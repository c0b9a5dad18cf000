//! [`Inbox`]: creates the tables, and records which commands the app's processes expose.
//!
//! Every statement is unnamed and has a transaction with a fixed isolation level, so a pooler and
//! the role's defaults make no difference.

use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;
use tokio::time::timeout;
use tokio_postgres::Transaction;
use tokio_postgres::types::Type;
use treewarden_postgres::pool::{Share, Work};
use treewarden_runtime::Failure;

use super::commands::Exposed;
use super::monitor::Monitor;

/// The number of lanes, which `inbox.sql` has too.
pub(super) const LANES: u16 = 16;
/// After this time, a statement is cancelled.
pub(super) const TIMEOUT: Duration = Duration::from_secs(15);
/// The key of the advisory lock that serializes registrations: "twrdinbx" in ASCII.
const REGISTER_LOCK: i64 = 0x7477_7264_696e_6278;

pub(super) struct Inbox {
    pub(super) app: String,
    /// The quoted name. It has no character that needs an escape.
    pub(super) schema: String,
    /// A random number that identifies this process in `inbox_command`.
    pub(super) process: i64,
    pub(super) pool: Share,
    pub(super) commands: Vec<Exposed>,
    pub(super) monitor: Arc<Monitor>,
}

impl Inbox {
    /// Runs `work` in a transaction, and commits it.
    pub(super) async fn transact<'a, T: Send>(
        &'a self,
        work: impl for<'t> FnOnce(&'t Transaction<'t>, &'t &'a ()) -> Work<'t, T, Failure> + Send,
    ) -> Result<T, Failure> {
        let transacting = async { self.pool.get().await?.transact(work).await };
        let late = |_| Failure::msg(format!("a transaction has not ended within {TIMEOUT:?}"));
        timeout(TIMEOUT, transacting).await.map_err(late)?
    }

    /// Creates the objects if they are missing, and renews the commands of this process.
    ///
    /// The commands of a process that has stopped remain until another one registers, so `send`
    /// works while the app is down.
    pub(super) async fn register(&self) -> Result<(), Failure> {
        self.transact(|transaction, _| Box::pin(self.register_in(transaction)))
            .await
    }

    async fn register_in(&self, transaction: &Transaction<'_>) -> Result<(), Failure> {
        let schema = &self.schema;
        let lock = format!("SELECT pg_advisory_xact_lock({REGISTER_LOCK})");
        transaction.batch_execute(&lock).await?;
        // `IF NOT EXISTS` would need the right to create a schema even if this one exists.
        let find = "SELECT to_regnamespace($1) IS NULL, to_regclass($1 || '.inbox_lane') IS NULL";
        let missing = transaction
            .query_typed_one(find, &[(schema, Type::TEXT)])
            .await?;
        if missing.try_get(0)? {
            transaction
                .batch_execute(&format!("CREATE SCHEMA {schema}"))
                .await?;
        }
        if missing.try_get(1)? {
            let create = include_str!("inbox.sql").replace("$schema", schema);
            transaction.batch_execute(&create).await?;
            let lanes = format!(
                "INSERT INTO {schema}.inbox_lane SELECT generate_series(0, {LANES} - 1), $1, 0"
            );
            transaction
                .execute_typed(&lanes, &[(&self.app, Type::TEXT)])
                .await?;
        }
        let owner = format!("SELECT app FROM {schema}.inbox_lane WHERE lane = 0");
        let owner: String = transaction.query_typed_one(&owner, &[]).await?.try_get(0)?;
        if owner != self.app {
            return Err(Failure::msg(format!(
                "the schema {schema} has the inbox of the app {owner}; select another one with \
                 SqlInbox::schema"
            )));
        }
        let renew = format!(
            "WITH expired AS (
                DELETE FROM {schema}.inbox_command WHERE expires_at < now() AND process <> $1
            )
            INSERT INTO {schema}.inbox_command
            SELECT entity_type, command, $1, arguments, now() + interval '15 minutes'
            FROM jsonb_to_recordset($2::jsonb) AS own (entity_type text, command text, arguments text[])
            ON CONFLICT (entity_type, command, process) DO UPDATE SET expires_at = excluded.expires_at"
        );
        let rows = Value::Array(self.commands.iter().map(Exposed::row).collect()).to_string();
        let values = [(&self.process as _, Type::INT8), (&rows as _, Type::TEXT)];
        transaction.execute_typed(&renew, &values).await?;
        Ok(())
    }

    /// Records that no message should wait for this process.
    pub(super) async fn retire(&self) -> Result<(), Failure> {
        let schema = &self.schema;
        let expire = format!(
            "UPDATE {schema}.inbox_command SET expires_at = '-infinity' WHERE process = $1"
        );
        self.transact(|transaction, _| {
            Box::pin(async {
                let process = [(&self.process as _, Type::INT8)];
                transaction.execute_typed(&expire, &process).await?;
                Ok(())
            })
        })
        .await
    }
}
